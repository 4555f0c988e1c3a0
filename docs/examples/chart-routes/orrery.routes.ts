// Lists the requests with which chart.test.ts tries the routes of a chart. `orrery init` copies this file.
import type { Cluster } from 'kube-orrery'

/** What a rule matches. The host may be empty or have a wildcard, and the path may be a regular expression. */
interface Target {
  host?: string | undefined
  path?: string | undefined
  method?: string | undefined
  headers?: NamedValue[] | undefined
  queryParams?: NamedValue[] | undefined
  /** Whether several backends share the requests. */
  isSplit?: boolean
}
type NamedValue = { name: string; value: string }
type Match = Pick<Target, 'method' | 'headers' | 'queryParams'> & { path?: { value?: string } }
type HttpRouteSpec = { hostnames?: string[]; rules?: { matches?: Match[]; backendRefs?: { kind?: string }[] }[] }
type GatewaySpec = { listeners?: { hostname?: string }[] }

/** This many requests reach a backend that has a twentieth of the weight. */
const REQUESTS_PER_SPLIT = 50

/**
 * Returns a check for each host and path that an Ingress or HTTPRoute leads to a Service, over HTTP and HTTPS. It holds
 * unless a request gets no answer or a 5xx, because an application may well answer 401 or 404. In a cloud, this
 * function first waits for the address of the ingress controller.
 */
export function listRoutes(cluster: Cluster) {
  const targets = [...listIngressTargets(cluster), ...listHttpRouteTargets(cluster)]
  if (targets.length > 0 && isLoadBalancerPending(cluster)) cluster.runUntil((c) => !isLoadBalancerPending(c))
  return targets.flatMap(({ host, path, method, headers, queryParams, isSplit }) => {
    const exampleHost = (host || '*.example.com').replace('*', 'any')
    const query = queryParams?.length ? `?${new URLSearchParams(toRecord(queryParams))}` : ''
    const options = { from: 'outside', method: method ?? 'GET', headers: toRecord(headers), timeout: '30s' } as const
    return ['http', 'https'].map((scheme) => {
      const url = `${scheme}://${exampleHost}${toExamplePath(path ?? '/')}${query}`
      const answers = (c: Cluster): boolean => {
        for (let i = 0; i < (isSplit ? REQUESTS_PER_SPLIT : 1); i++) {
          const { status } = c.request(url, options)
          if (status === undefined || status >= 500) return false
        }
        return true
      }
      return { url, answers }
    })
  })
}

/** In a simulated cloud, the ingress controller gets its address a while after it has started. */
function isLoadBalancerPending(cluster: Cluster): boolean {
  const services = cluster.get('services', { namespace: 'ingress-nginx' })
  return services.some(({ spec, status }) => spec.type === 'LoadBalancer' && !status?.loadBalancer?.ingress)
}

function listIngressTargets(cluster: Cluster): Target[] {
  const targets: Target[] = []
  for (const { spec } of cluster.get('ingresses')) {
    const rules = spec?.rules ?? []
    if (spec?.defaultBackend?.service) targets.push({ host: rules[0]?.host, path: '/~unmatched' })
    for (const { host, http } of rules) {
      for (const { path, backend } of http?.paths ?? []) {
        // With this port, the AWS Load Balancer Controller takes an action from an annotation.
        if (backend.service && backend.service.port?.name !== 'use-annotation') targets.push({ host, path })
      }
    }
  }
  return targets
}

function listHttpRouteTargets(cluster: Cluster): Target[] {
  const listeners = listSpecs<GatewaySpec>(cluster, 'gateways').flatMap((spec) => spec.listeners ?? [])
  const listenerHosts = listeners.flatMap(({ hostname }) => hostname ?? [])
  const targets: Target[] = []
  for (const { hostnames, rules } of listSpecs<HttpRouteSpec>(cluster, 'httproutes')) {
    // A listener may narrow a wildcard, or the missing host of a route, to its own host.
    const hosts = (hostnames?.length ? hostnames : ['']).flatMap((host) => {
      const isNarrower = (each: string) => host === '' || (host.startsWith('*') && each.endsWith(host.slice(1)))
      return [host, ...listenerHosts.filter(isNarrower)]
    })
    for (const { matches, backendRefs } of rules ?? []) {
      if (!backendRefs?.length || backendRefs.some(({ kind }) => kind && kind !== 'Service')) continue
      const isSplit = backendRefs.length > 1
      for (const match of matches?.length ? matches : [{}])
        for (const host of new Set(hosts)) targets.push({ ...match, host, path: match.path?.value, isSplit })
    }
  }
  return targets
}

/** A cluster has a kind of the Gateway API only once a chart has needed it. */
function listSpecs<Spec>(cluster: Cluster, plural: string): Spec[] {
  const resource = `${plural}.gateway.networking.k8s.io`
  if (!cluster.exists('crd', resource)) return []
  return cluster.get(resource).flatMap((object) => (object as { spec?: Spec }).spec ?? [])
}

const toRecord = (items: NamedValue[] | undefined): Record<string, string> =>
  Object.fromEntries((items ?? []).map(({ name, value }) => [name, String(value)]))

/** Turns a common pattern, such as `/v[1-9](/|$)(.*)` or `/*`, into a path that it matches. */
export function toExamplePath(pattern: string): string {
  return pattern
    .replace(/^\/~(?=\/)/, '') // Kong's mark for a regular expression
    .replaceAll(/\[\^.*?\]|(?<!\\)\.(?=[*+])|\\[dw]/g, '1') // any character
    .replaceAll(/\[(.).*?\]/g, '$1') // the first character of a class
    .replaceAll(/(.)\{(\d+),?\d*\}/g, (_, character, count) => character.repeat(count))
    .replaceAll(/\|[^)]*|\?:|[$^()?*+\\]/g, '') // further alternatives, and operators
    .replace(/^\/?/, '/')
}
