/** Finds the controllers of the routes that lead to a workload. Their delays decide how long its pods must pause. */
import { findBackendService } from '#machines/addons/ingress/backends'
import type { RouteController } from '#machines/addons/ingress/controllers/route-controller'
import { buildRoutingCaches, ROUTING_RESOURCES } from '#machines/addons/ingress/routing-caches'
import { listBackends } from '#machines/addons/ingress/targets/targets'
import { createLister } from '#runtime/cluster-state/queries/object-reader'
import { getTemplatePod, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import type { ClusterView } from './objects.ts'

/** Returns the controller that uses a removed pod for longest, or undefined if none has such a delay. */
export function findSlowestController({ reader }: ClusterView, { object }: Workload): RouteController | undefined {
  const caches = buildRoutingCaches(createLister(reader), [...ROUTING_RESOURCES, 'services'])
  const pod = getTemplatePod(object)
  const controllers = listBackends(caches).flatMap((backend) => {
    const service = findBackendService(caches, backend)
    const leadsToWorkload = service !== undefined && selectsPod(service, pod)
    return leadsToWorkload && backend.controller.removeAfterMs > 0 ? backend.controller : []
  })
  return controllers.sort((a, b) => b.removeAfterMs - a.removeAfterMs)[0]
}
