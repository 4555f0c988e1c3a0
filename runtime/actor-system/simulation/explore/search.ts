/**
 * `exploreStateSpace`, which tries every order in which the messages, timers and faults of a simulation can happen.
 *
 * If two messages are in flight, for example, the search forks the simulation twice, and delivers a different message
 * first in each fork. If both orders lead to states with the same *fingerprint*, it goes on from only one of them.
 *
 * `run` visits the states breadth-first, so the first violation that it finds has a shortest counterexample. For each
 * state, `expand` checks the properties, and `advance` makes each possible move on a fork. If no state violates a
 * property, `findDoubt` decides whether the search has checked enough to pass.
 */

import * as v from 'valibot'
import { getErrorMessage } from '#actor-model/base/error-message'
import { checkArguments } from '#actor-model/options/arguments'
import { parseOptions } from '#actor-model/options/parse'
import { closedObject, expecting, functionSchema, listOf, mapOf, wholeNumber } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import type { ActorSystem } from '../../actor-system.ts'
import { withSimulatedDate } from '../../engines/xstate/simulated-date.ts'
import { withCheck } from '../../handles/current-check.ts'
import { freezeContexts } from '../../handles/freeze.ts'
import {
  type ExplorationChoice,
  forkSystemWithExplorationChoice,
  formatExplorationChoice,
  listEnabledExplorationChoices,
} from '../choices.ts'
import { applyFault, findFaultSkipReason, formatFault, parseSimulationFault, type SimulationFault } from '../faults.ts'
import { Simulation, type SimulationStep } from '../simulation.ts'
import { type DiagnosticFields, decideStatus } from '../verdict.ts'
import { ExactFingerprinter, type SearchFingerprinter } from './exact-fingerprint.ts'
import { SearchGaps } from './gaps.ts'
import { describeReorderedTimers, findTimerRace, type TimerRace } from './timer-order.ts'
import type { ExplorationOptions, ExplorationProperties, ExplorationResult } from './types.ts'

/** The last step of a path, linked to the steps before it. */
interface Path {
  readonly step: SimulationStep
  /** Whether the step is a message that was held or dropped. */
  readonly isUndelivered: boolean
  /** Set if the step fires a timer. */
  readonly race: TimerRace | undefined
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
/** A state that waits to be expanded. Unlike its node, it keeps a whole actor system alive. */
interface State {
  readonly node: StateNode
  readonly system: ActorSystem
  readonly path: Path | undefined
  readonly faultCount: number
}
/** Why a search without a violation is not a pass. */
type Doubt = Pick<DiagnosticFields, 'property' | 'message'> & Partial<DiagnosticFields>
interface Violation extends Pick<DiagnosticFields, 'kind' | 'property' | 'atMs'> {
  readonly reason: string
  readonly path: Path | undefined
}

const propertiesSchema = v.optional(mapOf(functionSchema<ExplorationProperties[string]>()), {})
const optionsSchema = closedObject({
  always: propertiesSchema,
  atEnd: propertiesSchema,
  faults: v.optional(listOf(v.unknown()), []),
  maxFaults: v.optional(wholeNumber(0), 1),
  limit: v.optional(v.pipe(v.number(), v.minValue(1, expecting('1 or more'))), 100_000),
})

/**
 * Tries every order of messages, timers and faults from a simulation's present state, and stops at the first
 * violation. The simulation does not advance. Contexts are frozen, because the states share them.
 *
 * @throws {UsageError} When an option or a fault is invalid, or a property advances time, sends an event or calls
 *   `matches` with a state that the machine lacks. Also when a machine mutates its context, or starts an actor without a stub.
 * @example
 * const result = exploreStateSpace(simulation, {
 *   always: { 'at most one leader': () => nodes.filter((node) => node.getSnapshot().matches('leading')).length <= 1 },
 *   faults: [{ kind: 'partition', from: 'a', to: 'b' }],
 * })
 * assert(result.ok, result.report)
 */
export function exploreStateSpace(simulation: Simulation, options: ExplorationOptions): ExplorationResult {
  checkArguments('exploreStateSpace(simulation, options)', arguments, [
    v.instance(Simulation, expecting('a simulation')),
  ])
  return new StateSpaceSearch(simulation, options).run()
}

/** The search behind {@link exploreStateSpace}. */
export class StateSpaceSearch {
  private readonly simulation: Simulation
  private readonly options: Required<ExplorationOptions>
  private readonly fingerprinter: SearchFingerprinter
  private readonly visited = new Map<string, StateNode>()
  /** The states in which nothing more can happen without a fault. */
  private readonly terminalNodes = new Set<StateNode>()
  private readonly gaps: SearchGaps
  private readonly frozen = new WeakSet<object>()
  private readonly injected = new Set<SimulationFault>()
  private steps = 0
  private hasDelivered = false

  /** @param fingerprinter Decides which states are the same. By default, those that no machine can tell apart. */
  constructor(
    simulation: Simulation,
    options: ExplorationOptions,
    fingerprinter: SearchFingerprinter = new ExactFingerprinter(),
  ) {
    const parsed = parseOptions(optionsSchema, options, 'exploreStateSpace')
    const faults = parsed.faults.map((fault) => parseSimulationFault(simulation.system, fault))
    this.simulation = simulation
    this.options = { ...parsed, faults }
    this.fingerprinter = fingerprinter
    this.gaps = new SearchGaps(simulation.system, faults)
  }

  run(): ExplorationResult {
    let frontier: State[] = []
    const system = this.simulation.system.fork()
    const key = this.fingerprinter.compute(system, () => system)
    this.enqueue(key, { system, path: undefined, faultCount: 0 }, frontier)
    while (frontier.length > 0) {
      const next: State[] = []
      for (const state of frontier) {
        const violation = this.expand(state, next)
        if (violation !== undefined) return this.fail(violation)
        if (this.visited.size > this.options.limit)
          return this.conclude({
            property: 'limit',
            message: `the search stopped at its limit of ${this.options.limit} states; raise "limit", or bound the machines' counters and retries`,
          })
      }
      frontier = next
    }
    return this.conclude(this.findDoubt())
  }

  /** Checks a state, and adds its unvisited successors to `frontier`. */
  private expand(state: State, frontier: State[]): Violation | undefined {
    const { faults, maxFaults } = this.options
    const choices = listEnabledExplorationChoices(state.system)
    const isTerminal = choices.length === 0
    if (isTerminal) this.terminalNodes.add(state.node)
    let violation = this.check(state, 'always') ?? (isTerminal ? this.check(state, 'atEnd') : undefined)
    for (const choice of choices)
      violation ??= this.advance(state, choice, frontier, findTimerRace(state.system, choice, choices))
    for (const fault of state.faultCount < maxFaults ? faults : []) {
      if (findFaultSkipReason(state.system, fault) !== undefined) continue
      this.injected.add(fault)
      violation ??= this.advance(state, fault, frontier)
    }
    return violation
  }

  /** Makes one move on a fork of `state`, and enqueues the resulting state. Returns a violation if a machine throws. */
  private advance(
    state: State,
    move: ExplorationChoice | SimulationFault,
    frontier: State[],
    race?: TimerRace,
  ): Violation | undefined {
    const isFault = isSimulationFault(move)
    const step = isFault ? move : formatExplorationChoice(move)
    const perform = (): ActorSystem => {
      if (!isFault) return forkSystemWithExplorationChoice(state.system, move)
      const fork = state.system.fork()
      applyFault(fork, move)
      return fork
    }
    let system: ActorSystem
    let key: string
    this.steps++
    try {
      system = perform()
      key = this.fingerprinter.compute(system, perform)
    } catch (error) {
      // A refusal is a mistake in the test, and no counterexample.
      if (error instanceof UsageError) throw error
      const path = { step, isUndelivered: false, race, before: state.path }
      return {
        kind: 'invariant',
        property: 'no machine throws',
        reason: getErrorMessage(error),
        path,
        atMs: state.system.now,
      }
    }
    const isDelivered = system.counts.delivered > state.system.counts.delivered
    this.hasDelivered ||= isDelivered
    const isMessage = !isFault && move.kind === 'deliver' && move.item.kind !== 'check'
    const path = { step, isUndelivered: isMessage && !isDelivered, race, before: state.path }
    if (isMessage && isDelivered) this.gaps.observeDelivery(system, move.item)
    const node = this.enqueue(key, { system, path, faultCount: state.faultCount + Number(isFault) }, frontier)
    if (!isFault) node.predecessors.push(state.node)
    return undefined
  }

  /** Returns the node with the fingerprint `key`, and adds the state to `frontier` unless it has been visited. */
  private enqueue(key: string, state: Omit<State, 'node'>, frontier: State[]): StateNode {
    this.gaps.observe(state.system)
    const node = this.visited.get(key) ?? { path: state.path, fewestFaults: Infinity, predecessors: [] }
    // A known state is expanded again only if it was now reached with fewer faults, which leaves more to inject.
    if (node.fewestFaults <= state.faultCount) return node
    node.fewestFaults = state.faultCount
    this.visited.set(key, node)
    freezeContexts(state.system, this.frozen)
    frontier.push({ ...state, node })
    return node
  }

  /** Evaluates properties while the user's simulation shows the state, so that its handles read that state too. */
  private check({ system, path }: State, option: 'always' | 'atEnd'): Violation | undefined {
    const { internals } = this.simulation.system
    const kind = option === 'always' ? 'always' : 'eventually'
    const readDate = (): number => system.wallClockMs
    const original = { ...internals }
    Object.assign(internals, system.internals)
    try {
      for (const [property, holds] of Object.entries(this.options[option])) {
        const progress = describeProgress(this.simulation.system)
        const reason = withSimulatedDate(readDate, () => findFailureReason(() => holds(this.simulation)))
        if (describeProgress(this.simulation.system) !== progress)
          throw new UsageError(
            `exploreStateSpace: "${property}" changed the simulation, but a property may only read it`,
          )
        if (reason !== undefined) return { kind, property, reason, path, atMs: system.now }
      }
      return undefined
    } finally {
      Object.assign(internals, original)
    }
  }

  /** Returns why a search that ran out of states without a violation is not a pass. */
  private findDoubt(): Doubt | undefined {
    const { always, atEnd, faults } = this.options
    const hasEndProperties = Object.keys(atEnd).length > 0
    const gap = this.gaps.describe()
    const { changedClass } = this.fingerprinter
    const endless = hasEndProperties ? this.findEndlessState() : undefined
    const unused = faults.find((fault) => !this.injected.has(fault))
    if (Object.keys(always).length === 0 && !hasEndProperties)
      return { property: 'checks', message: 'the search has nothing to check; give it the option "always" or "atEnd"' }
    if (unused !== undefined)
      return {
        property: 'faults',
        message: `"${formatFault(unused)}" was never injected; check the faults and "maxFaults"`,
      }
    if (gap !== undefined) return { property: 'actors', message: gap }
    if (changedClass !== undefined)
      return {
        property: 'mutation',
        message: `an instance of ${changedClass} was changed in place, but the states of the search share that instance; assign a changed copy instead`,
      }
    if (!this.hasDelivered)
      return { property: 'events', message: 'no actor received an event; send the first one before the search' }
    if (hasEndProperties && this.terminalNodes.size === 0)
      return {
        property: 'atEnd',
        message: 'no run reaches a state in which nothing more can happen, so "atEnd" was never checked',
      }
    if (endless !== undefined)
      return {
        property: 'atEnd',
        message: 'after these steps, the run can never come to an end, so "atEnd" cannot check it',
        details: formatPath(endless.path),
      }
    return undefined
  }

  /** Returns the nearest state from which no terminal state can be reached without a further fault. */
  private findEndlessState(): StateNode | undefined {
    const canEnd = new Set(this.terminalNodes)
    // The loop also visits the nodes that it adds, so it walks backwards through the whole graph.
    for (const { predecessors } of canEnd) for (const node of predecessors) canEnd.add(node)
    return [...this.visited.values()].find((node) => !canEnd.has(node))
  }

  private conclude(doubt: Doubt | undefined): ExplorationResult {
    if (doubt === undefined) {
      const names = Object.keys({ ...this.options.always, ...this.options.atEnd }).join('; ')
      return { ...this.createVerdict([], []), report: `PASS  ${names} (all ${this.visited.size} states)` }
    }
    const { now: atMs, seed } = this.simulation.system
    const diagnostic: DiagnosticFields = { kind: 'coverage', object: null, atMs, seed, details: [], ...doubt }
    return { ...this.createVerdict([], [diagnostic]), report: formatReport('INCONCLUSIVE', diagnostic) }
  }

  private fail({ reason, path, ...fields }: Violation): ExplorationResult {
    const { property } = fields
    const { seed, now } = this.simulation.system
    const steps = listSteps(path)
    const races = steps.map(({ race }) => race)
    const details = [...formatPath(path), ...describeReorderedTimers(races, now)]
    const failure = { ...fields, object: null, seed, message: `${property}: ${reason}`, details }
    const counterexample = { property, steps: steps.map(({ step }) => step) }
    return { ...this.createVerdict([failure], []), report: formatReport('FAIL', failure), counterexample }
  }

  private createVerdict(
    failures: DiagnosticFields[],
    inconclusive: DiagnosticFields[],
  ): Omit<ExplorationResult, 'report'> {
    const { always, atEnd } = this.options
    const coverage = {
      runs: 1,
      conditions: Object.keys(always).length + Object.keys(atEnd).length,
      checks: [],
      faults: this.injected.size,
      states: this.visited.size,
      steps: this.steps,
      terminalStates: this.terminalNodes.size,
    }
    const { assumptions } = this.gaps
    return { ...decideStatus(failures, inconclusive), failures, inconclusive, warnings: [], coverage, assumptions }
  }
}

/** Differs after time has advanced, or an event or fault has been sent. */
const describeProgress = ({ now, counts, recordedOperations }: ActorSystem): string =>
  [now, counts.count, recordedOperations.length].join()

const isSimulationFault = (move: ExplorationChoice | SimulationFault): move is SimulationFault =>
  !('item' in move || 'pending' in move)

const formatReport = (label: string, { message, details }: DiagnosticFields): string =>
  [`${label}  ${message}`, ...details].join('\n  ')

function listSteps(path: Path | undefined): Path[] {
  const steps: Path[] = []
  for (let step = path; step !== undefined; step = step.before) steps.push(step)
  return steps.reverse()
}

const formatPath = (path: Path | undefined): string[] =>
  listSteps(path).map(({ step, isUndelivered }, index) => {
    const text = typeof step === 'string' ? step : `fault: ${formatFault(step)}`
    return `${index + 1}. ${text}${isUndelivered ? ' (not delivered)' : ''}`
  })

/** Only `true` satisfies a property. A mistake in the property itself is thrown. */
function findFailureReason(evaluate: () => unknown): string | undefined {
  try {
    const value = withCheck(evaluate, 'property')
    return value === true ? undefined : `returned ${String(value)}`
  } catch (error) {
    if (error instanceof UsageError) throw error
    return `threw ${getErrorMessage(error)}`
  }
}
