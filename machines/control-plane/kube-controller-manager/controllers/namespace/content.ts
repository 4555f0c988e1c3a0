/** Tracks the deletion of a namespace's content (pkg/controller/namespace/deletion/namespaced_resources_deleter.go). */

import { listBuiltInResources } from '#api/versions/profile'
import type { KubernetesVersion } from '#api/versions/releases'
import { getOwnProperty } from '#base/collections/own-property'
import { parseTime } from '#base/time/time'
import { type DiscoveredResource, toDiscoveredResources } from '#client/discovery'
import type { ApiObject, Namespace, Pod } from '#protocol/objects'
import type { NamespaceContentDeletionOutcome } from './conditions.ts'

/** The estimated time for finalizers to be removed. */
const FINALIZER_ESTIMATE_SECONDS = 15

/** All deletable namespaced built-in kinds, in discovery order. Upstream's order is unspecified. */
export const listNamespacedKinds = (release: KubernetesVersion): readonly DiscoveredResource[] =>
  toDiscoveredResources(
    listBuiltInResources(release).filter(({ namespaced, verbs }) => namespaced && verbs.includes('delete')),
  )

export const withPodsFirst = (kinds: readonly DiscoveredResource[]): readonly DiscoveredResource[] => [
  ...kinds.filter(({ resource }) => resource === 'pods'),
  ...kinds.filter(({ resource }) => resource !== 'pods'),
]

/** The accumulated result of a deletion pass. */
export interface NamespaceDeletionPass extends NamespaceContentDeletionOutcome {
  /** The longest estimated time until remaining content is gone. */
  readonly estimateSeconds: number
}
export const EMPTY_NAMESPACE_DELETION_PASS: NamespaceDeletionPass = {
  remaining: {},
  finalizers: {},
  failures: [],
  estimateSeconds: 0,
}

/** When discovery fails for some groups, the other content is still deleted, but the namespace is not finalized. */
export function startNamespaceDeletionPass(unavailableApis: readonly string[]): NamespaceDeletionPass {
  if (unavailableApis.length === 0) return EMPTY_NAMESPACE_DELETION_PASS
  const causes = unavailableApis.map((name) => `${name}: stale GroupVersion discovery: ${name}`)
  const discoveryError = `Discovery failed for some groups, ${causes.length} failing: unable to retrieve the complete list of server APIs: ${causes.join(', ')}`
  return { ...EMPTY_NAMESPACE_DELETION_PASS, discoveryError }
}

/**
 * Returns the longest grace period of any non-terminal pod, or 0 once that much time has passed since the namespace was
 * deleted (`estimateGracefulTermination`).
 */
export function estimateGracefulTerminationSeconds(
  pods: readonly ApiObject[],
  { metadata }: Namespace,
  at: number,
): number {
  let longest = 0
  for (const { spec, status } of pods as readonly Pod[])
    if (status?.phase !== 'Succeeded' && status?.phase !== 'Failed')
      longest = Math.max(longest, spec.terminationGracePeriodSeconds ?? 0)
  return at - parseTime(metadata.deletionTimestamp ?? '') >= longest * 1_000 ? 0 : longest
}

/**
 * Records the objects of one kind that remain after deletion. Remaining without a grace period or finalizer is a
 * failure.
 */
export function recordRemainingNamespaceContent(
  pass: NamespaceDeletionPass,
  namespace: string,
  kind: DiscoveredResource,
  items: readonly ApiObject[],
  gracePeriodSeconds: number,
): NamespaceDeletionPass {
  if (items.length === 0) return pass
  const finalizers = { ...pass.finalizers }
  let hasFinalizers = false
  for (const { metadata } of items)
    for (const finalizer of metadata.finalizers ?? []) {
      finalizers[finalizer] = (getOwnProperty(finalizers, finalizer) ?? 0) + 1
      hasFinalizers = true
    }
  const estimate = gracePeriodSeconds > 0 ? gracePeriodSeconds : hasFinalizers ? FINALIZER_ESTIMATE_SECONDS : 0
  const name = kind.group === '' ? `${kind.resource}.` : kind.resource
  const remaining = { ...pass.remaining, [name]: items.length }
  if (estimate === 0) {
    const failure = `unexpected items still remain in namespace: ${namespace} for gvr: ${formatGvr(kind)}`
    return { ...pass, remaining, failures: [...pass.failures, failure] }
  }
  return { ...pass, remaining, finalizers, estimateSeconds: Math.max(pass.estimateSeconds, estimate) }
}

export const withNamespaceDeletionFailure = (pass: NamespaceDeletionPass, reason: string): NamespaceDeletionPass => ({
  ...pass,
  failures: [...pass.failures, reason],
})

export const hasRemainingPods = ({ remaining }: NamespaceDeletionPass): boolean => 'pods.' in remaining

/** Formats like `schema.GroupVersionResource.String`, for example `/v1, Resource=pods`. */
const formatGvr = ({ resource, group, version }: DiscoveredResource): string =>
  `${group}/${version}, Resource=${group === '' ? resource : resource.slice(0, -group.length - 1)}`

/** Returns the requeue delay: half the estimate plus one second. */
export const computeDeletionRequeueMs = ({ estimateSeconds }: NamespaceDeletionPass): number =>
  (Math.floor(estimateSeconds / 2) + 1) * 1_000
