import { describe, expect, test } from 'vitest'
import type { FaultState } from '#runtime/faults/schedule'
import { createContinuousFaultScenarios, PER_STEP_FAULT_SCENARIOS } from '#test/support/convergence/fault-scenarios'
import { correctController, makeConvergenceTest } from '#test/support/convergence/sample-controllers'
import { ConvergenceScript } from '#test/support/convergence/script'

const convergenceTest = makeConvergenceTest(correctController)
const scenarios = [...PER_STEP_FAULT_SCENARIOS, ...createContinuousFaultScenarios(convergenceTest)]

describe('fault scenarios', () => {
  test('cover crashes, resets, pauses and missed, duplicated and reordered events, with unique descriptions', () => {
    const descriptions = scenarios.map(({ name }) => name).join('; ')
    for (const word of ['crashes', 'unobserved', 'twice', 'delayed', 'reordered', 'lags', 'timeout', 'paused', 'reset'])
      expect(descriptions).toContain(word)
    expect(new Set(scenarios.map(({ name }) => name)).size).toBe(scenarios.length)
  })

  test.each(scenarios.map((scenario) => [scenario.name, scenario] as const))(
    '%s: every fault is applied, and the cluster recovers',
    (_, { faults, reads }) => {
      const script = ConvergenceScript.create(convergenceTest).startController(reads)
      const { cluster } = script
      const atMs = cluster.now + (PER_STEP_FAULT_SCENARIOS.some((each) => each.faults === faults) ? 10_000 : 0)
      const handles = faults.map((fault) =>
        cluster.faults.inject({ ...fault, start: atMs + (fault.start ?? 0) }, { owner: 'generated' }),
      )
      cluster.run('2m')
      // The cluster is idle, so a cache may have no change to hold.
      const hasActed = ({ fault, injected, startedAtMs }: FaultState): boolean =>
        fault.kind === 'stale-cache' ? startedAtMs !== undefined : injected > 0
      expect(handles.filter((handle) => !hasActed(handle)).map(({ fault }) => fault)).toEqual([])
      const { heldStreams, paused } = cluster.system.internals
      expect([heldStreams.size, paused.size]).toEqual([0, 0])
      expect(cluster.actor('good-controller/manager').getSnapshot().value).toBe('running')
      expect(script.isConverged).toBe(true)
    },
  )
})
