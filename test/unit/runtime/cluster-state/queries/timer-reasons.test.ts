import { assert, expect, test } from 'vitest'
import type { AnyStateNode } from 'xstate'
import { listAllStateNodes } from '#actor-model/base/state-nodes'
import { builtInMachines } from '#machines/catalogue'
import { describeTimerReason } from '#runtime/cluster-state/queries/timer-reasons'

test.each([
  ['leader-elector', 'jittered retry period', /next attempt/, /next chance to take the Lease/],
  ['eviction-manager', 'monitoring interval', /every 10s/, /^a change /],
])('%s words its %s as a tick when it fires, and as a deadline while it is pending', (id, name, tick, deadline) => {
  const machine = builtInMachines.find((each) => each.id === id)
  assert(machine)
  const timers = listAllStateNodes(machine.root as AnyStateNode).flatMap(({ after }) => after)
  const event = { type: timers.find(({ delay }) => delay === name)?.eventType ?? '' }
  const step = { before: {}, after: {}, event, self: '', from: '', deltas: [], timerMs: undefined }
  expect(describeTimerReason(machine, step)).toMatch(tick)
  expect(describeTimerReason(machine, { ...step, isDeadline: true })).toMatch(deadline)
})
