/**
 * Finds the cause of each step while a run is traced, so that `cluster.why` can follow a chain of causes. A step is one
 * message handled by one actor.
 *
 * The step that sent the message is often the wrong answer. For example, one watch event can carry several writes, and
 * a timer only wakes a controller for work that was queued earlier. So the cause follows the data instead: that of an
 * object is the write of its resourceVersion, and that of a response is its request. Machines declare the other causes;
 * see `declareCauses`. Start with `addDelivery`.
 */

import { type Address, type Effect, getAddressHost } from '#actor-model/contract'
import type { WatchEvents } from '#protocol/api'
import type { CacheDelta, InformerCacheChanged } from '#protocol/cache'
import type { Cause, CauseDeclaration, DeclaredStep, QueuedWork, WorkKey } from '#protocol/causes'
import type { CriRequest } from '#protocol/cri'
import { getReplyFaultId, type PacketReply } from '#protocol/packet'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/actor-system/observation/trace'
import type { Interception } from '#runtime/faults/observers'
import { AbsenceTracker, type HeartbeatSender } from './absences.ts'
import type { ObjectRecorder } from './object-recorder.ts'

/** The step that caused another, or -1 if there is none or it is unknown. */
export interface ResolvedCause {
  readonly cause: number
  readonly reason?: string | undefined
  readonly polledFor?: string | undefined
  readonly polledMs?: number | undefined
}

type Declaration = CauseDeclaration<unknown>
type Incarnation = NonNullable<ActorStepSnapshots['incarnation']>

/** What is known about a running actor. */
interface ActorCauses {
  readonly process: Address
  readonly declaration: Declaration
  readonly heartbeat: HeartbeatSender | undefined
  readonly work: Map<WorkKey, { readonly step: number; readonly rank: number }>
  /** The step of the last message from each sender. */
  readonly lastHeard: Map<Address, number>
  /** The cause of the silence for which the actor is stalled, or -1. */
  silence: number
}

const NO_CAUSES: Declaration = {}
const getDeclaration = (definition: object): Declaration =>
  (definition as { readonly meta?: { readonly causes?: Declaration } }).meta?.causes ?? NO_CAUSES

export class CauseTracker {
  readonly absences = new AbsenceTracker()
  private readonly objects: ObjectRecorder
  private readonly actors = new Map<Address, ActorCauses>()
  private readonly causes = new Map<number, number>()
  /** Corrected causes of messages in flight, by the runtime's cause and the receiver. */
  private readonly corrections = new Map<string, ResolvedCause>()
  private readonly requestsByCall = new Map<number, number>()
  /** The heartbeat on whose behalf a step runs. */
  private readonly heartbeats = new Map<number, HeartbeatSender>()
  /** The interception of each withheld message, by its receiver. */
  private readonly delays = new WeakMap<object, Map<Address, number>>()
  private readonly deletionsByUid = new Map<string | undefined, number>()
  /** The packets that faults have acted on, by the step that sent them. */
  private readonly faultyPackets: { readonly step: number; readonly faultId: number }[] = []
  /** The step at which each probe worker last started a command. */
  private readonly execSteps = new Map<Address, number>()

  constructor(objects: ObjectRecorder) {
    this.objects = objects
  }

  addActor(address: Address, { logic, process }: Incarnation, context: unknown, step: number): void {
    const declaration = getDeclaration(logic.machine.root)
    const renewals = context === undefined ? undefined : declaration.heartbeat?.(context)
    const heartbeat = renewals && this.absences.addSender(renewals, process)
    this.actors.set(address, { process, declaration, heartbeat, work: new Map(), lastHeard: new Map(), silence: -1 })
    if (address === process) this.absences.setRunning(process, true, step)
  }

  /** @param step The step or fault that ended the actor. */
  removeActor(address: Address, step: number): void {
    if (this.actors.get(address)?.process === address) this.absences.setRunning(address, false, step)
    this.actors.delete(address)
  }

  /** Returns the cause of an interception, or -1. It becomes the cause of the client's error, timeout or late message. */
  addInterception({ item, client, outcome }: Interception, step: number, senderStep: number): number {
    const { event, to } = item
    const cause = this.findMessageSource(item) ?? this.corrections.get(`${item.cause} ${to}`)?.cause ?? senderStep
    this.causes.set(step, cause)
    if (outcome === 'delayed') this.delays.set(event, (this.delays.get(event) ?? new Map()).set(to, step))
    if (outcome !== 'delayed' || to !== client) this.corrections.set(`${item.cause} ${client}`, { cause: step })
    const heartbeat = this.heartbeats.get(senderStep)
    if (heartbeat !== undefined && outcome !== 'delayed') this.absences.addSetback(heartbeat, step, step)
    return cause
  }

  addFaultyPacket(faultId: number, step: number): void {
    this.faultyPackets.push({ step, faultId })
  }

  /** Returns the ID of a fault that has acted on a packet of the worker's last exec probe. A timeout carries no cause. */
  findProbeFault(worker: Address): number | undefined {
    const start = this.execSteps.get(worker) ?? Infinity
    return this.faultyPackets.findLast(({ step }) => step > start && this.leadsTo(step, start))?.faultId
  }

  /** Returns the cause of a delivery, and notes what later deliveries will be caused by. */
  addDelivery(record: TraceRecord, snapshots: ActorStepSnapshots, step: number, senderStep: number): ResolvedCause {
    const { event, from, to } = record
    const { before, after, transitions = [], call, operation = record.cause } = snapshots
    const actor = this.actors.get(to)
    const deltas = listDeltas(record)
    const timerMs = snapshots.ordinaryTimer?.upTo
    const view = before &&
      after && { before: before.context, after: after.context, event, self: to, from, deltas, timerMs }
    const declarations = [...transitions.map(getDeclaration), actor?.declaration ?? NO_CAUSES]
    const sent = this.corrections.get(`${operation} ${to}`) ?? { cause: senderStep }
    const fullDisk = record.crash === undefined ? undefined : this.absences.findFullDisk(getAddressHost(to))
    const source = fullDisk ?? this.findMessageSource(record) ?? this.followDelta(deltas[0], sent.cause)
    const carried = source === undefined ? sent : { cause: source }
    const declared = view && declarations.find(({ step }) => step !== undefined)?.step?.(view)
    const resolved: ResolvedCause = declared && actor ? this.resolve(declared, actor, carried.cause) : carried

    this.delays.get(event)?.delete(to)
    this.causes.set(step, resolved.cause)
    if (call) this.requestsByCall.set(call, step)
    if (event.type === 'watch.events') this.noteDeletions(event as WatchEvents)
    if (actor === undefined) return resolved
    const isStalled = after && actor.declaration.isStalled?.(after.context)
    if (isStalled !== undefined) actor.lastHeard.set(from, step)
    if (isStalled === false) actor.silence = -1
    for (const work of (view && actor.declaration.queue?.(view)) ?? []) this.noteWork(actor, work, step)
    for (const effect of record.effects) this.noteEffect(record, effect, { actor, view, step })
    this.followHeartbeat(record, snapshots, { actor, step, senderStep })
    return resolved
  }

  private resolve(declared: Cause, actor: ActorCauses, fallback: number): ResolvedCause {
    const { polledFor, polledMs } = declared
    return { ...this.resolveSource(declared, actor, fallback), polledFor, polledMs }
  }

  private resolveSource(
    { queued, queuedAt, written, expired, silent, polled, reason }: Cause,
    actor: ActorCauses,
    fallback: number,
  ): ResolvedCause {
    const owner = queuedAt === undefined ? actor : this.actors.get(queuedAt)
    if (queued !== undefined) return { cause: owner?.work.get(queued)?.step ?? fallback, reason }
    if (written !== undefined) return { cause: this.objects.findWriteStep(Number(written)) ?? fallback, reason }
    if (polled !== undefined) return { cause: this.absences.findLastOutageStep(polled), reason }
    if (silent !== undefined) actor.silence = this.absences.explainSilence(actor.process, silent, actor.lastHeard)
    else if (expired === undefined) return { cause: fallback, reason }
    const found = expired === undefined ? { cause: actor.silence } : this.explainExpiry(expired)
    const addition = found.cause < 0 ? 'the cause is unknown' : found.reason
    return { cause: found.cause, reason: reason && addition ? `${reason}; ${addition}` : reason }
  }

  /** Finds why a Lease expired. The holder is not the cause if it renewed the Lease and the observer missed that. */
  private explainExpiry(term: NonNullable<Cause['expired']>): ResolvedCause {
    const revision = Number(term.observed?.metadata.resourceVersion ?? 0)
    if (revision < this.objects.getLatestRevision(`leases.coordination.k8s.io/${term.lease}`)) return { cause: -1 }
    const cause = this.absences.explainExpiry(term, this.objects.findWriteStep(revision) ?? -1)
    if (cause >= 0 || !term.isBackdated) return { cause }
    const reason = "the node's clock was set back, so its renewals look older than the last one"
    return { cause: this.absences.findClockSetback(term), reason }
  }

  private noteWork({ work }: ActorCauses, { key, delta, rank, isDone }: QueuedWork, step: number): void {
    if (isDone) return void work.delete(key)
    if (rank !== undefined && rank < (work.get(key)?.rank ?? 0)) return
    work.set(key, { step: this.followDelta(delta, step) ?? step, rank: rank ?? 0 })
  }

  private noteEffect(
    record: TraceRecord,
    effect: Effect,
    { actor, view, step }: { actor: ActorCauses; view: DeclaredStep<unknown> | undefined; step: number },
  ): void {
    const correct = (to: Address, resolved: ResolvedCause): void => {
      const isDefault = resolved.cause === step && (resolved.reason ?? resolved.polledFor) === undefined
      if (!isDefault) this.corrections.set(`${record.n} ${to}`, resolved)
    }
    const faultId =
      effect.do === 'send' && effect.event.type === 'packet.reply' && getReplyFaultId(effect.event as PacketReply)
    if (faultId) this.addFaultyPacket(faultId, step)
    if (effect.do === 'call' && (effect.event as CriRequest).call === 'ExecSync') this.execSteps.set(record.to, step)
    if (effect.do === 'respond') {
      const request = this.requestsByCall.get(effect.call)
      this.requestsByCall.delete(effect.call)
      if (request !== undefined && (actor.declaration.batchesRequests || !this.leadsTo(step, request)))
        correct(effect.to, { cause: request })
    } else if (view !== undefined && (effect.do === 'send' || effect.do === 'call' || effect.do === 'spawn')) {
      const to = effect.do === 'spawn' ? effect.address : effect.to
      // Of a batch of changes, the actor of an object gets the change of that object.
      const delta = view.deltas.length > 1 ? view.deltas.findLast(({ key }) => to.endsWith(`/${key}`)) : undefined
      const cause = this.followDelta(delta, step) ?? step
      const declared = actor.declaration.effect?.(effect, view)
      correct(to, declared === undefined ? { cause } : this.resolve(declared, actor, cause))
    }
  }

  /** Follows the requests of a heartbeat from server to server, and notes what is in their way. */
  private followHeartbeat(
    { effects }: TraceRecord,
    { before, call, delivery }: ActorStepSnapshots,
    { actor, step, senderStep }: { actor: ActorCauses; step: number; senderStep: number },
  ): void {
    const continuesRequest = Boolean(call) || before === undefined || delivery?.kind === 'respond'
    const heartbeat = actor.heartbeat ?? (continuesRequest ? this.heartbeats.get(senderStep) : undefined)
    if (heartbeat === undefined) return
    this.heartbeats.set(step, heartbeat)
    this.absences.addSetback(heartbeat, actor.silence, step)
    for (const effect of effects)
      if (effect.do === 'call')
        this.absences.addHop(heartbeat, actor.process, this.actors.get(effect.to)?.process ?? effect.to, step)
  }

  /** Finds the cause that a message carries, whether or not it is delivered. */
  private findMessageSource({ event, from, to }: Pick<TraceRecord, 'event' | 'from' | 'to'>): number | undefined {
    const delay = this.delays.get(event)?.get(to)
    if (delay !== undefined || event.type !== 'watch.events' || !from.startsWith('kube-apiserver/')) return delay
    return this.objects.findWriteStep(Number((event as WatchEvents).changes[0]?.object.metadata.resourceVersion))
  }

  /** A cache's delta of a deletion does not have the deletion's resourceVersion. */
  private noteDeletions({ changes }: WatchEvents): void {
    for (const { type, object } of changes) {
      const write = type === 'DELETED' ? this.objects.findWriteStep(Number(object.metadata.resourceVersion)) : undefined
      if (write !== undefined) this.deletionsByUid.set(object.metadata.uid, write)
    }
  }

  /** Returns `step` if it was caused by the write of the delta, and otherwise that write, which was part of a batch. */
  private followDelta(delta: CacheDelta | undefined, step: number): number | undefined {
    if (delta === undefined) return undefined
    const write =
      delta.current === undefined
        ? this.deletionsByUid.get(delta.previous?.metadata.uid)
        : this.objects.findWriteStep(Number(delta.current.metadata.resourceVersion))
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
