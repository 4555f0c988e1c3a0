/** The run of a model's path on a system that has no `Cluster`. */
import { Cluster } from '#cluster/cluster'
import { MIN_WINDOW_MS, resolveWait } from '#cluster/waiting'
import { type Attempt, describeLastAttempt } from '#cluster-core/condition'
import { UsageError } from '#runtime/options/usage-error'
import { ConditionInterpreter } from '../engine/condition-interpreter.ts'
import { describeAssertion, isAuthoringError, RunEndedError } from '../engine/errors.ts'
import { describeTimeout } from '../engine/goal.ts'
import { describeFailedAssertion, NEVER_TRUE_REMARK } from '../engine/properties.ts'
import type { Task } from '../engine/task.ts'
import {
  createDiagnostic,
  createRunResult,
  createWarning,
  type Diagnostic,
  type DiagnosticInput,
  type Requirement,
  type Warning,
  type WarningInput,
} from '../engine/verdict.ts'
import { getLastStep, isTimerEvent, type PlannedPath } from './path.ts'
import { listConditions, type PathOutcome, type PathRun, type StateCondition } from './path-run.ts'
import { getStepClaims } from './step-claims.ts'
import { StepLog } from './step-log.ts'
import type { ParsedModelTest } from './test-options.ts'

const POLL_INTERVAL_MS = 500
const OVERLAP_NEEDS_CLUSTER = 'overlap: setup must return a simulated cluster, or an object with a "cluster" field'

/** A wall clock. If the system under test has one in its `clock` field, its conditions are polled in real time. */
export interface ModelClock {
  /** Returns the milliseconds since an arbitrary fixed time. */
  now(): number
  sleep(durationMs: number): PromiseLike<unknown>
}

interface Invariant {
  readonly name: string
  readonly attempt: () => Promise<Attempt>
  wasTrue: boolean
}

/** The conditions are polled if the system has a clock, and are otherwise evaluated once. */
export class ExternalRun implements PathRun {
  readonly log = new StepLog()
  private readonly test: ParsedModelTest
  private readonly system: unknown
  private readonly clock: ModelClock | undefined
  private readonly onPoll: (() => void) | undefined
  private readonly startMs: number
  private readonly checks = new Set<string>()
  private readonly warnings: Warning[] = []
  private readonly invariants: Invariant[] = []
  private conditions = 0
  private ending: { readonly error: unknown } | undefined

  constructor(test: ParsedModelTest, system: unknown, onPoll?: () => void) {
    this.onPoll = onPoll
    this.test = test
    this.system = system
    this.clock = findRealClock(system)
    this.startMs = this.clock?.now() ?? 0
    const field = Object.entries(system ?? {}).find(([, value]) => value instanceof Cluster)?.[0]
    if (field !== undefined) this.warn(createIgnoredClusterWarning(field))
  }

  get hasEnded(): boolean {
    return this.ending !== undefined
  }

  warn(warning: WarningInput): void {
    this.warnings.push(createWarning(warning))
  }

  end(error: unknown): void {
    this.ending ??= { error }
  }

  start(): void {
    // This is refused now, and not only once the other paths have run.
    if (this.test.overlap) throw new UsageError(OVERLAP_NEEDS_CLUSTER)
    for (const [name, condition] of Object.entries(this.test.always)) {
      const interpreter = new ConditionInterpreter(this, 'always', name)
      const attempt = () => interpreter.attemptAsync(() => condition(this.system))
      this.invariants.push({ name, attempt, wasTrue: false })
      this.conditions++
    }
  }

  async verify(): Promise<void> {
    for (const invariant of this.invariants) {
      const { name, attempt, wasTrue } = invariant
      const { value, error } = await attempt()
      const details = error === undefined ? [] : [describeFailedAssertion(error)]
      if (value === false)
        throw new RunEndedError('failed', { ...createInvariantDiagnostic(name, 'violated'), details })
      if (value === undefined && wasTrue)
        throw new RunEndedError('failed', createInvariantDiagnostic(name, 'violated: the condition became undefined'))
      invariant.wasTrue = value === true
    }
  }

  async beginStep(path: PlannedPath): Promise<boolean> {
    const { test } = this
    const step = getLastStep(path)
    const from = path.at(-2)
    if (isTimerEvent(step.event) && !Object.hasOwn(test.events, step.event.type))
      throw new UsageError(
        `events: add an action for "${step.event.type}". Only on a simulated cluster does a timer need none.`,
      )
    // A system in real time is never run again without an action, so nothing is suspected there.
    if (from === undefined || this.clock !== undefined || !getStepClaims(test.machine, from, step).isChange) return true
    for (const condition of listConditions(test, this.system, step.state)) {
      // Outside its state, a condition may ask for something that does not exist.
      const attempt = await this.attempt(condition).catch(() => undefined)
      if (attempt?.value !== true) return true
    }
    this.log.noteUnseen('action')
    return true
  }

  async awaitState(path: PlannedPath): Promise<boolean> {
    const conditions = listConditions(this.test, this.system, getLastStep(path).state)
    this.conditions += conditions.length
    if (this.clock === undefined) await this.requireNow(conditions)
    else await this.poll(conditions, this.clock)
    return true
  }

  skipState(): never {
    throw new UsageError(OVERLAP_NEEDS_CLUSTER)
  }

  *assert(assertion: () => unknown): Task<unknown> {
    this.checks.add('assertions')
    return yield assertion()
  }

  finish(): Omit<PathOutcome, 'path' | 'steps'> {
    const { conditions, warnings } = this
    const error = this.ending?.error
    if (isAuthoringError(error)) throw error
    const describe = (): Diagnostic =>
      createDiagnostic({
        ...(error instanceof RunEndedError ? error.diagnostic : describeAssertion(error)),
        atMs: Math.round((this.clock?.now() ?? 0) - this.startMs),
      })
    const failures = this.hasEnded ? [describe()] : []
    const requirements = this.invariants.map(({ name, wasTrue }): Requirement => {
      const diagnostic = createDiagnostic(createInvariantDiagnostic(name, NEVER_TRUE_REMARK))
      return { id: `always: ${name}`, ...(!wasTrue && { unmet: { outcome: 'inconclusive', diagnostic } }) }
    })
    const warningLevels = this.test.warnings
    const result = createRunResult({
      failures,
      warnings,
      warningLevels,
      requirements,
      conditions,
      checks: [...this.checks],
    })
    return { result, error, systemKind: this.clock ? 'real-time' : 'untimed' }
  }

  private attempt({ key, evaluate }: StateCondition): Promise<Attempt> {
    return new ConditionInterpreter(this, 'eventually', key).attemptAsync(evaluate)
  }

  private async requireNow(conditions: readonly StateCondition[]): Promise<void> {
    if (conditions.some(({ wait }) => wait.within || wait.stableFor)) this.warn(NO_CLOCK_WARNING)
    for (const condition of conditions) {
      const { key } = condition
      const attempt = await this.attempt(condition)
      if (attempt.value !== true) throw createStateError(key, `states: the condition for "${key}" is not true`, attempt)
    }
  }

  /** Polls until the conditions have been true together, and each has then stayed true for its stability window. */
  private async poll(conditions: readonly StateCondition[], clock: ModelClock): Promise<void> {
    const startMs = clock.now()
    const waits = conditions.map((condition) => ({
      condition,
      ...resolveWait(condition.key, condition.wait),
      wasTrue: false,
    }))
    let open = waits
    let togetherSinceMs: number | undefined
    for (;;) {
      await this.verify()
      let areAllTrue = true
      for (const wait of open) {
        const { key } = wait.condition
        const attempt = await this.attempt(wait.condition)
        if (attempt.value === true) wait.wasTrue = true
        else if (clock.now() < startMs + wait.withinMs) areAllTrue = false
        else throw createStateError(key, `eventually: ${key} (${describeTimeout(wait.within, wait.wasTrue)})`, attempt)
      }
      if (areAllTrue) {
        togetherSinceMs ??= clock.now()
        const heldMs = clock.now() - togetherSinceMs
        open = open.filter(({ stableForMs = MIN_WINDOW_MS }) => heldMs < stableForMs)
      } else {
        togetherSinceMs = undefined
        open = waits
      }
      if (open.length === 0) return
      this.onPoll?.()
      await clock.sleep(POLL_INTERVAL_MS)
    }
  }
}

function findRealClock(system: unknown): ModelClock | undefined {
  const { clock } = (system ?? {}) as { readonly clock?: Partial<ModelClock> }
  return typeof clock?.now === 'function' && typeof clock.sleep === 'function' ? (clock as ModelClock) : undefined
}

const createStateError = (key: string, message: string, attempt: Attempt): RunEndedError =>
  new RunEndedError('failed', { kind: 'eventually', property: key, message, details: describeLastAttempt(attempt) })

const createInvariantDiagnostic = (name: string, remark: string): DiagnosticInput => ({
  kind: 'always',
  property: name,
  message: `always: ${name} (${remark})`,
})

const createIgnoredClusterWarning = (field: string): WarningInput => ({
  id: 'ignored-cluster',
  property: 'cluster',
  message: `the cluster in the system's field "${field}" was neither waited for nor checked. Name the field "cluster".`,
})

const NO_CLOCK_WARNING: WarningInput = {
  id: 'ignored-options',
  property: 'waiting',
  message: '"within" and "stableFor" had no effect, because the system under test has no "cluster" or "clock" field.',
}
