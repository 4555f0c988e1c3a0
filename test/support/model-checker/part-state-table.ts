/**
 * Interns the states of parts and their messages as integers. A part's step depends only on its own state and input, so
 * each step is computed once and cached.
 */
import type { EventObject } from 'xstate'
import type { Address } from '#actor-model/contract'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ExplorationBudgetTable } from './budgets.ts'
import {
  applyModelAction,
  type CompositionalModel,
  deliverMessageToModelPart,
  type ModelAction,
  type ModelPartStepResult,
} from './compositional-model.ts'

/** An interned part state, represented by the first actor system found with this view. */
interface PartState {
  readonly view: string
  readonly system: ActorSystem
  readonly actions: readonly ModelAction[]
  readonly pendingMessages: readonly { readonly to: Address; readonly type: string }[]
  readonly transitions: Map<number, ModelPartTransition | undefined>
  /** Cached results of the pair invariant, by the other part's state ID. */
  readonly pairViolations: Map<number, string | undefined>
  /** Cached results of `isIrrelevant`, by message ID. */
  readonly irrelevantMessages: Map<number, boolean>
}
/** A part's next state ID and the messages that it sends to other parts. */
export interface ModelPartTransition {
  readonly part: number
  readonly sent: readonly (readonly [partIndex: number, message: number])[]
  readonly violation: string | undefined
}

const MAX_MESSAGES = 2 ** 13
const KEY_RADIX = 2 ** 5

export class ModelPartStateTable {
  private readonly model: CompositionalModel
  private readonly addresses: readonly Address[]
  private readonly states: PartState[] = []
  private readonly stateIds = new Map<string, number>()
  private readonly messages: EventObject[] = []
  private readonly messageIds = new Map<string, number>()
  private readonly budgets: ExplorationBudgetTable
  private readonly idsByBudget = new Map<number, number>()
  /** The number of steps that were computed instead of read from the cache. */
  machineSteps = 0

  constructor(model: CompositionalModel, budgets: ExplorationBudgetTable) {
    this.model = model
    this.addresses = model.parts.map(({ address }) => address)
    this.budgets = budgets
  }

  get count(): number {
    return this.states.length
  }

  /** Returns the ID of a part's state under the given remaining budgets. */
  intern(partIndex: number, system: ActorSystem, budgetId: number): number {
    const address = this.addresses[partIndex] as Address
    const view = this.model.view(system, address, this.budgets.get(budgetId))
    const id = this.stateIds.get(`${partIndex} ${view}`)
    if (id !== undefined) return id
    this.stateIds.set(`${partIndex} ${view}`, this.states.length)
    const actions = this.model.actions(system, address)
    const pendingMessages = this.model.pendingMessages?.(system) ?? []
    return (
      this.states.push({
        view,
        system,
        actions,
        pendingMessages,
        transitions: new Map(),
        pairViolations: new Map(),
        irrelevantMessages: new Map(),
      }) - 1
    )
  }
  /** Returns the ID of the same part state viewed under different remaining budgets. */
  withBudgets(budgetId: number, partIndex: number, part: number): number {
    const key = part * KEY_RADIX + budgetId
    const cached = this.idsByBudget.get(key)
    if (cached !== undefined) return cached
    const id = this.intern(partIndex, this.system(part), budgetId)
    this.idsByBudget.set(key, id)
    return id
  }

  view(part: number): string {
    return (this.states[part] as PartState).view
  }
  address(partIndex: number): Address {
    return this.addresses[partIndex] as Address
  }
  system(part: number): ActorSystem {
    return (this.states[part] as PartState).system
  }
  actions(part: number): readonly ModelAction[] {
    return (this.states[part] as PartState).actions
  }
  /** Returns whether a part is about to send a message of one of these types, to `partIndex` if given. */
  hasPendingMessage(part: number, types: readonly string[], partIndex?: number): boolean {
    const to = partIndex === undefined ? undefined : this.address(partIndex)
    return (this.states[part] as PartState).pendingMessages.some(
      (pending) => types.includes(pending.type) && (to === undefined || pending.to === to),
    )
  }
  isIrrelevant(part: number, message: number): boolean {
    const { system, irrelevantMessages } = this.states[part] as PartState
    const cached = irrelevantMessages.get(message)
    if (cached !== undefined) return cached
    const isIrrelevant = this.model.isIrrelevant?.(system, this.message(message)) === true
    irrelevantMessages.set(message, isIrrelevant)
    return isIrrelevant
  }
  message(id: number): EventObject {
    return this.messages[id] as EventObject
  }

  /** Delivers a message to a part. Returns undefined if the resulting state is out of bounds. */
  deliver(
    partIndex: number,
    part: number,
    from: number,
    message: number,
    budgetId: number,
  ): ModelPartTransition | undefined {
    const [sender, self] = [this.addresses[from] as Address, this.addresses[partIndex] as Address]
    return this.memoizeStep(
      partIndex,
      part,
      ((message * KEY_RADIX + from) * KEY_RADIX + budgetId) * 2,
      budgetId,
      (before) => deliverMessageToModelPart(this.model, before, [sender, self], this.message(message)),
    )
  }
  applyAction(partIndex: number, part: number, actionIndex: number, budgetId: number): ModelPartTransition | undefined {
    return this.memoizeStep(partIndex, part, (actionIndex * KEY_RADIX + budgetId) * 2 + 1, budgetId, (before) =>
      applyModelAction(this.model, before, this.actions(part)[actionIndex] as ModelAction),
    )
  }

  /** Checks the pair invariant for two part states and returns its violation, if any. */
  checkPair(first: number, other: number): string | undefined {
    const { system, pairViolations } = this.states[first] as PartState
    if (pairViolations.has(other)) return pairViolations.get(other)
    const violation = this.model.checkPair?.(system, this.system(other))
    pairViolations.set(other, violation)
    return violation
  }

  private memoizeStep(
    partIndex: number,
    part: number,
    key: number,
    budgetId: number,
    step: (before: ActorSystem) => ModelPartStepResult,
  ) {
    const { transitions, system } = this.states[part] as PartState
    const cached = transitions.get(key)
    if (cached !== undefined || transitions.has(key)) return cached
    const next = this.toTransition(partIndex, system, step(system), budgetId)
    transitions.set(key, next)
    return next
  }
  private toTransition(
    partIndex: number,
    before: ActorSystem,
    { system, sent }: ModelPartStepResult,
    budgetId: number,
  ): ModelPartTransition | undefined {
    this.machineSteps++
    if (this.model.isOutOfBounds(system, this.addresses[partIndex] as Address)) return undefined
    const part = this.intern(partIndex, system, budgetId)
    return { part, sent: this.internMessages(sent), violation: this.model.checkStep?.(before, system) }
  }
  private internMessages(sent: ModelPartStepResult['sent']): ModelPartTransition['sent'] {
    return sent.flatMap(({ to, event, isOneWay }) => {
      const partIndex = this.addresses.indexOf(to)
      if (partIndex < 0) return []
      if (!isOneWay) throw new Error(`${event.type} for ${to} belongs to a call or stream; parts may only send`)
      return [[partIndex, this.internMessage(event)] as const]
    })
  }
  private internMessage(event: EventObject): number {
    const text = JSON.stringify(event)
    const cached = this.messageIds.get(text)
    if (cached !== undefined) return cached
    if (this.messages.length === MAX_MESSAGES) throw new Error(`there are more than ${MAX_MESSAGES} messages`)
    this.messageIds.set(text, this.messages.length)
    return this.messages.push(event) - 1
  }
}
