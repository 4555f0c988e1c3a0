/**
 * Computes the expected, desired and healthy pod counts of a PodDisruptionBudget (`trySync` in
 * pkg/controller/disruption).
 */

import { getScaledValueFromIntOrPercent } from '#api/meta/int-or-percent'
import {
  arePdbConditionsUpToDate,
  getPdbStatus,
  PDB_RESOURCE,
  pdbSelectsPod,
  updateDisruptionAllowedCondition,
  withPdbStatus,
} from '#api/scheduling/disruption-budget'
import { formatSelectorAsGoStruct } from '#api/selectors/selector'
import { getOwnProperty } from '#base/collections/own-property'
import { parseTime } from '#base/time/time'
import { isPodReady } from '#client/controller/pod-utils'
import { buildEvent } from '#client/controller/sync'
import type { DiscoveredResource } from '#client/discovery'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { InformerCaches, RecordEventMessage } from '#protocol/cache'
import type { ApiObject, Pod, PodDisruptionBudget } from '#protocol/objects'
import {
  type FetchedControllerScales,
  getExpectedScale,
  type PdbExpectedPodCount,
  type ScalableOwner,
} from './scales.ts'

/** How long an evicted pod may take to start terminating (`DeletionTimeout`). */
const DELETION_TIMEOUT_MS = 120_000
/** The base delay of the rate-limited queue, through which a recheck passes. */
const RECHECK_DELAY_MS = 5

/** The result of evaluating a PodDisruptionBudget. Its Events are recorded whatever the outcome. */
export interface PdbEvaluation {
  readonly events: readonly RecordEventMessage[]
  /** An owner whose scale subresource must be fetched before the evaluation can finish. */
  readonly scaleToFetch?: ScalableOwner
  /** Why the expected pod count could not be computed. */
  readonly error?: string
  /** The budget with its new status. Absent if the status is up to date. */
  readonly updated?: ApiObject
  /** The time until the first entry in `disruptedPods` expires. */
  readonly recheckMs?: number
}

/** Returns the pods in the budget's namespace that its selector matches. */
export function getPodsForPdb(budget: PodDisruptionBudget, view: InformerCaches): readonly Pod[] {
  const namespacePods = getObjectsInNamespace(view.pods, budget.metadata.namespace)
  return namespacePods === undefined ? [] : namespacePods.values().filter((pod) => pdbSelectsPod(budget, pod))
}
export const getCachedPdb = (view: InformerCaches, key: string): PodDisruptionBudget | undefined =>
  view[PDB_RESOURCE]?.objects.get(key)

export function evaluatePdb(
  budget: PodDisruptionBudget,
  view: InformerCaches,
  fetchedScales: FetchedControllerScales,
  at: number,
  customKinds: readonly DiscoveredResource[] = [],
): PdbEvaluation {
  const pods = getPodsForPdb(budget, view)
  const noPodsEvents = pods.length > 0 ? [] : [buildEvent(budget, 'Normal', 'NoPods', 'No matching pods found')]
  const podCounts = getExpectedPodCount(budget, pods, view, fetchedScales, customKinds)
  if ('scaleToFetch' in podCounts) return { events: [], scaleToFetch: podCounts.scaleToFetch }
  if ('error' in podCounts)
    return { events: [...noPodsEvents, createPodCountFailedEvent(budget, podCounts.error)], error: podCounts.error }
  const unmanaged = podCounts.unmanaged
    ? [buildEvent(budget, 'Warning', 'UnmanagedPods', formatUnmanagedPodsMessage(budget))]
    : []
  const disrupted = buildDisruptedPodMap(budget, pods, at)
  const updated = computeUpdatedPdb(
    budget,
    podCounts,
    countHealthyPods(pods, disrupted.pending, at),
    disrupted.pending,
    at,
  )
  return {
    events: [...noPodsEvents, ...unmanaged, ...disrupted.events],
    ...(updated === undefined ? {} : { updated }),
    ...(disrupted.recheckMs === undefined ? {} : { recheckMs: disrupted.recheckMs }),
  }
}

export const createPodCountFailedEvent = (budget: PodDisruptionBudget, reason: string): RecordEventMessage =>
  buildEvent(
    budget,
    'Warning',
    'CalculateExpectedPodCountFailed',
    `Failed to calculate the number of expected pods: ${reason}`,
  )

interface ExpectedPodCounts {
  readonly expected: number
  readonly desired: number
  readonly unmanaged: boolean
}
/** The owners' scales are needed only for `maxUnavailable` or a percentage `minAvailable`. */
function getExpectedPodCount(
  { spec }: PodDisruptionBudget,
  pods: readonly Pod[],
  view: InformerCaches,
  fetchedScales: FetchedControllerScales,
  customKinds: readonly DiscoveredResource[],
): ExpectedPodCounts | Exclude<PdbExpectedPodCount, { expected: number }> {
  const { minAvailable, maxUnavailable } = spec ?? {}
  if (maxUnavailable === undefined && typeof minAvailable !== 'string') {
    const expected = minAvailable === undefined ? 0 : pods.length
    return { expected, desired: minAvailable ?? 0, unmanaged: false }
  }
  const sum = getExpectedScale(pods, view, fetchedScales, customKinds)
  if (!('expected' in sum)) return sum
  const share = getScaledValueFromIntOrPercent(maxUnavailable ?? minAvailable ?? 0, sum.expected, true) ?? 0
  const desired = maxUnavailable === undefined ? share : Math.max(0, sum.expected - share)
  return { ...sum, desired }
}

type DisruptedPods = Readonly<Record<string, string>>
interface StillDisrupted {
  readonly pending: DisruptedPods
  readonly events: readonly RecordEventMessage[]
  readonly recheckMs?: number
}
/** Keeps the entries of `disruptedPods` whose pod is neither terminating nor past the deletion timeout. */
function buildDisruptedPodMap(budget: PodDisruptionBudget, pods: readonly Pod[], at: number): StillDisrupted {
  const granted: DisruptedPods = (budget.status?.disruptedPods ?? {}) as DisruptedPods
  const listed = pods.filter(
    ({ metadata }) => metadata.deletionTimestamp === undefined && Object.hasOwn(granted, metadata.name),
  )
  const getDeadline = ({ metadata }: Pod): number =>
    parseTime(getOwnProperty(granted, metadata.name) ?? '') + DELETION_TIMEOUT_MS
  const waiting = listed.filter((pod) => getDeadline(pod) >= at)
  const { namespace } = budget.metadata
  // The upstream message repeats the namespace.
  const message = `Pod was expected by PDB ${namespace}/${namespace} to be deleted but it wasn't`
  return {
    pending: Object.fromEntries(waiting.map(({ metadata: { name } }) => [name, getOwnProperty(granted, name) ?? ''])),
    events: listed
      .filter((pod) => getDeadline(pod) < at)
      .map((pod) => buildEvent(pod, 'Warning', 'NotDeleted', message)),
    ...(waiting.length === 0 ? {} : { recheckMs: Math.min(...waiting.map(getDeadline)) - at + RECHECK_DELAY_MS }),
  }
}

const countHealthyPods = (pods: readonly Pod[], disrupted: DisruptedPods, at: number): number =>
  pods.filter((pod) => {
    const { deletionTimestamp, name } = pod.metadata
    const since = getOwnProperty(disrupted, name)
    const isBeingEvicted = since !== undefined && parseTime(since) + DELETION_TIMEOUT_MS > at
    return deletionTimestamp === undefined && !isBeingEvicted && isPodReady(pod)
  }).length

/**
 * Models `updatePdbStatus`. A budget without expected pods allows no disruptions, so that its first pod is protected.
 */
function computeUpdatedPdb(
  budget: PodDisruptionBudget,
  { expected, desired }: ExpectedPodCounts,
  healthy: number,
  disrupted: DisruptedPods,
  at: number,
): ApiObject | undefined {
  const { generation } = budget.metadata
  const { disruptedPods: _, ...before } = getPdbStatus(budget)
  const counts = {
    currentHealthy: healthy,
    desiredHealthy: desired,
    expectedPods: expected,
    disruptionsAllowed: expected <= 0 ? 0 : Math.max(0, healthy - desired),
    ...(generation === undefined ? {} : { observedGeneration: generation }),
  }
  const isUpToDate =
    Object.entries(counts).every(([name, value]) => before[name as keyof typeof counts] === value) &&
    hasSameKeys(budget.status?.disruptedPods ?? {}, disrupted) &&
    arePdbConditionsUpToDate(budget)
  if (isUpToDate) return undefined
  const disruptedPods = Object.keys(disrupted).length === 0 ? {} : { disruptedPods: disrupted }
  return withPdbStatus(budget, updateDisruptionAllowedCondition({ ...before, ...counts, ...disruptedPods }, at))
}
const hasSameKeys = (a: object, b: object): boolean =>
  Object.keys(a).length === Object.keys(b).length && Object.keys(a).every((name) => Object.hasOwn(b, name))

const formatUnmanagedPodsMessage = ({ spec }: PodDisruptionBudget): string =>
  `Pods selected by this PodDisruptionBudget (selector: ${formatSelectorAsGoStruct(spec?.selector)}) were found to be unmanaged. As a result, the status of the PDB cannot be calculated correctly, which may result in undefined behavior. To account for these pods please set ".spec.minAvailable" field of the PDB to an integer value.`
