/** Sorts, counts and classifies a Deployment's ReplicaSets (pkg/controller/controller_utils.go). */

import { sumBy } from '#actor-model/base/collections'
import { computePodTemplateHash } from '#api/template-hash/template-hash'
import type { Features } from '#api/versions/features'
import { compareStrings } from '#base/collections/compare'
import { semanticEqual } from '#base/collections/equality'
import type { core, Deployment, ReplicaSet } from '#protocol/objects'
import { getRevisionAnnotation } from './revision.ts'

export const POD_TEMPLATE_HASH_LABEL = 'pod-template-hash'

export const getSpecReplicas = ({ spec }: Deployment | ReplicaSet): number => spec.replicas ?? 1
export const isReplicaSetActive = (replicaSet: ReplicaSet): boolean => getSpecReplicas(replicaSet) > 0

type Comparator = (a: ReplicaSet, b: ReplicaSet) => number
const getCreationTimestamp = ({ metadata }: ReplicaSet): string => metadata.creationTimestamp ?? ''
const compareByName: Comparator = (a, b) => compareStrings(a.metadata.name, b.metadata.name)
/** Models `ReplicaSetsByCreationTimestamp`. Timestamps in the same format can be compared as strings. */
export const compareOldestFirst: Comparator = (a, b) =>
  getCreationTimestamp(a) < getCreationTimestamp(b)
    ? -1
    : getCreationTimestamp(a) > getCreationTimestamp(b)
      ? 1
      : compareByName(a, b)
export const compareNewestFirst: Comparator = (a, b) => compareOldestFirst(b, a)
/** These two comparators model `ReplicaSetsBySizeOlder` and `ReplicaSetsBySizeNewer`. */
export const compareReplicaSetsLargestThenOldest: Comparator = (a, b) =>
  getSpecReplicas(b) - getSpecReplicas(a) || compareOldestFirst(a, b)
export const compareReplicaSetsLargestThenNewest: Comparator = (a, b) =>
  getSpecReplicas(b) - getSpecReplicas(a) || compareNewestFirst(a, b)
/** Orders ReplicaSets by ascending revision, then by age (`ReplicaSetsByRevision`). */
export const compareByRevision: Comparator = (a, b) =>
  Number(getRevisionAnnotation(a) - getRevisionAnnotation(b)) || compareOldestFirst(a, b)

export const sumDesiredReplicas = (replicaSets: readonly ReplicaSet[]): number => sumBy(replicaSets, getSpecReplicas)
export const sumActualReplicas = (replicaSets: readonly ReplicaSet[]): number =>
  sumBy(replicaSets, ({ status }) => status?.replicas ?? 0)
export const sumReadyReplicas = (replicaSets: readonly ReplicaSet[]): number =>
  sumBy(replicaSets, ({ status }) => status?.readyReplicas ?? 0)
export const sumAvailableReplicas = (replicaSets: readonly ReplicaSet[]): number =>
  sumBy(replicaSets, ({ status }) => status?.availableReplicas ?? 0)

/**
 * Returns undefined if a ReplicaSet that has been synced does not report its terminating pods
 * (`GetTerminatingReplicaCountForReplicaSets`).
 */
export function sumTerminatingReplicas(replicaSets: readonly ReplicaSet[]): number | undefined {
  const statuses = replicaSets.map(({ status }) => (status ?? {}) as Readonly<Record<string, number | undefined>>)
  if (statuses.some((status) => status.observedGeneration && status.terminatingReplicas === undefined)) return undefined
  return statuses.reduce((total, { terminatingReplicas = 0 }) => total + terminatingReplicas, 0)
}

/** Returns the oldest ReplicaSet that has the Deployment's pod template (`FindNewReplicaSet`). */
export const findNewReplicaSet = (deployment: Deployment, replicaSets: readonly ReplicaSet[]): ReplicaSet | undefined =>
  replicaSets.toSorted(compareOldestFirst).find((replicaSet) => hasSamePodTemplate(deployment, replicaSet))

/** Returns all ReplicaSets except the new one (`FindOldReplicaSets`). */
export const findOldReplicaSets = (
  deployment: Deployment,
  replicaSets: readonly ReplicaSet[],
): readonly ReplicaSet[] => {
  const current = findNewReplicaSet(deployment, replicaSets)
  return replicaSets.filter((replicaSet) => replicaSet !== current)
}

/** Compares the pod templates, ignoring the hash label (`EqualIgnoreHash`). Memoized per pair of frozen templates. */
export function hasSamePodTemplate({ spec }: Deployment, replicaSet: ReplicaSet): boolean {
  const template = replicaSet.spec.template
  if (template === undefined) return false
  let results = comparisonCache.get(spec.template)
  if (results === undefined) comparisonCache.set(spec.template, (results = new WeakMap()))
  let equal = results.get(template)
  if (equal === undefined)
    results.set(template, (equal = semanticEqual(withoutHash(spec.template), withoutHash(template))))
  return equal
}
const comparisonCache = new WeakMap<object, WeakMap<object, boolean>>()

function withoutHash(template: core.PodTemplateSpec): core.PodTemplateSpec {
  const { [POD_TEMPLATE_HASH_LABEL]: _, ...labels } = template.metadata?.labels ?? {}
  return { ...template, metadata: { ...template.metadata, labels } }
}

/** Computes the `pod-template-hash` of the Deployment's next ReplicaSet. */
export const computeDeploymentHash = ({ spec, status }: Deployment, { release }: Features): string =>
  computePodTemplateHash(release, spec.template, status?.collisionCount)
