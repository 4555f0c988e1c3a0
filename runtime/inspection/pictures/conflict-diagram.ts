/** Draws the operations of a history that is not linearizable, as bars under the pods that served them. */
import type { TimelineDiagram, TimelineSection, TimelineTone } from '#runtime/diagrams/timeline/types'
import type { ConflictingOperation } from '../trace/trace.ts'

/** The share of the time span that is added on each side. */
const MARGIN = 0.04

function getTone({ isImpossible, endMs }: ConflictingOperation): TimelineTone {
  if (isImpossible) return 'impossible'
  return endMs === null ? 'unanswered' : 'answered'
}

export function plotConflict(
  conflict: readonly ConflictingOperation[],
  findStepAt: (atMs: number) => number,
): TimelineDiagram {
  const changesMs = conflict.flatMap(({ startMs, endMs }) => [startMs, endMs ?? startMs]).sort((a, b) => a - b)
  const firstMs = changesMs[0] ?? 0
  const lastMs = changesMs.at(-1) ?? 0
  const marginMs = Math.min(1, (lastMs - firstMs) * MARGIN)
  const endMs = lastMs + marginMs
  const toLane = (operation: ConflictingOperation) => {
    const { label, startMs } = operation
    const bar = { startMs, endMs: operation.endMs ?? endMs, step: findStepAt(startMs), label, tone: getTone(operation) }
    return { label, segments: [bar] }
  }
  const sections = [...new Set(conflict.map(({ server }) => server))].map(
    (server): TimelineSection => ({
      title: `Operations at ${server ?? 'an unknown pod'}`,
      plots: [],
      lanes: conflict.filter((operation) => operation.server === server).map(toLane),
    }),
  )
  // Requests take milliseconds, so the much longer gaps between them are drawn as wide as the longest request.
  const maxGapMs = Math.max(1, ...conflict.map((each) => (each.endMs ?? each.startMs) - each.startMs))
  return { startMs: firstMs - marginMs, endMs, changesMs, maxGapMs, marks: [], sections }
}
