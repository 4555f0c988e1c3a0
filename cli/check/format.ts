/** The result of a manifest check as text. */
import { stringify } from 'yaml'
import { groupBy } from '#base/collections/group-by'
import { formatExplanation } from '#inspection/explanations/format'
import type { Finding, ManifestCheckReport, Measurement } from '#testing/check/types'
import { colorize, pluralize } from '../output/terminal.ts'

const STATUS_CELLS = {
  passed: ['green', 'ok'],
  warning: ['yellow', 'warn'],
  error: ['red', 'FAIL'],
  untested: ['yellow', '?'],
  'not-run': ['dim', '-'],
} as const
/** The length of a condensed list. */
const MAX_LISTED = 5

const truncate = (lines: readonly string[]): readonly string[] =>
  lines.length <= MAX_LISTED + 1
    ? lines
    : [...lines.slice(0, MAX_LISTED), `and ${lines.length - MAX_LISTED} more (--verbose lists them)`]
const indent = (line: string): string => `  ${line}`
const addLabel = (label: string, lines: readonly string[]): string[] =>
  lines.flatMap((line) => line.split('\n')).map((line, i) => (i === 0 ? `${label}:` : '').padEnd(10) + line)

export const formatSubject = ({ object, file, line }: Finding): string =>
  file === undefined ? object : `${object} (${file}${line === undefined ? '' : `:${line}`})`

export function formatFindingDetails(finding: Finding, verifiedLabel = 'verified'): string[] {
  const { message, experiments, evidence, explanation, assumption, fix, patch, seed, replay, inspect } = finding
  return [
    message,
    ...addLabel('Seen in', [`${experiments.join(', ')} (seed ${seed})`]),
    ...addLabel('Evidence', evidence),
    ...addLabel('Why', explanation === undefined ? [] : [formatExplanation(explanation)]),
    ...addLabel('Assumes', assumption === undefined ? [] : [assumption]),
    ...addLabel('Fix', [fix]),
    ...addLabel(
      'Patch',
      patch === undefined
        ? []
        : [
            `${verifiedLabel}: ${finding.experiment} passes with this change to ${patch.object}`,
            stringify(patch.patch, { aliasDuplicateObjects: false }).trimEnd(),
          ],
    ),
    ...addLabel('Replay', [replay]),
    ...addLabel('Inspect', inspect === undefined ? [] : [inspect]),
  ]
}

function formatTable({ experiments, workloads }: ManifestCheckReport): string[] {
  if (workloads.length === 0) return []
  const columns = experiments.map(({ name }) => {
    const words = name.split(/(?<=-)/)
    return { name, words, width: Math.max(...words.map(({ length }) => length)) }
  })
  const labelWidth = Math.max(...workloads.map(({ object }) => object.length))
  const height = Math.max(...columns.map(({ words }) => words.length))
  const formatRow = (label: string, cells: readonly string[]) =>
    `${label.padEnd(labelWidth)}  ${cells.join(' ')}`.trimEnd()
  return [
    ...Array.from({ length: height }, (_, i) =>
      formatRow(
        '',
        columns.map(({ words, width }) => (words.at(i - height) ?? '').padEnd(width)),
      ),
    ),
    ...workloads.map(({ object, results }) =>
      formatRow(
        object,
        columns.map(({ name, width }) => {
          const [color, text] = STATUS_CELLS[results[name] ?? 'not-run']
          return colorize(color, text.padEnd(width))
        }),
      ),
    ),
  ]
}

function formatFindingGroup([first, ...others]: [Finding, ...Finding[]]): string[] {
  const severity = first.severity === 'error' ? colorize('red', 'ERROR') : colorize('yellow', 'WARNING')
  const similar = others.map((each) => formatSubject(each) + (each.verified ? ', patch verified' : ''))
  return [
    `${severity}  ${colorize('bold', formatSubject(first))} [${first.cause}]`,
    ...formatFindingDetails(first, colorize(['green', 'bold'], 'verified')).map(indent),
    ...addLabel('Also', truncate(similar)).map(indent),
  ]
}

/** Unless verbose, keeps the longest outage of each Service, and one other measurement per object and experiment. */
function formatMeasurements(measurements: readonly Measurement[], verbose: boolean): string[][] {
  const formatSection = (title: string, items: readonly Measurement[], getKey: (item: Measurement) => string) => {
    const lines = groupBy(items, (item) => (verbose ? item : getKey(item))).map(
      ([{ object, message }, ...others]) =>
        `${object}: ${message}${others.length > 0 ? ` (and ${others.length} more)` : ''}`,
    )
    return lines.length === 0 ? [] : [colorize('bold', title), ...(verbose ? lines : truncate(lines)).map(indent)]
  }
  const outages = measurements
    .filter(({ outageMs }) => outageMs !== undefined)
    .sort((a, b) => (b.outageMs ?? 0) - (a.outageMs ?? 0))
  return [
    formatSection('Measured outages, longest first', outages, ({ object }) => object),
    formatSection(
      'Notes',
      measurements.filter(({ outageMs }) => outageMs === undefined),
      ({ object, experiment }) => `${object} ${experiment}`,
    ),
  ]
}

function formatUntested({ untested }: ManifestCheckReport, verbose: boolean): string[] {
  const lines = groupBy(untested, ({ object, reason }) => `${object} ${reason}`).map(
    (group) => `${group.map(({ experiment }) => experiment).join(', ')} of ${group[0].object}: ${group[0].reason}`,
  )
  return lines.length === 0
    ? []
    : [colorize('bold', 'Not tested (?)'), ...(verbose ? lines : truncate(lines)).map(indent)]
}

/** Formats the table, the findings and the measurements. Unless verbose, warnings of one cause share an entry. */
export function formatManifestReport(report: ManifestCheckReport, verbose = false): string {
  const groups = groupBy(report.findings, (finding) =>
    verbose || finding.severity === 'error' ? finding : finding.cause,
  )
  return [
    formatTable(report),
    ...groups.map(formatFindingGroup),
    formatUntested(report, verbose),
    ...formatMeasurements(report.measurements, verbose),
  ]
    .filter((lines) => lines.length > 0)
    .map((lines) => `${lines.join('\n')}\n`)
    .join('\n')
}

export function formatCounts({ findings, suppressed, experiments }: ManifestCheckReport): string {
  const counts = ['error', 'warning'].map((name) =>
    pluralize(findings.filter(({ severity }) => severity === name).length, name),
  )
  if (suppressed.length > 0) counts.push(`${suppressed.length} suppressed`)
  const used = experiments.filter(({ runs }) => runs > 0)
  const total = used.reduce((sum, { runs }) => sum + runs, 0)
  return `${counts.join(', ')} in ${pluralize(total, 'run')} of ${pluralize(used.length, 'experiment')}`
}
