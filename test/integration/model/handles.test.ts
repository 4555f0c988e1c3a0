/** A variable of the test file holds a handle from one step of a branching model to the next. */
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { Traffic } from '#runtime/cluster/traffic/traffic'
import { runModel } from '#runtime/public-api/testing'

const booted = createCluster({ nodes: 1 })
const machine = createMachine({
  initial: 'idle',
  states: { idle: { on: { start: 'started' } }, started: { on: { left: 'end', right: 'end' } }, end: {} },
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
    paths: ['left', 'right'].map((type) => [{ type: 'start' }, { type }]),
    warnings: { 'unseen-step:left': 'off', 'unseen-step:right': 'off' },
    lookAhead: 0,
    stableFor: 0,
  })
  expect(status).toBe(expected)
})
