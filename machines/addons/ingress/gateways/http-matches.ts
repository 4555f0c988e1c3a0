/** The `matches` of an HTTPRoute's rules (`HTTPRouteMatch` in apis/v1/httproute_types.go of the Gateway API). */
import { compileRegexp, findRegexpError } from '#base/encoding/go-regexp'
import { hasPathPrefix, type RoutedRequest } from '../request.ts'
import { type HttpRoute, type HttpRouteMatch, type HttpRouteRule, listItems, type ValueMatch } from './gateway-api.ts'

/** The specification leaves the rank of regular expressions open. After a prefix of `/`, they would never match. */
const PATH_TYPES_BY_RANK = ['PathPrefix', 'RegularExpression', 'Exact']

export const listRules = ({ spec }: HttpRoute): readonly HttpRouteRule[] => listItems(spec?.rules ?? [{}])

export const listMatches = ({ matches }: HttpRouteRule): readonly HttpRouteMatch[] =>
  matches?.length ? listItems(matches) : [{}]

export const getPathMatch = ({ path }: HttpRouteMatch) => ({
  type: path?.type ?? 'PathPrefix',
  value: String(path?.value ?? '/'),
})

function isSupported({ type = 'Exact', value }: ValueMatch): boolean {
  if (type === 'RegularExpression') return findRegexpError(String(value)) === undefined
  return PATH_TYPES_BY_RANK.includes(type)
}

export const isSupportedMatch = (match: HttpRouteMatch): boolean =>
  [getPathMatch(match), ...listItems(match.headers), ...listItems(match.queryParams)].every(isSupported)

function matchesValue(match: ValueMatch, actual: string | undefined): boolean {
  if (actual === undefined || !isSupported(match)) return false
  const value = String(match.value)
  if (match.type === 'RegularExpression') return compileRegexp(value).matches(actual)
  return match.type === 'PathPrefix' ? hasPathPrefix(actual, value) : actual === value
}

/** Lets each regular expression match any part of its value, as Traefik's do. */
export function unanchorRegexes(match: HttpRouteMatch): HttpRouteMatch {
  const unanchor = (each: ValueMatch): ValueMatch =>
    each.type === 'RegularExpression' && isSupported(each) ? { ...each, value: `.*(?:${each.value}).*` } : each
  const headers = listItems(match.headers).map(unanchor)
  const queryParams = listItems(match.queryParams).map(unanchor)
  return { ...match, path: unanchor(getPathMatch(match)), headers, queryParams }
}

export function matchesRequest(match: HttpRouteMatch, { path, method, headers, query }: RoutedRequest): boolean {
  const matchesHeader = (each: ValueMatch) => matchesValue(each, headers?.[String(each.name).toLowerCase()]?.toString())
  const matchesParameter = (each: ValueMatch) =>
    matchesValue(each, new URLSearchParams(query).get(String(each.name)) ?? undefined)
  return (
    matchesValue(getPathMatch(match), path) &&
    (match.method ?? method) === method &&
    listItems(match.headers).every(matchesHeader) &&
    listItems(match.queryParams).every(matchesParameter)
  )
}

/** Returns the criteria of precedence in the order of the specification. A higher number wins. */
export function rankMatch(match: HttpRouteMatch): number[] {
  const { type, value } = getPathMatch(match)
  return [
    PATH_TYPES_BY_RANK.indexOf(type),
    value.length,
    Number(match.method !== undefined),
    listItems(match.headers).length,
    listItems(match.queryParams).length,
  ]
}

export const listHttpRouteServiceKeys = (route: HttpRoute): string[] =>
  listRules(route)
    .flatMap(({ backendRefs }) => listItems(backendRefs))
    .map(({ name, namespace = route.metadata.namespace }) => `${namespace}/${name}`)
