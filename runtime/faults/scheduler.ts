/**
 * The fault scheduler, which the actor system calls to start and end faults, and to let faults intercept messages.
 *
 * `handle` receives commands from the injector and from the faults' own timers, and `execute` carries them out on the
 * schedule. `intercept` sees each message between processes just before it arrives, and returns whether to deliver it.
 * For example, with `{ kind: 'delay-response', verb: 'create', delay: '2s' }`:
 *
 * 1. `interceptRequest` offers a request to the active faults. This fault matches, and asks to *follow* the call.
 * 2. `interceptResponse` shows the response to the faults that follow its call. This fault withholds the response.
 * 3. After 2 s, a timer sends the command `release`, and `release` delivers the response.
 *
 * A fault acts on a message through an `Exchange`, which `createExchange` builds. A fault can also wait for a
 * *trigger*, which is a request or a timer that starts it. A *program* is a user's Node.js program in a pod, whose
 * calls to other servers travel as packets.
 */

import type { EventObject } from 'xstate'
import { type Address, reset } from '#actor-model/contract'
import { toMilliseconds } from '#actor-model/options/duration'
import type { CallFault } from '#machines/container/node-process/types'
import type { ApiRequest } from '#protocol/api'
import { nodeNetworkActor } from '#protocol/cni'
import { type ExternalRequest, isExternalRequest } from '#protocol/external-system'
import { type Packet, replyToPacket } from '#protocol/packet'
import type { ActorSystem, EventQueueItem } from '#runtime/actor-system/actor-system'
import { deliverNow, performAs } from '#runtime/actor-system/fault-operations'
import type { FaultScheduler } from '#runtime/actor-system/faults/fault-scheduler'
import { isLiveItem } from '#runtime/actor-system/state/scheduling'
import { selectsInstance } from '#runtime/cluster-state/names/component-name'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { findTimerName } from './actor-timers.ts'
import { resolveAim } from './aim.ts'
import type { Exchange, Interceptor } from './definition.ts'
import { type Fault, getFaultBehaviour, getTimerTrigger, getTrigger } from './kinds.ts'
import { getClusterObservers, type Interception } from './observers.ts'
import {
  createCallFaultMessage,
  findNewConnection,
  getCaller,
  replaceResponseWithReset,
  replaceSegmentWithReset,
} from './program-calls.ts'
import {
  type FaultCommand,
  FaultSchedule,
  isWaitingToShow,
  listScheduledFaults,
  type OpenExchange,
  type ScheduledFault,
} from './schedule.ts'
import { API_ENDPOINTS, findOutgoingRequest, findProgramResponse, findSender, selectsSender } from './senders.ts'
import { matchesRequest, type ServedRequest } from './targets.ts'
import { findSendingTarget } from './user-code.ts'

/** The machine that serves each type of request. A load balancer in front of it only forwards them. */
const SERVER_MACHINES: Readonly<Record<string, string>> = {
  'api.request': 'kube-apiserver',
  'cloud.request': 'cloud-api',
  'cri.request': 'containerd',
}

export function createFaultScheduler(options: ResolvedClusterOptions): FaultScheduler<ActorSystem> {
  return {
    handle(system, event) {
      if (event.type === 'announce') return
      const schedule = new FaultSchedule({ system, options })
      execute(schedule, event as FaultCommand)
      schedule.restoreEffects()
    },
    onActorStart(system, parent = '') {
      const schedule = new FaultSchedule({ system, options })
      schedule.restoreEffects()
      schedule.followPods(system.machineId(parent) === 'containerd')
    },
    onHostRemoved: (system, host) => new FaultSchedule({ system, options }).noteRemovedHost(host),
    onLocalMessage(system, item) {
      noteShownEffects({ system, options }, item)
      const schedule = new FaultSchedule({ system, options })
      for (const { id, fault, status, injected } of schedule.all)
        if (status === 'active' && getFaultBehaviour(fault).onLocalMessage?.(fault, item, schedule.cluster))
          schedule.update(id, { injected: injected + 1 })
    },
    onTimer: (system, item) => fireTimerTriggers({ system, options }, item),
    intercept(system, item) {
      noteShownEffects({ system, options }, item)
      if (!interceptProgramMessage(new FaultSchedule({ system, options }), item)) return false
      if (isOnLastHop(item)) return interceptPacket(new FaultSchedule({ system, options }), item)
      // The remaining faults act on calls and streams, and only the messages of those have a number.
      if (item.number === 0) return true
      const schedule = new FaultSchedule({ system, options })
      return item.kind === 'message' ? interceptRequest(schedule, item) : interceptResponse(schedule, item)
    },
  }
}

function execute(schedule: FaultSchedule, command: FaultCommand): void {
  const { now } = schedule.cluster.system
  switch (command.type) {
    case 'inject': {
      const { id, startsAtMs } = schedule.get(schedule.add(command.fault, command.owner))
      if (command.isNested) schedule.update(id, { isNested: true })
      if (startsAtMs === undefined) return
      return startsAtMs > now ? schedule.setTimer('start', id, startsAtMs) : start(schedule, id)
    }
    case 'start': {
      // The timer may be that of a cancelled fault, whose ID another has taken.
      const { startsAtMs = now } = schedule.get(command.id)
      if (startsAtMs <= now) start(schedule, command.id)
      return
    }
    case 'release':
      return release(schedule, command.id, now)
    case 'end':
      schedule.deactivate(command.id)
      schedule.update(command.id, { followed: [] })
      return release(schedule, command.id, Number.POSITIVE_INFINITY)
    case 'repair':
      return schedule.repair(command.fault, command.kinds)
  }
}

const getInterceptor = (fault: Fault) =>
  getFaultBehaviour(fault).interceptor as Interceptor<Fault, EventObject> | undefined

/** Starts a pending fault. A fault on watches also acts on the watches that are already open. */
function start(schedule: FaultSchedule, id: number): void {
  if (schedule.get(id).status !== 'pending') return
  schedule.update(id, { fault: resolveAim(schedule.cluster, schedule.get(id).fault) })
  schedule.activate(id)
  const { fault, status } = schedule.get(id)
  if (status !== 'active') return
  const { system } = schedule.cluster
  if (getInterceptor(fault)?.includesOpenStreams)
    for (const [number, { client, server, request }] of Array.from(system.streams)) {
      const isLoopback = system.incarnation(client)?.process === server
      if (!isLoopback && isServer(system, server, request)) offer(schedule, id, { number, client, server, request })
    }
  if (getFaultBehaviour(fault).isInstant) schedule.deactivate(id)
}

function isServer(system: ActorSystem, address: Address, request: EventObject): boolean {
  if (isExternalRequest(request)) return system.peek(address) !== undefined
  const machine = SERVER_MACHINES[request.type]
  return machine !== undefined && system.machineId(address) === machine
}

/** Applies every fault that follows streams, then the oldest other match. Returns whether to deliver the request. */
function interceptRequest(schedule: FaultSchedule, item: EventQueueItem): boolean {
  const { system } = schedule.cluster
  const { number, from: client, to: server, event: request } = item
  const isAtServer = isServer(system, server, request)
  const isServed = request.type === 'api.request' || isExternalRequest(request)
  const canTrigger = isServed && (isAtServer || API_ENDPOINTS.has(system.machineId(server) ?? ''))
  if (canTrigger && !fireTriggers(schedule, client, request as ServedRequest, isAtServer)) return false
  if (!isAtServer) return true
  const exchange = { number, client, server, request }
  const followsStreams = ({ fault }: ScheduledFault): boolean => getInterceptor(fault)?.includesOpenStreams === true
  const { active } = schedule
  for (const { id } of active.filter(followsStreams)) if (offer(schedule, id, exchange, item) === false) return false
  for (const { id } of active.filter((entry) => !followsStreams(entry))) {
    const isDelivered = offer(schedule, id, exchange, item)
    if (isDelivered !== undefined) return isDelivered
  }
  return true
}

/** Applies the faults of a call, a response or a new connection that leaves a program. Returns whether it travels on. */
function interceptProgramMessage(schedule: FaultSchedule, item: EventQueueItem): boolean {
  const { cluster } = schedule
  const call = findOutgoingRequest(cluster, item.from, item.event)
  if (call !== undefined) return interceptProgramCall(schedule, item, call)
  const answered = findProgramResponse(cluster, item.from, item.event)
  if (answered !== undefined) return interceptProgramResponse(schedule, item, answered)
  const connection = findNewConnection(cluster.system, item)
  return connection === undefined || interceptNewConnection(schedule, item, connection.destination)
}

/** Applies the oldest fault that matches a program's outgoing request. */
function interceptProgramCall(schedule: FaultSchedule, item: EventQueueItem, request: ExternalRequest): boolean {
  if (!fireTriggers(schedule, item.from, request, true)) return false
  const open = { number: 0, client: getCaller(item.event as Packet).process, server: item.to, request }
  for (const { id, fault, owner } of schedule.active) {
    const callFault = getInterceptor(fault)?.onProgramCall?.(fault, request, owner)
    if (callFault === undefined) continue
    const isDelivered = applyIfMatching(schedule, id, open, () => applyToCall(schedule, id, open, item, callFault))
    if (isDelivered !== undefined) return isDelivered
  }
  return true
}

/** Tells a program's socket what a fault does to its call. Returns whether the call's packet travels on. */
function applyToCall(
  schedule: FaultSchedule,
  id: number,
  open: OpenExchange,
  item: EventQueueItem,
  fault: CallFault,
): boolean {
  const { system } = schedule.cluster
  const { client, request } = open
  const packet = item.event as Packet
  const caller = getCaller(packet)
  deliverNow(system, createCallFaultMessage(caller, fault))
  if (fault.action === 'reject') {
    const rejected = { ...item, event: request }
    getClusterObservers(system).interceptions.emit({
      faultId: id,
      outcome: 'rejected',
      client,
      request,
      item: rejected,
    })
    replaceSegmentWithReset(system, item)
    return false
  }
  if (fault.action === 'hold') {
    const releaseItem = { ...item, ...createCallFaultMessage(caller, { action: 'release' }) }
    createExchange(schedule, id, open, releaseItem).withhold(fault.delayMs)
    return true
  }
  createExchange(schedule, id, open, item).reportLoss()
  const limitMs = 'limitMs' in fault ? fault.limitMs : undefined
  if (limitMs !== undefined) schedule.update(id, { endsAtMs: system.now + limitMs, outlastsCall: true })
  const silencesHttp = 'isHttp' in fault && fault.isHttp
  if (!silencesHttp || packet.payload.kind !== 'segment') return true
  // The server may close the connection as it responds, so the request must arrive after the fault.
  const server = { process: item.to, socket: packet.payload.message.socket }
  deliverNow(system, createCallFaultMessage(server, { action: 'hang' }))
  if (interceptPacket(schedule, item)) deliverNow(system, item)
  return false
}

function interceptProgramResponse(schedule: FaultSchedule, item: EventQueueItem, request: ExternalRequest): boolean {
  const { system } = schedule.cluster
  if (!fireTriggers(schedule, item.from, request, true)) {
    replaceResponseWithReset(system, item)
    return false
  }
  const open = { number: 0, client: item.from, server: item.to, request }
  for (const { id, fault } of schedule.active) {
    if (fault.kind !== 'lose-response' || !applyIfMatching(schedule, id, open, () => true)) continue
    createExchange(schedule, id, open, item).reportLoss()
    noteHit(schedule, id, item)
    replaceResponseWithReset(system, item, id)
    return false
  }
  return true
}

function interceptNewConnection(schedule: FaultSchedule, item: EventQueueItem, destination: string): boolean {
  const outage = schedule.active.find(({ fault }) => getInterceptor(fault)?.refusesConnection?.(fault, destination))
  if (outage === undefined) return true
  schedule.update(outage.id, { injected: outage.injected + 1 })
  const reason = `a fault has taken ${destination} down`
  const refusal = replyToPacket(item.event as Packet, { kind: 'refused', hop: 'fault', reason, faultId: outage.id })
  performAs(schedule.cluster.system, item.to, [refusal], item.cause)
  return false
}

/** When a packet leaves the tables of the last node, its destination is a pod instead of a Service. A segment has one hop. */
function isOnLastHop({ event, from, to }: EventQueueItem): boolean {
  if (event.type !== 'packet') return false
  const { payload } = event as Packet
  if (payload.kind === 'segment') return true
  return nodeNetworkActor.matches(from) && !nodeNetworkActor.matches(to)
}

/** A packet passes the faults in the order of their start, so a delay neither hides a partition nor another delay. */
function interceptPacket(schedule: FaultSchedule, item: EventQueueItem, afterRank = 0): boolean {
  const exchange = { number: 0, client: item.from, server: item.to, request: item.event }
  return schedule.active.every(({ id, rank }) => rank <= afterRank || offer(schedule, id, exchange, item) !== false)
}

/**
 * Starts the pending faults whose trigger is this request. Returns whether the request is delivered.
 *
 * @param isAtServer False at the load balancer, where only the triggers that name a controller count the request.
 */
function fireTriggers(schedule: FaultSchedule, from: Address, request: ServedRequest, isAtServer: boolean): boolean {
  const { cluster } = schedule
  const isSentBy = (controller: string | undefined): boolean => {
    if (controller === undefined) return isAtServer
    const sender = findSender(cluster, from, request)
    return sender !== undefined && selectsSender(cluster, controller, sender)
  }
  // The senders are determined first, because a fault may end them.
  const isTriggered = ({ fault, status }: ScheduledFault): boolean => {
    const trigger = status === 'pending' ? getTrigger(fault) : undefined
    return trigger !== undefined && matchesRequest(trigger.request, request) && isSentBy(trigger.controller)
  }
  let isDelivered = true
  for (const { id, fault, matched } of schedule.all.filter(isTriggered)) {
    schedule.update(id, { matched: matched + 1 })
    const { nth = 1, before = false, delay } = getTrigger(fault) ?? {}
    if (matched + 1 !== nth) continue
    if (delay === undefined) start(schedule, id)
    else schedule.setTimer('start', id, cluster.system.now + toMilliseconds(delay))
    // With `before`, the fault strikes before the request is served, so the request is lost.
    if (before) isDelivered = false
  }
  return isDelivered
}

/** Starts the faults that wait for a timer that is about to fire. After a crash, the timer is gone with its actor. */
function fireTimerTriggers(cluster: ClusterHosts, item: EventQueueItem): void {
  const { system } = cluster
  const name = findTimerName(system.peek(item.to), item.event)
  if (name === undefined || !isLiveItem(system.internals, item)) return
  const process = system.incarnation(item.to)?.process ?? ''
  // The timer of a paused process comes again when the process resumes.
  if (system.internals.paused.has(process)) return
  const schedule = new FaultSchedule(cluster)
  for (const { id, fault, status, matched } of schedule.all) {
    const trigger = status === 'pending' ? getTimerTrigger(fault) : undefined
    if (trigger?.timer !== name || !selectsInstance(trigger.actor, process)) continue
    schedule.update(id, { matched: matched + 1 })
    if (matched + 1 === (trigger.nth ?? 1)) start(schedule, id)
  }
}

/**
 * Offers a request to one fault. Returns whether the request is delivered, or undefined if the fault does not apply.
 */
function offer(schedule: FaultSchedule, id: number, open: OpenExchange, item?: EventQueueItem): boolean | undefined {
  const { fault } = schedule.get(id)
  const apply = () => getInterceptor(fault)?.onRequest(fault, createExchange(schedule, id, open, item))
  const isDelivered = applyIfMatching(schedule, id, open, apply)
  if (isDelivered !== undefined && item !== undefined) noteHit(schedule, id, item)
  return isDelivered
}

/** Counts a request towards the `skip` and `times` of a fault. Returns the result of `apply` if the fault applies. */
function applyIfMatching<T>(schedule: FaultSchedule, id: number, open: OpenExchange, apply: () => T): T | undefined {
  const { fault, matched, injected, followed, effects, firstRequest } = schedule.get(id)
  const interceptor = getInterceptor(fault)
  if (!interceptor?.types.some((type) => type === open.request.type)) return undefined
  const scope = { cluster: schedule.cluster, effects: effects.map(({ effect }) => effect), firstRequest }
  if (!interceptor.matches(fault, open.request, scope)) return undefined
  // A stream that was on its way at the start of the fault has been seen already.
  if (followed.some(({ number }) => number === open.number)) return undefined
  const { skip = 0, times } = fault as { readonly skip?: number; readonly times?: number }
  const isSkipped = matched < skip
  const countsByEvent = interceptor.countsEvent !== undefined && (open.request as ApiRequest).verb === 'watch'
  const counts = !isSkipped && !countsByEvent && !interceptor.failsAnyway?.(fault, open.request, scope)
  schedule.update(id, { matched: matched + 1, injected: counts ? injected + 1 : injected })
  if (isSkipped) return undefined
  if (firstRequest === undefined) schedule.update(id, { firstRequest: open.request })
  const isDelivered = apply()
  if (injected + 1 === times) schedule.deactivate(id)
  return isDelivered
}

/** Counts a fault as injected if this message is the first to reveal one of its effects. */
function noteShownEffects(cluster: ClusterHosts, item: EventQueueItem): void {
  for (const { id, effects } of listScheduledFaults(cluster.system).filter(isWaitingToShow))
    if (effects.some(({ effect }) => effect.isShownBy?.(item, id)))
      new FaultSchedule(cluster).update(id, { injected: 1 })
}

/** A fault that selects requests shows only now whose they are. */
function noteHit(schedule: FaultSchedule, id: number, item: EventQueueItem): void {
  const { owner, hits = [] } = schedule.get(id)
  if (owner !== 'generated' || hits.length > 0) return
  const target = findSendingTarget(schedule.cluster, item)
  if (target !== undefined) schedule.update(id, { hits: [target] })
}

/**
 * Shows a response or a stream's event to the faults that follow its request. Returns whether to deliver it.
 *
 * @param skippedId A fault that has just released the response.
 */
function interceptResponse(schedule: FaultSchedule, item: EventQueueItem, skippedId = 0): boolean {
  // The fault that started first holds the earliest messages, so it comes first.
  const followers = schedule.all.filter(({ followed }) => followed.length > 0).sort((a, b) => a.rank - b.rank)
  for (const { id, fault, followed, injected } of followers) {
    const open = followed.find(({ number, client }) => number === item.number && client === item.to)
    if (open === undefined || id === skippedId) continue
    const isLast = item.kind === 'respond' || item.event.type === 'watch.failed'
    if (isLast) schedule.update(id, { followed: followed.filter((other) => other !== open) })
    const { findRejection } = getFaultBehaviour(fault)
    const problem = findRejection?.(item.event)
    if (findRejection) schedule.update(id, problem === undefined ? { injected: injected + 1 } : { problem })
    const interceptor = getInterceptor(fault)
    if (interceptor?.onResponse?.(fault, createExchange(schedule, id, open, item), item.event) !== false) continue
    if (interceptor.countsEvent?.(item.event)) schedule.update(id, { injected: injected + 1 })
    return false
  }
  return true
}

/** Delivers the messages that a fault withholds until `untilMs` or earlier, in order. */
function release(schedule: FaultSchedule, id: number, untilMs: number): void {
  const { system } = schedule.cluster
  const { fault, withheld, rank, status } = schedule.get(id)
  schedule.update(id, { withheld: withheld.filter((message) => message.untilMs > untilMs) })
  for (const { item } of withheld.filter((message) => message.untilMs <= untilMs)) {
    if (status === 'ended') schedule.update(id, { endedAtMs: system.now })
    if (isOnLastHop(item) && !interceptPacket(schedule, item, rank)) continue
    if (item.kind === 'message' && getInterceptor(fault)?.losesWithheldRequests) {
      performAs(system, item.to, [reset(item.from, item.number)], item.cause)
      continue
    }
    // The server has already been told that such a watch is closed, so it would keep it open for good.
    const isAbandonedWatch = (item.event as ApiRequest).verb === 'watch' && !system.streams.has(item.number)
    const isDelivered = item.kind === 'message' ? !isAbandonedWatch : interceptResponse(schedule, item, id)
    if (isDelivered) deliverNow(system, item)
  }
}

function createExchange(
  schedule: FaultSchedule,
  id: number,
  open: OpenExchange,
  item: EventQueueItem | undefined,
): Exchange<EventObject> {
  const { system } = schedule.cluster
  const { number, client, server, request } = open
  const report = (outcome: Interception['outcome'], effects?: Interception['effects']): void =>
    item && getClusterObservers(system).interceptions.emit({ faultId: id, outcome, client, request, item, effects })
  return {
    cluster: schedule.cluster,
    request,
    client,
    number,
    faultId: id,
    value: schedule.get(id).effects[0]?.effect.value,
    perform(effects) {
      report(effects.some((effect) => effect.do === 'reset') ? 'dropped' : 'rejected', effects)
      // An open stream has no message to intercept, so the cause is the announcement of the fault.
      performAs(system, server, effects, item?.cause ?? system.internals.cause)
    },
    forward: (event) => deliverNow(system, { from: client, to: server, event, number }),
    withhold(ms = Number.POSITIVE_INFINITY) {
      if (item === undefined) return
      report('delayed')
      const untilMs = system.now + ms
      schedule.update(id, { withheld: [...schedule.get(id).withheld, { item, request, untilMs }] })
      if (Number.isFinite(untilMs)) schedule.setTimer('release', id, untilMs)
    },
    reportLoss: () => report('dropped'),
    followResponses: () => schedule.update(id, { followed: [...schedule.get(id).followed, open] }),
    end: () => schedule.deactivate(id),
    abandon() {
      schedule.update(id, { injected: schedule.get(id).injected - 1 })
      schedule.deactivate(id)
    },
  }
}
