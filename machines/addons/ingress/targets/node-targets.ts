/**
 * A cloud's load balancer whose targets are nodes instead of pods: an ALB with the target type `instance`, or GKE's
 * without network endpoint groups. It sends each request to the Service's node port, and kube-proxy chooses the pod.
 */
import type { InformerCaches } from '#protocol/cache'
import { type core, type Node, objectKey, type Service } from '#protocol/objects'
import { type Backend, listServiceSlices, type Upstream } from '../backends.ts'
import type { RouteController } from '../controllers/route-controller.ts'

const EXCLUSION_LABEL = 'node.kubernetes.io/exclude-from-external-load-balancers'

interface NodeTargetChoice {
  readonly service: Service
  readonly port: core.ServicePort
  /** The annotation and the value that would make pods the targets, as a message names them. */
  readonly podSetting: string
}

export function useNodeTargets(caches: InformerCaches, backend: Backend, choice: NodeTargetChoice): Backend {
  // The load balancer does not notice a rollout.
  const controller = { ...backend.controller, addAfterMs: 0, removeAfterMs: 0 }
  return { ...backend, controller, hasNodeTargets: true, upstream: resolveNodePorts(caches, controller, choice) }
}

const isEligibleNode = ({ metadata, status }: Node): boolean =>
  metadata.labels?.[EXCLUSION_LABEL] === undefined &&
  status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True'

function resolveNodePorts(caches: InformerCaches, { name }: RouteController, choice: NodeTargetChoice): Upstream {
  const { service, podSetting } = choice
  const port = choice.port.nodePort
  const fail = (reason: string) => ({ kind: 'error', status: 503, reason }) as const
  if (!port)
    return fail(
      `${name} whose targets are nodes needs a node port, which Service ${objectKey(service)} lacks; set its type to NodePort, or the annotation ${podSetting}`,
    )
  const nodesWithPod = listServiceSlices(caches, service)
    .flatMap(({ endpoints }) => endpoints ?? [])
    .flatMap(({ conditions, nodeName }) => (conditions?.ready === false ? [] : [nodeName]))
  // With the policy `Local`, a node without a ready pod fails the load balancer's health check.
  const answers = ({ metadata }: Node) =>
    service.spec.externalTrafficPolicy !== 'Local' || nodesWithPod.includes(metadata.name)
  const endpoints = (caches.nodes?.objects.values() ?? [])
    .filter((node) => isEligibleNode(node) && answers(node))
    .flatMap(({ status }) => status?.addresses?.find(({ type }) => type === 'InternalIP') ?? [])
    .map(({ address }) => ({ ip: address, port }))
  return endpoints.length > 0
    ? { kind: 'endpoints', endpoints, servicePort: choice.port }
    : fail(`no node serves the node port ${port}`)
}
