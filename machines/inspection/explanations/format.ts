/** Explanations as text. */
import { formatShortTime } from '#runtime/diagrams/text'
import type { Explanation } from '../changes/types.ts'

/**
 * Formats an explanation: the question, and then each line with its virtual time.
 *
 * @example
 * console.log(formatExplanation(cluster.why('deployment/web')))
 */
export const formatExplanation = ({ question, lines }: Explanation): string =>
  [question, ...lines.map(({ atMs, text }) => `${formatShortTime(atMs).padStart(8)}  ${text}`)].join('\n')
