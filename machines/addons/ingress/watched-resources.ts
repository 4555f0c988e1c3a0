/** Decides what the proxy watches. A cluster pays no step for a resource that its routes do not need. */
import type { Address } from '#actor-model/contract'
import { CRD_RESOURCE } from '#api/crd/crd'
import type { InformerCaches } from '#protocol/cache'
import { INGRESS_CLASSES, INGRESSES } from './ingresses/routing.ts'
import { isLoadBalancer } from './load-balancer.ts'
import { listGatewayResources } from './status/gateway-status.ts'
import { delaysNewPods, listBackends } from './targets/targets.ts'
import { listCustomKindResources } from './unmodelled/custom-kinds.ts'

interface Watcher {
  readonly self: Address
  readonly caches: InformerCaches
}

const ESSENTIAL_RESOURCES = [INGRESSES, 'services', 'endpointslices.discovery.k8s.io']

/** The list grows with the caches. For example, a Middleware can be watched only once its CRD is established. */
export function listWantedResources(proxy: Watcher): string[] {
  const { caches } = proxy
  const needsNodes = isLoadBalancer(proxy) && listBackends(caches).some(({ hasNodeTargets }) => hasNodeTargets)
  const needsPods = isLoadBalancer(proxy) || listBackends(caches).some((backend) => delaysNewPods(proxy, backend))
  return [
    ...ESSENTIAL_RESOURCES,
    INGRESS_CLASSES,
    'namespaces',
    CRD_RESOURCE,
    ...listGatewayResources(caches),
    ...listCustomKindResources(caches),
    ...(needsNodes ? ['nodes'] : []),
    ...(needsPods ? ['pods'] : []),
  ]
}

/** A pod gets requests only after its readiness probe, but the load balancer may have one waiting for any route. */
export function hasSyncedCaches(proxy: Watcher): boolean {
  const awaited = isLoadBalancer(proxy) ? listWantedResources(proxy) : ESSENTIAL_RESOURCES
  return awaited.every((resource) => proxy.caches[resource] !== undefined)
}
