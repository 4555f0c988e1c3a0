/** A chart in the config file is a Helm release. The same chart, installed with `cluster.helm`, is the reference. */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { replayCommand } from '#cli/commands/replay'
import { runCommand } from '#cli/commands/run'
import { loadConfig, writeReport } from '#cli/public-api/node'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { checkManifests } from '#runtime/manifest-check/check-manifests'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { useHelm } from '#test/support/helm'
import { readPagePayload } from '#test/support/report-page'
import { sampleRows } from '#test/support/soak'

const directory = createTempDirectory()
const PASSWORD = 'unused-hunter2-password'
const FILES = {
  'chart/Chart.yaml': 'apiVersion: v2\nname: store\nversion: 1.2.3\nappVersion: "7"',
  'chart/values.yaml': 'image: example/shop:1\nsettings: settings\nreplicas: 1\nwidget: false',
  'chart/crds/gadgets.yaml': `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: gadgets.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { kind: Gadget, plural: gadgets }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]`,
  'chart/templates/NOTES.txt': 'Visit {{ .Release.Name }}.',
  'chart/templates/all.yaml': `apiVersion: v1
kind: ConfigMap
metadata: { name: "{{ .Values.settings }}" }
data: { mode: "{{ .Values.mode }}"{{ if .Values.extra }}, extra: "yes"{{ end }} }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop }
spec:
  replicas: {{ .Values.replicas }}
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec: { containers: [{ name: shop, image: "{{ .Values.image }}" }] }
{{- if .Values.widget }}
---
{ apiVersion: example.org/v1, kind: Widget, metadata: { name: main } }
{{- end }}
{{- range list "pre-install" "pre-rollback" "test" }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: {{ . }}, annotations: { helm.sh/hook: {{ . }} } }
{{- end }}`,
  'prod.yaml': `mode: prod\nextra: true\ndb: { password: ${PASSWORD} }`,
  'platform.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: platform }',
}
const CONFIG = 'manifests: [platform.yaml, chart]\nvalues: [prod.yaml]\nrelease: shop\nnamespace: sales\nnodes: 1'

function createProject(files: Record<string, string> = {}) {
  const folder = mkdtempSync(join(directory, 'project-'))
  for (const [path, text] of Object.entries({ ...FILES, 'orrery.config.yaml': CONFIG, ...files })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return { folder, chart: join(folder, 'chart') }
}

function describeRelease(cluster: Cluster) {
  const { status, revision } = cluster.release('shop')
  return {
    status,
    revision,
    configMaps: cluster.get('configmaps', { namespace: 'sales' }).map(({ metadata, data }) => ({
      name: metadata.name,
      release: metadata.annotations?.['meta.helm.sh/release-name'],
      data: metadata.name.startsWith('kube') ? undefined : data,
    })),
    deployments: cluster.get('deployments', { namespace: 'sales' }).map(({ spec }) => spec),
    hasCrd: cluster.exists('crd', 'gadgets.example.com'),
  }
}

describe.for([3, 4] as const)('with Helm %i', (major) => {
  test('each command does what it does after helm install', { timeout: 120_000 }, async (context) => {
    useHelm(context, major)
    const { folder, chart } = createProject()
    const configured = createCluster(await loadConfig(folder))
    const reference = createCluster({ nodes: 1, namespace: 'sales', manifests: join(folder, 'platform.yaml') })
    reference.helm(`install shop ${chart} -f ${join(folder, 'prod.yaml')}`)
    const run = (line: string) => (cluster: Cluster) => {
      const { exitCode, stdout, reason } = cluster.helm.attempt(line)
      const text = stdout.replaceAll(/(\w{3} \w{3} +\d+ |\d{4}-\d\d-\d\d )\d\d:\d\d:\d\d(\.\d+)?/g, 'TIME')
      return { exitCode, reason, text: text.replaceAll(/[ \t]+/g, ' '), ...describeRelease(cluster) }
    }
    const expectSame = (line: string): void => expect(run(line)(configured), line).toEqual(run(line)(reference))
    for (const line of ['list', 'get values shop --all', 'test shop']) expectSame(line)
    // Helm 4 reports a conflict, and Helm 3 sets the replicas back.
    for (const cluster of [configured, reference]) cluster.kubectl('scale deployment/shop --replicas=2')
    expectSame(`upgrade shop ${chart} --reuse-values --set extra=false`)
    for (const cluster of [configured, reference]) cluster.kubectl('delete deployment/shop')
    expectSame(`upgrade shop ${chart} --reuse-values --set settings=renamed,image=example/shop:2`)
    expect(configured.deployment('shop').image).toBe('example/shop:2')
    for (const line of ['rollback shop 1', 'uninstall shop']) expectSame(line)
    expect(configured.exists('deployment', 'shop')).toBe(false)
  })
})

test('the release holds the objects as the test has copied, renamed and filtered them', async (context) => {
  useHelm(context, 4)
  const { folder, chart } = createProject()
  const app = await loadConfig(folder, { set: ['image=${IMAGE}', 'settings=${NAME}', 'widget=true'] })
  const text = JSON.stringify(app.manifests).replace('${IMAGE}', 'example/filled').replace('${NAME}', 'filled')
  const edited = (JSON.parse(text) as ApiObject[]).filter(({ kind }) => kind !== 'Widget')
  const added = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'added' } }
  const cluster = createCluster({ nodes: 1, namespace: 'sales', manifests: [...edited, added] })
  expect(cluster.helm('get manifest shop').match(/^kind: .*/gm)).toEqual(['kind: ConfigMap', 'kind: Deployment'])
  expect(cluster.get('deployment', 'shop')?.metadata.annotations).not.toHaveProperty(['orrery.dev/release'])

  cluster.helm(`upgrade shop ${chart} --reset-values --wait`)
  expect(['filled', 'added'].map((name) => cluster.exists('configmap', name))).toEqual([false, true])
  cluster.helm('rollback shop --wait')
  expect(cluster.deployment('shop').image).toBe('example/filled')
  expect(cluster.release('shop')).toMatchObject({ revision: 3, ready: true })
})

test.for(sampleRows([3, 4] as const, 1))(
  'apply still updates the objects of a release of Helm %i',
  async (major, context) => {
    useHelm(context, major)
    const { folder } = createProject()
    const cluster = createCluster(await loadConfig(folder))
    const { manifests = [] } = await loadConfig(folder, { set: ['extra=false'] })
    cluster.apply(manifests)
    expect(cluster.get('configmap', 'settings')?.data).toEqual({ mode: 'prod' })
    cluster.waitForReady()
    expect(cluster.release('shop')).toMatchObject({ revision: 1, ready: true })
  },
)

test('the values reach no report, and the manifest check gets no release', async (context) => {
  useHelm(context, 4)
  const { folder } = createProject()
  const app = await loadConfig(folder)
  const cluster = createCluster({ ...app, manifests: structuredClone(app.manifests ?? []) })
  expect(cluster.helm('get values shop')).toContain(PASSWORD)
  expect(JSON.stringify(app)).not.toContain(PASSWORD)
  expect(() => cluster.kubectl(`get configmap ${PASSWORD}`)).toThrow(/^(?!.*hunter2).*not found/s)
  await writeReport(cluster, join(folder, 'report.html'))
  const payload = readPagePayload(readFileSync(join(folder, 'report.html'), 'utf8'))
  expect(payload).toContain('sh.helm.release.v1.shop.v1')
  expect(payload).not.toMatch(/hunter2|SDRzSU[\w+/]{20}/)
  const result = checkManifests(app.manifests ?? [], { experiments: ['deploy'], cluster: { nodes: 1 } })
  expect(JSON.stringify(result)).not.toMatch(/sh\.helm\.release|orrery\.dev\/release/)
})

test('orrery run gives a scenario the release, and its recording replays', async (context) => {
  useHelm(context, 4)
  const { folder } = createProject({
    'upgrade.ts': `import { scenario } from 'kube-orrery'
export default scenario('upgrade', {}, ({ cluster, helm, assert }) => {
  helm('upgrade shop chart --reuse-values --set image=example/shop:2 --wait')
  assert(cluster.release('shop').revision === 2, 'it is revision 2')
}, { lookAhead: 0 })`,
  })
  const repository = process.cwd()
  process.chdir(folder)
  context.onTestFinished(() => process.chdir(repository))
  const run = await runCliCommand(runCommand(), 'upgrade.ts', '--json')
  expect(run.code, run.out + run.err).toBe(0)
  const replay = await runCliCommand(replayCommand(), JSON.parse(run.out).token, 'upgrade.ts')
  expect(replay).toMatchObject({ code: 0, out: expect.not.stringContaining('differs') })
})

test('two charts with one release name are only applied', async (context) => {
  useHelm(context, 4)
  const { folder } = createProject({
    'orrery.config.yaml': 'manifests: [chart, other]\nrelease: shop\nnodes: 1',
    'other/Chart.yaml': FILES['chart/Chart.yaml'],
    'other/templates/platform.yaml': FILES['platform.yaml'],
  })
  const cluster = createCluster(await loadConfig(folder))
  expect([cluster.exists('deployment', 'shop'), cluster.release('shop').status]).toEqual([true, undefined])
})

describe('a repeated variable', () => {
  const env = [1, 2].map((value) => ({ name: 'MODE', value: String(value) }))
  const spec = { containers: [{ name: 'a', image: 'a', env }] }
  const pod = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec }, null, 1)
  const check = ({ manifests = [] }: Awaited<ReturnType<typeof loadConfig>>) =>
    checkManifests(manifests, { experiments: ['deploy'], cluster: { nodes: 1 } })

  test('fails a test and the check, as it fails helm install with Helm 4', async (context) => {
    useHelm(context, 4)
    const { folder, chart } = createProject({ 'chart/templates/pod.yaml': pod })
    const app = await loadConfig(folder)
    const refusal = 'duplicate entries for key [name="MODE"]'
    expect(() => createCluster({ nodes: 1 }).helm(`install shop ${chart}`)).toThrow(refusal)
    expect(() => createCluster(app)).toThrow(refusal)
    expect(() => check(app)).toThrow(refusal)
  })

  test('is accepted by a test and its upgrades with Helm 4 and check.apply: client', async (context) => {
    useHelm(context, 4)
    const config = `${CONFIG}\ncheck: { apply: client }`
    const { folder, chart } = createProject({ 'chart/templates/pod.yaml': pod, 'orrery.config.yaml': config })
    const cluster = createCluster(await loadConfig(folder))
    cluster.helm(`upgrade shop ${chart} --reuse-values`)
    expect(cluster.release('shop')).toMatchObject({ status: 'deployed', revision: 2 })
  })

  test('is accepted by both with Helm 3', async (context) => {
    useHelm(context, 3)
    const app = await loadConfig(createProject({ 'chart/templates/pod.yaml': pod }).folder)
    expect(createCluster(app).release('shop').status).toBe('deployed')
    expect(JSON.stringify(check(app))).toContain('hides previous definition')
  })
})

test('a hook that is also a test runs at the installation, and is in the release once', async (context) => {
  useHelm(context, 4)
  const hook =
    'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: both, annotations: { helm.sh/hook: "pre-install,test" } }'
  const cluster = createCluster(await loadConfig(createProject({ 'chart/templates/both.yaml': hook }).folder))
  expect(['both', 'test'].map((name) => cluster.exists('configmap', name))).toEqual([true, false])
  expect(cluster.helm('get hooks shop').match(/name: (both|test)\b/g)).toEqual(['name: both', 'name: test'])
})
