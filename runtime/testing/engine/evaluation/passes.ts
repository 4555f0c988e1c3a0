import { rejectExtraArguments } from '#actor-model/options/arguments'
import { UsageError } from '#actor-model/options/usage-error'
import type { Cluster } from '#runtime/cluster/cluster'
import { assertSynchronousResult, markBlockFailure } from '#runtime/cluster-state/condition'
import { isRetryable } from '../errors.ts'
import { withoutSoftAssertions } from './vitest-expect.ts'

/**
 * Turns a function with assertions from any library into a condition for `eventually`, `always`, `sometimes` or
 * `runUntil`. The condition is true unless `block` throws or returns `false`. So a failed assertion makes a wait
 * continue, and makes an `always` check fail. The failure report shows the exception.
 *
 * @param block Gets the arguments of the condition, such as the cluster, or a model's system and snapshot.
 * @throws {UsageError} From the condition, when `block` is async. A usage error or a ReferenceError in the block is a
 *   mistake in the test, and is thrown as it is.
 * @example
 * eventually('web has scaled', passes((c) => {
 *   expect(c.deployment('web').availableReplicas).toBe(3)
 * }))
 */
export function passes<Args extends unknown[] = [cluster: Cluster]>(
  block: (...args: Args) => unknown,
): (...args: Args) => boolean {
  rejectExtraArguments('passes(block)', arguments)
  if (typeof block !== 'function')
    throw new UsageError("passes takes a function: passes((c) => { expect(c.pod('web').ready).toBe(true) })")
  const condition = (...args: Args): boolean => {
    try {
      const result = withoutSoftAssertions(() => block(...args))
      assertSynchronousResult(result, 'passes: the function')
      return result !== false
    } catch (error) {
      throw isRetryable(error) ? markBlockFailure(error) : error
    }
  }
  // `runUntil` and the matchers have no name for a condition, so their messages quote it.
  return Object.assign(condition, { toString: () => `passes(${block})` })
}
