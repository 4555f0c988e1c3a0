/** Translates POSIX regular expressions to RE2, which matches in linear time. */
import { RE2JS, RE2JSException } from 're2js'
import { deepEqual } from '#base/collections/equality'
import {
  CHARACTERS_PER_SHELL_INTERPRETER_STEP,
  checkShellLimit,
  consumeShellStepBudgetForText,
  UnsupportedScriptError,
} from './limits.ts'
import { isAscii, spellBytes } from './locale.ts'
import type { ShellRunContext } from './process.ts'

export type ShellPatternSyntax = 'basic' | 'extended' | 'fixed'

/** @throws {UnsupportedScriptError} For back-references, which RE2 lacks. */
export function translateShellPattern(pattern: string, syntax: ShellPatternSyntax): string {
  checkShellLimit('characters in a pattern', pattern.length)
  if (syntax === 'fixed') return RE2JS.quote(pattern)
  const tokens = tokenize(pattern)
  rejectAmbiguousTokens(tokens, syntax)
  const translated: string[] = []
  for (const [i, token] of tokens.entries()) {
    if (token.length > 1 && token.startsWith('[')) translated.push(token)
    else if (syntax === 'basic') translated.push(translateBasicToken(token, translated.at(-1), tokens[i + 1]))
    else translated.push(translateEscape(token))
  }
  return translated.join('')
}

/** Refuses what POSIX leaves undefined and RE2 reads differently from the C libraries. */
function rejectAmbiguousTokens(tokens: readonly string[], syntax: ShellPatternSyntax): void {
  let depth = 0
  for (const [i, token] of tokens.entries()) {
    const previous = tokens[i - 1] ?? '('
    const next = tokens[i + 1] ?? ''
    depth += Number(token === '(') - Number(token === ')')
    const repeatsNothing = '*+?'.includes(token) && '(|^'.includes(previous)
    const repeatsTwice =
      syntax === 'extended' ? '*+'.includes(token) && '*+?'.includes(previous) : token + previous === '**'
    // RE2 has only `\b`, which means the same next to a word character.
    const isLoneBoundary = (token === '\\<' && !/^\w$/.test(next)) || (token === '\\>' && !/^\w$/.test(previous))
    const lacksMinimum = token === (syntax === 'extended' ? '{' : '\\{') && next === ','
    const isMisplaced = syntax === 'extended' && (repeatsNothing || depth < 0)
    const chainsRanges = /\w-\w-[^\]]/.test(token)
    if (chainsRanges || isMisplaced || repeatsTwice || isLoneBoundary || lacksMinimum || /^\\[nrtx`']$/.test(token))
      throw new UnsupportedScriptError(`${token} in the regular expression ${tokens.join('')}`)
  }
}

/** Splits into single characters, escapes, and bracket expressions; the last are already in RE2 syntax. */
function tokenize(pattern: string): readonly string[] {
  const tokens: string[] = []
  for (let at = 0; at < pattern.length;) {
    const bracket = pattern[at] === '[' ? readBracket(pattern, at) : undefined
    const end = bracket?.end ?? at + (pattern[at] === '\\' ? 2 : 1)
    tokens.push(bracket?.source ?? pattern.slice(at, end))
    at = end
  }
  return tokens
}

/** In a POSIX bracket expression a backslash is literal, and so is a leading `]`. */
function readBracket(pattern: string, start: number): { source: string; end: number } | undefined {
  const isNegated = pattern[start + 1] === '^'
  const first = start + (isNegated ? 2 : 1)
  if (!pattern.includes(']', first)) return undefined
  let source = isNegated ? '[^' : '['
  for (let at = first; at < pattern.length;) {
    const char = pattern[at] as string
    if (char === ']' && at > first) return { source: `${source}]`, end: at + 1 }
    const named = /^\[:[a-z]{1,6}:\]/.exec(pattern.slice(at))?.[0]
    source += named ?? ('\\[]'.includes(char) ? `\\${char}` : char)
    at += named?.length ?? 1
  }
  return undefined
}

function translateBasicToken(token: string, previous: string | undefined, next: string | undefined): string {
  const char = token.slice(-1)
  if ('(){}|+?'.includes(char)) return token === char ? `\\${char}` : char
  const isFirst = previous === undefined || previous === '(' || previous === '|'
  if (token === '^' && !isFirst) return '\\^'
  if (token === '*' && (isFirst || previous === '^')) return '\\*'
  if (token === '$' && next !== undefined && next !== '\\)' && next !== '\\|') return '\\$'
  return translateEscape(token)
}

function translateEscape(token: string): string {
  const escaped = token[1]
  if (escaped === undefined || 'wWsSbB'.includes(escaped)) return token
  if (/[1-9]/.test(escaped)) throw new UnsupportedScriptError('back-reference in a regular expression')
  return '<>'.includes(escaped) ? '\\b' : RE2JS.quote(escaped)
}

/** Compiles RE2 syntax with POSIX's leftmost-longest matching. Returns undefined for an invalid expression. */
export function compileShellPattern(run: ShellRunContext, source: string, ignoreCase = false): RE2JS | undefined {
  // Counted repetitions multiply the size of the program, so they are paid for before compiling.
  const counts = source.match(/\d{1,4},?\}/g) ?? []
  const copies = counts.reduce((product, count) => product * Math.max(1, Number.parseInt(count, 10)), 1)
  consumeShellStepBudgetForText(run, source.length * Math.min(copies, 1_000) * CHARACTERS_PER_SHELL_INTERPRETER_STEP)
  try {
    return RE2JS.compile(source, RE2JS.LONGEST_MATCH | RE2JS.DOTALL | (ignoreCase ? RE2JS.CASE_INSENSITIVE : 0))
  } catch (error) {
    if (error instanceof RE2JSException) return undefined
    throw error
  }
}

/** Yields the successive matches in a line, as one matcher that is advanced in place. */
export function findPatternMatches(
  run: ShellRunContext,
  pattern: RE2JS,
  line: string,
): Generator<ReturnType<RE2JS['matcher']>> {
  // In a line of ASCII, only an optional character such as `é?` makes a difference.
  const mayDepend = !isAscii(line) || /[\x80-\uffff][*?{]/.test(pattern.pattern())
  if (mayDepend && dependsOnLocale(run, pattern, line))
    throw new UnsupportedScriptError('a regular expression whose matches depend on the locale')
  return iterateMatches(run, pattern, line)
}

/** Whether the pattern matches other text in the line's bytes than in its characters. */
function dependsOnLocale(run: ShellRunContext, pattern: RE2JS, line: string): boolean {
  const source = pattern.pattern()
  const ignoresCase = (pattern.flags() & RE2JS.CASE_INSENSITIVE) !== 0
  const bytePattern = isAscii(source) ? pattern : compileShellPattern(run, spellBytes(source), ignoresCase)
  if (bytePattern === undefined) return true
  const listGroups = (match: ReturnType<RE2JS['matcher']>) =>
    Array.from({ length: match.groupCount() + 1 }, (_, i) => match.group(i) ?? '')
  const inCharacters = Array.from(iterateMatches(run, pattern, line), listGroups).flat()
  const inBytes = Array.from(iterateMatches(run, bytePattern, spellBytes(line)), listGroups).flat()
  return !deepEqual(inCharacters.map(spellBytes), inBytes)
}

function* iterateMatches(run: ShellRunContext, pattern: RE2JS, line: string): Generator<ReturnType<RE2JS['matcher']>> {
  const matcher = pattern.matcher(line)
  for (let end = -1; ; end = matcher.end()) {
    consumeShellStepBudgetForText(
      run,
      CHARACTERS_PER_SHELL_INTERPRETER_STEP + (line.length - end) * matcher.programSize(),
    )
    if (!matcher.find()) return
    // POSIX ignores an empty match that directly follows another match.
    if (matcher.end() > end) yield matcher
  }
}

/** GNU's tools reject `[:digit:]` as a mistake for `[[:digit:]]`. */
export function hasBareCharacterClass(pattern: string): boolean {
  const brackets = pattern.match(/\\.|\[(?:\[:\w+:\]|[^\]])*\]?/g) ?? []
  return brackets.some((bracket) => /^\[\^?:\w+:\]$/.test(bracket))
}
