/** Passes what vitest prints about a cluster through the output filter. */
import { stripVTControlCharacters } from 'node:util'
import type { TestContext } from 'vitest'
import { Cluster } from '#cluster/cluster'
import { getRedactor } from '#inspection/redaction/cluster-redactor'
import { filterError, filterText, getOutputRedactor, withRedactor } from '../../output/filter.ts'
import { keepUserFrames } from '../user-frames.ts'

const PRINTED_FIELDS = ['message', 'stack', 'diff', 'actual', 'expected']

/** Filters a failed test's errors. It is a hook for `onTestFailed`, because vitest computes a diff after the throw. */
export function filterTestErrors({ task }: Pick<TestContext, 'task'>): void {
  for (const error of task.result?.errors ?? []) filterSerializedError(error)
}

function filterSerializedError(error: Record<string, unknown>): void {
  for (const field of PRINTED_FIELDS) {
    const text = error[field]
    if (typeof text !== 'string') continue
    // Colour codes can split a Secret value in a diff, so they are kept only if the filter changes nothing.
    const plain = field === 'diff' ? stripVTControlCharacters(text) : text
    const filtered = filterText(plain)
    if (filtered !== plain) error[field] = filtered
  }
  const { cause } = error
  if (typeof cause === 'object' && cause !== null) filterSerializedError(cause as Record<string, unknown>)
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
