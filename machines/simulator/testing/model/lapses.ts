/** Watches the conditions of a model's states where they are not required, so that a lapse can cause a warning. */
import { resolveWait } from '#cluster/waiting'
import { formatRoundedDuration, formatVirtualTime } from '#runtime/options/duration'
import type { GoalRequest } from '../engine/conditions.ts'
import { Goal } from '../engine/goal.ts'
import type { TestRun } from '../engine/run.ts'
import { formatPath, getLastStep, type PlannedPath } from './path.ts'

/** For how long the last state of a path is watched in the look-ahead. */
const HOLD_MS = 600_000
/** The pause during that time between the evaluations of a condition that takes time, such as one with a request. */
const HOLD_POLL_PAUSE_MS = 10_000

/** Measures for how long a condition is false. */
class LapseWatch {
  readonly name: string
  /** When the condition was first false, and what it read then. */
  first: { readonly atMs: number; readonly reads: readonly string[] } | undefined
  durationMs = 0
  private readonly run: TestRun
  private readonly goal: Goal
  private lastFalseMs: number | undefined

  constructor(run: TestRun, request: GoalRequest) {
    this.name = request.name
    this.run = run
    this.goal = new Goal(run, run.names, { ...request, wait: resolveWait(request.name) })
  }

  get advancesTime(): boolean {
    return this.goal.advancesTime
  }

  /** Evaluates the condition, and returns its value. See `Goal.sample`. */
  sample(pauseMs?: number): boolean | undefined {
    const isTrue = this.trySample(pauseMs)
    if (isTrue === undefined) return undefined
    const { now } = this.run.cluster.clock
    this.durationMs += now - (this.lastFalseMs ?? now)
    this.lastFalseMs = isTrue ? undefined : now
    if (!isTrue) this.first ??= { atMs: now, reads: this.goal.condition.describeReads() }
    return isTrue
  }

  private trySample(pauseMs: number | undefined): boolean | undefined {
    try {
      return this.goal.sample(pauseMs)
    } catch (error) {
      if (this.run.hasEnded) throw error
      // Outside its state, a condition may ask for something that does not exist, such as a kind that the action defines.
      return false
    }
  }
}

/** Watches the conditions of a step's target state from before the step's action. */
export class StepWatch {
  readonly stop: () => void
  private readonly run: TestRun
  private readonly targets: readonly LapseWatch[]
  /** For each state that the step does not leave, its condition with the snapshot from before the step. */
  private readonly kept = new Map<LapseWatch, LapseWatch>()
  private isBeforeAction = true

  /** @param keptSources The conditions, in the previous snapshot, of the states that the step does not leave. */
  constructor(run: TestRun, targets: readonly GoalRequest[], keptSources: readonly GoalRequest[]) {
    this.run = run
    this.targets = targets.map((request) => new LapseWatch(run, request))
    for (const target of this.targets) {
      const source = keptSources.find(({ name }) => name === target.name)
      if (source !== undefined) this.kept.set(target, new LapseWatch(run, source))
    }
    this.stop = run.monitor(() => this.update())
    this.isBeforeAction = false
  }

  /** Whether some condition has been false, so that the state's being true says something about the action. */
  get hasSeenChange(): boolean {
    return this.targets.some(({ first }) => first !== undefined)
  }

  /** Warns of each state that the last step of `path` does not leave, and that has been false. */
  reportLapses(path: PlannedPath): void {
    const { event } = getLastStep(path)
    for (const { name, first, durationMs } of this.kept.keys()) {
      if (first === undefined) continue
      const message =
        `"${event.type}" does not leave the state "${name}", but its condition was false for ` +
        `${formatRoundedDuration(durationMs)}, from ${formatVirtualTime(first.atMs)}. ` +
        `To forbid that, add the condition to "always". If it is expected, declare the transition on "${name}", with reenter: true.`
      const details = [`Path: ${formatPath(path)}`, ...first.reads]
      this.run.warn({
        id: `state-lapse:${name}`,
        property: `lapse of ${name} during ${event.type}`,
        atMs: first.atMs,
        message,
        details,
      })
    }
  }

  private update(): void {
    for (const target of this.targets) {
      const source = this.kept.get(target)
      if (source === undefined && this.hasSeenChange) continue
      if (target.sample() !== false) continue
      // If an evaluation takes time, two results may differ only because the system has recovered between them.
      const areComparable = this.isBeforeAction || !target.advancesTime
      // A condition that tells the two snapshots apart is meant to be false until the action has had its effect.
      if (areComparable && source?.sample() === true) this.kept.delete(target)
    }
  }
}

/** Watches the conditions of the state in which `path` has ended, until ten minutes into the look-ahead. */
export function holdLastState(run: TestRun, path: PlannedPath, conditions: readonly GoalRequest[]): void {
  if (conditions.length === 0) return
  const watches = conditions.map((request) => new LapseWatch(run, request))
  const startMs = run.cluster.now
  run.monitorLookAhead(HOLD_MS, () => {
    for (const watch of watches) if (watch.first === undefined) watch.sample(HOLD_POLL_PAUSE_MS)
  })
  run.onFinish(() => {
    for (const { name, first } of watches) {
      if (first === undefined || run.hasEnded) continue
      const message =
        `the state "${name}" did not last: with no further event, its condition turned false ` +
        `${formatRoundedDuration(first.atMs - startMs)} after the path had ended. ` +
        'If the state is meant to end by itself, give it an "after" transition, or give its condition a stableFor.'
      const details = [`Path: ${formatPath(path)}`, ...first.reads]
      run.warn({ id: `short-lived-state:${name}`, property: `hold of ${name}`, atMs: first.atMs, message, details })
    }
  })
}
