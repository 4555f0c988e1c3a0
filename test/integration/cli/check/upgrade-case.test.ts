/** The case `upgrade` of `checkTest`, in real Git repositories. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { prepareUpgrade } from '#cli/check/suite/upgrade/case'
import { CONFIG_ORIGIN } from '#cli/input/config'
import { createCheckCases } from '#cli/public-api/check-test'
import { type LoadConfigOptions, loadConfig } from '#cli/public-api/node'
import type { ApiObject } from '#protocol/objects'
import { createTempDirectory } from '#test/support/cli'
import { object } from '#test/support/fixtures/manifest-check'
import { useHelm } from '#test/support/helm'
import { IS_SOAK } from '#test/support/soak'

const directory = createTempDirectory()
let root = ''

const git = (...args: string[]): string =>
  execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], {
    cwd: root,
    encoding: 'utf8',
    stdio: 'pipe',
  }).trim()

type Files = Readonly<Record<string, string | object>>

function write(files: Files): void {
  for (const [name, content] of Object.entries(files)) {
    const text =
      typeof content === 'string'
        ? content
        : [content]
            .flat()
            .map((each) => JSON.stringify(each))
            .join('\n---\n')
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
}

function commit(files: Files): string {
  write(files)
  git('add', '.')
  git('commit', '--allow-empty', '-m', 'Change')
  return git('rev-parse', 'HEAD')
}

const config = (options: object = {}, check: object = {}) => ({
  'orrery.config.yaml': {
    manifests: ['k8s'],
    nodes: 1,
    zones: 1,
    ...options,
    check: { baseRef: 'main', experiments: ['upgrade'], lookAhead: 0, timeout: '1m', ...check },
  },
})

function deployment({ tier = 'a', image = 'web:1', claim = '' } = {}) {
  const labels = { app: 'web', tier }
  const containers = [{ name: 'web', image, volumeMounts: claim ? [{ name: 'data', mountPath: '/data' }] : [] }]
  const volumes = claim ? [{ name: 'data', persistentVolumeClaim: { claimName: claim } }] : []
  const template = { metadata: { labels }, spec: { containers, volumes } }
  return object('apps/v1', 'Deployment', { selector: { matchLabels: labels }, template }, { name: 'web' })
}
const web = (options?: Parameters<typeof deployment>[0]) => ({ 'k8s/web.yaml': deployment(options) })
const claim = (name: string) =>
  object(
    'v1',
    'PersistentVolumeClaim',
    { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    { name },
  )
const job = (image: string) =>
  object(
    'batch/v1',
    'Job',
    { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'a', image }] } } },
    { name: 'migrate' },
  )
const CHART = { 'k8s/Chart.yaml': 'apiVersion: v2\nname: shop\nversion: 1.0.0\n' }

beforeEach(() => {
  root = join(mkdtempSync(join(directory, 'project-')), 'shop')
  mkdirSync(root)
  git('init', '--initial-branch=main')
  vi.stubEnv('ORRERY_BASE_REF', '')
})
afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
})

/** Returns the base without simulating anything, or why there is none. */
async function findBase(folder = root, options: LoadConfigOptions = {}) {
  const app = await loadConfig(folder, options)
  const prepared = await prepareUpgrade(app, Reflect.get(app, CONFIG_ORIGIN)())
  if ('base' in prepared) return prepared.base
  return { skipped: prepared.result.skipReason, failed: prepared.result.problems[0]?.subjects[0]?.message }
}

/** Returns the status of the case, and all that it has printed. */
async function runCase(folder = root) {
  let text = ''
  vi.spyOn(process.stderr, 'write').mockImplementation((chunk) => Boolean((text += chunk)))
  const cases = createCheckCases(await loadConfig(folder), { npm: 'update', direct: 'update' })
  const outcome = await cases.find(({ name }) => name === 'upgrade')?.run({ testFile: {} })
  return { status: outcome?.status, text: outcome?.status === 'failed' ? text + outcome.error.message : text }
}

describe('the base', () => {
  test('of a pull request is the merge base, and that of its merge commit is the tip of the branch', async () => {
    const fork = commit({ ...config(), ...web() })
    const tip = commit({ 'README.md': '' })
    git('checkout', '-b', 'change', fork)
    commit(web({ image: 'web:2' }))
    commit({ 'notes.md': '' })
    expect(await findBase()).toMatchObject({ commit: fork })
    git('checkout', '--detach', 'main')
    git('merge', '--no-ff', 'change')
    expect(await findBase()).toMatchObject({ commit: tip })
  })

  test('of a push is the first parent or ORRERY_BASE_REF, and that of uncommitted edits is HEAD', async () => {
    const first = commit({ ...config(), ...web() })
    expect(await findBase()).toMatchObject({ skipped: 'the repository has no earlier commit' })
    const second = commit(web({ image: 'web:2' }))
    const third = commit(web({ image: 'web:3' }))
    vi.stubEnv('ORRERY_BASE_REF', first)
    expect(await findBase()).toMatchObject({ commit: first })
    vi.stubEnv('ORRERY_BASE_REF', '0'.repeat(40))
    write({ 'k8s/notes.txt': '', ...config({ seed: 2 }) })
    expect(await findBase()).toMatchObject({ commit: second })
    write({ 'k8s/new.yaml': claim('data') })
    expect(await findBase()).toMatchObject({ commit: third })
    commit({})
    commit({ 'k8s/notes.txt': 'edited' })
    expect(await findBase()).toMatchObject({ skipped: expect.stringContaining('no change in any input') })
  })

  test('is missing in a shallow clone, until the printed command has run', async () => {
    const first = commit({ ...config({}, { baseRef: 'origin/main' }), ...web() })
    git('checkout', '-b', 'change')
    commit(web({ image: 'web:2' }))
    git('clone', '--depth=1', '--branch=change', pathToFileURL(root).href, '../clone')
    root = join(root, '../clone')
    const args = ['fetch', '--unshallow', 'origin', 'main:refs/remotes/origin/main']
    expect(await findBase()).toMatchObject({ failed: expect.stringContaining(args.join(' ')) })
    git(...args)
    expect(await findBase()).toMatchObject({ commit: first })
  })

  test('of a push is missing in a shallow clone, whose only commit is not the first', async () => {
    commit({ ...config(), ...web() })
    commit(web({ image: 'web:2' }))
    git('clone', '--depth=1', pathToFileURL(root).href, '../clone')
    expect(await findBase(join(root, '../clone'))).toMatchObject({
      failed: expect.stringContaining('fetch --unshallow'),
    })
  })

  test('is in the repository of the manifests, and is transformed too', async () => {
    const first = commit(web())
    commit(web({ image: 'web:2' }))
    write({ '../tests/orrery.config.yaml': config({ manifests: ['../shop/k8s'] })['orrery.config.yaml'] })
    const transform = (objects: ApiObject[]) => JSON.parse(JSON.stringify(objects).replace('web:', 'filled:'))
    const base = await findBase(join(root, '../tests'), { transform })
    expect(base).toMatchObject({ commit: first })
    expect(JSON.stringify(base)).toContain('filled:1')
  })

  test('cannot get the edits that a test makes after loadConfig', async () => {
    commit({ ...config(), ...web() })
    const app = await loadConfig(root)
    const edited = { ...app, manifests: [...(app.manifests ?? []), claim('data')] as ApiObject[] }
    expect(JSON.stringify(await prepareUpgrade(edited, Reflect.get(app, CONFIG_ORIGIN)()))).toContain(
      'option transform',
    )
  })

  test('has the ignored inputs, and the settings of its own config file, also if that is code', async () => {
    const source =
      "import { namespace } from './shared.ts'\nexport default { manifests: ['k8s'], namespace, check: { baseRef: 'main' } }"
    const files = { '.gitignore': 'data.yaml', 'k8s/data.yaml': claim('data'), 'orrery.config.ts': source }
    commit({ ...files, ...web(), 'shared.ts': "export const namespace = 'old'" })
    commit({ ...web({ image: 'web:2' }), 'shared.ts': "export const namespace = 'new'" })
    const inOld = (name: string) =>
      expect.objectContaining({ metadata: expect.objectContaining({ name, namespace: 'old' }) })
    expect(await findBase()).toMatchObject({ objects: expect.arrayContaining([inOld('web'), inOld('data')]) })
  })

  test('has its own commit of a submodule', async () => {
    commit(web())
    const library = root
    root = join(root, '../app')
    mkdirSync(root)
    git('init', '--initial-branch=main')
    git('-c', 'protocol.file.allow=always', 'submodule', 'add', library, 'k8s/library')
    commit(config())
    write({ 'k8s/library/k8s/web.yaml': deployment({ image: 'web:2' }) })
    expect(JSON.stringify(await findBase())).toContain('web:1')
  })
})

describe('the verdict', () => {
  test('a refusal prints a suppression that excuses only this value', async () => {
    commit({ ...config(), ...web() })
    write(web({ tier: 'b' }))
    const entry = { object: 'Deployment/default/web', cause: 'rejected', detail: 'spec.selector.matchLabels.tier=b' }
    expect(await runCase()).toEqual({ status: 'failed', text: expect.stringContaining(`detail: "${entry.detail}"`) })
    write(config({}, { suppress: [{ ...entry, reason: 'We recreate it.' }] }))
    expect(await runCase()).toMatchObject({ status: 'passed' })
    write(web({ tier: 'c' }))
    expect(await runCase()).toMatchObject({ status: 'failed' })
  })

  test('a version is deployed if each refusal on the way to it was suppressed', async () => {
    const excuse = (detail: string) => config({}, { suppress: [{ cause: 'rejected', detail, reason: 'By hand' }] })
    const version = (tier: string, app: string) => ({
      'k8s/web.yaml': JSON.stringify(deployment({ tier })).replaceAll('"app":"web"', `"app":"${app}"`),
    })
    commit({ ...config(), ...version('a', 'a') })
    commit({ ...excuse('spec.selector.matchLabels.tier=b'), ...version('b', 'a') })
    commit({ ...excuse('spec.selector.matchLabels.app=b'), ...version('b', 'b') })
    commit({ ...config(), ...version('a', 'a') })
    expect(await runCase()).toMatchObject({ status: 'failed' })
  })

  test('a version is deployed if its suppression names the change from an earlier version than its parent', async () => {
    const version = (tier: string, app: string) => ({
      'k8s/web.yaml': JSON.stringify(deployment({ tier })).replaceAll('"app":"web"', `"app":"${app}"`),
    })
    const detail = 'spec.selector.matchLabels.app=b, spec.selector.matchLabels.tier=b'
    commit({ ...config(), ...version('a', 'a') })
    commit(version('b', 'a'))
    commit({ ...config({}, { suppress: [{ cause: 'rejected', detail, reason: 'By hand' }] }), ...version('b', 'b') })
    commit(version('a', 'a'))
    expect(await runCase()).toMatchObject({ status: 'failed' })
  })

  // The next push takes this one for deployed, so no later run would report the loss.
  test.each([
    ['a missing Secret', '"envFrom":[{"secretRef":{"name":"absent"}}]'],
    ['a pod that fits on no node', '"resources":{"requests":{"cpu":"500"}}'],
  ])('lost data is reported together with %s', async (_, field) => {
    commit({ ...config({ provided: {} }), ...web({ claim: 'a' }), 'k8s/claim.yaml': claim('a') })
    commit({ 'k8s/web.yaml': JSON.stringify(deployment()).replace('"image"', `${field},"image"`) })
    const { text } = await runCase()
    expect(text).toMatch(/^ERROR .*\[empty-disk in upgrade]/m)
    expect(text).toContain('cause: "empty-disk", detail: "/data"')
    expect(text.match(/^ERROR /gm)).toHaveLength(2)
  })

  test('a suppression of lost data excuses only the change that adds or edits it', async () => {
    const excuse = (reason: string) => config({}, { suppress: [{ cause: 'empty-disk', reason }] })
    commit({ ...excuse('An earlier change'), ...web({ claim: 'a' }), 'k8s/claim.yaml': claim('a') })
    write(web())
    expect(await runCase()).toEqual({ status: 'failed', text: expect.stringContaining('give it a new reason') })
    write(excuse('This change'))
    expect(await runCase()).toMatchObject({ status: 'passed' })
  })

  test('a removed database of an operator is a warning', async () => {
    const database = object('postgresql.cnpg.io/v1', 'Cluster', { instances: 1 }, { name: 'db' })
    commit({ ...config(), 'k8s/web.yaml': [deployment(), database] })
    write(web())
    const warning = /^WARNING +Cluster\/default\/db .*\[deleted-data in upgrade]/m
    expect(await runCase()).toEqual({ status: 'passed', text: expect.stringMatching(warning) })
  })

  // The old path may be the image's default, which no setting names.
  test('a claim that moves loses its data, although an unchanged setting names the new path', async () => {
    const env = '"env":[{"name":"BACKUP","value":"/srv"}]'
    const text = JSON.stringify(deployment({ claim: 'a' })).replace('"image"', `${env},"image"`)
    commit({ ...config(), 'k8s/web.yaml': text, 'k8s/claim.yaml': claim('a') })
    write({ 'k8s/web.yaml': text.replace('"/data"', '"/srv"') })
    expect(await runCase()).toEqual({ status: 'failed', text: expect.stringContaining('empty-disk') })
  })

  test('a changed Job that no tool manages is a warning, and hides no lost data', async () => {
    commit({ ...config(), ...web({ claim: 'a' }), 'k8s/rest.yaml': [claim('a'), job('migrate:1')] })
    write({ ...web({ claim: 'b' }), 'k8s/rest.yaml': [claim('b'), job('migrate:2')] })
    vi.stubEnv('GITHUB_ACTIONS', 'true')
    const { status, text } = await runCase()
    expect(status).toBe('failed')
    expect(text).toMatch(/^ERROR .*\[empty-disk in upgrade]/m)
    expect(text).toMatch(/^WARNING .*Job\/default\/migrate .*\[rejected in upgrade]/m)
    expect(text).toMatch(/^WARNING .*\[deleted-data in upgrade]/m)
    expect(text).toMatch(/^::error file=k8s\/web.yaml,line=1,title=\S+ empty-disk::/m)
    expect(text).toMatch(/^::warning file=k8s\/rest.yaml,line=3,title=\S+ rejected::/m)
  })

  test('the revert of a refused commit passes, also after a new image and an invalid commit', async () => {
    const first = commit({ ...config(), ...web() })
    commit(web({ tier: 'b' }))
    commit(web({ tier: 'b', image: 'web:2' }))
    commit({ 'k8s/web.yaml': 'apiVersion: v1\nkind: [' })
    commit(web({ image: 'web:2' }))
    const tested = `Tested the upgrade from ${first.slice(0, 7)}.`
    expect(await runCase()).toEqual({ status: 'passed', text: expect.stringContaining(tested) })
  })

  test.runIf(IS_SOAK).each([
    ['a repair that is refused too fails', [], 'failed'],
    [
      'a base whose config file suppresses its refusal was deployed',
      [{ cause: 'rejected', reason: 'By hand' }],
      'passed',
    ],
  ])('%s', async (_, suppress, status) => {
    commit({ ...config(), ...web() })
    commit({ ...config({}, { suppress }), ...web({ tier: 'b' }) })
    const { spec, ...rest } = deployment({ tier: 'b' })
    commit({ ...config(), 'k8s/web.yaml': { ...rest, spec: { ...spec, minReadySeconds: 1 } } })
    expect(await runCase()).toMatchObject({ status })
  })
})

describe('a chart', () => {
  beforeEach((context) => useHelm(context, 4))
  const secret = `{{ $old := lookup "v1" "Secret" .Release.Namespace "key" }}
{ apiVersion: v1, kind: Secret, metadata: { name: key }, immutable: true,
  data: { key: {{ dig "data" "key" (randAlphaNum 12 | b64enc) $old }} } }`
  const revisionJob = JSON.stringify(job('migrate:{{ .Values.tag }}')).replace(
    '"migrate"',
    '"migrate-{{ .Release.Revision }}"',
  )

  test('is upgraded as revision 2, finds its Secret with lookup, and has the values of its own commit', async () => {
    const templates = { 'k8s/templates/key.yaml': secret, 'k8s/templates/job.yaml': revisionJob }
    commit({ ...config({ set: ['tag=1'] }), ...CHART, ...templates, 'k8s/templates/web.yaml': deployment() })
    commit(config({ set: ['tag=2'] }))
    expect(JSON.stringify(await findBase())).toContain('migrate:1')
    expect(await runCase()).toMatchObject({ status: 'passed' })
  })

  test('fails if a template refuses the upgrade, or if Helm would delete a claim', async () => {
    commit({ ...config(), ...CHART, 'k8s/templates/all.yaml': [deployment({ claim: 'a' }), claim('a')] })
    const guard = '{{ if .Release.IsUpgrade }}{{ fail "reinstall this version" }}{{ end }}'
    write({ 'k8s/templates/all.yaml': deployment(), 'k8s/templates/guard.yaml': guard })
    const { text } = await runCase()
    expect(text).toMatch(/^ERROR +helm upgrade .*\n.*reinstall this version/m)
    expect(text).toMatch(/^ERROR .*\[deleted-data in upgrade]/m)
  })

  test('gets a file:// dependency from its own commit, although Git ignores the archive', async () => {
    const dependencies = 'dependencies: [{ name: common, version: 1.0.0, repository: "file://../common" }]'
    const common = { 'common/Chart.yaml': 'apiVersion: v2\nname: common\nversion: 1.0.0\n' }
    const chart = { 'k8s/Chart.yaml': CHART['k8s/Chart.yaml'] + dependencies, '.gitignore': '*.tgz' }
    commit({ ...config(), ...chart, ...common, 'common/templates/web.yaml': deployment() })
    commit({ 'common/templates/web.yaml': deployment({ image: 'web:2' }) })
    execFileSync('helm', ['package', 'common', '-d', 'k8s/charts'], { cwd: root })
    expect(JSON.stringify(await findBase())).toContain('web:1')
  })
})
