/**
 * Estimates how long a search takes in real time, enforces a `--budget` that is a duration, and passes on
 * what one script of an operator has learned to the next.
 */

import { formatElapsedTime } from '#actor-model/options/duration'
import { parseOptions, positiveMillisecondsSchema } from '#actor-model/options/parse'
import { hasFailed } from '#runtime/testing/engine/verdict'
import {
  getHarmKey,
  type SearchHints,
  type SearchJob,
  type SearchJobResult,
  type SearchPacer,
} from '#runtime/testing/search/search'
import type { WriteFindings } from '#runtime/testing/search/systematic/coverage'
import { getSystematicKind } from '#runtime/testing/search/systematic/fault-points'
import { getFaultPointKey } from '#runtime/testing/search/systematic/order'
import type { LearnedVariation } from '#runtime/testing/search/systematic/variation'
import { pluralize, printErrorLine } from '../../output/terminal.ts'

/** The number of runs to measure before printing an estimate. */
const SAMPLE_RUNS = 3
/** The approximate number of extra runs that are needed to confirm or minimize one finding. */
const RUNS_PER_FINDING = 3
/** The highest budget that a search accepts. */
const UNLIMITED_RUNS = 1_000_000_000

/**
 * Parses `--budget`, which is either a number of runs or a duration such as `'5m'`.
 *
 * @throws {UsageError} When text is not a duration greater than zero.
 */
export function parseBudget(budget: number | string | undefined): { runs: number | undefined; timeMs: number } {
  if (typeof budget !== 'string') return { runs: budget, timeMs: Infinity }
  return { runs: UNLIMITED_RUNS, timeMs: parseOptions(positiveMillisecondsSchema, budget, 'budget') }
}

/** Times the searches of one command, which run one after another. */
export class SearchTimer implements SearchPacer {
  private readonly now: () => number
  private readonly budgetMs: number
  private readonly minAnnouncedMs: number
  private endMs: number | undefined
  private search = { name: '', workers: 1, endMs: Infinity }
  private durationsMs: number[] = []
  /** The shortest duration of a run with each finding, in milliseconds. The minimum excludes a worker's warm-up. */
  private readonly findings = new Map<string, number>()
  private batch = { total: 0, finished: 0, isEstimated: false, noun: '' }
  private lastEventMs = 0
  private readonly learned: LearnedVariation[] = []
  private readonly triedKinds: string[] = []
  private readonly faultPoints = new Set<string>()

  /** @param options.minAnnouncedMs The duration, measured or estimated, below which work is not mentioned. */
  constructor(budgetMs = Infinity, { now = () => performance.now(), minAnnouncedMs = 0 } = {}) {
    this.minAnnouncedMs = minAnnouncedMs
    this.budgetMs = budgetMs
    this.now = now
  }

  /** Gives a search an equal share of the time that is left. `searchesLeft` includes this one. */
  startSearch(name: string, searchesLeft: number, workers = 1): void {
    const now = this.now()
    this.endMs ??= now + this.budgetMs
    this.search = { name, workers, endMs: now + (this.endMs - now) / searchesLeft }
    this.durationsMs = []
    this.findings.clear()
  }

  notePlan(jobs: readonly SearchJob[]): void {
    this.batch = {
      total: jobs.length,
      finished: 0,
      isEstimated: false,
      noun: jobs[0]?.faults?.length === 1 ? 'one fault' : 'two faults',
    }
    this.lastEventMs = this.now()
  }

  /** @param durationMs Default: the time since the plan or the previous result. */
  noteResult(jobResult: SearchJobResult, durationMs = this.now() - this.lastEventMs): void {
    // The budget does not limit random runs, so they must not use up the time for the points that follow them.
    if (jobResult.job.part === 'random') this.extendBudget(this.now() - this.lastEventMs)
    this.lastEventMs = this.now()
    const found = jobResult.found as WriteFindings | undefined
    if (found?.referenceRun?.learned !== undefined) {
      this.learned.push(found.referenceRun.learned)
      for (const fault of found.nextFaults) this.faultPoints.add(getFaultPointKey(fault))
      if (durationMs >= this.minAnnouncedMs)
        printErrorLine(
          `${this.search.name}: the runs without faults took ${formatElapsedTime(roundEstimate(durationMs))}`,
        )
    }
    if (!jobResult.job.faults?.length) return
    if (this.learned.length > 0) this.triedKinds.push(...jobResult.job.faults.map(getSystematicKind))
    this.durationsMs.push(durationMs)
    const key = getHarmKey(jobResult.result)
    if (hasFailed(jobResult)) this.findings.set(key, Math.min(durationMs, this.findings.get(key) ?? Infinity))
    this.batch.finished++
    const hasSample = this.batch.finished >= Math.min(SAMPLE_RUNS, this.batch.total)
    if (this.batch.isEstimated || !(hasSample || this.isOver())) return
    this.batch.isEstimated = true
    this.announceEstimate()
  }

  getHints(): SearchHints | undefined {
    const timeLeftMs = this.budgetMs < Infinity ? (this.endMs ?? 0) - this.now() : undefined
    if (timeLeftMs === undefined && this.learned.length === 0) return undefined
    const earlierFaults = { triedKinds: [...this.triedKinds], points: [...this.faultPoints] }
    return { timeLeftMs, learned: [...this.learned], earlierFaults }
  }

  /**
   * Whether the search has used up its share of the time, counting the time to confirm findings. Until it has tried a
   * fault, it may use the shares of the later searches too.
   */
  isOver(): boolean {
    if (this.durationsMs.length === 0) return this.now() >= (this.endMs ?? Infinity)
    const reservedMs = [...this.findings.values()].reduce((sum, ms) => sum + ms * RUNS_PER_FINDING, 0)
    return this.now() + reservedMs >= this.search.endMs
  }

  private extendBudget(extraMs: number): void {
    if (this.endMs !== undefined) this.endMs += extraMs
    this.search.endMs += extraMs
  }

  private announceEstimate(): void {
    const { name, workers, endMs } = this.search
    const { total, finished, noun } = this.batch
    // The median is used, because each worker's first duration also includes its runs without faults.
    const medianMs = this.durationsMs.toSorted((a, b) => a - b)[Math.floor((this.durationsMs.length - 1) / 2)] ?? 0
    const estimateMs = Math.ceil(total / workers) * medianMs
    if (estimateMs < this.minAnnouncedMs) return
    const time = formatElapsedTime(roundEstimate(estimateMs))
    const allowed = finished + Math.ceil((Math.max(0, endMs - this.now()) * workers) / medianMs)
    const limit = allowed < total ? `; the budget allows about ${allowed}` : ''
    printErrorLine(
      `${name}: ${pluralize(total, 'run')} with ${noun}, about ${time} on ${pluralize(workers, 'worker')}${limit}`,
    )
  }
}

const roundEstimate = (ms: number): number =>
  ms < 120_000 ? Math.ceil(ms / 1_000) * 1_000 : Math.round(ms / 60_000) * 60_000
