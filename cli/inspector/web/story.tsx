/** The milestones of a run, which stay above every view. */
import { formatVirtualTime } from '#runtime/base/options/duration'
import type { StoryLine } from '../protocol.ts'
import type { PanelProps } from './state.ts'
import { Words } from './words.tsx'

export function Story({ trace, step, select, lines }: PanelProps & { lines: readonly StoryLine[] }) {
  const current = lines.findLast((line) => line.step <= step)
  return (
    <section class="story" aria-label="Story">
      {lines.map((line) => (
        <button aria-current={line === current} onClick={() => select({ step: String(line.step), why: undefined })}>
          <span>
            <time>{formatVirtualTime(trace.getTimeMs(line.step))}</time> <Words text={line.text} />
          </span>
        </button>
      ))}
    </section>
  )
}
