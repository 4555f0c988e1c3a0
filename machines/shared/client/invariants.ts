/**
 * Invariants of client processes. Reflectors are compared with the changes committed to etcd, which the caller
 * supplies. Leaders are checked against their lease timings.
 */

import { formatSimulatedTime } from '#actor-model/contract'
import {
  type ApiRequest,
  type ApiResponse,
  type ListResult,
  MUTATING_VERBS,
  type WatchChange,
  type WatchEvents,
} from '#protocol/api'
import type { InformerCache } from '#protocol/cache'
import type { ActorTransitionToCheck } from '#protocol/invariants'
import type { Lease } from '#protocol/objects'
import { hasEntered } from '#protocol/states'
import type { leaderElectorMachine } from './leader-election/leader-elector.ts'

/** The part of a reflector's context that the invariants read. */
export interface ReflectorInvariantContext {
  readonly cache: InformerCache
}

/** A committed change that a watcher must receive. */
export type CommittedObjectChange = Pick<WatchChange, 'type' | 'key'> & { readonly revision: number }

/**
 * Checks that a watch misses and reorders no events. `committed` lists the changes between the old and new cache
 * versions, in order.
 */
export function findWatchViolation(
  step: ActorTransitionToCheck<ReflectorInvariantContext>,
  committed: readonly CommittedObjectChange[],
): string | undefined {
  const { changes } = step.event as WatchEvents
  for (let i = 0; i < Math.max(changes.length, committed.length); i++) {
    const [received, expected] = [changes[i], committed[i]]
    if (received === undefined || expected === undefined || !isSameChange(received, expected))
      return `received ${formatChange(received)} where ${expected === undefined ? 'nothing more' : formatChange(expected)} was committed`
  }
  return findUnappliedChange(step.after.cache, changes)
}

/** Checks that the cache reflects the last change to each key. */
function findUnappliedChange({ objects }: InformerCache, changes: readonly WatchChange[]): string | undefined {
  const lastChanges = changes.length <= 1 ? changes : new Map(changes.map((change) => [change.key, change])).values()
  for (const { key, type, object } of lastChanges) {
    const cached = objects.get(key)
    if (cached === (type === 'DELETED' ? undefined : object)) continue
    return `holds version ${cached?.metadata.resourceVersion ?? 'none'} of ${key} after ${formatChange({ type, key, object })}`
  }
  return undefined
}

/** Checks that the cache equals the list response after a relist. */
export function findRelistViolation({
  after,
  event,
}: ActorTransitionToCheck<ReflectorInvariantContext>): string | undefined {
  const { objects, resourceVersion } = (event as ApiResponse).list as ListResult
  const { cache } = after
  if (cache.resourceVersion !== resourceVersion)
    return `is at ${cache.resourceVersion} after a list of ${resourceVersion}`
  if (cache.objects === objects) return undefined
  let mismatchedKey: string | undefined
  objects.forEach((object, key) => {
    const cached = cache.objects.get(key)
    if (cached?.metadata.resourceVersion !== object.metadata.resourceVersion) mismatchedKey ??= key
  })
  if (mismatchedKey !== undefined) return `does not hold ${mismatchedKey} as it was listed`
  const extraCount = cache.objects.size - objects.size
  return extraCount === 0 ? undefined : `holds ${extraCount} objects more than were listed`
}

function isSameChange({ type, key, object }: WatchChange, expected: CommittedObjectChange): boolean {
  return key === expected.key && type === expected.type && Number(object.metadata.resourceVersion) === expected.revision
}

function formatChange(change: WatchChange | CommittedObjectChange | undefined): string {
  if (change === undefined) return 'nothing'
  const revision = 'revision' in change ? change.revision : change.object.metadata.resourceVersion
  return `${change.type} ${change.key} at ${revision}`
}

/** The simulated times, in ms, that determine how long a process may act as leader. */
export interface LeadershipTimes {
  /** When the last lease renewal succeeded. */
  readonly renewedAt: number
  /** When the process last resumed after a freeze. */
  readonly thawedAt: number
}

/** A renewal starts after `RetryPeriod` and may take up to `RenewDeadline` (`leaderelection.LeaderElector`). */
const RETRY_PERIOD_MS = 2_000
const RENEW_DEADLINE_MS = 10_000

/** Checks that a leader stops writing when its lease timings run out, or at most one renew deadline after a freeze. */
export function findWriteAfterLeaseDeadline(
  step: ActorTransitionToCheck,
  { renewedAt, thawedAt }: LeadershipTimes,
): string | undefined {
  const deadline = Math.max(renewedAt + RETRY_PERIOD_MS, thawedAt) + RENEW_DEADLINE_MS
  const mutation = step.at > deadline ? describeFirstWrite(step) : undefined
  if (mutation === undefined) return undefined
  const pauseNote = thawedAt > renewedAt ? `was frozen until ${formatSimulatedTime(thawedAt)} and` : ''
  return `tried to ${mutation} at ${formatSimulatedTime(step.at)}, but ${pauseNote} renewed its lease at ${formatSimulatedTime(renewedAt)} for the last time`
}

/** Describes the step's first mutating API request, if any. */
function describeFirstWrite({ effects }: ActorTransitionToCheck): string | undefined {
  for (const effect of effects) {
    if (effect.do !== 'call' || effect.event.type !== 'api.request') continue
    const { verb, resource, namespace, name } = effect.event as ApiRequest
    if (MUTATING_VERBS.has(verb))
      return `${verb} ${resource} ${namespace === undefined ? '' : `${namespace}/`}${name ?? ''}`
  }
  return undefined
}

/** The part of a leader elector's context that the invariants read. */
export interface LeaderElectorInvariantContext {
  readonly identity: string
  readonly notify: string
  readonly observedRecord: { readonly lease: Lease | undefined }
}

/** Whether the elector acquired or renewed its Lease in this step. */
export function hasRenewedLease({
  previousState,
  state,
}: ActorTransitionToCheck<LeaderElectorInvariantContext>): boolean {
  const step = { before: previousState, after: state }
  return (
    hasEntered<typeof leaderElectorMachine>(step, 'leading') ||
    hasEntered<typeof leaderElectorMachine>(step, 'leading.holding')
  )
}
