/** The JSON-serializable results of runs, and `judge`, which combines them into the verdict of a test. */
import type { SimulatorAssumption } from '#api/assumptions/assumption'
import { mergeSimulatorAssumptions } from '#cluster-core/queries/assumptions'
import type { ConditionReads } from '#cluster-core/queries/read-log'
import { describeFault, type Fault } from '#faults/kinds'
import type { Explanation } from '#inspection/changes/types'
import { formatExplanation } from '#inspection/explanations/format'
import {
  type Coverage as BaseCoverage,
  type DiagnosticFields,
  type DiagnosticKind,
  decideStatus,
  type VerdictFields,
  type VerdictStatus,
} from '#runtime/verdict'

export type { DiagnosticKind, VerdictStatus }

/** A timer, other than a routine heartbeat, that was still pending when a run ended. */
export interface UnreachedTimer {
  /** The object that the timer belongs to, as `Kind/namespace/name`, or null if there is none. */
  readonly object: string | null
  /** What would have happened, such as `the next scheduled run`. */
  readonly description: string
  /** When the timer would have fired, in virtual milliseconds since power-on. */
  readonly atMs: number
}

/** What a test has and has not checked. Each kind of test adds its own fields. */
export interface Coverage extends BaseCoverage {
  /** Up to 100 timers that were still pending when the runs ended. */
  readonly pending: readonly UnreachedTimer[]
}

/** One problem that a fault has caused. The fields other than `message` identify the problem across runs. */
export interface Harm extends Pick<DiagnosticFields, 'property' | 'object' | 'message'> {
  /** How the object differs from its expected final state: `missing`, `unexpected`, or the path of a field. */
  readonly difference?: string
}

/** A failure, a reason for an inconclusive verdict, or a warning. */
export interface Diagnostic extends DiagnosticFields {
  /** For a failed condition, the objects that it read and the write that changed them. */
  readonly reads?: ConditionReads
  /** In a systematic search, all problems that the fault has caused, with the likely root cause first. */
  readonly harms?: readonly Harm[]
  /** How the object reached its state. Set only for the first failure of a test, if that concerns an object. */
  readonly explanation?: Explanation | undefined
}

/** Something that must happen in at least one run of a test, such as a `sometimes` condition becoming true. */
export interface Requirement {
  /** Identifies the requirement across runs. */
  readonly id: string
  /** What to report if no run meets the requirement. Absent if this run has met it. */
  readonly unmet?: { readonly outcome: 'failed' | 'inconclusive' | 'warning'; readonly diagnostic: Diagnostic }
}

/** The result of one run of a test. */
export interface RunResult {
  readonly seed: number
  readonly failures: readonly Diagnostic[]
  /** The reasons why this run cannot be judged, whatever the other runs show. */
  readonly inconclusive: readonly Diagnostic[]
  readonly warnings: readonly Diagnostic[]
  readonly requirements: readonly Requirement[]
  /** The number of `always`, `eventually` and `sometimes` conditions. */
  readonly conditions: number
  /** The other sorts of check, such as `waits` and `assertions`. */
  readonly checks: readonly string[]
  /** The generated faults that fired. Together with the seed, they reproduce the run. */
  readonly faults: readonly Fault[]
  /** Whether a generated fault fired during an `always`, or between the first command and an `eventually`. */
  readonly hasTestedFault: boolean
  readonly pending: readonly UnreachedTimer[]
  readonly assumptions: readonly SimulatorAssumption[]
}

/** The outcome of a scenario, model, fault search, manifest check or replay. See docs/reference/verdicts.md. */
export interface Verdict<C extends Coverage = Coverage> extends VerdictFields<C, Diagnostic, SimulatorAssumption> {}

export type DiagnosticInput = Pick<Diagnostic, 'kind' | 'property' | 'message'> & Partial<Diagnostic>

export const createDiagnostic = (input: DiagnosticInput): Diagnostic => ({
  object: null,
  atMs: 0,
  seed: 0,
  details: [],
  ...input,
})

/** Creates the result of a run that had no simulated cluster. */
export const createRunResult = (fields: Partial<RunResult>): RunResult => ({
  seed: 0,
  failures: [],
  inconclusive: [],
  warnings: [],
  requirements: [],
  conditions: 0,
  checks: [],
  faults: [],
  hasTestedFault: false,
  pending: [],
  assumptions: [],
  ...fields,
})

/** Returns a key that is equal for diagnostics about the same property and object. */
export const getDiagnosticKey = ({ kind, property, object }: Diagnostic): string =>
  JSON.stringify([kind, property, object])

/** The diagnostics that concern a whole test rather than one of its runs. */
export type TestDiagnostics = Partial<Pick<Verdict, 'failures' | 'inconclusive' | 'warnings'>>

/**
 * Judges the runs of one test. A test without runs, or whose runs checked nothing, is inconclusive.
 *
 * @param options.isSample Set if only some of the test's runs are given. A `sometimes` condition that was never true is
 * then only a warning.
 */
export function judge(
  results: readonly RunResult[],
  { isSample = false, ...test }: TestDiagnostics & { readonly isSample?: boolean } = {},
): Verdict {
  const collect = (list: keyof TestDiagnostics): Diagnostic[] => [
    ...results.flatMap((result) => result[list]),
    ...(test[list] ?? []),
  ]
  const coverage = measureCoverage(results)
  const lists = { failed: collect('failures'), inconclusive: collect('inconclusive'), warning: collect('warnings') }
  const endedEarly = lists.failed.length + lists.inconclusive.length > 0
  for (const { outcome, diagnostic } of listUnmetRequirements(results)) {
    // A run that ended early cannot meet all requirements. Misspelled names are still reported, as a possible cause.
    if (endedEarly && diagnostic.kind !== 'name') continue
    lists[isSample && outcome === 'failed' ? 'warning' : outcome].push(diagnostic)
  }
  const unreached = lists.warning.filter(({ kind }) => kind === 'sometimes').length
  if (!endedEarly && coverage.conditions + coverage.checks.length === unreached)
    lists.inconclusive.push(NOTHING_CHECKED_DIAGNOSTIC)
  return {
    ...decideStatus(lists.failed, lists.inconclusive),
    failures: lists.failed,
    inconclusive: removeDuplicates(lists.inconclusive),
    warnings: removeDuplicates(lists.warning),
    coverage,
    assumptions: mergeSimulatorAssumptions(results.flatMap(({ assumptions }) => assumptions)),
  }
}

const NOTHING_CHECKED_DIAGNOSTIC = createDiagnostic({
  kind: 'coverage',
  property: 'checks',
  message:
    'the test checks nothing. Add always, eventually, a wait or an assertion. ' +
    "The scenario's assert and vitest's expect are counted; node:assert is not.",
})

const measureCoverage = (results: readonly RunResult[]): Coverage => ({
  runs: results.length,
  conditions: results.reduce((most, { conditions }) => Math.max(most, conditions), 0),
  checks: [...new Set(results.flatMap(({ checks }) => checks))],
  faults: results.reduce((sum, { faults }) => sum + faults.length, 0),
  pending: mergePendingTimers(results.flatMap(({ pending }) => pending)),
})

const MAX_PENDING_TIMERS = 100

function mergePendingTimers(timers: readonly UnreachedTimer[]): UnreachedTimer[] {
  const byKey = new Map(timers.toReversed().map((timer) => [`${timer.object} ${timer.description}`, timer]))
  return [...byKey.values()].sort((a, b) => a.atMs - b.atMs).slice(0, MAX_PENDING_TIMERS)
}

function listUnmetRequirements(results: readonly RunResult[]): NonNullable<Requirement['unmet']>[] {
  const byId = new Map<string, Requirement['unmet']>()
  for (const { id, unmet } of results.flatMap(({ requirements }) => requirements))
    if (unmet === undefined || !byId.has(id)) byId.set(id, unmet)
  return [...byId.values()].filter((unmet) => unmet !== undefined)
}

function removeDuplicates(diagnostics: readonly Diagnostic[]): Diagnostic[] {
  const byKey = new Map<string, Diagnostic>()
  for (const each of diagnostics) if (!byKey.has(getDiagnosticKey(each))) byKey.set(getDiagnosticKey(each), each)
  return [...byKey.values()]
}

/** Describes why a verdict is not a pass, for an assertion's message. Warnings are included. */
export const formatDiagnostics = ({ failures, inconclusive, warnings }: Verdict): string =>
  Object.entries({ FAIL: failures, INCONCLUSIVE: inconclusive, WARN: warnings })
    .flatMap(([label, list]) => list.map((diagnostic) => formatDiagnostic(label, diagnostic)))
    .join('\n')

/** Formats a diagnostic with its details, its explanation and any faults that are needed to reproduce it. */
function formatDiagnostic(label: string, diagnostic: Diagnostic & { readonly faults?: readonly Fault[] }): string {
  const { message, details, explanation, faults = [] } = diagnostic
  const why = explanation === undefined ? [] : formatExplanation(explanation).split('\n')
  return [`${label}  ${message}`, ...details, ...faults.map((fault) => `Fault: ${describeFault(fault)}`), ...why].join(
    '\n  ',
  )
}
