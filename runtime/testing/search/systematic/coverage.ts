/**
 * Sums up what a systematic search has covered, and reports what it could not test.
 *
 * The search first runs a test without faults. That *reference run* lists the faults that are possible (`nextFaults`),
 * and each of them gets a run of its own. Unless the option `depth` is 1, those runs list second faults in turn. The
 * depth of a run is its number of faults, so the `total` at one depth comes from the runs of the depth before.
 *
 * For example, the reference run lists 40 faults. If `budget: 30` leaves ten of them untried and the others fire,
 * `singles` is `{ run: 30, total: 40 }`, with a warning. If no fault was injected at all, the verdict is inconclusive.
 *
 * Start with `summarizeSearch`. `formatFaultCoverage` prints its `coverage`.
 */

import { groupBy } from '#actor-model/base/collections'
import { rejectArgumentsBeyondIndex } from '#actor-model/options/arguments'
import { parseOptions } from '#actor-model/options/parse'
import { openObject } from '#actor-model/options/schema'
import { findSimilarRole } from '#runtime/cluster-state/names/component-name'
import type { Fault } from '#runtime/faults/kinds'
import {
  type Coverage,
  createDiagnostic,
  createWarning,
  type Diagnostic,
  hasFailed,
  hasPassed,
  selectFiredFaults,
  toInconclusiveReason,
  type Verdict,
  type Warning,
} from '../../engine/verdict.ts'
import { UNTRIED_FAULTS } from '../budget.ts'
import { type EarlierFaults, formatRunCount, type SearchJobResult, type SearchStrategy } from '../search.ts'
import { type AcceptedFinding, type AcceptedFindingUse, describeAcceptedFinding } from './accepted.ts'
import { getSystematicKind } from './fault-points.ts'
import { UNJUDGED_RUN } from './observed-run.ts'
import { formatReachedState, type ReachedState } from './reached-states.ts'
import type { LearnedVariation } from './variation.ts'
import type { SystematicFaultKind } from './writes.ts'

/** How many faults were tested (`run`), out of all that could be injected (`total`). */
export interface FaultCount {
  readonly run: number
  readonly total: number
}

/** The coverage of a systematic search. The counts are summed over all seeds. */
export interface FaultCoverage extends Coverage {
  /** The seeds that were searched. Each seed fixes one order of messages; other orders were not tested. */
  readonly seeds: readonly number[]
  /** The number of API writes and external calls without faults, by controller. */
  readonly writes: Readonly<Record<string, number>>
  /** The counts for runs with a single fault. */
  readonly singles: FaultCount
  readonly singlesByKind: Readonly<Partial<Record<SystematicFaultKind, FaultCount>>>
  /**
   * The counts for runs with two faults. The first fault of a pair is always one that the test survives on its own.
   * This is undefined if the option `depth` is 1.
   */
  readonly pairs: FaultCount | undefined
  /** Whether every single fault and pair counted above was run. */
  readonly exhausted: boolean
  /** The kinds of object whose final state was compared, except in runs that made a spawned machine give up on a call. */
  readonly comparedKinds: readonly string[]
  /**
   * The object names and fields that differ between runs even without faults. Their values were not compared. This list
   * also counts the writes that occur in only some runs, at which no fault was injected.
   */
  readonly varying?: readonly string[]
  /**
   * The last state that each custom resource reached in the run without faults, before any deletion. It is set only
   * when you test an external operator.
   */
  readonly reached?: readonly ReachedState[]
  /** The entries of the `accepted` option, in order, with their match counts. Absent without that option. */
  readonly accepted?: readonly AcceptedFindingUse[]
  /** What was requested but could not be done, with the reason. */
  readonly skipped: readonly string[]
}

/** The data from one run that the search needs to plan further runs and to report coverage. */
export interface WriteFindings {
  /** The faults that can be added to this run, including faults at the writes made while recovering. */
  readonly nextFaults: readonly Fault[]
  /** The simulated time at which the run's first fault started. */
  readonly firstFaultAtMs: number
  /** The indexes of the `accepted` entries that matched in this run. */
  readonly accepted?: readonly number[]
  /** Only for the reference run: see `SearchHints`. */
  readonly earlierFaults?: EarlierFaults | undefined
  /** Set if the budget ran out during the runs without faults. */
  readonly isCutShort?: boolean
  /** Set only for the reference run, which has no faults. */
  readonly referenceRun?: {
    /** The names of the controllers under test. */
    readonly chosen: readonly string[]
    /** The names in the option `controllers` that have selected a writer. */
    readonly matchedNames?: readonly string[]
    /** The addresses of the spawned actors that have written, except for stand-ins. */
    readonly actors?: readonly string[]
    /** For each write by a controller under test, the name of that controller. */
    readonly writes: readonly string[]
    /** Every controller that writes. */
    readonly writers: readonly string[]
    readonly writtenKinds: readonly string[]
    readonly hasFinalState: boolean
    /** The resources that are created periodically, and are therefore not checked for extra objects. */
    readonly periodic: readonly string[]
    /** Whether the script fails when it starts later, which prevents learning which values vary between runs. */
    readonly isUnrepeatable: boolean
    readonly varying?: readonly string[]
    readonly uncompared: readonly string[]
    /** The faults that cannot be injected, with the reason. */
    readonly skipped: readonly string[]
    readonly reached?: readonly ReachedState[]
    readonly learned?: LearnedVariation
    /** The flaky failures of an external operator: they occurred in only one of its runs without faults. */
    readonly unrepeated?: readonly Diagnostic[]
  }
}
export type WriteResult = SearchJobResult<WriteFindings>

/** The options of the search that its summary depends on. */
interface SearchRequest {
  readonly faults: readonly SystematicFaultKind[]
  readonly controllers?: readonly string[] | undefined
  readonly depth: number
  readonly budget?: number | undefined
  readonly seeds?: number | undefined
  readonly accepted?: readonly AcceptedFinding[] | undefined
  readonly compareFinalState: boolean
}

/** Returns the coverage of a search, with the warnings and inconclusive reasons that concern the search as a whole. */
export function summarizeSearch(
  results: readonly WriteResult[],
  request: SearchRequest,
): ReturnType<SearchStrategy<FaultCoverage>['summarize']> {
  const withFaults = (count: number) => results.filter((result) => countFaults(result) === count)
  const countFaultsAtDepth = (depth: number, kind?: string): FaultCount => {
    const matches = (fault: Fault | undefined): boolean =>
      kind === undefined || (fault !== undefined && getSystematicKind(fault) === kind)
    // A run has tested its faults only if all have fired, and its final state could be judged.
    const fired = withFaults(depth).filter(
      (each) =>
        selectFiredFaults(each.result).length === depth && !isFinalStateUncompared(each) && !each.result.skipReason,
    )
    return {
      run: fired.filter(({ result }) => matches(result.faults.at(-1))).length,
      total: withFaults(depth - 1).flatMap(({ found }) => found?.nextFaults.filter(matches) ?? []).length,
    }
  }
  const singles = countFaultsAtDepth(1)
  const pairs = countFaultsAtDepth(2)
  // A skipped run tests nothing, but a larger budget would not change that.
  const hasTriedAll = (depth: number, { run, total }: FaultCount): boolean =>
    run + withFaults(depth).filter(({ result }) => result.skipReason !== undefined).length >= total
  const referenceRuns = results.flatMap(({ found }) => found?.referenceRun ?? [])
  const writes = new Map(referenceRuns.flatMap(({ chosen }) => chosen.map((name) => [name, 0])))
  for (const name of referenceRuns.flatMap((referenceRun) => referenceRun.writes))
    writes.set(name, (writes.get(name) ?? 0) + 1)
  const hasReference = withFaults(0).some(hasPassed)
  const isCompared = request.compareFinalState && referenceRuns.every(({ hasFinalState }) => hasFinalState)
  const hasWrites = referenceRuns.some((referenceRun) => referenceRun.writes.length > 0)
  const inapplicableKinds = request.faults
    .filter((kind) => countFaultsAtDepth(1, kind).total === 0)
    .map((kind) => `${kind} ${hasWrites ? FAULT_PREREQUISITES[kind] : 'needs a write'}`)
  const periodic = new Set(isCompared ? referenceRuns.flatMap((referenceRun) => referenceRun.periodic) : [])
  const skipped = [
    ...inapplicableKinds,
    ...new Set(referenceRuns.flatMap((referenceRun) => referenceRun.skipped)),
    ...describeUncoveredRuns(results),
    ...[...periodic].map((resource) => `the search for extra ${resource}, which are also created on a timer`),
    ...(referenceRuns.some(({ isUnrepeatable }) => isUnrepeatable) ? [UNREPEATABLE_SCRIPT_NOTE] : []),
  ]
  if (pairs.run < pairs.total && withFaults(1).some(hasFailed))
    skipped.push('pairs of faults, because a single fault has caused a failure')
  const reached = referenceRuns[0]?.reached
  const coverage = {
    seeds: withFaults(0)
      .map(({ job }) => job.seed)
      .sort((a, b) => a - b),
    writes: Object.fromEntries(writes),
    singles,
    singlesByKind: Object.fromEntries(request.faults.map((kind) => [kind, countFaultsAtDepth(1, kind)])),
    pairs: request.depth === 1 ? undefined : pairs,
    exhausted: singles.total > 0 && hasTriedAll(1, singles) && hasTriedAll(2, pairs),
    comparedKinds: isCompared ? [...new Set(referenceRuns.flatMap(({ writtenKinds }) => writtenKinds))] : [],
    ...(referenceRuns.some(({ varying }) => varying !== undefined) && {
      varying: [...new Set(referenceRuns.flatMap(({ varying = [] }) => varying))],
    }),
    ...(reached && { reached }),
    ...(request.accepted && { accepted: countAcceptedRuns(request.accepted, results) }),
    skipped: hasReference ? skipped : [`all faults, because ${explainMissingReference(withFaults(0))}`],
  }
  if (!hasReference) return { coverage }
  const writers = [...new Set(referenceRuns.flatMap((referenceRun) => referenceRun.writers))].sort()
  // A controller that the user has named must write. One that was chosen by default may be idle, if others are not.
  const mustWrite = request.controllers ?? (singles.total === 0 ? [...writes.keys()] : [])
  const matchedNames = referenceRuns.flatMap((referenceRun) => referenceRun.matchedNames ?? [])
  const idle = mustWrite
    .filter((name) => !writers.includes(name) && !matchedNames.includes(name))
    .map((name) => createIdleControllerDiagnostic(name, writers, request))
  const reason =
    writers.length === 0 ? 'no controller sends an API write. Apply or change an object.' : skipped.join('; ')
  const isUntested = singles.run === 0 && idle.length === 0
  const problem = results.some(isFinalStateUncompared)
    ? 'no run with a fault could be compared with the run without faults'
    : 'no fault was injected'
  const isOutOfTime = singles.total > 0 && withFaults(1).length === 0
  const untested = isOutOfTime ? BUDGET_SPENT : createCoverageDiagnostic('systematic faults', `${problem}: ${reason}`)
  const gaps = isUntested ? [untested] : idle
  const uncompared = isCompared && !results.some(hasFailed) ? referenceRuns.flatMap((each) => each.uncompared) : []
  const untried = reportUntriedFaults(results, request)
  return {
    coverage,
    inconclusive: [...gaps, ...untried.inconclusive, ...referenceRuns.flatMap(({ unrepeated = [] }) => unrepeated)],
    warnings: [
      ...(request.compareFinalState && !isCompared ? [NO_FINAL_STATE_WARNING] : []),
      ...untried.warnings,
      ...(uncompared.length > 0 ? [warnOfVaryingFields(uncompared)] : []),
    ],
  }
}

/** The number of faults that a run was given. Fewer may have fired. */
export const countFaults = ({ job }: WriteResult): number => job.faults?.length ?? 0

const isFinalStateUncompared = (each: WriteResult): boolean =>
  !hasFailed(each) && each.result.warnings.some(({ property }) => property === UNJUDGED_RUN)

/** Says why the runs without faults have given no reference, which they can fail to do even if each has passed. */
function explainMissingReference(results: readonly WriteResult[]): string {
  if (results.some(hasFailed)) return 'the test fails without faults'
  // The budget is one reason of a run that it has cut short.
  const hasOtherReason = results.some(({ result, found }) => result.inconclusive.length > (found?.isCutShort ? 1 : 0))
  if (!hasOtherReason) return 'the budget ran out during the runs without faults'
  return 'the test is inconclusive without faults'
}

const countAcceptedRuns = (entries: readonly AcceptedFinding[], results: readonly WriteResult[]) =>
  entries.map((entry, i) => ({ ...entry, runs: results.filter(({ found }) => found?.accepted?.includes(i)).length }))

function describeUncoveredRuns(results: readonly WriteResult[]): readonly string[] {
  const fired = results.filter((each) => selectFiredFaults(each.result).length >= countFaults(each))
  const skipReasons = fired.flatMap(({ result }) => result.skipReason ?? [])
  const bySkipReason = groupBy(skipReasons.sort(), (reason) => reason)
  const counts = {
    'in which a fault did not fire': results.length - fired.length,
    ...Object.fromEntries(bySkipReason.map((group) => [`in which ${group[0]}`, group.length])),
    'that could not be judged': fired.filter(isFinalStateUncompared).length,
  }
  const accepted = results.filter((each) => countFaults(each) > 0 && each.found?.accepted?.length).length
  return [
    ...Object.entries(counts).flatMap(([text, count]) => (count > 0 ? `${formatRunCount(count)} ${text}` : [])),
    ...(accepted > 0
      ? [`any checks and faults that would follow an accepted finding, in ${formatRunCount(accepted)}`]
      : []),
  ]
}

/**
 * Reports the faults that the run limit (`budget`) left untried. Untried single faults make the verdict inconclusive,
 * unless the user set the limit or a run failed. Untried pairs and seeds cause only a warning.
 */
function reportUntriedFaults(
  results: readonly WriteResult[],
  request: SearchRequest,
): Pick<Verdict, 'inconclusive' | 'warnings'> {
  const withFaults = (count: number) => results.filter((each) => countFaults(each) === count)
  const listPlanned = (depth: number) => withFaults(depth - 1).flatMap(({ found }) => found?.nextFaults ?? [])
  const describeUntried = (depth: number, total: number, noun: string, fields: Partial<Warning> = {}): Warning[] => {
    const tried = withFaults(depth).length
    if (tried >= total) return []
    return [
      createWarning({
        id: 'untried-faults',
        property: UNTRIED_FAULTS,
        message: `Only ${tried} of ${total} ${noun} were tested.`,
        why: `Each needs a run of its own, and the test ended before the other ${total - tried}. The \`budget\` option limits the runs.`,
        fix: 'to test them all, raise `budget` (--budget).',
        ...fields,
      }),
    ]
  }
  const triedSingles = withFaults(1).flatMap(({ job }) => job.faults ?? [])
  const untriedKinds = request.faults.flatMap((kind) => {
    const count = (faults: readonly Fault[]) => faults.filter((fault) => getSystematicKind(fault) === kind).length
    const untried = count(listPlanned(1)) - count(triedSingles)
    return untried > 0 ? `${kind} ${untried}` : []
  })
  const details = [`Not tried: ${untriedKinds.join(', ')}`]
  const singles = describeUntried(1, listPlanned(1).length, 'single faults', { details })
  if (results.some(hasFailed)) return { inconclusive: [], warnings: singles }
  if (singles.length > 0 && request.budget === undefined)
    return { inconclusive: singles.map(toInconclusiveReason), warnings: [] }
  const faults = singles.length > 0 ? singles : describeUntried(2, listPlanned(2).length, 'pairs of faults')
  const seeds = describeUntried(0, request.seeds ?? 1, 'seeds', { property: 'untried seeds' })
  return { inconclusive: [], warnings: [...faults, ...seeds] }
}

const UNREPEATABLE_SCRIPT_NOTE =
  'learning which values vary between runs without faults, because the test does not pass when it starts later. Final states had to match a single run.'

const FAULT_PREREQUISITES: Readonly<Record<SystematicFaultKind, string>> = {
  crash: 'needs a write',
  'lose-response': 'needs a write',
  'delay-response': 'needs a call of a program',
  conflict: 'needs a write that carries a resourceVersion',
  'stale-cache': 'needs an informer that receives a change after a write',
  'missed-event': 'needs an informer that receives a change after a write',
  'stale-restart': 'needs a second API server to restart against (controlPlanes: 3)',
  'fail-request': 'needs a request',
  downtime: 'needs a controller or an operator, and a write by the test function that needs none of its webhooks',
  'hold-request': 'needs a write that is soon followed by a write from another client',
  'concurrent-write': 'needs a write between two commands of the test function',
  'delay-request': 'needs a write of a spawned actor',
  disconnect: 'needs a request of a spawned actor',
}

const createCoverageDiagnostic = (property: string, message: string): Diagnostic =>
  createDiagnostic({ kind: 'coverage', property, message })

export const BUDGET_SPENT = createCoverageDiagnostic(
  'systematic faults',
  'no fault was injected, because the budget ran out first. Set a higher one (--budget).',
)

const warnOfVaryingFields = (fields: readonly string[]): Warning =>
  createWarning({
    id: 'uncompared-state',
    property: 'varying fields',
    message: 'The following fields vary even without faults, so they were not compared.',
    details: [...new Set(fields)],
    why: 'The search compares the final objects of each run with those of a run without faults. A wrong value in these fields would go unnoticed.',
    fix: 'check the fields that matter with a condition, and list them in `ignoredFields` (--ignore-fields).',
  })

const NO_FINAL_STATE_WARNING = createWarning({
  id: 'uncompared-state',
  property: 'final state',
  message: 'Final states were not compared, because objects keep changing even without faults.',
  why: 'The search normally compares the final objects of each run with those of a run without faults. Now only your own checks can find damage.',
  fix: 'list the changing fields in `ignoredFields` (--ignore-fields).',
})

function createIdleControllerDiagnostic(
  name: string,
  writers: readonly string[],
  { controllers }: SearchRequest,
): Diagnostic {
  const similar = controllers === undefined ? undefined : findSimilarRole(name, writers)
  const suggestion = similar === undefined ? '' : `Did you mean ${similar}? `
  const hint =
    writers.length === 0
      ? 'No other controller writes either.'
      : `${suggestion}Controllers that write: ${writers.join(', ')}`
  const message = `no controller "${name}" sends an API write, so it was not tested. ${hint}`
  return createDiagnostic({ kind: 'name', property: `controller ${name}`, message })
}

/** Returns a line for each accepted finding that has occurred. */
const formatAcceptedFindings = ({ accepted = [] }: Partial<FaultCoverage>): string[] =>
  accepted
    .filter(({ runs }) => runs > 0)
    .map(
      (entry) => `Accepted:      ${describeAcceptedFinding(entry)} in ${formatRunCount(entry.runs)}: ${entry.reason}`,
    )

/**
 * Formats the `coverage` of a verdict from `exploreFaults` as several lines of text, which say what the search did and
 * did not cover.
 */
export function formatFaultCoverage(coverage: FaultCoverage): string {
  rejectArgumentsBeyondIndex('formatFaultCoverage(coverage)', arguments)
  parseOptions(openObject({ writes: openObject() }), coverage, 'formatFaultCoverage: coverage')
  const { seeds, writes, singles, singlesByKind, pairs, comparedKinds, varying = [], skipped } = coverage
  const formatCount = ({ run, total }: FaultCount): string => `${run} of ${total}`
  const writers = Object.entries(writes).map(([controller, count]) => `${controller} ${count}`)
  const kinds = Object.entries(singlesByKind).map(([kind, { run }]) => `${kind} ${run}`)
  return [
    ...(coverage.reached ?? []).map((state) => `Reached:       ${formatReachedState(state)}`),
    `API writes:    ${writers.join(', ') || 'none'}`,
    `Single faults: ${formatCount(singles)} (${kinds.join(', ')})`,
    `Pairs:         ${pairs === undefined ? 'not searched' : formatCount(pairs)}`,
    `Final state:   ${comparedKinds.join(', ') || 'not compared'}`,
    ...(varying.length > 0 ? [`Varying:       ${varying.join(', ')}`] : []),
    `Seeds:         ${seeds.length} (seed ${seeds.join(', ')}); other message orders were not searched`,
    ...formatAcceptedFindings(coverage),
    ...skipped.map((reason) => `Skipped:       ${reason}`),
  ].join('\n')
}
