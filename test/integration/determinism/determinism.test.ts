/** Checks that the same inputs produce a byte-identical log, however the simulation is run. */
import { beforeAll, expect, test } from 'vitest'
import { decodeReplayToken, encodeReplayToken } from '#cli/testing/runs/token'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { type Cluster, type ClusterOptions, createCluster } from '#runtime/public-api/index'
import { IS_SOAK } from '#test/support/soak'
import { createLogHasher, hashShopScenarioLog, SHOP_MANIFESTS, simulatorLibrary } from './digest.ts'
import { runShopScenario, SHOP_CLUSTER_OPTIONS } from './shop-scenario.ts'

let baselineHash: string
beforeAll(() => {
  baselineHash = hashShopScenarioLog()
})

test.runIf(IS_SOAK)('two runs produce the same log', () => {
  expect(hashShopScenarioLog()).toBe(baselineHash)
})

test('a different seed produces a different log', () => {
  expect(hashShopScenarioLog({ options: { seed: 8 } })).not.toBe(baselineHash)
})

test('the size of the time steps does not affect the log', () => {
  expect(hashShopScenarioLog({ timeSlices: 97 })).toBe(baselineHash)
})

// In CI, equivalence/clusters.test.ts compares the logs of the engines.
test.runIf(IS_SOAK)('the XState engine produces the same log', () => {
  expect(hashShopScenarioLog({ options: { engine: 'xstate' } })).toBe(baselineHash)
})

test('a replay from the token has the same log', () => {
  const original = runShopScenario(simulatorLibrary, SHOP_MANIFESTS, { line: () => undefined })
  const token = encodeReplayToken({ ...original.recording, setting: SHOP_CLUSTER_OPTIONS })
  const recording = decodeReplayToken(token)
  const cluster = createCluster(recording.setting as typeof SHOP_CLUSTER_OPTIONS)
  const { line, hex } = createLogHasher()
  cluster.system.observers.trace.subscribe((record) => line(formatTraceRecord(record)))
  replayRecording(cluster.system, recording)
  expect(hex()).toBe(baselineHash)
})

test('running a fork does not affect the log of the original', () => {
  const { line, hex } = createLogHasher()
  let lines = 0
  let cluster: Cluster | undefined
  const capturingLibrary = {
    ...simulatorLibrary,
    createCluster: (options: ClusterOptions = {}) => {
      cluster = createCluster(options)
      return cluster
    },
  }
  runShopScenario(capturingLibrary, SHOP_MANIFESTS, {
    line: (text) => {
      line(text)
      if (++lines % 1_500 === 0) cluster?.fork().run('20s')
    },
  })
  expect(hex()).toBe(baselineHash)
})
