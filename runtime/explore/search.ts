/** Breadth-first search of the states of a simulation, which yields shortest counterexamples. */
import type { ActorSystem } from '../actor-system.ts'
import { EXACT_FINGERPRINT_RULES, StateFingerprinter } from '../fingerprint.ts'
import {
  applyFault,
  assertValidFault,
  findFaultObstacle,
  formatFault,
  type SimulationFault,
} from '../simulation/faults.ts'
import { assertKnownOptions } from '../simulation/options.ts'
import type { Simulation, SimulationStep } from '../simulation/simulation.ts'
import {
  type ExplorationChoice,
  forkSystemWithExplorationChoice,
  formatExplorationChoice,
  listEnabledExplorationChoices,
} from './choices.ts'
import { freezeContexts } from './freeze.ts'
import { SearchGaps } from './gaps.ts'
import { fingerprintSystem } from './system-fingerprint.ts'
import type { ExplorationOptions, ExplorationProperties, ExplorationResult } from './types.ts'

/** The last step of a path, linked to the steps before it. */
interface Path {
  readonly step: SimulationStep
  /** Whether the step is a message that was held or dropped. */
  readonly isUndelivered: boolean
  readonly before: Path | undefined
}
/** A distinct state in the graph of the search. */
interface StateNode {
  /** A shortest path to the state. */
  readonly path: Path | undefined
  /** The fewest faults with which the state was reached. With more, it has no further successors. */
  fewestFaults: number
  /** The states that lead here in one step without a fault. */
  readonly predecessors: StateNode[]
}
interface State {
  readonly node: StateNode
  readonly system: ActorSystem
  readonly path: Path | undefined
  readonly faultCount: number
}
interface Violation {
  readonly property: string
  readonly reason: string
  readonly path: Path | undefined
}

const OPTION_NAMES = ['always', 'atEnd', 'faults', 'maxFaults', 'limit', 'timing']

/**
 * Tries every order of messages, timers and faults from a simulation's present state, and stops at the first
 * violation. The simulation does not advance. Contexts are frozen, because the states share them.
 *
 * @throws {TypeError} When an option or a fault is invalid.
 * @example
 * const result = exploreStateSpace(simulation, {
 *   always: { 'at most one leader': () => nodes.filter((node) => node.getSnapshot().matches('leading')).length <= 1 },
 *   faults: [{ op: 'partition', from: 'a', to: 'b' }],
 * })
 * assert(result.ok, result.report)
 */
export function exploreStateSpace(simulation: Simulation, options: ExplorationOptions): ExplorationResult {
  assertValidOptions(simulation, options)
  return new StateSpaceSearch(simulation, options).run()
}

function assertValidOptions({ system }: Simulation, options: ExplorationOptions): void {
  const { always = {}, atEnd = {}, faults = [], maxFaults = 1, limit = 1, timing = 'any' } = options
  const check = (isValid: boolean, message: string): void => {
    if (!isValid) throw new TypeError(`exploreStateSpace: ${message}`)
  }
  assertKnownOptions('exploreStateSpace', options, OPTION_NAMES)
  for (const [name, properties] of Object.entries({ always, atEnd })) {
    const isValid =
      typeof properties === 'object' && Object.values(properties).every((value) => typeof value === 'function')
    check(isValid, `"${name}" takes functions by name, such as { 'one leader': () => … }`)
  }
  check(Number.isInteger(maxFaults) && maxFaults >= 0, `"maxFaults" must be a whole number, got ${maxFaults}`)
  check(limit >= 1, `"limit" must be 1 or more, got ${limit}`)
  check(timing === 'any' || timing === 'ordered', `"timing" must be "any" or "ordered", got "${timing}"`)
  for (const fault of faults) assertValidFault(system, fault)
}

/** The search behind {@link exploreStateSpace}. */
export class StateSpaceSearch {
  private readonly simulation: Simulation
  private readonly options: Required<ExplorationOptions>
  private readonly fingerprinter: StateFingerprinter
  private readonly visited = new Map<string, StateNode>()
  private readonly terminalNodes = new Set<StateNode>()
  private readonly gaps: SearchGaps
  private readonly frozen = new WeakSet<object>()
  private readonly injected = new Set<SimulationFault>()
  private steps = 0
  private hasDelivered = false

  /** @param fingerprinter Decides which states are the same. By default, only those with equal data. */
  constructor(
    simulation: Simulation,
    options: ExplorationOptions,
    fingerprinter = new StateFingerprinter(EXACT_FINGERPRINT_RULES),
  ) {
    const { always = {}, atEnd = {}, faults = [], maxFaults = 1, limit = 100_000, timing = 'any' } = options
    this.simulation = simulation
    this.options = { always, atEnd, faults, maxFaults, limit, timing }
    this.fingerprinter = fingerprinter
    this.gaps = new SearchGaps(simulation.system, faults)
  }

  run(): ExplorationResult {
    let frontier: State[] = []
    this.enqueue({ system: this.simulation.system.fork(), path: undefined, faultCount: 0 }, frontier)
    while (frontier.length > 0) {
      const next: State[] = []
      for (const state of frontier) {
        const violation = this.expand(state, next)
        if (violation !== undefined) return this.fail(violation)
        if (this.visited.size > this.options.limit)
          return this.conclude(
            `the search stopped at its limit of ${this.options.limit} states; raise "limit", or bound the machines' counters and retries`,
          )
      }
      frontier = next
    }
    return this.conclude(this.findDoubt())
  }

  private enqueue(state: Omit<State, 'node'>, frontier: State[]): StateNode {
    this.gaps.observe(state.system)
    const key = fingerprintSystem(state.system, this.options.timing, this.fingerprinter)
    const node = this.visited.get(key) ?? { path: state.path, fewestFaults: Infinity, predecessors: [] }
    if (node.fewestFaults <= state.faultCount) return node
    node.fewestFaults = state.faultCount
    this.visited.set(key, node)
    freezeContexts(state.system, this.frozen)
    frontier.push({ ...state, node })
    return node
  }

  /** Checks a state, and adds its unvisited successors to `frontier`. */
  private expand(state: State, frontier: State[]): Violation | undefined {
    const { always, atEnd, faults, maxFaults, timing } = this.options
    const choices = listEnabledExplorationChoices(state.system, timing)
    const isTerminal = choices.length === 0
    if (isTerminal) this.terminalNodes.add(state.node)
    let violation = this.check(state, always) ?? (isTerminal ? this.check(state, atEnd) : undefined)
    for (const choice of choices) violation ??= this.advance(state, choice, frontier)
    for (const fault of state.faultCount < maxFaults ? faults : []) {
      if (findFaultObstacle(state.system, fault) !== undefined) continue
      this.injected.add(fault)
      violation ??= this.advance(state, fault, frontier)
    }
    return violation
  }

  private advance(state: State, move: ExplorationChoice | SimulationFault, frontier: State[]): Violation | undefined {
    let system: ActorSystem
    const isFault = 'op' in move
    const step = isFault ? move : formatExplorationChoice(move)
    this.steps++
    try {
      system = isFault ? state.system.fork() : forkSystemWithExplorationChoice(state.system, move, this.options.timing)
      if (isFault) applyFault(system, move)
    } catch (error) {
      const path = { step, isUndelivered: false, before: state.path }
      return { property: 'no machine throws', reason: describeError(error), path }
    }
    const isDelivered = system.counts.delivered > state.system.counts.delivered
    this.hasDelivered ||= isDelivered
    const isMessage = !isFault && move.kind === 'deliver' && move.item.kind !== 'check'
    const path = { step, isUndelivered: isMessage && !isDelivered, before: state.path }
    if (isMessage && isDelivered) this.gaps.observeDelivery(system, move.item)
    const node = this.enqueue({ system, path, faultCount: state.faultCount + Number(isFault) }, frontier)
    if (!isFault) node.predecessors.push(state.node)
    return undefined
  }

  /** Evaluates properties while the user's simulation shows the state, so that its handles read that state too. */
  private check({ system, path }: State, properties: ExplorationProperties): Violation | undefined {
    const { internals } = this.simulation.system
    const original = { ...internals }
    Object.assign(internals, system.internals)
    try {
      for (const [property, holds] of Object.entries(properties)) {
        const reason = findFailureReason(() => holds(this.simulation))
        if (reason !== undefined) return { property, reason, path }
      }
      return undefined
    } finally {
      Object.assign(internals, original)
    }
  }

  /** Returns why a search that ran out of states without a violation is not a pass. */
  private findDoubt(): string | undefined {
    const { always, atEnd, faults, timing } = this.options
    const hasEndProperties = Object.keys(atEnd).length > 0
    const gap = this.gaps.describe()
    const endless = hasEndProperties ? this.findEndlessState() : undefined
    const unused = faults.find((fault) => !this.injected.has(fault))
    if (Object.keys(always).length === 0 && !hasEndProperties) return 'there is no property; give "always" or "atEnd"'
    if (unused !== undefined) return `"${formatFault(unused)}" was never injected; check the faults and "maxFaults"`
    if (gap !== undefined) return gap
    if (!this.hasDelivered) return 'no actor received an event; send the first one before the search'
    if (hasEndProperties && this.terminalNodes.size === 0) return 'no run ends, so "atEnd" was never checked'
    if (endless !== undefined)
      return ['no run ends after these steps, so "atEnd" cannot check it', ...formatPath(endless.path)].join('\n')
    return timing === 'any' ? undefined : 'only events that are due at the same time were reordered'
  }

  /** Returns the nearest state from which no terminal state can be reached without a further fault. */
  private findEndlessState(): StateNode | undefined {
    const canEnd = new Set(this.terminalNodes)
    for (const { predecessors } of canEnd) for (const node of predecessors) canEnd.add(node)
    return [...this.visited.values()].find((node) => !canEnd.has(node))
  }

  private get counts() {
    return { states: this.visited.size, steps: this.steps, terminalStates: this.terminalNodes.size }
  }

  private conclude(doubt: string | undefined): ExplorationResult {
    const { counts, options } = this
    if (doubt !== undefined) return { status: 'inconclusive', ok: false, ...counts, report: `INCONCLUSIVE  ${doubt}` }
    const names = Object.keys({ ...options.always, ...options.atEnd }).join('; ')
    return { status: 'passed', ok: true, ...counts, report: `PASS  ${names} (all ${counts.states} states)` }
  }

  private fail({ property, reason, path }: Violation): ExplorationResult {
    const report = [`FAIL  ${property}: ${reason}`, ...formatPath(path)].join('\n')
    const counterexample = { property, steps: listSteps(path).map(({ step }) => step) }
    return { status: 'failed', ok: false, ...this.counts, report, counterexample }
  }
}

function listSteps(path: Path | undefined): Path[] {
  const steps: Path[] = []
  for (let step = path; step !== undefined; step = step.before) steps.push(step)
  return steps.reverse()
}

const formatPath = (path: Path | undefined): string[] =>
  listSteps(path).map(({ step, isUndelivered }, index) => {
    const text = typeof step === 'string' ? step : `fault: ${formatFault(step)}`
    return `  ${index + 1}. ${text}${isUndelivered ? ' (not delivered)' : ''}`
  })

/** Only `true` satisfies a property. */
function findFailureReason(evaluate: () => unknown): string | undefined {
  try {
    const value = evaluate()
    return value === true ? undefined : `returned ${String(value)}`
  } catch (error) {
    return `threw ${describeError(error)}`
  }
}

const describeError = (error: unknown): string => (error instanceof Error ? error.message : String(error))
