import * as v from 'valibot'
import type { MatcherState } from 'vitest'
import type { StateValue } from 'xstate'
import { isAssertionError } from '#actor-model/base/assertion'
import { resetBetweenRuns } from '#actor-model/base/reruns'
import { parseOptions } from '#actor-model/options/parse'
import { UsageError } from '#actor-model/options/usage-error'
import { callbackSchema, closedObject, oneOf, stringOf, stringSchema } from '#base/schema'
import { rejectWaitInCondition } from '#runtime/actor-system/handles/reads'
import { Cluster } from '#runtime/cluster/cluster'
import { findConfiguredWarnings } from '#runtime/cluster/config/warnings'
import { RealClusterError } from '#runtime/cluster/real-connection/connection'
import { WaitTimeoutError } from '#runtime/cluster/waits/checked-waits'
import { resolveWait, type WaitOptions } from '#runtime/cluster/waits/waiting'
import { isBlockFailure } from '#runtime/cluster-state/condition'
import type { ObjectReference } from '#runtime/cluster-state/names/object-name'
import { parseEventQuery } from '#runtime/cluster-state/names/query-arguments'
import type { ListOptions } from '#runtime/cluster-state/names/selection'
import { toObjectWithCondition } from '#runtime/cluster-state/queries/status-conditions'
import { getObjectCondition } from '#runtime/cluster-state/queries/views'
import { explainFailure } from '#runtime/testing/engine/diagnostics/explain'
import type { ClusterPredicate } from '#runtime/testing/engine/evaluation/condition'
import { canLookAhead } from '#runtime/testing/engine/look-ahead/look-ahead'
import { findEnclosingRun, runTest, type TestRun } from '#runtime/testing/engine/run'
import { type RunOptions, runOptionsSchema } from '#runtime/testing/engine/run-options'
import {
  createDiagnostic,
  type Diagnostic,
  getDiagnosticKey,
  judge,
  listVoidChecks,
  type RunResult,
  type Warning,
} from '#runtime/testing/engine/verdict'
import { toVoidReason, voidsPass } from '#runtime/testing/engine/void-checks'
import { containsCode } from '../../input/config.ts'
import { listCaveats } from '../../inspector/caveats.ts'
import { traceCluster, writeTraceReport } from '../../inspector/report.ts'
import { formatAssumptionSummary } from '../../output/assumptions.ts'
import { getOutputRedactor, withRedactor } from '../../output/filter.ts'
import { describeWriteError } from '../../output/report-files.ts'
import { getResultPath } from '../../output/results.ts'
import { printErrorLine } from '../../output/terminal.ts'
import { toRecordedFailure } from '../../testing/runs/recorded-failure.ts'
import { hasSpawnedMachines } from '../../testing/runs/recording-setup.ts'
import { formatFailure, formatReplayCommands, formatWarningsAndUnchecked } from '../../testing/runs/verdict.ts'
import { MATCHER } from './front-end.ts'
import { checkMatcherArguments } from './matcher-arguments.ts'
import { printTestNotes } from './notes.ts'

/**
 * The matchers that `kube-orrery/vitest` adds to `expect`. `toBecomeReady`, `toEventuallySatisfy` and `toAlwaysSatisfy`
 * advance simulated time. If a result is inconclusive, for example because a name is misspelled, the test fails with or
 * without `.not`.
 */
export interface ClusterMatchers {
  /** Every workload of the cluster becomes ready and stays ready, as for `Cluster.waitForReady`. */
  toBecomeReady(options?: WaitOptions): void
  /** The condition becomes true and stays true, as for a scenario's `eventually`. */
  toEventuallySatisfy(condition: ClusterPredicate, options?: WaitOptions): void
  /**
   * The condition stays true from now on, as for a scenario's `always`. It is checked for about a minute of simulated
   * time, and then on a copy of the cluster that runs on to catch late failures. The condition must therefore query the
   * cluster that it receives as its argument. If you set `stableFor`, the copy runs only if you also set `lookAhead`.
   */
  toAlwaysSatisfy(condition: ClusterPredicate, options?: Pick<RunOptions, 'stableFor' | 'lookAhead'>): void
  /** The cluster has an Event with this reason. The other arguments select Events as they do for `cluster.events`. */
  toHaveEvent(reason: string, nameOrOptions?: ObjectReference | ListOptions, options?: ListOptions): void
  /**
   * The Kubernetes object, or the result of a query such as `cluster.pod(name)`, has this status condition. `status`
   * defaults to `'True'`.
   */
  toHaveCondition(type: string, status?: 'True' | 'False' | 'Unknown'): void
  /** The actor handle's snapshot matches the state. A state that its machine lacks is an error. */
  toBeInState(state: StateValue): void
}

let isInScenario = false

/**
 * Stops matchers from writing failure reports during `run`, because the scenario writes one for the minimized failure.
 */
export function withoutFailureReports<T>(run: () => T): T {
  isInScenario = true
  try {
    return run()
  } finally {
    isInScenario = false
  }
}

const isInTestRun = (cluster: Cluster): boolean =>
  isInScenario || cluster.real !== undefined || cluster.queries.listener !== undefined

function reportFailure(
  cluster: Cluster,
  { task, currentTestName: name }: MatcherState,
  diagnostic: Diagnostic,
  warnings: readonly Warning[],
): string {
  if (isInTestRun(cluster)) return [diagnostic.message, ...diagnostic.details].join('\n  ')
  const assumptions = formatAssumptionSummary(cluster.assumptions, { hasFailed: true })
  const failure = toRecordedFailure(name ?? 'expectation', diagnostic)
  const lines = formatFailure(failure.name, explainFailure(cluster, diagnostic))
  if (!containsCode(cluster.options) && !hasSpawnedMachines(cluster.recording))
    lines.push(formatReplayCommands({ ...cluster.recording, failure })[0])
  if (task === undefined || name === undefined) return [...lines, ...assumptions].join('\n')
  const [report, failed] = [getResultPath(name, failure, 'html'), cluster.forkUnfrozen()]
  const redactor = getOutputRedactor()
  const caveats = listCaveats({ status: 'failed', assumptions: cluster.assumptions, warnings })
  const writeReport = async (): Promise<void> => {
    try {
      await writeTraceReport(report, name, { ...traceCluster(failed, failure), caveats })
    } catch (error) {
      printErrorLine(`${report} was not written: ${describeWriteError(error)}`)
    }
  }
  // Among concurrent tests, the global `expect` names the one that started last, which may pass.
  const addHook = task.concurrent ? task.context.onTestFinished : task.context.onTestFailed
  addHook(() => withRedactor(redactor, writeReport), 600_000)
  return [...lines, `  Inspect: ${report}`, ...assumptions].join('\n')
}

/** The warnings that the present file has printed, so that each appears only once. */
let printed = { testPath: '', keys: new Set<string>() }
resetBetweenRuns(() => printed.keys.clear())

/**
 * Passes the warnings of a matcher on to the scenario or model around it, or else prints them. Returns them.
 *
 * @throws {UsageError} When the matcher is a test of its own, and its check was void.
 */
function reportWarnings(state: MatcherState, cluster: Cluster, result: RunResult): readonly Warning[] {
  const { testPath = '', currentTestName } = state
  // The failures are left out, because `.not` turns one into a pass.
  const { warnings } = judge([{ ...result, failures: [] }], { isExcerpt: true })
  const voidChecks = listVoidChecks([result])
  const run = findEnclosingRun(cluster)
  if (run !== undefined) {
    for (const warning of [...warnings, ...voidChecks]) run.warn(warning)
    return warnings
  }
  const reasons = voidChecks.filter((each) => voidsPass(each, findConfiguredWarnings(cluster))).map(toVoidReason)
  if (reasons.length > 0)
    throw new UsageError(formatWarningsAndUnchecked({ inconclusive: reasons, warnings: [] }).join('\n'))
  // Test files may share a process.
  if (printed.testPath !== testPath) printed = { testPath, keys: new Set() }
  for (const warning of warnings) {
    if (printed.keys.has(getDiagnosticKey(warning))) continue
    printed.keys.add(getDiagnosticKey(warning))
    printTestNotes(testPath, currentTestName, formatWarningsAndUnchecked({ inconclusive: [], warnings: [warning] }))
  }
  return warnings
}

/** The failures that mean that the condition was false. Others, such as exceptions, must not satisfy `.not`. */
const CONDITION_FAILURE_KINDS: readonly Diagnostic['kind'][] = ['always', 'eventually', 'wait']

function requireCluster(received: unknown): Cluster {
  if (!(received instanceof Cluster)) throw new UsageError('this matcher needs a cluster: expect(cluster)')
  return received
}

function runClusterMatcher(
  state: MatcherState,
  actual: unknown,
  expectation: string,
  script: (run: TestRun) => void,
  options: RunOptions = {},
) {
  const received = requireCluster(actual)
  const { result, error } = runTest(received, script, { lookAhead: 0, ...options }, MATCHER)
  const verdict = judge([state.isNot ? withEveryName(result) : result], { isExcerpt: true })
  const { failures, inconclusive } = verdict
  const [failure] = failures
  if (failure !== undefined && !CONDITION_FAILURE_KINDS.includes(failure.kind)) throw error
  const lastException =
    failure?.kind === 'eventually' || failure?.kind === 'always' ? (error as Error).cause : undefined
  // A typing mistake in the condition must not satisfy `.not`.
  const isFailedAssertion = isBlockFailure(lastException) && isAssertionError(lastException)
  if (state.isNot && lastException !== undefined && !isFailedAssertion) throw lastException
  const remarks = formatWarningsAndUnchecked({ inconclusive, warnings: [] })
  if (inconclusive.length > 0 && (failure === undefined || state.isNot)) {
    if (received.real === undefined) throw new UsageError(remarks.join('\n'))
    // The order of the watches can leave a correct test undecided, and a UsageError would give it no verdict at all.
    throw new RealClusterError(inconclusive.map(({ message }) => message).join('\n'))
  }
  const warnings = reportWarnings(state, received, result)
  const pass = failure === undefined
  const message = `expected the cluster ${pass ? 'not ' : ''}to ${expectation}`
  const details = [...remarks, ...(failure?.details ?? [])]
  const diagnostic = createDiagnostic({
    kind: 'wait',
    property: expectation,
    seed: result.seed,
    atMs: received.now,
    message,
    details,
    object: failure?.object ?? null,
    ...(failure?.reads && { reads: failure.reads }),
  })
  return { pass, message: () => reportFailure(received, state, diagnostic, warnings) }
}

/** Makes each name that matches nothing count even beside a failure, which `.not` turns into a pass. */
const withEveryName = (result: RunResult): RunResult => ({
  ...result,
  requirements: result.requirements.map(({ mayBeUnreached: _, hint: __, ...requirement }) => requirement),
})

function describeEventFilter(received: unknown, filter: readonly unknown[]): string {
  const { subject, namespace, selector } = parseEventQuery('toHaveEvent', filter, requireCluster(received))
  const words = [subject === undefined ? 'any object' : `${subject.resource.singular}/${subject.name}`]
  if (namespace !== undefined) words.push(`in ${namespace}`)
  if (selector !== undefined) words.push(`with ${selector.text}`)
  return words.join(' ')
}

const alwaysOptionsSchema = closedObject(v.pick(runOptionsSchema, ['stableFor', 'lookAhead']).entries)

export type MatcherImplementations = {
  [Name in keyof ClusterMatchers]: (
    this: MatcherState,
    received: unknown,
    ...args: Parameters<ClusterMatchers[Name]>
  ) => { pass: boolean; message: () => string }
}

export type ClusterMatcherName = Exclude<keyof ClusterMatchers, 'toBeInState'>

const matchers: Pick<MatcherImplementations, ClusterMatcherName> = {
  toBecomeReady(received, options) {
    checkMatcherArguments('toBecomeReady(options)', arguments, [])
    rejectWaitInCondition('toBecomeReady')
    resolveWait('toBecomeReady', options)
    return runClusterMatcher(this, received, 'become ready', ({ cluster }) => cluster.waitForReady(options))
  },
  toEventuallySatisfy(received, condition, options) {
    checkMatcherArguments('toEventuallySatisfy(condition, options)', arguments, [callbackSchema])
    rejectWaitInCondition('toEventuallySatisfy')
    const { within } = resolveWait('toEventuallySatisfy', options)
    const script = (run: TestRun): void => run.conditions.eventually(String(condition), condition, options)
    return runClusterMatcher(this, received, `satisfy ${condition} within ${within}`, script)
  },
  toAlwaysSatisfy(received, condition, options = {}) {
    checkMatcherArguments('toAlwaysSatisfy(condition, options)', arguments, [callbackSchema])
    rejectWaitInCondition('toAlwaysSatisfy')
    const { stableFor, lookAhead } = parseOptions(alwaysOptionsSchema, options, 'toAlwaysSatisfy')
    const script = (run: TestRun): void => void run.conditions.always(String(condition), condition)
    const expectation = `satisfy ${condition} for ${stableFor ?? 'the default time (stableFor)'}`
    const result = runClusterMatcher(this, received, expectation, script, { stableFor })
    const cluster = received as Cluster
    const looksAhead = stableFor === undefined ? lookAhead !== 0 : Boolean(lookAhead)
    if (!result.pass || !looksAhead || !canLookAhead(cluster)) return result
    const later = { stableFor: 0, lookAhead }
    return runClusterMatcher(this, cluster.forkUnfrozen(), `${expectation} and the look-ahead`, script, later)
  },
  toHaveEvent(received, reason, ...filter) {
    checkMatcherArguments('toHaveEvent(reason, object, options)', arguments, [])
    parseOptions(stringOf("a reason such as 'BackOff'"), reason, 'toHaveEvent')
    const expectation = `have an Event ${reason} for ${describeEventFilter(received, filter)}`
    return runClusterMatcher(this, received, expectation, (run) => {
      run.diagnostics.countCheck('events')
      if (!run.cluster.queries.listEvents(filter).some((event) => event.reason === reason))
        throw new WaitTimeoutError(expectation, run.cluster)
    })
  },
  toHaveCondition(received, type, status = 'True') {
    checkMatcherArguments('toHaveCondition(type, status)', arguments, [
      stringSchema,
      v.optional(oneOf(['True', 'False', 'Unknown'])),
    ])
    const object = toObjectWithCondition(received, type)
    if (object?.metadata === undefined) throw new Error(`cannot check the condition ${type}: the object does not exist`)
    const actual = getObjectCondition(object, type)
    const expectation = `expected ${object.kind} ${object.metadata.name} ${this.isNot ? 'not ' : ''}to have ${type}=${status}`
    return {
      pass: actual?.status === status,
      message: () => `${expectation}; it has ${JSON.stringify(actual) ?? 'no such condition'}`,
    }
  },
}

export const getClusterMatchers = (): typeof matchers => matchers
