/** The context of the `network-client` machine and the pure functions that update it. */

import {
  type ActionResult,
  type Address,
  type Effect,
  type EventDeliveryMetadata,
  getAddressHost,
  getMonotonicTime,
  monitor,
  type Recipient,
  SYN_TIMEOUT_MS,
  send,
  setTimer,
} from '#actor-model/contract'
import type { ApiResponse } from '#protocol/api'
import { findApiEndpoint } from '#protocol/api-endpoints'
import { listDnsSearchNames } from '#protocol/dns'
import type { KubectlFinished } from '#protocol/kubectl'
import type { Connection, DnsRecord } from '#protocol/network'
import {
  blameNodeOf,
  createPacket,
  getFailureCause,
  type Packet,
  type PacketFailure,
  type PacketOutcome,
  type PacketReply,
} from '#protocol/packet'
import { isLoopback, resolveLocally } from './resolver.ts'
import type {
  NetworkRequest,
  PendingConnection,
  RequestFailure,
  RequestFinished,
  RequestResult,
  RequestStalled,
  RequestStarted,
} from './types.ts'

export interface NetworkClientContext {
  readonly owner: Recipient<RequestFinished | RequestStalled>
  readonly current: RequestStarted
  readonly startedAt: number
  /** The resolved address, or `''`. */
  readonly ip: string
  readonly records: readonly DnsRecord[]
  readonly resolvedAt: number
  /** See `nameServer` in `RequestFinished`. */
  readonly nameServer?: Address
  /** The Service to which the host name belongs, as `Service/namespace/name`. */
  readonly service?: string | undefined
  /** The index of the search name being queried. */
  readonly nameIndex: number
  /** An answer that a fault gave for an earlier search name. It explains the failure better than the last answer. */
  readonly faultyAnswer: PacketOutcome | undefined
  /** How often the current query or SYN has been sent again. */
  readonly retries: number
  /** The time from the loss of a SYN until it is sent again. */
  readonly backoffMs?: number
  readonly packetId: number
  /** The ID of the open connection, or 0. */
  readonly connection: number
  /** The reply from the furthest hop. */
  readonly reply: PacketReply | undefined
  /** The process that accepted the connection. */
  readonly peer: Address
  /** The API server's answer to an access review: 200 or 403. */
  readonly apiStatus?: number | undefined
  /** The result of the request's kubectl command. */
  readonly kubectl?: KubectlFinished
}
type Context = NetworkClientContext

/**
 * Real resolvers have no cache, but a lookup for each request would take half as many steps again. A client therefore
 * reuses an answer this long, unless its owner knows that DNS is disturbed and sets `needsLookup`.
 */
const DNS_CACHE_MS = 1_000
/** Spaces the packet IDs of consecutive requests. */
const MAX_PACKETS_PER_REQUEST = 256

function pickAddress(records: readonly DnsRecord[], requestId: number): string {
  const addresses = records.filter(({ record }) => record === 'A')
  return addresses[requestId % addresses.length]?.value ?? ''
}

export function startRequest(
  previous: Pick<Context, 'ip' | 'records' | 'resolvedAt' | 'service' | 'connection' | 'peer'>,
  current: RequestStarted,
  delivery: EventDeliveryMetadata,
): Context {
  const at = getMonotonicTime(delivery)
  const { connection, resolvedAt } = previous
  const { id, request } = current
  const mayReuseAnswer = !current.needsLookup && at - resolvedAt < DNS_CACHE_MS
  const records = connection !== 0 || mayReuseAnswer ? previous.records : []
  const ip =
    connection !== 0 ? previous.ip : (resolveLocally(request.host, request.resolver) ?? pickAddress(records, id))
  const packetId = id * MAX_PACKETS_PER_REQUEST
  return {
    owner: delivery.from,
    current,
    startedAt: at + (request.delayMs ?? 0),
    ip,
    records,
    resolvedAt,
    service: records.length > 0 ? previous.service : request.service,
    nameIndex: 0,
    faultyAnswer: undefined,
    retries: 0,
    packetId,
    connection,
    reply: undefined,
    peer: connection === 0 ? '' : previous.peer,
  }
}

export const listSearchNames = ({ current: { request } }: Context): readonly string[] =>
  listDnsSearchNames(request.host, request.resolver)

/** The containers of a pod share its network namespace, so the loopback address leads to the pod's own listeners. */
const createHeader = (protocol: Connection['protocol'], sourceIp: string, ip: string, port: number): Connection => ({
  protocol,
  sourceIp,
  destinationIp: isLoopback(ip) ? sourceIp : ip,
  port,
})

function identifyDefaultClient({ current: { source, request } }: Context): Pick<Packet, 'sender'> {
  const namespace = request.clientNamespace
  if (namespace === undefined) return {}
  return { sender: { ip: source.ip, metadata: { namespace, name: 'client' }, isDefaultClient: true } }
}

export function sendDnsQuery(context: Context, self: Address): ActionResult<Context> {
  const { source, request } = context.current
  const { servers } = request.resolver
  const header = createHeader('UDP', source.ip, servers[context.retries % servers.length] ?? '', 53)
  const name = listSearchNames(context)[context.nameIndex] ?? ''
  const hasSearchDomain = request.hasSearchDomain || name !== request.host
  const query = { kind: 'dns', name, record: request.record ?? 'A', hasSearchDomain } as const
  const packet = createPacket(self, context.packetId + 1, header, query)
  return [{ packetId: packet.id }, send(source.firstHop, { ...packet, ...identifyDefaultClient(context) })]
}

const getService = (outcome: PacketOutcome): string | undefined =>
  outcome.kind === 'dns' ? outcome.service : undefined

export function tryNextSearchName(
  { nameIndex, faultyAnswer, service }: Context,
  { outcome }: PacketReply,
): Partial<Context> {
  return {
    nameIndex: nameIndex + 1,
    faultyAnswer: 'cause' in outcome ? outcome : faultyAnswer,
    service: service ?? getService(outcome),
  }
}

export function storeDnsAnswer({ current }: Context, { outcome }: PacketReply, at: number): Partial<Context> {
  const records = outcome.kind === 'dns' ? outcome.response.answers : []
  return {
    records,
    resolvedAt: at,
    ...(outcome.kind === 'dns' && outcome.nameServer && { nameServer: outcome.nameServer }),
    service: getService(outcome),
    ip: pickAddress(records, current.id),
    retries: 0,
    reply: undefined,
  }
}

/** Returns the API server that the connection of a kubectl command has reached, unless the command may leave it. */
export function findKubectlServer({ current, reply }: Context) {
  if (reply === undefined || current.request.mayReconnect) return undefined
  return findApiEndpoint(reply.packet)
}

export function sendRequestPacket(context: Context, self: Address): ActionResult<Context> {
  const { source, request } = context.current
  const { port, payload = { kind: 'connect' }, keepAlive = false } = request
  const packetId = context.packetId + 1
  const connection = context.connection || packetId
  // The result of a command comes from the server that ran it, so the Service must not choose again.
  const reached = context.kubectl && findKubectlServer(context) && context.reply?.packet
  const destination = reached || { destinationIp: context.ip, port }
  const header = createHeader('TCP', source.ip, destination.destinationIp, destination.port)
  const first = createPacket(self, packetId, header, payload)
  // The packet carries the request, so a timer alone could have a server execute that twice.
  const mayRetransmit =
    request.timeoutMs > SYN_TIMEOUT_MS && !isConnectionReused({ current: context.current, connection })
  const tracking = mayRetransmit && { ifLost: { notify: self, id: packetId } }
  return [
    { packetId, connection },
    send(source.firstHop, {
      ...first,
      ...tracking,
      ...identifyDefaultClient(context),
      target: context.records.find(({ value }) => value === context.ip)?.target ?? context.service,
      connection,
      keepAlive,
      ...(isLoopback(context.ip) && { loopbackIp: context.ip === '0.0.0.0' ? '127.0.0.1' : context.ip }),
    }),
  ]
}

export const backOffAfterDrop = ({ retries }: Context): Partial<Context> => ({
  backoffMs: SYN_TIMEOUT_MS * 2 ** retries,
})

/** A SYN is sent again 1, 3, 7 s and so on after the first. Those that were due by `atMs` count as lost too. */
export function backOffAfterOutage({ startedAt, resolvedAt }: Context, atMs: number): Partial<Context> {
  let retries = 0
  let dueMs = Math.max(startedAt, resolvedAt) + SYN_TIMEOUT_MS
  while (dueMs <= atMs) {
    retries++
    dueMs += SYN_TIMEOUT_MS * 2 ** retries
  }
  return { retries, backoffMs: dueMs - atMs }
}

export const isConnectionReused = ({ connection, current }: Pick<Context, 'connection' | 'current'>): boolean =>
  connection < current.id * MAX_PACKETS_PER_REQUEST

/**
 * Returns whether the Service rules of the client's own node have rejected the first SYN. The ICMP error of those rules
 * arrives while `connect` still holds the socket, so Linux only notes a soft error, and sends the SYN again
 * (`tcp_v4_err`).
 */
export function isSoftError({ retries, current }: Context, outcome: PacketOutcome, from: Address): boolean {
  const isRejected = outcome.kind === 'refused' && outcome.hop === 'service'
  return isRejected && retries === 0 && from === current.source.firstHop
}

/** For the client, a SYN with a soft error is a dropped one. The rejection's reason still explains a timeout. */
export function storeSoftError(_: Context, reply: PacketReply): Partial<Context> {
  return { reply: { ...reply, outcome: { ...(reply.outcome as PacketFailure), kind: 'dropped' } } }
}

/** Notices from different hops travel on different links, so an earlier one can arrive last. */
export function isCurrentReply({ packetId, reply }: Context, { packet, outcome }: PacketReply): boolean {
  if (packet.id !== packetId) return false
  if (outcome.kind !== 'pending' || reply?.packet.id !== packetId) return true
  return reply.outcome.kind === 'pending' && packet.hops.length >= reply.packet.hops.length
}

export const closeConnection = (packet: Packet | undefined): Effect[] =>
  packet?.trackedBy.map((hop) => send(hop, { type: 'connection.closed', connection: packet.connection })) ?? []

/** An anonymous user may not even ask. Any other error leaves the access undecided. */
export function readAccessReview({ code, object }: ApiResponse): number | undefined {
  if (code === 403) return code
  if (code >= 300) return undefined
  const { status } = (object ?? {}) as { readonly status?: { readonly allowed?: boolean } }
  return status?.allowed === false ? 403 : 200
}

function describeFailure(context: Context): RequestFailure | undefined {
  const failure = findFailure(context)
  const { host, wrongHostHint } = context.current.request
  if (failure === undefined || wrongHostHint === undefined) return failure
  const hasNoRecord = failure.hop === 'dns' && failure.error === 'unknown-host' && !failure.isServerFailure
  return hasNoRecord || host === 'localhost' ? { ...failure, reason: `${failure.reason}. ${wrongHostHint}` } : failure
}

function findFailure(context: Context): RequestFailure | undefined {
  const { reply, current, ip, records } = context
  const { request, source } = current
  if (context.apiStatus !== undefined) return undefined
  if (request.payload === undefined && (ip !== '' || records.length > 0)) return undefined
  if (reply === undefined)
    return {
      hop: 'client',
      error: 'timeout',
      reason: `no response from ${getAddressHost(source.firstHop)}`,
      ...blameNodeOf(source.firstHop),
    }
  const { outcome, packet } = reply
  if (outcome.kind === 'dns') {
    const { response, cause } = context.faultyAnswer?.kind === 'dns' ? context.faultyAnswer : outcome
    const isServerFailure = response.code === 'SERVFAIL'
    const reason = `${isServerFailure ? 'SERVFAIL' : 'no record'} for ${listSearchNames(context).join(', ')}`
    const object = context.service ?? outcome.service
    return {
      error: 'unknown-host',
      reason,
      ...(object && { object }),
      ...cause,
      hop: 'dns',
      ...(isServerFailure && { isServerFailure }),
    }
  }
  if (outcome.kind === 'response') {
    const { status, server } = outcome
    if (packet.payload.kind === 'connect' || (status !== undefined && status < 400)) return undefined
    const hasEndedAtPod = server.includes('/') && outcome.cause?.dependency === undefined
    const pod = hasEndedAtPod && { object: `Pod/${server}` }
    if (status === undefined)
      return { hop: 'container', error: 'reset', reason: `${server} sent no HTTP response`, ...pod }
    return { hop: 'container', error: 'status', reason: `${server} responded with ${status}`, ...pod, ...outcome.cause }
  }
  const { kind, hop, reason, faultId } = outcome
  const error = kind === 'pending' || kind === 'dropped' ? 'timeout' : kind
  const cause = { ...getFailureCause(packet, outcome), ...('policies' in outcome && { policies: outcome.policies }) }
  const isResent = packet.id !== context.packetId && kind === 'dropped'
  if (ip !== '') return { ...cause, error, ...(isResent && { isResent }) }
  return {
    ...cause,
    hop: 'dns',
    error,
    reason: `the query for ${request.host} failed${faultId ? '' : ` at ${hop}`}: ${reason}`,
  }
}

export const formatDestination = ({ host, port, payload }: NetworkRequest): string =>
  payload ? `${host}:${port}` : host

/** Describes a request whose last packet was dropped or has not been answered. */
export function describePendingConnection(context: Context): PendingConnection | undefined {
  const { reply, current, ip, startedAt } = context
  const isOpen = reply?.outcome.kind === 'pending' || reply?.outcome.kind === 'dropped'
  const failure = isOpen ? describeFailure(context) : undefined
  return failure && { destination: formatDestination(current.request), ip, failure, startedAt }
}

/**
 * How long a call must go without a reply before its owner is told what it waits for. Passing on every notice at once
 * would make the cost of a chain of calls grow with the square of its length.
 */
const STALL_MS = 10

export const startStallTimer = ({ current }: Context): Effect[] =>
  current.request.isDependencyCall ? [setTimer('stall', STALL_MS, { type: 'stall.due' })] : []

export function reportStall(context: Context): Effect[] {
  const pending = describePendingConnection(context)
  return pending === undefined ? [] : [send(context.owner, { type: 'request.stalled', ...pending })]
}

function describeEndpoint(
  { payload, destinationIp, port }: Packet,
  server: Address,
): Pick<RequestFinished, 'endpoint'> {
  if (payload.kind !== 'connect' || payload.peer === undefined) return {}
  return { endpoint: { server, ip: destinationIp, port } }
}

/** Reports what the last reply implies, and closes the connection unless it is kept alive. */
export function finishRequest(context: Context, _: unknown, delivery: EventDeliveryMetadata): ActionResult<Context> {
  const { from } = delivery
  const { current, reply, ip, records } = context
  const failure = describeFailure(context)
  const response = reply?.outcome.kind === 'response' ? reply.outcome : undefined
  const path = reply?.packet.hops ?? []
  // Among servers, only a pod is named `namespace/name`.
  const pod = response?.server.split('/')[1]
  const result: RequestResult = {
    ip,
    records,
    hops: records[0] === undefined ? path : [{ hop: 'dns', detail: `${records[0].name} → ${ip}` }, ...path],
    durationMs: Math.round((getMonotonicTime(delivery) - context.startedAt) * 1_000) / 1_000,
    ...(response && { status: response.status, body: response.body, server: response.server }),
    ...(pod !== undefined && { pod }),
    ...(response?.delayReason && { delayReason: response.delayReason }),
    ...(response?.headers && { headers: response.headers }),
    ...(response?.hasBinaryBody && { hasBinaryBody: true }),
    ...(response?.peer && { peer: response.peer }),
    ...(failure && { failure }),
    ...(context.kubectl && { kubectl: context.kubectl }),
    ...(context.apiStatus !== undefined && { status: context.apiStatus }),
  }
  const endpointCount = Math.max(reply?.packet.endpointCount ?? 1, response?.endpointCount ?? 1)
  const report = send(context.owner, {
    type: 'request.finished',
    id: current.id,
    source: current.source,
    result,
    ...(context.nameServer && { nameServer: context.nameServer }),
    ...(response?.isStateful && { isStateful: true }),
    ...(endpointCount > 1 && { endpointCount }),
    ...(reply && describeEndpoint(reply.packet, from)),
  })
  if (current.request.keepAlive === true && response !== undefined)
    return [{ peer: from }, from === context.peer ? report : [report, monitor(from)]]
  return [{ connection: 0 }, [report, ...closeConnection(reply?.packet)]]
}
