/** Warns about existing Pods that violate a namespace's new enforce level (upstream's `EvaluatePodsInNamespace`). */
import type { Features } from '#api/versions/features'
import type { ApiObject, Pod } from '#protocol/objects'
import { getResourceCache, type WatchCache } from '../../watch-cache/watch-cache.ts'
import {
  formatPodSecurityStandard,
  mayBeStricterPodSecurityStandard,
  type PodSecurityStandard,
  parsePodSecurityLabels,
} from './levels.ts'
import { findPodSecurityViolations } from './standards.ts'

/** Upstream also limits the check of existing Pods to one second, which is not modelled. */
const MAX_PODS_TO_CHECK = 3_000

export function checkExistingPodSecurity(
  cache: WatchCache,
  namespace: ApiObject,
  previous: ApiObject,
  features: Features,
): readonly string[] {
  const { enforce } = parsePodSecurityLabels(namespace.metadata.labels)
  if (!mayBeStricterPodSecurityStandard(enforce, parsePodSecurityLabels(previous.metadata.labels).enforce)) return []
  const { name } = namespace.metadata
  // '0' follows '/' in ASCII, so this range covers all keys in the namespace.
  const pods = getResourceCache(cache, 'pods').objects.between(`${name}/`, `${name}0`).values()
  const podWarnings = summarizeViolations(prioritizePods(pods as Pod[]).slice(0, MAX_PODS_TO_CHECK), enforce, features)
  return [
    ...(pods.length <= MAX_PODS_TO_CHECK
      ? []
      : [`${PARTIAL_CHECK_MESSAGE} ${MAX_PODS_TO_CHECK} of ${pods.length} existing pods`]),
    ...(podWarnings.length === 0
      ? []
      : [`existing pods in namespace "${name}" ${VIOLATION_MESSAGE} ${formatPodSecurityStandard(enforce)}`]),
    ...podWarnings,
  ]
}
const VIOLATION_MESSAGE = 'violate the new PodSecurity enforce level'
const PARTIAL_CHECK_MESSAGE = 'new PodSecurity enforce level only checked against the first'

/** Moves one Pod of each controller to the front, because its other replicas are likely to be identical. */
function prioritizePods(pods: readonly Pod[]): readonly Pod[] {
  if (pods.length <= MAX_PODS_TO_CHECK) return pods
  const [prioritized, otherReplicas, seenOwners] = [[] as Pod[], [] as Pod[], new Set<string>()]
  for (const pod of pods) {
    const owner = pod.metadata.ownerReferences?.find(({ controller }) => controller === true)?.uid
    ;(owner !== undefined && seenOwners.has(owner) ? otherReplicas : prioritized).push(pod)
    if (owner !== undefined) seenOwners.add(owner)
  }
  return [...prioritized, ...otherReplicas]
}

/** Returns one warning for each group of Pods with the same violations, naming the group's first Pod. */
function summarizeViolations(
  pods: readonly Pod[],
  standard: PodSecurityStandard,
  features: Features,
): readonly string[] {
  const podsByReasons = new Map<string, string[]>()
  for (const pod of pods) {
    const reasons = findPodSecurityViolations(pod, standard, features).map(({ reason }) => reason)
    if (reasons.length === 0) continue
    podsByReasons.getOrInsert(reasons.join(', '), []).push(pod.metadata.name)
  }
  return [...podsByReasons].map(([reasons, names]) => `${formatPodNames(names)}: ${reasons}`).sort()
}

function formatPodNames(names: readonly string[]): string {
  const [first = '', ...others] = [...names].sort()
  if (others.length === 0) return first
  return `${first} (and ${others.length} other ${others.length === 1 ? 'pod' : 'pods'})`
}
