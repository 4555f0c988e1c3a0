/** An XState machine as the sequential model of a history of requests. */
import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode, EventObject } from 'xstate'
import { listAllStateNodes } from '#actor-model/base/state-nodes'
import { UsageError } from '#actor-model/options/usage-error'
import { classifyDelivery } from '#machines/container/network/delivery'
import type { HistoryEntry } from '#machines/container/network/history'
import type {
  LinearizabilityHistoryOperation,
  SequentialModel,
} from '#runtime/actor-system/simulation/explore/linearizable'
import { fingerprintValue } from '../graph/identity.ts'
import { type ModelNode, matchesEventType, stepMachine } from '../graph/step.ts'

export type EntryCheck = (entry: HistoryEntry, after: AnyMachineSnapshot, before: AnyMachineSnapshot) => boolean

export interface RequestOperation extends LinearizabilityHistoryOperation {
  readonly entry: HistoryEntry
  readonly eventKey: string
  /** Undefined if the operation is possible in every state. */
  readonly check: EntryCheck | undefined
}

export interface MachineState {
  readonly key: string
  readonly node: ModelNode
  /** The states that follow, by `eventKey`. The search takes each transition many times. */
  readonly successors: Map<string, MachineState>
}

/** The model has more states than fit in memory. */
export class TooManyStatesError extends Error {
  override name = 'TooManyStatesError'
}

const MAX_STATES = 50_000

const listTransitions = (machine: AnyStateMachine, type: string) =>
  listAllStateNodes(machine.root)
    .flatMap((node) => [...node.transitions])
    .flatMap(([descriptor, transitions]) => (matchesEventType(descriptor, type) ? transitions : []))

/** @throws {UsageError} When the machine lacks one of the events, or can change without an event. */
export function validateModel(machine: AnyStateMachine, types: readonly string[]): void {
  const active = listAllStateNodes(machine.root).find(({ after, invoke }) => after.length + invoke.length > 0)
  if (active !== undefined)
    throw new UsageError(
      `linearizable: the state ${active.id} has after or invoke, but the state machine that describes your service may change only through the clients' operations. Remove after and invoke from that state.`,
    )
  const unknown = types.find((type) => listTransitions(machine, type).length === 0)
  if (unknown !== undefined)
    throw new UsageError(
      `linearizable: the machine has no event "${unknown}"; if it changes nothing, declare it as on: { ${unknown}: {} }`,
    )
}

export function isReadOnlyEvent(machine: AnyStateMachine, { type }: EventObject): boolean {
  // The guard of an eventless transition sees every event.
  if (listAllStateNodes(machine.root).some(({ always }) => always?.length)) return false
  return listTransitions(machine, type).every(({ target, actions }) => !target?.length && actions.length === 0)
}

/** Decides whether a request has taken effect. With `maybe`, it can do so at any later time. */
function hasHappened({ response, failure }: HistoryEntry, hasCheck: boolean): 'yes' | 'no' | 'maybe' {
  if (failure === undefined) return response === undefined ? 'maybe' : 'yes'
  if (classifyDelivery({ failure, status: response?.status }) === 'undelivered') return 'no'
  if (response === undefined || response.status >= 500) return 'maybe'
  // The 4xx of a proxy or an injected fault says nothing about the state of the service.
  const isFromService = failure.hop === 'container' && failure.faultId === undefined
  return hasCheck && isFromService ? 'yes' : 'no'
}

/** Lists the requests that can have changed the model or that constrain it. `checks` is keyed by event type. */
export function listOperations(
  history: readonly HistoryEntry[],
  machine: AnyStateMachine,
  checks: ReadonlyMap<string, EntryCheck>,
): RequestOperation[] {
  return history.flatMap((entry) => {
    const { event, startMs, endMs, response } = entry
    const happened = hasHappened(entry, checks.has(event.type))
    const check = happened === 'yes' ? checks.get(event.type) : undefined
    const isReadOnly = isReadOnlyEvent(machine, event)
    if (happened === 'no' || (isReadOnly && check === undefined)) return []
    const eventKey = JSON.stringify(event)
    const kind = check === undefined ? eventKey : eventKey + JSON.stringify(response)
    const ended = happened === 'yes' ? endMs : undefined
    return { object: '', began: startMs, ended, kind, isReadOnly, entry, eventKey, check }
  })
}

const fingerprintState = ({ snapshot: { value, context, historyValue } }: ModelNode): string => {
  const history = Object.entries<readonly AnyStateNode[]>(historyValue)
  return fingerprintValue([value, context, history.map(([key, nodes]) => [key, nodes.map(({ id }) => id)])])
}

export class MachineModel implements SequentialModel<MachineState, RequestOperation> {
  readonly initial: MachineState
  private readonly machine: AnyStateMachine
  private readonly states = new Map<string, MachineState>()

  constructor(machine: AnyStateMachine) {
    this.machine = machine
    this.initial = this.intern(stepMachine(machine, undefined, { event: { type: 'xstate.init' } }))
  }

  step(state: MachineState, operation: RequestOperation): readonly MachineState[] {
    const { check, entry } = operation
    const next = this.apply(state, operation)
    return check === undefined || check(entry, next.node.snapshot, state.node.snapshot) ? [next] : []
  }

  stateKey({ key }: MachineState): string {
    return key
  }

  /** Returns the state after an operation, whatever its response was. */
  apply(state: MachineState, { entry: { event }, eventKey, isReadOnly }: RequestOperation): MachineState {
    if (isReadOnly || state.node.snapshot.status === 'done') return state
    const known = state.successors.get(eventKey)
    if (known !== undefined) return known
    const node = stepMachine(this.machine, state.node, { event })
    if (fingerprintState(state.node) !== state.key)
      throw new UsageError(`linearizable: the event "${event.type}" mutates the context; return new values from assign`)
    const next = this.intern(node)
    state.successors.set(eventKey, next)
    return next
  }

  private intern(node: ModelNode): MachineState {
    const key = fingerprintState(node)
    const state = this.states.get(key) ?? { key, node, successors: new Map() }
    if (this.states.set(key, state).size > MAX_STATES) throw new TooManyStatesError()
    return state
  }
}
