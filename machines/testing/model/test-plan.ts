/** Validates a model test and generates its paths. */
import type { AnyStateMachine } from 'xstate'
import { formatStatePath, listStateNodes, listTransitions } from '#runtime/coverage'
import { UsageError } from '#runtime/options/usage-error'
import { createDiagnostic, type Diagnostic } from '../engine/verdict.ts'
import type { ModelCoverage } from './coverage.ts'
import { enumeratePaths } from './enumerated-paths.ts'
import { createMachineModel, resolveSettings, startMachine } from './machine-model.ts'
import { listActiveKeys, type PathSource, type PlannedPath, type PlannedStep } from './path.ts'
import { generateRandomPaths } from './random-paths.ts'
import { type ModelTest, type ParsedModelTest, parseModelTest } from './test-options.ts'

export interface ModelPlan extends PathSource {
  readonly test: ParsedModelTest
  /** What the paths cover if they pass. */
  readonly coverage: ModelCoverage
  /** The states and events that no path tests, unless the test allows it. */
  readonly gaps: readonly Diagnostic[]
  readonly warnings: readonly Diagnostic[]
}

type Reject = (problem: string | undefined) => void

/** @throws {UsageError} When the test is invalid. */
export function planModelTest<M extends AnyStateMachine, S>(input: ModelTest<M, S>): ModelPlan {
  const name = input?.machine?.id === undefined ? 'model' : `model "${input.machine.id}"`
  const test = parseModelTest(input, name)
  const reject: Reject = (problem) => {
    if (problem !== undefined) throw new UsageError(`${name}: ${problem}`)
  }
  const source = test.paths === 'random' ? planWalks(test, reject) : planEnumeration(test, test.paths, reject)
  const { paths, takenEvents } = source
  const steps = [...new Set(paths.flat())]
  reject(findUnknownState(test) ?? findMappingProblem(test, steps, takenEvents))
  const coverage = source.getCoverage(paths)
  const gaps = [...findUntestedStates(test, steps, coverage), ...findUntestedEvents(test, steps, takenEvents, coverage)]
  return { ...source, test, coverage, gaps, warnings: findUntakenTransitions(test, coverage) }
}

function planEnumeration(
  test: ParsedModelTest,
  kind: Parameters<typeof enumeratePaths>[1],
  reject: Reject,
): PathSource {
  const { machine, traversal } = test
  const model = createMachineModel(machine, traversal)
  for (const { event, message } of model.errors)
    reject(describeException(event, message, 'a sample to traversal.events'))
  if (!model.complete && traversal?.maxDepth === undefined && traversal?.maxStates === undefined)
    reject("it has too many snapshots; limit its context with guards, set traversal.maxDepth, or use paths: 'random'")
  return enumeratePaths(model, kind)
}

function planWalks(test: ParsedModelTest, reject: Reject): PathSource {
  const { machine, traversal = {}, count = 100, length = 10, seed = 1, payloads = {} } = test
  const settings = resolveSettings(machine, traversal)
  for (const option of ['maxDepth', 'maxStates', 'runs', 'paths'] as const)
    if (traversal[option] !== undefined)
      reject(
        `traversal.${option} does not apply to random paths, which take only input and events; set count and length`,
      )
  for (const type of Object.keys(payloads))
    if (!Object.hasOwn(test.events, type))
      reject(`payloads: there is no action for "${type}"; choose from ${Object.keys(test.events).join(', ')}`)
  const arbitraries = new Map(Object.entries(payloads))
  const root = startMachine(machine, traversal.input)
  const source = generateRandomPaths(settings, root, { count, length, seed, arbitraries })
  for (const [event, message] of settings.errors) reject(describeException(event, message, 'an arbitrary to payloads'))
  return source
}

const describeException = (event: string, message: string, remedy: string): string =>
  `the machine threw on "${event}": ${message}. If the event needs a payload, add ${remedy}.`

/**
 * A guard may make a transition impossible, so this is only a warning. Shortest and simple paths leave transitions out
 * by definition.
 */
function findUntakenTransitions(test: ParsedModelTest, coverage: ModelCoverage): Diagnostic[] {
  const { machine, paths, allowUnreached } = test
  if (paths === 'shortest' || paths === 'simple') return []
  const details = listStateNodes(machine)
    .flatMap(listTransitions)
    .filter(({ text, event }) => coverage.transitions.unreached.includes(text) && !allowUnreached.includes(event))
    .filter((transition) => joinsReachedStates(transition, coverage))
    .map(({ text }) => text)
  const message = `no path takes these transitions. ${suggestChecks(test)}.`
  return details.length === 0 ? [] : [createDiagnostic({ kind: 'coverage', property: 'transitions', message, details })]
}

function findUnknownState({
  machine,
  events,
  states,
  assertions,
  allowUnreached,
}: ParsedModelTest): string | undefined {
  const names = ['*', ...listStateNodes(machine).slice(1).map(formatStatePath)]
  const used = {
    states: Object.keys(states),
    assertions: Object.keys(assertions),
    allowUnreached: allowUnreached.filter((name) => !Object.hasOwn(events, name)),
  }
  for (const [option, keys] of Object.entries(used)) {
    const unknown = keys.find((key) => !names.includes(key))
    if (unknown !== undefined) return `${option}: there is no state "${unknown}"; choose from ${names.join(', ')}`
  }
  return undefined
}

/** Nothing passes by default: every event needs an action, and every snapshot a condition or an assertion. */
function findMappingProblem(
  test: ParsedModelTest,
  steps: readonly PlannedStep[],
  taken: ReadonlySet<string>,
): string | undefined {
  for (const { event, state } of steps) {
    if (event.type !== 'xstate.init' && !Object.hasOwn(test.events, event.type))
      return `events: add an action for "${event.type}"`
    const keys = listActiveKeys(state)
    if (!keys.some((key) => isChecked(test, key)))
      return `states: add a condition or an assertion for "${keys.at(-2) ?? '*'}"`
  }
  const unknown = Object.keys(test.events).find((type) => !taken.has(type) && findTransitions(test, type).length === 0)
  return unknown && `events: the model never takes "${unknown}", so its action would never run`
}

/** A state that paths only pass through is a gap too if it has a condition or an assertion, which would never run. */
function findUntestedStates(test: ParsedModelTest, steps: PlannedPath, { states }: ModelCoverage): Diagnostic[] {
  const visited = new Set(steps.flatMap(({ state }) => listActiveKeys(state)))
  const isUntested = (name: string): boolean =>
    states.unreached.includes(name) || (isChecked(test, name) && !visited.has(name))
  const isAllowed = (node: AnyStateMachine['root'] | undefined): boolean =>
    node?.parent !== undefined && (test.allowUnreached.includes(formatStatePath(node)) || isAllowed(node.parent))
  return listStateNodes(test.machine)
    .filter((node) => node.parent !== undefined && !isAllowed(node))
    .map(formatStatePath)
    .filter(isUntested)
    .map((name) => describeGap(`state ${name}`, `no path stops in the state "${name}"`, suggestChecks(test)))
}

/**
 * An event whose action never runs is a gap, unless an unreached state stands for it. Either the kind of path leaves it
 * out, or its guard never passes, usually for lack of a payload.
 */
function findUntestedEvents(
  test: ParsedModelTest,
  steps: PlannedPath,
  taken: ReadonlySet<string>,
  coverage: ModelCoverage,
): Diagnostic[] {
  const planned = new Set(steps.map(({ event }) => event.type))
  return Object.keys(test.events)
    .filter((type) => !planned.has(type) && !test.allowUnreached.includes(type))
    .filter((type) => taken.has(type) || findTransitions(test, type).some((each) => joinsReachedStates(each, coverage)))
    .map((type) => {
      const advice = taken.has(type) ? `Use paths: 'transitions' instead of '${test.paths}'` : suggestChecks(test)
      return describeGap(`event ${type}`, `no path takes the event "${type}"`, advice)
    })
}

const joinsReachedStates = (
  { source, targets }: ReturnType<typeof listTransitions>[number],
  { states }: ModelCoverage,
): boolean => [source, ...targets].every((node) => !states.unreached.includes(formatStatePath(node)))

const suggestChecks = ({ paths }: ParsedModelTest): string =>
  `Check the guards, ${paths === 'random' ? 'payloads, count and length' : 'traversal.events and the bounds'}`

const describeGap = (property: string, problem: string, advice: string): Diagnostic =>
  createDiagnostic({
    kind: 'coverage',
    property,
    message: `${problem}, so it was not tested. ${advice}, or add it to allowUnreached.`,
  })

const findTransitions = ({ machine }: ParsedModelTest, type: string) =>
  listStateNodes(machine)
    .flatMap(listTransitions)
    .filter(({ event }) => event === type)

const isChecked = ({ states, assertions }: ParsedModelTest, key: string): boolean =>
  Object.hasOwn(states, key) || Object.hasOwn(assertions, key)
