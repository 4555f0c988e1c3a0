/** A finding claims only what the manifests show, and its fix begins with the cause. */
import { describe, expect, test } from 'vitest'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import type { Manifest } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests } from '#runtime/public-api/testing'
import {
  autoscaler,
  budget,
  client,
  job,
  networkPolicy,
  object,
  pod,
  script,
  selector,
  service,
  web,
} from '#test/support/fixtures/manifest-check'

const cluster = { nodes: 1, zones: 1 }
const OPTIONS: CheckManifestsOptions = { experiments: ['deploy'], timeout: '1m', lookAhead: 0, verify: false, cluster }
const check = (manifests: Manifest[], options: CheckManifestsOptions = {}) =>
  checkManifests(manifests, { ...OPTIONS, ...options }).findings
const single = web({ replicas: 1 })

describe('a probe whose connection is refused', () => {
  /** A report has only verified patches, but `checkTest` prints those of the violations. */
  const deploy = (workload: Manifest) =>
    new ManifestCheck([workload], { ...OPTIONS, timeout: '2m' }).run({ experiment: 'deploy' }).violations
  const tcp = { tcpSocket: { port: 8080 } }
  const probed = (container: object) => web({ replicas: 1 }, {}, { readinessProbe: undefined, ...container })
  test.each([
    [
      'liveness',
      probed({ livenessProbe: { httpGet: { port: 8080 } }, readinessProbe: tcp }),
      '; the image listens on 80',
    ],
    ['readiness', probed({ readinessProbe: { grpc: { port: 8080 } } }), '; the image listens on 80'],
    ['startup', pod('web', {}, { name: 'web', ...script('httpd -f -p 80'), startupProbe: tcp }), ''],
  ])('says that nothing listens, for a %s probe, and offers no more time', (probe, workload, rest) => {
    const [finding, ...others] = deploy(workload)
    expect(finding?.evidence[0]).toBe(
      `nothing listens on port 8080, which the ${probe} probe of container web asks${rest}`,
    )
    expect([finding?.patches ?? [], others]).toEqual([[], []])
  })

  test('gets a startupProbe if the program listens later', () => {
    const slow = probed({ ...script('sleep 200; httpd -f -p 8080'), livenessProbe: tcp, readinessProbe: tcp })
    const [finding] = deploy(slow)
    expect(finding?.evidence[0]).not.toContain('nothing listens')
    expect(finding?.patches?.[0]?.description).toContain('startupProbe')
  })
})

describe('an address that a policy blocks', () => {
  const denied = [single, service(), networkPolicy()]
  const env = [{ name: 'API_URL', value: 'http://web' }]
  const watcher = (name: string) => pod(name, {}, { image: 'shop/watcher', command: undefined, env })

  test.each([
    ['a warning if only a variable names it', undefined, ['warning']],
    ['a warning if dependsOn lists other addresses', ['localhost:8080'], ['warning']],
    ['an error if dependsOn lists it', ['web:80'], ['error']],
    ['no finding if dependsOn is empty', [], []],
  ])('is %s', (_, dependsOn, severities) => {
    const images = dependsOn ? [{ image: 'shop/watcher', dependsOn }] : []
    const findings = check([...denied, watcher('a')], { cluster: { ...cluster, images } })
    expect(findings.filter(({ object }) => object.startsWith('NetworkPolicy')).map((each) => each.severity)).toEqual(
      severities,
    )
  })

  test('is an error if a command calls it', () => {
    const caller = pod('a', {}, { ...script('while true; do wget -T 5 -q $API_URL; sleep 5; done'), env })
    expect(check([...denied, caller])).toMatchObject([{ cause: 'dependency', severity: 'error', detail: 'web:80' }])
  })

  test('has a warning for each client, so that accepting one does not accept the next', () => {
    expect(check([...denied, watcher('a'), watcher('b')]).map(({ detail }) => detail)).toEqual([
      'web:80 from Pod/default/a',
      'web:80 from Pod/default/b',
    ])
  })
})

test.each([
  ['myapp://login', []],
  ['myapp://login:81', ['login:81']],
  ['grpc://login', ['login:80']],
  ['mysql2://db/shop', ['db:3306']],
  ['postgis://db/shop', ['db:5432']],
])('the URL %s names the missing hosts %j', (url, details) => {
  expect(check([client(url)]).map(({ detail }) => detail)).toEqual(details)
})

test('a missing Service has one cause and one fix, however it is named', () => {
  const env = [
    { name: 'MQ_HOST', value: 'rabbitmq' },
    { name: 'AUTH_URL', value: 'http://auth.security.svc.cluster.local:3001' },
  ]
  const migration = { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'db/up', env }] } } }
  const findings = check([pod('a', {}, { env }), object('batch/v1', 'Job', migration)])
  expect(findings).toHaveLength(4)
  expect([...new Set(findings.map(({ cause, fix }) => `${cause}: ${fix}`))]).toEqual([
    expect.stringMatching(/^dependency: .*externalHosts/),
  ])
  expect(findings.map(({ evidence }) => evidence[0]).join()).not.toContain('no record for')
})

test.each([
  ['standard', ['multi-attach']],
  ['local-path', []],
  ['microk8s-hostpath', []],
])('the rollout of a pod with a claim of the class %s has the findings %j', (storageClassName, causes) => {
  const spec = { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'web' } }]
  const manifests = [
    object('v1', 'PersistentVolumeClaim', spec),
    web({ replicas: 1 }, { volumes }, { volumeMounts: [{ name: 'v', mountPath: '/v' }] }),
  ]
  const findings = check(manifests, { experiments: ['rollout'], assumeMissing: true, cluster: { nodes: 2, zones: 1 } })
  expect(findings.map(({ cause }) => cause)).toEqual(causes)
})

describe('a single replica with the strategy Recreate', () => {
  const resources = { requests: { cpu: '100m' } }
  const recreated = [web({ replicas: 1, strategy: { type: 'Recreate' } }, {}, { resources }), service()]
  const findWarning = (other: Manifest, verify: boolean) =>
    check([...recreated, other], { experiments: ['rollout'], verify }).find(({ cause }) => cause === 'single-replica')

  test('gets a patch that also changes the strategy', () => {
    expect(findWarning(budget(), true)?.patch?.patch).toMatchObject({
      spec: { replicas: 2, strategy: { type: 'RollingUpdate' } },
    })
  })

  test('is told of both changes if it has an autoscaler', () => {
    expect(findWarning(autoscaler('web'), false)?.fix).toMatch(/Recreate.*RollingUpdate.*minReplicas: 2/)
  })
})

test('a pod that waits for a workload that does not start is sent to that workload', () => {
  const initContainers = [{ name: 'wait', ...script('until nc -z web 80; do sleep 20; done') }]
  const starved = web({ replicas: 1 }, {}, { resources: { limits: { memory: '512m' } } })
  expect(check([pod('a', { initContainers }), starved, service()])).toContainEqual(
    expect.objectContaining({
      cause: 'init-container',
      severity: 'warning',
      fix: 'First make Deployment/default/web ready.',
    }),
  )
})

test('the fix for a Job that waits for an address begins with that address', () => {
  const waiter = object('batch/v1', 'Job', job('until nc -z -w 1 web 81; do sleep 20; done'), { name: 'seed' })
  const finding = check([single, service(), waiter]).find(({ cause }) => cause === 'unfinished')
  expect(finding?.fix).toMatch(/^Make web:81 reachable/)
})

test('the fix for an autoscaler begins with the missing request', () => {
  const finding = check([single, autoscaler('web')], { timeout: '2m' }).find(({ cause }) => cause === 'inactive')
  expect(finding?.fix).toMatch(/^Set resources.requests/)
})

test('the fix for a skew does not advise what the constraint has', () => {
  const constraint = {
    topologyKey: 'kubernetes.io/hostname',
    maxSkew: 1,
    whenUnsatisfiable: 'DoNotSchedule',
    labelSelector: { matchLabels: { app: 'other' } },
    matchLabelKeys: ['pod-template-hash'],
  }
  const term = { topologyKey: constraint.topologyKey, labelSelector: selector }
  const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } }
  const findings = check([web({}, { affinity, topologySpreadConstraints: [constraint] })], {
    cluster: { nodes: 2, zones: 1 },
  })
  expect(findings.find(({ cause }) => cause === 'skew')?.fix).toBe(
    "Make the constraint's labelSelector match the workload's pods.",
  )
})
