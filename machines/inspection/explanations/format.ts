/** Explanations as text. */
import type { Explanation } from '../changes/types.ts'

function formatTime(ms: number): string {
  if (ms < 59_950) return `${(ms / 1_000).toFixed(1)}s`
  const seconds = Math.max(60, Math.floor(ms / 1_000))
  return `${Math.floor(seconds / 60)}m${String(seconds % 60).padStart(2, '0')}s`
}

/**
 * Formats an explanation: the question, and then each line with its virtual time.
 *
 * @example
 * console.log(formatExplanation(cluster.why('deployment/web')))
 */
export const formatExplanation = ({ question, lines }: Explanation): string =>
  [question, ...lines.map(({ atMs, text }) => `${formatTime(atMs).padStart(8)}  ${text}`)].join('\n')
