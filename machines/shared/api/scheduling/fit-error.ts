/** Presents the scheduler's message about an unschedulable pod to users. */
import type { Node, PersistentVolumeClaim, Pod } from '#protocol/objects'
import { matchesNodeSelectorTerms } from '../selectors/selector.ts'
import { getPodClaims } from '../storage/pod-claims.ts'
import { findUntoleratedTaint } from './tolerations.ts'

const MAX_LISTED_TAINTS = 3

/** Removes what the PostFilter plugins appended, which says only that they could not help. */
export const omitPostFilterMessage = (message: string): string =>
  message.replace(/ (?:no new claims to deallocate, )?preemption: .*|(?<=\.) not found$/, '')

/**
 * Names the taints that keep an unschedulable pod off nodes, which the scheduler's message does only before 1.34.
 *
 * @param claims The cluster's PersistentVolumeClaims.
 */
export function describeUntoleratedTaints(
  pod: Pod,
  allNodes: readonly Node[],
  claims: readonly PersistentVolumeClaim[],
): readonly string[] {
  const { metadata, spec, status } = pod
  if (status?.conditions?.find(({ type }) => type === 'PodScheduled')?.reason !== 'Unschedulable') return []
  const terms = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms
  const isSelected = (node: Node): boolean =>
    Object.entries(spec.nodeSelector ?? {}).every(([key, value]) => node.metadata.labels?.[key] === value) &&
    (terms === undefined || matchesNodeSelectorTerms(terms, node))
  // A toleration would not help on a node that is cordoned or that the pod does not select.
  const nodes = allNodes.filter((node) => node.spec?.unschedulable !== true && isSelected(node))
  const toleratesSomeNode = nodes.some((node) => !findUntoleratedTaint(spec.tolerations, node.spec?.taints ?? []))
  if (toleratesSomeNode && mayWaitForClaims(pod, claims)) return []
  const nodesByTaint = new Map<string, string[]>()
  for (const node of nodes) {
    const taint = findUntoleratedTaint(spec.tolerations, node.spec?.taints ?? [])
    if (taint === undefined) continue
    const text = `${taint.key}${taint.value ? `=${taint.value}` : ''}:${taint.effect}`
    nodesByTaint.getOrInsert(text, []).push(node.metadata.name)
  }
  const taints = [...nodesByTaint].map(
    ([taint, names]) => `${taint} on ${names.length === 1 ? names[0] : `${names.length} nodes`}`,
  )
  if (taints.length === 0) return []
  const rest = taints.length > MAX_LISTED_TAINTS ? [`${taints.length - MAX_LISTED_TAINTS} more`] : []
  return [`Pod ${metadata.name} does not tolerate ${[...taints.slice(0, MAX_LISTED_TAINTS), ...rest].join(', ')}`]
}

/** A claim can make the scheduler give up before it looks at any node. */
function mayWaitForClaims(pod: Pod, claims: readonly PersistentVolumeClaim[]): boolean {
  const bound = claims.filter(
    ({ metadata, status }) => metadata.namespace === pod.metadata.namespace && status?.phase === 'Bound',
  )
  const isUnbound = ({ name }: { readonly name: string }) => !bound.some(({ metadata }) => metadata.name === name)
  return pod.spec.resourceClaims !== undefined || getPodClaims(pod).some(isUnbound)
}
