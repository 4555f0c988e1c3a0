/** The Endpoints controller maintains one Endpoints object per Service (pkg/controller/endpoint). */

import type { ControllerDefinition } from '#client/controller/definition'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { CacheDelta, InformerCaches } from '#protocol/cache'
import { LEADER_ANNOTATION } from '#protocol/leader-election'
import type { Pod } from '#protocol/objects'
import { getServicesToUpdateOnPodChange } from '../../endpoint-tracking/affected-services.ts'
import { serviceEndpointsMachine } from './service-endpoints.ts'

export const endpointsController: ControllerDefinition = {
  name: 'endpoints',
  component: 'endpoint-controller',
  serviceAccount: 'endpoint-controller',
  resource: 'services',
  object: 'service-endpoints',
  workers: 5,
  maxRetries: 15,
  caches: [{ resource: 'services' }, { resource: 'pods' }, { resource: 'endpoints' }],
  mapToKeys: (resource, delta, view) => {
    if (resource === 'services') return [delta.key]
    // Only the deletion of an Endpoints object triggers a sync, which recreates it if needed.
    if (resource === 'endpoints') return delta.current === undefined ? [delta.key] : []
    const { previous, current } = delta as CacheDelta<Pod>
    return getServicesToUpdateOnPodChange(
      getObjectsInNamespace(view.services, (current ?? previous)?.metadata.namespace),
      { previous, current },
    )
  },
  initialKeys: listLeftoverEndpoints,
}

/**
 * Lists the Endpoints to sync at startup, because their Services may have been deleted (`checkLeftoverEndpoints`).
 * Skips leader election records, which have no Service.
 */
function listLeftoverEndpoints({ endpoints }: InformerCaches): readonly string[] {
  const keys: string[] = []
  endpoints?.objects.forEach(({ metadata: { annotations = {} } }, key) => {
    if (annotations[LEADER_ANNOTATION] === undefined) keys.push(key)
  })
  return keys
}

export const endpointsRegistration: ControllerRegistration = defineQueueController(
  endpointsController,
  serviceEndpointsMachine,
)
