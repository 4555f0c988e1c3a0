/**
 * The settle period follows the test script. It waits for faults to end and for the cluster to stabilize. A timed fault
 * is one with a scheduled start or a duration. A stability window is the time for which a condition must stay true.
 */

import type { Cluster } from '#runtime/cluster/cluster'
import { rejectUnrunWorkloads, WaitTimeoutError } from '#runtime/cluster/waits/checked-waits'
import { awaitReadiness } from '#runtime/cluster/waits/readiness'
import { StatusFreshness } from '#runtime/cluster/waits/status-freshness'
import { resolveWait, type WaitOptions } from '#runtime/cluster/waits/waiting'
import { type FaultState, listScheduledFaults } from '#runtime/faults/schedule'
import { listUnsettledReasons } from '../../invariants/settled.ts'
import { isScheduledByScript } from './eventually.ts'
import { awaitDecision } from './pending-conditions.ts'
import { StabilityWindow } from './stability-window.ts'

export interface SettleFacts {
  /** When the last settle period ended. It is `never` again once the script declares an `always` or a `sometimes`. */
  readonly lastSettled: 'never' | 'earlier' | 'now'
  readonly hasActiveAlways: boolean
  /** Whether a `sometimes` has not been true yet. */
  readonly hasUnmetSometimes: boolean
}

/** Whether a run must go on for one more stability window after its script. */
export function needsSettling({ lastSettled, hasActiveAlways, hasUnmetSometimes }: SettleFacts): boolean {
  // A scenario settles after its body, and the engine asks again at once. Each run would get a second window.
  if (lastSettled === 'now') return false
  // `always('the node is ready', …)` would pass if the script ended with `powerOff`, which takes a while to show.
  if (hasActiveAlways) return true
  // `sometimes('a pod is pending', …)` would fail if the script ended with `scale`, before any pod was created. It gets
  // only one window, or else a search would wait for it again after each of its own waits.
  return hasUnmetSometimes && lastSettled === 'never'
}

/** Whether a fault has a scheduled start or end still ahead, which the run must wait for. */
const isTimedAndUnfinished = (fault: FaultState): boolean =>
  isScheduledByScript(fault) || (fault.status === 'active' && fault.endsAtMs !== undefined)

export const countStartedFaults = ({ system }: Cluster): number =>
  listScheduledFaults(system).filter(({ startedAtMs }) => startedAtMs !== undefined).length

/** Returns a function that tells whether a timed fault is pending or active, and makes the clock stop when it ends. */
function watchTimedFaults({ system, clock }: Cluster): () => boolean {
  const observedEndsMs = new Set<number>()
  return () => {
    const unfinished = listScheduledFaults(system).filter(isTimedAndUnfinished)
    for (const { startsAtMs = 0, endsAtMs = startsAtMs } of unfinished) {
      if (!observedEndsMs.has(endsAtMs)) clock.scheduleObservation(endsAtMs)
      observedEndsMs.add(endsAtMs)
    }
    return unfinished.length > 0
  }
}

/** Advances time until the script's faults have started, and every fault with a duration has ended. */
export function awaitTimedFaults(cluster: Cluster): void {
  const hasUnfinishedFault = watchTimedFaults(cluster)
  awaitDecision(cluster, () => !hasUnfinishedFault())
}

/**
 * Advances time through the timed faults and one stability window after them.
 *
 * @param isNeeded Ends the wait early by returning false.
 * @returns The monitor of the control plane during this wait, which tells whether the objects' statuses may be stale.
 */
export function awaitStabilityWindow(
  cluster: Cluster,
  stableForMs: number | undefined,
  isNeeded: () => boolean,
): StatusFreshness {
  const freshness = new StatusFreshness(cluster)
  const hasUnfinishedFault = watchTimedFaults(cluster)
  let last: { readonly window: StabilityWindow; readonly startedFaults: number } | undefined
  awaitDecision(cluster, () => {
    freshness.update(cluster.now)
    if (!isNeeded()) return true
    if (hasUnfinishedFault()) return false
    // A request can trigger a fault at any time, and each new fault restarts the stability window.
    const startedFaults = countStartedFaults(cluster)
    if (last?.startedFaults !== startedFaults)
      last = { window: new StabilityWindow(cluster, stableForMs), startedFaults }
    return last.window.hasEnded(freshness)
  })
  return freshness
}

/**
 * Advances time until the workloads and nodes are ready, the deletions have finished and the endpoints are current.
 *
 * @throws {WaitTimeoutError} When the limit is reached.
 */
export function awaitSettled(cluster: Cluster, options: WaitOptions): void {
  const { within, stableForMs } = resolveWait('', {}, options)
  awaitTimedFaults(cluster)
  const findBlockers = (): readonly string[] => listUnsettledReasons(cluster)
  const {
    problems,
    workloads,
    isStale = false,
  } = awaitReadiness(cluster, { within, stableFor: stableForMs, findBlockers })
  const unready = workloads.find(({ ready }) => !ready)?.object
  if (problems.length > 0)
    throw new WaitTimeoutError(`the cluster did not settle within ${within}`, cluster, {
      details: problems,
      object: unready,
      isInconclusive: isStale,
    })
  rejectUnrunWorkloads(cluster)
}
