/** `sort`, in the C locale. */
import { compareStrings } from '#base/collections/compare'
import type { FileEntry } from '../../files.ts'
import { consumeShellStepBudgetForText } from '../limits.ts'
import { assumeBusyBox, type ShellCommandInvocation } from './command.ts'
import { booleanOption, defineTool, failArgument, failInBusyBox, listOption, refuse, stringOption } from './tool.ts'
import { forEachInput, getLines, printLines } from './tool-io.ts'

interface Ordering {
  readonly numeric?: boolean
  readonly reverse?: boolean
  readonly ignoreCase?: boolean
}
interface SortKey extends Ordering {
  readonly firstField: number
  readonly lastField: number
}

const NUMBER_UNKNOWN_TO_GNU = /\+\d|\de-?\d|\b(?:0x|inf)/i

export const sortTool = defineTool({
  options: {
    numeric: booleanOption('-n'),
    reverse: booleanOption('-r'),
    ignoreCase: booleanOption('-f'),
    unique: booleanOption('-u'),
    keys: listOption('-k'),
    separator: stringOption('-t'),
  },
  failureStatus: 2,
  syntax: 'A key of `-k` selects whole fields, and can have the modifiers `n` and `r`.',
  run(invocation) {
    const { options } = invocation
    const { separator } = options
    if (separator === '\\0') failInBusyBox(invocation, 'bad -t parameter')
    if (separator !== undefined && separator.length !== 1) failArgument(invocation, 'bad -t parameter')
    const keys = (options.keys ?? ['1']).map((key) => parseKey(invocation, key, options))
    const files: FileEntry[] = []
    if (forEachInput(invocation, invocation.operands, (file) => files.push(file)) > 0) return 2
    for (const { content } of files) consumeShellStepBudgetForText(invocation.run, content.length * keys.length)
    const rows = files
      .flatMap((file) => getLines(invocation, file))
      .map((line) => ({ line, values: keys.map((key) => extractKey(line, key, separator)) }))
    if (rows.some(({ values }) => values.some(Number.isNaN))) refuse(invocation, '-n of NaN')
    type Row = (typeof rows)[number]
    const compareKeys = (a: Row, b: Row): number => {
      for (const [i, { reverse }] of keys.entries()) {
        const left = a.values[i] ?? ''
        const right = b.values[i] ?? ''
        if (left !== right) return (left < right ? -1 : 1) * (reverse ? -1 : 1)
      }
      return 0
    }
    rows.sort((a, b) => compareKeys(a, b) || compareStrings(a.line, b.line) * (options.reverse ? -1 : 1))
    const shown = rows.filter((row, i) => !options.unique || i === 0 || compareKeys(row, rows[i - 1] as Row) !== 0)
    if (options.unique && shown.length < new Set(rows.map(({ line }) => line)).size)
      assumeBusyBox(invocation, '-u of different lines with equal keys')
    if (keys.some(({ numeric }) => numeric) && rows.some(({ line }) => NUMBER_UNKNOWN_TO_GNU.test(line)))
      assumeBusyBox(invocation, '-n of numbers that are not plain decimals')
    return printLines(
      invocation,
      shown.map(({ line }) => line),
    )
  },
})

/** A key with letters of its own ignores the global options. */
function parseKey(invocation: ShellCommandInvocation, text: string, global: Ordering): SortKey {
  if (!/^\+?0*[1-9]/.test(text)) failArgument(invocation, 'bad field specification')
  const [, first, last] = /^([1-9]\d*)[nr]*(?:,([1-9]\d*)[nr]*)?$/.exec(text) ?? refuse(invocation, `-k ${text}`)
  const ordering = /[nr]/.test(text) ? { numeric: text.includes('n'), reverse: text.includes('r') } : global
  return { ...ordering, firstField: Number(first), lastField: Number(last ?? Infinity) }
}

/** BusyBox reads a number with atof(3). */
function parseLeadingNumber(text: string): number {
  if (/^\s*[-+]?nan/i.test(text)) return Number.NaN
  if (/^\s*[-+]?0x/i.test(text)) return Number.parseInt(text, 16) || 0
  return Number.parseFloat(text.replace(/inf/i, 'Infinity')) || 0
}

function extractKey(line: string, key: SortKey, separator: string | undefined): string | number {
  // Without a separator, a field includes the blanks before it.
  const text = line
    .split(separator ?? /(?<=[^ \t-\r])(?=[ \t-\r])/)
    .slice(key.firstField - 1, key.lastField)
    .join(separator ?? '')
  if (key.numeric) return parseLeadingNumber(text)
  return key.ignoreCase ? text.replace(/[a-z]+/g, (letters) => letters.toUpperCase()) : text
}
