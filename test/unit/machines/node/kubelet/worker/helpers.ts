/** Helpers that start a pod worker, advance it through CRI responses and inspect its effects. */

import type { Effect } from '#actor-model/contract'
import { podWorkerMachine } from '#machines/node/kubelet/pod-worker'
import type { core, Pod } from '#protocol/objects'
import {
  createContainerStatus,
  createPodRuntimeState,
  createPodWorkerInput,
  criResponse,
  makePendingPod,
  NGINX_IMAGE,
  POD_WORKER_ADDRESS,
  START_TIME_MS,
} from '#test/support/fixtures/kubelet'
import { type MachineHarness, startMachine } from '#test/support/machine-harness'

export type PodWorkerHarness = MachineHarness<ReturnType<typeof podWorkerMachine.getInitialSnapshot>['context']>
export const startPodWorker = (testPod: Pod = makePendingPod(), overrides: object = {}): PodWorkerHarness =>
  startMachine(podWorkerMachine, createPodWorkerInput(testPod, overrides), POD_WORKER_ADDRESS)

type EffectWithEvent = { readonly event: { readonly type: string; readonly [field: string]: unknown } }
export const getSentEvents = (effects: readonly Effect[], type: string) =>
  effects.flatMap((effect) => {
    const { event } = effect as unknown as EffectWithEvent
    return event?.type === type ? [event] : []
  })
export const getCriCalls = (actor: PodWorkerHarness) =>
  getSentEvents(actor.effects, 'cri.request').map((event) => event['call'])
export const getEventReasons = (actor: PodWorkerHarness) =>
  getSentEvents(actor.effects, 'event.record').map((event) => event['reason'])
export const getEventMessages = (actor: PodWorkerHarness) =>
  getSentEvents(actor.effects, 'event.record').map((event) => event['message'])
export const getReportedPodStatus = (actor: PodWorkerHarness) =>
  getSentEvents(actor.effects, 'status.set')[0] as unknown as { status: core.PodStatus; [x: string]: unknown }

export const advancePastSandbox = (actor: PodWorkerHarness) =>
  actor.on(criResponse({ podSandboxId: 's0', ips: ['10.0.0.1'] }))
export const advancePastImageStatus = (actor: PodWorkerHarness) =>
  advancePastSandbox(actor).on(criResponse({ image: NGINX_IMAGE }))
export const advancePastCreateContainer = (actor: PodWorkerHarness) =>
  advancePastImageStatus(actor).on(criResponse({ containerId: 'c0' }))
export const advancePastStartContainer = (actor: PodWorkerHarness) =>
  advancePastCreateContainer(actor).on(criResponse())
export const atSeconds = (n: number) => ({ at: START_TIME_MS + n * 1_000 })
export const podRelistedEvent = (changed: object, overrides: object = {}) => ({
  type: 'pod.relisted',
  changed,
  ...overrides,
})
export const EMPTY_RELIST = podRelistedEvent({ sandboxes: [], containers: [] })
export const startRunningPod = (testPod: Pod = makePendingPod()) =>
  advancePastStartContainer(startPodWorker(testPod)).on(
    podRelistedEvent(createPodRuntimeState(createContainerStatus())),
    atSeconds(1),
  )
export const withDeletionTimestamp = (testPod: Pod = makePendingPod(), graceSeconds = 30): Pod => ({
  ...testPod,
  metadata: {
    ...testPod.metadata,
    deletionTimestamp: '2026-01-01T00:00:00Z',
    deletionGracePeriodSeconds: graceSeconds,
  },
})
export const podUpdatedEvent = (testPod: Pod) => ({ type: 'pod.updated', pod: testPod })
