/** Requests that containerd serves from its records or forwards to a container. */

import {
  type ActionResult,
  call,
  type Effect,
  type EventDeliveryMetadata,
  type RequestDelivery,
  respond,
} from '#actor-model/contract'
import type {
  CriErrorResponse,
  CriResponse,
  ExecInput,
  ExecSync,
  ListContainers,
  RuntimeCondition,
} from '#protocol/cri'
import type { PodLookupRequest, PodLookupResponse } from '#protocol/network'
import type { ContainerExecRequest, ContainerTerminalInput, LogRequest, LogResponse } from '#protocol/workload'
import { findImage } from '../images.ts'
import { RUNTIME_PROFILES, resolveShortImageName } from '../profiles.ts'
import { formatContainerNotFoundError } from './containers.ts'
import {
  addPendingCriCaller,
  type ContainerdContext,
  failCriCall,
  getContainerAddress,
  getPendingCriCallers,
  respondToCriCall,
} from './context.ts'
import { toCriContainerStatus, toCriSandboxStatus } from './records.ts'

export const handleListPodSandbox = ({ sandboxes }: ContainerdContext, delivery: EventDeliveryMetadata): Effect =>
  respondToCriCall(delivery, { sandboxes: sandboxes.values().map(toCriSandboxStatus) })

/** Lists all containers on the node, or only those of the pod with `podUid`. */
export function handleListContainers(
  { containers, name }: ContainerdContext,
  { podUid }: ListContainers,
  delivery: EventDeliveryMetadata,
): Effect {
  const matching = containers.values().filter(({ pod }) => podUid === undefined || pod.uid === podUid)
  return respondToCriCall(delivery, { containers: matching.map((record) => toCriContainerStatus(record, name)) })
}

export function handleContainerStatusRequest(
  { containers, name }: ContainerdContext,
  id: string,
  delivery: EventDeliveryMetadata,
): Effect {
  const record = containers.get(id)
  return record === undefined
    ? failCriCall(delivery, 'NotFound', formatContainerNotFoundError(id))
    : respondToCriCall(delivery, { container: toCriContainerStatus(record, name) })
}

export const handleImageStatusRequest = (
  { images, behaviours, name: runtime }: ContainerdContext,
  name: string,
  delivery: EventDeliveryMetadata,
): Effect =>
  respondToCriCall(delivery, { image: findImage(images, behaviours, resolveShortImageName(runtime, behaviours, name)) })

export function handleListImages({ images, name }: ContainerdContext, delivery: EventDeliveryMetadata): Effect {
  const { formatImageName: format = String } = RUNTIME_PROFILES[name]
  const named = images
    .values()
    .map((image) => ({ ...image, imageRef: format(image.imageRef), repoTags: image.repoTags.map(format) }))
  return respondToCriCall(delivery, { images: named })
}

export function handleRuntimeStatusRequest(
  { podCIDR, name }: ContainerdContext,
  delivery: EventDeliveryMetadata,
): Effect {
  const runtime: RuntimeCondition = { type: 'RuntimeReady', status: true, reason: '', message: '' }
  const network: RuntimeCondition =
    podCIDR === undefined
      ? {
          type: 'NetworkReady',
          status: false,
          reason: 'NetworkPluginNotReady',
          message: RUNTIME_PROFILES[name].networkNotReadyMessage,
        }
      : { type: 'NetworkReady', status: true, reason: '', message: '' }
  return respondToCriCall(delivery, { conditions: [runtime, network] })
}

export const handleExecSync = (
  runtime: ContainerdContext,
  { containerId, command, timeoutSeconds, stdin, tty, isStdinOpen, probe }: ExecSync,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerdContext> => {
  const streamOptions = {
    ...(stdin === undefined ? {} : { stdin }),
    ...(tty === undefined ? {} : { tty }),
    ...(isStdinOpen && { isStdinOpen }),
    ...(probe && { probe }),
  }
  const request = { type: 'container.execute', command, timeoutMs: timeoutSeconds * 1_000, ...streamOptions } as const
  return forwardExecRequest(runtime, containerId, request, delivery)
}
export const handleExecInput = (
  runtime: ContainerdContext,
  { containerId, pid, text, interrupts = false }: ExecInput,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerdContext> =>
  forwardExecRequest(runtime, containerId, { type: 'container.input', pid, text, interrupts }, delivery)

/** Forwards an exec request to the container on a dedicated channel. */
function forwardExecRequest(
  runtime: ContainerdContext,
  id: string,
  request: ContainerExecRequest | ContainerTerminalInput,
  delivery: EventDeliveryMetadata,
): ActionResult<ContainerdContext> {
  const record = runtime.containers.get(id)
  if (record === undefined) return [{}, failCriCall(delivery, 'NotFound', formatContainerNotFoundError(id))]
  if (record.exit !== undefined || record.startedAt === 0) {
    const state = record.exit === undefined ? 'CONTAINER_CREATED' : 'CONTAINER_EXITED'
    const error = `failed to exec in container: container is in ${state} state`
    return [{}, failCriCall(delivery, 'Unknown', error, { isContainerDown: true })]
  }
  const channel = `exec ${delivery.from} ${delivery.call} ${id}`
  return [
    { waiting: addPendingCriCaller(runtime, channel, delivery) },
    call(getContainerAddress(runtime, id), request, channel),
  ]
}

/** Fetches a live container's log from its process, or serves an exited container's log from its record. */
export function handleContainerLogRequest(
  runtime: ContainerdContext,
  { containerId: id }: LogRequest,
  delivery: RequestDelivery<LogResponse>,
): ActionResult<ContainerdContext> {
  const record = runtime.containers.get(id)
  if (record !== undefined && record.exit === undefined) {
    const channel = `log ${delivery.from} ${delivery.call} ${id}`
    const request: LogRequest = { type: 'log.request', containerId: id }
    return [
      { waiting: addPendingCriCaller(runtime, channel, delivery) },
      call(getContainerAddress(runtime, id), request, channel),
    ]
  }
  const { log: lines = [], isLogIncomplete } = record?.exit ?? {}
  const failure = record === undefined ? { error: `unable to retrieve container logs for ${runtime.name}://${id}` } : {}
  return [
    {},
    respond(delivery.from, delivery.call, {
      type: 'log.response',
      lines,
      ...(isLogIncomplete && { isLogIncomplete }),
      ...failure,
    }),
  ]
}

/** Forwards a container's response to the original caller. */
export function forwardContainerResponse(
  runtime: ContainerdContext,
  event: CriResponse | CriErrorResponse | LogResponse,
  { channel }: EventDeliveryMetadata,
): ActionResult<ContainerdContext> {
  const effects = getPendingCriCallers(runtime, channel).map(({ from, call: callId }) => respond(from, callId, event))
  return [{ waiting: runtime.waiting.delete(channel) }, effects]
}

/** Handles a container that exited before responding: exec requests fail and log requests return no lines. */
export function handleLostContainerCall(runtime: ContainerdContext, channel: string): ActionResult<ContainerdContext> {
  const id = channel.slice(channel.lastIndexOf(' ') + 1)
  const message = `failed to exec in container: failed to load task: no running task found: task ${id} not found: not found`
  const effects = getPendingCriCallers(runtime, channel).map((caller) =>
    channel.startsWith('log ')
      ? respond(caller.from, caller.call, { type: 'log.response', lines: [] })
      : failCriCall(caller, 'NotFound', message),
  )
  return [{ waiting: runtime.waiting.delete(channel) }, effects]
}

/** Responds with the running containers of the sandbox that has the given IP. */
export function lookUpContainersByPodIP(
  runtime: ContainerdContext,
  { ip }: PodLookupRequest,
  { from, call: callId }: RequestDelivery<PodLookupResponse>,
): Effect {
  const sandbox = runtime.sandboxes.get(runtime.allocations.byAddress.get(ip) ?? '')
  const running = (sandbox?.containers ?? []).filter((id) => {
    const record = runtime.containers.get(id)
    return record !== undefined && record.startedAt > 0 && record.exit === undefined
  })
  return respond(from, callId, {
    type: 'pod.lookupResponse',
    containers: running.map((id) => getContainerAddress(runtime, id)),
  })
}
