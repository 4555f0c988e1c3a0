/** Matches tolerations against taints (`v1.Toleration.ToleratesTaint`). */
import type { core } from '#protocol/objects'

type Taint = Pick<core.Taint, 'key' | 'value' | 'effect'>

/** The taint of cordoned nodes. */
export const UNSCHEDULABLE_TAINT = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }

export const tolerationsTolerateTaint = (tolerations: readonly core.Toleration[] = [], taint: Taint): boolean =>
  tolerations.some((toleration) => toleratesTaint(toleration, taint))

/**
 * An empty effect matches any effect, an empty key (with Exists) matches any key, and the operator defaults to Equal.
 */
export function toleratesTaint({ effect, key, operator, value }: core.Toleration, taint: Taint): boolean {
  if (isSet(effect) && effect !== taint.effect) return false
  if (isSet(key) && key !== taint.key) return false
  if (operator === 'Exists') return true
  return (!isSet(operator) || operator === 'Equal') && (value ?? '') === (taint.value ?? '')
}

const isSet = (text: string | undefined): text is string => text !== undefined && text !== ''

/** Returns the first NoSchedule or NoExecute taint that is not tolerated (`v1helper.FindMatchingUntoleratedTaint`). */
export const findUntoleratedTaint = (
  tolerations: readonly core.Toleration[] | undefined,
  taints: readonly core.Taint[],
): core.Taint | undefined =>
  taints.find(
    (taint) =>
      (taint.effect === 'NoSchedule' || taint.effect === 'NoExecute') && !tolerationsTolerateTaint(tolerations, taint),
  )
