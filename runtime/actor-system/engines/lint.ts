/**
 * Finds mistakes in a machine that XState accepts: undeclared names (XState skips a missing action and fires a
 * misspelled delay immediately), unreachable states and dead ends.
 */
import type { AnyStateMachine, AnyStateNode } from 'xstate'
import { getOwnTransitions, listAllStateNodes } from '#actor-model/base/state-nodes'
import { getActionOrGuardName } from '../statechart/coverage.ts'
import { findReachableStates } from '../statechart/reachable.ts'
import { formatStateLocation, NotCompilableError } from '../statechart/unsupported.ts'
import { compileMachine } from './compile/compile.ts'
import { isDelayTimerAction, listActions } from './compile/operations.ts'

/**
 * Checks a machine for mistakes, and for the conventions of compiled machines.
 *
 * @returns One message per problem, prefixed with its location. Empty if the machine is valid.
 */
export function lintMachine(machine: AnyStateMachine): readonly string[] {
  const nodes = listAllStateNodes(machine.root as AnyStateNode)
  return [
    ...checkMachineId(machine),
    ...findMistakes(machine),
    ...nodes.flatMap((node) => [...checkUnsupportedFeatures(node), ...checkUnnamed(node), ...checkDeadEnd(node)]),
    ...checkUnusedImplementations(machine, nodes),
  ]
}

/** Lists the problems with which a part of a machine cannot work as it is written, whatever runs it. */
export function findMistakes(machine: AnyStateMachine): readonly string[] {
  const nodes = listAllStateNodes(machine.root as AnyStateNode)
  return [
    ...nodes.flatMap((node) => [...checkUndeclared(node), ...checkShadowedTransitions(node)]),
    ...checkReachability(machine, nodes),
  ]
}

/** Lists what keeps a machine from being compiled, each with its location and what to do. */
export function findCompileProblems(machine: AnyStateMachine): readonly string[] {
  const problems = lintMachine(machine)
  if (problems.length > 0) return problems
  try {
    compileMachine(machine)
    return []
  } catch (error) {
    if (error instanceof NotCompilableError) return [error.message]
    throw error
  }
}

/** Whether a machine is written for the compiler: one of its named actions comes from `createActionHelpers`. */
export const usesActionHelpers = ({ implementations }: AnyStateMachine): boolean =>
  Object.values(implementations.actions).some((action) => 'compilable' in Object(action))

const formatProblem = (node: AnyStateNode, message: string): string => `${formatStateLocation(node)}: ${message}`

function checkMachineId({ id }: AnyStateMachine): string[] {
  const isKebabCase = /^[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(id)
  return isKebabCase ? [] : [`${id}: the machine ID must be its role name in kebab-case.`]
}

function checkUnsupportedFeatures(node: AnyStateNode): string[] {
  const wildcards = [...node.transitions.keys()].filter((event) => event.includes('*'))
  return [
    ...(node.invoke.length > 0 ? [formatProblem(node, 'invoke is not supported: use the spawn effect.')] : []),
    ...wildcards.map((event) =>
      formatProblem(node, `the wildcard event "${event}" is not supported: name every event.`),
    ),
  ]
}

type ImplementationKind = 'actions' | 'guards' | 'delays'

const getImplementations = (
  { implementations }: AnyStateMachine,
  kind: ImplementationKind,
): Readonly<Record<string, unknown>> => implementations[kind] as Readonly<Record<string, unknown>>

const listWrittenActions = (node: AnyStateNode): unknown[] =>
  listActions(node).filter((action) => !isDelayTimerAction(action, node))

const listGuards = (node: AnyStateNode): unknown[] =>
  getOwnTransitions(node).flatMap(({ guard }) => (guard === undefined ? [] : [guard]))

const listDelays = ({ config }: AnyStateNode): string[] => Object.keys((config.after as object | undefined) ?? {})

const isInline = (reference: unknown): boolean => typeof reference === 'function'
const isNumeric = (delay: string): boolean => !Number.isNaN(Number(delay))

function checkUndeclared(node: AnyStateNode): string[] {
  const check = (noun: 'action' | 'guard' | 'delay', references: readonly unknown[]): string[] =>
    references
      .filter((reference) => !isInline(reference))
      .map(getActionOrGuardName)
      .filter((name) => !Object.hasOwn(getImplementations(node.machine, `${noun}s`), name ?? ''))
      .map((name) =>
        formatProblem(node, `the ${noun} "${name}" is not declared in setup(). Declare it, or correct the name.`),
      )
  const namedDelays = listDelays(node).filter((delay) => !isNumeric(delay))
  return [
    ...check('action', listWrittenActions(node)),
    ...check('guard', listGuards(node)),
    ...check('delay', namedDelays),
  ]
}

function checkUnnamed(node: AnyStateNode): string[] {
  const numericDelays = listDelays(node).filter(isNumeric)
  return [
    ...(listWrittenActions(node).some(isInline) ? ['inline action: declare it by name in setup().'] : []),
    ...(listGuards(node).some(isInline) ? ['inline guard: declare it by name in setup().'] : []),
    ...numericDelays.map((delay) => `the delay ${delay} has no name. Declare it among the delays of setup().`),
  ].map((message) => formatProblem(node, message))
}

/** Reports transitions that follow an unguarded transition for the same event. */
function checkShadowedTransitions(node: AnyStateNode): string[] {
  return [...node.transitions.values(), node.always ?? []].flatMap((list) => {
    const unguardedIndex = list.findIndex(({ guard }) => guard === undefined)
    if (unguardedIndex < 0 || unguardedIndex === list.length - 1) return []
    const event = list[unguardedIndex]?.eventType || 'always'
    return [
      formatProblem(node, `transitions after the unguarded transition on "${event}" are never taken. Put it last.`),
    ]
  })
}

/** Tags a state that intentionally handles no events until its actor is stopped. */
export const AT_REST_TAG = 'at rest'

function checkDeadEnd(node: AnyStateNode): string[] {
  if (node.type !== 'atomic' || node.tags.includes(AT_REST_TAG)) return []
  for (let ancestor: AnyStateNode | undefined = node; ancestor !== undefined; ancestor = ancestor.parent)
    if (handlesAnyEvent(ancestor)) return []
  return [formatProblem(node, 'dead end: the state handles no event and is not final (tag it "at rest" if intended).')]
}

function handlesAnyEvent(node: AnyStateNode): boolean {
  const transitions = getOwnTransitions(node).filter(({ eventType }) => !eventType?.startsWith('xstate.done.state.'))
  return transitions.some(({ target, actions }) => target !== undefined || actions.length > 0)
}

function checkReachability(machine: AnyStateMachine, nodes: readonly AnyStateNode[]): string[] {
  const reached = findReachableStates(machine.root as AnyStateNode)
  const unreachableNodes = nodes.filter(
    (node) => !reached.has(node) && (node.parent === undefined || reached.has(node.parent)),
  )
  return unreachableNodes.map((node) =>
    formatProblem(node, 'unreachable from the initial state. Add a transition to it, or remove it.'),
  )
}

function checkUnusedImplementations(machine: AnyStateMachine, nodes: readonly AnyStateNode[]): string[] {
  const findUnused = (kind: ImplementationKind, names: readonly unknown[]): string[] => {
    const used = new Set(names)
    const unusedNames = Object.keys(getImplementations(machine, kind)).filter((name) => !used.has(name))
    return unusedNames.map((name) => `${machine.id}: "${name}" is declared in ${kind} but never used.`)
  }
  return [
    ...findUnused('actions', nodes.flatMap(listWrittenActions).map(getActionOrGuardName)),
    ...findUnused('guards', nodes.flatMap(listGuards).map(getActionOrGuardName)),
    ...findUnused('delays', nodes.flatMap(listDelays)),
  ]
}
