/** The look-ahead under each kind of test. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import type { Cluster } from '#runtime/cluster/cluster'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { checkScenario, exploreFaults, runModel } from '#runtime/public-api/testing'
import { type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { configMap, deployed, getSeconds, runBody } from '../fixtures.ts'

const HOUR = 3_600_000
const CRASHING = `{apiVersion: v1, kind: Pod, metadata: {name: db, annotations: {orrery.dev/behaviour: 'exitAfter: 120m; exitCode: 1'}},
  spec: {restartPolicy: Never, containers: [{name: db, image: nginx}]}}`
const hasNotFailed = (c: Cluster): boolean => c.pod('db').phase !== 'Failed'
const IS_LATE = expect.stringContaining('into the look-ahead')

describe('a systematic search', () => {
  /** The controller creates `late` after `delayMs`. With `losesResult`, it retries `result` only then. */
  const explore = (delayMs: number, { losesResult = false, check = (() => undefined) as ScenarioBody } = {}) => {
    const controller = defineController({
      for: { group: 'example.com', kind: 'Task' },
      reconcile(_, { client, nowMs }) {
        const isDue = nowMs >= deployed.options.epoch + delayMs
        const create = (name: string) => client.get('configmaps', name) ?? client.create(configMap(name))
        const isFirst = client.get('configmaps', 'started') === undefined
        create('started')
        if (isFirst || isDue || !losesResult) create('result')
        if (!isDue) return { requeueAfter: delayMs }
        create('late')
        return undefined
      },
    })
    const task = scenario('task', { nodes: 0, controllers: [controller] }, (context) => {
      context.apply({ apiVersion: 'example.com/v1', kind: 'Task', metadata: { name: 'a' } })
      context.eventually('it starts', (c) => c.exists('configmaps', 'started'))
      check(context)
    })
    return exploreFaults(task, { faults: ['lose-response'], depth: 1, stableFor: 0, within: '1m' })
  }

  test.each([
    [9, 3],
    [11, 2],
  ])('takes its reference after a requeue in %i minutes only within ten', (minutes, writes) => {
    expect(explore(minutes * 60_000)).toMatchObject({ status: 'passed', coverage: { writes: { task: writes } } })
  })

  test('does not let a resync in the look-ahead heal the final state', () => {
    const { failures } = explore(HOUR, { losesResult: true })
    expect(failures).toMatchObject([{ property: expect.stringContaining('final state') }])
  })

  test('judges an always in the look-ahead', () => {
    const check: ScenarioBody = ({ always }) => void always('not late', (c) => !c.exists('configmaps', 'late'))
    const [failure] = explore(HOUR, { check }).failures
    expect([failure?.property, failure?.details[0]]).toEqual(['not late', IS_LATE])
  })
})

describe('a model', () => {
  const run = (options: object) =>
    runModel({
      machine: createMachine({ initial: 'empty', states: { empty: { on: { add: 'added' } }, added: {} } }),
      setup: () => deployed.fork(),
      events: { add: (cluster: Cluster) => cluster.apply(CRASHING) },
      states: { empty: (c: Cluster) => !c.exists('pod', 'db'), added: (c: Cluster) => c.pod('db').ready },
      paths: [[{ type: 'add' }]],
      ...options,
    })

  test('judges its always at the end of a path', async () => {
    const { failures } = await run({ always: { hasNotFailed } })
    expect(failures).toMatchObject([{ property: 'hasNotFailed', events: [{ type: 'add' }] }])
    expect((await run({ always: { hasNotFailed }, lookAhead: '1h' })).status).toBe('passed')
  })

  test("does not watch a state's condition through the whole look-ahead", async () => {
    const verdict = await run({ always: { up: (c: Cluster) => c.deployment('web').available } })
    const warnings = [{ property: 'late crash' }]
    expect(verdict).toMatchObject({ status: 'passed', warnings, coverage: { pending: [] } })
  })
})

test('conformsTo is judged in the look-ahead', () => {
  const states = { Pending: { on: { start: 'Running' } }, Running: {}, Failed: {} }
  const { failures } = runBody(({ conformsTo, apply }) => {
    conformsTo('pods', createMachine({ id: 'phases', initial: 'Pending', states }))
    apply(CRASHING)
  })
  expect([failures[0]?.message, failures[0]?.details[0]]).toEqual([expect.stringContaining('to Failed'), IS_LATE])
})

test('a failure in the look-ahead is shrunk', () => {
  const crashing = scenario('crashing', { nodes: 1 }, ({ apply, always, run }) => {
    apply(CRASHING)
    always('db has not failed', hasNotFailed)
    run('30s')
  })
  const [failure] = checkScenario(crashing, { seeds: 1, faults: ['delay'], every: '10s' }).failures
  expect([failure?.faults, failure?.details[0]]).toEqual([[], IS_LATE])
})

test('orrery run and orrery replay fail at an eviction in the look-ahead', async () => {
  const file = join(createTempDirectory(), 'evicted.mjs')
  writeFileSync(
    file,
    `export default { name: 'evicted', options: { nodes: 2 }, body: ({ apply, waitForReady, always, faults }) => {
      apply('{apiVersion: v1, kind: Pod, metadata: {name: db}, spec: {nodeName: node-1, containers: [{name: db, image: nginx}]}}')
      waitForReady()
      always('db is never evicted', (c) => !c.pod('db').object.metadata.deletionTimestamp)
      faults.powerOff('node-1')
    } }`,
  )
  const { failures, token } = JSON.parse((await runCliCommand(runCommand(), file, '--json')).out)
  const replay = await runCliCommand(replayCommand(), token, file, '--json')
  expect(failures[0].details[0]).toEqual(IS_LATE)
  expect([replay.code, JSON.parse(replay.out)]).toMatchObject([
    1,
    { failures: [{ atMs: failures[0].atMs }], warnings: [] },
  ])
})

test('there is no look-ahead with a program that runs in real time', () => {
  const { status, coverage, cluster } = runBody(({ apply, always, cluster: { clock } }) => {
    clock.peer = { synchronize: () => false, awaitLateWork: () => false }
    apply(CRASHING)
    always('db has not failed', hasNotFailed)
  })
  expect([status, getSeconds(cluster) < 100]).toEqual(['passed', true])
  expect(coverage).toMatchObject({ heldUntilMs: Math.round(cluster.now), pending: [{ object: 'Pod/default/db' }] })
})
