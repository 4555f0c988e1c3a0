/** Finds the generated fault that has hit one run of a hook. See docs/reference/helm.md#in-a-test. */
import { readContext } from '#cluster-core/queries/actor-context'
import { toContainerAddress } from '#cluster-core/queries/programs'
import { getContainerStatuses, getController } from '#cluster-core/queries/workloads'
import type { FaultState } from '#faults/schedule'
import { type ApiObject, objectKey, type Pod } from '#protocol/objects'
import { listFiredGeneratedFaults } from '../default-limits.ts'
import type { HelmCluster } from './program.ts'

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
  if (pods?.includes(pod.key) || pod.failedConnections.some(({ faultId }) => faultId === id)) return true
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

/** Call this before the hook, a Job or Pod, is created. The result finds the generated fault that has hit it since. */
export function watchHookFaults(cluster: HelmCluster, hook: ApiObject): () => FaultState | undefined {
  const { system, reader } = cluster
  const { revision } = reader
  const ended = listFiredGeneratedFaults(system).filter(({ status }) => status === 'ended')
  return () => {
    const faults = listFiredGeneratedFaults(system).filter(({ id }) => !ended.some((each) => each.id === id))
    if (faults.length === 0) return undefined
    const pods = listHookPods(cluster, hook, revision).map((pod) => toHookPod(cluster, pod))
    return faults.find((fault) => pods.some((pod) => hasHitPod(fault, pod)))
  }
}

/** Lists the pods of the hook's latest run. A fault may have deleted them, so the writes since `revision` count too. */
function listHookPods({ reader }: HelmCluster, { kind, metadata }: ApiObject, revision: number): Pod[] {
  const written = reader.listChangesAfter(revision).flatMap(({ kv }) => (kv.value as ApiObject | undefined) ?? [])
  const objects = [...written, ...reader.list('pods', metadata.namespace)]
  const isHook = (each: ApiObject): boolean => each.kind === kind && objectKey(each) === objectKey({ metadata })
  const uid = objects.findLast(isHook)?.metadata.uid
  const isOwn = (pod: ApiObject): boolean => (getController(pod) ?? pod.metadata).uid === uid
  return objects.filter((each): each is Pod => each.kind === 'Pod' && isOwn(each))
}

function toHookPod({ system, reader }: HelmCluster, pod: Pod): HookPod {
  const node = pod.spec.nodeName
  const zone = node && reader.find('nodes', node, '')?.metadata.labels?.['topology.kubernetes.io/zone']
  const failedConnections = getContainerStatuses(pod).flatMap(({ containerID }) => {
    if (containerID === undefined) return []
    return readContext(system, toContainerAddress(pod, containerID))?.failedConnection?.failure ?? []
  })
  return { key: objectKey(pod), node, zone, failedConnections }
}
