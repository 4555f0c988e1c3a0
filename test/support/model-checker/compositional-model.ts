/**
 * A model for exhaustive checking, composed of parts. Each part is an actor system with one process and its own clock.
 * Parts are connected by FIFO links that interleave in any order, and communicate only with `send`. Calls and streams
 * may involve only external addresses, and responses to them are ignored.
 */
import type { EventObject } from 'xstate'
import type { Address } from '#actor-model/contract'
import type { ActorSystem } from '#runtime/actor-system/actor-system'

/** A local step of one part of a model, such as a timeout or a crash, that does not depend on the other parts. */
export interface ModelAction {
  /** Names the action in counterexamples. It must be the same for all states with the same view. */
  readonly label: string
  /** The budget that the action consumes. The action is disabled once that budget is spent. */
  readonly budget?: string
  /** Disables the action while any of these requests from the part, or responses to it, is in flight or pending. */
  readonly until?: { readonly requests: readonly string[]; readonly responses: readonly string[] }
  /** Whether the action drops all messages in flight to the part. */
  readonly dropsInboundMessages?: boolean
  readonly apply: (system: ActorSystem) => void
}
/** The number of times that each kind of action may occur, by budget name. */
export type ExplorationBudgets = Readonly<Record<string, number>>

/** The parts, actions, bounds and invariants that `checkModel` explores. */
export interface CompositionalModel {
  /** The initial parts, each alone in its own actor system. */
  readonly parts: readonly { readonly address: Address; readonly system: ActorSystem }[]
  /** The initial budget for each kind of action. */
  readonly budgets: ExplorationBudgets
  /** The maximum number of messages in flight per link. Steps that would exceed it are skipped. */
  readonly linkCapacity: number
  /** Returns the actions enabled in a part's current state. */
  actions(system: ActorSystem, address: Address): readonly ModelAction[]
  /** Runs the part's internal follow-up work as part of each step. */
  settle?(system: ActorSystem): void
  /**
   * Serializes everything that determines a part's future under the remaining budgets. States with equal views are
   * merged.
   */
  view(system: ActorSystem, address: Address, remaining: ExplorationBudgets): string
  /**
   * Permutes the part addresses in a view or a JSON message. This enables symmetry reduction, so provide it only if the
   * parts are interchangeable.
   */
  renameParts?(text: string, name: (address: Address) => Address): string
  /** Returns whether a part's state exceeds the search bounds. Steps that lead to such a state are skipped. */
  isOutOfBounds(system: ActorSystem, address: Address): boolean
  /** Returns whether a message can never change the part or cause a response. Such messages are dropped. */
  isIrrelevant?(system: ActorSystem, event: EventObject): boolean
  /** Returns the messages that the part has queued to send after a later local event. */
  pendingMessages?(system: ActorSystem): readonly { readonly to: Address; readonly type: string }[]
  /** Checks an invariant over two parts and returns a message if it is violated. */
  checkPair?(first: ActorSystem, other: ActorSystem): string | undefined
  /** Checks an invariant over one step of a part and returns a message if it is violated. */
  checkStep?(before: ActorSystem, after: ActorSystem): string | undefined
}

/** The state of a part after a step, and the messages that it sent. */
export interface ModelPartStepResult {
  readonly system: ActorSystem
  readonly sent: readonly SentMessage[]
}
interface SentMessage {
  readonly to: Address
  readonly event: EventObject
  /** True for a `send`, and false for a message that belongs to a call or stream. */
  readonly isOneWay: boolean
}

/** Applies an action to a fork of the part. */
export function applyModelAction(
  { settle }: CompositionalModel,
  before: ActorSystem,
  action: ModelAction,
): ModelPartStepResult {
  const system = before.fork()
  action.apply(system)
  settle?.(system)
  return { system, sent: takeOutgoingMessages(system) }
}

/** Delivers a message to a fork of the part without advancing its clock. */
export function deliverMessageToModelPart(
  { settle }: CompositionalModel,
  before: ActorSystem,
  [from, to]: Route,
  event: EventObject,
): ModelPartStepResult {
  const system = before.fork()
  system.operate({ op: 'send', from, to, event })
  const item = system.internals.eventQueue.items.find(({ link }) => link !== '')
  if (item === undefined) throw new Error(`${event.type} from ${from} was not queued for ${to}`)
  system.internals.eventQueue.remove(item)
  system.perform({ ...item, due: system.now })
  settle?.(system)
  return { system, sent: takeOutgoingMessages(system) }
}

type Route = readonly [from: Address, to: Address]

function takeOutgoingMessages({ internals }: ActorSystem): ModelPartStepResult['sent'] {
  const items = internals.eventQueue.items.filter(({ link }) => link !== '').sort((a, b) => a.seq - b.seq)
  internals.eventQueue = internals.eventQueue.filter(({ link }) => link === '')
  return items.map(({ to, event, kind, number }) => ({ to, event, isOneWay: kind === 'message' && number === 0 }))
}
