/**
 * The readiness gates of an ALB and of GKE. A pod with a gate is registered as soon as its containers are ready, but
 * becomes Ready only when it has passed the load balancer's health check. So a rollout waits for that check.
 *
 * As on a real cluster, only a pod that is created after its route was set up gets a gate. `#api/meta/readiness-gates`
 * says how. This file decides which pods those are, and what their condition says.
 */
import { formatObjectId } from '#api/assumptions/assumption'
import { findStatusCondition, isStatusConditionTrue } from '#api/meta/conditions'
import type { ReadinessGateRule } from '#api/meta/readiness-gates'
import type { InformerCaches } from '#protocol/cache'
import { isTerminating, type Pod } from '#protocol/objects'
import { type Backend, findBackendService } from '../backends.ts'

export const GKE_GATE = 'cloud.google.com/load-balancer-neg-ready'
const ALB_GATE_PREFIX = 'target-health.elbv2.k8s.aws/'

export const isLoadBalancerGate = (conditionType: string): boolean =>
  conditionType === GKE_GATE || conditionType.startsWith(ALB_GATE_PREFIX)

export function findGateRule(caches: InformerCaches, backend: Backend): ReadinessGateRule | undefined {
  const { controller, hasNodeTargets, upstream } = backend
  if (!controller.hasReadinessGate || hasNodeTargets || upstream.kind === 'external-name') return undefined
  const service = findBackendService(caches, backend)
  if (service?.spec.selector === undefined || upstream.servicePort === undefined) return undefined
  const { name, namespace = '' } = service.metadata
  // A real ALB's gate is named after its TargetGroupBinding.
  const conditionType = controller.sharedGateType ?? `${ALB_GATE_PREFIX}${name}`
  return { conditionType, namespace, selector: service.spec.selector }
}

export const findTargetPod = (caches: InformerCaches, target = ''): Pod | undefined =>
  caches.pods?.objects.get(target.replace('Pod/', ''))

export const getTargetId = ({ metadata }: Pod): string => formatObjectId('Pod', metadata)

/** Lists the gates of a pod that are not open, once nothing else keeps the pod from being ready. */
export function listClosedGates(pod: Pod): string[] {
  if (pod.spec.readinessGates === undefined || !hasReadyContainers(pod)) return []
  return pod.spec.readinessGates
    .map(({ conditionType }) => conditionType)
    .filter((type) => findStatusCondition(pod.status, type)?.status !== 'True')
}

export const hasReadyContainers = (pod: Pod): boolean =>
  isStatusConditionTrue(pod.status, 'ContainersReady') && !isTerminating(pod)
