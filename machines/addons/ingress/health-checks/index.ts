/**
 * The health checks of the clouds' load balancers. `planChecks` reads a backend's check from the manifests, an
 * actor of `target-health-check.ts` sends it to each target, and `selection.ts` decides who then gets requests.
 *
 * For example, GKE asks for `/` if a pod has no readiness probe. If all pods answer 404, every request gets 502.
 */
import type { InformerCaches } from '#protocol/cache'
import type { Endpoint } from '#protocol/network'
import type { ApiObject, core } from '#protocol/objects'
import { type Backend, findBackendService, listSelectedPods } from '../backends.ts'
import type { RouteController } from '../controllers/route-controller.ts'
import { HTTP_ROUTES } from '../gateways/gateway-api.ts'
import type { IngressRoute } from '../ingresses/ingress-route.ts'
import { getCreationTime } from '../ingresses/order.ts'
import { INGRESSES } from '../ingresses/routing.ts'
import { findTargetPod } from '../targets/readiness-gates.ts'
import { resolveAlbGatewayCheck, resolveAlbIngressCheck } from './aws.ts'
import { resolveApplicationGatewayCheck } from './azure.ts'
import { resolveGkeGatewayCheck, resolveGkeIngressCheck } from './google.ts'
import { type CheckedBackend, type HealthCheck, NO_CHECK, type ResolvedHealthCheck } from './settings.ts'

type Resolver = (checked: CheckedBackend) => ResolvedHealthCheck

const RESOLVERS: Partial<Record<RouteController['id'], { ingress: Resolver; httpRoute: Resolver }>> = {
  alb: { ingress: resolveAlbIngressCheck, httpRoute: resolveAlbGatewayCheck },
  gke: { ingress: resolveGkeIngressCheck, httpRoute: resolveGkeGatewayCheck },
  'application-gateway': { ingress: resolveApplicationGatewayCheck, httpRoute: resolveApplicationGatewayCheck },
}

const isIngressRoute = (backend: Backend): backend is IngressRoute => 'ingress' in backend

/** @param containers Those of the pod from whose probes the vendor may take the check. */
function resolveHealthCheck(
  caches: InformerCaches,
  backend: Backend,
  containers: readonly core.Container[],
): ResolvedHealthCheck {
  const resolvers = RESOLVERS[backend.controller.id]
  const port = backend.upstream.kind === 'external-name' ? undefined : backend.upstream.servicePort
  const service = findBackendService(caches, backend)
  if (resolvers === undefined || port === undefined || service === undefined) return NO_CHECK
  const [resource, resolve] = isIngressRoute(backend)
    ? [INGRESSES, resolvers.ingress]
    : [HTTP_ROUTES, resolvers.httpRoute]
  const route = caches[resource]?.objects.get(backend.routeId.replace(/^\w+\//, '')) as ApiObject
  return resolve({ caches, backend, route, service, port, containers })
}

export interface BackendChecks extends ResolvedHealthCheck {
  /** GKE reads the readiness probe of the oldest pod when it creates the check, and ignores later pods. */
  readonly firstContainers: readonly core.Container[] | undefined
}

export function planChecks(
  caches: InformerCaches,
  backend: Backend,
  previous: BackendChecks | undefined,
): BackendChecks {
  if (!backend.controller.isCloudLoadBalancer) return { ...NO_CHECK, firstContainers: undefined }
  const firstContainers =
    previous?.firstContainers ??
    listSelectedPods(caches, backend).sort((a, b) => getCreationTime(a) - getCreationTime(b))[0]?.spec.containers
  return { ...resolveHealthCheck(caches, backend, firstContainers ?? []), firstContainers }
}

export function getTargetCheck(
  caches: InformerCaches,
  backend: Backend,
  { check }: BackendChecks,
  { target }: Endpoint,
): HealthCheck | undefined {
  if (check === undefined || backend.controller.id !== 'application-gateway') return check
  // Application Gateway follows the probes of an arbitrary pod of the Service, so each pod is held to its own.
  const pod = findTargetPod(caches, target)
  return (pod && resolveHealthCheck(caches, backend, pod.spec.containers).check) ?? check
}
