import { readFileSync } from 'node:fs'
import { createTestModel, getPathsFromEvents, getShortestPaths, getSimplePaths } from '@xstate/graph'
import { describe, expect, it } from 'vitest'
import { type AnyStateMachine, setup } from 'xstate'
import { pathsCommand } from '#cli/commands/paths'
import { builtInMachines } from '#machines/catalogue'
import { createCluster } from '#runtime/cluster/create'
import { leaderElectorMachine, podLifecycleMachine } from '#runtime/public-api/machines'
import {
  createCoverageRecorder,
  createMachineModel,
  type MachineModel,
  type ModelPath,
  runModel,
  type SampleRun,
} from '#runtime/public-api/testing'
import { assertBuiltInModel, assertStatesReached } from '#test/support/built-in-model'
import { runCliCommand } from '#test/support/cli'
import { sampleRows } from '#test/support/soak'
import {
  COVERAGE_SNAPSHOT,
  describeCoverageFalls,
  parseCoverageSnapshot,
  renderCoverageRow,
  renderCoverageSnapshot,
} from './built-in-coverage.ts'

const MAIN_MACHINES = [
  'etcd',
  'api-request',
  'scheduler',
  'deployment',
  'kubelet',
  'pod-worker',
  'container',
  'kube-proxy',
]

const ADVICE_ON_A_FALL =
  'Extend the sample runs in runtime/testing/graph/runs. To accept a fall, edit its row in built-in-coverage.md by hand.'

const models = new Map<string, MachineModel<AnyStateMachine>>()
const getMachine = (id: string) => builtInMachines.find((machine) => machine.id === id) as AnyStateMachine
function getModel(id: string): MachineModel<AnyStateMachine> {
  const model = models.get(id) ?? createMachineModel(getMachine(id))
  models.set(id, model)
  return model
}

describe('models of built-in machines', { timeout: 120_000 }, () => {
  // `npm run soak -- --only machine-models` replays the paths of all machines.
  it.each(sampleRows(MAIN_MACHINES, 3))('%s reaches all its states on paths that replay', (id) =>
    assertBuiltInModel(getModel(id)),
  )

  // A change to one component shifts the events of the sample runs, and so can lower the coverage of any machine.
  it('the coverage has not fallen, and matches its snapshot', { tags: 'update', timeout: 600_000 }, async () => {
    const recorded = parseCoverageSnapshot(readFileSync(COVERAGE_SNAPSHOT, 'utf8'))
    const rows = new Map<string, string>()
    for (const machine of builtInMachines) {
      // Keeping the models of all machines would hold every recorded snapshot in memory.
      const model = models.get(machine.id) ?? createMachineModel(machine)
      assertStatesReached(model)
      rows.set(machine.id, renderCoverageRow(model))
    }
    // This comes first, so that `npm run update` cannot write a fall into the snapshot.
    const falls = describeCoverageFalls(recorded, rows)
    if (falls.length > 0) expect.fail([...falls, ADVICE_ON_A_FALL].join('\n'))
    await expect(renderCoverageSnapshot(rows)).toMatchFileSnapshot(COVERAGE_SNAPSHOT)
  })

  it.each(sampleRows(['kubelet', 'etcd'], 1))(
    'the snapshot counts the transitions of the shortest paths of %s',
    (id) => {
      const model = getModel(id)
      const { reached, total } = model.getCoverage(getShortestPaths(model.logic, model.options)).transitions
      expect(renderCoverageRow(model)).toContain(`| ${reached}/${total} |`)
    },
  )

  it.each(['maxDepth', 'maxStates'])('says that %s keeps a state out of reach', (limit) => {
    const { unreachedReasons, replay, getPathTo } = createMachineModel(getMachine('kubelet'), { [limit]: 1 })
    expect(unreachedReasons['pods.serving']).toContain(`limited by ${limit}.`)
    expect(() => replay(getPathTo('pods.serving') as ModelPath)).toThrow('model.unreachedReasons says why')
  })

  it('replays paths that begin at fromState, and does not count the way there', () => {
    const { logic, options, replay, getCoverage } = getModel('kubelet')
    const serving = getShortestPaths(logic, options).filter(({ state }) => state.matches('pods.serving'))
    const paths = getShortestPaths(logic, { ...options, fromState: serving[0]?.state })
    expect(paths.length).toBeGreaterThan(1)
    for (const path of paths) expect(replay(path).value).toEqual(path.state.value)
    expect(getCoverage(paths).states.unreached).toContain('pods.waitingForPods')
    expect(getCoverage(paths.slice(0, 1)).transitions.reached).toBe(0)
  })

  it.each(['deployment', 'api-read'])('%s works with the other functions of @xstate/graph', (id) => {
    const { logic, options, coverage, getCoverage } = createMachineModel(getMachine(id), { maxDepth: 4 })
    const paths = getSimplePaths(logic, options)
    expect(Math.max(...paths.map(({ weight }) => weight))).toBeLessThanOrEqual(4)
    expect(getCoverage(createTestModel(logic, options).getShortestPaths())).toEqual(coverage)
    const events =
      paths
        .at(-1)
        ?.steps.slice(1)
        .map(({ event }) => event) ?? []
    expect(getPathsFromEvents(logic, events, options)[0]?.state).toBe(paths.at(-1)?.state)
  })

  it.each(sampleRows(['etcd', 'deployment', 'kubelet'], 1))('%s has short, distinct test names', (id) => {
    const { logic, options } = getModel(id)
    const names = createTestModel(logic, options)
      .getShortestPaths()
      .map(({ description }) => description)
    expect(Math.max(...names.map(({ length }) => length))).toBeLessThan(300)
    expect(new Set(names).size).toBe(names.length)
  })

  it('has a short path to a pair of parallel states', () => {
    const { logic, options } = getModel('kubelet')
    const paths = getShortestPaths(logic, options).filter(({ state }) =>
      state.matches({ node: 'registered', pods: 'serving' }),
    )
    expect(Math.min(...paths.map(({ weight }) => weight))).toBe(3)
  })

  const respond = (code: number) => ({ type: 'api.response', code })

  it.each([
    [201, true],
    [418, false],
  ])('completes a hand-written response with the code %i', (code, leads) => {
    const model = getModel('leader-elector')
    const [path] = model.getPathsFromEvents([respond(404), respond(code)])
    expect(path.state.matches('leading')).toBe(leads)
    expect(model.replay(path).context).toEqual(path.state.context)
    expect(model.getCoverage([path]).states.unreached.includes('leading')).toBe(!leads)
    expect(() => model.getPathsFromEvents([respond(404), { type: 'x' }])).toThrow(/event 2, x, .* ignores it/)
  })

  it('follows the events of each generated path to the same snapshot', () => {
    const model = getModel('kubelet')
    for (const { state, steps } of getShortestPaths(model.logic, model.options)) {
      const [path] = model.getPathsFromEvents(steps.slice(1).map(({ event }) => event))
      expect(path.state === state, JSON.stringify(state)).toBe(true)
    }
  })

  it('starts with a hand-written input', () => {
    const model = getModel('kubelet')
    const [path] = model.getPathsFromEvents([{ type: 'actor.started', input: { node: 'mine' } }])
    expect([path.state, model.replay(path)].map(({ context }) => context.node.metadata.name)).toEqual(['mine', 'mine'])
  })

  it.each([respond(404), { type: 'api.response' }, { type: 'x' }])(
    '@xstate/graph refuses a hand-written %o',
    (event) => {
      const { logic, options } = getModel('leader-elector')
      expect(() => getPathsFromEvents(logic, [event], options)).toThrow('model.getPathsFromEvents')
      expect(() => createTestModel(logic, options).getPathsFromEvents([event])).toThrow('model.getPathsFromEvents')
    },
  )

  it("@xstate/graph follows the model's events, but not in another order", () => {
    const { logic, options, getPathTo } = getModel('leader-elector')
    const events = (getPathTo('leading') as ModelPath).steps.slice(1).map(({ event }) => event)
    const testModel = createTestModel(logic, options)
    expect(testModel.getPathsFromEvents(events)[0]?.state.matches('leading')).toBe(true)
    expect(() => testModel.getPathsFromEvents([...events, ...events])).toThrow('Invalid transition')
  })

  it.each(['leader-elector', 'kubelet'])('%s asks for the options if a traversal lacks them', (id) => {
    const { logic } = getModel(id)
    for (const traverse of [getShortestPaths, getSimplePaths, () => createTestModel(logic).getShortestPaths()])
      expect(() => traverse(logic)).toThrow('as in getShortestPaths(model.logic, model.options)')
  })

  it('refuses a path that was read from JSON, but takes one whose events were edited', () => {
    const { getPathTo, replay, getCoverage } = getModel('leader-elector')
    const path = getPathTo('leading') as ModelPath
    const parsed = JSON.parse(JSON.stringify(path))
    expect(() => replay(parsed)).toThrow('do not survive JSON')
    expect(() => getCoverage([parsed])).toThrow('do not survive JSON')
    const steps = path.steps.map(({ event }) => ({ event: { ...event, code: 500 } }))
    expect(replay({ steps }).matches('leading')).toBe(false)
  })

  it('a model-based test refuses a list of recorded paths', async () => {
    const machine = getMachine('leader-elector')
    const test = {
      machine,
      setup: () => ({}),
      events: { 'api.response': () => undefined },
      states: { '*': () => true },
    }
    const paths = [getModel('leader-elector').getPathTo('leading') as ModelPath]
    await expect(async () => runModel({ ...test, paths })).rejects.toThrow('cannot have recorded events')
    await expect(async () => runModel(test)).rejects.toThrow('use createMachineModel')
  })

  it('prints the status codes of recorded responses', async () => {
    const { out } = await runCliCommand(pathsCommand(), 'leader-elector')
    expect(out).toContain('api.response (code 404)')
  })

  it('has a coverage for each built-in machine, even an unused one, but none for a lifecycle', () => {
    const cluster = createCluster({ nodes: 0 })
    const measure = (machine: AnyStateMachine) => {
      const recorder = createCoverageRecorder(machine)
      recorder.observe(cluster)
      return recorder.coverage
    }
    for (const machine of builtInMachines) expect(measure(machine).transitions.reached).toBe(0)
    expect(() => measure(podLifecycleMachine)).toThrow('use observeLifecycle')
  })

  it('takes hand-written events without a cast', () => {
    const [path] = createMachineModel(leaderElectorMachine).getPathsFromEvents([{ type: 'api.response', code: 404 }])
    expect(path.state.matches('leading')).toBe(false)
  })

  it.each([
    [{ guards: { succeeded: () => false } }, 'has no guard "succeeded"; did you mean "request succeeded"?'],
    [{ guards: { 'request suceeded': () => false } }, 'did you mean "request succeeded"?'],
    [{ actions: { nothing: () => undefined } }, 'has no action "nothing"'],
    [{ delays: { never: 1 } }, 'has no delay "never"'],
  ])('refuses to replace an implementation that the machine lacks: %#', (implementations, message) => {
    const variant = getMachine('leader-elector').provide(implementations)
    const model = getModel('leader-elector')
    expect(() => model.replay(model.getPathTo('leading') as ModelPath, variant)).toThrow(message)
    expect(() => createMachineModel(variant)).toThrow(message)
    expect(() => createCluster({ machines: [variant] })).toThrow(message)
  })

  it('evaluates the real guards', () => {
    const variant = getMachine('leader-elector').provide({ guards: { 'request succeeded': () => false } })
    const model = getModel('leader-elector')
    const path = model.getPathTo('leading') as ModelPath
    expect(model.replay(path).matches('leading')).toBe(true)
    expect(model.replay(path, variant).matches('leading')).toBe(false)
    expect(createMachineModel(variant).unreachedReasons['leading']).toContain('"request succeeded" was never true')
  })

  it('records the payloads of a custom machine from a custom run', () => {
    const lock = setup({
      types: {
        input: {} as { code: number },
        context: {} as { code: number },
        events: {} as { type: 'enter'; code: number },
      },
    }).createMachine({
      context: ({ input }) => input,
      initial: 'locked',
      states: {
        locked: { on: { enter: { guard: ({ context, event }) => event.code === context.code, target: 'open' } } },
        open: { after: { 60000: 'alarm' } },
        alarm: {},
      },
    })
    const run: SampleRun['run'] = (cluster) => {
      cluster.spawn(lock, { host: 'node-1', input: { code: 7 } }).send({ type: 'enter', code: 7 })
      cluster.run('1s')
    }
    expect(createMachineModel(lock, { runs: [{ options: { nodes: 1 }, run }] }).coverage.states.unreached).toEqual([])
    expect(() => createMachineModel(lock, { runs: [] })).toThrow(
      'no entry of the option "runs" started this state machine',
    )
  })
})

it('adds runs to the default runs of a built-in machine', { timeout: 120_000 }, () => {
  const run: SampleRun['run'] = (cluster) => {
    cluster.kubectl('create deployment web --image=nginx')
    cluster.run('5s')
  }
  const { coverage } = createMachineModel(getMachine('deployment'), { runs: [{ options: { nodes: 1 }, run }] })
  expect(coverage.states.unreached).toEqual([])
  expect(coverage.transitions.reached).toBeGreaterThanOrEqual(getModel('deployment').coverage.transitions.reached)
})
