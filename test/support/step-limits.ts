/** How many simulation steps a test may take in CI. The limits keep CI from growing unnoticed. */
import { RAISED_STEP_LIMITS, type RaisedStepLimit } from './raised-step-limits.ts'

/** These steps cost about two seconds. */
export const DEFAULT_STEP_LIMIT = 30_000

/** Takes the place of a test's title for the work of a file's top level and of its `beforeAll` and `afterAll` hooks. */
export const OUTSIDE_TESTS = 'the setup of the file'

/**
 * @param file The path of the test's file, relative to the repository.
 * @param title The titles of the test's suites and of the test, joined by ` > `.
 * @throws {Error} When `steps` exceeds the test's limit.
 */
export function requireStepLimit(
  file: string,
  title: string,
  steps: number,
  raisedLimits: readonly RaisedStepLimit[] = RAISED_STEP_LIMITS,
): void {
  if (steps <= DEFAULT_STEP_LIMIT) return
  const ownLimits = raisedLimits.filter((raised) => raised.file === file && raised.tests.test(title))
  const limit = Math.max(DEFAULT_STEP_LIMIT, ...ownLimits.map((raised) => raised.steps))
  if (steps <= limit) return
  throw new Error(
    `"${title}" took ${steps} simulation steps, but its limit is ${limit}. Make it smaller, or leave repetitions to ` +
      'the soak. If it needs that many steps, raise its limit in test/support/raised-step-limits.ts, and say why.',
  )
}
