/** The redirects that an HTTP probe follows (`RedirectChecker` in pkg/probe/http). */

import { parseUrl } from '#base/net/url'
import type { ProbeResponse } from '#protocol/cri'
import type { core } from '#protocol/objects'
import { formatProbeUrl, type ProbeTarget } from './prober.ts'

/** The probe fails when it gets this many redirects. */
export const MAX_PROBE_REDIRECTS = 10
const REDIRECT_STATUSES: ReadonlySet<number> = new Set([301, 302, 303, 307, 308])

/** Returns the probe for the next request. A redirect to another host is not followed, and counts as a success. */
export function findRedirectedProbe(
  target: ProbeTarget,
  { statusCode = 0, location }: ProbeResponse,
): core.Probe | undefined {
  const { probe, podIP } = target
  if (probe.httpGet === undefined || !location || !REDIRECT_STATUSES.has(statusCode)) return undefined
  const url = parseUrl(resolveLocation(formatProbeUrl(target), location))
  if (url?.host !== (probe.httpGet.host || podIP)) return undefined
  const path = removeDotSegments(url.path) + (url.query ?? '')
  const scheme = url.scheme === 'https' ? 'HTTPS' : 'HTTP'
  return { ...probe, httpGet: { ...probe.httpGet, scheme, port: url.port, path } }
}

function resolveLocation(base: string, location: string): string {
  const [, scheme, authority, path = '/'] = /^(\w+:)(\/\/[^/]*:\d+)(\/[^?]*)?/.exec(base) ?? []
  if (/^\w+:/.test(location)) return location
  if (location.startsWith('//')) return `${scheme}${location}`
  if (location.startsWith('/')) return `${scheme}${authority}${location}`
  const prefix = location.startsWith('?') ? path : path.slice(0, path.lastIndexOf('/') + 1)
  return `${scheme}${authority}${prefix}${location}`
}

function removeDotSegments(path: string): string {
  const segments: string[] = []
  for (const segment of path.split('/').slice(1)) {
    if (segment === '..') segments.pop()
    else if (segment !== '.') segments.push(segment)
  }
  if (/\/\.\.?$/.test(path)) segments.push('')
  return `/${segments.join('/')}`
}
