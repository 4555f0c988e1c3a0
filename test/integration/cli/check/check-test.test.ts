/** The cases of `checkTest` without a test runner around them, and the same baseline under `orrery check`. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { checkCommand } from '#cli/commands/check'
import { createCheckCases } from '#cli/public-api/check-test'
import { type ConfiguredOptions, loadConfig } from '#cli/public-api/node'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { object, selector, service, web } from '#test/support/fixtures/manifest-check'

const directory = createTempDirectory()
const COMMANDS = { npm: 'update', direct: 'update' }
const HEALTHY = [web({ replicas: 1 }), service()]
const STRAY_SERVICE = object('v1', 'Service', { selector: { app: 'wbe' }, ports: [{ port: 80 }] }, { name: 'stray' })

let folder = ''
const baselineFile = () => join(folder, 'orrery.baseline.yaml')

beforeEach(() => {
  folder = mkdtempSync(join(directory, 'project-'))
})
afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
})

function writeProject(manifests: readonly object[], check: object = {}, options: object = {}): void {
  writeFileSync(join(folder, 'app.yaml'), manifests.map((each) => JSON.stringify(each)).join('\n---\n'))
  const config = {
    manifests: ['app.yaml'],
    nodes: 1,
    zones: 1,
    ...options,
    check: { experiments: ['deploy'], lookAhead: 0, timeout: '1m', ...check },
  }
  writeFileSync(join(folder, 'orrery.config.yaml'), JSON.stringify(config))
}

interface RunOptions {
  readonly isUpdate?: boolean
  readonly only?: string
  readonly edit?: (app: ConfiguredOptions) => ConfiguredOptions
}

/** Returns the status of each case, and the message of each that has failed. */
async function runCases({ isUpdate = false, only, edit = (app) => app }: RunOptions = {}) {
  const all = createCheckCases(edit(await loadConfig(folder)), COMMANDS)
  const testFile = {}
  const cases = all.filter(({ name }) => (only ?? name) === name)
  const outcomes = await Promise.all(cases.map(({ run }) => run({ testFile, isUpdate })))
  return {
    statuses: Object.fromEntries(cases.map(({ name }, i) => [name, outcomes[i]?.status])),
    messages: outcomes.flatMap((outcome) => (outcome.status === 'failed' ? outcome.error.message : [])),
  }
}

const toLines = (message = ''): string[] => message.replaceAll(/[\w./-]*\/(?=app\.yaml|orrery\.)/g, '').split('\n')

const named = (name: string, container: object) => {
  const labels = { app: name }
  const { spec } = Reflect.get(web({}, {}, container).spec, 'template')
  return object(
    'apps/v1',
    'Deployment',
    { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    { name },
  )
}
const serviceOf = (name: string) =>
  object('v1', 'Service', { selector: { app: name }, ports: [{ port: 80 }] }, { name })
const ABRUPT = ['a', 'b'].flatMap((name) => [named(name, { image: 'shop/web', lifecycle: undefined }), serviceOf(name)])

test('the default cases are the start and five experiments', async () => {
  writeProject(HEALTHY, { experiments: undefined })
  const names = createCheckCases(await loadConfig(folder), COMMANDS).map(({ name }) => name)
  expect(names).toEqual(['start', 'reapply', 'rollout', 'pod-loss', 'drain', 'node-loss'])
})

test('a second call for the same config file is refused, because it would share the baseline', async () => {
  writeProject(HEALTHY)
  const app = await loadConfig(folder)
  const testFile = {}
  const [first, second] = [app, { ...app, nodes: 2 }].flatMap((each) => createCheckCases(each, COMMANDS))
  expect(await first?.run({ testFile })).toEqual({ status: 'passed' })
  await expect(second?.run({ testFile })).rejects.toThrow('checkTest is called twice')
})

test('options that do not come from loadConfig are refused', () => {
  expect(() => createCheckCases({ manifests: 'k8s/' }, COMMANDS)).toThrow('app must come from loadConfig')
})

test('the first run has two lines for each cause, with the places of copied manifests, and writes nothing', async () => {
  writeProject([...ABRUPT, STRAY_SERVICE], { experiments: ['rollout'] })
  const edit = (app: ConfiguredOptions) => ({ ...app, manifests: structuredClone(app.manifests ?? []) })
  const { statuses, messages } = await runCases({ edit })
  expect(statuses).toEqual({ start: 'failed', rollout: 'failed' })
  expect(toLines(messages[0])).toEqual([
    'The manifest check found 1 error, 2 new warnings in 1 group.',
    '',
    'ERROR  Service/default/stray (app.yaml:9) [selector-mismatch in start]',
    expect.stringMatching(/^ {2}requests to port 80 fail.* Fix: /),
    'WARNING  Deployment/default/a (app.yaml:1), b (app.yaml:5) [dropped-requests in rollout]',
    expect.stringMatching(/^ {2}a: \d+ of \d+ requests.* Fix: .* Try lifecycle: .* seconds: 5 .* in the container\.$/),
    '',
    'To live with an error, add its line to check.suppress in orrery.config.yaml, with your reason:',
    '  - { object: "Service/default/stray", cause: "selector-mismatch", reason: "WHY" }',
    'To accept all but the errors in orrery.baseline.yaml, run: update',
    expect.stringMatching(/^Upgrades are not tested. To test them, set check.baseRef /),
    expect.stringMatching(/^Checked 2 workloads in \d+ runs\. Downtime is not compared/),
    expect.stringMatching(/^\d+ assumptions? \(/),
  ])
  expect(messages[1]).toMatch(/^The manifest check found 2 new warnings in 1 group\.\n\nWARNING/)
  expect(existsSync(baselineFile())).toBe(false)
})

test('in GitHub Actions, each finding is one annotation, at its path from the root of the repository', async () => {
  mkdirSync(join(folder, '.git'))
  folder = join(folder, '100%, tests')
  mkdirSync(folder)
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { host: 'hunter2-hunter2' } }
  const spread = [
    { maxSkew: 1, topologyKey: 'hunter2-hunter2', whenUnsatisfiable: 'ScheduleAnyway', labelSelector: selector },
  ]
  const manifests = [...ABRUPT, STRAY_SERVICE, web({ replicas: 1 }, { topologySpreadConstraints: spread }), secret]
  writeProject(manifests, { experiments: ['rollout'] })
  vi.stubEnv('GITHUB_ACTIONS', 'true')
  vi.stubEnv('GITHUB_WORKSPACE', dirname(directory))
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  await runCases()
  const commands = write.mock.calls.map(([text]) => String(text)).filter((text) => text.startsWith('::'))
  const file = 'file=100%25%2C tests/app.yaml'
  expect(commands.map((text) => text.split('::')[1]).sort()).toEqual([
    `error ${file},line=9,title=kube-orrery%3A selector-mismatch`,
    `warning ${file},line=1,title=kube-orrery%3A dropped-requests`,
    `warning ${file},line=11,title=kube-orrery%3A missing-topology`,
    `warning ${file},line=5,title=kube-orrery%3A dropped-requests`,
  ])
  for (const command of commands) expect(command).toMatch(/^.*%0A {2}.* Fix: .*\n$/)
  expect(commands.join('')).toContain('<redacted>')
  expect(commands.join('')).not.toContain('hunter2')
})

test.each([
  ['no reason', {}, 'failed'],
  ['a blank reason', { reason: ' ' }, 'failed'],
  ['the printed placeholder', { reason: 'WHY' }, 'failed'],
  ['a reason', { reason: 'It is for later.' }, 'passed'],
])('an error that is suppressed with %s gets its verdict', async (_, fields, start) => {
  writeProject([...HEALTHY, STRAY_SERVICE], { suppress: [{ cause: 'selector-mismatch', ...fields }] })
  expect((await runCases()).statuses).toEqual({ start })
})

describe('a workload that does not start', () => {
  const broken = web({ replicas: 1 }, {}, { envFrom: [{ secretRef: { name: 'db' } }] })

  test('skips the other cases, says why, and cannot be accepted', async () => {
    writeProject([broken], { experiments: ['rollout'] })
    const { statuses, messages } = await runCases({ isUpdate: true })
    expect(statuses).toEqual({ start: 'failed', rollout: 'skipped' })
    expect(messages[0]).toContain('There is no Secret db')
    expect(existsSync(baselineFile())).toBe(false)
  })

  test('fails a run that selects only another case', async () => {
    writeProject([broken], { experiments: ['rollout'] })
    expect((await runCases({ only: 'rollout' })).statuses).toEqual({ rollout: 'failed' })
  })

  test('has two lines for each rejected object, missing object and missing key, all in one run', {
    tags: 'update',
  }, async () => {
    const env = [{ name: 'URL', valueFrom: { secretKeyRef: { name: 'login', key: 'url' } } }]
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'Shop' } }
    const manifests = [broken, named('a', { env }), service({ ports: [{ port: 70_000, targetPort: 80 }] }), namespace]
    writeProject(manifests, { experiments: ['rollout'] }, { provided: { 'secret/login': [] } })
    const { statuses, messages } = await runCases({ isUpdate: true })
    expect(statuses).toEqual({ start: 'failed', rollout: 'skipped' })
    expect(toLines(messages[0])).toMatchInlineSnapshot(`
      [
        "The manifest check found 4 errors.",
        "",
        "ERROR  Service/default/web (app.yaml:5) [rejected in start]",
        "  the API server rejects spec.ports[0].port: Invalid value: 70000: must be between 1 and 65535, inclusive. Fix: Correct what the error names.",
        "ERROR  Namespace/Shop (app.yaml:7) [rejected in start]",
        "  the API server rejects metadata.name: Invalid value: "Shop": a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc'). Fix: Correct what the error names.",
        "ERROR  Deployment/default/a (app.yaml:3) [missing-reference in start]",
        "  spec.template.spec.containers[0].env[0]: Secret/default/login has no key url. Fix: If it has this key on your cluster, add the key under \`provided\`: 'default/secret/login': ['url']",
        "ERROR  Deployment/default/web (app.yaml:1) [missing-reference in start]",
        "  spec.template.spec.containers[0].envFrom[0]: Secret/default/db is missing. Fix: If your cluster has this object, list it under \`provided\`: 'default/secret/db': []",
        "",
        "The application does not start, so the other experiments were skipped, and nothing can be accepted yet.",
      ]
    `)
    expect(existsSync(baselineFile())).toBe(false)
  })

  const hook = { name: 'migrate', annotations: { 'helm.sh/hook': 'pre-install' } }
  const failing = { restartPolicy: 'Never', containers: [{ name: 'a', image: 'busybox', command: ['false'] }] }
  test.each([
    ['rejected', object('networking.k8s.io/v1', 'Ingress', { rules: [{ host: 'CHANGEME' }] })],
    ['hook-failed', object('batch/v1', 'Job', { backoffLimit: 0, template: { spec: failing } }, hook)],
  ])('with the error %s, the rest is checked, and nothing passes or is accepted', async (cause, faulty) => {
    writeProject([...ABRUPT.slice(0, 2), faulty], { experiments: ['rollout'] })
    const { statuses, messages } = await runCases({ isUpdate: true })
    expect(statuses).toEqual({ start: 'failed', rollout: 'skipped' })
    expect(messages[0]?.match(/(?<=\[)[\w-]+(?= in )/g)).toEqual([cause, 'dropped-requests'])
    expect(messages[0]).toContain(`The rest was checked without ${faulty.kind}/default/`)
    expect(existsSync(baselineFile())).toBe(false)
  })

  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' }
  const autoscaler = object('autoscaling/v2', 'HorizontalPodAutoscaler', { scaleTargetRef, maxReplicas: 0 })
  const budget = (spec: object) =>
    object('policy/v1', 'PodDisruptionBudget', { selector: { matchLabels: { app: 'a' } }, ...spec })
  const listCauses = async () => (await runCases()).messages[0]?.match(/(?<=\[)[\w-]+(?= in )/g)
  test.each([
    ['an autoscaler, whose budget blocks only a single replica', [autoscaler, budget({ minAvailable: 1 })]],
    ['a budget', [budget({ minAvailable: -1 })]],
    ['a workload, whose Service then selects nothing', [web({ replicas: -1 }), service()]],
    ['a ConfigMap that no pod reads', [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'Notes' } }]],
  ])('the rejection of %s hides no finding, and adds none', async (_, faulty) => {
    writeProject([...ABRUPT.slice(0, 2), ...faulty], { experiments: ['rollout'] })
    expect((await listCauses())?.filter((cause) => cause !== 'rejected')).toEqual(['dropped-requests'])
  })

  test('is reported beside a rejected budget, but not if it needs the rejected object', async () => {
    writeProject([web({ replicas: 1 }, {}, { image: 'busybox', command: ['false'] }), budget({ minAvailable: -1 })])
    expect(await listCauses()).toEqual(['rejected', 'crash'])
    writeProject([broken, { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, data: { 'a b': '' } }])
    expect(await listCauses()).toEqual(['rejected'])
  })

  test('a faulty object is reported if there is nothing else to check', async () => {
    writeProject([object('batch/v1', 'CronJob', { schedule: 'never' })], { experiments: ['rollout'] })
    expect((await runCases()).messages[0]).toMatch(/CronJob\/default\/web .*\[rejected/)
  })

  test('has an entry for a rejected object without `provided` too', async () => {
    writeProject([...HEALTHY, serviceOf('Web')])
    expect(toLines((await runCases()).messages[0])[2]).toBe(
      'ERROR  Service/default/Web (app.yaml:5) [rejected in start]',
    )
  })

  test("starts with the config file's placeholders, in its namespace", async () => {
    writeProject([broken], {}, { namespace: 'shop', provided: { 'secret/db': [] } })
    expect((await runCases()).statuses).toEqual({ start: 'passed' })
  })
})

test.each([false, true])('a check that tests no workload fails (allowUntested: %s)', async (allowUntested) => {
  writeProject([web({ replicas: 0 })], { allowUntested })
  const { messages } = await runCases({ isUpdate: true })
  expect(messages).toEqual([expect.stringContaining('no workload was tested')])
  expect(messages[0]).not.toContain('To accept')
  expect(existsSync(baselineFile())).toBe(false)
})

test('a Secret value in a finding reaches neither the report nor the baseline', async () => {
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { host: 'hunter2-hunter2' } }
  const spread = [
    { maxSkew: 1, topologyKey: 'hunter2-hunter2', whenUnsatisfiable: 'ScheduleAnyway', labelSelector: selector },
  ]
  writeProject([web({ replicas: 1 }, { topologySpreadConstraints: spread }), secret])
  const { messages } = await runCases()
  await runCases({ isUpdate: true })
  for (const text of [messages.join(), readFileSync(baselineFile(), 'utf8')]) {
    expect(text).toContain('<redacted>')
    expect(text).not.toContain('hunter2')
  }
})

test('a pasted copy of an object is a warning that names both places', async () => {
  writeProject([...HEALTHY, service()])
  expect(toLines((await runCases()).messages[0]).slice(2, 4)).toEqual([
    'WARNING  Service/default/web (app.yaml:5) [repeated-object in start]',
    expect.stringContaining('is defined 2 times, at app.yaml:3 and app.yaml:5.'),
  ])
})

test('the longest outages are named until the baseline has them', async () => {
  writeProject([...HEALTHY, STRAY_SERVICE], { experiments: ['pod-loss'] })
  for (const isUpdate of [false, true])
    expect((await runCases({ isUpdate })).messages[0]).toMatch(/^Down in pod-loss: web \d+s\.$/m)
  expect((await runCases()).messages[0]).not.toContain('Down in')
})

test('a workload of the baseline that has vanished is named', async () => {
  writeProject([...HEALTHY, STRAY_SERVICE])
  writeFileSync(
    baselineFile(),
    'format: 1\nexperiments: [drain]\ndowntime: { Deployment/default/cart: { drain: 0s } }\n',
  )
  expect((await runCases()).messages[0]).toContain(
    'It lists Deployment/default/cart, which your manifests no longer have.',
  )
})

test('an update keeps the downtime of a workload whose error is suppressed without a reason', async () => {
  const manifests = [web({ replicas: 2, strategy: { type: 'Recreate' } }), service()]
  writeProject(manifests, { experiments: ['rollout'], suppress: [{ cause: 'update-strategy' }] })
  const figures = 'downtime:\n  Deployment/default/web:\n    rollout: 0s\n'
  writeFileSync(baselineFile(), `format: 1\nexperiments: [rollout]\n${figures}`)
  const { messages } = await runCases({ isUpdate: true })
  expect(messages[0]).toMatch(/has not accepted this downtime.*\n {2}Deployment\/default\/web: rollout 0s → \d+s$/m)
  expect(readFileSync(baselineFile(), 'utf8')).toContain(figures)
})

test('with a base, an unknown workload is paired only with one that the same change removes', async () => {
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], { cwd: folder })
  const commit = (name: string) => {
    writeProject([named(name, {})], { experiments: ['upgrade', 'pod-loss'], baseRef: 'main' })
    git('add', '.')
    git('commit', '--quiet', '--allow-empty', '--message', name)
  }
  vi.stubEnv('ORRERY_BASE_REF', '')
  git('init', '--quiet', '--initial-branch', 'main')
  writeFileSync(
    baselineFile(),
    'format: 1\nexperiments: [pod-loss]\ndowntime: { Deployment/default/db: { pod-loss: 0s } }\n',
  )
  commit('db')
  commit('store')
  expect((await runCases({ only: 'pod-loss' })).messages[0]).toContain('the vanished Deployment/default/db')
  for (const name of ['store', 'cache']) {
    commit(name)
    expect((await runCases({ only: 'pod-loss' })).statuses).toEqual({ 'pod-loss': 'passed' })
  }
})

test('a filtered update keeps the entries of the other cases', async () => {
  writeProject(HEALTHY, { experiments: ['reapply'] })
  const entry = '  - object: Pod/default/gone\n    cause: bare-pod\n    experiments: [deploy]\n'
  writeFileSync(baselineFile(), `format: 1\nexperiments: [deploy]\nwarnings:\n${entry}`)
  await runCases({ isUpdate: true, only: 'reapply' })
  expect(readFileSync(baselineFile(), 'utf8')).toContain(`experiments: [deploy, reapply]\nwarnings:\n${entry}`)
  await runCases({ isUpdate: true })
  expect(readFileSync(baselineFile(), 'utf8')).toContain('warnings: []')
})

describe('orrery check', () => {
  const WITH_WARNING = [
    web({ replicas: 1 }, {}, { image: 'shop/web' }),
    service({
      ports: [
        { name: 'dns', port: 53, protocol: 'UDP' },
        { name: 'http', port: 80 },
      ],
    }),
  ]
  const check = (...args: string[]) =>
    runCliCommand(checkCommand(), '--config', join(folder, 'orrery.config.yaml'), '--no-verify', ...args)

  test("holds only the config file's own manifests to the baseline", async () => {
    writeProject(WITH_WARNING)
    writeFileSync(baselineFile(), 'format: 1\nexperiments: [deploy]\n')
    expect(await check()).toMatchObject({ code: 1, out: expect.stringContaining('[undeclared-port] new') })
    expect(await check(join(folder, 'app.yaml'))).toMatchObject({
      code: 0,
      out: expect.not.stringContaining('baseline'),
    })
  })

  test('does not miss an upgrade that the config file lists for checkTest', async () => {
    writeProject(HEALTHY, { experiments: ['upgrade'], baseRef: 'main', lookAhead: 0 })
    expect(await check()).toMatchObject({ code: 0 })
    expect(await check('--experiment', 'upgrade')).toMatchObject({ code: 2 })
  })

  test('writes a baseline that checkTest accepts', async () => {
    writeProject(WITH_WARNING)
    vi.stubEnv('ORRERY_UPDATE', '1')
    expect(await check()).toMatchObject({
      code: 0,
      out: expect.stringContaining('1 accepted warning and 1 untested object'),
    })
    expect(await check(join(folder, 'app.yaml'))).toMatchObject({
      code: 2,
      err: expect.stringContaining('own manifests'),
    })
    vi.unstubAllEnvs()
    expect((await runCases()).statuses).toEqual({ start: 'passed' })
  })

  test('does not take the baseline for a manifest', async () => {
    writeProject(HEALTHY)
    writeFileSync(baselineFile(), 'format: 1\nexperiments: [deploy]\n')
    expect(await check(folder)).toMatchObject({ code: 0, err: expect.not.stringContaining('baseline') })
  })
})
