/** What `orrery init --manifests` writes and says. The verdicts of its tests are in verdicts.test.ts. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { parse } from 'yaml'
import { initCommand } from '#cli/commands/init'
import { runCommand } from '#cli/commands/run'
import {
  createApp,
  createAutoscaler,
  createHttpRoute,
  createIngress,
  createObject,
  createService,
  readSecret,
  toRule,
} from '#test/support/applications'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { extractExamples } from '#test/support/guides'
import { useHelm, writeChartOf } from '#test/support/helm'
import { createGate, createRights, createWriterJob, toHooks } from '#test/support/secret-writers'
import { Project } from './project.ts'

const directory = createTempDirectory()
const CONFIG = 'orrery.config.yaml'
const APP = createApp({ container: readSecret('login') })
const readProvided = (project: Project) => parse(project.read(CONFIG)).provided

test("the guide shows the files that init writes for the guide's manifests", async () => {
  const { folder, read, init } = new Project(directory)
  const guide = join(dirname(folder), 'guide')
  extractExamples('docs/guides/your-application.md', guide)
  writeFileSync(join(folder, 'ledger.yaml'), readFileSync(join(guide, 'ledger.yaml')))
  await init('--manifests', join(folder, 'ledger.yaml'))
  for (const name of [CONFIG, 'check.test.ts', 'app.test.ts'])
    expect(read(name)).toContain(readFileSync(join(guide, name), 'utf8').replace(/.*\n/, ''))
})

test('in the folder of the manifests, orrery run passes after init', async () => {
  const project = new Project(directory, [APP])
  const folder = dirname(project.manifests)
  writeFileSync(join(folder, 'package.json'), project.read('package.json'))
  expect((await runCliCommand(initCommand(), folder)).out).toMatch(/No example was added[^]*init \S+ --manifests PATH/)
  await runCliCommand(initCommand(), folder, '--manifests', project.manifests)
  const { code, out } = await runCliCommand(runCommand(), '--config', join(folder, CONFIG), '--look-ahead=0')
  expect([code, out]).toEqual([0, expect.stringContaining('PASS')])
})

const EXTERNAL_SECRET = createObject('external-secrets.io/v1', 'ExternalSecret', 'login', {
  spec: { target: { name: 'credentials' }, data: [{ secretKey: 'url' }] },
})
const HOOK_WITHOUT_ACCOUNT = [...createRights(), ...toHooks([createWriterJob()]), createApp({ namespace: 'default' })]

test.each([
  [
    'the name of an ExternalSecret',
    [APP, EXTERNAL_SECRET],
    'shop/secret/login: [url] # for Deployment web, which may mean shop/secret/credentials',
  ],
  ['a misspelt name', [APP, createObject('v1', 'Secret', 'logon')], 'which may mean shop/secret/logon'],
  ['a key that its Secret lacks', [APP, createObject('v1', 'Secret', 'login')], 'Deployment web also reads url'],
  [
    'an object that a hook needs too early',
    HOOK_WITHOUT_ACCOUNT,
    'default/serviceaccount/certs: [] # the hook Job certs',
  ],
])('%s is only offered in a comment, and fails the tests', async (_, objects, line) => {
  const project = new Project(directory, objects)
  expect((await project.initFromManifests()).out).toContain(line)
  expect(project.read(CONFIG)).toContain(line)
  expect(Object.keys(readProvided(project))).toEqual([expect.stringMatching(/^namespace\//)])
  expect(await project.runStart()).toMatch(/^(ERROR|FAIL) /m)
})

const SETTINGS = createObject('v1', 'ConfigMap', 'settings', { data: { 'app.yaml': '' } })
const mountSetting = (subPath: string, container: object = {}) =>
  createApp({
    pod: { volumes: [{ name: 'settings', configMap: { name: 'settings' } }] },
    container: { volumeMounts: [{ name: 'settings', mountPath: '/etc/setting', subPath }], ...container },
  })
const READS_EXTRA = { env: [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'settings', key: 'extra.yaml' } } }] }

test('a subPath that its ConfigMap lacks is declared, and passes with a warning, but excuses nothing else', async () => {
  const project = new Project(directory, [SETTINGS, mountSetting('extra.yaml')])
  await project.initFromManifests()
  expect(project.read(CONFIG)).toMatch(/\n  shop\/configmap\/settings: \[extra.yaml\/\] # .*mounts an empty directory/)
  expect((await project.init()).out).toContain('lacks nothing')
  const run = () => runCliCommand(runCommand(), '--config', join(project.folder, CONFIG), '--look-ahead=0')
  expect(await run()).toMatchObject({ code: 0, out: expect.stringContaining('broken-reference') })

  for (const app of [mountSetting('extar.yaml'), mountSetting('extra.yaml', READS_EXTRA)]) {
    project.setManifests([SETTINGS, app])
    expect(await run()).toMatchObject({ code: 1, out: expect.stringContaining('has no key ext') })
  }
})

test.each([
  ['resembles a key', mountSetting('app.yml')],
  ['a variable reads too', mountSetting('extra.yaml', READS_EXTRA)],
])('a lacking subPath that %s is not declared', async (_, app) => {
  const project = new Project(directory, [SETTINGS, app])
  expect((await project.initFromManifests()).out).toContain('probably mistakes')
  expect(readProvided(project)).toEqual({ 'namespace/shop': [] })
})

test.each([
  ['two namespaces', [createApp(), createApp({ namespace: 'bank' })], 'check.test.ts tests 2 workloads. The other'],
  ['a paused Deployment', [createApp({ spec: { paused: true } })], 'because the Deployment is paused'],
  ['a Gateway of the platform', [createApp(), createHttpRoute()], 'and how to correct it: ingress, images'],
])('init explains %s', async (_, objects, message) => {
  expect((await new Project(directory, objects).initFromManifests()).out).toContain(message)
})

test('a folder around the project is accepted only if the tests can load it', async ({ onTestFinished }) => {
  const project = new Project(directory, [createApp({ kind: 'DaemonSet' })])
  const [root, before] = [dirname(project.folder), process.cwd()]
  process.chdir(root)
  onTestFinished(() => process.chdir(before))
  expect((await project.init('--manifests', '.')).err).toContain('.. is refused')
  expect(readdirSync(project.folder)).toEqual(['package.json'])

  mkdirSync(join(root, '.git'))
  await project.init('--manifests', '.')
  process.chdir(project.folder)
  expect(await project.runStart()).toBe('passed')
})

test('init prints ten of the provided names, starting with the ConfigMaps', async () => {
  const secrets = Array.from({ length: 10 }, (_, i) => ({ secretRef: { name: String(i).repeat(4) + 'x' } }))
  const container = { envFrom: [...secrets, { configMapRef: { name: 'settings' } }] }
  const { out } = await new Project(directory, [createApp({ kind: 'DaemonSet', container })]).initFromManifests()
  expect(out).toMatch(
    /provides 12 objects:\n  shop\/configmap\/settings .*normally in Git\)\n(  \S+\n){9}  and 2 more\n/,
  )
})

test('a release is named after its chart, unless a flag or an existing config file settles the name', async (context) => {
  useHelm(context, 4)
  const chart = writeChartOf(directory, [
    createApp({ kind: 'DaemonSet', container: readSecret('{{ .Release.Name }}-tls') }),
  ])
  const [guessed, named, existing] = [new Project(directory), new Project(directory), new Project(directory)]
  expect((await guessed.init('--manifests', chart)).out).toMatch(/to be called app,.*\n.*--release NAME/)
  expect(guessed.read(CONFIG)).toMatch(/\nrelease: app # assumed[^]*shop\/secret\/app-tls/)
  expect((await guessed.init('--manifests', chart)).out).toContain('lacks nothing')

  expect((await named.init('--manifests', chart, '--release=web')).out).not.toContain('--release')
  expect(named.read(CONFIG)).toContain('\nrelease: web\n')

  writeFileSync(join(existing.folder, CONFIG), guessed.read(CONFIG).replace(/^release.*/m, ''))
  expect((await existing.init('--manifests', chart)).out).toContain('shop/secret/chart-')
})

test('the rollout test does not warn about an autoscaler that scales down', async ({ onTestFinished }) => {
  const container = { resources: { requests: { cpu: '100m' } } }
  const project = new Project(directory, [createApp({ spec: { replicas: 3 }, container }), createAutoscaler(2)])
  await project.initFromManifests()
  const warn = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => warn.mockRestore())
  expect(Object.values(await project.runExamples(/rollout/))).toEqual(['passed'])
  expect(warn.mock.calls.join()).not.toContain('WARN')
})

test('the model does not warn about a pod that sleeps for an hour', async () => {
  const container = { command: ['sh', '-c', 'while true; do sleep 3600; done'], readinessProbe: undefined }
  const project = new Project(directory, [createApp({ container })])
  await project.initFromManifests()
  expect(await project.runExamples(/^release$/)).toEqual({ release: 'passed' })
})

test('an image pull Secret is provided', async () => {
  const account = createObject('v1', 'ServiceAccount', 'web', { imagePullSecrets: [{ name: 'registry' }] })
  const project = new Project(directory, [APP, account])
  await project.initFromManifests()
  expect(readProvided(project)).toHaveProperty(['shop/secret/registry'], [])
})

const toIngress = (name: string) => ({
  ...createIngress({ ingressClassName: name, rules: [toRule('shop.example.com')] }),
  metadata: { name, namespace: 'shop' },
})

test('an IngressClass is provided, so that a misspelt one fails', async () => {
  const project = new Project(directory, [createApp(), createService(), toIngress('traefik')])
  await project.initFromManifests()
  expect(readProvided(project)).toHaveProperty(['ingressclass/traefik'], [])
  expect(await project.runStart()).toBe('passed')

  project.setManifests([createApp(), createService(), toIngress('traefk')])
  const { code, out } = await runCliCommand(runCommand(), '--config', join(project.folder, CONFIG))
  expect([code, out]).toEqual([1, expect.stringContaining('Did you mean ingressclass/traefik?')])
})

test.each([
  ['internal', 'external', false],
  ['nginx-int', 'nginx-ext', false],
  ['external', 'extrnal', true],
])('the classes %s and %s are a probable mistake: %s', async (first, second, isMistake) => {
  const project = new Project(directory, [toIngress(first), toIngress(second)])
  expect((await project.initFromManifests()).out.includes('probably mistakes')).toBe(isMistake)
})

test('a second run reports the variables that the tests do not fill in', async () => {
  const withImage = (image: string) => [createApp({ kind: 'DaemonSet', container: { image } })]
  const plain = new Project(directory, withImage('web:1'))
  await plain.initFromManifests()
  plain.setManifests(withImage('web:${TAG}'))
  expect((await plain.init()).out).toContain('fill in web:${TAG}, but the tests do not. To get tests that do')

  for (const [type, file] of [
    ['module', 'orrery.app.ts'],
    ['commonjs', 'orrery.app.mts'],
  ]) {
    const project = new Project(directory, withImage('web:${TAG}'))
    writeFileSync(
      join(project.folder, 'package.json'),
      JSON.stringify({ ...JSON.parse(project.read('package.json')), type }),
    )
    expect((await project.initFromManifests()).out).toContain(`${file} does that for the tests`)
    expect((await project.init()).out).not.toContain('pipeline')
    project.setManifests(withImage('web:${VERSION}'))
    expect((await project.init()).out).toContain(`${file}:\n\nstandIns.set('web:\${VERSION}', 'web:version')`)
  }
})

test('a Secret that a Job creates is not provided', async () => {
  const project = new Project(directory, [...createRights(), createWriterJob(), createGate()])
  await project.initFromManifests()
  expect(readProvided(project)).toEqual({})
})

test('a second run changes no file, and prints the lines that the config file lacks', async () => {
  const project = new Project(directory, [APP])
  await project.initFromManifests()
  const readAll = () => readdirSync(project.folder).map(project.read)
  const before = readAll()
  expect((await project.init()).out).toContain('lacks nothing')

  const worker = createApp({
    name: 'worker',
    pod: { serviceAccountName: 'worker' },
    container: readSecret('login', 'user'),
  })
  project.setManifests([APP, worker, createApp({ name: 'typo', container: readSecret('logni') })])
  for (const { out } of [await project.init(), await project.initFromManifests()]) {
    expect(out).toContain(
      'provided:\n  shop/serviceaccount/worker: [] # for Deployment worker\n  shop/secret/login: [url, user] # Deployment worker also reads user\n',
    )
    expect(out).toMatch(/probably mistakes.*\n.*logni.*may mean shop\/secret\/login/)
  }
  expect(readAll()).toEqual(before)
})

test('an entry with stand-ins is not replaced by a list, and its values are not printed', async () => {
  const project = new Project(directory, [APP])
  await project.initFromManifests()
  writeFileSync(join(project.folder, CONFIG), project.read(CONFIG).replace('[url]', '{ url: hunter2 }'))
  project.setManifests([APP, createApp({ name: 'worker', container: readSecret('login', 'user') })])
  const { out } = await project.init()
  expect(out).toContain('shop/secret/login: {user: null} # Deployment worker also reads user. Add this to your entry.')
  expect(out).not.toContain('hunter2')
})

test("a chart's hook may need an object of an earlier path, but not of a later one", async (context) => {
  useHelm(context, 4)
  const chart = writeChartOf(directory, [...toHooks([createWriterJob()]), createApp({ namespace: 'default' })])
  const [before, after] = [new Project(directory, createRights()), new Project(directory, createRights())]
  expect((await before.initFromManifests('--manifests', chart)).out).not.toContain('probably mistakes')
  expect((await after.init('--manifests', chart, '--manifests', after.manifests)).out).toContain('probably mistakes')
})

const ROLLOUT = { ...createApp(), apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout' }
const JOB_POD = { restartPolicy: 'Never', containers: [{ name: 'report', image: 'acme/report:1' }] }
const CRON_JOB = createObject('batch/v1', 'CronJob', 'report', {
  spec: { schedule: '@daily', jobTemplate: { spec: { template: { spec: JOB_POD } } } },
})

test.each([
  ['an Argo Rollout', [ROLLOUT, createService()], /No test was written[^]*Rollout web is not tested/],
  ['no replicas', [createApp({ spec: { replicas: 0 } })], /No test was written/],
])('with %s, there is nothing to test', async (_, objects, message) => {
  const project = new Project(directory, objects)
  expect((await project.initFromManifests()).out).toMatch(message)
  expect(readdirSync(project.folder).filter((name) => name.includes('.test.'))).toEqual([])
  expect(readProvided(project)).toEqual({ 'namespace/shop': [] })
})

test('with only a CronJob, the check runs it', async () => {
  const project = new Project(directory, [CRON_JOB])
  await project.initFromManifests()
  expect([project.has('check.test.ts'), await project.runStart()]).toEqual([true, 'passed'])
})

test('a project without the check gets it, and is told of a guess that its config file does not name', async () => {
  const project = new Project(directory, [createApp({ container: { image: 'web:${TAG}' } })])
  await project.initFromManifests()
  const check = project.read('check.test.ts')
  for (const name of ['check.test.ts', 'release.test.ts']) rmSync(join(project.folder, name))
  project.setManifests([createApp({ container: { image: 'web:${TAG}' } }), createHttpRoute()])
  const { out } = await project.init()
  expect([project.read('check.test.ts'), project.has('release.test.ts')]).toEqual([check, false])
  expect(out.match(/^# \w+: .*/gm)).toEqual(['# ingress: {controller: traefik}'])
})

const APPLICATION_SET = createObject('argoproj.io/v1alpha1', 'ApplicationSet', 'all', { spec: {} })

test('an application that is not rendered is named as untested, by init and by the check', async () => {
  const project = new Project(directory, [APP, APPLICATION_SET])
  expect((await project.initFromManifests()).out).toContain('ApplicationSet/shop/all is not tested, because')
  expect(await project.runStart()).toContain('UNTESTED  ApplicationSet/shop/all')
})

test('the examples leave the report of a refused installation to the check', async () => {
  const project = new Project(directory, [APP, { ...createService(), metadata: { name: 'Web', namespace: 'shop' } }])
  await project.initFromManifests()
  const runScenario = async () => (await project.runExamples(/rollout/))['a rollout completes']
  expect(await runScenario()).toMatch(/^The application cannot be installed, and check.test.ts says why[^\n]*$/)
  rmSync(join(project.folder, 'check.test.ts'))
  expect(await runScenario()).toContain('The Service "Web" is invalid')
})

test('an unknown field is an error without stack frames', async () => {
  const project = new Project(directory, [APP])
  await project.initFromManifests()
  project.setManifests([createApp({ spec: { replicaz: 2 } })])
  const error = await project.runStart().catch((thrown) => thrown)
  expect(error.stack).toContain('replicaz')
  expect(error.stack).not.toMatch(/\n +at /)
})

test.each([
  ['only an application that is not rendered', [APPLICATION_SET], [], 'no workload to test. You can name each folder'],
  ['a variable in a number', [createApp({ spec: { replicas: '${COUNT}' } })], [], 'substitute it first'],
  ['a removed API version', [createObject('batch/v1beta1', 'CronJob', 'a')], [], 'Kubernetes 1.25 removed'],
  ['standard input', [APP], ['--manifests', '-'], 'could not read this input again'],
  ['a missing path', [APP], ['--manifests', 'absent'], 'absent: no such file or folder'],
  ['--assume-missing', [APP], ['--assume-missing'], 'is not needed'],
  ['a name that a config file cannot hold', [createApp({ container: readSecret('a/b') })], [], 'shop/secret/a/…'],
])('init stops at %s, and writes nothing', async (_, objects, flags, message) => {
  const project = new Project(directory, objects)
  const { code, err } = await project.initFromManifests(...flags)
  expect([code, err]).toEqual([2, expect.stringContaining(message)])
  if (!flags.includes('--assume-missing')) expect(err).toMatch(/No file was written\.\s*$/)
  expect(readdirSync(project.folder)).toEqual(['package.json'])
})

test('a flag for manifests needs --manifests', async () => {
  expect((await new Project(directory).init('--namespace=shop')).err).toContain('--namespace needs --manifests')
})

test("a chart's flags go into the config file, but no value of a Secret goes into any file", async (context) => {
  useHelm(context, 4)
  const secret = createObject('v1', 'Secret', 'login', { stringData: { url: 'postgres://{{ .Values.db }}' } })
  const app = createApp({ container: { ...readSecret('login'), image: 'acme/web:{{ .Values.tag }}' } })
  const chart = writeChartOf(directory, [secret, app])
  writeFileSync(join(chart, 'prod.yaml'), 'tag: old')
  const project = new Project(directory)
  const flags = ['-f', join(chart, 'prod.yaml'), '--set=db=ann:hunter2,tag=2', '-n', 'shop', '--release=web']
  const { out } = await project.init('--manifests', chart, ...flags)
  expect(out).toContain('--set db reaches a Secret')
  expect(parse(project.read(CONFIG))).toMatchObject({
    set: ['db=placeholder', 'tag=2'],
    namespace: 'shop',
    release: 'web',
  })
  expect(out + readdirSync(project.folder).map(project.read).join()).not.toContain('hunter2')
  expect(await project.runExamples(/rollout/)).toEqual({ 'a rollout completes': 'passed' })
})

test('watch mode watches the folder of manifests that lie outside the project', async () => {
  const project = new Project(directory, [createApp({ kind: 'DaemonSet' })])
  await project.initFromManifests()
  expect(project.read('vitest.config.mts')).toContain("const manifestFolders = ['../k8s']")
})

test('each file of a chart outside the project reruns the tests', async (context) => {
  useHelm(context, 4)
  const chart = writeChartOf(directory, [APP])
  const project = new Project(directory, [])
  await project.init('--manifests', chart)
  expect(project.read('vitest.config.mts')).toContain(`*/)${basename(chart)}/*(`)
})

test('with only a DaemonSet, there is only the check, and an operated database is declared', async () => {
  const database = createObject('postgresql.cnpg.io/v1', 'Cluster', 'db', { spec: { instances: 2 } })
  const project = new Project(directory, [createApp({ kind: 'DaemonSet' }), database])
  expect((await project.initFromManifests()).out).toMatch(/No example test[^]*Cluster db is not tested/)
  expect(project.has('draw.ts')).toBe(false)
  expect(readProvided(project)).toHaveProperty(['shop/cluster/db'], [])
  expect(await project.runStart()).toBe('passed')
})

test.each(['Deployment', 'DaemonSet'])('init says why a %s with nodeName cannot start', async (kind) => {
  const project = new Project(directory, [createApp({ kind, pod: { nodeName: 'big' } })])
  expect((await project.initFromManifests()).out).toContain('they have nodeName big')
})

test('init stops if another file has the name of a test, and writes nothing', async () => {
  const project = new Project(directory, [APP])
  writeFileSync(join(project.folder, 'app.test.ts'), '// A test of the server.')
  const { code, err } = await project.initFromManifests()
  expect([code, err]).toEqual([2, expect.stringMatching(/would have to overwrite \S+app.test.ts/)])
  expect(readdirSync(project.folder)).toEqual(['app.test.ts', 'package.json'])
})

test('package.json keeps its indentation, and is not written if it lacks nothing', async () => {
  const project = new Project(directory, [createApp({ kind: 'DaemonSet' })])
  const path = join(project.folder, 'package.json')
  writeFileSync(path, JSON.stringify(JSON.parse(project.read('package.json')), undefined, '\t'))
  await project.initFromManifests()
  expect(project.read('package.json')).toContain('\n\t\t"vitest"')
  const oneLine = JSON.stringify(JSON.parse(project.read('package.json')))
  writeFileSync(path, oneLine)
  expect((await project.init()).out).toContain('No test was written, because check.test.ts exists')
  expect(project.read('package.json')).toBe(oneLine)
})

test('a values file that a config file may not name is refused, with advice that fits init', async (context) => {
  useHelm(context, 4)
  const project = new Project(directory)
  writeFileSync(project.manifests, 'tag: 2')
  const chart = writeChartOf(directory, [APP])
  mkdirSync(join(chart, '.git'))
  const { err } = await project.init('--manifests', chart, '--values', project.manifests)
  expect(err).toContain('Move the file to either place. Commands other than init')
})
