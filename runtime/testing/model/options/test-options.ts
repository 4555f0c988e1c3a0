/**
 * The options of a model-based test: `ModelTest` is what the user writes, and `parseModelTest` validates it.
 *
 *     {
 *       machine,
 *       cluster: { manifests: 'k8s/' },
 *       events: { stop: (cluster) => cluster.kubectl.scale('deployment/web', 0) },
 *       states: { running: (c) => c.deployment('web').available, stopped: (c) => c.deployment('web').replicas === 0 },
 *     }
 *
 * Parsing also leaves one form for each thing that can be written in several ways. Here, `cluster` becomes a `setup`
 * function, and each function in `states` becomes `{ condition }`.
 */

import * as v from 'valibot'
import type { AnyStateMachine, EventFromLogic, EventObject, SnapshotFrom } from 'xstate'
import { millisecondsSchema, parseOptions, REAL_TIMEOUT_CURES } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { isRecord } from '#base/collections/records'
import {
  booleanSchema,
  closedObject,
  expecting,
  listOf,
  mapOf,
  oneOf,
  openObject,
  stringSchema,
  wholeNumber,
} from '#base/schema'
import { createCluster } from '#on-demand/runtime/cluster/create'
import { type ClusterOptions, parseClusterOptions } from '#on-demand/runtime/cluster-state/options/options'
import type { Cluster } from '#runtime/cluster/cluster'
import { withConfiguredWarnings } from '#runtime/cluster/config/warnings'
import { type WaitOptions, waitEntries } from '#runtime/cluster/waits/waiting'
import { isEventList, type MachineModelOptions, type ModelPath, type SampleEvent } from '../../graph/machine-model.ts'
import { GRAPH_OPTIONS } from '../../graph/search.ts'
import { isWildcard } from '../../graph/step.ts'
import { checkScenarioEntries, systematicEntries } from '../../search/option-entries.ts'
import type { CheckScenarioOptions } from '../../search/seeds.ts'
import type { ExploreFaultsOptions } from '../../search/systematic/explore-faults.ts'
import type { GivenPath } from '../paths/given-paths.ts'
import { isTimerEvent } from '../paths/path.ts'
import type { PayloadArbitrary } from '../paths/payloads.ts'
import { bindToPathClock } from './path-clock.ts'
import { type DelayName, expandTimerNames } from './timer-names.ts'

/**
 * A function that returns `true` when the system under test is in a state of the model. To use assertions, wrap them in
 * `passes`. A condition that takes simulated time, for example by running kubectl, is called at intervals. On a
 * simulated cluster, a condition cannot be async.
 */
export type ModelCondition<M extends AnyStateMachine, S> = (
  system: S,
  snapshot: SnapshotFrom<M>,
) => boolean | undefined | PromiseLike<boolean | undefined>

/** The members of the union `E` that can have the type `T`. */
type EventOfType<E, T> = E extends EventObject ? (T extends E['type'] ? E : never) : never
type EventType<M extends AnyStateMachine> = EventFromLogic<M>['type']
type Payload<E> = E extends EventObject ? Omit<E, 'type'> : never
/** The action for an event that XState sends, such as that of a timer. */
type InternalAction<M extends AnyStateMachine, S> = (system: S, event: EventObject, next: SnapshotFrom<M>) => unknown
type Payloads<P> = readonly P[] | PayloadArbitrary<P>

/** How the paths of a model test are generated. */
export interface TraversalOptions<M extends AnyStateMachine>
  extends Omit<MachineModelOptions<M>, 'runs' | 'fromState'> {
  /** Keeps only the paths whose last snapshot satisfies this function. `stopWhen` defaults to the same function. */
  readonly toState?: (snapshot: SnapshotFrom<M>) => boolean
  /**
   * The test throws an error if the model has more snapshots than this, unless `maxDepth` or `maxStates` is set. A
   * snapshot is a state together with its context. Default 2,000.
   */
  readonly limit?: number
}

const PATH_KINDS = ['transitions', 'shortest', 'simple', 'random'] as const

export const SYSTEMATIC_OPTIONS = [
  'controllers',
  'depth',
  'faultDuration',
  'compareFinalState',
  'ignoredFields',
] as const

/**
 * A model-based test: an XState machine, an action for each of its events, and a condition for each of its states. The
 * test runs paths through the machine, and checks after each event that the system is in the expected state. See
 * docs/guides/model-based-testing.md.
 *
 * `S` is the type of the system under test, which can be a cluster, an object with a `cluster` field, or anything else.
 * The options `within` and `stableFor` apply to the conditions in `states`.
 */
export interface ModelTest<M extends AnyStateMachine, S = Cluster>
  extends WaitOptions,
    Pick<CheckScenarioOptions, 'every' | 'lookAhead' | 'warnings'>,
    Pick<ExploreFaultsOptions, (typeof SYSTEMATIC_OPTIONS)[number]> {
  /** The XState machine that describes the expected behaviour. */
  readonly machine: M
  /**
   * The snapshot of the machine in which every path starts, such as the result of `machine.resolveState`. Your `setup`
   * must bring the system into the same state. The default is the machine's initial state, or the first state of the
   * `paths` that you generated with `@xstate/graph`.
   */
  readonly fromState?: SnapshotFrom<M>
  /**
   * The options of the simulated cluster to test, such as `{ nodes: 2, manifests: 'k8s/' }`. Every run gets a new
   * cluster. Give either this option or `setup`.
   */
  readonly cluster?: ClusterOptions
  /**
   * Creates a new system under test, in the model's first state. Give either this function or `cluster`. It is called
   * for every run: for each path, for each attempt to shorten a failing path, and for each run with faults. If it is
   * slow, prepare a cluster once, and return `base.fork()`.
   */
  readonly setup?: () => S | PromiseLike<S>
  /** Releases the system under test at the end of every run, even if the run has failed. */
  readonly teardown?: (system: S) => unknown
  /**
   * Lets `ms` milliseconds pass in a system without a cluster, as in `(system, ms) => system.timers.tick(ms)`. A model
   * with `after` transitions needs it. The old state must still hold one millisecond before a timer is due, and the new
   * state when it is due. Random walks also let time pass between events. The function may be async.
   */
  readonly advance?: (system: S, ms: number) => unknown
  /**
   * For each event type, its action: a function `(system, event, next)` that does this thing to the system. `next` is
   * the model's snapshot after the event. An action may be async. If the transition has a `meta.answer`, such as `409`,
   * the action must return a value that is deeply equal to it.
   *
   * An `after` transition needs no action, because the test lets the time pass: in the cluster, or else with `advance`.
   * On a cluster, you can give it an action under a key such as `'after 30000'`, or the name of the delay.
   */
  readonly events: {
    readonly [T in EventType<M>]?: (
      system: S,
      event: EventOfType<EventFromLogic<M>, T>,
      next: SnapshotFrom<M>,
    ) => unknown
  } & { readonly [type: `xstate.${string}` | `after ${string}` | number]: InternalAction<M, S> } & {
    readonly [Name in Exclude<DelayName<M>, EventType<M>>]?: InternalAction<M, S>
  }
  /**
   * For each state, a condition that returns `true` when the system is in that state. Write a nested state as
   * `running.ready`, and use the key `*` for every state. After each event, the conditions of all active states must
   * become true together and stay true, as with a scenario's `eventually`.
   */
  readonly states?: Readonly<
    Record<string, ModelCondition<M, S> | (WaitOptions & { readonly condition: ModelCondition<M, S> })>
  >
  /**
   * For each state, a function that runs once after the state's conditions are true, and fails the test by throwing.
   * The keys are those of `states`. The functions may be async.
   */
  readonly assertions?: Readonly<Record<string, (system: S, snapshot: SnapshotFrom<M>) => unknown>>
  /**
   * Named conditions that must stay true throughout each path, and while simulated time runs on after its last event.
   * They start when `setup` returns or, with the option `cluster`, once the conditions of the initial state are true. A
   * condition may return undefined until it is first true.
   *
   * Without a simulated cluster, these conditions are evaluated only before and after each action, and whenever the
   * conditions in `states` are evaluated.
   */
  readonly always?: Readonly<Record<string, (system: S) => boolean | undefined | PromiseLike<boolean | undefined>>>
  /**
   * For an `after` transition of the model, how much earlier or later than its delay the cluster may change state. The
   * default is 10 seconds or a tenth of the delay, whichever is more. With `advance`, it is only how much earlier the
   * system may change state, and the default is not at all. See docs/reference/models.md#timers.
   */
  readonly timerTolerance?: WaitOptions['within']
  /**
   * The states and events that may stay untested. A state includes its children. If no path reaches some other state or
   * event, the test is inconclusive.
   */
  readonly allowUnreached?: readonly string[]
  /**
   * Whether to also test events that interrupt each other. For each pair of consecutive events, two paths are added in
   * which the second event does not wait for the first to finish. In one it follows at once, and in the other after
   * half the time that the first needs. Only the state after the second event and the `always` conditions are checked.
   * With `faults`, these paths also run under faults, and the second event does not wait for a fault to end. This needs
   * a simulated cluster. Default false.
   */
  readonly overlap?: boolean
  /**
   * Which sequences of events to test. With `'transitions'`, the default, the paths together take every transition from
   * every snapshot, which is a state together with its context. `'shortest'` takes a shortest path to each snapshot,
   * and `'simple'` takes every path without a cycle, but refuses a model with more than 100,000. `'random'` takes random
   * walks, so the model may be infinite.
   *
   * Without this option, a system in memory also takes 50 random walks of 100 events, once the paths have passed. That is
   * a system without a cluster or a `clock`, none of whose functions has returned a promise. With `'random'`, an async
   * system takes them too.
   *
   * You can also give a list of paths from `@xstate/graph`, or of event sequences that start in the same state. The
   * test can then pass without reaching every state and event.
   */
  readonly paths?: (typeof PATH_KINDS)[number] | readonly (ModelPath | readonly SampleEvent<M>[])[]
  /**
   * Whether to also send the events that a guard refuses, or that a state does not handle. The action of such an event
   * runs, and the system must stay in its state. Without a cluster, the action may throw, except a `TypeError` or a
   * failed assertion.
   *
   * By default, only the random walks of a system in memory send these events. Where no walks run, the warning
   * `refused-events` names the events that guards refuse. `true` adds paths that send them to any system, and `false`
   * never sends them.
   */
  readonly sendIgnoredEvents?: boolean
  /** The traversal options of `@xstate/graph`, and size limits. If `paths` is a list, only `input` and `events` apply. */
  readonly traversal?: TraversalOptions<M>
  /** The number of random paths (default 30), and of walks in memory (default 50). A small model may have fewer. */
  readonly count?: number
  /** The maximum number of events in a random path (default 10), and in a walk in memory (default 100). */
  readonly length?: number
  /**
   * Sample data for each event type, such as `{ scale: [{ to: 0 }, { to: 3 }] }`. With random paths, you can give a
   * fast-check generator in place of a list, such as `fc.record({ to: fc.nat() })`. By default, events have no data.
   */
  readonly payloads?: { readonly [T in EventType<M>]?: Payloads<Payload<EventOfType<EventFromLogic<M>, T>>> }
  /** The seed for random paths, walks and random faults. It does not change the cluster's seed. Default 1. */
  readonly seed?: number
  /**
   * The kinds of fault with which each path is run again, such as `['crash', 'power']`. The kinds are those that
   * `checkScenario` takes or, with `systematic`, those that `exploreFaults` takes. By default there are no faults,
   * except that `systematic` uses all kinds.
   */
  readonly faults?: CheckScenarioOptions['faults'] | ExploreFaultsOptions['faults']
  /** Injects faults at each API write of a path, as `exploreFaults` does, and not at random times. Default false. */
  readonly systematic?: boolean
  /** With random faults, how many times each path is run, each time with other faults. Default 10. */
  readonly seeds?: number
  /**
   * The maximum number of runs, for all paths together, that each aim one fault at one call of your own code. Default
   * 60. With `systematic`, it is instead the maximum number of runs with faults for each path, as in `exploreFaults`.
   */
  readonly budget?: number | undefined
  /** For how long after each event random faults start. Default `'1m'`. */
  readonly until?: CheckScenarioOptions['until']
}

export const DEFAULT_STEP_TIMEOUT_MS = 600_000

type ValidModelTest = v.InferOutput<typeof modelTestSchema> & { readonly setup: Callback }

/** A valid test. It has a `setup` even if it was given `cluster`. The samples of `payloads` have moved to `traversal.events`. */
export type ParsedModelTest = Omit<ValidModelTest, 'payloads'> & {
  readonly payloads?: Readonly<Record<string, PayloadArbitrary<unknown>>>
  /** Whether the user has left out the option `paths`. */
  readonly hasDefaultPaths: boolean
}

export const ADVANCE_WITH_CLUSTER = 'advance: the test itself lets time pass in a cluster. Remove the option.'

const RANDOM_PATH_OPTIONS = ['count', 'length', 'payloads'] as const

/** The traversal options that a list of paths allows. The inspector and `sendIgnoredEvents` use the sample events. */
export const LIST_TRAVERSAL_OPTIONS = ['input', 'events']

const TRAVERSAL_OPTIONS = [...GRAPH_OPTIONS.filter((name) => name !== 'fromState'), 'toState', 'limit', 'input']

/**
 * Validates a test, and returns it in the form that the planner and the runner use.
 *
 * @param source Names the test at the start of each error message, such as `model "door"`.
 * @throws {UsageError} When an option is invalid, or would have no effect.
 */
export function parseModelTest(input: object, source: string): ParsedModelTest {
  const misplaced = TRAVERSAL_OPTIONS.find((name) => name in Object(input))
  if (misplaced !== undefined)
    throw new UsageError(`${source}: ${misplaced} is a traversal option; write traversal: { ${misplaced} }`)
  const valid = resolveSetup(parseOptions(modelTestSchema, input, source), source)
  const hasDefaultPaths = Reflect.get(input, 'paths') === undefined
  const test = { ...moveSamplesToTraversal(expandTimerNames(valid, source), source), hasDefaultPaths }
  if ('fromState' in test.traversal)
    throw new UsageError(`${source}: fromState is not a traversal option; move it to the top level, beside setup`)
  const wildcard = Object.keys(test.events).find(isWildcard)
  if (wildcard !== undefined)
    throw new UsageError(
      `${source}: events: "${wildcard}" is a wildcard; add an action for each event that it should match`,
    )
  if (test.advance !== undefined && test.cluster !== undefined)
    throw new UsageError(`${source}: ${ADVANCE_WITH_CLUSTER}`)
  const timer = Object.keys(test.events).find((type) => isTimerEvent({ type }))
  if (test.advance !== undefined && timer !== undefined)
    throw new UsageError(
      `${source}: events: "advance" lets the time pass, so remove the action for the timer "${timer}"`,
    )
  // This looks at `input`, so that only an option that the user has written is refused, and never a default.
  const requireFor = (options: readonly string[], isMet: boolean, need: string): void => {
    const given = options.find((option) => Reflect.get(input, option) !== undefined)
    if (given !== undefined && !isMet) throw new UsageError(`${source}: ${given} needs ${need}`)
  }
  const isRandom = test.paths === 'random'
  const hasRandomFaults = hasFaults(test) && !test.systematic
  const mayWalk = isRandom || (hasDefaultPaths && test.cluster === undefined)
  requireFor(['count', 'length'], mayWalk, "paths: 'random'")
  requireFor(
    ['payloads'],
    isRandom || test.payloads === undefined,
    "paths: 'random', or lists of samples in place of its arbitraries",
  )
  requireFor(['seed'], mayWalk || hasRandomFaults, "paths: 'random' or random faults")
  // `faults: 'none'` turns a search off without removing its options.
  if (test.faults === 'none') return test
  requireFor(
    ['seeds', 'every', 'until'],
    hasRandomFaults,
    'random faults: set the "faults" option, and leave "systematic" off',
  )
  requireFor(['budget'], hasFaults(test), 'the option "faults" or "systematic"')
  requireFor(SYSTEMATIC_OPTIONS, test.systematic === true, 'systematic: true')
  return test
}

/** Requires exactly one of `cluster` and `setup`, and turns `cluster` into a `setup`. */
function resolveSetup(test: v.InferOutput<typeof modelTestSchema>, source: string): ValidModelTest {
  const { cluster, setup } = test
  if (cluster !== undefined && setup !== undefined)
    throw new UsageError(
      `${source}: cluster and setup both create the system under test. Remove setup, or remove cluster and call createCluster(options) in setup.`,
    )
  if (setup !== undefined) return { ...test, setup }
  if (cluster === undefined)
    throw new UsageError(
      `${source}: nothing creates the system under test. Add cluster: { manifests: 'k8s/' }, or a function setup that returns the system.`,
    )
  // The result is not used, because `createCluster` derives some defaults from which options are set.
  parseClusterOptions(cluster, `${source}: cluster`)
  return { ...withConfiguredWarnings(test, cluster), setup: bindToPathClock(() => createCluster(cluster)) }
}

/**
 * Turns the lists in `payloads` into sample events of the traversal: `{ scale: [{ to: 3 }] }` becomes
 * `{ type: 'scale', to: 3 }`. Only fast-check arbitraries remain in `payloads`.
 */
function moveSamplesToTraversal(
  { payloads = {}, ...test }: ValidModelTest,
  source: string,
): Omit<ParsedModelTest, 'hasDefaultPaths'> {
  const samples: EventObject[] = []
  const arbitraries: Record<string, PayloadArbitrary<unknown>> = {}
  for (const [type, values] of Object.entries(payloads)) {
    if (!Object.hasOwn(test.events, type))
      throw new UsageError(
        `${source}: payloads: there is no action for "${type}"; choose from ${Object.keys(test.events).join(', ')}`,
      )
    // `type` is assigned twice, so that it is the first key, and no field of the sample can replace it.
    if (Array.isArray(values)) samples.push(...values.map((fields) => Object.assign({ type }, fields, { type })))
    else arbitraries[type] = values
  }
  const parsed = Object.keys(arbitraries).length > 0 ? { ...test, payloads: arbitraries } : test
  if (samples.length === 0) return parsed
  const { events: given = [] } = test.traversal
  const events =
    typeof given === 'function'
      ? (snapshot: SnapshotFrom<AnyStateMachine>) => samples.concat(given(snapshot))
      : samples.concat(given)
  return { ...parsed, traversal: { ...test.traversal, events } }
}

export const hasConditionOrAssertion = ({ states, assertions }: ParsedModelTest, key: string): boolean =>
  Object.hasOwn(states, key) || Object.hasOwn(assertions, key)

export const hasFaults = ({ faults, systematic = false }: ParsedModelTest): boolean =>
  faults === undefined ? systematic : faults !== 'none'

/** Lists the options of a test that only serve to generate paths, and that a list of paths therefore does not allow. */
export function listGeneratorOptions(test: ParsedModelTest): string[] {
  const names: string[] = RANDOM_PATH_OPTIONS.filter((name) => test[name] !== undefined)
  if (test.seed !== undefined && (!hasFaults(test) || test.systematic)) names.push('seed')
  for (const name of Object.keys(test.traversal))
    if (!LIST_TRAVERSAL_OPTIONS.includes(name)) names.push(`traversal.${name}`)
  return names
}

type Callback = (...args: unknown[]) => unknown
const functionSchema = v.custom<Callback>((value) => typeof value === 'function', expecting('a function'))
/** Stands for each `() => true` of a model. Every state needs a check, so this is how one says that it has none. */
export const NO_CHECK = (): boolean => true

/** Whether a function does nothing but return `true`. A compiler may have changed its spaces, or have written `!0`. */
const returnsOnlyTrue = (callback: Callback): boolean =>
  /^(?!async)\w*(\(\w*\))?(=>)?(true|!0|\{return(true|!0);?\})$/.test(String(callback).replaceAll(/\s/g, ''))

/** A function of the user. It is wrapped so that `Date` shows the simulated time of the path while it runs. */
const callbackSchema = v.pipe(
  functionSchema,
  v.transform((callback) => (returnsOnlyTrue(callback) ? NO_CHECK : bindToPathClock(callback))),
)
const conditionWithOptionsSchema = closedObject({ condition: callbackSchema, ...waitEntries })
const bareConditionSchema = v.pipe(
  callbackSchema,
  v.transform((condition): v.InferOutput<typeof conditionWithOptionsSchema> => ({ condition })),
)
const arbitrarySchema = v.custom<PayloadArbitrary<unknown>>(
  (value) => ['generate', 'shrink'].every((method) => typeof Object(value)[method] === 'function'),
  expecting('a fast-check arbitrary, or a list of samples'),
)
const samplesSchema = v.pipe(
  v.array(v.custom<object>(isRecord, expecting('the fields of an event, such as { replicas: 2 }'))),
  v.nonEmpty('the list is empty, so the event would never be sent'),
)
const givenPathsSchema = v.pipe(
  v.array(
    v.custom<GivenPath>(
      (path) =>
        isEventList(Array.isArray(path) ? path : Object(path).steps?.map?.((step: object) => Object(step).event)),
      expecting("a path from @xstate/graph, or a list of event objects such as [{ type: 'open' }], not of names"),
    ),
  ),
  v.nonEmpty('the list is empty, so nothing would be tested'),
)

/** This refuses a `Cluster`, by its method `apply`. `resolveSetup` checks the options themselves. */
const clusterSchema = v.custom<ClusterOptions>(
  (value) => isRecord(value) && !('apply' in value),
  "expected cluster options such as { manifests: 'k8s/' }. For a cluster that you create, write setup: () => base.fork()",
)

const modelFieldsSchema = closedObject({
  machine: v.custom<AnyStateMachine>(() => true),
  fromState: v.optional(v.custom<SnapshotFrom<AnyStateMachine>>(() => true)),
  cluster: v.optional(clusterSchema),
  setup: v.optional(callbackSchema),
  teardown: v.optional(callbackSchema),
  advance: v.optional(callbackSchema),
  events: mapOf(callbackSchema),
  states: v.optional(
    mapOf(v.lazy((input) => (typeof input === 'object' ? conditionWithOptionsSchema : bareConditionSchema))),
    {},
  ),
  assertions: v.optional(mapOf(callbackSchema), {}),
  always: v.optional(mapOf(callbackSchema), {}),
  timerTolerance: waitEntries.within,
  allowUnreached: v.optional(listOf(stringSchema), []),
  overlap: v.optional(booleanSchema),
  paths: v.optional(
    v.lazy((input) => (Array.isArray(input) ? givenPathsSchema : oneOf(PATH_KINDS))),
    'transitions',
  ),
  sendIgnoredEvents: v.optional(booleanSchema),
  traversal: v.optional(
    openObject<TraversalOptions<AnyStateMachine>>({
      toState: v.optional(functionSchema),
      limit: v.optional(wholeNumber(1)),
    }),
    {},
  ),
  count: v.optional(wholeNumber(1)),
  length: v.optional(wholeNumber(1)),
  payloads: v.optional(mapOf(v.lazy((input) => (Array.isArray(input) ? samplesSchema : arbitrarySchema)))),
  ...v.omit(v.object(checkScenarioEntries), ['settles']).entries,
  ...systematicEntries,
  systematic: v.optional(booleanSchema),
  test: v.optional(functionSchema),
  realTimeout: v.optional(millisecondsSchema),
})
const modelTestSchema = closedObject(modelFieldsSchema.entries, REAL_TIMEOUT_CURES)
