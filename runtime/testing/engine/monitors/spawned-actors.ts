/** Monitors the watches, calls and loops of the user's spawned actors. It reads the trace, and does not change the run. */

import type { EventObject } from 'xstate'
import type { Address } from '#actor-model/contract'
import { formatObjectId } from '#api/assumptions/assumption'
import { capitalize } from '#base/encoding/capitalize'
import { isAlreadyExists, isConflict, isNotFound, isUnavailable } from '#client/errors'
import {
  getTargetObjectName,
  getWriteEtcdKey,
  isCreatingObject,
  type WriteRequestContext,
} from '#machines/control-plane/kube-apiserver/request/context'
import { parseCommandLine } from '#machines/kubectl/command-line'
import type { ApiRequest, ApiResponse, Status } from '#protocol/api'
import type { CacheDelta, InformerCacheChanged } from '#protocol/cache'
import type { EtcdResponse } from '#protocol/etcd'
import { findActorOfUser, type KubectlCommandLine, type KubectlFinished } from '#protocol/kubectl'
import type { ActorSnapshot } from '#runtime/actor-system/engines/logic'
import { findLogicKind } from '#runtime/actor-system/engines/xstate/actor-kind'
import { isXStateSnapshot } from '#runtime/actor-system/engines/xstate/snapshot'
import { getRootAddress, listSpawnedActors } from '#runtime/actor-system/handles/spawned'
import {
  ACTOR_START_EVENT,
  type ActorStepSnapshots,
  type TraceRecord,
  type TraceSink,
} from '#runtime/actor-system/observation/trace'
import { getRole } from '#runtime/cluster-state/names/component-name'
import { isInjectedStatus } from '#runtime/faults/kinds/requests'
import {
  describeUnlistedWatch,
  findWatchProgress,
  formatChildError,
} from '#runtime/inspection/summaries/spawned-actors'
import type { CoverageCheck } from '../coverage/names.ts'
import { RunEndedError } from '../errors.ts'
import type { Monitor, RunContext } from '../run-context.ts'
import { FAILING_CODE_ADVICE, getChangeId, listChangeIds, MAX_SELF_TRIGGERED_RECONCILES } from './user-code.ts'

/** The events that answer an actor's own calls. */
export const RESPONSE_EVENTS = ['api.response', 'api.discovered', 'call.lost', 'kubectl.finished']

/** Leaves out what an actor has seen before from the list of a watch that it starts again, as on each entry of a state. */
export class RelistFilter {
  private readonly seenChanges = new Set<string>()

  listNewDeltas({ deltas, isInitialList }: InformerCacheChanged): readonly CacheDelta[] {
    const newDeltas = deltas.filter((delta) => !isInitialList || !this.seenChanges.has(getChangeId(delta)))
    for (const delta of newDeltas) this.seenChanges.add(getChangeId(delta))
    return newDeltas
  }
}

/** How many objects an actor may create without a pause. Each watched object that it has not created allows more. */
const CREATION_LIMIT = { count: 1_000, perWatchedObject: 5, pauseMs: 100 }

/** Ends a run before a loop that creates objects fills the memory. The loop might have ended, so there is no verdict. */
class CreationLimiter {
  private readonly root: Address
  private burstSize = 0
  private limit = 0
  private lastCreatedAtMs = 0
  watchedObjectCount = 0

  constructor(root: Address) {
    this.root = root
  }

  count(context: WriteRequestContext, atMs: number): void {
    if (atMs - this.lastCreatedAtMs >= CREATION_LIMIT.pauseMs) this.burstSize = 0
    this.lastCreatedAtMs = atMs
    this.burstSize++
    // The limit stops rising, because watched objects may stem from the actor's own, as the pods of its Jobs do.
    if (this.burstSize <= CREATION_LIMIT.count)
      this.limit = CREATION_LIMIT.count + CREATION_LIMIT.perWatchedObject * this.watchedObjectCount
    if (this.burstSize < this.limit) return
    throw new RunEndedError('inconclusive', {
      kind: 'coverage',
      property: `the actor ${this.root} stops creating objects`,
      message: `the actor ${this.root} has created ${this.burstSize} objects without a pause, the last being ${context.request.resource} "${getTargetObjectName(context)}", so the run was stopped`,
      details: [
        `If each new object triggers the next, give it a fixed name. If all are intended, wait ${CREATION_LIMIT.pauseMs}ms between batches.`,
      ],
    })
  }
}

/** How many children an actor may run back to back. A child that runs for `pauseMs` counts as a pause. */
const CHAIN_LIMIT = { count: 2_000, perWatchedObject: 5, pauseMs: 1_000 }
const CHILD_END_EVENT = /^xstate\.(done|error)\.actor\./

/**
 * Ends a run in which the end of each child starts the next, as in a retry without a pause. Such a loop costs about as
 * much real time as simulated time. It might have ended, so there is no verdict.
 */
class ChainLimiter {
  private readonly children = new Map<Address, { readonly position: number; readonly startedAtMs: number }>()
  /** The length of the chain that has led to the present step. */
  private length = 0

  /** Notes an outside event, for which `receiver` has waited. */
  interrupt(receiver: Address): void {
    this.length = 0
    this.children.delete(receiver)
  }

  observe({ event, from, to, at }: TraceRecord, watchedObjectCount: number): void {
    if (event.type === ACTOR_START_EVENT) this.children.set(to, { position: this.length + 1, startedAtMs: at })
    if (!CHILD_END_EVENT.test(event.type)) return
    const child = this.children.get(from)
    this.children.delete(from)
    this.length = child !== undefined && at - child.startedAtMs < CHAIN_LIMIT.pauseMs ? child.position : 0
    if (this.length < CHAIN_LIMIT.count + CHAIN_LIMIT.perWatchedObject * watchedObjectCount) return
    throw new RunEndedError('inconclusive', {
      kind: 'coverage',
      property: `the actor ${getRootAddress(to)} pauses between its calls`,
      message: `the actor ${to} has made ${this.length} calls in a row without a pause, the last being ${from}, so the run was stopped`,
      details: ['Let onError and onDone lead to a state that waits with "after".'],
    })
  }
}

/**
 * Detects that one actor keeps rewriting an object that it watches. An outside event is a timer, a message from another
 * process, or a change by someone else. A machine may note a change while it is busy and act on it later, so the chain
 * of causes alone would not show the loop.
 */
class HotLoopDetector {
  /** The actor's writes, by the ID that `getChangeId` gives to the resulting change. */
  private readonly writes = new Set<string>()
  /** The etcd keys that the actor has written since an outside event last started a child. */
  private readonly writtenKeys = new Set<string>()
  private readonly creations: CreationLimiter
  private readonly chains = new ChainLimiter()
  private readonly relists = new RelistFilter()
  /** For each object, how many children have changed it since an outside event last started one. */
  private readonly streaks = new Map<string, { readonly length: number; readonly childCount: number }>()
  private readonly root: Address
  private childCount = 0
  private outsideEventCount = 0
  /** A tree of actors settles before it gets another event, so this holds for all steps that follow from one. */
  private isHandlingOutsideEvent = false

  constructor(root: Address) {
    this.root = root
    this.creations = new CreationLimiter(root)
  }

  observeWrite(context: WriteRequestContext, response: EtcdResponse, atMs: number): void {
    const ids = listChangeIds(context, response)
    if (ids.length === 0) return
    for (const id of ids) this.writes.add(id)
    if (isCreatingObject(context)) this.creations.count(context, atMs)
    // Going on to another object is progress, which the actor may well record in a status each time.
    const key = getWriteEtcdKey(context)
    if (!this.writtenKeys.has(key)) this.streaks.clear()
    this.writtenKeys.add(key)
  }

  observe(record: TraceRecord, { ordinaryTimer }: ActorStepSnapshots): void {
    const { event, from, to } = record
    this.chains.observe(record, this.creations.watchedObjectCount)
    if (event.type === ACTOR_START_EVENT) {
      this.childCount++
      if (!this.isHandlingOutsideEvent) return
      this.streaks.clear()
      this.writtenKeys.clear()
    } else if (RESPONSE_EVENTS.includes(event.type)) this.isHandlingOutsideEvent = false
    else if (ordinaryTimer !== undefined || getRootAddress(from) !== this.root) this.countOutsideEvent(to)
  }

  observeChanges(watch: Address, event: InformerCacheChanged): void {
    this.isHandlingOutsideEvent = false
    for (const delta of this.relists.listNewDeltas(event)) {
      const object = delta.current ?? delta.previous
      const isOwnChange = this.writes.has(getChangeId(delta))
      if (!isOwnChange && delta.previous === undefined) this.creations.watchedObjectCount++
      if (object && isOwnChange) this.extendStreak(formatObjectId(object.kind, object.metadata))
      else this.countOutsideEvent(watch)
    }
  }

  private countOutsideEvent(receiver: Address): void {
    this.chains.interrupt(receiver)
    this.isHandlingOutsideEvent = true
    this.outsideEventCount++
  }

  private extendStreak(object: string): void {
    const { root, childCount } = this
    const streak = this.streaks.get(object)
    // One function may write many times, and several watches may report one write.
    if (streak?.childCount === childCount) return
    const length = (streak?.length ?? 0) + 1
    this.streaks.set(object, { length, childCount })
    // The machine may have queued the outside events, and be writing once for each of them.
    if (length < MAX_SELF_TRIGGERED_RECONCILES + this.outsideEventCount) return
    throw new RunEndedError('failed', {
      kind: 'invariant',
      property: `the actor ${root} does not retrigger itself`,
      object,
      message: `the actor ${root} retriggered itself at least ${MAX_SELF_TRIGGERED_RECONCILES} times in a row on ${object}`,
      details: [
        'It watches the object, and each of its writes changes it again. Write only when the desired state differs.',
      ],
    })
  }
}

/**
 * Observes the trace of each cluster of a run once it has a spawned actor. Until then, the run need not pay for one.
 *
 * @param startsAtOnce Whether the sink has work even without an actor.
 */
export function observeActors(run: RunContext, createSink: () => TraceSink, startsAtOnce = false): void {
  run.names.forEachCluster(({ system }) => {
    const start = (): void => run.onFinish(system.observers.trace.subscribe(run.guard(createSink())))
    if (startsAtOnce || listSpawnedActors(system).length > 0) return start()
    const unsubscribe = system.observers.operations.subscribe((operation) => {
      if (operation.op !== 'spawn' || operation.supervision === undefined) return
      unsubscribe()
      start()
    })
    run.onFinish(unsubscribe)
  })
}

function createHotLoopSink(): TraceSink {
  const detectors = new Map<Address | undefined, HotLoopDetector>()
  return (record, snapshots) => {
    const { machine, event } = record
    const { before, after } = snapshots
    if (machine === 'api-request' && event.type === 'etcd.response') {
      const context = before?.context as WriteRequestContext
      const writer = detectors.get(findActorOfUser(context.request.user))
      writer?.observeWrite(context, event as EtcdResponse, record.at)
    }
    if (!isXStateSnapshot(after)) return
    const { root } = after.identity
    const detector = detectors.get(root) ?? new HotLoopDetector(root)
    detectors.set(root, detector)
    if (findWatchProgress(after) && event.type === 'cache.changed')
      detector.observeChanges(record.to, event as InformerCacheChanged)
    else detector.observe(record, snapshots)
  }
}

/** Fails an actor that keeps triggering itself. That ends the run at once, so nothing is left for its end. */
export function monitorActorLoops(run: RunContext): undefined {
  observeActors(run, createHotLoopSink)
}

/** How one list of a `fromWatch` actor, or one call of `fromClient` or `runKubectl`, has ended. */
interface CallOutcome {
  /** Identifies the watch or the function across calls and runs. */
  readonly property: string
  /** The warning for the case that no call succeeds, or undefined for a success. */
  readonly failure: string | undefined
}

function findListOutcome({ to }: TraceRecord, { after }: ActorStepSnapshots): CallOutcome | undefined {
  const watch = findWatchProgress(after)
  if (watch === undefined) return undefined
  const root = getRootAddress(to)
  const property = `${root} lists ${watch.resource}`
  if (watch.hasListed) return { property, failure: undefined }
  return watch.listError === undefined ? undefined : { property, failure: describeUnlistedWatch(root, watch) }
}

/** Returns undefined unless the step ends a call, with a success or with an error that suggests a mistake. */
function findCallOutcome({ event }: TraceRecord, { before, after }: ActorStepSnapshots): CallOutcome | undefined {
  if (!isXStateSnapshot(after)) return undefined
  const { status, error } = after.xstate
  if (status !== 'done' && status !== 'error') return undefined
  const { logic, names, root } = after.identity
  const kind = logic && findLogicKind(logic)
  if (kind !== 'client' && kind !== 'kubectl') return undefined
  // One `runKubectl` serves all of a machine's commands, so their verbs tell them apart.
  const name = kind === 'kubectl' ? findKubectlVerb(before) : names.at(-1)
  // Replicas share the name, because a call may rightly succeed only in the leader.
  const property = `every call of "${name}" by the actor ${getRole(root)} failed`
  if (status === 'done') return { property, failure: undefined }
  if (!suggestsMistake(event, before)) return undefined
  const failure = `Every call of "${name}" by the actor ${getRole(root)} failed. The last error: ${formatChildError(error)}`
  return { property, failure }
}

function findKubectlVerb(snapshot: ActorSnapshot | undefined): string {
  const { command } = (snapshot?.context ?? {}) as { readonly command?: KubectlCommandLine }
  return command === undefined ? 'kubectl' : `kubectl ${parseCommandLine(command.argv).name}`
}

/** Judges a failed call by the event that has ended it, because a function may wrap the API's error in one of its own. */
function suggestsMistake(event: EventObject, call: ActorSnapshot | undefined): boolean {
  const isMistake = (status: Status): boolean => !isExpectedStatus(status) || lacksNamespace(status, call)
  // The function has thrown before its first request.
  if (event.type === ACTOR_START_EVENT) return true
  // A command without a rejected request may give its answer by its exit code, as `wait` and `exec` do.
  if (event.type === 'kubectl.finished')
    return (event as KubectlFinished).failures.some(({ status }) => status !== undefined && isMistake(status))
  // The connection was lost, or the request has timed out.
  if (event.type !== 'api.response') return false
  const { code, status } = event as ApiResponse
  return code < 300 || status === undefined || isMistake(status)
}

/** Whether a NotFound is about the namespace that a call writes into, and so is no answer about the call's own object. */
function lacksNamespace(status: Status, call: ActorSnapshot | undefined): boolean {
  if (!isNotFound({ status }) || status.details?.kind !== 'namespaces') return false
  const { requests } = (call?.context ?? {}) as { readonly requests?: readonly Pick<ApiRequest, 'resource'>[] }
  if (requests !== undefined) return requests.at(-1)?.resource !== 'namespaces'
  return /^kubectl (create|apply|run)\b/.test(findKubectlVerb(call))
}

/** Whether a correct machine can get this error each time: as the answer to its question, or because of a fault. */
function isExpectedStatus(status: Status): boolean {
  const error = { status }
  // A NotFound that names no object is about the resource, which is misspelt or not installed.
  const isMissingObject = isNotFound(error) && Boolean(status.details?.name)
  const isAnswer = isMissingObject || isAlreadyExists(error) || isConflict(error)
  return isAnswer || isUnavailable(error) || isInjectedStatus(status)
}

/** Warns of each watch of an actor whose lists were all rejected, and of each function or command that always failed. */
export function monitorActorCalls(run: RunContext): Monitor {
  const problems = new Map<string, CoverageCheck['problem']>()
  const recordOutcome: TraceSink = (record, snapshots) => {
    const outcome = findListOutcome(record, snapshots) ?? findCallOutcome(record, snapshots)
    if (outcome === undefined) return
    const { property, failure } = outcome
    const hasSucceeded = failure === undefined || (problems.has(property) && problems.get(property) === undefined)
    problems.set(
      property,
      hasSucceeded ? undefined : { id: 'failing-code', property, message: capitalize(failure), ...FAILING_CODE_ADVICE },
    )
  }
  observeActors(run, () => recordOutcome)
  return {
    finish() {
      for (const [property, problem] of problems) run.diagnostics.require(property, problem)
    },
  }
}
