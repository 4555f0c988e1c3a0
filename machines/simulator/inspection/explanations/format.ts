/** Explanations as text. */
import { addLabel } from '#cluster-core/queries/read-log'
import { formatShortTime } from '#runtime/diagrams/text'
import type { Explanation } from '../changes/types.ts'

/**
 * Formats an explanation: the question, and then each line with its virtual time. For a failed condition, it gives the
 * write that changed what the condition read, and then the causes of that write, oldest first.
 *
 * @example
 * console.log(formatExplanation(cluster.why('deployment/web')))
 */
export function formatExplanation({ question, lines }: Explanation): string {
  const select = (label: string): string[] => lines.filter((line) => line.label === label).map(({ text }) => text)
  const [write] = select('Changed by')
  if (write === undefined)
    return [question, ...lines.map(({ atMs, text }) => `${formatShortTime(atMs).padStart(8)}  ${text}`)].join('\n')
  const causes = lines.length > 1 ? select('Because') : ['no earlier cause is known']
  return [...addLabel('Changed by', [write]), ...addLabel('Because', causes)].join('\n')
}
