import { expect, test } from 'vitest'
import { resolveClusterOptions } from '#runtime/cluster-state/options/options'
import { resolveSchedulerConfiguration } from '#runtime/cluster-state/options/scheduler-options'

const KIND = { apiVersion: 'kubescheduler.config.k8s.io/v1', kind: 'KubeSchedulerConfiguration' }
const TEXT = `
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
`

test('uses the default scheduler configuration when none is given', () => {
  const { profiles, client, backOff } = resolveSchedulerConfiguration(resolveClusterOptions({}))
  expect(profiles.map(({ schedulerName }) => schedulerName)).toEqual(['default-scheduler'])
  expect([client, backOff]).toEqual([
    { qps: 50, burst: 100 },
    { initialMs: 1_000, maxMs: 10_000 },
  ])
})
test('accepts the configuration as YAML or an object', () => {
  const configuration = { ...KIND, clientConnection: { qps: 5, burst: 7 } }
  expect(
    resolveSchedulerConfiguration(resolveClusterOptions({ schedulerConfiguration: configuration })).client,
  ).toEqual({ qps: 5, burst: 7 })
  const text = `${TEXT}podInitialBackoffSeconds: 2`
  expect(resolveSchedulerConfiguration(resolveClusterOptions({ schedulerConfiguration: text })).backOff.initialMs).toBe(
    2_000,
  )
})
test('schedulerRate overrides or removes the client rate limit', () => {
  expect(
    resolveSchedulerConfiguration(resolveClusterOptions({ schedulerRate: { perSecond: 9, burst: 10 } })).client,
  ).toEqual({ qps: 9, burst: 10 })
  expect(resolveSchedulerConfiguration(resolveClusterOptions({ schedulerRate: undefined })).client.qps).toBe(1_000_000)
})
test.each([
  [`${TEXT}profiles: []`, 'schedulerConfiguration: profiles: Required value'],
  [{ ...KIND, parallelism: 0 }, 'schedulerConfiguration: parallelism: Invalid value: 0'],
  ['a: [', 'schedulerConfiguration: '],
])('reports an invalid configuration with its field path: %o', (schedulerConfiguration, message) => {
  expect(() => resolveClusterOptions({ schedulerConfiguration })).toThrow(message)
})
