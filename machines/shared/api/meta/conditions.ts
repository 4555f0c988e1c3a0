/** Helpers for `status.conditions` of any kind, which holds at most one condition per type. */
import type { Pod } from '#protocol/objects'
import { type Features, isEnabled } from '../versions/features.ts'

interface Condition {
  readonly type: string
  readonly status: string
}
interface Status<T extends Condition> {
  readonly conditions?: readonly T[] | null
}

export const findStatusCondition = <T extends Condition>(status: Status<T> | undefined, type: string): T | undefined =>
  status?.conditions?.find((condition) => condition.type === type)

/** Whether the condition is present and has status `True`. */
export const isStatusConditionTrue = (status: Status<Condition> | undefined, type: string): boolean =>
  findStatusCondition(status, type)?.status === 'True'

/** Returns the `observedGeneration` field for a pod's status or conditions, or no field if it is not tracked. */
export const observePodGeneration = (
  { metadata: { generation } }: Pod,
  features: Features,
): { observedGeneration?: number } =>
  generation !== undefined && isEnabled(features, 'PodObservedGenerationTracking')
    ? { observedGeneration: generation }
    : {}
