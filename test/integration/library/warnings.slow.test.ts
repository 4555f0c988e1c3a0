/** The option `warnings` has the same effect in every front end. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { matchers } from '#cli/library/vitest/matchers'
import { assertScenario } from '#cli/library/vitest/scenario-test'
import { createTempDirectory, runCliCommand } from '#test/unit/cli/helpers'
import { runModel } from '#testing/model/run-model'
import { runScenario, type ScenarioBody, scenario } from '#testing/scenario/scenario'
import { checkScenario } from '#testing/search/seeds'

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
  expect(() => runScenario(strict, { warnings: { unchecked: 'off' } as never })).toThrow('"unchecked-action"?')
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

const FILE = `import { scenario } from 'kube-orrery'
export default scenario('s', { nodes: 0 }, ${endsWithAction})`
const MODEL = `import { createMachine } from 'xstate'
export const model = { machine: createMachine({ id: 'm', initial: 'idle', states: { idle: { on: { stay: {} } } } }),
  setup: () => ({}), events: { stay() {} }, states: { idle: () => true }, within: '1s' }`
const CRON_JOB = `{apiVersion: batch/v1, kind: CronJob, metadata: {name: report}, spec: {schedule: '0 0 1 6 *',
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
