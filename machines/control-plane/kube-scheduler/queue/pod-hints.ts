/** Queueing hints by plugin: whether a pod event may make a rejected pod schedulable. */

import { tolerationsTolerateTaint, UNSCHEDULABLE_TAINT } from '#api/scheduling/tolerations'
import { matchesLabelSelector, NO_LABELS } from '#api/selectors/selector'
import { isInlineVolumeMigratable } from '#api/storage/csi-migration'
import { getPodClaims } from '#api/storage/pod-claims'
import { deepEqual } from '#base/collections/equality'
import { getOwnProperty } from '#base/collections/own-property'
import type { SchedulerSnapshot } from '../cache/cache.ts'
import { type AffinityTerm, affinityTermMatchesPod, type PodInfo } from '../cache/pod-info.ts'
import { hasFeature } from '../framework/profile.ts'
import { hasDiskConflict } from '../plugins/volume-restrictions.ts'
import { getSpreadConstraints, type SpreadConstraint } from '../topology/spread-constraints.ts'
import { getNominatedNodeName } from './nominations.ts'

type PodHintFn = (
  pendingPod: PodInfo,
  previous: PodInfo | undefined,
  current: PodInfo | undefined,
  snapshot: SchedulerSnapshot,
) => boolean

export const podQueueingHints: Readonly<Record<string, PodHintFn>> = {
  NodePorts: (pendingPod, previous) => previous === undefined || sharesPort(pendingPod, previous),
  NodeResourcesFit: (pendingPod, previous, current) =>
    current === undefined || previous === undefined || freesRequestedResources(pendingPod, previous, current),
  /** The deleted pod released a disk or a PVC that may be ReadWriteOncePod. */
  VolumeRestrictions: ({ pod, namespace, claimNames }, previous) =>
    previous !== undefined &&
    previous.namespace === namespace &&
    (hasDiskConflict(pod, previous.pod) || previous.claimNames.some((name) => claimNames.includes(name))),
  NodeVolumeLimits: (_, previous) => previous !== undefined && isOnNode(previous) && hasAttachableVolumes(previous),
  /** The pending pod's own tolerations changed. */
  TaintToleration: isSamePod,
  NodeUnschedulable: (pendingPod, previous, current) =>
    isSamePod(pendingPod, previous, current) &&
    tolerationsTolerateTaint(current?.pod.spec.tolerations, UNSCHEDULABLE_TAINT),
  InterPodAffinity: mayResolvePodAffinity,
  PodTopologySpread(pendingPod, previous, current, snapshot) {
    if ((current ?? previous)?.namespace !== pendingPod.namespace) return false
    const constraints = getSpreadConstraints(pendingPod, 'DoNotSchedule', snapshot)
    const isHonored = constraints.some(({ honorsTaints }) => honorsTaints)
    if (
      isHonored &&
      isSamePod(pendingPod, previous, current) &&
      !deepEqual(getTolerations(previous), getTolerations(current))
    )
      return true
    const isCounted = (pod: PodInfo | undefined, { selector }: SpreadConstraint) =>
      pod !== undefined && matchesLabelSelector(selector, pod.labels)
    return constraints.some((constraint) => isCounted(previous, constraint) !== isCounted(current, constraint))
  },
}

const isOnNode = (pod: PodInfo | undefined): boolean => (pod?.pod.spec.nodeName ?? '') !== ''
const hasAttachableVolumes = ({ pod }: PodInfo): boolean =>
  getPodClaims(pod).length > 0 || (pod.spec.volumes ?? []).some(isInlineVolumeMigratable)
const getTolerations = (pod: PodInfo | undefined): readonly unknown[] => pod?.pod.spec.tolerations ?? []

function isSamePod({ pod }: PodInfo, _: PodInfo | undefined, current: PodInfo | undefined): boolean {
  return current !== undefined && current.pod.metadata.uid === pod.metadata.uid
}

const sharesPort = ({ hostPorts }: PodInfo, other: PodInfo): boolean =>
  hostPorts.some((port) =>
    other.hostPorts.some(
      (otherPort) =>
        port.port === otherPort.port &&
        port.protocol === otherPort.protocol &&
        (port.ip === otherPort.ip || port.ip === '0.0.0.0' || otherPort.ip === '0.0.0.0'),
    ),
  )

function freesRequestedResources({ requests }: PodInfo, previous: PodInfo, current: PodInfo): boolean {
  const { milliCpu, memoryBytes, ephemeralStorageBytes, scalar } = previous.requests
  return (
    (requests.milliCpu > 0 && milliCpu > current.requests.milliCpu) ||
    (requests.memoryBytes > 0 && memoryBytes > current.requests.memoryBytes) ||
    (requests.ephemeralStorageBytes > 0 && ephemeralStorageBytes > current.requests.ephemeralStorageBytes) ||
    Object.keys(requests.scalar).some(
      (name) => (getOwnProperty(scalar, name) ?? 0) > (getOwnProperty(current.requests.scalar, name) ?? 0),
    )
  )
}

/** Models `isSchedulableAfterPodChange` of InterPodAffinity. */
function mayResolvePodAffinity(
  pendingPod: PodInfo,
  previous: PodInfo | undefined,
  current: PodInfo | undefined,
  snapshot: SchedulerSnapshot,
): boolean {
  const isWider = hasFeature(snapshot, 'WiderPodAffinityHint')
  // Other pods may have avoided only the labels that the pending pod had before.
  if (isWider && isSamePod(pendingPod, previous, current)) return true
  const isPlaced = (pod: PodInfo) => isOnNode(pod) || (isWider && getNominatedNodeName(pod.pod) !== '')
  if ([previous, current].some((pod) => pod !== undefined && !isPlaced(pod))) return false

  const { requiredAffinity, requiredAntiAffinity } = pendingPod
  if (matchesAllTerms(requiredAffinity, current) && !matchesAllTerms(requiredAffinity, previous)) return true
  // One matching term keeps two pods apart, but the hint of earlier releases asks for all of them.
  const isAvoided = hasFeature(snapshot, 'AnyAntiAffinityTermHint') ? matchesAnyTerm : matchesAllTerms
  if (isAvoided(requiredAntiAffinity, previous) && !isAvoided(requiredAntiAffinity, current)) return true
  const deleted = current === undefined ? previous : undefined
  return isWider && deleted !== undefined && isAvoided(deleted.requiredAntiAffinity, pendingPod)
}

/** As in the upstream hint, namespace selectors are evaluated against empty labels. */
const matchesAllTerms = (terms: readonly AffinityTerm[], pod: PodInfo | undefined): boolean =>
  pod !== undefined && terms.length > 0 && terms.every((term) => affinityTermMatchesPod(term, pod, NO_LABELS))
const matchesAnyTerm = (terms: readonly AffinityTerm[], pod: PodInfo | undefined): boolean =>
  terms.some((term) => matchesAllTerms([term], pod))
