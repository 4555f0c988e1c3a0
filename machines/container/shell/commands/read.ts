/** The builtins that parse text into variables: `read` and `getopts`. */

import { requireText } from '../binary-data.ts'
import { assumeDialect } from '../dialect.ts'
import { joinSegments, splitFields, type WordSegment } from '../fields.ts'
import { consumeShellStepBudgetForText, UnsupportedScriptError } from '../limits.ts'
import { requireAscii } from '../locale.ts'
import { hasWriter, peekPipe, takeFromPipe } from '../pipes.ts'
import { type Mutable, type ShellProcess, writeToShellOutputSink } from '../process.ts'
import { getStream } from '../redirect.ts'
import { DEFAULT_IFS, getVariable, isVariableName, setVariable } from '../variables.ts'
import { failShellCommand, reportOpenStdin, waitForInput } from './command.ts'
import { booleanOption, defineTool, stringOption } from './tool.ts'

export const readBuiltin = defineTool({
  options: {
    raw: booleanOption('-r'),
    silent: booleanOption('-s'),
    prompt: stringOption('-p'),
    delimiter: stringOption('-d'),
    count: stringOption('-n'),
    descriptor: stringOption('-u'),
  },
  optionPosition: 'first',
  run(invocation) {
    const { run, process, options, operands: names } = invocation
    const { raw = false, prompt: _, ...extensions } = options
    if (process.dialect === 'dash' && (names.length === 0 || Object.keys(extensions).length > 0))
      throw new UnsupportedScriptError('this form of read in dash')
    if (names.length === 0 || Object.keys(extensions).length > 0)
      assumeDialect(run, process.dialect, 'this form of read')
    const badName = names.find((name) => !isVariableName(name))
    if (badName !== undefined) return failShellCommand(invocation, `'${badName}': bad variable name`)
    const source = getStream(process, Number(options.descriptor ?? 0))
    const maxLength = Number(options.count ?? Number.POSITIVE_INFINITY)
    if (source?.to !== 'reader' || !(maxLength > 0)) throw new UnsupportedScriptError('read with this -u or -n')
    if (source === process.input) reportOpenStdin(invocation)
    const line = scanLine(peekPipe(run, source), (options.delimiter ?? '\n')[0] ?? '\0', raw, maxLength)
    consumeShellStepBudgetForText(run, line.length)
    if (joinSegments(line.segments).includes('\0')) throw new UnsupportedScriptError('read of a NUL character')
    if (!line.isComplete && hasWriter(run, source)) return waitForInput(invocation, source)
    if (options.count !== undefined) requireAscii(joinSegments(line.segments), 'read -n of')
    requireText(takeFromPipe(run, source, line.length))
    if (names.length === 0) setVariable(process, 'REPLY', joinSegments(line.segments))
    else assignFields(process, names, line.segments)
    return line.isComplete ? 0 : 1
  },
})

/** Finds the first line of `text`. Its `length` includes the delimiter and the backslashes. */
function scanLine(text: string, delimiter: string, isRaw: boolean, maxLength: number) {
  const segments: WordSegment[] = []
  let start = 0
  let at = 0
  for (; at < Math.min(text.length, maxLength) && text[at] !== delimiter; at++) {
    if (isRaw || text[at] !== '\\') continue
    segments.push({ kind: 'expanded', text: text.slice(start, at) })
    const escaped = text[++at] ?? '\n'
    if (escaped !== '\n') segments.push({ kind: 'quoted', text: escaped })
    start = at + 1
  }
  segments.push({ kind: 'expanded', text: text.slice(start, at) })
  if (at >= maxLength) return { segments, length: at, isComplete: true }
  return { segments, length: at + 1, isComplete: at < text.length }
}

/** The last variable gets the rest of the line, with its separators. */
function assignFields(process: Mutable<ShellProcess>, names: readonly string[], line: readonly WordSegment[]): void {
  const ifs = getVariable(process, 'IFS') ?? DEFAULT_IFS
  const fields = splitFields(line, ifs)
  const text = joinSegments(line)
  let end = text.length
  while (end > 0 && ifs.includes(text.charAt(end - 1)) && DEFAULT_IFS.includes(text.charAt(end - 1))) end--
  for (const [i, name] of names.entries()) {
    const takesRest = i === names.length - 1 && fields.length > names.length
    setVariable(process, name, takesRest ? text.slice(fields[i]?.start, end) : joinSegments(fields[i]?.segments ?? []))
  }
}

export const getoptsBuiltin = defineTool({
  options: {},
  optionPosition: 'nowhere',
  run(invocation) {
    const { run, process, operands } = invocation
    const [letters = '', name, ...given] = operands
    if (name === undefined) return failShellCommand(invocation, 'usage: getopts optstring var [arg]', 2)
    // Shells differ in whether a function has its own position.
    if (process.functionName !== undefined && process.dialect !== 'bash')
      throw new UnsupportedScriptError('getopts in a function')
    const args = given.length > 0 ? given : process.parameters.slice(1)
    // While letters of a word such as `-ab` remain, OPTIND of ash already points to the next word.
    const lead = process.dialect === 'bash' ? 0 : 1
    const position = (Number(getVariable(process, 'OPTIND')) || 1) - (process.optionOffset > 0 ? lead : 0)
    const word = args[position - 1] ?? ''
    const offset = process.optionOffset || 1
    const letter = word.charAt(offset)
    const rest = word.slice(offset + 1)
    const report = (option: string, value: string | undefined, wordCount: number): number => {
      setVariable(process, name, option)
      setVariable(process, 'OPTARG', value)
      setVariable(process, 'OPTIND', String(position + (wordCount || lead)))
      process.optionOffset = wordCount === 0 ? offset + 1 : 0
      return 0
    }
    const fail = (silentOption: string, message: string): number => {
      if (letters.startsWith(':')) return report(silentOption, letter, rest === '' ? 1 : 0)
      writeToShellOutputSink(run, process.err, `${message}\n`)
      return report('?', undefined, rest === '' ? 1 : 0)
    }
    if (word === '--' || !/^-./.test(word)) {
      report('?', undefined, 1)
      if (word !== '--') setVariable(process, 'OPTIND', String(position))
      return 1
    }
    if (letter === ':' || !letters.includes(letter)) return fail('?', `Illegal option -${letter}`)
    if (!letters.includes(`${letter}:`)) return report(letter, '', rest === '' ? 1 : 0)
    if (rest !== '') return report(letter, rest, 1)
    return position < args.length ? report(letter, args[position], 2) : fail(':', `No arg for -${letter} option`)
  },
})
