/** Plots the requests of `cluster.traffic` for a timeline: how many were sent in each second, and how long they took. */

import { groupBy } from '#actor-model/base/collections'
import { addLatency, EMPTY_HISTOGRAM, summarizeLatency } from '#machines/container/network/latency'
import type { TimelinePlot } from '#runtime/diagrams/timeline/types'
import type { ClusterTrace, TracedTrafficResult } from '../trace/trace.ts'
import { findSendingTimes } from './sending-times.ts'

/** Faster responses show only the jitter of the network. */
const MIN_PLOTTED_LATENCY_MS = 10
const MAX_REQUEST_SAMPLES = 600
const ROUNDING_ERROR_MS = 0.5

/** The layers of a plot of requests, from the bottom up. */
const REQUEST_TONES = ['failed', 'healthy', 'unanswered'] as const

export interface CountedRequest extends TracedTrafficResult {
  /** The time of the result. */
  readonly atMs: number
}

interface SentRequest {
  readonly sentAtMs: number
  readonly tone: (typeof REQUEST_TONES)[number]
  /** The step of the result, if the request has one. */
  readonly step?: number
}

const getGenerator = (trace: ClusterTrace, { step }: TracedTrafficResult): number => trace.steps[step]?.actor ?? -1

/** Turns `web:80/cart` into `/cart at web:80`. The path comes first, because a long label is truncated. */
const formatUrlLabel = (url: string): string => url.replace(/^([^/]+)(\/.*)$/, '$2 at $1')

/**
 * Lists the results of one traffic generator after the other, so that the plots are in the order of their starts.
 * If a host has traffic to several ports or paths, each is a target of its own.
 */
export function listRequestResults(trace: ClusterTrace): CountedRequest[] {
  return groupBy(trace.trafficResults, ({ target }) => target)
    .flatMap((results) => {
      const hasSeveralUrls = results.some(({ url }) => url !== results[0].url)
      return results.map((result) => ({
        ...result,
        ...(hasSeveralUrls && { target: formatUrlLabel(result.url ?? result.target) }),
        atMs: trace.getTimeMs(result.step),
      }))
    })
    .sort((a, b) => getGenerator(trace, a) - getGenerator(trace, b))
}

/** Lists the requests of the generators that have these results, including those that are still open when the trace ends. */
function listSentRequests(trace: ClusterTrace, results: readonly CountedRequest[]): SentRequest[] {
  return groupBy(results, (result) => getGenerator(trace, result)).flatMap((own) => {
    const { byResult, open } = findSendingTimes(trace, getGenerator(trace, own[0]))
    const finished = own.map(({ step, counter, atMs, durationMs }): SentRequest => {
      // The trace lacks the start of a request that was under way when the trace began.
      const sentAtMs = byResult.get(step) ?? atMs - durationMs
      return { sentAtMs, tone: counter === 'failed' ? 'failed' : 'healthy', step }
    })
    return [...finished, ...open.map((sentAtMs): SentRequest => ({ sentAtMs, tone: 'unanswered' }))]
  })
}

/**
 * Plots the requests to each target at the time at which they were sent, in the colour of their result. Results come in
 * bursts, as when a timeout ends many requests, so their times would show a rate that was never sent.
 */
export function plotRequests(
  trace: ClusterTrace,
  all: readonly CountedRequest[],
  startMs: number,
  endMs: number,
  isInteractive: boolean,
): TimelinePlot[] {
  const periods = listUnskippedPeriods(trace, startMs, endMs)
  const unskippedMs = periods.reduce((sum, [fromMs, toMs]) => sum + toMs - fromMs, 0)
  const intervalMs = 1_000 * Math.ceil((unskippedMs + 1) / 1_000 / MAX_REQUEST_SAMPLES)
  // A steady rate has requests exactly on the borders, and the rounding of its timers must not move one to the interval before.
  const toIndex = (atMs: number): number => Math.floor((atMs - startMs + ROUNDING_ERROR_MS) / intervalMs)
  // An interval that a skip cuts short has no sample unless a request failed, so the previous rate goes on.
  const indexes = periods.flatMap(([fromMs, toMs]) => {
    const first = Math.ceil((fromMs - startMs) / intervalMs)
    const end = toMs === endMs ? toIndex(toMs) + 1 : toIndex(toMs)
    return Array.from({ length: end - first }, (_, i) => first + i)
  })
  return groupBy(all, ({ target }) => target).flatMap((results) => {
    const requests = listSentRequests(trace, results).filter(({ sentAtMs }) => sentAtMs >= startMs && sentAtMs <= endMs)
    const failures = requests.filter(({ tone }) => tone === 'failed')
    const succeeded = requests.filter(({ tone }) => tone === 'healthy').length
    const isWorthPlotting = failures.length > 0 || succeeded > 1
    if (!isWorthPlotting) return []
    // Most runs end just after a request was sent, which is not worth a colour in the legend.
    const lastMs = trace.getTimeMs(trace.steps.length - 1)
    const hasLongWait = requests.some(({ tone, sentAtMs }) => tone === 'unanswered' && lastMs - sentAtMs >= intervalMs)
    const tones = REQUEST_TONES.filter((tone) => tone !== 'unanswered' || hasLongWait)
    const rates = new Map(indexes.map((index) => [index, tones.map(() => 0)]))
    for (const sent of groupBy(requests, ({ sentAtMs }) => toIndex(sentAtMs))) {
      const index = toIndex(sent[0].sentAtMs)
      const rate = tones.map((tone) => (sent.filter((each) => each.tone === tone).length * 1_000) / intervalMs)
      if (rates.has(index) || rate[0] !== 0) rates.set(index, rate)
    }
    const links = groupBy(failures, ({ sentAtMs }) => toIndex(sentAtMs)).map(([{ sentAtMs, step = -1 }]) => {
      const fromMs = startMs + toIndex(sentAtMs) * intervalMs
      return { startMs: fromMs, endMs: Math.min(endMs, fromMs + intervalMs), step, label: 'Show a failed request' }
    })
    return {
      label: `${failures.length} of ${failures.length + succeeded} failed: ${results[0].target}`,
      tones,
      ...(isInteractive && { links }),
      samples: [...rates].sort(([a], [b]) => a - b).map(([i, values]) => [startMs + i * intervalMs, values] as const),
    }
  })
}

/** Plots the median duration of the requests that end in each interval, and above it the 99th percentile. */
export function plotLatencies(all: readonly CountedRequest[], startMs: number, endMs: number): TimelinePlot[] {
  const shown = all.filter(({ atMs }) => atMs >= startMs && atMs <= endMs)
  const busySeconds = new Set(shown.map(({ atMs }) => Math.floor(atMs / 1_000))).size
  const intervalMs = 1_000 * Math.ceil(busySeconds / MAX_REQUEST_SAMPLES)
  const toIndex = ({ atMs }: CountedRequest): number => Math.floor((atMs - startMs) / intervalMs)
  const isSlowResponse = ({ counter, durationMs }: CountedRequest) =>
    counter === 'succeeded' && durationMs >= MIN_PLOTTED_LATENCY_MS
  return groupBy(shown, ({ target }) => target).flatMap((results) => {
    if (!results.some(isSlowResponse)) return []
    const samples = new Map<number, readonly number[]>()
    for (const interval of groupBy(
      results.toSorted((a, b) => a.atMs - b.atMs),
      toIndex,
    )) {
      const histogram = interval.reduce((sum, { durationMs }) => addLatency(sum, durationMs), EMPTY_HISTOGRAM)
      const { p50, p99 } = summarizeLatency(histogram)
      const atMs = startMs + toIndex(interval[0]) * intervalMs
      // The layers of a plot are stacked, so the upper one is the difference.
      samples.set(atMs, [p50, p99 - p50])
      // The next interval replaces this sample if it has requests.
      samples.set(Math.min(endMs, atMs + intervalMs), [0, 0])
    }
    return { label: `p50 and p99: ${results[0].target}`, tones: ['median', 'tail'] as const, samples: [...samples] }
  })
}

/** Lists the periods between the skips of idle time. */
function listUnskippedPeriods(trace: ClusterTrace, startMs: number, endMs: number): [fromMs: number, toMs: number][] {
  const skips = trace.listSkips().filter(({ fromMs, toMs }) => toMs > startMs && fromMs < endMs)
  return [startMs, ...skips.map(({ toMs }) => toMs)]
    .map((fromMs, i): [number, number] => [fromMs, skips[i]?.fromMs ?? endMs])
    .filter(([fromMs, toMs]) => fromMs <= toMs)
}

/** Returns the times at which the failures in a plot of requests begin and end. */
export function listOutageBoundsMs({ samples }: TimelinePlot): number[] {
  const first = samples.findIndex(([, [failed]]) => failed !== 0)
  const last = samples.findLastIndex(([, [failed]]) => failed !== 0)
  return first < 0 ? [] : [samples[first], samples[last + 1]].flatMap((sample) => sample?.[0] ?? [])
}
