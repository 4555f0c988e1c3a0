/** The causes that a report names for the usual failures of a chart, under Helm and under `apply`. */
import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { scenario } from '#runtime/public-api/index'
import { runTest } from '#runtime/testing/engine/run'
import { runScenario } from '#runtime/testing/scenario/scenario'
import { createTempDirectory } from '#test/support/cli'
import { useHelm, writeChartOf } from '#test/support/helm'
import { soakRows } from '#test/support/soak'

const OPTIONS = {
  nodes: 1,
  images: [{ image: 'acme/api', dependsOn: [{ url: 'ledger:5432', paths: ['/status'] }] }],
}
const booted = createCluster(OPTIONS)
const directory = createTempDirectory()
const writeChart = (...objects: object[]) => `${writeChartOf(directory, objects)} --disable-openapi-validation`
const toYaml = (...objects: object[]) => objects.map((each) => JSON.stringify(each)).join('\n---\n')

const createObject = (kind: string, name: string, fields = {}, annotations = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, annotations },
  ...fields,
})
const createWorkload = (kind: string, container = {}, spec = {}, labels = { app: 'web' }) =>
  createObject(kind, 'web', {
    apiVersion: 'apps/v1',
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'nginx', ...container }] } },
      ...spec,
    },
  })
const createPodSpec = (container = {}, spec = {}) => ({
  restartPolicy: 'Never',
  containers: [{ name: 'c', image: 'busybox', command: ['true'], ...container }],
  ...spec,
})
const createJob = (spec: object, annotations = {}, limits = {}) =>
  createObject(
    'Job',
    'task',
    { apiVersion: 'batch/v1', spec: { backoffLimit: 0, ...limits, template: { spec } } },
    annotations,
  )
const createClaimSpec = (mode = 'ReadWriteOnce') => ({
  accessModes: [mode],
  resources: { requests: { storage: '1Gi' } },
})
const SERVICE = createObject('Service', 'web', { spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } })
const PRE_INSTALL = { 'helm.sh/hook': 'pre-install' }

function explainFailure(script: (cluster: Cluster) => void): string {
  const { failures } = runScenario(scenario('it works', { nodes: 1 }, ({ cluster }) => script(cluster)))
  expect(failures).toHaveLength(1)
  return JSON.stringify(failures)
}

describe('an immutable field', () => {
  const VERSIONS: Record<string, (n: number) => object> = {
    'spec.volumeClaimTemplates[0].metadata.labels.version': (n) =>
      createWorkload(
        'StatefulSet',
        {},
        {
          replicas: n,
          volumeClaimTemplates: [{ metadata: { name: 'data', labels: { version: `v${n}` } }, spec: createClaimSpec() }],
        },
      ),
    'spec.selector.matchLabels.app': (n) => createWorkload('Deployment', {}, {}, { app: `v${n}` }),
    'spec.template.spec.containers[c].image': (n) => createJob(createPodSpec({ image: `busybox:${n}` })),
    'spec.accessModes': (n) =>
      createObject('PersistentVolumeClaim', 'data', {
        spec: createClaimSpec(n === 1 ? 'ReadWriteOnce' : 'ReadWriteMany'),
      }),
    'data.b': (n) => createObject('ConfigMap', 'settings', { immutable: true, data: { a: 'a', b: `v${n}` } }),
  }
  const list = (n: number) => Object.values(VERSIONS).map((create) => create(n))
  const expectFields = (report: string) =>
    expect(new Set(report.match(/(?<=what is immutable: )[^"\\]+/g))).toEqual(new Set(Object.keys(VERSIONS)))

  test('is named by apply', () => {
    expectFields(
      explainFailure((cluster) => {
        for (const n of [1, 2]) cluster.apply(toYaml(...list(n)))
      }),
    )
  })

  test.for([3, 4] as const)('is named by Helm %i', (major, context) => {
    useHelm(context, major)
    expectFields(
      explainFailure(({ helm }) => {
        for (const n of [1, 2]) helm(`upgrade -i app ${writeChart(...list(n))}`)
      }),
    )
  })
})

describe('a probe that kills its container', () => {
  const probe = { httpGet: { path: '/status', port: 8080 }, periodSeconds: 2 }
  const slow = { ...probe, initialDelaySeconds: 45 }
  test.for<[string, object, boolean]>([
    ['liveness', { livenessProbe: probe, readinessProbe: probe }, true],
    ['startup, before the next probe', { startupProbe: slow }, true],
    ['liveness, while the pod is ready again', { livenessProbe: slow }, true],
    ['a probe that fails by itself', { livenessProbe: { exec: { command: ['false'] } } }, false],
    ...soakRows<[string, object, boolean]>(['startup', { startupProbe: probe }, true]),
  ])('names a dependency only if it has called that: %s', ([, probes, isNamed]) => {
    const cluster = booted.fork()
    cluster.apply(
      toYaml(createWorkload('Deployment', { image: 'acme/api:1', ports: [{ containerPort: 8080 }], ...probes })),
    )
    expect(() => cluster.waitForReady({ within: '2m' })).toThrow(isNamed ? /to ledger:5432 failed/ : /^(?!.*ledger)/s)
  })

  test.for([...soakRows(['release', '10m']), ['release', '10s'], ['workloads', '10s']] as const)(
    'fails a wait for the readiness of the %s within %s',
    ([query, within], context) => {
      useHelm(context, 4)
      const container = { image: 'acme/api:1', livenessProbe: { ...probe, periodSeconds: 10, initialDelaySeconds: 30 } }
      const { failures } = runScenario(
        scenario('it works', OPTIONS, ({ helm, eventually }) => {
          helm(`install app ${writeChart(createWorkload('Deployment', container))} --wait`)
          eventually('ready', (c) => (query === 'release' ? c.release('app') : c.workloads()).ready, { within })
        }),
      )
      expect(failures[0]?.message).toContain('did not stay true')
      expect(JSON.stringify(failures)).toContain('to ledger:5432 failed')
    },
  )
})

describe('a hook that runs before an object of its chart', () => {
  const account = createObject('ServiceAccount', 'late')
  const withAccount = createPodSpec({}, { serviceAccountName: 'late' })
  const createHook = (container = {}, spec = {}) =>
    createJob(createPodSpec(container, spec), { ...PRE_INSTALL, 'helm.sh/hook-delete-policy': 'hook-failed' })
  test.for([
    ['the account of a Job', account, createJob(withAccount, PRE_INSTALL)],
    ['the account of a Pod', account, createObject('Pod', 'task', { spec: withAccount }, PRE_INSTALL)],
    ['a Secret', createObject('Secret', 'late'), createHook({ envFrom: [{ secretRef: { name: 'late' } }] })],
    [
      'a later hook',
      createObject('ConfigMap', 'z', {}, PRE_INSTALL),
      createHook({ envFrom: [{ configMapRef: { name: 'z' } }] }),
    ],
    [
      'a claim',
      createObject('PersistentVolumeClaim', 'late', { spec: createClaimSpec() }),
      createHook({}, { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'late' } }] }),
    ],
    [
      'a Service that it looks up by its short name',
      SERVICE,
      createHook({ command: ['sh', '-c', 'until nslookup web; do sleep 2; done'] }),
    ],
    ['a Service that it calls', SERVICE, createHook({ command: ['wget', 'http://web'] })],
    [
      'a Service that it waits for',
      SERVICE,
      createHook({ command: ['sh', '-c', 'until nc -z web 80; do sleep 2; done'] }),
    ],
    [
      'a Service, after the Job has deleted its restarting pod',
      SERVICE,
      createJob(createPodSpec({ command: ['wget', 'http://web'] }, { restartPolicy: 'OnFailure' }), PRE_INSTALL, {
        backoffLimit: 1,
      }),
    ],
    [
      "a Service, after the Job's deadline",
      SERVICE,
      createJob(
        createPodSpec(
          { command: ['sh', '-c', 'until nc -z web 80; do sleep 2; done'] },
          { terminationGracePeriodSeconds: 1 },
        ),
        PRE_INSTALL,
        { activeDeadlineSeconds: 10 },
      ),
    ],
    [
      'a Service that it looks up',
      SERVICE,
      createHook({
        env: [{ name: 'NS', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } }],
        command: ['sh', '-c', 'until nslookup web.$NS.svc.cluster.local; do sleep 2; done'],
      }),
    ],
  ] as const)('names %s', ([, object, hook], context) => {
    const cause = `The hook needs ${object.kind}/default/${object.metadata.name}, which its own chart creates only`
    expect(() => booted.fork().apply(toYaml(object, hook), { within: '20s' })).toThrow(cause)
    useHelm(context, 4)
    const { details = [] } = booted
      .fork()
      .helm.attempt(`install app ${writeChart(object, hook)} --timeout 20s -n shop --create-namespace`)
    expect(details[0]).toContain(cause.replace('default', 'shop'))
    expect(details.join()).not.toContain('`creates`')
  })
})

describe("the hint about kube-proxy's next sync", () => {
  const HINT = /was sent before kube-proxy had updated its rules[^"]*eventually/
  const NODE_PORT = createObject('Service', 'web', {
    spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80, nodePort: 30_080 }] },
  })
  function deploy(cluster: Cluster): void {
    cluster.apply(toYaml(NODE_PORT, createWorkload('Deployment')))
    cluster.kubectl('rollout status deployment/web')
  }
  const request = (cluster: Cluster, url = 'http://web', options = {}) =>
    expect(cluster.request(url, options).status).toBe(200)

  test('follows helm --wait', (context) => {
    useHelm(context, 4)
    const report = explainFailure((cluster) => {
      cluster.helm(`install app ${writeChart(SERVICE, createWorkload('Deployment'))} --wait`)
      request(cluster)
    })
    expect(report).toMatch(HINT)
  })

  test('is in the reason of a failure, unless the Service or kube-proxy is down', () => {
    const cluster = booted.fork()
    deploy(cluster)
    const stopped = cluster.fork()
    expect(cluster.request('http://web').failure?.reason).toMatch(HINT)
    stopped.faults.stop('kube-proxy/node-1')
    cluster.kubectl('scale deployment/web --replicas=0')
    cluster.run('5s')
    for (const each of [stopped, cluster])
      expect(each.request('http://web').failure?.reason).toBe('Service default/web has no ready endpoints')
  })

  test('is not given for a slice that kube-proxy ignores', () => {
    const cluster = booted.fork()
    cluster.apply(`
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: web, labels: {kubernetes.io/service-name: web, service.kubernetes.io/headless: ''}}
addressType: IPv4
ports: [{name: '', port: 80}]
endpoints: [{addresses: [10.244.1.9]}]`)
    cluster.run('5s')
    expect(cluster.request('http://web').failure?.reason).toBe('Service default/web has no ready endpoints')
    deploy(cluster)
    expect(cluster.request('http://web').failure?.reason).toMatch(HINT)
  })

  test('is not given for a Service that kube-proxy leaves to another proxy', () => {
    const cluster = booted.fork()
    deploy(cluster)
    cluster.kubectl('label service/web service.kubernetes.io/service-proxy-name=other')
    cluster.run('5s')
    expect(cluster.request('http://web').failure?.reason).toMatch(/has no rule for the Service IP [\d.]+$/)
  })

  test.for<[string, boolean, (cluster: Cluster) => void]>([
    ['a request', true, request],
    [
      'traffic',
      true,
      (cluster) => {
        const traffic = cluster.traffic('http://web')
        cluster.run('5s')
        expect(traffic.failed).toBe(0)
      },
    ],
    ['a wrong port', false, (cluster) => request(cluster, 'http://web:81')],
    [
      'a Service that has lost its pods',
      false,
      (cluster) => {
        cluster.kubectl('scale deployment/web --replicas=0')
        cluster.run('3s')
        request(cluster)
      },
    ],
    [
      'traffic that meets an outage',
      false,
      (cluster) => {
        cluster.run('10s')
        for (const app of ['other', 'web']) {
          cluster.kubectl(['patch', 'service/web', '-p', JSON.stringify({ spec: { selector: { app } } })])
          cluster.run(app === 'other' ? '1200ms' : '100ms')
        }
        const traffic = cluster.traffic('http://web')
        cluster.run('5s')
        expect(traffic.failed).toBe(0)
      },
    ],
    [
      'a stopped kube-proxy',
      false,
      (cluster) => {
        cluster.faults.stop('kube-proxy/node-1')
        request(cluster)
      },
    ],
    ...soakRows<[string, boolean, (cluster: Cluster) => void]>([
      'a request from outside',
      true,
      (cluster) => request(cluster, 'http://node-1:30080', { from: 'outside' }),
    ]),
  ])('for %s is %s', ([, isGiven, check]) => {
    const report = explainFailure((cluster) => {
      deploy(cluster)
      check(cluster)
    })
    expect(report).toContain('"kind":"assertion"')
    expect(HINT.test(report), report).toBe(isGiven)
  })
})

test.for([
  [['--host=web,web.default.svc'], false],
  [['create', '--host', 'web.default.svc', '--secret-name=tls'], false],
  [['--host=web.default.svc'], true],
  [['migrate', '--host=web.default.svc', '--secret-name=login'], true],
  [['create', '--host=web.default.svc'], true],
  [['--host=web,web2.default.svc'], true],
  [['--url=http://web', '--secret-name=tls'], true],
] as const)('a hook with %j has an undeclared dependency: %s', ([args, isWarned]) => {
  const cluster = booted.fork()
  const hook = createJob(createPodSpec({ image: 'acme/tool', command: undefined, args }), PRE_INSTALL)
  const { result } = runTest(cluster, () => cluster.apply(toYaml(SERVICE, hook)))
  expect(result.warnings.some(({ id }) => id.startsWith('undeclared-dependency'))).toBe(isWarned)
})

test('neither our dry run nor --logs causes a warning', (context) => {
  useHelm(context, 4)
  const { helm } = booted.fork()
  const installation = helm.attempt('install app test/e2e/helm/oracle-chart --set testPods=echo,policy=hook-succeeded')
  expect(installation).toMatchObject({ exitCode: 0, stderr: '', warnings: [] })
  expect(helm.attempt('test app --logs')).toMatchObject({
    exitCode: 0,
    warnings: [],
    stdout: expect.stringContaining('POD LOGS: test-a\ntest-a runs\n'),
  })
})

test.for(['true', 'false'])(
  'an upgrade to the command %s names the hook that a failed upgrade has left',
  (next, context) => {
    useHelm(context, 4)
    const { helm } = booted.fork()
    const annotations = { 'helm.sh/hook': 'pre-upgrade', 'helm.sh/hook-delete-policy': 'hook-succeeded' }
    const writeHook = (command: string) => writeChart(createJob(createPodSpec({ command: [command] }), annotations))
    helm(`install app ${writeHook('true')}`)
    expect(() => helm(`upgrade app ${writeHook('false')}`)).toThrow(/^(?!.*left over).*hook failed/s)
    expect(() => helm(`upgrade app ${writeHook(next)}`)).toThrow(
      'Job/default/task is left over from an earlier run of this hook, and its helm.sh/hook-delete-policy "hook-succeeded"',
    )
  },
)
