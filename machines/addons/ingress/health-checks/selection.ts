/** Decides by their health which targets get a request, and what the client gets if there is none. */
import type { FailureCause } from '#protocol/packet'
import type { Backend } from '../backends.ts'
import type { Target, TargetHealth } from '../targets/route-target.ts'

export const isHealthy = ({ isUnchecked, failure }: TargetHealth): boolean => !isUnchecked && failure === undefined

export function selectTargets({ controller }: Backend, targets: readonly Target[]): readonly Target[] {
  const registered = targets.filter(({ state }) => state !== 'adding')
  const healthy = registered.filter(isHealthy)
  return healthy.length === 0 && controller.failsOpen ? registered : healthy
}

export const awaitsFirstCheck = (targets: readonly Target[]): boolean =>
  targets.some(({ state, isUnchecked }) => state === 'in-use' && isUnchecked)

/** Returns undefined unless a failed check keeps a target from being used. A pod that is being removed does not count. */
export function explainUnhealthyTargets(backend: Backend, targets: readonly Target[]): FailureCause | undefined {
  const failure = targets.find(({ state, failure }) => state === 'in-use' && failure)?.failure
  if (failure === undefined) return undefined
  const reason = `${backend.description}: no target is healthy. ${failure.reason}`
  return { ...failure, reason }
}
