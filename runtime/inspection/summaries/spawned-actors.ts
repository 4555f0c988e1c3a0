/**
 * What a failure's report says about the XState machines that the user has started with `cluster.spawn`, such as that
 * one has restarted, or that its watch has never seen an object. Each line is a recorded fact, which need not be a
 * cause. Start with `describeSpawnedActors`.
 *
 * A root is the address of such a machine, as opposed to those of its children. A note is a record that the simulation
 * keeps for reports.
 */

import { getErrorMessage } from '#actor-model/base/error-message'
import type { Address, Effect, NoteSeries } from '#actor-model/contract'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { isRecord } from '#base/collections/records'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ActorSnapshot } from '#runtime/actor-system/engines/logic'
import { findLogicKind } from '#runtime/actor-system/engines/xstate/actor-kind'
import { isXStateSnapshot } from '#runtime/actor-system/engines/xstate/snapshot'
import { isStandInActor, listSpawnedActors } from '#runtime/actor-system/handles/spawned'
import { listActorSubtree } from '#runtime/actor-system/processes/lifecycle'
import { countRestarts, findSupervision, isSupervised } from '#runtime/actor-system/processes/supervision'
import type { EnteredState, StatesAtFault } from '#runtime/actor-system/state/state'
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'
import { listScheduledFaults } from '#runtime/faults/schedule'
import { abbreviateValue } from '../recording/abbreviate.ts'

/** The limit applies to each sort of fact, so that many children with one error do not hide a restart. */
const MAX_LISTED = 3

/** What the snapshot of a `fromWatch` actor tells about its progress. */
export interface WatchProgress {
  readonly resource: string
  readonly hasListed: boolean
  /** Whether the watch has ever had an object. */
  readonly hasMatched: boolean
  /** The namespace and the selectors. */
  readonly filter: object
  /** The message with which the API server has last rejected the list. */
  readonly listError?: string | undefined
}

/** Returns undefined unless the snapshot is that of a `fromWatch` actor. */
export function findWatchProgress(snapshot: ActorSnapshot | undefined): WatchProgress | undefined {
  const logic = isXStateSnapshot(snapshot) ? snapshot.identity.logic : undefined
  return logic && findLogicKind(logic) === 'watch' ? (snapshot?.context as WatchProgress) : undefined
}

export const describeUnlistedWatch = (root: Address, { resource, listError }: WatchProgress): string =>
  `a watch of ${root} has never listed ${resource}: ${listError ?? 'no response has arrived'}`

const IGNORED_STATUS_TOPIC = 'ignored-status'

/** Records that an actor has sent a new status to a resource instead of its status subresource. */
export function noteIgnoredStatus(root: Address, resource: string): Effect {
  return { do: 'note', topic: IGNORED_STATUS_TOPIC, key: `${root} ${resource}`, value: { root, resource } }
}

function describeIgnoredStatuses({ notes }: ActorSystem): string[] {
  const writes = (notes.get(IGNORED_STATUS_TOPIC)?.values() ?? []) as { root: Address; resource: string }[]
  return writes.map(
    ({ root, resource }) =>
      `${root} has written ${resource} with a new status, which the API server ignored. Only updateStatus changes it.`,
  )
}

const WRITE_TOPIC = 'actor-write'
/** A correct actor may repeat a write once or twice, while its watch lags or after a restart. */
const MIN_REPEAT_COUNT = 3

interface ActorWrite {
  readonly root: Address
  /** The verb and the object, as in `patch configmaps default/settings`. */
  readonly request: string
  readonly atMs: number
}

/** Records a successful write. If it returns the same `resourceVersion` as the one before, it has changed nothing. */
export function noteWrite(write: ActorWrite, resourceVersion: string): Effect {
  return {
    do: 'note',
    topic: WRITE_TOPIC,
    key: `${write.root} ${write.request}`,
    value: write,
    series: resourceVersion,
  }
}

function describeRepeatedWrites({ notes }: ActorSystem): string[] {
  const writes = (notes.get(WRITE_TOPIC)?.values() ?? []) as (ActorWrite & NoteSeries)[]
  return writes
    .filter(({ repeatCount }) => repeatCount >= MIN_REPEAT_COUNT)
    .sort((a, b) => b.repeatCount - a.repeatCount)
    .map(
      ({ root, request, repeatCount, atMs }) =>
        `${root} has repeated "${request}" ${repeatCount} times in a row without changing the object, last at ${formatSimulatedTime(atMs)}`,
    )
}

/**
 * Describes the empty watches, ineffective writes, last errors of children, restarts, actors that no longer run, the
 * states in which faults struck, and the last states.
 */
export function describeSpawnedActors(system: ActorSystem): string[] {
  const roots = listSpawnedActors(system)
  const sorts = [
    roots.flatMap((root) => describeWatches(system, root)),
    describeIgnoredStatuses(system),
    describeRepeatedWrites(system),
    describeLastErrors(system, roots),
    roots.flatMap((root) => describeRestarts(system, root)),
    listSpawnedActors(system, 'stopped').map((root) =>
      isSupervised(system.internals, root)
        ? `${root} is down, and has not restarted yet`
        : `${root} was ended by stop()`,
    ),
    roots.flatMap((root) => describeFinalState(system, root)),
    roots.flatMap((root) => describeEmptyWatches(system, root)),
    describeStatesAtFaults(system, roots),
    roots.flatMap((root) => describeRecentStates(system, root)),
  ]
  const allRoots = [...roots, ...listSpawnedActors(system, 'stopped')]
  return sorts
    .flatMap((lines) =>
      lines.length > MAX_LISTED ? [...lines.slice(0, MAX_LISTED), `… and ${lines.length - MAX_LISTED} more`] : lines,
    )
    .map((line) => omitDefaultHost(line, allRoots))
}

/** The user has never named the default host, so a line shows it only if the same machine also runs elsewhere. */
const omitDefaultHost = (line: string, roots: readonly Address[]): string =>
  line.replace(/(\S+)\/workstation(?=[ :])/, (address, name: string) => {
    const namesakes = roots.filter((root) => root.startsWith(`${name}/`))
    return namesakes.length > 0 && namesakes.every((root) => root === address) ? name : address
  })

function describeRecentStates(system: ActorSystem, root: Address): string[] {
  const { recentStates = [], isStandIn } = findSupervision(system.internals, root) ?? {}
  if (recentStates.length === 0 || isStandIn) return []
  return [`the last states of ${root}: ${formatEnteredStates(recentStates)}`]
}

/** A fault that is known to have hit some of the actors is left out for the others. */
function describeStatesAtFaults(system: ActorSystem, roots: readonly Address[]): string[] {
  return listScheduledFaults(system).flatMap(({ id, fault, injected, hits = [] }) => {
    if (injected === 0) return []
    const hit = roots.filter((root) => hits.some(({ name }) => name === root) || Object.values(fault).includes(root))
    return (hit.length > 0 ? hit : roots).flatMap((root) => {
      const { statesAtFaults, isStandIn } = findSupervision(system.internals, root) ?? {}
      const states = statesAtFaults?.find(({ faultId }) => faultId === id)
      return states === undefined || isStandIn ? [] : formatStatesAtFault(root, fault.kind, states)
    })
  })
}

function formatStatesAtFault(root: Address, kind: string, { atMs, active, following }: StatesAtFault): string[] {
  const states = active.filter(({ value }) => formatStateValue(value) !== '').map(formatActorState)
  // A machine that has only a context has no state to name.
  if (states.length + following.length === 0) return []
  const more = states.length > MAX_LISTED ? ` and ${states.length - MAX_LISTED} more` : ''
  const withoutState = active.length === 0 ? 'down' : 'running'
  const place = states.length === 0 ? withoutState : `in ${states.slice(0, MAX_LISTED).join(' and ')}${more}`
  const sequel = following.length === 0 ? 'no other state followed' : `then ${formatEnteredStates(following)}`
  return [`${root} was ${place} when the ${kind} fault struck at ${formatSimulatedTime(atMs)}; ${sequel}`]
}

const formatActorState = ({ value, childId }: Pick<EnteredState, 'value' | 'childId'>): string =>
  childId === undefined ? formatStateValue(value) : `${formatStateValue(value)} in its child ${childId}`

const formatEnteredStates = (states: readonly EnteredState[]): string =>
  states
    .map(
      (each) => `${formatActorState(each)} (${each.isRestart ? 'restarted at ' : ''}${formatSimulatedTime(each.atMs)})`,
    )
    .join(' → ')

function describeFinalState(system: ActorSystem, root: Address): string[] {
  const snapshot = system.peek(root) ?? system.peekFinal(root)
  if (!isXStateSnapshot(snapshot) || snapshot.xstate.status !== 'done' || isStandInActor(system, root)) return []
  return [`${root} has ended in its final state ${formatStateValue(snapshot.value)}, and does not start again`]
}

const describeEmptyWatches = (system: ActorSystem, root: Address): string[] =>
  listActorSubtree(system.internals, root).flatMap((address) => {
    const watch = findWatchProgress(system.peek(address))
    if (!watch?.hasListed || watch.hasMatched) return []
    const filters = Object.entries(watch.filter).flatMap(([field, value]) => (value ? `${field} "${value}"` : []))
    const selection = filters.length === 0 ? '' : ` with ${filters.join(' and ')}`
    return `a watch of ${root} has seen no ${watch.resource}${selection} since it started`
  })

const describeWatches = (system: ActorSystem, root: Address): string[] =>
  listActorSubtree(system.internals, root).flatMap((address) => {
    const watch = findWatchProgress(system.peek(address))
    return watch?.hasListed === false ? describeUnlistedWatch(root, watch) : []
  })

/** The errors that no success has followed come first. */
function describeLastErrors(system: ActorSystem, roots: readonly Address[]): string[] {
  const errors = roots
    .flatMap((root) => listActorSubtree(system.internals, root))
    .flatMap((address) => {
      const snapshot = system.peek(address)
      if (!isXStateSnapshot(snapshot) || snapshot.lastError === undefined) return []
      return { ...snapshot.lastError, address, state: formatStateValue(snapshot.value) }
    })
  errors.sort((a, b) => Number(a.hasSucceededSince) - Number(b.hasSucceededSince))
  return errors.map(({ address, state, childName, error, atMs, hasSucceededSince }) => {
    const actor = state === '' ? address : `${address} (now in ${state})`
    const source = hasSucceededSince ? `${childName}, which has succeeded since` : childName
    return `${actor} got its last error at ${formatSimulatedTime(atMs)} from ${source}: ${formatChildError(error)}`
  })
}

export function formatChildError(error: unknown): string {
  if (isRecord(error) && !(error instanceof Error)) return JSON.stringify(abbreviateValue(error))
  return getErrorMessage(error)
    .trim()
    .replaceAll(/\s*\n\s*/g, ' ')
}

function describeRestarts(system: ActorSystem, root: Address): string[] {
  const count = countRestarts(system.internals, root)
  if (count === 0) return []
  const fact = `${root} has restarted ${count === 1 ? 'once' : `${count} times`}. A restarted actor begins again in its initial state, and forgets its earlier context and events.`
  const { isStandIn, hasEventsFromTest } = findSupervision(system.internals, root) ?? {}
  // An actor that the test does not drive must survive a restart, so the advice would only hide its bug.
  if (isStandIn || !hasEventsFromTest) return [fact]
  return [
    `${fact} If the actor only helps the test, spawn it with standIn: true, so that random faults leave it alone.`,
  ]
}
