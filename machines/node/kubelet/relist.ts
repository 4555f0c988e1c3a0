/** Container changes since the last PLEG relist, and the pod workers waiting for the next one. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { type ActorAddress, getAddressHost } from '#actor-model/contract'
import type { ContainerEvent } from '#protocol/cri'
import { type PodRelisted, type PodRuntimeState, type PodWorkerProtocol, podWorkerActor } from '#protocol/kubelet'
import { EMPTY_POD_RUNTIME_STATE, mergePodRuntimeState } from './pod/runtime-state.ts'

export interface PendingPlegRelist {
  /** Changed sandboxes and containers, keyed by the pod's `namespace/name`. */
  readonly changed: SortedMap<PodRuntimeState>
  readonly waiting: readonly ActorAddress<PodWorkerProtocol>[]
}
export const EMPTY_PENDING_RELIST: PendingPlegRelist = { changed: SortedMap.of(), waiting: [] }

export function bufferContainerEvents(
  { changed, waiting }: PendingPlegRelist,
  events: readonly ContainerEvent[],
): PendingPlegRelist {
  let nextChanged = changed
  for (const event of events) {
    if (event.kind === 'CONTAINER_DELETED_EVENT') continue
    const key = `${event.pod.namespace}/${event.pod.name}`
    nextChanged = nextChanged.set(
      key,
      mergePodRuntimeState(nextChanged.get(key) ?? EMPTY_POD_RUNTIME_STATE, toRuntimePod(event)),
    )
  }
  return { changed: nextChanged, waiting }
}
const toRuntimePod = ({ container, sandbox }: ContainerEvent): PodRuntimeState => ({
  containers: container === undefined ? [] : [container],
  sandboxes: sandbox === undefined ? [] : [sandbox],
})

export const addPlegRelistWaiter = (
  { changed, waiting }: PendingPlegRelist,
  worker: ActorAddress<PodWorkerProtocol>,
): PendingPlegRelist => ({
  changed,
  waiting: waiting.includes(worker) ? waiting : [...waiting, worker],
})

/** Builds a relist's notifications: first for workers whose pods changed, then for the other waiting workers. */
export function buildRelistNotifications(
  { changed, waiting }: PendingPlegRelist,
  node: string,
): (readonly [ActorAddress<PodWorkerProtocol>, PodRelisted])[] {
  const withChanges = changed
    .entries()
    .map(([key, runtimePod]) => [podWorkerActor.at(node, key), { type: 'pod.relisted', changed: runtimePod }] as const)
  const withoutChanges = waiting
    .filter((worker) => !changed.has(getPodKeyFromWorkerAddress(worker)))
    .map((worker) => [worker, { type: 'pod.relisted', changed: EMPTY_POD_RUNTIME_STATE }] as const)
  return [...withChanges, ...withoutChanges]
}
/** `pod-worker/node-1/default/web` → `default/web` */
export const getPodKeyFromWorkerAddress = (worker: ActorAddress<PodWorkerProtocol>): string =>
  worker.slice(podWorkerActor.at(getAddressHost(worker), '').length)
