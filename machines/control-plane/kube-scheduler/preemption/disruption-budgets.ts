/** PodDisruptionBudget checks for preemption, which avoids violating budgets where possible. */

import { isEmptyLabelSelector, matchesLabelSelector } from '#api/selectors/selector'
import { getOwnProperty } from '#base/collections/own-property'
import type { PodDisruptionBudget } from '#protocol/objects'
import type { PodInfo } from '../cache/pod-info.ts'

/**
 * Partitions pods by whether evicting them would violate a budget (`filterPodsWithPDBViolation`). Earlier pods consume
 * the allowed disruptions, and order is preserved.
 */
export function filterPodsWithPdbViolation(
  pods: readonly PodInfo[],
  budgets: readonly PodDisruptionBudget[],
): { readonly violating: readonly PodInfo[]; readonly others: readonly PodInfo[] } {
  const allowed = budgets.map(({ status }) => status?.disruptionsAllowed ?? 0)
  const violating: PodInfo[] = []
  const others: PodInfo[] = []
  for (const pod of pods) {
    let violates = false
    budgets.forEach((budget, i) => {
      if (!budgetCoversPod(budget, pod)) return
      allowed[i] = (allowed[i] as number) - 1
      if (allowed[i] < 0) violates = true
    })
    ;(violates ? violating : others).push(pod)
  }
  return { violating, others }
}

/** Empty selectors and unlabeled pods never match. Pods in `disruptedPods` are already deducted from the budget. */
function budgetCoversPod(
  { metadata, spec, status }: PodDisruptionBudget,
  { pod, namespace, labels }: PodInfo,
): boolean {
  const selector = spec?.selector
  if (metadata.namespace !== namespace || selector === undefined || isEmptyLabelSelector(selector)) return false
  if (Object.keys(labels).length === 0) return false
  return (
    matchesLabelSelector(selector, labels) && getOwnProperty(status?.disruptedPods, pod.metadata.name) === undefined
  )
}
