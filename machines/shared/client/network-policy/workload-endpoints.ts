/** Maps IP addresses to pods. Modelled on libcalico-go/lib/backend/k8s/conversion. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { CacheDelta } from '#protocol/cache'
import type { Pod } from '#protocol/objects'

/** Publishes a pod's IP before the kubelet does, so that policies are in place when its first container starts. */
export const POD_IP_ANNOTATION = 'cni.projectcalico.org/podIP'

export const usesPodNetwork = ({ spec, status }: Pod): boolean =>
  spec.nodeName !== undefined &&
  spec.hostNetwork !== true &&
  status?.phase !== 'Succeeded' &&
  status?.phase !== 'Failed'

const getEndpointIp = (pod: Pod | undefined): string | undefined =>
  pod !== undefined && usesPodNetwork(pod)
    ? pod.metadata.annotations?.[POD_IP_ANNOTATION]?.replace('/32', '') || pod.status?.podIP
    : undefined

/** The pod that got an IP last owns it, even if the object of its previous owner still exists. */
export function indexPodByIp(podsByIp: SortedMap<Pod>, { previous, current }: CacheDelta<Pod>): SortedMap<Pod> {
  const [previousIp, ip] = [getEndpointIp(previous), getEndpointIp(current)]
  const isOwner = previousIp !== undefined && podsByIp.get(previousIp)?.metadata.uid === previous?.metadata.uid
  const others = isOwner ? podsByIp.delete(previousIp) : podsByIp
  return ip === undefined || (ip === previousIp && others.has(ip)) ? others : others.set(ip, current as Pod)
}
