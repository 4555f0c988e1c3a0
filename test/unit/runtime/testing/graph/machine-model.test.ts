import { createTestModel, getPathsFromEvents, getShortestPaths } from '@xstate/graph'
import { describe, expect, it, vi } from 'vitest'
import { assign, createMachine, fromPromise, initialTransition, raise, sendParent, sendTo, transition } from 'xstate'
import { createMachineModel } from '#runtime/public-api/testing'

describe('createMachineModel with ordinary machines', () => {
  it('exposes timers and invoked actors as events, and executes nothing', () => {
    const sideEffect = vi.fn(async () => 1)
    const machine = createMachine({
      initial: 'loading',
      states: {
        loading: { invoke: { id: 'load', src: fromPromise(sideEffect), onDone: 'loaded', onError: 'failed' } },
        failed: { entry: sideEffect, after: { 100: 'loading' } },
        loaded: { entry: raise({ type: 'expire' }, { delay: 5 }), on: { expire: 'expired' } },
        expired: { type: 'final' },
      },
    })
    const { logic, options, coverage, complete, getCoverage } = createMachineModel(machine)
    expect([complete, coverage.transitions.reached]).toEqual([true, 4])
    expect(getCoverage(createTestModel(logic, options).getShortestPaths()).states.reached).toBe(4)
    for (const { state, steps } of getShortestPaths(logic, options)) {
      const last = steps
        .slice(1)
        .reduce((snapshot, { event }) => transition(machine, snapshot, event)[0], initialTransition(machine)[0])
      expect(last.value).toEqual(state.value)
    }
    expect(sideEffect).not.toHaveBeenCalled()
  })

  it('accepts messages to a parent and to spawned children', () => {
    const machine = createMachine({
      context: ({ spawn }) => ({ child: spawn(createMachine({}), { systemId: 'child' }) }),
      on: {
        go: { actions: [sendParent({ type: 'went' }), sendTo(({ context }) => context['child'], { type: 'go' })] },
      },
    })
    expect(createMachineModel(machine)).toMatchObject({ errors: [], coverage: { transitions: { reached: 1 } } })
  })

  it('distinguishes snapshots by history', () => {
    const machine = createMachine({
      initial: 'on',
      states: {
        on: {
          initial: 'low',
          states: { low: { on: { up: 'high' } }, high: {}, last: { type: 'history' } },
          on: { off: 'off' },
        },
        off: { on: { on: 'on.last' } },
      },
    })
    const { logic, options } = createMachineModel(machine)
    expect(getShortestPaths(logic, options).filter(({ state }) => state.matches('off'))).toHaveLength(2)
  })

  const counter = createMachine({
    types: {
      input: {} as { start: number },
      context: {} as { count: number },
      events: {} as { type: 'add'; by: { n: number } },
    },
    context: ({ input }) => ({ count: input.start }),
    on: { add: { actions: assign(({ context, event }) => ({ count: context.count + event.by.n })) } },
  })

  it.each([{ maxDepth: 2 }, { maxStates: 3 }])('stops at %o and says so', (bounds) => {
    const model = createMachineModel(counter, {
      input: { start: 1 },
      events: [{ type: 'add', by: { n: 2 } }],
      ...bounds,
    })
    expect(getShortestPaths(model.logic, model.options).map(({ state }) => state.context.count)).toEqual([1, 3, 5])
    expect(model.complete).toBe(false)
  })

  it('reports missing input, missing payloads and invalid options', () => {
    expect(() => createMachineModel(counter)).toThrow('set the "input" option')
    expect(createMachineModel(counter, { input: { start: 0 } })).toMatchObject({
      complete: false,
      errors: [{ event: 'add' }],
    })
    expect(() => createMachineModel(counter, { maxDepth: 0 })).toThrow('maxDepth: 0 is not a whole number')
  })
})

it('an equal copy of an event is accepted, and a misspelled field is not', () => {
  const machine = createMachine({ initial: 'asking', states: { asking: { on: { answer: 'answered' } }, answered: {} } })
  const model = createMachineModel(machine, { events: [{ type: 'answer', code: 503 }] })
  const [path] = getPathsFromEvents(model.logic, [{ type: 'answer', code: 503 }], model.options)
  expect(path?.state.value).toBe('answered')
  expect(() => model.getPathsFromEvents([{ type: 'answer', cod: 404 }])).toThrow('did you mean "code"?')
  expect(model.getPathsFromEvents([{ type: 'answer', language: 'en' }])[0].state.value).toBe('answered')
})
