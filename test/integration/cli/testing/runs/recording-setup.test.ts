import { expect, test } from 'vitest'
import { createClusterForReplay } from '#cli/testing/runs/recording-setup'
import { createScenarioSetup, ScenarioRunner } from '#cli/testing/runs/run-scenario'
import { loadScenarios } from '#cli/testing/test-files/load'
import { replayRecording } from '#runtime/actor-system/replay/record'

const SCENARIO_FILE = 'docs/examples/scenarios/rollback.ts'

test('creates a cluster from recorded options', async () => {
  expect((await createClusterForReplay({ nodes: 1, seed: 3 }, undefined, undefined)).system.seed).toBe(3)
})

test('options that are plain data are recorded, so the operations replay without the scenario file', async () => {
  const [scenario] = await loadScenarios(SCENARIO_FILE)
  const loaded = scenario as NonNullable<typeof scenario>
  const runner = new ScenarioRunner(loaded, createScenarioSetup(loaded, { nodes: 3 }, { kind: 'once' }))
  const { cluster } = runner.run({ seed: 8 })
  const recording = runner.record(cluster.recording)
  // The release is named although it is the default, which may change.
  const { kubernetesVersion } = cluster.options
  expect(recording.setting).toEqual({ ...scenario?.options, kubernetesVersion, nodes: 3, seed: 8 })
  expect(recording.test).toMatchObject({ setup: { defaults: { kubernetesVersion } } })
  const replayed = await createClusterForReplay(JSON.parse(JSON.stringify(recording.setting)), undefined, undefined)
  replayRecording(replayed.system, recording)
  expect([replayed.now, replayed.get('nodes')]).toEqual([cluster.now, cluster.get('nodes')])
})

test('reports a missing file or scenario', async () => {
  const createFromScenario = (file: string, name: string) =>
    createClusterForReplay({ scenario: { file, name }, options: {} }, file, undefined)
  await expect(createFromScenario('gone.ts', 'a')).rejects.toThrow('gone.ts: no such file')
  await expect(createFromScenario(SCENARIO_FILE, 'a')).rejects.toThrow(
    `${SCENARIO_FILE}: has no scenario "a"; it has a crashing version`,
  )
})
