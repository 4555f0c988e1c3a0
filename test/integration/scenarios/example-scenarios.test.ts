/** Runs every second scenario in docs/examples/scenarios. The soak runs all, adds random faults, and tries 200 seeds. */
import { describe, expect, test } from 'vitest'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { IS_SOAK, takeTurns } from '#test/support/soak'
import { EXAMPLE_SCENARIOS, SOAK_OPTIONS } from './fixtures.ts'

describe.each(takeTurns(Object.entries(EXAMPLE_SCENARIOS), 1, 2))('%s', (_, scenario) => {
  test('passes without faults and reaches all of its sometimes conditions', () => {
    expect(formatDiagnostics(runScenario(scenario, { settles: true }))).toBe('')
  })

  test.runIf(IS_SOAK)('passes with random faults and violates no invariant', () => {
    const verdict = checkScenario(scenario, { ...SOAK_OPTIONS, seeds: 1 })
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
  })
})
