/** The result of a manifest check for the terminal: on one screen, or in full. */
import { groupBy } from '#base/collections/group-by'
import { isRecord } from '#base/collections/records'
import { formatAssumptionSummary } from '../output/assumptions.ts'
import { redactSecrets } from '../output/filter.ts'
import type { Section } from '../output/sections.ts'
import { colorize, pluralize } from '../output/terminal.ts'
import { formatWarningsAndUnchecked } from '../output/verdict.ts'
import {
  addLabel,
  formatAdvice,
  formatFindingDetails,
  formatObjectLocation,
  formatPatchInstructions,
  LABEL_WIDTH,
  listTableRows,
  needsAttention,
  type TableRow,
} from './format.ts'
import { type CheckSection, describeChanges, listSections } from './sections.ts'
import type { ReportedCheck, ReportedFinding } from './types.ts'

/** The height of the summary, excluding its last three lines. Findings that fail the check may exceed this limit. */
const SCREEN_LINES = 37
const SCREEN_COLUMNS = 120
const MAX_TABLE_ROWS = 8
const MAX_LIST_ITEMS_SHOWN = 3
const MAX_CHANGED_OBJECTS_SHOWN = 5

const STATUS_CELLS = {
  passed: ['green', 'ok'],
  down: ['dim', 'down'],
  warning: ['yellow', 'warn'],
  error: ['red', 'FAIL'],
  existing: ['dim', 'old'],
  untested: ['yellow', '?'],
  'not-run': ['dim', '-'],
} as const

type FindingGroup = readonly [ReportedFinding, ...ReportedFinding[]]

const indent = (line: string): string => `  ${line}`

const truncate = (lines: readonly string[], limit = MAX_LIST_ITEMS_SHOWN): readonly string[] =>
  lines.length <= limit ? lines : [...lines.slice(0, limit - 1), `and ${lines.length - limit + 1} more`]

/** Joins lines with spaces. Secrets are redacted first, because a multi-line value would not match afterwards. */
const joinLines = (text: string): string =>
  redactSecrets(text)
    .trim()
    .split('\n')
    .map((line) => line.trim())
    .join(' ')

/** Wraps text at word boundaries. Callers indent the result, so that untrusted text cannot pose as CLI output. */
const wrap = (text: string, margin: number): string[] =>
  joinLines(text).match(new RegExp(`\\S.{0,${SCREEN_COLUMNS - margin - 1}}(?= |$)|\\S+`, 'gs')) ?? []

const wrapWithLabel = (label: string, texts: readonly string[]): string[] =>
  addLabel(
    label,
    texts.flatMap((text) => wrap(text, LABEL_WIDTH + 2)),
  )

const joinBlocks = (blocks: readonly (readonly string[])[]): string[] =>
  blocks.filter((lines) => lines.length > 0).flatMap((lines) => [...lines, ''])

function formatTable(names: readonly string[], rows: readonly TableRow[], paint = colorize): string[] {
  if (rows.length === 0) return []
  const columns = names.map((name) => {
    const words = name.split(/(?<=-)/)
    return { name, words, width: Math.max(4, ...words.map(({ length }) => length)) }
  })
  const labelWidth = Math.max(...rows.map(({ object }) => object.length))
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
    ...rows.map(({ object, results }) =>
      formatRow(
        object,
        columns.map(({ name, width }) => {
          const [color, text] = STATUS_CELLS[results[name] ?? 'not-run']
          return paint(color, text.padEnd(width))
        }),
      ),
    ),
  ]
}

/** Formats the result table. If it does not fit the screen, rows and columns without problems are omitted. */
function formatShortTable(report: ReportedCheck): string[] {
  const all = listTableRows(report)
  const has = ({ results }: TableRow, statuses: readonly string[], names = Object.keys(results)) =>
    names.some((name) => statuses.includes(results[name] ?? 'not-run'))
  const problems = ['error', 'warning', 'untested']
  const notable = [...new Set(problems.flatMap((status) => all.filter((row) => has(row, [status]))))]
  const rows = all.length <= MAX_TABLE_ROWS ? all : notable.slice(0, MAX_TABLE_ROWS - 1)
  const listColumns = (statuses: readonly string[]) =>
    report.experiments.map(({ name }) => name).filter((name) => all.some((row) => has(row, statuses, [name])))
  const used = listColumns([...problems, 'existing', 'down', 'passed'])
  const fits = formatTable(used, rows, (_, text) => text).every(({ length }) => length <= SCREEN_COLUMNS)
  const columns = fits ? used : listColumns([...problems, 'existing', 'down'])
  const passed = used.filter((name) => !columns.includes(name))
  const hidden = all.filter((row) => !rows.includes(row))
  const hiddenProblems = hidden.filter((row) => notable.includes(row)).length
  const hiddenCount = pluralize(hidden.length, rows.length > 0 ? 'more workload' : 'workload')
  return [
    ...(columns.length > 0 ? formatTable(columns, rows) : []),
    ...(hidden.length > 0 ? [`${hiddenCount}, ${hiddenProblems || 'none'} with something to report`] : []),
    ...(passed.length > 0 ? wrap(`All ok: ${passed.join(', ')}`, 0) : []),
  ]
}

function formatHeading(finding: ReportedFinding): string {
  const severity = finding.severity === 'error' ? colorize('red', 'ERROR') : colorize('yellow', 'WARNING')
  const status = finding.status === undefined ? '' : ` ${finding.status}`
  return `${severity}  ${colorize('bold', formatObjectLocation(finding))} [${finding.cause}]${status}`
}

/** Lists the fields of a patch, such as `spec.containers[web].image: nginx`. */
function listPatchFields(value: unknown, path = ''): string[] {
  if (Array.isArray(value) && value.length > 0 && value.every((item) => typeof item?.name === 'string'))
    return value.flatMap(({ name, ...fields }) => listPatchFields(fields, `${path}[${name}]`))
  if (!isRecord(value) || Object.keys(value).length === 0) return [`${path}: ${JSON.stringify(value)}`]
  return Object.entries(value).flatMap(([key, field]) => listPatchFields(field, path === '' ? key : `${path}.${key}`))
}

/** Returns a grouping key, so that findings with the same fix are printed together. */
function getRemedyKey(finding: ReportedFinding): string {
  const { severity, status, cause, detail, assumption, object, fix, patch } = finding
  const remedy = patch === undefined ? fix : [patch.object === object || patch.object, listPatchFields(patch.patch)]
  // The name of a single container is ignored, so that the same patch matches across workloads.
  const containers = new Set(JSON.stringify(remedy).match(/\.containers\[[^\]]*\]/g))
  const [only = ''] = containers.size === 1 ? containers : []
  const shape = JSON.stringify(remedy).replaceAll(only, '')
  return JSON.stringify([severity, status, cause, detail, assumption, shape, formatPatchInstructions(finding)])
}

function formatFindingGroup([finding, ...others]: FindingGroup): string[] {
  const { severity, object, message, evidence, assumption, patch, replay } = finding
  const target = patch === undefined || patch.object === object ? [] : [`for ${patch.object}`]
  const similar = others.map(
    (other) => formatObjectLocation(other) + (patch === undefined ? '' : ', with the same patch'),
  )
  const details = [
    ...wrap(message, 2),
    ...wrapWithLabel('Evidence', severity === 'error' ? truncate(evidence) : []),
    ...wrapWithLabel('Assumes', assumption === undefined ? [] : [assumption]),
    ...wrapWithLabel('Fix', [formatAdvice(finding)]),
    ...addLabel('Patch', patch === undefined ? [] : [...target, ...listPatchFields(patch.patch)]),
    ...addLabel('Apply', formatPatchInstructions(finding)),
    ...addLabel('Replay', [replay]),
    ...addLabel('Also', finding.failsCheck ? similar : truncate(similar)),
  ]
  return [formatHeading(finding), ...details.map(indent)]
}

/** Prints as many findings in full as fit in `maxLines`. The rest get one line each, or are only counted. */
function formatFindingGroups(findings: readonly ReportedFinding[], maxLines: number): string[] {
  const groups = groupBy(findings, (finding) => (finding.severity === 'error' ? finding : getRemedyKey(finding)))
  const formatRest = (rest: readonly FindingGroup[], limit: number): string[] => {
    const split = rest.flatMap((group) => (group[0].failsCheck ? group.map((each): FindingGroup => [each]) : [group]))
    const listed = split.filter(([{ failsCheck, severity }], i) => failsCheck || severity === 'error' || i < limit)
    const hidden = split.filter((group) => !listed.includes(group)).flat()
    return [
      ...listed.map(
        ([first, ...others]) => formatHeading(first) + (others.length > 0 ? ` and ${others.length} more` : ''),
      ),
      ...(hidden.length > 0 ? [`and ${pluralize(hidden.length, 'more warning')}`] : []),
    ]
  }
  const layOut = (count: number, limit: number) =>
    joinBlocks([...groups.slice(0, count).map(formatFindingGroup), formatRest(groups.slice(count), limit)])
  const minimum = Math.min(MAX_LIST_ITEMS_SHOWN, Math.max(1, groups.filter(([{ failsCheck }]) => failsCheck).length))
  let count = minimum
  while (count < groups.length && layOut(count + 1, MAX_LIST_ITEMS_SHOWN).length <= maxLines) count++
  return layOut(count, MAX_LIST_ITEMS_SHOWN + Math.max(0, maxLines - layOut(count, MAX_LIST_ITEMS_SHOWN).length))
}

/** Adds the table's symbol for an untested workload to the title of the section that explains it. */
const addLegend = (section: CheckSection): Section =>
  section.kind === 'untested' ? { ...section, title: `${section.title} (${STATUS_CELLS.untested[1]})` } : section

const formatSection = ({ title, items }: Section): string[] =>
  items.length === 0 ? [] : [colorize('bold', title), ...items.map(indent)]

/** Formats a section, on a single line if it fits. */
function formatShortSection({ title, items }: Section): string[] {
  const line = joinLines(items.join(', '))
  if (items.length > 0 && title.length + line.length + 2 <= SCREEN_COLUMNS)
    return [`${colorize('bold', title)}: ${line}`]
  return formatSection({ title, items: truncate(items).flatMap((item) => wrap(item, 2)) })
}

/** The changes, the table, the findings and the assumptions on one screen. */
export function formatSummary(report: ReportedCheck): string[] {
  const { title, items } = describeChanges(report, MAX_LIST_ITEMS_SHOWN)
  const changes = formatSection({
    title,
    items: truncate(items, MAX_CHANGED_OBJECTS_SHOWN).flatMap((item) => wrap(item, 2)),
  })
  const table = joinBlocks([changes, formatShortTable(report)])
  const sections = listSections(report, 'summary').map(addLegend).flatMap(formatShortSection)
  const usedLines = table.length + sections.length + formatWarningsAndUnchecked(report).length
  const entries = formatFindingGroups(report.findings.filter(needsAttention), SCREEN_LINES - usedLines)
  return [...table, ...entries, ...sections]
}

/** Everything that the check has found. */
export function formatFullReport(report: ReportedCheck): string[] {
  const names = report.experiments.map(({ name }) => name)
  return joinBlocks([
    formatSection(describeChanges(report)),
    formatTable(names, listTableRows(report)),
    ...report.findings.map((finding) => [formatHeading(finding), ...formatFindingDetails(finding).map(indent)]),
    ...listSections(report, 'verbose').map(addLegend).map(formatSection),
    formatAssumptionSummary(report.assumptions, Infinity),
  ])
}
