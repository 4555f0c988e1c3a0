/** What a model does to find a warning changes neither its runs nor its verdict. */
import { describe, expect, test, vi } from 'vitest'
import { type AnyStateMachine, createMachine } from 'xstate'
import { testModelWithReports } from '#cli/public-api/vitest/model-test'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { type ModelTest, runModel } from '#runtime/public-api/testing'

type Model = ModelTest<AnyStateMachine, Cluster>

const booted = createCluster({ nodes: 0 })
const create = (name: string) => (c: Cluster) => c.kubectl(`create configmap ${name}`)
const exists = (name: string) => (c: Cluster) => c.exists('configmaps', name)
/** Stands for a call that is slow while the ConfigMap is missing. */
const awaitCreation = (name: string) => (c: Cluster) => {
  if (c.kubectl.attempt(`get configmap ${name}`).exitCode === 0) return true
  c.clock.run(300_000)
  return false
}
const hasNamespace = (c: Cluster) => c.exists('namespaces', 'default')
const hang = () => new Promise<never>(() => undefined)
const options = { setup: () => booted.fork(), stableFor: '1s', lookAhead: 0 } as const
const machine = createMachine({
  initial: 'parent',
  states: { parent: { initial: 'a', states: { a: { on: { go: 'b' } }, b: {} } } },
})

describe('the action of a step starts at once', () => {
  /** Returns the simulated time from the assertions of the first state to the action. */
  async function measureDelay(model: Pick<Model, 'machine' | 'states'>, type = 'go') {
    const times: number[] = []
    const action = (c: Cluster) => {
      times.push(c.now)
      create('note')(c)
    }
    const assertions = { '*': (c: Cluster) => void times.push(c.now) }
    const verdict = await runModel({
      ...options,
      ...model,
      events: { [type]: action },
      assertions,
      paths: [[{ type }]],
    })
    expect(verdict.status).toBe('passed')
    return (times[1] as number) - (times[0] as number)
  }

  test('if the condition of its target blocks', async () => {
    expect(await measureDelay({ machine, states: { 'parent.b': awaitCreation('note') } })).toBe(0)
  })

  test('if the condition of a state that it does not leave blocks', async () => {
    const parent = (c: Cluster) => c.kubectl('get namespace default') !== ''
    expect(await measureDelay({ machine, states: { parent, 'parent.b': exists('note') } })).toBe(0)
  })

  test('if it belongs to a timer whose target blocks', async () => {
    const timed = createMachine({ id: 'm', initial: 'a', states: { a: { after: { 900000: 'b' } }, b: {} } })
    expect(
      await measureDelay({ machine: timed, states: { b: awaitCreation('note') } }, 'xstate.after.900000.m.a'),
    ).toBe(0)
  })
})

test('the watch of the last state gives no command, and asks for no name', async () => {
  let hasEnded = false
  const commandCounts: number[] = []
  const countCommands = (c: Cluster) => commandCounts.push(c.kubectl.runner.commandCount)
  const verdict = await runModel({
    ...options,
    machine,
    paths: [[]],
    events: { go() {} },
    states: {
      parent: (c) => hasNamespace(c) && (!hasEnded || awaitCreation('note')(c)),
      'parent.a': (c) => hasNamespace(c) && (!hasEnded || c.get('configmaps', 'never') === undefined),
    },
    assertions: {
      parent(c) {
        hasEnded = true
        countCommands(c)
      },
    },
    teardown: countCommands,
    lookAhead: '1m',
  })
  expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
  expect(commandCounts[1]).toBe(commandCounts[0])
})

describe('the run without an action', () => {
  const model: Model = { ...options, machine, events: { go: create('note') }, states: { '*': hasNamespace } }
  const paths = [[{ type: 'go' }]]
  const ifMissing = (react: (c: Cluster) => unknown) => (c: Cluster) => exists('note')(c) || react(c)
  const afterStep = (react: (c: Cluster) => unknown) => ({ assertions: { 'parent.b': ifMissing(react) } })
  const pollForever = (c: Cluster): void => {
    while (!exists('note')(c)) c.run('1m')
  }

  test('causes a warning if it passes, also after an async setup', async () => {
    const { warnings } = await runModel({ ...model, paths, setup: async () => booted.fork() })
    expect(warnings).toMatchObject([
      { message: expect.stringContaining('Nothing checks the effect of the event `go`') },
    ])
  })

  test.each<[string, Partial<Model>]>([
    ['that action', { events: { go: async (c) => create('note')(c) } }],
    ['an earlier assertion', { assertions: { 'parent.a': async () => undefined } }],
  ])('causes a warning if %s is async', async (_, changes) => {
    expect((await runModel({ ...model, paths, ...changes })).warnings).toMatchObject([{ id: 'unseen-step:go' }])
  })

  test.each<[string, Partial<Model>]>([
    ['a soft assertion fails', afterStep(() => void expect.soft('no note').toBe('a note'))],
    ['an assertion hangs', afterStep(hang)],
    ['an assertion rejects', afterStep(() => Promise.reject(new Error('missing')))],
    ['an assertion polls for ever', afterStep(pollForever)],
    ['an assertion makes a usage error', afterStep((c) => c.get('no such kind'))],
    ['teardown throws', { teardown: ifMissing((c) => c.kubectl('delete configmap note')) }],
    ['teardown hangs', { teardown: ifMissing(hang) }],
  ])('has no effect if %s', async (_, changes) => {
    expect(await runModel({ ...model, paths, ...changes })).toMatchObject({ status: 'passed', warnings: [] })
  })

  test.each<[string, () => unknown, Partial<Model>]>([
    ['a system without a cluster', () => ({}), { events: { go() {} }, states: { '*': () => true } }],
    ['a step with an async assertion', options.setup, { assertions: { 'parent.b': async () => undefined } }],
    ['a model with an async teardown', options.setup, { teardown: async () => undefined }],
  ])('is not made for %s', async (_, createSystem, changes) => {
    const setup = vi.fn(createSystem as Model['setup'])
    expect((await runModel({ ...model, paths, ...changes, setup })).status).toBe('passed')
    expect(setup).toHaveBeenCalledOnce()
  })

  test.each([
    ['go', ['unseen-step:go', 'unseen-step:back']],
    ['back', ['unseen-step:back']],
  ])('is made only for the steps from the async action %s on', async (type, ids) => {
    const { warnings } = await runModel({
      ...model,
      machine: createMachine({ initial: 'a', states: { a: { on: { go: 'b' } }, b: { on: { back: 'a' } } } }),
      events: { go() {}, back() {}, [type]: async () => undefined },
      paths: [[{ type: 'go' }, { type: 'back' }]],
    })
    expect(warnings.map(({ id }) => id)).toEqual(ids)
  })
})

test('a path that hangs is torn down, and holds up no other', async () => {
  const bodies: (() => Promise<void>)[] = []
  const teardown = vi.fn()
  testModelWithReports({
    test: (_, body) => bodies.push(body),
    machine: createMachine({ initial: 'a', states: { a: { on: { hang: 'b', go: 'c' } }, b: {}, c: {} } }),
    setup: () => ({}),
    teardown,
    events: { hang, go() {} },
    states: { '*': () => true },
    realTimeout: '1ms',
  })
  const timeout = { reason: { message: expect.stringContaining('did not finish within 1 ms') } }
  const pass = { status: 'fulfilled' }
  const repeated = { reason: { message: expect.stringContaining('The case "(machine): hang" has the report') } }
  expect(await Promise.allSettled(bodies.map((body) => body()))).toMatchObject([timeout, pass, pass, repeated])
  expect(teardown).toHaveBeenCalledTimes(3)
})
