/** The report of `checkTest`: two lines for a problem, then what to do next. */

import { groupBy, uniqueBy } from '#actor-model/base/collections'
import type { ExperimentName } from '#runtime/cluster/config/check-settings'
import { hasFailedToStart } from '#runtime/manifest-check/baseline/compare'
import { addWarnings, formatMessage } from '#runtime/testing/engine/verdict'
import { formatAssumptionSummary, formatGuessedAnnotations } from '../../output/assumptions.ts'
import { redactSecrets, toSingleLine } from '../../output/filter.ts'
import { pluralize } from '../../output/terminal.ts'
import { formatBaselineStatus } from '../baseline/status.ts'
import { formatSuppressions } from '../format.ts'
import { formatLongestOutages } from './downtime.ts'
import { describePatch } from './patch-text.ts'
import { mayBeAccepted, type Problem, type Subject } from './problems.ts'
import type { SuiteRun } from './run.ts'

export interface ReportStyle {
  /** How a user of this test runner updates the baseline. */
  readonly updateCommand: string
  readonly isVerbose: boolean
}

const MAX_NAMED_ASSUMPTIONS = 3
const MAX_SUBJECTS_LENGTH = 150
const MAX_NAMES_LENGTH = 125
/** A workload can have a longer outage in four experiments, and all of their figures fit. */
const MAX_MESSAGES = 4
/** A finding about these properties says everything in its message. Its evidence is a timeline or a remark. */
const SELF_EVIDENT_PROPERTIES: readonly Subject['property'][] = ['available', 'no-failed-requests', 'config-follows']

export const getCaseName = (experiment: ExperimentName): string => (experiment === 'deploy' ? 'start' : experiment)

const getPrefix = (id: string): string => id.slice(0, id.lastIndexOf('/') + 1)

const getName = (id: string): string => id.slice(getPrefix(id).length)

/** Leaves out the kind and namespace where the previous object has the same. */
const shortenNames = (objects: readonly string[]): string[] =>
  objects.map((object, i) => (getPrefix(object) === getPrefix(objects[i - 1] ?? '') ? getName(object) : object))

/**
 * Names each object once. A long list keeps the place of only its first object, and then loses its last names. An
 * untested object is always named, because nothing else in the report says that it was left out.
 */
function formatSubjects({ label, subjects }: Problem, { isVerbose }: ReportStyle): string {
  const objects = uniqueBy(subjects, ({ object }) => object)
  const names = shortenNames(objects.map(({ object }) => object))
  const located = objects.map(({ file, line }, i) =>
    file === undefined ? names[i] : `${names[i]} (${[file, line].filter(Boolean).join(':')})`,
  )
  if (isVerbose || located.join(', ').length <= MAX_SUBJECTS_LENGTH) return located.join(', ')
  const brief = [located[0], ...names.slice(1)]
  const fits = (i: number) => names.slice(0, i + 1).join(', ').length <= MAX_NAMES_LENGTH
  const shown = brief.filter((_, i) => i === 0 || label === 'UNTESTED' || fits(i))
  return shown.join(', ') + (shown.length < brief.length ? ` and ${brief.length - shown.length} more` : '')
}

const toSentence = (text: string): string => (/[.!?]$/.test(text) ? text : `${text}.`)

/** A message may only say what has failed, such as a request. The first line of the evidence then says why. */
function describeSubject({ message, property, harm, evidence: [reason] }: Subject): string {
  const isSymptom = harm === 'stuck' || harm === 'outage' || !SELF_EVIDENT_PROPERTIES.includes(property)
  return isSymptom && reason !== undefined && !message.includes(reason) ? `${message} (${reason})` : message
}

/** Quotes one message for each `detail`, such as a missing key, because each needs a change of its own. */
function formatMessages({ subjects }: Problem): string {
  const isShared = subjects.some(({ object }) => object !== subjects[0]?.object)
  const messages = uniqueBy(subjects, ({ detail }) => detail).map((subject) => {
    return isShared ? `${getName(subject.object)}: ${describeSubject(subject)}` : describeSubject(subject)
  })
  const rest = messages.length > MAX_MESSAGES ? [`and ${messages.length - MAX_MESSAGES} more`] : []
  return toSentence([...messages.slice(0, MAX_MESSAGES), ...rest].join('; '))
}

/** Gives the values of each subject's first patch. `checkTest` does not verify patches, so they are only worth a try. */
function formatPatches({ subjects, fix = '' }: Problem): string[] {
  const described = subjects.flatMap(({ object, patches: [patch] = [] }) => {
    const text = patch && describePatch(patch, object, fix)
    return text === undefined ? [] : { object, text }
  })
  return groupBy(described, ({ text }) => text).map((group) => {
    const names = [...new Set(group.map(({ object }) => getName(object)))].join(', ')
    return `${group.length === subjects.length ? 'Try' : `For ${names}, try`} ${group[0].text}.`
  })
}

/** The objects differ only in their names and selectors, so one of them shows what to write. */
function formatAdditions({ subjects }: Problem, { isVerbose }: ReportStyle): string[] {
  const additions = [...new Set(subjects.flatMap(({ addition }) => addition ?? []))]
  const label = additions.length > 1 && !isVerbose ? 'Add one for each, such as' : 'Add'
  return additions.slice(0, isVerbose ? undefined : 1).map((each) => `${label}: ${toSingleLine(each)}`)
}

export function formatProblem(problem: Problem, style: ReportStyle): string[] {
  const { label, cause, subjects, fix } = problem
  const cases = [...new Set(subjects.flatMap(({ experiments }) => experiments))].map(getCaseName)
  const tags = [cause, cases.length > 0 && `in ${cases.join(', ')}`].filter(Boolean).join(' ')
  const heading = `${label}  ${formatSubjects(problem, style)}${tags && ` [${tags}]`}`
  const advice = fix === undefined ? [] : [[`Fix: ${fix}`, ...formatPatches(problem).slice(0, MAX_MESSAGES)].join(' ')]
  // A failure of the check itself has no fix, so its details are all that a user has.
  const details =
    style.isVerbose || label === 'FAIL'
      ? [
          ...subjects.flatMap(({ object, message, evidence }) => [
            subjects.length > 1 ? `${object}: ${message}` : message,
            ...evidence.map((line) => `  ${line}`),
          ]),
          ...advice,
        ]
      : [[formatMessages(problem), ...advice].join(' ')]
  // The message of a failure can have several lines. Secrets go first, because indenting would disguise them.
  const lines = details.flatMap((text) => (label === 'FAIL' ? redactSecrets(text).split('\n') : toSingleLine(text)))
  return [toSingleLine(heading), ...[...lines, ...formatAdditions(problem, style)].map((line) => `  ${line}`)]
}

export const NOT_STARTED_LINE =
  'The application does not start, so the other experiments were skipped, and nothing can be accepted yet.'

/** Says how to live with the problems. */
export function formatWaysOut(problems: readonly Problem[], run: SuiteRun, { updateCommand }: ReportStyle): string[] {
  const errors = problems.filter(({ label }) => label === 'ERROR')
  const isBlocked = hasFailedToStart(run.results, run.settings)
  return [
    ...formatErrorSuppressions(errors, run.origin),
    ...(!isBlocked && problems.some(mayBeAccepted)
      ? [
          `To accept ${errors.length > 0 ? 'all but the errors' : 'these results'} in ${run.file.path}, run: ${updateCommand}`,
        ]
      : []),
    ...(isBlocked ? [NOT_STARTED_LINE] : []),
  ]
}

/** Each subject is an entry of the baseline, so an update accepts as many warnings as were counted here. */
function formatWarningCount(groups: readonly Problem[], noun: string): string {
  const count = groups.flatMap(({ subjects }) => subjects).length
  return pluralize(count, noun) + (count > groups.length ? ` in ${pluralize(groups.length, 'group')}` : '')
}

export function formatProblemCounts(problems: readonly Problem[]): string {
  const nouns = {
    FAIL: 'failure',
    ERROR: 'error',
    OUTAGE: 'longer outage',
    WARNING: 'new warning',
    UNTESTED: 'untested object',
  }
  const counts = Object.entries(nouns).flatMap(([label, noun]) => {
    const matching = problems.filter((each) => each.label === label)
    if (matching.length === 0) return []
    if (label === 'WARNING') return formatWarningCount(matching, noun)
    if (label !== 'UNTESTED') return pluralize(matching.length, noun)
    const objects = new Set(matching.flatMap(({ subjects }) => subjects.map(({ object }) => object)))
    return pluralize(objects.size, noun)
  })
  return counts.join(', ')
}

function formatAssumptions({ report }: SuiteRun, { isVerbose }: ReportStyle): readonly string[] {
  if (isVerbose) return formatAssumptionSummary(report.assumptions, { isVerbose })
  const features = [...new Set(report.assumptions.map(({ feature }) => feature))]
  if (features.length === 0) return []
  const named = features.length > MAX_NAMED_ASSUMPTIONS ? [...features.slice(0, MAX_NAMED_ASSUMPTIONS), '…'] : features
  return [
    ...formatGuessedAnnotations(report.assumptions),
    `${pluralize(features.length, 'assumption')} (${named.join(', ')}). For these and all evidence, set ORRERY_VERBOSE=1.`,
  ]
}

/**
 * The closing lines of every run: what was checked, accepted and assumed.
 *
 * @param hasFailed An unused entry of `suppress` may be meant for another experiment, so only a failure mentions it.
 */
export function formatClosingLines(run: SuiteRun, style: ReportStyle, hasFailed: boolean): string[] {
  const { report, results, origin } = run
  const remarks = report.warnings.filter(({ id }) => id !== 'untested-object' && (hasFailed || id !== 'unused-entry'))
  const { warnings } = addWarnings({ ...report, warnings: [] }, remarks, origin.config.values.warnings)
  const suppressed =
    report.suppressed.length > 0 ? `, and suppressed ${pluralize(report.suppressed.length, 'finding')}` : ''
  const scope = `Checked ${pluralize(report.coverage.workloads, 'workload')} in ${pluralize(results.length, 'run')}${suppressed}.`
  return [
    ...warnings.map((warning) => `Note: ${toSingleLine(formatMessage(warning))}`),
    ...(run.file.isWritten || run.file.missing.length > 0 ? formatLongestOutages(results) : []),
    `${scope} ${formatBaselineStatus(run.file, style.updateCommand)}`,
    ...formatAssumptions(run, style),
  ]
}

export const formatErrorSuppressions = (errors: readonly Problem[], { config }: SuiteRun['origin']): string[] =>
  formatSuppressions(
    errors.flatMap(({ cause, subjects }) => subjects.map(({ object, detail }) => ({ object, cause, detail }))),
    config.file,
  )
