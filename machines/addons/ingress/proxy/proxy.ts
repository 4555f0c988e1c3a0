/** Proxies requests to pod IPs, with the tries, timeouts and statuses of each route's controller. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  type Address,
  cancelTimer,
  deriveRandom,
  type Effect,
  type EventDeliveryMetadata,
  getAddressHost,
  monitor,
  type PeerLostEvent,
  send,
  setTimer,
} from '#actor-model/contract'
import { recordSimulatorAssumption, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { parseIpv4 } from '#base/net/ipv4'
import { nodeNetworkActor } from '#protocol/cni'
import { createClusterResolverConfig, listDnsSearchNames } from '#protocol/dns'
import type { Endpoint } from '#protocol/network'
import {
  addPacketHop,
  CLUSTER_DNS_IP,
  createPacket,
  type FailureCause,
  getFailureCause,
  type Packet,
  type PacketOutcome,
  type PacketReply,
  type RouteBackend,
  replyToPacket,
} from '#protocol/packet'
import { isSegment } from '#protocol/segment'
import type { Backend } from '../backends.ts'
import { getHooks } from '../controllers/index.ts'
import { blameController } from '../controllers/messages.ts'
import { detectStatusRetry } from '../controllers/retries.ts'
import type { RouteController } from '../controllers/route-controller.ts'
import { getPathMatch } from '../gateways/http-matches.ts'
import { findHttpRouteEntry, type HttpRouteEntry, pickBackend } from '../gateways/http-routing.ts'
import { blameRuleTimeout } from '../gateways/timeouts.ts'
import { awaitsFirstCheck, explainUnhealthyTargets, selectTargets } from '../health-checks/selection.ts'
import { findMisrouting } from '../ingresses/misrouting.ts'
import {
  findIngressRoute,
  findSlashRedirect,
  listRoutesOfHost,
  rewriteIngressPath,
  takesPrecedence,
} from '../ingresses/routing.ts'
import { isLoadBalancer, leavesToLoadBalancer, passToLoadBalancer, sendFromLoadBalancer } from '../load-balancer.ts'
import { INGRESS_NAMESPACE } from '../manifests.ts'
import { type RoutedRequest, toRoutedRequest } from '../request.ts'
import type { Target } from '../targets/route-target.ts'
import { listTargets, type TargetTable } from '../targets/targets.ts'
import { detectClosedListener } from '../unmodelled/closed-listeners.ts'
import { listMissingReferences } from '../unmodelled/index.ts'
import { detectUnnormalizedPath } from '../unmodelled/paths.ts'
import { formatLocation, formatSlashLocation } from './redirects.ts'
import { applyPathModifier } from './rewrites.ts'
import { getProxySocket, relaySegment, startIdleTimeout, type TunnelTable } from './tunnels.ts'
import { explainUnroutedRequest } from './unrouted.ts'

/** The resolution of a backend's ExternalName. */
interface Lookup {
  readonly backend: Backend
  readonly host: string
  readonly port: number
  /** The name being queried, followed by those of the remaining search domains. */
  readonly names: readonly string[]
}
/** A request on its way to a backend. */
interface Attempt {
  readonly packet: Packet
  readonly controller: RouteController
  /** The target being tried, followed by those to try next. */
  readonly targets: readonly Target[]
}
interface ProxiedRequest extends Attempt {
  /** Set while the request waits for DNS, and has no targets yet. */
  readonly lookup?: Lookup
  /** Why the current attempt would time out. */
  readonly cause: FailureCause
  /** The process that accepted the current attempt. */
  readonly server?: { readonly address: Address; readonly packetId: number }
}
export interface IngressProxy extends TunnelTable, TargetTable {
  readonly seed: number
  /** The round-robin position of each backend, and of each rule of an HTTPRoute. */
  readonly turns: SortedMap<number>
  /** By the ID of the upstream packet. */
  readonly requests: SortedMap<ProxiedRequest>
  readonly lastId: number
  /** The requests for a backend whose first health checks are on their way. */
  readonly waitingRequests?: readonly { readonly packet: Packet; readonly backend: Backend }[]
}
type Result = ActionResult<IngressProxy>

const DNS_TIMEOUT_MS = 5_000
const MAX_HOPS = 32

const respondWithError = ({ network }: IngressProxy, packet: Packet, status: number, cause: FailureCause): Effect =>
  replyToPacket(packet, { kind: 'response', status, body: undefined, server: network.pod, cause })
const respondWithRedirect = ({ network }: IngressProxy, packet: Packet, status: number, location: string): Result => [
  {},
  replyToPacket(packet, { kind: 'response', status, body: '', headers: { location }, server: network.pod }),
]
const startTimeout = (id: number, ms: number): Effect =>
  setTimer(`upstream ${id}`, ms, { type: 'upstream.timeout', id })

/** @param node The node of the destination, if that is known. */
function sendPacket(proxy: IngressProxy, packet: Packet, node?: string): Effect[] {
  if (isLoadBalancer(proxy)) return sendFromLoadBalancer(packet, node)
  return [send(nodeNetworkActor.at(getAddressHost(proxy.self)), packet)]
}

export function proxyPacket(proxy: IngressProxy, received: Packet): Result {
  if (isSegment(received)) return relaySegment(proxy, received)
  const { payload } = received
  if (payload.kind !== 'http')
    return [{}, replyToPacket(received, { kind: 'response', status: undefined, body: '', server: proxy.network.pod })]
  const request = toRoutedRequest(payload, received.port)
  const { host, path, protocol } = request
  const route = findIngressRoute(proxy.caches, host, path)
  const pathGaps = detectUnnormalizedPath(proxy.caches, request)
  const entry = findHttpRouteEntry(proxy.caches, request)
  const withSlash = findSlashRedirect(proxy.caches, host, path)
  if (withSlash !== undefined && takesPrecedence(withSlash, entry)) {
    const packet = addPacketHop(received, 'ingress', withSlash.description)
    return addAssumptions(respondWithRedirect(proxy, packet, 301, formatSlashLocation(request)), withSlash.assumptions)
  }
  const withPath = (rewritten: string): Packet => ({ ...received, payload: { ...payload, path: rewritten } })
  if (route !== undefined && takesPrecedence(route, entry)) {
    if (leavesToLoadBalancer(proxy, route.controller)) return [{}, passToLoadBalancer(received)]
    const packet = withPath(rewriteIngressPath(route, path))
    return addAssumptions(proxyToBackend(proxy, packet, route), [
      ...route.assumptions,
      ...pathGaps,
      ...detectClosedListener(route, protocol),
      ...listMissingReferences(proxy.caches, route.ingress),
    ])
  }
  if (entry !== undefined) {
    if (leavesToLoadBalancer(proxy, entry.controller)) return [{}, passToLoadBalancer(received)]
    const packet = withPath(applyPathModifier(path, getPathMatch(entry.match).value, entry.rewrite))
    return addAssumptions(applyHttpRouteRule(proxy, packet, entry, request), [
      entry.classAssumption,
      ...entry.assumptions,
      ...pathGaps,
      ...listMissingReferences(proxy.caches, entry.route),
    ])
  }
  return addAssumptions(rejectUnrouted(proxy, received, request), pathGaps)
}

function rejectUnrouted(proxy: IngressProxy, packet: Packet, request: RoutedRequest): Result {
  const { host, path, protocol, port, method } = request
  const unrouted = { host, path, protocol, port, method }
  const misrouting = findMisrouting(proxy.caches, host, path)
  const route = misrouting?.meant ?? listRoutesOfHost(proxy.caches, host)[0]
  const status = route?.controller.ingressRules.unroutedStatus ?? 404
  if (misrouting === undefined)
    return reject(proxy, packet, status, explainUnroutedRequest(proxy.caches, request), { unrouted })
  const { meant, routeRule, message } = misrouting
  // The history of the Service explains such a failure, and not that of the route.
  const facts =
    meant.upstream.kind === 'error' && meant.upstream.routeRule?.rule === 'service' ? blameService(meant) : { unrouted }
  return reject(proxy, packet, status, `no route takes ${host}${path}: ${message}`, { ...facts, routeRule })
}

/** A pod's 404 may mean that the controller has chosen the wrong backend. */
function explainNotFound<T extends PacketOutcome & { kind: 'response' }>(
  proxy: IngressProxy,
  packet: Packet,
  response: T,
): T {
  const { payload, gateway, port } = packet
  if (response.status !== 404 || payload.kind !== 'http' || gateway !== undefined) return response
  const { host, path } = toRoutedRequest(payload, port)
  // The packet has the rewritten path, which says nothing about the rule that was chosen.
  if (listRoutesOfHost(proxy.caches, host).some(({ rewriteTarget }) => rewriteTarget !== undefined)) return response
  const misrouting = findMisrouting(proxy.caches, host, path)
  if (misrouting === undefined) return response
  const { routeRule, message } = misrouting
  const own = response.cause?.reason ?? `${response.server} responded with 404`
  const reason = `${own}; the request did not reach ${message}`
  return { ...response, cause: { hop: 'container', ...response.cause, reason, routeRule } }
}

function addAssumptions(result: Result, assumptions: readonly SimulationGapOccurrence[]): Result {
  if (assumptions.length === 0) return result
  const [change, effects] = result
  return [change, [effects, assumptions.map(recordSimulatorAssumption)].flat()]
}

function applyHttpRouteRule(
  proxy: IngressProxy,
  received: Packet,
  entry: HttpRouteEntry,
  request: RoutedRequest,
): Result {
  const { description, redirect } = entry
  if (redirect !== undefined) {
    const packet =
      request.protocol === 'HTTPS'
        ? addPacketHop(received, 'ingress', `${description} over HTTPS`, { isHttpsRedirect: true })
        : addPacketHop(received, 'ingress', description)
    return respondWithRedirect(proxy, packet, redirect.statusCode ?? 302, formatLocation(request, entry, redirect))
  }
  const turn = proxy.turns.get(description) ?? 0
  const backend = pickBackend(entry, turn)
  if (backend === undefined) return reject(proxy, received, 500, `${description} has no backend`)
  const turns = proxy.turns.set(description, turn + 1)
  const [change, effects] = proxyToBackend({ ...proxy, turns }, { ...received, gateway: entry.parent.gateway }, backend)
  const requestMs = backend.controller.ruleTimeouts?.requestMs
  if (requestMs === undefined) return [{ turns, ...change }, effects]
  const timer = getRequestTimer(received)
  return [{ turns, ...change }, [effects, setTimer(timer, requestMs, { type: 'request.timeout', timer })].flat()]
}

/** A rule's `timeouts.request` spans all tries, so its timer is named after the client's packet. */
const getRequestTimer = ({ client, id }: Packet): string => `request ${client} ${id}`

/** Ends a request whose `timeouts.request` has passed, unless it has failed earlier. */
export function expireRequest(proxy: IngressProxy, timer: string): Result {
  for (const [id, { packet, controller, cause }] of proxy.requests.entries()) {
    if (getRequestTimer(packet) !== timer || controller.ruleTimeouts?.requestMs === undefined) continue
    const response = respondWithError(proxy, packet, 504, blameRuleTimeout(cause, controller.ruleTimeouts, 'request'))
    return [{ requests: proxy.requests.delete(id) }, [cancelTimer(`upstream ${id}`), response]]
  }
  return [{}, []]
}

const reject = (
  proxy: IngressProxy,
  packet: Packet,
  status: number,
  reason: string,
  facts?: Partial<FailureCause>,
): Result => [{}, respondWithError(proxy, packet, status, { hop: 'ingress', reason, ...facts })]

const toRouteBackend = ({ routeId, service }: Backend): RouteBackend | undefined =>
  service === undefined ? undefined : { object: routeId, service: service.slice(service.lastIndexOf('/') + 1) }

/** Returns the fields of a failure for which the backend's Service has no pod. */
const blameService = (backend: Backend): Partial<FailureCause> =>
  backend.service === undefined ? {} : { object: backend.service, backend: toRouteBackend(backend) }

function proxyToBackend(proxy: IngressProxy, received: Packet, backend: Backend): Result {
  const { description, upstream } = backend
  if (upstream.kind !== 'external-name') {
    const targets = listTargets(proxy, backend)
    const usable = selectTargets(backend, targets)
    if (usable.length > 0) return balance(proxy, received, backend, usable)
    if (awaitsFirstCheck(targets)) return waitForFirstCheck(proxy, received, backend)
    const noTargetStatus = getHooks(backend.controller).getNoTargetStatus?.(backend) ?? 503
    const unhealthy = explainUnhealthyTargets(backend, targets)
    if (unhealthy !== undefined) {
      const cause = { ...unhealthy, backend: toRouteBackend(backend) }
      return [{}, respondWithError(proxy, received, noTargetStatus, cause)]
    }
    // A pod that waits for its readiness gate is no ready endpoint.
    if (upstream.kind === 'error' && !targets.some(({ state }) => state === 'adding')) {
      const { reason, routeRule } = upstream
      const status = upstream.status === 503 ? noTargetStatus : upstream.status
      const facts = { ...blameService(backend), ...(routeRule && { routeRule }) }
      return reject(proxy, received, status, `${description}: ${reason}`, facts)
    }
    const reason = `${description}: no ready pod is in use yet`
    const cause = { hop: 'ingress', reason, ...blameService(backend) } as const
    const blamed = blameController(cause, backend.controller, { targetState: 'adding' })
    return [{}, respondWithError(proxy, received, noTargetStatus, blamed)]
  }
  const { host, port } = upstream
  if (parseIpv4(host) !== undefined) return balance(proxy, received, backend, [toTarget({ ip: host, port })])
  const names = listDnsSearchNames(host, createClusterResolverConfig(INGRESS_NAMESPACE))
  return queryNextName(proxy, received, { backend, host, port, names })
}

/** The application's first pods are in use as soon as they are ready if their check passes, which takes a moment. */
function waitForFirstCheck({ waitingRequests = [] }: IngressProxy, packet: Packet, backend: Backend): Result {
  const reason = `${backend.description}: no target has answered its first health check yet`
  const notice = replyToPacket(packet, { kind: 'pending', accepted: true, hop: 'ingress', reason })
  return [{ waitingRequests: [...waitingRequests, { packet, backend }] }, notice]
}

export function releaseWaitingRequests(proxy: IngressProxy): Result {
  const { waitingRequests = [] } = proxy
  const released = waitingRequests.filter(({ backend }) => {
    const targets = listTargets(proxy, backend)
    return selectTargets(backend, targets).length > 0 || !awaitsFirstCheck(targets)
  })
  if (released.length === 0) return [{}, []]
  let next: IngressProxy = { ...proxy, waitingRequests: waitingRequests.filter((each) => !released.includes(each)) }
  const effects: Effect[] = []
  for (const { packet, backend } of released) {
    const [change, added] = proxyToBackend(next, packet, backend)
    next = { ...next, ...change }
    effects.push(...[added].flat())
  }
  return [next, effects]
}

const toTarget = (endpoint: Endpoint): Target => ({ endpoint, state: 'in-use' })

function queryNextName(proxy: IngressProxy, packet: Packet, lookup: Lookup): Result {
  const { self, network, requests, lastId } = proxy
  const { backend, host } = lookup
  const [name] = lookup.names
  const subject = `${backend.description}: its externalName ${host}`
  if (name === undefined) return reject(proxy, packet, 503, `${subject} does not resolve`, blameService(backend))
  const id = lastId + 1
  const header = { protocol: 'UDP', sourceIp: network.ip, destinationIp: CLUSTER_DNS_IP, port: 53 } as const
  const query = createPacket(self, id, header, { kind: 'dns', name, record: 'A' })
  const cause = {
    hop: 'ingress',
    reason: `${subject} gets no answer from DNS`,
    backend: toRouteBackend(backend),
  } as const
  return [
    {
      lastId: id,
      requests: requests.set(String(id), { packet, controller: backend.controller, lookup, targets: [], cause }),
    },
    [
      replyToPacket(packet, { kind: 'pending', accepted: true, ...cause }),
      ...sendPacket(proxy, query),
      startTimeout(id, DNS_TIMEOUT_MS),
    ],
  ]
}

function handleDnsReply(
  proxy: IngressProxy,
  packet: Packet,
  lookup: Lookup,
  { packet: query, outcome }: PacketReply,
): Result {
  // A query that fails on its way ends with its timeout.
  if (outcome.kind !== 'dns') return [{}, []]
  const requests = proxy.requests.delete(String(query.id))
  const endpoints = outcome.response.answers
    .filter(({ record }) => record === 'A')
    .map(({ value, target = outcome.service }) => ({ ip: value, port: lookup.port, ...(target && { target }) }))
  const [change, effects] =
    endpoints.length > 0
      ? balance({ ...proxy, requests }, packet, lookup.backend, endpoints.map(toTarget))
      : queryNextName({ ...proxy, requests }, packet, { ...lookup, names: lookup.names.slice(1) })
  return [{ requests, ...change }, [cancelTimer(`upstream ${query.id}`), effects].flat()]
}

function balance(proxy: IngressProxy, received: Packet, backend: Backend, targets: readonly Target[]): Result {
  const { description, controller } = backend
  if (received.hops.length > MAX_HOPS)
    return reject(proxy, received, 502, `${description} leads back to the ingress controller`, {
      backend: toRouteBackend(backend),
    })
  const turn = (proxy.turns.get(description) ?? 0) % targets.length
  const packet = addPacketHop(received, 'ingress', description, { backend: toRouteBackend(backend) })
  const [change, effects] = sendUpstream(proxy, {
    packet,
    controller,
    targets: planTries(proxy, controller, targets, turn),
  })
  return [{ ...change, turns: proxy.turns.set(description, turn + 1) }, effects]
}

/** The first try goes to the target whose turn it is, and each further one to a random target that is still untried. */
function planTries(
  { seed, lastId }: IngressProxy,
  { tries, turnaroundMs }: RouteController,
  targets: readonly Target[],
  turn: number,
): Target[] {
  const untried = [...targets]
  const planned = untried.splice(turn, 1)
  while (planned.length < tries && untried.length > 0)
    planned.push(...untried.splice(deriveRandom(seed, 'retry', lastId, planned.length) % untried.length, 1))
  if (turnaroundMs === undefined) return planned
  return Array.from({ length: tries }, (_, i) => planned[i % planned.length] as Target)
}

function blameAttempt({ controller, targets }: Attempt, cause: FailureCause, responseTimeoutMs?: number): FailureCause {
  const { endpoint, state } = targets[0] as Target
  return blameController(cause, controller, { targetState: state, port: endpoint.port }, responseTimeoutMs)
}

function sendUpstream(proxy: IngressProxy, { packet, controller, targets }: Attempt): Result {
  const { self, requests, lastId } = proxy
  const { payload } = packet
  const id = lastId + 1
  const { ip, port, target, node } = (targets[0] as Target).endpoint
  const upstream = createPacket(
    self,
    id,
    { protocol: 'TCP', sourceIp: controller.sourceIp ?? proxy.network.ip, destinationIp: ip, port },
    payload.kind === 'http' && payload.peer ? { ...payload, peer: getProxySocket(proxy, id, port) } : payload,
  )
  const cause = { hop: 'ingress', reason: `${ip}:${port} does not respond`, ...(target && { object: target }) } as const
  return [
    { lastId: id, requests: requests.set(String(id), { packet, controller, targets, cause }) },
    [
      ...sendPacket(proxy, { ...upstream, target, hops: packet.hops, gateway: packet.gateway }, node),
      startTimeout(id, controller.connectTimeoutMs),
    ],
  ]
}

export function handleUpstreamReply(
  proxy: IngressProxy,
  reply: PacketReply,
  { from }: Pick<EventDeliveryMetadata, 'from'>,
): Result {
  const { packet: upstream, outcome } = reply
  const { id, hops } = upstream
  const request = proxy.requests.get(String(id))
  if (request?.lookup !== undefined) return handleDnsReply(proxy, request.packet, request.lookup, reply)
  if (request === undefined || outcome.kind === 'dns') return [{}, []]
  const packet = { ...request.packet, hops }
  if (outcome.kind === 'response')
    return addAssumptions(
      relayResponse(proxy, id, packet, explainNotFound(proxy, packet, outcome)),
      detectStatusRetry(request.controller, outcome.status),
    )
  const cause = getFailureCause(upstream, outcome)
  if (outcome.kind !== 'pending' && outcome.kind !== 'dropped')
    return tryNextUpstream(proxy, id, cause, outcome.kind === 'reset')
  const notice = replyToPacket(packet, { kind: 'pending', accepted: true, ...blameAttempt(request, cause) })
  // A server's further notices are no data on the connection, so they do not restart the read timeout.
  const isNewlyAccepted = 'accepted' in outcome && request.server === undefined
  if (!isNewlyAccepted) return [{ requests: proxy.requests.set(String(id), { ...request, cause }) }, notice]
  const requests = proxy.requests.set(String(id), { ...request, cause, server: { address: from, packetId: id } })
  const { responseTimeoutMs } = request.controller
  const timeout = responseTimeoutMs === undefined ? cancelTimer(`upstream ${id}`) : startTimeout(id, responseTimeoutMs)
  return [{ requests }, [notice, timeout, monitor(from)]]
}

function relayResponse(
  proxy: IngressProxy,
  id: number,
  packet: Packet,
  response: PacketOutcome & { kind: 'response' },
): Result {
  const requests = proxy.requests.delete(String(id))
  const { controller } = proxy.requests.get(String(id)) as ProxiedRequest
  const { ruleTimeouts } = controller
  const stopTimeouts = [cancelTimer(`upstream ${id}`), ...(ruleTimeouts ? [cancelTimer(getRequestTimer(packet))] : [])]
  const client = packet.payload.kind === 'http' ? packet.payload.peer : undefined
  const server = response.peer
  if (client === undefined || server === undefined)
    return [{ requests }, [...stopTimeouts, replyToPacket(packet, response)]]
  const isUpgraded = response.status === 101
  const idleTimeoutMs = isUpgraded ? controller.webSocketTimeoutMs : controller.responseTimeoutMs
  const tunnels = proxy.tunnels.set(String(id), { client, server, isUpgraded, idleTimeoutMs })
  const reply = replyToPacket(packet, { ...response, peer: getProxySocket(proxy, -id, packet.port) })
  // A real controller also cuts off a response that is still being streamed when the time is up.
  const gaps = ruleTimeouts ? [{ ...ruleTimeouts.origin, feature: 'ingress-feature', detail: 'a stream' } as const] : []
  return addAssumptions([{ requests, tunnels }, [...stopTimeouts, ...startIdleTimeout(id, idleTimeoutMs), reply]], gaps)
}

/** Fails the attempts that a terminated process had accepted. */
export function handleUpstreamExit(proxy: IngressProxy, { address, reason }: PeerLostEvent): Result {
  let next = proxy
  const effects: Effect[] = []
  for (const { server, targets } of proxy.requests.values()) {
    if (server?.address !== address || reason === 'unreachable') continue
    const { ip, target } = (targets[0] as Target).endpoint
    const [change, added] = tryNextUpstream(next, server.packetId, {
      hop: 'container',
      reason: `${ip} exited before it responded`,
      ...(target && { object: target }),
    })
    next = { ...next, ...change }
    effects.push(...[added].flat())
  }
  return [next, effects]
}

/** nginx does not repeat these once a server has got them (`proxy_next_upstream` without `non_idempotent`). */
const isNonIdempotent = ({ payload }: Packet): boolean =>
  payload.kind === 'http' && ['POST', 'PATCH', 'LOCK'].includes(payload.method ?? '')

/** @param error Undefined if the attempt timed out. */
export function tryNextUpstream(proxy: IngressProxy, id: number, error?: FailureCause, wasReset = false): Result {
  const request = proxy.requests.get(String(id))
  if (request === undefined) return [{}, []]
  const { packet, controller, targets, cause } = request
  const requests = proxy.requests.delete(String(id))
  if (request.lookup !== undefined) return [{ requests }, respondWithError(proxy, packet, 504, cause)]
  const wasConnected = wasReset || request.server !== undefined
  const mayRetry = !wasConnected || (controller.resends && !isNonIdempotent(packet))
  if (targets.length === 1 || !mayRetry) {
    const { ruleTimeouts, responseTimeoutMs, connectTimeoutMs } = controller
    const limitMs = wasConnected ? responseTimeoutMs : connectTimeoutMs
    if (error === undefined && ruleTimeouts !== undefined && limitMs === ruleTimeouts.backendRequestMs)
      return [
        { requests },
        respondWithError(proxy, packet, 504, blameRuleTimeout(cause, ruleTimeouts, 'backendRequest')),
      ]
    const status = getFailureStatus(controller, wasConnected, error === undefined)
    const expiredMs = wasConnected && error === undefined ? responseTimeoutMs : undefined
    return [{ requests }, respondWithError(proxy, packet, status, blameAttempt(request, error ?? cause, expiredMs))]
  }
  const isRefusedAgain = error !== undefined && targets[0] === targets[1]
  if (!isRefusedAgain) return sendUpstream({ ...proxy, requests }, { packet, controller, targets: targets.slice(1) })
  // The end of the pause arrives as a timeout of this attempt. Until then, a client that gives up needs the cause.
  const notice = replyToPacket(packet, { kind: 'pending', accepted: true, ...blameAttempt(request, error) })
  return [{}, [notice, startTimeout(id, controller.turnaroundMs ?? 0)]]
}

function getFailureStatus(controller: RouteController, wasConnected: boolean, hasTimedOut: boolean): number {
  if (!wasConnected) return controller.connectFailureStatus ?? (hasTimedOut ? 504 : 502)
  return hasTimedOut ? 504 : (controller.resetStatus ?? 502)
}
