import { expect, test } from 'vitest'
import { type AnyStateMachine, createMachine, setup } from 'xstate'
import { createSimulation } from '#runtime/public-api/runtime'
import { type CoverageRecorder, createCoverageRecorder } from '#runtime/testing/graph/coverage-recorder'

const door = setup({ guards: { 'key fits': () => true as boolean } }).createMachine({
  id: 'door',
  initial: 'closed',
  states: {
    closed: { on: { unlock: 'checking' } },
    // No snapshot shows `turning`, and it is neither the source nor the target of a transition.
    checking: {
      initial: 'turning',
      states: { turning: {} },
      always: [{ guard: 'key fits', target: 'open' }, 'jammed'],
    },
    open: {},
    jammed: {},
  },
})

function unlock(machine: AnyStateMachine, recorder?: CoverageRecorder) {
  const simulation = createSimulation()
  recorder?.observe(simulation)
  simulation.spawn(machine).send({ type: 'unlock' })
  simulation.run(100)
  return simulation
}

test('coverage names what was not reached, and counts transient states', () => {
  const recorder = createCoverageRecorder(door)
  unlock(door, recorder)
  expect(recorder.coverage).toEqual({
    states: { reached: 4, total: 5, unreached: ['jammed'] },
    transitions: { reached: 2, total: 3, unreached: ['checking: always [else] → jammed'] },
    overlay: { coveredStates: ['closed', 'checking', 'checking.turning', 'open'], coveredTransitions: [0, 1] },
  })
})

test('coverage adds up several runs, also of a variant', () => {
  const recorder = createCoverageRecorder(door)
  unlock(door, recorder)
  unlock(door.provide({ guards: { 'key fits': () => false } }), recorder)
  expect(recorder.coverage).toMatchObject({ states: { unreached: [] }, transitions: { unreached: [] } })
})

test('of the time before observe, only the present states count', () => {
  const recorder = createCoverageRecorder(door)
  const simulation = unlock(door)
  expect(recorder.observe(simulation)).toBe(simulation)
  expect(recorder.coverage.overlay).toEqual({ coveredStates: ['open'], coveredTransitions: [] })
})

test('the states of another machine do not count, even if they have the same names', () => {
  const gate = createMachine({
    id: 'gate',
    initial: 'closed',
    states: { closed: { on: { unlock: 'open' } }, open: {} },
  })
  const recorder = createCoverageRecorder(door)
  recorder.observe(unlock(gate, recorder))
  expect(() => recorder.coverage).toThrow('has run that state machine')
})

test('mistakes are usage errors', () => {
  expect(() => createCoverageRecorder('kubelet' as never)).toThrow('takes a machine')
  expect(() => createCoverageRecorder(undefined as never)).toThrow('takes a machine')
  expect(() => createCoverageRecorder(door).observe(undefined as never)).toThrow('takes a cluster')
  expect(() => createCoverageRecorder(door).coverage).toThrow('no cluster was passed to the recorder')
})
