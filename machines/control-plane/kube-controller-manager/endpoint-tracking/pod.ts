/**
 * Derives Service endpoints from pods (pkg/controller/util/endpoint/controller_utils.go, and `FindPort` in
 * pkg/api/v1/pod).
 */

import { type Features, isEnabled } from '#api/versions/features'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { getOwnProperty } from '#base/collections/own-property'
import { isPodReady, isPodTerminal } from '#client/controller/pod-utils'
import { type core, isTerminating, type Pod, type Service } from '#protocol/objects'

/** Whether the pod has an IP and is not in a terminal phase (`ShouldPodBeInEndpoints`). */
export const shouldPodBeInEndpoints = (pod: Pod, includeTerminating: boolean): boolean =>
  !isPodTerminal(pod) && getPodIps(pod).length > 0 && (includeTerminating || !isTerminating(pod))

export function getPodIps({ status }: Pod): readonly string[] {
  const ips = (status?.podIPs ?? []).flatMap(({ ip }) => (ip === undefined || ip === '' ? [] : [ip]))
  if (ips.length > 0) return ips
  return status?.podIP === undefined || status.podIP === '' ? [] : [status.podIP]
}

/** Returns the pod's hostname if its subdomain names the Service (`ShouldSetHostname`). */
export const getEndpointHostname = ({ spec, metadata }: Pod, service: Service): string | undefined =>
  spec.hostname !== undefined &&
  spec.hostname !== '' &&
  spec.subdomain === service.metadata.name &&
  metadata.namespace === service.metadata.namespace
    ? spec.hostname
    : undefined

/**
 * Resolves a Service's target port, looking up a named port in the pod's containers and sidecars (`FindPort`). Returns
 * undefined if the name is not found.
 */
export function findTargetPort(
  { spec }: Pod,
  { targetPort, port, protocol = 'TCP' }: core.ServicePort,
): number | undefined {
  const target = targetPort ?? port
  if (typeof target === 'number') return target
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  for (const { ports = [] } of [...(spec.containers ?? []), ...sidecars])
    for (const { name, containerPort, protocol: containerProtocol = 'TCP' } of ports)
      if (name === target && containerProtocol === protocol) return containerPort
  return undefined
}

/** Returns the pods as `FindPort` of the release sees them. Before 1.33, it does not search sidecars. */
export function withSearchedContainers(pods: readonly Pod[], features: Features): readonly Pod[] {
  return isEnabled(features, 'SidecarNamedPorts') ? pods : pods.map(omitInitContainers)
}

/** Both controllers cache endpoints by the identity of the pod. */
const omitInitContainers = memoizeByIdentity((pod: Pod): Pod => ({ ...pod, spec: { ...pod.spec, initContainers: [] } }))

/**
 * Reports whether the pod's endpoint may have changed (`pod`) and whether different Services may select it (`labels`),
 * as `podEndpointsChanged` does.
 */
export function detectPodEndpointChanges(
  oldPod: Pod,
  newPod: Pod,
): { readonly pod: boolean; readonly labels: boolean } {
  const labels =
    !areLabelsEqual(oldPod.metadata.labels, newPod.metadata.labels) ||
    oldPod.spec.hostname !== newPod.spec.hostname ||
    oldPod.spec.subdomain !== newPod.spec.subdomain
  // Upstream ignores the phase, so a pod that finishes while unready stays listed until its Service's next sync. It
  // does notice a terminating pod, because it compares the deletion timestamps as pointers.
  const hasFinishedTerminating = isTerminating(newPod) && isPodTerminal(oldPod) !== isPodTerminal(newPod)
  const pod =
    oldPod.metadata.deletionTimestamp !== newPod.metadata.deletionTimestamp ||
    oldPod.metadata.uid !== newPod.metadata.uid ||
    isPodReady(oldPod) !== isPodReady(newPod) ||
    hasFinishedTerminating ||
    getPodIps(oldPod).join() !== getPodIps(newPod).join() ||
    oldPod.spec.nodeName !== newPod.spec.nodeName
  return { pod, labels }
}

type Labels = Readonly<Record<string, string>>
function areLabelsEqual(a: Labels = {}, b: Labels = {}): boolean {
  if (a === b) return true
  const keys = Object.keys(a)
  return keys.length === Object.keys(b).length && keys.every((key) => getOwnProperty(a, key) === getOwnProperty(b, key))
}
