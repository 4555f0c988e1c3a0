/**
 * Runs one step of one actor. `deliver` gives an event to a running actor, and `spawn` takes the first step of a new
 * one.
 *
 * Both do the same four things. For example, when a server receives a request:
 *
 * 1. `runStep` passes the snapshot and the event to the machine, which returns the next snapshot and a list of effects,
 *    such as `[respond(…), setTimer(…)]`.
 * 2. `emitTrace` tells the observers of the trace, if there are any.
 * 3. The new snapshot is stored.
 * 4. `applyEffects` queues the response and the timer. The effects of a user's XState actor go through `TreeEffects`,
 *    which keeps XState's order within a tree of actors.
 *
 * If the machine throws, `handleCrash` takes over. This code runs for every event, so it avoids allocations.
 */

import type { EventObject } from 'xstate'
import { isAssertionError } from '#actor-model/base/assertion'
import { getErrorMessage } from '#actor-model/base/error-message'
import type { Address, Effect } from '#actor-model/contract'
import { EMBEDDED_STEP_EVENT, steppingSystem } from '#actor-model/contract'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { ActorUsageError } from '#actor-model/options/usage-error'
import { withEventDeliveryMetadata } from '#actor-model/with-delivery'
import type { ActorSnapshot, MachineStepResult } from '../engines/logic.ts'
import { rethrowRefusal } from '../engines/reentry.ts'
import type { StepCursor, StepInput } from '../engines/step-cache.ts'
import { DELAYED_SEND, isXStateSnapshot } from '../engines/xstate/snapshot.ts'
import type { DeliverableActorEvent } from '../messaging/resolved-delivery.ts'
import { redeliverRetainedMessages } from '../messaging/retained-messages.ts'
import { countEntries } from '../observation/entry-counts.ts'
import type { Observers } from '../observation/observers.ts'
import { recordTakenTransitions } from '../observation/taken-transitions.ts'
import { ACTOR_START_EVENT, type ActorStepSnapshots, type TraceRecord } from '../observation/trace.ts'
import {
  createActorIncarnation,
  createActorRecord,
  createInitialStepInput,
  getHostSkewMs,
  getHostTime,
  keepFinalSnapshot,
  type SpawnRequest,
  terminateActor,
  watchActor,
  withDiskState,
} from '../processes/lifecycle.ts'
import { endSupervision, recordSupervisedStep } from '../processes/supervision.ts'
import type { EventQueueItem } from '../queue/queue-item.ts'
import { DiskFullError } from '../state/disk.ts'
import { maybeSweepStaleTimers } from '../state/scheduling.ts'
import { type ActorIncarnation, type ActorRecord, type ActorSystemState, getWritableActor } from '../state/state.ts'
import type { TakenMicrostep } from '../statechart/taken-microstep.ts'
import { isOrdinaryTimer } from '../time/idle.ts'
import { withDeclaration } from '../time/timer-schedule.ts'
import { applyEffect } from './apply-effects.ts'
import { TreeEffects } from './tree-effects.ts'

/**
 * Thrown when a simulated state machine throws, unless the cluster option `strict` is false. The message gives the
 * actor, the event, the simulated time and the seed.
 */
export class MachineCrashedError extends Error {
  override name = 'MachineCrashedError'
  /** The id of the machine that threw. */
  readonly machine: string | undefined
  /** The address of the actor that threw. */
  readonly address: string | undefined
  /** The message without the time, seed and delivery number. */
  readonly summary: string

  constructor(
    summary: string,
    options: ErrorOptions & { readonly machine?: string; readonly address?: string; readonly position?: string } = {},
  ) {
    super(options.position === undefined ? summary : `${options.position}, ${summary}`, options)
    this.summary = summary
    this.machine = options.machine
    this.address = options.address
  }
}

let systemCount = 0

export class ActorStepper {
  readonly #systemId = ++systemCount
  private readonly state: ActorSystemState
  private readonly observers: Observers
  private readonly treeEffects: TreeEffects
  /** This run's position in the steps that earlier runs have cached. Undefined if the run uses no cache. */
  cursor: StepCursor | undefined

  constructor(state: ActorSystemState, observers: Observers) {
    this.state = state
    this.observers = observers
    this.treeEffects = new TreeEffects(state, (address, effects) => {
      const actor = state.actors.get(address)
      if (actor !== undefined) this.applyEffects(address, getWritableActor(state, address, actor), effects)
    })
  }

  /** Runs the step in which an actor handles one event. */
  deliver(resolved: DeliverableActorEvent): void {
    const { state } = this
    const { event, item, call, channel } = resolved
    // The delivery consumes its timer or call, even if the machine throws.
    const actor = getWritableActor(state, item.to, resolved.actor)
    actor.timers = resolved.timers
    actor.channels = resolved.channels
    const { incarnation } = actor
    state.delivered++
    if (incarnation.logic.supportsChildren || event.type === EMBEDDED_STEP_EVENT) state.userDeliveries++
    state.cause = ++state.count
    const at = getHostTime(state, incarnation.host)
    const skewMs = getHostSkewMs(state, incarnation.host)
    const { seed } = incarnation
    const { environment } = state.options
    const metadata = { self: item.to, at, skewMs, from: item.from, seed, call, channel, disk: undefined, environment }
    const delivery = withDiskState(state, incarnation.host, metadata)
    const transitions = this.createTransitionList(incarnation)
    const microsteps = this.createMicrostepList(incarnation)
    let result: MachineStepResult
    try {
      result = this.runStep(
        { logic: incarnation.logic, snapshot: actor.snapshot, event, delivery },
        transitions,
        microsteps,
      )
    } catch (error) {
      return this.handleCrash(item, actor, error)
    }
    const { snapshot, effects } = result
    if (this.observers.trace.isObserved)
      this.emitTrace(item, actor, snapshot, effects, { call, channel, transitions, microsteps, metadata: delivery })
    const writableActor = getWritableActor(state, item.to, actor)
    if (isXStateSnapshot(snapshot)) {
      recordSupervisedStep(state, item.from, actor.snapshot, snapshot)
      recordTakenTransitions(state, incarnation.logic, snapshot, transitions)
    }
    writableActor.snapshot = snapshot
    if (!isXStateSnapshot(snapshot)) this.applyEffects(item.to, writableActor, effects)
    else if (event.type === DELAYED_SEND) this.treeEffects.sendDelayed(snapshot.identity, effects)
    else this.treeEffects.apply(snapshot.identity, effects)
  }

  /** Starts an actor, and runs its initial step. */
  spawn(request: SpawnRequest): void {
    const { state } = this
    const incarnation = createActorIncarnation(state, request)
    const { cause } = state
    state.started++
    state.cause = ++state.count
    const transitions = this.createTransitionList(incarnation)
    const microsteps = this.createMicrostepList(incarnation)
    const input = createInitialStepInput(state, incarnation, request)
    let result: MachineStepResult
    try {
      result = this.runStep(input, transitions, microsteps)
    } catch (error) {
      const parent = state.actors.get(request.parent ?? '')
      if (parent !== undefined)
        getWritableActor(state, request.parent as Address, parent).children?.delete(request.address)
      this.handleCrash(createStartItem(request, state.now, cause), toUnstartedActor(incarnation), error)
      state.cause = cause
      return
    }
    const { snapshot, effects } = result
    if (this.observers.trace.isObserved)
      this.emitTrace(createStartItem(request, state.now, cause), toUnstartedActor(incarnation), snapshot, effects, {
        transitions,
        microsteps,
        metadata: input.delivery,
      })
    const actor = createActorRecord(state, incarnation, snapshot)
    state.actors.set(request.address, actor)
    if (isXStateSnapshot(snapshot)) {
      recordSupervisedStep(state, undefined, undefined, snapshot)
      recordTakenTransitions(state, incarnation.logic, snapshot, transitions)
    }
    redeliverRetainedMessages(state, request.address)
    if (!isXStateSnapshot(snapshot)) this.applyEffects(request.address, actor, effects)
    else if (snapshot.identity.parent === undefined) this.treeEffects.apply(snapshot.identity, effects)
    else this.treeEffects.hold(snapshot.identity, effects)
    state.cause = cause
  }

  /** Returns undefined unless something reads the transitions of this actor. Those of a user's machine are always kept. */
  private createTransitionList({ logic }: ActorIncarnation): object[] | undefined {
    return this.observers.trace.isObserved || logic.supportsChildren ? [] : undefined
  }

  /** Returns undefined unless something reads the microsteps of this actor. */
  private createMicrostepList({ logic }: ActorIncarnation): TakenMicrostep[] | undefined {
    const isNeeded = this.observers.needsMicrosteps || this.state.entryCounts?.has(logic.machine.id)
    return isNeeded ? [] : undefined
  }

  /**
   * Returns the result of a step: from the cache if an earlier run has taken the same step, and otherwise from the
   * machine.
   */
  private runStep(input: StepInput, transitions?: object[], microsteps?: TakenMicrostep[]): MachineStepResult {
    if (this.cursor?.cache.isClosed) this.cursor = undefined
    const { cursor, state } = this
    if (microsteps !== undefined) {
      // The cache holds no microsteps, and a run that has computed one step by itself cannot use it any further.
      this.cursor = undefined
      const result = this.computeStep(input, transitions, microsteps)
      countEntries(state, input, result.snapshot, microsteps)
      return result
    }
    if (!cursor?.cache.options.isCacheable(input.logic)) return this.computeStep(input, transitions)
    const cached = cursor.follow(input)
    if (cached !== undefined) {
      transitions?.push(...cached.transitions)
      return cached.result
    }
    const taken = transitions ?? []
    const result = this.computeStep(input, taken)
    if (!cursor.add(input, result, taken)) this.cursor = undefined
    return result
  }

  /** Runs the machine. Its exceptions propagate, and so does a refusal that a function of the user has caught. */
  computeStep(input: StepInput, transitions?: object[], microsteps?: TakenMicrostep[]): MachineStepResult {
    steppingSystem.id = this.#systemId
    const request = { input, state: this.state, transitions, microsteps }
    return withEventDeliveryMetadata(input.delivery, runLogicOrRefuse, request)
  }

  private applyEffects(address: Address, writableActor: ActorRecord, effects: readonly Effect[]): void {
    const { state } = this
    const { incarnation, snapshot, timers } = writableActor
    try {
      let actor = writableActor
      for (let i = 0; i < effects.length; i++) {
        const requested = effects[i] as Effect
        const effect = requested.do === 'setTimer' ? withDeclaration(state, actor, requested, timers) : requested
        applyEffect(state, address, actor, effect, this.boundSpawn)
        const mayInvalidateActor = effect.do === 'spawn' || effect.do === 'stop' || effect.do === 'power'
        if (!mayInvalidateActor || i === effects.length - 1) continue
        // Look the actor up again: a spawn, stop or power-off may have terminated it, or an observer may have forked the system.
        const current = state.actors.get(address)
        if (current === undefined) break
        actor = getWritableActor(state, address, current)
      }
    } catch (error) {
      return this.handleEffectError(address, incarnation, snapshot, error)
    }
    // A user's XState actor applies its effects in several parts, and `TreeEffects` ends it after the last.
    if (snapshot.status === 'done' && !isXStateSnapshot(snapshot)) terminateActor(state, address, 'ended')
    maybeSweepStaleTimers(state)
  }

  private readonly boundSpawn = (request: SpawnRequest): void => this.spawn(request)

  /** Crashes the process whose effect failed. The step's earlier effects remain applied. */
  private handleEffectError(
    address: Address,
    incarnation: ActorIncarnation,
    snapshot: ActorSnapshot,
    error: unknown,
  ): void {
    if (error instanceof MachineCrashedError) throw error
    const { state } = this
    const event = { type: 'crashed' }
    const item = { ...EVENT_QUEUE_ITEM_DEFAULTS, due: state.now, to: address, from: address, event, cause: state.cause }
    state.count++
    this.handleCrash(item, { incarnation, snapshot }, error)
  }

  /**
   * Handles a step that threw. Strict mode rethrows; otherwise the process crashes unless it recovers. In either mode,
   * a failed assertion or an `ActorUsageError` is handled like a crash and then reaches the caller as it is.
   */
  private handleCrash(item: EventQueueItem, actor: ActorBeforeStep, error: unknown): void {
    const { process, logic } = actor.incarnation
    const { now, cause, options } = this.state
    if (isXStateSnapshot(actor.snapshot)) this.state.callStacks.delete(actor.snapshot.identity.root)
    if (isAssertionError(error) || error instanceof ActorUsageError) {
      this.observers.defer(error)
      // A restart would only repeat the mistake, in some later call of the test.
      endSupervision(this.state, process)
    } else if (!(error instanceof DiskFullError)) {
      const sender = item.from === '' || item.from === item.to ? '' : ` from ${item.from}`
      const message = `actor ${item.to} (${logic.id}) crashed on the event ${item.event.type}${sender}: ${getErrorMessage(error)}`
      const position = `At ${formatSimulatedTime(now)} (seed ${options.seed}, delivery ${cause})`
      const failure = new MachineCrashedError(message, { cause: error, machine: logic.id, address: item.to, position })
      if (options.strict) {
        this.observers.finishFailedStep(() => this.keepFailure(item.to, actor, error))
        throw failure
      }
      this.observers.notify(this.observers.internalErrors, failure)
    }
    const crash = error instanceof Error ? (error.stack ?? error.message) : String(error)
    this.emitTrace(item, actor, undefined, [], { crash })
    if (!this.tryRecover(item, actor, getErrorMessage(error))) terminateActor(this.state, process, 'crashed')
    if (!this.state.actors.has(item.to)) this.keepFailure(item.to, actor, error)
  }

  /** Stores a final snapshot with the status `error`, so that a handle can show why the actor has ended. */
  private keepFailure(address: Address, { incarnation, snapshot }: ActorBeforeStep, error: unknown): void {
    const failed = { value: {}, context: undefined, ...snapshot, status: 'error', error }
    watchActor(this.state, incarnation)
    keepFinalSnapshot(this.state, address, incarnation, failed)
  }

  /**
   * Lets the option `recover` handle an exception with effects of the process's root. Returns whether it has done so.
   */
  private tryRecover(
    { to: self, from, event, number: call }: EventQueueItem,
    { incarnation, snapshot }: ActorBeforeStep,
    message: string,
  ): boolean {
    const { state } = this
    const root = state.actors.get(incarnation.process)
    const context = snapshot === undefined && 'input' in event ? event.input : snapshot?.context
    const effects = state.options.recover?.({
      self,
      machine: incarnation.logic.id,
      context,
      event,
      from,
      call,
      message,
    })
    if (root === undefined || effects === undefined) return false
    this.applyEffects(incarnation.process, getWritableActor(state, incarnation.process, root), effects)
    return true
  }

  private emitTrace(
    item: EventQueueItem,
    { incarnation, snapshot: before }: ActorBeforeStep,
    after: ActorSnapshot | undefined,
    effects: TraceRecord['effects'],
    {
      crash,
      call = 0,
      channel = '',
      transitions,
      microsteps,
      metadata,
    }: Pick<TraceRecord, 'crash'> &
      Pick<ActorStepSnapshots, 'call' | 'transitions' | 'microsteps' | 'metadata'> & { channel?: string } = {},
  ): void {
    const { from, to, event, kind, key } = item
    // A positive cause is the number of a delivery, and a negative one is the ID of an external operation.
    const cause = Math.max(0, item.cause)
    const operation = item.cause < 0 ? item.cause : undefined
    const { count: n, now: at } = this.state
    const machine = incarnation.logic.id
    const baseRecord = { n, at, from, to, machine, event, before: before?.value, after: after?.value, effects, cause }
    const record: TraceRecord = crash === undefined ? baseRecord : { ...baseRecord, crash }
    const delivery = { kind, key, channel, seed: incarnation.seed }
    const ordinaryTimer = isOrdinaryTimer(item) ? item : undefined
    const { process } = incarnation
    const snapshots = {
      before,
      after,
      call,
      delivery,
      metadata,
      operation,
      ordinaryTimer,
      process,
      incarnation,
      transitions,
      microsteps,
    }
    this.observers.notify(this.observers.trace, record, snapshots)
  }
}

/** The arguments of one step. Closures over them would take four times the memory of this record. */
interface StepRequest {
  readonly input: StepInput
  readonly state: ActorSystemState
  readonly transitions: object[] | undefined
  readonly microsteps: TakenMicrostep[] | undefined
}

function runLogic({ input, state, transitions, microsteps }: StepRequest): MachineStepResult {
  const { logic, snapshot, event } = input
  if (snapshot === undefined) return logic.start(event, transitions, state, microsteps)
  return logic.step(snapshot, event as EventObject, transitions, state, microsteps)
}

const runLogicOrRefuse = (request: StepRequest): MachineStepResult => rethrowRefusal(runLogic, request)

/** An actor before a step. It has no snapshot before its initial step. */
interface ActorBeforeStep {
  readonly incarnation: ActorIncarnation
  readonly snapshot: ActorSnapshot | undefined
}
const toUnstartedActor = (incarnation: ActorIncarnation): ActorBeforeStep => ({ incarnation, snapshot: undefined })

/** The default fields of items that the runtime creates itself. */
export const EVENT_QUEUE_ITEM_DEFAULTS: EventQueueItem = {
  due: 0,
  seq: 0,
  kind: 'message',
  to: '',
  from: '',
  event: { type: 'chosen' },
  cause: 0,
  number: 0,
  key: '',
  link: '',
  receiverStartSeq: 0,
  upTo: 0,
  schedule: undefined,
}

/** Represents an actor start as a queue item, for tracing. */
function createStartItem(
  { address, parent, machine, input }: SpawnRequest,
  due: number,
  cause: number,
): EventQueueItem {
  const event = { type: ACTOR_START_EVENT, machine, input } as EventObject
  return { ...EVENT_QUEUE_ITEM_DEFAULTS, due, to: address, from: parent ?? '', event, cause }
}
