/** `sed`, with the commands that need neither the hold space nor branches. */

import { createTextFile, findMountForPath } from '../../files.ts'
import {
  CHARACTERS_PER_SHELL_INTERPRETER_STEP,
  consumeShellStepBudgetForText,
  UnsupportedScriptError,
} from '../limits.ts'
import { compileShellPattern, findPatternMatches, hasBareCharacterClass, translateShellPattern } from '../patterns.ts'
import { lacksSpace, NO_SPACE, replaceContainerFile, type ShellRunContext } from '../process.ts'
import { assumeBusyBox, failShellCommand, resolveCommandPath, splitLines } from './command.ts'
import { streamInput } from './streaming.ts'
import { booleanOption, defineTool, failArgument, listOption, refuse, type ToolInvocation } from './tool.ts'
import { findWriteError, forEachInput, getText, printText } from './tool-io.ts'

const SED_OPTIONS = {
  scripts: listOption('-e'),
  extended: booleanOption('-E', '-r'),
  inPlace: booleanOption('-i'),
  quiet: booleanOption('-n'),
}
type SedInvocation = ToolInvocation<typeof SED_OPTIONS>
type Pattern = NonNullable<ReturnType<typeof compileShellPattern>>
type Address = number | '$' | Pattern

interface Substitution {
  readonly pattern: Pattern
  readonly replacement: string
  readonly flags: string
}
interface SedCommand {
  readonly first: Address | undefined
  readonly last: Address | undefined
  readonly isNegated: boolean
  readonly name: string
  /** The line that `a`, `i` or `c` adds. */
  readonly text?: string
  readonly substitution?: Substitution
}

export const sedTool = defineTool({
  options: SED_OPTIONS,
  syntax:
    'The commands `s`, `d`, `p`, `q` and `=`, and the one-line forms of `a`, `i` and `c`. An address can be a line number, `$`, a pattern or a range, and `!` negates it.',
  stopsEarly: ({ argv }) => argv.some((word) => /q *(?:;|$)/m.test(word)),
  run(invocation) {
    const { options, argv } = invocation
    // In `-ie`, the `e` is the suffix of a backup.
    if (argv.some((word) => /^-[Ern]*i./.test(word))) refuse(invocation, '-i with a suffix')
    const names = [...invocation.operands]
    const scripts = options.scripts ?? names.splice(0, 1)
    if (scripts.length === 0 || (options.inPlace && names.length === 0))
      return failShellCommand(invocation, 'missing operand')
    const commands = parseScript(invocation, scripts.join('\n'))
    if (names.length > 0 || commands.some(dependsOnPosition)) return editFiles(invocation, commands, names)
    return streamInput(invocation, 'lines', 1, (chunk) => editFiles({ ...invocation, chunk }, commands, names))
  },
})

const dependsOnPosition = ({ first, last, name }: SedCommand): boolean =>
  typeof first === 'number' || first === '$' || last !== undefined || name === 'q' || name === '='

function editFiles(invocation: SedInvocation, commands: readonly SedCommand[], names: readonly string[]): number {
  const { run, options } = invocation
  if (options.inPlace && names.length > 1 && commands.some(({ name }) => name === 'q')) refuse(invocation, '-i with q')
  let input = ''
  let writeStatus = 0
  const status = forEachInput(invocation, names, (file, name) => {
    const text = getText(invocation, file)
    const isUnterminated = text !== '' && !text.endsWith('\n')
    if (isUnterminated && commands.some((command) => command.name === 'p'))
      assumeBusyBox(invocation, 'p ends the last line')
    if (!options.inPlace) {
      input += input === '' || text === '' || input.endsWith('\n') ? text : `\n${text}`
      return
    }
    const path = resolveCommandPath(invocation, name)
    // The edited copy is renamed over the file, which fails for a file that is mounted by itself.
    const isMountPoint = findMountForPath(run.files, path)?.path === path
    const error = isMountPoint ? 'Device or resource busy' : findWriteError(invocation, name)
    if (error === undefined && lacksSpace(run, path))
      writeStatus = failShellCommand(invocation, `can't create temp file '${name}XXXXXX': ${NO_SPACE}`)
    else if (error === undefined) {
      const edited = createTextFile(editText(invocation, commands, text))
      replaceContainerFile(run, path, file.mode === undefined ? edited : { ...edited, mode: file.mode })
    } else writeStatus = failShellCommand(invocation, `${name}: ${error}`)
  })
  printText(invocation, editText(invocation, commands, input))
  return status || writeStatus
}

function parseScript(invocation: SedInvocation, script: string): readonly SedCommand[] {
  let rest = script
  let hasPattern = false
  function take(token: RegExp): string {
    const text = token.exec(rest)?.[0] ?? ''
    rest = rest.slice(text.length)
    return text
  }
  function takeUntil(delimiter: string, token: RegExp): string {
    let text = ''
    for (let next = take(token); next !== delimiter; next = take(token)) {
      if (next === '') failArgument(invocation, `unmatched '${delimiter}'`)
      text += next
    }
    return text
  }
  // A delimiter in a bracket expression does not end the pattern.
  const takePattern = (delimiter: string) => takeUntil(delimiter, /^(?:\[\^?\]?[^\]\n]{0,256}\]|\\[^]|.)/)
  function compile(source: string, ignoreCase = false): Pattern {
    if (source === '' && !hasPattern) failArgument(invocation, 'no previous regexp')
    if (source === '') refuse(invocation, 'with an empty pattern')
    hasPattern = true
    if (hasBareCharacterClass(source)) assumeBusyBox(invocation, 'accepts a class outside brackets')
    const operators = source.replace(/\\.|\[\^?\]?[^\]]{0,256}\]/g, '.')
    // Unlike grep, sed takes every brace of an extended expression for a count, as in a template's `{{name}}`.
    if (invocation.options.extended && /\{(?![\d,]{1,9}\})/.test(operators))
      failArgument(invocation, `bad regex '${source}'`)
    const translated = translateShellPattern(
      source.replace(/\\./g, (escape) => CONTROL_ESCAPES[escape] ?? escape),
      invocation.options.extended ? 'extended' : 'basic',
    )
    const pattern = compileShellPattern(invocation.run, translated, ignoreCase)
    if (pattern === undefined) failArgument(invocation, `bad regex '${source}'`)
    return pattern
  }
  function takeAddress(): Address | undefined {
    if (take(/^\$/)) return '$'
    if (take(/^\//)) return compile(takePattern('/'))
    return Number(take(/^[1-9]\d*/)) || undefined
  }
  function takeSubstitution(): Substitution {
    const delimiter = take(/^./) || failArgument(invocation, 'bad format in substitution expression')
    const source = takePattern(delimiter)
    const replacement = takeUntil(delimiter, /^(?:\\[^]|.)/)
    const flags = take(/^[^;\n#}]*/).trim()
    if (/^[gpiI\d]*[^gpiI\dwemM\s]/.test(flags)) failArgument(invocation, 'bad option in substitution expression')
    if (!/^(?:[gpiI]*|[1-9]\d*[piI]*)$/.test(flags)) refuse(invocation, `s with the flags ${flags}`)
    if (/\\[ULul]/.test(replacement)) refuse(invocation, 's with case conversion')
    const pattern = compile(source, /i/i.test(flags))
    const lacksGroup = [...replacement.matchAll(/\\(.)/g)].some(([, digit]) => Number(digit) > pattern.groupCount())
    const escapesOperator = delimiter === '|' && source.includes('\\|')
    if (lacksGroup || escapesOperator || /\\[acdfovx]/.test(replacement))
      assumeBusyBox(invocation, 's with this escape')
    return { pattern, replacement, flags }
  }
  const commands: SedCommand[] = []
  for (take(/^[\s;]*/); rest !== ''; take(/^[\s;]*/)) {
    const first = takeAddress()
    if (/^,(?:[a-z]|$)/.test(rest)) failArgument(invocation, 'no address after comma')
    const last = take(/^,/) ? (takeAddress() ?? refuse(invocation, 'with this range')) : undefined
    const isNegated = take(/^ *!? */).includes('!')
    const command = { first, last, isNegated, name: take(/^./) }
    if (command.name === '') failArgument(invocation, 'missing command')
    if (/[fjkmouA-CEJKOSUVX-Z]/.test(command.name)) failArgument(invocation, `unsupported command ${command.name}`)
    if (command.name === 's') commands.push({ ...command, substitution: takeSubstitution() })
    else if (/[dpq=]/.test(command.name) && /^ *(?:[;\n]|$)/.test(rest)) commands.push(command)
    else if (/[aic]/.test(command.name) && last === undefined) {
      take(/^ *(?:\\\n?)?/)
      const text = take(/^.*/)
      if (text === '' || text.includes('\\')) refuse(invocation, `${command.name} with escapes or without text`)
      commands.push({ ...command, text })
    } else refuse(invocation, `command '${command.name}'`)
  }
  return commands
}

const CONTROL_ESCAPES: Readonly<Record<string, string>> = { '\\n': '\n', '\\r': '\r', '\\t': '\t' }

function editText({ run, options }: SedInvocation, commands: readonly SedCommand[], input: string): string {
  const lines = splitLines(input)
  const openRanges = new Set<SedCommand>()
  const startedRanges = new Set<SedCommand>()
  function isSelected(command: SedCommand, line: string, number: number): boolean {
    const { first, last } = command
    const matches = (address: Address): boolean => {
      if (typeof address === 'object') return findPatternMatches(run, address, line).next().done !== true
      return number === (address === '$' ? lines.length : address)
    }
    if (first === undefined) return true
    if (last === undefined) return matches(first)
    // An earlier `d` may have hidden the line on which a range starts or ends.
    if (typeof first === 'number' && typeof last !== 'object')
      return number === first || (number > first && (last === '$' || number <= last))
    const wasOpen = openRanges.delete(command) && !(typeof last === 'number' && number > last)
    const starts = typeof first === 'number' ? number >= first && !startedRanges.has(command) : matches(first)
    if (!wasOpen && !starts) return false
    startedRanges.add(command)
    const isEnd = typeof last === 'number' ? number >= last : wasOpen && matches(last)
    if (!isEnd) openRanges.add(command)
    return true
  }
  let output = ''
  let lacksNewline = false
  function print(text: string, omitsNewline = false): void {
    consumeShellStepBudgetForText(run, text.length)
    output += `${lacksNewline ? '\n' : ''}${text}${omitsNewline ? '' : '\n'}`
    lacksNewline = omitsNewline
  }
  for (const [i, original] of lines.entries()) {
    consumeShellStepBudgetForText(run, commands.length * CHARACTERS_PER_SHELL_INTERPRETER_STEP)
    const isUnterminated = i === lines.length - 1 && !input.endsWith('\n')
    const appended: string[] = []
    let line = original
    let endedBy: string | undefined
    for (const command of commands) {
      if (isSelected(command, line, i + 1) === command.isNegated) continue
      const { name, text = '', substitution } = command
      if (substitution !== undefined) {
        const edited = substitute(run, substitution, line)
        line = edited ?? line
        if (edited !== undefined && substitution.flags.includes('p')) print(line, isUnterminated)
      } else if (name === 'p') print(line)
      else if (name === '=') print(String(i + 1))
      else if (name === 'a') appended.push(text)
      else if (name === 'i' || name === 'c') print(text)
      if (!'cdq'.includes(name)) continue
      endedBy = name
      break
    }
    if (!options.quiet && endedBy !== 'c' && endedBy !== 'd') print(line, isUnterminated)
    for (const text of appended) print(text)
    if (endedBy === 'q') break
  }
  return output
}

/** Returns undefined if nothing was replaced. */
function substitute(
  run: ShellRunContext,
  { pattern, replacement, flags }: Substitution,
  line: string,
): string | undefined {
  let matchesToSkip = (Number.parseInt(flags, 10) || 1) - 1
  const repeatsBoundary = /[g\d]/.test(flags) && /\\b/i.test(pattern.pattern())
  let edited = ''
  let end: number | undefined
  for (const match of findPatternMatches(run, pattern, line)) {
    if (repeatsBoundary) {
      // BusyBox searches the rest of the line afresh, and so finds a word boundary at its start.
      const touchesOther = match.start() === end || pattern.matcher(line.slice(match.end())).lookingAt()
      if (touchesOther || match.start() === match.end())
        throw new UnsupportedScriptError('sed with adjacent matches of a word boundary')
    }
    if (matchesToSkip-- > 0) continue
    consumeShellStepBudgetForText(run, replacement.length * (1 + match.end() - match.start()))
    edited += line.slice(end, match.start())
    edited += replacement.replace(/&|\\(.)/gs, (escape, char: string = '0') => {
      if (/\d/.test(char)) return Number(char) > match.groupCount() ? '' : (match.group(Number(char)) ?? '')
      return CONTROL_ESCAPES[escape] ?? char
    })
    end = match.end()
    if (!flags.includes('g')) break
  }
  return end === undefined ? undefined : edited + line.slice(end)
}
