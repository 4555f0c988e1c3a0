/** The order in which Argo CD and Flux install an application. See Argo CD's pages on sync waves and on Helm's hooks. */
import { beforeEach, expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { installManifests } from '#runtime/cluster/install/install'
import { application, CHART, createRepository, release, skipWithoutTools, toYaml } from '#test/support/gitops'

beforeEach(skipWithoutTools)

type Annotations = Record<string, string>

const ARGO = application('default', { path: 'chart' })
const wave = (number: number) => ({ 'argocd.argoproj.io/sync-wave': String(number) })
const argoHook = (phase: string) => ({ 'argocd.argoproj.io/hook': phase })
const helmHook = (events: string) => ({ 'helm.sh/hook': events })

const settings = (name: string, annotations: Annotations, data = {}) =>
  toYaml('v1', 'ConfigMap', name, { metadata: { name, annotations }, data })
const database = (container = {}, annotations: Annotations = {}, pod = {}) =>
  toYaml('apps/v1', 'Deployment', 'db', {
    metadata: { name: 'db', annotations },
    spec: {
      selector: { matchLabels: { app: 'db' } },
      template: {
        metadata: { labels: { app: 'db' } },
        spec: {
          ...pod,
          containers: [
            {
              name: 'db',
              image: 'db',
              readinessProbe: { tcpSocket: { port: 1 }, initialDelaySeconds: 30 },
              ...container,
            },
          ],
        },
      },
    },
  })
const needs = (name: string) => ({ envFrom: [{ configMapRef: { name } }] })

function load(owner: string, templates: readonly string[], flags = {}) {
  const files = { ...CHART, 'chart/templates/all.yaml': templates.join(''), 'cluster/a.yaml': owner }
  return createRepository(files).load('cluster', flags)
}

function install(owner: string, ...templates: string[]) {
  const cluster = createCluster({ nodes: 1 })
  installManifests(cluster, load(owner, templates), {})
  const unready = cluster.assumptions.filter(({ feature }) => feature === 'gitops-wait').map(({ object }) => object)
  return { cluster, unready }
}

test.each<[name: string, owner: string, annotations: Annotations, waits: boolean]>([
  ['a PostSync hook', ARGO, argoHook('PostSync'), true],
  ['a post-upgrade hook, at the first sync', ARGO, helmHook('post-upgrade'), true],
  ['a later wave', ARGO, wave(1), true],
  ['a Sync hook of the same wave', ARGO, argoHook('Sync'), false],
  ["Argo CD's hook, which overrides Helm's", ARGO, { ...argoHook('PreSync'), ...helmHook('post-delete') }, false],
  ["a HelmRelease's post-install hook", release({}), helmHook('post-install'), true],
  ['the same with disableWait', release({ install: { disableWait: true } }), helmHook('post-install'), false],
  ['a wave in a HelmRelease', release({}), wave(1), false],
])('%s is created, and waits for the workloads only if the controller does', (_, owner, annotations, waits) => {
  const { cluster, unready } = install(owner, database(), settings('late', annotations))
  expect(cluster.exists('configmap', 'late')).toBe(true)
  expect(cluster.deployment('db').available).toBe(waits)
  expect(unready).toEqual([])
})

test('a Sync hook runs before the workloads of later waves, which may need it', () => {
  const hook = settings('early', { ...argoHook('Sync'), ...wave(-1) })
  expect(install(ARGO, hook, database(needs('early')), settings('late', wave(1))).unready).toEqual([])
})

test('a workload that needs what its application does not have is reported', () => {
  const { cluster, unready } = install(ARGO, database(needs('other')), settings('late', wave(1)))
  expect(unready).toEqual(['Deployment/default/db'])
  expect(cluster.assumptions.find(({ feature }) => feature === 'gitops-wait')?.detail).toBe('sync wave 0')
})

function job(annotations: Annotations, container = {}) {
  const containers = [{ name: 'migrate', image: 'busybox', command: ['true'], ...container }]
  const spec = { template: { spec: { restartPolicy: 'Never', containers } } }
  return toYaml('batch/v1', 'Job', 'migrate', { metadata: { name: 'migrate', annotations }, spec })
}

test.each<[phase: string, other: Annotations, order: string]>([
  ['Sync', {}, "in sync wave 0, after this hook's wave -1. Give that an argocd.argoproj.io/sync-wave below -1"],
  ['Sync', argoHook('PostSync'), 'in the PostSync phase. Make that a Sync hook with a lower'],
  ['PreSync', wave(-2), 'in the Sync phase. Make that a PreSync hook with a lower argocd.argoproj.io/sync-wave'],
  ['PreSync', argoHook('PreSync'), "in sync wave 0, after this hook's wave -1."],
])("a %s hook that needs an object with %j is explained in Argo CD's terms", (phase, other, order) => {
  const input = load(ARGO, [job({ ...argoHook(phase), ...wave(-1) }, needs('late')), settings('late', other)])
  const run = () => installManifests(createCluster({ nodes: 1 }), input, { within: '10s' })
  expect(run).toThrow(
    new RegExp(`the ${phase} hook did not finish.*ConfigMap/default/late, which Argo CD creates only ${order}`, 's'),
  )
})

test.each<[name: string, owner: string, first: Annotations, second: Annotations, waits: boolean]>([
  ['Argo CD', ARGO, { ...argoHook('PreSync'), ...wave(-1) }, argoHook('PreSync'), true],
  ['Argo CD, between its phases,', ARGO, helmHook('pre-install'), {}, true],
  ['Helm', release({}), { ...helmHook('pre-install'), 'helm.sh/hook-weight': '-1' }, helmHook('pre-install'), false],
])('%s waits for a Deployment that is a hook only if the real tool does', (_, owner, first, second, waits) => {
  const { cluster } = install(owner, database({}, first), settings('late', second))
  expect(cluster.deployment('db').available).toBe(waits)
})

test('Argo CD starts the hooks of one wave together, and sees one succeed that is deleted at once', () => {
  const slow = job(argoHook('PreSync'), { command: ['sleep', '40'] })
  const brief = slow
    .replace('migrate', 'other')
    .replace('"40"', '"30"')
    .replace('spec:', 'spec:\n  ttlSecondsAfterFinished: 0')
  const cluster = createCluster({ nodes: 1 })
  const startMs = cluster.now
  installManifests(cluster, load(ARGO, [slow, brief]), {})
  expect(cluster.exists('job', 'other')).toBe(false)
  expect(cluster.now - startMs).toBeLessThan(70_000)
})

const DISK = toYaml('storage.k8s.io/v1', 'StorageClass', 'disk', {
  provisioner: 'ebs.csi.aws.com',
  volumeBindingMode: 'WaitForFirstConsumer',
})
const claim = (annotations: Annotations, storageClassName?: string) =>
  toYaml('v1', 'PersistentVolumeClaim', 'data', {
    metadata: { name: 'data', annotations },
    spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  })
const mounting = (annotations: Annotations) =>
  database({}, annotations, { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] })
const early = (apiVersion: string, kind: string, name: string, spec: object) =>
  toYaml(apiVersion, kind, name, { metadata: { name, annotations: wave(-1) }, spec })
const SERVICE = { ports: [{ port: 443 }], selector: { app: 'db' } }

test.each<[name: string, templates: string[], message: RegExp]>([
  [
    'a claim before its pod',
    [DISK, claim({}, 'disk'), mounting(wave(1))],
    /needs a pod of Deployment.default.db .* Give this PersistentVolumeClaim an \S+ of at least 1/,
  ],
  [
    'a claim that is a hook',
    [claim(helmHook('pre-install'), 'local-path'), mounting({})],
    /in the Sync phase. Make this PersistentVolumeClaim an ordinary object/,
  ],
  ['a claim before its class', [DISK, claim(wave(-1), 'disk')], /needs StorageClass.disk/],
  [
    'an autoscaler before its target',
    [
      early('autoscaling/v2', 'HorizontalPodAutoscaler', 'db', {
        maxReplicas: 2,
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'db' },
      }),
      database(),
    ],
    /needs its target Deployment.default.db/,
  ],
  [
    'an APIService before its Service',
    [
      early('apiregistration.k8s.io/v1', 'APIService', 'v1.example.com', {
        group: 'example.com',
        version: 'v1',
        groupPriorityMinimum: 1,
        versionPriority: 1,
        service: { namespace: 'default', name: 'db', port: 443 },
      }),
      toYaml('v1', 'Service', 'db', { spec: SERVICE }),
    ],
    /needs Service.default.db/,
  ],
])('%s blocks the sync', (_, templates, message) => {
  const run = () =>
    installManifests(createCluster({ nodes: 1 }), load(ARGO, templates), { within: '10s', assumeMissing: true })
  expect(run).toThrow(message)
})

test.each<[name: string, templates: string[]]>([
  ['a claim in the wave of its pod', [DISK, claim({}, 'disk'), mounting({})]],
  ['a claim of the default class, which is a guess', [claim(wave(-1)), mounting({})]],
  ['a claim of a guessed class', [claim(wave(-1), 'disk'), mounting({})]],
  [
    'a claim with SkipHealthCheck',
    [DISK, claim({ 'argocd.argoproj.io/sync-options': 'SkipHealthCheck=true' }, 'disk'), mounting(wave(1))],
  ],
  ['a LoadBalancer on a cluster without a cloud', [early('v1', 'Service', 'db', { ...SERVICE, type: 'LoadBalancer' })]],
])('%s does not hold up the sync', (_, templates) => {
  const cluster = createCluster({ nodes: 1 })
  installManifests(cluster, load(ARGO, [...templates, settings('late', wave(2))]), { assumeMissing: true })
  expect(cluster.exists('configmap', 'late')).toBe(true)
  expect(cluster.assumptions.map(({ feature }) => feature)).not.toContain('gitops-wait')
})

test("a listed class is no guess, even if it equals the simulator's default", () => {
  const standard = { name: 'standard', provisioner: 'rancher.io/local-path', volumeBindingMode: 'WaitForFirstConsumer' }
  const cluster = createCluster({ nodes: 1, storageClasses: [standard] })
  const manifests = load(ARGO, [claim(wave(-1), 'standard'), mounting({})])
  expect(() => installManifests(cluster, manifests, { within: '10s' })).toThrow('the sync stops in wave -1')
})

test("a later wave waits for a LoadBalancer's address", () => {
  const cluster = createCluster({ nodes: 1, cloud: 'aws' })
  const balancer = early('v1', 'Service', 'db', { ...SERVICE, type: 'LoadBalancer' })
  installManifests(cluster, load(ARGO, [balancer, settings('late', {})]), {})
  expect(cluster.get('service', 'db')?.status?.loadBalancer?.ingress).toHaveLength(1)
})

const NEEDS_SECRET = { envFrom: [{ secretRef: { name: 'db' } }] }
const externalSecret = (annotations: Annotations) =>
  toYaml('external-secrets.io/v1', 'ExternalSecret', 'vault', {
    metadata: { name: 'vault', annotations },
    spec: { target: { name: 'db' } },
  })
const SECRET = 'Secret/default/db from ExternalSecret/default/vault'

test.each<[name: string, owner: string, templates: string[], message: string]>([
  [
    'a Sync hook',
    ARGO,
    [job(argoHook('Sync'), NEEDS_SECRET), externalSecret(wave(1))],
    `The hook needs ${SECRET}, which Argo CD creates only in sync wave 1`,
  ],
  [
    'a pre-install hook',
    release({}),
    [job(helmHook('pre-install'), NEEDS_SECRET), externalSecret({})],
    `The hook needs ${SECRET}, which its own chart creates only after the pre-install hooks`,
  ],
  [
    'a Job',
    ARGO,
    [job({}, NEEDS_SECRET), externalSecret(wave(1))],
    `The Job needs ${SECRET}, which Argo CD creates only in sync wave 1`,
  ],
  [
    'a Deployment',
    ARGO,
    [database(needs('late')), settings('late', argoHook('PostSync'))],
    'The Deployment needs ConfigMap/default/late, which Argo CD creates only in the PostSync phase',
  ],
])('%s that needs a later object stops the installation', (_, owner, templates, message) => {
  const input = load(owner, templates)
  expect(() => installManifests(createCluster({ nodes: 1 }), input, { within: '10s' })).toThrow(message)
})

test.each<[name: string, reader: Annotations, maker: Annotations]>([
  ['the same wave', argoHook('Sync'), {}],
  ['a hook of the same phase', argoHook('PreSync'), argoHook('PreSync')],
])('a hook finds the Secret of an ExternalSecret that is in %s', (_, reader, maker) => {
  const { cluster } = install(ARGO, job(reader, NEEDS_SECRET), externalSecret(maker))
  expect(cluster.get('job', 'migrate')).toMatchObject({ status: { succeeded: 1 } })
})

test('a hook finds the Secret of an ExternalSecret that another Application installs meanwhile', () => {
  const input = createRepository({
    'a/all.yaml': job(argoHook('PreSync'), NEEDS_SECRET),
    'b/all.yaml': externalSecret({}) + settings('b', argoHook('PreSync')),
    'cluster/all.yaml': ['a', 'b']
      .map((name) => application(name, { path: name }, { destination: { namespace: 'default' } }))
      .join(''),
  }).load()
  const cluster = createCluster({ nodes: 1 })
  installManifests(cluster, input, { within: '1m' })
  expect(cluster.get('job', 'migrate')).toMatchObject({ status: { succeeded: 1 } })
})

test('a Sync hook does not wait for the workloads of its wave, but runs before later waves', () => {
  const input = load(ARGO, [job(argoHook('Sync'), needs('late')), settings('late', wave(1))])
  expect(() => installManifests(createCluster({ nodes: 1 }), input, { within: '10s' })).toThrow('in sync wave 1')
})

test.each([
  ['PreSync', 'HookSucceeded', false],
  ['Sync', 'BeforeHookCreation, HookSucceeded', false],
  ['PreSync', 'HookFailed', true],
])('a %s hook with the delete policy %s stays after its success: %s', (phase, policy, stays) => {
  const { cluster } = install(ARGO, job({ ...argoHook(phase), 'argocd.argoproj.io/hook-delete-policy': policy }))
  expect(cluster.exists('job', 'migrate')).toBe(stays)
})

test('a hook that Argo CD deletes after its success is still there for the later phases', () => {
  const hook = settings('early', { ...argoHook('PreSync'), 'argocd.argoproj.io/hook-delete-policy': 'HookSucceeded' })
  const { cluster } = install(ARGO, hook, job(argoHook('PostSync'), needs('early')))
  expect(cluster.exists('configmap', 'early')).toBe(false)
})

test('Argo CD accepts different hooks of one name for an installation and an upgrade', () => {
  const hooks = ['pre-install', 'pre-upgrade'].map((event) => settings('a', helmHook(event), { event }))
  expect(load(ARGO, hooks).filter(({ resource }) => resource === 'configmaps')).toHaveLength(2)
})

test.each([
  ['Argo CD', ARGO, 'false'],
  ['Flux', release({}), 'true'],
])('under %s, a change renders .Release.IsUpgrade as that tool does', (_, owner, isUpgrade) => {
  const template = settings('a', {}, { isUpgrade: '{{ .Release.IsUpgrade }}' })
  expect(load(owner, [template], { isUpgrade: true }).at(-1)?.object).toMatchObject({ data: { isUpgrade } })
})
