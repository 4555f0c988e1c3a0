/**
 * The revision and replica count annotations that a Deployment sets on its ReplicaSets
 * (deployment/util/deployment_util.go).
 */

import { parseInt64 } from '#api/selectors/requirement'
import { WORKLOAD_LOAD_ANNOTATION } from '#protocol/metrics'
import type { Deployment, ReplicaSet } from '#protocol/objects'

export const REVISION_ANNOTATION = 'deployment.kubernetes.io/revision'
const REVISION_HISTORY_ANNOTATION = 'deployment.kubernetes.io/revision-history'
const DESIRED_REPLICAS_ANNOTATION = 'deployment.kubernetes.io/desired-replicas'
const MAX_REPLICAS_ANNOTATION = 'deployment.kubernetes.io/max-replicas'

type Annotations = Readonly<Record<string, string>>
/** Deployment annotations that are not copied to ReplicaSets. */
const ANNOTATIONS_TO_SKIP: ReadonlySet<string> = new Set([
  'kubectl.kubernetes.io/last-applied-configuration',
  REVISION_ANNOTATION,
  REVISION_HISTORY_ANNOTATION,
  DESIRED_REPLICAS_ANNOTATION,
  MAX_REPLICAS_ANNOTATION,
  'deprecated.deployment.rollback.to',
  WORKLOAD_LOAD_ANNOTATION,
])
/** The length limit of the revision history annotation (`maxRevHistoryLengthInChars`). */
const MAX_HISTORY_CHARACTERS = 2_000

/** Returns the revision, or 0 if the annotation is missing or not a number. */
export const getRevisionAnnotation = ({ metadata }: ReplicaSet | Deployment): bigint =>
  parseInt64(metadata.annotations?.[REVISION_ANNOTATION] ?? '') ?? 0n

/** Returns the revision after the highest one (`MaxRevision`). It overflows as Go's int64 does. */
export function getNextRevision(sets: readonly ReplicaSet[]): bigint {
  const highest = sets.map(getRevisionAnnotation).reduce((max, revision) => (revision > max ? revision : max), 0n)
  return BigInt.asIntN(64, highest + 1n)
}

export const getDesiredReplicasAnnotation = ({ metadata }: ReplicaSet): number | undefined =>
  parseInteger(metadata.annotations?.[DESIRED_REPLICAS_ANNOTATION])
export const getMaxReplicasAnnotation = ({ metadata }: ReplicaSet): number | undefined =>
  parseInteger(metadata.annotations?.[MAX_REPLICAS_ANNOTATION])

const parseInteger = (text: string | undefined): number | undefined =>
  text !== undefined && /^-?\d+$/.test(text) ? Number(text) : undefined

/** Returns the annotations with desired-replicas and max-replicas set (`SetReplicasAnnotations`). */
export const setReplicasAnnotations = (
  annotations: Annotations | undefined,
  desired: number,
  max: number,
): Annotations => ({
  ...annotations,
  [DESIRED_REPLICAS_ANNOTATION]: String(desired),
  [MAX_REPLICAS_ANNOTATION]: String(max),
})

/**
 * Copies the Deployment's annotations and raises the revision (`SetNewReplicaSetAnnotations`). Returns the same object
 * if nothing changes.
 */
export function setNewReplicaSetAnnotations(
  annotations: Annotations | undefined,
  deployment: Deployment,
  revision: bigint,
): Annotations | undefined {
  const copied = Object.entries(deployment.metadata.annotations ?? {}).filter(
    ([name, value]) => !ANNOTATIONS_TO_SKIP.has(name) && annotations?.[name] !== value,
  )
  const oldRevision = annotations?.[REVISION_ANNOTATION]
  const oldRevisionNumber = parseInt64(oldRevision || '0')
  const isNewer = oldRevisionNumber !== undefined && oldRevisionNumber < revision
  if (copied.length === 0 && !isNewer) return annotations
  return {
    ...annotations,
    ...Object.fromEntries(copied),
    ...(isNewer ? { [REVISION_ANNOTATION]: String(revision) } : {}),
    ...(isNewer && oldRevision !== undefined
      ? appendRevisionHistory(annotations?.[REVISION_HISTORY_ANNOTATION], oldRevision)
      : {}),
  }
}

/** A rollback gives an old ReplicaSet a new revision. The history keeps as many of its most recent revisions as fit. */
function appendRevisionHistory(history: string | undefined, oldRevision: string): Annotations {
  if (history === undefined || history === '') return { [REVISION_HISTORY_ANNOTATION]: oldRevision }
  let revisions = [...history.split(','), oldRevision]
  while (revisions.length > 1 && revisions.join(',').length > MAX_HISTORY_CHARACTERS) revisions = revisions.slice(1)
  return { [REVISION_HISTORY_ANNOTATION]: revisions.join(',') }
}
