/**
 * Plays one case under one reading of the tolerances, and judges it from all of its states. Nothing acts on the cluster
 * during the window of an `eventually`, so the judge decides it at once by recording ahead of the script's own time.
 */
import type { Cluster } from '#runtime/cluster/cluster'
import type { Fault } from '#runtime/faults/kinds'
import { type Condition, getPropertyName, type OracleCase, type PropertyStep, type Step } from './case.ts'
import { Recorder } from './recorder.ts'
import {
  correctStatus,
  countAvailableReplicas,
  evaluate,
  getObjectKey,
  getRequiredKey,
  hasStrandedPod,
  isNodeReady,
  lacksData,
  type State,
} from './state.ts'

const DEFAULT_WITHIN_MS = 600_000
const MIN_DEFAULT_WINDOW_MS = 60_000
const MAX_DEFAULT_WINDOW_MS = 600_000
/** A change without a write is seen within 50 ms, plus 250 ms if the cluster is idle. */
const SAMPLING_MS = 300
/** A condition that takes time is polled once a second, its last poll gets a second, and endpoints lag by as much. */
const POLLING_MS = 1_000 + SAMPLING_MS
/** How long a control plane that has all its processes may be unable to write before that is noticed. */
const NOTICE_MS = 15_000
/** A write that shows the control plane to work comes at least this long after the start of the wait. */
const IN_FLIGHT_MS = 1_000

/** The timers of a case have all fired this long after its settle period: with a fault, and without. */
const HORIZONS_MS = { disturbed: 720_000, calm: 120_000 }

/** The rules that can decide a verdict. */
export const RULES = [
  'everything held',
  'always is violated in the script',
  'always is violated after the script',
  'always turns undefined',
  'always is never true',
  'a violation is caught',
  'always is ended before a violation',
  'eventually is late',
  'eventually is unstable',
  'eventually restarts its window',
  'eventually is undefined',
  'eventually retries an exception',
  'a condition that takes time holds',
  'a condition that takes time is late',
  'a condition that takes time is unstable',
  'a condition waits',
  'a block is not true yet',
  'a block lacks passes',
  'an actor passes through a state',
  'always skips an instant without data',
  'a wait or an assertion has no data',
  'a view is out of date',
  'an action waits for a window',
  'traffic waits for a window',
  'a scheduled fault restarts the window',
  'a random fault is left out',
  'the window outlasts a lost node',
  'the status is stale',
  'a failure outranks a stale status',
  'a silent node is never marked',
  'a name does not match',
  'exists is exempt',
  'a condition is true of a removed object',
  'sometimes is true only of a removed object',
  'a request fault does not match',
  'a condition throws',
  'the body throws',
  'nothing is checked',
  'sometimes is never true',
  'sometimes is true after the script',
  'no random fault fires',
  'no random fault meets a condition',
] as const
export type Rule = (typeof RULES)[number] | VoidRule

/** The ways in which a check of a case can be void. Generated cases seldom have one, so each has a fixed case. */
export type VoidRule =
  'a fault never fires' | 'the last assertion is early' | 'the last condition is early' | 'an always has lost its data'

/** One way to read the tolerances. */
interface Reading {
  readonly lateDeadlineMs: number
  readonly window: 'shortest' | 'longest'
  readonly outages: 'noticed at once' | 'noticed late'
}
export const READINGS: readonly Reading[] = [0, SAMPLING_MS].flatMap((lateDeadlineMs) =>
  (['shortest', 'longest'] as const).flatMap((window) =>
    (['noticed at once', 'noticed late'] as const).map((outages) => ({ lateDeadlineMs, window, outages })),
  ),
)

interface Failure {
  readonly atMs: number
  readonly property: string
  readonly object: string | undefined
  readonly rule: Rule
}
export interface JudgedRun {
  /** The first failure, and any that are too close to it to tell. */
  readonly failures: readonly Failure[]
  readonly doubts: readonly Rule[]
  readonly notes: readonly Rule[]
  /** Whether each name has matched, and each `sometimes` has been true. One run is enough for these. */
  readonly names: ReadonlyMap<string, boolean>
  readonly sometimes: ReadonlyMap<string, boolean>
  /** The `sometimes` conditions that were true of a removed object, which does not count. */
  readonly vacuous: readonly string[]
  /** The checks that have rested on a wrong status, and so prove nothing if they do so in every run. */
  readonly voidChecks: readonly string[]
  /** Whether each fault of the script has acted. One run is enough for that too. */
  readonly scriptFaults: ReadonlyMap<string, boolean>
  /** The other ways in which a check was void in this run. */
  readonly voids: readonly VoidRule[]
  readonly hasCheck: boolean
  readonly hasGeneratedFault: boolean
  /** Whether a generated fault was in force at a time at which it puts a condition to the test. */
  readonly hasTestedFault: boolean
}

/** Fixed faults, or a function that generates those of an action. Their starts are in milliseconds. */
export type GeneratedFaults =
  readonly Fault[] | ((action: number, fromMs: number, originMs: number) => readonly Fault[])

/** A moment of the script, and the index of the last state up to then. */
interface Moment {
  readonly atMs: number
  readonly index: number
}
type EventuallyStep = PropertyStep & { readonly type: 'eventually' }

const hasUnmarkedNode = (state: State): boolean => state.silentNodes.some((node) => isNodeReady(state, node))
const readsObjects = ({ query }: Condition): boolean => !['power', 'time', 'call', 'recent'].includes(query.type)
const takesTime = ({ query }: Condition): boolean => query.type === 'call'
const waits = ({ query }: Condition): boolean => query.type === 'call' && query.call === 'blockingWait'
/** Swapped letters are the only misspelling that a case passes to `exists`. */
const hasSameLetters = (a: string, b: string): boolean => String([...a].sort()) === String([...b].sort())
const getStartMs = ({ start }: Fault): number => Number(start)

export class RunJudge {
  private readonly cluster: Cluster
  private readonly recorder: Recorder
  private readonly testCase: OracleCase
  private readonly generated: GeneratedFaults
  private readonly reading: Reading
  private readonly failures: Failure[] = []
  private readonly doubts: Rule[] = []
  private readonly notes: Rule[] = []
  private readonly sometimes = new Map<string, boolean>()
  private readonly vacuous: string[] = []
  private readonly voidChecks: string[] = []
  /** When each step was called, and then when the script ended. */
  private readonly calls: Moment[] = []
  /** When each `always` was ended, by the index of its step. */
  private readonly alwaysEnds = new Map<number, Moment>()
  private now: Moment
  private firstActionMs: number | undefined
  /** When each command or fault began, by the index of its step. */
  private readonly actions = new Map<number, Moment>()
  private actionCount = 0
  /** From when `until` counts. */
  private originMs = 0
  /** When the last window so far is complete, or its `eventually` has failed. */
  private windowsEndMs = 0
  /** When the first `eventually` has failed or was left undecided. */
  private brokenAtMs = Infinity

  constructor(cluster: Cluster, testCase: OracleCase, generated: GeneratedFaults, reading: Reading) {
    this.cluster = cluster
    this.recorder = new Recorder(cluster)
    this.testCase = testCase
    this.generated = generated
    this.reading = reading
    this.now = this.getMoment(0)
  }

  judge(): JudgedRun {
    const { script } = this.testCase
    const isComplete = this.playScript()
    const settledMs = isComplete ? this.close() : this.now.atMs
    const endMs = isComplete ? this.lookAhead(settledMs) : settledMs
    const states = this.listStates(0, endMs)
    for (const [index, { index: from }] of this.calls.entries()) {
      const step = script[index]
      if (step?.type === 'always') this.judgeAlways(step, index, states, settledMs)
      if (step?.type === 'sometimes') this.judgeSometimes(step, index, states.slice(from))
    }
    const firstMs = Math.min(...this.failures.map(({ atMs }) => atMs))
    const isCheck = ({ type }: Step): boolean =>
      ['always', 'eventually', 'assert', 'runUntil', 'readOldView'].includes(type)
    const last = states.at(-1) as State
    if (this.failures.length > 0 && this.doubts.includes('the status is stale'))
      this.notes.push('a failure outranks a stale status')
    return {
      failures: this.failures.filter(({ atMs }) => atMs <= firstMs + SAMPLING_MS),
      doubts: this.doubts,
      notes: this.notes,
      names: this.matchNames(states).set('request', !last.hasUnmatchedFault),
      sometimes: this.sometimes,
      vacuous: this.vacuous,
      voidChecks: this.voidChecks,
      scriptFaults: last.scriptFaults,
      voids: this.failures.length > 0 ? [] : this.listVoids(states),
      hasCheck: script.some(isCheck) || [...this.sometimes.values()].includes(true),
      ...this.judgeGeneratedFaults(),
    }
  }

  /** Returns whether the script has run to its end. */
  private playScript(): boolean {
    const { generated } = this
    if (typeof generated === 'function') this.drawFaults(true)
    else this.injectFaults(generated)
    for (const [index, step] of this.testCase.script.entries()) {
      this.calls.push(this.now)
      if (!this.playStep(step, index)) return false
    }
    this.calls.push(this.now)
    return true
  }

  /** Returns whether the script goes on. */
  private playStep(step: Step, index: number): boolean {
    const { now } = this
    const latestAlways = this.testCase.script.slice(0, index).findLastIndex(({ type }) => type === 'always')
    switch (step.type) {
      case 'always':
        if (latestAlways < 0) this.drawFaults(true)
        return true
      case 'endAlways':
        if (!this.alwaysEnds.has(latestAlways)) this.alwaysEnds.set(latestAlways, now)
        return true
      case 'sometimes':
        return true
      case 'eventually':
        return this.playEventually(step, index)
      case 'assert':
        if (step.condition.query.type === 'replicas' && step.condition.query.name === 'web') this.noteAssertedReplicas()
        this.noteDecisiveState(step.condition, this.getState(now.index))
        return evaluate(step.condition, this.getState(now.index)) === true || this.throwInBody()
      case 'readOldView':
        return this.playOldView(step.ms)
      case 'run':
        this.advanceTo(now.atMs + step.ms)
        return true
      case 'runUntil':
        return this.playRunUntil(step, index)
      default:
        return this.playAction(step, index)
    }
  }

  private playRunUntil(step: Step & { readonly type: 'runUntil' }, index: number): boolean {
    const { condition, within } = step
    const { now } = this
    const deadlineMs = now.atMs + within + (takesTime(condition) ? this.getLatenessMs(condition) : 0)
    const met = this.findState(now.index, deadlineMs, (each) => evaluate(condition, each) === true)
    if (met === undefined) {
      this.advanceTo(deadlineMs)
      return this.throwInBody()
    }
    this.now = this.getMoment(met, now.atMs)
    if (condition.block === 'passes' && met > now.index) this.notes.push('a block is not true yet')
    this.doubtIfVacuous(condition, [this.getState(met)])
    this.voidIfStale(step, index, [this.getState(met)])
    return true
  }

  /** A condition is void if it is true in some state only because the status is wrong. */
  private voidIfStale(step: Step & { readonly condition: Condition }, index: number, states: readonly State[]): void {
    const { condition } = step
    if (condition.query.type !== 'replicas') return
    const needsWrongStatus = (state: State): boolean =>
      evaluate(condition, state) === true && evaluate(condition, correctStatus(state)) !== true
    if (states.some(needsWrongStatus)) this.voidChecks.push(getPropertyName(step, index))
  }

  /** An assertion is void if it has read a wrong value, whether or not the right one would have done. */
  private noteAssertedReplicas(): void {
    const state = this.getState(this.now.index)
    if (countAvailableReplicas(state) !== countAvailableReplicas(correctStatus(state)))
      this.voidChecks.push('assertion')
  }

  private playOldView(ageMs: number): boolean {
    const earlier = countAvailableReplicas(this.getState(this.now.index))
    this.advanceTo(this.now.atMs + ageMs)
    this.noteAssertedReplicas()
    if (countAvailableReplicas(this.getState(this.now.index)) === earlier) return true
    this.fail(this.now.atMs, 'a view is out of date')
    return false
  }

  /** Returns how long after its limit a condition may become true. The engine may also miss the last moments before. */
  private getLatenessMs(condition: Condition): number {
    const { lateDeadlineMs } = this.reading
    if (!takesTime(condition)) return lateDeadlineMs
    return lateDeadlineMs === 0 ? -POLLING_MS : POLLING_MS
  }

  /** Notes the rules for the kind of condition that `state` has decided. */
  private noteDecisiveState(condition: Condition, state: State): void {
    if (condition.query.type === 'actor') this.notes.push('an actor passes through a state')
    if (condition.block === 'bare') this.notes.push('a block lacks passes')
    if (lacksData(condition, state)) this.notes.push('a wait or an assertion has no data')
  }

  private playAction(step: Step, index: number): boolean {
    if (this.windowsEndMs > this.now.atMs) {
      const isTraffic = step.type === 'startTraffic' || step.type === 'stopTraffic'
      this.notes.push(isTraffic ? 'traffic waits for a window' : 'an action waits for a window')
      this.advanceTo(this.windowsEndMs)
    }
    if (this.brokenAtMs <= this.now.atMs) return false
    this.drawFaults(this.firstActionMs === undefined)
    this.firstActionMs ??= this.now.atMs
    if (!step.type.endsWith('Traffic')) this.actions.set(index, this.now)
    const hasSucceeded = this.recorder.tryAction(step)
    this.now = this.getMoment(this.recorder.states.length - 1)
    return hasSucceeded || ('isCaught' in step && step.isCaught) || this.throwInBody()
  }

  /** What follows an undecided `eventually` relies on it, and so cannot fail. */
  private throwInBody(): false {
    if (this.now.atMs < this.brokenAtMs) this.fail(this.now.atMs, 'the body throws')
    return false
  }

  /** Random faults end first, and those that would start before the window is complete are left out. */
  private playEventually(step: EventuallyStep, index: number): boolean {
    if (waits(step.condition)) {
      this.fail(this.now.atMs, 'a condition waits')
      return false
    }
    const cancelled = this.recorder.cancelGenerated()
    const unblocked = this.findState(this.now.index, Infinity, (state) => !state.timedFaults.includes('generated'))
    const { reached, endMs, outcome } = this.judgeEventually(step, index, this.getMoment(unblocked ?? 0, this.now.atMs))
    this.windowsEndMs = Math.max(this.windowsEndMs, endMs)
    if (outcome === 'held' && takesTime(step.condition)) this.notes.push('a condition that takes time holds')
    if (outcome !== 'held') this.brokenAtMs = Math.min(this.brokenAtMs, endMs)
    this.injectFaults(cancelled)
    // The window of a condition that takes time is completed before the call returns.
    if (reached === undefined || takesTime(step.condition)) this.advanceTo(endMs)
    else this.now = reached
    return reached !== undefined || outcome === 'undecided'
  }

  /** Each action has its own random faults, which follow the one that is active. */
  private drawFaults(isOrigin: boolean): void {
    const { generated } = this
    const { atMs } = this.now
    if (typeof generated !== 'function') return
    if (isOrigin) this.originMs = atMs
    this.recorder.cancelGenerated()
    const started = this.cluster.faults.list().filter(({ owner, injected }) => owner === 'generated' && injected > 0)
    const fromMs = Math.ceil(Math.max(atMs, ...started.map(({ endsAtMs = 0 }) => endsAtMs)))
    this.injectFaults(generated(this.actionCount++, fromMs, this.originMs))
  }

  private injectFaults(faults: readonly Fault[]): void {
    const isLeftOut = (fault: Fault): boolean =>
      getStartMs(fault) <= this.windowsEndMs || getStartMs(fault) < this.cluster.now
    if (faults.some(isLeftOut)) this.notes.push('a random fault is left out')
    this.recorder.injectGenerated(faults.filter((fault) => !isLeftOut(fault)))
  }

  /** Returns the time at which the settle period ends. */
  private close(): number {
    const { script, stableFor } = this.testCase
    const { now } = this
    this.recorder.cancelGenerated()
    const findEndMs = (step: Step, index: number): number => {
      const isActive = step.type === 'always' && !this.alwaysEnds.has(index)
      if (!isActive && step.type !== 'sometimes') return 0
      const isMet = (state: State): boolean => step.type === 'sometimes' && this.isTrue(step.condition, state)
      const isCalm = (state: State): boolean => !state.hasScheduledFault && state.timedFaults.length === 0
      const calm = this.getMoment(this.findState(now.index, Infinity, isCalm) ?? 0, now.atMs)
      const windowEndMs = this.getWindowEnd(calm.atMs, stableFor)
      const met = this.findState((this.calls[index] as Moment).index, windowEndMs, isMet)
      return met === undefined ? windowEndMs : this.getState(met).atMs
    }
    return Math.max(now.atMs, this.windowsEndMs, ...script.map(findEndMs))
  }

  /**
   * Returns the time at which the run ends. The oracle does not read timers. The shortest look-ahead reaches the one
   * that it can foresee, the eviction of the pods on a silent node, and the longest outlasts all that a case can have.
   */
  private lookAhead(startMs: number): number {
    const isJudged = ({ type }: Step, index: number): boolean => type === 'always' && !this.alwaysEnds.has(index)
    if (this.failures.length > 0 || this.brokenAtMs <= startMs || !this.testCase.script.some(isJudged)) return startMs
    const earlier = this.listStates(0, startMs)
    const start = earlier.at(-1) as State
    const isDisturbed = start.startedFaults > 0 || earlier.some(({ silentNodes }) => silentNodes.length > 0)
    const horizonMs = startMs + HORIZONS_MS[isDisturbed ? 'disturbed' : 'calm']
    // Nothing after a violation can change the verdict, and recording the rest takes most of the oracle's time.
    const isViolated = (state: State): boolean =>
      this.testCase.script.some(
        (step, index) => isJudged(step, index) && 'condition' in step && evaluate(step.condition, state) === false,
      )
    if (isViolated(start)) return startMs + SAMPLING_MS
    if (this.reading.window === 'longest') {
      const violation = this.findState(earlier.length - 1, horizonMs, isViolated)
      return violation === undefined ? horizonMs : this.getState(violation).atMs + SAMPLING_MS
    }
    if (!hasStrandedPod(start)) return startMs
    const evicted = this.findState(earlier.length - 1, horizonMs, (state) => !hasStrandedPod(state))
    const isEviction = evicted !== undefined && this.getState(evicted).silentNodes.length > 0
    return isEviction ? this.getState(evicted).atMs + IN_FLIGHT_MS : startMs
  }

  private judgeAlways(step: PropertyStep, index: number, allStates: readonly State[], settledMs: number): void {
    const from = (this.calls[index] as Moment).index
    const last = this.alwaysEnds.get(index)?.index ?? Infinity
    const examined = allStates.slice(from, last + 1).filter(({ atMs }) => atMs <= settledMs)
    this.voidIfStale(step, index, examined)
    const values = allStates.map((state, i) => (i < from ? undefined : evaluate(step.condition, state)))
    this.doubtIfVacuous(step.condition, allStates.slice(from, last + 1))
    const firstTrue = values.slice(0, last + 1).indexOf(true)
    const isSkipped = (i: number): boolean => lacksData(step.condition, allStates[i] as State)
    const isUndefinedAgain = (i: number): boolean => values[i] === undefined && firstTrue >= 0 && i > firstTrue
    const violation = values.findIndex((value, i) => value === false || (isUndefinedAgain(i) && !isSkipped(i)))
    if (values.some((_, i) => i <= last && isUndefinedAgain(i) && isSkipped(i)))
      this.notes.push('always skips an instant without data')
    const state = allStates[violation]
    if (violation > last) this.notes.push('always is ended before a violation')
    if (state === undefined || violation > last) {
      if (firstTrue < 0) this.doubts.push('always is never true')
      return
    }
    const runningIndex = Math.max(
      index,
      this.calls.findLastIndex((call) => call.index < violation),
    )
    const running = this.testCase.script[runningIndex]
    let rule: Rule = running ? 'always is violated in the script' : 'always is violated after the script'
    if (running !== undefined && 'isCaught' in running && running.isCaught) rule = 'a violation is caught'
    if (values[violation] === undefined) rule = 'always turns undefined'
    const atMs = Math.max(state.atMs, (this.calls[index] as Moment).atMs)
    if (values[violation] === false && step.throwsIfFalse) rule = 'a condition throws'
    this.noteDecisiveState(step.condition, state)
    this.fail(atMs, rule, step, index)
  }

  private judgeSometimes(step: PropertyStep, index: number, states: readonly State[]): void {
    const { block } = step.condition
    const mayThrow = block === undefined ? step.throwsIfFalse : block === 'bare'
    const isThrown = (state: State): boolean => mayThrow && evaluate(step.condition, state) === false
    const first = states.find((state) => this.isTrue(step.condition, state) || isThrown(state))
    const decisive = first !== undefined && isThrown(first) ? undefined : first
    if (first !== decisive) this.fail((first as State).atMs, 'a condition throws')
    if (states.some((state) => this.isVacuous(step.condition, state))) this.vacuous.push(getPropertyName(step, index))
    if (decisive !== undefined && decisive.atMs > this.now.atMs) this.notes.push('sometimes is true after the script')
    if (block === 'passes' && decisive !== undefined && decisive !== states[0])
      this.notes.push('a block is not true yet')
    this.sometimes.set(getPropertyName(step, index), decisive !== undefined)
  }

  /** Tries each period in which the condition is true. `reached` is when the call returns, and `endMs` the decision. */
  private judgeEventually(step: EventuallyStep, index: number, call: Moment) {
    const { condition, within = DEFAULT_WITHIN_MS, stableFor = this.testCase.stableFor } = step
    const holds = (state: State): boolean => this.isMet(step, state)
    let reached: Moment | undefined
    let interruption: State | undefined
    let startMs = call.atMs
    let startedFaults = Infinity
    const hasNewFault = (state: State): boolean => state.startedFaults > startedFaults
    const getDeadlineMs = (): number => startMs + within + this.getLatenessMs(condition)
    for (let from: number | undefined = call.index; from !== undefined;) {
      if (hasNewFault(this.getState(from))) {
        this.notes.push('a scheduled fault restarts the window')
        ;({ atMs: startMs, startedFaults } = this.getState(from))
      }
      from = this.findState(from, getDeadlineMs(), (state) => holds(state) || hasNewFault(state))
      if (from === undefined || hasNewFault(this.getState(from))) continue
      const start = this.getMoment(from, startMs)
      if (reached === undefined && step.throwsIfFalse && from > call.index)
        this.notes.push('eventually retries an exception')
      reached ??= start
      if (stableFor === 0) return { reached, endMs: start.atMs, outcome: 'held' } as const
      startedFaults = this.getState(from).startedFaults
      const endMs = this.getCompletion(step, start, startMs)
      from = this.findState(from, endMs, (state) => !holds(state) || hasNewFault(state))
      if (from === undefined) {
        if (interruption !== undefined) this.notes.push('eventually restarts its window')
        const last = this.listStates(start.index, endMs).at(-1) as State
        const isUndecided = stableFor === undefined && readsObjects(condition) && hasUnmarkedNode(last)
        if (isUndecided) this.doubts.push('a silent node is never marked')
        return { reached, endMs, outcome: isUndecided ? 'undecided' : 'held' } as const
      }
      interruption = this.getState(from)
      if (stableFor === undefined && hasUnmarkedNode(this.getState(start.index)))
        this.notes.push('the window outlasts a lost node')
    }
    const endMs = Math.max(getDeadlineMs(), interruption?.atMs ?? 0)
    const rule = interruption === undefined ? 'eventually is late' : 'eventually is unstable'
    return { reached, endMs, outcome: this.judgeTimeout(step, index, endMs, rule) }
  }

  private judgeTimeout(step: EventuallyStep, index: number, atMs: number, rule: Rule): 'failed' | 'undecided' {
    const last = this.listStates(0, atMs).at(-1) as State
    if (readsObjects(step.condition) && !this.canWrite(last)) {
      this.doubts.push('the status is stale')
      return 'undecided'
    }
    if (this.doubtIfVacuous(step.condition, [last])) return 'undecided'
    this.noteDecisiveState(step.condition, last)
    if (takesTime(step.condition))
      this.notes.push(`a condition that takes time is ${rule === 'eventually is late' ? 'late' : 'unstable'}`)
    this.fail(atMs, evaluate(step.condition, last) === undefined ? 'eventually is undefined' : rule, step, index)
    return 'failed'
  }

  private isTrue(condition: Condition, state: State): boolean {
    return evaluate(condition, state) === true && !this.isVacuous(condition, state)
  }

  /** Whether the condition is true of the counts of an object that existed earlier, and does not now. */
  private isVacuous(condition: Condition, state: State): boolean {
    const key = getObjectKey(condition.query) ?? ''
    if (condition.query.type !== 'replicas' || state.objects.has(key) || !evaluate(condition, state)) return false
    const { states } = this.recorder
    const created = states.findIndex(({ objects }) => objects.has(key))
    return created >= 0 && states.lastIndexOf(state, created) < 0
  }

  private doubtIfVacuous(condition: Condition, states: readonly State[]): boolean {
    const isVacuous = states.some((state) => this.isVacuous(condition, state))
    if (isVacuous) this.doubts.push('a condition is true of a removed object')
    return isVacuous
  }

  private isMet({ condition, stableFor = this.testCase.stableFor }: EventuallyStep, state: State): boolean {
    if (!this.isTrue(condition, state)) return false
    return !readsObjects(condition) || (this.canWrite(state) && (stableFor === 0 || state.controlPlane !== 'frozen'))
  }

  /** A window is not complete before the script's faults have started, and may wait for a write to confirm it. */
  private getCompletion(step: EventuallyStep, start: Moment, waitStartMs: number): number {
    const { condition, stableFor = this.testCase.stableFor } = step
    const needsWrite = readsObjects(condition) && this.reading.window === 'longest'
    const isConfirmed = (state: State): boolean => state.lastWriteMs > waitStartMs + IN_FLIGHT_MS
    const isOver = (state: State): boolean =>
      !this.isMet(step, state) || (!state.hasScheduledFault && (!needsWrite || isConfirmed(state)))
    const over = this.getState(this.findState(start.index, Infinity, isOver) ?? 0)
    // Each end of the window waits for a poll.
    const pollingMs = takesTime(condition) && this.reading.window === 'longest' ? 2 * POLLING_MS : 0
    return Math.max(over.atMs, this.getWindowEnd(start.atMs, stableFor)) + pollingMs
  }

  private listVoids(states: readonly State[]): VoidRule[] {
    const voids: VoidRule[] = []
    if (this.testCase.script.some((step, index) => this.hasLostData(step, index, states)))
      voids.push('an always has lost its data')
    if (this.isLastAssertionEarly()) voids.push('the last assertion is early')
    if (this.isLastConditionEarly()) voids.push('the last condition is early')
    return voids
  }

  /** Whether an `always` had no data from some action until its end. */
  private hasLostData(step: Step, index: number, states: readonly State[]): boolean {
    if (step.type !== 'always') return false
    const end = this.alwaysEnds.get(index)?.index ?? Infinity
    return [...this.actions].some(([actionIndex, action]) => {
      const isActive = actionIndex > index && action.index < end
      return isActive && states.slice(action.index, end + 1).every((state) => lacksData(step.condition, state))
    })
  }

  /**
   * Whether the script ends with an assertion just after an action, about a value that is still to change. The engine
   * compares the value, which may change although the assertion stays true, so the longest reading assumes that it does.
   */
  private isLastAssertionEarly(): boolean {
    const { script, stableFor = MIN_DEFAULT_WINDOW_MS, profile, schedule } = this.testCase
    const index = script.findLastIndex((step) => 'condition' in step)
    const step = script[index]
    const [actionIndex = Infinity, action] = [...this.actions].at(-1) ?? []
    if (step?.type !== 'assert' || action === undefined || actionIndex > index) return false
    const hasWaited = script.slice(actionIndex).some((each) => 'ms' in each && each.ms > 0)
    if (hasWaited || this.now.atMs - action.atMs >= IN_FLIGHT_MS) return false
    if (this.reading.window === 'longest') return true
    // The engine does not look for it in a run with generated faults.
    if (step.condition.query.type !== 'nodeReady' || profile !== undefined || schedule.length > 0) return false
    const isFalse = (state: State): boolean => evaluate(step.condition, state) !== true
    return this.findState(this.now.index, this.now.atMs + stableFor - SAMPLING_MS, isFalse) !== undefined
  }

  /**
   * Whether the last check is a `runUntil` or an `always` that has seen only the instant of the last action, and whose
   * condition is about to turn false. The shortest reading requires that only in the plainest case. For an `always`, any
   * change of its value is enough, which the longest reading assumes.
   */
  private isLastConditionEarly(): boolean {
    const { script, stableFor, profile, schedule } = this.testCase
    const [actionIndex, action] = [...this.actions].at(-1) ?? []
    if (actionIndex === undefined || action === undefined) return false
    const hasGeneratedFaults = profile !== undefined || schedule.length > 0
    const isOnlyCheck = script.filter((step) => 'condition' in step).length === 1
    return script.some((step, index) => {
      if (step.type !== 'runUntil' && step.type !== 'always') return false
      const start = this.calls[index]
      const end = step.type === 'always' ? this.alwaysEnds.get(index) : this.calls[index + 1]
      if (start === undefined || end === undefined) return false
      const endIndex =
        step.type === 'always' ? script.findIndex(({ type }, i) => i > index && type === 'endAlways') : index
      if (endIndex < actionIndex || start.atMs < action.atMs || end.atMs - action.atMs >= IN_FLIGHT_MS) return false
      const isFalse = (state: State): boolean => evaluate(step.condition, state) !== true
      const turnsFalseBy = (untilMs: number): boolean => this.findState(end.index, untilMs, isFalse) !== undefined
      const hasWaited = script.slice(actionIndex, endIndex).some((each) => 'ms' in each && each.ms > 0)
      const isLikeAssertion = step.type === 'always' && !hasWaited
      if (this.reading.window === 'longest')
        return hasGeneratedFaults || isLikeAssertion || turnsFalseBy(this.getWindowEnd(end.atMs, stableFor))
      const isPlain = isOnlyCheck && step.condition.query.type === 'nodeReady' && end.atMs === action.atMs
      if (!isPlain || hasGeneratedFaults) return false
      return turnsFalseBy(end.atMs + (stableFor ?? MIN_DEFAULT_WINDOW_MS) - SAMPLING_MS)
    })
  }

  private judgeGeneratedFaults(): Pick<JudgedRun, 'hasGeneratedFault' | 'hasTestedFault'> {
    const fired = this.cluster.faults.list().filter(({ owner, injected }) => owner === 'generated' && injected > 0)
    const periods = this.testCase.script.slice(0, this.calls.length).flatMap(({ type }, index) => {
      const { atMs } = this.calls[index] as Moment
      const { firstActionMs = Infinity } = this
      if (type === 'always') return [{ fromMs: atMs, toMs: this.alwaysEnds.get(index)?.atMs ?? Infinity }]
      return type === 'eventually' ? [{ fromMs: firstActionMs <= atMs ? firstActionMs : 0, toMs: atMs }] : []
    })
    const hasTestedFault = fired.some(
      ({ startedAtMs = 0, endsAtMs = Infinity }) =>
        periods.length === 0 || periods.some(({ fromMs, toMs }) => startedAtMs <= toMs && endsAtMs >= fromMs),
    )
    return { hasGeneratedFault: fired.length > 0, hasTestedFault }
  }

  /** The default window grows only for a reason: a lost node, or a container that has restarted with its host. */
  private getWindowEnd(startMs: number, stableForMs: number | undefined): number {
    const { window } = this.reading
    if (stableForMs === 0) return startMs
    if (stableForMs !== undefined) return startMs + stableForMs + (window === 'longest' ? SAMPLING_MS : 0)
    const [minMs, maxMs] = [startMs + MIN_DEFAULT_WINDOW_MS, startMs + MAX_DEFAULT_WINDOW_MS]
    const states = this.listStates(0, minMs)
    if (window === 'longest')
      return (states.some((state) => state.silentNodes.length > 0) ? maxMs : minMs) + SAMPLING_MS
    const marked = this.findState(states.length - 1, maxMs, (state) => !hasUnmarkedNode(state))
    return marked === undefined ? maxMs : Math.max(minMs, (this.recorder.states[marked] as State).atMs)
  }

  private canWrite({ controlPlane, atMs, lastWriteMs }: State): boolean {
    if (controlPlane === 'writing' || this.reading.outages === 'noticed at once') return controlPlane === 'writing'
    return controlPlane === 'recovering' || (controlPlane === 'frozen' && atMs - lastWriteMs < NOTICE_MS)
  }

  private matchNames(states: readonly State[]): Map<string, boolean> {
    const names = new Map<string, boolean>()
    for (const step of this.testCase.script) {
      if (!('condition' in step)) continue
      const { query } = step.condition
      const key = getRequiredKey(query)
      if (key === undefined) continue
      const hasMatched = states.some(({ objects }) => objects.has(key))
      const isWait = step.type === 'eventually' || step.type === 'runUntil'
      const hasLookalike = (): boolean =>
        states.some(({ objects }) => objects.keys().some((other) => hasSameLetters(key, other)))
      if (query.type !== 'exists' || (isWait && hasLookalike())) names.set(key, hasMatched)
      else if (!hasMatched) this.notes.push('exists is exempt')
    }
    return names
  }

  private fail(atMs: number, rule: Rule, step?: PropertyStep, index = 0): void {
    const property = step === undefined ? 'exception' : getPropertyName(step, index)
    this.failures.push({ atMs, rule, property, object: step && getObjectKey(step.condition.query) })
  }

  private advanceTo(atMs: number): void {
    if (atMs >= this.cluster.now) this.recorder.runTo(atMs)
    this.now = { atMs, index: this.recorder.states.findLastIndex((state) => state.atMs <= atMs) }
  }

  private getState(index: number): State {
    return this.recorder.states[index] as State
  }

  private getMoment(index: number, earliestMs = 0): Moment {
    return { index, atMs: Math.max(earliestMs, this.getState(index).atMs) }
  }

  private listStates(from: number, untilMs: number): readonly State[] {
    if ((this.recorder.states.at(-1) as State).atMs < untilMs) this.recorder.runTo(untilMs)
    return this.recorder.states.filter(({ atMs }, index) => index >= from && atMs <= untilMs)
  }

  /** Returns the index of the first matching state. The recording grows only as far as it is read. */
  private findState(from: number, untilMs: number, matches: (state: State) => boolean): number | undefined {
    const { states } = this.recorder
    for (let index = from; ; index++) {
      if (index === states.length && this.cluster.now < untilMs) this.recorder.runTo(untilMs, matches)
      const state = states[index]
      if (state === undefined || state.atMs > untilMs) return undefined
      if (matches(state)) return index
    }
  }
}
