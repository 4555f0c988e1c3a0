/** Finds the names of the unscheduled pods that use a claim (`findNonScheduledPodsByPVC`). */

import { MemoizedTreeFold } from '#actor-model/base/sorted-map'
import { getPodClaims, podHasClaims } from '#api/storage/pod-claims'
import { isPodTerminal } from '#client/controller/pod-utils'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { InformerCaches } from '#protocol/cache'
import type { PersistentVolumeClaim as Claim, Pod } from '#protocol/objects'

export const findUnscheduledPodsForClaim = ({ metadata }: Claim, { pods }: InformerCaches): readonly string[] =>
  (getObjectsInNamespace(pods, metadata.namespace)?.fold(UNSCHEDULED_PODS) ?? [])
    .filter((pod) => getPodClaims(pod).some(({ name }) => name === metadata.name))
    .map((pod) => pod.metadata.name)

/** A memoized fold, because few pods are unscheduled even in a large namespace. */
const UNSCHEDULED_PODS = new MemoizedTreeFold<Pod, readonly Pod[]>(
  [],
  (pod) => (podHasClaims(pod) && !hasNode(pod) && !isPodTerminal(pod) ? [pod] : []),
  (left, right) => (left.length === 0 ? right : right.length === 0 ? left : [...left, ...right]),
)
const hasNode = ({ spec }: Pod): boolean => (spec.nodeName ?? '') !== ''
