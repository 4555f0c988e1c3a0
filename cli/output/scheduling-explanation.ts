/** Formats the scheduler's explanation of a pod's placement for the terminal. */
import { alignTableColumns } from '#api/printers/format-table'
import type { NodeFitExplanation, SchedulingExplanation } from '#machines/control-plane/kube-scheduler/explain'
import { colorize } from './terminal.ts'

/** @param node The node that the pod was scheduled on; undefined if that is unknown or the pod is unscheduled. */
export function formatSchedulingExplanation(explanation: SchedulingExplanation, node?: string): readonly string[] {
  return [
    colorize('bold', formatHeadline(explanation, node)),
    ...formatPreemption(explanation),
    '',
    formatNodeTable(explanation),
    '',
  ]
}

function formatHeadline({ pod, best, message, gated }: SchedulingExplanation, node: string | undefined): string {
  if (gated !== undefined) return `${pod} is not queued: ${gated.reasons.join(', ')}`
  if (message !== undefined) return `${pod} is unschedulable: ${message}`
  if (node !== undefined && best.length > 1)
    return `${pod} was scheduled on ${node}; tied with ${formatTiedNodes(best, node)}`
  if (node !== undefined) return `${pod} was scheduled on ${node}`
  return best.length === 1
    ? `${pod} would be scheduled on ${best[0]}`
    : `${pod} would be scheduled on one of ${best.join(', ')}`
}

const formatTiedNodes = (best: readonly string[], node: string): string =>
  best.filter((candidate) => candidate !== node).join(', ')

const formatPreemption = ({ preemption }: SchedulingExplanation): readonly string[] =>
  preemption.map(
    ({ node, victims, best }) =>
      `${best ? '* ' : '  '}preemption on ${node} would evict ${victims.join(', ')}${best ? ' (preferred)' : ''}`,
  )

/** Lists feasible nodes first, by descending score. */
function formatNodeTable({ nodes, best, gated }: SchedulingExplanation): string {
  const plugins = [...new Set(nodes.flatMap(({ scores }) => Object.keys(scores)))]
  const sorted = [...nodes].sort((a, b) => rankNode(b) - rankNode(a))
  const rows = sorted.map((node) => [
    gated === undefined && best.includes(node.node) ? `* ${node.node}` : `  ${node.node}`,
    node.total === undefined ? '' : String(node.total),
    ...plugins.map((plugin) => {
      const score = node.scores[plugin]
      return score === undefined ? '' : `${score.normalized}×${score.weight}`
    }),
    formatRejectionReasons(node),
  ])
  return alignTableColumns([
    ['  NODE', 'TOTAL', ...plugins.map((plugin) => plugin.toUpperCase()), 'REASON'],
    ...rows,
  ]).trimEnd()
}
const rankNode = ({ fits, total = 0 }: NodeFitExplanation): number => (fits ? 1 + total : 0)

function formatRejectionReasons({ filter, rejectionWithNominatedPods, passedOver, fits }: NodeFitExplanation): string {
  if (passedOver) return 'skipped: enough feasible nodes were found'
  const rejections = Object.entries(filter).flatMap(([plugin, result]) =>
    result === 'passed' ? [] : [`${plugin}: ${result.reasons.join(', ')}`],
  )
  if (rejectionWithNominatedPods !== undefined)
    rejections.push(`${rejectionWithNominatedPods.reasons.join(', ')} (counting nominated pods)`)
  if (rejections.length > 0) return rejections.join('; ')
  return fits ? '' : 'excluded before filtering'
}
