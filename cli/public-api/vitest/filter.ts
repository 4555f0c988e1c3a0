/** Passes what vitest prints about a cluster through the output filter. */
import type { TestContext } from 'vitest'
import { Cluster } from '#runtime/cluster/cluster'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { filterText, getOutputRedactor, withRedactor } from '../../output/filter.ts'
import { filterError } from '../../output/filter-error.ts'
import { keepUserFrames } from '../user-frames.ts'

/** Filters a failed test's errors. It is a hook for `onTestFailed`, because vitest computes a diff after the throw. */
export function filterTestErrors({ task }: Pick<TestContext, 'task'>): void {
  const errors = task.result?.errors ?? []
  for (const [i, error] of errors.entries()) errors[i] = filterError(error)
}

type Matcher = (this: never, ...args: never[]) => { pass: boolean; message: () => string }

/** Returns matchers whose messages and errors are filtered. */
export function withFilteredMessages<T extends Record<keyof T, Matcher>>(matchers: T): T {
  const wrap = (matcher: Matcher): Matcher =>
    function (...args) {
      const received: unknown = args[0]
      const outer = getOutputRedactor()
      const redactor = received instanceof Cluster ? getRedactor(received) : outer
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
