/** `--context` and `ORRERY_CONTEXT` in the installed package. The server of `orrery serve` plays the real cluster. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { type RunningServer, startServer } from '#cli/serve/start-server'
import { findOnPath } from '#test/support/find-on-path'
import { listGuides, listQuotedOutputs } from '#test/support/guides'
import { type InstalledPackage, installPackage } from '#test/support/installed-package'
import { skipOnWindows, skipUnlessInstalled } from '#test/support/prerequisites'

const HEADER = `
import { createCluster } from 'kube-orrery'
import { scenarioTest, testModel } from 'kube-orrery/vitest'
import { createMachine } from 'xstate'

const hasNote = (c) => c.exists('configmaps', 'note')
const model = (id, options) => ({
  machine: createMachine({ id, initial: 'absent', states: { absent: { on: { add: 'present' } }, present: { on: { remove: 'absent' } } } }),
  async setup() {
    console.error('setup of ' + id)
    await new Promise((resolve) => setTimeout(resolve, 10))
    return createCluster({ nodes: 2 })
  },
  events: { add: (c) => c.kubectl('create configmap note'), remove: (c) => c.kubectl('delete configmap note') },
  states: { absent: (c) => !hasNote(c), present: hasNote },
  paths: [[{ type: 'add' }], [{ type: 'add' }, { type: 'remove' }]],
  stableFor: 0,
  ...options,
})
const addNote = ({ kubectl, eventually }) => {
  kubectl('create configmap note')
  eventually('the note exists', hasNote, { stableFor: 0 })
}
const breakAlways = ({ kubectl, always }) => {
  always('no note exists', (c) => !hasNote(c))
  kubectl('create configmap note')
}
`
const REAL_CLUSTER_LINE = /Real cluster: {2}context orrery, Kubernetes v1\.34\./
const SIMULATION_ONLY = /seed \d|"seed":|"token"|Replay:|Inspect:/i
const WAIT = { timeout: 100_000 }

let installed: InstalledPackage
let server: RunningServer
let initialNamespaces: string[]

const listActiveNamespaces = (): string[] =>
  server.cluster.get('namespaces').flatMap(({ metadata }) => (metadata.deletionTimestamp ? [] : metadata.name))

beforeAll(async () => {
  installed = await installPackage()
  server = await startServer({ nodes: 1, kubernetesVersion: '1.34' })
  server.cluster.kubectl('label namespace kube-system kube-orrery/disposable=true')
  initialNamespaces = listActiveNamespaces()
}, 600_000)
afterAll(() => server.close())
beforeEach((context) => {
  skipOnWindows('signals')
  skipUnlessInstalled(context, 'kubectl', findOnPath('kubectl') !== undefined)
})
afterEach(async () => {
  await expect.poll(listActiveNamespaces, WAIT).toEqual(initialNamespaces)
  expect(existsSync(join(installed.project, 'orrery-results'))).toBe(false)
})

/** Saves `source` as real.test.ts, and starts one of the project's executables. */
function start(source: string, command: string, variables: NodeJS.ProcessEnv = {}) {
  const { project } = installed
  writeFileSync(join(project, 'real.test.ts'), HEADER + source)
  const [name = '', ...args] = command.split(' ')
  const env = { PATH: process.env['PATH'], HOME: project, KUBECONFIG: server.kubeconfig, NO_COLOR: '1', ...variables }
  const child = spawn(join(project, 'node_modules/.bin', name), args, { cwd: project, env })
  onTestFinished(() => void child.kill('SIGKILL'))
  const output = { out: '', err: '' }
  child.stdout.on('data', (text) => (output.out += text))
  child.stderr.on('data', (text) => (output.err += text))
  return { child, output, ended: once(child, 'close').then(([code, signal]) => ({ ...output, code, signal })) }
}

const runCli = (source: string, flags: string, variables?: NodeJS.ProcessEnv) =>
  start(source, `orrery test real.test.ts ${flags}`, variables).ended

test('scenarios pass, fail or are inconclusive, and the result names the cluster', async () => {
  const source = `
    scenarioTest('passes', { nodes: 3 }, addNote, { faults: ['crash'] })
    scenarioTest('fails', {}, breakAlways)
    scenarioTest('has a fault', {}, ({ faults }) => { faults.powerOff('node-1') })`
  const { code, out, err } = await runCli(source, '--context orrery --junit out.xml')
  expect(code, out + err).toBe(1)
  expect(out).toMatch(/^PASS {2}passes \(1 run, .*\n.*\n {2}Ignored: .*nodes.*random faults/m)
  expect(out).toMatch(/^FAIL {2}fails \(context orrery, at .*\n {2}always: no note exists/m)
  expect(out).toMatch(/^NOT CHECKED .*fault.*The test ended at real.test.ts:\d+.*^INCONCLUSIVE {2}has a fault/ms)
  const junit = readFileSync(join(installed.project, 'out.xml'), 'utf8')
  expect(junit).toContain('tests="3" failures="1" errors="1"')
  for (const report of [out, junit]) {
    expect(report).toMatch(REAL_CLUSTER_LINE)
    expect(report).not.toMatch(SIMULATION_ONLY)
  }
})

test('the guide quotes the present output', async () => {
  // The README's scenario would take minutes, so a shorter one has its name and its sorts of check.
  const source = `
    scenarioTest('a rollout keeps two replicas available', { nodes: 3 }, (s) => {
      addNote(s)
      s.runUntil(hasNote)
      s.always('the note stays', hasNote)
      s.run('10s')
    }, { faults: ['crash'], stableFor: 0 })`
  const { out, err } = await runCli(source, '--context orrery')
  const listLines = (text: string): string[] =>
    text
      .replaceAll('disposable', 'orrery')
      .replaceAll('rollout.ts', 'real.test.ts')
      .replaceAll(/v1\.[^\s)]+|orrery-\w+|\d+m\d+|\d+/g, 'N')
      .split('\n')
      // A busy machine can delay the server's answers.
      .filter((line) => /\w/.test(line) && !line.includes('so times may be off'))
  const page = listGuides('.').find((path) => path.endsWith('real-cluster.md')) as string
  expect(new Set(listLines(err + out))).toEqual(new Set(listQuotedOutputs(page).flatMap(listLines)))
})

test('each path of a model runs once in a fresh namespace, without faults or shrinking', async () => {
  const source = `
    testModel(model('good', { faults: 'all' }))
    testModel(model('bad', {
      paths: [[{ type: 'add' }, { type: 'remove' }]],
      events: { ...model('').events, remove() {} },
      within: '1s',
    }))`
  const { out, err } = await runCli(source, '--context orrery --json')
  const realCluster = { context: 'orrery', version: expect.stringMatching(/^v1\.34/) }
  expect(JSON.parse(out), out).toMatchObject([
    { status: 'passed', coverage: { runs: 2, faults: 0 }, realCluster },
    { status: 'failed', failures: [{ path: 'add → remove' }], realCluster },
  ])
  expect(err.match(/(?<=setup of )\w+/g)).toEqual(['good', 'good', 'bad'])
  expect(out).not.toMatch(SIMULATION_ONLY)
})

test('a test that uses a simulated cluster or none, or hides a refusal, is inconclusive', async () => {
  const source = `
    const base = createCluster({ nodes: 1 })
    const paths = [[{ type: 'add' }]]
    scenarioTest('outer', {}, ({ eventually }) => { eventually('a node exists', () => base.get('nodes').length === 1) })
    scenarioTest('second', {}, ({ assert }) => { try { createCluster() } catch {} assert(true) })
    testModel(model('fork', { setup: () => base.fork() }))
    testModel(model('none', { setup: () => ({}), paths, events: { add() {} }, states: { '*': () => true } }))
    testModel(model('thrown', { paths, setup: () => createCluster().fork() }))
    testModel(model('caught', { paths, setup() { const c = createCluster(); try { c.fork() } catch {} return c } }))`
  const { code, out } = await runCli(source, '--context orrery --json')
  const reasons = [
    /simulated cluster/,
    /second cluster/,
    /simulated cluster/,
    /must call createCluster/,
    /fork/,
    /fork/,
  ]
  expect(JSON.parse(out), out).toMatchObject(
    reasons.map((reason) => ({ status: 'inconclusive', inconclusive: [{ message: expect.stringMatching(reason) }] })),
  )
  expect(code).toBe(2)
})

test('after a failed connection, no further path is tried', async () => {
  const { code, out, err } = await runCli("testModel(model('note'))", '--context missing')
  expect(code).toBe(2)
  expect(out).toMatch(/^INCONCLUSIVE {2}note \(0 runs.*\n.*did not run on the context missing\n.* 0\/2 states/m)
  expect(err.match(/setup of/g)).toHaveLength(1)
})

test('the CLI takes the context only from its flag, and refuses what needs the simulator', async () => {
  const source = "scenarioTest('passes', { nodes: 1 }, addNote)"
  const simulated = await runCli(source, '--workers 0', { ORRERY_CONTEXT: 'missing' })
  expect(simulated).toMatchObject({ code: 0, err: expect.stringContaining('ignores ORRERY_CONTEXT') })
  expect((await runCli(source, '--context=')).err).toContain('Expected the name of a context')
  expect((await runCli(source, '--context orrery --systematic')).err).toContain('--systematic needs the simulator')
})

test('a wait shows its progress, and Ctrl-C ends it', async () => {
  const source = `
    process.on('SIGINT', () => {})
    scenarioTest('waits', {}, ({ run }) => { run('1h') })`
  const { child, output, ended } = start(source, 'orrery test real.test.ts --context orrery')
  await expect.poll(() => output.err, WAIT).toMatch(/waits: .*real\.test\.ts:\d+/)
  expect(listActiveNamespaces()).toHaveLength(initialNamespaces.length + 1)
  child.kill('SIGINT')
  expect(await ended).toMatchObject({ signal: 'SIGINT', out: '' })
})

test('under vitest, only scenarioTest and testModel get the real cluster, and their waits have no timeout', async () => {
  const source = `
    import { describe, test } from 'vitest'
    let enter, leave
    const entered = new Promise((resolve) => (enter = resolve))
    const left = new Promise((resolve) => (leave = resolve))
    describe.concurrent('together', () => {
      test('is simulated during a setup', { timeout: 0 }, async ({ expect }) => {
        await entered
        leave()
        expect(createCluster({ nodes: 4 }).get('nodes')).toHaveLength(4)
      })
      testModel(model('note', { realTimeout: 1, async setup() { enter(); await left; return createCluster() } }))
      scenarioTest('passes', {}, addNote, { realTimeout: '1ms' })
    })
    scenarioTest('fails', {}, breakAlways)`
  const { out, err } = await start(source, 'vitest run real.test.ts', { ORRERY_CONTEXT: 'orrery' }).ended
  expect(out, err).toContain('1 failed | 5 passed')
  for (const heading of ['PASS  passes', 'PASS  note', 'FAIL  fails'])
    expect(err).toMatch(new RegExp(`${heading}.*\\n(  .*\\n)*  ${REAL_CLUSTER_LINE.source}`))
  expect(err.match(/A test ran in the simulator/g)).toHaveLength(1)
  expect(out + err).not.toMatch(SIMULATION_ONLY)
})
