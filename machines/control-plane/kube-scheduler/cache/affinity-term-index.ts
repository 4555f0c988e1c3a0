/**
 * Indexes the affinity terms of existing pods, to find those that match an incoming pod quickly. Pods of one workload
 * share their terms, so each term is stored once with a pod count per node.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { Labels } from '#api/selectors/selector'
import type { Node } from '#protocol/objects'
import {
  aggregateMapEntriesMemoized,
  createTopologyCountAggregator,
  type TopologyDomainCounts,
  TopologyDomainCountsBuilder,
} from '../topology/tally.ts'
import { type AffinityTerm, affinityTermMatchesPod, type PodInfo } from './pod-info.ts'
import { getRequiredLabels, toLabelIndexKey } from './pods-by-label.ts'

/** `antiAffinityTerms` are the required anti-affinity terms. `scoringTerms` are all terms that affect node scores. */
export type AffinityTermCategory = 'antiAffinityTerms' | 'scoringTerms'
/** Affinity terms by the namespace and label that they require, then by weight and serialized term. */
export type AffinityTermIndex = SortedMap<SortedMap<IndexedAffinityTerm>>
export interface IndexedAffinityTerm {
  readonly term: AffinityTerm
  /** The scoring weight. Undefined for required affinity, which uses `hardPodAffinityWeight`. */
  readonly weight: number | undefined
  /** The number of pods that have this term, by node name. */
  readonly podCounts: SortedMap<NodePodCount>
}
export interface NodePodCount {
  /** The node as of its last label or taint change. */
  readonly node: Node
  readonly pods: number
}
export const EMPTY_AFFINITY_TERM_INDEX: AffinityTermIndex = SortedMap.of()

/** Adds (`delta` 1) or removes (-1) the terms of a pod on the given node. */
export function updateAffinityTermIndex(
  index: AffinityTermIndex,
  pod: PodInfo,
  category: AffinityTermCategory,
  node: Node,
  delta: 1 | -1,
): AffinityTermIndex {
  for (const [term, weight] of getWeightedTerms(pod, category))
    index = index.update(computeIndexKey(term), (terms = SortedMap.of<IndexedAffinityTerm>()) => {
      const updatedTerms = terms.update(
        `${weight} ${term.text}`,
        (entry = { term, weight, podCounts: SortedMap.of<NodePodCount>() }) => {
          const podCounts = entry.podCounts.update(node.metadata.name, (count) =>
            toNodePodCount(node, (count?.pods ?? 0) + delta),
          )
          return podCounts.size === 0 ? undefined : { ...entry, podCounts }
        },
      )
      return updatedTerms.size === 0 ? undefined : updatedTerms
    })
  return index
}
const toNodePodCount = (node: Node, pods: number): NodePodCount | undefined => (pods === 0 ? undefined : { node, pods })

/** Returns the pod's terms in a category, with their weights. */
function getWeightedTerms(
  pod: PodInfo,
  category: AffinityTermCategory,
): readonly (readonly [AffinityTerm, number | undefined])[] {
  if (category === 'antiAffinityTerms') return pod.requiredAntiAffinity.map((term) => [term, 1] as const)
  const { requiredAffinity, preferredAffinity, preferredAntiAffinity } = pod
  if (requiredAffinity.length + preferredAffinity.length + preferredAntiAffinity.length === 0) return NO_WEIGHTED_TERMS
  return [
    ...requiredAffinity.map((term) => [term, undefined] as const),
    ...preferredAffinity.map((term) => [term, term.weight] as const),
    ...preferredAntiAffinity.map((term) => [term, -term.weight] as const),
  ]
}
const NO_WEIGHTED_TERMS: readonly (readonly [AffinityTerm, number | undefined])[] = []

/** Combines the term's namespace (if it has exactly one) with its first required label (if any). */
function computeIndexKey({ namespaces, namespaceSelector, selector }: AffinityTerm): string {
  const namespace = namespaceSelector === undefined && namespaces.length === 1 ? (namespaces[0] as string) : ''
  return `${namespace}\0${getRequiredLabels(selector ?? {})[0] ?? ''}`
}

/** Returns the terms of existing pods that match the given pod. */
export function findAffinityTermsMatchingPod(
  index: AffinityTermIndex,
  pod: PodInfo,
  namespaceLabels: Labels,
): readonly IndexedAffinityTerm[] {
  const matching: IndexedAffinityTerm[] = []
  if (index.size === 0) return matching
  const labels = ['', ...Object.entries(pod.labels).map(toLabelIndexKey)]
  for (const namespace of ['', pod.namespace])
    for (const label of labels)
      index.get(`${namespace}\0${label}`)?.forEach((entry) => {
        if (affinityTermMatchesPod(entry.term, pod, namespaceLabels)) matching.push(entry)
      })
  return matching
}

/** Counts the pods that have the term, per topology domain. */
export const countPodsWithAffinityTermByTopology = (
  { term: { topologyKey }, podCounts }: IndexedAffinityTerm,
  singleHosts: boolean,
): TopologyDomainCounts =>
  aggregateMapEntriesMemoized(podCounts, `held ${topologyKey} ${singleHosts}`, () =>
    createTopologyCountAggregator(({ node, pods }) => {
      const builder = new TopologyDomainCountsBuilder(node, singleHosts)
      builder.count(topologyKey, pods, pods)
      return builder.tally()
    }),
  )
