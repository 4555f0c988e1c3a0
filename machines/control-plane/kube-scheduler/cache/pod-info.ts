/** The scheduling-related data of a pod, computed once per pod object (`framework.PodInfo`). */

import { withEffectiveResources } from '#api/scheduling/pod-resize'
import { isEmptyLabelSelector, type Labels, matchesLabelSelector, NO_LABELS } from '#api/selectors/selector'
import { deepEqual } from '#base/collections/equality'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { type core, type LabelSelector, objectKey, type Pod } from '#protocol/objects'
import {
  computeNonZeroPodRequests,
  computePodRequests,
  type NonZeroRequests,
  type ResourceAmounts,
} from '../framework/resources.ts'

export interface PodInfo {
  readonly pod: Pod
  /** The pod's `namespace/name`. */
  readonly key: string
  readonly namespace: string
  readonly labels: Labels
  readonly isTerminating: boolean
  readonly priority: number
  readonly requests: ResourceAmounts
  readonly nonZero: NonZeroRequests
  readonly hostPorts: readonly HostPort[]
  /** The names of the PVCs that the pod references, excluding those of ephemeral volumes. */
  readonly claimNames: readonly string[]
  readonly requiredAffinity: readonly AffinityTerm[]
  readonly requiredAntiAffinity: readonly AffinityTerm[]
  readonly preferredAffinity: readonly WeightedAffinityTerm[]
  readonly preferredAntiAffinity: readonly WeightedAffinityTerm[]
}
export interface HostPort {
  readonly ip: string
  readonly protocol: string
  readonly port: number
  readonly isSidecar?: true
}
export interface AffinityTerm {
  readonly namespaces: readonly string[]
  readonly namespaceSelector: LabelSelector | undefined
  readonly selector: LabelSelector | undefined
  readonly topologyKey: string
  /** The serialized term, used to test terms for equality. */
  readonly text: string
}
export interface WeightedAffinityTerm extends AffinityTerm {
  readonly weight: number
}

export const toPodInfo: (pod: Pod) => PodInfo = memoizeByIdentity((pod) => {
  const namespace = pod.metadata.namespace ?? 'default'
  const { podAffinity, podAntiAffinity } = pod.spec.affinity ?? {}
  return {
    pod,
    key: objectKey(pod),
    namespace,
    labels: pod.metadata.labels ?? NO_LABELS,
    isTerminating: pod.metadata.deletionTimestamp !== undefined,
    priority: pod.spec.priority ?? 0,
    requests: computePodRequests(pod),
    nonZero: computeNonZeroPodRequests(pod),
    hostPorts: getHostPorts(pod),
    claimNames: getClaimNames(pod),
    requiredAffinity: getRequiredTerms(podAffinity, namespace),
    requiredAntiAffinity: getRequiredTerms(podAntiAffinity, namespace),
    preferredAffinity: getPreferredTerms(podAffinity, namespace),
    preferredAntiAffinity: getPreferredTerms(podAntiAffinity, namespace),
  }
})

/** Returns the PodInfo for a newer version of a pod, reusing the derived data if its inputs are unchanged. */
export const updatePodInfo = (before: PodInfo, pod: Pod): PodInfo =>
  hasSameSchedulingFields(withEffectiveResources(before.pod), withEffectiveResources(pod))
    ? { ...before, pod }
    : toPodInfo(pod)

function hasSameSchedulingFields({ metadata, spec }: Pod, current: Pod): boolean {
  if (metadata.labels !== current.metadata.labels || metadata.deletionTimestamp !== current.metadata.deletionTimestamp)
    return false
  return spec === current.spec || SCHEDULING_SPEC_FIELDS.every((field) => spec[field] === current.spec[field])
}
/** The spec fields that a PodInfo is derived from. */
const SCHEDULING_SPEC_FIELDS = [
  'containers',
  'initContainers',
  'overhead',
  'resources',
  'priority',
  'volumes',
  'affinity',
] as const

/**
 * Checks whether two pods contribute equally to the cache. Always false for pods with host ports, PVCs or affinity
 * terms.
 */
export const isEquivalentPodInfo = (a: PodInfo, b: PodInfo): boolean =>
  hasNoPortsClaimsOrAffinity(a) &&
  hasNoPortsClaimsOrAffinity(b) &&
  a.pod.metadata.deletionTimestamp === b.pod.metadata.deletionTimestamp &&
  (a.labels === b.labels || deepEqual(a.labels, b.labels)) &&
  (a.requests === b.requests || deepEqual(a.requests, b.requests)) &&
  (a.nonZero === b.nonZero || deepEqual(a.nonZero, b.nonZero))

const hasNoPortsClaimsOrAffinity = (info: PodInfo): boolean =>
  info.hostPorts.length +
    info.claimNames.length +
    info.requiredAffinity.length +
    info.requiredAntiAffinity.length +
    info.preferredAffinity.length +
    info.preferredAntiAffinity.length ===
  0

type AffinityRules = core.PodAffinity | core.PodAntiAffinity | undefined

const getRequiredTerms = (rules: AffinityRules, namespace: string): readonly AffinityTerm[] =>
  rules?.requiredDuringSchedulingIgnoredDuringExecution?.map((term) => toAffinityTerm(term, namespace)) ?? NONE
const getPreferredTerms = (rules: AffinityRules, namespace: string): readonly WeightedAffinityTerm[] =>
  rules?.preferredDuringSchedulingIgnoredDuringExecution?.map(({ podAffinityTerm, weight }) => ({
    ...toAffinityTerm(podAffinityTerm, namespace),
    weight,
  })) ?? NONE

/** A term without `namespaces` or `namespaceSelector` applies to the pod's own namespace. */
function toAffinityTerm(term: core.PodAffinityTerm, namespace: string): AffinityTerm {
  const usesPodNamespace = (term.namespaces ?? []).length === 0 && term.namespaceSelector === undefined
  const fields = {
    namespaces: usesPodNamespace ? [namespace] : (term.namespaces ?? []),
    namespaceSelector: term.namespaceSelector,
    selector: term.labelSelector,
    topologyKey: term.topologyKey,
  }
  return { ...fields, text: JSON.stringify(fields) }
}

/** Models `framework.AffinityTerm.Matches`. `namespaceLabels` is undefined for an unknown namespace. */
export function affinityTermMatchesPod(term: AffinityTerm, pod: PodInfo, namespaceLabels: Labels | undefined): boolean {
  return (
    (term.namespaces.includes(pod.namespace) || selectsNamespace(term.namespaceSelector, namespaceLabels)) &&
    matchesLabelSelector(term.selector, pod.labels)
  )
}

function selectsNamespace(selector: LabelSelector | undefined, labels: Labels | undefined): boolean {
  if (selector === undefined) return false
  return isEmptyLabelSelector(selector) || (labels !== undefined && matchesLabelSelector(selector, labels))
}

const NONE: readonly never[] = []

/** Returns the pod's host ports, ignoring init containers other than sidecars (`util.GetHostPorts`). */
function getHostPorts({ spec }: Pod): readonly HostPort[] {
  const hostPorts: HostPort[] = []
  const add = ({ ports }: core.Container, origin?: Pick<HostPort, 'isSidecar'>) => {
    for (const { hostPort = 0, hostIP, protocol } of ports ?? NONE)
      if (hostPort > 0)
        hostPorts.push({ ip: hostIP || '0.0.0.0', protocol: protocol || 'TCP', port: hostPort, ...origin })
  }
  for (const container of spec.initContainers ?? NONE)
    if (container.restartPolicy === 'Always') add(container, { isSidecar: true })
  for (const container of spec.containers) add(container)
  return hostPorts.length === 0 ? NONE : hostPorts
}

function getClaimNames({ spec }: Pod): readonly string[] {
  const names: string[] = []
  for (const { persistentVolumeClaim: claim } of spec.volumes ?? NONE)
    if (claim?.claimName !== undefined) names.push(claim.claimName)
  return names.length === 0 ? NONE : names
}
