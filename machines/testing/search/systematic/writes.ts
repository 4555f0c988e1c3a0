/** Observes the API writes and external calls of a run, and lists the faults that can be injected at each. */
import { findResourceByName } from '#api/schema/schema'
import type { Cluster } from '#cluster/cluster'
import type { RequestFilter } from '#faults/definition'
import { type Fault, getTrigger, type RequestTrigger } from '#faults/kinds'
import { chooseApiServerToFreeze } from '#faults/kinds/caches'
import { API_ENDPOINTS, findSender, type RequestSender } from '#faults/senders'
import { getRole, matchesRequest, type ServedRequest } from '#faults/targets'
import type { ApiRequest, ApiServerAddress, WatchEvents } from '#protocol/api'
import type { ReflectorInput } from '#protocol/cache'
import { isExternalRequest } from '#protocol/external-system'
import type { ApiObject } from '#protocol/objects'
import { type Address, getAddressHost } from '#runtime/contract'
import { toMilliseconds } from '#runtime/options/duration'
import type { TraceRecord } from '#runtime/trace'
import { EXTERNAL_SYSTEM_KIND } from '../normalized-state.ts'

/** The kinds of fault that `exploreFaults` injects at an API write or external call. See docs/guides/systematic-faults.md. */
export const SYSTEMATIC_FAULT_KINDS = [
  'crash',
  'lose-response',
  'stale-cache',
  'missed-event',
  'stale-restart',
  'fail-request',
] as const
export type SystematicFaultKind = (typeof SYSTEMATIC_FAULT_KINDS)[number]

export const MUTATING_VERBS: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete', 'deletecollection'])
/** Lets the consequences of the last write finish before a `stale-restart`. */
const AFTER_LAST_WRITE_MS = 2_000

interface Write extends RequestSender {
  readonly request: ServedRequest
  readonly atMs: number
  /** The API server to freeze for a `stale-restart`. */
  readonly apiserver: ApiServerAddress | undefined
}
interface InformerActivity {
  readonly process: Address | undefined
  readonly subscribers: ReflectorInput['subscribers']
  readonly changeTimesMs: number[]
}

export class WriteObserver {
  /** The writes of the chosen controllers. */
  readonly writes: Write[] = []
  /** Every controller that has written. */
  readonly writers = new Set<string>()
  /** The time of the last write by anyone, including users. */
  lastWriteAtMs = 0
  private readonly cluster: Cluster
  private readonly controllers: readonly string[] | undefined
  private readonly informers = new Map<Address, InformerActivity>()

  /** @param controllers The chosen controllers, or undefined for all. */
  constructor(cluster: Cluster, controllers: readonly string[] | undefined) {
    this.cluster = cluster
    this.controllers = controllers
    cluster.system.observe((record, { process, after }) => {
      const { machine, event } = record
      const isApiRequest = event.type === 'api.request' && API_ENDPOINTS.has(machine)
      if (isApiRequest || isExternalRequest(event)) this.recordWrite(record)
      if (machine !== 'reflector' || event.type !== 'watch.events' || after === undefined) return
      if ((event as WatchEvents).changes.length === 0) return
      const { subscribers } = after.context as ReflectorInput
      if (!this.informers.has(record.to)) this.informers.set(record.to, { process, subscribers, changeTimesMs: [] })
      this.informers.get(record.to)?.changeTimesMs.push(record.at)
    })
  }

  /** The kinds of object that the chosen controllers have written, and that of external systems, sorted. */
  get writtenKinds(): readonly string[] {
    const { profile, options } = this.cluster
    const resources = new Set(
      this.writes.flatMap(({ request }) => (isExternalRequest(request) ? [] : request.resource)),
    )
    const kinds = [...resources].flatMap((resource) => findResourceByName(profile, resource)?.kind ?? [])
    return [...kinds, ...(options.externalSystems.length > 0 ? [EXTERNAL_SYSTEM_KIND] : [])].sort()
  }

  /** Lists the faults at the writes, by kind. With `first`, which has fired, lists only those that can follow it. */
  listFaults(kinds: readonly SystematicFaultKind[], durationMs: number, first?: FiredFault): Fault[] {
    const points = this.writes
      .map((write, i) => ({ write, start: toTrigger(write, this.writes.slice(0, i + 1)) }))
      .filter(({ write }) => write.atMs >= (first?.atMs ?? 0))
    return kinds.flatMap((kind) =>
      points.flatMap(({ write, start }) =>
        this.listFaultsAt(write, start, kind, durationMs).filter(
          (fault) => first === undefined || canFollow(first, { fault, atMs: write.atMs }),
        ),
      ),
    )
  }

  private listFaultsAt(write: Write, start: RequestTrigger, kind: SystematicFaultKind, duration: number): Fault[] {
    const { process, apiserver } = write
    if (kind === 'crash') return [{ kind, process, start }]
    if (kind === 'lose-response') return [{ kind, ...start.request, times: 1, start }]
    if (kind === 'fail-request')
      return isExternalRequest(write.request) ? [{ kind, ...start.request, times: 1, start }] : []
    if (kind !== 'stale-restart')
      return this.listActiveReflectors(write, duration).map((address) => ({ kind, address, duration, start }))
    if (apiserver === undefined) return []
    const untilEndMs = Math.ceil(this.lastWriteAtMs - write.atMs) + AFTER_LAST_WRITE_MS
    const durations = untilEndMs > duration ? [duration, untilEndMs] : [untilEndMs]
    return durations.map((each) => ({ kind, process, apiserver, duration: each, start }))
  }

  /** Lists the writer's reflectors that receive a change soon after the write. Holding any other has no effect. */
  private listActiveReflectors({ process, controller, atMs }: Write, withinMs: number): readonly Address[] {
    const subscriber = `${controller}-controller/${getAddressHost(process)}`
    const isWholeProcess = controller === getRole(process)
    return [...this.informers]
      .filter(
        ([, informer]) =>
          informer.process === process &&
          (isWholeProcess || informer.subscribers.some(({ to }) => to === subscriber)) &&
          informer.changeTimesMs.some((at) => at > atMs && at <= atMs + withinMs),
      )
      .map(([address]) => address)
  }

  private recordWrite({ event, from: client, at: atMs }: TraceRecord): void {
    const request = event as ServedRequest
    if (!isExternalRequest(request) && (!MUTATING_VERBS.has(request.verb) || isBookkeeping(request))) return
    const process = this.cluster.system.internals.actors.get(client)?.incarnation.process
    if (getRole(process ?? client) !== 'kube-apiserver') this.lastWriteAtMs = atMs
    const sender = findSender(this.cluster, client, request) ?? this.findCrashedSender(request, atMs)
    if (sender === undefined) return
    this.writers.add(sender.controller)
    if (this.controllers?.includes(sender.controller) === false) return
    this.writes.push({ ...sender, request, atMs, apiserver: chooseApiServerToFreeze(this.cluster, sender.process) })
  }

  /** The sender of a write that has triggered a crash is gone by the time that the write is delivered. */
  private findCrashedSender(request: ServedRequest, atMs: number): RequestSender | undefined {
    for (const { fault, startedAtMs } of this.cluster.faults.list()) {
      const trigger = getTrigger(fault)
      if (fault.kind !== 'crash' || startedAtMs !== atMs || trigger?.controller === undefined) continue
      if (matchesRequest(trigger.request, request)) return { process: fault.process, controller: trigger.controller }
    }
    return undefined
  }
}

/** Events, heartbeats and token requests are not part of any reconciliation. */
const isBookkeeping = ({ resource, subresource, namespace }: ApiRequest): boolean =>
  resource === 'events' ||
  resource === 'events.events.k8s.io' ||
  subresource === 'token' ||
  (resource === 'leases.coordination.k8s.io' && (namespace === 'kube-system' || namespace === 'kube-node-lease'))

/** Identifies the last of `writes` across runs. */
function toTrigger({ controller, request }: Write, writes: readonly Write[]): RequestTrigger {
  const filter = toFilter(request)
  const nth = writes.filter((write) => write.controller === controller && matchesRequest(filter, write.request)).length
  return { controller, request: filter, nth }
}

function toFilter(request: ServedRequest): RequestFilter {
  if (isExternalRequest(request)) return { system: request.system, call: request.call }
  const { verb, resource, subresource = '', namespace, body } = request
  const name = request.name ?? (body as Partial<ApiObject> | undefined)?.metadata?.name
  return { verb, resource, subresource, ...(namespace && { namespace }), ...(name && { name }) }
}

interface FiredFault {
  readonly fault: Fault
  readonly atMs: number
}

const getHeldAddress = (fault: Fault): string =>
  'address' in fault ? fault.address : 'apiserver' in fault ? fault.apiserver : ''

/** Excludes a second frozen API server, a second hold of a held informer, and the mirror image of a pair at one write. */
function canFollow(first: FiredFault, second: FiredFault): boolean {
  if (first.fault.kind === 'stale-restart' && second.fault.kind === 'stale-restart') return false
  const [a, b] = [getHeldAddress(first.fault), getHeldAddress(second.fault)]
  if (a === b) return second.atMs > first.atMs + toMilliseconds(first.fault.duration ?? 0)
  return second.atMs > first.atMs || a < b
}
