/**
 * A naive second implementation of docs/guides/verdicts.md. It judges a run afterwards, from all of its states, and
 * shares no code with the engine. Where the rules leave a tolerance, it judges each extreme and accepts all results.
 */
import type { Cluster } from '#cluster/cluster'
import type { Fault } from '#faults/kinds'
import { type Condition, getPropertyName, type OracleCase, type PropertyStep, type Step } from './case.ts'
import { Recorder } from './recorder.ts'
import { evaluate, getObjectKey, isNodeReady, type State } from './state.ts'

const DEFAULT_WITHIN_MS = 600_000
const MIN_DEFAULT_WINDOW_MS = 60_000
const MAX_DEFAULT_WINDOW_MS = 600_000
/** A change without a write is seen within 50 ms, plus 250 ms if the cluster is idle. */
const SAMPLING_MS = 300
/** How long a control plane that has all its processes may be unable to write before that is noticed. */
const NOTICE_MS = 15_000

/** The rules that can decide a verdict. */
export const RULES = [
  'everything held',
  'always is violated in the script',
  'always is violated after the script',
  'always turns undefined',
  'always is never true',
  'a violation is caught',
  'eventually is late',
  'eventually is unstable',
  'eventually restarts its window',
  'eventually is undefined',
  'the window outlasts a lost node',
  'the status is stale',
  'a failure outranks a stale status',
  'a silent node is never marked',
  'a name does not match',
  'exists is exempt',
  'a request fault does not match',
  'a condition throws',
  'the body throws',
  'nothing is checked',
  'sometimes is never true',
  'no random fault fires',
] as const
export type Rule = (typeof RULES)[number]

export interface Outcome {
  readonly status: 'passed' | 'failed' | 'inconclusive'
  /** The condition that failed, or `exception`. */
  readonly property?: string
  readonly object?: string | undefined
}
export interface Expectation {
  /** The engine must report one of these. */
  readonly outcomes: readonly Outcome[]
  readonly rules: ReadonlySet<Rule>
}

/** One way to read the tolerances. */
interface Reading {
  readonly lateDeadlineMs: number
  readonly window: 'shortest' | 'longest'
  readonly outages: 'noticed at once' | 'noticed late'
}
const READINGS: readonly Reading[] = [0, SAMPLING_MS].flatMap((lateDeadlineMs) =>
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
interface JudgedRun {
  /** The first failure, and any that are too close to it to tell. */
  readonly failures: readonly Failure[]
  readonly doubts: readonly Rule[]
  readonly notes: readonly Rule[]
  /** Whether each name has matched, and each `sometimes` has been true. One run is enough for these. */
  readonly names: ReadonlyMap<string, boolean>
  readonly sometimes: ReadonlyMap<string, boolean>
  readonly hasCheck: boolean
  readonly hasGeneratedFault: boolean
}
/** A run, judged under each of the readings. */
export type OracleRun = readonly JudgedRun[]

export function judgeRun(cluster: Cluster, testCase: OracleCase, generated: readonly Fault[]): OracleRun {
  const recorder = new Recorder(cluster, testCase.script, generated)
  return READINGS.map((reading) => new RunJudge(recorder, testCase, reading).judge())
}

/** @param search The case, if the runs are those of a search. Undefined for a single run. */
export function judgeTest(runs: readonly OracleRun[], search?: OracleCase): Expectation {
  const judged = READINGS.map((_, index) =>
    combineRuns(
      runs.map((run) => run[index] as JudgedRun),
      search,
    ),
  )
  const outcomes = new Map(judged.flatMap((each) => each.outcomes).map((each) => [JSON.stringify(each), each]))
  const rules = RULES.filter((rule) => judged.every((each) => each.rules.has(rule)))
  return { outcomes: [...outcomes.values()], rules: new Set(rules) }
}

function combineRuns(runs: readonly JudgedRun[], search: OracleCase | undefined): Expectation {
  const failed = runs.find(({ failures }) => failures.length > 0)
  if (failed !== undefined)
    return {
      outcomes: failed.failures.map(({ property, object }) => ({ status: 'failed', property, object })),
      rules: new Set([...failed.failures.map(({ rule }) => rule), ...failed.notes]),
    }
  const listUnmet = (field: 'names' | 'sometimes'): string[] =>
    runs.flatMap((run) => [...run[field].keys()]).filter((key) => !runs.some((run) => run[field].get(key)))
  const unreached = (search?.script ?? []).flatMap((step, index): Outcome[] => {
    const property = getPropertyName(step, index)
    if (step.type !== 'sometimes' || !listUnmet('sometimes').includes(property)) return []
    return [{ status: 'failed', property, object: getObjectKey(step.condition.query) }]
  })
  const doubts = runs.flatMap((run) => run.doubts)
  if (search?.profile !== undefined && !runs.some(({ hasGeneratedFault }) => hasGeneratedFault))
    doubts.push('no random fault fires')
  const isDecided = doubts.every((doubt) => doubt === 'always is never true')
  if (unreached.length > 0 && isDecided) return { outcomes: unreached, rules: new Set(['sometimes is never true']) }
  for (const name of listUnmet('names'))
    doubts.push(name === 'request' ? 'a request fault does not match' : 'a name does not match')
  if (!runs.some(({ hasCheck }) => hasCheck)) doubts.push('nothing is checked')
  return doubts.length > 0
    ? { outcomes: [{ status: 'inconclusive' }], rules: new Set(doubts) }
    : { outcomes: [{ status: 'passed' }], rules: new Set(['everything held', ...runs.flatMap(({ notes }) => notes)]) }
}

const hasUnmarkedNode = (state: State): boolean => state.silentNodes.some((node) => isNodeReady(state, node))
const readsObjects = ({ query }: Condition): boolean => query.type !== 'power' && query.type !== 'time'

class RunJudge {
  private readonly recorder: Recorder
  private readonly testCase: OracleCase
  private readonly reading: Reading
  private readonly closing: State
  private readonly failures: Failure[] = []
  private readonly doubts: Rule[] = []
  private readonly notes: Rule[] = []
  private readonly sometimes = new Map<string, boolean>()

  constructor(recorder: Recorder, testCase: OracleCase, reading: Reading) {
    this.recorder = recorder
    this.testCase = testCase
    this.reading = reading
    this.closing = recorder.states[recorder.closingIndex] as State
  }

  judge(): JudgedRun {
    const { script } = this.testCase
    const { error } = this.recorder
    if (error !== undefined) this.fail(error.atMs, 'the body throws')
    const endMs = error === undefined ? this.close() : error.atMs
    const states = this.listStates(0, endMs)
    for (const [index, step] of script.slice(0, error?.step).entries()) {
      const fromCall = states.filter((state) => state.step >= index)
      if (step.type === 'always') this.judgeAlways(step, index, fromCall)
      if (step.type === 'sometimes') this.judgeSometimes(step, index, fromCall)
      if (step.type === 'assert' && evaluate(step.condition, fromCall[0] as State) !== true)
        this.fail((fromCall[0] as State).atMs, 'the body throws')
    }
    const firstMs = Math.min(...this.failures.map(({ atMs }) => atMs))
    const isCheck = ({ type }: Step): boolean => ['always', 'eventually', 'assert', 'runUntil'].includes(type)
    const last = states.at(-1) as State
    if (this.failures.length > 0 && this.doubts.includes('the status is stale'))
      this.notes.push('a failure outranks a stale status')
    return {
      failures: this.failures.filter(({ atMs }) => atMs <= firstMs + SAMPLING_MS),
      doubts: this.doubts,
      notes: this.notes,
      names: this.matchNames(states).set('request', !last.hasUnmatchedFault),
      sometimes: this.sometimes,
      hasCheck: script.some(isCheck) || [...this.sometimes.values()].includes(true),
      hasGeneratedFault: last.hasGeneratedFault,
    }
  }

  /** Decides the `eventually` conditions, and returns the time at which the run ends. */
  private close(): number {
    const { script, stableFor } = this.testCase
    const ends = script.map((step, index) => {
      if (step.type === 'eventually') return this.judgeEventually(step, index)
      const mayWait = step.type === 'sometimes' && this.reading.window === 'longest'
      return step.type === 'always' || mayWait ? this.getWindowEnd(this.closing.atMs, stableFor) : 0
    })
    return Math.max(this.closing.atMs, ...ends)
  }

  private judgeAlways(step: PropertyStep, index: number, states: readonly State[]): void {
    const { script } = this.testCase
    const values = states.map((state) => evaluate(step.condition, state))
    const firstTrue = values.indexOf(true)
    const violation = values.findIndex((value, i) => value === false || (!value && firstTrue >= 0 && i > firstTrue))
    const state = states[violation]
    if (state === undefined) {
      if (firstTrue < 0) this.doubts.push('always is never true')
      return
    }
    const running = script[state.step]
    let rule: Rule = running ? 'always is violated in the script' : 'always is violated after the script'
    if (running !== undefined && 'isCaught' in running && running.isCaught) rule = 'a violation is caught'
    if (values[violation] === undefined) rule = 'always turns undefined'
    const hasThrown = values[violation] === false && 'throwsIfFalse' in step && step.throwsIfFalse
    if (hasThrown) this.fail(state.atMs, 'a condition throws')
    else this.fail(state.atMs, rule, step, index)
  }

  private judgeSometimes(step: PropertyStep, index: number, states: readonly State[]): void {
    const throwsIfFalse = 'throwsIfFalse' in step && step.throwsIfFalse
    const decisive = states.find((state) => evaluate(step.condition, state) ?? false)
    const thrown = states.find((state) => evaluate(step.condition, state) !== undefined)
    if (throwsIfFalse && thrown !== undefined && thrown !== decisive) this.fail(thrown.atMs, 'a condition throws')
    this.sometimes.set(getPropertyName(step, index), decisive !== undefined)
  }

  /** Tries each period in which the condition is true, and returns the time of the decision. */
  private judgeEventually(step: PropertyStep & { readonly type: 'eventually' }, index: number): number {
    const { condition, within = DEFAULT_WITHIN_MS, stableFor = this.testCase.stableFor } = step
    const deadlineMs = this.closing.atMs + within + this.reading.lateDeadlineMs
    const isFresh = (state: State): boolean => !readsObjects(condition) || this.canWrite(state)
    const lacksWrite = (state: State): boolean =>
      readsObjects(condition) && stableFor !== 0 && state.controlPlane === 'frozen'
    const holds = (state: State): boolean => evaluate(condition, state) === true && isFresh(state) && !lacksWrite(state)
    let interruption: State | undefined
    for (let from = this.recorder.closingIndex; ; ) {
      const start = this.findState(from, deadlineMs, holds)
      if (start === undefined) break
      const { atMs } = this.recorder.states[start] as State
      const endMs = this.getWindowEnd(atMs, stableFor)
      const end = stableFor === 0 ? undefined : this.findState(start, endMs, (state) => !holds(state))
      if (end === undefined) {
        if (interruption !== undefined) this.notes.push('eventually restarts its window')
        const last = this.listStates(start, endMs).at(-1) as State
        if (stableFor === undefined && readsObjects(condition) && hasUnmarkedNode(last))
          this.doubts.push('a silent node is never marked')
        return endMs
      }
      interruption = this.recorder.states[end] as State
      if (stableFor === undefined && hasUnmarkedNode(this.recorder.states[start] as State))
        this.notes.push('the window outlasts a lost node')
      from = end
    }
    const endMs = Math.max(deadlineMs, interruption?.atMs ?? 0)
    const last = this.listStates(0, endMs).at(-1) as State
    const rule = interruption === undefined ? 'eventually is late' : 'eventually is unstable'
    if (!isFresh(last)) this.doubts.push('the status is stale')
    else this.fail(endMs, evaluate(condition, last) === undefined ? 'eventually is undefined' : rule, step, index)
    return endMs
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
      const key = query.type === 'pods' ? `Namespace/${query.namespace}` : getObjectKey(query)
      if (key === undefined) continue
      const hasMatched = states.some(({ objects }) => objects.has(key))
      if (query.type !== 'exists') names.set(key, hasMatched)
      else if (!hasMatched) this.notes.push('exists is exempt')
    }
    return names
  }

  private fail(atMs: number, rule: Rule, step?: PropertyStep, index = 0): void {
    const property = step === undefined ? 'exception' : getPropertyName(step, index)
    this.failures.push({ atMs, rule, property, object: step && getObjectKey(step.condition.query) })
  }

  private listStates(from: number, untilMs: number): readonly State[] {
    if ((this.recorder.states.at(-1) as State).atMs < untilMs) this.recorder.runTo(untilMs)
    return this.recorder.states.filter(({ atMs }, index) => index >= from && atMs <= untilMs)
  }

  /** Returns the index of the first matching state. The recording grows only as far as it is read. */
  private findState(from: number, untilMs: number, matches: (state: State) => boolean): number | undefined {
    const { states } = this.recorder
    for (let index = from; ; index++) {
      if (index === states.length) this.recorder.runTo((states.at(-1) as State).atMs + 1_000)
      const state = states[index] as State
      if (state.atMs > untilMs) return undefined
      if (matches(state)) return index
    }
  }
}
