/**
 * A naive second implementation of docs/reference/models.md#rules, for one path. It uses the simulated cluster, and
 * nothing of the test engine. It skips no idle time, and evaluates every condition after every step of the simulation.
 */
import { AssertionError } from 'node:assert'
import { isDeepStrictEqual } from 'node:util'
import { type Cluster, KubectlError } from 'kube-orrery'
import { type AnyMachineSnapshot, type AnyStateNode, initialTransition, transition } from 'xstate'
import { buildModel, type GeneratedModel } from './build.ts'
import type { ModelCase, Path, RunLog } from './case.ts'

/** The rules that can decide a path. */
export const RULES = [
  'everything held',
  'everything held after a window restarted',
  'a condition is late',
  'a condition blocks beyond its limit',
  'a condition does not last',
  'always is violated in a step',
  'always is violated after the last step',
  'an assertion throws',
  'a timer is missed',
] as const
type Rule = (typeof RULES)[number]

export interface Judgement {
  readonly rule: Rule
  /** Empty if the path passes. Otherwise the checks that fail first, of which the engine must name one. */
  readonly properties: readonly string[]
  /** The sorted properties of the warnings about states that lapse or do not last. */
  readonly warnings: readonly string[]
  /** The events without whose action the path passes too. */
  readonly unseen: readonly string[]
  readonly log: RunLog
}

/** The judge does not read the cluster's timers. All that a case has are due within this time. */
const DEFAULT_LOOK_AHEAD_MS = 150_000
const TIMER_TOLERANCE_MS = 10_000
const MAX_SLEEP_MS = 100
/** The time beyond the limit in which the last call of a condition that blocks may return. */
const LAST_POLL_MS = 1_000

interface ActiveCondition {
  readonly key: string
  readonly holds: () => boolean
  readonly within: number
  readonly stableFor: number
}

class PathFailedError extends Error {
  readonly rule: Rule
  readonly properties: readonly string[]

  constructor(rule: Rule, properties: readonly string[]) {
    super(rule)
    this.rule = rule
    this.properties = properties
  }
}

export function judgePath(modelCase: ModelCase, path: Path): Judgement {
  const { suspects, ...judgement } = playPath(modelCase, path)
  if (judgement.properties.length > 0) return { ...judgement, unseen: [] }
  const unseen = suspects.filter((index) => {
    const without = playPath(modelCase, path, index)
    return without.properties.length === 0 && without.suspects.includes(index)
  })
  return { ...judgement, unseen: unseen.map((index) => path[index] as string) }
}

function playPath(modelCase: ModelCase, path: Path, omittedAction?: number) {
  const runs: RunLog[] = []
  const model = buildModel(modelCase, { skipIdle: false, runs })
  const cluster = model.setup()
  const judge = new PathJudge(model, cluster)
  const conclude = (rule: Rule, properties: readonly string[]) => {
    model.teardown(cluster)
    return { rule, properties, warnings: [...judge.warnings].sort(), suspects: judge.suspects, log: runs[0] as RunLog }
  }
  try {
    return conclude(judge.play(path, omittedAction), [])
  } catch (error) {
    if (error instanceof AssertionError) return conclude('an assertion throws', ['assertion'])
    if (error instanceof PathFailedError) return conclude(error.rule, error.properties)
    throw error
  }
}

const isRelated = (a: string, b: string): boolean => `${a}.`.startsWith(`${b}.`) || `${b}.`.startsWith(`${a}.`)

class PathJudge {
  readonly warnings = new Set<string>()
  /** The indexes of the steps that have changed the snapshot, and whose conditions were never false after the action. */
  readonly suspects: number[] = []
  private watched: readonly ActiveCondition[] = []
  /** The keys of the watched conditions that have been false. */
  private readonly seenFalse = new Set<string>()
  private readonly model: GeneratedModel
  private readonly cluster: Cluster
  /** The keys of the conditions that have been seen to take time. They are polled, and never watched. */
  private readonly blocking = new Set<string>()
  private hasWaited = false
  private hasRestartedWindow = false
  private hasTakenAllSteps = false
  private lastActionMs = 0

  constructor(model: GeneratedModel, cluster: Cluster) {
    this.model = model
    this.cluster = cluster
    // A command advances the system by itself, and does so step by step only while the cluster has an observer.
    cluster.clock.addObserver(() => undefined)
    const step = cluster.system.step.bind(cluster.system)
    cluster.system.step = () => {
      const hasStepped = step()
      this.observe()
      return hasStepped
    }
  }

  /** @throws {PathFailedError | AssertionError} When the path fails. */
  play(path: Path, omittedAction: number | undefined): Rule {
    const { model, cluster } = this
    let [snapshot] = initialTransition(model.machine)
    this.awaitState(snapshot)
    this.runAssertions(snapshot)
    for (const [index, type] of path.entries()) {
      const [next] = transition(model.machine, snapshot, { type })
      const isTimer = type.startsWith('xstate.after.')
      this.watch(this.listConditions(next).filter(({ key }) => snapshot.matches(key)))
      if (isTimer) this.checkTimer(type, snapshot, next)
      this.hasWaited = isTimer
      this.lastActionMs = cluster.now
      if (index !== omittedAction) model.events[type]?.(cluster)
      this.awaitState(next)
      this.noteLapses(type, snapshot)
      const isChange = !isDeepStrictEqual([snapshot.value, snapshot.context], [next.value, next.context])
      if (isChange && !this.hasWaited) this.suspects.push(index)
      this.runAssertions(next)
      snapshot = next
    }
    this.lookAhead(snapshot)
    return this.hasRestartedWindow ? 'everything held after a window restarted' : 'everything held'
  }

  private awaitState(snapshot: AnyMachineSnapshot): void {
    this.observe()
    this.runTo(Math.max(...this.cluster.faults.list().map(({ endsAtMs = 0 }) => endsAtMs)))
    this.awaitTogether(this.listConditions(snapshot))
  }

  private runAssertions(snapshot: AnyMachineSnapshot): void {
    const { model, cluster } = this
    for (const [key, assertion] of Object.entries(model.assertions)) if (snapshot.matches(key)) assertion(cluster)
  }

  /** Each event of a generated model has one transition, and none has `reenter`. */
  private noteLapses(type: string, source: AnyMachineSnapshot): void {
    const { machine } = this.model
    for (const { key, holds } of this.listConditions(source)) {
      if (!this.seenFalse.has(key)) continue
      const state: AnyStateNode = machine.getStateNodeById(`${machine.id}.${key}`)
      const isInside = Object.values<AnyStateNode>(state.states).some(({ events }) => events.includes(type))
      const isKept = isInside || handlesWithoutTarget(state, type)
      // A condition that no longer holds for the previous snapshot was meant to change.
      if (isKept && holds()) this.warnings.add(`lapse of ${key} during ${type}`)
    }
  }

  private lookAhead(snapshot: AnyMachineSnapshot): void {
    const { model, cluster } = this
    const active = this.listConditions(snapshot)
    const temporary = active.filter(({ key }) => model.states[key]?.stableFor !== undefined)
    const settleMs = Object.keys(model.always).length > 0 ? model.stableFor : 0
    this.hasTakenAllSteps = true
    this.watch(active.filter(({ key }) => !temporary.some((other) => isRelated(key, other.key))))
    this.runTo(cluster.now + settleMs + (model.lookAhead ?? DEFAULT_LOOK_AHEAD_MS))
    for (const key of this.seenFalse) this.warnings.add(`hold of ${key}`)
  }

  /** Looks for a moment from which each condition is true for its own window. */
  private awaitTogether(conditions: readonly ActiveCondition[]): void {
    const { cluster } = this
    const startMs = cluster.now
    const seenTrue = new Set<ActiveCondition>()
    let togetherSinceMs = Infinity
    const listOpen = () => conditions.filter(({ stableFor }) => cluster.now < togetherSinceMs + stableFor)
    const listWindowEnds = () => listOpen().map(({ stableFor }) => togetherSinceMs + stableFor)
    const pause = (): void => {
      if (conditions.some(({ key }) => this.blocking.has(key))) this.runTo(cluster.now + MAX_SLEEP_MS)
      else this.advance(...listWindowEnds())
    }
    for (; ; pause()) {
      const unmet = conditions.filter((condition) => !this.poll(condition, startMs, seenTrue.has(condition)))
      this.hasWaited ||= unmet.length > 0
      for (const condition of conditions) if (!unmet.includes(condition)) seenTrue.add(condition)
      if (unmet.length === 0) togetherSinceMs = Math.min(togetherSinceMs, cluster.now)
      if (listOpen().length === 0) return
      if (!listOpen().some((condition) => unmet.includes(condition))) continue

      if (togetherSinceMs < Infinity) this.hasRestartedWindow = true
      togetherSinceMs = Infinity
      const late = unmet.filter(({ within }) => cluster.now >= startMs + within)
      const keys = late.map(({ key }) => key)
      if (late.some((condition) => seenTrue.has(condition)))
        throw new PathFailedError('a condition does not last', keys)
      if (late.length > 0) throw new PathFailedError('a condition is late', keys)
    }
  }

  /** In a generated model, a condition that blocks stays true once it has been true. */
  private poll({ key, holds, within }: ActiveCondition, startMs: number, wasTrue: boolean): boolean {
    const { cluster } = this
    const calledAtMs = cluster.now
    const isTrue = holds()
    if (cluster.now === calledAtMs) return isTrue
    this.blocking.add(key)
    if (isTrue && !wasTrue && cluster.now > startMs + within + LAST_POLL_MS)
      throw new PathFailedError('a condition blocks beyond its limit', [key])
    return isTrue
  }

  /** In a generated model, a timer's state has no window, so it has only just been seen to be true. */
  private checkTimer(type: string, source: AnyMachineSnapshot, target: AnyMachineSnapshot): void {
    const { cluster } = this
    const delayMs = Number(type.split('.')[2])
    const earliestMs = this.lastActionMs + delayMs - TIMER_TOLERANCE_MS
    const latestMs = cluster.now + delayMs + TIMER_TOLERANCE_MS
    const isIn = (snapshot: AnyMachineSnapshot): boolean => this.listConditions(snapshot).every(({ holds }) => holds())
    while (cluster.now < earliestMs || !isIn(target)) {
      const isEarly = cluster.now < earliestMs && !isIn(source)
      if (isEarly || cluster.now > latestMs) throw new PathFailedError('a timer is missed', [type])
      this.advance()
    }
  }

  private listConditions(snapshot: AnyMachineSnapshot): ActiveCondition[] {
    const { model, cluster } = this
    const active = Object.entries(model.states).filter(([key]) => snapshot.matches(key))
    return active.map(([key, { condition, within = model.within, stableFor = model.stableFor }]) => ({
      key,
      holds() {
        try {
          return condition(cluster, snapshot)
        } catch (error) {
          if (error instanceof KubectlError) return false
          throw error
        }
      },
      within,
      stableFor,
    }))
  }

  private watch(conditions: readonly ActiveCondition[]): void {
    this.watched = conditions.filter(({ key }) => !this.blocking.has(key))
    this.seenFalse.clear()
    this.observe()
  }

  private observe(): void {
    for (const { key, holds } of this.watched) if (!holds()) this.seenFalse.add(key)
    const violated = Object.entries(this.model.always).flatMap(([name, holds]) => (holds(this.cluster) ? [] : name))
    if (violated.length === 0) return
    if (this.hasTakenAllSteps) throw new PathFailedError('always is violated after the last step', violated)
    throw new PathFailedError('always is violated in a step', violated)
  }

  private runTo(endMs: number): void {
    while (this.cluster.now < endMs) this.advance(endMs)
  }

  /** Takes one step of the simulation, or lets a short time pass, but not beyond any of `limitsMs`. */
  private advance(...limitsMs: readonly number[]): void {
    const { system } = this.cluster
    const limitMs = Math.min(system.now + MAX_SLEEP_MS, ...limitsMs)
    if (system.due !== undefined && system.due <= limitMs) system.step()
    else system.sleep(limitMs)
  }
}

/** Whether the state, or else an ancestor, has a transition for the event that leaves no state. */
function handlesWithoutTarget(state: AnyStateNode | undefined, type: string): boolean {
  if (state === undefined) return false
  const [transition] = state.transitions.get(type) ?? []
  return transition === undefined ? handlesWithoutTarget(state.parent, type) : transition.target === undefined
}
