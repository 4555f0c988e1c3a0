/** A time axis that shortens quiet periods, so that a rollout of seconds is legible in a run of minutes. */
import type { TimelineDiagram } from './types.ts'

/** A part of the axis within which position is proportional to time. */
export interface TimeSpan {
  readonly startMs: number
  readonly endMs: number
  readonly left: number
  readonly right: number
  readonly isShortened: boolean
}

const DEFAULT_QUIET_MS = 8_000
/** A quiet period is as wide as this share of all the busy ones, and as `MIN_SHORTENED_SHARE` of `quietMs` at least. */
const SHORTENED_SHARE = 0.2
const MIN_SHORTENED_SHARE = 0.25
/** More quiet periods than this share the width of that many, so that they do not crowd out the busy ones. */
const MAX_FULL_WIDTH_PERIODS = 5

export class TimeScale {
  readonly spans: readonly TimeSpan[]

  constructor({ startMs, endMs, changesMs, quietMs = DEFAULT_QUIET_MS }: TimelineDiagram, left: number, right: number) {
    const times = [startMs, ...changesMs.filter((atMs) => atMs > startMs && atMs < endMs), Math.max(endMs, startMs + 1)]
    const gaps = times.slice(1).map((atMs, i) => ({ startMs: times[i] ?? atMs, endMs: atMs }))
    const busyMs = sum(gaps.map(getDurationMs).filter((durationMs) => durationMs < quietMs))
    const shortenedMs = Math.max(quietMs * MIN_SHORTENED_SHARE, busyMs * SHORTENED_SHARE)
    const periods: { startMs: number; endMs: number; isShortened: boolean }[] = []
    for (const gap of gaps) {
      const isShortened = getDurationMs(gap) >= Math.max(quietMs, 2 * shortenedMs)
      const previous = periods.at(-1)
      if (previous === undefined || previous.isShortened || isShortened) periods.push({ ...gap, isShortened })
      else previous.endMs = gap.endMs
    }
    const share = Math.min(1, MAX_FULL_WIDTH_PERIODS / periods.filter(({ isShortened }) => isShortened).length)
    const lengthsMs = periods.map((period) => (period.isShortened ? share * shortenedMs : getDurationMs(period)))
    const pxPerMs = (right - left) / sum(lengthsMs)
    let x = left
    this.spans = periods.map((period, i) => {
      const spanLeft = x
      x += (lengthsMs[i] ?? 0) * pxPerMs
      return { ...period, left: spanLeft, right: x }
    })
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
