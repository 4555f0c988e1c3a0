/** The option `warnings` has the same effect in every front end. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import { assertScenario } from '#cli/public-api/vitest/scenario-test'
import { listPathScenarios } from '#cli/testing/test-files/model-scenarios'
import { createCluster } from '#runtime/cluster/create'
import { runTaskSync } from '#runtime/testing/engine/task'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { exploreFaults } from '#runtime/testing/search/systematic/explore-faults'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

expect.extend(matchers)
const directory = createTempDirectory()
function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}

const endsWithAction: ScenarioBody = ({ cluster, assert, kubectl }) => {
  assert(cluster.exists('namespaces', 'default'))
  kubectl('create configmap settings')
}
const options = { nodes: 0 }

test("a test's options override the scenario's, ID by ID", () => {
  const strict = scenario('s', options, endsWithAction, { warnings: { '*': 'fail' } })
  expect(runScenario(strict)).toMatchObject({ status: 'failed', failures: [{ id: 'unchecked-action' }], warnings: [] })
  expect(runScenario(strict, { warnings: { program: 'off' } }).status).toBe('failed')
  expect(runScenario(strict, { warnings: { 'unchecked-action': 'off' } })).toMatchObject({ ok: true, warnings: [] })
  expect(() => runScenario(strict, { warnings: { unchecked: 'fail' } as never })).toThrow('"unchecked-action"?')
})

test('the option is not one of the cluster', () => {
  const misplaced = scenario('s', { warnings: {} } as never, endsWithAction)
  expect(() => runScenario(misplaced)).toThrow('warnings is an option of the test, and not of its cluster')
})

test('a search fails with the seed of a run', () => {
  const search = { faults: 'none', seeds: 2, seed: 5, warnings: { '*': 'fail' } } as const
  const { failures } = checkScenario(scenario('s', options, endsWithAction), search)
  expect(failures).toMatchObject([{ id: 'unchecked-action', seed: 5, faults: [] }])
})

test('a vitest case shows every warning that fails it, also that of a matcher', async () => {
  const body: ScenarioBody = (context) => {
    expect(context.cluster).toEventuallySatisfy(() => true, { stableFor: 0 })
    endsWithAction(context)
  }
  const failing = assertScenario({ name: 's', file: 'a.ts', options, body }, { warnings: { '*': 'fail' } })
  await expect(failing).rejects.toThrow(/makes constant-condition.*makes unchecked-action fail/s)
})

test('a model fails, without a path to shrink', async () => {
  const machine = createMachine({ initial: 'idle', states: { idle: { on: { stay: {} } } } })
  const idle = { machine, setup: () => ({}), events: { stay() {} }, states: { idle: () => true }, within: 1_000 }
  expect(await runModel(idle)).toMatchObject({ status: 'passed', warnings: [{ id: 'ignored-options' }] })
  expect(await runModel({ ...idle, warnings: { '*': 'fail' } })).toMatchObject({
    status: 'failed',
    failures: [{ id: 'ignored-options', events: [] }],
  })
})

test("a model's path for an operator has the levels of the model and of the search", () => {
  const [path] = listPathScenarios({
    machine: createMachine({ initial: 'idle', states: { idle: { on: { stay: {} } } } }),
    setup: () => createCluster(options),
    events: { stay() {} },
    states: { idle: (c) => c.exists('namespaces', 'default') },
    stableFor: 0,
    warnings: { program: 'off' },
  })
  expect(path?.warnings).toEqual({ program: 'off' })
  const run = path?.createSystemUnderTest(() => undefined).run({ warnings: { '*': 'fail' } })
  expect(run && runTaskSync(run).result.warningLevels).toEqual({ program: 'off', '*': 'fail' })
})

test('a systematic search fails on a warning of the whole search', () => {
  const body: ScenarioBody = ({ kubectl, eventually }) => {
    kubectl('create deployment web --image=nginx')
    eventually('a pod exists', (c) => c.deployment('web').replicas === 1)
  }
  const search = { controllers: ['deployment'], budget: 1, warnings: { 'untried-faults': 'fail' } } as const
  expect(exploreFaults(scenario('s', options, body), search).failures).toMatchObject([{ id: 'untried-faults' }])
})

const FILE = `import { scenario } from 'kube-orrery'
export default scenario('s', { nodes: 0 }, ${endsWithAction})`
const MODEL = `import { createMachine } from 'xstate'
export const model = { machine: createMachine({ id: 'm', initial: 'idle', states: { idle: { on: { stay: {} } } } }),
  setup: () => ({}), events: { stay() {} }, states: { idle: () => true }, within: '1s' }`
const CRON_JOB = `{apiVersion: batch/v1, kind: CronJob, metadata: {name: report}, spec: {schedule: '0 0 1 6 *', suspend: true,
  jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: busybox}]}}}}}}`

test.each([
  ['run', 'scenario.mjs', FILE, 'unchecked-action'],
  ['test', 'scenario.mjs', FILE, 'unchecked-action'],
  ['test', 'model.mjs', MODEL, 'ignored-options'],
  ['run', 'cron-job.yaml', CRON_JOB, 'untested-object'],
])('the config file applies to orrery %s %s', async (command, name, text, id) => {
  const file = write(name, text)
  const flags = command === 'test' && name !== 'model.mjs' ? ['--faults=none', '--seeds=2'] : []
  const runWith = (level: string) => {
    const config = write('config.yaml', `warnings: { '*': ${level} }`)
    return runCliCommand(command === 'run' ? runCommand() : testCommand(), file, '--config', config, ...flags)
  }
  expect(await runWith('warn')).toMatchObject({ code: 0, out: expect.stringContaining(`[${id}]`) })
  expect(await runWith('off')).toMatchObject({ code: 0, out: expect.not.stringContaining('WARN') })
  const failed = await runWith('fail')
  expect(failed).toMatchObject({ code: 1, out: expect.stringContaining(`makes ${id} fail the test`) })
  if (name === 'model.mjs') return
  const recording = /orrery replay (\S+)/.exec(failed.out)?.[1] as string
  const replayed = await runCliCommand(replayCommand(), recording, ...(text === FILE ? [file] : []))
  expect(replayed.code, replayed.out + replayed.err).toBe(1)
})

test('the fix for an untested object depends on its kind', async () => {
  const { out } = await runCliCommand(runCommand(), write('suspended.yaml', CRON_JOB))
  expect(out).toMatch(/\[untested-object]\n.*\n {2}Fix: remove `suspend: true`/)
})

test('orrery run lists a CronJob beyond the look-ahead as an assumption, and does not warn', async () => {
  const { out } = await runCliCommand(runCommand(), write('yearly.yaml', CRON_JOB.replace('suspend: true,', '')))
  expect(out).toMatch(/assumed: CronJob\/default\/report: The test ended before this CronJob/)
  expect(out).not.toContain('WARN')
})

test.each(['junit', 'markdown'])('a report of --%s shows the ID', async (format) => {
  const report = join(directory, `report.${format}`)
  await runCliCommand(runCommand(), write('scenario.mjs', FILE), `--${format}=${report}`)
  expect(readFileSync(report, 'utf8')).toContain('unchecked-action')
})

test('the replay of a fixed test does not fail on a sometimes that only another run reaches', async () => {
  const writeTest = (name: string, holds: boolean) =>
    write(
      name,
      `import { scenario } from 'kube-orrery'
      export default scenario('s', { nodes: 0 }, ({ cluster, sometimes, assert }) => {
        sometimes('it is the second run', (c) => c.exists('namespaces', 'default') && c.system.seed === 2)
        assert(cluster.exists('namespaces', 'default') === ${holds})
      }, { warnings: { '*': 'fail' } })`,
    )
  const flags = ['--faults=none', '--seeds=2', '--workers=0']
  const { out } = await runCliCommand(testCommand(), writeTest('broken.mjs', false), ...flags)
  const recording = /orrery replay (\S+)/.exec(out)?.[1] as string
  const replayed = await runCliCommand(replayCommand(), recording, writeTest('fixed.mjs', true))
  expect(replayed).toMatchObject({ code: 0, out: expect.stringContaining('[unreached-sometimes:') })
})
