import assert from 'node:assert'
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { replayRecording } from '#cli/testing/runs/recording'
import type { RunRecording } from '#cli/testing/runs/recording-setup'
import { createCluster } from '#runtime/public-api/index'

test('a replay passes a failed assertion only if the recorded run failed', () => {
  const machine = createMachine({ id: 'failing', after: { 10: { actions: () => assert.fail('no') } } })
  const base = createCluster({ nodes: 0, machines: [machine] })
  const cluster = base.fork()
  cluster.spawn(machine)
  expect(() => cluster.run('1s')).toThrow('no')
  cluster.run('1s')
  const recording: RunRecording = cluster.recording
  expect(() => replayRecording(base.fork().system, recording)).toThrow('the recording cannot be replayed')
  const { system } = base.fork()
  replayRecording(system, { ...recording, failure: { name: 'test', messages: [], kind: 'assertion' } })
  expect(system.now).toBe(cluster.now)
})
