/** Shell patterns, in which a backslash quotes the next character, and pathname expansion. */
import { findMountForPath, getFileEntry, listDirectory, resolveAbsolutePath } from '../files.ts'
import { checkShellLimit, consumeShellStepBudgetForText, UnsupportedScriptError } from './limits.ts'
import { requireAscii } from './locale.ts'
import type { ShellRunContext } from './process.ts'
import { isUnknownFile } from './unknown-files.ts'

type CharacterTest = (character: string) => boolean
type GlobToken = '*' | CharacterTest

const TOKEN = /\[(?:[!^]|(?![!^]))(?:\]|(?!\]))(?:\[:[a-z]+:\]|\\.|(?!\[:[a-z]+:\])[^\]\\])*\]|\\?./gsu
const BRACKET_MEMBER = /\[:([a-z]+):\]|\\?(.)(?:-\\?(.))?/gsu
const CHARACTER_CLASSES = new Map(
  Object.entries({
    alnum: /[A-Za-z\d]/,
    alpha: /[A-Za-z]/,
    blank: /[ \t]/,
    cntrl: /[\0-\x1f\x7f]/,
    digit: /\d/,
    graph: /[!-~]/,
    lower: /[a-z]/,
    print: /[ -~]/,
    punct: /[!-/:-@[-`{-~]/,
    space: /[ \t-\r]/,
    upper: /[A-Z]/,
    xdigit: /[\dA-Fa-f]/,
  }),
)

export const escapeGlob = (text: string): string => text.replace(/[\\*?[\]!^-]/g, '\\$&')
const unescapeGlob = (glob: string): string => glob.replace(/\\(.)/gs, '$1')

export function hasWildcard(glob: string): boolean {
  const special = glob.replace(/\\./gs, '_')
  return /[*?]/.test(special) || (special.includes('[') && special.indexOf('[') + 1 < special.lastIndexOf(']'))
}

export function compileGlob(glob: string): readonly GlobToken[] {
  checkShellLimit('characters in a pattern', glob.length)
  return Array.from(glob.matchAll(TOKEN), ([token]): GlobToken => {
    if (token === '*') return token
    if (token === '?') return restrictToAscii(() => true)
    if (token.length > 1 && token.startsWith('[')) return restrictToAscii(compileBracket(token))
    const literal = unescapeGlob(token)
    return (character) => character === literal
  })
}

function restrictToAscii(test: CharacterTest): CharacterTest {
  return (character) => {
    if (!test(character)) return false
    requireAscii(character, '? or […] on')
    return true
  }
}

function compileBracket(token: string): CharacterTest {
  const isNegated = /^.[!^]/.test(token)
  const members = token.slice(isNegated ? 2 : 1, -1).matchAll(BRACKET_MEMBER)
  const tests = Array.from(members, ([, className, first = '', last = first]) => {
    if (className === undefined) return (character: string) => first <= character && character <= last
    const characters = CHARACTER_CLASSES.get(className)
    if (characters === undefined) throw new UnsupportedScriptError(`[:${className}:]`)
    return (character: string) => characters.test(character)
  })
  return (character) => tests.some((test) => test(character)) !== isNegated
}

/** Returns, in ascending order, each position at which a match that begins at `start` can end. */
export function findGlobEnds(
  run: ShellRunContext,
  tokens: readonly GlobToken[],
  characters: readonly string[],
  start = 0,
): readonly number[] {
  let ends = [start]
  let work = 0
  for (const token of tokens) {
    const [first] = ends
    if (first === undefined) break
    if (token === '*') ends = Array.from({ length: characters.length - first + 1 }, (_, i) => first + i)
    else ends = ends.filter((at) => at < characters.length && token(characters[at] as string)).map((at) => at + 1)
    work += ends.length
    checkShellLimit('comparisons in a pattern match', work)
  }
  consumeShellStepBudgetForText(run, work)
  return ends
}

/** Compiling a character of a pattern takes about as long as copying this many. */
const COMPILE_COST = 8

export function matchesGlob(run: ShellRunContext, glob: string, text: string): boolean {
  if (!hasWildcard(glob)) return unescapeGlob(glob) === text
  consumeShellStepBudgetForText(run, text.length + glob.length * COMPILE_COST)
  const characters = [...text]
  return findGlobEnds(run, compileGlob(glob), characters).at(-1) === characters.length
}

/** The directories in which even a base image has files that the simulator lacks. */
const SYSTEM_DIRECTORY = /^\/(?:var)?$|^\/(?:s?bin|dev(?!\/shm)|etc|lib|proc|sys|usr)(?:\/|$)/
/** Looking at a directory entry takes about as long as copying this many characters. */
const ENTRY_COST = 64

/** Returns the sorted paths that match, and whether the real container may have others. */
export function expandPathname(run: ShellRunContext, workingDirectory: string, glob: string) {
  const resolve = (path: string): string => resolveAbsolutePath(path, workingDirectory)
  let isIncomplete = false
  const listMatches = (prefix: string, segment: string): readonly string[] => {
    if (segment === '..' && getFileEntry(run.files, resolve(prefix)) === undefined) return []
    if (!hasWildcard(segment)) return [unescapeGlob(segment)]
    const directory = resolve(prefix)
    const isInImage = findMountForPath(run.files, directory) === undefined && SYSTEM_DIRECTORY.test(directory)
    isIncomplete ||= isInImage || isUnknownFile(run, resolve(`${prefix}*`))
    if (getFileEntry(run.files, directory)?.kind !== 'directory') return []
    const names = ['.', '..', ...listDirectory(run.files, directory)]
    consumeShellStepBudgetForText(run, names.length * ENTRY_COST)
    return names.filter((name) => name.startsWith('.') === segment.startsWith('.') && matchesGlob(run, segment, name))
  }
  let prefixes = ['']
  for (const segment of glob.split('/'))
    prefixes = prefixes.flatMap((prefix) => listMatches(prefix, segment).map((name) => `${prefix}${name}/`))
  const paths = prefixes
    .map((prefix) => prefix.slice(0, -1))
    .filter((path) => {
      const kind = getFileEntry(run.files, resolve(path))?.kind
      return path.endsWith('/') ? kind === 'directory' : kind !== undefined
    })
  return { paths: paths.sort(), isIncomplete }
}
