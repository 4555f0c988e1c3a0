/** Reports, at the end of a run, the conditions that have passed vacuously: they did not fail, but prove nothing. */

import { formatSimulatedTime } from '#actor-model/options/duration'
import { describeLastAttempt } from '#runtime/cluster-state/condition'
import { hasCallbacks } from '../coverage/callbacks.ts'
import type { Reads } from '../coverage/reads.ts'
import { NEVER_TRUE_REMARK } from '../errors.ts'
import { Condition } from '../evaluation/condition.ts'
import type { ScriptRunContext } from '../script/script-reads.ts'
import type { DiagnosticInput } from '../verdict.ts'

interface ConditionFacts {
  /** For each `always` that has had no data since some action of the script, the time of that action. */
  readonly noDataSinceMs: ReadonlyMap<Condition, number>
  /** The conditions of a model's states, which are evaluated again after each event. */
  readonly ofStates: ReadonlyMap<Reads, { readonly isPlaceholder?: boolean }>
}

/** Applies each rule below. A requirement is reported only if no run of the test meets it. */
export function reportVacuousConditions(
  run: ScriptRunContext,
  conditions: readonly Condition[],
  { noDataSinceMs, ofStates }: ConditionFacts,
): void {
  requireEachToBeTrueOnce(run, conditions)
  requireReadsOfTestedCluster(run, conditions, ofStates)
  requireListsInUsedNamespaces(run, conditions)
  // A run that has ended early has not given its conditions the chance to see more.
  if (run.hasEnded) return
  warnOfLostData(run, noDataSinceMs)
  warnOfUnseenActorStates(run, conditions)
  warnOfEmptyLists(run, conditions)
}

/**
 * Requires each `always` and `sometimes` to have been true. Otherwise `always('paused', (c) => c.get('deploy',
 * 'web')?.spec.paused)` would pass by staying undefined.
 */
function requireEachToBeTrueOnce({ diagnostics }: ScriptRunContext, conditions: readonly Condition[]): void {
  const counts = new Map<string, number>()
  for (const condition of conditions.filter(({ kind }) => kind !== 'eventually')) {
    const { kind, name, wasTrue } = condition
    const vacuousTruth = condition.findVacuousTruth()
    const outcome = kind === 'always' || vacuousTruth ? 'inconclusive' : 'failed'
    // Conditions that share a name are numbered, so that each has its own ID and one cannot satisfy another.
    const label = `${kind}: ${name}`
    counts.set(label, (counts.get(label) ?? 0) + 1)
    const problem: Omit<DiagnosticInput, 'id'> | undefined = wasTrue
      ? undefined
      : (vacuousTruth ?? describeNeverTrue(condition))
    diagnostics.require(`${label} #${counts.get(label)}`, problem, outcome)
  }
}

function describeNeverTrue(condition: Condition): DiagnosticInput {
  const details = describeLastAttempt(condition.lastAttempt)
  if (condition.kind !== 'always') return { ...condition.describe('never true'), details }
  if (condition.lacksData)
    return {
      ...condition.describe('it never had data, such as requests in requests.last(…), so nothing was checked'),
      details,
    }
  return condition.describe(NEVER_TRUE_REMARK)
}

/** Without this rule, a condition would pass by reading another cluster, a deleted object, or an outdated copy. */
function requireReadsOfTestedCluster(
  run: ScriptRunContext,
  conditions: readonly Condition[],
  ofStates: ConditionFacts['ofStates'],
): void {
  const { diagnostics, names } = run
  for (const [index, reads] of [...conditions, ...names.waits].entries()) {
    const inconclusiveReason = reads.findInconclusiveReason()
    if (inconclusiveReason !== undefined) {
      diagnostics.report('inconclusive', inconclusiveReason)
      continue
    }
    const warning = reads.findConstantResult()
    const state = ofStates.get(reads)
    // A `sometimes` may ask what the script has seen earlier, which differs between the runs of a search.
    const conditionCount = state !== undefined || reads.kind === 'sometimes' ? 0 : index + 1
    const isVoid = (): boolean => !state?.isPlaceholder && !mayResultChange(run, reads, conditionCount)
    const problem = warning && { ...warning, isVoid: isVoid() }
    diagnostics.require(`reads of ${reads.kind}: ${reads.name}`, problem)
  }
}

/**
 * Whether a condition that reads nothing from the cluster could still have had another result.
 *
 * @param conditionCount How many conditions the script must have declared before a read that can affect this one.
 */
function mayResultChange({ names, conditions }: ScriptRunContext, reads: Reads, conditionCount: number): boolean {
  if (reads instanceof Condition && reads.readsClock) return true
  // The script stands still while it waits for a condition.
  const mayScriptAffect = reads.kind === 'always' || conditionCount === 0
  if (mayScriptAffect && conditions.checks.mayHaveStoredRead(conditionCount)) return true
  return names.clusters.some(hasCallbacks)
}

/** Without this rule, `c.get('pods').every(…)` would pass on the empty list of `default`, with the pods in `shop`. */
function requireListsInUsedNamespaces(run: ScriptRunContext, conditions: readonly Condition[]): void {
  const checks = [...conditions, ...run.names.waits]
  const readers = [...checks, ...(run.scriptReads ? [run.scriptReads.lists] : [])]
  const foundResources = new Set(readers.flatMap((reader) => [...reader.foundResources]))
  for (const condition of checks.filter(({ hasListed }) => hasListed)) {
    const problem = condition.findWrongNamespace(run.names, foundResources)
    run.diagnostics.require(`lists of ${condition.kind}: ${condition.name}`, problem)
  }
}

/** Otherwise an `always` about recent requests would seem to cover a fault that came after the traffic had stopped. */
function warnOfLostData(run: ScriptRunContext, noDataSinceMs: ReadonlyMap<Condition, number>): void {
  for (const [condition, atMs] of noDataSinceMs) {
    // A condition that has never had data is inconclusive.
    if (!condition.wasTrue) continue
    run.warn(
      condition.createWarning('no-data', {
        finding: `had no requests to look at from the command or fault at ${formatSimulatedTime(atMs)} on`,
        why: 'The condition is skipped while requests.last(…) is empty, so it checked nothing after that time.',
        fix: 'keep the traffic running, or end the condition earlier by calling stop() on the result of always().',
        isVoid: true,
      }),
    )
  }
}

/** Otherwise "never in the state `failed`" would pass for an actor that has left that state at once. */
function warnOfUnseenActorStates(run: ScriptRunContext, conditions: readonly Condition[]): void {
  const warnings = conditions
    .filter(({ kind }) => kind === 'always')
    .flatMap((condition) => condition.findUnseenState() ?? [])
  for (const warning of warnings) run.warn(warning)
}

/** Otherwise "all pods of api are ready" would pass while a quota refuses every pod. */
function warnOfEmptyLists(run: ScriptRunContext, conditions: readonly Condition[]): void {
  const waits = [...conditions, ...run.names.waits]
  for (const warning of waits.flatMap((reads) => reads.findEmptyEvery() ?? [])) run.warn(warning)
}
