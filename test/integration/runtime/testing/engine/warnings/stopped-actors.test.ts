import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Duration } from '#actor-model/options/duration'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { listFindings, runOnFork, type Steps } from '../findings.ts'
import { deployed } from '../fixtures.ts'

const machine = createMachine({
  initial: 'idle',
  states: { idle: { on: { go: 'busy' } }, busy: { after: { 50: 'idle' }, on: { go: 'overloaded' } }, overloaded: {} },
})

function watchWorker(t: ScenarioContext) {
  const worker = t.spawn(machine, { host: 'node-1' })
  t.run('2s')
  const handle = t.always('x', () => !worker.getSnapshot().matches('overloaded'))
  return { handle, send: () => worker.send({ type: 'go' }), stop: () => [t.faults.stop(worker.id), t.run('5s')] }
}

const stopAfterWork =
  (duration: Duration): Steps =>
  (t) => {
    const { send, stop } = watchWorker(t)
    send()
    t.run(duration)
    stop()
  }

test.each(['100ms', '10s'] as const)(
  'an always that has seen its actor work for %s gets only a warning',
  (duration) => {
    expect(listFindings(runOnFork(deployed, stopAfterWork(duration)))).toEqual(['warning: stopped-actor'])
  },
)

test('an always whose actor is stopped before any time has passed is void', () => {
  expect(listFindings(runOnFork(deployed, (t) => watchWorker(t).stop()))).toEqual(['inconclusive: stopped-actor'])
})

test('the advice to end the condition first removes the warning', () => {
  expect(formatDiagnostics(runOnFork(deployed, stopAfterWork('2s')))).toContain('Fix: if the actor is meant to stop')
  const verdict = runOnFork(deployed, (t) => {
    const { handle, send, stop } = watchWorker(t)
    send()
    t.run('2s')
    handle.stop()
    stop()
    t.assert(t.node('node-1').ready)
  })
  expect(listFindings(verdict)).toEqual([])
})
