/** How a container whose requests cost CPU time uses the scheduler of its node. */
import { parseMilliValue } from '#api/meta/quantity'
import { replyToPacket } from '#protocol/packet'
import { type Effect, getAddressHost, send, spawnProcess } from '#runtime/contract'
import { SortedMap } from '#runtime/sorted-map'
import { listThrottlingGaps, recordContainerSimulationGap } from '../assumptions.ts'
import type { ContainerContext, ContainerUpdate } from '../container-context.ts'
import type { CallResponse, QueuedResponse } from '../responses.ts'
import { noteBusyNeighbour, noteCpuQueue } from './neighbours.ts'
import { describeCpuWait } from './overload.ts'
import { getMaxCores } from './run-queues.ts'
import { type CpuSettings, cpuSchedulerActor } from './types.ts'

export const getRequestCpuMs = ({ program }: ContainerContext): number => program.behaviour.requestCpuMs ?? 0

const getScheduler = ({ runtime }: ContainerContext) => cpuSchedulerActor.at(getAddressHost(runtime))
const getNodeCores = ({ config }: ContainerContext): number => config.cpuCount || 1
const countQueued = ({ cpuQueue }: ContainerContext): number => cpuQueue?.responses.size ?? 0

const toCpuSettings = ({ podUid, config: { resources }, program, faults }: ContainerContext): CpuSettings => ({
  podUid,
  requestMillis: parseMilliValue(resources.requests?.['cpu'] ?? resources.podCpuRequest),
  limitMillis: parseMilliValue(resources.limits?.['cpu']),
  podLimitMillis: parseMilliValue(resources.podCpuLimit),
  isSingleThreaded: program.behaviour.program !== undefined,
  isPaused: faults.isPaused === true,
})

/** The part of a node from which on a container's steady usage matters to the others. */
const BUSY_FRACTION = 0.1

function noteIfBusy(context: ContainerContext): readonly Effect[] {
  const { program, faults, config, runtime } = context
  const cores = ((program.behaviour.cpuMillis ?? 0) + (faults.cpuMillis ?? 0)) / 1_000
  if (config.origin === undefined || cores < BUSY_FRACTION * getNodeCores(context)) return []
  return [noteBusyNeighbour(getAddressHost(runtime), config.origin)]
}

/** Creates the container's queue, or updates it after a resize or a fault. */
export function configureCpuQueue(context: ContainerContext): readonly Effect[] {
  if (context.startedAt === 0 || context.exit !== undefined) return []
  const notes = recordContainerSimulationGap(context.config, listThrottlingGaps(context, context.faults))
  if (getRequestCpuMs(context) === 0) return [...notes, ...noteIfBusy(context)]
  const scheduler = getScheduler(context)
  return [
    { ...spawnProcess(scheduler, 'cpu-scheduler', { cores: getNodeCores(context) }), unlessRunning: true },
    send(scheduler, { type: 'cpu.configure', containerId: context.id, settings: toCpuSettings(context) }),
    noteCpuQueue(getAddressHost(scheduler)),
    ...notes,
  ]
}

/** Drops the work of a container that has exited, and resets the connections that have waited for it. */
export function removeCpuQueue(context: ContainerContext): ContainerUpdate {
  if (getRequestCpuMs(context) === 0 || context.startedAt === 0) return [{}, []]
  const removal = send(getScheduler(context), { type: 'cpu.remove', containerId: context.id })
  const resets = context.cpuQueue?.responses.values().flatMap(resetConnection) ?? []
  return [{ cpuQueue: undefined }, [removal, ...resets]]
}

function resetConnection(queued: QueuedResponse): readonly Effect[] {
  if ('effects' in queued) return queued.effectsOnExit
  const reason = `${queued.delayReason}; it exited before it responded`
  return [replyToPacket(queued.due.packet, { kind: 'reset', hop: 'container', reason })]
}

/** A request that costs nothing, such as a probe, still waits for those before it. */
export const mustWaitForCpu = (context: ContainerContext, cpuMs: number): boolean =>
  cpuMs > 0 || countQueued(context) > 0

/** Holds a response until the scheduler has done its work. */
export function queueResponse(context: ContainerContext, cpuMs: number, response: QueuedResponse): ContainerUpdate {
  const { nextId: id = 0, responses = SortedMap.of<QueuedResponse>() } = context.cpuQueue ?? {}
  return [
    { cpuQueue: { nextId: id + 1, responses: responses.set(String(id), response) } },
    [send(getScheduler(context), { type: 'cpu.enqueue', containerId: context.id, id, cpuMs })],
  ]
}

/** Sends the response to a call when its turn has come and its work is done. */
export function respondAfterWork(context: ContainerContext, cpuMs: number, response: CallResponse): ContainerUpdate {
  return mustWaitForCpu(context, cpuMs) ? queueResponse(context, cpuMs, response) : [{}, response.effects]
}

/** Describes what a request that arrives now waits for. */
export function describeNextCpuWait(context: ContainerContext, server: string): string {
  const threads = Math.ceil(getMaxCores(toCpuSettings(context), getNodeCores(context)))
  return describeCpuWait(server, getRequestCpuMs(context), countQueued(context) + 1, threads)
}
