/**
 * Finds the generated fault that has hit one run of a Helm hook. A generated fault is one that a fault search has
 * injected, such as a power loss of the node on which a migration Job is running. See docs/reference/helm.md#in-a-test.
 */

import type { ManifestObject } from '#protocol/kubectl'
import { objectKey, type Pod } from '#protocol/objects'
import { toPodName } from '#runtime/cluster-state/names/pod-name'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import type { ReadableCluster } from '#runtime/cluster-state/queries/object-reader'
import { toContainerAddress } from '#runtime/cluster-state/queries/programs'
import { getContainerStatuses, getController } from '#runtime/cluster-state/queries/workloads'
import type { FaultState } from '#runtime/faults/schedule'
import { listFiredGeneratedFaults } from '../waits/default-limits.ts'

/** What a fault can have acted on. */
export interface HookPod {
  /** `namespace/name`. */
  readonly key: string
  readonly node: string | undefined
  readonly zone: string | undefined
  /** The last connection of each container, if it has failed. */
  readonly failedConnections: readonly { readonly faultId?: number | undefined }[]
}

/** Whether a fault has acted on the pod, has taken its node or the node's resources, or has cut its connection. */
export function hasHitPod({ id, fault, pods }: Pick<FaultState, 'id' | 'fault' | 'pods'>, pod: HookPod): boolean {
  if (pods?.includes(toPodName(pod.key)) || pod.failedConnections.some(({ faultId }) => faultId === id)) return true
  switch (fault.kind) {
    case 'power':
    case 'shutdown':
    case 'consume-memory':
    case 'consume-disk':
      return 'host' in fault && fault.host === pod.node
    case 'stop-instance':
    case 'delete-instance':
    case 'interrupt-spot':
      return fault.node === pod.node
    case 'zone-outage':
      return fault.zone === pod.zone
    case 'partition':
    case 'reset':
    case 'delay': {
      // A packet that is lost between two hosts carries no fault's ID.
      const isOnLink = 'from' in fault && [fault.from, fault.to ?? '*'].some((end) => end === pod.node || end === '*')
      return isOnLink && pod.failedConnections.length > 0
    }
    default:
      return false
  }
}

/**
 * Returns a function that finds the first generated fault to hit a hook that is created now. Call it after every step,
 * because a pod that is deleted, or a container that exits, takes the evidence with it.
 */
export function watchHookFaults(cluster: ReadableCluster, hook: ManifestObject): () => FaultState | undefined {
  const { system, reader } = cluster
  const ended = listFiredGeneratedFaults(system).filter(({ status }) => status === 'ended')
  let hit: FaultState | undefined
  let pods: readonly Pod[] = []
  let revision: number | undefined
  return () => {
    const faults = listFiredGeneratedFaults(system).filter(({ id }) => !ended.some((each) => each.id === id))
    if (hit !== undefined || faults.length === 0) return hit
    if (revision !== reader.revision) pods = listHookPods(cluster, hook)
    revision = reader.revision
    hit = faults.find((fault) => pods.some((pod) => hasHitPod(fault, toHookPod(cluster, pod))))
    return hit
  }
}

/** Lists the pods of a Job, or the hook itself if it is a Pod, unless they have ended. */
export function listHookPods({ reader }: ReadableCluster, { resource, object }: ManifestObject): Pod[] {
  if (resource !== 'pods' && resource !== 'jobs.batch') return []
  const { name, namespace } = object.metadata
  const uid = reader.find(resource, name, namespace)?.metadata.uid
  return (reader.list('pods', namespace) as Pod[])
    .filter((pod) => (getController(pod) ?? pod.metadata).uid === uid)
    .filter(({ status }) => status?.phase !== 'Succeeded' && status?.phase !== 'Failed')
}

function toHookPod({ system, reader }: ReadableCluster, pod: Pod): HookPod {
  const node = pod.spec.nodeName
  const zone = node && reader.find('nodes', node, '')?.metadata.labels?.['topology.kubernetes.io/zone']
  const failedConnections = getContainerStatuses(pod).flatMap(({ containerID }) => {
    if (containerID === undefined) return []
    return readContext(system, toContainerAddress(pod, containerID))?.failedConnection?.failure ?? []
  })
  return { key: objectKey(pod), node, zone, failedConnections }
}
