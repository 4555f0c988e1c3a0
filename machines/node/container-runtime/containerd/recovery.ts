/** Recovery after a containerd restart: the on-disk records are checked against the live containers and sandboxes. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { type ActionResult, call, type Effect, type EventDeliveryMetadata, monitor, send } from '#actor-model/contract'
import { type ContainerdInput, parseRuntimeName } from '#protocol/container-runtimes'
import { type ContainerInspectResponse, DAEMON_SHUTDOWN_GRACE_MS } from '#protocol/workload'
import { RUNTIME_PROFILES } from '../profiles.ts'
import { handleContainerExit, handleContainerLost } from './containers.ts'
import { type ContainerdContext, getContainerAddress, getSandboxAddress, type PendingCriCaller } from './context.ts'
import { loadContainerdRecords, persistContainerRecord } from './records.ts'
import { handleSandboxExit, handleSandboxReady } from './sandboxes.ts'

export function createContainerdContext(
  { node, nodeIP, podCIDR, images, diskBytes, bootSeed = 0 }: ContainerdInput,
  { disk, self }: EventDeliveryMetadata,
): ContainerdContext {
  const records = loadContainerdRecords(disk)
  const runtime: ContainerdContext = {
    ...records,
    bootSeed,
    diskBytes,
    name: parseRuntimeName(self),
    node,
    nodeIP,
    podCIDR: podCIDR ?? (disk?.get('cni') as string | undefined),
    ipamBlocks: disk?.get('cni-blocks') as readonly string[] | undefined,
    behaviours: images,
    waiting: SortedMap.of<readonly PendingCriCaller[]>(),
    pulls: SortedMap.of<number>(),
    streams: [],
    pendingInspections: 0,
  }
  return { ...runtime, pendingInspections: getInspectionTargets(runtime).length }
}

interface InspectionTarget {
  readonly kind: 'container' | 'sandbox'
  readonly id: string
}
function getInspectionTargets({ containers, sandboxes }: ContainerdContext): readonly InspectionTarget[] {
  return [
    ...sandboxes.values().flatMap(({ id, state }) => (state === 'NOTREADY' ? [] : [{ kind: 'sandbox' as const, id }])),
    ...containers.values().flatMap(({ id, exit }) => (exit === undefined ? [{ kind: 'container' as const, id }] : [])),
  ]
}

export function inspectContainersAndSandboxes(runtime: ContainerdContext): readonly Effect[] {
  return getInspectionTargets(runtime).map(({ kind, id }) => {
    const channel = `inspect ${kind} ${id}`
    return kind === 'container'
      ? call(getContainerAddress(runtime, id), { type: 'container.inspect' }, channel)
      : call(getSandboxAddress(runtime, id), { type: 'sandbox.inspect' }, channel)
  })
}

/** Decrements the number of pending inspections. */
const completeInspection = (
  { pendingInspections }: ContainerdContext,
  [change, effects]: ActionResult<ContainerdContext>,
): ActionResult<ContainerdContext> => [{ ...change, pendingInspections: pendingInspections - 1 }, effects]

/**
 * Updates a container's record from its inspection. Only containers that respond are monitored, so that missing ones
 * are not mistaken for crashes.
 */
export function recoverContainer(
  runtime: ContainerdContext,
  { id, state, startedAt, exit }: ContainerInspectResponse,
): ActionResult<ContainerdContext> {
  if (exit !== undefined) return completeInspection(runtime, handleContainerExit(runtime, id, exit))
  const monitorEffect = monitor(getContainerAddress(runtime, id))
  const previous = runtime.containers.get(id)
  if (previous === undefined || state === 'CREATED' || previous.startedAt > 0)
    return completeInspection(runtime, [{}, monitorEffect])
  const record = { ...previous, startedAt }
  const containers = runtime.containers.set(id, record)
  return completeInspection(runtime, [{ containers }, [persistContainerRecord(record), monitorEffect]])
}

export function recoverSandbox(runtime: ContainerdContext, id: string): ActionResult<ContainerdContext> {
  const [change, effects] = handleSandboxReady(runtime, id)
  return completeInspection(runtime, [change, [effects, monitor(getSandboxAddress(runtime, id))].flat()])
}

/** Handles a container or sandbox that no longer exists because the host lost power. */
export function handleMissingRuntimeProcess(
  runtime: ContainerdContext,
  channel: string,
  at: number,
): ActionResult<ContainerdContext> {
  const [, kind, id = ''] = channel.split(' ')
  return completeInspection(
    runtime,
    kind === 'container' ? handleContainerLost(runtime, id, 255, at) : handleSandboxExit(runtime, id),
  )
}

/** Lists what a daemon without live restore must stop before it serves: whatever its predecessor left running. */
export const listLeftoverProcesses = (runtime: ContainerdContext): readonly InspectionTarget[] =>
  RUNTIME_PROFILES[runtime.name].liveRestore
    ? []
    : getInspectionTargets(runtime).filter(({ id }) => runtime.containers.get(id)?.startedAt !== 0)

export const stopLeftoverProcesses = (runtime: ContainerdContext): readonly Effect[] =>
  listLeftoverProcesses(runtime).map(({ kind, id }) =>
    kind === 'container'
      ? send(getContainerAddress(runtime, id), { type: 'container.stop', graceMs: DAEMON_SHUTDOWN_GRACE_MS })
      : send(getSandboxAddress(runtime, id), { type: 'sandbox.stop' }),
  )
