/** A client that does not know a pod's `observedGeneration` cannot clear it (`preserveOldObservedGeneration`). */
import { findStatusCondition } from '#api/meta/conditions'
import type { Pod } from '#protocol/objects'
import type { RegistryStrategy } from './registry-strategy.ts'

export const withPreservedObservedGeneration = (base: RegistryStrategy): Partial<RegistryStrategy> => ({
  prepareForStatus(next, previous, at) {
    const pod = base.prepareForStatus(next, previous, at) as Pod
    const old = (previous as Pod).status
    const status = preserve(pod.status ?? {}, old)
    const conditions = status.conditions?.map((each) => preserve(each, findStatusCondition(old, each.type)))
    if (conditions?.some((each, i) => each !== status.conditions?.[i]))
      return { ...pod, status: { ...status, conditions } }
    return status.observedGeneration === pod.status?.observedGeneration ? pod : { ...pod, status }
  },
})

const preserve = <T extends { observedGeneration?: number }>(next: T, old: T | undefined): T =>
  next.observedGeneration || !old?.observedGeneration ? next : { ...next, observedGeneration: old.observedGeneration }
