/** Maps the change of a dependent to the owners to enqueue, as the event handlers of all workload controllers do. */
import { matchesLabelSelector } from '#api/selectors/selector'
import { semanticEqual } from '#base/collections/equality'
import type { CacheDelta, InformerCache } from '#protocol/cache'
import { type ApiObject, objectKey } from '#protocol/objects'
import { getObjectsInNamespace } from '../namespace-objects.ts'
import { getControllerOf, resolveControllerRef } from './owner-references.ts'

/** Returns the keys of the object's previous and current controller. */
export function getOwnerKeys<T extends ApiObject>(
  { previous, current }: CacheDelta,
  owners: InformerCache<T> | undefined,
): readonly string[] {
  const before = resolveControllerRef(previous, owners)
  const after = resolveControllerRef(current, owners)
  const controllers = before === after ? [after] : [before, after]
  return controllers.filter((owner) => owner !== undefined).map(objectKey)
}

/** Returns the keys of the owners that select an orphan, if the orphan is new, just released or relabelled. */
export function findAdopterKeys<T extends ApiObject>(
  { previous, current }: CacheDelta,
  owners: InformerCache<T> | undefined,
  getSelector: (owner: T) => Parameters<typeof matchesLabelSelector>[0],
): readonly string[] {
  if (current === undefined || getControllerOf(current) !== undefined) return []
  const { namespace, uid, labels = {}, deletionTimestamp } = current.metadata
  if (deletionTimestamp !== undefined) return []
  const wasOrphan = previous !== undefined && previous.metadata.uid === uid && getControllerOf(previous) === undefined
  if (wasOrphan && semanticEqual(previous.metadata.labels ?? {}, labels)) return []
  const candidates = getObjectsInNamespace(owners, namespace)?.values() ?? []
  return candidates.filter((owner) => matchesLabelSelector(getSelector(owner), labels)).map(objectKey)
}
