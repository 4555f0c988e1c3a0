/** The proxy matches a path as it was sent. This file reports a request for which that makes a difference. */
import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { InformerCaches } from '#protocol/cache'
import { getPathMatch } from '../gateways/http-matches.ts'
import { findHttpRouteEntry } from '../gateways/http-routing.ts'
import { findIngressRoute } from '../ingresses/routing.ts'
import type { RoutedRequest } from '../request.ts'

/** Decodes a path, merges repeated slashes, and resolves `.` and `..`, as nginx does. */
function normalizePath(path: string): string {
  if (!/%|\/[./]/.test(path)) return path
  const decoded = path.replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
  const segments: string[] = []
  for (const segment of decoded.split('/')) {
    if (segment === '..') segments.pop()
    else if (segment !== '' && segment !== '.') segments.push(segment)
  }
  const endsInSlash = segments.length > 0 && /\/\.{0,2}$/.test(decoded)
  return `/${segments.join('/')}${endsInSlash ? '/' : ''}`
}

function findRule(caches: InformerCaches, request: RoutedRequest): { object: string; detail: string } | undefined {
  const route = findIngressRoute(caches, request.host, request.path)
  if (route !== undefined) return { object: route.routeId, detail: route.path }
  const entry = findHttpRouteEntry(caches, request)
  if (entry === undefined) return undefined
  return { object: formatObjectId('HTTPRoute', entry.route.metadata), detail: String(getPathMatch(entry.match).value) }
}

export function detectUnnormalizedPath(caches: InformerCaches, request: RoutedRequest): SimulationGapOccurrence[] {
  const path = normalizePath(request.path)
  if (path === request.path) return []
  const chosen = findRule(caches, request)
  const normalized = findRule(caches, { ...request, path })
  if (normalized?.object === chosen?.object && normalized?.detail === chosen?.detail) return []
  const rule = normalized ?? chosen
  return rule ? [{ feature: 'ingress-path', field: 'spec.rules', ...rule }] : []
}
