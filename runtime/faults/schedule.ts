/**
 * The schedule of faults: one entry for each fault that has been injected, and the methods that start and end a fault.
 *
 * An entry goes from `pending` through `active` to `ended`. For `{ kind: 'power', host: 'node-1', duration: '1m' }`:
 *
 * 1. `add` stores the pending entry.
 * 2. `activate` asks the fault's kind for its effects, applies them, and sets a timer for the end. Here there is one
 *    effect, with the target `power node-1`.
 * 3. A minute later, `deactivate` reverts the effect. The effect is told which other faults still act on its target, so
 *    that the node stays off until the last of them ends.
 *
 * `scheduler.ts` calls these methods. The entries are immutable, and are stored in the actor system's state, so they
 * fork, rewind and replay with the system.
 */

import type { EventObject } from 'xstate'
import { type Address, getAddressHost } from '#actor-model/contract'
import { toMilliseconds } from '#actor-model/options/duration'
import { UsageError } from '#actor-model/options/usage-error'
import { objectKey } from '#protocol/objects'
import type { ActorSystem, EventQueueItem } from '#runtime/actor-system/actor-system'
import { setFaultTimer } from '#runtime/actor-system/fault-operations'
import { recordStatesAtFault } from '#runtime/actor-system/processes/supervision'
import { toPodName } from '#runtime/cluster-state/names/pod-name'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { listHits } from './aim.ts'
import type { FaultAnnouncement } from './announcement.ts'
import type { FaultContext, FaultEffect, FaultOwner } from './definition.ts'
import { reportDnsFaults } from './dns-disturbance.ts'
import { planPowerLoss } from './kinds/hosts.ts'
import { describeFault, type Fault, type FaultKind, getAnyTrigger, getFaultBehaviour } from './kinds.ts'
import { hasPodEnded } from './pod-selector.ts'
import { FAULT_CLIENT } from './senders.ts'
import { listSparedHosts, type UserCode } from './user-code.ts'

export type { FaultOwner } from './definition.ts'

export interface FaultState {
  /**
   * The fault's number, counted from 1 in the order of injection. A random fault may reuse the number of a cancelled
   * one.
   */
  readonly id: number
  /** The fault as it was injected. */
  readonly fault: Fault
  /** Who chose the fault: your test (`'script'`) or the simulator (`'generated'`). */
  readonly owner: FaultOwner
  /** Whether the fault has yet to start, is in effect, or is over. */
  readonly status: 'pending' | 'active' | 'ended'
  /**
   * How often the fault has taken effect. For a fault on API requests, this is the number of requests or watch events
   * that it has affected.
   */
  readonly injected: number
  /**
   * When the fault is planned to start, in simulated milliseconds since power-on. It is undefined if the fault's
   * `start` is an event, and not a time.
   */
  readonly startsAtMs: number | undefined
  /** When the fault started, in simulated milliseconds since power-on. It is undefined until then. */
  readonly startedAtMs: number | undefined
  /**
   * When the fault is planned to end, in simulated milliseconds since power-on. It is undefined if the fault has no
   * `duration`, or is still waiting for the event that starts it.
   */
  readonly endsAtMs: number | undefined
  /** The pods that the fault has acted on, such as `'shop/pod/web-0'`. Undefined if there are none. */
  readonly pods?: readonly string[] | undefined
  /** Why the fault could not start, such as a name that matched nothing at that time. */
  readonly problem?: string | undefined
}

/**
 * The result of `faults.inject`. Its fields show the current state of the fault, and `stop()` ends the fault. If a test
 * continues on a copy of the cluster from `fork()`, the handle refers to the fault in that copy.
 */
export interface FaultHandle extends FaultState {
  /** Ends the fault, or cancels it if it has not started yet. Anything that the fault was delaying continues. */
  stop(): void
}

interface ActiveEffect {
  readonly effect: FaultEffect
  /** The incarnation of the actor that keeps the effect. */
  readonly keeperSeq: number | undefined
}
/** A call or stream that a fault acts on. */
export interface OpenExchange {
  readonly number: number
  readonly client: Address
  readonly server: Address
  readonly request: EventObject
}
export interface ScheduledFault extends FaultState {
  /** The fault as it was injected. An aimed `fault` changes when it starts. */
  readonly original: Fault
  /** Whether another fault has started this one, as a part of its own effect. */
  readonly isNested?: boolean
  /** Whether the fault was stopped before it had started. */
  readonly isCancelled?: boolean
  /** The user's code on which a generated fault has acted. */
  readonly hits?: readonly UserCode[]
  /** Whether a connection stays silent until `endsAtMs`, although the fault has ended and affects no further call. */
  readonly outlastsCall?: boolean
  /** When the fault ended or, if that is later, released its last message. */
  readonly endedAtMs?: number
  /** Whether what an instant fault has ended is still down, because nothing restarts it. */
  readonly isLasting?: boolean
  /** When the host of an active fault was removed, after which reports no longer call the fault in effect. */
  readonly hostRemovedAtMs?: number
  /** Orders the faults by their start. */
  readonly rank: number
  /** The number of requests that matched the trigger, and after the start, the filter. */
  readonly matched: number
  readonly firstRequest?: EventObject
  readonly effects: readonly ActiveEffect[]
  /** The targets of the effects with which the fault has started, such as `power node-1`. They remain after its end. */
  readonly targets?: readonly string[]
  /** The calls and streams whose responses the fault sees. */
  readonly followed: readonly OpenExchange[]
  /** The messages that the fault is holding back. */
  readonly withheld: readonly {
    readonly item: EventQueueItem
    readonly request: EventObject
    readonly untilMs: number
  }[]
}

export type FaultCommand =
  | { readonly type: 'inject'; readonly fault: Fault; readonly owner: FaultOwner; readonly isNested?: true }
  | { readonly type: 'start' | 'end' | 'release'; readonly id: number }
  /** Frees the targets of `fault` from the script's faults of the given kinds. */
  | { readonly type: 'repair'; readonly fault: Fault; readonly kinds: readonly FaultKind[] }

const TIMER_ORDER = ['start', 'release', 'end'] as const
/** Timers precede other events of the same time, and take no sequence number, so a pending fault changes no latency. */
const FIRST_TIMER_SEQ = -(2 ** 29)

export const listScheduledFaults = (system: ActorSystem): readonly ScheduledFault[] =>
  (system.internals.faultSchedule as readonly ScheduledFault[] | undefined) ?? []

/** A fault that slows a pod down is counted only when the late response arrives, so having chosen pods is enough. */
export const hasTakenEffect = ({ injected, pods }: FaultState): boolean => injected > 0 || pods !== undefined

/** Returns whether a fault is holding back a request or its response. */
export const isRequestWithheld = (system: ActorSystem, request: EventObject): boolean =>
  listScheduledFaults(system).some(({ withheld }) => withheld.some((message) => message.request === request))

/** Adds the selected pods to a fault's description. If the result is injected again, it selects pods anew. */
export const nameChosenPods = ({ fault, pods }: Pick<FaultState, 'fault' | 'pods'>): Fault =>
  pods !== undefined ? ({ ...fault, chosen: pods } as Fault) : fault

/** Returns the planned start of a fault that is injected now, or undefined if it has a trigger. */
export function getStartMs({ start }: Fault, nowMs: number): number | undefined {
  if (start === undefined) return nowMs
  if (typeof start !== 'object') return toMilliseconds(start)
  return 'after' in start ? nowMs + toMilliseconds(start.after) : undefined
}

function getEndMs(fault: Fault, startMs: number | undefined): number | undefined {
  const { duration } = fault
  if (getFaultBehaviour(fault).isInstant) return startMs
  return startMs === undefined || duration === undefined ? undefined : startMs + toMilliseconds(duration)
}

/** Whether an entry is a generated fault that was cancelled before its time. */
function isCancelledPlan(entry: FaultState | undefined, nowMs: number): boolean {
  if (entry?.owner !== 'generated' || entry.startsAtMs === undefined) return false
  return entry.status === 'ended' && entry.startsAtMs > nowMs
}

/** Whether a fault has an effect that only a later message reveals, and no such message has come yet. */
export const isWaitingToShow = ({ injected, effects }: ScheduledFault): boolean =>
  injected === 0 && effects.some(({ effect }) => effect.isShownBy !== undefined)

/**
 * Whether the fault scheduler has to see each message for this fault. If no fault needs that, the system skips the
 * call.
 */
function needsMessages(entry: ScheduledFault): boolean {
  const { status, fault, followed } = entry
  if (status === 'pending') return getAnyTrigger(fault) !== undefined
  return followed.length > 0 || isWaitingToShow(entry) || (status === 'active' && actsOnMessages(fault))
}

function actsOnMessages(fault: Fault): boolean {
  const { interceptor, onLocalMessage } = getFaultBehaviour(fault)
  return interceptor !== undefined || onLocalMessage !== undefined
}

/** Reads and changes the schedule of one cluster. It has no state of its own. */
export class FaultSchedule {
  readonly cluster: ClusterHosts

  constructor(cluster: ClusterHosts) {
    this.cluster = cluster
  }

  get all(): readonly ScheduledFault[] {
    return listScheduledFaults(this.cluster.system)
  }

  /** The active faults, in the order of their start. */
  get active(): readonly ScheduledFault[] {
    return this.all.filter(({ status }) => status === 'active').sort((a, b) => a.rank - b.rank)
  }

  get(id: number): ScheduledFault {
    return this.all[id - 1] as ScheduledFault
  }

  update(id: number, change: Partial<ScheduledFault>): void {
    const entry = this.get(id)
    const strikesNow = entry.injected === 0 && (change.injected ?? 0) > 0
    if (strikesNow) recordStatesAtFault(this.cluster.system.internals, id)
    this.save(this.all.with(id - 1, { ...entry, ...change }))
  }

  /** Adds a pending fault and returns its ID. */
  add(fault: Fault, owner: FaultOwner): number {
    const { now } = this.cluster.system
    const startsAtMs = getStartMs(fault, now)
    // A search plans its next fault anew at each action of the script, which must not lengthen the schedule.
    const replacesLast = owner === 'generated' && startsAtMs !== undefined && isCancelledPlan(this.all.at(-1), now)
    const kept = replacesLast ? this.all.slice(0, -1) : this.all
    const id = kept.length + 1
    const times = { startsAtMs, startedAtMs: undefined, endsAtMs: getEndMs(fault, startsAtMs) }
    const progress = { injected: 0, rank: 0, matched: 0, effects: [], followed: [], withheld: [] }
    this.save([...kept, { id, fault, original: fault, owner, status: 'pending', ...times, ...progress }])
    return id
  }

  setTimer(type: (typeof TIMER_ORDER)[number], id: number, atMs: number): void {
    const seq = FIRST_TIMER_SEQ + id * TIMER_ORDER.length + TIMER_ORDER.indexOf(type)
    const event: FaultCommand = { type, id }
    setFaultTimer(this.cluster.system, event, atMs, seq)
  }

  /** Applies a pending fault. If its target is gone, the fault ends without having fired. */
  activate(id: number): void {
    const { fault, owner } = this.get(id)
    const { now } = this.cluster.system
    const definition = getFaultBehaviour(fault)
    const problem = this.findProblem(fault)
    if (problem !== undefined) return this.update(id, { status: 'ended', problem })
    const planned = definition.plan?.(fault, this.getContext(id)) ?? []
    const hasNoTarget = definition.plan !== undefined && planned.length === 0
    if (hasNoTarget && !coversLaterPods(fault)) return this.update(id, { status: 'ended' })
    const isGenerated = owner === 'generated'
    if (isGenerated && this.powersOffSparedHost(planned)) return this.update(id, { status: 'ended' })
    // A fault that waits for a message is counted as injected only when that message comes.
    const isCountedLater = actsOnMessages(fault) || definition.findRejection !== undefined || !actsAtOnce(planned)
    const endsAtMs = getEndMs(fault, now)
    const pods = addPods(undefined, planned)
    this.update(id, {
      status: 'active',
      startedAtMs: now,
      endsAtMs,
      rank: (this.active.at(-1)?.rank ?? 0) + 1,
      matched: 0,
      injected: isCountedLater ? 0 : 1,
      pods,
      hits: isGenerated ? listHits(this.cluster, fault, pods) : [],
      effects: planned.map((effect) => this.toActiveEffect(effect)),
      targets: planned.map(({ target }) => target),
      ...(definition.isLasting?.(fault, this.cluster) && { isLasting: true }),
    })
    this.announce(id, 'start')
    reportDnsFaults(this.cluster, this.get(id), this.all)
    for (const effect of planned) effect.apply(this.getContext(id))
    if (endsAtMs !== undefined && !definition.isInstant) this.setTimer('end', id, endsAtMs)
  }

  /** Ends a fault and reverts its effects. */
  deactivate(id: number): void {
    const { fault, effects, status } = this.get(id)
    if (status === 'active') this.update(id, { endedAtMs: this.cluster.system.now })
    if (status === 'active' && !getFaultBehaviour(fault).isInstant) this.announce(id, 'end')
    this.update(id, { status: 'ended', effects: [], ...(status === 'pending' && { isCancelled: true }) })
    if (status === 'active') reportDnsFaults(this.cluster, this.get(id), this.all)
    for (const { effect } of effects) this.revert(effect, this.getContext(id))
  }

  /** Restores the targets of `fault`, whatever disabled them, and ends the scripted faults that have no target left. */
  repair(fault: Fault, kinds: readonly FaultKind[]): void {
    const context = this.createContext('script')
    const plan = (planned: Fault) => getFaultBehaviour(planned).plan?.(planned, context) ?? []
    const listRepairable = () =>
      this.active.filter((entry) => entry.owner === 'script' && kinds.includes(entry.fault.kind))
    for (const planned of plan(fault)) {
      let reverted = planned
      for (const entry of listRepairable()) {
        const freed = entry.effects.find(({ effect }) => effect.target === planned.target)
        if (freed === undefined) continue
        const effects = entry.effects.filter((other) => other !== freed)
        this.update(entry.id, { effects })
        // The fault may still have effects on hosts that were removed since.
        const targets = new Set(plan(entry.fault).map(({ target }) => target))
        if (!effects.some(({ effect }) => targets.has(effect.target))) this.deactivate(entry.id)
        // A fault of another kind, such as `shutdown` for a repair of `power`, is undone by its own effect.
        if (entry.fault.kind !== fault.kind) reverted = freed.effect
      }
      this.revert(reverted, context)
    }
  }

  /** Notes which faults have lost their target with a host. The fault that deletes its instance stays in effect. */
  noteRemovedHost(removed: string): void {
    for (const { id, fault, isLasting, hostRemovedAtMs } of this.active) {
      if (isLasting || hostRemovedAtMs !== undefined) continue
      const { host, node, from, to, process } = { ...fault } as Record<string, unknown>
      const hosts = [host, node, from, to, typeof process === 'string' && getAddressHost(process)]
      if (hosts.includes(removed)) this.update(id, { hostRemovedAtMs: this.cluster.system.now })
    }
  }

  /** Restores the effects that were lost because the actor that keeps them restarted. */
  restoreEffects(): void {
    const hasLostEffect = ({ effects }: ScheduledFault) => effects.some((active) => this.isLost(active))
    if (!this.all.some(hasLostEffect)) return
    for (const { id, effects } of this.active) {
      const lost = effects.filter((active) => this.isLost(active))
      this.update(id, { effects: effects.map(({ effect }) => this.toActiveEffect(effect)) })
      for (const { effect } of lost) effect.keptBy?.restore(this.getContext(id))
    }
  }

  /** Ends the faults whose pods are gone, and extends the others to a container that was just created. */
  followPods(hasNewContainer: boolean): void {
    const isOver = ({ effect }: ActiveEffect): boolean =>
      effect.isOver?.(this.cluster) ?? (effect.pod !== undefined && hasPodEnded(effect.pod, this.cluster))
    for (const { id, fault, effects } of this.active) {
      const hasLostAllTargets = effects.length > 0 && !coversLaterPods(fault) && effects.every(isOver)
      if (hasLostAllTargets) this.deactivate(id)
      else if (hasNewContainer) {
        const over = effects.filter(isOver)
        if (over.length > 0) this.update(id, { effects: effects.filter((active) => !over.includes(active)) })
        for (const { effect } of over) this.revert(effect, this.getContext(id))
        this.extend(id)
      }
    }
  }

  private powersOffSparedHost(effects: readonly FaultEffect[]): boolean {
    const spared = listSparedHosts(this.cluster).map((host) => planPowerLoss(host).target)
    return effects.some(({ target }) => spared.includes(target))
  }

  /** Applies an active fault to the targets that have appeared since it started, such as a restarted container. */
  private extend(id: number): void {
    const { fault, effects, pods, injected } = this.get(id)
    const targets = new Set(effects.map(({ effect }) => effect.target))
    const chosen = effects.flatMap(({ effect }) => effect.pod ?? [])
    const planned = getFaultBehaviour(fault).replan?.(fault, this.cluster, chosen) ?? []
    const added = planned.filter(({ target }) => !targets.has(target))
    if (added.length === 0) return
    const active = added.map((effect) => this.toActiveEffect(effect))
    this.update(id, {
      injected: actsAtOnce(added) ? 1 : injected,
      pods: addPods(pods, added),
      effects: [...effects, ...active],
    })
    this.announce(id, 'continue', addPods(undefined, added))
    for (const effect of added) effect.apply(this.getContext(id))
  }

  /** Reports the start, continuation or end of a fault whose effects would not show in timelines. */
  private announce(id: number, phase: 'start' | 'continue' | 'end', pods = this.get(id).pods): void {
    const { fault } = this.get(id)
    if (!getFaultBehaviour(fault).isAnnounced) return
    const prefix = phase === 'start' ? '' : `${phase}: `
    const text = `${prefix}${describeFault(nameChosenPods({ fault, pods }))}`
    const event: FaultAnnouncement = {
      type: 'announce',
      faultId: id,
      isEnd: phase === 'end',
      ...(phase === 'continue' && { isContinuation: true }),
      text,
    }
    this.cluster.system.operate({ op: 'fault', event })
  }

  /** Whether the actor that keeps an effect has restarted since the effect was applied, and so has forgotten it. */
  private isLost({ effect, keeperSeq }: ActiveEffect): boolean {
    const currentSeq = this.getKeeperSeq(effect)
    return currentSeq !== undefined && currentSeq !== keeperSeq
  }

  private getKeeperSeq({ keptBy }: FaultEffect): number | undefined {
    return keptBy && this.cluster.system.incarnation(keptBy.address)?.startSeq
  }

  private toActiveEffect(effect: FaultEffect): ActiveEffect {
    return { effect, keeperSeq: this.getKeeperSeq(effect) }
  }

  private revert(effect: FaultEffect, context: FaultContext): void {
    const remaining = this.listEffects(effect.target).map(({ id, other }) => ({
      value: other.value,
      apply: () => other.apply(this.getContext(id)),
      markInjected: () => this.markInjected(id),
    }))
    effect.revert?.(context, remaining)
  }

  private markInjected(id: number): void {
    if (this.get(id).injected === 0) this.update(id, { injected: 1 })
  }

  private listEffects(target: string) {
    return this.active.flatMap(({ id, effects }) =>
      effects.flatMap(({ effect }) => (effect.target === target ? [{ id, other: effect }] : [])),
    )
  }

  /** Returns why a fault cannot start. A request filter is not validated again; at worst it matches nothing. */
  private findProblem(fault: Fault): string | undefined {
    const { findSkipReason, check, interceptor } = getFaultBehaviour(fault)
    const skipReason = findSkipReason?.(this.cluster)
    if (skipReason !== undefined) return skipReason
    try {
      if (interceptor === undefined || 'pods' in fault) check?.(fault, this.cluster)
      return undefined
    } catch (error) {
      if (error instanceof UsageError) return error.message
      throw error
    }
  }

  private getContext(id: number): FaultContext {
    const { owner, endsAtMs = Infinity } = this.get(id)
    return this.createContext(owner, id, this.cluster.system.now >= endsAtMs)
  }

  private createContext(owner: FaultOwner, faultId = 0, hasExpired = false): FaultContext {
    const { system, options } = this.cluster
    const isHeld = (target: string): boolean => this.listEffects(target).length > 0
    const call = (server: Address, request: EventObject): void => {
      const number = system.call(server, request, FAULT_CLIENT)
      const open = { number, client: FAULT_CLIENT, server, request }
      this.update(faultId, { followed: [...this.get(faultId).followed, open] })
    }
    const sumValues = (target: string): number =>
      this.listEffects(target).reduce((sum, { other }) => sum + Number(other.value), 0)
    const description = faultId === 0 ? '' : describeFault(this.get(faultId).fault)
    const markInjected = (): void => this.markInjected(faultId)
    return { system, options, faultId, description, owner, hasExpired, isHeld, sumValues, call, markInjected }
  }

  private save(faults: readonly ScheduledFault[]): void {
    const { internals } = this.cluster.system
    internals.faultSchedule = faults
    internals.interceptsMessages = faults.some(needsMessages)
  }
}

/** Returns whether a fault also applies to pods that are created later, and so stays active without a target. */
const coversLaterPods = (fault: Fault): boolean =>
  'count' in fault && fault.count === 'all' && getFaultBehaviour(fault).replan !== undefined

const actsAtOnce = (effects: readonly FaultEffect[]): boolean => effects.some(({ isShownBy }) => !isShownBy)

function addPods(pods: FaultState['pods'], effects: readonly FaultEffect[]): FaultState['pods'] {
  const added = effects.flatMap(({ pod }) => (pod === undefined ? [] : toPodName(objectKey(pod))))
  return added.length === 0 ? pods : [...new Set([...(pods ?? []), ...added])]
}
