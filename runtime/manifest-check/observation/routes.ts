/**
 * Requests every rule of the Ingresses and HTTPRoutes from outside the cluster, before any disruption.
 *
 * Each backend of a rule gets one of three results. A pod answers, with whatever status: the route works, and rollouts
 * repeat the request. The controller reaches no pod, or another rule claims the same requests: that is a fact for the
 * rules. Or no request arrives at the backend for another reason: the route is then untested. Start with `tryRoutes`.
 */

import { UsageError } from '#actor-model/options/usage-error'
import { parseUrl } from '#base/net/url'
import { HTTP_ROUTES, resolveParents } from '#machines/addons/ingress/gateways/gateway-api'
import { findMisrouting } from '#machines/addons/ingress/ingresses/misrouting'
import { INGRESSES, isIngressBackendPort } from '#machines/addons/ingress/ingresses/routing'
import { buildRoutingCaches, ROUTING_RESOURCES } from '#machines/addons/ingress/routing-caches'
import type { RequestFailure, RequestResult } from '#machines/container/network/types'
import type { ApiObject, Service } from '#protocol/objects'
import type { RouteBackend } from '#protocol/packet'
import type { Cluster } from '#runtime/cluster/cluster'
import { asMeasurement } from '#runtime/cluster/traffic/traffic'
import { PreconditionError } from '#runtime/cluster-state/precondition'
import { createLister } from '#runtime/cluster-state/queries/object-reader'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { listRouteBackends } from '#runtime/lint/references/routes'
import { findReferencedObject } from '../queries/objects.ts'
import { claimsSameRequests } from '../queries/route-rivals.ts'
import { listRouteRules, type OutsideRequest, type RouteRule, type RuleBackend } from '../queries/route-rules.ts'
import type { FactOf } from './facts.ts'

/** A request from outside that succeeds before any disruption, and that rollouts repeat. */
export interface EntryRequest extends OutsideRequest {
  /** The Ingress, HTTPRoute or LoadBalancer Service through which it enters, as `Kind/namespace/name`. */
  readonly entry: string
  readonly service: Service
}

export interface RouteResults {
  /** One request for each Service port and controller. */
  readonly requests: readonly EntryRequest[]
  readonly facts: readonly FactOf<'failed-route'>[]
  readonly untested: readonly { readonly object: string; readonly reason: string }[]
  /** The routes that reach a pod, but get only error statuses from it, so that no rollout can repeat a request. */
  readonly unrepeated: readonly string[]
}

interface Exchange {
  readonly request: OutsideRequest
  readonly result: RequestResult
}

interface Delivery {
  readonly exchange?: Exchange | undefined
  readonly taker?: RouteBackend | undefined
}

/** How long a cloud's load balancer may take to use the pods, which have only just become ready. */
const TARGET_WAIT_MS = 120_000
const MAX_REQUESTS_FOR_WEIGHTS = 300

const NO_CONTROLLER_REASON =
  'the simulated ingress controller is turned off, as it is by default if your manifests have an IngressClass. Set ingress: true in the config file to test the route'

const listRoutes = ({ reader }: Cluster): ApiObject[] => [INGRESSES, HTTP_ROUTES].flatMap(createLister(reader))

const findBackend = ({ failure, hops }: RequestResult) => failure?.backend ?? hops.find((hop) => hop.backend)?.backend

const isTurnedAway = ({ failure }: RequestResult): boolean => (failure?.unrouted ?? failure?.routeRule) !== undefined

/** A pod that answers with an error status, or that waits for its own dependency, has been reached. */
function hasReachedServer({ failure, hops }: RequestResult): boolean {
  if (failure === undefined || failure.dependency !== undefined) return true
  return failure.hop === 'container' && failure.refusedPort === undefined && hops.some(({ hop }) => hop === 'container')
}

class RouteProbe implements RouteResults {
  readonly facts: FactOf<'failed-route'>[] = []
  readonly untested: RouteResults['untested'][number][] = []
  private readonly cluster: Cluster
  private readonly waitEndMs: number
  private readonly successes = new Map<string, EntryRequest>()
  /** The route that first reached each Service port through each controller. */
  private readonly reached = new Map<string, string>()

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.waitEndMs = cluster.now + TARGET_WAIT_MS
  }

  get requests(): EntryRequest[] {
    return [...this.successes.values()]
  }
  get unrepeated(): string[] {
    return [...new Set([...this.reached].flatMap(([key, route]) => (this.successes.has(key) ? [] : route)))]
  }

  tryRoute(route: ApiObject): void {
    const list = createLister(this.cluster.reader)
    if (!this.cluster.options.ingress) return this.skip(route, NO_CONTROLLER_REASON)
    if (route.kind === 'HTTPRoute' && resolveParents(list, route).length === 0)
      return this.skip(route, 'its parentRefs name no Gateway')
    // The rule `backend` says precisely what is wrong with these.
    const broken = listRouteBackends(list).filter(
      (each) => getId(each.route) === getId(route) && each.problem !== undefined && each.problem !== 'OnlyTargetPort',
    )
    const exists = ({ name, port }: RuleBackend) => !broken.some((each) => each.name === name && each.port === port)
    for (const rule of listRouteRules(list, route)) {
      if (rule.backends.length === 0) this.skip(route, `${rule.description} does not lead to a Service`)
      try {
        for (const backend of rule.backends.filter(exists)) this.tryBackend(route, rule, backend)
      } catch (error) {
        if (!(error instanceof UsageError || error instanceof PreconditionError)) throw error
        this.skip(route, `${rule.description} cannot be requested from outside the simulated cluster`)
      }
    }
  }

  private skip(route: ApiObject, reason: string): void {
    this.untested.push({ object: getId(route), reason })
  }

  private tryBackend(route: ApiObject, rule: RouteRule, backend: RuleBackend): void {
    const service = findReferencedObject(this.cluster, 'services', backend.name, backend.namespace) as Service
    const wanted = typeof backend.port === 'number' ? { number: backend.port } : { name: backend.port ?? '' }
    const port = service.spec.ports?.find((each) => isIngressBackendPort(each, { name: backend.name, port: wanted }))
    const { exchange, taker } = this.findExchange(rule, backend)
    if (exchange === undefined) {
      const failure = this.explainMiss(route, rule, service)
      const cause = failure ? { failure } : taker && this.explainRival(route, rule, taker)
      const instead = taker ? `, but ${taker.object} sends one to the Service ${taker.service}` : ''
      if (cause) this.facts.push({ type: 'failed-route', route, url: rule.description, ...cause, service, port })
      else if (!rule.isFallback)
        this.skip(route, `no request for ${rule.description} arrives at the Service ${backend.name}${instead}`)
      return
    }
    const { request, result } = exchange
    const { failure, durationMs } = result
    if (failure === undefined || hasReachedServer(result)) {
      const key = `${rule.entrance} ${getId(service)}:${port?.port}`
      if (!this.reached.has(key)) this.reached.set(key, getId(route))
      const options = { ...request.options, timeout: Math.round(durationMs) + 1_000 }
      if (failure === undefined && !this.successes.has(key))
        this.successes.set(key, { url: request.url, options, entry: getId(route), service })
    } else if (service.spec.selector === undefined && !isTurnedAway(result))
      this.skip(route, `the servers behind the Service ${backend.name} are not simulated`)
    else this.facts.push({ type: 'failed-route', route, url: rule.description, failure, service, port })
  }

  /**
   * Returns the first request that the controller passes to the backend, or else one that it turns away. If there is
   * neither, `taker` is the backend that has got the first request.
   */
  private findExchange({ requests }: RouteRule, backend: RuleBackend): Delivery {
    const { share } = backend
    // The controller spreads even a few requests evenly over the weights.
    const count = share === 1 ? 1 : Math.min(MAX_REQUESTS_FOR_WEIGHTS, Math.ceil(3 / share))
    const misses: Exchange[] = []
    for (const request of requests)
      for (let i = 0; i < count; i++) {
        const result = this.send(request)
        if (this.isSameService(findBackend(result), backend)) return { exchange: { request, result } }
        misses.push({ request, result })
        if (findBackend(result) === undefined) break
      }
    if (misses.every(({ result }) => isTurnedAway(result))) return { exchange: misses[0] }
    return { taker: misses[0] && findBackend(misses[0].result) }
  }

  private findRoute(id: string): ApiObject | undefined {
    return listRoutes(this.cluster).find((each) => getId(each) === id)
  }

  /** A response names the Service without its namespace, which only the route that took the request shows. */
  private isSameService(taker: RouteBackend | undefined, { name, namespace }: RuleBackend): boolean {
    const route = taker?.service === name ? this.findRoute(taker.object) : undefined
    if (route === undefined) return false
    return listRouteRules(createLister(this.cluster.reader), route).some(({ backends }) =>
      backends.some((each) => each.name === name && each.namespace === namespace),
    )
  }

  private explainRival(route: ApiObject, rule: RouteRule, { object, service }: RouteBackend) {
    const winner = this.findRoute(object)
    if (winner === undefined || !claimsSameRequests(this.cluster, { route, rule }, { winner, service }))
      return undefined
    const claimant = object === getId(route) ? `Another rule of ${object}` : object
    const reason = `${claimant} claims the same host and path, and sends the requests to the Service ${service}`
    const failure: RequestFailure = { hop: 'ingress', error: 'status', reason }
    return { failure, rival: object }
  }

  /** Asks whether the controller has passed over the rule, so that a broader one has answered in its place. */
  private explainMiss(route: ApiObject, { requests }: RouteRule, service: Service): RequestFailure | undefined {
    const url = parseUrl(requests[0]?.url ?? '')
    const caches = buildRoutingCaches(createLister(this.cluster.reader), [...ROUTING_RESOURCES, 'services'])
    const misrouting = url && findMisrouting(caches, url.host, url.path)
    if (misrouting?.meant.routeId !== getId(route) || misrouting.meant.service !== getId(service)) return undefined
    return { hop: 'ingress', error: 'status', reason: misrouting.message, routeRule: misrouting.routeRule }
  }

  private send({ url, options }: OutsideRequest): RequestResult {
    const { cluster } = this
    for (;;) {
      const result = cluster.request(url, asMeasurement(options))
      const { failure } = result
      const isSlow = failure?.error === 'timeout' && failure.hop === 'container'
      if (isSlow) return cluster.request(url, asMeasurement({ ...options, timeout: '5m' }))
      if (failure?.route?.targetState !== 'adding' || cluster.now >= this.waitEndMs) return result
      cluster.run('5s')
    }
  }
}

/** @param ids The objects of the manifests under test, as `Kind/namespace/name`. */
export function tryRoutes(cluster: Cluster, ids: ReadonlySet<string>): RouteResults {
  const probe = new RouteProbe(cluster)
  for (const route of listRoutes(cluster)) if (ids.has(getId(route))) probe.tryRoute(route)
  const { requests, facts, untested, unrepeated } = probe
  return { requests, facts, untested, unrepeated }
}
