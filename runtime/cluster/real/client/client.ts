/** `request` and `traffic` on a real cluster. They are sent from a pod that is created on first use. */

import { parseIpv4 } from '#base/net/ipv4'
import { trafficActor } from '#machines/container/network/traffic'
import type { RequestResult } from '#machines/container/network/types'
import type { ApiResponse } from '#protocol/api'
import { type ApiObject, isTerminating, type Pod } from '#protocol/objects'
import { reportCall } from '#runtime/cluster-state/queries/reads'
import { getClusterObservers } from '#runtime/faults/observers'
import type { Cluster } from '../../cluster.ts'
import type { AdminRequest } from '../../commands/command-effects.ts'
import { RealClusterError } from '../../real-connection/connection.ts'
import type { RealSession } from '../../real-connection/session.ts'
import {
  describeRequest,
  parseTrafficOptions,
  type RequestOptions,
  type Traffic,
  type TrafficOperation,
  type TrafficOptions,
  toSingleRequest,
} from '../../traffic/traffic.ts'
import type { TrafficTransport } from '../../traffic/transport.ts'
import { WaitTimeoutError } from '../../waits/checked-waits.ts'
import { isObserving } from '../../waits/default-limits.ts'
import { type LimitOptions, resolveLimit } from '../../waits/waiting.ts'
import { TrafficGenerator } from './generator.ts'
import { formatHttpRequest } from './http.ts'
import {
  CLIENT_POD_PREFIX,
  createClientPod,
  describeInterference,
  describeStartProblem,
  INTERFERING_RESOURCES,
} from './pod.ts'
import { RealTraffic, refuseUnknownFields } from './real-traffic.ts'
import { matchNamespaceSuffix } from './script.ts'

const DEFAULT_IMAGE = 'busybox:1.36'
const START_TIMEOUT_MS = 120_000
const POLL_INTERVAL_MS = 250
/** Each request starts several processes, three of which last as long as it does. */
const MAX_PER_SECOND = 50
const MAX_IN_FLIGHT = 300

/** Names the first thing that the client pod cannot do exactly as the simulator does. */
function findUnsupported(
  options: TrafficOptions,
  parsed: ReturnType<typeof parseTrafficOptions>,
  ownNamespace: string,
): string | undefined {
  const { namespace = ownNamespace, perSecond = 0, requests = Infinity } = options
  const { target, timeoutMs, intervalMs } = parsed
  const option = (['from', 'keepAlive', 'operations'] as const).find((name) => options[name])
  if (option !== undefined) return `the request option ${option}`
  if (namespace !== ownNamespace) return `the namespace "${namespace}"`
  if (target.scheme === 'https') return 'a request to an https:// URL'
  if (perSecond > MAX_PER_SECOND) return `perSecond above ${MAX_PER_SECOND}`
  if (Math.min(requests, timeoutMs / intervalMs) > MAX_IN_FLIGHT)
    return `traffic whose perSecond and timeout allow over ${MAX_IN_FLIGHT} open requests`
  return undefined
}

export class RealClient implements TrafficTransport {
  private readonly cluster: Cluster
  private readonly session: RealSession
  private readonly image: string
  private readonly generators: TrafficGenerator[] = []
  private podCount = 0
  private scriptCount = 0

  constructor(cluster: Cluster, session: RealSession, image = DEFAULT_IMAGE) {
    this.cluster = cluster
    this.session = session
    this.image = image
    session.objectEvents.subscribe((event) => {
      if (this.podCount === 0 || !INTERFERING_RESOURCES.includes(event.resource.plural)) return
      // A policy affects only requests, whereas a quota also counts an idle pod.
      if (event.resource.kind === 'NetworkPolicy' && this.generators.every(({ hasFinished }) => hasFinished)) return
      if (event.type === 'relist') this.rejectInterference(event.objects)
      else if (!event.isDeleted) this.rejectInterference([event.object])
    })
  }

  request(url: string, { within, ...options }: RequestOptions & LimitOptions): RequestResult {
    const { cluster } = this
    const { clock, system } = cluster
    const limit = resolveLimit('request', { within })
    const startMs = clock.now
    if (!isObserving(cluster)) getClusterObservers(system).beforeRequest.emit()
    const generator = this.start(url, toSingleRequest(options))
    clock.advance(() => generator.hasFinished, { withinMs: limit.withinMs })
    const result = generator.context.last
    if (result === undefined)
      throw new WaitTimeoutError(`the request to ${url} did not end within ${limit.within}`, cluster)
    const description = describeRequest(url, { ...result, server: 'its server' })
    reportCall(system, { startMs, description, failedIp: result.failure && result.ip, targets: [] })
    return refuseUnknownFields(this.session, result)
  }

  traffic<O extends TrafficOperation>(url: string, options: TrafficOptions<O>): Traffic<O['event']> {
    const { realTraffic } = getClusterObservers(this.cluster.system)
    const generator = this.start(url, options)
    const address = trafficActor.at('client', realTraffic.size + 1)
    realTraffic.set(address, generator)
    return new RealTraffic(this.cluster, address, this.session, generator)
  }

  private start(url: string, options: TrafficOptions): TrafficGenerator {
    const { session, cluster } = this
    const parsed = parseTrafficOptions(url, options)
    const unsupported = findUnsupported(options, parsed, session.namespace)
    if (unsupported !== undefined) session.refuse(unsupported)
    const { target, payload } = parsed
    if (!this.isOwnHost(target.host)) session.refuse(`a request to ${target.host}, outside the test's namespace,`)
    const message = payload.kind === 'http' ? session.use(() => formatHttpRequest(payload)) : undefined
    for (const resource of INTERFERING_RESOURCES) this.rejectInterference(cluster.reader.list(resource))
    this.ensurePod()
    const directory = `/tmp/requests-${++this.scriptCount}`
    const plan = {
      ...parsed,
      host: target.host,
      port: target.port,
      namespace: session.namespace,
      message,
      directory,
      pod: this.podName,
    }
    const generator = new TrafficGenerator(session, cluster.clock, plan)
    this.generators.push(generator)
    return generator
  }

  /** In a simulation, any other name leads to an Ingress or a stand-in. Here it could be a site in production. */
  private isOwnHost(host: string): boolean {
    const { namespace } = this.session
    const suffix = matchNamespaceSuffix(namespace)
    const [name = '', subdomain, ...rest] = host.replace(suffix, '').split('.')
    if (name === 'kubernetes' || !/^\w/.test(name)) return false
    if (subdomain === undefined || suffix.test(host) || parseIpv4(host) !== undefined) return true
    return rest.length === 0 && this.cluster.reader.find('services', subdomain, namespace) !== undefined
  }

  private rejectInterference(objects: readonly ApiObject[]): void {
    const labels = this.cluster.reader.find('namespaces', this.session.namespace)?.metadata.labels ?? {}
    const reason = objects.map((object) => describeInterference(object, labels)).find((each) => each !== undefined)
    if (reason === undefined) return
    const message = `on a real cluster, requests come from a pod in the test's namespace, and ${reason}; leave that object out, or run this test in the simulator`
    this.session.fail(new RealClusterError(message))
  }

  private get podName(): string {
    return `${CLIENT_POD_PREFIX}${this.podCount}`
  }

  /** The watches leave the pod out, so it is polled. A test may have deleted an earlier one along with its own pods. */
  private ensurePod(): void {
    const { clock } = this.cluster
    const isRunning = (pod: Pod | undefined) => pod?.status?.phase === 'Running' && !isTerminating(pod)
    if (this.podCount > 0 && isRunning(this.readPod())) return
    this.podCount++
    const response = this.send({ verb: 'create', body: createClientPod(this.podName, this.image) })
    if (response.code >= 300) this.failToStart(response.status?.message)
    const deadlineMs = clock.now + START_TIMEOUT_MS
    for (let pod = this.readPod(); !isRunning(pod); pod = this.readPod()) {
      if (pod === undefined) this.failToStart('it was deleted')
      const { text, isFinal } = describeStartProblem(pod)
      if (isFinal || clock.now > deadlineMs) this.failToStart(text)
      clock.run(POLL_INTERVAL_MS)
    }
  }

  private readPod(): Pod | undefined {
    const { code, object, status } = this.send({ verb: 'get', name: this.podName })
    if (code === 404) return undefined
    if (code >= 300) this.failToStart(status?.message)
    return object as Pod
  }

  private send(request: Omit<AdminRequest, 'resource'>): ApiResponse {
    const pods = this.cluster.reader.resolve('pods')
    const response = this.session.request(
      pods,
      { ...request, resource: 'pods', namespace: this.session.namespace },
      START_TIMEOUT_MS,
    )
    return response ?? this.failToStart('the API server did not respond')
  }

  private failToStart(cause = 'the API server gave no reason'): never {
    const message = `the pod that sends requests could not start (${cause}). Its image is ${this.image}; ORRERY_CLIENT_IMAGE can name another image of BusyBox`
    return this.session.fail(new RealClusterError(message))
  }
}
