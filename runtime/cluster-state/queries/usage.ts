/** Decides whether a pod uses an object, such as a ConfigMap, or is selected by one, such as a Service. */

import { matchesLabelSelector } from '#api/selectors/selector'
import { listUsedVolumes } from '#api/storage/used-volumes'
import { getVolumeSourceKeys, listEnvConfigMapAndSecretKeys } from '#machines/node/kubelet/pod/references'
import type { NetworkPolicyObject } from '#protocol/cni'
import type { ApiObject, HorizontalPodAutoscaler, Pod, PodDisruptionBudget, Service } from '#protocol/objects'
import { dropNulls, listContainers, selectsPod } from './pod-templates.ts'

type UsagePredicate = (object: ApiObject, pod: Pod) => boolean | undefined

const isReadByPod: UsagePredicate = ({ kind, metadata }, pod) =>
  [
    ...getVolumeSourceKeys(listUsedVolumes(pod.spec)),
    ...listContainers(pod.spec).flatMap(listEnvConfigMapAndSecretKeys),
  ].includes(`${kind.toLowerCase()}s/${metadata.name}`)

const POD_USAGE_BY_KIND: Readonly<Record<string, UsagePredicate>> = {
  ConfigMap: isReadByPod,
  Secret: isReadByPod,
  Namespace: () => true,
  ServiceAccount: ({ metadata }, { spec }) => metadata.name === (spec.serviceAccountName ?? 'default'),
  PersistentVolumeClaim: ({ metadata }, { spec }) =>
    spec.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === metadata.name),
  HorizontalPodAutoscaler: (autoscaler, { metadata }) =>
    (autoscaler as HorizontalPodAutoscaler).spec.scaleTargetRef.name === metadata.name,
  PodDisruptionBudget: (budget, { metadata }) => {
    const selector = (dropNulls(budget) as PodDisruptionBudget).spec?.selector
    return selector && matchesLabelSelector(selector, metadata.labels)
  },
  Service: (service, pod) => (service as Service).spec?.selector && selectsPod(service as Service, pod),
  NetworkPolicy: (policy, { metadata }) =>
    matchesLabelSelector((dropNulls(policy) as NetworkPolicyObject).spec?.podSelector ?? {}, metadata.labels),
}

/**
 * Whether the pod reads, mounts or is selected by the object. It is false for the kinds that `POD_USAGE_BY_KIND` lacks.
 *
 * @param pod For an autoscaler, the result of `getTemplatePod`, which has the name of its workload.
 */
export function isUsedBy(object: ApiObject, pod: Pod): boolean {
  const { namespace = object.metadata.name } = object.metadata
  return (
    namespace === pod.metadata.namespace &&
    Object.hasOwn(POD_USAGE_BY_KIND, object.kind) &&
    !!POD_USAGE_BY_KIND[object.kind]?.(object, pod)
  )
}
