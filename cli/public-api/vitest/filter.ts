/** Passes what vitest prints about a cluster through the output filter. */

import type { RunnerTask, RunnerTestCase, RunnerTestFile } from 'vitest'
import { getRedactor } from '#on-demand/runtime/inspection/redaction/cluster-redactor'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import { isCluster } from '#runtime/testing/model/running/is-cluster'
import { filterText, getOutputRedactor, withRedactor } from '../../output/filter.ts'
import { filterError } from '../../output/filter-error.ts'
import { keepUserFrames } from '../user-frames.ts'

/**
 * The redactors of the concurrent tests of each file. They are used together, because the global `expect.soft` gives
 * its error to the test that started last, whichever test has called it.
 */
const concurrentRedactors = new WeakMap<RunnerTestFile, Set<SecretRedactor>>()
/** For a scenario or a model's case, the number of errors that it had when its body ended. Later ones come from hooks. */
const ownErrorCounts = new WeakMap<RunnerTask, number>()

const isConcurrent = (task: RunnerTask | undefined): boolean =>
  task !== undefined && (task.concurrent === true || isConcurrent(task.suite))

/** Filters the errors of a test or suite with `own`, from the index `start` on. */
function filterErrors(task: RunnerTask, own: SecretRedactor, start = 0): void {
  const errors = task.result?.errors ?? []
  if (errors.length <= start) return
  let redactor = own
  if (isConcurrent(task)) {
    redactor = new SecretRedactor(own)
    for (const other of [getOutputRedactor(), ...(concurrentRedactors.get(task.file) ?? [])])
      redactor.merge(other.state)
  }
  for (const [i, error] of errors.entries())
    if (i >= start) errors[i] = withRedactor(redactor, () => filterError(error))
}

/** Filters the errors that {@link withFilteredErrors} does not, with the Secret values that are known outside tests. */
export const filterRemainingErrors = (task: RunnerTask): void =>
  filterErrors(task, getOutputRedactor(), ownErrorCounts.get(task))

/**
 * Runs the body of a test with its own list of Secret values, and keeps them out of the test's errors. That includes
 * the errors of `expect.soft`, which are not thrown, and diffs, which vitest computes after the throw.
 */
export async function withFilteredErrors(
  task: RunnerTestCase,
  body: () => Promise<void>,
  redactor = new SecretRedactor(),
): Promise<void> {
  if (isConcurrent(task)) concurrentRedactors.getOrInsert(task.file, new Set()).add(redactor)
  task.context.onTestFailed(() => filterErrors(task, redactor))
  let thrownCount = 0
  try {
    await withRedactor(redactor, body)
  } catch (error) {
    thrownCount = 1
    throw keepUserFrames(error)
  } finally {
    ownErrorCounts.set(task, (task.result?.errors?.length ?? 0) + thrownCount)
  }
}

type Matcher = (this: never, ...args: never[]) => { pass: boolean; message: () => string }

/** Returns matchers whose messages and errors are filtered. */
export function withFilteredMessages<T extends Record<keyof T, Matcher>>(matchers: T): T {
  const wrap = (matcher: Matcher): Matcher =>
    function (...args) {
      const received: unknown = args[0]
      const outer = getOutputRedactor()
      const redactor = isCluster(received) ? getRedactor(received) : outer
      try {
        const result = withRedactor(redactor, () => matcher.apply(this, args))
        return { ...result, message: () => withRedactor(redactor, () => filterText(result.message())) }
      } catch (error) {
        throw withRedactor(redactor, () => filterError(keepUserFrames(error)))
      } finally {
        // A later matcher may get an object of this cluster, which does not lead to the cluster's redactor.
        if (redactor !== outer) outer.merge(redactor.state)
      }
    }
  return Object.fromEntries(Object.entries<Matcher>(matchers).map(([name, matcher]) => [name, wrap(matcher)])) as T
}
