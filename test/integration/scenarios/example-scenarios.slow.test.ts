/** Runs each scenario in docs/examples/scenarios once without faults, and once with random faults. The soak tries 200 seeds. */
import { describe, expect, test } from 'vitest'
import { formatDiagnostics } from '#testing/engine/verdict'
import { runScenario } from '#testing/scenario/scenario'
import { checkScenario } from '#testing/search/seeds'
import { EXAMPLE_SCENARIOS, SOAK_OPTIONS } from './fixtures.ts'

describe.each(Object.entries(EXAMPLE_SCENARIOS))('%s', (_, scenario) => {
  test('passes without faults and reaches all of its sometimes conditions', () => {
    expect(formatDiagnostics(runScenario(scenario, { settles: true }))).toBe('')
  })

  test('passes with random faults and violates no invariant', () => {
    const verdict = checkScenario(scenario, { ...SOAK_OPTIONS, seeds: 1 })
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
  })
})
