/** Reads the path of an Ingress's rule in the syntax of its controller. */
import { RE2JS } from 're2js'
import { compileRegexp, findRegexpError } from '#base/encoding/go-regexp'
import type { ApiObject } from '#protocol/objects'
import type { IngressRules, PathSyntax, PathType } from '../controllers/routing-rules.ts'
import { hasPathPrefix } from '../request.ts'

export interface PathMatcher {
  /** `default` matches every path, but only after all other rules. */
  readonly kind: 'exact' | 'elements' | 'characters' | 'regex' | 'default'
  /** In lower case, if case is ignored. */
  readonly value: string
  readonly ignoresCase?: true
}

/** Reads an annotation of ingress-nginx as `strconv.ParseBool` does. */
export const isTrue = (value = ''): boolean => ['1', 't', 'T', 'true', 'True', 'TRUE'].includes(value)

export const isCanary = ({ metadata }: ApiObject): boolean =>
  isTrue(metadata.annotations?.['nginx.ingress.kubernetes.io/canary'])

/** ingress-nginx writes `location ~* "^PATH"`, whatever the path's type (`buildLocation`). */
export const toNginxPattern = (path: string): string => `(?i)^${path}`

/**
 * Reads the path of an unknown controller by its form: as a regular expression, which Kong marks
 * with `/~`, or with the wildcards of the AWS and Google load balancers. Returns undefined for a plain path.
 */
export function toOtherControllerPattern(path: string): string | undefined {
  if (/^\/~\/|\.[*+]|[([$\\]/.test(path)) return `^${path.replace(/^\/~/, '')}`
  if (!path.includes('*')) return undefined
  const literals = path.split('*').map((literal) => RE2JS.quote(literal))
  return `^${literals.join('.*')}$`
}

const toWholeRegex = (source: string): PathMatcher => ({ kind: 'regex', value: `^(?:${source})$` })

const READERS: Readonly<Record<PathSyntax, (path: string) => PathMatcher>> = {
  exact: (value) => ({ kind: 'exact', value }),
  elements: (value) => ({ kind: 'elements', value }),
  characters: (value) => ({ kind: 'characters', value }),
  wildcards(path) {
    if (!/[*?]/.test(path)) return READERS.exact(path)
    return toWholeRegex(RE2JS.quote(path).replaceAll('\\*', '.*').replaceAll('\\?', '.'))
  },
  'final-wildcard': (path) => (path.endsWith('*') ? READERS.characters(path.slice(0, -1)) : READERS.exact(path)),
  'final-wildcard-elements': (path) =>
    /[./]\*$/.test(path) ? READERS.elements(path.slice(0, -2)) : READERS.exact(path),
  regex: toWholeRegex,
  'regex-or-characters': (path) => (/[\^+*[\]%]/.test(path) ? toWholeRegex(path) : READERS.characters(path)),
  guess(path) {
    const value = toOtherControllerPattern(path)
    return value === undefined ? READERS.characters(path) : { kind: 'regex', value }
  },
}

/** @param path Empty or undefined for a rule that takes every path. */
export function readPath(rules: IngressRules, path: string | undefined, pathType: string): PathMatcher {
  const read = READERS[rules.paths[pathType as PathType] ?? 'exact']
  if (!rules.hasAzurePaths) return path ? read(path) : READERS.characters('/')
  // `isPathCatchAll` and `preparePathFromPathType` of Application Gateway's controller.
  if (!path || path === '/' || path === '/*') return { kind: 'default', value: '' }
  const trimmed = pathType === 'ImplementationSpecific' ? path : path.replace(/\*$/, '')
  return { ...read(trimmed.toLowerCase()), ignoresCase: true }
}

/** nginx uses PCRE, which has lookarounds and backreferences that RE2 lacks. */
export const isUnsupportedRegex = ({ kind, value }: PathMatcher): boolean =>
  kind === 'regex' && findRegexpError(value) !== undefined

export function matchesPath(matcher: PathMatcher, requested: string): boolean {
  const { kind, value, ignoresCase } = matcher
  const path = ignoresCase ? requested.toLowerCase() : requested
  if (kind === 'regex') return !isUnsupportedRegex(matcher) && compileRegexp(value).matcher(path).find()
  if (kind === 'exact') return path === value
  return kind === 'elements' ? hasPathPrefix(path, value) : path.startsWith(value)
}

/** Advises the prefix that covers a path or a pattern. Every controller reads such a prefix. */
export function suggestPrefix(path: string): string {
  const start = path.replace(/(\.[*+]|[([{*+?$|\\^]).*/, '')
  const isWholeElement = /^(\(\/|\/?$)/.test(path.slice(start.length))
  const prefix = isWholeElement ? start : start.replace(/[^/]*$/, '')
  return `write path: ${prefix.replace(/\/$/, '') || '/'} with pathType: Prefix`
}
