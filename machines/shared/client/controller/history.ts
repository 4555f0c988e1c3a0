/**
 * A workload's pod template history, stored as ControllerRevisions (k8s.io/kubernetes/pkg/controller/history).
 *
 * A StatefulSet names a revision by the hash of its data (`hashControllerRevision`), a DaemonSet by the hash of its
 * template. Revisions are adopted like any other object (see `ref-manager.ts`).
 */

import { safeEncodeString } from '#api/meta/names'
import { decodeObject } from '#api/schema/decoding'
import type { Schema } from '#api/schema/schema'
import type { Labels } from '#api/selectors/selector'
import { getNewestApiProfile } from '#api/versions/profile'
import { compareStrings } from '#base/collections/compare'
import { semanticEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCache } from '#protocol/cache'
import type { ApiObject, core } from '#protocol/objects'
import { getObjectsInNamespace } from '../namespace-objects.ts'
import { getControllerOf, newControllerRef } from './owner-references.ts'
import { hashRevisionData } from './revision-hash.ts'

export interface ControllerRevision extends ApiObject {
  readonly revision: number
  readonly data: PodTemplatePatch
}
/** The strategic merge patch that restores a pod template. */
export interface PodTemplatePatch {
  readonly spec: { readonly template: core.PodTemplateSpec & { readonly $patch: 'replace' } }
}

/** Builds the patch that restores a template (`getPatch`). Memoized, because templates are frozen and reused. */
export const buildTemplatePatch: (template: core.PodTemplateSpec) => PodTemplatePatch = memoizeByIdentity(
  (template) => ({
    spec: { template: { $patch: 'replace' as const, ...template } },
  }),
)

/** Returns the pod template stored in a revision (`ApplyRevision`). */
export const getRevisionTemplate: (revision: ControllerRevision) => core.PodTemplateSpec = memoizeByIdentity(
  ({ data }) => {
    // The API server stores `data` as raw JSON. An undecodable template becomes an empty one, whose pods are rejected.
    const schema = getNewestApiProfile().definitions['io.k8s.api.core.v1.PodTemplateSpec'] as Schema
    const { value, error } = decodeObject(schema, data.spec?.template ?? {})
    return error === undefined ? (value as core.PodTemplateSpec) : {}
  },
)

/** Returns the hash used in a revision's name and labels (`HashControllerRevision`). */
export const hashControllerRevision = (data: PodTemplatePatch, collisionCount: number): string =>
  safeEncodeString(String(hashRevisionData(data, collisionCount)))

/** Returns `<owner>-<hash>`, truncating a long owner name (`ControllerRevisionName`). */
export const controllerRevisionName = (owner: ApiObject, hash: string): string =>
  [owner.metadata.name.slice(0, MAX_OWNER_NAME_LENGTH), hash].join('-')
const MAX_OWNER_NAME_LENGTH = 223

/**
 * Builds a ControllerRevision with its owner's annotations (`NewControllerRevision`).
 *
 * @param labels The template's labels, plus the hash label used by this kind of owner.
 */
export const newControllerRevision = (
  owner: ApiObject,
  hash: string,
  labels: Labels,
  data: PodTemplatePatch,
  revision: number,
): ControllerRevision => ({
  apiVersion: 'apps/v1',
  kind: 'ControllerRevision',
  metadata: {
    name: controllerRevisionName(owner, hash),
    ...(owner.metadata.namespace === undefined ? {} : { namespace: owner.metadata.namespace }),
    labels: { ...labels },
    ...(owner.metadata.annotations === undefined ? {} : { annotations: owner.metadata.annotations }),
    ownerReferences: [newControllerRef(owner)],
  },
  data,
  revision,
})

/**
 * Returns the matching revisions that are controlled by `owner` or orphaned, oldest first (`ListControllerRevisions`).
 */
export function listControllerRevisions(
  owner: ApiObject,
  revisions: InformerCache | undefined,
  matches: (revision: ApiObject) => boolean,
): readonly ControllerRevision[] {
  const candidates = getObjectsInNamespace(revisions, owner.metadata.namespace)?.values() ?? []
  return candidates
    .filter((revision) => isOwnedOrOrphan(owner, revision) && matches(revision))
    .sort(compareRevisions) as ControllerRevision[]
}
const isOwnedOrOrphan = (owner: ApiObject, revision: ApiObject): boolean =>
  (getControllerOf(revision)?.uid ?? owner.metadata.uid) === owner.metadata.uid

/** Sorts by revision number, then creation time, then name (`SortControllerRevisions`). */
export const sortControllerRevisions = (revisions: readonly ControllerRevision[]): readonly ControllerRevision[] =>
  revisions.toSorted(compareRevisions)

function compareRevisions(a: ApiObject, b: ApiObject): number {
  const byNumber = (a as ControllerRevision).revision - (b as ControllerRevision).revision
  const [{ creationTimestamp: createdAt = '', name }, { creationTimestamp: otherCreatedAt = '', name: otherName }] = [
    a.metadata,
    b.metadata,
  ]
  return byNumber || compareStrings(createdAt, otherCreatedAt) || compareStrings(name, otherName)
}

/** Returns the highest revision number plus one (`nextRevision`). */
export const nextRevisionNumber = (revisions: readonly ControllerRevision[]): number =>
  Math.max(0, ...revisions.map(({ revision }) => revision)) + 1

/** Whether two revisions hold the same template, regardless of their numbers (`EqualRevision`). */
export const isEqualRevision = (a: Pick<ControllerRevision, 'data'>, b: Pick<ControllerRevision, 'data'>): boolean =>
  semanticEqual(a.data, b.data)

/** Returns the oldest revisions in excess of `revisionHistoryLimit`. `unused` must be sorted oldest first. */
export const selectRevisionsToPrune = (
  unused: readonly ControllerRevision[],
  limit: number,
): readonly ControllerRevision[] => unused.slice(0, Math.max(0, unused.length - limit))
