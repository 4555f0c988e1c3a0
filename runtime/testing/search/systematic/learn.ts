/**
 * The first stage of a systematic fault search. It performs the reference runs, which have no faults, and returns a
 * `Reference`: the writes at which to inject faults, and the final states that the runs with faults must match. Several
 * runs are compared to learn what varies by itself, such as a generated password. Start with `learnReference`.
 *
 * The script is the user's test function. An external operator is a real process, so its runs are not exactly
 * repeatable. Calibrating it finds out whether it finishes its work only when it is restarted.
 */

import { UsageError } from '#actor-model/options/usage-error'
import type { ApiRequest } from '#protocol/api'
import { ADMIN_USER } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { listCurrentApiServers } from '#runtime/cluster-state/topology/control-planes'
import { getTrigger } from '#runtime/faults/kinds'
import { listUserCode } from '#runtime/faults/user-code'
import type { Task } from '../../engine/task.ts'
import { hasPassed } from '../../engine/verdict.ts'
import { describeFlakyFailure } from '../search.ts'
import { addUnacceptedDoubts } from './accepted.ts'
import { BUDGET_SPENT, type WriteFindings } from './coverage.ts'
import { type GetExpectedStates, learnExpectedStates } from './expected-states.ts'
import { listPeriodicResources } from './extra-objects.ts'
import { describeSkippedDowntimes, findTriggeringWrite, listFaults } from './fault-points.ts'
import {
  awaitStableState,
  listChosenControllers,
  listOwnControllers,
  type ObservedRun,
  observeRun,
  type RunHook,
  type SearchSetup,
} from './observed-run.ts'
import { judgeReferenceRun, listReachedStates } from './reached-states.ts'
import { awaitRequeues } from './requeues.ts'
import type { SystemRun } from './system-under-test.ts'
import { isApiWrite, type WriteObserver } from './writes.ts'

/**
 * How many runs without faults are needed: two if their final states are equal, three if values such as passwords vary,
 * and ten if there are several different final states. What other scripts have shown to vary does not count.
 */
const REQUIRED_PASSING_RUNS = { constant: 2, varying: 3, alternatives: 10 }
/** An external operator must fail this many runs without faults before the failure counts as reproducible. */
const REQUIRED_FAILING_RUNS = 2
/** After this many runs, an external operator is calibrated. */
const RUNS_BEFORE_CALIBRATION = 2
/** Each run starts this much later than the last, so that UIDs, versions and times differ as they do under faults. */
const START_TIME_SHIFT_MS = 3_317

/** Describes whether and how the cluster stopped changing at the end of a reference run. */
interface SettleResult {
  readonly hasFinalState: boolean
  /** The names of the `eventually` conditions that turn false again even without faults. */
  readonly transientConditions: readonly string[]
}
type ReferenceRun<R extends SystemRun = SystemRun> = ObservedRun<R> & {
  readonly settleResult: SettleResult
  readonly accepted: readonly number[]
}

/** The expected behaviour, learned from the runs without faults of one seed. */
export interface Reference<R extends SystemRun = SystemRun> extends SearchSetup<R>, SettleResult {
  /** The representative run without faults, and the faults to inject at its writes. */
  readonly referenceRun: ObservedRun<R> & { readonly found: WriteFindings }
  /** The write observers of `referenceRun` and of the other passing runs without faults. */
  readonly observers: readonly WriteObserver[]
  /** The resources that are created on a timer. */
  readonly periodic: readonly string[]
  readonly getExpectedStates: GetExpectedStates
}

export function* learnReference<R extends SystemRun>(setup: SearchSetup<R>): Task<Reference<R>> {
  const { systemUnderTest, options } = setup
  const { operator } = systemUnderTest
  const isExternal = operator !== undefined
  if (operator !== undefined) operator.calibration ??= findSameScript(setup)?.calibration
  const { passed, failed, isCutShort } = yield* repeatWithoutFaults(setup)
  // Later reference runs start later, which a script may not expect. In a simulation, only the first must pass.
  const hasFailed = passed.length === 0 || (isExternal && failed.length === REQUIRED_FAILING_RUNS)
  const runs = hasFailed ? failed.slice(0, 1) : passed
  const run = runs[0] as ReferenceRun<R>
  const { settleResult } = run
  const observers = runs.map(({ observer }) => observer)
  const getExpectedStates = learnExpectedStates(systemUnderTest, observers, setup.learned)
  const periodic = observers.flatMap((observer) => listPeriodicResources(observer, listOwnControllers(systemUnderTest)))
  const { nextFaults, omitted } = listRepeatableFaults(setup, run.observer, isExternal ? observers.slice(1) : [])
  const { inherited, descriptions, uncompared, learned } = getExpectedStates()
  const varying = [...omitted, ...inherited, ...descriptions]
  const calibration = operator?.calibration
  const unrepeated = isExternal && !hasFailed ? failed : []
  const referenceRun = {
    // `writes` counts a controller under its own name, so another spelling of it must not be listed as idle.
    chosen: listChosenControllers(setup).filter(
      (name) => run.observer.writers.has(name) || !run.observer.matchedNames.has(name),
    ),
    matchedNames: [...run.observer.matchedNames],
    writes: run.observer.writes.map(({ controller }) => controller),
    actors: listWritingActors(run.observer),
    writers: [...run.observer.writers],
    writtenKinds: run.observer.writtenKinds,
    hasFinalState: settleResult.hasFinalState,
    periodic,
    isUnrepeatable: passed.length === 1 && !hasFailed && countNeededRuns(setup, passed) > 1,
    ...(isExternal && { reached: listReachedStates(run.observer) }),
    ...((isExternal || varying.length > 0) && { varying }),
    uncompared,
    skipped: options.faults.includes('downtime') ? describeSkippedDowntimes(run.observer) : [],
    ...(operator?.script && !hasFailed && { learned: { ...learned, script: operator.script, calibration } }),
    unrepeated: unrepeated.flatMap(({ result }) => describeFlakyFailure(result, failed.length, passed.length)),
  }
  // A failure of the first runs may only show that the operator needs restarts, so it is not reported.
  const result = isCutShort
    ? { ...run.result, failures: [], inconclusive: [...run.result.inconclusive, BUDGET_SPENT] }
    : run.result
  const found = { nextFaults: hasFailed || isCutShort ? [] : nextFaults, firstFaultAtMs: 0, isCutShort, referenceRun }
  return {
    ...setup,
    referenceRun: { ...run, result, found: { ...found, accepted: run.accepted } },
    observers,
    periodic,
    getExpectedStates,
    hasFinalState: settleResult.hasFinalState,
    transientConditions: runs.flatMap((each) => each.settleResult.transientConditions),
  }
}

const listWritingActors = ({ cluster, writers }: WriteObserver): readonly string[] =>
  listUserCode(cluster)
    .filter(({ type, name }) => type === 'actor' && writers.has(name))
    .map(({ name }) => name)

function* repeatWithoutFaults<R extends SystemRun>(setup: SearchSetup<R>) {
  const { systemUnderTest, options, mayRunReference } = setup
  const { operator } = systemUnderTest
  const maxFailures = operator === undefined ? 1 : REQUIRED_FAILING_RUNS
  let runs: ReferenceRun<R>[] = []
  let runCount = 0
  let isCutShort = false
  const mayRun = (): boolean => {
    // The first run is always performed, because the report needs one.
    isCutShort ||= mayRunReference?.(`run ${++runCount} without faults`) === false && runCount > 1
    return !isCutShort
  }
  const listFailed = () => runs.filter((run) => !hasPassed(run))
  const needsRun = (): boolean =>
    listFailed().length < maxFailures && runs.filter(hasPassed).length < countNeededRuns(setup, runs.filter(hasPassed))
  while (needsRun() && mayRun()) {
    const run = yield* runShiftedReference(setup, runs)
    if (run === undefined) break
    runs.push(run)
    const isDue = runs.length === RUNS_BEFORE_CALIBRATION && operator?.calibration === undefined
    if (!isDue || operator?.calibrate === undefined) continue
    const needsRestarts = yield* operator.calibrate(options, mayRun)
    if (needsRestarts && mayRun()) runs = [yield* runWithoutFaults(setup)]
  }
  return { passed: runs.filter(hasPassed), failed: listFailed(), isCutShort }
}

/**
 * Performs another reference run with different times and names. Returns undefined if the script cannot start later.
 */
function* runShiftedReference<R extends SystemRun>(
  setup: SearchSetup<R>,
  earlier: readonly ReferenceRun[],
): Task<ReferenceRun<R> | undefined> {
  if (earlier.length === 0) return yield* runWithoutFaults(setup)
  try {
    return yield* runWithoutFaults(setup, ({ cluster }) => {
      for (const { observer } of earlier) skipGeneratedNames(cluster, observer)
      cluster.run(earlier.length * START_TIME_SHIFT_MS)
    })
  } catch (error) {
    // The script may name a time that has passed by now, such as the start of a fault.
    if (error instanceof UsageError && setup.systemUnderTest.operator === undefined) return undefined
    throw error
  }
}

const findSameScript = ({ systemUnderTest, learned }: SearchSetup) =>
  learned?.find(({ script }) => script === systemUnderTest.operator?.script)

function countNeededRuns(setup: SearchSetup, passed: readonly ReferenceRun[]): number {
  const { systemUnderTest, options, learned = [] } = setup
  if (findSameScript(setup) !== undefined) return REQUIRED_PASSING_RUNS.constant
  const externalMinimum = learned.length > 0 ? REQUIRED_PASSING_RUNS.constant : REQUIRED_PASSING_RUNS.varying
  const minimum = systemUnderTest.operator === undefined ? 1 : externalMinimum
  const [first] = passed
  const isCompared = options.compareFinalState && first?.settleResult.hasFinalState && first.observer.writes.length > 0
  if (!isCompared || passed.length < minimum) return minimum
  if (passed.length < REQUIRED_PASSING_RUNS.constant) return REQUIRED_PASSING_RUNS.constant
  const observers = passed.map(({ observer }) => observer)
  const { hasAlternatives, descriptions } = learnExpectedStates(systemUnderTest, observers, learned)()
  if (hasAlternatives) return REQUIRED_PASSING_RUNS.alternatives
  return descriptions.length > 0 ? REQUIRED_PASSING_RUNS.varying : REQUIRED_PASSING_RUNS.constant
}

/**
 * Makes this run generate different names from an earlier run. The simulated API server derives a name from the
 * number of requests with that `generateName`, so repeating the earlier requests as dry runs uses up their names.
 */
function skipGeneratedNames({ system, options }: Cluster, { apiWrites }: WriteObserver): void {
  for (const { request } of apiWrites) {
    const { metadata } = (request.body ?? {}) as Partial<ApiObject>
    if (request.verb !== 'create' || !metadata?.generateName || metadata.name) continue
    const { userAgent, ...rest } = request
    const dryRun: ApiRequest = { ...rest, user: ADMIN_USER, options: { dryRun: true } }
    for (const server of listCurrentApiServers(system, options)) system.call(server, dryRun, 'client/workstation')
  }
}

function* runWithoutFaults<R extends SystemRun>(setup: SearchSetup<R>, before?: RunHook): Task<ReferenceRun<R>> {
  const { systemUnderTest, options } = setup
  let settleResult: SettleResult = { hasFinalState: false, transientConditions: [] }
  const after: RunHook = (run, observer) => {
    const { cluster } = run
    const scriptEndMs = cluster.now
    const readState = (): string => systemUnderTest.normalize(cluster, observer.writtenKinds).join()
    // A reconcile that is under way at the end of the script has not asked for its requeue yet.
    const wasQuiet = awaitStableState(systemUnderTest, run, observer)
    const earlier = readState()
    awaitRequeues(run, scriptEndMs)
    const hasFinalState = readState() === earlier ? wasQuiet : awaitStableState(systemUnderTest, run, observer)
    settleResult = {
      hasFinalState,
      transientConditions: run.conditions.listRegressed().map(({ condition }) => condition.name),
    }
  }
  const finished = yield* observeRun(setup, [], { before, after })
  const doubts = options.judgesReference && hasPassed(finished) ? judgeReferenceRun(finished.observer) : {}
  return { ...finished, settleResult, ...addUnacceptedDoubts(finished.result, doubts, options.accepted ?? []) }
}

/** Lists the faults to inject, at the writes that occur in every run without faults. `omitted` counts other writes. */
function listRepeatableFaults({ options }: SearchSetup, observer: WriteObserver, others: readonly WriteObserver[]) {
  const names = others.map(listRequestedNames)
  const isStableName = (name: string): boolean => names.every((each) => each.has(name))
  const all = listFaults(observer, { kinds: options.faults, durationMs: options.faultDuration, isStableName })
  const nextFaults = all.filter((fault) => {
    const trigger = getTrigger(fault)
    return (
      trigger?.controller === undefined || others.every((other) => findTriggeringWrite(other, trigger) !== undefined)
    )
  })
  const omitted = new Set(all.filter((fault) => !nextFaults.includes(fault)).map(({ start }) => JSON.stringify(start)))
  return { nextFaults, omitted: omitted.size > 0 ? [`${omitted.size} of the requests`] : [] }
}

const listRequestedNames = ({ writes, reads }: WriteObserver): ReadonlySet<string | undefined> =>
  new Set(
    [...writes, ...reads]
      .filter(isApiWrite)
      .map(
        ({ request, response }) => request.name ?? response?.object?.metadata?.name ?? response?.status?.details?.name,
      ),
  )
