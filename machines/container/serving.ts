/** Handles packets, probes and proxied HTTP requests to a container. */

import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  type Address,
  type Effect,
  type EventDeliveryMetadata,
  getAddressHost,
  getMonotonicTime,
  type HostClock,
  respond,
  send,
  setTimer,
} from '#actor-model/contract'
import { deepEqual } from '#base/collections/equality'
import { formatDuration } from '#base/time/duration'
import type { ProbeRequest, ProbeResponse } from '#protocol/cri'
import { corednsActor, createClusterResolverConfig } from '#protocol/dns'
import { EXTERNAL_HOST_IP } from '#protocol/external-hosts'
import type { HttpRequest, HttpResponse } from '#protocol/network'
import {
  addPacketHop,
  costsCpu,
  type FailureCause,
  isCall,
  offerPacketToNextListener,
  type Packet,
  type PacketOutcome,
  type PacketPayload,
  replyToPacket,
  toHttpHeaders,
} from '#protocol/packet'
import { noteIgnoredCosts } from '#protocol/request-costs'
import { LISTEN_BACKLOG } from '#protocol/workload'
import { recordContainerSimulationGap } from './assumptions.ts'
import { getTimeToHealthChangeMs } from './behaviour.ts'
import {
  answerForProgram,
  type ConnectionOutcome,
  handleConnection,
  isLocalPort,
  isServedByProfile,
  logRequest,
  ownsPort,
} from './connections.ts'
import {
  applyShellResult,
  type ContainerContext,
  type ContainerUpdate,
  getContainerAgeMs,
  getCurrentShellState,
  type HeldRequest,
} from './container-context.ts'
import {
  describeNextCpuWait,
  getRequestCpuMs,
  mustWaitForCpu,
  queueResponse,
  respondAfterWork,
} from './cpu/container-side.ts'
import { addSlowdown } from './cpu/overload.ts'
import type { CpuDone } from './cpu/types.ts'
import {
  type CallStep,
  finishCall,
  getCallChain,
  hasDependencies,
  makeNextCall,
  updateDependencies,
} from './dependencies/calls.ts'
import { isCalledFor } from './dependencies/rules.ts'
import { finishStartCalls } from './dependencies/start.ts'
import type { ContainerResponse, IncomingRequest, WaitingRequest } from './dependencies/types.ts'
import { describeOwnAnswer, isPortGuessedClosed } from './health-checks.ts'
import { findConsequence, findForegroundWait } from './network/blocking.ts'
import { formatDestination } from './network/client-context.ts'
import { getClientAddress, listNetworkWaits, spawnNetworkClient } from './network/container-requests.ts'
import { isLoopback } from './network/resolver.ts'
import type { RequestFinished, RequestResult } from './network/types.ts'
import { listNodeProcesses } from './node-process/container-side.ts'
import { hasRequestCost, NEGLIGIBLE_REQUEST_MS } from './request-costs.ts'
import {
  createFaultResponse,
  describeServer,
  explainByFault,
  FAULT_BODY,
  KEEP_PROBING,
  type PendingContainerCaller,
  type ResponseDue,
} from './responses.ts'
import { completeNetworkRequest } from './shell/shell.ts'
import { assumeNoRequestCpu } from './usage.ts'
import type { LoggedRequest } from './web/access-log.ts'

const REFUSED = 'connection refused'

export function handleContainerProbe(
  context: ContainerContext,
  caller: PendingContainerCaller,
  probe: ProbeRequest,
  clock: HostClock,
): ActionResult<ContainerContext> {
  if (probe.probe !== undefined && context.faults[probe.probe] === 'failing') {
    const failure = probe.kind === 'tcp' ? 'refused' : { status: 500, body: FAULT_BODY, isHealthy: false }
    return [{}, respond(caller.from, caller.call, toProbeResponse(probe.kind, failure) as ProbeResponse)]
  }
  // A hook has port 0 if its port name is unknown. Not even a program that is assumed to listen everywhere answers.
  if (probe.port === 0) return [{}, respond(caller.from, caller.call, PROBE_CONNECTION_REFUSED)]
  if (probe.kind === 'grpc' && listNodeProcesses(context).length > 0) {
    const [pending, request] = forwardProbe(context, caller, probe)
    const gap = recordContainerSimulationGap(context.config, [{ feature: 'grpc-probe', detail: `port ${probe.port}` }])
    return [pending, [request, gap].flat()]
  }
  const canForward = context.network !== undefined && probe.kind !== 'grpc'
  if (canForward && !isOwnHost(context, probe.host)) return forwardProbe(context, caller, probe)
  const webRequest = probe.kind === 'http' ? toProbeWebRequest(context, probe) : undefined
  const target = { port: probe.port, isLoopback: Boolean(probe.host) }
  const [change, response, effects] = handleConnection(context, target, webRequest, clock)
  if (canForward && response === 'refused' && !ownsPort(context, probe.port)) {
    const [pending, request] = forwardProbe(context, caller, probe)
    return [{ ...change, ...pending }, [effects, request].flat()]
  }
  const [answered, replies] = serve(context, { request: probe, caller }, webRequest, [change, response], clock)
  return [answered, [...effects, ...replies]]
}

function toProbeWebRequest({ network }: ContainerContext, { host, port, path, headers }: ProbeRequest): LoggedRequest {
  const hostHeader = headers?.find(({ name }) => name.toLowerCase() === 'host')
  const authority = hostHeader?.value ?? `${host || network?.ip}:${port}`
  return { method: 'GET', target: path || '/', authority, isProbe: true }
}

function respondToProbe(
  context: ContainerContext,
  caller: PendingContainerCaller,
  probe: ProbeRequest,
  response: ConnectionOutcome,
  clock: HostClock,
): ContainerUpdate {
  const reply = toProbeResponse(probe.kind, response)
  if (reply === undefined) return [holdIfPaused(context, { request: probe, caller }), []]
  const calls = typeof response === 'object' ? response.callSummary : undefined
  // The kernel accepts or refuses a connection without the program.
  const dependsOnLoad = getRequestCpuMs(context) > 0 && probe.kind !== 'tcp' && response !== 'refused'
  const canSleep = !dependsOnLoad && calls === undefined
  if (canSleep) return [{}, [respond(caller.from, caller.call, withSteadyTime(context, reply, clock))]]
  const answer = respond(caller.from, caller.call, { ...reply, ...(calls && { endpointCount: calls.endpointCount }) })
  return respondAfterWork(context, 0, {
    effects: calls?.isStateful ? [answer, KEEP_PROBING] : [answer],
    effectsOnExit: [respond(caller.from, caller.call, PROBE_CONNECTION_CLOSED)],
  })
}

/** Answers a request, after calling the dependencies that it needs. `change` is what its connection has changed. */
function serve(
  context: ContainerContext,
  incoming: IncomingRequest,
  webRequest: LoggedRequest | undefined,
  [change, response]: readonly [Partial<ContainerContext>, ConnectionOutcome],
  clock: HostClock,
): ContainerUpdate {
  if (hasDependencies(context) && typeof response === 'object' && change.exit === undefined) {
    const { request } = incoming
    const isFromDependent = request.type === 'packet' && getCallChain(request) !== undefined
    const remaining = context.dependencies.declared.filter((each) => isCalledFor(each, webRequest, isFromDependent))
    const sequence = { waiting: { incoming, webRequest, response }, remaining, summary: {} }
    if (remaining.length > 0) return applyCallStep(makeNextCall({ ...context, ...change }, sequence), clock)
  }
  const [answered, effects] = answerRequest(context, incoming, webRequest, response, clock)
  return [{ ...change, ...answered }, effects]
}

function answerRequest(
  context: ContainerContext,
  incoming: IncomingRequest,
  webRequest: LoggedRequest | undefined,
  response: ConnectionOutcome,
  clock: HostClock,
): ContainerUpdate {
  const [change, replies] = sendResponse(context, incoming, response, clock)
  if (typeof response === 'string') return [change, replies]
  const [logged, logEffects] = logRequest(context, webRequest, response, clock)
  return [{ ...logged, ...change }, [...logEffects, ...replies]]
}

function sendResponse(
  context: ContainerContext,
  incoming: IncomingRequest,
  response: ConnectionOutcome,
  clock: HostClock,
): ContainerUpdate {
  if (!('caller' in incoming)) return respondToPacket(context, incoming.request, response, clock)
  const { request, caller } = incoming
  if (request.type === 'probe.request') return respondToProbe(context, caller, request, response, clock)
  return respondToHttpRequest(context, caller, request, response)
}

/** If the step has finished its sequence, answers the waiting request or ends the program's start. */
function applyCallStep({ context, effects, finished }: CallStep, clock: HostClock): ContainerUpdate {
  if (finished === undefined) return [context, effects]
  const { waiting, summary: calls } = finished
  if (waiting === undefined) {
    const [started, logEffects] = finishStartCalls(context, calls, clock)
    return [started, [...effects, ...logEffects]]
  }
  const response = calls.cause ? { status: 503, body: `${calls.cause.reason}\n`, isHealthy: false } : waiting.response
  const [change, replies] = answerRequest(
    context,
    waiting.incoming,
    waiting.webRequest,
    { ...response, callSummary: calls },
    clock,
  )
  return [{ ...context, ...change }, [...effects, ...replies]]
}

/** Goes on with the calls whose results have arrived during a pause, once that has ended. */
export function resumeHeldCalls(context: ContainerContext, clock: HostClock): ContainerUpdate {
  if (!hasDependencies(context) || context.faults.isPaused) return [{}, []]
  let current = context
  const effects: Effect[] = []
  for (const [client, { heldResult }] of context.dependencies.sequences.entries()) {
    if (heldResult === undefined) continue
    const [change, added] = applyCallStep(finishCall(current, heldResult, client), clock)
    current = { ...current, ...change }
    effects.push(...added)
  }
  return [current, effects]
}

/** Ends the calls of a container that has exited, and resets the connections that have waited for them. */
export function abandonCalls(context: ContainerContext): ContainerUpdate {
  if (!hasDependencies(context)) return [{}, []]
  const effects: Effect[] = []
  for (const [client, { waiting }] of context.dependencies.sequences.entries()) {
    effects.push(send(client, { type: 'client.close' }))
    if (waiting !== undefined) effects.push(...resetConnection(context, waiting))
  }
  return [updateDependencies(context, { sequences: SortedMap.of() }), effects]
}

function resetConnection(context: ContainerContext, { incoming }: WaitingRequest): readonly Effect[] {
  if ('caller' in incoming) {
    const { caller, request } = incoming
    if (request.type === 'http.request') return respondToProxy(context, caller, NO_CONNECTION)
    return [respond(caller.from, caller.call, PROBE_CONNECTION_CLOSED)]
  }
  const name = describeServer(context)
  const cause = { reason: `${name} exited before it responded`, object: `Pod/${context.network?.pod}` }
  return [
    replyToPacket(addPacketHop(incoming.request, 'container', name), { kind: 'reset', hop: 'container', ...cause }),
  ]
}

/** A profile's response depends only on the container's age and document root. A script's may change at any time. */
function withSteadyTime(context: ContainerContext, reply: ProbeResponse, clock: HostClock): ProbeResponse {
  const { program } = context
  if (reply.error !== undefined || !isServedByProfile(program)) return reply
  return {
    ...reply,
    rootRevision: context.rootRevision,
    steadyForMs: getTimeToHealthChangeMs(program.behaviour, getContainerAgeMs(context, clock)),
  }
}

/** The kubelet's loopback interface is also that of pods on the host network. */
const isOwnHost = ({ network }: ContainerContext, host: string | undefined): boolean =>
  !host || (network?.ip === network?.nodeIP && (host === 'localhost' || isLoopback(host)))

/** Longer than any usual `timeoutSeconds`, which the kubelet enforces. */
const FORWARDED_PROBE_TIMEOUT_MS = 60_000
/** The request of a hook has no timeout, so this is longer than any usual grace period. */
const FORWARDED_HOOK_TIMEOUT_MS = 24 * 3_600_000

/** Sends a probe over the data path, to the host that it names or to the other containers of the pod. */
function forwardProbe(
  context: ContainerContext,
  caller: PendingContainerCaller,
  probe: ProbeRequest,
): ActionResult<ContainerContext> {
  const { ip = '', nodeIP } = context.network ?? {}
  const { kind, port, path = '/' } = probe
  const host = probe.host || ip
  const address = getClientAddress(context, `probe-${caller.call}`)
  const isHook = probe.probe === undefined
  const headers = {
    host: `${host}:${port}`,
    'user-agent': isHook ? 'kube-lifecycle' : 'kube-probe',
    accept: '*/*',
    ...toHttpHeaders((probe.headers ?? []).map(({ name, value }) => [name, value])),
  }
  // To another server, a hook is an ordinary request, which it logs and which its faults affect.
  const marker = isHook && host !== ip ? {} : { isProbe: true as const }
  const payload: PacketPayload = kind === 'http' ? { kind, host, path, headers, ...marker } : { kind: 'connect' }
  // The kubelet uses the node's resolver, which knows no cluster names.
  const resolver = { ...createClusterResolverConfig(''), servers: [EXTERNAL_HOST_IP], searches: [] }
  const timeoutMs = isHook ? FORWARDED_HOOK_TIMEOUT_MS : FORWARDED_PROBE_TIMEOUT_MS
  const request = { host, port, payload, resolver, timeoutMs }
  return [
    { probes: { ...context.probes, [address]: caller } },
    spawnNetworkClient(context, address, request, host === ip ? ip : nodeIP),
  ]
}

/** Sends a request from the API server's proxy or a forwarded port over the data path, where programs listen. */
function forwardHttpRequest(
  context: ContainerContext,
  caller: PendingContainerCaller,
  { port, path, message }: HttpRequest,
): ActionResult<ContainerContext> {
  const { isLoopback: isForwardedPort, ...fields } = message ?? {}
  const host = isForwardedPort ? '127.0.0.1' : (context.network?.ip ?? '')
  const address = getClientAddress(context, `proxy-${caller.call}`)
  const payload = { kind: 'http', host, path, ...fields } as const
  const request = { host, port, payload, resolver: createClusterResolverConfig(''), timeoutMs: PROXY_TIMEOUT_MS }
  return [
    { probes: { ...context.probes, [address]: { ...caller, isProxy: true } } },
    spawnNetworkClient(context, address, request),
  ]
}

const NO_CONNECTION = { status: 0, body: '' }
const UNKNOWN_BODY_NOTICE = 'The body of this response is not simulated.\n'

/** A real client needs some body, so it is told if the content is unknown. */
function respondToProxy(
  { config }: ContainerContext,
  caller: PendingContainerCaller,
  result: Pick<RequestResult, 'status' | 'body' | 'headers' | 'hasBinaryBody'>,
): readonly Effect[] {
  const { status = 200, body, hasBinaryBody } = result
  // The length, type and encoding of a binary body would keep the client from showing the notice.
  const headers = hasBinaryBody ? undefined : result.headers
  const response: HttpResponse = { type: 'http.response', status, body: body ?? UNKNOWN_BODY_NOTICE, headers }
  const reply = respond(caller.from, caller.call, response)
  if (body !== undefined) return [reply]
  const feature = hasBinaryBody ? 'binary-response' : 'unknown-response'
  return [reply, ...recordContainerSimulationGap(config, [{ feature, detail: 'the body of a proxied response' }])]
}

/** The kubelet's default `streamingConnectionIdleTimeout`. */
const PROXY_TIMEOUT_MS = 4 * 3_600_000

/** Passes the result of a request to the process, the probe or the request that waits for it. */
export function handleRequestResult(
  context: ContainerContext,
  event: RequestFinished,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerContext> {
  const { result } = event
  const { from } = delivery
  if (hasDependencies(context) && context.dependencies.sequences.has(from))
    return applyCallStep(finishCall(context, event, from), delivery)
  const wait = listNetworkWaits(context.shell).find(({ id }) => getClientAddress(context, id) === from)
  if (wait !== undefined) {
    const shell = getCurrentShellState(context, delivery)
    return applyShellResult(
      context,
      completeNetworkRequest(shell, getMonotonicTime(delivery), wait.id, result),
      delivery,
    )
  }
  const { [from]: caller, ...probes } = context.probes
  if (caller === undefined) return [{}, []]
  if (caller.isProxy) {
    const reply = respondToProxy(context, caller, result.status === undefined ? NO_CONNECTION : result)
    return [{ probes }, [...reply, send(from, { type: 'client.close' })]]
  }
  const { failure, status = 200, body = '', hops, ip } = result
  const reply: ProbeResponse =
    failure === undefined || failure.error === 'status'
      ? { type: 'probe.response', statusCode: status, body, serving: 'SERVING', ...pickLocation(result) }
      : { type: 'probe.response', error: ip === '' ? 'no such host' : failure.error === 'reset' ? 'EOF' : REFUSED }
  const gaps =
    failure === undefined && hops.at(-1)?.hop === 'external'
      ? [{ feature: 'external-host', detail: 'probe' } as const]
      : []
  return [
    { probes },
    [
      respond(caller.from, caller.call, reply),
      send(from, { type: 'client.close' }),
      ...recordContainerSimulationGap(context.config, gaps),
    ],
  ]
}

/** Remembers the failure of a request, unless the script ignores it or it came from `kubectl exec`. */
export function recordConnection(
  context: ContainerContext,
  { result }: RequestFinished,
  delivery: EventDeliveryMetadata,
): Partial<ContainerContext> {
  const { ip, failure } = result
  const { from } = delivery
  const process = context.shell.processes.find(
    ({ blocked }) => blocked?.on === 'network' && getClientAddress(context, blocked.id) === from,
  )
  const request = process?.blocked?.on === 'network' ? process.blocked.request : undefined
  // A program's own probes only pass the data path on their way, and the kubelet reports their failures.
  if (process === undefined && context.shell.nodeProgram !== undefined) return {}
  if (process?.isUserCommand || request?.review || (request ?? context.probes[from]) === undefined) return {}
  const destination = request === undefined ? ip : formatDestination(request)
  const consequence =
    failure && process
      ? findConsequence(getCurrentShellState(context, delivery), getMonotonicTime(delivery), process, result)
      : {}
  if (failure === undefined || consequence === undefined)
    return context.failedConnection?.destination === destination ? { failedConnection: undefined } : {}
  const failedConnection = { destination, ip, failure, ...consequence }
  return deepEqual(failedConnection, context.failedConnection) ? {} : { failedConnection }
}

/** Returns the address of the network client for which the main process waits. */
export function findAwaitedClient(context: ContainerContext | undefined): string | undefined {
  const wait = context && findForegroundWait(context.shell)
  return context && wait && getClientAddress(context, wait.id)
}

/** Whether the packet comes from a command such as `curl localhost` in an exec probe or a hook of this container. */
function isFromExecProbe(context: ContainerContext, { client }: Packet): boolean {
  return context.shell.processes.some(
    ({ blocked, isExec, isUserCommand }) =>
      isExec && !isUserCommand && blocked?.on === 'network' && getClientAddress(context, blocked.id) === client,
  )
}

function toWebRequest(context: ContainerContext, packet: Packet): LoggedRequest | undefined {
  const { payload, port } = packet
  if (payload.kind !== 'http') return undefined
  const { method = 'GET', host, path, query = '', headers, isProbe = false } = payload
  const authority = port === 80 ? host : `${host}:${port}`
  return {
    method,
    target: path + query,
    authority,
    headers,
    isProbe: isProbe || (hasDependencies(context) && isFromExecProbe(context, packet)),
    ...(payload.isWebhookCall && { isWebhookCall: true }),
    clientIp: packet.loopbackIp ? '127.0.0.1' : packet.sourceIp,
  }
}

function passOnDnsQuery({ program, faults }: ContainerContext, query: Packet, self: Address): readonly Effect[] {
  if (program.role !== 'coredns') return [offerPacketToNextListener(query)]
  return faults.isPaused ? [] : [send(corednsActor.at(getAddressHost(self)), query)]
}

export function handleContainerPacket(
  context: ContainerContext,
  received: Packet,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerContext> {
  const { payload, port } = received
  const { program, costs } = context
  if (payload.kind === 'dns')
    return [{}, [...passOnDnsQuery(context, received, delivery.self), ...noteIgnoredCosts(costs, 'DNS lookup')]]
  if (received.isHealthCheck && isPortGuessedClosed(context, port)) {
    const server = context.network?.pod ?? ''
    const guess = {
      kind: 'response',
      status: undefined,
      body: undefined,
      server,
      healthCheck: { isGuess: true },
    } as const
    return [{}, replyToPacket(received, guess)]
  }
  const webRequest = toWebRequest(context, received)
  const [change, response, effects] = received.isAcceptedByProgram
    ? answerForProgram(context)
    : handleConnection(context, { port, isLoopback: received.loopbackIp !== undefined }, webRequest, delivery)
  const isUnanswered = response === 'no-response' && needsAnswer(context, received)
  const held = isUnanswered ? holdIfPaused(context, { request: received }) : {}
  const isCpuAssumed =
    typeof response === 'object' && costsCpu(received) && program.behaviour.requestCpuMs === undefined
  const notes = isCpuAssumed ? [...assumeNoRequestCpu(context.config.origin)] : []
  // The `images` option does not apply to the container of a cluster component.
  const ignoresCosts = program.role !== undefined && !hasRequestCost(program)
  if (ignoresCosts && response !== 'refused' && isCall(received))
    notes.push(...noteIgnoredCosts(costs, 'component call'))
  const [answered, replies] = serve(context, { request: received }, webRequest, [change, response], delivery)
  return [{ ...answered, ...held }, [...effects, ...notes, ...replies]]
}

/** Whether the client waits for the server's answer. For a call that costs nothing, it is enough to connect. */
const needsAnswer = ({ program }: ContainerContext, packet: Packet): boolean =>
  packet.payload.kind !== 'connect' || (isCall(packet) && hasRequestCost(program))

const getCpuMs = (context: ContainerContext, packet: Packet): number =>
  costsCpu(packet) ? getRequestCpuMs(context) : 0
/** The fault `slow-http` delays only HTTP requests. */
const getRequestMs = ({ program, faults }: ContainerContext, { payload }: Packet): number =>
  program.behaviour.requestMs + (payload.kind === 'http' ? (faults.requestMs ?? 0) : 0)
const acceptPacket = (packet: Packet, cause: FailureCause): Effect =>
  replyToPacket(packet, { kind: 'pending', ...cause, accepted: true })

function refusePacket(context: ContainerContext, packet: Packet): Effect {
  const otherListeners = [...listNodeProcesses(context), ...packet.otherListeners]
  if (!ownsPort(context, packet.port)) return offerPacketToNextListener({ ...packet, otherListeners })
  const reason = isLocalPort(context, packet.port)
    ? `${describeServer(context)} listens on port ${packet.port} only at a loopback or IPv6 address`
    : `${describeServer(context)} is not listening on port ${packet.port}`
  return replyToPacket(packet, { kind: 'refused', hop: 'container', reason, object: `Pod/${context.network?.pod}` })
}

function respondToPacket(
  context: ContainerContext,
  received: Packet,
  response: ConnectionOutcome,
  clock: HostClock,
): ContainerUpdate {
  if (response === 'refused') return [{}, [refusePacket(context, received)]]
  const server = context.network?.pod ?? ''
  const name = describeServer(context)
  const packet = { ...addPacketHop(received, 'container', name), target: `Pod/${server}` }
  if (packet.isHealthCheck && response !== 'no-response') return respondToHealthCheck(context, packet, response, clock)
  if (response === 'no-response' && needsAnswer(context, packet)) {
    const cause = explainByFault(context, `${name} accepted the connection but does not respond`, 'isPaused')
    return [{}, [acceptPacket(packet, cause)]]
  }
  if (response === 'no-response' || packet.payload.kind === 'connect')
    return respondToConnection(context, packet, response, clock)
  const calls = response.callSummary
  const outcome: PacketOutcome = createFaultResponse(context, server) ?? {
    kind: 'response',
    status: response.status,
    body: response.body,
    ...(response.headers && { headers: response.headers }),
    server,
    ...(getCpuMs(context, packet) > 0 && { isStateful: true }),
    ...calls,
  }
  // A request whose call has failed does none of its own work.
  if (calls?.cause !== undefined) return [{}, [replyToPacket(packet, outcome)]]
  return respondAfterCosts(context, packet, outcome, clock)
}

/** Answers a bare connection, or a call in a protocol other than HTTP, whose content is not simulated. */
function respondToConnection(
  context: ContainerContext,
  packet: Packet,
  response: ContainerResponse | 'no-response',
  clock: HostClock,
): ContainerUpdate {
  const answer = response === 'no-response' ? undefined : response
  const calls = answer?.callSummary
  if (calls?.cause !== undefined) return [{}, [replyToPacket(packet, { kind: 'reset', ...calls.cause })]]
  const { httpStatus, requestMs } = context.faults
  const isUnhealthy = !answer?.isHealthy || httpStatus !== undefined || requestMs !== undefined
  const gaps =
    isUnhealthy && isCall(packet) ? [{ feature: 'unhealthy-dependency', detail: `port ${packet.port}` } as const] : []
  const notes = recordContainerSimulationGap(context.config, gaps)
  const outcome: PacketOutcome = {
    kind: 'response',
    status: undefined,
    body: answer?.body,
    server: context.network?.pod ?? '',
    ...(getCpuMs(context, packet) > 0 && { isStateful: true }),
    ...calls,
  }
  if (!needsAnswer(context, packet)) return [{}, [replyToPacket(packet, outcome), ...notes]]
  const [change, replies] = respondAfterCosts(context, packet, outcome, clock)
  return [change, [...replies, ...notes]]
}

/** Replies when the request has got its CPU time, and its request time has passed. */
function respondAfterCosts(
  context: ContainerContext,
  packet: Packet,
  outcome: PacketOutcome,
  clock: HostClock,
): ContainerUpdate {
  const cpuMs = getCpuMs(context, packet)
  const requestMs = getRequestMs(context, packet)
  const due: ResponseDue = { type: 'response.due', packet, outcome }
  if (mustWaitForCpu(context, cpuMs)) {
    const delayReason = describeNextCpuWait(context, describeServer(context))
    const [queued, effects] = queueResponse(context, cpuMs, {
      due,
      dueAt: getMonotonicTime(clock) + requestMs,
      delayReason,
    })
    const reason = addSlowdown(delayReason, context.slowdown)
    return [queued, [acceptPacket(packet, { hop: 'container', reason }), ...effects]]
  }
  if (requestMs <= NEGLIGIBLE_REQUEST_MS) return [{}, [replyToPacket(packet, outcome)]]
  return [{}, delayResponse(context, due, requestMs)]
}

/** As for the kubelet's probes, neither `requestTime` nor the faults for requests apply. */
function respondToHealthCheck(
  context: ContainerContext,
  packet: Packet,
  response: ContainerResponse,
  clock: HostClock,
): ContainerUpdate {
  const { status, callSummary: calls } = response
  const dependsOnLoad = getRequestCpuMs(context) > 0 && packet.payload.kind === 'http'
  const canSleep = !dependsOnLoad && calls === undefined
  const healthCheck = describeOwnAnswer(context, response, canSleep, clock)
  const server = context.network?.pod ?? ''
  const reply = replyToPacket(packet, { kind: 'response', status, body: undefined, server, ...calls, healthCheck })
  if (canSleep) return [{}, [reply]]
  const reason = `${describeServer(context)} exited before it responded`
  return respondAfterWork(context, 0, {
    effects: calls?.isStateful ? [reply, KEEP_PROBING] : [reply],
    effectsOnExit: [replyToPacket(packet, { kind: 'reset', hop: 'container', reason })],
  })
}

function delayResponse(context: ContainerContext, due: ResponseDue, delayMs: number): readonly Effect[] {
  const { packet } = due
  const reason = `${describeServer(context)} takes ${formatDuration(getRequestMs(context, packet))} to respond`
  const cause: FailureCause =
    packet.payload.kind === 'http' ? explainByFault(context, reason, 'requestMs') : { hop: 'container', reason }
  return [acceptPacket(packet, cause), setTimer(`${packet.client} ${packet.id}`, delayMs, due)]
}

/** Answers a request whose work is done, or lets it wait for the rest of `requestMs`. */
export function sendQueuedResponse(
  context: ContainerContext,
  { id }: CpuDone,
  clock: HostClock,
): ActionResult<ContainerContext> {
  const queued = context.cpuQueue?.responses.get(String(id))
  if (context.cpuQueue === undefined || queued === undefined) return [{}, []]
  const cpuQueue = { ...context.cpuQueue, responses: context.cpuQueue.responses.delete(String(id)) }
  if ('effects' in queued) return [{ cpuQueue }, queued.effects]
  const { due, dueAt, delayReason } = queued
  const remainingMs = dueAt - getMonotonicTime(clock)
  if (remainingMs > 0) return [{ cpuQueue }, delayResponse(context, due, remainingMs)]
  const ownDelay = addSlowdown(delayReason, context.slowdown)
  const dependencyDelay = due.outcome.kind === 'response' ? due.outcome.delayReason : undefined
  const outcome = { ...due.outcome, delayReason: dependencyDelay ? `${ownDelay}; ${dependencyDelay}` : ownDelay }
  const [held, effects] = sendDueResponse(context, { ...due, outcome })
  return [{ ...held, cpuQueue }, effects]
}

export function sendDueResponse(context: ContainerContext, due: ResponseDue): ActionResult<ContainerContext> {
  const { packet, outcome } = due
  const reason = `${packet.hops.at(-1)?.detail} exited before it responded`
  if (context.exit !== undefined) return [{}, replyToPacket(packet, { kind: 'reset', hop: 'container', reason })]
  return context.faults.isPaused ? [holdIfPaused(context, { request: due }), []] : [{}, replyToPacket(packet, outcome)]
}

const holdIfPaused = ({ faults, heldRequests = [] }: ContainerContext, held: HeldRequest): Partial<ContainerContext> =>
  faults.isPaused ? { heldRequests: [...heldRequests, held].slice(-LISTEN_BACKLOG) } : {}

/** Answers what has arrived during a pause, once that has ended. */
export function answerHeldRequests(
  context: ContainerContext,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerContext> {
  if (context.faults.isPaused || context.heldRequests === undefined) return [{}, []]
  let current: ContainerContext = { ...context, heldRequests: undefined }
  const effects = context.heldRequests.flatMap((held) => {
    if (!('caller' in held)) return send(delivery.self, held.request)
    const [change, reply] =
      held.request.type === 'http.request'
        ? handleContainerHttpRequest(current, held.caller, held.request, delivery)
        : handleContainerProbe(current, held.caller, held.request, delivery)
    current = { ...current, ...change }
    return reply
  })
  return [current, effects]
}

export function handleContainerHttpRequest(
  context: ContainerContext,
  caller: PendingContainerCaller,
  request: HttpRequest,
  clock: HostClock,
): ActionResult<ContainerContext> {
  if (listNodeProcesses(context).length > 0) return forwardHttpRequest(context, caller, request)
  const { method = 'GET', headers, isLoopback: isForwardedPort } = request.message ?? {}
  const webRequest = { method, target: request.path, headers, clientIp: isForwardedPort && '127.0.0.1' }
  const target = { port: request.port, isLoopback: Boolean(isForwardedPort) }
  const [change, response, effects] = handleConnection(context, target, webRequest, clock)
  const [answered, replies] = serve(context, { request, caller }, webRequest, [change, response], clock)
  return [answered, [...effects, ...replies]]
}

function respondToHttpRequest(
  context: ContainerContext,
  caller: PendingContainerCaller,
  request: HttpRequest,
  response: ConnectionOutcome,
): ContainerUpdate {
  if (response === 'no-response') return [holdIfPaused(context, { request, caller }), []]
  const { httpStatus } = context.faults
  const failure = httpStatus === undefined ? {} : { status: httpStatus, body: FAULT_BODY }
  if (response === 'refused') return [{}, respondToProxy(context, caller, NO_CONNECTION)]
  const cpuMs = response.callSummary?.cause === undefined ? getRequestCpuMs(context) : 0
  return respondAfterWork(context, cpuMs, {
    effects: respondToProxy(context, caller, { ...response, ...failure }),
    effectsOnExit: respondToProxy(context, caller, NO_CONNECTION),
  })
}

/** The probe response when the container is not running or not listening. */
export const PROBE_CONNECTION_REFUSED: ProbeResponse = { type: 'probe.response', error: REFUSED }
const PROBE_CONNECTION_CLOSED: ProbeResponse = { type: 'probe.response', error: 'EOF' }

function toProbeResponse(kind: ProbeRequest['kind'], response: ConnectionOutcome): ProbeResponse | undefined {
  if (response === 'refused') return PROBE_CONNECTION_REFUSED
  if (kind === 'tcp') return { type: 'probe.response' }
  if (response === 'no-response') return undefined
  if (kind === 'grpc') return { type: 'probe.response', serving: response.isHealthy ? 'SERVING' : 'NOT_SERVING' }
  if (response.status === undefined) return PROBE_CONNECTION_CLOSED
  return { type: 'probe.response', statusCode: response.status, body: response.body ?? '', ...pickLocation(response) }
}

function pickLocation({ headers }: Pick<RequestResult, 'headers'>): Pick<ProbeResponse, 'location'> {
  const location = headers?.['location']
  return location === undefined ? {} : { location: String(location) }
}
