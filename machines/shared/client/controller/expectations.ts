/**
 * Tracks writes that a controller has not yet observed in its informer cache (`ControllerExpectations` in
 * k8s.io/kubernetes/pkg/controller). Until it has, it creates and deletes nothing, because the stale cache would cause
 * duplicate work.
 *
 * Creations are observed once the cache reaches the resourceVersion of the newest one. A deletion is observed once the
 * object is missing, has another UID or has a deletionTimestamp.
 */
import type { InformerCache } from '#protocol/cache'
import { type ApiObject, objectKey } from '#protocol/objects'

export interface ControllerExpectations {
  /** The resourceVersion of the newest creation, or '' once all are observed. */
  readonly resourceVersion: string
  readonly deletions: readonly ExpectedDeletion[]
  readonly since: number
}
export interface ExpectedDeletion {
  readonly key: string
  readonly uid: string
}
/** Expectations expire this long after the last one was set (`ExpectationsTimeout`). */
const EXPECTATIONS_TIMEOUT_MS = 300_000

export const NO_EXPECTATIONS: ControllerExpectations = { resourceVersion: '', deletions: [], since: 0 }

export const toExpectedDeletion = (object: ApiObject): ExpectedDeletion => ({
  key: objectKey(object),
  uid: object.metadata.uid ?? '',
})

/** Expects a newly created object to appear in the informer cache. */
export function expectCreation(
  { resourceVersion, deletions }: ControllerExpectations,
  created: ApiObject,
  at: number,
): ControllerExpectations {
  const { resourceVersion: createdVersion = '' } = created.metadata
  return {
    resourceVersion: isAtLeastVersion(resourceVersion, createdVersion) ? resourceVersion : createdVersion,
    deletions,
    since: at,
  }
}

/** Removes the expectations that `cache` satisfies or that have expired. */
export function pruneExpectations(
  expectations: ControllerExpectations,
  cache: InformerCache | undefined,
  at: number,
): ControllerExpectations {
  const { resourceVersion, deletions, since } = expectations
  if (areExpectationsSatisfied(expectations)) return expectations
  if (cache === undefined || at - since > EXPECTATIONS_TIMEOUT_MS) return NO_EXPECTATIONS
  const remaining = {
    resourceVersion: isAtLeastVersion(cache.resourceVersion, resourceVersion) ? '' : resourceVersion,
    deletions: deletions.filter((deletion) => !isDeleted(deletion, cache)),
    since,
  }
  return areExpectationsSatisfied(remaining) ? NO_EXPECTATIONS : remaining
}

export const areExpectationsSatisfied = ({ resourceVersion, deletions }: ControllerExpectations): boolean =>
  resourceVersion === '' && deletions.length === 0

const isAtLeastVersion = (version: string, other: string): boolean => Number(version) >= Number(other)

function isDeleted({ key, uid }: ExpectedDeletion, { objects }: InformerCache): boolean {
  const current = objects.get(key)
  return current === undefined || current.metadata.uid !== uid || current.metadata.deletionTimestamp !== undefined
}
