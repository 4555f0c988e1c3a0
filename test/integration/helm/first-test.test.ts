/** Runs the test that `orrery init` writes for a chart. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'
import { scenario } from 'kube-orrery'
import { formatDiagnostics, runScenario } from 'kube-orrery/testing'
import { beforeEach, describe, expect, test } from 'vitest'
import { initCommand } from '#cli/commands/init'
import { createChartTestFiles } from '#cli/helm/first-test'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { useHelm, writeChartOf } from '#test/support/helm'
import { createWorkload, withMetadata } from '#test/support/secret-writers'
import { sampleRows } from '#test/support/soak'
import { listRoutes, toExamplePath } from '../../../docs/examples/chart-routes/orrery.routes.ts'

const directory = createTempDirectory()
const NAMESPACE = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'other' } }
const ON_DELETE = { updateStrategy: { type: 'OnDelete' } }
const HOST_PORT = { containers: [{ name: 'web', image: 'acme/web:1', ports: [{ containerPort: 80, hostPort: 80 }] }] }

beforeEach((context) => useHelm(context, 4))

const runFirstTest = (...objects: object[]) => initAndRun(writeChartOf(directory, objects))

async function initAndRun(chart: string) {
  writeFileSync(join(chart, 'package.json'), JSON.stringify({ devDependencies: { 'kube-orrery': '*' } }))
  await runCliCommand(initCommand(), chart)
  const code = readFileSync(join(chart, 'chart.test.ts'), 'utf8')
    .replaceAll(/^import .*/gm, '')
    .replace('import.meta.dirname', 'folder')
    .replace(' as const', '')
    .replace('scenarioTest(', 'return scenario(')
  return runScenario(
    compileFunction(code, ['folder', 'join', 'scenario', 'listRoutes'])(chart, join, scenario, listRoutes),
  )
}

test.each(
  sampleRows(
    [
      ['Deployment', { replicas: 3 }],
      ['DaemonSet', { updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }],
    ],
    1,
  ),
)('a %s whose rollout needs a host port that is taken on every node fails', async (kind, spec) => {
  const result = await runFirstTest(
    NAMESPACE,
    withMetadata(createWorkload('web', HOST_PORT, spec, kind), { namespace: 'other' }),
  )
  expect(result.status).toBe('failed')
  expect(formatDiagnostics(result)).toMatch(/it is restarted[^]*free ports/)
})

test('a Deployment that is installed paused fails, since it never gets its pods', async () => {
  const result = await runFirstTest(createWorkload('web', {}, { replicas: 2, paused: true }))
  expect(result.status).toBe('failed')
  expect(formatDiagnostics(result)).toContain('paused')
})

test('under Helm 3, a LoadBalancer Service that init has not recognized names the cloud option', async (context) => {
  useHelm(context, 3)
  const spec = { type: '{{ print `Load` `Balancer` }}', selector: { app: 'web' }, ports: [{ port: 80 }] }
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec }
  expect(formatDiagnostics(await runFirstTest(service, createWorkload('web')))).toContain('`cloud` option')
})

const SLOW_STOP = {
  terminationGracePeriodSeconds: 300,
  containers: [{ name: 'db', image: 'acme/db:1', lifecycle: { preStop: { sleep: { seconds: 240 } } } }],
}

test.each([
  ['no workloads', [NAMESPACE]],
  ['a slow rollout', [createWorkload('db', SLOW_STOP, { replicas: 3 }, 'StatefulSet')]],
  [
    'workloads that a restart replaces in part or not at all',
    [
      NAMESPACE,
      createWorkload('web', HOST_PORT, { replicas: 2 }),
      withMetadata(createWorkload('web'), { namespace: 'other' }),
      createWorkload('idle', {}, { replicas: 0 }),
      createWorkload('paused', {}, { replicas: 0, paused: true }),
      createWorkload('agent', {}, ON_DELETE, 'DaemonSet'),
      createWorkload('gpu', { nodeSelector: { gpu: 'yes' } }, {}, 'DaemonSet'),
      createWorkload('vault', {}, ON_DELETE, 'StatefulSet'),
      createWorkload('canary', {}, { replicas: 2, updateStrategy: { rollingUpdate: { partition: 1 } } }, 'StatefulSet'),
    ],
  ],
])('a chart with %s passes', async (_, objects) => {
  const result = await runFirstTest(...objects)
  expect(result.status, formatDiagnostics(result)).toBe('passed')
  expect(result.warnings).toEqual([])
})

test.for([
  [3, 'LoadBalancer', true],
  [3, 'ClusterIP', false],
  [4, 'LoadBalancer', false],
] as const)('under Helm %i, a Service of type %s passes, on a cloud: %s', async ([major, type, hasCloud], context) => {
  useHelm(context, major)
  const spec = { type: '{{ .Values.service.type }}', selector: { app: 'web' }, ports: [{ port: 80 }] }
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec }
  const chart = writeChartOf(directory, [service, createWorkload('web')])
  writeFileSync(join(chart, 'values.yaml'), `service:\n  # type: LoadBalancer\n  type: ${type}`)
  const result = await initAndRun(chart)
  expect(result.status, formatDiagnostics(result)).toBe('passed')
  expect(readFileSync(join(chart, 'chart.test.ts'), 'utf8').includes('cloud:')).toBe(hasCloud)
})

const GATEWAY_API = 'gateway.networking.k8s.io/v1'
const INGRESS_API = 'networking.k8s.io/v1'
const INGRESS_CLASS = {
  apiVersion: INGRESS_API,
  kind: 'IngressClass',
  metadata: { name: 'nginx' },
  spec: { controller: 'acme.io/proxy' },
}
const WEB = [
  createWorkload('web', { containers: [{ name: 'web', image: 'acme/web:1', ports: [{ containerPort: 80 }] }] }),
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
  },
]
const GOOD = { name: 'web', port: 80 }
type Backend = typeof GOOD

const createIngress = (name: string, spec: object, annotations = {}) => ({
  apiVersion: INGRESS_API,
  kind: 'Ingress',
  metadata: { name, annotations },
  spec,
})
const toIngressBackend = ({ name, port }: Backend) => ({ service: { name, port: { number: port } } })
const createRule = (host: string | undefined, path: string, backend: object) => ({
  host,
  http: { paths: [{ path, pathType: 'ImplementationSpecific', backend }] },
})
const createRoute = (name: string, spec: object) => ({
  apiVersion: GATEWAY_API,
  kind: 'HTTPRoute',
  metadata: { name },
  spec: { parentRefs: [{ name: 'edge' }], ...spec },
})
const GATEWAY = {
  apiVersion: GATEWAY_API,
  kind: 'Gateway',
  metadata: { name: 'edge' },
  spec: {
    gatewayClassName: 'platform',
    listeners: [
      { name: 'http', protocol: 'HTTP', port: 80 },
      { name: 'https', protocol: 'HTTPS', port: 443, hostname: 'secure.example.org' },
    ],
  },
}
const createMatchingRoute = (name: string, match: object, backend: Backend) =>
  createRoute(name, { hostnames: [`${name}.example.org`], rules: [{ matches: [match], backendRefs: [backend] }] })

/** Each form has hosts or paths of its own, so that they can share a chart. */
const ROUTES: Record<string, (backend: Backend) => object[]> = {
  'an Ingress without a host': (backend) => [
    createIngress('any', { rules: [createRule(undefined, '/any', toIngressBackend(backend))] }),
  ],
  'an Ingress whose host is the name of a Service': (backend) => [
    createIngress('short', { rules: [createRule('web', '/', toIngressBackend(backend))] }),
  ],
  'a default backend': (backend) => [
    createIngress('default', {
      defaultBackend: toIngressBackend(backend),
      rules: [createRule('default.local', '/a', toIngressBackend(GOOD))],
    }),
  ],
  'an Ingress with a wildcard and a regular expression': (backend) => [
    createIngress(
      'regex',
      { rules: [createRule('*.shop.example', '/v[1-9]/api(/|$)(.*)', toIngressBackend(backend))] },
      { 'nginx.ingress.kubernetes.io/use-regex': 'true' },
    ),
  ],
  'an HTTPRoute with a regular expression': (backend) => [
    createMatchingRoute('regex', { path: { type: 'RegularExpression', value: '^/(?:a|b)/\\d+/[^/]+$' } }, backend),
  ],
  'an HTTPRoute with a method, a header and a query': (backend) => [
    createMatchingRoute(
      'match',
      { method: 'POST', headers: [{ name: 'X-Beta', value: 'yes' }], queryParams: [{ name: 'v', value: '2' }] },
      backend,
    ),
  ],
  'a backend with a tenth of the requests': (backend) => [
    createRoute('split', {
      hostnames: ['split.example.org'],
      rules: [{ backendRefs: [{ ...GOOD, weight: 9 }, backend] }],
    }),
  ],
  'an HTTPRoute that takes its host from an HTTPS listener': (backend) => [
    GATEWAY,
    createRoute('secure', {
      parentRefs: [{ name: 'edge', sectionName: 'https' }],
      rules: [{ backendRefs: [backend] }],
    }),
  ],
}

describe('the routes of a chart', () => {
  test('pass if they are sound, or lead to something other than a Service', async () => {
    const action = { service: { name: 'ssl-redirect', port: { name: 'use-annotation' } } }
    const redirect = { type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }
    const result = await runFirstTest(
      ...WEB,
      ...Object.values(ROUTES).flatMap((create) => create(GOOD)),
      createIngress('action', { rules: [createRule('action.example.org', '/', action)] }),
      createRoute('redirect', {
        hostnames: ['secure.example.org'],
        parentRefs: [{ name: 'edge', sectionName: 'http' }],
        rules: [{ filters: [redirect] }],
      }),
      createRoute('bucket', {
        hostnames: ['bucket.example.org'],
        rules: [{ backendRefs: [{ group: 'acme.io', kind: 'Bucket', name: 'files' }] }],
      }),
    )
    expect(result.status, formatDiagnostics(result)).toBe('passed')
    expect(result.warnings).toEqual([])
  })

  // The test above tries every form. CI breaks one of them.
  test.each(sampleRows(Object.entries(ROUTES), 1))('fail with the cause for a wrong port in %s', async (_, create) => {
    const result = await runFirstTest(...WEB, ...create({ name: 'web', port: 81 }))
    expect(result.failures).toMatchObject([{ kind: 'eventually', property: expect.stringContaining('answers') }])
    expect(formatDiagnostics({ ...result, warnings: [] })).toContain('Service default/web has no port 81')
    expect(formatDiagnostics(result)).toMatch(/It read: +the request to /)
  })

  test('are tried in another namespace, and if their template checks for the Gateway API', async () => {
    const chart = writeChartOf(directory, [NAMESPACE, ...WEB])
    const route = withMetadata(createMatchingRoute('web', {}, GOOD), { namespace: 'other' })
    const template = `{{ if .Capabilities.APIVersions.Has "${GATEWAY_API}" }}\n# YAML\n${JSON.stringify(route)}\n{{ end }}`
    writeFileSync(join(chart, 'templates/route.yaml'), template)
    const result = await initAndRun(chart)
    expect(result.status).toBe('failed')
    expect(formatDiagnostics({ ...result, warnings: [] })).toContain('Service other/web does not exist')
  })

  test('are tried in a cloud, once the ingress controller has its address', async (context) => {
    useHelm(context, 3)
    const chart = writeChartOf(directory, [...WEB, createMatchingRoute('web', {}, GOOD)])
    writeFileSync(join(chart, 'values.yaml'), 'type: LoadBalancer')
    const result = await initAndRun(chart)
    expect([result.status, result.cluster.options.cloud], formatDiagnostics(result)).toEqual(['passed', 'azure'])
  })

  const ROUTE = JSON.stringify(createIngress('web', { defaultBackend: toIngressBackend(GOOD) }))
  const CLASS = `---\n${JSON.stringify(INGRESS_CLASS)}`
  const disable = (template: string) => `{{ if .Values.enabled }}\n${template}\n{{ end }}`

  test.each([
    ['only a NetworkPolicy', 'kind: NetworkPolicy\nspec: { policyTypes: [Ingress] }', false],
    ['a route that is off', disable(ROUTE), true],
    ['a kind from the values', 'kind: {{ .Values.kind | default "HTTPRoute" }}', true],
    ['a route and an IngressClass', `${ROUTE}\n${CLASS}`, false],
    ['a route and an IngressClass that is off', `${ROUTE}\n${disable(CLASS)}`, true],
    ['an IngressClass and a missing value', `${ROUTE}\n${CLASS}\n{{ required "no host" .Values.host }}`, false],
  ])('with %s, decide on the option ingress', (_, template, hasIngress) => {
    const chart = writeChartOf(directory, [])
    writeFileSync(join(chart, 'templates/all.yaml'), `# YAML\n${template}`)
    expect(createChartTestFiles(chart, chart)['chart.test.ts']?.includes('ingress: true')).toBe(hasIngress)
  })

  test('are found in a packed subchart', () => {
    const chart = writeChartOf(directory, [])
    mkdirSync(join(chart, 'charts'))
    execFileSync('helm', ['package', writeChartOf(directory, [JSON.parse(ROUTE)]), '-d', join(chart, 'charts')])
    expect(createChartTestFiles(chart, chart)['chart.test.ts']).toContain('ingress: true')
  })
})

test.each([
  ['', '/'],
  ['/files/a.txt', '/files/a.txt'],
  ['/*', '/'],
  ['.*', '/1'],
  ['/~/api/(.+)', '/api/1'],
  ['/?(.*)', '/1'],
  ['/items/[a-f]{3}/\\d{1,4}\\.json$', '/items/aaa/1.json'],
])('the path %j is requested as %s', (pattern, path) => {
  expect(toExamplePath(pattern)).toBe(path)
})
