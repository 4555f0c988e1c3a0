/** Passes what vitest prints about a cluster through the output filter. */
import { stripVTControlCharacters } from 'node:util'
import type { TestContext } from 'vitest'
import { filterError, filterText } from '../../output/filter.ts'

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
      try {
        const result = matcher.apply(this, args)
        return { ...result, message: () => filterText(result.message()) }
      } catch (error) {
        throw filterError(error)
      }
    }
  return Object.fromEntries(Object.entries<Matcher>(matchers).map(([name, matcher]) => [name, wrap(matcher)])) as T
}
