/** Sends HTTP requests to one API server in memory, without a socket. */

import type { EventObject } from 'xstate'
import { SIMULATION_SIGNING_KEY } from '#api/authentication/service-account-token'
import type { Features } from '#api/versions/features'
import {
  createPodLogResponse,
  encodeWatchFrames,
  formatPodLog,
  getWatchHeaders,
  type HttpRequest,
  type HttpResponse,
  type HttpRoutingContext,
  type RoutedApiRequest,
  routeHttpRequest,
  statusToHttpResponse,
  toHttpResponse,
} from '#machines/control-plane/kube-apiserver/http'
import type { UserInfo, WatchEvents, WatchFailed } from '#protocol/api'
import { ApiserverHarness } from './harness.ts'

const ADMIN: UserInfo = { name: 'kubernetes-admin', groups: ['system:masters', 'system:authenticated'] }

export interface TestHttpRequest {
  readonly method?: string
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: unknown
}

const isWatchEvent = (event: EventObject): event is WatchEvents | WatchFailed => event.type !== 'ended'

export class ApiServerHttpHarness {
  readonly server: ApiserverHarness

  constructor(features?: Features) {
    this.server = new ApiserverHarness(features)
  }

  private get routingContext(): HttpRoutingContext {
    const { profile, cache, at: now } = this.server
    return { profile, cache, now, tokenKey: SIMULATION_SIGNING_KEY }
  }

  send({ method = 'GET', path, headers = {}, body }: TestHttpRequest, user = ADMIN): HttpResponse {
    const route = routeHttpRequest(this.routingContext, toHttpRequest(method, path, headers, body), user)
    switch (route.actionType) {
      case 'respond':
        return route.response
      case 'health':
        return route.healthyResponse
      case 'watch':
        return this.readWatch(route)
      case 'log': {
        const response = this.server.request(route.request)
        if (response.log === undefined) return toHttpResponse(route, response, this.server.at)
        return createPodLogResponse(response.code, formatPodLog(response.log, {}, this.server.at))
      }
      case 'exec':
      case 'attach':
      case 'forward':
      case 'call':
        return toHttpResponse(route, this.server.request(route.request), this.server.at)
    }
  }

  /** Returns a rejection, or a response with the initial events. */
  private readWatch({ resourceInfo, format, request }: RoutedApiRequest): HttpResponse {
    const events = (this.server.pushed.get(this.server.watch(request)) ?? []).filter(isWatchEvent)
    const [first] = events
    if (first?.type === 'watch.failed' && first.status.code !== 410) return statusToHttpResponse(first.status, format)
    const body = events
      .map((event, i) => encodeWatchFrames(resourceInfo, format, event, this.server.at, i > 0))
      .join('')
    return { code: 200, headers: getWatchHeaders(resourceInfo, format), body }
  }

  /** Opens a watch and returns its initial events. A rejection is returned as a single event. */
  watch({ path, headers = {} }: TestHttpRequest, user = ADMIN): readonly unknown[] {
    const route = routeHttpRequest(this.routingContext, toHttpRequest('GET', path, headers, undefined), user)
    // A GET of a named object ignores the `watch` parameter.
    if (route.actionType !== 'watch') return [JSON.parse(this.send({ path, headers }, user).body)]
    const { resourceInfo, format, request } = route
    const pushed = (this.server.pushed.get(this.server.watch(request)) ?? []).filter(isWatchEvent)
    const frames = pushed
      .map((event, i) => encodeWatchFrames(resourceInfo, format, event, this.server.at, i > 0))
      .join('')
    return frames === ''
      ? []
      : frames
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line) as unknown)
  }
}

function toHttpRequest(
  method: string,
  path: string,
  headers: Readonly<Record<string, string>>,
  body: unknown,
): HttpRequest {
  const lowercaseHeaders = Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]),
  )
  const json = { 'content-type': 'application/json' }
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  return {
    method,
    path,
    headers: {
      accept: 'application/json',
      'user-agent': 'recorder',
      ...(typeof body === 'object' ? json : {}),
      ...lowercaseHeaders,
    },
    ...(body === undefined || body === null
      ? {}
      : { body: body instanceof Uint8Array ? body : new TextEncoder().encode(text) }),
  }
}
