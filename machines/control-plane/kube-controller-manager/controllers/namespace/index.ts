/** The namespace controller deletes the content of terminating namespaces (pkg/controller/namespace). */

import { API_SERVICE_RESOURCE } from '#api/meta/api-service'
import { DEFAULT_KUBERNETES_VERSION, type KubernetesVersion } from '#api/versions/releases'
import type { ControllerDefinition } from '#client/controller/definition'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import type { DiscoveredResource } from '#client/discovery'
import { listNamespacedKinds } from './content.ts'
import { createNamespaceDeletionMachine } from './namespace-deletion.ts'

/** Deletion is delayed because already admitted requests may still create content (`namespaceDeletionGracePeriod`). */
const DELETION_GRACE_PERIOD_MS = 5_000

export const namespaceController: ControllerDefinition = {
  name: 'namespace',
  resource: 'namespaces',
  object: 'namespace-deletion',
  requeueReason: "the namespace controller's next pass",
  workers: 10,
  // Even an empty namespace takes requests for every kind (`startNamespaceController`).
  rateFactors: { perSecond: 20, burst: 100 },
  retries: { baseMs: 5, maxMs: 60_000 },
  caches: [{ resource: 'namespaces' }, { resource: API_SERVICE_RESOURCE }],
  mapToKeys: (resource, { key, previous, current }) => {
    // APIServices only stand in for discovery. As upstream, a blocked deletion waits for its next retry.
    if (resource === API_SERVICE_RESOURCE) return []
    if (current === undefined) return previous?.metadata.deletionTimestamp === undefined ? [] : [key]
    return current.metadata.deletionTimestamp === undefined ? [] : [{ key, afterMs: DELETION_GRACE_PERIOD_MS }]
  },
}
/**
 * @param customResources Kinds configured in the cluster options. Kinds defined by CRDs are discovered automatically.
 */
export const createNamespaceRegistration = (
  release: KubernetesVersion,
  customResources: readonly DiscoveredResource[],
): ControllerRegistration =>
  defineQueueController(
    namespaceController,
    createNamespaceDeletionMachine([
      ...listNamespacedKinds(release),
      ...customResources.filter(({ namespaced }) => namespaced),
    ]),
  )
export const namespaceRegistration: ControllerRegistration = createNamespaceRegistration(DEFAULT_KUBERNETES_VERSION, [])
