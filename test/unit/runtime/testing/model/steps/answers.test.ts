import { expect, test } from 'vitest'
import { type AnyStateMachine, assign, createMachine } from 'xstate'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { runModel } from '#runtime/public-api/testing'

const lock = createMachine({
  id: 'lock',
  initial: 'free',
  states: {
    free: {
      on: { acquire: { target: 'held', meta: { answer: 201 } }, release: { meta: { answer: '404 Not Found' } } },
    },
    held: { on: { acquire: { meta: { answer: false } }, release: { target: 'free', meta: { answer: { ok: true } } } } },
  },
})

function runLock(refusal: unknown) {
  return runModel({
    machine: lock,
    setup: () => ({ isHeld: false }),
    events: {
      acquire(system) {
        if (system.isHeld) return refusal
        system.isHeld = true
        return 201
      },
      async release(system) {
        if (!system.isHeld) return '404 Not Found'
        system.isHeld = false
        return { ok: true }
      },
    },
  })
}

const runMachine = (machine: AnyStateMachine, events: Record<string, () => unknown>) =>
  runModel({ machine, setup: () => ({}), events, states: { '*': () => true } })

test('answers alone check a model, also those of an async action', async () => {
  expect(await runLock(false)).toMatchObject({ status: 'passed', warnings: [] })
})

test.each([
  ['another value', 201, 'acquire answered 201, but the model expects false'],
  ['a value that is only loosely equal', 0, 'acquire answered 0, but the model expects false'],
  [
    'an instance of a class',
    new AbortController(),
    'acquire answered "<AbortController>", but the model expects false',
  ],
])('%s fails at the shortest path', async (_, refusal, message) => {
  const { failures } = await runLock(refusal)
  expect(failures).toMatchObject([{ message, events: [{ type: 'acquire' }, { type: 'acquire' }] }])
  expect(failures[0]?.details.join()).toContain('● acquire (answers 201) → held')
  expect(failures[0]?.details.join()).not.toContain('must return')
})

test('an action that returns nothing is told to return the answer', async () => {
  const { failures } = await runLock(undefined)
  expect(failures[0]?.message).toBe('acquire answered undefined, but the model expects false')
  expect(failures[0]?.details).toContain('The action for "acquire" must return the answer.')
})

test.each([
  ['the value before the event', 0, 'passed'],
  ['the value after it', 1, 'failed'],
])('a function computes the answer: %s', async (_, first, status) => {
  const machine = createMachine({
    context: { count: 0 },
    on: {
      take: {
        guard: ({ context }) => context.count < 2,
        actions: assign({ count: ({ context }) => context.count + 1 }),
        meta: { answer: ({ context }: { context: { count: number } }) => context.count },
      },
    },
  })
  const verdict = await runModel({ machine, setup: () => ({ next: first }), events: { take: (each) => each.next++ } })
  expect(verdict.status).toBe(status)
})

test('an eventless transition answers for the event that leads to it', async () => {
  const machine = createMachine({
    initial: 'idle',
    states: {
      idle: { on: { ask: 'deciding', wait: {} } },
      deciding: { always: { target: 'idle', meta: { answer: 'yes' } } },
    },
  })
  const verdict = await runModel({
    machine,
    setup: () => ({}),
    events: { ask: () => 'no', wait: () => 'unchecked' },
    states: { idle: () => true },
  })
  expect(verdict.failures).toMatchObject([{ message: 'ask answered "no", but the model expects "yes"' }])
})

test('parallel regions must agree on an answer', async () => {
  const createRegions = (left: number, right: number) =>
    createMachine({
      type: 'parallel',
      states: {
        left: { on: { ask: { meta: { answer: left } } } },
        right: { on: { ask: { meta: { answer: right } } } },
      },
    })
  expect((await runMachine(createRegions(1, 1), { ask: () => 1 })).status).toBe('passed')
  await expect(runMachine(createRegions(1, 2), { ask: () => 1 })).rejects.toThrow(
    '"ask" takes transitions with different answers, 1 and 2; keep one meta.answer',
  )
})

test('a timer with an answer needs an action', async () => {
  const machine = createMachine({
    initial: 'waiting',
    states: { waiting: { after: { 1000: { target: 'done', meta: { answer: 1 } } } }, done: {} },
  })
  await expect(runMachine(machine, {})).rejects.toThrow('which returns the answer of its transition')
})

test('states need conditions unless every transition has an answer', async () => {
  const machine = createMachine({
    initial: 'open',
    states: { open: { on: { close: 'closed' } }, closed: { on: { open: { target: 'open', meta: { answer: 1 } } } } },
  })
  await expect(runModel({ machine, setup: () => ({}), events: { close: () => 1, open: () => 1 } })).rejects.toThrow(
    'add a condition or an assertion for "open"',
  )
})

test.each(['svg', 'mermaid'] as const)('a picture in %s shows the answers', async (format) => {
  const picture = await drawStatechart(lock, { format })
  for (const label of ['acquire → 201', 'release → 404 Not Found', 'acquire → false']) expect(picture).toContain(label)
  expect(picture).not.toContain('ignored')
})

test.each([
  ['a function', () => 1, '…'],
  ['a Set', new Set([1]), '…'],
  ['a list', [1], '[1]'],
  ['an object', { a: 1 }, '{"a":1}'],
  ['null', null, 'null'],
  ['an empty string', '', '""'],
])('a picture has a text for %s', (_, answer, text) => {
  const { transitions } = describeStatechart(createMachine({ on: { ask: { meta: { answer } } } }))
  expect(transitions).toMatchObject([{ answer: text }])
})

test.each<[string, object, string]>([
  ['undefined', { on: { ask: { meta: { answer: undefined } } } }, '"ask" of the state "idle" has answer: undefined'],
  ['beside the target', { on: { ask: { target: 'idle', answer: 1 } } }, '"answer" outside its meta'],
  ['beside the target of a timer', { after: { 5: { answer: 1 } } }, '"answer" outside its meta'],
  ['beside the event', { on: { ask: {}, meta: { answer: 1 } } }, '"answer" outside its meta'],
  ['on a state', { answer: 1 }, 'the state "idle" has an answer'],
  ['in the meta of a state', { meta: { answer: 1 } }, 'the state "idle" has an answer'],
  ...['Answer', 'answers', 'anwser', 'anser'].map((key): [string, object, string] => [
    `spelled ${key}`,
    { on: { ask: { meta: { [key]: 1 } } } },
    `has meta.${key}, which would check nothing`,
  ]),
])('an answer is refused if it is %s', async (_, idle, message) => {
  const machine = createMachine({ initial: 'idle', states: { idle: { on: { ask: {} }, ...idle } } })
  await expect(runMachine(machine, { ask: () => 2 })).rejects.toThrow(message)
})

test('the other keys of meta belong to the user', async () => {
  const machine = createMachine({ on: { ask: { meta: { answeredBy: 'api', owner: 'me', assert: 1, user: 2 } } } })
  expect((await runMachine(machine, { ask: () => 2 })).status).toBe('passed')
})
