import { expect, test } from 'vitest'
import { type AnyStateMachine, assign, createMachine } from 'xstate'
import { createActionHelpers } from '#actor-model/contract'
import { createCluster } from '#runtime/public-api/index'
import { createSimulation } from '#runtime/public-api/runtime'

const { update } = createActionHelpers<{ count: number }, { type: string }>()

/** Returns a machine that counts to 1 on entry. `state` and `actions` add to its only state and to its actions. */
const defineLamp = (state: object, actions: object = {}): AnyStateMachine =>
  createMachine(
    {
      id: 'lamp',
      context: { count: 0 },
      entry: 'count',
      initial: 'on',
      states: { on: { tags: 'at rest', ...state } },
    },
    { actions: { count: update(() => ({ count: 1 })), ...actions } as never },
  )

function runLamp(machine: AnyStateMachine, engine: 'compiled' | 'xstate' = 'compiled') {
  const cluster = createCluster({ nodes: 0, ready: false, machines: [machine], engine })
  cluster.system.spawn('lamp/workstation', 'lamp', undefined)
  expect(cluster.actor('lamp/workstation').getSnapshot().context).toEqual({ count: 1 })
  return cluster.assumptions.map(({ feature, detail }) => `${feature}: ${detail}`)
}

test.each(['compiled', 'xstate'] as const)('a machine that compiles reports nothing with the %s engine', (engine) => {
  expect(runLamp(defineLamp({}), engine)).toEqual([])
})

test.each([
  ['invoke is not supported: use the spawn effect.', defineLamp({ invoke: { src: createMachine({}) } })],
  ['the delay 5 has no name.', defineLamp({ after: { 5: {} } })],
  ['inline action', defineLamp({ exit: () => undefined })],
  ['the implementation of action "plain" is not supported', defineLamp({ exit: 'plain' }, { plain: assign({}) })],
])('a valid machine that cannot be compiled runs, and says: %s', (reason, machine) => {
  expect(runLamp(machine)).toEqual([expect.stringContaining(`uncompiled-machine: lamp, state on: ${reason}`)])
})

test.each([
  ['on: the action "cuont" is not declared in setup().', { exit: 'cuont' }],
  ['on: the guard "is lit" is not declared in setup().', { on: { go: { guard: 'is lit' } } }],
  ['on: the delay "soon" is not declared in setup().', { after: { soon: {} }, invoke: { src: createMachine({}) } }],
  ['on: transitions after the unguarded transition on "go"', { on: { go: [{}, { actions: 'count' }] } }],
  ['on.dim: unreachable from the initial state.', { initial: 'bright', states: { bright: {}, dim: {} } }],
])('a mistake is an error, in the options, in spawn and in a child: %s', (mistake, state) => {
  const machine = defineLamp(state)
  const message = `Machine lamp is invalid:\nlamp, state ${mistake}`
  expect(() => runLamp(machine)).toThrow(message)
  expect(() => createSimulation().spawn(machine)).toThrow(message)
  expect(() => createSimulation().spawn(createMachine({ invoke: { src: machine } }))).toThrow(message)
})

test("a user's compiled machine has the simulated clock and seeded randomness too", () => {
  const machine = defineLamp(
    {},
    { count: update(() => ({ count: Date.now() - Date.UTC(2026, 0, 1) + Math.random() })) },
  )
  const [first, again, other] = [1, 1, 2].map((seed) => {
    const cluster = createCluster({ nodes: 0, ready: false, machines: [machine], seed })
    cluster.system.spawn('lamp/workstation', 'lamp', undefined)
    return cluster.actor('lamp/workstation').getSnapshot().context.count
  })
  expect([Math.floor(first), again]).toEqual([0, first])
  expect(other).not.toBe(first)
})
