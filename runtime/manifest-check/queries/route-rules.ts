/**
 * Lists the rules of an Ingress or an HTTPRoute, each with requests that it should take. These requests are only
 * candidates: whether the rule does take one is up to the simulated controller, and shows in the response.
 */

import { recognizeIngressController } from '#machines/addons/ingress/controllers/recognition'
import {
  getListenerHostname,
  type HttpRoute,
  type HttpRouteMatch,
  type ListObjects,
  listItems,
  listRouteHostnames,
  matchesHostname,
  type ResolvedParent,
  resolveParents,
  type ValueMatch,
} from '#machines/addons/ingress/gateways/gateway-api'
import { getPathMatch, listMatches, listRules } from '#machines/addons/ingress/gateways/http-matches'
import { getClassName } from '#machines/addons/ingress/ingresses/ingress-route'
import type { Ingress } from '#machines/addons/ingress/ingresses/routing'
import { findClosingAnnotation } from '#machines/addons/ingress/unmodelled/closed-listeners'
import type { ApiObject, networking } from '#protocol/objects'
import type { RequestOptions } from '#runtime/cluster/traffic/traffic'
import { listExampleTexts } from './example-text.ts'

export interface OutsideRequest {
  readonly url: string
  readonly options: RequestOptions
}

export interface RuleBackend {
  /** The name of the Service. */
  readonly name: string
  readonly namespace: string | undefined
  readonly port: number | string | undefined
  /** The backend's part of the rule's requests, above 0 and at most 1. */
  readonly share: number
}

/** One host and one path or match of a route. */
export interface RouteRule {
  /** Such as `shop.example.com/api`. It has no values of headers or query parameters, which may be secret. */
  readonly description: string
  /** The class of the Ingress, or the Gateway. Rules with the same entrance have the same controller. */
  readonly entrance: string
  /** What else the rule asks of a request, for comparison with other rules. It may have secret values. */
  readonly match: string
  /** Empty if the rule leads to something other than Services. */
  readonly backends: readonly RuleBackend[]
  /** Alternatives, because another rule may take some of them. Empty if no request could be made up. */
  readonly requests: readonly OutsideRequest[]
  /** Whether the rule is a default backend, which rightly gets nothing if other rules take every request. */
  readonly isFallback: boolean
}

/** A path element that no rule is likely to name. */
const OTHER_ELEMENT = 'orrery-check'
/** What a path has only if it is meant as a regular expression. */
const REGEXP_SYNTAX = /\.[*+]|[([\\]|\$$/

/** A rule without a host takes every host. */
const toExampleHost = (host: string): string => (host || '*.example').replace('*', OTHER_ELEMENT)
const listPathsWithPrefix = (prefix: string): string[] => [prefix, `${prefix.replace(/\/$/, '')}/${OTHER_ELEMENT}`]

function listIngressPaths({ path = '/', pathType }: Pick<networking.HTTPIngressPath, 'path' | 'pathType'>): string[] {
  const literals = pathType === 'Exact' ? [path] : []
  // Kong marks a regular expression with `/~`.
  if (REGEXP_SYNTAX.test(path)) return [...listExampleTexts(path.replace(/^\/~/, '')), ...literals]
  if (path.includes('*')) return [path.replaceAll('*', OTHER_ELEMENT), ...literals]
  return pathType === 'Exact' ? literals : listPathsWithPrefix(path || '/')
}

function listIngressRules(list: ListObjects, ingress: Ingress): RouteRule[] {
  const { rules = [], tls = [], defaultBackend } = ingress.spec ?? {}
  const { namespace } = ingress.metadata
  const isHttpsOnly = findClosingAnnotation(ingress, recognizeIngressController(list, ingress), 'HTTP') !== undefined
  const toRequests = (host: string, paths: readonly string[]): OutsideRequest[] => {
    const hasCertificate = tls.some(({ hosts }) => hosts?.includes(host) ?? true)
    const origin = `${isHttpsOnly || hasCertificate ? 'https' : 'http'}://${toExampleHost(host)}`
    return paths.map((path) => ({ url: origin + path, options: { from: 'outside' } }))
  }
  const toBackends = ({ service }: networking.IngressBackend): RuleBackend[] => {
    // With this port, the name is that of an action of the AWS Load Balancer Controller.
    if (service === undefined || service.port?.name === 'use-annotation') return []
    return [{ name: service.name, namespace, port: service.port?.name || service.port?.number, share: 1 }]
  }
  const entrance = `class ${getClassName(ingress)}`
  const ofPaths = rules.flatMap(({ host = '', http }) =>
    (http?.paths ?? []).map((each) => ({
      description: `${host}${each.path ?? '/'}`,
      entrance,
      match: each.pathType === 'Exact' ? 'exact' : 'prefix',
      backends: toBackends(each.backend),
      requests: toRequests(host, listIngressPaths(each)),
      isFallback: false,
    })),
  )
  if (defaultBackend === undefined) return ofPaths
  const hosts = new Set([...rules.map(({ host = '' }) => host), ''])
  const requests = [...hosts].flatMap((host) => toRequests(host, listPathsWithPrefix('/')))
  const backends = toBackends(defaultBackend)
  return [...ofPaths, { description: 'the default backend', entrance, match: '', backends, requests, isFallback: true }]
}

/** Returns undefined if no value could be made up for one of the matches. */
function findExampleValues(matches: readonly ValueMatch[] | undefined): Record<string, string> | undefined {
  const entries = listItems(matches).map(({ name, type, value }) => {
    return [String(name), type === 'RegularExpression' ? listExampleTexts(String(value)).at(-1) : String(value)]
  })
  return entries.some(([, value]) => value === undefined) ? undefined : Object.fromEntries(entries)
}

function listMatchRequests(match: HttpRouteMatch, origins: readonly string[]): OutsideRequest[] {
  const headers = findExampleValues(match.headers)
  const parameters = findExampleValues(match.queryParams)
  if (headers === undefined || parameters === undefined) return []
  const { type, value } = getPathMatch(match)
  const literals = type === 'Exact' ? [value] : listPathsWithPrefix(value)
  const paths = type === 'RegularExpression' ? listExampleTexts(value) : literals
  const query = String(new URLSearchParams(parameters))
  const options = { from: 'outside', headers, ...(match.method && { method: String(match.method) }) }
  return origins.flatMap((origin) =>
    paths.map((path) => ({ url: `${origin}${path.replace(/^\/?/, '/')}${query && `?${query}`}`, options })),
  )
}

/** Lists the schemes, hosts and ports at which a Gateway takes the requests for one of a route's hostnames. */
function listOrigins(parent: ResolvedParent, hostname: string): string[] {
  if (parent.status !== 'accepted') return ['https', 'http'].map((scheme) => `${scheme}://${toExampleHost(hostname)}`)
  return parent.listeners.flatMap((listener) => {
    const own = getListenerHostname(listener)
    // The narrower of the two names counts.
    const host = matchesHostname(own, hostname) ? hostname : own
    if (!matchesHostname(hostname, host)) return []
    return `${listener.protocol === 'HTTPS' ? 'https' : 'http'}://${toExampleHost(host)}:${listener.port}`
  })
}

function listHttpRouteRules(list: ListObjects, route: HttpRoute): RouteRule[] {
  const parents = resolveParents(list, route).filter(({ status }) => status !== 'refused')
  const entrance = `Gateway ${parents[0]?.gateway}`
  return listRules(route).flatMap((rule) => {
    const references = listItems(rule.backendRefs).filter(({ weight = 1 }) => weight > 0)
    // A rule without backends, such as a redirect, is not meant to reach a pod.
    if (references.length === 0 || parents.length === 0) return []
    const total = references.reduce((sum, { weight = 1 }) => sum + weight, 0)
    const backends = references
      .filter(({ group = '', kind = 'Service' }) => group === '' && kind === 'Service')
      .map(({ name, namespace = route.metadata.namespace, port, weight = 1 }) => {
        return { name: String(name), namespace, port, share: weight / total }
      })
    return listRouteHostnames(route).flatMap((hostname) => {
      const origins = parents.flatMap((parent) => listOrigins(parent, hostname))
      return listMatches(rule).map((match) => ({
        description: hostname + getPathMatch(match).value,
        entrance,
        match: JSON.stringify([getPathMatch(match).type, match.method, match.headers, match.queryParams]),
        backends,
        requests: listMatchRequests(match, origins),
        isFallback: false,
      }))
    })
  })
}

/** An HTTPRoute has no rules here unless a Gateway may accept it. */
export const listRouteRules = (list: ListObjects, route: ApiObject): RouteRule[] =>
  route.kind === 'Ingress' ? listIngressRules(list, route) : listHttpRouteRules(list, route)
