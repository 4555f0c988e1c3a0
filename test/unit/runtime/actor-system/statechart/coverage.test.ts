import { expect, test } from 'vitest'
import type { AnyStateNode } from 'xstate'
import { type EventObject, setup } from 'xstate'
import { createActionHelpers } from '#actor-model/contract'
import { startInterpretedMachine, stepInterpretedMachine } from '#runtime/actor-system/engines/interpreter'
import {
  formatStatePath,
  getActionOrGuardName,
  listStateNodes,
  listTransitions,
} from '#runtime/actor-system/statechart/coverage'
import { MachineCoverage } from '#test/support/machine-coverage'

const { update, when } = createActionHelpers<Record<string, never>, EventObject>()
const sampleMachine = setup({
  types: { context: {} as Record<string, never>, events: {} as EventObject },
  delays: { 'a while': 5 },
  guards: { 'it is late': when('evening.came', () => true) },
  actions: { creak: update(() => ({})) },
}).createMachine({
  id: 'door',
  context: {},
  initial: 'deciding',
  states: {
    deciding: { always: 'open' },
    open: {
      initial: 'wide',
      on: { 'evening.came': [{ guard: 'it is late', target: 'shut', actions: 'creak' }, { target: '.ajar' }] },
      states: { wide: {}, ajar: {}, where: { type: 'history' } },
    },
    shut: { after: { 'a while': 'open.where' } },
  },
})

test('lists states from the root, excluding history states', () => {
  expect(listStateNodes(sampleMachine).map(formatStatePath)).toEqual([
    'door',
    'deciding',
    'open',
    'open.wide',
    'open.ajar',
    'shut',
  ])
})

test('describes the event and guard of each transition', () => {
  const open = listStateNodes(sampleMachine).find((node) => formatStatePath(node) === 'open') as AnyStateNode
  expect(listTransitions(open)).toMatchObject([
    {
      event: 'evening.came',
      guard: 'it is late',
      text: 'open: on evening.came [it is late] #0 → shut',
    },
    { guard: undefined, text: 'open: on evening.came #1 → open.ajar' },
  ])
})

test('returns the name of a string or object reference, and undefined for a function', () => {
  expect([
    getActionOrGuardName('creak'),
    getActionOrGuardName({ type: 'creak' }),
    getActionOrGuardName(() => undefined),
  ]).toEqual(['creak', 'creak', undefined])
})

test('reports uncovered states and transitions, and counts a transient initial state as covered', () => {
  const coverage = new MachineCoverage()
  const initial = startInterpretedMachine(sampleMachine, undefined, coverage.recordTransition)
  coverage.start(initial.snapshot)
  expect(coverage.report(sampleMachine).missing).toEqual([
    ...['state open.ajar', 'state shut'],
    'open: on evening.came [it is late] #0 → shut',
    'open: on evening.came #1 → open.ajar',
    'shut: on xstate.after.a while.door.shut #0 → open.where',
  ])
  const shut = stepInterpretedMachine(
    sampleMachine,
    initial.snapshot,
    { type: 'evening.came' },
    coverage.recordTransition,
  )
  stepInterpretedMachine(
    sampleMachine,
    shut.snapshot,
    { type: 'xstate.after.a while.door.shut' },
    coverage.recordTransition,
  )
  const { states, transitions } = coverage.report(sampleMachine)
  expect([states, transitions]).toEqual([
    { taken: 5, total: 6 },
    { taken: 3, total: 4 },
  ])
})
