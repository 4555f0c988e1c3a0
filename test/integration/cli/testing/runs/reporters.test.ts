import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { conformCommand } from '#cli/commands/conform'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { testCommand } from '#cli/commands/test'
import { registerManifestWithFilter } from '#cli/output/filter'
import { writeTestReports } from '#cli/testing/runs/reporters'
import type { ApiObject } from '#protocol/objects'
import {
  createDiagnostic,
  createRunResult,
  createWarning,
  judge,
  type RunResult,
} from '#runtime/testing/engine/verdict'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { ADVICE } from '#test/support/warning-text'

const directory = createTempDirectory()
const files = { junit: join(directory, 'out.xml'), markdown: join(directory, 'out.md') }
const FLAGS = ['--junit', files.junit, '--markdown', files.markdown]
const read = (file: string) => readFileSync(file, 'utf8')

function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}

function expectReports(heading: string, totals: string, content: RegExp): void {
  expect(read(files.markdown).split('\n')[0]).toBe(`<!-- orrery ${heading.split(' ')[0]} -->`)
  expect(read(files.markdown)).toContain(`### orrery ${heading}\n`)
  expect(read(files.junit)).toContain(totals)
  for (const file of Object.values(files)) expect(read(file)).toMatch(content)
}

const ONE_FAILURE = 'tests="1" failures="1" errors="0"'
const scenario = write(
  'case.ts',
  `import { scenario } from 'kube-orrery'

export default scenario('a pod budget', { nodes: 1 }, ({ apply, always, run }) => {
  always('at most two pods', (c) => c.get('pods', { namespace: 'default' }).length <= 2)
  apply('{ apiVersion: apps/v1, kind: Deployment, metadata: { name: web }, spec: { replicas: 3, selector: { matchLabels: { app: web } }, template: { metadata: { labels: { app: web } }, spec: { containers: [{ name: web, image: nginx }] } } } }')
  run('10s')
})
`,
)

test('a failing scenario is one failure with its replay command', async () => {
  expect(await runCliCommand(testCommand(), scenario, ...FLAGS)).toMatchObject({ code: 1 })
  expectReports('test failed', ONE_FAILURE, /at most two pods.*orrery replay \S+\.json/s)
})

test('a test that throws a usage error is inconclusive, and the other tests of its file keep their results', async () => {
  const file = write(
    'three.ts',
    `import { scenario } from 'kube-orrery'
export const a = scenario('fails', { nodes: 1 }, ({ assert }) => assert.equal(1, 2))
export const b = scenario('throws', { nodes: 1 }, ({ kubectl, eventually }) => {
  kubectl('run web --image=nginx')
  eventually('mode', (c) => c.pod('web').ready && c.exec('web', ['printenv', 'MODE']).stdout === 'a')
})
export const c = scenario('passes', { nodes: 1 }, ({ assert }) => assert.equal(1, 1))
`,
  )
  const { code, out } = await runCliCommand(testCommand(), file, '--seeds=1', '--faults=none', ...FLAGS)
  expect(code).toBe(1)
  expect(out).toMatch(
    /^FAIL +fails.*^NOT CHECKED +\S*three.ts:5: .*not simulated.*^INCONCLUSIVE +throws.*^PASS +passes/ms,
  )
  expectReports('test failed', 'tests="3" failures="1" errors="1"', /not simulated/)

  const manifest = write('bad.yaml', '{ apiVersion: v1, kind: Pod, metadata: { name: a }, spec: { containers: [] } }')
  const rejected = await runCliCommand(testCommand(), file, manifest, '--seeds=1')
  expect(rejected).toMatchObject({ code: 2, out: '', err: expect.stringContaining('bad.yaml') })
})

test('run and replay report the failure, and never the token', async () => {
  const { token } = JSON.parse((await runCliCommand(runCommand(), scenario, '--json', ...FLAGS)).out)
  expectReports('run failed', ONE_FAILURE, /orrery replay \S+\.json/)
  await runCliCommand(replayCommand(), token, scenario, ...FLAGS)
  expectReports('replay failed', ONE_FAILURE, /orrery replay \S+redacted/)
  await runCliCommand(replayCommand(), token, ...FLAGS)
  expectReports('replay is inconclusive', 'errors="1"', /conditions were not evaluated/)
})

test('a run that checks nothing does not pass', async () => {
  const manifest = write('a.yaml', '{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }')
  await runCliCommand(runCommand(), manifest, '--api-only', '--for=1s', ...FLAGS)
  expectReports('run checked nothing', 'skipped="1"', /nothing was checked/)
})

test('conform shows its verdict above the lifecycle', async () => {
  const machine = write('machine.json', '{ "id": "a", "initial": "Empty", "states": { "Empty": {}, "Full": {} } }')
  const events = Object.entries({ ADDED: 'Empty', MODIFIED: 'Full' }).map(([type, phase]) =>
    JSON.stringify({ type, object: { kind: 'Bucket', metadata: { name: '<b>' }, status: { phase } } }),
  )
  const page = join(directory, 'out.html')
  await runCliCommand(conformCommand(), machine, write('watch.json', events.join('\n')), '--report', page, ...FLAGS)
  expectReports('conform failed', ONE_FAILURE, /from Empty to Full/)
  expect(read(page)).toMatch(/FAIL.*&lt;b&gt;.*<svg/s)
})

test('the worst test decides, warnings are kept, and Secrets are not', () => {
  const value = 'p@ss_<word>'
  registerManifestWithFilter({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'db' },
    stringData: { value },
  } as ApiObject)
  const remarks = (message: string) => [createDiagnostic({ kind: 'coverage', property: 'runs', message })]
  const toTest = (fields: Partial<RunResult>) => ({
    name: value,
    summary: '',
    coverage: 'Pairs: 0 of 9',
    verdict: judge([createRunResult({ conditions: 1, ...fields })]),
  })
  writeTestReports('test', files, [
    toTest({ warnings: [createWarning({ ...ADVICE, id: 'kubectl', message: `weak ${value}` })] }),
    toTest({ inconclusive: remarks('interrupted') }),
  ])
  expectReports('test is inconclusive', 'tests="2" failures="0" errors="1"', /^(?=.*Pairs: 0 of 9)(?=.*weak)/s)
  expect(read(files.junit) + read(files.markdown)).not.toContain('word')
})

test('Markdown counts the details of a warning that it leaves out, and keeps the fix', () => {
  const details = Array.from({ length: 12 }, (_, i) => `item ${i + 1}`)
  const warnings = [createWarning({ ...ADVICE, id: 'kubectl', message: 'long', details })]
  const verdict = judge([createRunResult({ conditions: 1, warnings })])
  writeTestReports('test', files, [{ name: 'a', summary: '', verdict }])
  expect(read(files.markdown)).toContain('  - item 7\n  - and 5 more\n  - It matters.\n  - Fix: change it.\n')
})

test.each(Object.entries({ testCommand, runCommand, replayCommand, conformCommand }))(
  '%s removes stale reports',
  async (_, create) => {
    writeTestReports('test', files, [])
    expect(await runCliCommand(create(), 'missing.ts', 'missing.json', ...FLAGS)).toMatchObject({ code: 2 })
    expect(Object.values(files).filter(existsSync)).toEqual([])
  },
)

test('the HTML report has the assumptions of the verdict', async () => {
  const page = join(directory, 'caveats.html')
  await runCliCommand(runCommand(), scenario, '--kube-version=1.37', '--report', page)
  expect(/data-config="[^"]*"/.exec(read(page))?.[0]).toMatch(/caveats.*1\.37/)
})

test.each([
  ['run', runCommand, []],
  ['test', testCommand, ['--seeds=1', '--workers=1']],
])('orrery %s runs a failing body once, and its HTML report lists the calls', async (name, create, flags) => {
  const [log, page] = [join(directory, `${name}.log`), join(directory, `${name}.html`)]
  const file = write(
    `once-${name}.mjs`,
    `import { appendFileSync } from 'node:fs'
import { scenario } from 'kube-orrery'

export default scenario('once', { nodes: 0 }, ({ run, assert }) => {
  appendFileSync(${JSON.stringify(log)}, 'x')
  run(123)
  assert.equal(1, 2)
})
`,
  )
  const { code, out } = await runCliCommand(create(), file, ...flags, '--json', '--report', page)
  expect([code, read(log)]).toEqual([1, 'x'])
  expect(read(page)).toContain('run(123)')
  expect(out).not.toContain('run(123)')
})

test('a run in which no generated fault has fired is replayed exactly', async () => {
  const file = write(
    'unfired.mjs',
    `import { scenario } from 'kube-orrery'

export default scenario('unfired', { nodes: 0 }, ({ apply, assert }) => {
  apply('{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}')
  assert.equal(1, 2)
})
`,
  )
  const [{ token }] = JSON.parse((await runCliCommand(testCommand(), file, '--seeds=1', '--json')).out)
  const replayed = JSON.parse((await runCliCommand(replayCommand(), token, file, '--json')).out)
  expect(replayed).toMatchObject({ status: 'failed', warnings: [] })
})

test('the HTML report says how far the test has looked ahead', async () => {
  const page = join(directory, 'held.html')
  const pod = '{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: nginx}]}}'
  await runCliCommand(runCommand(), write('pod.yaml', pod), '--nodes=1', '--report', page)
  expect(read(page)).toMatch(/Look-ahead: checked until [\w.]+; nothing more is scheduled/)
})
