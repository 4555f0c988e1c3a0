/**
 * An answer does not show that its transition has reached the target: a logout can answer 204 and do nothing. A path
 * therefore needs a distinguishing sequence, whose answers tell the target from the source. A condition cannot replace
 * the sequence, because it may be about something else, such as the server's log.
 */
import type { AnyTransitionDefinition } from 'xstate'
import { uniqueBy } from '#actor-model/base/collections'
import { formatStatePath } from '#runtime/actor-system/statechart/coverage'
import { getActiveStates } from '#runtime/actor-system/statechart/xstate-internals'
import { isDeepEqual } from '../../engine/script/assertions.ts'
import { createWarning, type Warning } from '../../engine/verdict.ts'
import { fingerprintValue } from '../../graph/identity.ts'
import { isWithin } from '../../graph/unreached.ts'
import { hasConditionOrAssertion, type ParsedModelTest } from '../options/test-options.ts'
import {
  formatBriefPath,
  formatSnapshot,
  getLastStep,
  getStateKey,
  listActiveKeys,
  type PathSource,
  type PlannedPath,
  type PlannedStep,
  removeRepeatedPaths,
} from '../paths/path.ts'
import { hasTimers } from '../timers/has-timers.ts'
import { type AnswerRow, AnswerTable, type Reaction } from './answer-table.ts'

/** The limits on pairs of snapshots: in one search, and in all the fruitless searches for one type of event. */
const MAX_PAIRS = 2_000
const MAX_FRUITLESS_PAIRS = 20_000

/**
 * A system that follows the model, except that one thing answers correctly and never has an effect: an event in one
 * snapshot, a transition, or a type of event.
 */
type Mutant = Reaction | AnyTransitionDefinition | string

/** The snapshot of a mutant, or that its answer has exposed it, or that the model does not say what it has done. */
type MutantState = AnswerRow | 'exposed' | 'unknown'

/** The step of a path at which a mutant stays behind. */
interface Divergence {
  readonly path: PlannedStep[]
  readonly index: number
}

const getEnds = ({ path, index }: Divergence) => path.slice(index - 1, index + 1) as [PlannedStep, PlannedStep]

export class SequencePlanner {
  private readonly test: ParsedModelTest
  private readonly source: PathSource
  private readonly canRun: (step: PlannedStep) => boolean
  private readonly table: AnswerTable
  private readonly paths: PlannedStep[][]
  private readonly pathsByMutant = new Map<Mutant, Set<PlannedStep[]>>()
  private readonly fruitlessPairs = new Map<string, number>()

  /** @param canRun Whether the test has the action and the check that a step needs. */
  constructor(test: ParsedModelTest, source: PathSource, canRun: (step: PlannedStep) => boolean) {
    this.test = test
    this.source = source
    this.canRun = canRun
    this.table = new AnswerTable(test.machine)
    this.paths = source.paths.map((path) => [...path])
  }

  /** Returns the paths with the sequences that they lack, and a warning for each event that may still do nothing. */
  plan(): { readonly paths: readonly PlannedPath[]; readonly warnings: readonly Warning[] } {
    const { test, pathsByMutant } = this
    for (const path of this.paths) this.registerMutants(path)
    if (!Array.isArray(test.paths)) {
      // Steps take time, so a longer path could be overtaken by a timer.
      if (!hasTimers(test.machine)) for (const mutant of pathsByMutant.keys()) this.insertSequence(mutant)
      // An insertion can spoil the sequence of another mutant. A new path cannot, so those come last.
      for (const mutant of pathsByMutant.keys()) this.addPath(mutant)
    }
    return { paths: removeRepeatedPaths(this.paths), warnings: this.listWarnings() }
  }

  private registerMutants(path: PlannedStep[]): void {
    const { table, source, pathsByMutant } = this
    // Only a complete enumeration promises to test each snapshot, and can continue from each.
    const coversSnapshots = source.shortestPaths !== undefined && !source.isBounded
    for (let index = 1; index < path.length; index++) {
      const [from, step] = getEnds({ path, index })
      if (!isChange(from, step)) continue
      const reaction = table.findReaction(table.getRow(from.state), step)
      if (reaction === undefined || reaction.answers.length === 0) continue
      for (const mutant of [...(coversSnapshots ? [reaction] : []), ...reaction.transitions, reaction.eventType])
        pathsByMutant.set(mutant, (pathsByMutant.get(mutant) ?? new Set()).add(path))
    }
  }

  /** A sequence that returns to its start, as a read does, fits into its path, and saves another run of `setup`. */
  private insertSequence(mutant: Mutant): void {
    const found = this.findSequence(mutant, () => true)
    if (found === undefined) return
    const { path, index, sequence } = found
    const [, step] = getEnds(found)
    if (this.table.getRow(getLastStep(sequence).state) !== this.table.getRow(step.state)) return
    path.splice(index + 1, 0, ...sequence)
    this.registerMutants(path)
  }

  private addPath(mutant: Mutant): void {
    const { toState = () => true } = this.test.traversal
    const found = this.findSequence(mutant, ({ state }) => toState(state))
    if (found === undefined) return
    const path = [...found.path.slice(0, found.index + 1), ...found.sequence]
    this.paths.push(path)
    this.registerMutants(path)
  }

  /** Lists the steps at which a mutant stays behind, earliest first. The list is empty if some path exposes it. */
  private listDivergences(mutant: Mutant): Divergence[] {
    const { table } = this
    const divergences: Divergence[] = []
    for (const path of this.pathsByMutant.get(mutant) ?? []) {
      let actual: MutantState = table.getRow((path[0] as PlannedStep).state)
      for (let index = 1; index < path.length && actual !== 'unknown'; index++) {
        const [from, step] = getEnds({ path, index })
        if (step.isIgnored) continue
        const next = this.stepMutant(mutant, actual, from, step)
        if (next === 'exposed') return []
        const staysBehind = next === actual && actual === table.getRow(from.state) && isChange(from, step)
        if (staysBehind) divergences.push({ path, index })
        actual = next
      }
    }
    return divergences.sort((a, b) => a.index - b.index)
  }

  /** Sends the event of `step` to a mutant that is in the snapshot `actual`, while the model is in that of `from`. */
  private stepMutant(mutant: Mutant, actual: AnswerRow, from: PlannedStep, step: PlannedStep): MutantState {
    const { table } = this
    const expected = table.findReaction(table.getRow(from.state), step)
    const reaction = table.findReaction(actual, step)
    // A system may well give the expected answer in a state for which the model names none.
    if (expected === undefined || reaction === undefined) return 'unknown'
    const haveAnswers = expected.answers.length > 0 && reaction.answers.length > 0
    if (haveAnswers && !isDeepEqual(reaction.answers[0], expected.answers[0])) return 'exposed'
    const hasNoEffect = [reaction, reaction.eventType, ...reaction.transitions].includes(mutant)
    return hasNoEffect ? actual : reaction.target
  }

  /** Returns undefined if the mutant is already exposed, or if no sequence is found. */
  private findSequence(mutant: Mutant, mayEnd: (step: PlannedStep) => unknown) {
    for (const divergence of this.listDivergences(mutant)) {
      const sequence = this.search(mutant, divergence, mayEnd)
      if (sequence !== undefined) return { ...divergence, sequence }
    }
    return undefined
  }

  /** Searches breadth first through the pairs of the model's snapshot and the mutant's. */
  private search(mutant: Mutant, divergence: Divergence, mayEnd: (step: PlannedStep) => unknown) {
    const { table } = this
    const [source, target] = getEnds(divergence)
    const fruitless = this.fruitlessPairs.get(target.event.type) ?? 0
    if (fruitless >= MAX_FRUITLESS_PAIRS) return undefined
    const pairs = new Map<string, { readonly sequence: PlannedPath; readonly actual: AnswerRow | 'exposed' }>()
    pairs.set('', { sequence: [], actual: table.getRow(source.state) })
    for (const { sequence, actual } of pairs.values()) {
      const from = sequence.at(-1) ?? target
      for (const step of this.listEdges(from)) {
        const next = actual === 'exposed' ? actual : this.stepMutant(mutant, actual, from, step)
        if (next === 'exposed' && mayEnd(step)) return [...sequence, step]
        const expected = table.getRow(step.state)
        if (next === 'unknown' || next === expected) continue
        const key = `${expected.id} ${next === 'exposed' ? next : next.id}`
        if (!pairs.has(key) && pairs.size < MAX_PAIRS) pairs.set(key, { sequence: [...sequence, step], actual: next })
      }
    }
    this.fruitlessPairs.set(target.event.type, fruitless + pairs.size)
    return undefined
  }

  /** Lists the steps that can follow `from`. Those that change nothing come first, because they can be inserted. */
  private listEdges(from: PlannedStep): PlannedStep[] {
    const { source, table } = this
    const chosen = source.listChoices?.(from).flatMap((choice) => source.findEdge(from, choice) ?? []) ?? []
    const edges = [...chosen, ...(source.listEdges?.(from) ?? [])].filter(this.canRun)
    const rank = ({ state }: PlannedStep): number => Number(table.getRow(state) !== table.getRow(from.state))
    return edges.sort((a, b) => rank(a) - rank(b))
  }

  private listWarnings(): Warning[] {
    const { test } = this
    const unseen = [...this.pathsByMutant.keys()]
      .map((mutant) => this.listDivergences(mutant))
      // Without a sequence, the user's own check is trusted to notice the mutant.
      .filter((divergences) => !divergences.some((each) => hasOwnCheck(test, ...getEnds(each))))
      .flat()
      .filter((divergence) => deservesWarning(test, ...getEnds(divergence)))
    return uniqueBy(unseen, (each) => getEnds(each)[1].event.type).map((each) => describeDivergence(test, each))
  }
}

const isChange = (from: PlannedStep, step: PlannedStep): boolean =>
  getStateKey(from) !== getStateKey(step) ||
  fingerprintValue(from.state.context) !== fingerprintValue(step.state.context)

const listEnteredStates = (from: PlannedStep, step: PlannedStep) =>
  getActiveStates(step.state).filter((state) => !getActiveStates(from.state).includes(state))

/** Whether a state that the step enters has a condition or an assertion. If it enters none, any active state counts. */
function hasOwnCheck(test: ParsedModelTest, from: PlannedStep, step: PlannedStep): boolean {
  const entered = listEnteredStates(from, step).map(formatStatePath)
  const keys = entered.length > 0 ? [...entered, '*'] : listActiveKeys(step.state)
  return keys.some((key) => hasConditionOrAssertion(test, key))
}

function deservesWarning(test: ParsedModelTest, from: PlannedStep, step: PlannedStep): boolean {
  const entered = listEnteredStates(from, step)
  if (entered.some(({ type }) => type === 'final')) return false
  // The check of a parent gets the snapshot, and so may tell its children apart.
  const ancestors = getActiveStates(step.state).filter((state) => entered.some((child) => isWithin(child, state)))
  return !ancestors.some((state) => hasConditionOrAssertion(test, formatStatePath(state)))
}

function describeDivergence({ paths }: ParsedModelTest, divergence: Divergence): Warning {
  const [from, step] = getEnds(divergence)
  const { type } = step.event
  const remedy = Array.isArray(paths) ? 'follow it with' : 'add'
  return createWarning({
    id: `unseen-step:${type}`,
    property: `unseen effect of ${type}`,
    message: `Nothing checks the effect of the event \`${type}\` in the state ${formatSnapshot(from.state)}.`,
    why: `It could return the right answer and change nothing, because no later answer tells ${formatSnapshot(step.state)} from ${formatSnapshot(from.state)}.`,
    fix: `${remedy} an event whose \`meta.answer\` differs between the two states, or give the target state a condition in \`states\`.`,
    details: [`Step ${divergence.index} of the path: ${formatBriefPath(divergence.path)}`],
  })
}
