/**
 * Warnings for resources that have no Pod template
 * (pkg/api/{service,persistentvolume,persistentvolumeclaim,storage,node}).
 */

import type { ApiObject, core, ObjectMeta, ResourceName, Secret } from '#protocol/objects'
import { type Features, isEnabled } from '../versions/features.ts'
import { getTlsSecretWarnings } from './certificates.ts'
import { getNodeLabelDeprecationMessage, getNodeSelectorTermWarnings } from './node-labels.ts'
import { getPersistentVolumeSourceWarnings, getPvcSpecWarnings, type PvcSpecResources } from './volumes.ts'

type Spec = Readonly<Record<string, unknown>>

const INGRESS_CLASS = 'kubernetes.io/ingress.class'
const STORAGE_CLASS = 'volume.beta.kubernetes.io/storage-class'

export const getNonWorkloadWarnings = (
  resource: ResourceName,
  object: ApiObject,
  spec: Spec,
  features: Features,
): readonly string[] => WARNINGS_BY_RESOURCE[resource]?.(object, spec, features) ?? []

const WARNINGS_BY_RESOURCE: Readonly<
  Record<ResourceName, (object: ApiObject, spec: Spec, features: Features) => readonly string[]>
> = {
  'ingresses.networking.k8s.io': ({ metadata }) =>
    metadata.annotations?.[INGRESS_CLASS] === undefined
      ? []
      : [`annotation "${INGRESS_CLASS}" is deprecated, please use 'spec.ingressClassName' instead`],
  secrets: (object) => {
    const { type, data = {} } = object as Secret
    return type === 'kubernetes.io/tls' ? getTlsSecretWarnings(data) : []
  },
  services: ({ metadata }, spec, features) => getServiceWarnings(spec, metadata.annotations, features),
  persistentvolumeclaims: (object, spec) => [
    ...getStorageClassAnnotationWarnings(object),
    ...getPvcSpecWarnings('spec', spec as PvcSpecResources),
  ],
  persistentvolumes: (object, spec) => [
    ...getStorageClassAnnotationWarnings(object),
    ...(object.metadata.annotations?.[MOUNT_OPTIONS] === undefined ? [] : [MOUNT_OPTIONS_WARNING]),
    ...(spec['persistentVolumeReclaimPolicy'] === 'Recycle' ? [RECYCLE_WARNING] : []),
    ...getNodeSelectorTerms(spec).flatMap((term, i) =>
      getNodeSelectorTermWarnings(`spec.nodeAffinity.required.nodeSelectorTerms[${i}]`, term),
    ),
    ...getPersistentVolumeSourceWarnings(spec),
  ],
  'storageclasses.storage.k8s.io': (object) =>
    ((object as StorageClass).allowedTopologies ?? []).flatMap(({ matchLabelExpressions = [] }, i) =>
      matchLabelExpressions.flatMap(({ key }, j) => {
        const message = getNodeLabelDeprecationMessage(key)
        return message === undefined ? [] : [`allowedTopologies[${i}].matchLabelExpressions[${j}].key: ${message}`]
      }),
    ),
  'runtimeclasses.node.k8s.io': (object) =>
    Object.keys((object as RuntimeClass).scheduling?.nodeSelector ?? {}).flatMap((key) => {
      const message = getNodeLabelDeprecationMessage(key)
      return message === undefined ? [] : [`scheduling.nodeSelector: ${message}`]
    }),
}
type StorageClass = ApiObject & {
  readonly allowedTopologies?: readonly { readonly matchLabelExpressions?: readonly { readonly key: string }[] }[]
}
type RuntimeClass = ApiObject & { readonly scheduling?: { readonly nodeSelector?: Readonly<Record<string, string>> } }
const getNodeSelectorTerms = (spec: Spec): readonly core.NodeSelectorTerm[] =>
  (spec as core.PersistentVolumeSpec).nodeAffinity?.required?.nodeSelectorTerms ?? []
const MOUNT_OPTIONS = 'volume.beta.kubernetes.io/mount-options'
const MOUNT_OPTIONS_WARNING = `metadata.annotations[${MOUNT_OPTIONS}]: deprecated since v1.31; use "mountOptions" attribute instead`
const RECYCLE_WARNING =
  'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.'

/** Ports `GetWarningsForService`, except for the warnings about IPv6 address notation. */
function getServiceWarnings(spec: core.ServiceSpec, annotations: ObjectMeta['annotations'], features: Features) {
  const { type, externalName, externalIPs = [], trafficDistribution } = spec
  const isExternalName = type === 'ExternalName'
  const isHeadless = type === 'ClusterIP' && spec.clusterIP === 'None'
  const usesExternalIps = externalIPs.length > 0 && !isHeadless && !isExternalName
  return [
    ...(annotations?.[TOPOLOGY_HINTS_ANNOTATION] === undefined
      ? []
      : [`annotation ${TOPOLOGY_HINTS_ANNOTATION} is deprecated, please use ${TOPOLOGY_MODE_ANNOTATION} instead`]),
    ...(isHeadless && isEnabled(features, 'HeadlessServiceWarnings') ? getHeadlessServiceWarnings(spec) : []),
    ...(usesExternalIps && isEnabled(features, 'DeprecatedExternalIPs')
      ? ['spec.externalIPs is deprecated and may no longer be implemented in some clusters']
      : []),
    ...(isExternalName && externalIPs.length > 0
      ? ['spec.externalIPs is ignored when spec.type is "ExternalName"']
      : []),
    ...(!isExternalName && externalName ? ['spec.externalName is ignored when spec.type is not "ExternalName"'] : []),
    ...(trafficDistribution === 'PreferClose' && isEnabled(features, 'DeprecatedPreferClose')
      ? ['spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"']
      : []),
  ]
}

const getHeadlessServiceWarnings = ({ loadBalancerIP, externalIPs = [], sessionAffinity }: core.ServiceSpec) =>
  [
    ...(loadBalancerIP ? ['loadBalancerIP'] : []),
    ...(externalIPs.length > 0 ? ['externalIPs'] : []),
    ...(sessionAffinity === 'ClientIP' ? ['SessionAffinity'] : []),
  ].map((field) => `spec.${field} is ignored for headless services`)

const TOPOLOGY_HINTS_ANNOTATION = 'service.kubernetes.io/topology-aware-hints'
const TOPOLOGY_MODE_ANNOTATION = 'service.kubernetes.io/topology-mode'

function getStorageClassAnnotationWarnings({ metadata }: ApiObject): readonly string[] {
  if (metadata.annotations?.[STORAGE_CLASS] === undefined) return []
  return [`metadata.annotations[${STORAGE_CLASS}]: deprecated since v1.8; use "storageClassName" attribute instead`]
}
