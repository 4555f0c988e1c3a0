import { beforeAll, expect, test } from 'vitest'
import { type Cluster, createCluster } from '#runtime/public-api/index'

let booted: Cluster
beforeAll(() => {
  booted = createCluster({ nodes: 1, images: [{ image: 'shop/api', serves: [{ port: 80 }] }] })
})

const CRASH_ONCE = '[ -f /v/ran ] || { touch /v/ran; exit 1; }; sleep 9999'
const FAILING = { exec: { command: ['false'] } }

const run = (name: string, script: string, more: object = {}) => ({
  name,
  image: 'busybox',
  command: ['sh', '-c', script],
  volumeMounts: [{ name: 'v', mountPath: '/v' }],
  ...more,
})
const IDLE = run('main', 'sleep 9999')
const VOLUMES = [{ name: 'v', emptyDir: {} }]
const metadata = { name: 'a', labels: { app: 'a' } }

const pod = (spec: object) => ({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { volumes: VOLUMES, ...spec } })
const job = (spec: object) => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata,
  spec: { template: { spec: { restartPolicy: 'Never', volumes: VOLUMES, ...spec } } },
})

function deploy(...objects: object[]): Cluster {
  const cluster = booted.fork()
  cluster.apply(objects.map((object) => JSON.stringify(object)).join('\n---\n'))
  return cluster
}

/** Returns the diagnosis of a wait that cannot succeed, without the name of the pod. */
function diagnose({ kubectl }: Cluster, object: string, timeout = '40s'): string[] {
  const { details = [] } = kubectl.attempt(`wait ${object} --for=condition=Absent --timeout=${timeout}`)
  return details.map((line) => line.replace(/ of Pod default\/[\w-]+|Pod default\/[\w-]+ /, ''))
}

const NOT_READY = 'container main runs but is not ready'

test.each([
  [{ readinessProbe: FAILING }, 'has an earlier Event Unhealthy: Readiness probe failed: '],
  [
    { readinessProbe: FAILING, startupProbe: { ...FAILING, failureThreshold: 99 } },
    'has an earlier Event Unhealthy: Startup probe failed: ',
  ],
  [
    { readinessProbe: { ...FAILING, initialDelaySeconds: 900 }, livenessProbe: { ...FAILING, failureThreshold: 99 } },
    'the readiness probe of container main has not passed yet (initialDelaySeconds: 900)',
  ],
  [
    { readinessProbe: { httpGet: { port: 'web' } } },
    'the readiness probe of container main uses the port named web, which the container does not declare',
  ],
])('an old crash does not hide the probe %j', (probes, cause) => {
  const cluster = deploy(pod({ containers: [run('main', CRASH_ONCE, probes)] }))
  expect(diagnose(cluster, 'pod/a')).toEqual([NOT_READY, cause])
})

test('the problem of a running pod leaves out an old crash', () => {
  const cluster = deploy(pod({ containers: [run('main', CRASH_ONCE, { readinessProbe: FAILING })] }))
  expect(() => cluster.waitForReady({ within: '40s' })).toThrow(/container main: not ready\n.*runs but is not ready/)
})

test('an old crash explains neither a hanging init container nor a readiness gate', () => {
  const hanging = deploy(pod({ initContainers: [run('init', CRASH_ONCE)], containers: [IDLE] }))
  expect(diagnose(hanging, 'pod/a')).toEqual(['init container init has not finished'])
  const gated = deploy(pod({ readinessGates: [{ conditionType: 'a.b/c' }], containers: [run('main', CRASH_ONCE)] }))
  expect(diagnose(gated, 'pod/a')).toEqual([expect.stringContaining('readiness gate "a.b/c" does not exist')])
})

test.each([
  [1, 1, 'once'],
  [2, 0, '2 times'],
])('while a container runs after %i restarts, its exit is line %i', (restarts, index, count) => {
  const cluster = deploy(pod({ containers: [run('main', 'sleep 20; exit 1', { readinessProbe: FAILING })] }))
  cluster.runUntil((c) => c.pod('a').restarts === restarts)
  const lines = diagnose(cluster, 'pod/a', '5s').filter((line) => !line.includes('Event'))
  expect(lines[index]).toBe(`container main has restarted ${count}; it last ended with Error (exit code 1)`)
  expect(lines[1 - index]).toBe(NOT_READY)
})

test('a crash loop is named while its pod is ready', () => {
  const template = { metadata, spec: { volumes: VOLUMES, containers: [run('main', 'sleep 20; exit 1')] } }
  const spec = { minReadySeconds: 60, selector: { matchLabels: metadata.labels }, template }
  const cluster = deploy({ apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec })
  cluster.runUntil((c) => c.get('pods')[0]?.status?.containerStatuses?.[0]?.restartCount === 2)
  expect(diagnose(cluster, 'deployment/a', '5s')[1]).toMatch(/^container main has restarted 2 times/)
})

test('each blocking container is described with its own Event', () => {
  const containers = [run('main', 'sleep 9999', { readinessProbe: FAILING }), run('other', 'exit 3')]
  expect(diagnose(deploy(pod({ initContainers: [run('init', 'true')], containers })), 'pod/a')).toEqual([
    NOT_READY,
    expect.stringContaining('Readiness probe failed'),
    expect.stringMatching(/^container other has restarted .*exit code 3/),
  ])
})

test.each([{}, { readinessProbe: FAILING }])('a sidecar with %j is blamed for the Job that it outlives', (probes) => {
  const cluster = deploy(job({ containers: [run('main', 'true'), run('proxy', 'sleep 9999', probes)] }))
  expect(diagnose(cluster, 'job/a').slice(1)).toEqual([
    'container proxy still runs, although container main has completed',
    expect.stringContaining('belongs in `initContainers`'),
  ])
})

test('the running pod of a Job comes before the one that has failed', () => {
  const cluster = deploy(job({ containers: [run('main', 'sleep 20; exit 1')] }))
  expect(diagnose(cluster, 'job/a').slice(1)).toEqual(['container main still runs', expect.stringMatching(/^is Error/)])
})

const LOCAL_CLASS = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'local' },
  provisioner: 'kubernetes.io/no-provisioner',
  volumeBindingMode: 'WaitForFirstConsumer',
}
const LOCAL_VOLUME = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'disk' },
  spec: {
    storageClassName: 'local',
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    hostPath: { path: '/disk' },
  },
}
const request = (storage: string) => ({ resources: { requests: { storage } } })

function diagnoseClaim(claimSpec: object, podSpec: object): string[] {
  const spec = { accessModes: ['ReadWriteOnce'], ...request('1Gi'), ...claimSpec }
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec }
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }]
  const cluster = deploy(LOCAL_CLASS, LOCAL_VOLUME, claim, pod({ volumes, containers: [IDLE], ...podSpec }))
  return diagnose(cluster, 'pod/a', '10s')
}

test.each([
  [{ storageClassName: 'fast' }, {}, 'there is no StorageClass fast'],
  [{ storageClassName: 'fast' }, { nodeName: 'node-1' }, 'there is no StorageClass fast'],
  [{ storageClassName: '' }, {}, 'no storage class is set'],
  [{ storageClassName: 'local', ...request('2Gi') }, {}, 'StorageClass local provisions no volumes'],
  [{ accessModes: ['ReadWriteMany'] }, {}, 'ProvisioningFailed'],
  [{ volumeName: 'gone' }, {}, 'there is no PersistentVolume gone'],
  [{}, { nodeName: 'node-1' }, 'a pod with a nodeName bypasses the scheduler'],
])('the claim %j of the pod %j is blamed, and not the scheduler', (claimSpec, podSpec, cause) => {
  expect(diagnoseClaim(claimSpec, podSpec)).toEqual(['waits for a volume', expect.stringContaining(cause)])
})

test.each([{}, { storageClassName: 'local' }])('the claim %j only waits for the scheduler', (claimSpec) => {
  const lines = diagnoseClaim(claimSpec, { nodeSelector: { disk: 'ssd' } })
  expect(lines).toEqual([expect.stringContaining('kube-scheduler finds no node'), 'asks for a node with disk=ssd'])
})

const FLAG_HINT = 'flags belong in `args`'

test.each(['example/unknown', 'shop/api', 'nginx', 'busybox'])('a flag is no executable of %s', (image) => {
  const cluster = deploy(pod({ restartPolicy: 'Never', containers: [{ name: 'main', image, command: ['--port=80'] }] }))
  expect(diagnose(cluster, 'pod/a', '10s')).toEqual([
    expect.stringContaining('StartError (exit code 128'),
    expect.stringContaining('exec: "--port=80": executable file not found in $PATH'),
    expect.stringContaining(FLAG_HINT),
  ])
})

test('a flag is no executable in an init container, and only a flag gets the hint', () => {
  const start = (command: string[]) =>
    diagnose(deploy(pod({ initContainers: [{ name: 'i', image: 'shop/api', command }], containers: [IDLE] })), 'pod/a')
  expect(start(['-v']).at(-1)).toContain(FLAG_HINT)
  expect(start(['make all']).at(-1)).toContain('executable file not found')
})

test('a flag is fine in args, but is no executable in a probe, a hook or exec', () => {
  const container = { name: 'main', image: 'shop/api', args: ['--port=80'] }
  const flag = { exec: { command: ['-v'] } }
  const missing = 'exec: "-v": executable file not found'
  const cluster = deploy(pod({ containers: [container] }))
  cluster.waitForReady({ stableFor: 0 })
  expect(cluster.kubectl.attempt('exec a -- -v').stderr).toContain(missing)
  const probed = deploy(pod({ containers: [{ ...container, readinessProbe: flag }] }))
  expect(diagnose(probed, 'pod/a').join()).toContain(missing)
  const hooked = deploy(pod({ containers: [{ ...container, lifecycle: { postStart: flag } }] }))
  expect(diagnose(hooked, 'pod/a').join()).toContain('FailedPostStartHook')
})
