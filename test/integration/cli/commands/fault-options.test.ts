/** How the flags of `orrery test` and the options of a test select a fault search, and what the result says of it. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { replayCommand } from '#cli/commands/replay'
import { testCommand } from '#cli/commands/test'
import { runScenarioTest } from '#cli/public-api/scenario-test'
import { withTestOptions } from '#cli/testing/runs/declared-tests'
import { formatFailure } from '#cli/testing/runs/verdict'
import { type LoadedScenario, loadScenarios } from '#cli/testing/test-files/load'
import {
  createScenarioTest,
  resolveScenarioTestOptions,
  type ScenarioTestOptions,
} from '#cli/testing/test-files/scenario-test-options'
import { createCluster, scenario } from '#runtime/public-api/index'
import { createDiagnostic, formatDiagnostics, judge } from '#runtime/testing/engine/verdict'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()
let fileCount = 0

/** The installer has a bug: it takes the first object as proof of the second. */
function write(declaration: string): string {
  const file = join(directory, `${++fileCount}.test.mjs`)
  writeFileSync(
    file,
    `import { createCluster, fromClient, scenario } from 'kube-orrery'
import { scenarioTest, testModel } from 'kube-orrery/node-test'
import { createMachine } from 'xstate'
const configMap = (name) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'default' } })
const install = fromClient((client) => {
  const has = (name) => client.get('configmaps', name, { namespace: 'default' })
  if (has('order') && !has('first')) for (const name of ['first', 'second']) client.create(configMap(name))
})
const installer = createMachine({ id: 'installer', initial: 'waiting', states: {
  waiting: { after: { 5000: 'installing' } },
  installing: { invoke: { src: install, onDone: 'waiting', onError: 'waiting' } },
} })
const isInstalled = (c) => c.exists('configmap', 'second')
const limits = { lookAhead: 0, within: '15s', stableFor: '1s' }
const body = ({ cluster, apply, eventually }) => {
  cluster.spawn(installer)
  apply(configMap('order'))
  eventually('installed', isInstalled)
}
const model = {
  machine: createMachine({ id: 'install', initial: 'absent', states: { absent: { on: { order: 'installed' } }, installed: {} } }),
  setup() { const cluster = createCluster({ nodes: 0 }); cluster.spawn(installer); return cluster },
  events: { order: (c) => c.apply(configMap('order')) },
  states: { absent: (c) => !isInstalled(c), installed: isInstalled },
  ...limits,
}
${declaration}`,
  )
  return file
}
const runTests = (file: string, ...flags: string[]) => runCliCommand(testCommand(), file, '--workers=0', ...flags)

test.each([
  ['a model', 'testModel(model)'],
  ['a scenarioTest', "scenarioTest('s', { nodes: 0 }, body, limits)"],
])('%s without faults names --faults default, which finds the bug', async (_, declaration) => {
  const file = write(declaration)
  expect(await runTests(file)).toMatchObject({ code: 0, out: expect.stringMatching(/No faults: .*--faults default/) })
  expect((await runTests(file, '--faults=none')).out).not.toContain('No faults:')
  const searched = await runTests(file, '--faults=default', '--seeds=1')
  expect(searched).toMatchObject({ code: 1, out: expect.stringContaining('eventually: installed') })
})

test('--faults default replaces the kinds of a systematic search, and takes no other kind', async () => {
  const file = write("testModel({ ...model, systematic: true, faults: ['stale-cache'], compareFinalState: false })")
  // The installer has no cache, so the model's own kind would give no fault.
  const { out } = await runTests(file, '--systematic', '--faults=default', '--budget=1')
  expect(out).toMatch(/Single faults: 1 of \d+/)
  expect((await runTests(file, '--faults', 'default', 'crash')).err).toContain('--faults default cannot be combined')
})

test('only a summary of random faults says that they came one at a time', async () => {
  const file = write(`scenarioTest('s', { nodes: 0 }, ({ run, always }) => {
    always('kept', (c) => c.exists('namespace', 'default'))
    run('10s')
  }, limits)`)
  const random = await runTests(file, '--faults=crash', '--every=3s', '--seeds=1')
  expect(random.out).toMatch(/^PASS.*\n {2}Random faults: they came one at a time/m)
  expect((await runTests(file)).out).not.toMatch(/Random faults:|No faults:/)
})

test.each([
  ['fewer than', 'pause', [[expect.stringContaining('they came one at a time')]]],
  ['as many as', 'crash', []],
] as const)('a test runner whose random faults are %s `every` asks for', async (_, kind, lines) => {
  const log = vi.spyOn(console, 'log').mockReturnValue()
  onTestFinished(() => log.mockRestore())
  const waiting = scenario('waits', { nodes: 0 }, ({ run, always }) => {
    always('kept', (c) => c.exists('namespace', 'default'))
    run('5s')
  })
  await runScenarioTest({ ...waiting, file: '' }, { faults: [kind], every: '1s', seeds: 1, lookAhead: 0 })
  expect(log.mock.calls).toEqual(lines)
})

const SYSTEMATIC_TEST =
  "scenarioTest('s', { nodes: 0 }, body, { ...limits, systematic: true, faults: ['crash'], compareFinalState: false })"

test('a test runner advises only options of scenarioTest for a difference in the final state', async () => {
  const file = write(`scenarioTest('s', { nodes: 0 }, ({ cluster, apply, run, always }) => {
    cluster.spawn(installer)
    always('kept', (c) => c.exists('namespace', 'default'))
    apply(configMap('order'))
    run('6s')
  }, { ...limits, systematic: true, depth: 1, faults: ['crash'] })`)
  const [loaded] = (await loadScenarios(file)) as [LoadedScenario]
  const report = String(await runScenarioTest(loaded, loaded.testOptions ?? {}).catch(String))
  expect(report).toContain('If the difference is harmless, set compareFinalState: false')
  expect(report).not.toContain('accept')
})

test.each([
  ['a field', 'data.order', true],
  ['a missing object', 'missing', false],
])('the advice for %s that differs', (_, difference, namesIgnoredFields) => {
  const fields = { property: 'final state', object: 'ConfigMap/default/a', message: 'differs' }
  const failure = createDiagnostic({ kind: 'eventually', ...fields, harms: [{ ...fields, difference }] })
  const text = formatDiagnostics(judge([], { failures: [failure] }))
  expect(text).toContain('compareFinalState: false')
  expect(text.includes('ignoredFields')).toBe(namesIgnoredFields)
  const ofOperator = formatFailure('s', { ...failure, exposedBy: ['crash'] }, { acceptedFile: 'option' })
  expect(ofOperator.join()).toContain('the file of the option `accepted`')
})

test('a systematic scenarioTest finds the bug in a test runner, and can be replayed', async () => {
  const file = write(SYSTEMATIC_TEST)
  const [loaded] = (await loadScenarios(file)) as [LoadedScenario]
  const report = String(await runScenarioTest(loaded, loaded.testOptions ?? {}).catch(String))
  expect(report).toMatch(/eventually: installed.*Exposed by: crash/s)
  expect(report).not.toMatch(/accept|compareFinalState/)
  const replayed = await runCliCommand(replayCommand(), /orrery replay (\S+)/.exec(report)?.[1] ?? '', file)
  expect(replayed).toMatchObject({ code: 1, out: expect.stringContaining('eventually: installed') })
})

test('orrery test runs the search of a systematic scenarioTest', async () => {
  const result = await runTests(write(SYSTEMATIC_TEST))
  expect(result).toMatchObject({ code: 1, out: expect.stringContaining('Exposed by: crash') })
})

const idle = scenario('idle', {}, () => undefined)
const SYSTEMATIC = { systematic: true, faults: ['crash'], depth: 1, budget: 9, within: '1m' } as const

test.each([
  ['no flag', 'seeds', {}, 'systematic', { faults: ['crash'], depth: 1, budget: 9 }],
  ['--budget', 'seeds', { budget: 3 }, 'systematic', { faults: ['crash'], depth: 1, budget: 3 }],
  ['--systematic --depth', 'systematic', { depth: 2 }, 'systematic', { faults: ['crash'], depth: 2, budget: 9 }],
  ['--faults default', 'seeds', { faults: 'default' }, 'seeds', { faults: 'default', seeds: 10 }],
  ['--faults none', 'seeds', { faults: 'none' }, 'seeds', { faults: 'none', seeds: 1 }],
] as const)('a systematic scenarioTest with %s', (_, flagKind, flags, kind, options) => {
  const loaded = { ...idle, file: '', testOptions: SYSTEMATIC }
  const search = withTestOptions({ kind: flagKind, options: flags } as never, loaded)
  const { within, faultDuration, compareFinalState, ...selected } = search.options as ScenarioTestOptions
  expect([search.kind, selected, within]).toEqual([kind, options, '1m'])
})

test.each<[ScenarioTestOptions, string]>([
  [{ depth: 1 }, 'scenarioTest: depth needs systematic: true'],
  [{ systematic: true, every: '3s' }, 'scenarioTest: every needs random faults'],
])('scenarioTest refuses %o, which would have no effect', (options, message) => {
  expect(() => resolveScenarioTestOptions(idle, options)).toThrow(message)
})

test('a cluster in place of the options is named as the mistake', () => {
  const cluster = createCluster({ nodes: 0 }) as never
  const scenarioTest = createScenarioTest(() => undefined)
  expect(() => scenario('s', cluster, idle.body)).toThrow(/^scenario got a cluster.*write scenario\('…', \{ nodes/)
  expect(() => scenarioTest('s', cluster, idle.body)).toThrow(/^scenarioTest got a cluster.*write scenarioTest\(/)
})
