/** Decides by their health which targets get a request, and what the client gets if there is none. */
import type { FailureCause } from '#protocol/packet'
import type { Backend } from '../backends.ts'
import type { IngressRoute } from '../ingresses/ingress-route.ts'
import { getClassName } from '../ingresses/ingress-route.ts'
import type { Target, TargetHealth } from '../targets/route-target.ts'

export const isHealthy = ({ isUnchecked, failure }: TargetHealth): boolean => !isUnchecked && failure === undefined

/** An ALB that has no healthy target uses all that are registered. */
export function selectTargets({ controller }: Backend, targets: readonly Target[]): readonly Target[] {
  const registered = targets.filter(({ state }) => state !== 'adding')
  const healthy = registered.filter(isHealthy)
  return healthy.length === 0 && controller.id === 'alb' ? registered : healthy
}

export const awaitsFirstCheck = (targets: readonly Target[]): boolean =>
  targets.some(({ state, isUnchecked }) => state === 'in-use' && isUnchecked)

/** Of Google's load balancers, only the classic one of an external Ingress answers 502 if it has no target to use. */
export function getNoTargetStatus(backend: Backend): 502 | 503 {
  const { controller, ingress } = backend as Backend & Partial<IngressRoute>
  const isClassic = controller.id === 'gke' && ingress !== undefined && getClassName(ingress) !== 'gce-internal'
  return isClassic || controller.id === 'application-gateway' ? 502 : 503
}

/** Returns undefined unless a failed check keeps a target from being used. A pod that is being removed does not count. */
export function explainUnhealthyTargets(backend: Backend, targets: readonly Target[]): FailureCause | undefined {
  const failure = targets.find(({ state, failure }) => state === 'in-use' && failure)?.failure
  if (failure === undefined) return undefined
  const reason = `${backend.description}: no target is healthy. ${failure.reason}`
  return { ...failure, reason }
}
