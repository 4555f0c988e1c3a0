/**
 * The results of a test as JSON data, and `judge`, which combines the `RunResult` of each run into the test's
 * `Verdict`.
 *
 * For example, a scenario runs with 20 seeds. If an `always` is violated with one seed, the test fails. A `sometimes`
 * is instead a *requirement*, which only one of the runs has to meet: the test fails only if the condition was never
 * true with any seed. If nothing has failed, but the test has asked for `deployment('wbe')`, which no run has had, the
 * test is inconclusive.
 *
 * The file has the types first, then `judge` and its helpers, then the functions that create the result of one run, and
 * last those that format a verdict.
 */

import * as v from 'valibot'
import { groupBy } from '#actor-model/base/collections'
import { rejectArgumentsBeyondIndex } from '#actor-model/options/arguments'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { parseOptions } from '#actor-model/options/parse'
import { listOf, openObject } from '#actor-model/options/schema'
import type { SimulatorAssumption } from '#api/assumptions/assumption'
import { mergeSimulatorAssumptions } from '#api/assumptions/assumption'
import { describeFault, type Fault } from '#on-demand/runtime/faults/kinds'
import {
  type Coverage as BaseCoverage,
  type DiagnosticFields,
  type DiagnosticKind,
  decideStatus,
  type VerdictFields,
  type VerdictStatus,
} from '#runtime/actor-system/simulation/verdict'
import { getWarningLevel, parseWarningId, type WarningId, type WarningLevels } from '#runtime/cluster/config/warnings'
import { addLabel } from '#runtime/cluster-state/queries/label'
import type { ConditionReads } from '#runtime/cluster-state/queries/read-log'
import type { Explanation } from '#runtime/inspection/changes/types'
import { formatCauses, formatFaults } from '#runtime/inspection/explanations/format'
import type { ConflictingOperation, FaultPeriod } from '#runtime/inspection/trace/trace'
import {
  getCheckKey,
  selectVoidWarnings,
  toVoidReason,
  type VoidProof,
  voidsPass,
  withoutVoidProof,
} from './void-checks.ts'

export type { DiagnosticKind, VerdictStatus }

/** A timer, other than a routine heartbeat, that was still pending when a run ended. */
export interface UnreachedTimer {
  /** The object that the timer belongs to, as `Kind/namespace/name`, or null if there is none. */
  readonly object: string | null
  /** Who waits for what, such as `CronJob/default/report waits for the CronJob's schedule`. */
  readonly description: string
  /** When the timer would have fired, in simulated milliseconds since power-on. */
  readonly atMs: number
}

/** How many fault points a search has tried. A point is one fault at one site of the user's code. */
export interface PointCoverage {
  /** The points whose fault fired, in a run that was not skipped. */
  readonly tried: number
  /** The points that had a run in which their fault did not fire, such as a reset without an open connection. */
  readonly unfired: number
  /** The points whose run was skipped, because a model's overlapping command was refused. Absent if there are none. */
  readonly skipped?: number
  readonly total: number
}

/** The random faults that have fired in all runs of a test. They come one at a time. */
export interface RandomFaultCoverage {
  readonly count: number
  /** The sum of their durations, in simulated milliseconds. An instant fault, such as a crash, has none. */
  readonly totalMs: number
  /** The option `every`, in simulated milliseconds. */
  readonly everyMs: number
}

/** Which transitions of one of your spawned machines the runs of a fault search have taken. */
export interface MachineCoverage {
  /** The machine's `id`. A machine without one has the name of its actor. */
  readonly name: string
  /**
   * How many transitions some run has taken, and the others, such as `evicting: after 5 min → idle`. The `onDone` and
   * `onError` of a `fromWatch` actor are not counted, because a watch never ends.
   */
  readonly transitions: { readonly reached: number; readonly total: number; readonly unreached: readonly string[] }
  /** The option of `drawStatechart` that tells the taken transitions from the others. */
  readonly overlay: { readonly coveredTransitions: readonly number[] }
  /** A hash of the machine's transitions, by which the inspector recognizes its chart. */
  readonly chartHash: number
}

/** The transitions that the actors of one spawned machine have and have not taken in a run, by their IDs in its chart. */
export interface MachineRun extends Pick<MachineCoverage, 'name' | 'chartHash'> {
  readonly machineId: string
  readonly taken: readonly number[]
  readonly untaken: readonly { readonly id: number; readonly text: string }[]
}

/** What a test has and has not checked. Each kind of test adds its own fields. */
export interface Coverage extends BaseCoverage {
  /**
   * How many of the faults that can be aimed at your own code's calls were tried. It is absent if there are no such
   * faults, and in a systematic search.
   */
  readonly points?: PointCoverage
  /** The random ones among the `faults`. It is absent if none has fired. */
  readonly randomFaults?: RandomFaultCoverage
  /**
   * How many of the `faults` hit your Node.js programs, controllers or spawned machines. It is absent if the test has
   * no such code.
   */
  readonly hits?: number
  /**
   * For each machine that the test has spawned, and each child machine that has run, the transitions that no run of a
   * fault search has taken. They do not affect the verdict. It is absent if the test has no such machine, or no search
   * has injected a fault. A machine with `standIn: true` is left out.
   */
  readonly machines?: readonly MachineCoverage[]
  /**
   * Set for a model if some transitions of `machines` are untaken, and the option `overlap` would add paths, in which
   * one event interrupts another.
   */
  readonly suggestsOverlap?: true
  /**
   * Until when the simulator kept checking after the test function had returned, in simulated milliseconds since
   * power-on. With several runs, it is the earliest such time, and runs in which nothing more was scheduled are ignored
   * unless all runs were like that. It is null if the test failed, or did not keep checking.
   */
  readonly heldUntilMs: number | null
  /**
   * What was still scheduled to happen at `heldUntilMs`, and so was not checked. It lists up to 100 timers, earliest
   * first.
   */
  readonly pending: readonly UnreachedTimer[]
}

/** How far the look-ahead of one run got. */
export interface LookAheadResult {
  /** The simulated time at which it ended, in milliseconds since power-on. */
  readonly endMs: number
  /** The timers that were left, earliest first. */
  readonly pending: readonly UnreachedTimer[]
  readonly isOutOfSteps: boolean
  /** Whether the steps ran out within ten minutes, or before a timer that was already pending, other than a CronJob's. */
  readonly isCutShort: boolean
  /** The last of the timers that were already pending at the beginning, and that the steps did not suffice for. */
  readonly missed?: UnreachedTimer | undefined
  /** One for each CronJob whose first run was still to come. */
  readonly assumptions?: readonly SimulatorAssumption[]
}

/** One problem that a fault has caused. Two runs have the same problem if all fields except `message` are equal. */
export interface Harm extends Pick<DiagnosticFields, 'property' | 'object' | 'message'> {
  /** How the object differs from its expected final state: `missing`, `unexpected`, or the path of a field. */
  readonly difference?: string
}

/** A failure, a reason for an inconclusive verdict, or a warning. */
export interface Diagnostic extends DiagnosticFields {
  /** The ID of a warning. It is also set if the warning has failed the test, or has made it inconclusive. */
  readonly id?: WarningId
  /**
   * When a command gave up waiting for `object`, in simulated milliseconds since power-on. The command may have deleted
   * the object or rolled it back afterwards.
   */
  readonly objectAtMs?: number
  /** For a failed condition, the objects that the condition read, and the API write that changed them. */
  readonly reads?: ConditionReads
  /**
   * For a failure of `linearizable`, the few requests that together show the failure, in the order in which they were
   * sent.
   */
  readonly conflict?: readonly ConflictingOperation[]
  /** In a systematic search, all problems that the fault has caused, with the likely root cause first. */
  readonly harms?: readonly Harm[]
  /** How the object reached its state. Set only for the first failure of a test, if that concerns an object. */
  readonly explanation?: Explanation | undefined
  /**
   * The faults that were in effect at the failure, followed by the last fault that had ended. They did not necessarily
   * cause the failure.
   */
  readonly recentFaults?: readonly FaultPeriod[]
  /**
   * For each control plane component that had been down and had recovered before the failure, its last outage. It is
   * absent in a run without faults.
   */
  readonly earlierOutages?: readonly string[]
  /** The calls and log lines of your Node.js programs around the faults and before the failure, as lines of text. */
  readonly programActivity?: readonly string[]
}

/**
 * A sign that a test may check less than it seems to. `message` says what happened. `details` has any evidence, then
 * why it matters, and then a line that begins with `Fix:`. The IDs are listed in docs/reference/warnings.md.
 */
export interface Warning extends Diagnostic {
  readonly id: WarningId
  /**
   * The Service whose absence has caused the warning. A verdict has one warning for it, and lacks this field.
   *
   * @internal
   */
  readonly missingService?: string | undefined
  /**
   * Set if the warning proves that a check could not have failed in its run. A verdict lacks this field.
   *
   * @internal
   */
  readonly voidProof?: VoidProof | undefined
}

/** Something that must happen in at least one run of a test, such as a `sometimes` condition becoming true. */
export interface Requirement {
  /** Identifies the requirement across runs. */
  readonly id: string
  /** What to report if no run meets the requirement. Absent if this run has met it. */
  readonly unmet?:
    | { readonly outcome: 'failed' | 'inconclusive'; readonly diagnostic: Diagnostic }
    | { readonly outcome: 'warning'; readonly diagnostic: Warning }
  /** Set if a name that matches nothing shows no sign of a mistake, so that a longer run might have reached it. */
  readonly mayBeUnreached?: true
  /** What to add to a failure that the missing object may explain, such as the name of a similar one. */
  readonly hint?: string
}

/** The real cluster on which a test was asked to run. See docs/guides/real-cluster.md. */
export interface RealClusterSummary {
  /** The name of the kubeconfig context. */
  readonly context: string
  /** The version of the API server, such as `v1.34.3`. Null if no run got to the cluster. */
  readonly version: string | null
  /** For how long the cluster was watched, in milliseconds of real time, summed over the runs. */
  readonly watchedMs: number
  /** What applies only to a simulation, such as `nodes` and `generated faults`. */
  readonly ignored: readonly string[]
}

/** The result of one run of a test. */
export interface RunResult {
  readonly seed: number
  readonly failures: readonly Diagnostic[]
  /** The reasons why this run cannot be judged, whatever the other runs show. */
  readonly inconclusive: readonly Diagnostic[]
  /** They include those that are turned off, if finding them took no extra work. */
  readonly warnings: readonly Warning[]
  /** The run's option `warnings`, which `judge` applies. */
  readonly warningLevels?: WarningLevels | undefined
  readonly requirements: readonly Requirement[]
  /** The unmet requirements that `judge` leaves out, because another test has the other paths of the same model. */
  readonly deferredRequirements?: readonly Requirement[]
  /** The number of `always`, `eventually` and `sometimes` conditions. */
  readonly conditions: number
  /** The other sorts of check, such as `waits` and `assertions`. */
  readonly checks: readonly string[]
  /** The `property` of each check that other runs may lack, such as the name of a condition. @internal */
  readonly checkedProperties?: readonly string[]
  /** Set if other tests have the other paths of the same model, so that the run proves no check void. @internal */
  readonly defersVoidChecks?: true
  /** The generated faults that have acted. Together with the seed, they reproduce the run. */
  readonly faults: readonly Fault[]
  /** The positions of the `faults` that have met nothing, and are listed only because they may change the run's timing. */
  readonly unfiredFaults?: readonly number[]
  /** How many of the `faults` hit the user's code. Absent if there is no such code. */
  readonly hits?: number
  /** Absent if the run has spawned no machine. @internal */
  readonly machines?: readonly MachineRun[]
  /** Whether a generated fault fired during an `always`, or between the first command and an `eventually`. */
  readonly hasTestedFault: boolean
  /**
   * Set if the run has not got to what it was meant to check, so that its faults count as untested. It completes the
   * phrase "a run in which".
   */
  readonly skipReason?: string
  /** Absent if the run has not looked ahead, or has failed meanwhile. */
  readonly lookAhead?: LookAheadResult | undefined
  readonly assumptions: readonly SimulatorAssumption[]
  /** Absent in a simulation. */
  readonly realCluster?: RealClusterSummary
}

/**
 * The result of a scenario, a model-based test, a fault search, a manifest check or a replay. Its `status` is
 * `'passed'`, `'failed'` or `'inconclusive'`. Print it with `formatDiagnostics`. See docs/concepts/verdicts.md.
 */
export interface Verdict<C extends Coverage = Coverage> extends VerdictFields<C, Diagnostic, SimulatorAssumption> {
  /** Signs that the test may check less than it seems to. Warnings do not affect the status. */
  readonly warnings: readonly Warning[]
  /** Describes the real cluster on which the test ran. It is absent if the cluster was simulated. */
  readonly realCluster?: RealClusterSummary
}

export type DiagnosticInput = Pick<Diagnostic, 'kind' | 'property' | 'message'> & Partial<Diagnostic>

/** What every warning says after its `message`, which tells what happened. */
export interface WarningAdvice {
  /** Why it matters, in full sentences. */
  readonly why: string
  /** What to type or change. It follows `Fix: `, and so begins in lower case. */
  readonly fix: string
  /** Whether the warning proves that a check could not have failed. See void-checks.ts. */
  readonly isVoid?: boolean | undefined
}

/** `property` defaults to the ID. A test shows one warning for each property and object. */
export type WarningInput = Pick<Warning, 'id' | 'message'> & WarningAdvice & Partial<Warning>

/** What to report about a requirement that no run meets. See `Requirement` for the further fields. */
export type RequirementProblem = ((DiagnosticInput & { readonly id?: undefined }) | WarningInput) & {
  readonly mayBeUnreached?: boolean
  readonly hint?: string
}

/** The diagnostics that concern a whole test rather than one of its runs. */
export type TestDiagnostics = Partial<Pick<Verdict, 'failures' | 'inconclusive' | 'warnings'>>

interface JudgeOptions extends TestDiagnostics {
  /** Whether further runs are possible. A `sometimes` condition that was never true is then only a warning. */
  readonly isSample?: boolean
  /**
   * Whether the results repeat only a part of a test that has more runs, as a replay does. The other runs may meet a
   * requirement, so its warning does not fail the test at any level. They may also show that a check is not void.
   */
  readonly isExcerpt?: boolean
  /** Whether the checks are the simulator's own, as in the manifest check, so that a warning proves none of them void. */
  readonly isBuiltIn?: boolean
}

/**
 * Combines the runs of one test into its verdict. A failed run fails the test, and otherwise an inconclusive run makes
 * it inconclusive. A requirement needs to be met by only one run. A test whose runs checked nothing is inconclusive,
 * and so is one with a check that was void in all runs.
 */
export function judge(
  results: readonly RunResult[],
  { isSample = false, isExcerpt = false, isBuiltIn = false, ...test }: JudgeOptions = {},
): Verdict {
  const failures = [...results.flatMap((result) => result.failures), ...(test.failures ?? [])]
  const inconclusive = [...results.flatMap((result) => result.inconclusive), ...(test.inconclusive ?? [])]
  const warnings = [...results.flatMap((result) => result.warnings), ...(test.warnings ?? [])]
  const endings = [...failures, ...inconclusive]
  const endedEarly = endings.length > 0
  const assumptions = mergeSimulatorAssumptions(results.flatMap((result) => result.assumptions))
  const requirementWarnings: Warning[] = []
  let unreachedSometimesCount = 0
  const requirements = listUnmetRequirements(results)
  const failsRequirement = !endedEarly && !isSample && requirements.some((each) => each.unmet.outcome === 'failed')
  const hasFailed = failures.length > 0 || failsRequirement
  for (const requirement of requirements) {
    // A run that ended early cannot meet all requirements.
    if (endedEarly && !mayExplainEarlyEnd(requirement, endings)) continue
    const { outcome, diagnostic } = requirement.unmet
    // A test that waits in vain for its controller to create a Deployment has checked something, and found a bug.
    const isExplained = requirement.mayBeUnreached || failures.some((failure) => takesHint(failure, requirement))
    if (hasFailed && outcome === 'inconclusive' && isExplained) continue
    if (outcome === 'warning') requirementWarnings.push(diagnostic)
    else if (outcome === 'inconclusive') inconclusive.push(diagnostic)
    else if (!isSample) failures.push(addPolicyGuesses(diagnostic, assumptions))
    else {
      requirementWarnings.push(warnOfUnreachedSometimes(diagnostic))
      unreachedSometimesCount++
    }
  }
  if (!isExcerpt) warnings.push(...requirementWarnings)
  warnings.push(...warnOfShortLookAhead(results))
  const coverage = measureCoverage(results, failures.length > 0)
  // A `sometimes` that is only a warning has checked nothing.
  const hasCheckedNothing = coverage.conditions + coverage.checks.length === unreachedSometimesCount
  if (!endedEarly && hasCheckedNothing) inconclusive.push(NOTHING_CHECKED_DIAGNOSTIC)
  const verdict = {
    ...decideStatus(failures, inconclusive),
    failures: addHints(failures, results),
    inconclusive: keepFirstOfEachProblem(inconclusive),
    warnings: [],
    coverage,
    assumptions,
    ...summarizeRealCluster(results),
  }
  const levels = results[0]?.warningLevels
  // `addPolicyGuesses` has put the guesses about NetworkPolicies into each failure, so their warnings would repeat it.
  const relevant = warnings.filter(({ id }) => failures.length === 0 || parseWarningId(id).name !== 'guessed-peer')
  const isWholeTest = !isExcerpt && !results.some(({ defersVoidChecks }) => defersVoidChecks)
  const voidChecks = isWholeTest && !isBuiltIn && verdict.ok ? listVoidChecks(results) : []
  const ordinary = keepFirstOfEachProblem(relevant).map(withoutVoidProof)
  const judged = addWarnings<Verdict>(verdict, [...ordinary, ...voidChecks], levels)
  if (!isExcerpt) return judged
  // These warnings bypass `addWarnings`, which could turn them into failures.
  const shown = requirementWarnings.filter(({ id }) => getWarningLevel(levels, id) !== 'off').map(withoutVoidProof)
  return { ...judged, warnings: keepFirstOfEachProblem([...judged.warnings, ...mergeByMissingService(shown, levels)]) }
}

/** Lists the warnings that would make a test of just these runs inconclusive. */
export const listVoidChecks = (results: readonly RunResult[]): Warning[] =>
  selectVoidWarnings<Warning>(results).filter((warning) => voidsPass(warning, results[0]?.warningLevels))

/** Makes the verdict of one replayed run inconclusive if a check was void both in it and in the `others`. */
export function addVoidChecks(verdict: Verdict, replayed: RunResult, others: readonly RunResult[]): Verdict {
  const suspects = new Set(listVoidChecks([replayed]).map(getCheckKey))
  const confirmed = listVoidChecks([replayed, ...others]).filter((each) => suspects.has(getCheckKey(each)))
  return verdict.ok ? addWarnings(verdict, confirmed, replayed.warningLevels) : verdict
}

/**
 * Returns the verdict with further warnings, each dropped, kept or made a failure, as the user's `levels` say. If the
 * test has failed anyway, none is made a failure, because it may only be a consequence. A void check without a level
 * makes a test inconclusive that would have passed.
 *
 * @param toFailure Adds the fields that the failures of this kind of verdict have.
 */
export function addWarnings<V extends Verdict>(
  verdict: V,
  added: readonly Warning[],
  levels: WarningLevels | undefined,
  toFailure: (failure: Warning) => Diagnostic = (failure) => failure,
): V {
  // A failure with an ID is only a warning that an earlier call has turned into a failure.
  const hasRealFailure = verdict.failures.some(({ id }) => id === undefined)
  const failures = [...verdict.failures]
  const warnings = [...verdict.warnings]
  const voidChecks = verdict.ok ? added.filter((warning) => voidsPass(warning, levels)) : []
  const inconclusive = [...verdict.inconclusive, ...keepFirstOfEachProblem(voidChecks).map(toVoidReason)]
  for (const warning of mergeByMissingService(added.map(withoutVoidProof), levels)) {
    const level = getWarningLevel(levels, warning.id)
    if (level === 'off') continue
    if (level === 'warn' || hasRealFailure) warnings.push(warning)
    else {
      const reason = `The option "warnings" makes ${warning.id} fail the test.`
      failures.push(toFailure({ ...warning, details: [...warning.details, reason] }))
    }
  }
  const voidKeys = new Set(voidChecks.map(getCheckKey))
  const others = warnings.filter((warning) => !voidKeys.has(getCheckKey(warning)))
  return { ...verdict, ...decideStatus(failures, inconclusive), failures, inconclusive, warnings: others }
}

/** Lists the generated faults of a run that have taken effect. */
export const selectFiredFaults = ({ faults, unfiredFaults }: RunResult): RunResult['faults'] =>
  faults.filter((_, i) => !unfiredFaults?.includes(i))

const warnOfUnreachedSometimes = (diagnostic: Diagnostic): Warning =>
  createWarning({
    ...diagnostic,
    id: `unreached-sometimes:${diagnostic.property}`,
    message: `The \`sometimes\` condition "${diagnostic.property}" was never true in this run.`,
    why: 'Such a condition must be true in at least one run of a test, and only one run was made. If no run makes it true, the full test fails.',
    fix: 'run the test with all its seeds and faults, with `orrery test` or scenarioTest().',
  })

const MAX_NAMED_OBJECTS = 5

/**
 * Keeps the first of the warnings that one missing Service has caused, and names the other objects in it. Warnings with
 * different levels stay apart, so that the level of each object still counts.
 */
function mergeByMissingService(warnings: readonly Warning[], levels: WarningLevels | undefined): Warning[] {
  const getKey = (warning: Warning): string | Warning => {
    const { id, missingService } = warning
    if (missingService === undefined) return warning
    return `${parseWarningId(id).name} ${getWarningLevel(levels, id)} ${missingService}`
  }
  return groupBy(warnings, getKey).map(([{ missingService: _, ...first }, ...rest]) => {
    const others = [...new Set(rest.map(({ object }) => object))].filter((object) => object !== first.object)
    if (others.length === 0) return first
    const more = others.length > MAX_NAMED_OBJECTS ? ` and ${others.length - MAX_NAMED_OBJECTS} more` : ''
    const named = `${others.slice(0, MAX_NAMED_OBJECTS).join(', ')}${more}`
    return { ...first, message: `${first.message} The same Service is missing for ${named}.` }
  })
}

/** Merges the runs' summaries of their real cluster into one. Returns no field for a simulation. */
function summarizeRealCluster(results: readonly RunResult[]): Pick<Verdict, 'realCluster'> {
  const summaries = results.flatMap(({ realCluster }) => realCluster ?? [])
  const summary = summaries.find(({ version }) => version !== null) ?? summaries[0]
  if (summary === undefined) return {}
  const watchedMs = summaries.reduce((sum, each) => sum + each.watchedMs, 0)
  return { realCluster: { ...summary, watchedMs, ignored: [...new Set(summaries.flatMap(({ ignored }) => ignored))] } }
}

/** Sums up what the runs of a test have checked, and how far the shortest look-ahead got. */
function measureCoverage(results: readonly RunResult[], hasFailed: boolean): Coverage {
  const shortest = hasFailed ? undefined : findShortestLookAhead(results)
  const hits = results.flatMap((result) => result.hits ?? [])
  return {
    // A test that did not get to its real cluster has a result, but has not run.
    runs: results.filter(({ realCluster }) => realCluster?.version !== null).length,
    conditions: results.reduce((most, { conditions }) => Math.max(most, conditions), 0),
    checks: [...new Set(results.flatMap(({ checks }) => checks))],
    faults: results.reduce((sum, result) => sum + selectFiredFaults(result).length, 0),
    ...(hits.length > 0 && { hits: hits.reduce((sum, count) => sum + count) }),
    heldUntilMs: shortest?.endMs ?? null,
    pending: shortest?.pending ?? [],
  }
}

/** Returns the look-ahead that proves least: the first to end with a timer left, or else the first to end. */
function findShortestLookAhead(results: readonly RunResult[]): LookAheadResult | undefined {
  const all = results.flatMap(({ lookAhead }) => lookAhead ?? []).sort((a, b) => a.endMs - b.endMs)
  return all.find(({ pending }) => pending.length > 0) ?? all[0]
}

/** Warns, once for the whole test, if look-aheads ran out of steps so early that they may have missed a failure. */
function warnOfShortLookAhead(results: readonly RunResult[]): Warning[] {
  const exhausted = results.filter(({ lookAhead }) => lookAhead?.isCutShort)
  const shortest = findShortestLookAhead(exhausted)
  if (shortest === undefined) return []
  const { endMs, pending, missed } = shortest
  const runs = `${exhausted.length} of ${results.length} ${results.length === 1 ? 'run' : 'runs'}`
  const next = missed ?? pending[0]
  const seed = exhausted.find(({ lookAhead }) => lookAhead === shortest)?.seed ?? 0
  return [
    createWarning({
      id: 'short-look-ahead',
      property: 'look-ahead',
      atMs: endMs,
      seed,
      message: `Checking stopped at ${formatSimulatedTime(endMs)} of simulated time in ${runs}, so a later failure would be missed.`,
      details: next === undefined ? [] : [`Not reached: ${formatUnreachedTimer(next)}`],
      why: 'After your test ends, the simulator keeps running to catch late failures. This cluster was so busy that it reached the default limit on simulation work.',
      fix: "set how long to keep running, such as lookAhead: '1h' (--look-ahead 1h). The work limit then does not apply.",
    }),
  ]
}

type UnmetRequirement = Requirement & Required<Pick<Requirement, 'unmet'>>

/** Lists the requirements that no run has met, each with the problem of the first run that had it. */
function listUnmetRequirements(results: readonly RunResult[]): UnmetRequirement[] {
  const byId = new Map<string, Requirement>()
  for (const each of results.flatMap(({ requirements }) => requirements))
    if (each.unmet === undefined || !byId.has(each.id)) byId.set(each.id, each)
  return [...byId.values()].filter((each): each is UnmetRequirement => each.unmet !== undefined)
}

/**
 * Whether an unmet requirement may explain the failures or inconclusive reasons in `endings`, as `deployment('wbe')`
 * explains a timeout. That is so for a name that looks misspelled, or whose object one of them concerns.
 */
function mayExplainEarlyEnd({ unmet, mayBeUnreached }: UnmetRequirement, endings: readonly Diagnostic[]): boolean {
  const { kind, object } = unmet.diagnostic
  if (kind !== 'name') return false
  if (!mayBeUnreached) return true
  return endings.some((each) => concerns(each, object))
}

const concerns = (diagnostic: Diagnostic, object: string | null): boolean =>
  object !== null && (diagnostic.object === object || diagnostic.reads?.objects.includes(object) === true)

/** Whether the hint about a missing object belongs to a failure, and so needs no diagnostic of its own. */
function takesHint(failure: Diagnostic, { hint, mayBeUnreached, unmet }: UnmetRequirement): boolean {
  if (hint === undefined) return false
  // What an assertion has read is unknown.
  return concerns(failure, unmet.diagnostic.object) || (mayBeUnreached === true && failure.reads === undefined)
}

/** Returns the failures with the hints about the objects that no run has had, as `judge` leaves those to them. */
export function addHints<D extends Diagnostic>(failures: readonly D[], results: readonly RunResult[]): D[] {
  if (failures.length === 0) return []
  const requirements = listUnmetRequirements(results)
  return failures.map((failure) => {
    const hints = requirements.filter((each) => takesHint(failure, each)).flatMap(({ hint }) => hint ?? [])
    const added = hints.filter((hint) => !failure.details.includes(hint))
    return added.length === 0 ? failure : { ...failure, details: [...failure.details, ...added] }
  })
}

/** Returns a key that identifies the same problem across runs, to drop duplicates or to recognize a failure again. */
export function getDiagnosticKey({ kind, property, object }: Diagnostic): string {
  // The pod that a command has selected gets another name when the run is shrunk, or has another seed.
  const isAwaitedPod = kind === 'command' && object?.startsWith('Pod/')
  return JSON.stringify([kind, property, isAwaitedPod ? null : object])
}

function keepFirstOfEachProblem<D extends Diagnostic>(diagnostics: readonly D[]): D[] {
  const byKey = new Map<string, D>()
  for (const each of diagnostics) {
    // Warnings about one property can have different IDs, and so different levels.
    const key = `${each.id} ${getDiagnosticKey(each)}`
    if (!byKey.has(key)) byKey.set(key, each)
  }
  return [...byKey.values()]
}

/**
 * Fills the missing fields of a run's result with empty values, and acts on the simulator's assumptions, which record
 * where it has guessed or fallen short. They can add warnings and details, or make the run inconclusive.
 */
export const createRunResult = (fields: Partial<RunResult>): RunResult =>
  addPolicyGuessesToFailures(makeInconclusiveIfUnsimulated(addProgramWarnings({ ...EMPTY_RUN_RESULT, ...fields })))

const EMPTY_RUN_RESULT: RunResult = {
  seed: 0,
  failures: [],
  inconclusive: [],
  warnings: [],
  requirements: [],
  conditions: 0,
  checks: [],
  faults: [],
  hasTestedFault: false,
  assumptions: [],
}

/**
 * Turns what the user's programs have warned of, which the simulator records as assumptions, into warnings. They name
 * no pod, so that a test shows each once, however many pods and runs have it.
 */
function addProgramWarnings(result: RunResult): RunResult {
  const warnings = result.assumptions
    .filter(({ feature }) => feature === 'program-warning' || feature === 'stand-in-limit')
    .map(({ detail }) =>
      createWarning({
        id: 'program',
        property: `program-warning ${detail}`,
        seed: result.seed,
        message: `A Node.js program in a pod caused a warning: ${detail}`,
        why: 'The warning comes from Node.js, or from a fake server that differs from the real one. The program may behave differently in production.',
        fix: "correct the program if the warning applies to it. Otherwise set warnings: { program: 'off' }.",
      }),
    )
  return { ...result, warnings: [...result.warnings, ...warnings] }
}

const addPolicyGuessesToFailures = (result: RunResult): RunResult => ({
  ...result,
  failures: result.failures.map((failure) => addPolicyGuesses(failure, result.assumptions)),
})

/**
 * Adds to a failure the rules of NetworkPolicies that have admitted a connection only by a guess of the simulator, as
 * when an `ipBlock` may or may not contain the pods. They need not be the cause.
 */
function addPolicyGuesses(failure: Diagnostic, assumptions: readonly SimulatorAssumption[]): Diagnostic {
  const guesses = assumptions.filter(({ feature }) => feature === 'policy-peer')
  if (guesses.length === 0 || failure.kind === 'internal') return failure
  const lines = guesses.map(
    ({ object, field, detail }) =>
      `${object} ${field} admitted a connection only because the simulator guesses that it covers the ${detail}.`,
  )
  // The error of a matcher in a scenario already has these lines.
  const text = [failure.message, ...failure.details].join('\n')
  return { ...failure, details: [...failure.details, ...lines.filter((line) => !text.includes(line))] }
}

/** Lists what the user's programs have done that the simulator cannot run, or cannot repeat from a seed. */
export const listUnsupportedCalls = ({ assumptions }: Pick<RunResult, 'assumptions'>): SimulatorAssumption[] =>
  assumptions.filter(({ feature }) => feature === 'unsupported-call' || feature === 'unrepeatable-program')

/**
 * Makes a run inconclusive if a program of the user did something that is not simulated. The program then took a path
 * that it would not take in Node.js, so a failure proves nothing either, and is only mentioned.
 *
 * Two other reasons count only if the run has failed or has such a call: a skipped command, such as a migration, which
 * comes first as the likely cause, and a limit of a stand-in, which is a fake of a server such as a database.
 */
function makeInconclusiveIfUnsimulated(result: RunResult): RunResult {
  const calls = listUnsupportedCalls(result)
  const hasFailed = result.failures.some(({ kind }) => kind !== 'internal')
  if (calls.length === 0 && !hasFailed) return result
  const skipped = result.assumptions.filter(({ feature }) => feature === 'skipped-command')
  const limits = result.assumptions.filter(({ feature }) => feature === 'stand-in-limit')
  const reasons = [...skipped, ...calls, ...limits].map(({ feature, object, detail, override }) => {
    let problem = `the Node.js program of ${object} did something that is not simulated: ${detail}`
    if (feature === 'skipped-command') problem = `\`${detail}\` was skipped in ${object}, and the program may need it`
    if (feature === 'stand-in-limit') problem = `the fake server in ${object} differs from the real server: ${detail}`
    return createDiagnostic({
      kind: 'coverage',
      property: `${feature} ${detail}`,
      object,
      seed: result.seed,
      message: `${problem}. ${override}`,
    })
  })
  if (reasons.length === 0) return result
  return makeInconclusive(result, reasons)
}

/**
 * Makes a run inconclusive for reasons that may have caused its failures, which become details of those reasons. An
 * `internal` failure is a bug of the simulator, and remains.
 */
export function makeInconclusive(result: RunResult, reasons: readonly Diagnostic[]): RunResult {
  const failures = result.failures.filter(({ kind }) => kind === 'internal')
  const doubtful = result.failures.filter((failure) => !failures.includes(failure))
  const details = doubtful.map(({ message }) => `This may have caused a failure: ${message}`)
  const inconclusive = [...reasons.map((reason) => ({ ...reason, details })), ...result.inconclusive]
  return { ...result, failures, inconclusive }
}

export const hasFailed = ({ result }: { readonly result: RunResult }): boolean => result.failures.length > 0
export const hasPassed = ({ result }: { readonly result: RunResult }): boolean =>
  result.failures.length + result.inconclusive.length === 0

/** Marks a run that has not got to what it was meant to check. See `RunResult.skipReason`. */
export const skipRun = (result: RunResult, skipReason: string): RunResult => ({
  ...result,
  skipReason,
  hasTestedFault: false,
})

/**
 * Records whether one run has met a requirement, such as "the Deployment `web` has existed".
 *
 * @param problem What to report if no run meets the requirement, or undefined if this run has met it. It is a warning if
 * it has an ID, and otherwise has the given `outcome`.
 * @param origin The seed and the time of the run.
 */
export function createRequirement(
  id: string,
  problem: RequirementProblem | undefined,
  origin: Partial<Pick<Diagnostic, 'seed' | 'atMs'>> = {},
  outcome: 'failed' | 'inconclusive' = 'inconclusive',
): Requirement {
  if (problem === undefined) return { id }
  const { mayBeUnreached, hint, ...input } = problem
  const requirement = { id, ...(mayBeUnreached && { mayBeUnreached }), ...(hint && { hint }) }
  if (isWarningInput(input))
    return { ...requirement, unmet: { outcome: 'warning', diagnostic: createWarning({ ...origin, ...input }) } }
  return { ...requirement, unmet: { outcome, diagnostic: createDiagnostic({ ...origin, ...input }) } }
}

const isWarningInput = (input: DiagnosticInput | WarningInput): input is WarningInput => input.id !== undefined

export const createDiagnostic = (input: DiagnosticInput): Diagnostic => ({
  object: null,
  atMs: 0,
  seed: 0,
  details: [],
  ...input,
})

const NOTHING_CHECKED_DIAGNOSTIC = createDiagnostic({
  kind: 'coverage',
  property: 'checks',
  message:
    'the test checks nothing, so it could never fail. Add always(), eventually(), a wait such as waitForReady(), or an assertion. ' +
    "The simulator sees vitest's expect and the scenario's own assert, but not node:assert.",
})

/** Returns the lines with which every warning ends. */
export const formatAdvice = ({ why, fix }: WarningAdvice): string[] => [why, `Fix: ${fix}`]

/** Appends `why` and `fix` to the `details`, which every report prints below the message. */
export const createWarning = ({ why, fix, isVoid, details = [], ...input }: WarningInput): Warning => ({
  ...createDiagnostic({
    kind: 'coverage',
    property: input.id,
    ...input,
    details: [...details, ...formatAdvice({ why, fix })],
  }),
  id: input.id,
  ...(isVoid && { voidProof: { why, fix, evidence: details } }),
})

/** Returns a warning without its ID, for a case in which the same problem leaves the test without a result. */
export const toInconclusiveReason = ({ id: _, ...reason }: Warning): Diagnostic => reason

const formatUnreachedTimer = ({ description, atMs }: UnreachedTimer): string =>
  `${description}, due at ${formatSimulatedTime(atMs)}`

/** Says how far a test has looked ahead, if at all, as in `checked until 2m00.000s; nothing more is scheduled`. */
export function formatLookAhead({ heldUntilMs, pending }: Pick<Coverage, 'heldUntilMs' | 'pending'>): string[] {
  if (heldUntilMs === null) return []
  const [next] = pending
  const rest = next === undefined ? 'nothing more is scheduled' : `next: ${formatUnreachedTimer(next)}`
  return [`checked until ${formatSimulatedTime(heldUntilMs)}; ${rest}`]
}

/** Returns the message of a diagnostic. That of a warning ends with the ID by which the option `warnings` selects it. */
export const formatMessage = ({ message, id }: Pick<Diagnostic, 'message' | 'id'>): string =>
  id === undefined ? message : `${message} [${id}]`

/** Describes why a verdict is not a pass, for an assertion's message. Warnings are included. */
export function formatDiagnostics(verdict: Verdict): string {
  rejectArgumentsBeyondIndex('formatDiagnostics(verdict)', arguments)
  parseOptions(openObject({ failures: listOf(v.unknown()) }), verdict, 'formatDiagnostics: verdict')
  const { failures, inconclusive, warnings } = verdict
  return Object.entries({ FAIL: failures, INCONCLUSIVE: inconclusive, WARN: warnings })
    .flatMap(([label, list]) => list.map((diagnostic) => formatDiagnostic(label, diagnostic)))
    .join('\n')
}

function formatDiagnostic(label: string, diagnostic: Diagnostic & { readonly faults?: readonly Fault[] }): string {
  const { details, explanation, programActivity = [], recentFaults = [], faults = [] } = diagnostic
  const why = explanation === undefined ? [] : formatCauses(explanation).split('\n')
  return [
    `${label}  ${formatMessage(diagnostic)}`,
    ...details,
    ...faults.map((fault) => `Fault: ${describeFault(fault)}`),
    ...why,
    ...addLabel('Earlier', diagnostic.earlierOutages ?? []),
    ...formatFaults(recentFaults, faults.map(describeFault)),
    ...programActivity,
    ...adviseOnDifferences(diagnostic),
  ].join('\n  ')
}

/** Names the options of a systematic search that allow a harmless difference from the run without faults. */
export function adviseOnDifferences({ harms = [] }: Pick<Diagnostic, 'harms'>): string[] {
  const differences = harms.flatMap(({ difference }) => difference ?? [])
  if (differences.length === 0) return []
  const concernsOnlyFields = differences.every((each) => each !== 'missing' && each !== 'unexpected')
  const ignoring = concernsOnlyFields ? "add the field's name to the option `ignoredFields`, or " : ''
  return [
    `If the difference is harmless, ${ignoring}set compareFinalState: false and check what matters with conditions.`,
  ]
}
