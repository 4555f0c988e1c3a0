/**
 * A naive second implementation of waiting.md and verdicts.md in docs/concepts. It judges a run from all of its
 * states, and shares no code with the engine. Where the rules leave a tolerance, it judges each extreme and accepts all results.
 */
import type { Cluster } from '#runtime/cluster/cluster'
import { getPropertyName, type OracleCase, type Step } from './case.ts'
import { type GeneratedFaults, type JudgedRun, READINGS, type Rule, RunJudge } from './run-judge.ts'
import { getObjectKey } from './state.ts'

export interface Outcome {
  /** An invalid test gets a usage error in place of a verdict. */
  readonly status: 'passed' | 'failed' | 'inconclusive' | 'invalid'
  /** The condition that failed, or `exception`. */
  readonly property?: string
  readonly object?: string | undefined
}
export interface Expectation {
  /** The engine must report one of these. */
  readonly outcomes: readonly Outcome[]
  readonly rules: ReadonlySet<Rule>
}

const USAGE_ERRORS: readonly Rule[] = ['a view is out of date', 'a condition waits']

/** A run, judged under each of the readings. */
export type OracleRun = readonly JudgedRun[]

/**
 * The reading decides when an `eventually` lets the script go on, so each is played on a fork of its own. Readings that
 * differ only in what the case does not use share a run.
 */
export function judgeRun(cluster: Cluster, testCase: OracleCase, generated: GeneratedFaults): OracleRun {
  const has = (...types: readonly Step['type'][]): boolean => testCase.script.some(({ type }) => types.includes(type))
  const hasFaults = typeof generated === 'function' || generated.length > 0 || has('inject', 'powerOff')
  const hasCall = testCase.script.some((step) => 'condition' in step && step.condition.query.type === 'call')
  const runs = new Map<string, JudgedRun>()
  return READINGS.map((reading) => {
    const { window, lateDeadlineMs, outages } = reading
    const key = String(has('eventually') || hasCall ? [window, lateDeadlineMs, hasFaults && outages] : window)
    const run = runs.get(key) ?? new RunJudge(cluster.fork(), testCase, generated, reading).judge()
    runs.set(key, run)
    return run
  })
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
  const rules = [...(judged[0]?.rules ?? [])].filter((rule) => judged.every((each) => each.rules.has(rule)))
  return { outcomes: [...outcomes.values()], rules: new Set(rules) }
}

function combineRuns(runs: readonly JudgedRun[], search: OracleCase | undefined): Expectation {
  const failed = runs.find(({ failures }) => failures.length > 0)
  if (failed !== undefined)
    return {
      outcomes: failed.failures.map(({ property, object, rule }) =>
        USAGE_ERRORS.includes(rule) ? { status: 'invalid' } : { status: 'failed', property, object },
      ),
      rules: new Set([...failed.failures.map(({ rule }) => rule), ...failed.notes]),
    }
  const listUnmet = (field: 'names' | 'sometimes' | 'scriptFaults'): string[] =>
    runs.flatMap((run) => [...run[field].keys()]).filter((key) => !runs.some((run) => run[field].get(key)))
  const isVacuous = (property: string): boolean => runs[0]?.vacuous.includes(property) === true
  const unreached = (search?.script ?? []).flatMap((step, index): Outcome[] => {
    const property = getPropertyName(step, index)
    if (step.type !== 'sometimes' || !listUnmet('sometimes').includes(property) || isVacuous(property)) return []
    return [{ status: 'failed', property, object: getObjectKey(step.condition.query) }]
  })
  const doubts = runs.flatMap((run) => run.doubts)
  if (search?.profile !== undefined && !runs.some(({ hasTestedFault }) => hasTestedFault))
    doubts.push(
      runs.some((run) => run.hasGeneratedFault) ? 'no random fault meets a condition' : 'no random fault fires',
    )
  const isDecided = doubts.every((doubt) => doubt === 'always is never true')
  if (unreached.length > 0 && isDecided) return { outcomes: unreached, rules: new Set(['sometimes is never true']) }
  if (listUnmet('sometimes').some(isVacuous)) doubts.push('sometimes is true only of a removed object')
  for (const name of listUnmet('names'))
    doubts.push(name === 'request' ? 'a request fault does not match' : 'a name does not match')
  const isAlwaysVoid = (check: string): boolean => runs.every(({ voidChecks }) => voidChecks.includes(check))
  if (runs[0]?.voidChecks.some(isAlwaysVoid)) doubts.push('the status is stale')
  if (!runs.some(({ hasCheck }) => hasCheck)) doubts.push('nothing is checked')
  if (listUnmet('scriptFaults').length > 0) doubts.push('a fault never fires')
  doubts.push(...(runs[0]?.voids ?? []).filter((rule) => runs.every(({ voids }) => voids.includes(rule))))
  return doubts.length > 0
    ? { outcomes: [{ status: 'inconclusive' }], rules: new Set(doubts) }
    : { outcomes: [{ status: 'passed' }], rules: new Set(['everything held', ...runs.flatMap(({ notes }) => notes)]) }
}
