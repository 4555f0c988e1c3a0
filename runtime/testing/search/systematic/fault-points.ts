/**
 * Turns the requests that a `WriteObserver` has seen in one run into the faults to inject in later runs.
 *
 * A run is deterministic, so a fault can start at a request of the earlier run. For example, the first pod that the
 * ReplicaSet controller creates gives, among others, a `crash` of its process with this trigger:
 *
 *     start: { controller: 'replicaset', request: { verb: 'create', resource: 'pods', … }, nth: 1 }
 *
 * There are two entry points. `listFaults` serves the systematic search, and lists faults at every write. `listSites`
 * serves the default search, and lists faults only at the first call from each site, which is a place in the user's
 * code.
 *
 * Which faults apply depends on who has sent the request:
 * - A Node.js program in a pod has `write.target`, its container.
 * - An external operator, which is a real process, has `write.operator`.
 * - A spawned actor, which is a statechart of the user, has `write.invocation`.
 * - A simulated controller has none of these.
 *
 * The script is the user's test function. The look-ahead is the simulated time for which a run goes on after the
 * script.
 */

import { groupBy, uniqueBy } from '#actor-model/base/collections'
import { type Address, getAddressHost } from '#actor-model/contract'
import { toMilliseconds } from '#actor-model/options/duration'
import type { ApiRequest } from '#protocol/api'
import type { CallClass } from '#protocol/call-classes'
import { isExternalRequest } from '#protocol/external-system'
import type { ApiObject } from '#protocol/objects'
import { isSpawnedActor } from '#runtime/actor-system/handles/spawned'
import { getRole } from '#runtime/cluster-state/names/component-name'
import type { RequestFilter } from '#runtime/faults/definition'
import { type Fault, getAnyTrigger, getTrigger, type RequestTrigger } from '#runtime/faults/kinds'
import { findStoredVersion, hasVersionPrecondition } from '#runtime/faults/kinds/races'
import { CALL_DELAY_MS, CALL_FAILURE_CODE, CALL_FAULT_KINDS } from '#runtime/faults/program-calls'
import { describeRequests, matchesRequest, type ServedRequest, toUserFilter } from '#runtime/faults/targets'
import {
  createDisconnection,
  createTimerCrash,
  createWriteDelay,
  listFailuresUntilTimeout,
  listRequestTimes,
  noticesDisconnection,
  rankActorFault,
} from './actor-faults.ts'
import { nameInvocation } from './invocations.ts'
import {
  hasSucceeded,
  isApiWrite,
  type ObservedWrite,
  type SystematicFaultKind,
  type Write,
  type WriteObserver,
} from './writes.ts'

/** How long after the run's last write a `stale-restart` fault restarts the controller, so that the write settles. */
const RESTART_AFTER_LAST_WRITE_MS = 2_000
/** If the test script sends two writes within this time, a fault delays the second by this time to expose races. */
const SCRIPT_RACE_MS = 1_000
/** The retries that fail along with a request. Many clients retry by themselves, and would hide a single error. */
export const FAILED_RETRIES = { count: 5, withinMs: 1_000 }

/** How long a dependency is down. Most clients have used up their retries by then. */
const OUTAGE_MS = 45_000
/** A pause outlasts the usual leases and locks. */
const PAUSE_MS = 60_000
const STALE_CACHE_MS = 30_000
/** Enough for a caller to receive its response. Paused during the call, it would wake up to a timeout and start over. */
const RESPONSE_TIME_MS = 100

const LEASES = 'leases.coordination.k8s.io'
const ADMISSION_GROUP = '.admissionregistration.k8s.io'

export interface FiredFault {
  readonly fault: Fault
  readonly atMs: number
}

export interface FaultPointOptions {
  readonly kinds: readonly SystematicFaultKind[]
  readonly durationMs: number
  /** A fault that has fired in the run. Only the faults that can follow it are listed. */
  readonly first?: FiredFault | undefined
  /** Whether an external operator uses this object name in every run. Default: true unless the name is generated. */
  readonly isStableName?: ((name: string) => boolean) | undefined
}

/** A request at which a fault can start. `duration` is the fault's duration in milliseconds. */
interface Occurrence {
  readonly observer: WriteObserver
  readonly write: Write
  readonly start: RequestTrigger
  readonly duration: number
}

/** Lists the faults of the systematic search, by kind and then in the order of the writes. */
export function listFaults(observer: WriteObserver, options: FaultPointOptions): Fault[] {
  const { kinds, durationMs: duration, first, isStableName = () => true } = options
  const generatedNames = new Set(observer.apiWrites.flatMap(getGeneratedName))
  const isNameOfEveryRun = (name: string): boolean => !generatedNames.has(name) && isStableName(name)
  const toPoint = (write: Write, requests: readonly Write[]): Occurrence => {
    const { controller, operator } = write
    const { name, ...unnamed } = toRequestFilter(write.request)
    // A simulated run is deterministic up to the fault, so even generated names can be used in its trigger.
    const isNamed = name !== undefined && (operator === undefined || isNameOfEveryRun(name))
    const request = { ...unnamed, ...(isNamed && { name }), ...(operator && { user: operator.user }) }
    const earlier = requests.slice(0, requests.indexOf(write) + 1).filter((other) => other.controller === controller)
    return { observer, write, duration, start: { controller, request, nth: countMatches(request, earlier) } }
  }
  const { writes, reads, late } = observer
  const inScript = {
    points: writes.map((write) => toPoint(write, writes)),
    readPoints: listFirstReads(observer).map((read) => toPoint(read, reads)),
  }
  const inLookAhead = {
    points: selectNewSites(late.writes, writes).map((write) => toPoint(write, [...writes, ...late.writes])),
    readPoints: selectNewSites(listFirstReads(late), reads).map((read) => toPoint(read, [...reads, ...late.reads])),
  }
  const listPoints = (kind: SystematicFaultKind, { points, readPoints }: typeof inScript): readonly Occurrence[] => {
    if (kind === 'crash') return points
    if (kind === 'disconnect') return [...points, ...readPoints].sort((a, b) => a.write.atMs - b.write.atMs)
    if (!CALL_FAULT_KINDS.includes(kind)) return points.filter(({ write }) => !isOutgoingRequest(write))
    const faultedReads = readPoints.filter(({ write }) => kind === 'fail-request' || write.target !== undefined)
    return [...points, ...faultedReads].sort((a, b) => a.write.atMs - b.write.atMs)
  }
  const listFaultsOfKind = (kind: SystematicFaultKind): FiredFault[] => {
    const points = [...listPoints(kind, inScript), ...(LOOK_AHEAD_KINDS.has(kind) ? listPoints(kind, inLookAhead) : [])]
    const atRequests = points.flatMap((point) =>
      FAULT_BUILDERS_BY_KIND[kind](point).map((fault) => ({ fault, atMs: point.write.atMs })),
    )
    return [...atRequests, ...listFaultsAtTimersAndScript(observer, kind)]
  }
  return kinds
    .flatMap(listFaultsOfKind)
    .filter((second) => first === undefined || isUsefulFaultPair(first, second))
    .map(({ fault }) => fault)
}

/** The calls that probably come from one place in the user's code, and the faults to try at the first of them. */
export interface FaultSite extends Omit<CallClass, 'site'> {
  readonly key: string
  readonly faults: readonly Fault[]
  /** Only a site of a spawned actor has this: for each fault, the round in which it is tried, counted from 0. */
  readonly ranks?: readonly number[]
  /** Whether the site belongs to a model's path with overlapping events. */
  readonly isOfOverlap?: boolean
}

/** Lists the sites of the calls, of the responses and of the timers, and then the writes of the script that get a downtime. */
export function listSites(observer: WriteObserver): FaultSite[] {
  const { writes, reads, responses } = observer
  const all = [...writes, ...reads, ...responses]
  const firstCalls = uniqueBy([...writes, ...listFirstReads(observer), ...responses], getSiteKey)
  // Of the calls that an actor makes in one burst, only the first gets the faults that start after the response.
  const firstCallsOfBursts = uniqueBy(firstCalls.filter(isFromActor), (write) => nameMomentAfterCall(observer, write))
  const calls = firstCalls.map((write): FaultSite => {
    const { controller } = write
    const request = toSiteFilter(write.request)
    const earlier = all.slice(0, all.indexOf(write) + 1).filter((other) => other.controller === controller)
    const start = { controller, request, nth: countMatches(request, earlier) }
    const list = responses.includes(write) ? listFaultsAtResponse : listFaultsAtCall
    const { isRead, isAuxiliary } = classifyRequest(write.request)
    const site = { key: getSiteKey(write), isRead, isAuxiliary }
    const point = { observer, write, start, duration: STALE_CACHE_MS }
    if (!isFromActor(write)) return { ...site, faults: list(point) }
    const faults = listFaultsAtActorCall(point, firstCallsOfBursts.includes(write))
    return { ...site, faults, ranks: faults.map((fault) => rankActorFault(observer, write, fault)) }
  })
  // A restart postpones a long wait the most, so a delay that varies is tried at its first long firing.
  const longestFirst = observer.timers.toSorted((a, b) => b.magnitude - a.magnitude)
  const timers = uniqueBy(longestFirst, ({ site }) => site).map(
    (timer): FaultSite => ({
      key: timer.site,
      isRead: false,
      isAuxiliary: false,
      faults: [createTimerCrash(timer)],
      ranks: [0],
    }),
  )
  const downtimes = listDowntimes(observer).map(({ fault }): FaultSite => {
    const { verb, resource, subresource, process = '' } = fault as Fault<'downtime'>
    const { system } = observer.cluster
    const stopped = isSpawnedActor(system, process) ? ` without ${nameInvocation(system, process)}` : ''
    const key = `script ${verb} ${resource}/${subresource}${stopped}`
    return { key, isRead: false, isAuxiliary: false, faults: [fault] }
  })
  return [...calls, ...timers, ...downtimes]
}

/** Lists the faults of a kind that start at a timer of a spawned actor, or at a write of the script. */
function listFaultsAtTimersAndScript(observer: WriteObserver, kind: SystematicFaultKind): readonly FiredFault[] {
  if (kind === 'crash') return observer.timers.map((timer) => ({ fault: createTimerCrash(timer), atMs: timer.atMs }))
  if (kind === 'hold-request') return listScriptHoldFaults(observer)
  if (kind === 'downtime') return listDowntimes(observer)
  return []
}

/** Maps the faults that are injected into an external operator to the systematic kinds that they implement. */
const SYSTEMATIC_KIND_BY_OPERATOR_FAULT: Readonly<Record<string, SystematicFaultKind>> = {
  'crash-client': 'crash',
  'hold-watch': 'stale-cache',
  'drop-watch': 'missed-event',
  'stale-client-restart': 'stale-restart',
}
export const getSystematicKind = ({ kind }: Fault): string => SYSTEMATIC_KIND_BY_OPERATOR_FAULT[kind] ?? kind

/** For each kind, the faults that can start at one request. A `downtime` starts at a write of the script instead. */
const FAULT_BUILDERS_BY_KIND: Readonly<Record<SystematicFaultKind, (point: Occurrence) => readonly Fault[]>> = {
  crash: listCrashes,
  'lose-response': listLostResponses,
  'delay-response': ({ write, start }) =>
    write.target === undefined
      ? []
      : [{ kind: 'delay-response', delay: CALL_DELAY_MS, ...toSingleRequestFaultFields(start) }],
  conflict: ({ write, start }) =>
    isApiWrite(write) && hasVersionPrecondition(write.request) && hasSucceeded(write)
      ? [{ kind: 'conflict', ...toSingleRequestFaultFields(start) }]
      : [],
  'stale-cache': (point) => listCacheFaults(point, 'stale-cache', 'hold-watch'),
  'missed-event': (point) => listCacheFaults(point, 'missed-event', 'drop-watch'),
  'stale-restart': listStaleRestarts,
  'fail-request': listRequestFailures,
  downtime: () => [],
  'hold-request': listHoldRequestFaults,
  'concurrent-write': listConcurrentWrites,
  'delay-request': ({ write, start }) =>
    isFromActor(write)
      ? [createWriteDelay({ ...start, request: { ...start.request, user: toUserFilter(write.request.user) } })]
      : [],
  disconnect: (point) => listDisconnections(point, isLastWriteBeforeWait(point)),
}

/** The kinds that need to know only the request. What happens around a request is not recorded in the look-ahead. */
const LOOK_AHEAD_KINDS: ReadonlySet<SystematicFaultKind> = new Set([
  'crash',
  'lose-response',
  'fail-request',
  'delay-request',
  'disconnect',
])

const getSiteKey = ({ controller, invocation = controller, request }: Write): string =>
  `${invocation} ${classifyRequest(request).site}`

/** Keeps the first call of each site that is not among the `earlier` calls. An actor may repeat a call for 24 hours. */
function selectNewSites(calls: readonly Write[], earlier: readonly Write[]): Write[] {
  const known = new Set(earlier.map(getSiteKey))
  return uniqueBy(calls, getSiteKey).filter((call) => !known.has(getSiteKey(call)))
}

const isFromActor = ({ invocation }: Write): boolean => invocation !== undefined

/**
 * An actor makes several calls within milliseconds, and then waits. Faults that start `RESPONSE_TIME_MS` after any of
 * those calls find the actor in the same state, and get the same name here.
 */
function nameMomentAfterCall(observer: WriteObserver, write: Write): string {
  const earlier = listRequestTimes(observer, write).filter((atMs) => atMs <= write.atMs + RESPONSE_TIME_MS)
  return `${write.process} ${earlier.length}`
}

function isLastWriteBeforeWait({ observer: { writes }, write }: Occurrence): boolean {
  const isSoon = ({ process, atMs }: Write): boolean =>
    process === write.process && atMs <= write.atMs + RESPONSE_TIME_MS
  return writes.findLast(isSoon) === write
}

/** @param includesLaterFaults False if another site has the faults that start once this call has been answered. */
function listFaultsAtActorCall(point: Occurrence, includesLaterFaults: boolean): Fault[] {
  const { write, start } = point
  const faults = [
    ...listFaultsAtCall(point),
    ...listFailuresUntilTimeout(write, toSenderFilter(write.request), start),
    ...listDisconnections(point, includesLaterFaults),
  ]
  if (!classifyRequest(write.request).isRead) faults.push(createWriteDelay(start))
  return faults.filter((fault) => includesLaterFaults || getTrigger(fault)?.delay === undefined)
}

/** A statechart chooses its own timeouts, so it meets silence: from this call on, and from the wait that follows it. */
function listDisconnections({ observer, write, start }: Occurrence, includesWait: boolean): Fault[] {
  if (!isFromActor(write)) return []
  const atCall = createDisconnection(write, start)
  if (!includesWait || !noticesDisconnection(observer, write, write.atMs + RESPONSE_TIME_MS)) return [atCall]
  return [atCall, createDisconnection(write, { ...start, delay: RESPONSE_TIME_MS })]
}

function classifyRequest(request: ServedRequest): CallClass {
  if (isExternalRequest(request))
    return request.callClass ?? { site: `${request.system} ${request.call}`, isRead: false, isAuxiliary: false }
  const { verb, resource, subresource = '' } = request
  return { site: `${verb} ${resource}/${subresource}`, isRead: verb === 'get' || verb === 'list', isAuxiliary: false }
}

/** Leaves out the object's name, which may differ once shrinking has changed a model's path. */
function toSiteFilter(request: ServedRequest): RequestFilter {
  const { name, ...filter } = toSenderFilter(request)
  return filter
}

/** Selects a request and its retries, but not the same request of another user. */
function toSenderFilter(request: ServedRequest): RequestFilter {
  const filter = toRequestFilter(request)
  return isExternalRequest(request) ? filter : { ...filter, user: toUserFilter(request.user) }
}

/** Lists the faults that the default search tries at the first call of a site. */
function listFaultsAtCall(point: Occurrence): Fault[] {
  const { write, start } = point
  const { process, target } = write
  const once = toSingleRequestFaultFields(start)
  const afterResponse = { ...start, delay: RESPONSE_TIME_MS }
  const lost: Fault = { kind: 'lose-response', ...once }
  const failed: Fault = { kind: 'fail-request', status: CALL_FAILURE_CODE, ...once }
  const crash: Fault = { kind: 'crash', ...(target ?? { process }), start }
  const pause: Fault = { kind: 'pause', ...(target ?? { process }), duration: PAUSE_MS, start: afterResponse }
  const outage = createOutage(start)
  // A controller chooses no timeouts, and keeps no connections of its own.
  if (target === undefined) return [lost, failed, crash, ...FAULT_BUILDERS_BY_KIND['stale-cache'](point), outage, pause]
  const { system } = start.request
  const faults: Fault[] = [
    lost,
    failed,
    crash,
    outage,
    { kind: 'reset', pods: target.pods, ...(system && { to: system }), start: afterResponse },
    pause,
    { ...lost, silent: true },
    { ...lost, stall: true },
    ...FAULT_BUILDERS_BY_KIND['delay-response'](point),
  ]
  const { isRead, isAuxiliary } = classifyRequest(write.request)
  if (isRead || isAuxiliary) return faults
  // The crash after the previous call does not replace this one: the first call of a poll usually finds no work.
  return [...faults, { ...crash, start: { ...start, before: true } }]
}

/** The answer to a read promises nothing, and a script relies on it to judge the run, so it is never lost. */
function listFaultsAtResponse({ write: { request, process, target }, start }: Occurrence): Fault[] {
  const crash: Fault = { kind: 'crash', ...(target ?? { process }), start }
  if (classifyRequest(request).isRead) return [crash]
  return [crash, { kind: 'lose-response', ...toSingleRequestFaultFields(start) }]
}

function createOutage(start: RequestTrigger): Fault {
  const { system, user } = start.request
  const outage = { kind: 'fail-request', duration: OUTAGE_MS, start } as const
  if (system !== undefined) return { ...outage, system, refuse: true }
  return { ...outage, user, status: CALL_FAILURE_CODE }
}

/** Returns the observed request at which a trigger starts its fault. */
export const findTriggeringWrite = (
  { writes, reads }: WriteObserver,
  trigger: RequestTrigger | undefined,
): Write | undefined =>
  [...writes, ...reads]
    .filter(({ controller, request }) => trigger?.controller === controller && matchesRequest(trigger.request, request))
    .at((trigger?.nth ?? 1) - 1)

/** A program can change its files between two writes, so a crash before a write differs from one after the last. */
function listCrashes({ write: { operator, process, target }, start }: Occurrence): readonly Fault[] {
  if (operator !== undefined) return [{ kind: 'crash-client', ...toSingleRequestFaultFields(start) }]
  if (target === undefined) return [{ kind: 'crash', process, start }]
  return [{ ...start, before: true }, start].map((each) => ({ kind: 'crash', ...target, start: each }))
}

/** Only a program chooses its own timeouts, so only its connections also go silent. */
function listLostResponses({ write, start }: Occurrence): readonly Fault[] {
  const fault = { kind: 'lose-response', ...toSingleRequestFaultFields(start) } as const
  return write.target === undefined ? [fault] : [fault, { ...fault, silent: true }]
}

function listRequestFailures({ write, start }: Occurrence): readonly Fault[] {
  const { request, target } = write
  const isLeaseRequest = !isExternalRequest(request) && request.resource === LEASES
  if (isLeaseRequest && !isFromActor(write)) return []
  // A controller retries forever, whereas a correct program may give up after a few attempts.
  if (target !== undefined)
    return [{ kind: 'fail-request', status: CALL_FAILURE_CODE, ...toSingleRequestFaultFields(start) }]
  const { count, withinMs } = FAILED_RETRIES
  return [
    { kind: 'fail-request', ...start.request, identical: true, times: 1 + count, duration: withinMs, start },
    ...listFailuresUntilTimeout(write, toSenderFilter(request), start),
  ]
}

/**
 * Lists each controller's first read of each object or list, and in a spawned actor that of each invoked actor. A list
 * that a watch continues counts as part of it.
 */
function listFirstReads({ reads }: Pick<WriteObserver, 'reads'>): readonly Write[] {
  const getKey = ({ controller, invocation, request }: Write & ObservedWrite<ApiRequest>): string => {
    const { resource, subresource, namespace, name, options } = request
    return [controller, invocation, resource, subresource, namespace, name, options?.labelSelector].join(' ')
  }
  return groupBy(reads, getKey).flatMap((same) => {
    const isPartOfWatch = (i: number): boolean => same.slice(i, i + 2).some(({ request }) => request.verb === 'watch')
    return same.find(({ request }, i) => request.verb === 'get' || !isPartOfWatch(i)) ?? []
  })
}

/** Lists faults that keep an operator, or each process of the controllers, down during one write of the script. */
function listDowntimes({ cluster, writes, scriptWrites }: WriteObserver): readonly FiredFault[] {
  const supervised = writes.filter(({ target }) => target === undefined)
  return groupBy(supervised, ({ process }) => process).flatMap(([{ process, operator }]) =>
    scriptWrites.flatMap((write) => {
      // An operator's webhook configurations are part of its installation.
      const isInstallation = operator !== undefined && write.request.resource.endsWith(ADMISSION_GROUP)
      if (!hasSucceeded(write) || write.needsWebhook || isInstallation) return []
      if (isSpawnedActor(cluster.system, process) && !write.runningActors?.includes(process)) return []
      const start = toScriptTrigger(write, scriptWrites)
      const stopped = operator === undefined ? { process } : { client: operator.user }
      return { fault: { kind: 'downtime', ...start.request, ...stopped, start }, atMs: write.atMs } as const
    }),
  )
}

/** Names the writes of the script that get no `downtime`, because they call the operator's webhooks. */
export const describeSkippedDowntimes = ({ scriptWrites }: WriteObserver): readonly string[] =>
  scriptWrites
    .filter(({ needsWebhook }) => needsWebhook)
    .map(
      ({ request }) =>
        `downtime during ${describeRequests(toRequestFilter(request))}, which calls the operator's webhook`,
    )

function toScriptTrigger(write: ObservedWrite<ApiRequest>, scriptWrites: readonly ObservedWrite[]): RequestTrigger {
  const request = { ...toRequestFilter(write.request), user: write.request.user.name }
  return { request, nth: countMatches(request, scriptWrites.slice(0, scriptWrites.indexOf(write) + 1)) }
}

const isOutgoingRequest = (write: Write): boolean => write.target !== undefined && isExternalRequest(write.request)

/** Returns the fields of a fault that affects only the request which starts it. */
const toSingleRequestFaultFields = (start: RequestTrigger) => ({ ...start.request, times: 1, start })

const countMatches = (filter: RequestFilter, writes: readonly ObservedWrite[]): number =>
  writes.filter(({ request }) => matchesRequest(filter, request)).length

const getGeneratedName = ({ response }: ObservedWrite): readonly string[] =>
  response?.object?.metadata?.generateName ? [response.object.metadata.name] : []

const getObjectName = ({ name, body }: ApiRequest): string | undefined =>
  name ?? (body as Partial<ApiObject> | undefined)?.metadata?.name

function toRequestFilter(request: ServedRequest): RequestFilter {
  if (isExternalRequest(request)) return { system: request.system, call: request.call }
  const { verb, resource, subresource = '', namespace } = request
  const name = getObjectName(request)
  return { verb, resource, subresource, ...(namespace && { namespace }), ...(name && { name }) }
}

/** Lists faults that delay or drop watch events, for the informers that receive a change soon after the write. */
function listCacheFaults(
  point: Occurrence,
  kind: 'stale-cache' | 'missed-event',
  operatorKind: 'hold-watch' | 'drop-watch',
): readonly Fault[] {
  const { write, start, duration } = point
  if (write.operator === undefined)
    return listActiveReflectors(point).map((address) => ({ kind, address, duration, start }))
  const { user, watchedResources } = write.operator
  const changed = new Set(listWritesDuringFault(point).map(({ request }) => request.resource))
  return watchedResources
    .filter((resource) => changed.has(resource))
    .sort()
    .map((resource) => ({ kind: operatorKind, user, resource, duration, start }))
}

/** Whether a fault that is injected at this point would be active at `atMs`. */
const isDuringFault = ({ write, duration }: Occurrence, atMs: number): boolean =>
  atMs >= write.atMs && atMs <= write.atMs + duration

/** Lists the API writes that happen while a fault injected at this point would be active. */
const listWritesDuringFault = (point: Occurrence): readonly ObservedWrite<ApiRequest>[] =>
  point.observer.apiWrites.filter(({ atMs }) => isDuringFault(point, atMs))

/** Lists the reflectors, which fill informers' caches, that serve the writer and receive a change during the fault. */
function listActiveReflectors({ observer, write, duration }: Occurrence): readonly Address[] {
  const { process, controller, atMs } = write
  const subscriber = `${controller}-controller/${getAddressHost(process)}`
  const isWholeProcess = controller === getRole(process) || controller === process
  return [...observer.informers]
    .filter(
      ([, informer]) =>
        informer.process === process &&
        (isWholeProcess || informer.subscribers.some(({ to }) => to === subscriber)) &&
        informer.changeTimesMs.some((at) => at > atMs && at <= atMs + duration),
    )
    .map(([address]) => address)
    .filter((address) => write.descendants?.includes(address) ?? true)
}

function listStaleRestarts({ observer, write, start, duration }: Occurrence): readonly Fault[] {
  const { process, apiserver, operator } = write
  const untilEndMs = Math.ceil(observer.lastWriteAtMs - write.atMs) + RESTART_AFTER_LAST_WRITE_MS
  const durations = untilEndMs > duration ? [duration, untilEndMs] : [untilEndMs]
  if (operator !== undefined) {
    const restart = { kind: 'stale-client-restart', user: operator.user, start } as const
    return [
      ...durations.map((each) => ({ ...restart, duration: each })),
      ...listOutdatedResources(observer, write).map((resource) => ({ ...restart, resource, duration: untilEndMs })),
    ]
  }
  if (apiserver === undefined) return []
  return durations.map((each) => ({ kind: 'stale-restart', process, apiserver, duration: each, start }))
}

/**
 * Lists the watched resources that the test script has written since the operator's previous write, and writes again
 * later. Each resource has its own watch cache, so one can lag while the others are current. The operator then applies
 * an outdated spec to current objects, and no conflict stops it.
 */
function listOutdatedResources({ writes, scriptWrites }: WriteObserver, write: Write): readonly string[] {
  const previous = writes.slice(0, writes.indexOf(write)).findLast(({ operator }) => operator !== undefined)
  const recent = scriptWrites.slice(previous?.scriptPosition ?? 0, write.scriptPosition)
  const later = scriptWrites.slice(write.scriptPosition)
  return (write.operator?.watchedResources ?? [])
    .filter((resource) => [recent, later].every((each) => each.some(({ request }) => request.resource === resource)))
    .sort()
}

/** Returns a fault that delays the write if it can race with the script, or with another write to the same object. */
function listHoldRequestFaults(point: Occurrence): readonly Fault[] {
  const { observer, write, start, duration } = point
  const { request } = write
  const isCompetingWrite = (other: ObservedWrite<ApiRequest>): boolean => {
    if (observer.scriptWrites.includes(other)) return true
    if (isExternalRequest(request) || request.verb === 'create' || other.controller === write.controller) return false
    const { resource, namespace, name } = other.request
    return resource === request.resource && namespace === request.namespace && name === request.name
  }
  // A command that missed its object would have written it, had the object still existed.
  const savesCommand = observer.scriptMisses.some(
    ({ request: { name }, atMs }) => 'name' in request && name === request.name && isDuringFault(point, atMs),
  )
  if (!savesCommand && !listWritesDuringFault(point).some(isCompetingWrite)) return []
  const sender = isExternalRequest(request) ? {} : { user: toUserFilter(request.user) }
  return [{ kind: 'hold-request', ...start.request, ...sender, duration, start }]
}

/** Lists faults that delay the script's own writes, so that a controller can win a race that it normally loses. */
const listScriptHoldFaults = ({ scriptWrites }: WriteObserver): readonly FiredFault[] =>
  scriptWrites.flatMap((write, i) => {
    const { request, atMs } = write
    const previous = scriptWrites[i - 1]
    if (previous === undefined || atMs - previous.atMs > SCRIPT_RACE_MS) return []
    // Creations are skipped: most scripts begin with several, and choose the names of those objects themselves.
    if (request.verb === 'create' || previous.request.verb === 'create') return []
    const start = toScriptTrigger(write, scriptWrites)
    return { fault: { kind: 'hold-request', ...start.request, duration: SCRIPT_RACE_MS, start }, atMs }
  })

/** Returns a fault that sends the script's next write early, at this point, if that write can already succeed. */
function listConcurrentWrites({ observer, write, start }: Occurrence): readonly Fault[] {
  const previous = observer.scriptWrites[write.scriptPosition - 1]
  const next = observer.scriptWrites[write.scriptPosition]
  if (previous === undefined || next === undefined || !hasSucceeded(next)) return []
  // If the kubectl command is already running, it will send this write itself.
  if ((observer.commandStartsMs.get(next.client) ?? Infinity) <= write.atMs) return []
  // A write of Helm cannot come before the hooks and other writes of its command.
  if (next.request.helmCommand !== undefined) return []
  const { verb, resource, subresource, namespace, apiVersion, patchType, body, options } = next.request
  const name = getObjectName(next.request)
  if (!name || hasVersionPrecondition(next.request)) return []
  const exists = findStoredVersion(observer.cluster, write.store, { resource, namespace, name }) !== undefined
  const createsObject = verb === 'create' && !subresource
  const canSucceed = createsObject ? !exists : exists
  if (!canSucceed) return []
  const action = { verb, resource, subresource, namespace, name, apiVersion, patchType, body, options }
  return [
    { kind: 'concurrent-write', ...toSingleRequestFaultFields(start), action: JSON.parse(JSON.stringify(action)) },
  ]
}

/** Returns the name of the cache that a fault makes stale, or an empty string for other faults. */
function getStaleCacheName(fault: Fault): string {
  if (fault.kind === 'hold-watch' || fault.kind === 'drop-watch') return `watch ${fault.resource}`
  if (fault.kind === 'stale-client-restart') return 'lists'
  if ('address' in fault) return fault.address
  return 'apiserver' in fault ? fault.apiserver : ''
}

/**
 * Whether two faults form a useful pair. This excludes two stale restarts, delaying an already delayed informer, and
 * the same pair in reverse order. A concurrent write ends the test script, so it is never paired.
 */
function isUsefulFaultPair(first: FiredFault, second: FiredFault): boolean {
  const kinds = [first, second].map(({ fault }) => getSystematicKind(fault))
  if (second.atMs < first.atMs || kinds.includes('concurrent-write')) return false
  if (kinds.every((kind) => kind === 'stale-restart')) return false
  // A delayed write is recorded when it is released, so its time does not identify it.
  const isSameWrite = JSON.stringify(getAnyTrigger(first.fault)) === JSON.stringify(getAnyTrigger(second.fault))
  const isLater = second.atMs > first.atMs && !isSameWrite
  const firstCache = getStaleCacheName(first.fault)
  const secondCache = getStaleCacheName(second.fault)
  // Two faults at one write would be listed in both orders. Comparing the names keeps one of them.
  if (firstCache !== secondCache) return isLater || firstCache < secondCache
  if (firstCache === '') return isLater
  // Both faults make the same cache stale, so the second adds something only once the first has ended.
  return second.atMs > first.atMs + toMilliseconds(first.fault.duration ?? 0)
}
