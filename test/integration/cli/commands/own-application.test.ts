/** A team's first commands on its own manifests, which expect a namespace, a Secret and add-ons from their platform. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { createMachine } from 'xstate'
import { checkCommand } from '#cli/commands/check'
import { drawCommand } from '#cli/commands/draw'
import { inspectCommand } from '#cli/commands/inspect'
import { replayCommand } from '#cli/commands/replay'
import { rulesCommand } from '#cli/commands/rules'
import { runCommand } from '#cli/commands/run'
import { serveCommand } from '#cli/commands/serve'
import { testCommand } from '#cli/commands/test'
import { whyCommand } from '#cli/commands/why'
import { loadConfig } from '#cli/public-api/node'
import { runScenarioTest } from '#cli/public-api/scenario-test'
import { loadScenarios } from '#cli/testing/test-files/load'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { runModel } from '#runtime/testing/model/run-model'
import { createTempDirectory, runCliCommand } from '#test/support/cli'

const directory = createTempDirectory()
const repository = process.cwd()
afterEach(() => process.chdir(repository))

/** Makes a new folder with these files the working directory. */
function enterProject(files: Readonly<Record<string, string>>): void {
  process.chdir(mkdtempSync(join(directory, 'project-')))
  for (const [name, text] of Object.entries(files)) writeFileSync(name, text)
}

const deployment = (metadata: string, container = ''): string => `apiVersion: apps/v1
kind: Deployment
metadata: { name: ledger, ${metadata} }
spec:
  replicas: 2
  selector: { matchLabels: { app: ledger } }
  template:
    metadata: { labels: { app: ledger } }
    spec:
      containers: [{ name: ledger, image: 'registry.example/ledger:1', ports: [{ containerPort: 80 }], ${container} }]
`
const APP = deployment(
  'namespace: finance',
  'env: [{ name: A, valueFrom: { secretKeyRef: { name: login, key: url } } }]',
)
const ROUTED_APP = `${deployment('')}---
{ apiVersion: v1, kind: Service, metadata: { name: ledger }, spec: { selector: { app: ledger }, ports: [{ port: 80 }] } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: ledger }
spec:
  ingressClassName: nginx
  rules:
    - host: ledger.example.com
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: ledger, port: { number: 80 } } } }] }
`
const CONFIG = 'manifests: [app.yaml]\nprovided:\n  namespace/finance: []\n  finance/secret/login: [url]\n'

const scenarioFile = (options: string, body: string): string => `import { scenario } from 'kube-orrery'
import { loadConfig } from 'kube-orrery/node'
export default scenario('ledger', ${options}, ({ cluster, waitForReady, kubectl, request, assert }) => {
  waitForReady({ stableFor: 0 })
  ${body}
}, { lookAhead: 0 })`
const LOAD_CONFIG = "await loadConfig('.')"

const run = (...args: string[]) => runCliCommand(runCommand(), ...args)
const countLines = (text: string, part: string): number => text.split('\n').filter((line) => line.includes(part)).length

describe('manifests whose platform is not declared', () => {
  test('run goes on with placeholders, is inconclusive, and gives the command that declares them', async () => {
    enterProject({ 'app.yaml': APP })
    const { code, out } = await run('app.yaml', '-n', 'sales', '--nodes', '2')
    expect(code).toBe(2)
    expect(out).toContain('  namespace/finance: [] # for Deployment ledger\n  finance/secret/login: [url] # for')
    expect(out).toContain('    orrery init --manifests app.yaml --namespace sales\n')
    expect(out).toContain('INCONCLUSIVE  1 of 1 workload ready')
    expect(out.split('\n').length).toBeLessThan(30)
  })

  test('run lists an image pull Secret among other missing objects, as init does', async () => {
    enterProject({ 'app.yaml': `${APP}      imagePullSecrets: [{ name: pull }]\n` })
    const { out } = await run('app.yaml')
    expect(out).toContain('Your manifests need 3 objects')
    expect(out).toContain('finance/secret/pull: [] # for Deployment ledger')
  })

  test('run passes without an image pull Secret, until provided is given', async () => {
    enterProject({ 'app.yaml': `${deployment('')}      imagePullSecrets: [{ name: pull }]\n` })
    const { code, out } = await run('app.yaml')
    expect([code, out.includes('WARN')]).toEqual([0, false])
    writeFileSync('orrery.config.yaml', 'manifests: [app.yaml]\nprovided: {}\n')
    const declared = await run()
    expect(declared.code).not.toBe(0)
    expect(declared.out + declared.err).toMatch(/app.yaml:11:.*Secret\/default\/pull is missing/)
  })

  test('run lists a probable mistake first, and not as an entry to declare', async () => {
    enterProject({
      'app.yaml': `${APP}---\n{ apiVersion: v1, kind: Secret, metadata: { name: logn, namespace: finance } }`,
    })
    const { code, out } = await run('app.yaml')
    expect(code).toBe(2)
    expect(out).toMatch(/placeholders:\n {2}Probably a mistake: app.yaml:10:.*did you mean finance\/secret\/logn\?/)
    expect(out).not.toContain('login: [url]')
    expect(out).toMatch(/Correct each probable mistake.*\n.*has the other objects, declare them/)
  })

  test('run does not offer to declare a probable mistake', async () => {
    const app = APP.replace('namespace: finance', '')
    enterProject({ 'app.yaml': `${app}---\n{ apiVersion: v1, kind: Secret, metadata: { name: logn } }` })
    const { out } = await run('app.yaml')
    expect([countLines(out, 'Correct each probable mistake'), countLines(out, 'orrery init')]).toEqual([1, 0])
  })

  test('run explains a shared cause once, and ends with the command that derives nodes', async () => {
    const onPool = (name: string, pool: string) =>
      `${deployment('').replaceAll('ledger', name)}      nodeSelector: { pool: ${pool} }\n`
    const workloads = [onPool('one', 'a'), onPool('three', 'a'), onPool('two', 'a'), onPool('unlike', 'b')]
    enterProject({ 'app.yaml': [...workloads, APP].join('---\n') })
    const { code, out } = await run('app.yaml')
    expect([code, countLines(out, 'for the same reason as Deployment default/one')]).toEqual([1, 2])
    expect(out).toContain('asks for a node with pool=b')
    expect(out).toMatch(/Assumptions.*\nFAIL.*\nNOT CHECKED/s)
    expect(out).toMatch(/node labels and sizes.*\n {2}orrery init --manifests app.yaml\n$/)
  })

  test("run tells the simulator's commands from the user's, and explains the later time of its verdict", async () => {
    const external = `apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: login }
spec: { data: [{ secretKey: url, remoteRef: { key: url } }] }`
    enterProject({ 'app.yaml': `${ROUTED_APP}---\n${external}` })
    const { out } = await run('app.yaml', '--look-ahead=10m')
    expect(out).toMatch(/ simulator +kubectl patch externalsecrets/)
    expect(out).toMatch(/ user +kubectl apply/)
    expect(out).toMatch(/steps; the simulator then looked for late failures until (\S+)\n.*checked until \1;/s)
  })

  test.each([
    [
      'names a release that accepts the object',
      '{ type: External, external: { metric: { name: jobs }, target: { type: Value, value: 1 } } }',
      1,
    ],
    [
      'names no release that rejects another field',
      '{ type: Resource, resource: { name: cpu, target: { type: Utilization, averageUtilization: 50 } } }',
      0,
    ],
  ])('run %s', async (_, metric, hintCount) => {
    enterProject({
      'app.yaml': `apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: ledger }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: ledger }
  minReplicas: 0
  maxReplicas: 2
  metrics: [${metric}]`,
    })
    const { code, err } = await run('app.yaml', '--kube-version=1.36')
    expect([code, countLines(err, 'Kubernetes 1.37 accepts')]).toEqual([2, hintCount])
  })

  test('run passes with --assume-missing, and explains its assumptions only with --verbose', async () => {
    enterProject({ 'app.yaml': APP })
    const brief = await run('app.yaml', '--assume-missing')
    expect([brief.code, countLines(brief.out, 'Started'), countLines(brief.out, 'To change this')]).toEqual([0, 1, 0])
    expect(brief.out).toMatch(/^ {2}assumed: Deployment\/finance\/ledger: .* \[unknown-image]$/m)
    const { out } = await run('app.yaml', '--assume-missing', '--verbose')
    expect([countLines(out, 'Started'), countLines(out, 'To change this')]).toEqual([2, 2])
  })

  test('the replay of a run with placeholders is inconclusive too', async () => {
    enterProject({ 'app.yaml': APP })
    const { token } = JSON.parse((await run('app.yaml', '--json')).out)
    const { code, out } = await runCliCommand(replayCommand(), token)
    expect([code, countLines(out, 'finance/secret/login: [url]'), countLines(out, 'differs')]).toEqual([2, 1, 0])
    expect(out).toContain('Add any flag that is advised below to the original command.')
  })

  test('draw assumes what is missing, and says so in one line', async () => {
    enterProject({ 'app.yaml': APP })
    const { code, out, err } = await runCliCommand(drawCommand(), 'app.yaml', '--lifecycle=pods', '--format=json')
    expect([code, out.includes('Running')]).toEqual([0, true])
    expect(err).toMatch(/^The simulator assumed .*: namespace\/finance, finance\/secret\/login\.\n$/)
  })

  test('why assumes the namespace, and answers with the missing Secret', async () => {
    enterProject({ 'app.yaml': APP })
    const why = (...flags: string[]) => runCliCommand(whyCommand(), 'finance/deployment/ledger', 'app.yaml', ...flags)
    expect(await why()).toMatchObject({ code: 0, out: expect.stringMatching(/not ready.*secret.{1,10}login/is) })
    expect(await why('--assume-missing')).toMatchObject({ code: 0, out: expect.stringContaining('2/2 ready') })
  })

  test('tools rules accepts the flag that its error recommends', async () => {
    enterProject({ 'app.yaml': APP })
    expect((await runCliCommand(rulesCommand(), 'node-1', 'app.yaml')).err).toContain('--assume-missing')
    expect((await runCliCommand(rulesCommand(), 'node-1', 'app.yaml', '--assume-missing')).code).toBe(0)
  })
})

describe('a scenario with manifests on the command line', () => {
  const sendsRequest = "assert.ok(request('http://ledger.example.com/').hops.some(({ hop }) => hop === 'ingress'))"

  test('gets an ingress controller for their Ingress, also in a replay', async () => {
    enterProject({ 'app.yaml': ROUTED_APP, 'test.ts': scenarioFile('{}', sendsRequest) })
    const { status, token, assumptions } = JSON.parse((await run('app.yaml', 'test.ts', '--json')).out)
    expect(status).toBe('passed')
    expect(assumptions).toContainEqual(expect.objectContaining({ feature: 'inferred-add-on' }))
    const replayed = await runCliCommand(replayCommand(), token, 'test.ts')
    expect(replayed).toMatchObject({ code: 0, out: expect.not.stringContaining('differs') })
  })

  test('prints after the Events that came before', async () => {
    enterProject({ 'app.yaml': deployment(''), 'test.ts': scenarioFile('{}', "console.log('from the test')") })
    const log = vi.spyOn(console, 'log').mockImplementation((text) => process.stdout.write(`${text}\n`))
    const { out } = await run('app.yaml', 'test.ts').finally(() => log.mockRestore())
    expect(out).toMatch(/Started.*from the test/s)
  })

  test('gets none if the config file turns it off', async () => {
    const files = { 'app.yaml': ROUTED_APP, 'test.ts': scenarioFile('{}', sendsRequest) }
    enterProject({ ...files, 'orrery.config.yaml': 'ingress: false' })
    const { code, out, err } = await run('app.yaml', 'test.ts')
    expect([code, out + err]).toEqual([2, expect.stringContaining('is not a node, a Service or a load balancer')])
  })

  test.each([
    ['takes --namespace as its default', '{}', ['app.yaml'], 'sales'],
    ['takes it for its own manifests too', "{ manifests: 'app.yaml' }", [], 'sales'],
    ['keeps a namespace of its own', "{ manifests: 'app.yaml', namespace: 'own' }", [], 'own'],
  ])('%s', async (_, options, paths, namespace) => {
    const body = `assert.equal(cluster.get('deployments', 'ledger').metadata.namespace, '${namespace}')`
    enterProject({ 'app.yaml': deployment(''), 'test.ts': scenarioFile(options, body) })
    expect((await run(...paths, 'test.ts', '-n', 'sales')).code).toBe(0)
  })
})

test('serve applies the keys of a config file without manifests to those of --apply', async () => {
  enterProject({ 'app.yaml': APP, 'orrery.config.yaml': 'provided:\n  namespace/finance: []' })
  const { code, err } = await runCliCommand(serveCommand(), '--port=0', '--kubeconfig=config', '--apply', 'app.yaml')
  expect([code, err]).toEqual([1, expect.stringContaining('login')])
})

describe('a config file with manifests', () => {
  const files = { 'app.yaml': APP, 'orrery.config.yaml': CONFIG }

  test.each([
    ['run', runCommand, [], 'PASS  1 of 1 workload ready'],
    ['check', checkCommand, ['--experiment=deploy'], 'PASS'],
    ['draw', drawCommand, ['--timeline', '--format=json'], 'ledger'],
    ['why', whyCommand, ['finance/deployment/ledger'], 'ledger'],
  ])('%s needs no path, and assumes no object', async (_, command, args, expected) => {
    enterProject(files)
    const { code, out, err } = await runCliCommand(command(), ...args)
    expect([code, out, err]).toEqual([0, expect.stringContaining(expected), ''])
    expect(out).not.toContain('[placeholder]')
  })

  test.each([
    ['run', runCommand],
    ['check', checkCommand],
    ['inspect', inspectCommand],
  ])('%s fails for an object that is not declared', async (_, command) => {
    enterProject({ ...files, 'app.yaml': APP.replace('login', 'logn') })
    const { code, out, err } = await runCliCommand(command())
    expect([code, out + err]).toEqual([1, expect.stringContaining('logn')])
  })

  test.each([
    ['passes for a declared object', APP, 0],
    ['fails for a name that the change has misspelt', APP.replace('login', 'logn'), 1],
    ['fails for a key that is not declared', APP.replace('key: url', 'key: user'), 1],
  ])('check --base %s', async (_, changed, expected) => {
    enterProject({ ...files, 'app.yaml': changed, 'base.yaml': APP })
    const { code, out } = await runCliCommand(checkCommand(), '--base=base.yaml', '--experiment=deploy', '--verbose')
    expect([code, out]).toEqual([expected, expect.not.stringContaining('[placeholder]')])
  })

  test('why runs them if the server of its kubeconfig has ended', async () => {
    const entry = (part: string, fields: object) => [{ name: 'orrery', [part]: fields }]
    const kubeconfig = {
      clusters: entry('cluster', { server: 'https://127.0.0.1:1', 'certificate-authority-data': '' }),
      users: entry('user', { 'client-certificate-data': '', 'client-key-data': '' }),
    }
    enterProject({ ...files, 'orrery.kubeconfig': JSON.stringify(kubeconfig) })
    vi.stubEnv('KUBECONFIG', '')
    const { code, err } = await runCliCommand(whyCommand(), 'finance/deployment/ledger')
    vi.unstubAllEnvs()
    expect([code, err]).toEqual([0, expect.stringContaining('does not answer')])
  })

  test("the command that repeats a finding of check names no path, so that it uses the file's other keys", async () => {
    const recreated = ROUTED_APP.replace('replicas: 2', 'replicas: 2\n  strategy: { type: Recreate }')
    enterProject({ 'app.yaml': recreated, 'orrery.config.yaml': 'manifests: [app.yaml]' })
    await runCliCommand(checkCommand(), '--experiment=rollout', '--no-verify', '--markdown=report.md')
    expect(readFileSync('report.md', 'utf8')).toContain('orrery check --no-verify --experiment rollout')
  })

  test('check --fix changes nothing outside the working directory', async () => {
    writeFileSync(join(directory, 'other.yaml'), APP)
    enterProject({ 'orrery.config.yaml': 'manifests: [../other.yaml]' })
    const { code, err } = await runCliCommand(checkCommand(), '--fix')
    expect([code, err]).toEqual([2, expect.stringContaining('outside the working directory')])
  })

  test.each([
    ['without manifests', '{}'],
    ['with loadConfig', LOAD_CONFIG],
  ])('a scenario %s gets them once', async (_, options) => {
    enterProject({ ...files, 'test.ts': scenarioFile(options, '') })
    const { code, out } = await run('test.ts')
    expect([code, countLines(out, 'Deployment/ledger')]).toEqual([0, 1])
    expect((await runCliCommand(testCommand(), 'test.ts', '--seeds=1', '--faults=none')).code).toBe(0)
  })

  test("a model with loadConfig gets no warning that the file's options were ignored", async () => {
    const model = `import { createMachine } from 'xstate'
import { loadConfig } from 'kube-orrery/node'
export default {
  machine: createMachine({ initial: 'running', states: { running: { on: { restart: 'running' } } } }),
  cluster: ${LOAD_CONFIG},
  events: { restart: (c) => void c.kubectl('rollout restart deployment/ledger -n finance') },
  states: { running: (c) => c.deployment('ledger', { namespace: 'finance' }).rolledOut },
}`
    enterProject({ ...files, 'orrery.config.yaml': `${CONFIG}nodes: 2`, 'model.ts': model })
    const result = await runCliCommand(testCommand(), 'model.ts')
    expect(result).toMatchObject({ code: 0, out: expect.not.stringContaining('ignored-options') })
  })

  test('the recording of a test with loadConfig needs no files, and its replay begins after the set-up', async () => {
    const body = "kubectl('scale deployment/ledger --replicas=3')\n waitForReady({ stableFor: 0 })"
    enterProject({
      'app.yaml': ROUTED_APP,
      'orrery.config.yaml': "manifests: [app.yaml]\nnodePools: [{ name: a, size: 2 }]\nwarnings: { '*': fail }",
      'test.ts': scenarioFile(LOAD_CONFIG, body),
    })
    const { token } = JSON.parse((await run('test.ts', '--json')).out)
    const judged = await runCliCommand(replayCommand(), token, 'test.ts')
    expect(judged).toMatchObject({ code: 0, out: expect.not.stringContaining('differs') })
    enterProject({})
    const { out } = await runCliCommand(replayCommand(), token)
    expect([countLines(out, 'Started'), out]).toEqual([1, expect.stringMatching(/ledger +3\/3/)])
    expect(countLines((await runCliCommand(replayCommand(), token, '--verbose')).out, 'Started')).toBe(3)
  })

  test("a model whose setup calls createCluster has the file's warnings, unless it has its own", async () => {
    enterProject({ 'orrery.config.yaml': 'nodes: 1\nwarnings: { unseen-step: fail }' })
    const app = await loadConfig('.')
    const model = {
      machine: createMachine({ initial: 'a', states: { a: { on: { go: 'b' } }, b: {} } }),
      setup: () => createCluster(app),
      events: { go: () => undefined },
      states: { a: (c: Cluster) => c.node('node-1').ready, b: (c: Cluster) => c.node('node-1').ready },
    }
    const [configured, own] = [await runModel(model), await runModel({ ...model, warnings: { 'unseen-step': 'warn' } })]
    expect([configured.status, own.status]).toEqual(['failed', 'passed'])
  })

  test.each([
    ['a rejected object', ROUTED_APP.replace('{ port: 80 }', '{ port: -1 }'), 'spec.ports[0].port'],
    ['a missing object', `${ROUTED_APP}---\n${APP}`, 'finance/login is missing'],
  ])('%s is reported by the first test of a file, without assumptions', async (_, app, cause) => {
    const config = 'manifests: [app.yaml]\nprovided: {}'
    enterProject({ 'app.yaml': app, 'orrery.config.yaml': config, 'test.ts': scenarioFile(LOAD_CONFIG, '') })
    const [scenario] = await loadScenarios('test.ts')
    const report = (name: string) => runScenarioTest({ ...scenario!, name }, {}).then(() => '', String)
    const [first, second, retried] = [await report('first'), await report('second'), await report('first')]
    expect([first, retried]).toEqual([expect.stringContaining(cause), expect.stringContaining(cause)])
    expect(first).not.toMatch(/Assumptions|Why is/)
    expect(second).toContain('for the same reason as in the test "first"')
    expect(second).not.toContain(cause)
  })

  test("a test with loadConfig has the file's warnings without the command line", async () => {
    const body = "kubectl('scale deployment/ledger -n finance --replicas=1')"
    const config = `${CONFIG}warnings: { unchecked-action: fail }`
    enterProject({ ...files, 'orrery.config.yaml': config, 'test.ts': scenarioFile(`{ ...(${LOAD_CONFIG}) }`, body) })
    const [scenario] = await loadScenarios('test.ts')
    await expect(runScenarioTest(scenario!, {})).rejects.toThrow('unchecked-action')
  })
})
