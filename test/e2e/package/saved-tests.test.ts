/** Tests that the inspector has saved compile and pass in a user's project, and reach the objects that the page had. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { saveAsTest } from '#cli/inspector/saved-test/index'
import { recordWalkthroughs } from '#cli/inspector/walkthroughs'
import { ScriptRun } from '#runtime/cluster/control/script-run'
import { findOnPath } from '#test/support/find-on-path'
import { installPackage, NATIVE_COMPILER, runCommand } from '#test/support/installed-package'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { playRandomScript } from '#test/support/saved-tests/random-script'
import { sampleRows } from '#test/support/soak'

const SEEDS = Array.from({ length: 20 }, (_, i) => i + 1)
const RESOURCES = 'deployments replicasets pods jobs services endpointslices configmaps nodes leases events'.split(' ')

/** Stands between a saved test and the package, and compares the objects after the test's function. */
const COMPARISON = `import { readFileSync } from 'node:fs'
import { scenarioTest as original } from 'kube-orrery/vitest'
import { expect } from 'vitest'
export const compareWith = (file) => (name, options, body, ...rest) =>
  original(name, options, (context) => {
    body(context)
    for (const [resource, objects] of Object.entries(JSON.parse(readFileSync(file, 'utf8'))))
      expect(JSON.parse(JSON.stringify(context.cluster.reader.list(resource))), resource).toMatchObject(objects)
  }, ...rest)`

let project = ''
let packageRoot = ''
const names: string[] = []

function write(path: string, text: string): void {
  mkdirSync(dirname(join(project, path)), { recursive: true })
  writeFileSync(join(project, path), text)
}

const listObjects = ({ cluster }: ScriptRun) =>
  Object.fromEntries(RESOURCES.map((resource) => [resource, cluster.reader.list(resource)]))

/** @param objects The objects that the page has, by resource. */
function addTest(name: string, code: string, objects: object): void {
  names.push(name)
  write(`saved/${name}.ts`, code)
  write(`saved/${name}.json`, JSON.stringify(objects))
  const start = `import { compareWith } from './compare.js'\nconst scenarioTest = compareWith('saved/${name}.json')`
  write(`saved/${name}.test.ts`, code.replace("import { scenarioTest } from 'kube-orrery/vitest'", start))
}

beforeAll(async () => {
  ;({ project, packageRoot } = await installPackage())
  write('saved/compare.js', COMPARISON)
}, 600_000)

test.each(sampleRows(SEEDS, 1))('the random script %i is saved', (seed) => {
  const run = playRandomScript(seed)
  const { code, notes } = saveAsTest(run)
  expect(notes.filter((note) => !note.startsWith('The test allows the warning'))).toEqual([])
  addTest(`random-${seed}`, code, listObjects(run))
})

test.for(sampleRows([3, 0, 1, 2, 4], 1))('a branch of the lesson with the index %i is saved', (index) => {
  const { title, recording } = recordWalkthroughs()[index]!
  const lesson = new ScriptRun({ options: recording.setting, lesson: { title }, entries: [] }, recording)
  const run = new ScriptRun(lesson.cutAt(recording.end.at - 1_000), recording)
  run.perform({ type: 'run', ms: 20_000, skipIdle: false })
  run.perform({ type: 'kubectl', line: 'create deployment api --image=nginx --replicas=2' })
  run.perform({ type: 'run', ms: 8_000, skipIdle: false })
  const { code, notes } = saveAsTest(run, recording)
  expect(notes).toEqual([])
  addTest(`lesson-${index}`, code, listObjects(run))
})

const WEB = createSampleManifest(2)
const APPLICATIONS = [
  {
    name: 'folder',
    files: {
      'k8s/web.yaml': WEB,
      'k8s/api.yaml': WEB.replaceAll('web', 'api').replace('\n  name:', '\n  namespace: other$&'),
    },
    args: ['k8s', '--nodes', '2', '--namespace', 'shop'],
    expected: "await loadManifests('k8s', { namespace: 'shop' })",
  },
  { name: 'file', files: { 'web.yaml': WEB }, args: ['web.yaml'], expected: "{ ...app, manifests: 'web.yaml' }" },
  {
    name: 'config',
    files: { 'app/web.yaml': WEB, 'app/orrery.config.yaml': 'nodes: 2\nnamespace: shop\nmanifests: [web.yaml]\n' },
    args: ['--config', 'app/orrery.config.yaml'],
    expected: "const app = await loadConfig('app')",
  },
  {
    name: 'chart',
    files: {
      'chart/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0\n',
      'chart/templates/web.yaml': WEB.replace('replicas: 2', 'replicas: {{ .Values.replicas }}'),
    },
    args: ['chart', '--set', 'replicas=2,db.password=sixth-hunter'],
    expected: "await loadManifests('chart', { set: ['replicas=2,db.password=placeholder-1'] })",
  },
]

test.for(APPLICATIONS)(
  'a test from orrery inspect loads the $name',
  async ({ name, files, args, expected }, context) => {
    if (name === 'chart') skipUnlessInstalled(context, 'Helm', findOnPath('helm') !== undefined)
    for (const [path, text] of Object.entries(files)) write(path, text)
    const argv = [join(packageRoot, 'cli/orrery.js'), 'inspect', '--no-open', ...args]
    const server = spawn(process.execPath, argv, { cwd: project, stdio: ['ignore', 'pipe', 'inherit'] })
    context.onTestFinished(() => void server.kill())
    const url = new URL(/http\S+/.exec(String(await once(server.stdout, 'data')))?.[0] ?? '')
    const headers = { authorization: `Bearer ${url.searchParams.get('token')}` }
    const request = async (path: string, command?: object) => {
      const options = { headers, ...(command && { method: 'POST', body: JSON.stringify(command) }) }
      return JSON.parse(await (await fetch(new URL(path, url), options)).text())
    }
    await request('/command', { type: 'tick', ms: 7_000 })
    await request('/command', { type: 'kubectl', line: 'scale deployment/web --replicas=3' })
    await request('/command', { type: 'tick', ms: 7_000 })
    await request('/command', { type: 'kubectl', line: 'get pods -A -o json' })
    const { items } = JSON.parse((await request('/trace?cursor=0')).terminal.at(-1).stdout)
    const { code, notes } = (await request('/command', { type: 'printTest' })).test
    expect(code).toContain(expected)
    expect(code).toContain("expect(cluster.deployment('web').availableReplicas).toBe(3)")
    expect(code).not.toContain(project)
    expect(notes.join()).not.toContain('differ')
    addTest(name, code, { pods: items })
  },
)

test('the saved tests compile with strict types and without unused names', () => {
  const compilerOptions = { strict: true, noUnusedLocals: true, noUnusedParameters: true, noEmit: true }
  // Without `skipLibCheck`, this also finds a declaration of ours that names a member which the build has stripped.
  const module = { module: 'nodenext', target: 'esnext', types: ['node'] }
  const files = names.map((name) => `${name}.ts`)
  write('saved/tsconfig.json', JSON.stringify({ compilerOptions: { ...compilerOptions, ...module }, files }))
  expect(runCommand(process.execPath, [NATIVE_COMPILER, '-p', 'saved'], project)).toBe('')
})

test('the saved tests pass under vitest, with the objects of the page', { timeout: 600_000 }, () => {
  const options = ['--no-isolate', '--maxWorkers=1', '--reporter=default', '--reporter=json', '--outputFile=saved.json']
  runCommand(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', 'saved/', ...options], project)
  const { numPassedTests } = JSON.parse(readFileSync(join(project, 'saved.json'), 'utf8'))
  expect(numPassedTests).toBe(names.length)
})
