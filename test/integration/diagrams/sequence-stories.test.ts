/** Ordinary runs make short sequence diagrams, which still have every failure. */
import { expect, test } from 'vitest'
import { setup } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { drawSequence } from '#runtime/inspection/pictures/draw'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { hasFailed, selectTimeline } from '#runtime/inspection/pictures/timeline-diagram'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import { defineController, fromClient } from '#runtime/public-api/index'
import { findWrongRows, openFolds } from '#test/support/picture-oracle/sequence-rows'
import { IS_SOAK, sampleRows } from '#test/support/soak'

const object = (apiVersion: string, kind: string, name: string, spec: object) => ({
  apiVersion,
  kind,
  metadata: { name },
  spec,
})
const workload = (name: string, replicas: number, container: object, pod?: object) => ({
  replicas,
  selector: { matchLabels: { app: name } },
  template: {
    metadata: { labels: { app: name } },
    spec: { containers: [{ name, image: 'nginx:1.26', ...container }], ...pod },
  },
})
const deployment = (name: string, replicas: number, container: object, pod?: object) =>
  object('apps/v1', 'Deployment', name, workload(name, replicas, container, pod))
const service = (name: string) => object('v1', 'Service', name, { selector: { app: name }, ports: [{ port: 80 }] })
const check = { httpGet: { port: 80 }, periodSeconds: 5 }
const web = (replicas: number) => deployment('web', replicas, { readinessProbe: check })
const budget = object('policy/v1', 'PodDisruptionBudget', 'web', {
  minAvailable: 3,
  selector: { matchLabels: { app: 'web' } },
})
const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
const db = object('apps/v1', 'StatefulSet', 'db', {
  ...workload('db', 3, { image: 'redis:7', volumeMounts: [{ name: 'data', mountPath: '/data' }] }),
  serviceName: 'db',
  volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
})
const failing = { name: 'm', image: 'busybox:1.36', command: ['sh', '-c', 'sleep 5; exit 1'] }
const job = object('batch/v1', 'Job', 'migrate', {
  backoffLimit: 2,
  template: { spec: { restartPolicy: 'Never', containers: [failing] } },
})
const slow = deployment('api', 2, { image: 'shop/api:1', readinessProbe: check, livenessProbe: check })
const configured = deployment(
  'api',
  2,
  { envFrom: [{ configMapRef: { name: 'settings' } }] },
  { initContainers: [{ name: 'wait', image: 'busybox:1.36', command: ['sleep', '5'] }] },
)
const big = deployment('big', 3, { resources: { requests: { cpu: '3' } } })

type Manifest = ReturnType<typeof object>
/** An action (manifests, a kubectl command or a function), and the time that then passes. */
type Step = [Manifest | Manifest[] | string | ((cluster: Cluster) => unknown), Parameters<Cluster['run']>[0]]
interface Run {
  readonly options?: Parameters<typeof createCluster>[0]
  readonly given?: Step[0]
  readonly steps: readonly Step[]
}

const booted = createCluster({ nodes: 2 })
const runs: Record<string, Run> = {
  rollout: { given: [web(3), service('web')], steps: [['set image deployment/web web=nginx:1.27', '50s']] },
  sts: {
    options: { nodes: 3 },
    steps: [
      [db, '60s'],
      ['scale sts/db --replicas=1', '20s'],
    ],
  },
  drain: { given: [web(4), budget], steps: [['drain node-1 --ignore-daemonsets', '20s']] },
  job: { steps: [[job, '90s']] },
  nodeloss: {
    options: { nodes: 3 },
    given: [web(3), service('web')],
    steps: [
      [(c) => c.faults.powerOff('node-2'), '7m'],
      [(c) => c.faults.powerOn('node-2'), '1m'],
    ],
  },
  liveness: { options: { images: [{ image: 'shop/api', readyAfter: '1m' }] }, steps: [[slow, '2m']] },
  badimage: {
    steps: [
      [[web(2), service('web')], '20s'],
      ['set image deployment/web web=registry.invalid/web:2', '60s'],
      ['rollout undo deployment/web', '20s'],
      ['delete deployment web', '10s'],
    ],
  },
  config: {
    steps: [
      [[configured, big], '40s'],
      ['create configmap settings --from-literal=A=1', '20s'],
      ['scale deployment/big --replicas=2', '10s'],
    ],
  },
}

function record({ options, given, steps }: Run): ClusterTrace {
  const cluster = options === undefined ? booted.fork() : createCluster({ nodes: 2, ...options })
  const perform = ([action, duration]: Step) => {
    if (typeof action === 'string') cluster.kubectl(action)
    else if (typeof action === 'function') action(cluster)
    else cluster.apply(action)
    cluster.run(duration)
  }
  if (given) perform([given, '30s'])
  return recordTrace(cluster, () => steps.forEach(perform))
}

const listRows = (trace: ClusterTrace): string[] =>
  selectSequence(trace).messages.map(
    ({ kind, from, to, label, sublabel, isFailure }) =>
      `${isFailure ? '! ' : ''}${kind ?? from} > ${to}: ${label}${sublabel ? ` (${sublabel})` : ''}`,
  )
const tell = (run: Run): string => listRows(record(run)).join('\n')

test('an ordinary run has at most 45 rows, and in the soak eight of them have at most 240', () => {
  const counts = sampleRows(Object.values(runs), 2).map(
    (run) => drawSequence(record(run), { format: 'mermaid' }).match(/^\s*(Note |p\d+-)/gm)?.length ?? 0,
  )
  expect(Math.min(...counts)).toBeGreaterThan(10)
  expect(Math.max(...counts)).toBeLessThanOrEqual(45)
  if (IS_SOAK) expect(counts.reduce((sum, count) => sum + count)).toBeLessThanOrEqual(240)
})

test('a stalled rollout and the loss of the last endpoint are failures, and an error is given once', () => {
  const story = tell({
    given: [{ ...web(1), spec: { ...web(1).spec, progressDeadlineSeconds: 60 } }, service('web')],
    steps: [
      ['set image deployment/web web=registry.invalid/web:2', '70s'],
      ['delete deployment/web', '3s'],
    ],
  })
  expect(story).toMatch(/^! .*Progressing=False \(ProgressDeadlineExceeded/m)
  expect(story).toMatch(/^! .*1 → 0 ready endpoints/m)
  expect(story).toMatch(/^fold /m)
  expect(story.match(/failed to pull and unpack/g)).toHaveLength(1)
})

test.each([
  ['scale deployment/web --replicas=0', false],
  ['delete pods --all', true],
])('after `%s`, whether the loss of the last endpoint is a failure is %s', (command, isFailure) => {
  const trace = record({ given: [web(1), service('web')], steps: [[command, '3s']] })
  const row = listRows(trace).find((each) => each.includes('→ 0'))
  expect(row).toContain('EndpointSlice of web')
  expect(row?.startsWith('!')).toBe(isFailure)
})

test.each([undefined, 'aws'] as const)('the removal of a node is one command and no fault (cloud: %s)', (cloud) => {
  const trace = record({ options: { ...(cloud && { cloud }) }, steps: [[(c) => c.removeNode('node-2'), '5s']] })
  expect(listRows(trace).filter((row) => /^(! |fault )|instance|remove node-2/.test(row))).toEqual([
    'command > kube-apiserver: remove node-2 from its node pool',
  ])
  const { marks, sections } = selectTimeline(trace)
  expect(marks.map(({ kind }) => kind)).toEqual(['command', 'command', 'command'])
  expect(sections.flatMap(({ lanes }) => lanes).filter(hasFailed)).toEqual([])
})

test('a fault that deletes an instance stays a fault', () => {
  const deletion: Step = [(c) => c.faults.inject({ kind: 'delete-instance', node: 'node-2' }), '1s']
  expect(tell({ options: { cloud: 'aws' }, steps: [deletion] })).toMatch(/^fault .*instance of node-2 was deleted/m)
})

test('a fold does not hide the same failure of another workload', () => {
  const story = tell({
    steps: [
      [job, '70s'],
      [{ ...job, metadata: { name: 'seed' } }, '10s'],
    ],
  })
  expect(story.match(/\S+(?=: exit 1)/g)).toEqual(['migrate-A1', 'seed-A1'])
})

test('no fold hides the eviction that succeeds after its refusals, or the return of the last replica', () => {
  const drainBoth = (c: Cluster) => {
    c.kubectl('drain node-1 --ignore-daemonsets')
    c.kubectl('uncordon node-1')
    c.kubectl('drain node-2 --ignore-daemonsets')
  }
  const late = deployment('web', 2, { readinessProbe: { ...check, initialDelaySeconds: 12 } })
  const rows = listRows(
    record({ given: [late, { ...budget, spec: { ...budget.spec, minAvailable: 1 } }], steps: [[drainBoth, '20s']] }),
  )
  expect(rows.join('\n')).toMatch(
    /(web-A\d): evict rejected.*: evict Pod \1\n[^\n]*delete Pod \1 [^\n]*\nfold [^\n]*\(this time for \1, web-A5\)/s,
  )
  expect(rows.at(-1)).toContain('report Deployment web as 2/2 ready')
})

test('a fold of similar steps says that a failure among them does not recur', () => {
  const late = deployment('web', 2, { readinessProbe: { ...check, initialDelaySeconds: 10 } })
  const story = tell({
    given: (c) => {
      c.kubectl('cordon node-2')
      c.apply([late, { ...budget, spec: { ...budget.spec, minAvailable: 1 } }])
      c.kubectl('rollout status deployment/web')
      c.kubectl('uncordon node-2')
    },
    steps: [['drain node-1 --ignore-daemonsets', '20s']],
  })
  expect(story).toMatch(/^fold .*more steps like .*no failure as in steps \d+, \d+\)$/m)
})

test('a drain of many pods shows the first eviction that had to wait, and folds the others', () => {
  const late = deployment('web', 8, { readinessProbe: { ...check, initialDelaySeconds: 4 } })
  const story = tell({
    given: [late, { ...budget, spec: { ...budget.spec, minAvailable: 7 } }],
    steps: [['drain node-1 --ignore-daemonsets', '1s']],
  })
  expect(story).toMatch(/evict rejected.*delete Pod /s)
  expect(story.match(/delete Pod /g)).toHaveLength(2)
  expect(story).toMatch(/^fold .*ending with web-A\d evicted/m)
})

test('no fold hides that a pod is ready again after a failure', () => {
  const fault = { kind: 'fail-probe', pods: 'deployment/web', probe: 'readiness', duration: '20s' } as const
  const story = tell({
    steps: [
      [[web(1), service('web')], '15s'],
      [(c) => c.faults.inject(fault), '30s'],
    ],
  })
  expect(story).toMatch(/Ready=False.*web-A1: Ready=True/s)
})

test('the rows of a pod with two containers name the container', () => {
  const containers = [
    { name: 'front', image: 'nginx' },
    { name: 'shipper', image: 'busybox', command: ['sleep', '9999'] },
  ]
  const story = tell({ given: object('v1', 'Pod', 'site', { containers }), steps: [['delete pod site', '1s']] })
  expect(story).toContain('kubelet > containerd: stop container front of site')
  expect(story).toContain('! containerd > containerd: container shipper of site: SIGKILL')
})

test('the deletion of a pending pod is one request', () => {
  const huge = deployment('huge', 1, { resources: { requests: { cpu: '30' } } })
  const story = tell({ given: huge, steps: [['scale deployment/huge --replicas=0', '2s']] })
  expect(story.match(/\w+ Pod .*/g)).toEqual(['delete Pod huge-A1 (removed at once)'])
})

test.each<[string, Step, boolean]>([
  ['only creates', [web(3), '10s'], true],
  ['completes a Job', ['create job report --image=busybox -- sleep 5', '15s'], false],
  ['has a pod that does not fit', [big, '2s'], false],
])('a run that %s has watch arrows only if nothing else happens', (_, step, hasWatches) => {
  expect(tell({ steps: [step] }).includes('watch > kube-scheduler: watch: Pod')).toBe(hasWatches)
})

test('continuous traffic is told where it begins to fail and to succeed', () => {
  const story = tell({
    given: [web(2), service('web')],
    steps: [
      [(c) => c.traffic('http://web', { perSecond: 1 }), '3s'],
      [(c) => c.faults.powerOff('node-2'), '70s'],
    ],
  })
  expect(story.match(/(?<=requests to web )\w+/g)).toEqual(['succeed', 'fail', 'succeed'])
})

test('etcd is said to lose its quorum, and to have it again', () => {
  const steps = ['cp-1', 'cp-2'].map((host): Step => [(c) => c.faults.powerOff(host), '4s'])
  steps.push([(c) => c.faults.powerOn('cp-1'), '8s'])
  expect(tell({ options: { controlPlanes: 3, nodes: 0 }, steps }).match(/(?<=: ).*quorum.*/g)).toEqual([
    'cp-2 lost power: etcd has lost its quorum, with 1 of 3 members available',
    expect.stringMatching(/^becomes leader .*etcd has a quorum again/),
  ])
})

test('Recreate waits for the old pod, and traffic recovers at the first success after the last failure', () => {
  const trace = record({
    given: [{ ...web(1), spec: { ...web(1).spec, strategy: { type: 'Recreate' } } }, service('web')],
    steps: [
      [(c) => c.traffic('http://web', { perSecond: 2 }), '1s'],
      ['set image deployment/web web=nginx:1.27', '30s'],
    ],
  })
  expect(listRows(trace).join('\n')).toMatch(/strategy: Recreate.*web-A1: Completed.*create ReplicaSet web-B/s)
  const results = trace.trafficResults
  const recovery = results[results.findLastIndex(({ counter }) => counter === 'failed') + 1]
  expect(selectSequence(trace).messages.at(-1)).toMatchObject({
    label: 'requests to web succeed again',
    step: recovery?.step,
  })
})

test('the retries of a rejected creation are counted, and scaling up is no loss of availability', () => {
  const quota = object('v1', 'ResourceQuota', 'team', { hard: { pods: '2' } })
  const story = tell({ given: [quota, web(1)], steps: [['scale deployment/web --replicas=4', '10s']] })
  expect(story).toMatch(/create Pod web-A\* \(\d+ attempts/)
  expect(story.match(/exceeded quota/g)).toHaveLength(1)
  expect(story).not.toMatch(/^! .*Available=False/m)
})

test('a command that times out fails below its cause, and gives each error once', () => {
  const drain = (c: Cluster) =>
    expect(() => c.kubectl('drain node-1 --ignore-daemonsets --timeout=12s')).toThrow('timeout')
  const rows = listRows(record({ given: [web(3), budget], steps: [[drain, '1s']] }))
  expect(rows[0]).toMatch(/^command .*: kubectl drain/)
  expect(rows.at(-1)).toMatch(/^! command .*: failed: kubectl drain/)
  expect(rows.at(-1)?.match(/web-A1/g)).toHaveLength(1)
})

test('a preemption follows the attempt that found no node, and gives its reason once', () => {
  const large = { resources: { requests: { cpu: '3' } } }
  const urgent = deployment('urgent', 1, large, { priorityClassName: 'system-cluster-critical' })
  const story = tell({ given: deployment('batch', 2, large), steps: [[urgent, '5s']] })
  expect(story).toMatch(/priority \d+.*find no node for urgent-A1.*delete Pod batch/s)
  expect(story.match(/preempting/g)).toHaveLength(1)
})

test('a postStart hook names its container, and the connections of a container are drawn on request', () => {
  const containers = [
    { name: 'front', image: 'nginx', lifecycle: { postStart: { sleep: { seconds: 1 } } } },
    { name: 'check', image: 'busybox', command: ['sh', '-c', 'nc -z web 80; sleep 999'] },
  ]
  const trace = record({
    given: [web(1), service('web')],
    steps: [[object('v1', 'Pod', 'site', { containers }), '20s']],
  })
  expect(listRows(trace).join()).toContain('container front of site: postStart hook')
  expect(listRows(trace).join()).not.toContain('DNAT')
  expect(drawSequence(trace, { actors: ['netfilter'] })).toContain('DNAT')
})

test('elections and packets are drawn whatever the labels of their messages say', () => {
  const trace = record({
    options: { controlPlanes: 3, nodes: 1 },
    given: [web(1), service('web')],
    steps: [
      [(c) => c.traffic('http://web', { perSecond: 0.01 }), '1s'],
      [(c) => ['cp-1', 'cp-2'].map((host) => c.faults.stop(`etcd/${host}`)), '3s'],
      [(c) => c.faults.start('etcd/cp-1'), '5s'],
    ],
  })
  const rows = listRows(trace)
  expect(rows.join()).toMatch(/DNAT.*grant pre-vote.*grant vote/)
  for (const step of trace.steps) Object.assign(step, { label: 'reworded' })
  expect(listRows(trace)).toEqual(rows)
})

test('init containers, the delay of a probe and the end of traffic are named', () => {
  const readinessProbe = { ...check, initialDelaySeconds: 4 }
  const initContainers = [{ name: 'fetch', image: 'busybox', command: ['true'] }]
  const sendTraffic = (c: Cluster) => {
    const traffic = c.traffic('http://web', { perSecond: 5 })
    c.run('3s')
    traffic.stop()
  }
  const wiki = deployment('wiki', 1, { readinessProbe }, { initContainers })
  expect(
    tell({
      given: [web(1), service('web')],
      steps: [
        [sendTraffic, '1s'],
        [wiki, '15s'],
      ],
    }),
  ).toMatch(/stops its traffic to web.*start init container fetch.*readiness delay: 4s/s)
})

test('the states of a spawned machine lead to its write', () => {
  const create = fromClient((client) => {
    client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'late', namespace: 'default' } })
  })
  const machine = setup({ actors: { create } }).createMachine({
    id: 'writer',
    initial: 'idle',
    states: {
      idle: { after: { 1000: 'waiting' } },
      waiting: { after: { 5000: 'writing' } },
      writing: { invoke: { src: 'create' } },
    },
  })
  const trace = record({ steps: [[(c) => c.spawn(machine, { host: 'node-1' }), '7s']] })
  expect(listRows(trace).join()).toMatch(/enter state waiting.*5s later.*enter state writing.*create ConfigMap late/)
  expect(findWrongRows(trace, selectSequence(trace))).toEqual([])
})

test('a rejected renewal of a Lease is drawn', () => {
  const rule = { apiGroups: ['*'], apiVersions: ['*'], operations: ['UPDATE'], resources: ['leases'] }
  const version = 'admissionregistration.k8s.io/v1'
  const policy = object(version, 'ValidatingAdmissionPolicy', 'deny', {
    matchConstraints: { resourceRules: [rule] },
    validations: [{ expression: "object.metadata.name != 'node-1'" }],
  })
  const binding = object(version, 'ValidatingAdmissionPolicyBinding', 'deny', {
    policyName: 'deny',
    validationActions: ['Deny'],
  })
  expect(tell({ steps: [[[policy, binding], '25s']] }).match(/^! .*node-1: update rejected/gm)).toHaveLength(1)
})

test("an error in a user's controller is drawn", () => {
  const controller = defineController({
    for: { group: 'example.com', kind: 'Site' },
    reconcile(_, { client }) {
      client.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default' } })
    },
  })
  const steps: Step[] = [[object('example.com/v1', 'Site', 'blog', {}), '5s']]
  const trace = record({ options: { nodes: 0, controllers: [controller] }, steps })
  expect(listRows(trace).join('\n')).toMatch(
    /^! site-controller .*Site blog: reconcile failed .*response 409.*already exists/m,
  )
  expect(selectSequence(trace, { object: 'site/blog' }).messages.some(({ isFailure }) => isFailure)).toBe(true)
})

test("the bookkeeping of a user's controller is drawn", () => {
  const controller = defineController({
    for: { group: 'example.com', kind: 'Site' },
    reconcile(site, { client }) {
      client.update({ ...site, metadata: { ...site.metadata, labels: { seen: 'yes' } } })
    },
  })
  const steps: Step[] = [[object('example.com/v1', 'Site', 'blog', {}), '5s']]
  expect(tell({ options: { nodes: 0, controllers: [controller] }, steps })).toContain('Site blog: add label seen=yes')
})

const exposeWeb = 'expose deployment web --type=LoadBalancer --port=80'
const oneDb = { ...db, spec: { ...db.spec, replicas: 1 } }
const listCloudRows = (story: string) => story.split('\n').filter((row) => /cloud-api[ :]/.test(row))

test('a load balancer is created and deleted by calls of the cloud, whose reads are left out', () => {
  const trace = record({
    options: { cloud: 'gcp', nodes: 1 },
    given: web(1),
    steps: [
      [exposeWeb, '40s'],
      ['delete service web', '1s'],
    ],
  })
  expect(listCloudRows(listRows(trace).join('\n'))).toEqual([
    'cloud-controller-manager > cloud-api: create or update the load balancer of Service web',
    'cloud-api > cloud-controller-manager: done (create or update the load balancer of Service web)',
    'cloud-controller-manager > cloud-api: delete the load balancer of Service web',
  ])
  expect(selectSequence(trace, { object: 'service/web' }).lanes).toContain('cloud-api')
  expect(findWrongRows(trace, selectSequence(trace))).toEqual([])
})

test('each call for a disk is drawn once, its retries fold, and no row has a whole hash', () => {
  const story = tell({
    options: { cloud: 'aws', nodes: 1 },
    steps: [
      [(c) => c.faults.inject({ kind: 'fail-cloud-api', call: 'CreateDisk', duration: '5s' }), '0s'],
      [oneDb, '30s'],
      [`annotate sts/db digest=${'ab'.repeat(32)}`, '0s'],
      ['delete sts db', '25s'],
      ['delete pvc data-db-0', '10s'],
    ],
  })
  expect(story.match(/(?<=controller > cloud-api: )\w+/g), story).toEqual([
    'create',
    'create',
    'attach',
    'detach',
    'delete',
  ])
  expect(story).toMatch(/^fold .*again, 2 times/m)
  expect(story).toMatch(/create VolumeAttachment csi-\w{4}… \(pvc-\w{4}… on node-1\)/)
  expect(story).not.toMatch(/[0-9a-f]{24}/)
})

test('the routes of new nodes are drawn, with their errors', () => {
  const story = tell({
    options: { cloud: 'gcp', nodes: 1 },
    steps: [
      [(c) => c.faults.inject({ kind: 'fail-cloud-api', call: 'CreateRoute', times: 2 }), '0s'],
      [(c) => [c.addNode(), c.addNode()], '1m'],
    ],
  })
  expect(story).toMatch(/> cloud-api: create the route for \S+ to node-2/)
  expect(story).toMatch(/> cloud-api: create the route for \S+ to node-3/)
  expect(story.match(/^! cloud-api > cloud-controller-manager: error/gm)).toHaveLength(2)
  expect(story).toContain('recovery > kube-apiserver: add host node-2')
})

test('a call that a fault rejects has one red row, which is its error', () => {
  const trace = record({
    options: { cloud: 'gcp', nodes: 1 },
    given: web(1),
    steps: [
      [(c) => c.faults.inject({ kind: 'fail-cloud-api', call: 'EnsureLoadBalancer', times: 1 }), '0s'],
      [exposeWeb, '2s'],
    ],
  })
  expect(listRows(trace).filter((row) => row.startsWith('!'))).toEqual([
    '! cloud-api > cloud-controller-manager: error (service unavailable)',
  ])
  expect(findWrongRows(trace, selectSequence(trace))).toEqual([])
})

test('a namespace that waits for its pods says so, although none of its conditions does', () => {
  const story = tell({
    given: (c) => [c.kubectl('create namespace shop'), c.kubectl('run slow -n shop --image=busybox -- sleep 999')],
    steps: [['delete namespace shop --wait=false', '10s']],
  })
  expect(story).toContain('Namespace shop: update the status conditions (none reports a problem; waiting for 1 pod')
  expect(story).not.toContain('Failure=False')
})

test('a namespace that cannot go names the finalizer that holds it', () => {
  const metadata = { name: 'keep', namespace: 'shop', finalizers: ['example.com/backup'] }
  const story = tell({
    given: (c) => [c.kubectl('create namespace shop'), c.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata })],
    steps: [['delete namespace shop --wait=false', '10s']],
  })
  expect(story).toMatch(/^! .*NamespaceContentRemaining=True .*example\.com\/backup/m)
})

test('the installation of a CRD is no failure', () => {
  const names = { kind: 'Widget', plural: 'widgets' }
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
  const spec = { group: 'example.com', scope: 'Namespaced', names, versions }
  const definition = object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'widgets.example.com', spec)
  expect(tell({ steps: [[[definition], '5s']] })).not.toMatch(/^!/m)
})

const measured = (replicas: number) => deployment('web', replicas, { resources: { requests: { cpu: '100m' } } })
const autoscaler = object('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', {
  scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
  minReplicas: 2,
  maxReplicas: 4,
  behavior: { scaleDown: { stabilizationWindowSeconds: 0 } },
})

test.each<[string, Manifest[]]>([
  ['a budget', [web(4), budget]],
  ['an autoscaler that raises it to its minimum', [measured(1), autoscaler]],
])('a healthy start with %s has watches and no failure', (_, manifests) => {
  const story = tell({ options: { metricsServer: true }, steps: [[manifests, '50s']] })
  expect(story).toContain('watch > kube-scheduler')
  expect(story).not.toMatch(/^!/m)
})

test.each([
  ['has no failure', true, false],
  ['without a metrics server fails', false, true],
])("an autoscaler's scale-down %s", (_, metricsServer, fails) => {
  const story = tell({ options: { metricsServer }, given: measured(3), steps: [[autoscaler, '50s']] })
  expect([story.includes('from 3 to 2'), /^!/m.test(story)]).toEqual([!fails, fails])
})

test('the last count of a workload is its outcome, also where an earlier count caused a decision', () => {
  const trace = record({ given: web(2), steps: [['set image deployment/web web=nginx:1.27', '30s']] })
  const rows = openFolds(selectSequence(trace).messages)
  expect(rows.findLast(({ label }) => /^report ReplicaSet web-B as .*ready/.test(label))?.label).toMatch(/2\/2 ready$/)
  const start = tell({ steps: [[[web(4), budget], '20s']] })
  expect(start.match(/\d\/4 ready/g)?.at(-1) ?? '4/4 ready').toBe('4/4 ready')
})

const report = (fields: object) =>
  object('batch/v1', 'CronJob', 'report', {
    schedule: '* * * * *',
    jobTemplate: {
      spec: { template: { spec: { restartPolicy: 'Never', containers: [{ ...failing, command: ['sleep', '100'] }] } } },
    },
    ...fields,
  })
const resume: Step = [`patch cronjob report -p '{"spec":{"suspend":false}}'`, '1s']

test.each<[string, Step[], string[]]>([
  ['allows concurrent runs', [[report({}), '170s']], []],
  ['forbids them, and starts a run late', [[report({ concurrencyPolicy: 'Forbid' }), '170s']], []],
  [
    'forbids them until the deadline of a run has passed',
    [[report({ concurrencyPolicy: 'Forbid', startingDeadlineSeconds: 5 }), '170s']],
    ['startingDeadlineSeconds (5)'],
  ],
  ['is resumed', [[report({ suspend: true }), '150s'], resume], ['only the latest run']],
  [
    'is resumed too late',
    [[report({ suspend: true, startingDeadlineSeconds: 5 }), '150s'], resume],
    ['startingDeadlineSeconds (5)'],
  ],
])('a CronJob that %s has one row for what it skips', (_, steps, reasons) => {
  const skips = listRows(record({ steps })).filter((row) => row.includes('report: skip'))
  expect(skips).toEqual(reasons.map((reason) => expect.stringContaining(reason)))
})

test('a run that Forbid delays starts late, and each fold is about one run', () => {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'report', image: 'shop/report' }] } }
  const story = tell({
    options: { nodes: 1, images: [{ image: 'shop/report', exitAfter: '80s' }] },
    steps: [[report({ concurrencyPolicy: 'Forbid', jobTemplate: { spec: { template } } }), '230s']],
  })
  expect(story).toMatch(/do not start the run yet .*is Forbid.*create Job \S+ \(the run that had to wait/s)
  expect(story.match(/^fold .*/m)?.[0]).toMatch(
    /Steps 3–10 again .*with report-A2 in place of report-A1, and report-\d+ in place of report-\d+\)$/,
  )
})

test("the deletion of a CronJob's old Jobs has its reason, and does not break up the later runs", () => {
  const story = tell({ steps: [['create cronjob tick --image=shop/tick --schedule="* * * * *"', '400s']] })
  expect(story).toMatch(/delete Job \S+ \(the history limit of its CronJob is exceeded\)/)
  expect(story.match(/^fold/gm)).toHaveLength(2)
})

test('the runs of a CronJob that fail alike are folded', () => {
  const spec = { ...job.spec, backoffLimit: 0 }
  const story = tell({ steps: [[report({ jobTemplate: { spec } }), '200s']] })
  expect(story.match(/: exit 1|Failed=True/g)).toEqual([': exit 1', 'Failed=True'])
  expect(story).toMatch(/^fold .*report-A3/m)
})

test('a fold with many new names lists only its pods and nodes', () => {
  const story = tell({ options: { cloud: 'aws' }, steps: [[{ ...db, spec: { ...db.spec, replicas: 2 } }, '40s']] })
  expect(story).toMatch(/^fold .*again .*this time for db-1, node-\d\)$/m)
})

test('a fault that follows a restarted container has one banner', () => {
  const fault = { kind: 'fail-probe', pods: 'deployment/api', probe: 'liveness', duration: '25s' } as const
  const story = tell({
    given: deployment('api', 1, { livenessProbe: check }),
    steps: [[(c) => c.faults.inject(fault), '30s']],
  })
  expect(story).toContain('start api-A1 again')
  expect(story.match(/^fault /gm)).toHaveLength(1)
})

test('a fault that kills a client has a banner for the kill too', () => {
  const fault = { kind: 'downtime', client: 'operator', verb: 'delete', resource: 'configmaps' } as const
  expect(tell({ steps: [[(c) => c.faults.inject(fault), '1s']] })).toMatch(/keep operator down.*kill the process of/s)
})

test('the failures of a periodic read are counted, so that the retries between them fold', () => {
  const story = tell({
    options: { cloud: 'gcp', nodes: 1 },
    given: web(1),
    steps: [
      [(c) => c.faults.inject({ kind: 'fail-cloud-api', duration: '30s' }), '0s'],
      [exposeWeb, '30s'],
    ],
  })
  expect(story.match(/call ListRoutes.*/g)).toEqual(['call ListRoutes: request rejected (3 times in 20s)'])
})

test('a node that comes and goes without trouble has no routine rows, unless the sequence is about that node', () => {
  const large = deployment('big', 1, { resources: { requests: { cpu: '3' } } })
  const cluster = createCluster({ cloud: 'gcp', nodePools: [{ name: 'web', size: 1, minSize: 1, maxSize: 2 }] })
  cluster.apply(large)
  cluster.run('30s')
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('scale deployment/big --replicas=2')
    cluster.run('90s')
    cluster.kubectl('scale deployment/big --replicas=1')
    cluster.run('12m')
  })
  const story = listRows(trace).join('\n')
  expect(story).toMatch(/add 1 node.*create Node node-2.*Ready=True.*delete node-2 from pool.*delete Node node-2/s)
  expect(story).not.toMatch(/CIDR|CSINode|route|NetworkUnavailable|taint (not-ready|un)/)
  expect(story.match(/^!.*/gm)).toEqual([expect.stringContaining('PodScheduled=False')])
  expect(findWrongRows(trace, selectSequence(trace))).toEqual([])
  expect(drawSequence(trace, { object: 'node/node-2', format: 'mermaid' })).toMatch(/podCIDR.*create the route/s)
})

test('a pod that waits for its disk has the Multi-Attach warning', () => {
  const drain = (c: Cluster) => c.kubectl(`drain ${c.pod('db-0').nodeName} --ignore-daemonsets`)
  const trace = record({ options: { cloud: 'aws', zones: 1 }, given: oneDb, steps: [[drain, '20s']] })
  expect(listRows(trace).join('\n')).toMatch(/bind db-0.*\n! attachdetach.*db-0: FailedAttachVolume \(Multi-Attach/)
  expect(findWrongRows(trace, selectSequence(trace))).toEqual([])
})

test('a volume that cannot be mounted has one row for all attempts', () => {
  const volumes = [{ name: 'tls', secret: { secretName: 'tls' } }]
  const site = deployment('site', 1, { volumeMounts: [{ name: 'tls', mountPath: '/tls' }] }, { volumes })
  expect(tell({ steps: [[site, '20s']] }).match(/FailedMount.*/g)).toEqual([
    expect.stringMatching(/secret "tls" not found; \d+ times in/),
  ])
})

test.each<[string, RegExp, Run]>([
  [
    'a claim that cannot be provisioned',
    /^! .*data: ProvisioningFailed \(.*Volume capabilities not supported/m,
    {
      options: { cloud: 'aws', nodes: 1 },
      given: object('v1', 'PersistentVolumeClaim', 'data', { ...claim, accessModes: ['ReadWriteMany'] }),
      steps: [
        [deployment('web', 1, {}, { volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }] }), '5s'],
      ],
    },
  ],
  [
    'a pod whose sandbox cannot be created',
    /^! kubelet.*web-A1: FailedCreatePodSandBox \(Failed to create pod sandbox/m,
    {
      options: { nodes: 1 },
      steps: [
        [web(1), '150ms'],
        [(c) => c.faults.stop('containerd/node-1'), '5s'],
      ],
    },
  ],
])('%s has the warning that explains its wait', (_, row, run) => {
  expect(tell(run)).toMatch(row)
})

test('a pull that fails at once has its request, and one fold has all its retries', () => {
  const story = tell({ steps: [[deployment('web', 1, { image: 'registry.invalid/web' }), '90s']] })
  expect(story).toMatch(/kubelet > containerd: pull registry.invalid.web.*\n! .*image pull failed/)
  expect(story.match(/: pull |image pull failed|^fold/gm)).toEqual([': pull ', 'image pull failed', 'fold'])
})

test('a request that times out in the API server has its sender', () => {
  const trace = record({ options: { nodes: 1 }, steps: [[(c) => c.faults.stop('etcd/cp-1'), '50s']] })
  expect(listRows(trace).join('\n')).toMatch(/^! kube-apiserver > kubelet: Lease \S+node-1: update rejected \(504/m)
  expect(findWrongRows(trace, selectSequence(trace))).toEqual([])
})

test('in a namespace that is being deleted, only the rejected pods are red', () => {
  const commands = [
    'create namespace shop',
    'create deployment web --image=nginx -n shop',
    'expose deployment web --port=80 -n shop',
    'create configmap settings -n shop',
  ]
  const trace = record({
    given: (c) => commands.map((command) => c.kubectl(command)),
    steps: [['delete namespace shop', '1s']],
  })
  const rows = listRows(trace)
  expect(rows.filter((row) => row.startsWith('!'))).toEqual([expect.stringContaining('web-A*: create rejected')])
  expect(rows.filter((row) => row.includes('ConfigMap'))).toHaveLength(1)
  expect(findWrongRows(trace, selectSequence(trace))).toEqual([])
})

test('a time range that excludes the rows of a lane is blamed, and a wrong name is not', () => {
  const trace = record({ given: [web(1), service('web')], steps: [[(c) => c.request('http://web'), '1s']] })
  expect(() => drawSequence(trace, { actors: ['client'], since: '10m' })).toThrow(
    /no changes that involve client in this time range \(the run lasts from/,
  )
  expect(() => drawSequence(trace, { actors: ['nobody'], since: '10m' })).toThrow('no actor "nobody"')
})

test('a merged row names no endpoint above the row in which its pod becomes ready', () => {
  const apps = ['storefront', 'payments-api'].flatMap((name) => [
    deployment(name, 3, { image: 'nginx' }),
    service(name),
  ])
  // With this seed, one pod becomes ready a second after the others.
  const rows = listRows(record({ options: { nodes: 3, seed: 9 }, steps: [[apps, '15s']] }))
  const pods = ['storefront', 'payments-api'].flatMap((name) => [1, 2, 3].map((i) => `${name}-A${i}`))
  const find = (pod: string, text: string) => rows.findIndex((row) => row.includes(pod) && row.includes(text))
  expect(pods.filter((pod) => find(pod, 'ready endpoint') < find(pod, 'Ready=True'))).toEqual([])
})

test('simultaneous sandboxes and pulls of two workloads name their pods', () => {
  const rows = listRows(record({ steps: [[[deployment('a', 2, {}), deployment('b', 2, {})], '15s']] }))
  const calls = rows.filter((row) => /: (create pod sandbox|pull )/.test(row))
  expect(calls).toEqual(Array(4).fill(expect.stringMatching(/\(for ([ab])-A1, \1-A2 on node-1, node-2\)$/)))
})

test.each([
  ['Always', false],
  ['IfNotPresent', true],
])('with the pull policy %s, whether a fold says that it lacks the pull is %s', (imagePullPolicy, lacksPull) => {
  const spec = { restartPolicy: 'Never', containers: [{ name: 'report', image: 'shop/report', imagePullPolicy }] }
  const story = tell({
    options: { nodes: 1, images: [{ image: 'shop/report', exitAfter: '10s' }] },
    steps: [[report({ jobTemplate: { spec: { template: { spec } } } }), '140s']],
  })
  expect(story).toMatch(/^fold .* again/m)
  expect(story.includes('without step')).toBe(lacksPull)
})

test('the row of a stalled rollout says whose pods it counts', () => {
  const story = tell({
    given: { ...web(2), spec: { ...web(2).spec, progressDeadlineSeconds: 20 } },
    steps: [['set image deployment/web web=registry.invalid/web:2', '30s']],
  })
  expect(story).toContain('has timed out progressing. Deployment web reports 2/2 ready pods')
})

test('the growing back-offs of a crash loop are in one fold, which gives the last of them', () => {
  const story = tell({
    options: { nodes: 1, images: [{ image: 'cache', oomAfter: '20s' }] },
    steps: [[deployment('cache', 1, { image: 'cache', resources: { limits: { memory: '64Mi' } } }), '5m']],
  })
  expect(story.match(/CrashLoopBackOff/g)).toHaveLength(1)
  expect(story.split('CrashLoopBackOff')[1]?.match(/^fold .*/gm)).toEqual([
    expect.stringContaining('the last back-off is 1m20s'),
  ])
})
