/**
 * Makes the causes of steps follow the data.
 *
 * The runtime's cause of a message is the step that sent it. Wherever a component batches or queues work, that step is
 * about something else: the write that shared a disk sync, or the sync that freed a worker.
 */
import { getControllerOf } from '#client/controller/owner-references'
import type { WorkQueue } from '#client/work-queue'
import type { SchedulerContext } from '#control-plane/kube-scheduler/scheduling-cycle'
import type { Interception } from '#faults/interceptions'
import type { ApiRequest, WatchEvents } from '#protocol/api'
import type { CacheDelta, InformerCacheChanged } from '#protocol/cache'
import type { CriEvents } from '#protocol/cri'
import type { PodRelisted, SetPodStatusRequest } from '#protocol/kubelet'
import { objectKey, toNamespacedKey } from '#protocol/objects'
import type { ExternalOperation } from '#runtime/actor-system'
import { type Address, type Effect, getAddressHost } from '#runtime/contract'
import { SortedMap } from '#runtime/sorted-map'
import { ACTOR_START_EVENT, type ActorStepSnapshots, type TraceRecord } from '#runtime/trace'
import { getOutageKey, type Outage, toOutage } from './outages.ts'

/** The step that queued a key. Of several changes that one sync handles, the one with the highest rank counts. */
interface Trigger {
  readonly step: number
  readonly rank: number
}

interface Fault {
  readonly step: number
  readonly atMs: number
  readonly outage?: Outage | undefined
}

/** How long after a fault a lost connection, lease or heartbeat is still attributed to it. */
const FAULT_DETECTION_MS = 120_000

export class CauseTracker {
  private readonly findWriteStep: (revision: number) => number | undefined
  private readonly causes = new Map<number, number>()
  /** Corrected causes of messages in flight, by the number of the sending delivery and the receiver. */
  private readonly corrections = new Map<string, number>()
  private readonly requestsByCall = new Map<number, number>()
  /** Where a message entered a rate limiter, or the fault that sent it. */
  private readonly origins = new WeakMap<object, number>()
  /** The interception of each withheld message, by its receiver. */
  private readonly delays = new WeakMap<object, Map<Address, number>>()
  private readonly deletionsByUid = new Map<string | undefined, number>()
  /** By the address of the queue's actor and the key. */
  private readonly triggers = new Map<string, Trigger>()
  private readonly outages = new Map<string, Fault>()
  private lastFault: Fault | undefined
  private lastStep = -1

  /** @param findWriteStep Returns the step at which etcd received the write of a revision. */
  constructor(findWriteStep: (revision: number) => number | undefined) {
    this.findWriteStep = findWriteStep
  }

  /** @param step The step of a fault, or undefined for any other operation. */
  addOperation(operation: ExternalOperation, atMs: number, step: number | undefined): void {
    if (step !== undefined) this.addFault({ step, atMs, outage: toOutage(operation) })
    if (operation.op !== 'send') return
    // An announced fault takes effect through the messages that follow its announcement.
    const fault = this.lastFault
    if (fault !== undefined && fault.step > this.lastStep && fault.atMs === atMs)
      this.origins.set(operation.event, fault.step)
  }

  /** Returns the cause of an interception, or -1. It becomes the cause of the client's error, timeout or late message. */
  addInterception({ item, client, outcome }: Interception, step: number, senderStep: number): number {
    const { event, to } = item
    const cause = this.findMessageSource(item) ?? this.corrections.get(`${item.cause} ${to}`) ?? senderStep
    this.causes.set(step, cause)
    if (outcome === 'delayed') this.delays.set(event, (this.delays.get(event) ?? new Map()).set(to, step))
    if (outcome !== 'delayed' || to !== client) this.corrections.set(`${item.cause} ${client}`, step)
    return cause
  }

  /** Returns the cause of a delivery, or -1, and notes what later deliveries will be caused by. */
  addDelivery(record: TraceRecord, snapshots: ActorStepSnapshots, step: number, senderStep: number): number {
    const sender = this.corrections.get(`${record.cause} ${record.to}`) ?? senderStep
    const source = this.findMessageSource(record) ?? this.findDataSource(record, snapshots, sender)
    const cause = source ?? this.findFault(record) ?? sender
    this.delays.get(record.event)?.delete(record.to)
    this.causes.set(step, cause)
    this.lastStep = step
    if (snapshots.call) this.requestsByCall.set(snapshots.call, step)
    this.noteData(record, step)
    if (record.machine === 'scheduler') this.noteSchedulingQueue(record, snapshots, step)
    else this.noteWorkQueue(record, snapshots, step)
    for (const effect of record.effects) this.noteEffect(record, effect, step)
    return cause
  }

  private addFault(fault: Fault): void {
    this.lastFault = fault
    if (fault.outage === undefined) return
    this.outages.delete(getOutageKey(fault.outage))
    if (!fault.outage.isOver) this.outages.set(getOutageKey(fault.outage), fault)
  }

  /** Finds the cause of an API request or a watch event, whether or not it is delivered. */
  private findMessageSource({ event, from, to }: Pick<TraceRecord, 'event' | 'from' | 'to'>): number | undefined {
    const delay = this.delays.get(event)?.get(to)
    if (delay !== undefined) return delay
    switch (event.type) {
      case 'watch.events': {
        const [change] = (event as WatchEvents).changes
        const isFromWatchCache = from.startsWith('kube-apiserver/')
        return isFromWatchCache ? this.findWriteStep(Number(change?.object.metadata.resourceVersion)) : undefined
      }
      case 'api.request': {
        if (from.startsWith('api-client/')) return this.origins.get(event)
        if (!from.startsWith('status-manager/')) return undefined
        const { namespace, name = '' } = event as ApiRequest
        return this.triggers.get(`${from}/${toNamespacedKey(namespace, name)}`)?.step
      }
      default:
        return undefined
    }
  }

  private findDataSource(record: TraceRecord, snapshots: ActorStepSnapshots, sender: number): number | undefined {
    const { event, from, to } = record
    switch (event.type) {
      case 'cache.changed':
        return this.followDelta(listDeltas(record)[0], sender)
      case 'pod.relisted': {
        if (record.machine !== 'pod-worker') return undefined
        const { containers, sandboxes } = (event as PodRelisted).changed
        const pod = containers[0]?.pod ?? sandboxes[0]?.metadata
        return this.triggers.get(`${from}/${pod?.uid ?? to}`)?.step
      }
      default:
        if (record.machine === 'scheduler') return this.findSchedulingTrigger(to, snapshots)
        return record.cause === 0 ? this.origins.get(event) : undefined
    }
  }

  /** The timer that ends a scheduling attempt is caused by whatever activated the pod. */
  private findSchedulingTrigger(address: Address, { before, after, delivery }: ActorStepSnapshots): number | undefined {
    const attempt = (before?.context as SchedulerContext | undefined)?.attempt
    const hasAdvanced = attempt !== (after?.context as SchedulerContext | undefined)?.attempt
    return delivery?.kind === 'timer' && hasAdvanced ? this.triggers.get(`${address}/${attempt?.key}`)?.step : undefined
  }

  /** Finds the fault behind a step that no message caused, or that the absence of messages caused. */
  private findFault({ event, from, to, cause, at, machine }: TraceRecord) {
    const fault = this.lastFault
    const recent = fault !== undefined && at - fault.atMs <= FAULT_DETECTION_MS ? fault.step : undefined
    const host = getAddressHost(to)
    switch (event.type) {
      case 'heartbeat.stopped':
        return this.findOutage(to.split('/')[2] ?? '', host, 'kubelet') ?? recent
      case 'leadership.gained':
      case 'leadership.lost':
        return recent
      case 'call.lost':
      case 'stream.ended':
      case 'stream.closed':
      case 'peer.lost':
        return cause === 0 ? (this.findOutage(getAddressHost(from), host, from.split('/')[0]) ?? recent) : undefined
      case ACTOR_START_EVENT:
        return cause === 0 && machine === 'host' ? recent : undefined
      default:
        return undefined
    }
  }

  /** Finds the active outage that keeps a program on `host` from reaching `peer`. */
  private findOutage(host: string, peer: string, program: string | undefined): number | undefined {
    const faults = [...this.outages.values()].filter(({ outage }) => {
      const affectsProgram = outage?.process === undefined || outage.process === `${program}/${host}`
      return affectsProgram && outage?.hosts.includes(host)
    })
    const isDirect = ({ outage }: Fault) => outage?.kind !== 'partition' || outage.hosts.includes(peer)
    return (faults.find(isDirect) ?? faults[0])?.step
  }

  private noteData({ event, from, to, machine }: TraceRecord, step: number): void {
    const setTrigger = (key: string) => this.triggers.set(`${to}/${key}`, { step, rank: 0 })
    if (event.type === 'api.request' && machine === 'api-client') this.origins.set(event, step)
    else if (event.type === 'status.set' && machine === 'status-manager')
      setTrigger(objectKey((event as SetPodStatusRequest).pod))
    else if (event.type === 'relist.awaited') setTrigger(from)
    else if (event.type === 'cri.events' && machine === 'pleg')
      for (const { pod } of (event as CriEvents).events) setTrigger(pod.uid)
    else if (event.type === 'watch.events')
      for (const { type, object } of (event as WatchEvents).changes) {
        const write = type === 'DELETED' ? this.findWriteStep(Number(object.metadata.resourceVersion)) : undefined
        if (write !== undefined) this.deletionsByUid.set(object.metadata.uid, write)
      }
  }

  private noteWorkQueue(record: TraceRecord, { before, after }: ActorStepSnapshots, step: number): void {
    const [previous, current] = [getKeyStates(before?.context), getKeyStates(after?.context)]
    if (previous === undefined || current === undefined) return
    const deltas = listDeltas(record)
    current.differences(previous, (key) => {
      const wasQueued = (previous.get(key) ?? 'processing') !== 'processing'
      if (!wasQueued && current.has(key))
        this.triggers.set(`${record.to}/${key}`, { step: this.followDelta(deltas.at(-1), step) ?? step, rank: 0 })
    })
    for (const delta of deltas)
      for (const [key, rank] of rankDelta(delta)) {
        const id = `${record.to}/${key}`
        if (current.has(key) && rank >= (this.triggers.get(id)?.rank ?? 0))
          this.triggers.set(id, { step: this.followDelta(delta, step) ?? step, rank })
      }
  }

  private noteSchedulingQueue(record: TraceRecord, { before, after }: ActorStepSnapshots, step: number): void {
    if (record.event.type !== 'cache.changed' || before === undefined || after === undefined) return
    const previous = (before.context as SchedulerContext).queue.pods
    const current = (after.context as SchedulerContext).queue.pods
    const deltas = new Map(listDeltas(record).map((delta) => [delta.key, delta]))
    current.differences(previous, (key) => {
      if (current.get(key)?.subQueue === previous.get(key)?.subQueue) return
      const wasWaiting = ['unschedulable', 'gated'].includes(previous.get(key)?.subQueue ?? 'gated')
      const trigger = this.followDelta(deltas.get(key), step) ?? step
      if (wasWaiting) this.triggers.set(`${record.to}/${key}`, { step: trigger, rank: 0 })
    })
  }

  private noteEffect(record: TraceRecord, effect: Effect, step: number): void {
    const correct = (to: Address, cause: number | undefined): void => {
      if (cause !== undefined && cause !== step) this.corrections.set(`${record.n} ${to}`, cause)
    }
    if (effect.do === 'respond') {
      const request = this.requestsByCall.get(effect.call)
      this.requestsByCall.delete(effect.call)
      if (request !== undefined && (record.machine === 'etcd' || !this.leadsTo(step, request)))
        correct(effect.to, request)
    } else if (effect.do === 'power') {
      const outage: Outage = { kind: 'power', hosts: [effect.host], isOver: effect.power === 'on' }
      this.addFault({ step, atMs: record.at, outage })
    } else if (effect.do === 'send' || effect.do === 'spawn') {
      const to = effect.do === 'send' ? effect.to : effect.address
      const trigger = to.startsWith(`${record.to}/`) ? this.triggers.get(to)?.step : undefined
      const deltas = listDeltas(record)
      const delta = deltas.length > 1 ? deltas.findLast(({ key }) => to.endsWith(`/${key}`)) : undefined
      correct(to, trigger ?? this.followDelta(delta, step))
    }
  }

  /** Returns `step` if it was caused by the write of the delta, and otherwise that write, which was part of a batch. */
  private followDelta(delta: CacheDelta | undefined, step: number): number | undefined {
    if (delta === undefined) return undefined
    const write =
      delta.current === undefined
        ? this.deletionsByUid.get(delta.previous?.metadata.uid)
        : this.findWriteStep(Number(delta.current.metadata.resourceVersion))
    return write === undefined || this.leadsTo(step, write) ? step : write
  }

  private leadsTo(step: number, ancestor: number): boolean {
    let id = step
    while (id > ancestor) id = this.causes.get(id) ?? -1
    return id === ancestor
  }
}

const NO_DELTAS: readonly CacheDelta[] = []

/** What an initial list triggers is caused by the start of the process, not by old writes. */
function listDeltas({ event, from }: TraceRecord): readonly CacheDelta[] {
  if (event.type !== 'cache.changed' || !from.startsWith('reflector/')) return NO_DELTAS
  const { deltas, isInitialList } = event as InformerCacheChanged
  return isInitialList ? NO_DELTAS : deltas
}

function getKeyStates(context: unknown): WorkQueue['keyStates'] | undefined {
  const keyStates = (context as { queue?: Partial<WorkQueue> } | undefined)?.queue?.keyStates
  return keyStates instanceof SortedMap ? keyStates : undefined
}

/** Ranks a change for the keys of the object and of its controller. A new spec ranks highest, a new status lowest. */
function rankDelta({ key, previous, current }: CacheDelta): [key: string, rank: number][] {
  const object = current ?? previous
  const isDeletion =
    current === undefined || current.metadata.deletionTimestamp !== previous?.metadata.deletionTimestamp
  const isNewSpec = previous === undefined || previous.metadata.generation !== current?.metadata.generation
  const owner = object && getControllerOf(object)
  const ranks: [string, number][] = [[key, isNewSpec || isDeletion ? 3 : 0]]
  if (owner !== undefined) ranks.push([toNamespacedKey(object?.metadata.namespace, owner.name), isDeletion ? 2 : 1])
  return ranks
}
