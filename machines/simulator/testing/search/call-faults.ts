/** Injects the faults of a random search at the calls of programs and controllers, while each call is on its way. */

import type { EventObject } from 'xstate'
import type { Cluster } from '#cluster/cluster'
import type { RequestFilter } from '#faults/definition'
import { getClusterObservers, observeArrivals } from '#faults/observers'
import type { RandomFaultKind } from '#faults/random'
import { AIMED_POSITIONS, CALL_FAULT_KINDS, CallFaultChooser, listCallFaults } from '#faults/random-calls'
import { findOutgoingRequest, findSender } from '#faults/senders'
import { describeRequests, type ServedRequest } from '#faults/targets'
import { listUserCode } from '#faults/user-code'
import { type CallClass, classifyOutgoingCall } from '#protocol/call-classes'
import { isExternalRequest } from '#protocol/external-system'
import type { TraceRecord } from '#runtime/trace'
import type { TestRun } from '../engine/run.ts'
import type { DiagnosticInput } from '../engine/verdict.ts'
import type { RunScenarioOptions } from '../scenario/scenario.ts'
import { isBookkeeping, MUTATING_VERBS } from './systematic/writes.ts'

interface CallFaultProfile {
  readonly kinds: readonly string[]
  readonly seed: number
  readonly everyMs: number
  /** For how long after the first call the repeated calls get faults too. */
  readonly durationMs: number
  readonly listTimedKinds: (cluster: Cluster) => readonly RandomFaultKind[]
}

/** A controller's request counts as sent once this machine, which may queue it, has forwarded it. */
const RATE_LIMITER = 'api-client'
const PROGRAM_MACHINES: ReadonlySet<string> = new Set(['node-process', 'network-client', 'in-cluster-request'])

/** Returns the hooks for one run. They do nothing in a cluster without a program or a controller of the user's. */
export function createCallFaultHooks(profile: CallFaultProfile): Pick<RunScenarioOptions, 'before' | 'beforeScript'> {
  let arrivals: ReadonlyMap<string, number> | undefined
  return {
    before(run) {
      const hasCaller = listUserCode(run.cluster).some(({ type }) => type !== 'actor')
      if (hasCaller && CALL_FAULT_KINDS.some((kind) => profile.kinds.includes(kind))) arrivals = countArrivals(run)
    },
    beforeScript(run) {
      if (arrivals !== undefined) injectAtCalls(run, profile, arrivals)
    },
  }
}

/** Counts calls as triggers do, so that a fault meets the same call when shrinking injects it at the start of a run. */
function countArrivals(run: TestRun): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  const stop = observeArrivals(run.cluster.system, (client, request) => {
    const trigger = findTrigger(run.cluster, client, request)
    if (trigger === undefined) return
    const key = JSON.stringify(trigger)
    counts.set(key, (counts.get(key) ?? 0) + 1)
  })
  run.onFinish(stop)
  return counts
}

function createChoosers(cluster: Cluster, { kinds, seed, everyMs, listTimedKinds }: CallFaultProfile) {
  const timedKinds = listTimedKinds(cluster)
  return {
    program: new CallFaultChooser(listCallFaults(kinds, 'program'), seed, everyMs, timedKinds),
    controller: new CallFaultChooser(listCallFaults(kinds, 'controller'), seed, everyMs, timedKinds),
  }
}

function injectAtCalls(run: TestRun, profile: CallFaultProfile, arrivals: ReadonlyMap<string, number>): void {
  const { cluster, generatedFaults } = run
  const { observers } = cluster.system
  getClusterObservers(cluster.system).expectsGeneratedFaults = true
  const choosers = createChoosers(cluster, profile)
  const writeSites = new Set<string>()
  let hasPostponed = false
  let untilMs: number | undefined
  const stop = observers.trace.subscribe((record) => {
    const caller = findCaller(cluster, record.machine)
    if (generatedFaults.isStopped || caller === undefined) return
    for (const { request, event } of listCalls(cluster, record)) {
      const trigger = findTrigger(cluster, record.to, request)
      if (trigger === undefined) continue
      untilMs ??= record.at + profile.durationMs
      const call = classifyCall(request, event)
      const site = `${trigger.controller} ${call.site}`
      const onlyIfNew = generatedFaults.isSuspended || record.at > untilMs
      const fields = choosers[caller].choose({ ...call, site, atMs: record.at }, onlyIfNew)
      const isNewWrite = !call.isRead && !call.isAuxiliary && !writeSites.has(site)
      // Names in paths can make each call a site of its own, so the number of warnings is limited.
      if (isNewWrite && writeSites.size < AIMED_POSITIONS) {
        writeSites.add(site)
        run.diagnostics.require(site, describeSparedCall(trigger.controller, trigger.request), 'warning')
      }
      if (fields === undefined) continue
      run.diagnostics.require(site)
      // An operation must not interrupt a step.
      const unsubscribe = observers.afterStep.subscribe(() => {
        unsubscribe()
        // The run's first timed fault aims at the same work, and would hide how the program handles this one.
        // A controller has often finished all its work by then, so postponing would waste that fault.
        if (caller === 'program' && !hasPostponed) {
          generatedFaults.postponeUntil(cluster.now + profile.everyMs)
          hasPostponed = true
        }
        const matched = arrivals.get(JSON.stringify(trigger)) ?? 0
        const start = { ...trigger, nth: matched + 1 }
        generatedFaults.inject([{ ...fields, ...trigger.request, times: 1, start }], matched)
      })
    }
  })
  run.onFinish(stop)
}

function describeSparedCall(caller: string, filter: RequestFilter): DiagnosticInput {
  const call = describeRequests(filter)
  const message = `no run failed or delayed this call of ${caller}: ${call}. Use more seeds, or the systematic search.`
  return { kind: 'coverage', property: `calls of ${caller}: ${call}`, message }
}

/** Lists the calls that a step sends, each with the message that carries it. A watch is not a call. */
function listCalls(cluster: Cluster, { to: client, effects }: TraceRecord) {
  const calls: { request: ServedRequest; event: EventObject }[] = []
  for (const effect of effects) {
    if (effect.do !== 'send' && effect.do !== 'call') continue
    if (cluster.system.machineId(effect.to) === RATE_LIMITER) continue
    const { event } = effect
    const isDirect = event.type === 'api.request' || isExternalRequest(event)
    const request = isDirect ? (event as ServedRequest) : findOutgoingRequest(cluster, client, event)
    if (request !== undefined) calls.push({ request, event })
  }
  return calls
}

/** Returns the type of the user's code for which actors of this machine send calls, if any. */
function findCaller({ options }: Cluster, machine: string): 'program' | 'controller' | undefined {
  if (PROGRAM_MACHINES.has(machine)) return 'program'
  if (machine === RATE_LIMITER) return 'controller'
  const isController = options.controllers.some(({ machines }) => machines.some(({ id }) => id === machine))
  return isController ? 'controller' : undefined
}

/** Returns undefined unless the client belongs to a program or a controller under test. */
function findTrigger(cluster: Cluster, client: string, request: ServedRequest) {
  if (findCaller(cluster, cluster.system.machineId(client) ?? '') === undefined) return undefined
  const sender = findSender(cluster, client, request)
  if (sender === undefined || sender.isStandIn) return undefined
  const isOwnController = cluster.options.controllers.some(({ descriptor }) => descriptor.name === sender.controller)
  if (sender.target === undefined && !isOwnController) return undefined
  return { controller: sender.controller, request: toFilter(request) }
}

function toFilter(request: ServedRequest): RequestFilter {
  if (isExternalRequest(request)) return { system: request.system, call: request.call }
  const { verb, resource, subresource = '', user } = request
  return { verb, resource, subresource, user: user.name }
}

/** Guesses what a call does. A wrong guess only changes how soon the search tries it. */
function classifyCall(request: ServedRequest, event: EventObject): CallClass {
  if (isExternalRequest(event)) return { site: `${event.system} ${event.call}`, isRead: false, isAuxiliary: false }
  if (isExternalRequest(request)) return classifyOutgoingCall(request, event)
  const site = JSON.stringify(toFilter(request))
  return { site, isRead: !MUTATING_VERBS.has(request.verb), isAuxiliary: isBookkeeping(request) }
}
