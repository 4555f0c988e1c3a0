/**
 * Serves the HTTP requests of an operator under test from the simulated cluster, with the handlers of `orrery serve`.
 * The operator is a real process. A second thread, the relay, holds its sockets and forwards each request here. Each
 * response to an API request, and each watch event, passes `onDelivery`, which may change what the operator sees.
 */
import type { Http2ServerResponse } from 'node:http2'
import type { EventObject } from 'xstate'
import type { Address } from '#actor-model/contract'
import { ANONYMOUS_USER, routeHttpRequest, toHttpResponse } from '#machines/control-plane/kube-apiserver/http'
import type { PodExecOptions } from '#machines/control-plane/kube-apiserver/pod-subresources/exec-location'
import type { ApiRequest, UserInfo } from '#protocol/api'
import type { Cluster } from '#runtime/cluster/cluster'
import { getControlPlaneEndpoint } from '#runtime/cluster-state/topology/topology'
import { OPERATOR_ADDRESS } from '#runtime/faults/senders'
import { ApiHttpHandlers } from '../../serve/api-handlers.ts'
import { ExternalClientGateway } from '../../serve/client-gateway.ts'
import { toExecResult } from '../../serve/pod-streams.ts'
import { writeHttpResponse } from '../../serve/transport.ts'
import type { RelayEvent } from './protocol.ts'
import type { Relay } from './relay.ts'
import { RelayedResponse } from './relayed-response.ts'

/** Observes a response or watch event, and returns the version to send to the operator. */
type DeliveryListener = (request: ApiRequest, event: EventObject) => EventObject

class OperatorGateway extends ExternalClientGateway {
  onDelivery: DeliveryListener = (_, event) => event
  private lastRequest: ApiRequest | undefined

  takeLastRequest(): ApiRequest | undefined {
    const { lastRequest } = this
    this.lastRequest = undefined
    return lastRequest
  }

  protected override openChannel(
    op: 'call' | 'stream',
    event: EventObject,
    onEvent: (event: EventObject) => void,
    to: Address,
  ): number {
    if (event.type !== 'api.request') return super.openChannel(op, event, onEvent, to)
    const request = op === 'stream' ? withoutTimeout(event as ApiRequest) : (event as ApiRequest)
    this.lastRequest = request
    return super.openChannel(op, request, (response) => onEvent(this.onDelivery(request, response)), to)
  }
}

/**
 * Removes the timeout of a watch. In simulated time it could expire within a real second, which clients treat as an
 * error.
 */
function withoutTimeout(request: ApiRequest): ApiRequest {
  const { timeoutSeconds, ...options } = request.options ?? {}
  return { ...request, options }
}

interface SimulatedTimer {
  readonly atMs: number
  readonly callback: () => void
}

export class OperatorConnection {
  private readonly cluster: Cluster
  private readonly relay: Relay
  private readonly user: UserInfo
  private readonly gateway: OperatorGateway
  private readonly handlers: ApiHttpHandlers
  private readonly responses = new Map<number, RelayedResponse>()
  private readonly finishedIds: number[] = []
  /** The pending timers, earliest first. */
  private timers: readonly SimulatedTimer[] = []
  private handlerError: { readonly error: unknown } | undefined

  constructor(cluster: Cluster, relay: Relay, user: UserInfo, onDelivery: DeliveryListener) {
    this.cluster = cluster
    this.relay = relay
    this.user = user
    const endpoint = getControlPlaneEndpoint(cluster.options)
    this.gateway = new OperatorGateway(cluster.system, endpoint, () => undefined, OPERATOR_ADDRESS)
    this.gateway.onDelivery = onDelivery
    const setSimulatedTimeout = (delayMs: number, callback: () => void) => this.setTimer(delayMs, callback)
    const clock = { speed: 'lockstep', notifyActivity: () => undefined, setSimulatedTimeout } as const
    this.handlers = new ApiHttpHandlers(cluster, this.gateway, clock, (error) => (this.handlerError ??= { error }))
  }

  get nextTimerMs(): number {
    return this.timers[0]?.atMs ?? Infinity
  }

  /** Returns a function that cancels the timer. */
  setTimer(delayMs: number, callback: () => void): () => void {
    const timer = { atMs: this.cluster.now + delayMs, callback }
    this.timers = [...this.timers, timer].sort((a, b) => a.atMs - b.atMs)
    return () => {
      this.timers = this.timers.filter((other) => other !== timer)
    }
  }

  /** Advances simulated time to the next timer and fires it. No simulation event may be due before that timer. */
  fireNextTimer(): void {
    const [timer, ...others] = this.timers
    this.timers = others
    this.cluster.system.sleep(timer?.atMs ?? 0)
    timer?.callback()
  }

  /**
   * Handles an HTTP request. Returns the resulting API request, if any, and whether it was forbidden or unsupported.
   */
  serve({ id, request, hasCertificate }: Extract<RelayEvent, { type: 'request' }>) {
    const response = new RelayedResponse(this.relay, id, request)
    this.responses.set(id, response)
    response.once('finish', () => this.finishedIds.push(id))
    const user = hasCertificate ? this.user : ANONYMOUS_USER
    const isSupported = this.dispatch(response, user)
    return { request: this.gateway.takeLastRequest(), isForbidden: response.statusCode === 403, isSupported }
  }

  /**
   * Routes a request to its handler. Returns false for attach, port-forward and `exec` with input, which are
   * unsupported.
   */
  private dispatch(relayed: RelayedResponse, user: UserInfo): boolean {
    const { handlers } = this
    const response = relayed as unknown as Http2ServerResponse
    const route = 'upgrade' in relayed.req.headers ? routeHttpRequest(handlers, relayed.req, user) : undefined
    if (route?.actionType !== 'exec' || (route.request.body as PodExecOptions).stdin) {
      handlers.serve(relayed.req, user, response)
      return !['exec', 'attach', 'forward'].includes(route?.actionType ?? '')
    }
    handlers.sendRequest(route.request, response, (answer) => {
      // A node's error arrives on the error stream.
      const result = answer.code === 500 ? toExecResult(answer) : answer.execResult
      if (result === undefined) writeHttpResponse(response, toHttpResponse(route, answer, handlers.now))
      else relayed.endExec(route.request.body as PodExecOptions, result)
    })
    return true
  }

  close(id: number): void {
    this.responses.get(id)?.close()
    this.responses.delete(id)
  }

  closeAll(): void {
    for (const id of this.responses.keys()) this.close(id)
  }

  /** Closes finished responses and rethrows any handler error. Neither is allowed during a simulation step. */
  flush(): void {
    while (this.finishedIds.length > 0) this.close(this.finishedIds.pop() as number)
    if (this.handlerError !== undefined) throw this.handlerError.error
  }
}
