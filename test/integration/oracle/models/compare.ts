/** Runs a generated model in the engine, and compares each of its paths with the judge. */
import { expect } from 'vitest'
import type { Diagnostic, Verdict } from '#runtime/testing/engine/verdict'
import { listEventKeys } from '#runtime/testing/model/paths/path'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'
import { ModelRunner, type ModelVerdict } from '#runtime/testing/model/run-model'
import { buildModel } from './build.ts'
import type { ModelCase, Path, RunLog } from './case.ts'
import { type Judgement, judgePath } from './judge.ts'

/** The judge skips no idle time, which shifts the kubelet's and the probes' periods of one second against a step. */
const STEP_TOLERANCE_MS = 2_000

interface PathResult {
  readonly path: Path
  /** The events as a recording has them. */
  readonly eventKeys: readonly string[]
  readonly summary: ReturnType<typeof summarize>
  readonly log: RunLog | undefined
}

export interface EngineResult {
  readonly verdict: ModelVerdict
  readonly paths: readonly PathResult[]
}

export async function runEngine(modelCase: ModelCase, { hasAdvice = true } = {}): Promise<EngineResult> {
  const runs: RunLog[] = []
  const runner = new ModelRunner(planModelTest(buildModel(modelCase, { hasAdvice, runs })))
  const { verdict } = await runner.judgeModel()
  const paths = runner.plan.paths.map((path, index) => ({
    path: path.slice(1).map(({ event }) => event.type),
    eventKeys: listEventKeys(path),
    summary: summarize(runner.findVerdict(path) as Verdict),
    log: runs[index],
  }))
  return { verdict, paths }
}

const getProperty = ({ kind, property }: Diagnostic): string => (kind === 'assertion' ? kind : property)
const sortDistinct = (items: readonly string[]): string[] => [...new Set(items)].sort()

/** Returns what must be the same wherever a path runs. It leaves out the remarks on a whole model's coverage. */
export const summarize = ({ status, failures, warnings }: Pick<Verdict, 'status' | 'failures' | 'warnings'>) => ({
  status,
  failures: failures.map((failure) => ({ property: getProperty(failure), atMs: failure.atMs })),
  warnings: sortDistinct(warnings.map(getProperty).filter((property) => /^(hold|lapse) of /.test(property))),
})

const judgements = new Map<string, Judgement>()

export function getJudgement(modelCase: ModelCase, path: Path): Judgement {
  const key = JSON.stringify([modelCase, path])
  const judgement = judgements.get(key) ?? judgePath(modelCase, path)
  judgements.set(key, judgement)
  return judgement
}

export const getStatus = ({ properties }: Judgement) => (properties.length > 0 ? 'failed' : 'passed')

export function expectAgreement(modelCase: ModelCase, { verdict, paths }: EngineResult): void {
  const label = JSON.stringify(modelCase)
  if (modelCase.paths !== undefined)
    expect(
      paths.map(({ path }) => path),
      label,
    ).toEqual(modelCase.paths)
  for (const result of paths) expectAgreementOnPath(modelCase, result)

  const expected = paths.map(({ path }) => getJudgement(modelCase, path))
  expect(verdict.status, label).toBe(expected.map(getStatus).includes('failed') ? 'failed' : 'passed')
  const unseen = verdict.warnings.flatMap(({ property }) => /^unseen (\S+)/.exec(property)?.[1] ?? [])
  expect(sortDistinct(unseen), label).toEqual(sortDistinct(expected.flatMap((each) => each.unseen)))

  // Shrinking must neither lose a failure nor invent one.
  const found = paths.flatMap(({ summary }) => summary.failures.map(({ property }) => property))
  expect(sortDistinct(verdict.failures.map(getProperty)), label).toEqual(sortDistinct(found))
  for (const failure of verdict.failures) {
    const shrunk = failure.events.map(({ type }) => type)
    expect(getJudgement(modelCase, shrunk).properties, `${shrunk} of ${label}`).toContain(getProperty(failure))
  }
}

/** Requires the same verdict and the same writes from a model whose warnings are all off. */
export async function expectSameWithoutAdvice(modelCase: ModelCase, expected: EngineResult): Promise<void> {
  const { verdict, paths } = await runEngine(modelCase, { hasAdvice: false })
  expect(verdict).toEqual({ ...expected.verdict, warnings: [] })
  expect(paths).toEqual(expected.paths.map((path) => ({ ...path, summary: { ...path.summary, warnings: [] } })))
}

function expectAgreementOnPath(modelCase: ModelCase, { path, summary, log }: PathResult): void {
  const judgement = getJudgement(modelCase, path)
  const label = JSON.stringify({ path, engine: { ...summary, log }, judgement, modelCase })
  expect(summary.status, label).toBe(getStatus(judgement))
  for (const { property } of summary.failures) expect(judgement.properties, label).toContain(property)
  expect(summary.warnings, label).toEqual(judgement.warnings)

  // The times show a wrong window or limit even where the verdict is the same. The rules do not say exactly when a pass
  // ends, and the engine waits on after a missed timer, to report the observed time.
  const hasKnownEnd = summary.status === 'failed' && judgement.rule !== 'a timer is missed'
  const listDurations = ({ actions, endMs = NaN }: RunLog): number[] => {
    const times = actions.map(({ atMs }) => atMs)
    if (hasKnownEnd) times.push(endMs)
    return times.map((atMs, index) => atMs - (times[index - 1] ?? 0))
  }
  const actual = listDurations(log as RunLog)
  const expected = listDurations(judgement.log)
  expect(actual.length, label).toBe(expected.length)
  for (const [index, durationMs] of actual.entries())
    expect(Math.abs(durationMs - (expected[index] as number)), label).toBeLessThan(STEP_TOLERANCE_MS)
}
