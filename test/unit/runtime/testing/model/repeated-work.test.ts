/** A model in memory avoids repeated work, and its functions cannot tell. */
import { expect, it } from 'vitest'
import { type AnyMachineSnapshot, assign, createMachine } from 'xstate'
import { createMachineModel, runModel } from '#runtime/public-api/testing'
import { formatPath } from '#runtime/testing/model/paths/path'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'

const MAX = 30
type Counter = { count: number }

/** `calls` counts how often the machine evaluates a guard, which it does once for each step that it computes. */
function createCounterTest() {
  const calls = { accepted: 0, refused: 0 }
  const isAllowed = (count: number): boolean => count >= 0 && count <= MAX
  const add = (by: number) => ({
    guard({ context }: { context: Counter }) {
      calls[isAllowed(context.count + by) ? 'accepted' : 'refused']++
      return isAllowed(context.count + by)
    },
    actions: assign(({ context }) => ({ count: context['count'] + by })),
  })
  const change = (by: number) => (system: Counter) => {
    if (isAllowed(system.count + by)) system.count += by
  }
  const test = {
    machine: createMachine({ id: 'counter', context: { count: 0 }, on: { up: add(1), down: add(-1) } }),
    setup: (): Counter => ({ count: 0 }),
    events: { up: change(1), down: change(-1) },
    states: { '*': (system: Counter, { context }: AnyMachineSnapshot) => system.count === context.count },
  }
  return { calls, test }
}
const EDGES = 2 * MAX

it('computes each edge once for the paths and their coverage', async () => {
  const { calls, test } = createCounterTest()
  const verdict = await runModel({ ...test, paths: 'transitions', sendIgnoredEvents: false })
  expect(verdict).toMatchObject({ status: 'passed', coverage: { transitions: { reached: 2 } } })
  expect(calls.accepted).toBe(EDGES)
})

it('computes no step again for the walks, whether a guard accepts or refuses its event', async () => {
  const { calls, test } = createCounterTest()
  const verdict = await runModel({ ...test, warnings: { 'refused-events': 'off' } })
  expect(verdict).toMatchObject({ status: 'passed', coverage: { walks: 50 } })
  expect(calls).toEqual({ accepted: EDGES, refused: 2 })
})

it('gives a seed the same walks through parallel states, whether or not the whole graph is known', async () => {
  const createToggle = (type: string) => ({
    initial: 'off',
    states: { off: { on: { [type]: 'on' } }, on: { on: { [`${type}Again`]: 'off' } } },
  })
  const machine = createMachine({ type: 'parallel', states: { a: createToggle('a'), b: createToggle('b') } })
  const events = Object.fromEntries(machine.events.map((type) => [type, () => undefined]))
  const listWalks = (traversal: { maxStates?: number }) => {
    const plan = planModelTest({ machine, setup: () => ({}), events, states: { '*': () => true }, count: 5, traversal })
    return [...(plan.getWalks?.().generate() ?? [])].map(formatPath)
  }
  const walks = listWalks({})
  expect(walks).toHaveLength(5)
  expect(walks).toEqual(listWalks({ maxStates: 3 }))
})

it('measures the coverage of a path that has an ignored event, or that leaves the graph', () => {
  const machine = createMachine({
    initial: 'a',
    states: { a: { on: { next: 'b' } }, b: { on: { next: 'c' } }, c: {} },
  })
  const model = createMachineModel(machine, { maxDepth: 1 })
  const [start, next] = model.getPathTo('b')?.steps ?? []
  const listUnreached = (...steps: unknown[]) => model.getCoverage([{ steps } as never]).states.unreached
  expect(listUnreached(start, { event: { type: 'unknown' } })).toEqual(['b', 'c'])
  expect(listUnreached(start, { event: { type: 'unknown' } }, next)).toEqual(['c'])
  expect(listUnreached(start, next, next)).toEqual([])
})

it('does not replace the timer functions for the steps of a system in memory', async () => {
  const { test } = createCounterTest()
  const seen = new Set<unknown>()
  await runModel({ ...test, count: 2, assertions: { '*': () => void seen.add(setTimeout) } })
  expect([...seen]).toEqual([setTimeout])
})

it('keeps an assignment to a snapshot from the other steps', async () => {
  const { test } = createCounterTest()
  const overwrite = (_: Counter, snapshot: object) => void Object.assign(snapshot, { context: { count: -1 } })
  expect(await runModel({ ...test, count: 2, assertions: { '*': overwrite } })).toMatchObject({ status: 'passed' })
})

it.for([
  { name: 'none is false', falseKey: undefined, status: 'passed', called: ['a', 'a.b', '*'] },
  { name: 'the async one is false', falseKey: 'a.b', status: 'failed', called: ['a', 'a.b'] },
  { name: 'the one after the async one is false', falseKey: '*', status: 'failed', called: ['a', 'a.b', '*'] },
])('calls the conditions of a state in turn, if one is async and $name', async ({ falseKey, status, called }) => {
  const machine = createMachine({ initial: 'a', states: { a: { initial: 'b', states: { b: {} } } } })
  const systems: string[][] = []
  const setup = (): string[] => {
    const calls: string[] = []
    systems.push(calls)
    return calls
  }
  const check = (key: string) => (calls: string[]) => {
    calls.push(key)
    return key !== falseKey
  }
  const checkLater = (calls: string[]) => Promise.resolve(calls).then(check('a.b'))
  const states = { a: check('a'), 'a.b': checkLater, '*': check('*') }
  const verdict = await runModel({ machine, setup, events: {}, states })
  expect(verdict.status).toBe(status)
  expect(verdict.failures[0]?.property).toBe(falseKey)
  expect(systems[0]).toEqual(called)
})

it('lets two turns of the microtask queue pass after an action before the state is checked', async () => {
  const { test } = createCounterTest()
  const up = (system: Counter) => queueMicrotask(() => queueMicrotask(() => test.events.up(system)))
  expect(await runModel({ ...test, count: 2, events: { ...test.events, up } })).toMatchObject({ status: 'passed' })
})
