/** On a cluster, an event that leaves a timer pending is also sent halfway through that timer. */
import { expect, test } from 'vitest'
import { type AnyMachineSnapshot, type AnyStateMachine, createMachine, type EventObject, stateIn } from 'xstate'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { formatDiagnostics, type ModelTest, runModel } from '#runtime/public-api/testing'
import { followEvents, listEventKeys } from '#runtime/testing/model/paths/path'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'
import { replayPath } from '#runtime/testing/model/replay-path'
import { ModelRunner } from '#runtime/testing/model/run-model'

type Model = ModelTest<AnyStateMachine, Cluster>

const TIMER = 'xstate.after.60000.session.open'
const origin = createCluster({ nodes: 0 })

const createSession = (restarts: boolean) =>
  createMachine({
    id: 'session',
    initial: 'closed',
    states: {
      closed: { on: { login: 'open' } },
      open: { after: { 60000: 'closed' }, on: { use: { target: 'open', reenter: restarts } } },
    },
  })

const send = (type: string) => (cluster: Cluster) => cluster.actor('session').send({ type })

const createModel = (machine: AnyStateMachine, system: AnyStateMachine): Model => ({
  machine,
  setup() {
    const cluster = origin.fork()
    cluster.spawn(system)
    return cluster
  },
  events: { login: send('login'), use: send('use') },
  states: { '*': (cluster, { value }) => cluster.actor('session').getSnapshot().matches(value) },
  // As with the defaults and a timer of 30 minutes, a step is shorter than the timer's tolerance.
  stableFor: '2s',
  within: '20s',
  lookAhead: 0,
})

test.each([
  { name: 'restarts the timer', restarts: true, stableFor: '2s' },
  { name: 'leaves the timer running', restarts: false, stableFor: '2s' },
  { name: 'restarts a timer that is half over by then', restarts: true, stableFor: '1m' },
] as const)('if an event $name, only a system that does the same passes', async ({ restarts, stableFor }) => {
  const run = (system: AnyStateMachine) => runModel({ ...createModel(createSession(restarts), system), stableFor })
  const correct = await run(createSession(restarts))
  expect(correct.status).toBe('passed')
  // The timer shows the effect of `use`, so no warning says that nothing checks the event.
  expect(correct.warnings).toEqual([])

  const faulty = await run(createSession(!restarts))
  expect(faulty.failures[0]?.message).toContain('after: the model leaves "open"')
  expect(faulty.warnings).toEqual([])
})

test('a failure keeps the late event when it is shrunk, and its recorded events repeat it', async () => {
  const model = createModel(createSession(true), createSession(false))
  const { verdict, failed } = await new ModelRunner(planModelTest(model)).judgeModel()
  expect(verdict.failures[0]?.steps.map(({ event }) => event)).toEqual(['setup', 'login', 'use (mid-timer)', TIMER])

  const runner = new ModelRunner(planModelTest(model))
  const choices = listEventKeys(failed?.path ?? []).map((key) => ({ key }))
  const replayed = await replayPath(runner, followEvents(runner.plan, choices))
  expect(replayed.verdict.failures[0]?.message).toBe(verdict.failures[0]?.message)
})

test('a model whose snapshots are merged gets the late event too', async () => {
  const traversal = { serializeState: ({ value }: { value: unknown }) => JSON.stringify(value) }
  const verdict = await runModel({ ...createModel(createSession(true), createSession(false)), traversal })
  expect(formatDiagnostics(verdict)).toContain('use (mid-timer)')
})

test('paths that the test has chosen get no late event', async () => {
  const verdict = await runModel({
    ...createModel(createSession(true), createSession(false)),
    paths: 'transitions',
  })
  expect(verdict.status).toBe('passed')
})

async function expectOnlyPlannedPathsToPass(model: Model): Promise<readonly string[] | undefined> {
  const verdict = await runModel(model)
  expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
  expect(verdict.coverage.paths).toBe(planModelTest(model).paths.length)
  return verdict.coverage.skippedMidTimerPaths
}

test('a correct system passes although its event takes longer than the second half of the timer', async () => {
  const model = createModel(createSession(true), createSession(true))
  const use = (cluster: Cluster): void => {
    cluster.run('40s')
    send('use')(cluster)
  }
  const skipped = await expectOnlyPlannedPathsToPass({ ...model, events: { ...model.events, use } })
  expect(skipped).toEqual([`login → use (mid-timer) → ${TIMER}`])
})

test('a correct system passes if the action of its timer lets the whole delay pass', async () => {
  const model = createModel(createSession(false), createSession(false))
  const events = { ...model.events, [TIMER]: (cluster: Cluster) => cluster.run('1m') }
  await expectOnlyPlannedPathsToPass({ ...model, events })
})

test('a correct system passes although the late event lets a timer that no condition sees fire first', async () => {
  const machine = createMachine({
    id: 'session',
    type: 'parallel',
    states: {
      lease: { initial: 'held', states: { held: { after: { 80000: 'lost' } }, lost: {} } },
      user: {
        initial: 'active',
        states: {
          active: {
            after: { 60000: { guard: stateIn({ lease: 'held' }), target: 'idle' } },
            on: { use: { target: 'active', reenter: true } },
          },
          idle: {},
        },
      },
    },
  })
  const isIdle = (cluster: Cluster): boolean => cluster.actor('session').getSnapshot().matches({ user: 'idle' })
  const filterEvents = (snapshot: AnyMachineSnapshot, { type }: EventObject): boolean =>
    !(type.includes('80000') && snapshot.matches({ user: 'active' }))
  await expectOnlyPlannedPathsToPass({
    ...createModel(machine, machine),
    events: { use: send('use') },
    states: { 'lease.held': () => true, 'user.active': (cluster) => !isIdle(cluster), 'user.idle': isIdle },
    traversal: { filterEvents },
  })
})
