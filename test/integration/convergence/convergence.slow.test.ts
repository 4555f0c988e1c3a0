/**
 * Runs the convergence tests of the controllers, of which CI takes a sample. Each fault is injected at a few steps here;
 * `npm run soak -- --only convergence` injects it at every step.
 */

import { describe, expect, test } from 'vitest'
import { checkConvergence } from '#test/support/convergence/check-convergence'
import { sampleRows } from '#test/support/soak'
import { CONTROLLERS_UNDER_TEST, CONVERGENCE_FIXTURES, getConvergenceTest } from './fixtures.ts'
import { isKnownFailure, KNOWN_CONVERGENCE_FAILURES } from './known-failures.ts'

const INJECTION_POINTS = 3
const names = CONTROLLERS_UNDER_TEST.map(({ descriptor }) => descriptor.name)

describe.each(sampleRows(names, 3))('%s', (name) => {
  test('converges to the same state under every fault and sends no unnecessary writes', () => {
    const { failures, inconclusive, coverage } = checkConvergence(getConvergenceTest(name), {
      injectionPoints: INJECTION_POINTS,
    })
    const unknown = failures.filter((failure) => !isKnownFailure(name, failure))
    expect(unknown.map(({ variant, message, details, faults }) => ({ variant, message, details, faults }))).toEqual([])
    expect(inconclusive).toEqual([])
    expect([coverage.steps > 5, coverage.runs > 20]).toEqual([true, true])
  })
})

test('every controller has a fixture, and every fixture and known failure names a controller', () => {
  expect(Object.keys(CONVERGENCE_FIXTURES).sort()).toEqual(names.toSorted())
  expect(KNOWN_CONVERGENCE_FAILURES.filter(({ controller }) => !names.includes(controller))).toEqual([])
})
