/** What reaches the output of a real Vitest, whose reporters and concurrency no test in this process has. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { installPackage } from '#test/support/installed-package'
import { soakRows } from '#test/support/soak'

const { project } = await installPackage()

function runVitest(source: string, flags: readonly string[], variables: object = {}) {
  const cwd = mkdtempSync(join(project, 'case-'))
  writeFileSync(join(cwd, 'vitest.config.mjs'), 'export default { test: { testTimeout: 600_000 } }')
  writeFileSync(join(cwd, 'a.test.ts'), source)
  const env = { ...process.env, NODE_OPTIONS: '', NO_COLOR: '1', ...variables }
  const args = [join(project, 'node_modules/vitest/vitest.mjs'), 'run', ...flags]
  return { cwd, ...spawnSync(process.execPath, args, { cwd, env, encoding: 'utf8' }) }
}

const IMPORTS = `import { createCluster } from 'kube-orrery'
import { scenarioTest, testModel } from 'kube-orrery/vitest'
import { afterEach, beforeAll, describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
`

const SECRETS = `${IMPORTS}
const [password, token] = ['canary', 'tangerine'].map((word) => word + '-Zx81kqp')
const toSecret = (value) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { value } })
const cluster = createCluster({ apiOnly: true })
cluster.apply(toSecret(password))

describe.concurrent('plain', () => {
  const firstEnded = Promise.withResolvers()
  test('while another test is the current one', async ({ onTestFinished }) => {
    onTestFinished(() => void setImmediate(firstEnded.resolve))
    await new Promise(setImmediate)
    expect.soft('soft ' + password).toBe('')
    expect('global ' + password).toBe('')
  })
  test('while no test is the current one', async () => {
    await firstEnded.promise
    expect('late ' + password).toBe('')
  })
  test('with its own expect', async ({ expect }) => {
    await firstEnded.promise
    expect.soft('context ' + password).toBe('')
    expect(cluster).toHaveEvent('matcher ' + password)
  })
})
describe('after', () => {
  afterEach(() => expect('afterEach ' + password).toBe(''))
  scenarioTest('passes', { apiOnly: true }, ({ assert }) => assert(true))
})
describe.concurrent('scenarios', () => {
  scenarioTest('first', { apiOnly: true }, ({ apply }) => {
    apply(toSecret(token))
    expect.soft('misplaced ' + token).toBe('')
    expect('scenario ' + token).toBe('')
  })
  test('last', () => new Promise((resolve) => setTimeout(resolve, 10)))
})
describe('before', () => {
  beforeAll(() => expect('beforeAll ' + password).toBe(''))
  test('is skipped', () => {})
})`

test('the failures of concurrent tests and of hooks show no Secret', () => {
  const { cwd, stdout, stderr } = runVitest(SECRETS, ['--reporter=verbose', '--reporter=junit', '--outputFile=a.xml'])
  const output = stdout + stderr + readFileSync(join(cwd, 'a.xml'), 'utf8')
  expect(output).toContain('<testsuites')
  for (const word of 'soft global late context matcher misplaced scenario afterEach beforeAll'.split(' '))
    expect(output).toContain(`${word} <redacted>`)
  expect(output).not.toContain('Zx81kqp')
  expect(readdirSync(join(cwd, 'orrery-results')).join()).toMatch(/its-own-expect.*\.html/)
})

const WARNINGS = `${IMPORTS}
const options = { nodes: 1, manifests: '{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: web, image: nginx}]}}' }
testModel({
  machine: createMachine({ id: 'web', initial: 'up', states: { up: { on: { stop: 'down' } }, down: {} } }),
  cluster: options,
  events: { stop: (c) => c.kubectl('label pod web a=b') },
  states: { up: (c) => c.pod('web').ready, down: (c) => c.node('node-1').ready },
  lookAhead: 0,
})
scenarioTest('scenario', options, ({ kubectl, assert }) => {
  kubectl.patch('pod/web', { spec: { misspelt: 1 } })
  assert(true)
}, { lookAhead: 0 })
test('matcher', () => {
  const cluster = createCluster(options)
  cluster.kubectl.patch('pod/web', { spec: { mistyped: 1 } })
  expect(cluster).toBecomeReady({ stableFor: 0 })
})`

const ROWS = [
  ['minimal', 'forks'],
  ...soakRows(
    ['tap', 'threads'],
    ...['default', 'verbose', 'dot', 'junit', 'json', 'github-actions'].flatMap((reporter) => [
      [reporter, 'forks'],
      [reporter, 'threads'],
    ]),
  ),
]

test.for(ROWS)('the reporter %s in %s leaves each warning once on stderr', ([reporter, pool]) => {
  const flags = [`--reporter=${reporter}`, `--pool=${pool}`, '--silent=passed-only']
  const { status, stdout, stderr } = runVitest(WARNINGS, flags)
  expect(status, stdout + stderr).toBe(0)
  expect(stderr.match(/^WARN .*/gm)).toEqual(
    ['unseen-step:stop', 'misspelt', 'mistyped'].map((text) => expect.stringContaining(text)),
  )
  expect(stderr).toMatch(/^a\.test\.ts > scenario\nWARN /m)
  expect(stdout).not.toContain('WARN')
})

test('a results folder that cannot be written costs no failure its message', () => {
  const source = `${IMPORTS}
    scenarioTest('scenario', { apiOnly: true }, () => expect.fail('the ' + 'reason'))
    test('matcher', () => expect(createCluster({ apiOnly: true })).toHaveEvent('Killing'))`
  const { stdout, stderr } = runVitest(source, ['--reporter=tap'], { CI: '1', ORRERY_RESULTS_DIR: 'a.test.ts/results' })
  expect(stdout.match(/^ *message: /gm)).toHaveLength(2)
  expect(stdout).toMatch(/the reason.*The report was not saved: ENOTDIR.*have an Event Killing/s)
  expect(stderr.match(/The recording was not saved in a\.test\.ts\/results: ENOTDIR/g)).toHaveLength(1)
  expect(stderr).toMatch(/matcher-\w+\.html was not written: ENOTDIR/)
})
