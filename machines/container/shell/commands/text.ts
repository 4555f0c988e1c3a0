/** Tools that copy, count and filter text. */

import { decodeBase64, encodeBase64, encodeUtf8 } from '#base/encoding/base64'
import { createFileFromBytes } from '../../file-content.ts'
import { checkShellLimit, consumeShellStepBudgetForText } from '../limits.ts'
import { isAscii } from '../locale.ts'
import { isSinkFull, lacksSpace } from '../process.ts'
import {
  assumeBusyBox,
  failShellCommand,
  readStdinAsFile,
  resolveCommandPath,
  type ShellCommandInvocation,
} from './command.ts'
import { decodeEscape } from './print.ts'
import { booleanOption, defineTool, failArgument, refuse, stringOption, type Tools } from './tool.ts'
import {
  decodeBytes,
  describeOpenFailure,
  findWriteError,
  forEachInput,
  getByteSize,
  getBytes,
  getLines,
  getText,
  openOutput,
  parsePlainCount,
  printLines,
  printText,
  writeFileToSink,
} from './tool-io.ts'

const cat = defineTool({
  options: { numbered: booleanOption('-n') },
  streams: ({ options, operands }) => (options.numbered || operands.length > 0 ? undefined : 'text'),
  run(invocation) {
    if (invocation.options.numbered && invocation.operands.length > 1)
      assumeBusyBox(invocation, '-n with several files')
    let count = 0
    const addNumber = (line: string) => `${String(++count).padStart(6)}\t${line}`
    return forEachInput(
      invocation,
      invocation.operands,
      (file) => {
        if (invocation.options.numbered) printLines(invocation, getLines(invocation, file).map(addNumber))
        else writeFileToSink(invocation, file)
      },
      describeOpenFailure,
    )
  },
})

const tee = defineTool({
  options: { append: booleanOption('-a') },
  // After an error, `tee` goes on with the other files, whereas a stream would end.
  streams: (invocation) => {
    const mayFail = (name: string) =>
      findWriteError(invocation, name) !== undefined || lacksSpace(invocation.run, resolveCommandPath(invocation, name))
    return invocation.operands.filter((name) => name !== '-').some(mayFail) ? undefined : 'text'
  },
  run(invocation) {
    const input = readStdinAsFile(invocation)
    const appends = invocation.options.append || invocation.statusSoFar !== undefined
    const sinks = [invocation.process.out]
    let status = 0
    if (new Set(invocation.operands).size < invocation.operands.length) refuse(invocation, 'with a file named twice')
    for (const name of invocation.operands) {
      const sink = openOutput(invocation, name === '-' ? '/dev/stdout' : name, appends)
      if (typeof sink === 'string') status = failShellCommand(invocation, `${name}: ${sink}`)
      else if (input.size > 0 && isSinkFull(invocation.run, sink))
        status = failShellCommand(invocation, `${name}: I/O error`)
      else sinks.push(sink)
    }
    for (const sink of sinks) writeFileToSink(invocation, input, sink)
    return status
  },
})

const wc = defineTool({
  options: { lines: booleanOption('-l'), words: booleanOption('-w'), bytes: booleanOption('-c') },
  run(invocation) {
    const { options, operands } = invocation
    const hasSelection = Object.keys(options).length > 0
    const columns = (['lines', 'words', 'bytes'] as const).filter((column) => !hasSelection || options[column])
    const width = columns.length === 1 && operands.length <= 1 ? 0 : 9
    if (width > 0) assumeBusyBox(invocation, 'pads its columns as BusyBox does')
    const printRow = (counts: readonly number[], name: string) => {
      const row = counts.map((count) => String(count).padStart(width)).join(' ')
      printLines(invocation, [operands.length === 0 ? row : `${row} ${name}`])
    }
    let totals = columns.map(() => 0)
    const status = forEachInput(invocation, operands, (file, name) => {
      const counts = columns.map((column) => {
        if (column === 'bytes') return getByteSize(file)
        // Only a printable ASCII character starts a word.
        return getText(invocation, file).match(column === 'lines' ? /\n/g : /[!-~][^ \t-\r]*/g)?.length ?? 0
      })
      totals = totals.map((total, i) => total + (counts[i] ?? 0))
      printRow(counts, name)
    })
    if (operands.length > 1) printRow(totals, 'total')
    return status
  },
})

const uniq = defineTool({
  options: { count: booleanOption('-c'), repeated: booleanOption('-d'), unique: booleanOption('-u') },
  maxOperands: 2,
  maxSimulatedOperands: 1,
  run: (invocation) =>
    forEachInput(
      invocation,
      invocation.operands,
      (file) => {
        const { options } = invocation
        const groups: { line: string; count: number }[] = []
        for (const line of getLines(invocation, file)) {
          const last = groups.at(-1)
          if (last?.line === line) last.count++
          else groups.push({ line, count: 1 })
        }
        const shown = groups.filter(({ count }) => (count === 1 ? !options.repeated : !options.unique))
        printLines(
          invocation,
          shown.map(({ line, count }) => (options.count ? `${String(count).padStart(7)} ${line}` : line)),
        )
      },
      describeOpenFailure,
    ),
})

const cut = defineTool({
  options: {
    bytes: stringOption('-b', '-c'),
    fields: stringOption('-f'),
    delimiter: stringOption('-d'),
    onlyDelimited: booleanOption('-s'),
  },
  conflicts: [
    ['bytes', 'fields'],
    ['bytes', 'delimiter'],
    ['bytes', 'onlyDelimited'],
  ],
  streams: ({ operands }) => (operands.length > 0 ? undefined : 'lines'),
  run(invocation) {
    const { bytes, fields, delimiter = '\t', onlyDelimited } = invocation.options
    const list = fields ?? bytes
    if (list === undefined) return failShellCommand(invocation, 'expected a list of bytes, characters, or fields')
    if (!/^[\t -~]$/.test(delimiter)) refuse(invocation, `-d '${delimiter}'`)
    if (!/^[-\d,\s]+$/.test(list)) failArgument(invocation, `invalid list '${list}'`)
    const ranges = list.split(',').map((range) => {
      if (!/^(?:[1-9]\d*)?(?:-(?:[1-9]\d*)?)?$/.test(range) || !/\d/.test(range))
        refuse(invocation, `with the list '${list}'`)
      const [first, last = first] = range.split('-')
      return { first: Number(first || 1), last: Number(last || Infinity) }
    })
    checkShellLimit('characters in a pattern', list.length)
    const overlap = ranges.some((a) => ranges.some((b) => a !== b && a.first <= b.first && b.first <= a.last))
    if (ranges.some(({ first, last }) => first > last)) failArgument(invocation, 'invalid decreasing range')
    if (overlap) refuse(invocation, `with the list '${list}'`)
    const isSelected = (_: unknown, i: number) => ranges.some(({ first, last }) => first <= i + 1 && i + 1 <= last)
    const cutLine = (line: string): string[] => {
      if (fields === undefined) return [decodeBytes(invocation, encodeUtf8(line).filter(isSelected))]
      const parts = line.split(delimiter)
      // BusyBox 1.35 prints more than POSIX specifies in these two cases.
      if (line === '' && onlyDelimited) refuse(invocation, '-s of an empty line')
      if (parts.length > 1 && ranges.length > 1 && ranges.some(({ first }) => first > parts.length))
        refuse(invocation, `-f ${list} of a shorter line`)
      if (parts.length > 1) return [parts.filter(isSelected).join(delimiter)]
      return onlyDelimited ? [] : [line]
    }
    return forEachInput(invocation, invocation.operands, (file) => {
      consumeShellStepBudgetForText(invocation.run, file.content.length * ranges.length)
      printLines(invocation, getLines(invocation, file).flatMap(cutLine))
    })
  },
})

const ASCII = Array.from({ length: 128 }, (_, code) => String.fromCharCode(code))
const CHARACTER_CLASSES = new Map([
  ['[:alnum:]', /[\da-z]/i],
  ['[:alpha:]', /[a-z]/i],
  ['[:blank:]', /[\t ]/],
  ['[:digit:]', /\d/],
  ['[:lower:]', /[a-z]/],
  ['[:punct:]', /[!-/:-@[-`{-~]/],
  ['[:space:]', /\s/],
  ['[:upper:]', /[A-Z]/],
])

/** Returns the characters of an operand of `tr`, with ranges and classes written out. */
function expandCharacterSet(invocation: ShellCommandInvocation, set: string): readonly string[] {
  checkShellLimit('characters in a pattern', set.length)
  // Versions of BusyBox disagree on whether an escaped dash forms a range.
  if (!isAscii(set) || /\[=|\\-/.test(set)) refuse(invocation, set)
  if (/\[.+\*\d*\]|\\[^abfnrtv0-7\\]/.test(set)) assumeBusyBox(invocation, set)
  const decoded = set.replace(/\\(?:[0-7]{1,3}|x[\da-fA-F]{1,2}|.)/gs, (sequence) => decodeEscape(invocation, sequence))
  return (decoded.match(/\[:\w+:\]|.-.|./gs) ?? []).flatMap((token) => {
    if (token.length === 1) return [token]
    if (token.length === 3 && token.charAt(0) > token.charAt(2)) assumeBusyBox(invocation, 'accepts a reversed range')
    if (token.length === 3) return ASCII.slice(token.charCodeAt(0), token.charCodeAt(2) + 1)
    const members = CHARACTER_CLASSES.get(token) ?? refuse(invocation, token)
    return ASCII.filter((char) => members.test(char))
  })
}

const tr = defineTool({
  options: { complement: booleanOption('-c'), delete: booleanOption('-d'), squeeze: booleanOption('-s') },
  optionPosition: 'first',
  minOperands: 1,
  maxSimulatedOperands: 2,
  syntax: 'ASCII characters, ranges and common classes',
  streams: ({ options }) => (options.squeeze ? undefined : 'text'),
  run(invocation) {
    const { options, operands } = invocation
    const [listed = [], to] = operands.map((set) => expandCharacterSet(invocation, set))
    if (to?.length === 0) return failShellCommand(invocation, 'STRING2 cannot be empty')
    const expectsTwoSets = options.delete === options.squeeze
    const onlySqueezes = options.squeeze && !options.delete
    if (!onlySqueezes && expectsTwoSets !== (to !== undefined)) assumeBusyBox(invocation, 'with this number of sets')
    // GNU's tr translates to a class only to change the case.
    const changesCase = !options.complement && operands.every((set) => /^\[:(?:lower|upper):\]$/.test(set))
    if (!options.delete && operands[1]?.includes('[:') && !changesCase)
      assumeBusyBox(invocation, 'translates to a class')
    const from = options.complement ? ASCII.filter((char) => !listed.includes(char)) : listed
    const replacements = new Map(from.map((char, i) => [char, options.delete ? '' : (to?.[i] ?? to?.at(-1) ?? char)]))
    const squeezed = new Set(options.squeeze ? (to ?? from) : [])
    return forEachInput(invocation, [], (file) => {
      const content = getText(invocation, file)
      if (options.complement && !isAscii(content)) refuse(invocation, '-c of text other than ASCII')
      const output: string[] = []
      for (const char of content) {
        const replacement = replacements.get(char) ?? char
        const isRepeat = replacement === output.at(-1) && squeezed.has(replacement)
        if (replacement !== '' && !isRepeat) output.push(replacement)
      }
      printText(invocation, output.join(''))
    })
  },
})

const base64 = defineTool({
  options: { decode: booleanOption('-d'), width: stringOption('-w') },
  maxOperands: 1,
  run: (invocation) =>
    forEachInput(invocation, invocation.operands, (file) => {
      if (invocation.options.decode) {
        const text = getText(invocation, file)
        const { bytes, errorOffset } = decodeBase64(text.replaceAll('\n', ''))
        if (errorOffset !== undefined) refuse(invocation, '-d of invalid input')
        if (text.includes('\r')) assumeBusyBox(invocation, '-d ignores carriage returns')
        return writeFileToSink(invocation, createFileFromBytes(bytes))
      }
      const encoded = encodeBase64(getBytes(invocation, file))
      const width = parsePlainCount(invocation, invocation.options.width ?? '76')
      if (width === 0) return printText(invocation, encoded)
      return printLines(invocation, encoded.match(new RegExp(`.{1,${width}}`, 'g')) ?? [])
    }),
})

export const textTools: Tools = { base64, cat, cut, tee, tr, uniq, wc }
