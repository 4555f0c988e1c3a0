/** The ControllerRevision history of a DaemonSet (`constructHistory` and `cleanupHistory` in update.go). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { computePodTemplateHash } from '#api/template-hash/template-hash'
import type { Features } from '#api/versions/features'
import {
  buildTemplatePatch,
  type ControllerRevision,
  isEqualRevision,
  newControllerRevision,
  nextRevisionNumber,
  sortControllerRevisions,
} from '#client/controller/history'
import type { DaemonSet, Pod } from '#protocol/objects'
import { REVISION_HASH_LABEL } from './version.ts'

/** Returns the newest revision that matches the current template. */
export function findCurrentRevision(
  set: DaemonSet,
  revisions: readonly ControllerRevision[],
): ControllerRevision | undefined {
  return sortControllerRevisions(revisions).findLast((revision) => revisionMatchesTemplate(set, revision))
}
export const isNewestRevision = (
  set: DaemonSet,
  revisions: readonly ControllerRevision[],
  current: ControllerRevision,
): boolean => current.revision >= nextRevisionNumber(filterOldRevisions(set, revisions))

/** Builds the revision to write: a new one or, after a rollback, the existing one with the next number. */
export function buildCurrentRevision(
  set: DaemonSet,
  revisions: readonly ControllerRevision[],
  { release }: Features,
): ControllerRevision {
  const revision = nextRevisionNumber(filterOldRevisions(set, revisions))
  const existing = findCurrentRevision(set, revisions)
  if (existing !== undefined) return { ...existing, revision }
  const { template } = set.spec
  const hash = computePodTemplateHash(release, template, set.status?.collisionCount)
  const labels = { ...template.metadata?.labels, [REVISION_HASH_LABEL]: hash }
  return newControllerRevision(set, hash, labels, buildTemplatePatch(template), revision)
}

export const revisionMatchesTemplate = ({ spec }: DaemonSet, revision: ControllerRevision): boolean =>
  isEqualRevision(revision, { data: buildTemplatePatch(spec.template) })

const filterOldRevisions = (set: DaemonSet, revisions: readonly ControllerRevision[]): readonly ControllerRevision[] =>
  revisions.filter((revision) => !revisionMatchesTemplate(set, revision))

/** Returns the oldest revisions beyond `revisionHistoryLimit`, skipping those that still have pods. */
export function findRevisionsToPrune(
  set: DaemonSet,
  revisions: readonly ControllerRevision[],
  pods: SortedMap<Pod>,
): readonly ControllerRevision[] {
  const old = sortControllerRevisions(filterOldRevisions(set, revisions))
  const count = old.length - (set.spec.revisionHistoryLimit ?? 10)
  if (count <= 0) return []
  const liveHashes = new Set(pods.values().map(({ metadata }) => metadata.labels?.[REVISION_HASH_LABEL]))
  return old.filter((revision) => !liveHashes.has(getRevisionHash(revision))).slice(0, count)
}

export const getRevisionHash = ({ metadata }: ControllerRevision): string =>
  metadata.labels?.[REVISION_HASH_LABEL] ?? metadata.name
