/** Makes the calls of a container's `dependsOn` over the data path, each with a `network-client` actor. */

import { type Address, type Effect, send } from '#actor-model/contract'
import { deepEqual } from '#base/collections/equality'
import type { ServiceUrl } from '#base/net/service-url'
import {
  addPacketHop,
  type DependencyCall,
  isMeasurementPacket,
  type Packet,
  type PacketPayload,
  replyToPacket,
} from '#protocol/packet'
import { recordContainerSimulationGap } from '../assumptions.ts'
import type { ContainerContext, ContainerUpdate } from '../container-context.ts'
import { getClientAddress, spawnNetworkClient } from '../network/container-requests.ts'
import { isLoopback, readResolverConfig } from '../network/resolver.ts'
import type { RequestFailure, RequestFinished, RequestStalled } from '../network/types.ts'
import { describeServer } from '../responses.ts'
import { addToSummary, findCallFailure, toDependencyCause } from './rules.ts'
import type { CallSequence, DependencyState, ResolvedDependency } from './types.ts'

/** The context of a container whose profile declares at least one dependency. */
export type CallingContext = ContainerContext & { readonly dependencies: DependencyState }

export const hasDependencies = (context: ContainerContext): context is CallingContext =>
  context.dependencies !== undefined

export interface CallStep {
  readonly context: CallingContext
  readonly effects: readonly Effect[]
  /** Set when the last call has succeeded, or any has failed. */
  readonly finished?: CallSequence
}

export const updateDependencies = (context: CallingContext, change: Partial<DependencyState>): CallingContext => ({
  ...context,
  dependencies: { ...context.dependencies, ...change },
})

function getWaitingPacket({ waiting }: CallSequence): Packet | undefined {
  const request = waiting?.incoming.request
  return request?.type === 'packet' ? request : undefined
}

function describeCurrentCall({ config, network }: ContainerContext, { remaining }: CallSequence): DependencyCall {
  const pod = network?.pod ?? ''
  const { destination } = remaining[0] as ResolvedDependency
  return { workload: config.origin?.object ?? `Pod/${pod}`, pod, destination }
}

/** The same URL means another server in another namespace, and `localhost` does so in another pod. */
function identifyUrl({ network }: ContainerContext, { host, port, path = '' }: ServiceUrl): string {
  const pod = network?.pod ?? ''
  const scope = host === 'localhost' || isLoopback(host) ? pod : pod.split('/')[0]
  return `${scope} ${host}:${port}${path}`
}

export const getCallChain = ({ payload }: Packet): readonly string[] | undefined =>
  'callChain' in payload ? payload.callChain : undefined

function createPayload({ host, path }: ServiceUrl, callChain: readonly string[], packet?: Packet): PacketPayload {
  const isMeasurement = packet !== undefined && isMeasurementPacket(packet)
  const call = { callChain, ...(isMeasurement && { isMeasurement }) }
  return path === undefined ? { kind: 'connect', ...call } : { kind: 'http', host, path, ...call }
}

/** Starts the first of the remaining calls, or finishes the sequence if none is left. */
export function makeNextCall(context: CallingContext, sequence: CallSequence, delayMs = 0): CallStep {
  const [dependency] = sequence.remaining
  if (dependency === undefined) return { context, effects: [], finished: sequence }
  const { target, destination, timeoutMs } = dependency
  const localCause = { hop: 'container', object: `Pod/${context.network?.pod}` } as const
  if ('problem' in target)
    return failSequence(context, sequence, { ...localCause, error: 'refused', reason: target.problem })

  const packet = getWaitingPacket(sequence)
  const earlierUrls = (packet && getCallChain(packet)) ?? []
  const url = identifyUrl(context, target)
  if (earlierUrls.includes(url)) {
    const reason = `dependsOn has a cycle, which calls ${destination}${target.path ?? ''} twice for one request`
    return failSequence(context, sequence, { ...localCause, error: 'refused', reason })
  }

  const callCount = context.dependencies.callCount + 1
  const client = getClientAddress(context, `call-${callCount}`)
  const call = spawnNetworkClient(context, client, {
    host: target.host,
    port: target.port,
    payload: createPayload(target, [...earlierUrls, url], packet),
    resolver: readResolverConfig(context.shell.files),
    timeoutMs,
    delayMs,
    isDependencyCall: true,
  })
  const notice = notifyClient(context, sequence, {
    ...localCause,
    error: 'timeout',
    reason: 'the call has no answer yet',
  })
  const sequences = context.dependencies.sequences.set(client, sequence)
  return { context: updateDependencies(context, { callCount, sequences }), effects: [...notice, call] }
}

/** Tells the client of a waiting request what to report if its time runs out first. */
function notifyClient(context: ContainerContext, sequence: CallSequence, failure: RequestFailure): Effect[] {
  const received = getWaitingPacket(sequence)
  if (received === undefined) return []
  const packet = addPacketHop(received, 'container', describeServer(context))
  const cause = toDependencyCause(describeCurrentCall(context, sequence), failure)
  return [replyToPacket(packet, { kind: 'pending', accepted: true, ...cause })]
}

function failSequence(context: CallingContext, sequence: CallSequence, failure: RequestFailure, ip = ''): CallStep {
  const cause = toDependencyCause(describeCurrentCall(context, sequence), failure)
  return {
    context: { ...context, ...updateFailedConnection(context, sequence, failure, ip) },
    effects: [],
    finished: { ...sequence, summary: { ...sequence.summary, cause } },
  }
}

/** Remembers the failure of a call on which the container's own health depends: that of a probe or of the start. */
function updateFailedConnection(
  context: ContainerContext,
  sequence: CallSequence,
  failure: RequestFailure | undefined,
  ip: string,
): Pick<ContainerContext, 'failedConnection'> {
  const { waiting } = sequence
  if (waiting !== undefined && !waiting.webRequest?.isProbe) return {}
  const { destination } = describeCurrentCall(context, sequence)
  if (failure === undefined)
    return context.failedConnection?.destination === destination ? { failedConnection: undefined } : {}
  const exits = waiting === undefined && !sequence.repeats
  const failedConnection = { destination, ip, failure, ...(exits && { exitCode: FAILED_START_CODE }) }
  return deepEqual(failedConnection, context.failedConnection) ? {} : { failedConnection }
}

export const FAILED_START_CODE = 1
/** The assumed pause in a script's loop that waits for a dependency. */
const WAIT_LOOP_PERIOD_MS = 2_000

/** Passes on what a call is waiting for. The client or the kubelet usually gives up before the call does. */
export function reportStalledCall(
  context: ContainerContext,
  { failure, ip }: RequestStalled,
  client: Address,
): ContainerUpdate {
  const sequence = context.dependencies?.sequences.get(client)
  if (sequence === undefined) return [{}, []]
  return [updateFailedConnection(context, sequence, failure, ip), notifyClient(context, sequence, failure)]
}

/** Goes on with a sequence after the result of its current call. */
export function finishCall(context: CallingContext, event: RequestFinished, client: Address): CallStep {
  const { sequences } = context.dependencies
  const { heldResult: _, ...current } = sequences.get(client) as CallSequence
  if (context.faults.isPaused) {
    const held = sequences.set(client, { ...current, heldResult: event })
    return { context: updateDependencies(context, { sequences: held }), effects: [] }
  }

  const { result } = event
  const released = updateDependencies(context, { sequences: sequences.delete(client) })
  const sequence = { ...current, summary: addToSummary(current.summary, event) }
  const effects: Effect[] = [send(client, { type: 'client.close' })]
  const failure = findCallFailure(result)
  if (failure !== undefined) {
    const failed = failSequence(released, sequence, failure, result.ip)
    const step = sequence.repeats ? makeNextCall(failed.context, sequence, WAIT_LOOP_PERIOD_MS) : failed
    return { ...step, effects: [...effects, ...step.effects] }
  }

  if (result.hops.at(-1)?.hop === 'external') {
    const detail = describeCurrentCall(context, sequence).destination
    effects.push(...recordContainerSimulationGap(context.config, [{ feature: 'external-host', detail }]))
  }
  const recorded = { ...released, ...updateFailedConnection(context, sequence, undefined, result.ip) }
  const next = makeNextCall(recorded, { ...sequence, remaining: current.remaining.slice(1) })
  return { ...next, effects: [...effects, ...next.effects] }
}
