/** Registers the paths of a model as test cases. */
import type { AnyStateMachine } from 'xstate'
import { getErrorMessage } from '#runtime/base/error-message'
import { UsageError } from '#runtime/base/options/usage-error'
import { formatDiagnostics, getDiagnosticKey } from '../engine/verdict.ts'
import { formatModelCoverage } from '../graph/coverage.ts'
import { formatPath, getPathKey, type PlannedPath } from './path.ts'
import { listPathNames } from './path-names.ts'
import { type JudgedPaths, ModelRunner } from './run-model.ts'
import type { ModelTest } from './test-options.ts'
import { type ModelPlan, planModelTest } from './test-plan.ts'

/** Registers a test case, like `test` of vitest. */
export type RegisterTest = (name: string, body: () => Promise<void>, timeoutMs: number) => unknown

/** The options of `testModel`. */
export interface TestModelOptions<M extends AnyStateMachine, S> extends ModelTest<M, S> {
  /** The `test` function of vitest. It can be omitted with `kube-orrery/vitest`, or if globals are enabled. */
  readonly test?: RegisterTest
  /**
   * The wall-clock timeout for each promise that the model returns, in milliseconds. Default 600,000, and 0 is no limit.
   * Time spent waiting for a real cluster does not count. In a browser, a case gets this time for each of its steps.
   */
  readonly timeoutMs?: number
}

/** The parts of vitest's test context that a reporter uses. Other frameworks do not pass them. */
export interface CaseContext {
  readonly task?: unknown
  readonly onTestFailed?: unknown
}

export interface JudgedCase extends JudgedPaths {
  /** The line to print in place of the failure, if another case has reported the same shrunk path. */
  readonly reference: string | undefined
}

/** Runs a test case by calling `judge`, and throws unless the verdict is a pass. */
export type ModelReporter = (judge: () => Promise<JudgedCase>, context: CaseContext) => Promise<void>

/**
 * Registers one test case per path of a model, and a summary case that reports coverage, misspelled names and the
 * shortest failing path. With random paths, only the summary case is registered. In Node.js, a failure on a simulated
 * cluster comes with a replay command and an inspector report.
 *
 * An invalid model gets one case, which fails with a `UsageError`: an option is invalid, an event has no action, a state
 * has neither a condition nor an assertion, or the model is unbounded.
 *
 * @example
 * testModel({ test, machine, setup, events, states })
 */
export function testModel<M extends AnyStateMachine, S>(options: TestModelOptions<M, S>): void {
  registerModelCases(options, async (judge) => {
    const { verdict, failed, reference } = await judge()
    if (reference !== undefined) throw createBriefError(reference, formatDiagnostics({ ...verdict, failures: [] }))
    if (!verdict.ok) throw new Error(formatDiagnostics(verdict), { cause: failed?.error })
  })
}

export function registerModelCases<M extends AnyStateMachine, S>(
  options: TestModelOptions<M, S>,
  report: ModelReporter,
  createRunner = (): ModelRunner => new ModelRunner(planModelTest(options)),
): void {
  const { test = (globalThis as { test?: RegisterTest }).test, timeoutMs = DEFAULT_STEP_TIMEOUT_MS } = options
  if (test === undefined)
    throw new UsageError('testModel: import it from kube-orrery/vitest, pass a "test" function, or use runModel')
  // A model may keep its handles in variables, so its cases run one after another even in a concurrent suite.
  let previous: Promise<unknown> = Promise.resolve()
  const shortenRepeatedError = createErrorShortener()
  const referToEarlierCase = createFailureReferrer()
  const register = (name: string, limitMs: number, judge: (isRetry: boolean) => Promise<JudgedPaths>): void => {
    let attempts = 0
    const judgeInTurn = (): Promise<JudgedCase> => {
      const judged = previous.then(() => judge(attempts++ > 0))
      previous = judged.catch(() => undefined)
      return judged.then(
        (result) => ({ ...result, reference: referToEarlierCase(result, name) }),
        (error: unknown) => Promise.reject(shortenRepeatedError(error, name)),
      )
    }
    // vitest requires the context to be destructured.
    const body = ({ task, onTestFailed }: CaseContext = {}): Promise<void> =>
      report(judgeInTurn, { task, onTestFailed })
    test(name, body, Math.min(limitMs, MAX_TIMEOUT_MS))
  }

  let runner: ModelRunner
  try {
    runner = createRunner()
  } catch (error) {
    // An exception here would keep the other tests of the file from running.
    register(`${options.machine?.id ?? 'model'}: the model is valid`, MAX_TIMEOUT_MS, () => Promise.reject(error))
    return
  }
  const { plan } = runner
  const names = listCaseNames(plan)
  const casePaths = listCasePaths(plan)
  for (const [i, path] of casePaths.entries())
    register(names[i] as string, timeoutMs * path.length, (isRetry) => {
      if (isRetry) runner.forget([path])
      return runner.judgePath(path)
    })
  register(names.at(-1) as string, timeoutMs * plan.paths.flat().length, (isRetry) => {
    // A path with a case of its own has been retried there.
    if (isRetry && casePaths.length === 0) runner.forget(plan.paths)
    return runner.judgeModel()
  })
}

/** An exception without a verdict, as from `setup`, usually recurs on every path, so only the first case prints it. */
function createErrorShortener(): (error: unknown, caseName: string) => unknown {
  const firstCases = new Map<string, string>()
  return (error, caseName) => {
    const message = getErrorMessage(error)
    const firstCase = firstCases.get(message) ?? caseName
    firstCases.set(message, firstCase)
    return firstCase === caseName ? error : new Error(`The model throws the same error as in the case "${firstCase}".`)
  }
}

/** Several paths can fail at one step, or shrink to one path. Only the first such case, and its retries, report it. */
function createFailureReferrer(): (judged: JudgedPaths, caseName: string) => string | undefined {
  const firstCases = new Map<string, string>()
  return ({ verdict, failed }, caseName) => {
    const [failure] = verdict.failures
    if (failed === undefined || failure === undefined) return undefined
    const key = `${getPathKey(failed.path)}\n${getDiagnosticKey(failure)}`
    const firstCase = firstCases.get(key) ?? caseName
    firstCases.set(key, firstCase)
    if (firstCase === caseName) return undefined
    return `The path "${formatPath(failed.path)}" fails. The case "${firstCase}" has the report.`
  }
}

/** The error has no stack frames, which a runner would print with an excerpt of this library's code. */
export function createBriefError(reference: string, remarks: string): Error {
  const error = new Error(`${reference}\n${remarks}`.trimEnd())
  error.stack = String(error)
  return error
}

const listCasePaths = ({ test, paths }: ModelPlan): readonly PlannedPath[] => (test.paths === 'random' ? [] : paths)

/** Lists the name of each path's case, followed by that of the summary. */
export function listCaseNames(plan: ModelPlan): string[] {
  const { test, paths, coverage, isBounded } = plan
  const [noun, verb] = paths.length === 1 ? ['path', 'covers'] : ['paths', 'cover']
  const subject = test.paths === 'random' ? `random ${noun} (seed ${test.seed ?? 1})` : noun
  const summary = `${paths.length} ${subject} ${verb} ${formatModelCoverage(coverage)}${isBounded ? ' (bounded)' : ''}`
  return [...listPathNames(listCasePaths(plan)), summary].map((name) => `${test.machine.id}: ${name}`)
}

export const DEFAULT_STEP_TIMEOUT_MS = 600_000
/** The longest delay that JavaScript timers accept. */
export const MAX_TIMEOUT_MS = 2 ** 31 - 1
