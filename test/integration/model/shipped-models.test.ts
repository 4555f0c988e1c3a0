import { describe, expect, test } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { builtInMachines } from '#machines/catalogue'
import {
  createLeaderElectionModel,
  createNodeFailureModel,
  createPodLifecycleModel,
  createRolloutModel,
  formatDiagnostics,
  type ModelVerdict,
  runModel,
} from '#machines/testing'
import { createActionHelpers } from '#runtime/actor/contract'
import { IS_SOAK } from '#test/support/soak'

test.each([
  ['pod lifecycle', () => runModel(createPodLifecycleModel())],
  ['rollout', () => runModel(createRolloutModel())],
  ['node failure', () => runModel(createNodeFailureModel())],
  ['leader election', () => runModel(createLeaderElectionModel())],
])('the %s model passes without warnings', async (_, run) => {
  const verdict = await run()
  expect(verdict, formatDiagnostics(verdict)).toMatchObject({ status: 'passed', warnings: [] })
})

/** Returns cluster options in which one guard of a built-in machine has a constant result. */
function plantBug(id: string, guard: string, result: boolean) {
  const machine = builtInMachines.find((candidate) => candidate.id === id) as AnyStateMachine
  return { machines: [machine.provide({ guards: { [guard]: createActionHelpers().when(() => result) } })] }
}
const getShortestFailure = ({ failures }: ModelVerdict) => failures[0]?.events.map(({ type }) => type)

describe('planted bugs', { timeout: 60_000 }, () => {
  test('a kubelet that ignores failed probes', async () => {
    const verdict = await runModel(createPodLifecycleModel(plantBug('probe-worker', 'probe succeeded', true)))
    expect(getShortestFailure(verdict)).toEqual(['create', 'uncordon', 'failProbe'])
  })
  test.runIf(IS_SOAK)('a Deployment controller that ignores spec.paused', async () => {
    const verdict = await runModel(createRolloutModel(plantBug('deployment', 'deployment is paused', false)))
    expect(getShortestFailure(verdict)).toEqual(['create', 'updateWhilePaused'])
    expect(verdict.failures[0]).toMatchObject({ kind: 'eventually', property: 'paused', seed: 42 })
  })
  test.runIf(IS_SOAK)('an eviction that ignores tolerationSeconds', async () => {
    const verdict = await runModel(createNodeFailureModel(plantBug('pod-eviction', 'taint is not tolerated', true)))
    expect(getShortestFailure(verdict)).toEqual(['partition'])
  })
  test.runIf(IS_SOAK)('a candidate that takes a valid Lease', async () => {
    const verdict = await runModel(
      createLeaderElectionModel(plantBug('leader-elector', 'another candidate holds the lease', false)),
    )
    expect(getShortestFailure(verdict)).toEqual(['startSecond'])
  })
})
