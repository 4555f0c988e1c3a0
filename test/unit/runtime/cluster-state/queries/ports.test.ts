import { expect, test } from 'vitest'
import { isMetricsPort } from '#runtime/cluster-state/queries/ports'

test('only four names mark a port as one for metrics', () => {
  const names = ['metrics', 'http-metrics', 'https-metrics', 'tcp-metrics']
  expect([...names, 'http', 'metrics-api'].filter((name) => isMetricsPort({ name, port: 80 }))).toEqual(names)
})
