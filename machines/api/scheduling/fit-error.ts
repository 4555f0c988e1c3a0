/** Presents the scheduler's message about an unschedulable pod to users. */
import type { Node, Pod } from '#protocol/objects'
import { findUntoleratedTaint } from './tolerations.ts'

export const UNNAMED_TAINTS_REASON = 'node(s) had untolerated taint(s)'
const MAX_LISTED_TAINTS = 3

/** Removes what the PostFilter plugins appended, which says only that they could not help. */
export const omitPostFilterMessage = (message: string): string =>
  message.replace(/ (?:no new claims to deallocate, )?preemption: .*|(?<=\.) not found$/, '')

/**
 * Names the taints that keep an unschedulable pod off nodes, which the scheduler's message does only before 1.34.
 * Returns nothing for another pod, or if its message names them.
 */
export function describeUntoleratedTaints({ metadata, spec, status }: Pod, nodes: readonly Node[]): readonly string[] {
  const { reason, message = '' } = status?.conditions?.find(({ type }) => type === 'PodScheduled') ?? {}
  if (reason !== 'Unschedulable' || !message.includes(UNNAMED_TAINTS_REASON)) return []
  const nodesByTaint = new Map<string, string[]>()
  for (const node of nodes) {
    const taint = node.spec?.unschedulable ? undefined : findUntoleratedTaint(spec.tolerations, node.spec?.taints ?? [])
    if (taint === undefined) continue
    const text = `${taint.key}${taint.value ? `=${taint.value}` : ''}:${taint.effect}`
    nodesByTaint.set(text, [...(nodesByTaint.get(text) ?? []), node.metadata.name])
  }
  const taints = [...nodesByTaint].map(
    ([taint, names]) => `${taint} on ${names.length === 1 ? names[0] : `${names.length} nodes`}`,
  )
  if (taints.length === 0) return []
  const rest = taints.length > MAX_LISTED_TAINTS ? [`${taints.length - MAX_LISTED_TAINTS} more`] : []
  return [`Pod ${metadata.name} does not tolerate ${[...taints.slice(0, MAX_LISTED_TAINTS), ...rest].join(', ')}`]
}
