/** The layout of `kubectl describe` (`PrefixWriter` and Go's tabwriter), and the sections that most kinds share. */
import { formatLabelSelector } from '#api/selectors/selector'
import { compareKeys } from '#base/collections/compare'
import { dateToEpochDays, epochDaysToWeekday } from '#base/time/time'
import { getControllerOf } from '#client/controller/owner-references'
import type { ApiObject, LabelSelector } from '#protocol/objects'
import { LAST_APPLIED_ANNOTATION } from '../apply-patch.ts'

/** Lines whose cells are separated by tabs. `false` and `undefined` print nothing. */
export type Lines = string | false | undefined | readonly Lines[]
type Value = string | number | boolean | null | undefined
type StringMap = Readonly<Record<string, string>>

const PADDING = 2
const MAX_ANNOTATION_LENGTH = 140

function flatten(lines: Lines): string[] {
  if (typeof lines === 'string') return [lines]
  return lines ? lines.flatMap(flatten) : []
}

/** A column is as wide as its widest cell in the adjacent lines that have it. The last cell of a line is in no column. */
export function alignLines(lines: Lines): string {
  const rows = flatten(lines)
    .flatMap((line) => line.split('\n'))
    .map((line) => line.split('\t'))
  for (let column = 0; rows.some((row) => row.length > column + 1); column++) {
    let block: string[][] = []
    for (const row of [...rows, []]) {
      if (row.length > column + 1) {
        block.push(row)
        continue
      }
      const measure = (cells: readonly string[]) => [...(cells[column] as string)].length
      const width = block.reduce((widest, cells) => Math.max(widest, measure(cells)), 0) + PADDING
      for (const cells of block) cells[column] += ' '.repeat(width - measure(cells))
      block = []
    }
  }
  return rows.map((row) => `${row.join('')}\n`).join('')
}

export const indent = (lines: Lines): string[] => flatten(lines).map((line) => `  ${line}`)
export const field = (title: string, value: Value): string => `${title}:\t${value ?? ''}`
export const fields = (values: Readonly<Record<string, Value>>): Lines =>
  Object.entries(values).map(([title, value]) => field(title, value))
export const optionalField = (title: string, value: Value): Lines => (value ?? '') !== '' && field(title, value)
export const optionalSection = (title: string, lines: Lines): Lines =>
  flatten(lines).length > 0 && [`${title}:`, indent(lines)]
export const section = (title: string, lines: Lines): Lines => optionalSection(title, lines) || field(title, '<none>')

/** Puts the first value beside the title, and the others below it. */
export const listField = (title: string, [first = '<none>', ...rest]: readonly string[]): Lines => [
  field(title, first),
  rest.map((value) => `\t${value}`),
]

/** A table without rows prints nothing. */
export function table(
  headers: string,
  rows: readonly (readonly Value[])[] = [],
  rule = headers.replace(/[^\t]/g, '-'),
): Lines {
  return rows.length > 0 && [headers, rule, rows.map((row) => row.join('\t'))]
}

export const sortEntries = <Item>(map: Readonly<Record<string, Item>> = {}) => Object.entries(map).sort(compareKeys)
export const describeResourceList = (title: string, list?: StringMap): Lines =>
  optionalSection(
    title,
    sortEntries(list).map(([name, amount]) => field(name, amount)),
  )
export const describeLabels = (title: string, labels?: StringMap): Lines =>
  listField(
    title,
    sortEntries(labels).map((entry) => entry.join('=')),
  )

export function describeAnnotations(annotations?: StringMap): Lines {
  const shorten = (line: string) =>
    line.length > MAX_ANNOTATION_LENGTH - 2 ? `${line.slice(0, MAX_ANNOTATION_LENGTH - 2)}...` : line
  const lines = sortEntries(annotations).flatMap(([key, text]) => {
    // The last applied configuration repeats the object, and so holds the values of a Secret.
    if (key === LAST_APPLIED_ANNOTATION) return []
    const value = text.replace(/\n$/, '')
    const line = `${key}: ${value}`
    if (line.length <= MAX_ANNOTATION_LENGTH && !value.includes('\n')) return line
    return [`${key}:`, ...indent(value.split('\n').map(shorten))]
  })
  return listField('Annotations', lines)
}

export const describeName = ({ metadata }: ApiObject): Lines => [
  field('Name', metadata.name),
  optionalField('Namespace', metadata.namespace),
]
export const describeMetadata = ({ metadata }: ApiObject): Lines => [
  describeLabels('Labels', metadata.labels),
  describeAnnotations(metadata.annotations),
]

export function describeController(object: ApiObject): Lines {
  const owner = getControllerOf(object)
  return owner && field('Controlled By', `${owner.kind}/${owner.name}`)
}

export const formatSelector = (selector: LabelSelector | undefined): string => formatLabelSelector(selector) || '<none>'

const WEEKDAYS = 'Sun Mon Tue Wed Thu Fri Sat'.split(' ')
const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ')

/** Formats a timestamp of the API as Go's `time.RFC1123Z`, in UTC. */
export function formatTime(timestamp: string | null | undefined): string {
  const [year, month, day, time] = (timestamp ?? '0001-01-01T00:00:00Z').split(/[-TZ.]/)
  const weekday = epochDaysToWeekday(dateToEpochDays(Number(year), Number(month), Number(day)))
  return `${WEEKDAYS[weekday]}, ${day} ${MONTHS[Number(month) - 1]} ${year} ${time} +0000`
}

/** Joins the lines, and leaves their tabs as they are. */
export const joinLines = (lines: Lines): string => `${flatten(lines).join('\n')}\n`
