import { isDeepStrictEqual } from 'node:util'
import { assert, property, subarray } from 'fast-check'
import { expect, test } from 'vitest'
import { type AnyEventObject, type AnyStateMachine, assign, createMachine, initialTransition, transition } from 'xstate'
import { formatStatePath, listStateNodes } from '#runtime/actor-system/statechart/coverage'
import { listTransitionDefinitions } from '#runtime/diagrams/statechart/model'
import { runModel } from '#runtime/public-api/testing'
import { formatPath } from '#runtime/testing/model/paths/path'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'

interface Arguments {
  readonly context: { readonly count: number; readonly items: readonly string[] }
  readonly event: AnyEventObject
}
/** Identifies a transition, through the parameters of one of its actions. */
interface Tag {
  readonly answer: unknown
}

function to(
  target: string | undefined,
  answer: unknown,
  guard?: (_: Arguments) => boolean,
  update?: (_: Arguments) => object,
) {
  const tag = { type: 'tag', params: { answer } }
  return { target, guard, meta: { answer }, actions: update ? [tag, assign(update as never)] : [tag] }
}
const stay = (answer: unknown) => to(undefined, answer)
const add =
  (amount: number) =>
  ({ context }: Arguments) => ({ count: context.count + amount })
const define = (config: object): AnyStateMachine => createMachine({ context: { count: 0, items: [] }, ...config })
const flat = (states: Record<string, object>) => ({
  initial: Object.keys(states)[0],
  states: Object.fromEntries(
    Object.entries(states).map(([name, on]) => [name, name === 'done' ? { type: 'final' } : { on }]),
  ),
})

const MACHINES = {
  'a second factor': define(
    flat({
      out: { read: stay(401), code: stay(400), password: to('half', 202) },
      half: { read: stay(401), code: to('in', 204), cancel: to('out', 204) },
      in: { read: stay(200), logout: to('out', 204) },
    }),
  ),
  'a turnstile without reads': define(
    flat({
      locked: { push: stay('blocked'), coin: to('open', 'ok') },
      open: { coin: stay('ok'), push: to('locked', 'passed'), reset: to('locked', 'ok') },
    }),
  ),
  'a semaphore that shows only its limits': define({
    on: {
      acquire: [to(undefined, 'ok', ({ context }) => context.count < 3, add(1)), stay('full')],
      release: [to(undefined, 'ok', ({ context }) => context.count > 0, add(-1)), stay('empty')],
      reset: to(undefined, 'ok', undefined, () => ({ count: 0 })),
    },
  }),
  'a queue with payloads': define({
    on: {
      put: [
        to(
          undefined,
          true,
          ({ context }) => context.items.length < 2,
          ({ context, event }) => ({ items: [...context.items, event['item']] }),
        ),
        stay(false),
      ],
      take: to(
        undefined,
        ({ context }: Arguments) => context.items[0] ?? null,
        undefined,
        ({ context }) => ({ items: context.items.slice(1) }),
      ),
    },
  }),
  'parallel switches': define({
    type: 'parallel',
    states: {
      light: flat({ off: { look: stay(0), flip: to('on', 'ok') }, on: { look: stay(1), flip: to('off', 'ok') } }),
      sound: flat({ off: { hear: stay(0), mute: to('on', 'ok') }, on: { hear: stay(1), mute: to('off', 'ok') } }),
    },
  }),
  'a radio with history': define({
    initial: 'off',
    states: {
      off: { on: { band: stay(null), power: to('on.last', 'ok') } },
      on: {
        initial: 'am',
        on: { power: to('off', 'ok') },
        states: {
          am: { on: { band: stay('am'), next: to('fm', 'ok') } },
          fm: { on: { band: stay('fm'), next: to('am', 'ok') } },
          last: { type: 'history' },
        },
      },
    },
  }),
  'a breaker with an eventless transition': define({
    initial: 'closed',
    states: {
      closed: {
        always: { guard: ({ context }: Arguments) => context.count === 3, target: 'open' },
        on: {
          fail: to(undefined, 500, undefined, add(1)),
          succeed: to(undefined, 200, undefined, () => ({ count: 0 })),
        },
      },
      open: { on: { fail: stay(503), succeed: stay(503), reset: to('closed', 204, undefined, add(-3)) } },
    },
  }),
  'an order with hidden and final states': define(
    flat({
      new: { status: stay('open'), pay: to('paid', 200), cancel: to('done', 200) },
      paid: { status: stay('open'), ship: to('shipped', 200), refund: to('new', 200) },
      shipped: { status: stay('shipped'), deliver: to('done', 200) },
      done: {},
    }),
  ),
}

/** XState itself runs the system under test. `isBroken` is asked about each step that would change its snapshot. */
function createModel(machine: AnyStateMachine, isBroken = (_tag: Tag, _type: string, _isFinal: boolean) => false) {
  const setup = () => ({ snapshot: initialTransition(machine)[0] })
  const send = (system: ReturnType<typeof setup>, event: AnyEventObject, expectedState: unknown): unknown => {
    const { value, context } = system.snapshot
    const [next, [action]] = transition(machine, system.snapshot, event)
    const tag = (action as { params: Tag } | undefined)?.params
    if (tag === undefined) {
      // The model says nothing about this case, so the system does what hides its bug best.
      Object.assign(system, { snapshot: expectedState })
      return listTransitionDefinitions(machine).find(({ eventType }) => eventType === event.type)?.meta.answer
    }
    const isChange = !isDeepStrictEqual([value, context], [next.value, next.context])
    if (isChange && !isBroken(tag, event.type, next.status === 'done')) system.snapshot = next
    return typeof tag.answer === 'function' ? tag.answer({ context, event }) : tag.answer
  }
  const events = Object.fromEntries(machine.events.map((type: string) => [type, send]))
  // Random walks would find what the planned sequences must find alone.
  const paths = 'transitions' as const
  return {
    machine,
    setup,
    events,
    paths,
    ...('put' in events && { payloads: { put: [{ item: 'a' }, { item: 'b' }] } }),
  }
}

test.for<[keyof typeof MACHINES, object]>([
  ['a second factor', { failed: 4 }],
  ['a turnstile without reads', { failed: 3 }],
  ['a semaphore that shows only its limits', { failed: 3 }],
  ['a queue with payloads', { failed: 2 }],
  ['parallel switches', { failed: 4 }],
  ['a radio with history', { failed: 4 }],
  ['a breaker with an eventless transition', { failed: 3 }],
  ['an order with hidden and final states', { failed: 1, warned: 2, final: 2 }],
])(
  'in %s, a transition that does nothing fails or has a warning, unless its target is final',
  async ([name, expected]) => {
    const changes = new Map<Tag, { readonly type: string; readonly isFinal: boolean }>()
    const correct = await runModel(
      createModel(MACHINES[name], (tag, type, isFinal) => {
        changes.set(tag, { type, isFinal })
        return false
      }),
    )
    const counts: Record<string, number> = {}
    for (const [broken, { type, isFinal }] of changes) {
      const { status, warnings } = await runModel(createModel(MACHINES[name], (tag) => tag === broken))
      let result: string = status
      if (status === 'passed' && isFinal) result = 'final'
      if (status === 'passed' && warnings.some(({ id }) => id === `unseen-step:${type}`)) result = 'warned'
      counts[result] = (counts[result] ?? 0) + 1
    }
    expect(counts).toEqual(expected)
    expect(correct.status).toBe('passed')
    expect(correct.warnings).toHaveLength(counts['warned'] ?? 0)
  },
)

test.for(Object.entries(MACHINES))('in %s, adding checks removes no path and no event', async ([, machine]) => {
  const keys = [
    '*',
    ...listStateNodes(machine)
      .slice(1)
      .filter(({ type }) => type !== 'history')
      .map(formatStatePath),
  ]
  const listPaths = (checks: object) => planModelTest({ ...createModel(machine), ...checks }).paths.map(formatPath)
  const toChecks = (names: readonly string[]) => Object.fromEntries(names.map((name) => [name, () => true]))
  const unchecked = listPaths({})
  await assert(
    property(subarray(keys), subarray(keys), (states, assertions) => {
      expect(listPaths({ states: toChecks(states), assertions: toChecks(assertions) })).toEqual(unchecked)
    }),
    { seed: 1, numRuns: 15, examples: keys.map((key): [string[], string[]] => [[key], []]) },
  )
})

const ACCOUNT = flat({
  out: { read: stay(401), login: to('in', 204) },
  in: { read: stay(200), logout: to('out', 204) },
})
const TOUR = 'read → login → read → logout'
const given = (path: string) => ({ paths: [path.split(' → ').map((type) => ({ type }))] })

test.for<[string, object, string[], string[]]>([
  ['a tour gets only the event that it lacks', {}, [`${TOUR} → read`, 'login'], []],
  ['a given path with a condition gets no warning', { ...given(TOUR), states: { out: () => true } }, [TOUR], []],
  ['nor does one with an assertion', { ...given(TOUR), assertions: { '*': () => undefined } }, [TOUR], []],
  ['a shortest path gets the event', { paths: 'shortest' }, ['login → read', 'initial state'], []],
  ['a given path gets a warning instead', given(TOUR), [TOUR], ['unseen-step:logout']],
  ['a given path may have the event', given(`${TOUR} → read`), [`${TOUR} → read`], []],
])('%s', ([, options, paths, warnings]) => {
  const plan = planModelTest({ ...createModel(define(ACCOUNT)), ...options })
  expect(plan.paths.map(formatPath)).toEqual(paths)
  expect(plan.warnings.map(({ id }) => id)).toEqual(warnings)
})

test.for<[string, object, object]>([
  ['random paths', ACCOUNT, { paths: 'random', count: 4, length: 2 }],
  ['merged snapshots', ACCOUNT, { traversal: { serializeState: ({ value }: { value: string }) => value } }],
  ['a condition on every state', ACCOUNT, { states: { '*': () => true } }],
  ['an assertion on the target', ACCOUNT, { assertions: { out: () => undefined } }],
  ['a condition on the parent', { initial: 'up', states: { up: ACCOUNT } }, { states: { up: () => true } }],
])('a logout that does nothing fails with %s', async ([, config, options]) => {
  const { failures } = await runModel({ ...createModel(define(config), (_, type) => type === 'logout'), ...options })
  expect(failures[0]?.events.map(({ type }) => type)).toEqual(['login', 'logout', 'read'])
})

test('an event without a sequence has one warning, which can be turned off', async () => {
  const model = createModel(define(flat({ a: { next: to('b', 1) }, b: { next: to('a', 1) } })))
  expect((await runModel(model)).warnings).toMatchObject([{ id: 'unseen-step:next' }])
  expect((await runModel({ ...model, warnings: { 'unseen-step:next': 'off' } })).warnings).toEqual([])
})
