/** Validates a model test and generates its paths. */
import { getAdjacencyMap, getShortestPaths, getSimplePaths } from '@xstate/graph'
import * as v from 'valibot'
import type { AnyMachineSnapshot, AnyStateMachine, EventFromLogic, EventObject, SnapshotFrom } from 'xstate'
import { expecting, listOf, mapOf, oneOf, stringSchema, wholeNumber } from '#base/schema'
import { closedObject, parseOptions } from '#cluster/options/parse'
import { UsageError } from '#cluster/usage-error'
import { type WaitOptions, waitEntries } from '#cluster/waiting'
import { formatStatePath, listStateNodes, listTransitions } from '#runtime/coverage'
import { createDiagnostic, type Diagnostic } from '../engine/verdict.ts'
import type { ModelCoverage } from './coverage.ts'
import { createMachineModel, type MachineModel, type MachineModelOptions } from './machine-model.ts'
import { serializeValue } from './search.ts'

/** Only `true` is true. It must not advance time, and may be async only if the system has no simulated cluster. */
export type ModelCondition<M extends AnyStateMachine, S> = (
  system: S,
  snapshot: SnapshotFrom<M>,
) => boolean | undefined | PromiseLike<boolean | undefined>

/**
 * A model, and how it maps to the system under test `S`: a cluster, an object with a `cluster` field, or anything else.
 * `within` and `stableFor` apply to the conditions. See docs/guides/model-based-testing.md.
 */
export interface ModelTest<M extends AnyStateMachine, S> extends WaitOptions {
  readonly machine: M
  /** Creates the system in the model's initial state: once if it has a `fork` method, otherwise for each path. */
  readonly setup: () => S | PromiseLike<S>
  /** Releases the system, or its fork, at the end of each path. */
  readonly teardown?: (system: S) => unknown
  /** The action for each event type, which may be async. `next` is the model's snapshot after the event. */
  readonly events: {
    readonly [E in EventFromLogic<M> as E['type']]?: (system: S, event: E, next: SnapshotFrom<M>) => unknown
  } & { readonly [type: `xstate.${string}`]: (system: S, event: EventObject, next: SnapshotFrom<M>) => unknown }
  /**
   * Conditions by state path (`running.ready`), or `*` for every state. After each step, those of the active states must
   * become true and stay true, like a scenario's `eventually`.
   */
  readonly states?: Readonly<
    Record<string, ModelCondition<M, S> | (WaitOptions & { readonly condition: ModelCondition<M, S> })>
  >
  /** Functions that fail by throwing, with the same keys. They run once after the conditions, and may be async. */
  readonly assertions?: Readonly<Record<string, (system: S, snapshot: SnapshotFrom<M>) => unknown>>
  /** The states, with their children, and the event types that need not be reached. Any other is inconclusive. */
  readonly allowUnreached?: readonly string[]
  /** Covers every transition from every snapshot (default), only every snapshot, or every path without a cycle. */
  readonly paths?: 'transitions' | 'shortest' | 'simple'
  /** The model's input, sample events and bounds. */
  readonly traversal?: Omit<MachineModelOptions<M>, 'runs'>
}

type Callback = (...args: unknown[]) => unknown
const callback = v.custom<Callback>((value) => typeof value === 'function', expecting('a function'))
const conditionWithOptions = closedObject({ condition: callback, ...waitEntries })
const bareCondition = v.pipe(
  callback,
  v.transform((condition): v.InferOutput<typeof conditionWithOptions> => ({ condition })),
)

const modelTestSchema = closedObject({
  machine: v.custom<AnyStateMachine>(() => true),
  setup: callback,
  teardown: v.optional(callback),
  events: mapOf(callback),
  states: v.optional(mapOf(v.lazy((input) => (typeof input === 'object' ? conditionWithOptions : bareCondition))), {}),
  assertions: v.optional(mapOf(callback), {}),
  ...waitEntries,
  allowUnreached: v.optional(listOf(stringSchema), []),
  paths: v.optional(oneOf(['transitions', 'shortest', 'simple']), 'transitions'),
  traversal: v.optional(v.custom<MachineModelOptions<AnyStateMachine>>(() => true)),
  test: v.optional(callback),
  timeoutMs: v.optional(wholeNumber(0)),
})
export type ParsedModelTest = v.InferOutput<typeof modelTestSchema>

/** A step in the tree of paths. Paths with a common prefix share its steps. */
export interface PlannedStep {
  /** Identifies the event, with its payload, as text. */
  readonly key: string
  readonly event: EventObject
  readonly state: AnyMachineSnapshot
  readonly next: Map<string, PlannedStep>
}
/** The first step is the initial state. */
export type PlannedPath = readonly PlannedStep[]
type Edge = Pick<PlannedStep, 'event' | 'state'>
type Edges = ReadonlyMap<AnyMachineSnapshot, Readonly<Record<string, Edge>>>

export interface ModelPlan {
  readonly test: ParsedModelTest
  readonly model: MachineModel<AnyStateMachine>
  /** The paths that are not a prefix of another, shortest first. */
  readonly paths: readonly PlannedPath[]
  /** What the paths cover if they pass. */
  readonly coverage: ModelCoverage
  /** The states and events that no path tests, unless the test allows it. */
  readonly gaps: readonly Diagnostic[]
  /** Returns the path of these events, planned or not. An event that the model cannot take at its turn is left out. */
  follow(keys: readonly string[]): PlannedPath
}

/** @throws {UsageError} When the test is invalid. */
export function planModelTest<M extends AnyStateMachine, S>(input: ModelTest<M, S>): ModelPlan {
  const source = input?.machine?.id === undefined ? 'model' : `model "${input.machine.id}"`
  const test = parseOptions(modelTestSchema, input, source)
  const model = createMachineModel(test.machine, test.traversal)
  const reject = (problem: string | undefined): void => {
    if (problem !== undefined) throw new UsageError(`${source}: ${problem}`)
  }
  reject(findModelProblem(test, model) ?? findUnknownState(test))
  const adjacency = Object.values(getAdjacencyMap(model.logic, model.options))
  const edges: Edges = new Map(adjacency.map(({ state, transitions }) => [state, transitions]))
  const paths = mergePrefixes(generatePaths(model, edges, test.paths), model.options.serializeEvent)
  const steps = [...new Set(paths.flat())]
  const taken = new Set([...edges.values()].flatMap(Object.values).map(({ event }: Edge) => event.type))
  reject(findMappingProblem(test, steps, taken))
  const coverage = model.getCoverage(paths.map((path) => ({ steps: path })))
  const gaps = [...findUntestedStates(test, steps, coverage), ...findUntestedEvents(test, taken, coverage)]
  return { test, model, paths, coverage, gaps, follow: (keys) => followEvents(steps[0] as PlannedStep, edges, keys) }
}

function generatePaths(
  { logic, options }: ModelPlan['model'],
  edges: Edges,
  kind: ParsedModelTest['paths'],
): (readonly Edge[])[] {
  if (kind === 'simple') return getSimplePaths(logic, options).map(({ steps }) => steps)
  const shortest = getShortestPaths(logic, options)
  if (kind === 'shortest') return shortest.map(({ steps }) => steps)
  return shortest.flatMap(({ state, steps }) => [
    steps,
    ...Object.values(edges.get(state) ?? {}).map((edge) => [...steps, edge]),
  ])
}

function mergePrefixes(paths: readonly (readonly Edge[])[], toKey: (event: EventObject) => string): PlannedPath[] {
  const roots = new Map<string, PlannedStep>()
  const pathsByEnd = new Map<PlannedStep['next'], PlannedPath>()
  for (const steps of paths) {
    let siblings = roots
    const path = steps.map(({ event, state }) => {
      const key = toKey(event)
      const step = siblings.get(key) ?? { key, event, state, next: new Map() }
      siblings.set(key, step)
      siblings = step.next
      return step
    })
    pathsByEnd.set(siblings, path)
  }
  return [...pathsByEnd].flatMap(([next, path]) => (next.size === 0 ? [path] : [])).sort((a, b) => a.length - b.length)
}

function followEvents(root: PlannedStep, edges: Edges, keys: readonly string[]): PlannedPath {
  const path = [root]
  for (const key of keys) {
    const { state, next } = path.at(-1) as PlannedStep
    const outgoing = edges.get(state) ?? {}
    if (Object.hasOwn(outgoing, key)) path.push(next.get(key) ?? { ...(outgoing[key] as Edge), key, next: new Map() })
  }
  return path
}

function findModelProblem(
  { traversal }: ParsedModelTest,
  { errors: [error], complete }: ModelPlan['model'],
): string | undefined {
  if (error !== undefined)
    return `the machine threw on "${error.event}": ${error.message}. If the event needs a payload, add a sample to traversal.events.`
  if (!complete && traversal?.maxDepth === undefined && traversal?.maxStates === undefined)
    return 'it has too many snapshots; limit its context with guards, or set traversal.maxDepth'
  return undefined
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
    .map((name) => describeGap(`state ${name}`, `no path stops in the state "${name}"`))
}

/** An event whose guard never passes, usually for lack of a payload, is a gap unless an unreached state stands for it. */
function findUntestedEvents(test: ParsedModelTest, taken: ReadonlySet<string>, coverage: ModelCoverage): Diagnostic[] {
  const joinsReachedStates = ({ source, targets }: ReturnType<typeof listTransitions>[number]): boolean =>
    [source, ...targets].every((node) => !coverage.states.unreached.includes(formatStatePath(node)))
  return Object.keys(test.events)
    .filter((type) => !taken.has(type) && !test.allowUnreached.includes(type))
    .filter((type) => findTransitions(test, type).some(joinsReachedStates))
    .map((type) => describeGap(`event ${type}`, `the model never takes the event "${type}"`))
}

const describeGap = (property: string, problem: string): Diagnostic =>
  createDiagnostic({
    kind: 'coverage',
    property,
    message: `${problem}, so it was not tested. Check the guards, traversal.events and the bounds, or add it to allowUnreached.`,
  })

const findTransitions = ({ machine }: ParsedModelTest, type: string) =>
  listStateNodes(machine)
    .flatMap(listTransitions)
    .filter(({ event }) => event === type)

const isChecked = ({ states, assertions }: ParsedModelTest, key: string): boolean =>
  Object.hasOwn(states, key) || Object.hasOwn(assertions, key)

/** Lists the paths of the active states in document order, followed by `*`. */
export const listActiveKeys = ({ _nodes }: AnyMachineSnapshot): string[] => [
  ..._nodes
    .filter(({ parent }) => parent)
    .sort((a, b) => a.order - b.order)
    .map(formatStatePath),
  '*',
]

/** Lists the keys that `ModelPlan.follow` turns into this path again. */
export const listEventKeys = (path: PlannedPath): string[] => path.slice(1).map(({ key }) => key)

/** Formats an event as its type and payload. Recorded payloads are too large to show. */
export const formatModelEvent = ({ type, ...payload }: EventObject): string =>
  Object.keys(payload).length === 0 || '$delivery' in payload ? type : `${type} ${serializeValue(payload)}`

export const formatPath = (path: PlannedPath): string =>
  path
    .slice(1)
    .map(({ event }) => formatModelEvent(event))
    .join(' → ') || 'initial state'
