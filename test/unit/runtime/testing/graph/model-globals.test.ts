import { getShortestPaths } from '@xstate/graph'
import { expect, test } from 'vitest'
import { type AnyStateMachine, assign, createMachine, fromPromise, not } from 'xstate'
import { createMachineModel, runModel } from '#runtime/public-api/testing'

const defineLease = (held: object): AnyStateMachine =>
  createMachine(
    { context: () => ({ since: Date.now(), items: [] }), initial: 'held', states: { held, expired: {} } },
    { guards: { 'is old': ({ context }) => Date.now() - context.since > 60_000 } },
  )

test('a timestamp is the epoch, and leaves the model complete without a stub or a warning', () => {
  const renew = { guard: () => true, actions: assign(() => ({ since: Date.now() })) }
  const model = createMachineModel(defineLease({ invoke: { src: fromPromise(async () => 1) }, on: { renew } }))
  expect(model).toMatchObject({ complete: true, warnings: [] })
  expect(getShortestPaths(model.logic, model.options).map(({ state }) => state.context.since)).toEqual([
    Date.UTC(2026, 0, 1),
  ])
})

test.each<[object, string]>([
  [
    { on: { check: { guard: 'is old', target: 'expired' } } },
    'In "held", the guard "is old" reads Date, which stands still',
  ],
  [{ always: { guard: 'is old', target: 'expired' } }, 'reads Date'],
  [{ always: { guard: not('is old'), target: 'expired' } }, 'reads Date'],
  [{ after: { 5: { guard: () => Math.random() < 0.5, target: 'expired' } } }, 'reads Math.random, of which'],
])('a guard that reads a global gets a warning: %j', (held, warning) => {
  expect(createMachineModel(defineLease(held)).warnings).toEqual([expect.stringContaining(warning)])
})

test.each(['shortest', 'random'] as const)('a model test with %s paths has that warning', async (paths) => {
  const verdict = await runModel({
    machine: defineLease({ on: { end: { guard: not('is old'), target: 'expired' } } }),
    paths,
    setup: () => ({ state: 'held' }),
    events: { end: (lease) => void Object.assign(lease, { state: 'expired' }) },
    assertions: { '*': (lease, { value }) => expect(lease.state).toBe(value) },
  })
  expect(verdict.warnings.map(({ id }) => id)).toContain('impure-guard')
})

const hasRoom = ({ context }: { context: { items: unknown[] } }) => context.items.length < 3

test('random values differ along a path, and a replay repeats them', () => {
  const actions = assign(({ context }) => ({ items: [...context.items, crypto.randomUUID()] }))
  const model = createMachineModel(defineLease({ on: { add: { guard: hasRoom, actions } } }))
  const paths = getShortestPaths(model.logic, model.options)
  expect(paths.map(({ state }) => new Set(state.context.items).size)).toEqual([0, 1, 2, 3])
  for (const path of paths) expect(model.replay(path).context).toEqual(path.state.context)
})

test('a model that mutates its context is refused', () => {
  const actions = assign(({ context }) => ({ count: context.items.push(1) }))
  expect(() => createMachineModel(defineLease({ on: { add: { guard: hasRoom, actions } } }))).toThrow(
    'mutates the context',
  )
})
