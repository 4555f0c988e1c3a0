/**
 * Finds the routes and Gateways whose status is out of date. Each gets the address of the proxy's Service
 * (`--publish-service`), or that of the load balancer if its controller is a cloud's.
 */

import { formatObjectId, recordSimulatorAssumption } from '#api/assumptions/assumption'
import { deepEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCaches } from '#protocol/cache'
import { APPLICATION_LOAD_BALANCER_IP } from '#protocol/router'
import { recognizeIngressController } from '../controllers/recognition.ts'
import { createCacheLister, GATEWAYS } from '../gateways/gateway-api.ts'
import { INGRESSES, type Ingress, listIngresses, listIngressRoutes } from '../ingresses/routing.ts'
import { INGRESS_CONTROLLER_NAME, INGRESS_NAMESPACE } from '../manifests.ts'
import { memoizeByRoute } from '../memoize-by-route.ts'
import { type GetAddresses, listGatewayStatusUpdates, type StatusUpdate } from './gateway-status.ts'

/** @param at The time of new transitions, in ms since the epoch. */
export function listStatusUpdates(caches: InformerCaches, at: number): readonly StatusUpdate[] {
  const service = caches.services?.objects.get(`${INGRESS_NAMESPACE}/${INGRESS_CONTROLLER_NAME}`)
  if (service === undefined) return []
  const published =
    service.spec.type === 'LoadBalancer'
      ? (service.status?.loadBalancer?.ingress ?? [])
      : [{ ip: service.spec.clusterIP ?? '', hostname: '' }]
  const podAddresses = published.map(({ ip, hostname = '' }) => (ip ? { ip } : { hostname }))
  const getAddresses: GetAddresses = ({ isCloudLoadBalancer }) =>
    isCloudLoadBalancer ? [{ ip: APPLICATION_LOAD_BALANCER_IP }] : podAddresses
  return [...listIngressStatusUpdates(caches, getAddresses), ...listGatewayStatusUpdates(caches, getAddresses, at)]
}

/** The controller asks this after every request. The time does not affect the answer. */
export const hasOutdatedStatus = memoizeByIdentity((caches: InformerCaches) => listStatusUpdates(caches, 0).length > 0)

const recallController = memoizeByRoute((caches, ingress: Ingress) =>
  recognizeIngressController(createCacheLister(caches), ingress),
)

function listIngressStatusUpdates(caches: InformerCaches, getAddresses: GetAddresses): StatusUpdate[] {
  const ownAddresses = [[], getAddresses({ isCloudLoadBalancer: false }), getAddresses({ isCloudLoadBalancer: true })]
  const blocked = listIngressRoutes(caches).filter(({ refusal }) => refusal?.consequence === 'blocks-ingress')
  return listIngresses(caches).flatMap((ingress): StatusUpdate[] => {
    const controller = recallController(caches, ingress)
    const wanted = blocked.some((route) => route.ingress === ingress) ? [] : getAddresses(controller)
    const current = ingress.status?.loadBalancer?.ingress ?? []
    if (deepEqual(current, wanted)) return []
    // The user's own controller may publish the address of another class, and the two must not overwrite each other.
    const mayWrite = controller.isBuiltIn || ownAddresses.some((own) => deepEqual(current, own))
    const object = { ...ingress, status: { loadBalancer: { ingress: wanted } } }
    return mayWrite ? [{ resource: INGRESSES, object, subresource: 'status' }] : []
  })
}

/** Records the assumption `gateway-status` for a Gateway whose status is written. It also covers the Gateway's routes. */
export function reportGatewayStatus({ resource, object }: StatusUpdate) {
  if (resource !== GATEWAYS) return []
  const gateway = formatObjectId('Gateway', object.metadata)
  return recordSimulatorAssumption({ feature: 'gateway-status', object: gateway, field: 'status' })
}
