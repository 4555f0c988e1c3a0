/** Replaces the parts of vitest that need a running case. The CLI has none, so they would fail a correct test. */
import { AssertionError } from 'node:assert'
import { RunEndedError } from '#runtime/testing/engine/errors'

type Vitest = typeof import('vitest')

const createRefusal = (name: string) => (): never => {
  const message = `${name} works only under vitest, so the test ended there. Run it with vitest, or do without ${name}.`
  const error = new RunEndedError('inconclusive', { kind: 'coverage', property: name, message })
  // Only the error of an assertion leaves a controller or an actor. Any other would be retried, or count as a crash.
  error.cause = new AssertionError({ message })
  throw error
}

/** Makes `expect.soft` end a run at its first failure, as `expect` does, and a snapshot or a poll inconclusive. */
export function adaptAssertions({ expect, chai }: Vitest): void {
  expect.soft = expect
  expect.poll = createRefusal('expect.poll')
  const snapshotMatchers = Object.getOwnPropertyNames(chai.Assertion.prototype).filter((name) =>
    name.endsWith('Snapshot'),
  )
  for (const name of snapshotMatchers) chai.Assertion.addMethod(name, createRefusal(name))
}

/** Returns a copy of the module, in which the hooks that a running test declares make that test inconclusive. */
export const withoutTestHooks = (vitest: Vitest): Vitest => ({
  ...vitest,
  onTestFailed: createRefusal('onTestFailed'),
  onTestFinished: createRefusal('onTestFinished'),
})
