/**
 * Helpers for Deployment conditions (`SetDeploymentCondition` and related functions in
 * deployment/util/deployment_util.go).
 */
import { findStatusCondition } from '#api/meta/conditions'
import { formatRfc3339 } from '#base/time/time'
import type { apps } from '#protocol/objects'

export type DeploymentCondition = apps.DeploymentCondition
type Status = apps.DeploymentStatus

export const newDeploymentCondition = (
  type: string,
  status: 'True' | 'False' | 'Unknown',
  reason: string,
  message: string,
  at: number,
): DeploymentCondition => ({
  type,
  status,
  lastUpdateTime: formatRfc3339(at),
  lastTransitionTime: formatRfc3339(at),
  reason,
  message,
})

/**
 * Returns the status with the condition replaced and moved to the end, unless its status and reason are unchanged.
 * `lastTransitionTime` changes only when the condition's status does.
 */
export function setDeploymentCondition<S extends Status>(status: S, condition: DeploymentCondition): S {
  const existing = findStatusCondition(status, condition.type)
  if (existing?.status === condition.status && existing.reason === condition.reason) return status
  const updated =
    existing?.status === condition.status && existing.lastTransitionTime !== undefined
      ? { ...condition, lastTransitionTime: existing.lastTransitionTime }
      : condition
  return { ...status, conditions: [...filterOutCondition(status, condition.type), updated] } as S
}

export function removeDeploymentCondition<S extends Status>(status: S, type: string): S {
  if (findStatusCondition(status, type) === undefined) return status
  const { conditions: _, ...rest } = status
  const remaining = filterOutCondition(status, type)
  return (remaining.length === 0 ? rest : { ...rest, conditions: remaining }) as S
}

const filterOutCondition = (status: Status, type: string): DeploymentCondition[] =>
  (status.conditions ?? []).filter((condition) => condition.type !== type)
