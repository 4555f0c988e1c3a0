/** Lists what makes the cases of `checkTest` fail: one problem for each cause, with the errors first. */

import { groupBy } from '#actor-model/base/collections'
import type { ExperimentName } from '#runtime/cluster/config/check-settings'
import { hasFailedToStart, isAcceptable } from '#runtime/manifest-check/baseline/compare'
import { getCauseKey, type Occurrence, type RunOutcome } from '#runtime/manifest-check/change/compare-with-base'
import { formatExperimentJob, listOccurrences, matchesSuppression } from '#runtime/manifest-check/report'
import { longerOutage } from '#runtime/manifest-check/rules/longer-outage'
import type { Violation } from '#runtime/manifest-check/types'
import { addWarnings, type Diagnostic, formatMessage } from '#runtime/testing/engine/verdict'
import { hasReason } from '../format.ts'
import type { RefusedRun, SuiteRun } from './run.ts'

/** In the order of the report. An update of the baseline accepts the last three. */
const LABELS = ['FAIL', 'ERROR', 'OUTAGE', 'WARNING', 'UNTESTED'] as const

export interface Subject
  extends Pick<
    Violation,
    'object' | 'file' | 'line' | 'detail' | 'harm' | 'message' | 'evidence' | 'patches' | 'addition'
  > {
  readonly property?: Violation['property']
  readonly experiments: readonly ExperimentName[]
}

export interface Problem {
  readonly label: (typeof LABELS)[number]
  readonly cause?: string
  readonly subjects: readonly Subject[]
  readonly fix?: string
}

export const mayBeAccepted = ({ label }: Problem): boolean => label !== 'FAIL' && label !== 'ERROR'

function getLabel(occurrence: Occurrence): Problem['label'] {
  if (occurrence.violation.cause === longerOutage.id) return 'OUTAGE'
  return isAcceptable(occurrence) ? 'WARNING' : 'ERROR'
}

export const byLabel = (a: Pick<Problem, 'label'>, b: Pick<Problem, 'label'>): number =>
  LABELS.indexOf(a.label) - LABELS.indexOf(b.label)

interface JudgedRuns extends Pick<SuiteRun, 'settings' | 'comparison'> {
  readonly results: readonly RunOutcome[]
}

/** Lists the new violations, and the errors that are suppressed without a reason. */
export function listFailingOccurrences({ results, settings, comparison }: JudgedRuns): Occurrence[] {
  const { active, suppressed } = listOccurrences(results, settings)
  const explained = settings.suppress.filter(hasReason)
  const isExplained = (occurrence: Occurrence): boolean =>
    explained.some((entry) => matchesSuppression(entry, occurrence))
  const unexplained = suppressed
    .filter((each) => getLabel(each) === 'ERROR' && !isExplained(each))
    .map(({ run, violation }) => {
      const fix = `${violation.fix} To live with this error, write your reason in its entry of check.suppress.`
      return { run, violation: { ...violation, fix } }
    })
  return [...active.filter((each) => !comparison?.isAccepted(each)), ...unexplained]
}

export function listFindings(occurrences: readonly Occurrence[]): Problem[] {
  // A workload that only waits for another has a warning, which is labelled as an error too. Its cause comes first.
  const rank = ({ violation }: Occurrence): number => Number(violation.severity !== 'error')
  const labelled = occurrences
    .map((each) => ({ ...each, label: getLabel(each) }))
    .sort((a, b) => byLabel(a, b) || rank(a) - rank(b))
  const findings = groupBy(labelled, ({ violation }) => getCauseKey(violation)).map((group) => {
    const [{ label, violation }] = group
    return { label, ...violation, experiments: [...new Set(group.map(({ run }) => run.job.experiment))] }
  })
  // Each longer outage has figures of its own, so only those of one workload are joined.
  const getKey = ({ label, cause, fix, object }: (typeof findings)[number]) =>
    [label, cause, label === 'OUTAGE' ? object : fix].join('\n')
  return groupBy(findings, getKey).map((subjects) => {
    const [{ label, cause, fix }] = subjects
    return { label, cause, fix, subjects }
  })
}

const allowsUntested = ({ origin }: SuiteRun): boolean => origin.config.values.check?.allowUntested === true

function listUntested(run: SuiteRun): Problem[] {
  // The failure "no workload was tested" lists the objects itself, and no update can accept them.
  const hasTestedNothing = listGaps(run).some(({ property }) => property === 'workloads')
  const untested = allowsUntested(run) || hasTestedNothing ? [] : (run.comparison?.newUntested ?? [])
  return groupBy(untested, ({ reason }) => reason).map((group) => {
    const subjects = groupBy(group, ({ object }) => object).map((entries) => ({
      object: entries[0].object,
      message: entries[0].reason,
      evidence: [],
      experiments: [...new Set(entries.map(({ experiment }) => experiment))],
    }))
    return { label: 'UNTESTED', subjects }
  })
}

function toFailure(diagnostic: Diagnostic, object: string, experiments: readonly ExperimentName[]): Problem {
  const message = formatMessage(diagnostic)
  return { label: 'FAIL', subjects: [{ object, message, evidence: diagnostic.details, experiments }] }
}

/** Lists the runs that broke off, such as by the crash of a controller. */
export function listBrokenRuns({ results }: Pick<JudgedRuns, 'results'>): Problem[] {
  const endings = results.flatMap(({ job, result }) =>
    [...result.failures, ...result.inconclusive].map((diagnostic) => ({ job, diagnostic })),
  )
  return groupBy(endings, ({ diagnostic }) => diagnostic.message).map((group) => {
    const [{ job, diagnostic }] = group
    const subject = job.target === undefined ? 'the application' : formatExperimentJob(job)
    return toFailure(diagnostic, subject, [...new Set(group.map((each) => each.job.experiment))])
  })
}

/** Lists what the check as a whole has not tested. A gap that concerns an object is an untested object instead. */
function listGaps(run: SuiteRun): Diagnostic[] {
  const { results, settings, report } = run
  if (hasFailedToStart(results, settings)) return []
  const gaps = report.inconclusive.filter(
    (gap) => gap.object === null && !results.some(({ result }) => result.inconclusive.includes(gap)),
  )
  const lackOfWorkloads = gaps.filter(({ property }) => property === 'workloads')
  return lackOfWorkloads.length > 0 || allowsUntested(run) ? lackOfWorkloads : gaps
}

/** Lists what neither a baseline nor `suppress` can accept. */
function listFailures(run: SuiteRun): Problem[] {
  const { report, origin, experiments } = run
  const warnings = report.warnings.filter(({ id }) => id !== 'untested-object' && id !== 'unused-entry')
  const { failures } = addWarnings({ ...report, failures: [] }, warnings, origin.config.values.warnings)
  const others = [...listGaps(run), ...failures].map((each) =>
    toFailure(each, 'the check', experiments.includes(each.property) ? [each.property] : []),
  )
  return [...listBrokenRuns(run), ...others]
}

export const toRefusalProblems = ({ refusals }: RefusedRun): Problem[] =>
  groupBy(refusals, ({ message, fix }) => `${message}\n${fix}`).map((group) => ({
    label: 'ERROR',
    cause: group[0].cause,
    fix: group[0].fix,
    subjects: group.map((refusal) => ({ ...refusal, evidence: [], experiments: ['deploy'] })),
  }))

export function listProblems(run: SuiteRun): Problem[] {
  const { results, settings, experiments } = run
  const isBlocked = hasFailedToStart(results, settings)
  const occurrences = listFailingOccurrences(run).filter(
    (each) => isBlocked || experiments.includes(each.run.job.experiment),
  )
  return [...listFailures(run), ...listFindings(occurrences), ...listUntested(run)].sort(byLabel)
}
