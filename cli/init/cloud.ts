/** Recognizes the cloud that manifests are written for, by the annotations, classes and node labels that they name. */

import type { Gateway } from '#machines/addons/ingress/gateways/gateway-api'
import { getClassName } from '#machines/addons/ingress/ingresses/ingress-route'
import type { Ingress } from '#machines/addons/ingress/ingresses/routing'
import type { CloudProviderName } from '#machines/cloud/provider/providers'
import type { ApiObject, PersistentVolumeClaim, StatefulSet, storage } from '#protocol/objects'
import { describeObject, type Workload } from './workloads.ts'

interface CloudSigns {
  /** Matches the key of an annotation or a node label, or the name of a CSI driver. */
  readonly key: RegExp
  /** Matches the name of a StorageClass, an IngressClass or a GatewayClass. */
  readonly className: RegExp
}

const SIGNS: Readonly<Record<CloudProviderName, CloudSigns>> = {
  aws: {
    key: /^(eks\.amazonaws\.com|alb\.ingress\.kubernetes\.io)\/|\/aws-load-balancer-|\.csi\.aws\.com$/,
    className: /^(gp[23]|ebs-sc|efs-sc|alb)$/,
  },
  gcp: {
    key: /^(cloud\.google\.com|\w+\.gke\.io)\/|\.csi\.storage\.gke\.io$/,
    className: /^((standard|premium)-rw[ox]|gce(-internal)?|gke-l7-.+)$/,
  },
  azure: {
    key: /^(azure\.workload\.identity|appgw\.ingress\.kubernetes\.io|kubernetes\.azure\.com)\/|\/azure-load-balancer-|\.csi\.azure\.com$/,
    className:
      /^(managed-(csi|premium).*|azurefile.*|azure[-/]application-gateway|webapprouting\.kubernetes\.azure\.com)$/,
  },
}

export interface CloudEvidence {
  readonly cloud: CloudProviderName
  /** Such as `Ingress shop names alb`. */
  readonly reason: string
}

/** Returns undefined if the manifests name no cloud, or several, as those of a portable chart may. */
export function findCloud(objects: readonly ApiObject[], workloads: readonly Workload[]): CloudEvidence | undefined {
  const found = (Object.keys(SIGNS) as CloudProviderName[]).flatMap((cloud) => {
    const { key, className } = SIGNS[cloud]
    for (const object of objects) {
      const nodeSelector = workloads.find((each) => each.object === object)?.pod.spec.nodeSelector
      const keys = [...listKeys(object), ...Object.keys(nodeSelector ?? {})]
      const sign = keys.find((each) => key.test(each)) ?? listClassNames(object).find((each) => className.test(each))
      if (sign !== undefined) return [{ cloud, reason: `${describeObject(object)} names ${sign}` }]
    }
    return []
  })
  return found.length === 1 ? found[0] : undefined
}

function listKeys(object: ApiObject): string[] {
  const keys = Object.keys(object.metadata.annotations ?? {})
  return object.kind === 'StorageClass' ? [...keys, (object as ApiObject & storage.StorageClass).provisioner] : keys
}

function listClassNames(object: ApiObject): string[] {
  const toList = (name: string | undefined) => (name === undefined ? [] : [String(name)])
  switch (object.kind) {
    case 'PersistentVolumeClaim':
      return toList((object as PersistentVolumeClaim).spec?.storageClassName)
    case 'StatefulSet':
      return ((object as StatefulSet).spec?.volumeClaimTemplates ?? []).flatMap(({ spec }) =>
        toList(spec?.storageClassName),
      )
    case 'Ingress':
      return toList(getClassName(object as Ingress))
    case 'Gateway':
      return toList((object as Gateway).spec?.gatewayClassName)
    default:
      return []
  }
}
