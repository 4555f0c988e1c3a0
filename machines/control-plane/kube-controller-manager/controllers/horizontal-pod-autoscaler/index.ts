/** The HorizontalPodAutoscaler controller scales workloads by their resource usage (pkg/controller/podautoscaler). */
import { type Features, getFeatures, isEnabled } from '#api/versions/features'
import type { ControllerDefinition } from '#client/controller/definition'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { CRD_RESOURCE, type DiscoveredResource } from '#client/discovery'
import type { CacheDelta } from '#protocol/cache'
import { HPA_SYNC_PERIOD_MS } from './actions.ts'
import { createHpaMachine } from './horizontal-pod-autoscaler.ts'
import { HPA_RESOURCE, SCALABLE_WORKLOAD_RESOURCES } from './selector-overlap.ts'

const NAME = 'horizontal-pod-autoscaler'

/** Syncs each HPA once per sync period. Before 1.37, the first sync happens one period after the HPA appears. */
export const horizontalPodAutoscalerController: ControllerDefinition = {
  name: NAME,
  component: NAME,
  serviceAccount: NAME,
  resource: HPA_RESOURCE,
  object: NAME,
  requeueReason: ({ isDeadline }) =>
    isDeadline
      ? 'the end of a stabilization window or scaling period'
      : `the HPA's periodic sync (every ${HPA_SYNC_PERIOD_MS / 1_000}s)`,
  workers: 5,
  caches: [
    { resource: HPA_RESOURCE },
    { resource: CRD_RESOURCE },
    ...(['pods', ...SCALABLE_WORKLOAD_RESOURCES] as const).map(
      (resource) => ({ resource, only: 'initial-list' }) as const,
    ),
  ],
  mapToKeys: (resource, delta, _, environment) => {
    const { key, current } = delta
    if (resource !== HPA_RESOURCE || current === undefined) return []
    return needsImmediateSync(delta, getFeatures({ environment })) ? [key] : [{ key, afterMs: HPA_SYNC_PERIOD_MS }]
  },
}

/** A change of the status must wait, or each sync would trigger the next one (`enqueueHPA` and `updateHPA`). */
function needsImmediateSync({ previous, current }: CacheDelta, features: Features): boolean {
  if (previous === undefined) return isEnabled(features, 'SyncNewAutoscalerAtOnce')
  return isEnabled(features, 'HPAGeneration') && previous.metadata.generation !== current?.metadata.generation
}

/**
 * Registers the HPA controller with custom resource kinds from the cluster options. Kinds defined by CRDs are
 * discovered automatically.
 */
export const createHpaRegistration = (customKinds: readonly DiscoveredResource[]): ControllerRegistration =>
  defineQueueController(horizontalPodAutoscalerController, createHpaMachine(customKinds))
export const hpaRegistration: ControllerRegistration = createHpaRegistration([])
