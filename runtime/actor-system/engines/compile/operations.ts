/**
 * Resolves a machine's actions, guards and delays by name, into records that the compiled engine calls without XState.
 * For example, `after: { 500: 'idle' }` gives a `setTimer` action on entry and a `cancel` action on exit.
 *
 * It also rejects what that engine cannot run, and says what to write instead: implementations that were not built with
 * `createActionHelpers`, `invoke`, `output`, wildcard events, routes, and targets that cannot be active together.
 */
import type { AnyStateMachine, AnyStateNode, EventObject } from 'xstate'
import {
  findLeastCommonAncestor,
  getOwnTransitions,
  isDescendant,
  listAllStateNodes,
} from '#actor-model/base/state-nodes'
import type { CancelTimerEffect, CompilableAction, Effects, EventDeliveryMetadata } from '#actor-model/contract'
import { resolveHistoryDefaultTransition } from '../../statechart/targets.ts'
import { formatStateLocation, throwUnsupportedXStateFeature } from '../../statechart/unsupported.ts'

export type UntypedMachineContext = Readonly<Record<string, unknown>>
type Handler<R> = (context: UntypedMachineContext, event: EventObject, delivery: EventDeliveryMetadata) => R

export type MergeContext = (context: UntypedMachineContext, change: UntypedMachineContext) => UntypedMachineContext
const mergeAnyContext: MergeContext = (context, change) => ({ ...context, ...change })

/** An action in directly executable form. `on` is the event type that it accepts, or undefined for any event. */
export type CompiledAction =
  | {
      readonly kind: 'update'
      readonly on: string | undefined
      readonly run: Handler<UntypedMachineContext>
      readonly merge: MergeContext
    }
  | { readonly kind: 'effect'; readonly on: string | undefined; readonly run: Handler<Effects> }
  | {
      readonly kind: 'updateWithEffects'
      readonly on: string | undefined
      readonly run: Handler<readonly [UntypedMachineContext, Effects]>
      readonly merge: MergeContext
    }
  | {
      readonly kind: 'setTimer'
      readonly key: string
      readonly event: EventObject
      readonly ms: number | Handler<number>
    }
  | CancelTimerAction
interface CancelTimerAction {
  readonly kind: 'cancel'
  readonly effect: CancelTimerEffect
}
/** A guard in directly executable form. If `on` is set, the guard is false for all other event types. */
export interface CompiledGuard {
  readonly on: string | undefined
  readonly run: Handler<boolean>
}

/** Looks up compiled actions and guards by name, or by the timer action that XState generates for `after`. */
export interface CompiledImplementations {
  actions(actions: readonly unknown[]): readonly CompiledAction[]
  guard(reference: unknown): CompiledGuard | undefined
}

/**
 * Compiles every action, guard and delay of a machine.
 *
 * @throws {Error} When the machine uses an unsupported feature.
 */
export function compileImplementations(machine: AnyStateMachine): CompiledImplementations {
  const actions = new Map<unknown, CompiledAction>()
  const guards = new Map<unknown, CompiledGuard>()
  for (const node of listAllStateNodes(machine.root as AnyStateNode)) {
    rejectUnsupportedFeatures(node)
    rejectInvalidTargets(node)
    for (const action of listActions(node)) actions.set(toLookupKey(action), compileAction(action, node))
    for (const { guard } of getOwnTransitions(node))
      if (guard !== undefined) guards.set(toLookupKey(guard), compileGuard(guard, node))
  }
  return {
    actions: (list) => list.map((action) => actions.get(toLookupKey(action)) as CompiledAction),
    guard: (reference) => guards.get(toLookupKey(reference)),
  }
}

export const listActions = (node: AnyStateNode): unknown[] => [
  ...node.entry,
  ...node.initial.actions,
  ...getOwnTransitions(node).flatMap(({ actions }) => actions),
  ...node.exit,
]

const toLookupKey = (reference: unknown): unknown =>
  typeof reference === 'object' && reference !== null ? (reference as { type: string }).type : reference

function rejectUnsupportedFeatures(node: AnyStateNode): void {
  if (node.invoke.length > 0)
    throwUnsupportedXStateFeature(node, 'invoke', 'Use effect(() => spawn(address, machine, input)).')
  if (node.output !== undefined)
    throwUnsupportedXStateFeature(node, 'output', 'Send the result in a message: effect(() => send(address, event)).')
  for (const event of node.transitions.keys()) {
    if (event.includes('*')) throwUnsupportedXStateFeature(node, `the wildcard event "${event}"`, 'Name every event.')
    if (event === 'xstate.route')
      throwUnsupportedXStateFeature(node, 'route', 'Write explicit transitions to the state.')
  }
}

function rejectInvalidTargets(node: AnyStateNode): void {
  for (const { target = [] } of getOwnTransitions(node)) {
    if (!canBeActiveTogether(target))
      throwUnsupportedXStateFeature(node, CONFLICTING_TARGETS, 'Name one target, or one in each of several regions.')
    // XState updates history on exit and then resolves the target against states that are no longer active.
    if (target.some(({ type, parent }) => type === 'history' && isDescendant(node, parent)))
      throwUnsupportedXStateFeature(node, 'a transition to the history of an ancestor', 'Name the state to go to.')
  }
  if (node.type !== 'history') return
  const { target } = resolveHistoryDefaultTransition(node)
  const parent = node.parent as AnyStateNode
  if (!canBeActiveTogether(target) || target.some((to) => to !== parent && !isDescendant(to, parent)))
    throwUnsupportedXStateFeature(
      node,
      'this default history target',
      `Name a target within ${formatStateLocation(parent)}.`,
    )
}

const CONFLICTING_TARGETS = 'a transition to several states that cannot be active together'

/** Returns whether every pair of states lies in different regions of a parallel state. */
const canBeActiveTogether = (nodes: readonly AnyStateNode[]): boolean =>
  nodes.every((a, i) => nodes.slice(i + 1).every((b) => areInDifferentRegions(a, b)))

function areInDifferentRegions(a: AnyStateNode, b: AnyStateNode): boolean {
  const ancestor = findBranchPoint(a, b)
  // The history of a parallel state stands for all of its regions.
  const coversAllRegions = [a, b].some(({ type, parent }) => type === 'history' && parent === ancestor)
  return ancestor?.type === 'parallel' && !coversAllRegions
}

/** Returns the least common ancestor of two states, or undefined if one contains the other. */
function findBranchPoint(a: AnyStateNode, b: AnyStateNode): AnyStateNode | undefined {
  if (a === b || isDescendant(a, b) || isDescendant(b, a)) return undefined
  return findLeastCommonAncestor([a, b])
}

interface TimerAction {
  readonly type: string
  readonly id?: string
  readonly sendId?: string
  readonly delay?: string | number
  readonly event?: EventObject
}

function compileAction(action: unknown, node: AnyStateNode): CompiledAction {
  if (typeof action === 'function') {
    const timer = action as unknown as TimerAction
    if (!isDelayTimerAction(timer, node))
      return throwUnsupportedXStateFeature(node, `an inline action (${timer.type ?? 'a function'})`, NAMED_ACTION_HINT)
    if (timer.type === 'xstate.cancel') return { kind: 'cancel', effect: createCancelEffect(timer.sendId as string) }
    return {
      kind: 'setTimer',
      key: timer.id as string,
      event: timer.event as EventObject,
      ms: compileDelay(timer.delay, node),
    }
  }
  const name = getReferenceName(action, node)
  const { compilable } = (node.machine.implementations.actions[name] ?? {}) as MaybeCompilable
  if (node.machine.implementations.actions[name] === undefined)
    return throwUnsupportedXStateFeature(node, `the action "${name}"`, 'Declare it among the actions of setup().')
  if (compilable === undefined || compilable.kind === 'when' || compilable.kind === 'delay')
    return throwUnsupportedXStateFeature(
      node,
      `the implementation of action "${name}"`,
      'Use update, effect or updateWithEffects.',
    )
  const { kind, on, run, merge = mergeAnyContext } = compilable
  return { kind, on, run, merge } as unknown as CompiledAction
}

const NAMED_ACTION_HINT = 'Declare it by name in setup(), using update, effect or updateWithEffects.'
const createCancelEffect = (key: string): CancelTimerEffect => Object.freeze({ do: 'cancel', key })

interface MaybeCompilable {
  readonly compilable?: CompilableAction
}

/** Recognizes the actions that XState generates for `after`: a delayed raise on entry and a cancel on exit. */
export function isDelayTimerAction(action: unknown, { config, id: state }: AnyStateNode): boolean {
  const { type, id, sendId } = action as Partial<TimerAction>
  if (type !== 'xstate.raise' && type !== 'xstate.cancel') return false
  const delays = Object.keys((config.after as object | undefined) ?? {})
  return delays.some((delay) => `xstate.after.${delay}.${state}` === (id ?? sendId))
}

function compileDelay(delay: string | number | undefined, node: AnyStateNode): number | Handler<number> {
  if (typeof delay === 'number') return delay
  const delays = node.machine.implementations.delays as Record<string, unknown>
  const declared = delays[delay as string]
  if (typeof declared === 'number') return declared
  if (declared === undefined)
    return throwUnsupportedXStateFeature(node, `the delay "${delay}"`, 'Declare it among the delays of setup().')
  const { compilable } = declared as MaybeCompilable
  if (compilable?.kind !== 'delay')
    return throwUnsupportedXStateFeature(
      node,
      `the implementation of delay "${delay}"`,
      'Use a number of ms or delay((context) => ms).',
    )
  return compilable.run as unknown as Handler<number>
}

function compileGuard(guard: unknown, node: AnyStateNode): CompiledGuard {
  if (typeof guard === 'function')
    return throwUnsupportedXStateFeature(
      node,
      'an inline guard',
      'Declare it by name in setup(): when((context, event) => …).',
    )
  const name = getReferenceName(guard, node)
  const declared = node.machine.implementations.guards[name] as MaybeCompilable | undefined
  if (declared === undefined)
    return throwUnsupportedXStateFeature(node, `the guard "${name}"`, 'Declare it among the guards of setup().')
  if (declared.compilable?.kind !== 'when')
    return throwUnsupportedXStateFeature(
      node,
      `the implementation of guard "${name}"`,
      'Use when((context, event) => …).',
    )
  const { on, run } = declared.compilable
  return { on, run } as unknown as CompiledGuard
}

function getReferenceName(reference: unknown, node: AnyStateNode): string {
  if (typeof reference === 'string') return reference
  const { type, params } = reference as { readonly type: string; readonly params?: unknown }
  if (params !== undefined)
    throwUnsupportedXStateFeature(
      node,
      `passing parameters to "${type}"`,
      'Declare one name per use, or read the context.',
    )
  return type
}
