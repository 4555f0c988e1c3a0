/** The scheduler's context and the phases of a scheduling cycle, from starting an attempt to requeueing the pod. */

import { deriveRandom } from '#actor-model/contract'
import { hasResourceClaims, RESOURCE_CLAIMS } from '#api/scheduling/resource-claims'
import type { Features } from '#api/versions/features'
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiServerAddress, UserInfo } from '#protocol/api'
import type { EventRecorderAddress } from '#protocol/cache'
import type { Pod, ResourceName } from '#protocol/objects'
import { EMPTY_SCHEDULER_CACHE, type SchedulerCache, type SchedulerSnapshot } from './cache/cache.ts'
import type { ExistingNodeInfo } from './cache/node-info.ts'
import { type PodInfo, toPodInfo } from './cache/pod-info.ts'
import { STORAGE_RESOURCES } from './cache/storage.ts'
import type { SchedulerHandlerState } from './event-handlers.ts'
import type { SchedulerExtender } from './extenders/extender.ts'
import { formatFitError, getUnschedulablePlugins } from './framework/diagnosis.ts'
import type { PluginRejection } from './framework/filtering.ts'
import {
  findNodesThatFitPod,
  findNodesThatPassFilters,
  type NodeFilterResult,
  type PreFilterResult,
  runPreFilterPlugins,
} from './framework/find-nodes.ts'
import { DEFAULT_SCHEDULER_PROFILE, type SchedulerProfile } from './framework/profile.ts'
import { findHighestScoringNodes, runScorePlugins } from './framework/scoring.ts'
import { type PostFilterResult, runPostFilterPlugins } from './preemption/post-filter.ts'
import type { SchedulingEvent } from './queue/cluster-events.ts'
import { isPodWorthRequeuing } from './queue/hints.ts'
import { addNominatedPod } from './queue/nominations.ts'
import {
  addUnschedulablePod,
  EMPTY_SCHEDULING_QUEUE,
  movePodToActiveOrBackoffQueue,
  type PodBackoffOptions,
  type QueuedPod,
  type SchedulingQueue,
} from './queue/queue.ts'
import { createSchedulerRateLimiter, type SchedulerRateLimiter } from './rate-limiter.ts'
import type { SchedulingFailure } from './report.ts'
import { NO_VOLUME_BINDING_UPDATES, type VolumeBindingUpdates } from './volumes/volume-binder.ts'

/** A Permit plugin that returned Wait, with its deadline. */
export interface PendingPermit {
  readonly plugin: string
  readonly timeoutMs: number
  readonly until: number
}

export interface SchedulerInput {
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
  readonly recorder: EventRecorderAddress
  /** Overrides for the default profile. */
  readonly profile?: Partial<SchedulerProfile>
  /** All scheduling profiles. Defaults to the default profile only. */
  readonly profiles?: readonly SchedulerProfile[]
  /** The API client's rate limit. Defaults to 50 QPS with a burst of 100. */
  readonly client?: { readonly qps: number; readonly burst: number }
  /** The backoff for unschedulable pods. Defaults to 1 s initially and 10 s at most. */
  readonly backOff?: PodBackoffOptions
  /** The scheduler extenders, with ignorable ones last. */
  readonly extenders?: readonly SchedulerExtender[]
}
/** The state of the scheduling attempt in progress. */
export interface SchedulingAttempt {
  readonly key: string
  readonly uid: string | undefined
  readonly ordinal: number
  readonly pod: PodInfo
  readonly profile: SchedulerProfile
  readonly snapshot: SchedulerSnapshot
  readonly filtered: NodeFilterResult | undefined
  readonly postFiltered: PostFilterResult | undefined
  /** True after an extender rejected the nominated node, so that filtering searches all nodes. */
  readonly skipNominatedNode: boolean
  /** The weighted extender scores, by node name. */
  readonly extenderScores: Readonly<Record<string, number>>
  readonly node: string | undefined
  /** The number of Permit plugins called so far. `permits` lists those that returned Wait. */
  readonly permitPluginsRun: number
  readonly permits: readonly PendingPermit[]
  /** The PV and PVC updates that bind the pod's volumes on the selected node. */
  readonly writes: VolumeBindingUpdates
  readonly failure: SchedulingFailure | undefined
  /** The plugins whose registered events can requeue the pod. Empty after an error. */
  readonly rejectedBy: readonly string[]
  /** The pod's new nominated node. An empty string clears the nomination; undefined keeps it. */
  readonly nominate: string | undefined
  /** The keys of the preemption victims whose eviction has not finished. */
  readonly evicting: readonly string[]
  /** The first error from evicting a preemption victim. */
  readonly evictionError: string | undefined
  /** The pods whose `nominatedNodeName` must be cleared. */
  readonly nominationsToClear: readonly Pod[]
  /** Cluster events that arrived after the scheduling decision was made. */
  readonly inFlightEvents: readonly SchedulingEvent[]
}
const NO_SCORES: SchedulingAttempt['extenderScores'] = {}

export interface SchedulerContext {
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
  readonly recorder: EventRecorderAddress
  readonly profiles: readonly SchedulerProfile[]
  readonly extenders: readonly SchedulerExtender[]
  readonly startedAt: number
  readonly syncedResources: readonly ResourceName[]
  readonly cache: SchedulerCache
  readonly queue: SchedulingQueue
  readonly client: SchedulerRateLimiter
  readonly attempt: SchedulingAttempt | undefined
  /** The node index at which the next scheduling attempt starts. */
  readonly nextNode: number
}
/**
 * The resources whose informer caches must sync before scheduling starts. Pods are last because they depend on the
 * rest.
 */
export const SCHEDULER_WATCHED_RESOURCES: readonly ResourceName[] = [
  'nodes',
  'namespaces',
  'services',
  'replicationcontrollers',
  'replicasets.apps',
  'statefulsets.apps',
  'poddisruptionbudgets.policy',
  ...STORAGE_RESOURCES,
  'pods',
]

export const listWatchedResources = (features: Features | undefined): readonly ResourceName[] =>
  hasResourceClaims(features) ? [RESOURCE_CLAIMS, ...SCHEDULER_WATCHED_RESOURCES] : SCHEDULER_WATCHED_RESOURCES

export const createSchedulerContext = (input: SchedulerInput, at: number, features?: Features): SchedulerContext => ({
  apiserver: input.apiserver,
  user: input.user,
  recorder: input.recorder,
  profiles: (input.profiles ?? [{ ...DEFAULT_SCHEDULER_PROFILE, ...input.profile }]).map((profile) => ({
    ...profile,
    features,
  })),
  extenders: input.extenders ?? [],
  startedAt: at,
  syncedResources: [],
  cache: { ...EMPTY_SCHEDULER_CACHE, features },
  queue: input.backOff === undefined ? EMPTY_SCHEDULING_QUEUE : { ...EMPTY_SCHEDULING_QUEUE, backOff: input.backOff },
  client: createSchedulerRateLimiter(input.client?.qps, input.client?.burst),
  attempt: undefined,
  nextNode: 0,
})

/** Returns the queue entry of the attempt's pod if it has the same UID and is still in flight. */
export function getInFlightPod(queue: SchedulingQueue, attempt: SchedulingAttempt | undefined): QueuedPod | undefined {
  const queued = attempt === undefined ? undefined : queue.pods.get(attempt.key)
  return queued?.subQueue === 'inFlight' && queued.pod.metadata.uid === attempt?.uid ? queued : undefined
}

/** Finds the profile that the pod names (`frameworkForPod`). Pods of other schedulers are never queued. */
const findProfileForPod = (profiles: readonly SchedulerProfile[], { spec }: Pod): SchedulerProfile =>
  profiles.find(({ schedulerName }) => schedulerName === (spec.schedulerName ?? 'default-scheduler')) ??
  DEFAULT_SCHEDULER_PROFILE

const EMPTY_ATTEMPT: SchedulingAttempt = {
  key: '',
  uid: undefined,
  ordinal: 0,
  pod: toPodInfo({ apiVersion: 'v1', kind: 'Pod', metadata: { name: '' }, spec: { containers: [] } }),
  profile: DEFAULT_SCHEDULER_PROFILE,
  snapshot: EMPTY_SCHEDULER_CACHE,
  filtered: undefined,
  postFiltered: undefined,
  skipNominatedNode: false,
  extenderScores: NO_SCORES,
  node: undefined,
  permitPluginsRun: 0,
  permits: [],
  writes: NO_VOLUME_BINDING_UPDATES,
  failure: undefined,
  rejectedBy: [],
  nominate: undefined,
  evicting: [],
  evictionError: undefined,
  nominationsToClear: [],
  inFlightEvents: [],
}

export function startSchedulingAttempt(
  { key, pod, attempts }: QueuedPod,
  profiles: readonly SchedulerProfile[],
): SchedulingAttempt {
  const [uid, profile] = [pod.metadata.uid, findProfileForPod(profiles, pod)]
  return { ...EMPTY_ATTEMPT, key, uid, ordinal: attempts, pod: toPodInfo(pod), profile }
}

/** Returns the attempt's PreFilter result, which is memoized instead of stored in the context. */
export const getPreFilterResult = ({ pod, snapshot, profile }: SchedulingAttempt): PreFilterResult =>
  runPreFilterPlugins(pod, snapshot, profile)

export function runPreFilterPhase(attempt: SchedulingAttempt): SchedulingAttempt {
  const { rejection } = getPreFilterResult(attempt)
  return rejection?.code === 'Error'
    ? failAttempt(attempt, `running PreFilter plugin "${rejection.plugin}"`, rejection)
    : attempt
}

export function runFilterPhase(
  attempt: SchedulingAttempt,
  start: number,
): readonly [SchedulingAttempt, NodeFilterResult] {
  const { pod, snapshot, profile, skipNominatedNode } = attempt
  const find = skipNominatedNode ? findNodesThatPassFilters : findNodesThatFitPod
  const result = find(pod, snapshot, getPreFilterResult(attempt), start, profile)
  const failed = result.error && failAttempt(attempt, `running "${result.error.plugin}" filter plugin`, result.error)
  return [{ ...(failed ?? attempt), filtered: result }, result]
}

/** Records a plugin error. The pod loses its nomination and is retried after its backoff. */
const failAttempt = (
  attempt: SchedulingAttempt,
  operation: string,
  { reasons }: PluginRejection,
): SchedulingAttempt => ({
  ...attempt,
  failure: { reason: 'SchedulerError', message: `${operation}: ${reasons.join(', ')}` },
  nominate: '',
})

/** Scores the feasible nodes and picks one of the highest-scoring at random (`selectHost`). */
export function scoreAndSelectHost(attempt: SchedulingAttempt, seed: number): SchedulingAttempt {
  const { pod, snapshot, uid, ordinal, profile } = attempt
  const feasible = attempt.filtered?.feasible ?? []
  const { totals, error } = runScorePlugins(pod, snapshot, feasible, profile)
  if (error !== undefined) return failAttempt(attempt, `running PreScore plugin "${error.plugin}"`, error)
  const nodes = findHighestScoringNodes(feasible, addExtenderScores(totals, feasible, attempt))
  return { ...attempt, node: nodes[deriveRandom(seed, 'tie', uid ?? attempt.key, ordinal) % nodes.length]?.name }
}

const addExtenderScores = (
  totals: readonly number[],
  feasible: readonly ExistingNodeInfo[],
  { extenderScores }: SchedulingAttempt,
) =>
  extenderScores === NO_SCORES
    ? totals
    : totals.map((total, i) => total + (getOwnProperty(extenderScores, feasible[i]?.name as string) ?? 0))

/** Runs the preemption dry run and records the attempt's failure message (`RunPostFilterPlugins`). */
export function runPostFilterPhase(attempt: SchedulingAttempt, seed: number): SchedulingAttempt {
  const preemptionInput = { ...attempt, preFiltered: getPreFilterResult(attempt) }
  const offset = (nodes: number): number =>
    deriveRandom(seed, 'offset', attempt.uid ?? attempt.key, attempt.ordinal) % nodes
  const result = runPostFilterPlugins(preemptionInput, offset)
  return {
    ...attempt,
    postFiltered: result,
    nominate: result.nominate,
    rejectedBy: getUnschedulablePlugins(preemptionInput.preFiltered, attempt.filtered),
    failure: createUnschedulableFailure(attempt, result.message),
    nominationsToClear: result.clearNomination ? [attempt.pod.pod] : [],
  }
}

/** @param preemptionMessage The preemption outcome to append to the FitError message. */
export function createUnschedulableFailure(attempt: SchedulingAttempt, preemptionMessage: string): SchedulingFailure {
  const nodes = attempt.snapshot.order.positions.size
  return {
    reason: 'Unschedulable',
    message: formatFitError(nodes, getPreFilterResult(attempt), attempt.filtered, preemptionMessage),
  }
}

/**
 * Extracts the state for the informer event handlers. During preemption they also record events, such as a victim's
 * deletion, that must be checked when the pod is requeued.
 */
export const toEventHandlerState = ({ cache, queue, attempt }: SchedulerContext): SchedulerHandlerState => ({
  cache,
  queue,
  inFlightEvents: attempt?.postFiltered === undefined ? undefined : attempt.inFlightEvents,
})

export const withInFlightEvents = (
  attempt: SchedulingAttempt | undefined,
  inFlightEvents: SchedulerHandlerState['inFlightEvents'],
): SchedulingAttempt | undefined =>
  attempt === undefined || inFlightEvents === undefined ? attempt : { ...attempt, inFlightEvents }

/** Requeues the pod unless it was deleted, and applies its nomination immediately (`handleSchedulingFailure`). */
export function handleSchedulingFailure(
  { cache, queue, attempt }: SchedulerContext,
  at: number,
): Partial<SchedulerContext> {
  const queued = getInFlightPod(queue, attempt)
  if (queued === undefined || attempt === undefined) return {}
  const nominations = addNominatedPod(cache.nominations, queued.pod, attempt.nominate)
  const requeued = addUnschedulablePod(queue, attempt.key, attempt.rejectedBy, at)
  const missedHelpfulEvent = attempt.inFlightEvents.some((event) =>
    isPodWorthRequeuing(requeued.pods.get(attempt.key) as QueuedPod, event, cache),
  )
  return {
    cache: { ...cache, nominations },
    queue: missedHelpfulEvent ? movePodToActiveOrBackoffQueue(requeued, attempt.key, at) : requeued,
  }
}
