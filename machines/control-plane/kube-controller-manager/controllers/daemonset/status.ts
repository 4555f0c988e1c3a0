/** Computes a DaemonSet's status (`updateDaemonSetStatus` and `storeDaemonSetStatus` in daemon_controller.go). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { isPodAvailable, isPodReady } from '#client/controller/pod-utils'
import type { apps, DaemonSet, Node } from '#protocol/objects'
import { getEligibilityByNode } from './node-eligibility.ts'
import type { PodsByNode } from './pods-by-node.ts'
import { getTemplateVersionLabels, isDaemonPodUpdated } from './version.ts'

/** Counts of nodes, not pods. If a node has two pods, only the older one is considered. */
export interface DaemonSetNodeCounts {
  readonly desired: number
  readonly misscheduled: number
  readonly scheduled: number
  readonly ready: number
  readonly available: number
  readonly updated: number
}

export function countDaemonSetNodes(
  set: DaemonSet,
  nodes: SortedMap<Node>,
  pods: PodsByNode,
  hash: string,
  at: number,
): DaemonSetNodeCounts {
  const counts = { desired: 0, misscheduled: 0, scheduled: 0, ready: 0, available: 0, updated: 0 }
  const version = getTemplateVersionLabels(set, hash)
  for (const [name, eligibility] of getEligibilityByNode(set, nodes)) {
    const pod = pods.get(name)?.[0]
    if (eligibility === 'should-run') counts.desired++
    else if (pod !== undefined) counts.misscheduled++
    if (eligibility !== 'should-run' || pod === undefined) continue
    counts.scheduled++
    if (isPodReady(pod)) counts.ready++
    if (isPodAvailable(pod, set.spec.minReadySeconds ?? 0, at)) counts.available++
    if (isDaemonPodUpdated(pod, version)) counts.updated++
  }
  return counts
}

/** @param observed The generation that the sync acted on, or `undefined` if the sync only refreshed the status. */
export function computeDaemonSetStatus(
  set: DaemonSet,
  counts: DaemonSetNodeCounts,
  observed: number | undefined,
): apps.DaemonSetStatus {
  const {
    updatedNumberScheduled: _,
    numberAvailable: __,
    numberUnavailable: ___,
    ...otherFields
  } = set.status ?? EMPTY_STATUS
  const { desired, misscheduled, scheduled, ready, available, updated } = counts
  return {
    ...otherFields,
    currentNumberScheduled: scheduled,
    numberMisscheduled: misscheduled,
    desiredNumberScheduled: desired,
    numberReady: ready,
    ...(updated === 0 ? {} : { updatedNumberScheduled: updated }),
    ...(available === 0 ? {} : { numberAvailable: available }),
    ...(desired === available ? {} : { numberUnavailable: desired - available }),
    ...(observed === undefined ? {} : { observedGeneration: observed }),
  }
}
const EMPTY_STATUS: apps.DaemonSetStatus = {
  currentNumberScheduled: 0,
  numberMisscheduled: 0,
  desiredNumberScheduled: 0,
  numberReady: 0,
}

/**
 * Returns `minReadySeconds` in ms while any pod is ready but not yet available, because no event marks that transition.
 */
export const getAvailabilityRecheckMs = (
  { spec }: DaemonSet,
  { ready, available }: DaemonSetNodeCounts,
): number | undefined =>
  (spec.minReadySeconds ?? 0) > 0 && ready !== available ? (spec.minReadySeconds ?? 0) * 1_000 : undefined
