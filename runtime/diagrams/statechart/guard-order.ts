/**
 * Rewrites the guards in a picture of a statechart, so that a reader can tell which branch is taken. XState takes the
 * first branch whose guard holds, but arrows have no order, so guards are numbered where that matters, as in
 * `1st: isFraud`. A decision is the list of transitions that one state has for one event. Start with `orderGuards`.
 */
import { groupBy } from '#actor-model/base/collections'
import type { Statechart, StatechartTransition } from './model.ts'

const ORDINAL = /^\d+(st|nd|rd|th): /
const COMPARISON = /^(?<subject>[\w$.?]+) ?=== ?(?<value>"[^"]*"|'[^']*'|\d+|true|false|null)$/
const NEGATION = /^(not |!(?=[\w$.?]+$))/

export const getEvent = ({ replacedTrigger, trigger }: StatechartTransition): string => replacedTrigger ?? trigger

/** Whether {@link orderGuards} has numbered the guard of a transition. */
export const hasNumberedGuard = ({ guard = '' }: StatechartTransition): boolean => ORDINAL.test(guard)

export const omitGuardNumber = (guard: string): string => guard.replace(ORDINAL, '')

export interface GuardOrderOptions {
  /** Whether the picture shows the decisions of the state at this path. Other states are left as they are. */
  readonly isShown: (path: string) => boolean
  /** Whether the picture shows actions, so that two branches to the same state can differ. */
  readonly showsActions: boolean
  /** Gives one guard to consecutive branches that lead to the same state. */
  readonly joinsBranches: boolean
}

/**
 * Numbers guards, as in `1st: isFraud`, wherever another order could give another outcome. XState takes the first
 * branch whose guard holds, and the positions of the arrows do not tell which that is.
 */
export function orderGuards(statechart: Statechart, options: GuardOrderOptions): Statechart {
  const shown = statechart.transitions.filter(({ source }) => options.isShown(source))
  const decisions = groupBy(shown, (transition) => `${transition.source}\n${getEvent(transition)}`)
  const rewritten = new Map(decisions.flatMap((each) => rewriteDecision(each, options)).map((each) => [each.id, each]))
  return { ...statechart, transitions: statechart.transitions.map((each) => rewritten.get(each.id) ?? each) }
}

/** Consecutive branches with the same outcome. Their order among themselves does not matter. */
type Run = readonly StatechartTransition[]

function rewriteDecision(branches: Run, { showsActions, joinsBranches }: GuardOrderOptions): StatechartTransition[] {
  const getOutcome = ({ targets, answer, actions }: StatechartTransition) =>
    JSON.stringify([targets, answer, showsActions && actions])
  let runs: Run[] = []
  for (const branch of branches) {
    const previous = runs.at(-1)?.[0]
    const continuesRun = previous !== undefined && getOutcome(previous) === getOutcome(branch)
    const earlier = continuesRun ? (runs.pop() ?? []) : []
    runs.push([...earlier, branch])
    // XState never tries the branches after one without a guard.
    if (!isGuarded(branch)) break
  }
  if (joinsBranches) {
    const joined = runs.map((run) => joinGuards(run, runs.length === 1))
    runs = foldIntoDefault(joined, getOutcome)
  }

  const guarded = runs.flat().filter(isGuarded)
  const dependsOnOrder = guarded.some((first) =>
    guarded.some((second) => getOutcome(first) !== getOutcome(second) && !areExclusive(first.guard, second.guard)),
  )
  if (!dependsOnOrder) return runs.flat()
  // Branches whose guards were joined have one label, and so share its number.
  const labelled = runs.flatMap((run) => groupBy(run, ({ guard = 'else' }) => guard))
  return labelled.flatMap((same, i) =>
    same.map((branch) =>
      isGuarded(branch) ? { ...branch, guard: `${formatOrdinal(i + 1)}: ${branch.guard}` } : branch,
    ),
  )
}

const isGuarded = ({ guard = 'else' }: StatechartTransition): boolean => guard !== 'else'

/** A guard that leads to the same state as the `else` after it decides nothing that the picture shows. */
function joinGuards(run: Run, isWholeDecision: boolean): Run {
  const isInternal = run[0]?.targets.length === 0
  if (run.length === 1 || (isInternal && !run.every(isGuarded))) return run
  if (!run.every(isGuarded)) return run.map((branch) => ({ ...branch, guard: isWholeDecision ? undefined : 'else' }))
  const guards = run.map(({ guard = '' }) => guard)
  const separator = guards.some((guard) => / (and|or) |,/.test(guard)) ? ', or ' : ' or '
  return run.map((branch) => ({ ...branch, guard: guards.join(separator) }))
}

/**
 * Turns `a → x; b → y; else → x` into `b, unless a → y; else → x`, so that the arrow to `x` needs only one label.
 * If more guards came between `a` and the `else`, each would have to repeat `a`, so such a decision is left as it is.
 */
function foldIntoDefault(runs: readonly Run[], getOutcome: (branch: StatechartTransition) => string): Run[] {
  const [overriding = [], overridden = [], fallback = []] = runs.slice(-3)
  const [exception] = overriding
  const [last] = fallback
  const endsWithDefault = last !== undefined && !isGuarded(last) && last.targets.length > 0
  if (exception === undefined || !endsWithDefault || getOutcome(exception) !== getOutcome(last)) return [...runs]
  const addException = (branch: StatechartTransition) =>
    areExclusive(exception.guard, branch.guard)
      ? branch
      : { ...branch, guard: `${branch.guard}, unless ${exception.guard}` }
  const defaults = [...overriding, ...fallback].map((branch) => ({ ...branch, guard: 'else' }))
  return [...runs.slice(0, -3), overridden.map(addException), defaults]
}

/** Whether a reader can see that two guards never hold together, as with `paid` and `not paid`. */
function areExclusive(first = '', second = ''): boolean {
  const contradicts = (a: string, b: string): boolean => {
    if (NEGATION.test(a) && a.replace(NEGATION, '') === b) return true
    const left = COMPARISON.exec(a)?.groups
    const right = COMPARISON.exec(b)?.groups
    if (left === undefined || right === undefined || left['subject'] !== right['subject']) return false
    return left['value']?.replaceAll("'", '"') !== right['value']?.replaceAll("'", '"')
  }
  return listConditions(first).some((a) => listConditions(second).some((b) => contradicts(a, b) || contradicts(b, a)))
}

/** Lists conditions that all hold if a guard does. Two guards without a name need not be the same guard. */
function listConditions(guard: string): string[] {
  const isConjunction = !/ or |\|\||[(?]/.test(guard)
  const conditions = isConjunction ? guard.split(/ and | ?&& ?/) : [guard]
  return conditions.filter((condition) => !condition.includes('inline guard') && !/ or /.test(condition))
}

function formatOrdinal(position: number): string {
  const isTeen = Math.floor(position / 10) % 10 === 1
  const suffix = isTeen ? undefined : ['th', 'st', 'nd', 'rd'][position % 10]
  return `${position}${suffix ?? 'th'}`
}
