import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { formatExplanation } from '#runtime/inspection/explanations/format'
import { drawSequence, drawTimeline, recordTrace } from '#runtime/public-api/diagrams'

test('an instant reads the same in an error, an explanation and the pictures', () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.run(65_432 - cluster.now)
  expect(() => cluster.rewind('1h')).toThrow('to 1m05.432s')
  const trace = recordTrace(cluster, () => {
    cluster.faults.powerOff('node-1')
    cluster.run('1m')
  })
  expect(formatExplanation(cluster.why('node/node-1'))).toContain('\n 1m05.432s  node-1 lost power')
  expect(drawSequence(trace, { since: 0 })).toContain('>1m05.432s<')
  expect(drawTimeline(trace)).toContain('<title>1m05.432s ')
})
