/** `grep`, `egrep` and `fgrep`. */
import type { FileEntry } from '../../files.ts'
import {
  compileShellPattern,
  findPatternMatches,
  hasBareCharacterClass,
  type ShellPatternSyntax,
  translateShellPattern,
} from '../patterns.ts'
import { assumeBusyBox, failShellCommand, type ShellCommandInvocation, splitLines } from './command.ts'
import { readDirectory } from './listing.ts'
import { booleanOption, defineTool, listOption, refuse, stringOption, type ToolInvocation, type Tools } from './tool.ts'
import { findFile, forEachInput, getText, joinPath, parsePlainCount, printLines } from './tool-io.ts'

const GREP_OPTIONS = {
  patterns: listOption('-e'),
  extended: booleanOption('-E'),
  fixed: booleanOption('-F'),
  ignoreCase: booleanOption('-i'),
  invert: booleanOption('-v'),
  wholeWord: booleanOption('-w'),
  wholeLine: booleanOption('-x'),
  asText: booleanOption('-a'),
  count: booleanOption('-c'),
  onlyNames: booleanOption('-l'),
  onlyMatching: booleanOption('-o'),
  quiet: booleanOption('-q'),
  noErrors: booleanOption('-s'),
  lineNumbers: booleanOption('-n'),
  noNames: booleanOption('-h'),
  withNames: booleanOption('-H'),
  recursive: booleanOption('-r'),
  maxCount: stringOption('-m'),
  after: stringOption('-A'),
  before: stringOption('-B'),
  context: stringOption('-C'),
}
type GrepInvocation = ToolInvocation<typeof GREP_OPTIONS>

const defineGrep = (syntax: ShellPatternSyntax) =>
  defineTool({
    options: GREP_OPTIONS,
    conflicts: [
      ['onlyMatching', 'wholeWord'],
      ['onlyMatching', 'invert'],
      ['onlyMatching', 'fixed'],
      ['onlyNames', 'count'],
      ['noNames', 'withNames'],
    ],
    failureStatus: 2,
    syntax: 'Patterns cannot have back-references.',
    stopsEarly: ({ options }) => Boolean(options.quiet || options.onlyNames || options.maxCount),
    streams({ options, operands }) {
      const needsEarlierLines =
        options.count || options.lineNumbers || options.after || options.before || options.context
      if (needsEarlierLines || operands.length > (options.patterns ? 0 : 1)) return undefined
      if (options.quiet || options.onlyNames || options.maxCount === '1') return 'lines until success'
      return options.maxCount === undefined ? 'lines' : undefined
    },
    run: (invocation) => runGrep(invocation, syntax),
  })

export const grepTools: Tools = { grep: defineGrep('basic'), egrep: defineGrep('extended'), fgrep: defineGrep('fixed') }

/** Returns a function that lists the matches in a line, or undefined for an invalid pattern. */
function compileSearch(invocation: GrepInvocation, patterns: readonly string[], defaultSyntax: ShellPatternSyntax) {
  const { run, options } = invocation
  const isExtended = options.extended || defaultSyntax === 'extended'
  const isFixed = options.fixed || defaultSyntax === 'fixed'
  if (isExtended && isFixed) assumeBusyBox(invocation, 'accepts -E together with -F')
  let syntax = options.extended ? 'extended' : defaultSyntax
  if (options.fixed) syntax = 'fixed'
  if (!isFixed && patterns.some(hasBareCharacterClass)) assumeBusyBox(invocation, 'accepts a class outside brackets')
  const source = patterns
    .flatMap((each) => each.split('\n'))
    .map((each) => translateShellPattern(each, syntax))
    .join('|')
  const pattern = compileShellPattern(run, options.wholeLine ? `^(?:${source})$` : source, options.ignoreCase)
  if (pattern === undefined) return undefined
  return (line: string): readonly string[] => {
    const matches: string[] = []
    for (const match of findPatternMatches(run, pattern, line)) {
      if (options.wholeWord && /\w/.test(line.charAt(match.start() - 1) + line.charAt(match.end()))) {
        // GNU's grep goes on to shorter and overlapping matches, which can be words only if this one spans a boundary.
        if (/\W/.test(line.slice(match.start(), match.end())))
          assumeBusyBox(invocation, '-w tries only the longest match')
        continue
      }
      matches.push(line.slice(match.start(), match.end()))
      if (!options.onlyMatching) break
    }
    return matches
  }
}

function listFilesBelow(invocation: ShellCommandInvocation, name: string): readonly string[] {
  if (findFile(invocation, name)?.kind !== 'directory') return [name]
  return readDirectory(invocation, name).flatMap((child) => listFilesBelow(invocation, joinPath(name, child)))
}

function runGrep(invocation: GrepInvocation, syntax: ShellPatternSyntax): number {
  const { options } = invocation
  const operands = [...invocation.operands]
  const patterns = options.patterns ?? operands.splice(0, 1)
  if (patterns.length === 0) return failShellCommand(invocation, 'no pattern', 2)
  if (options.onlyMatching && patterns.length > 1) refuse(invocation, '-o with several patterns')
  const search = compileSearch(invocation, patterns, syntax)
  if (search === undefined) return failShellCommand(invocation, `bad regex '${patterns.join('\n')}'`, 2)
  if (options.recursive && operands.length === 0) assumeBusyBox(invocation, '-r without a file')
  const names = options.recursive ? operands.flatMap((name) => listFilesBelow(invocation, name)) : operands
  if (names.length === 0 && operands.length > 0) return 1
  const showsNames = !options.noNames && (options.withNames || operands.length > 1 || names[0] !== operands[0])
  const maxCount = options.maxCount === undefined ? Infinity : parsePlainCount(invocation, options.maxCount)
  const before = parsePlainCount(invocation, options.before ?? options.context ?? '0')
  const after = parsePlainCount(invocation, options.after ?? options.context ?? '0')
  if (before + after > 0 && (options.onlyMatching || options.maxCount || names.length > 1))
    refuse(invocation, 'with context and -o, -m or several files')
  const hasContextOption = (options.before ?? options.after ?? options.context) !== undefined
  if (hasContextOption && before + after === 0) assumeBusyBox(invocation, 'prints no separators for a context of 0')
  let hasMatch = false
  const visit = (file: FileEntry, operand: string) => {
    const name = operand === '-' ? '(standard input)' : operand
    const lines = splitLines(getText(invocation, file))
    if (!options.asText && file.content.includes('\0')) assumeBusyBox(invocation, 'of a binary file')
    const matches = lines.map(search)
    const isSelected = (i: number): boolean => {
      const isMatch = (matches[i] ?? []).length > 0
      return options.invert ? !isMatch : isMatch
    }
    const selected = [...lines.keys()].filter(isSelected).slice(0, maxCount)
    hasMatch ||= selected.length > 0
    if (options.quiet) return 0
    if (options.onlyNames) return printLines(invocation, selected.length > 0 ? [name] : [])
    if (options.count) return printLines(invocation, [`${showsNames ? `${name}:` : ''}${selected.length}`])
    const format = (i: number, mark: string, text = lines[i]) =>
      `${showsNames ? name + mark : ''}${options.lineNumbers ? `${i + 1}${mark}` : ''}${text}`
    if (options.onlyMatching)
      return printLines(
        invocation,
        selected.flatMap((i) => (matches[i] ?? []).filter(Boolean).map((text) => format(i, ':', text))),
      )
    const selectedSet = new Set(selected)
    const output: string[] = []
    let next = 0
    for (const i of selected) {
      if (before + after > 0 && next > 0 && i - before > next) output.push('--')
      for (next = Math.max(next, i - before); next <= i + after && next < lines.length; next++)
        output.push(format(next, selectedSet.has(next) ? ':' : '-'))
    }
    return printLines(invocation, output)
  }
  const status = forEachInput(invocation, names, visit, (name) =>
    options.noErrors || (hasMatch && options.quiet) ? undefined : name,
  )
  if (status > 0 && !(hasMatch && options.quiet)) return 2
  return hasMatch ? 0 : 1
}
