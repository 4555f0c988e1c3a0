/**
 * Runs the convergence tests of every controller, and in CI of a sample. Each fault is injected at a few steps here;
 * `npm run soak -- --only convergence` injects it at every step.
 */

import { describe, expect, test } from 'vitest'
import { checkConvergence } from '#test/support/convergence/check-convergence'
import { PER_STEP_FAULT_SCENARIOS } from '#test/support/convergence/fault-scenarios'
import { sampleRows, takeTurns } from '#test/support/soak'
import { CONTROLLERS_UNDER_TEST, CONVERGENCE_FIXTURES, getConvergenceTest } from './fixtures.ts'
import { isKnownFailure, KNOWN_CONVERGENCE_FAILURES } from './known-failures.ts'

const names = CONTROLLERS_UNDER_TEST.map(({ descriptor }) => descriptor.name)
/**
 * These meet each fault at several steps and in several orders. The others meet every fault of their watches once, and
 * take turns at the faults that follow a step.
 */
const repeated = sampleRows(names, 1)

const tested = new Set([...takeTurns(names, 0, 3), 'deployment', 'statefulset', 'job'])

describe.each([...tested])('%s', (name) => {
  test('converges to the same state under faults and sends no unnecessary writes', () => {
    const isRepeated = repeated.includes(name)
    const perStepScenarios = takeTurns(PER_STEP_FAULT_SCENARIOS, names.indexOf(name), 4)
    const options = isRepeated ? { injectionPoints: 3 } : { injectionPoints: 1, orderings: 1, perStepScenarios }
    const { failures, inconclusive, coverage } = checkConvergence(getConvergenceTest(name), options)
    const unknown = failures.filter((failure) => !isKnownFailure(name, failure))
    expect(unknown.map(({ variant, message, details, faults }) => ({ variant, message, details, faults }))).toEqual([])
    expect(inconclusive).toEqual([])
    expect(coverage.steps).toBeGreaterThan(5)
    expect(coverage.runs).toBeGreaterThan(isRepeated ? 20 : PER_STEP_FAULT_SCENARIOS.length)
  })
})

test('every fixture and known failure names a controller', () => {
  expect(Object.keys(CONVERGENCE_FIXTURES).filter((name) => !names.includes(name))).toEqual([])
  expect(KNOWN_CONVERGENCE_FAILURES.filter(({ controller }) => !names.includes(controller))).toEqual([])
})
