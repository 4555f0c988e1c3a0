/** Compares the simulator with the verdicts that `npm run soak -- --only real-cluster --context NAME --record` has saved. */
import { expect, test } from 'vitest'
import { takeTurns } from '#test/support/soak'
import { VERDICT_CASES } from './cases.ts'
import { compareOutcomes, formatOutcome, type Outcome, readRecording, simulate, toSimulatedVersion } from './outcome.ts'

const { serverVersion, outcomes } = readRecording()

test('every test has one recorded verdict', () => {
  expect(Object.keys(outcomes).sort()).toEqual(VERDICT_CASES.map(({ name }) => name).sort())
})

test.each(takeTurns(VERDICT_CASES, 0, 3))(
  '$name has the verdict of the real cluster, or the declared one',
  async (testCase) => {
    const simulated = await simulate(testCase, toSimulatedVersion(serverVersion))
    const { name, knownDifference } = testCase
    if (knownDifference === undefined) expect(simulated).toEqual(outcomes[name])
    else expect(simulated.status, formatOutcome(simulated)).toBe(knownDifference.simulated)
    expect(compareOutcomes(simulated, outcomes[name] as Outcome, knownDifference?.kind)).not.toBe('unexpected')
  },
)

const OUTCOMES = {
  pass: { status: 'passed' },
  failure: { status: 'failed', reason: 'a' },
  'other failure': { status: 'failed', reason: 'b' },
  inconclusive: { status: 'inconclusive', reason: 'a' },
} as const

test.each([
  ['pass', 'pass', undefined, 'same'],
  ['failure', 'failure', 'race', 'same'],
  ['pass', 'failure', undefined, 'unexpected'],
  ['failure', 'other failure', undefined, 'unexpected'],
  ['inconclusive', 'inconclusive', undefined, 'unexpected'],
  ['pass', 'failure', 'design', 'design'],
  ['failure', 'other failure', 'race', 'race'],
  ['pass', 'inconclusive', 'race', 'unexpected'],
  ['pass', 'inconclusive', 'rights', 'rights'],
  ['pass', 'pass', 'rights', 'unexpected'],
] as const)('simulated: %s, real: %s, declared: %s, result: %s', (simulated, real, known, expected) => {
  expect(compareOutcomes(OUTCOMES[simulated], OUTCOMES[real], known)).toBe(expected)
})
