/** A variable of the test file holds a handle from one step of a branching model to the next. */
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import type { Traffic } from '#cluster/traffic'
import { runModel } from '#machines/testing'

const booted = createCluster({ nodes: 1 })
const machine = createMachine({
  initial: 'idle',
  states: { idle: { on: { start: 'started' } }, started: { on: { left: 'end', right: 'end' } }, end: {} },
})

test.each<[string, number, (cluster: Cluster) => unknown]>([
  ['traffic', 2, (c) => c.traffic('http://example.com', { requests: 1 })],
  ['spawn', 2, (c) => c.spawn(createMachine({}))],
  ['faults.inject', 2, (c) => c.faults.inject({ kind: 'delay', from: 'node-1', to: 'cp-1', latency: 1 })],
  ['etcd.snapshot', 2, (c) => c.etcd.snapshot()],
  ['faults.delay', 1, (c) => c.faults.delay('node-1', 'cp-1', 1)],
  ['request', 1, (c) => c.request('http://example.com')],
])('the shared step of two paths that calls %s runs %i times', async (_, expected, start) => {
  const counts = { setup: 0, start: 0 }
  const { status } = await runModel({
    machine,
    setup() {
      counts.setup++
      const cluster = booted.fork()
      cluster.traffic('http://example.com', { requests: 1 })
      return cluster
    },
    events: {
      start(cluster) {
        counts.start++
        start(cluster)
      },
      left() {},
      right() {},
    },
    states: { '*': (c) => c.node('node-1').ready },
    stableFor: 0,
  })
  expect([status, counts]).toEqual(['passed', { setup: 1, start: expected }])
})

test.each([
  ['its own', true, 'passed'],
  ["another path's", false, 'inconclusive'],
])('a state that reads %s traffic (assigned anew: %s) is %s', async (_, isAssignedAnew, expected) => {
  let requests: Traffic | undefined
  const start = (cluster: Cluster): void => {
    if (isAssignedAnew || requests === undefined) requests = cluster.traffic('http://example.com', { perSecond: 1 })
  }
  const stop = () => requests?.stop()
  const isServed = () => (requests?.succeeded ?? 0) > 0
  const { status } = await runModel({
    machine,
    setup: () => booted.fork(),
    events: { start, left: stop, right: stop },
    states: { idle: (c) => c.node('node-1').ready, started: isServed, end: isServed },
    stableFor: 0,
  })
  expect(status).toBe(expected)
})

test.each([
  ['an event', { on: { go: 'b' } }, { go() {} }],
  ['a timer', { after: { 1000: 'b' } }, {}],
])('a state after %s that reads only an old view is inconclusive', async (_, a, events) => {
  const view = booted.node('node-1')
  const { inconclusive } = await runModel({
    machine: createMachine({ initial: 'a', states: { a, b: {} } }),
    setup: () => booted.fork(),
    events,
    states: { a: (c) => c.node('node-1').ready, b: () => view.ready },
    stableFor: 0,
  })
  expect(inconclusive).toMatchObject([{ property: 'b', object: 'Node/node-1' }])
})
