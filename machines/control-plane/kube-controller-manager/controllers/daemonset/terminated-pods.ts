/**
 * Deletes terminated daemon pods so that they are replaced. Because a kubelet may keep rejecting a pod, failed pods are
 * deleted with a per-node backoff of 1 s to 15 min (`failedPodsBackoff` in daemon_controller.go).
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { buildEvent } from '#client/controller/sync'
import type { RecordEventMessage } from '#protocol/cache'
import type { DaemonSet, Pod } from '#protocol/objects'
import { getTargetNodeName } from './pods-by-node.ts'

const INITIAL_BACKOFF_MS = 1_000
const MAX_BACKOFF_MS = 900_000
/** The backoff resets after this long without a failure (`flowcontrol.Backoff`). */
const BACKOFF_RESET_MS = 2 * MAX_BACKOFF_MS

interface BackoffEntry {
  readonly forMs: number
  readonly since: number
}
/** Backoff entries, keyed by DaemonSet generation and node name. */
export type FailedPodBackoffs = SortedMap<BackoffEntry>
export const NO_FAILED_POD_BACKOFFS: FailedPodBackoffs = SortedMap.of()

export interface TerminatedPodRemoval {
  /** The pods to delete now. */
  readonly surplus: readonly Pod[]
  readonly events: readonly RecordEventMessage[]
  readonly backOffs: FailedPodBackoffs
  /** The shortest backoff among the pods that cannot be deleted yet. */
  readonly requeueAfterMs: number | undefined
}

export function planTerminatedPodRemoval(
  set: DaemonSet,
  terminated: readonly Pod[],
  backOffs: FailedPodBackoffs,
  at: number,
): TerminatedPodRemoval {
  const initial: TerminatedPodRemoval = {
    surplus: [],
    events: [],
    backOffs: dropExpiredBackoffs(backOffs, at),
    requeueAfterMs: undefined,
  }
  return terminated.reduce((removal, pod) => withPod(removal, set, pod, at), initial)
}

function withPod(removal: TerminatedPodRemoval, set: DaemonSet, pod: Pod, at: number): TerminatedPodRemoval {
  const { surplus, events, backOffs, requeueAfterMs = Number.POSITIVE_INFINITY } = removal
  if (pod.status?.phase !== 'Failed')
    return { ...removal, surplus: [...surplus, pod], events: [...events, succeededPodEvent(set, pod)] }
  const key = `${set.status?.observedGeneration ?? 0}/${getTargetNodeName(pod)}`
  const backoff = backOffs.get(key)
  if (backoff !== undefined && at - backoff.since < backoff.forMs)
    return { ...removal, requeueAfterMs: Math.min(requeueAfterMs, backoff.forMs) }
  const forMs = backoff === undefined ? INITIAL_BACKOFF_MS : Math.min(backoff.forMs * 2, MAX_BACKOFF_MS)
  return {
    ...removal,
    surplus: [...surplus, pod],
    events: [...events, failedPodEvent(set, pod)],
    backOffs: backOffs.set(key, { forMs, since: at }),
  }
}

function dropExpiredBackoffs(backOffs: FailedPodBackoffs, at: number): FailedPodBackoffs {
  const expired = backOffs.entries().filter(([, { since }]) => at - since > BACKOFF_RESET_MS)
  return expired.reduce((remaining, [key]) => remaining.delete(key), backOffs)
}

const failedPodEvent = (set: DaemonSet, pod: Pod): RecordEventMessage =>
  buildEvent(set, 'Warning', 'FailedDaemonPod', `Found failed daemon pod ${describePod(pod)}, will try to kill it`)
const succeededPodEvent = (set: DaemonSet, pod: Pod): RecordEventMessage =>
  buildEvent(
    set,
    'Normal',
    'SucceededDaemonPod',
    `Found succeeded daemon pod ${describePod(pod)}, will try to delete it`,
  )
const describePod = (pod: Pod): string =>
  `${pod.metadata.namespace}/${pod.metadata.name} on node ${getTargetNodeName(pod)}`
