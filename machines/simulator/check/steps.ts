/** The units of work in a check. The library runs them on the calling thread, and the CLI on its workers. */

import type { Explanation } from '#inspection/changes/types'
import type { RunOutcome } from './change/compare-with-base.ts'
import type { ExplanationJob } from './explain.ts'
import { formatExperimentJob } from './report.ts'
import type { CheckPlan, ExperimentJob, InputVersion } from './types.ts'

/** The operations that a check consists of. Their arguments and results are JSON, so worker threads can run them. */
export interface CheckHandlers<Result extends RunOutcome = RunOutcome> {
  plan(version: InputVersion): CheckPlan
  run(input: { readonly job: ExperimentJob; readonly version: InputVersion }): Result
  explain(input: ExplanationJob & { readonly result: Result }): (Explanation | null)[]
}

/** A batch of calls to one handler, which may run in parallel. An interrupted call has the result undefined. */
export interface CheckStep {
  readonly handler: keyof CheckHandlers
  readonly inputs: readonly unknown[]
  /** A progress message per input. */
  readonly labels: readonly string[]
}
export type CheckSteps<T> = Generator<CheckStep, T, readonly unknown[]>

/** Thrown when planned work did not finish because the check was interrupted, for example by Ctrl-C. */
export class CheckInterruptedError extends Error {
  override name = 'CheckInterruptedError'
}

const describeVersion = ({ base, patches }: InputVersion): string =>
  base ? 'the base: ' : patches ? 'verifying patches: ' : ''

export function* requestPlan(version: InputVersion): CheckSteps<CheckPlan> {
  const [plan] = yield { handler: 'plan', inputs: [version], labels: [`${describeVersion(version)}deploying`] }
  if (plan === undefined) throw new CheckInterruptedError()
  return plan as CheckPlan
}

/** Runs the jobs and appends their results to `results`, which keeps the finished ones after an interruption. */
export function* requestRuns<Result extends RunOutcome>(
  version: InputVersion,
  jobs: readonly ExperimentJob[],
  results: Result[] = [],
): CheckSteps<Result[]> {
  const labels = jobs.map((job) => describeVersion(version) + formatExperimentJob(job))
  const answers = yield { handler: 'run', inputs: jobs.map((job) => ({ job, version })), labels }
  results.push(...(answers.filter((answer) => answer !== undefined) as Result[]))
  if (answers.includes(undefined)) throw new CheckInterruptedError()
  return results
}
