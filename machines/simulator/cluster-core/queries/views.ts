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

/** A Deployment and a summary of its status. `object` is undefined if it does not exist. */
export interface DeploymentView {
  readonly object: Deployment | undefined
  /**
   * Whether the latest generation was observed, the Available condition is True and all desired replicas are available.
   */
  readonly available: boolean
  /** Whether every replica is updated and available and no old replica remains, as in `kubectl rollout status`. */
  readonly rolledOut: boolean
  /** The image of the first container in the pod template. */
  readonly image: string | undefined
}

export function toDeploymentView(object: Deployment | undefined): DeploymentView {
  if (object === undefined) return { object, available: false, rolledOut: false, image: undefined }
  const { spec, status = {}, metadata } = object
  const observed = (status.observedGeneration ?? 0) >= (metadata.generation ?? 0)
  const { replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = status
  const desired = spec.replicas ?? 1
  return {
    object,
    available: observed && hasTrueCondition(object, 'Available') && availableReplicas >= desired,
    rolledOut:
      observed && updatedReplicas >= desired && replicas <= updatedReplicas && availableReplicas >= updatedReplicas,
    image: spec.template.spec?.containers[0]?.image,
  }
}

/** Whether a Pod or Node exists and its Ready condition is True. */
export const isReady = (object: Pod | Node | undefined): boolean => hasTrueCondition(object, 'Ready')

/** Sorts objects oldest first, breaking ties by name. */
export const compareByCreationTime = (a: ApiObject, b: ApiObject): number =>
  parseTime(a.metadata.creationTimestamp ?? '') - parseTime(b.metadata.creationTimestamp ?? '') ||
  compareStrings(a.metadata.name, b.metadata.name)
