/** An in-process HTTP client for a whole cluster: the path of `orrery serve` without the socket. */

import type { EventObject } from 'xstate'
import { SIMULATION_SIGNING_KEY } from '#api/authentication/service-account-token'
import { ExternalClientGateway } from '#cli/serve/client-gateway'
import {
  createPodLogResponse,
  encodeWatchFrames,
  formatPodLog,
  type HttpResponse,
  type RoutedApiRequest,
  routeHttpRequest,
  toHttpResponse,
} from '#machines/control-plane/kube-apiserver/http'
import { EMPTY_WATCH_CACHE } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiResponse, WatchEvents } from '#protocol/api'
import type { Cluster } from '#runtime/cluster/cluster'
import { findLatestWatchCache } from '#runtime/cluster-state/queries/objects'
import { listCurrentApiServers } from '#runtime/cluster-state/topology/control-planes'
import { getControlPlaneEndpoint } from '#runtime/cluster-state/topology/topology'

export interface Request {
  readonly method: string
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  /** Sent as JSON, unless it is a `Uint8Array`. */
  readonly body?: unknown
}

/** The user of test/support/real-kubernetes.ts. */
const ADMIN = { name: 'admin', uid: 'admin', groups: ['system:masters', 'system:authenticated'] }
const RESPONSE_TIMEOUT_MS = 65_000
/** Far more deliveries than a small cluster needs in one simulated instant. */
const MAX_STEPS_PER_INSTANT = 50_000

export class Client {
  readonly cluster: Cluster
  private readonly gateway: ExternalClientGateway

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.gateway = new ExternalClientGateway(cluster.system, getControlPlaneEndpoint(cluster.options), () => undefined)
  }

  /**
   * Sends a request as an administrator and runs the cluster until it is answered. A watch stays open.
   *
   * @throws When an actor or the HTTP layer throws, or the request gets no response.
   */
  send({ method, path, headers = {}, body }: Request): HttpResponse {
    const { system, options } = this.cluster
    const { profile } = this.cluster.reader
    const cache = findLatestWatchCache(system, listCurrentApiServers(system, options)) ?? EMPTY_WATCH_CACHE
    const bytes = body instanceof Uint8Array ? body : new TextEncoder().encode(JSON.stringify(body))
    const request = { method, path, headers, body: bytes }
    const route = routeHttpRequest({ profile, cache, now: this.now, tokenKey: SIMULATION_SIGNING_KEY }, request, ADMIN)
    if (route.actionType === 'respond') return route.response
    if (route.actionType === 'health') return route.healthyResponse
    return route.actionType === 'watch' ? this.watch(route) : this.call(route)
  }

  /**
   * Advances simulated time by `durationMs`, or until `isDone` returns true.
   *
   * @throws When actors keep each other busy without time advancing.
   */
  advance(durationMs: number, isDone = () => false): void {
    const { system } = this.cluster
    const untilMs = system.now + durationMs
    let steps = 0
    while (!isDone()) {
      const { due = Number.POSITIVE_INFINITY } = system
      if (due > untilMs) return void system.sleep(untilMs)
      steps = due > system.now ? 0 : steps + 1
      if (steps > MAX_STEPS_PER_INSTANT) throw new Error('hang: simulated time does not advance')
      system.step()
    }
  }

  private call(route: RoutedApiRequest): HttpResponse {
    const replies: EventObject[] = []
    this.gateway.call(route.request, (event) => replies.push(event))
    this.advance(RESPONSE_TIMEOUT_MS, () => replies.length > 0)
    const [reply] = replies
    if (reply?.type !== 'api.response') throw new Error(`dropped request: ${reply?.type ?? 'no response'}`)
    const apiResponse = reply as ApiResponse
    if (apiResponse.log !== undefined)
      return createPodLogResponse(apiResponse.code, formatPodLog(apiResponse.log, {}, this.now))
    return toHttpResponse(route, apiResponse, this.now)
  }

  private watch({ request, resourceInfo, format }: RoutedApiRequest): HttpResponse {
    this.gateway.stream(request, (event) => {
      if (event.type === 'watch.events') encodeWatchFrames(resourceInfo, format, event as WatchEvents, this.now, false)
    })
    return { code: 200, headers: {}, body: '' }
  }

  private get now(): number {
    return this.cluster.system.clock('cp-1')
  }
}
