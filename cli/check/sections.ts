/** The sections of a manifest check's report, besides its table and findings, and which format shows which of them. */
import { groupBy } from '#base/collections/group-by'
import type { ManifestCheckReport, Measurement, ObjectChange } from '#check/types'
import { isUnmodelledBehaviour } from '#cluster-core/queries/assumptions'
import type { Diagnostic } from '#testing/engine/verdict'
import { createDiagnosticSection, type Section } from '../output/sections.ts'
import { pluralize } from '../output/terminal.ts'
import type { ReportedCheck } from './types.ts'

/** The terminal prints failed runs, warnings and inconclusive results after these sections, as every command does. */
const KINDS_BY_FORMAT = {
  summary: ['comparison', 'untested', 'longestOutage', 'notes', 'assumedFeatures'],
  verbose: ['comparison', 'untested', 'outages', 'notes'],
  markdown: ['failedRuns', 'inconclusive', 'comparison', 'untested', 'warnings', 'outages', 'notes'],
  junit: ['failedRuns', 'inconclusive', 'warnings', 'comparison'],
  sarif: ['failedRuns', 'inconclusive', 'warnings', 'comparison'],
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
  const outages = listOutages(report)
  const sections: Record<SectionKind, readonly Section[]> = {
    changes: [describeChanges(report)],
    failedRuns: [createDiagnosticSection('Failed runs', runFailures)],
    inconclusive: [createDiagnosticSection('Not checked', report.inconclusive)],
    warnings: [createDiagnosticSection('Remarks', report.warnings)],
    comparison: listComparisonSections(report),
    untested: [{ title: 'Not tested', items: listUntested(report) }],
    outages: [{ title: 'Measured outages, longest first', items: outages }],
    longestOutage: [{ title: 'Longest outage', items: outages.slice(0, 1) }],
    notes: [{ title: 'Notes', items: listNotes(report) }],
    assumedFeatures: [{ title: `Assumptions (${report.assumptions.length})`, items: listAssumedFeatures(report) }],
  }
  return KINDS_BY_FORMAT[format]
    .flatMap((kind) => sections[kind].map((section) => ({ ...section, kind })))
    .filter(({ items }) => items.length > 0)
}

/** Says what has changed and whether it was tested, beginning with what most needs a reviewer. */
export function describeChanges({ base, changes }: ManifestCheckReport, maxDifferences = Infinity): Section {
  if (base === undefined) return { title: '', items: [] }
  if (changes.length === 0)
    return { title: 'Nothing has changed', items: ['The input has the same objects as the base.'] }
  const rank = ({ tested, needsTest, differences }: ObjectChange) =>
    [needsTest && !tested, differences.length > 0, !tested, true].indexOf(true)
  const items = changes
    .toSorted((a, b) => rank(a) - rank(b))
    .map(({ object, action, tested, reason, differences }) => {
      const rest = differences.length > maxDifferences ? [`and ${differences.length - maxDifferences} more`] : []
      const listed = [...differences.slice(0, maxDifferences), ...rest].join('; ')
      const summary = `${object} (${action}) was ${tested ? 'tested' : 'not tested'}: ${reason}`
      return listed === ''
        ? summary
        : `${summary}. Images do not run, so the effect on the program is not tested: ${listed}`
    })
  const count = changes.filter(({ tested }) => tested).length
  return { title: `${pluralize(changes.length, 'object')} changed, ${count} tested`, items }
}

function listRepositorySections(repository: ReportedCheck['repository']): Section[] {
  if (repository === undefined) return []
  const { changed, leftOut, environments, notLoaded, otherFiles } = repository
  return [
    { title: 'Changed applications', items: changed.length > 0 ? changed : ['none, so nothing was simulated'] },
    { title: 'Checked in separate clusters, because they define the same objects', items: environments },
    { title: 'Left out', items: leftOut > 0 ? [pluralize(leftOut, 'unchanged application')] : [] },
    { title: 'Unchanged, and not loaded', items: notLoaded },
    { title: 'Changed files outside the changed applications', items: otherFiles },
  ]
}

/** What the comparison with the base has shown, apart from the new findings. */
const listComparisonSections = ({ base, fixed, repository }: ReportedCheck): Section[] => [
  ...listRepositorySections(repository),
  {
    title: 'The base does not install, so the upgrade was not tested and every finding counts as new',
    items: base?.problems ?? [],
  },
  {
    title: 'Fixed by this change',
    items: fixed.map(({ object, cause, message }) => `${object} [${cause}]: ${message}`),
  },
  { title: 'Skipped, because the change cannot affect them', items: base?.skipped ?? [] },
]

/** Lists the untested objects, except those that a warning or an inconclusive result already mentions. */
function listUntested({ untested, warnings, inconclusive }: ManifestCheckReport): string[] {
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

/** Lists one assumption per feature, starting with the features that are not modelled. */
function listAssumedFeatures({ assumptions }: ReportedCheck): string[] {
  const sorted = assumptions.toSorted((a, b) => Number(isUnmodelledBehaviour(b)) - Number(isUnmodelledBehaviour(a)))
  return groupBy(sorted, ({ feature }) => feature).map(([{ category, assumed }]) => `${category}: ${assumed}`)
}
