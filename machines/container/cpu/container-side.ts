/** How a container with declared CPU usage uses the scheduler of its node. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { type Effect, getAddressHost, send, spawnProcess } from '#actor-model/contract'
import { parseMilliValue } from '#api/meta/quantity'
import { replyToPacket } from '#protocol/packet'
import { listThrottlingGaps, recordContainerSimulationGap } from '../assumptions.ts'
import type { ContainerContext, ContainerUpdate } from '../container-context.ts'
import type { CallResponse, QueuedResponse } from '../responses.ts'
import { describeContainer } from '../usage.ts'
import { addSlowdown, describeCpuWait } from './overload.ts'
import { getMaxCores } from './run-queues.ts'
import { type CpuSettings, type CpuSlowdownChanged, cpuSchedulerActor, REQUEST_CPU_TOPIC } from './types.ts'

export const getRequestCpuMs = ({ program }: ContainerContext): number => program.behaviour.requestCpuMs ?? 0

const getScheduler = ({ runtime }: ContainerContext) => cpuSchedulerActor.at(getAddressHost(runtime))
const getNodeCores = ({ config }: ContainerContext): number => config.cpuCount || 1
const countQueued = ({ cpuQueue }: ContainerContext): number => cpuQueue?.responses.size ?? 0

const getSteadyMillis = ({ program, faults }: ContainerContext): number =>
  (program.behaviour.cpuMillis ?? 0) + (faults.cpuMillis ?? 0)

/** A fault that has ended leaves its key, and the scheduler must learn of that end too. */
const usesScheduler = (context: ContainerContext): boolean =>
  getRequestCpuMs(context) > 0 || getSteadyMillis(context) > 0 || 'cpuMillis' in context.faultOrigins

function toCpuSettings(context: ContainerContext): CpuSettings {
  const { resources } = context.config
  return {
    name: describeContainer(context),
    podUid: context.podUid,
    steadyMillis: getSteadyMillis(context),
    requestMillis: parseMilliValue(resources.requests?.['cpu'] ?? resources.podCpuRequest),
    limitMillis: parseMilliValue(resources.limits?.['cpu']),
    podLimitMillis: parseMilliValue(resources.podCpuLimit),
    isSingleThreaded: context.program.behaviour.program !== undefined,
    isPaused: context.faults.isPaused === true,
  }
}

/** Creates the container's queue, or updates it after a resize or a fault. */
export function configureCpuQueue(context: ContainerContext): readonly Effect[] {
  if (context.startedAt === 0 || context.exit !== undefined || !usesScheduler(context)) return []
  const scheduler = getScheduler(context)
  const { id, config } = context
  const settings = toCpuSettings(context)
  const effects: Effect[] = [
    { ...spawnProcess(scheduler, 'cpu-scheduler', { cores: getNodeCores(context) }), unlessRunning: true },
    send(scheduler, { type: 'cpu.configure', containerId: id, settings, origin: config.origin }),
  ]
  if (getRequestCpuMs(context) === 0)
    return [...effects, ...recordContainerSimulationGap(config, listThrottlingGaps(settings))]
  return [...effects, { do: 'note', topic: REQUEST_CPU_TOPIC, key: getAddressHost(scheduler), value: {} }]
}

/** Drops the work of a container that has exited, and resets the connections that have waited for it. */
export function removeCpuQueue(context: ContainerContext): ContainerUpdate {
  if (!usesScheduler(context) || context.startedAt === 0) return [{}, []]
  const removal = send(getScheduler(context), { type: 'cpu.remove', containerId: context.id })
  const resets = context.cpuQueue?.responses.values().flatMap((queued) => resetConnection(context, queued)) ?? []
  return [{ cpuQueue: undefined }, [removal, ...resets]]
}

function resetConnection({ slowdown }: ContainerContext, queued: QueuedResponse): readonly Effect[] {
  if ('effects' in queued) return queued.effectsOnExit
  const reason = `${addSlowdown(queued.delayReason, slowdown)}; it exited before it responded`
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

/** Tells the waiting clients when a slowdown begins, because a client that times out reports what it has last heard. */
export function storeSlowdown(context: ContainerContext, { slowdown }: CpuSlowdownChanged): ContainerUpdate {
  if (context.slowdown !== undefined) return [{ slowdown }, []]
  const notices = context.cpuQueue?.responses.values().flatMap((queued) => {
    if (!('delayReason' in queued)) return []
    const reason = addSlowdown(queued.delayReason, slowdown)
    return replyToPacket(queued.due.packet, { kind: 'pending', accepted: true, hop: 'container', reason })
  })
  return [{ slowdown }, notices ?? []]
}
