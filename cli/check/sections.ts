/** The sections of a manifest check's report, besides its table and findings, and which format shows which of them. */

import { groupBy } from '#actor-model/base/collections'
import type { ManifestCheckReport, Measurement, ObjectChange } from '#runtime/manifest-check/types'
import type { Diagnostic } from '#runtime/testing/engine/verdict'
import { createDiagnosticSection, createNestedSection, type Section } from '../output/sections.ts'
import { pluralize } from '../output/terminal.ts'
import type { ReportedCheck } from './types.ts'

/** The terminal prints failed runs, warnings and inconclusive results itself, as every command does. */
const KINDS_BY_FORMAT = {
  verbose: ['changes', 'comparison', 'untested', 'outages', 'notes'],
  markdown: ['failedRuns', 'inconclusive'],
  foldedMarkdown: ['changes', 'comparison', 'untested', 'warnings', 'outages', 'notes'],
  junit: ['failedRuns', 'inconclusive', 'warnings', 'comparison'],
  sarif: ['failedRuns', 'inconclusive', 'warnings', 'comparison', 'untested'],
  html: ['changes', 'comparison'],
} as const

type ReportFormat = keyof typeof KINDS_BY_FORMAT
export type SectionKind = (typeof KINDS_BY_FORMAT)[ReportFormat][number]
export type CheckSection = Section & { readonly kind: SectionKind }

/**
 * Lists the sections that a format prints, in order. Empty sections are left out.
 *
 * @param runFailures Errors that ended a run, such as the crash of a controller. They are not findings.
 */
export function listSections(
  report: ReportedCheck,
  format: ReportFormat,
  runFailures: readonly Diagnostic[] = [],
): CheckSection[] {
  const sections: Record<SectionKind, readonly Section[]> = {
    changes: [{ title: formatChangeCounts(report), items: sortChanges(report).map(describeChange) }],
    failedRuns: [createDiagnosticSection('Failed runs', runFailures)],
    inconclusive: [createDiagnosticSection('Not checked', report.inconclusive)],
    warnings: [
      (format === 'foldedMarkdown' ? createNestedSection : createDiagnosticSection)('Remarks', report.warnings),
    ],
    comparison: listComparisonSections(report),
    untested: [{ title: 'Not tested', items: listUntested(report) }],
    outages: [{ title: 'Measured outages, longest first', items: listOutages(report) }],
    notes: [{ title: 'Notes', items: listNotes(report) }],
  }
  return KINDS_BY_FORMAT[format]
    .flatMap((kind) => sections[kind].map((section) => ({ ...section, kind })))
    .filter(({ items }) => items.length > 0)
}

/** Counts the changed objects and applications. Returns an empty string if there is no base. */
export function formatChangeCounts({ base, changes, repository }: ReportedCheck): string {
  if (repository?.changed.length === 0) return 'No application has changed, so nothing was simulated'
  if (changes.length === 0) return base === undefined ? '' : 'No object that was read has changed'
  const scope = repository === undefined ? '' : ` in ${pluralize(repository.changed.length, 'application')}`
  return `${pluralize(changes.length, 'object')} changed${scope}, ${changes.filter(({ tested }) => tested).length} tested`
}

/** Lists the changed objects, beginning with what most needs a reviewer. */
export function sortChanges({ changes }: ManifestCheckReport): ObjectChange[] {
  const rank = ({ tested, needsTest, differences }: ObjectChange) =>
    [needsTest && !tested, differences.length > 0, !tested, true].indexOf(true)
  return changes.toSorted((a, b) => rank(a) - rank(b))
}

function describeChange({ object, action, tested, reason, differences }: ObjectChange): string {
  const summary = `${object} (${action}) was ${tested ? 'tested' : 'not tested'}: ${reason}`
  if (differences.length === 0) return summary
  return `${summary}. The simulator does not run images, so the effect on your application is not tested: ${differences.join('; ')}`
}

const count = (length: number | undefined, noun: string, suffix = ''): string[] =>
  length ? [pluralize(length, noun) + suffix] : []

/** Counts what the short formats do not list, so that their brevity does not hide what was not checked. */
export function formatOmissions(report: ReportedCheck): string[] {
  const { changes, base, repository, warnings, inconclusive, assumptions } = report
  const untestedChanges = changes.filter(({ tested }) => !tested).map(({ object }) => object)
  const otherGaps = [...warnings, ...inconclusive].filter(
    ({ kind, property, object }) =>
      kind === 'coverage' && property !== 'late exit' && !untestedChanges.includes(object ?? ''),
  )
  const unchecked = [
    ...(base?.problems.length
      ? ['the upgrade (the version before the change does not install, so every finding is new)']
      : []),
    ...count(untestedChanges.length, 'changed object'),
    ...count(changes.flatMap(({ differences }) => differences).length, 'changed setting'),
    ...count(listUntested(report).length + otherGaps.length, 'test', ' that could not run'),
    ...count(repository?.otherFiles.length, 'other changed file'),
    ...count(repository?.notLoaded.length, 'application', ' that did not load'),
    ...count(repository?.leftOut, 'unchanged application'),
    ...count(base?.skipped.length, 'unaffected workload'),
  ]
  const remarks = [...count(assumptions.length, 'assumption'), ...count(listNotes(report).length, 'note')]
  const parts = Object.entries({ 'Not checked': unchecked, 'In the details': remarks })
  const sentences = parts.flatMap(([label, counts]) => (counts.length > 0 ? `${label}: ${counts.join(', ')}.` : []))
  return sentences.length > 0 ? [sentences.join(' ')] : []
}

/** What the comparison with the base has shown, apart from the new findings. */
const listComparisonSections = ({ base, fixed, repository }: ReportedCheck): Section[] => [
  { title: 'Changed applications', items: repository?.changed ?? [] },
  { title: 'Checked in separate clusters, as they define the same objects', items: repository?.environments ?? [] },
  { title: 'Left out', items: count(repository?.leftOut, 'unchanged application') },
  { title: 'Unchanged, and not loaded', items: repository?.notLoaded ?? [] },
  { title: 'Changed files outside the changed applications', items: repository?.otherFiles ?? [] },
  {
    title:
      'The version before the change does not install, so the upgrade was not tested and every finding is reported as new',
    items: base?.problems ?? [],
  },
  {
    title: 'Fixed by this change',
    items: fixed.map(({ object, cause, message }) => `${object} [${cause}]: ${message}`),
  },
  { title: 'Skipped, because the change cannot affect them', items: base?.skipped ?? [] },
]

/** Lists the untested objects, except those that a warning or an inconclusive result already mentions. */
export function listUntested({ untested, warnings, inconclusive }: ManifestCheckReport): string[] {
  const remarks = [...warnings, ...inconclusive]
  const others = untested.filter(
    ({ experiment, object, requestsOnly }) =>
      !remarks.some(
        (remark) => remark.object === object && remark.property === (requestsOnly ? 'requests' : experiment),
      ),
  )
  return groupBy(others, ({ object, reason }) => `${object} ${reason}`).map(
    (group) => `${group.map(({ experiment }) => experiment).join(', ')} of ${group[0].object}: ${group[0].reason}`,
  )
}

const formatMeasurement = ({ object, message }: Measurement): string => `${object}: ${message}`

const listOutages = ({ measurements }: ReportedCheck): string[] =>
  measurements
    .filter(({ outageMs }) => outageMs !== undefined)
    .sort((a, b) => (b.outageMs ?? 0) - (a.outageMs ?? 0))
    .map(formatMeasurement)

const listNotes = ({ measurements }: ReportedCheck): string[] => [
  ...new Set(measurements.filter(({ outageMs }) => outageMs === undefined).map(formatMeasurement)),
]
