/** Checks changes of state against an XState machine. See docs/guides/lifecycles.md. */

import type { AnyStateMachine, AnyStateNode, AnyTransitionDefinition } from 'xstate'
import { UsageError } from '#actor-model/options/usage-error'
import { listStateNodes } from '#runtime/actor-system/statechart/coverage'
import { rejectOtherXStateVersion } from '#runtime/actor-system/statechart/xstate-version'
import type { StateChange } from '#runtime/inspection/lifecycle/history'
import { ABSENT, NO_STATUS, type StateNames } from '#runtime/inspection/lifecycle/states'
import type { DiagnosticInput, WarningInput } from '../engine/verdict.ts'

/** A change that the machine does not allow. */
export interface Violation {
  /** Describes the change without naming the object, such as `went from Bound to Pending`. */
  readonly summary: string
  readonly diagnostic: DiagnosticInput
}

/** Checks objects' state changes against a machine. A change is legal if any transition connects the two states. */
export class ConformanceChecker {
  /** The number of creations and transitions that were compared with the machine. */
  checked = 0
  readonly property: string
  private readonly machine: AnyStateMachine
  private readonly formatTime: (atMs: number) => string
  /** The leaf states, by key and by dotted path. */
  private readonly states = new Map<string, AnyStateNode[]>()
  /** The objects that have had a status. If one loses its status, `NoStatus` is checked like any other state. */
  private readonly started = new Set<string>()

  /** @throws {UsageError} When `machine` is not a machine, or has parallel or history states. */
  constructor(machine: AnyStateMachine, formatTime: (atMs: number) => string) {
    rejectOtherXStateVersion(machine, 'The machine of the lifecycle')
    if (machine?.root === undefined)
      throw new UsageError(
        'expected a state machine that lists the legal changes of an object. Pass the result of createMachine, or a built-in machine such as podLifecycleMachine.',
      )
    this.machine = machine
    this.formatTime = formatTime
    this.property = `conforms to ${machine.id}`
    for (const node of listStateNodes(machine)) {
      if (node.type === 'parallel' || node.type === 'history')
        throw new UsageError(`${node.id} is a ${node.type} state, which a lifecycle cannot have; use plain states`)
      if (node.type === 'compound') continue
      for (const name of new Set([node.key, node.path.join('.')])) this.states.getOrInsert(name, []).push(node)
    }
  }

  /** A warning if the machine has guards, because they cannot be evaluated without events. */
  get warning(): WarningInput | undefined {
    const { machine, property } = this
    const transitions = listStateNodes(machine).flatMap((node) => [...listOwnTransitions(node).values()].flat())
    if (transitions.every(({ guard }) => guard === undefined)) return undefined
    return {
      id: 'unchecked-guards',
      property,
      message: `The guards of the machine ${machine.id} were not evaluated, so every guarded transition was treated as allowed.`,
      why: 'The check sees only how the objects changed state, and has no events or context to give to a guard. A change that a guard forbids would pass.',
      fix: "check what the guards require with always(…). Then set warnings: { 'unchecked-guards': 'off' }.",
    }
  }

  check(change: StateChange): Violation | undefined {
    const { type, object, from, to } = change
    if (type === 'existing' || type === 'created') this.started.delete(object)
    const hasStarted = this.started.has(object)
    const target = this.findState(to)
    if (type === 'deleted') this.started.delete(object)
    const isExempt = type === 'deleted' || (to[0] === NO_STATUS && !hasStarted)
    if (target === undefined && isExempt) return undefined
    if (type !== 'deleted') this.started.add(object)
    if (from === undefined) return target === undefined ? this.describe(change, `is in state ${to[0]}`) : undefined
    // An object that is deleted before it has a state has not entered the machine.
    if (!hasStarted && type === 'deleted') return undefined
    const source = this.findState(hasStarted ? from : [ABSENT])
    // An unknown source state was already reported when the object entered it.
    if (hasStarted && (source === undefined || source === target)) return undefined
    this.checked++
    const allowed = source === undefined ? [resolveLeafState(this.machine.root)] : listSuccessors(source)
    if (target !== undefined && allowed.includes(target)) return undefined
    const summary = hasStarted
      ? `went from ${formatState(from, source)} to ${formatState(to, target)}`
      : `began in state ${formatState(to, target)}`
    const names = allowed.map(({ key }) => key).join(', ') || 'no other state'
    return this.describe(
      change,
      summary,
      hasStarted ? `Allowed after ${source?.key}: ${names}` : `Allowed initial state: ${names}`,
    )
  }

  /**
   * Finds the machine's state for the first of `names` that it has.
   *
   * @throws {UsageError} When several states have that name.
   */
  private findState(names: StateNames): AnyStateNode | undefined {
    const name = names.find((candidate) => this.states.has(candidate))
    const nodes = this.states.get(name ?? '') ?? []
    if (nodes.length <= 1) return nodes[0]
    const paths = nodes.map(({ path }) => path.join('.'))
    if (paths.includes(name ?? '')) return nodes[paths.indexOf(name ?? '')]
    throw new UsageError(
      `${this.machine.id} has several states named ${name}; rename one, or use ${paths.join(' or ')}`,
    )
  }

  private describe({ object, to, writer, atMs }: StateChange, summary: string, allowed?: string): Violation {
    const { machine, property } = this
    const origin = [writer && `written by ${writer}`, atMs !== undefined && `at ${this.formatTime(atMs)}`]
    const suffix = origin.some(Boolean) ? ` (${origin.filter(Boolean).join(' ')})` : ''
    const keys = new Set([...this.states.values()].flat().map(({ key }) => key))
    const isKnown = this.findState(to) !== undefined
    const details = isKnown
      ? [allowed ?? '']
      : [`The machine has no state ${to.join(' or ')}, only ${[...keys].join(', ')}`]
    const message = `${object} ${summary}${suffix}, which ${machine.id} does not allow`
    return { summary, diagnostic: { kind: 'always', property, object, message, details } }
  }
}

const formatState = ([name]: StateNames, node: AnyStateNode | undefined): string => node?.key ?? name

/** Returns the leaf state that becomes active when `node` is entered. */
function resolveLeafState(node: AnyStateNode): AnyStateNode {
  const [initial] = node.type === 'compound' ? node.initial.target : []
  return initial === undefined ? node : resolveLeafState(initial)
}

const listOwnTransitions = (node: AnyStateNode): Map<string, readonly AnyTransitionDefinition[]> =>
  new Map<string, readonly AnyTransitionDefinition[]>([...node.transitions, ['', node.always ?? []]])

/** Lists the possible next states. As in XState, an unguarded transition shadows later and inherited transitions. */
function listSuccessors(state: AnyStateNode): AnyStateNode[] {
  // A top-level final state stops the machine.
  if (state.type === 'final' && state.path.length === 1) return []
  const successors = new Set<AnyStateNode>()
  const handled = new Set<string>()
  for (let node: AnyStateNode | undefined = state; node !== undefined; node = node.parent) {
    for (const [event, transitions] of listOwnTransitions(node)) {
      const canBeDone = state.type === 'final' && state.parent === node
      if (event === `xstate.done.state.${node.id}` && !canBeDone) continue
      if (transitions.length === 0 && event !== '') handled.add(event)
      for (const { target = [], guard } of transitions) {
        if (handled.has(event)) break
        for (const each of target) successors.add(resolveLeafState(each))
        if (guard === undefined) handled.add(event)
      }
    }
  }
  successors.delete(state)
  return [...successors]
}
