import { expect, test } from 'vitest'
import { bindingCycleMachine } from '#machines/control-plane/kube-scheduler/binding/binding-cycle'
import { evictionMachine } from '#machines/control-plane/kube-scheduler/preemption/eviction'
import { schedulerMachine } from '#machines/control-plane/kube-scheduler/scheduler'
import { lintMachine } from '#runtime/actor-system/engines/lint'
import { assertCompiledMatchesXState } from '#test/support/equivalence'
import {
  createChangeEvent,
  createInitialSyncEvents,
  makeNode,
  makePodWithRequests,
} from '#test/support/fixtures/scheduler'

const clients = { apiserver: 'kube-apiserver/cp', user: { name: 'u', groups: [] }, recorder: 'event-recorder/cp/x' }
const big = { spec: { containers: [{ name: 'main', resources: { requests: { cpu: '9' } } }] } } as object
const full = [{ name: 'main', resources: { requests: { cpu: '4' } } }]
const responses = [
  { type: 'api.response', code: 201 },
  { type: 'api.response', code: 409 },
  { type: 'call.lost', channel: 'binding', reason: 'reset' },
]

test('the scheduler machines pass the statechart lint', () => {
  expect([lintMachine(schedulerMachine), lintMachine(bindingCycleMachine), lintMachine(evictionMachine)]).toEqual([
    [],
    [],
    [],
  ])
})
test('the compiled scheduler machines behave like the interpreted ones', () => {
  const events = [
    ...createInitialSyncEvents({
      nodes: [makeNode('a'), makeNode('b')],
      pods: [makePodWithRequests('web'), makePodWithRequests('big', big)],
    }),
    createChangeEvent('pods', undefined, makePodWithRequests('late')),
    createChangeEvent('pods', makePodWithRequests('late'), undefined),
    createChangeEvent('nodes', makeNode('b'), undefined),
    { type: 'binding.finished', key: 'default/web', uid: 'uid-web', bound: false },
    createChangeEvent(
      'pods',
      undefined,
      makePodWithRequests('high', { spec: { priority: 9, containers: full } } as object),
    ),
    { type: 'eviction.finished', key: 'default/web', error: undefined },
    { type: 'eviction.finished', key: 'default/web', error: 'no' },
    { type: 'volumes.request', key: 'default/web', node: 'a', volumes: [], claims: [] },
    ...responses,
  ]
  assertCompiledMatchesXState(schedulerMachine, { inputs: [clients], events }, { walks: 20, steps: 40 })
  const input = {
    ...clients,
    pod: makePodWithRequests('web'),
    key: 'default/web',
    node: 'a',
    scheduler: 'scheduler/cp',
    waitMs: 0,
  }
  assertCompiledMatchesXState(bindingCycleMachine, { inputs: [input], events: responses }, { walks: 20, steps: 10 })
  const victim = {
    ...clients,
    victim: makePodWithRequests('low'),
    key: 'default/low',
    preemptor: makePodWithRequests('high'),
    node: 'a',
    scheduler: 'scheduler/cp',
    sendTimes: [0, 0],
  }
  assertCompiledMatchesXState(evictionMachine, { inputs: [victim], events: responses }, { walks: 20, steps: 10 })
})
