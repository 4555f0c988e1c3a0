/**
 * A time axis that shortens the quiet periods that would fill most of it. Between any two changes, a longer period is
 * never narrower than a shorter one.
 */
import type { TimelineDiagram } from './types.ts'

/** A part of the axis within which position is proportional to time. */
export interface TimeSpan {
  readonly startMs: number
  readonly endMs: number
  readonly left: number
  readonly right: number
  readonly isShortened: boolean
}

const MIN_SHORTENED_MS = 4_000
/** Less time than this would be a sliver even beside shortened gaps. */
const MIN_MAGNIFIED_MS = 100
/** An even axis is easier to read, so it is kept unless shortening magnifies the rest by this factor. */
const MIN_MAGNIFICATION = 1.5

/**
 * Returns the length at which to draw each gap between changes.
 *
 * The longest gaps each contain one block, which is as long as the shortest of them. If a block is longer than all the
 * time outside the blocks, periods are ordered first by their number of blocks, and then by their other time. Drawing
 * each block as long as all that other time keeps this order.
 */
function shortenGaps(gapsMs: readonly number[]): readonly number[] {
  const totalMs = sum(gapsMs)
  let shorterMs = totalMs
  for (const [i, blockMs] of gapsMs.toSorted((a, b) => b - a).entries()) {
    shorterMs -= blockMs
    if (shorterMs < MIN_MAGNIFIED_MS) break
    const blocks = i + 1
    const cutMs = blockMs - Math.max(MIN_SHORTENED_MS, totalMs - blocks * blockMs)
    const magnification = totalMs / (totalMs - blocks * cutMs)
    if (magnification >= MIN_MAGNIFICATION) return gapsMs.map((gapMs) => (gapMs >= blockMs ? gapMs - cutMs : gapMs))
  }
  return gapsMs
}

export class TimeScale {
  readonly spans: readonly TimeSpan[]

  constructor({ startMs, endMs, changesMs, maxGapMs }: TimelineDiagram, left: number, right: number) {
    const times = [startMs, ...changesMs.filter((atMs) => atMs > startMs && atMs < endMs), Math.max(endMs, startMs + 1)]
    const gaps = times
      .slice(1)
      .map((atMs, i) => ({ startMs: times[i] ?? atMs, endMs: atMs }))
      .filter((gap) => getDurationMs(gap) > 0)
    const gapsMs = gaps.map(getDurationMs)
    const lengthsMs = maxGapMs === undefined ? shortenGaps(gapsMs) : gapsMs.map((gapMs) => Math.min(gapMs, maxGapMs))
    const pxPerMs = (right - left) / sum(lengthsMs)
    const spans: TimeSpan[] = []
    for (const [i, gap] of gaps.entries()) {
      const lengthMs = lengthsMs[i] ?? 0
      const previous = spans.at(-1)
      const x = previous?.right ?? left
      const span = { ...gap, left: x, right: x + lengthMs * pxPerMs, isShortened: lengthMs < getDurationMs(gap) }
      if (previous === undefined || previous.isShortened || span.isShortened) spans.push(span)
      else spans[spans.length - 1] = { ...previous, endMs: span.endMs, right: span.right }
    }
    this.spans = spans
  }

  /** Returns the position of a time, in px. A time outside the diagram maps to the nearer end. */
  toX(atMs: number): number {
    const { startMs, endMs, left, right } = this.findSpan((span) => atMs < span.endMs)
    return left + clamp((atMs - startMs) / (endMs - startMs)) * (right - left)
  }

  /** The inverse of `toX`. */
  toMs(x: number): number {
    const { startMs, endMs, left, right } = this.findSpan((span) => x < span.right)
    return startMs + clamp((x - left) / (right - left)) * (endMs - startMs)
  }

  private findSpan(matches: (span: TimeSpan) => boolean): TimeSpan {
    return this.spans.find(matches) ?? (this.spans.at(-1) as TimeSpan)
  }
}

const getDurationMs = ({ startMs, endMs }: { readonly startMs: number; readonly endMs: number }) => endMs - startMs
const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)
const clamp = (fraction: number): number => Math.min(1, Math.max(0, fraction))
