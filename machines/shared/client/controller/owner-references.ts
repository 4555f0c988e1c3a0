/** Owner reference helpers (k8s.io/apimachinery/pkg/apis/meta/v1/controller_ref.go). */
import type { InformerCache } from '#protocol/cache'
import { type ApiObject, type OwnerReference, toNamespacedKey } from '#protocol/objects'

/** The owner that manages the object; at most one has `controller: true`. */
export const getControllerOf = ({ metadata }: ApiObject): OwnerReference | undefined =>
  metadata.ownerReferences?.find(({ controller }) => controller === true)

export const isControlledBy = (object: ApiObject, owner: ApiObject): boolean =>
  getControllerOf(object)?.uid === owner.metadata.uid

/**
 * Finds an object's controller among `owners` (`resolveControllerRef`). An owner that was recreated with the same name
 * has another UID, and does not match.
 */
export function resolveControllerRef<T extends ApiObject>(
  object: ApiObject | undefined,
  owners: InformerCache<T> | undefined,
): T | undefined {
  const reference = object && getControllerOf(object)
  if (reference === undefined) return undefined
  const owner = owners?.objects.get(toNamespacedKey(object?.metadata.namespace, reference.name))
  return owner?.metadata.uid === reference.uid && owner.kind === reference.kind ? owner : undefined
}

/** Builds a controller owner reference to the object (`metav1.NewControllerRef`). */
export const newControllerRef = ({ apiVersion, kind, metadata }: ApiObject): OwnerReference => ({
  apiVersion,
  kind,
  name: metadata.name,
  uid: metadata.uid ?? '',
  controller: true,
  blockOwnerDeletion: true,
})

/** Whether a change affects an object's existence, owner references or deletion progress. */
export function affectsOwnership(previous: ApiObject | undefined, current: ApiObject | undefined): boolean {
  if (previous === undefined || current === undefined) return true
  const [a, b] = [previous.metadata, current.metadata]
  return (
    a.uid !== b.uid ||
    a.deletionTimestamp !== b.deletionTimestamp ||
    (a.ownerReferences !== b.ownerReferences &&
      JSON.stringify(a.ownerReferences) !== JSON.stringify(b.ownerReferences)) ||
    (b.deletionTimestamp !== undefined && a.finalizers?.join() !== b.finalizers?.join())
  )
}
