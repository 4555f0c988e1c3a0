/** Finds where the requests for the backend of an Ingress or an HTTPRoute go, or why they go nowhere. */
import { matchesLabelSelector } from '#api/selectors/selector'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCache, InformerCaches } from '#protocol/cache'
import { describeMissingEndpoints, type Endpoint, findMissingTargetPort, toEndpointTarget } from '#protocol/network'
import { type core, type EndpointSlice, objectKey, type Pod, type Service } from '#protocol/objects'
import type { RouteRuleFailure } from '#protocol/packet'
import type { RouteController } from './controllers/route-controller.ts'

export type Upstream =
  | { readonly kind: 'endpoints'; readonly endpoints: readonly Endpoint[]; readonly servicePort?: core.ServicePort }
  | { readonly kind: 'external-name'; readonly host: string; readonly port: number }
  | {
      readonly kind: 'error'
      readonly status: 500 | 503
      readonly reason: string
      readonly lacksEndpoints?: true
      readonly servicePort?: core.ServicePort
      readonly routeRule?: RouteRuleFailure
    }

export interface Backend {
  /** Names the Ingress or HTTPRoute and its backend. */
  readonly description: string
  /** The Ingress or HTTPRoute as `Kind/namespace/name`. */
  readonly routeId: string
  /** The backend as `Service/namespace/name`, unless it is another resource. */
  readonly service: string | undefined
  readonly upstream: Upstream
  /** How the controller of the route treats the requests for this backend. */
  readonly controller: RouteController
  /** Whether the endpoints are the Service's node ports, as with the `instance` targets of an ALB. */
  readonly hasNodeTargets?: true
}

export const findBackendService = (caches: InformerCaches, { service = '' }: Backend): Service | undefined =>
  caches.services?.objects.get(service.replace('Service/', ''))

function listEndpoints({ ports, endpoints }: EndpointSlice, portName: string, isReady: boolean): Endpoint[] {
  const port = ports?.find(({ name = '' }) => name === portName)?.port
  if (port === undefined) return []
  return (endpoints ?? [])
    .filter(({ conditions }) => (conditions?.ready !== false) === isReady)
    .flatMap(({ addresses, nodeName, targetRef }) =>
      addresses.map((ip) => ({ ip, port, ...(nodeName && { node: nodeName }), ...toEndpointTarget(targetRef) })),
    )
}

/** Every route is resolved again after each change, so a search of all slices for each one would take cubic time. */
const groupSlicesByService = memoizeByIdentity(({ objects }: InformerCache) =>
  Map.groupBy(
    objects.values() as readonly object[] as readonly EndpointSlice[],
    ({ metadata }) => `${metadata.namespace}/${metadata.labels?.['kubernetes.io/service-name'] ?? ''}`,
  ),
)

export function listServiceSlices(caches: InformerCaches, service: Service): readonly EndpointSlice[] {
  const cache = caches['endpointslices.discovery.k8s.io']
  return (cache && groupSlicesByService(cache).get(objectKey(service))) ?? []
}

export function resolveEndpoints(caches: InformerCaches, service: Service, port: core.ServicePort): Upstream {
  const slices = listServiceSlices(caches, service)
  const endpoints = slices.flatMap((slice) => listEndpoints(slice, port.name ?? '', true))
  if (endpoints.length > 0) return { kind: 'endpoints', endpoints, servicePort: port }
  const reason = describeMissingEndpoints(objectKey(service), findMissingTargetPort(service.spec, port, slices))
  return { kind: 'error', status: 503, reason, lacksEndpoints: true, servicePort: port }
}

export function listUnreadyEndpoints(caches: InformerCaches, backend: Backend): Endpoint[] {
  const service = findBackendService(caches, backend)
  const port = backend.upstream.kind === 'external-name' ? undefined : backend.upstream.servicePort
  if (service === undefined || port === undefined) return []
  return listServiceSlices(caches, service).flatMap((slice) => listEndpoints(slice, port.name ?? '', false))
}

export function listSelectedPods(caches: InformerCaches, backend: Backend): Pod[] {
  const service = findBackendService(caches, backend)
  const matchLabels = service?.spec.selector
  if (matchLabels === undefined) return []
  const isSelected = ({ metadata }: Pod): boolean =>
    metadata.namespace === service?.metadata.namespace && matchesLabelSelector({ matchLabels }, metadata.labels)
  return (caches.pods?.objects.values() ?? []).filter(isSelected)
}

export function describeMissingPort(service: Service, wanted: number | string | undefined): string {
  const ports = (service.spec.ports ?? []).map(({ name, port }) => (name ? `${port} (${name})` : port))
  return `Service ${objectKey(service)} has no port ${wanted}; it has ${ports.join(', ') || 'none'}`
}
