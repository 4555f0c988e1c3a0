/** Runs the project that `orrery init` creates in the ways in which users run Vitest. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, realpathSync, rmSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { createVitest } from 'vitest/node'
import { TOOL_MODULES } from '#cli/dev/optional-tools'
import { installPackage, runCommand } from '#test/support/installed-package'
import { skipWithoutTools } from '#test/support/prerequisites'

const { project } = await installPackage()

test('a change to a manifest or a program selects the tests, and their own output does not', async () => {
  // A hidden folder and parentheses both have a meaning in globs.
  const root = join(realpathSync(project), '.checkouts/shop (1)')
  cpSync(join(project, 'vitest.config.mts'), join(root, 'vitest.config.mts'))
  writeFileSync(join(root, 'empty.test.ts'), '')
  const vitest = await createVitest('test', { root, watch: false })
  onTestFinished(() => vitest.close())
  const inputs = ['k8s/web.yaml', '.helm/templates/_helpers.tpl', 'src/server.ts', 'main.cjs', 'package.json']
  const others = ['orrery-results/failure.json', 'coverage/.tmp/1.json', 'other.test.ts', 'README.md']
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

const SUITES = `
import { scenarioTest } from 'kube-orrery/vitest'
import { describe, test } from 'vitest'

const declare = (name: string, lookAhead: string) =>
  scenarioTest(name, { nodes: 0 }, ({ kubectl, always }) => {
    kubectl('create cronjob report --image=busybox --schedule="0 0 1 6 *" -- true')
    always('it exists', (c) => c.exists('cronjob', 'report'))
  }, { lookAhead })

describe('a suite', () => declare('long', '2m'))
describe('another suite', () => {
  declare('short', '1m')
  declare('filtered out', '1s')
})
test('a plain test', () => undefined)`

test('each file prints one line for the tests that have run, also from inside describe', () => {
  addFolder('suites', { 'a.test.ts': SUITES, 'b.test.ts': SUITES })
  const args = [
    'node_modules/vitest/vitest.mjs',
    'run',
    'suites/',
    '--maxWorkers=1',
    '--reporter=verbose',
    '-t',
    'long|short|plain',
  ]
  const env = { ...process.env, NODE_OPTIONS: '' }
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: project, env, encoding: 'utf8' })
  expect(status, stderr).toBe(0)
  expect(stderr.match(/"[\w ]+" held until/g)).toEqual(['"short" held until', '"short" held until'])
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
