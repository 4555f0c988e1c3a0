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
import { getHooks } from '../controllers/index.ts'
import { HTTP_ROUTES } from '../gateways/gateway-api.ts'
import { isIngressRoute } from '../ingresses/ingress-route.ts'
import { getCreationTime } from '../ingresses/order.ts'
import { INGRESSES } from '../ingresses/routing.ts'
import { findTargetPod } from '../targets/readiness-gates.ts'
import { type HealthCheck, NO_CHECK, type ResolvedHealthCheck } from './settings.ts'

/** @param containers Those of the pod from whose probes the vendor may take the check. */
function resolveHealthCheck(
  caches: InformerCaches,
  backend: Backend,
  containers: readonly core.Container[],
): ResolvedHealthCheck {
  const { resolveIngressCheck, resolveHttpRouteCheck } = getHooks(backend.controller)
  const [resource, resolve] = isIngressRoute(backend)
    ? [INGRESSES, resolveIngressCheck]
    : [HTTP_ROUTES, resolveHttpRouteCheck]
  const port = backend.upstream.kind === 'external-name' ? undefined : backend.upstream.servicePort
  const service = findBackendService(caches, backend)
  if (resolve === undefined || port === undefined || service === undefined) return NO_CHECK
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
  if (check === undefined || !backend.controller.checksEachPod) return check
  const pod = findTargetPod(caches, target)
  return (pod && resolveHealthCheck(caches, backend, pod.spec.containers).check) ?? check
}
