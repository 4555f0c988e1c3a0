/**
 * The two settings of the AWS Load Balancer Controller that decide whether a rollout loses requests: the type of an
 * ALB's targets, and the readiness gate.
 */
import type { InformerCaches } from '#protocol/cache'
import { type ApiObject, type core, type Node, objectKey, type Service } from '#protocol/objects'
import { type Backend, listServiceSlices } from './backends.ts'
import type { RouteController } from './controllers.ts'

export const READINESS_GATE_LABEL = 'elbv2.k8s.aws/pod-readiness-gate-inject'
const TARGET_TYPE_ANNOTATION = 'alb.ingress.kubernetes.io/target-type'
const EXCLUSION_LABEL = 'node.kubernetes.io/exclude-from-external-load-balancers'

/** Returns the backend as an ALB treats it, or unchanged if it has another controller. */
export function applyAlbSettings<T extends Backend>(
  caches: InformerCaches,
  route: ApiObject,
  backend: T,
  isBackendPort: (port: core.ServicePort) => boolean,
): T {
  if (backend.controller.id !== 'alb') return backend
  const service = caches.services?.objects.get(backend.service?.replace('Service/', '') ?? '')
  const port = service?.spec.ports?.find(isBackendPort)
  if (service === undefined || port === undefined || backend.upstream.kind === 'external-name') return backend
  const { nodePort } = port
  // The default is `instance`. Without a node port, the route can work only where the platform's default is `ip`.
  const [targetType = nodePort ? 'instance' : 'ip'] = [service, route].flatMap(
    ({ metadata }) => metadata.annotations?.[TARGET_TYPE_ANNOTATION] ?? [],
  )
  if (targetType !== 'instance')
    return { ...backend, controller: applyReadinessGate(caches, service, backend.controller) }
  // kube-proxy chooses the pod, so the load balancer does not notice a rollout.
  const controller = { ...backend.controller, addAfterMs: 0, removeAfterMs: 0 }
  return { ...backend, controller, hasNodeTargets: true, upstream: resolveNodePorts(caches, service, nodePort) }
}

/** The gate keeps a pod unready until the ALB uses it, so no delay is left once the pod is ready. */
function applyReadinessGate(caches: InformerCaches, service: Service, controller: RouteController): RouteController {
  const labels = caches.namespaces?.objects.get(service.metadata.namespace ?? '')?.metadata.labels
  return labels?.[READINESS_GATE_LABEL] === 'enabled' ? { ...controller, addAfterMs: 0 } : controller
}

const isEligibleNode = ({ metadata, status }: Node): boolean =>
  metadata.labels?.[EXCLUSION_LABEL] === undefined &&
  status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True'

function resolveNodePorts(caches: InformerCaches, service: Service, port: number | undefined): Backend['upstream'] {
  const fail = (reason: string) => ({ kind: 'error', status: 503, reason }) as const
  if (!port)
    return fail(
      `an ALB with the target type instance needs a node port, which Service ${objectKey(service)} lacks; set its type to NodePort, or the annotation ${TARGET_TYPE_ANNOTATION} to ip`,
    )
  const nodesWithPod = listServiceSlices(caches, service)
    .flatMap(({ endpoints }) => endpoints ?? [])
    .flatMap(({ conditions, nodeName }) => (conditions?.ready === false ? [] : [nodeName]))
  // With the policy `Local`, a node without a ready pod fails the ALB's health check.
  const answers = ({ metadata }: Node) =>
    service.spec.externalTrafficPolicy !== 'Local' || nodesWithPod.includes(metadata.name)
  const endpoints = (caches.nodes?.objects.values() ?? [])
    .filter((node) => isEligibleNode(node) && answers(node))
    .flatMap(({ status }) => status?.addresses?.find(({ type }) => type === 'InternalIP') ?? [])
    .map(({ address }) => ({ ip: address, port }))
  return endpoints.length > 0 ? { kind: 'endpoints', endpoints } : fail(`no node serves the node port ${port}`)
}
