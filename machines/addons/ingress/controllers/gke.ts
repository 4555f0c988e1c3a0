/** Reads whether the targets of a GKE Ingress are pods or nodes. Those of a GKE Gateway are always pods. */
import type { InformerCaches } from '#protocol/cache'
import type { core } from '#protocol/objects'
import { type Backend, findBackendService } from '../backends.ts'
import { useNodeTargets } from '../targets/node-targets.ts'

const NEG_ANNOTATION = 'cloud.google.com/neg'

/** Returns the backend of an Ingress as GKE treats it, or unchanged if it has another controller. */
export function applyGkeSettings(
  caches: InformerCaches,
  backend: Backend,
  isBackendPort: (port: core.ServicePort) => boolean,
): Backend {
  if (backend.controller.id !== 'gke' || backend.upstream.kind === 'external-name') return backend
  const service = findBackendService(caches, backend)
  const port = service?.spec.ports?.find(isBackendPort)
  if (service === undefined || port === undefined) return backend
  // GKE writes `{"ingress": true}` only on a Service that lacks the annotation.
  const setting = service.metadata.annotations?.[NEG_ANNOTATION]
  if (setting === undefined || /"ingress"\s*:\s*true/.test(setting)) return backend
  return useNodeTargets(caches, backend, { service, port, podSetting: `${NEG_ANNOTATION} to {"ingress": true}` })
}
