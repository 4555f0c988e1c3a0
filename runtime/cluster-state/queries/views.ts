/** Status summaries of single objects, for use in scenario conditions. */
import { findStatusCondition } from '#api/meta/conditions'
import { compareStrings } from '#base/collections/compare'
import { parseTime } from '#base/time/time'
import type { ApiObject, Deployment, Node, Pod } from '#protocol/objects'

export interface Condition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
  readonly lastTransitionTime?: string
}

/** Returns the status condition of the given type, or undefined if the object or condition is missing. */
export function getObjectCondition(object: ApiObject | undefined, type: string): Condition | undefined {
  const status = (object as { status?: { conditions?: readonly Condition[] } } | undefined)?.status
  return findStatusCondition(status, type)
}
/** Whether the object exists and its status condition of the given type is True. */
export const hasTrueCondition = (object: ApiObject | undefined, type: string): boolean =>
  getObjectCondition(object, type)?.status === 'True'

const isObserved = ({ metadata, status }: Deployment): boolean =>
  (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0)

/** Whether the latest generation was observed, the Available condition is True and all desired replicas are available. */
export function isDeploymentAvailable(deployment: Deployment): boolean {
  const hasAllReplicas = (deployment.status?.availableReplicas ?? 0) >= (deployment.spec.replicas ?? 1)
  return isObserved(deployment) && hasTrueCondition(deployment, 'Available') && hasAllReplicas
}

/** Whether every replica is updated and available and no old replica remains, as in `kubectl rollout status`. */
export function isDeploymentRolledOut(deployment: Deployment): boolean {
  const { replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = deployment.status ?? {}
  const isUpdated = updatedReplicas >= (deployment.spec.replicas ?? 1) && replicas <= updatedReplicas
  return isObserved(deployment) && isUpdated && availableReplicas >= updatedReplicas
}

/** Whether a Pod or Node exists and its Ready condition is True. */
export const isReady = (object: Pod | Node | undefined): boolean => hasTrueCondition(object, 'Ready')

/** Sorts objects oldest first, breaking ties by name. */
export const compareByCreationTime = (a: ApiObject, b: ApiObject): number =>
  parseTime(a.metadata.creationTimestamp ?? '') - parseTime(b.metadata.creationTimestamp ?? '') ||
  compareStrings(a.metadata.name, b.metadata.name)
