/** Helpers for finalizers that protect in-use objects from deletion (pkg/controller/volume/protectionutil). */
import { type ApiObject, isTerminating } from '#protocol/objects'

const hasFinalizer = ({ metadata }: ApiObject, finalizer: string): boolean =>
  metadata.finalizers?.includes(finalizer) === true

/** Whether the object is being deleted and still has the finalizer (`IsDeletionCandidate`). */
export const isDeletionCandidate = (object: ApiObject, finalizer: string): boolean =>
  isTerminating(object) && hasFinalizer(object, finalizer)
/**
 * Whether a live object lacks the finalizer (`NeedToAddFinalizer`). Admission adds it to new objects, but older ones
 * may lack it.
 */
export const needToAddFinalizer = (object: ApiObject, finalizer: string): boolean =>
  !isTerminating(object) && !hasFinalizer(object, finalizer)
export const needsFinalizerSync = (object: ApiObject | undefined, finalizer: string): boolean =>
  object !== undefined && (isDeletionCandidate(object, finalizer) || needToAddFinalizer(object, finalizer))

/** Returns a copy of the object with the finalizer removed if present, or added if absent. */
export function toggleFinalizer<T extends ApiObject>(object: T, finalizer: string): T {
  const { finalizers = [] } = object.metadata
  const next = finalizers.includes(finalizer)
    ? finalizers.filter((name) => name !== finalizer)
    : [...finalizers, finalizer]
  return { ...object, metadata: { ...object.metadata, finalizers: next } }
}
