/**
 * PodDisruptionBudget helpers shared by the disruption controller and the Eviction API: pod selection and the
 * DisruptionAllowed condition (k8s.io/component-helpers/apps/poddisruptionbudget).
 */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { formatRfc3339 } from '#base/time/time'
import type { ApiObject, meta, Pod, PodDisruptionBudget, policy } from '#protocol/objects'
import { findStatusCondition } from '../meta/conditions.ts'
import { matchesLabelSelector } from '../selectors/selector.ts'

export const PDB_RESOURCE = 'poddisruptionbudgets.policy'
export type PdbStatus = policy.PodDisruptionBudgetStatus
type Condition = meta.Condition

const DISRUPTION_ALLOWED = 'DisruptionAllowed'

/** In policy/v1, an empty selector matches every pod in the namespace and a missing selector matches none. */
export const pdbSelectsPod = ({ spec }: PodDisruptionBudget, { metadata }: Pod): boolean =>
  matchesLabelSelector(spec?.selector, metadata.labels)

/** Returns the PDBs that select the pod, in name order. `budgets` must be the PDBs of the pod's namespace. */
export function findPdbsForPod(
  budgets: SortedMap<PodDisruptionBudget> | undefined,
  pod: Pod | undefined,
): readonly PodDisruptionBudget[] {
  if (budgets === undefined || budgets.size === 0 || pod === undefined) return []
  return budgets.values().filter((budget) => pdbSelectsPod(budget, pod))
}

/** Sets the DisruptionAllowed condition to match `disruptionsAllowed` (`UpdateDisruptionAllowedCondition`). */
export const updateDisruptionAllowedCondition = (status: PdbStatus, at: number): PdbStatus =>
  withCondition(status, status.disruptionsAllowed > 0 ? SUFFICIENT_PODS : INSUFFICIENT_PODS, at)
const SUFFICIENT_PODS = { status: 'True', reason: 'SufficientPods', message: '' }
const INSUFFICIENT_PODS = { status: 'False', reason: 'InsufficientPods', message: '' }

/** Records a failed sync and blocks all disruptions until the budget can be computed again. */
export const setSyncFailedCondition = (status: PdbStatus, message: string, at: number): PdbStatus =>
  withCondition({ ...status, disruptionsAllowed: 0 }, { status: 'False', reason: 'SyncFailed', message }, at)

/** Sets the condition, updating `lastTransitionTime` only if its status changes (`meta.SetStatusCondition`). */
function withCondition(
  status: PdbStatus,
  condition: Pick<Condition, 'status' | 'reason' | 'message'>,
  at: number,
): PdbStatus {
  const { conditions = [], observedGeneration } = status
  const previous = findStatusCondition(status, DISRUPTION_ALLOWED)
  const next = {
    type: DISRUPTION_ALLOWED,
    ...(observedGeneration === undefined ? {} : { observedGeneration }),
    lastTransitionTime: previous?.status === condition.status ? previous.lastTransitionTime : formatRfc3339(at),
    ...condition,
  }
  return {
    ...status,
    conditions:
      previous === undefined
        ? [...conditions, next]
        : conditions.map((existing) => (existing === previous ? next : existing)),
  }
}

/**
 * Whether the DisruptionAllowed condition matches `disruptionsAllowed` for the current generation
 * (`ConditionsAreUpToDate`).
 */
export function arePdbConditionsUpToDate({ metadata, status }: PodDisruptionBudget): boolean {
  const condition = findStatusCondition(status, DISRUPTION_ALLOWED)
  if (condition === undefined || status?.observedGeneration !== metadata.generation) return false
  const expected = (status?.disruptionsAllowed ?? 0) > 0 ? SUFFICIENT_PODS : INSUFFICIENT_PODS
  return condition.status === expected.status && condition.reason === expected.reason
}

/** Returns the PDB's status, or zero counts if it has none yet. */
export const getPdbStatus = ({ status }: PodDisruptionBudget): PdbStatus =>
  status ?? { currentHealthy: 0, desiredHealthy: 0, disruptionsAllowed: 0, expectedPods: 0 }

export const withPdbStatus = (budget: PodDisruptionBudget, status: PdbStatus): ApiObject =>
  ({ ...budget, status }) as ApiObject
