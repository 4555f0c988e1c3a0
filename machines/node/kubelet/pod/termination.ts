/** The steps of pod termination (`SyncTerminatingPod` and `SyncTerminatedPod` in kubelet.go). */

import {
  type ActionResult,
  type Address,
  type Effect,
  getMonotonicTime,
  type HostClock,
  send,
  stop,
} from '#actor-model/contract'
import type { ContainerStatus } from '#protocol/cri'
import { type PodStopped, type PodTerminated, probeWorkerActor } from '#protocol/kubelet'
import { buildTerminatedPodStatus } from '../status/pod-status.ts'
import { getInitAndRegularContainers, mergePodRuntimeState } from './runtime-state.ts'
import { callContainerRuntime, PROBE_KINDS } from './sync-pod.ts'
import {
  computeCurrentPodStatus,
  getWorkerPodKey,
  type PodWorkerContext,
  recordPodEvent,
  setPodStatus,
} from './worker.ts'

type Context = PodWorkerContext

/**
 * Reports the status at the start of termination. Containers may still be running, so the status manager withholds a
 * terminal phase.
 */
export function beginPodTermination(context: Context, at: number): ActionResult<Context> {
  const status = computeCurrentPodStatus(context, context.runtimeState, false, at)
  const change = { status, isStatusCached: true, syncSnapshot: context.runtimeState }
  return [change, context.removedFromApi ? [] : setPodStatus(context, status, { mayRun: true })]
}

/** Lists the pod's containers directly from the runtime instead of waiting for a relist. */
export const listPodContainers = (context: Context): Effect =>
  callContainerRuntime(context, { type: 'cri.request', call: 'ListContainers', podUid: context.pod.metadata.uid ?? '' })

export function handleStoppedContainers(
  context: Context,
  containers: readonly ContainerStatus[],
  clock: HostClock,
): ActionResult<Context> {
  const stopped = context.runtimeState.sandboxes.map((sandbox) => ({ ...sandbox, state: 'NOTREADY' as const }))
  const runtimeState = mergePodRuntimeState(context.runtimeState, { sandboxes: stopped, containers }, context.removed)
  const status = computeCurrentPodStatus(context, runtimeState, true, clock.at)
  const change: Partial<Context> = {
    runtimeState,
    syncSnapshot: runtimeState,
    status,
    syncedAt: getMonotonicTime(clock),
  }
  const stoppedEvent: PodStopped = {
    type: 'pod.stopped',
    key: getWorkerPodKey(context),
    uid: context.pod.metadata.uid ?? '',
  }
  return [
    change,
    [
      send(context.parts.kubelet, stoppedEvent),
      ...(context.removedFromApi ? [] : setPodStatus(context, status, { mayRun: false })),
    ],
  ]
}

/** Reports the final status even if it is unchanged, so that the Pod object can be deleted (`SyncTerminatedPod`). */
export function syncTerminatedPod(context: Context, clock: HostClock): ActionResult<Context> {
  const { at } = clock
  const status = buildTerminatedPodStatus(
    context.pod,
    computeCurrentPodStatus(context, context.runtimeState, true, at),
    at,
  )
  const terminated: PodTerminated = {
    type: 'pod.terminated',
    key: getWorkerPodKey(context),
    uid: context.pod.metadata.uid ?? '',
  }
  const statusEffects = context.removedFromApi
    ? []
    : setPodStatus(context, status, { mayRun: false, finished: true, force: true })
  return [{ status, syncedAt: getMonotonicTime(clock) }, [...statusEffects, send(context.parts.kubelet, terminated)]]
}

export const resendFinalPodStatus = (context: Context): Effect[] =>
  setPodStatus(context, context.status, { mayRun: false, finished: true, force: true })

/** Stops the pod's probe workers of the given kinds (`StopLivenessAndStartup` and `RemovePod` in the probe manager). */
export const stopProbeWorkers = (
  context: Context,
  self: Address,
  kinds: readonly (typeof PROBE_KINDS)[number][],
): Effect[] =>
  context.probesStarted
    ? getInitAndRegularContainers(context.pod).flatMap((container) =>
        kinds
          .filter((kind) => container[`${kind}Probe`] !== undefined)
          .map((kind) => stop(probeWorkerActor.beside(self, container.name, kind))),
      )
    : []

export const removePodFromRuntime = ({ parts, runtimeState }: Context): Effect[] =>
  runtimeState.containers.length + runtimeState.sandboxes.length === 0
    ? []
    : [
        send(parts.containerDeletor, {
          type: 'cleanup.request',
          containers: runtimeState.containers.map(({ id }) => id),
          sandboxes: runtimeState.sandboxes.map(({ id }) => id),
        }),
      ]

export const recordPodDeadlineExceeded = (context: Context): Effect =>
  recordPodEvent(context, 'Normal', 'DeadlineExceeded', 'Pod was active on the node longer than the specified deadline')
