/**
 * `cluster.traffic` and `cluster.request`, which send simulated requests to the cluster's workloads.
 *
 * For `cluster.traffic('http://web', { perSecond: 20 })`, `startTraffic` checks the options and spawns an actor on the
 * sender's host. That actor sends the requests and counts their results. The caller gets a `Traffic`, whose getters
 * read the actor's context, and tell the running condition what it has read, for the report of a failure.
 * `cluster.request` is traffic that ends after one request.
 */

import type { AnyEventObject, EventObject } from 'xstate'
import { isJsonData, isPlainData } from '#actor-model/base/plain-data'
import { type ActorAddress, type Address, deriveRandom, describeActor } from '#actor-model/contract'
import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { checkArguments, rejectExtraArguments } from '#actor-model/options/arguments'
import { type Duration, toMilliseconds } from '#actor-model/options/duration'
import { refuseUnknownMembers } from '#actor-model/options/members'
import { openObject } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { deepFreeze } from '#base/collections/deep-freeze'
import { formatHostWithPort, type ParsedUrl, parseUrl } from '#base/net/url'
import type { HistoryEntry, PlannedOperation } from '#machines/container/network/history'
import { type LatencyHistogram, summarizeLatency, type TrafficLatency } from '#machines/container/network/latency'
import type { TrafficOutage } from '#machines/container/network/outages'
import { RECENT_PERIOD_MS } from '#machines/container/network/recent-results'
import { formatRequestTarget } from '#machines/container/network/request-names'
import {
  type TrafficContext,
  type TrafficInput,
  type TrafficMeasurement,
  type TrafficProtocol,
  trafficActor,
} from '#machines/container/network/traffic'
import type { RequestResult } from '#machines/container/network/types'
import { OUTSIDE_CLIENT_HOST, type PacketPayload, toHttpHeaders } from '#protocol/packet'
import { type ActorSystem } from '#runtime/actor-system/actor-system'
import { createSystemResolver, reportOtherRead } from '#runtime/actor-system/handles/reads'
import { getDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import type { ObjectReference } from '#runtime/cluster-state/names/object-name'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { reportCounterRead, reportRequestsRead, type TrafficCounter } from '#runtime/cluster-state/queries/reads'
import { hasDnsFault } from '#runtime/faults/dns-disturbance'
import { type CounterRead, getClusterObservers } from '#runtime/faults/observers'
import { listScheduledFaults } from '#runtime/faults/schedule'
import { listOutageRequests } from './failed-requests.ts'
import { createNoDataError, measureRecentTraffic, noteCounterRead, type RecentTraffic } from './recent-traffic.ts'
import { nameServer, nameServers } from './server-names.ts'
import { resolveTrafficSource, type TrafficCluster } from './traffic-source.ts'

/** The options of `cluster.request`, which `cluster.traffic` takes too. */
export interface RequestOptions {
  /**
   * Who sends the request: a pod, a workload such as `'deployment/web'`, a node, or `'outside'` for a client outside
   * the cluster. For a workload, one of its running pods sends, and another takes over if that pod goes away. A test is
   * inconclusive if the workload has no running pod at the end.
   *
   * The default is a client inside the cluster, which NetworkPolicies treat as a pod without labels. If the cluster has
   * an ingress controller, an Ingress or an HTTPRoute, a request to a public host name comes from `'outside'` by
   * default, unless the cluster option `externalHosts` lists that name.
   */
  readonly from?: ObjectReference
  /**
   * The namespace of `from` and of short Service names.
   * Default: that of `kubectl config set-context`, or else the cluster option `namespace`, or else `default`.
   */
  readonly namespace?: string | undefined
  /** The HTTP `Host` header. Default: the host of the URL. */
  readonly host?: string
  /** The HTTP method. Default `'GET'`. */
  readonly method?: string
  /** Further HTTP headers. Default: none. */
  readonly headers?: Readonly<Record<string, string>>
  /** The request body, as text. Only a Node.js program that runs in the receiving pod can read it. Default: none. */
  readonly body?: string
  /** The timeout of each request, including its DNS lookup: milliseconds, or text such as `'90s'`. Default `'1s'`. */
  readonly timeout?: Duration
}
/**
 * One kind of request in the `operations` of `cluster.traffic`. An omitted field is taken from the traffic's options,
 * and `headers` are added to the traffic's headers.
 */
export interface TrafficOperation extends Pick<RequestOptions, 'method' | 'headers' | 'body'> {
  /**
   * The event that this request stands for in the state machine that you pass to `linearizable`, such as
   * `{ type: 'put', value: 1 }`. It must be JSON data.
   */
  readonly event: AnyEventObject
  /** Replaces the path and query of the URL, such as `/items?limit=1`. */
  readonly path?: string
}
/** The options of `cluster.traffic`. */
export interface TrafficOptions<Operation extends TrafficOperation = TrafficOperation> extends RequestOptions {
  /**
   * The kinds of request to send, for a `linearizable` check. Each request is picked from this list at random. The gaps
   * between requests are random too, so requests overlap, and `perSecond` is their mean rate. Such traffic records
   * every request in its `history`, and stops when the scenario's test function returns.
   */
  readonly operations?: readonly Operation[]
  /** Requests per second of simulated time, at most 10,000. Default 10. */
  readonly perSecond?: number
  /** Stops after this many requests. Default: unlimited. */
  readonly requests?: number
  /** Reuses each connection until it fails, so requests stay with one endpoint. Default false. */
  readonly keepAlive?: boolean
}
export const DEFAULT_TIMEOUT_MS = 1_000
const REQUEST_OPTIONS = ['from', 'namespace', 'host', 'method', 'headers', 'body', 'timeout']
const TRAFFIC_OPTIONS = [...REQUEST_OPTIONS, 'perSecond', 'requests', 'keepAlive', 'operations']
const OPERATION_FIELDS = ['event', 'path', 'method', 'headers', 'body']

const IS_MEASUREMENT = Symbol('isMeasurement')
/**
 * The check gives up before a SYN is sent again. Otherwise a request could pass a Service whose outage has just ended,
 * time out on its way to a pod, and be blamed on that pod.
 */
const MEASUREMENT_CONNECT_TIMEOUT_MS = 1_000

/**
 * Spawns the actor that sends the requests, and returns its counters.
 *
 * @param measurement Set by a manifest check, whose traffic from a workload ends with its first pod.
 */
export function startTraffic<Operation extends TrafficOperation>(
  cluster: TrafficCluster,
  url: string,
  options: TrafficOptions<Operation>,
  measurement?: TrafficMeasurement,
): Traffic<Operation['event']> {
  const { target, payload, timeoutMs, intervalMs, limit } = parseTrafficOptions(url, options)
  const { keepAlive = false } = options
  const { system } = cluster
  const namespace = options.namespace ?? getDefaultNamespace(system)
  const {
    clientHost,
    resolver,
    workload,
    destination = target,
    service,
    wrongHostHint,
    ...source
  } = resolveTrafficSource(cluster, target, options, namespace)
  if (clientHost !== OUTSIDE_CLIENT_HOST) cluster.queries.reportRequestedHost(target.host, resolver)
  const input: TrafficInput = {
    ...source,
    ...(measurement ? { measurement } : workload && { workload }),
    request: {
      host: destination.host,
      port: destination.port,
      ...(service && { service }),
      ...(wrongHostHint && { wrongHostHint }),
      ...(source.nodeRole === 'client' && { clientNamespace: namespace }),
      payload,
      resolver,
      timeoutMs,
      keepAlive,
      ...(isMeasurement(options) && { connectTimeoutMs: MEASUREMENT_CONNECT_TIMEOUT_MS }),
    },
    ...(options.operations !== undefined && {
      operations: {
        choices: planOperations(target, options),
        // The draws do not depend on the time, so they stay the same while a search removes faults.
        seed: deriveRandom(system.seed, 'operations', listTrafficWithOperations(system).length),
      },
    }),
    ...(hasDnsFault(listScheduledFaults(system), cluster.options.systemPods) && { hasDnsFault: true }),
    intervalMs,
    limit,
    startMs: system.now,
    firstId: deriveRandom(system.seed, `traffic at ${system.now}`) >>> 11,
  }
  let number = 1
  while (system.peek(trafficActor.at(clientHost, number)) !== undefined) number++
  const address = trafficActor.at(clientHost, number)
  system.operate({ op: 'spawn', ...describeActor(address, 'traffic', input) })
  return new Traffic(cluster, address)
}

/** Returns the options of traffic that consists of one request. */
export function toSingleRequest(options: RequestOptions): TrafficOptions {
  rejectUnknownOptions(options, REQUEST_OPTIONS)
  return { ...options, requests: 1 }
}

/** Starts the traffic of one request. */
export function startRequest(cluster: TrafficCluster, url: string, options: RequestOptions): Traffic {
  return startTraffic(cluster, url, toSingleRequest(options))
}

/** @throws {UsageError} When the URL or an option is invalid. */
export function parseTrafficOptions(url: string, options: TrafficOptions) {
  rejectUnknownOptions(options, TRAFFIC_OPTIONS)
  const { timeout = DEFAULT_TIMEOUT_MS, perSecond = 10, requests } = options
  const target = typeof url === 'string' ? parseUrl(url) : undefined
  const timeoutMs = toMilliseconds(timeout)
  if (target === undefined)
    throw new UsageError(
      `"${abbreviateInput(url)}" is not a valid URL; use for example http://web:8080/path or tcp://db:5432`,
    )
  if (!(perSecond > 0 && perSecond <= 10_000))
    throw new UsageError(`perSecond must be above 0 and at most 10000, not ${perSecond}`)
  if (!(timeoutMs > 0 && Number.isFinite(timeoutMs)))
    throw new UsageError(`timeout must be a positive duration, not ${timeout}`)
  if (requests !== undefined && !(Number.isInteger(requests) && requests > 0))
    throw new UsageError(`requests must be a positive integer, not ${requests}`)
  return {
    target,
    payload: createPayload(target, options),
    timeoutMs,
    intervalMs: 1_000 / perSecond,
    limit: requests ?? 0,
  }
}

/** A condition reads the latency far more often than a request finishes. */
const latencySummaries = new WeakMap<LatencyHistogram, TrafficLatency>()

const TRAFFIC_CURES = {
  errors: 'Write failed.',
  failures: 'Write failed for their number, or outages for their times and reasons.',
  total: 'Write sent.',
}

/**
 * The counters of the requests that `cluster.traffic` sends. They update as simulated time passes. The objects and
 * lists that they return are frozen. If a test continues on a copy of the cluster from `fork()`, the counters show the
 * traffic in that copy.
 */
export class Traffic<Event extends EventObject = EventObject> {
  static {
    const internal = ['context', 'read', 'readCounter', 'reportOutages']
    refuseUnknownMembers(Traffic.prototype, 'the result of traffic', { cures: TRAFFIC_CURES, internal })
  }

  /** The address of the actor that sends the requests. */
  readonly address: ActorAddress<TrafficProtocol>
  readonly #getSystem: () => ActorSystem

  constructor(cluster: Pick<TrafficCluster, 'system'>, address: ActorAddress<TrafficProtocol>) {
    this.#getSystem = createSystemResolver(cluster.system)
    this.address = address
  }

  /** The number of requests sent, including those still in flight. */
  get sent(): number {
    return this.readCounter('sent')
  }
  /** The number of requests that got a response in time, with no HTTP status of 400 or above. */
  get succeeded(): number {
    return this.readCounter('succeeded')
  }
  /** The number of requests that got no response in time, or an HTTP status of 400 or above. */
  get failed(): number {
    return this.readCounter('failed')
  }
  /** The periods with failed requests, oldest first. A second without a failure ends an outage. */
  get outages(): readonly TrafficOutage[] {
    return deepFreeze(this.readCounter('outages'))
  }
  /**
   * The number of successful responses from each pod, such as `{ 'shop/pod/web-0': 120 }`. After a test function has
   * returned, the simulator may skip over periods of steady traffic, whose responses are then missing here. It does not
   * skip while a condition reads this field.
   */
  get servers(): Readonly<Record<string, number>> {
    this.#getSystem().idle.noteTimeRead()
    return nameServers(this.context.servers)
  }
  /**
   * The median (`p50`), 99th percentile (`p99`) and maximum (`max`) of the durations of all requests so far, in
   * milliseconds. The durations include DNS lookups, and a request that timed out is included with its timeout. For a
   * recent period only, use `last`.
   *
   * @throws When no request has finished yet. {@link RecentTraffic} says what that means in a condition.
   * @example
   * always('requests are fast', () => requests.failed === 0 && requests.latencyMs.p99 < 250)
   */
  get latencyMs(): TrafficLatency {
    const system = this.#getSystem()
    system.idle.noteTimeRead()
    const context = this.read('only latency', { isCumulative: true })
    // A request that hangs is in no percentile yet, so an assertion has come too early if that request then fails.
    reportCounterRead(system, this.address, 'failed')
    if (context.last === undefined) throw createNoDataError(context, 'latencyMs')
    const summary = latencySummaries.getOrInsertComputed(context.latency, () =>
      Object.freeze(summarizeLatency(context.latency)),
    )
    reportOtherRead(system, `${this.address} latency`, () => describeLatency(context, summary), context.input.startMs)
    return summary
  }
  /**
   * Returns the counts and latencies of the requests that finished in the last `period`. If no request finished in that
   * period, reading the result's `failed`, `outages` or `latencyMs` throws an error.
   *
   * @param period Milliseconds, or text such as `'30s'`.
   * @throws {UsageError} When the period is 0, or longer than ten minutes.
   * @example
   * eventually('web has recovered', () => requests.last('30s').failed === 0)
   */
  last(period: Duration): RecentTraffic {
    rejectExtraArguments('last(period)', arguments)
    const periodMs = toMilliseconds(period)
    if (!(periodMs > 0 && periodMs <= RECENT_PERIOD_MS))
      throw new UsageError(
        `last: the period must be above 0 and at most 10m, not ${period}. For longer, start new traffic.`,
      )
    // The counts are noted as read only when their fields are.
    return measureRecentTraffic(this.#getSystem(), this.address, this.read('only latency'), periodMs)
  }
  /** The result of the request that finished last. */
  get lastResult(): RequestResult | undefined {
    const { context } = this
    getClusterObservers(this.#getSystem()).resultReads.add(this.address)
    reportRequestsRead(this.#getSystem(), this.address, () =>
      context.last?.failure ? listOutageRequests(context) : [],
    )
    return context.last && nameServer(context.last)
  }
  /**
   * Every request so far, in the order of sending.
   *
   * @throws {UsageError} When the traffic has no `operations`.
   */
  get history(): readonly HistoryEntry<Event>[] {
    const { history } = this.context
    if (history === undefined)
      throw new UsageError(
        'this traffic has no history, because it was started without the option "operations". Pass that option to traffic(…)',
      )
    getClusterObservers(this.#getSystem()).resultReads.add(this.address)
    return deepFreeze(history.values().map(nameServer)) as HistoryEntry<Event>[]
  }
  /**
   * Stops sending requests. Requests in flight are still counted when they finish. If an earlier `eventually` is still
   * checking that its condition stays true, the traffic stops after that check has finished.
   */
  stop(): void {
    rejectExtraArguments('stop()', arguments)
    getClusterObservers(this.#getSystem()).beforeLoadChange.emit('stop')
    this.#getSystem().send(this.address, { type: 'traffic.stop' })
  }
  /**
   * Returns the counters of this traffic in a copy of the cluster from `fork()`, where the traffic continues
   * independently.
   */
  in(fork: Pick<TrafficCluster, 'system'>): Traffic<Event> {
    checkArguments('in(fork)', arguments, [openObject({ system: openObject() })])
    return new Traffic(fork, this.address)
  }
  toJSON(): Pick<Traffic, 'sent' | 'succeeded' | 'failed' | 'outages' | 'servers'> {
    const { context } = this
    this.reportOutages(context)
    const { sent, succeeded, failed, outages, servers } = context
    return deepFreeze({ sent, succeeded, failed, outages, servers: nameServers(servers) })
  }

  private readCounter<Name extends TrafficCounter>(name: Name): TrafficContext[Name] {
    const context = this.read('read', { isCumulative: name === 'succeeded' })
    reportCounterRead(this.#getSystem(), this.address, name)
    this.reportOutages(context)
    return context[name]
  }

  private reportOutages(context: TrafficContext): void {
    reportRequestsRead(this.#getSystem(), this.address, (toleratedUntilMs) =>
      listOutageRequests(context, toleratedUntilMs),
    )
  }

  private get context(): TrafficContext {
    return this.read('read')
  }

  private read(kind: CounterRead, { isCumulative = false } = {}): TrafficContext {
    const system = this.#getSystem()
    const context = readTrafficContext(system, this.address)
    if (context === undefined)
      throw new UsageError(
        `${this.address} does not exist in this copy of the cluster; start the traffic before you call fork(), or before the time that you rewind to`,
      )
    noteCounterRead(system, this.address, context, kind)
    const cumulativeSinceMs = isCumulative ? context.input.startMs : undefined
    reportOtherRead(system, this.address, () => describeCounters(context), cumulativeSinceMs)
    return context
  }
}

function describeCounters({ input: { request }, sent, failed, outages }: TrafficContext): string {
  const outage = outages.at(-1)
  const cause = outage === undefined ? '' : `; the last outage began with: ${outage.reason}`
  return `the traffic to ${formatRequestTarget(request)}: ${failed} of ${sent} requests failed${cause}`
}

function describeLatency({ input: { request }, latency }: TrafficContext, { p50, p99, max }: TrafficLatency): string {
  const cause = latency.maxReason === undefined ? '' : `; the slowest request: ${latency.maxReason}`
  return `the latency of ${formatRequestTarget(request)}: p50 ${p50}ms, p99 ${p99}ms, max ${max}ms, over all requests since the traffic started${cause}`
}

/** Describes the result of `cluster.request` in one line. The query and the body are left out, as they may be secret. */
export function describeRequest(url: string, { failure, status, server, ip, delayReason }: RequestResult): string {
  const { host, port, path } = parseUrl(url) as ParsedUrl
  const subject = `the request to ${host}:${port}${path}`
  if (failure?.error === 'timeout') return `${subject} timed out: ${failure.reason}`
  if (failure !== undefined) return `${subject} failed: ${failure.reason}`
  if (status === undefined) return `${subject} connected to ${server ?? ip}`
  const delay = delayReason === undefined ? '' : `; ${delayReason}`
  return `${subject} got the status ${status} from ${server ?? ip}${delay}`
}

function rejectUnknownOptions(options: object, names: readonly string[]): void {
  const unknown = Object.keys(options).find((name) => !names.includes(name))
  if (unknown !== undefined)
    throw new UsageError(`unknown request option "${unknown}"; choose from ${names.join(', ')}`)
}

function createPayload(url: ParsedUrl, options: RequestOptions): PacketPayload {
  const { host, method, headers, body } = options
  const { scheme, path, query } = url
  if (scheme === 'tcp') {
    if ((method ?? headers ?? body) === undefined) return { kind: 'connect' }
    throw new UsageError('a tcp:// request only opens a connection; for method, headers or body, use an http:// URL')
  }
  if (method !== undefined && !/^[a-z-]+$/i.test(method))
    throw new UsageError(`method must be an HTTP method such as "POST", not ${JSON.stringify(method)}`)
  if (body !== undefined && typeof body !== 'string')
    throw new UsageError('body must be a string; for JSON, use JSON.stringify and set the content-type header')
  if (headers !== undefined && !isObjectOfStrings(headers))
    throw new UsageError("headers must be an object of strings, such as { 'content-type': 'application/json' }")
  let fields = headers && toHttpHeaders(Object.entries(headers))
  const hostWithPort = formatHostWithPort(url)
  if (host === undefined && hostWithPort !== undefined) fields = { host: hostWithPort, ...fields }
  return {
    kind: 'http',
    host: host ?? fields?.['host']?.replace(/:\d+$/, '') ?? url.host,
    path,
    ...(query && { query }),
    ...(method && { method: method.toUpperCase() }),
    ...(fields && { headers: fields }),
    ...(body !== undefined && { body }),
    ...(isMeasurement(options) && { isMeasurement: true }),
  }
}

const isObjectOfStrings = (value: object): boolean =>
  isPlainData(value) && Object.values(value).every((each) => typeof each === 'string')

function planOperations(url: ParsedUrl, options: TrafficOptions): PlannedOperation[] {
  const { operations } = options
  const example = "{ event: { type: 'add' }, method: 'POST', path: '/add' }"
  if (!Array.isArray(operations) || operations.length === 0)
    throw new UsageError(`operations must be a list with at least one item, such as ${example}`)
  if (url.scheme === 'tcp') throw new UsageError('operations are HTTP requests; use an http:// URL')
  return operations.map((operation: TrafficOperation, i) => {
    if (typeof operation?.event?.type !== 'string' || !isJsonData(operation.event))
      throw new UsageError(`operations[${i}] needs an event of JSON data with a type, as in ${example}`)
    rejectUnknownOptions(operation, OPERATION_FIELDS)
    const { event, path = url.path + (url.query ?? ''), ...fields } = operation
    const isAbsolute = typeof path === 'string' && path.startsWith('/')
    const target = isAbsolute ? parseUrl(`${url.scheme}://${url.host}:${url.port}${path}`) : undefined
    if (target === undefined) throw new UsageError(`operations[${i}].path must be a path such as "/add", not "${path}"`)
    const request = { ...options, ...fields }
    if (isPlainData(fields.headers)) request.headers = { ...options.headers, ...fields.headers }
    return { event: JSON.parse(JSON.stringify(event)), payload: createPayload(target, request) }
  })
}

export const listTrafficWithOperations = (system: ActorSystem): Address[] =>
  system.addresses.filter(
    (address) => system.machineId(address) === 'traffic' && readContext<'traffic'>(system, address)?.input.operations,
  )

/** Marks the requests of the manifest check, which cost their server no CPU time. */
export const asMeasurement = <Options extends RequestOptions>(options: Options): Options => ({
  ...options,
  [IS_MEASUREMENT]: true,
})

export const isMeasurement = (options: object): boolean => IS_MEASUREMENT in options

export const readTrafficContext = (system: ActorSystem, address: Address): TrafficContext | undefined =>
  readContext<'traffic'>(system, address) ?? getClusterObservers(system).realTraffic.get(address)?.context
