/** Runs the project that `orrery init` creates in the ways in which users run Vitest. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { createVitest } from 'vitest/node'
import { TOOL_MODULES } from '#cli/dev/optional-tools'
import { installPackage, NATIVE_COMPILER, runCommand } from '#test/support/installed-package'
import { skipWithoutTools } from '#test/support/prerequisites'

const { project } = await installPackage()

test('a change to a manifest or a program selects the tests, and their own output does not', async () => {
  // A hidden folder and parentheses both have a meaning in globs.
  const root = join(realpathSync(project), '.checkouts/shop (1)')
  cpSync(join(project, 'vitest.config.mts'), join(root, 'vitest.config.mts'))
  writeFileSync(join(root, 'empty.test.ts'), '')
  // The patterns alone are tested. A file that has never run has no record of its dependencies, and would be selected.
  const vitest = await createVitest('test', { root, watch: false, experimental: { recordDependencies: false } })
  onTestFinished(() => vitest.close())
  const inputs = ['k8s/web.yaml', '.helm/templates/_helpers.tpl', 'src/server.ts', 'main.cjs', 'package.json']
  const others = [
    'orrery-results/failure.json',
    'coverage/.tmp/1.json',
    '.vitest/json/output.json',
    'other.test.ts',
    'README.md',
  ]
  for (const file of [...inputs, ...others]) {
    // `--changed` fills this list from Git.
    vitest.config.related = [`${vitest.config.root}/${file}`]
    expect(await vitest.getRelevantTestSpecifications(), file).toHaveLength(inputs.includes(file) ? 1 : 0)
  }
})

/** Writes files into a new folder of the project, for the duration of the test. */
function addFolder(name: string, files: Readonly<Record<string, string>>): void {
  const folder = join(project, name)
  mkdirSync(folder)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text)
}

/** Each file leaves behind what the other must not find, so their order does not matter. */
const createUntidyTest = (mocked: string, real: string): string => `
import { createCluster } from 'kube-orrery'
import 'kube-orrery/vitest'
import { expect, test, vi } from 'vitest'
import * as mocked from './${mocked}.ts'
import * as real from './${real}.ts'
import { visits } from './visits.ts'

vi.mock('./${mocked}.ts', () => ({ name: 'mock' }))

test('finds nothing of the other file', () => {
  expect([mocked.name, real.name, visits.push('${mocked}')]).toEqual(['mock', '${real}', 1])
  expect([vi.isFakeTimers(), vi.isMockFunction(Math.random)]).toEqual([false, false])
  expect([process.env.STUB, Reflect.get(globalThis, 'stub')]).toEqual([undefined, undefined])
  expect(createCluster({ nodes: 1 })).not.toHaveEvent('Killing')
  console.log('process', process.pid)
  vi.useFakeTimers().stubEnv('STUB', 'set').stubGlobal('stub', true).spyOn(Math, 'random')
})`

test('npm test runs the named files in one process, and each without the modules, mocks and stubs of another', () => {
  addFolder('untidy', {
    'a.ts': "export const name = 'a'",
    'b.ts': "export const name = 'b'",
    'visits.ts': 'export const visits: string[] = []',
    'a.test.ts': createUntidyTest('a', 'b'),
    'b.test.ts': createUntidyTest('b', 'a'),
    'unrelated.ts': "import 'a-package-that-is-not-installed'",
  })
  const args = ['test', '--', 'untidy/', '--maxWorkers=1', '--reporter=verbose']
  const output = stripVTControlCharacters(runCommand('npm', args, project))
  expect(output).toMatch(/Test Files +2 passed \(2\)/)
  const [first, second] = output.match(/^process \d+$/gm) ?? []
  expect(first).toBeDefined()
  expect(second).toBe(first)
})

const MODELS = `
import { scenarioTest, testModel } from 'kube-orrery/vitest'
import { describe, test } from 'vitest'
import { createMachine } from 'xstate'

const declare = (id: string, failures: number, options = {}) =>
  testModel({
    machine: createMachine({ id, initial: 'on', states: { on: { on: { a: {}, b: {} } } } }),
    paths: [['a'], ['a', 'b'], ['a', 'b', 'b']].map((types) => types.map((type) => ({ type }))),
    setup: () => ({}),
    events: { a() { if (failures-- > 0) throw new Error('broken') }, b() {} },
    states: { on: () => true },
    ...options,
  })

declare('plain', Infinity)
describe.concurrent('concurrent', () => declare('concurrent', Infinity))
describe('retried', { retry: 1 }, () => declare('retried', Infinity))
describe('flaky', { retry: 1 }, () => declare('flaky', 1))
declare('expected', Infinity, { test: test.fails })
scenarioTest('quiet', { nodes: 1 }, ({ kubectl, always }) => {
  kubectl('create cronjob report --image=example.com/report --schedule="0 0 1 6 *"')
  always('it exists', (c) => c.exists('cronjob', 'report'))
}, { lookAhead: '1m' })`

test('one mistake fails one case of a model, and a pass prints nothing', () => {
  addFolder('models', { 'a.test.ts': MODELS })
  const args = ['node_modules/vitest/vitest.mjs', 'run', 'models/', '--reporter=json', '--reporter=verbose']
  const env = { ...process.env, NODE_OPTIONS: '' }
  const options = { cwd: project, env, encoding: 'utf8' } as const
  const { status, stdout, stderr } = spawnSync(process.execPath, [...args, '--outputFile=models/out.json'], options)
  expect(status).toBe(1)
  const { testResults } = JSON.parse(readFileSync(join(project, 'models/out.json'), 'utf8'))
  const cases: { title: string; status: string }[] = testResults[0].assertionResults
  const listStatuses = (id: string) => cases.filter(({ title }) => title.startsWith(id)).map((each) => each.status)
  for (const id of ['plain', 'concurrent', 'retried'])
    expect(listStatuses(id), id).toEqual(['failed', 'skipped', 'skipped', 'skipped'])
  for (const id of ['flaky', 'expected', 'quiet']) expect([...new Set(listStatuses(id))], id).toEqual(['passed'])
  expect(stripVTControlCharacters(stdout + stderr)).not.toMatch(/^std(err|out) \||kube-orrery\/dist/m)
})

test('npm test fails if a test reads a field that a plain object lacks', () => {
  addFolder('mistaken', {
    'restarts.test.ts': `
      import { scenarioTest } from 'kube-orrery/vitest'
      scenarioTest('restarts', {}, ({ always }) => {
        always('no pod restarts', (c) => !c.get('pods').some((pod) => pod.restarts > 0))
      })`,
  })
  expect(() => runCommand('npm', ['test'], project)).toThrow(/restarts\.test\.ts.*TS2339.*'restarts'/)
})

test('the type check accepts the built-ins of Node.js 26, and rejects an import that Node.js could not run', () => {
  const check = () => runCommand(process.execPath, [NATIVE_COMPILER, '-p', 'scripts'], project)
  addFolder('scripts', {
    'tsconfig.json': '{ "extends": "../tsconfig.json", "include": ["*.ts"] }',
    'zones.ts': "export const zones = Map.groupBy(['a1'], (name) => name[0]).getOrInsert('c', [])",
  })
  expect(check()).toBe('')
  writeFileSync(join(project, 'scripts/type.ts'), "import { ClusterOptions } from 'kube-orrery'")
  expect(check).toThrow(/type\.ts.*TS1484/)
})

test('the example passes under jsdom', (context) => {
  skipWithoutTools(context)
  // Vitest imports jsdom from its own real folder, so it is copied next to it.
  const vitest = join(project, 'node_modules/vitest')
  const original = realpathSync(vitest)
  unlinkSync(vitest)
  cpSync(original, vitest, { recursive: true })
  symlinkSync(dirname(original), join(vitest, 'dist/node_modules'), 'junction')
  symlinkSync(join(TOOL_MODULES, 'jsdom'), join(project, 'node_modules/jsdom'), 'junction')
  const args = [join(vitest, 'vitest.mjs'), 'run', 'web.test.ts', '--environment=jsdom', '--reporter=tap-flat']
  expect(runCommand(process.execPath, args, project)).toMatch(/^ok .*the application starts/m)
})
