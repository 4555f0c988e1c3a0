/**
 * The result of any command as a comment on a pull request. Text from the input is filtered before it is escaped,
 * because escaping would hide a Secret value from the filter.
 */

import type { SimulatorAssumption } from '#api/assumptions/assumption'
import { formatSimulatorAssumptions } from '#runtime/cluster-state/queries/assumptions'
import { formatAssumptionHeading } from './assumptions.ts'
import { filterText, toSingleLine } from './filter.ts'
import type { Section } from './sections.ts'
import { pluralize } from './terminal.ts'

/** The size limit of a comment. GitHub allows 65,536 characters, which leaves room for a workflow's own text. */
const MAX_COMMENT_BYTES = 60_000
const MAX_TEXT_LENGTH = 500
const MAX_BLOCK_LENGTH = 5_000
const MAX_ITEMS = 10
const ZERO_WIDTH_SPACE = '&#8203;'
const HTML_ENTITIES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }
const HEADINGS_BY_STATUS = {
  passed: 'passed',
  failed: 'failed',
  inconclusive: 'is inconclusive',
  unchecked: 'checked nothing',
}

interface Comment {
  readonly command: string
  readonly status: keyof typeof HEADINGS_BY_STATUS
  /** Blocks of Markdown that are always shown. */
  readonly introduction: readonly string[]
  /** A block of Markdown for each finding or failure. Those that do not fit are only counted. */
  readonly entries: readonly string[]
  readonly sections: readonly Section[]
  /** Whether the sections and assumptions are collapsed into one line. Default false. */
  readonly isFolded?: boolean
  /** Lines of text that say what the searches have and have not tried. */
  readonly coverage?: readonly string[]
  readonly assumptions: readonly SimulatorAssumption[]
}

const shorten = (text: string, limit: number): string => (text.length > limit ? `${text.slice(0, limit)}…` : text)

/** Escapes text for Markdown. Zero-width spaces keep GitHub from creating mentions, issue references and links. */
export const escapeText = (text: string): string =>
  shorten(filterText(toSingleLine(text)), MAX_TEXT_LENGTH)
    .trim()
    .replaceAll(/[&<>\\`*_[\]|~$!]|^[-+#]|(?<=^\d+)[.)]/g, (character) => HTML_ENTITIES[character] ?? `\\${character}`)
    .replaceAll(/[@#]|:(?=\/\/)|www(?=\.)|GH(?=-\d)/gi, `$&${ZERO_WIDTH_SPACE}`)

/** Code fences in the content are indented, so that they cannot end the block. */
export function formatCodeBlock(lines: readonly string[]): string {
  const content = shorten(filterText(lines.join('\n')), MAX_BLOCK_LENGTH).replaceAll(/^(?= *```)/gm, '    ')
  return `\`\`\`\n${content}\n\`\`\``
}

const fold = (summary: string, blocks: readonly string[]): string =>
  [`<details><summary>${summary}</summary>`, ...blocks, '</details>'].join('\n\n')

/** Formats a collapsible code block. */
export const formatDetails = (summary: string, lines: readonly string[]): string =>
  fold(summary, [formatCodeBlock(lines)])

/** Keeps the last two lines, which in a warning say why it matters and what to do. */
function omitMiddle(lines: readonly string[]): readonly string[] {
  if (lines.length <= MAX_ITEMS) return lines
  const head = lines.slice(0, MAX_ITEMS - 3)
  return [...head, `and ${lines.length - head.length - 2} more`, ...lines.slice(-2)]
}

export function formatSection({ title, items, subitems = [] }: Section): string[] {
  const rest = items.length > MAX_ITEMS ? [`and ${items.length - MAX_ITEMS} more`] : []
  const formatSubitems = (i: number): string[] => omitMiddle(subitems[i] ?? []).map((line) => `  - ${escapeText(line)}`)
  const list = [
    ...items.slice(0, MAX_ITEMS).flatMap((item, i) => [`- ${escapeText(item)}`, ...formatSubitems(i)]),
    ...rest.map((item) => `- ${item}`),
  ]
  return items.length === 0 ? [] : [`**${title}**\n\n${list.join('\n')}`]
}

/** Returns the first blocks that fit into `maxBytes` together. */
function takeBlocksThatFit(blocks: readonly string[], maxBytes: number): string[] {
  let bytes = 0
  return blocks.filter((block) => (bytes += Buffer.byteLength(block) + 2) <= maxBytes)
}

const describeOmission = (count: number, noun: string): string =>
  `Too long for a comment: ${pluralize(count, `more ${noun}`)}. See the full report.`

export function formatComment(comment: Comment): string {
  const { command, status, entries, assumptions, isFolded } = comment
  // The marker lets a workflow find its earlier comment, and a later command overwrite the file.
  const head = [
    `<!-- orrery ${command} -->`,
    `### orrery ${command} ${HEADINGS_BY_STATUS[status]}`,
    ...comment.introduction,
  ]
  const sections = comment.sections.flatMap(formatSection)
  if (comment.coverage?.length) sections.push(formatDetails('Coverage', comment.coverage))
  const title = formatAssumptionHeading(assumptions)
  const assumed = formatCodeBlock(formatSimulatorAssumptions(assumptions))
  if (assumptions.length > 0) sections.push(isFolded ? `**${title}**\n\n${assumed}` : fold(title, [assumed]))
  const kept = takeBlocksThatFit(sections, MAX_COMMENT_BYTES / 2)
  const rest = kept.length < sections.length ? [describeOmission(sections.length - kept.length, 'section')] : []
  const tail = isFolded && sections.length > 0 ? [fold('Details', [...kept, ...rest])] : [...kept, ...rest]
  const shown = takeBlocksThatFit(entries, MAX_COMMENT_BYTES - Buffer.byteLength([...head, ...tail].join('\n\n')))
  const note = shown.length < entries.length ? [describeOmission(entries.length - shown.length, 'finding')] : []
  return `${[...head, ...shown, ...note, ...tail].join('\n\n')}\n`
}
