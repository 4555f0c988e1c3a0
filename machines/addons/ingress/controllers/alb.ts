/**
 * The two settings of the AWS Load Balancer Controller that decide whether a rollout loses requests: the type of an
 * ALB's targets, and the readiness gate.
 */
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject, core, Service } from '#protocol/objects'
import { type Backend, findBackendService } from '../backends.ts'
import { useNodeTargets } from '../targets/node-targets.ts'
import type { RouteController } from './route-controller.ts'

export const TARGET_TYPE_ANNOTATION = 'alb.ingress.kubernetes.io/target-type'

/** Returns the backend as an ALB treats it, or unchanged if it has another controller. */
export function applyAlbSettings<T extends Backend>(
  caches: InformerCaches,
  route: ApiObject,
  backend: T,
  isBackendPort: (port: core.ServicePort) => boolean,
): T {
  if (backend.controller.id !== 'alb') return backend
  const service = findBackendService(caches, backend)
  const port = service?.spec.ports?.find(isBackendPort)
  if (service === undefined || port === undefined || backend.upstream.kind === 'external-name') return backend
  // The usual default is `instance`. Without a node port, the route can work only where the platform's default is `ip`.
  const defaultType = backend.controller.defaultTargetType ?? (port.nodePort ? 'instance' : 'ip')
  const [targetType = defaultType] = [service, route].flatMap(
    ({ metadata }) => metadata.annotations?.[TARGET_TYPE_ANNOTATION] ?? [],
  )
  if (targetType !== 'instance')
    return { ...backend, controller: applyReadinessGate(caches, service, backend.controller) }
  return useNodeTargets(caches, backend, { service, port, podSetting: `${TARGET_TYPE_ANNOTATION} to ip` })
}

/** Whether `applyAlbSettings` takes the targets for pods only because instances could not serve the Service. */
export const isTargetTypeGuessed = (controller: RouteController, route: ApiObject, service: Service): boolean =>
  controller.id === 'alb' &&
  controller.defaultTargetType === undefined &&
  service.spec.type !== 'ExternalName' &&
  !service.spec.ports?.some(({ nodePort }) => nodePort) &&
  [service, route].every(({ metadata }) => metadata.annotations?.[TARGET_TYPE_ANNOTATION] === undefined)

function applyReadinessGate(caches: InformerCaches, service: Service, controller: RouteController): RouteController {
  const labels = caches.namespaces?.objects.get(service.metadata.namespace ?? '')?.metadata.labels
  const isEnabled = controller.readinessGateLabels?.some((label) => labels?.[label] === 'enabled')
  return isEnabled ? { ...controller, hasReadinessGate: true } : controller
}
