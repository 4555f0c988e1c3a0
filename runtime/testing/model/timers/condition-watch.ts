/**
 * Records when the condition of one state becomes true and false during a step of a model-based test. `TimedStep` and
 * its subclasses compare those times with the delays of the model's `after` transitions. The watch also keeps what the
 * condition read at those moments, for the report of a state that has ended too early or begun too late.
 */

import { formatSimulatedTime } from '#actor-model/options/duration'
import { POLL_ALLOWANCE_MS } from '#runtime/cluster/waits/poll-timer'
import { describeUnmetCondition } from '#runtime/cluster/waits/readiness'
import { resolveWait } from '#runtime/cluster/waits/waiting'
import { ConditionObserver } from '../../engine/evaluation/observer.ts'
import type { TestRun } from '../../engine/run.ts'
import type { EventuallyRequest } from '../../engine/run-conditions.ts'
import type { DiagnosticInput } from '../../engine/verdict.ts'
import { EventuallyCondition } from '../../engine/waiting/eventually.ts'

/** Notes when a condition becomes true and false, without requiring either. */
export class ConditionWatch {
  readonly name: string
  /** When the condition last became true. */
  reachedAtMs: number | undefined
  /** When the condition first turned from true to false, and what it read then. */
  end: (Pick<DiagnosticInput, 'details' | 'reads'> & { readonly atMs: number }) | undefined
  /** What the condition read, and what blocked it, if it was false at its deadline. */
  overdue: Pick<DiagnosticInput, 'details' | 'reads'> | undefined
  /** When the watch began, until its first evaluation has ended. */
  unevaluatedSinceMs: number | undefined
  private deadlineMs = Infinity
  private readonly run: TestRun
  private readonly eventually: EventuallyCondition
  private readonly observer: ConditionObserver
  private isTrue: boolean

  /** @param isTrue Whether an earlier step has seen the condition to be true. */
  constructor(run: TestRun, request: EventuallyRequest, isTrue = false) {
    const { name } = request
    this.name = name
    this.run = run
    this.isTrue = isTrue
    this.observer = new ConditionObserver(run, request)
    this.eventually = new EventuallyCondition(run, { ...request, wait: resolveWait(name) })
  }

  get advancesTime(): boolean {
    return this.eventually.advancesTime
  }

  get hasActorChanged(): boolean {
    return this.eventually.hasActorChanged
  }

  /** Makes the watch note what blocks the condition, if the condition is still false at `atMs`. */
  setDeadline(atMs: number): void {
    this.deadlineMs = atMs
    if (atMs > this.run.cluster.system.now) this.run.cluster.clock.scheduleObservation(atMs)
  }

  /** Evaluates the condition, and returns whether it is true. */
  update(): boolean {
    return this.record(this.eventually.holds())
  }

  /** Whether the condition has been false, or may be by now. It has no effect on the run. */
  mayHaveEnded(): boolean {
    return this.end !== undefined || this.observer.observe() !== true
  }

  /** Like `update`, for an observer. See `EventuallyCondition.sample`. */
  sample(): void {
    // A change that the watch of a real cluster has missed would seem to come late, or never.
    this.eventually.condition.requireEveryWrite(this.run.cluster)
    const isTrue = this.eventually.sample()
    if (isTrue !== undefined) this.record(isTrue)
  }

  private record(isTrue: boolean): boolean {
    const { now } = this.run.cluster.system
    const { condition } = this.eventually
    const wasTrue = this.isTrue
    this.isTrue = isTrue
    // A condition that is true at its first evaluation has not been seen to change, unless that evaluation has blocked.
    const { unevaluatedSinceMs = now } = this
    const isPrompt = now <= unevaluatedSinceMs + POLL_ALLOWANCE_MS
    if (isTrue && !wasTrue) this.reachedAtMs = isPrompt ? unevaluatedSinceMs : now
    this.unevaluatedSinceMs = undefined
    if (!this.isTrue && now >= this.deadlineMs && this.overdue === undefined) {
      const { details, ...cause } = describeUnmetCondition(this.run.cluster, condition)
      this.overdue = { ...cause, details: [`At ${formatSimulatedTime(now)}, when it was due:`, ...details] }
    }
    // As for an `always`, the write that ended the state explains it, so the objects that were read are left out.
    if (wasTrue && !isTrue)
      this.end ??= { atMs: now, details: condition.describeReads(), reads: { ...condition.summarize(), objects: [] } }
    return this.isTrue
  }
}
