import { describe, expect, test } from 'vitest'
import type { Manifest } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests, type ManifestCheckReport } from '#runtime/public-api/testing'
import {
  configMap,
  cronJob,
  job,
  object,
  release,
  service,
  statefulSet,
  web,
} from '#test/support/fixtures/manifest-check'
import { app, calling, KEEP, rename } from './upgrade-cases.ts'

const SMALL: CheckManifestsOptions = { verify: false, timeout: '30s', lookAhead: 0, cluster: { nodes: 1, zones: 1 } }

/** The manifests before and after a change, and the new findings as `severity cause name`. */
type Case = [title: string, before: Manifest[], after: Manifest[], findings: string[]]

/** Runs all cases in one check, each in its own namespace, because starting a cluster is what takes time. */
function testCases(cases: readonly Case[], experiment: 'deploy' | 'upgrade'): void {
  const place = (manifests: Manifest[], i: number) =>
    manifests.map((each) => ({ ...each, metadata: { ...each.metadata, namespace: `n${i}` } }) as Manifest)
  const namespaces = cases.map((_, i) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: `n${i}` } }))
  const base = [...namespaces, ...cases.flatMap(([, before], i) => place(before, i))]
  const input = [...namespaces, ...cases.flatMap(([, , after], i) => place(after, i))]
  let report: ManifestCheckReport | undefined
  test.each(cases.map(([title, , , findings], i) => ({ title, findings, i })))('$title', ({ findings, i }) => {
    report ??= checkManifests(input, { ...SMALL, experiments: [experiment], base })
    const found = report.findings.filter((each) => each.status === 'new' && each.object.includes(`/n${i}/`))
    expect(found.map((each) => `${each.severity} ${each.cause} ${each.object.split('/')[2]}`)).toEqual(findings)
  })
}

const server = web({ replicas: 1 })
const served = [server, service()]
const renamed = [server, rename(service(), 'site')]
const withData = (a: string) => configMap({ data: { a } })
const mounting = (container = {}) =>
  web(
    { replicas: 1 },
    { volumes: [{ name: 'v', configMap: { name: 'web' } }] },
    { volumeMounts: [{ name: 'v', mountPath: '/v' }], ...container },
  )

describe('an address', () => {
  const client = calling('http://web')
  const alias = service({ type: 'ExternalName', externalName: 'db.corp', selector: undefined })
  const other = rename(alias, 'db')
  const reading = (text: string) => [mounting(), withData(text)]
  const members = (replicas: number) => [
    { ...web({ replicas, serviceName: 'web', podManagementPolicy: 'Parallel' }), kind: 'StatefulSet' },
    service({ clusterIP: 'None' }),
    calling('web-1.web:80'),
  ]
  const idle = web({ replicas: 0 }, {}, { args: ['db:80'] })
  const nightly = (url: string) => {
    const spec = { restartPolicy: 'Never', containers: [{ name: 'a', image: 'report', args: [url] }] }
    return object('batch/v1', 'CronJob', { schedule: '0 3 * * *', jobTemplate: { spec: { template: { spec } } } })
  }
  const withDeadPort = (port: number) =>
    service({
      ports: [
        { name: 'a', port, targetPort: 80 },
        { name: 'b', port: 90, targetPort: 'none' },
      ],
    })
  const withDefault = reading(`url: \${URL:tcp://db:80}`)
  const connecting = (pod = {}) => web({ replicas: 1 }, pod, { args: ['db:80'] })
  const hostAliases = [{ ip: '192.0.2.7', hostnames: ['db'] }]
  const [ERROR, WARNING] = [['error dependency client'], ['warning dependency client']]
  testCases(
    [
      ['is an error if its Service is renamed', [...served, client], [...renamed, client], ERROR],
      [
        'is an error if its port changes',
        [...served, client],
        [server, service({ ports: [{ port: 81, targetPort: 80 }] }), client],
        ERROR,
      ],
      ['is an error if its pod is scaled away', members(2), members(1), ERROR],
      [
        'is an error in a file',
        [other, ...reading('url: tcp://db:80')],
        reading('url: tcp://db:80'),
        ['error dependency web'],
      ],
      [
        'is an error beside a port that never worked',
        [server, withDeadPort(80), client],
        [server, withDeadPort(81), client],
        ERROR,
      ],
      ['is a warning as a default value', [other, ...withDefault], withDefault, ['warning dependency web']],
      ['is a warning in a new CronJob', served, [...served, nightly('web:81')], ['warning dependency web']],
      ['is nothing in a CronJob that reaches it', served, [...served, nightly('web:80')], []],
      ['is not new in a CronJob of the base', [...served, nightly('web:81')], [...served, nightly('web:81')], []],
      ['is nothing in a comment', [other, ...reading('a: b # db:80')], reading('a: b # db:80'), []],
      ['is a warning as a single word', [alias, calling('web')], [calling('web')], WARNING],
      ['is a warning if no pod can try it', [other, idle], [idle], ['warning dependency web']],
      ['is a warning if an operator may take over', [alias, client], [release, client], WARNING],
      [
        'is a warning if the base did not have it',
        [...served, calling('')],
        [...served, calling('http://web:81')],
        WARNING,
      ],
      [
        'is a warning for old pods if it is updated',
        [alias, client],
        [other, calling('http://db')],
        ['warning mixed-versions client'],
      ],
      ['is nothing if a host alias takes over', [other, connecting()], [connecting({ hostAliases })], []],
      ['is nothing if its client is removed', [alias, client], [], []],
      ['is nothing if its server becomes external', [...served, client], [alias, client], []],
      ['is nothing if its Service is not pruned', [rename(alias, 'web', KEEP), client], [client], []],
      [
        'is a warning if it loses its host',
        reading('mongodb://a.corp/?b'),
        reading('mongodb:///?b'),
        ['warning template-debris web'],
      ],
    ],
    'deploy',
  )

  test('is an error if it names the namespace of a Service that is removed', () => {
    const qualified = calling('http://web.default')
    const { findings } = checkManifests([qualified], { ...SMALL, experiments: ['deploy'], base: [alias, qualified] })
    expect(findings).toMatchObject([{ cause: 'dependency', severity: 'error', detail: 'web.default:80' }])
  })

  test('is an error if its client moves to a namespace in which it does not resolve', () => {
    const moved = rename(client, 'client', { namespace: 'kube-public' })
    const { findings } = checkManifests([alias, moved], { ...SMALL, experiments: ['deploy'], base: [alias, client] })
    expect(findings).toMatchObject([{ cause: 'dependency', severity: 'error', detail: 'web:80' }])
  })
})

describe('a host that is changed', () => {
  const cache = rename(service({ selector: undefined }), 'cache')
  const [ERROR, WARNING] = [['error dependency web'], ['warning dependency web']]
  const using = (container: object, pod = {}) => web({ replicas: 1 }, pod, container)
  const withUrl = (host: string, pod = {}) => using({ env: [{ name: 'A', value: `redis://${host}:80` }] }, pod)
  const misspelling = (title: string, build: (host: string) => Manifest[], findings = ERROR): Case => [
    title,
    [cache, ...build('cache')],
    [cache, ...build('cahce')],
    findings,
  ]
  const before = [cache, withUrl('cache')]
  const after = [cache, withUrl('cahce')]
  const member = (host: string) => [statefulSet({ replicas: 1 }), service({ clusterIP: 'None' }), calling(`${host}:80`)]
  const secret = (A: string) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'web' }, stringData: { A } })
  const initContainers = [
    { name: 'init', image: 'busybox', command: ['true'], env: [{ name: 'A', value: 'redis://cache:80' }] },
  ]
  testCases(
    [
      misspelling('is an error with its namespace', (host) => [withUrl(`${host}.n0`)]),
      misspelling('is an error as a full name', (host) => [withUrl(`${host}.n1.svc.cluster.local`)]),
      misspelling('is an error in a URL', (host) => [withUrl(host)]),
      misspelling('is an error as a single word', (value) => [using({ env: [{ name: 'CACHE_HOST', value }] })]),
      misspelling('is an error in the second of two arguments', (host) => [
        using({ args: ['--a=cache:80', `--b=${host}:80`] }),
      ]),
      misspelling('is an error in one of two containers', (host) => [withUrl(host, { initContainers })]),
      misspelling('is an error in a file with other edits', (host) => [
        mounting(),
        withData(`title: ${host}\nurl: ${host}:80`),
      ]),
      misspelling('is an error in a Secret', (host) => [
        using({ envFrom: [{ secretRef: { name: 'web' } }] }),
        secret(`redis://jo:pw@${host}:80`),
      ]),
      misspelling('is an error in a CronJob', (host) => [cronJob(`echo ${host}:80`)]),
      misspelling('is an error in a Job', (host) => [object('batch/v1', 'Job', job(`echo ${host}:80`))]),
      ['is an error with an underscore', before, [cache, withUrl('ca_che')], ERROR],
      ['is an error in the name of a pod', member('web-0.web'), member('wbe-0.web'), ['error dependency client']],
      ['is an error in the Service of a pod', member('web-0.web'), member('web-0.wbe'), ['error dependency client']],
      ['is nothing if it corrects the name of a pod', member('wbe-0.web'), member('web-0.web'), []],
      misspelling('is a warning as a default', (host) => [mounting(), withData(`\${URL:tcp://${host}:80}`)], WARNING),
      misspelling('is a warning if the base uses the host', (host) => [withUrl(host), calling('cahce:80')], WARNING),
      misspelling(
        'is a warning with a search domain',
        (host) => [withUrl(host, { dnsConfig: { searches: ['a.svc.cluster.local'] } })],
        WARNING,
      ),
      ['is a warning if an operator may provide it', before, [...after, release], WARNING],
      ['is a warning if it moves to a numbered host', before, [cache, withUrl('cache2')], WARNING],
      ['is a warning if the old host is gone', before, [withUrl('cahce')], [...WARNING, 'warning mixed-versions web']],
      ['is a warning if its Service is only in the base', [...before, rename(cache, 'cahce', KEEP)], after, WARNING],
      ['is nothing if a Service provides it', before, [...after, rename(cache, 'cahce')], []],
      misspelling(
        'is nothing with a host alias',
        (host) => [withUrl(host, { hostAliases: [{ ip: '192.0.2.7', hostnames: ['cahce'] }] })],
        [],
      ),
    ],
    'deploy',
  )

  test('is nothing if it is declared as an external host', () => {
    const cluster = { ...SMALL.cluster, externalHosts: ['cahce'] }
    expect(checkManifests(after, { ...SMALL, cluster, experiments: ['deploy'], base: before }).findings).toEqual([])
  })
})

describe('a field of a custom resource', () => {
  const target = service({ selector: undefined })
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'web' } }
  const removing = (title: string, removed: Manifest, spec: object, isNamed: boolean): Case => {
    const route = object('traefik.io/v1alpha1', 'IngressRoute', spec, { name: 'route' })
    return [title, [removed, route], [route], isNamed ? ['warning deleted-reference route'] : []]
  }
  const routing = (name: string) => object('traefik.io/v1alpha1', 'IngressRoute', { services: [{ name, port: 80 }] })
  const routed = [target, routing('web')]
  const WARNING = ['warning deleted-reference web']
  testCases(
    [
      ['gets a wrong name', routed, [target, routing('wbe')], WARNING],
      ['follows a rename', routed, [rename(target, 'site'), routing('site')], []],
      ['loses its port', routed, [service({ selector: undefined, ports: [{ port: 81 }] }), routing('web')], WARNING],
      ['names a Service that is not pruned', [rename(target, 'web', KEEP), routing('web')], [routing('web')], []],
      removing('names a Service as a backend', target, { backendRefs: [{ name: 'web' }] }, true),
      removing('names a Deployment to scale', web({ replicas: 0 }), { scaleTargetRef: { name: 'web' } }, true),
      removing('names a Service by its key', target, { routes: [{ kind: 'Rule', services: [{ name: 'web' }] }] }, true),
      removing('names a Service by its kind', target, { to: { kind: 'Service', name: 'web' } }, true),
      removing('names a Service by its address', target, { url: 'http://web:80' }, true),
      removing('names a Secret', secret, { tls: { secretName: 'web' } }, true),
      removing('does not name another kind', secret, { services: [{ name: 'web' }] }, false),
      removing('does not name another namespace', target, { services: [{ name: 'web', namespace: 'a' }] }, false),
      removing('does not name it in a label', target, { selector: { app: 'web' }, serviceAccountName: 'web' }, false),
    ],
    'deploy',
  )
})

describe('a Service', () => {
  const rollout = object('argoproj.io/v1alpha1', 'Rollout', server.spec)
  const scaleTargetRef = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'web' }
  const autoscaler = object('autoscaling/v2', 'HorizontalPodAutoscaler', { scaleTargetRef, maxReplicas: 2 })
  const second = rename(server, 'second')
  testCases(
    [
      ['gains a workload', served, [...served, second], ['warning broad-selector web']],
      ['gets a replacement', served, [second, service()], []],
      ['gets a replacement for a stopped workload', served, [web({ replicas: 0 }), second, service()], []],
      ['does not select the new workload', served, [...served, app('other')], []],
      ['is handed to an operator', served, [rollout, autoscaler, service()], ['warning selector-mismatch web']],
      ['loses its workload', served, [web({ replicas: 0 }), service()], ['warning no-longer-served web']],
    ],
    'deploy',
  )
})

describe('a changed file', () => {
  const reloaded = rename(mounting(), 'web', { annotations: { 'reloader.stakater.com/auto': 'true' } })
  const [before, after] = [withData('size 1m'), withData('size 2m')]
  testCases(
    [
      [
        'is a warning if no pod restarts',
        [mounting(), before],
        [mounting(), after],
        ['warning stale-configuration web'],
      ],
      ['is nothing if the pods are replaced', [mounting(), before], [mounting({ image: 'nginx:2' }), after], []],
      ['is nothing with Reloader', [reloaded, before], [reloaded, after], []],
      ['is nothing if only a comment changes', [mounting(), before], [mounting(), withData('# Why\nsize 1m')], []],
    ],
    'upgrade',
  )
})

test('the detail files suppresses the warning about a changed file, but not about a variable', () => {
  const reading = mounting({ envFrom: [{ configMapRef: { name: 'web' } }] })
  const { findings, suppressed } = checkManifests([reading, withData('size 2m')], {
    ...SMALL,
    experiments: ['upgrade'],
    base: [reading, withData('size 1m')],
    suppress: [{ cause: 'stale-configuration', detail: 'files' }],
  })
  expect(suppressed).toMatchObject([{ cause: 'stale-configuration', detail: 'files' }])
  expect(findings.filter(({ cause }) => cause === 'stale-configuration')).toMatchObject([{ detail: 'env' }])
})

test('a changed custom resource is listed as not tested, and does not block', () => {
  const sized = (size: number) => [{ ...release, spec: { size } }]
  const { status, changes } = checkManifests(sized(2), { ...SMALL, experiments: ['deploy'], base: sized(1) })
  expect([status, changes]).toMatchObject(['passed', [{ tested: false, needsTest: false }]])
})

test('a volume that a claim of the base names is supplied', () => {
  const request = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Ti' } } }
  const claim = object('v1', 'PersistentVolumeClaim', { ...request, storageClassName: '', volumeName: 'library' })
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'web' } }]
  const version = (image: string) => [claim, web({ replicas: 1 }, { volumes }, { image })]
  const report = checkManifests(version('a:2'), { ...SMALL, experiments: ['upgrade'], base: version('a:1') })
  expect(report).toMatchObject({ status: 'passed', changes: [{ tested: true }] })
})
