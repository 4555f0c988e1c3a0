import { describe, expect, expectTypeOf, test } from 'vitest'
import { type AnyStateMachine, assign, createMachine, fromPromise, sendTo } from 'xstate'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { exploreStateSpace, StateSpaceSearch } from '#runtime/actor-system/simulation/explore/search'
import type { ExplorationOptions } from '#runtime/actor-system/simulation/explore/types'
import { createSimulation, Simulation } from '#runtime/actor-system/simulation/simulation'
import type { Verdict } from '#runtime/testing/engine/verdict'
import { fingerprintSystem } from '#test/support/state-fingerprint'
import * as referenceModels from '#test/support/systems/reference-models'
import { countReachableStates } from '#test/support/systems/reference-models'
import { createCounterSystem, createLeaseSystem, createRequestSystem } from '#test/support/systems/sample-systems'

const getContext = <C>({ system }: Simulation, address: string) => system.snapshot(address)?.context as C | undefined
const getState = ({ system }: Simulation, address: string): unknown => system.snapshot(address)?.value
const ANYTHING = { always: { anything: () => true } }

/** The reference models do not number calls, so this search compares states up to their call IDs. */
const search = (system: ActorSystem, options: ExplorationOptions) =>
  new StateSpaceSearch(new Simulation(system), options, {
    compute: (state) => fingerprintSystem(state),
  }).run()

describe('a request with a timeout and a retry', () => {
  test('has as many states as the hand-written reference model', () => {
    const { states, terminalStates } = countReachableStates(referenceModels.requestReferenceModel)
    expect(search(createRequestSystem(), ANYTHING)).toMatchObject({
      status: 'passed',
      coverage: { states, terminalStates },
    })
    expect(states).toBe(15)
  })

  test('can fail on the client although the server responded to both attempts', () => {
    const isInVain = (s: Simulation) =>
      getState(s, 'asker/a') === 'failed' && getContext<{ answers: number }>(s, 'server/b')?.answers === 2
    expect(search(createRequestSystem(), { always: { useful: (s) => !isInVain(s) } }).counterexample?.steps).toEqual([
      'asker/a → server/b: request',
      'asker/a: xstate.after.timeout.asker.waiting',
      'asker/a → server/b: request',
      'asker/a: xstate.after.timeout.asker.waiting',
    ])
  })
})

test('two contenders for a lease have as many states as the reference model and never both lead', () => {
  const oneLeads = (s: Simulation) => ['a', 'b'].some((host) => getState(s, `contender/${host}`) !== 'leading')
  expect(search(createLeaseSystem(), { always: { oneLeads } })).toMatchObject({
    status: 'passed',
    coverage: { states: countReachableStates(referenceModels.leaseReferenceModel).states, terminalStates: 0 },
  })
})

test('a counter loses no acknowledged increment in a power loss', () => {
  const isDurable = (s: Simulation) =>
    (getContext<{ acknowledged: number }>(s, 'incrementer/a')?.acknowledged ?? 0) <=
    Number(s.system.internals.disks.get('counter/b')?.synced.get('count') ?? 0)
  const faults = [{ kind: 'power', host: 'b', survivingWrites: 1 }] as const
  expect(search(createCounterSystem(), { always: { isDurable }, faults })).toMatchObject({
    status: 'passed',
    coverage: { states: countReachableStates(referenceModels.createCounterReferenceModel(true)).states },
  })
})

function start(machine: AnyStateMachine) {
  const simulation = createSimulation()
  return { simulation, actor: simulation.spawn(machine, { id: 'it', host: 'a' }) }
}
const once = createMachine({ initial: 'before', states: { before: { after: { 1: 'after' } }, after: {} } })
const blink = createMachine({ initial: 'on', states: { on: { after: { 1: 'off' } }, off: { after: { 1: 'on' } } } })

/** Stores one of two values, depending on which timer fires, and is otherwise in the same state. */
const createRace = (first: () => unknown, second: () => unknown) =>
  createMachine({
    context: { value: undefined as unknown },
    initial: 'racing',
    states: {
      racing: {
        after: {
          1: { target: 'over', actions: assign({ value: first }) },
          2: { target: 'over', actions: assign({ value: second }) },
        },
      },
      over: {},
    },
  })
class Hidden {
  readonly #value: number
  constructor(value: number) {
    this.#value = value
  }
  get value(): number {
    return this.#value
  }
}
class PartlyHidden extends Hidden {
  readonly id = 1
}
const createClosure = (value: number) => () => value
function createCycle(value: number): object {
  const node = { value, self: {} }
  return Object.assign(node, { self: node })
}

const [SHARED, TWIN] = [{ n: 1 }, { n: 1 }]
const [SYMBOL, TWIN_SYMBOL] = [Symbol('a'), Symbol('a')]
const twice = (value: unknown) => [value, value]

describe('states are not merged when they differ only in', () => {
  test.for<[string, () => unknown, () => unknown]>([
    ['a Set', () => new Set([1]), () => new Set([2])],
    ['a Map', () => new Map([['a', 1]]), () => new Map([['a', 2]])],
    ['a Date', () => new Date(1), () => new Date(2)],
    ['an Error', () => new Error('a'), () => new Error('b')],
    ['a field called number', () => ({ number: 1 }), () => ({ number: 2 })],
    ['a field beside one called view', () => ({ view: 'v', leader: 1 }), () => ({ view: 'v', leader: 2 })],
    ['the position of undefined', () => [undefined, 1], () => [1, undefined]],
    ['a private field', () => new Hidden(1), () => new Hidden(2)],
    ['a private field beside a public one', () => new PartlyHidden(1), () => new PartlyHidden(2)],
    ['the order of keys', () => ({ a: 1, b: 1 }), () => ({ b: 1, a: 1 })],
    ['an undefined field', () => ({ a: undefined }), () => ({})],
    ['the type of a value', () => '1', () => 1],
    ['the class of an Error', () => new TypeError('a'), () => new RangeError('a')],
    [
      'the name of a DOMException',
      () => new DOMException('a', 'AbortError'),
      () => new DOMException('a', 'TimeoutError'),
    ],
    ['a regular expression', () => /a/, () => /a/i],
    ['a closure', () => createClosure(1), () => createClosure(2)],
    ['a cyclic object', () => createCycle(1), () => createCycle(2)],
    ['the identity of two constants', () => SHARED, () => TWIN],
    ['a constant and its copy', () => [SHARED], () => [{ ...SHARED }]],
    ['whether two places share an object', () => twice({}), () => [{}, {}]],
    ['the identity of two symbols', () => SYMBOL, () => TWIN_SYMBOL],
    ['whether two places share a symbol', () => twice(Symbol('a')), () => [Symbol('a'), Symbol('a')]],
    ['a field with a symbol as its key', () => ({ [SYMBOL]: 1 }), () => ({ [SYMBOL]: 2 })],
    ['the sign of zero', () => 0, () => -0],
    ['the prototype', () => ({}), () => Object.create(null)],
    ['the length of a sparse array', () => Array(1), () => Array(2)],
  ])('%s', ([, first, second]) => {
    const { simulation } = start(createRace(first, second))
    expect(exploreStateSpace(simulation, ANYTHING).coverage).toMatchObject({ states: 3, terminalStates: 2 })
  })

  test('whether an object is the one that the test gave as input', () => {
    const original = { n: 1 }
    const simulation = createSimulation()
    const machine = createMachine({
      context: ({ input }) => ({ value: input }),
      initial: 'copying',
      states: {
        copying: { after: { 1: { reenter: true, target: 'copying', actions: assign({ value: () => ({ n: 1 }) }) } } },
      },
    })
    const actor = simulation.spawn(machine, { input: original })
    const always = { original: () => actor.getSnapshot().context.value === original }
    expect(exploreStateSpace(simulation, { always }).status).toBe('failed')
  })

  test('a history state', () => {
    const inner = { first: { after: { 1: 'second' } }, second: {}, history: { type: 'history' } } as const
    const machine = createMachine({
      initial: 'here',
      states: { here: { initial: 'first', states: inner, after: { 2: 'away' } }, away: {} },
    })
    expect(exploreStateSpace(start(machine).simulation, ANYTHING).coverage.terminalStates).toBe(2)
  })

  test('the output', () => {
    const machine = createMachine({
      initial: 'racing',
      states: {
        racing: { after: { 1: 'over', 2: 'over' } },
        over: { type: 'final', output: ({ event }) => event.type },
      },
      output: ({ event }) => event.output,
    })
    expect(exploreStateSpace(start(machine).simulation, ANYTHING).coverage.terminalStates).toBe(2)
  })
})

test.for<[string, () => unknown]>([
  ['objects', () => ({ list: [new Map([[1, new Date(1)]])], error: new Error('a') })],
  ['regular expressions and DOMExceptions', () => [/a/, new DOMException('a')]],
  ['cycles', () => createCycle(1)],
  ['symbols', () => twice(Symbol('a'))],
  ['constants', () => [SHARED, SYMBOL]],
])('states with equal %s that two steps created are merged', ([, create]) => {
  const { simulation } = start(createRace(create, create))
  expect(exploreStateSpace(simulation, ANYTHING).coverage.terminalStates).toBe(1)
})

describe('the messages that the test sent', () => {
  const recorder = createMachine({
    context: { seen: '' },
    on: { '*': { actions: assign({ seen: ({ context, event }) => context.seen + event.type }) } },
  })
  function startRecorder() {
    const started = start(recorder)
    for (const type of 'ab') started.actor.send({ type })
    return started
  }

  test.for<[string, ExplorationOptions]>([
    ['a restart', { faults: [{ kind: 'restart', process: 'it/a' }] }],
    [
      'a reboot',
      {
        faults: [
          { kind: 'power', host: 'a' },
          { kind: 'power-on', host: 'a' },
        ],
        maxFaults: 2,
      },
    ],
  ])('arrive in order, before or after %s, or are lost to it', ([, options]) => {
    const { simulation, actor } = startRecorder()
    const ends = new Set<string>()
    const record = () => actor.getSnapshot().status !== 'active' || ends.add(actor.getSnapshot().context.seen).size > 0
    expect(exploreStateSpace(simulation, { ...options, atEnd: { record } }).status).toBe('passed')
    expect(ends).toEqual(new Set(['', 'b', 'ab']))
  })

  test('reach a restarted process in a replay too', () => {
    const { simulation, actor } = startRecorder()
    const always = { 'a comes first': () => actor.getSnapshot().context.seen !== 'b' }
    const { counterexample } = exploreStateSpace(simulation, { always, faults: [{ kind: 'restart', process: 'it/a' }] })
    expect(counterexample?.steps.at(-1)).toBe('outside/outside → it/a: b (sent after the restart)')
    simulation.replay(counterexample?.steps ?? [])
    expect(actor.getSnapshot().context.seen).toBe('b')
  })
})

describe('a search', () => {
  test('has the fields of a verdict', () => {
    const { simulation, actor } = start(
      createMachine({ ...once.config, entry: 'load' }, { actions: { load: () => Promise.resolve() } }),
    )
    const result = exploreStateSpace(simulation, { always: { early: () => actor.getSnapshot().matches('before') } })
    expectTypeOf(result).toExtend<Omit<Verdict, 'assumptions' | 'coverage' | 'warnings'>>()
    expect(result).toMatchObject({
      status: 'failed',
      ok: false,
      failures: [{ kind: 'always', property: 'early', details: ['1. it/a: xstate.after.1.(machine).before'] }],
      inconclusive: [],
      coverage: { runs: 1, conditions: 1, faults: 0, states: 2 },
      assumptions: [{ feature: 'async-action', object: 'Actor/it/a', field: 'load', category: 'unmodelled' }],
    })
  })

  test.for<[string, (started: ReturnType<typeof start>) => void]>([
    ['advances time', ({ simulation }) => simulation.run(10)],
    ['sends an event', ({ actor }) => actor.send({ type: 'ping' })],
  ])('rejects a property that %s', ([, change]) => {
    const started = start(once)
    const always = { restless: () => change(started) === undefined }
    expect(() => exploreStateSpace(started.simulation, { always })).toThrow('"restless" changed the simulation')
  })

  test('is inconclusive when a machine changes a class instance', () => {
    const machine = createMachine({
      context: () => ({ bytes: new Uint8Array(1) }),
      after: { 1: { actions: ({ context }) => context.bytes.fill(1) } },
    })
    expect(exploreStateSpace(start(machine).simulation, ANYTHING).inconclusive).toMatchObject([
      { property: 'mutation' },
    ])
  })

  test('shows each state to the handles of the simulation, and leaves the simulation as it was', () => {
    const { simulation, actor } = start(once)
    const result = exploreStateSpace(simulation, { always: { early: () => actor.getSnapshot().matches('before') } })
    expect(result.counterexample).toEqual({ property: 'early', steps: ['it/a: xstate.after.1.(machine).before'] })
    expect(actor.getSnapshot().value).toBe('before')
    simulation.run(1)
    expect(actor.getSnapshot().value).toBe('after')
  })

  test.for<[string, () => unknown]>([
    ['returned undefined', () => undefined],
    ['returned [object Promise]', async () => true],
    ['threw no', () => expect.fail('no')],
  ])('fails when a property %s', ([reason, holds]) => {
    const { report } = exploreStateSpace(start(once).simulation, { always: { p: holds as () => boolean } })
    expect(report).toBe(`FAIL  p: ${reason}`)
  })

  test.for<[string, () => unknown, (value: never) => unknown]>([
    ['an array', () => [], (value: number[]) => value.push(1)],
    ['a Set', () => new Set(), (value: Set<number>) => value.add(1)],
    ['a Date', () => new Date(1), (value: Date) => value.setTime(2)],
  ])('refuses a machine that mutates %s in its context', ([, create, mutate]) => {
    const machine = createMachine({
      context: () => ({ value: create() }),
      after: { 1: { actions: ({ context }) => mutate(context.value as never) } },
    })
    expect(() => exploreStateSpace(start(machine).simulation, ANYTHING)).toThrow('it/a mutates the context')
  })

  test('injects at most maxFaults faults, and checks atEnd whether or not they were all used', () => {
    const { simulation, actor } = start(once)
    const atEnd = { ends: () => actor.getSnapshot().matches('after') }
    const faults = [{ kind: 'restart', process: actor.id }] as const
    expect(exploreStateSpace(simulation, { atEnd, faults, maxFaults: 2 }).status).toBe('passed')
    const { report } = exploreStateSpace(simulation, { atEnd, faults: [{ kind: 'crash', process: actor.id }] })
    expect(report).toBe('FAIL  ends: returned false\n  1. fault: crash it/a')
  })

  test.for([
    [
      'stuck',
      'INCONCLUSIVE  after these steps, the run can never come to an end, so "atEnd" cannot check it\n  1. it/a: xstate.after.2.m.try',
    ],
    ['try', 'PASS  anything (all 3 states)'],
  ])('checks that atEnd can be reached when a retry leads to %s', ([target, report]) => {
    const retry = { after: { 1: { target, reenter: true } } }
    const states = { try: { after: { 1: 'done', 2: 'stuck' } }, stuck: retry, done: {} }
    const { simulation } = start(createMachine({ id: 'm', initial: 'try', states }))
    expect(exploreStateSpace(simulation, { atEnd: ANYTHING.always }).report).toBe(report)
  })

  test.for([
    ['only on entry', {}, 'inconclusive'],
    ['on entry, and later something else', { 1: 'other' }, 'inconclusive'],
    ['on entry and again', { 1: 'again' }, 'passed'],
  ] as const)('with a restart of a server to which a client sends %s', ([, after, status]) => {
    const { simulation, actor } = start(
      createMachine({ context: { n: 0 }, on: { '*': { actions: assign({ n: 1 }) } } }),
    )
    const entry = sendTo(({ system }) => system.get(actor.id), { type: 'ask' })
    const other = { entry: sendTo(({ system }) => system.get(actor.id), { type: 'other' }) }
    const states = { first: { entry, after }, again: { entry }, other }
    simulation.spawn(createMachine({ initial: 'first', states } as never), { host: 'b' })
    const faults = [{ kind: 'restart', process: actor.id }] as const
    expect(exploreStateSpace(simulation, { ...ANYTHING, faults }).status).toBe(status)
  })

  test('is inconclusive when no actor uses a dynamic stub', () => {
    const simulation = createSimulation()
    simulation.spawn(once, { stubs: { lod: { dynamic: true, output: 1 } } })
    expect(exploreStateSpace(simulation, ANYTHING).report).toMatch(/^INCONCLUSIVE {2}no actor used the stub "lod"/)
  })

  test('races a stub against a timeout', () => {
    const simulation = createSimulation()
    const loading = { invoke: { id: 'load', src: fromPromise(async () => 1), onDone: 'loaded' }, after: { 9: 'late' } }
    const machine = createMachine({ initial: 'loading', states: { loading, loaded: {}, late: {} } })
    const actor = simulation.spawn(machine, { stubs: { load: { after: 1, output: 1 } } })
    const ends = new Set<unknown>()
    const result = exploreStateSpace(simulation, { atEnd: { any: () => ends.add(actor.getSnapshot().value).size > 0 } })
    expect([result.status, ends]).toEqual(['passed', new Set(['loaded', 'late'])])
  })

  test('passes with a limit equal to the number of states, and is inconclusive with a lower one', () => {
    const getStatus = (limit: number) => exploreStateSpace(start(blink).simulation, { ...ANYTHING, limit }).status
    expect([1, 2].map(getStatus)).toEqual(['inconclusive', 'passed'])
  })

  test.for<[string, AnyStateMachine, ExplorationOptions]>([
    ['the search has nothing to check', once, { always: {} }],
    ['no actor received an event', createMachine({}), ANYTHING],
    ['returned a promise', createMachine({ after: { 1: { actions: () => Promise.resolve() } } }), ANYTHING],
    ['no run reaches a state in which nothing more can happen', blink, { atEnd: ANYTHING.always }],
    ['"resume it/a" was never injected', once, { ...ANYTHING, faults: [{ kind: 'resume', process: 'it/a' }] }],
  ])('is inconclusive when %s', ([reason, machine, options]) => {
    const result = exploreStateSpace(start(machine).simulation, options)
    expect(result).toMatchObject({ status: 'inconclusive', ok: false, report: expect.stringContaining(reason) })
  })

  test.for<[string, object]>([
    ['invariant: unknown field', { invariant: () => true }],
    ['always: expected an object', { always: () => true }],
    ['limit: expected 1 or more', { limit: 0 }],
    ['crash: process: unknown value "ti/a"; did you mean "it/a"?', { faults: [{ kind: 'crash', process: 'ti/a' }] }],
    ['a fault needs a "kind"', { faults: [{ op: 'crash' }] }],
  ])('rejects its options when %s', ([message, options]) => {
    expect(() => exploreStateSpace(start(once).simulation, options)).toThrow(message)
  })
})

describe('matches in a property', () => {
  const machine = createMachine({
    id: 'node',
    initial: 'following',
    states: { following: { after: { 10: 'leading' } }, leading: { initial: 'idle', states: { idle: {}, busy: {} } } },
  })
  const exploreWithout = (state: string | Record<string, string>) => {
    const simulation = createSimulation()
    const node = simulation.spawn(machine)
    const always = { absent: () => !node.getSnapshot().matches(state) }
    return { node, explore: () => exploreStateSpace(simulation, { always }) }
  }

  test.each([
    ['leadng', 'leading'],
    ['idle', 'leading.idle'],
    [{ leading: 'bussy' }, 'leading.busy'],
  ])('is an error for the unknown state %j', (state, nearest) => {
    const { node, explore } = exploreWithout(state)
    expect(explore).toThrow(new RegExp(`the machine "node" has no state ".*". Did you mean "${nearest}"`))
    expect(() => node.getSnapshot().matches(state)).toThrow(`Did you mean "${nearest}"`)
  })

  test.each([
    ['leading.busy', 'passed'],
    [{ leading: 'busy' }, 'passed'],
    ['leading.idle', 'failed'],
  ])('accepts the known state %j', (state, status) => expect(exploreWithout(state).explore().status).toBe(status))
})
