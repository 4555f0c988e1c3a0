/**
 * Registers the garbage collector, which deletes objects whose owners no longer exist
 * (pkg/controller/garbagecollector).
 */
import { DEFAULT_KUBERNETES_VERSION, type KubernetesVersion } from '#api/versions/releases'
import type { ControllerDescriptor, InformerSubscription } from '#client/controller/definition'
import { type ControllerRegistration, defineStandaloneController } from '#client/controller/registration'
import { CRD_RESOURCE, type DiscoveredResource } from '#client/discovery'
import { garbageAttemptMachine } from './garbage-attempt.ts'
import { createGarbageCollectorMachine } from './garbage-collector.ts'
import { listGarbageCollectedKinds } from './kinds.ts'

/**
 * @param customResources Kinds configured in the cluster options. Kinds defined by CRDs are discovered automatically.
 */
export function createGarbageCollectorRegistration(
  release: KubernetesVersion,
  customResources: readonly DiscoveredResource[],
): ControllerRegistration {
  const kinds = [...listGarbageCollectedKinds(release), ...customResources]
  const member: ControllerDescriptor = {
    name: 'garbage-collector',
    serviceAccount: 'generic-garbage-collector',
    // Each deletion takes two requests (`startGarbageCollectorController`).
    rateFactors: { perSecond: 2, burst: 1 },
    caches: kinds.map(toCacheConfig),
  }
  return defineStandaloneController(
    member,
    createGarbageCollectorMachine(kinds, customResources),
    garbageAttemptMachine,
  )
}
/** Subscribes to all CRD changes, for discovery, and only to ownership changes of other resources. */
const toCacheConfig = ({ resource }: DiscoveredResource): InformerSubscription =>
  resource === CRD_RESOURCE ? { resource } : { resource, only: 'ownership' }

export const garbageCollectorRegistration: ControllerRegistration = createGarbageCollectorRegistration(
  DEFAULT_KUBERNETES_VERSION,
  [],
)
