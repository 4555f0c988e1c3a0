import { expect, test } from 'vitest'
import { type AnyStateMachine, createMachine } from 'xstate'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { formatDiagnostics, type ModelTest, runModel } from '#runtime/public-api/testing'
import { runTaskAsync } from '#runtime/testing/engine/task'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'
import { runPath } from '#runtime/testing/model/running/run-path'

const origin = createCluster({ nodes: 1 })
const complete = (c: Cluster) => c.job('work').complete
const timerOf = (seconds: number) => `xstate.after.${seconds * 1_000}.job.running`

/** Runs a model that claims one duration, in seconds, of a Job that takes another. */
async function run(
  claimed: number,
  actual: number,
  changes: Partial<ModelTest<AnyStateMachine, Cluster>> = {},
  on = {},
) {
  const running = { after: { [claimed * 1_000]: 'complete' }, on }
  const verdict = await runModel<AnyStateMachine, Cluster>({
    machine: createMachine({
      id: 'job',
      initial: 'absent',
      states: { absent: { on: { create: 'running' } }, running, complete: {} },
    }),
    setup: () => origin.fork(),
    paths: [[{ type: 'create' }, { type: timerOf(claimed) }]],
    lookAhead: 0,
    ...changes,
    events: {
      create: (c: Cluster) => c.kubectl(`create job work --image=busybox -- sleep ${actual}`),
      ...changes.events,
    },
    states: {
      absent: (c) => !c.exists('jobs', 'work'),
      running: (c) => c.job('work').active === 1,
      complete,
      ...changes.states,
    },
  })
  return `${verdict.status}: ${formatDiagnostics(verdict)}`
}

test.each([
  [30, 30, /^passed: $/],
  [30, 20, /^passed: $/],
  [5, 5, /^passed: $/],
  [600, 645, /^passed: $/],
  [30, 10, /^failed: .*leaves "running" after 30s ± 10s, but the state ended after 1\ds/s],
  [30, 40, /^failed: .*after 30s ± 10s, but "complete" became true after 4\ds.*when it was due.*complete = false/s],
  [600, 520, /^failed: .*after 10m ± 1m, but the state ended after 8m4\ds.*active = 0/s],
  [30, 9_000, /^failed: .*"complete" was still false after 10m40s/s],
])('a claim of %d s about a Job of %d s', async (claimed, actual, expected) => {
  expect(await run(claimed, actual)).toMatch(expected)
})

test('timerTolerance moves both bounds', async () => {
  expect(await run(30, 10, { timerTolerance: '25s' })).toBe('passed: ')
  expect(await run(30, 45, { timerTolerance: '25s' })).toBe('passed: ')
})

test.each([
  [120, /^passed/],
  [80, /^failed: .*the state ended after 1m2\ds/s],
  [200, /^failed: .*became true after 3m2\ds/s],
])('an action that lets time pass does not hide when a Job of %d s ends', async (actual, expected) => {
  expect(await run(120, actual, { events: { [timerOf(120)]: (c: Cluster) => c.run('10m') } })).toMatch(expected)
})

test('no bound applies to an action that issues a command', async () => {
  const events = { [timerOf(600)]: (c: Cluster) => c.kubectl('delete job work') }
  expect(await run(600, 9_000, { events, states: { complete: (c) => !c.exists('jobs', 'work') } })).toBe('passed: ')
})

test.each([
  ['2m', 100, /^passed/],
  ['2m', 130, /^failed: .*became true/s],
  ['2m', 10, /^failed: .*the state ended/s],
  ['25s', 45, /^passed/],
] as const)('a within of %s replaces only the upper bound, for a Job of %d s', async (within, actual, expected) => {
  expect(await run(30, actual, { states: { complete: { condition: complete, within } } })).toMatch(expected)
})

test('a tour that enters the state again restarts its timer', async () => {
  const events = { cancel: (c: Cluster) => c.kubectl('delete job work') }
  const runTours = (actual: number) => run(120, actual, { events, paths: 'transitions' }, { cancel: 'absent' })
  expect(await runTours(120)).toBe('passed: ')
  expect(await runTours(150)).toMatch(/^failed: .*became true after 2m3\ds/s)
})

test('another step does not restart the timer, and is not checked if it overruns the timer', async () => {
  const paths = [['create', 'look', timerOf(120)].map((type) => ({ type }))]
  const lookFor = (ms: number) => run(120, 120, { paths, events: { look: (c: Cluster) => c.run(ms) } }, { look: {} })
  expect(await lookFor(1_000)).toBe('passed: ')
  expect(await lookFor(300_000)).toMatch(/^inconclusive: .*overran the timer of "running"/s)
})

test('generated faults break no bound', async () => {
  expect(await run(30, 30, { faults: ['pause'], seeds: 4, every: '10s' })).toMatch(/^passed/)
})

test('generated faults do not shorten the within of the target', async () => {
  const states = { complete: { condition: complete, within: '10m' } } as const
  expect(await run(30, 200, { states, within: '40s', faults: ['pause'], seeds: 3, every: '5s' })).toMatch(/^passed/)
})

test('assertions wait for the upper bound if no condition shows the change', async () => {
  const states = { complete: (c: Cluster) => c.exists('jobs', 'work') }
  const assertions = { complete: (c: Cluster) => expect(complete(c)).toBe(true) }
  expect(await run(30, 30, { states, assertions, stableFor: 0 })).toMatch(/^passed/)
})

test('an assertion that advances time does not hide an early end', async () => {
  const assertions = { running: (c: Cluster) => c.run('55s') }
  expect(await run(120, 75, { assertions })).toMatch(/^inconclusive: .*overran the timer/s)
  expect(await run(120, 122, { assertions })).toBe('passed: ')
})

test('an early target gets a warning if the condition of the state never turns false', async () => {
  const states = { running: (c: Cluster) => c.exists('jobs', 'work') }
  expect(await run(30, 5, { states })).toMatch(/^passed: WARN .*`after` delay of the state "running"/)
  expect(await run(30, 30, { states })).toBe('passed: ')
})

test('an event is not sent once the timer has ended its state', async () => {
  const paths = [[{ type: 'create' }, { type: 'cancel' }]]
  const events = { cancel: (c: Cluster) => c.kubectl('delete job work') }
  const assertions = { running: (c: Cluster) => c.run('30s') }
  expect(await run(30, 30, { paths, events, assertions }, { cancel: 'absent' })).toMatch(/INCONCLUSIVE +a path overran/)
})

test('a target that is first seen after the upper bound does not pass', async () => {
  const assertions = { running: (c: Cluster) => c.run('1m') }
  expect(await run(30, 60, { assertions })).toMatch(/^inconclusive: .*overran the timer/s)
})

test('the upper bound counts from the end of a slow entering action', async () => {
  const create = (c: Cluster) => [c.run('30s'), c.kubectl('create job work --image=busybox -- sleep 30')]
  expect(await run(30, 30, { events: { create } })).toBe('passed: ')
})

test('a named delay of the first state, and the timer of its target, are judged in turn', async () => {
  const runChain = (secondEndsAtMs: number) =>
    runModel({
      machine: createMachine(
        {
          initial: 'first',
          states: { first: { after: { warmUp: 'second' } }, second: { after: { 100000: 'third' } }, third: {} },
        },
        { delays: { warmUp: () => 100_000 } },
      ),
      setup: () => origin.fork(),
      events: {},
      states: {
        first: (c) => c.now < 100_000,
        second: (c) => c.now >= 100_000 && c.now < secondEndsAtMs,
        third: (c) => c.now >= secondEndsAtMs,
      },
    })
  expect((await runChain(200_000)).status).toBe('passed')
  expect((await runChain(170_000)).failures[0]?.message).toContain('"second" after 1m40s ± 10s, but the state ended')
})

test('without a simulated cluster, a timer needs advance', async () => {
  const machine = createMachine({ initial: 'a', states: { a: { after: { 5: 'b' } }, b: {} } })
  await expect(runModel({ machine, setup: () => ({}), events: {}, states: { '*': () => true } })).rejects.toThrow(
    'advance: (system, ms)',
  )
})

test('a target with only an assertion gets a warning unless the state is seen to end', async () => {
  const listWarnings = async (first: (c: Cluster) => boolean) => {
    const machine = createMachine({ initial: 'first', states: { first: { after: { 60000: 'second' } }, second: {} } })
    const verdict = await runModel({
      machine,
      setup: () => origin.fork(),
      events: {},
      states: { first },
      assertions: { second: () => undefined },
    })
    return formatDiagnostics(verdict)
  }
  expect(await listWarnings((c) => c.now > 0)).toContain('Nothing checks the `after` delay')
  expect(await listWarnings((c) => c.now < 60_000)).toBe('')
})

test.each([
  ['5s', 'passed', []],
  ['2m', 'missed', ['state running under faults']],
] as const)('after a generated fault of %s, a state that lasts 30 s has %s', async (duration, status, warnings) => {
  let hasAsserted = false
  const { test: model, paths } = planModelTest({
    machine: createMachine({
      initial: 'absent',
      states: { absent: { on: { create: 'running' } }, running: { after: { 30000: 'complete' } }, complete: {} },
    }),
    setup: () => origin.fork(),
    events: { create: (c) => c.kubectl('create job work --image=busybox -- sleep 30') },
    states: { absent: (c) => !c.exists('jobs', 'work'), running: (c) => c.job('work').active === 1, complete },
    assertions: { running: () => (hasAsserted = true) },
  })
  const faults = [{ kind: 'pause', process: 'kube-proxy/node-1', anchor: { action: 1, offset: 0 }, duration }] as const
  const { steps, result } = await runTaskAsync(runPath(model, paths[0] ?? [], { search: { faults } }))
  expect(steps.map((step) => step.status)).toEqual(['passed', status, 'passed'])
  expect(hasAsserted).toBe(status === 'passed')
  expect(result.warnings.map(({ property }) => property)).toEqual(warnings)
})

test('an event can overlap the step that starts a timer', async () => {
  const changes = {
    paths: [[{ type: 'create' }, { type: 'cancel' }]],
    events: { cancel: (c: Cluster) => c.kubectl('delete job work') },
    allowUnreached: ['complete'],
    overlap: true,
  }
  expect(await run(5, 5, changes, { cancel: 'absent' })).toBe('passed: ')
})
