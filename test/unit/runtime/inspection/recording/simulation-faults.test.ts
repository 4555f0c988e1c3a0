import { expect, test } from 'vitest'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { selectFaults } from '#runtime/inspection/explanations/faults'
import { listSimulationFaults, SimulationFaultTracker } from '#runtime/inspection/recording/simulation-faults'

/** The index of an operation is its time. */
const listFaults = (operations: readonly object[]) =>
  listSimulationFaults({
    recordedOperations: operations.map((operation, at) => ({ operation, at })),
  } as unknown as ActorSystem)
const on = (op: string, host = 'a') => {
  if (op.startsWith('power')) return { op, host }
  return { op, [op === 'spawn' ? 'address' : 'process']: `p/${host}` }
}
const link = (op: string, from: string, to: string, more: object = {}) => ({ op, from, to, ...more })
const oneWay = { oneWay: true }

test.each([
  [[on('crash'), on('spawn', 'b'), on('spawn')], [2]],
  [[on('pause'), on('resume', 'b'), on('resume')], [2]],
  [[on('pause'), on('stop')], [1]],
  [[on('pause'), on('spawn')], [1]],
  [
    [on('pause'), on('crash')],
    [1, undefined],
  ],
  [[on('powerOff'), on('note'), on('powerOn', 'b'), on('powerOn'), on('note')], [3]],
  [[link('partition', 'a', 'b'), link('heal', 'a', 'b', oneWay), link('heal', 'b', 'a', oneWay)], [2]],
  [[link('partition', 'a', 'b', oneWay), link('heal', 'b', 'a')], [1]],
  [[link('delay', 'a', 'b', { ms: 5 }), link('delay', 'a', 'c', { ms: 0 }), link('delay', 'a', 'b', { ms: 0 })], [2]],
  [[link('reset', 'a', 'b')], [0]],
])('a fault ends with the operation that repairs its last target (%#)', (operations, endsMs) => {
  expect(listFaults(operations).map(({ endedAtMs }) => endedAtMs)).toEqual(endsMs)
})

test('an instant has the faults in effect, oldest first, and then the last that has ended', () => {
  const faults = listFaults([on('pause'), on('powerOff'), on('resume'), on('powerOn')]).reverse()
  const listAt = (nowMs: number) =>
    selectFaults(faults, nowMs).map(({ text, endedAtMs = 'on' }) => `${text}: ${endedAtMs}`)
  expect([0, 1, 2, 3].map(listAt)).toEqual([
    ['pause p/a: on'],
    ['pause p/a: on', 'power off a: on'],
    ['power off a: on', 'pause p/a: 2'],
    ['power off a: 3'],
  ])
})

test('a tracker reports each change once', () => {
  const system = { recordedOperations: [{ operation: on('pause'), at: 0 }] } as unknown as ActorSystem
  const tracker = new SimulationFaultTracker()
  expect(tracker.takeChanges(system, 1)).toHaveLength(1)
  expect(tracker.takeChanges(system, 2)).toEqual([])
})
