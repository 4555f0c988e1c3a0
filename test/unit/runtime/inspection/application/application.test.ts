import { expect, test } from 'vitest'
import type { ResourceInfo } from '#api/schema/schema'
import { PROCESS_ANNOTATION_PREFIX } from '#protocol/host'
import { summarizeApplication } from '#runtime/inspection/application/application'
import { ClusterTrace, type TraceStep } from '#runtime/inspection/trace/trace'

const RESOURCES: Record<string, string> = {
  ControllerRevision: 'controllerrevisions.apps',
  CronJob: 'cronjobs.batch',
  DaemonSet: 'daemonsets.apps',
  Database: 'databases.example.com',
  Deployment: 'deployments.apps',
  HTTPRoute: 'httproutes.gateway.networking.k8s.io',
  Ingress: 'ingresses.networking.k8s.io',
  Job: 'jobs.batch',
  Node: 'nodes',
  Pod: 'pods',
  ReplicaSet: 'replicasets.apps',
  Service: 'services',
  StatefulSet: 'statefulsets.apps',
}

/** A trace with one step a second. Its objects exist from the start. */
class TestTrace extends ClusterTrace {
  override readonly steps = Array.from({ length: 20 }, (_, i) => ({ atMs: i * 1_000 }) as TraceStep)

  add(kind: string, name: string, fields: object = {}, extraMetadata: object = {}): this {
    const metadata = { name, namespace: 'default', ...extraMetadata }
    const resource = RESOURCES[kind] as string
    const key = `${resource}/${metadata.namespace}/${name}`
    const json = JSON.stringify({ apiVersion: kind === 'Pod' ? 'v1' : 'apps/v1', kind, metadata, spec: {}, ...fields })
    this.resources.set(resource, { name: resource, kind } as ResourceInfo)
    this.addRevision({ key, revision: 1, step: 0, cause: -1, json })
    return this
  }

  addApp(name: string): this {
    return this.add('Deployment', name, { spec: { template: { metadata: { labels: { app: name, tier: 'all' } } } } })
      .add('ReplicaSet', `${name}-a`, {}, ownedBy('Deployment', name))
      .add('Pod', `${name}-0`, {}, { ...ownedBy('ReplicaSet', `${name}-a`), labels: { leader: name } })
      .add('Service', name, { spec: { selector: { app: name } } })
  }

  failRequest(step: number, object: string | undefined, destination?: string, entry: object = {}): void {
    const calls = destination === undefined ? [] : [{ pod: WEB_POD, destination }]
    const failure = { object, reason: `reason ${step}`, host: '', route: undefined, calls, ...entry }
    this.trafficResults.push({ step, target: 'web', counter: 'failed', durationMs: 0, failure })
  }
}

const WEB_POD = 'pods/default/web-0'
const ownedBy = (kind: string, name: string) => ({ ownerReferences: [{ kind, name, controller: true }] })
const getName = (key: string) => key.split('/').at(-1)
const createShop = () => new TestTrace().addApp('web').addApp('db')
const listNodes = (trace: ClusterTrace) =>
  summarizeApplication(trace, 0).nodes.map(({ kind, name, services }) =>
    [kind, name, ...services.map(getName)].join(' '),
  )
const listEdges = (trace: ClusterTrace, step = 0) =>
  summarizeApplication(trace, step).edges.map(
    ({ from, to, kind, isFailing }) => `${getName(from)} ${isFailing ? 'fails' : kind} ${getName(to)}`,
  )
const withCondition = (type: string) => ({ status: { conditions: [{ type, status: 'True' }] } })

test.for([
  ['Deployment', { spec: { replicas: 3 }, status: { readyReplicas: 2 } }, '2/3 ready', 'unready'],
  ['StatefulSet', { spec: { replicas: 3 }, status: { readyReplicas: 3 } }, '3/3 ready', 'ready'],
  ['DaemonSet', { status: { numberReady: 1, desiredNumberScheduled: 2 } }, '1/2 ready', 'unready'],
  ['Deployment', { spec: { replicas: 0 } }, '0/0 ready', undefined],
  ['Job', {}, 'not complete', 'unready'],
  ['Job', withCondition('Complete'), 'Complete', 'ready'],
  ['Job', withCondition('Failed'), 'Failed', 'failed'],
  ['CronJob', { spec: { jobTemplate: {} }, status: { active: [{}] } }, '1 active', undefined],
  ['Pod', {}, 'Pending', 'unready'],
  ['Pod', { status: { ...withCondition('Ready').status, phase: 'Running' } }, 'Running', 'ready'],
  ['Pod', { status: { phase: 'Failed' } }, 'Failed', 'failed'],
  ['Pod', { status: { phase: 'Succeeded' } }, 'Succeeded', 'ready'],
  ['Service', { spec: { selector: { app: 'typo' } } }, 'selects no pods', 'unready'],
  ['Service', {}, '', undefined],
] as const)('a %s with %j is "%s"', ([kind, fields, status, health]) => {
  const [node] = summarizeApplication(new TestTrace().add(kind, 'x', fields), 0).nodes
  expect([node?.status, node?.health]).toEqual([status, health])
})

test("only the user's outermost workloads are shown, including those of an operator", () => {
  const annotations = { [`${PROCESS_ANNOTATION_PREFIX}coredns`]: 'coredns' }
  const trace = new TestTrace()
    .add('CronJob', 'backup', { spec: { jobTemplate: {} } })
    .add('Job', 'backup-1', {}, ownedBy('CronJob', 'backup'))
    .add('Database', 'main')
    .add('StatefulSet', 'pg', {}, ownedBy('Database', 'main'))
    .add('Deployment', 'coredns', { spec: { template: { metadata: { annotations } } } }, { namespace: 'kube-system' })
    .add('Service', 'kube-dns', { spec: { selector: { app: 'dns' } } }, { namespace: 'kube-system' })
    .add('Service', 'kubernetes')
  expect(listNodes(trace)).toEqual(['CronJob backup', 'StatefulSet pg'])
})

test.for([
  ['orrery.dev/ingress-controller:1', 'ingress-nginx', []],
  ['registry.k8s.io/ingress-nginx/controller', 'ingress-nginx', ['Deployment proxy proxy']],
  ['traefik', 'kube-system', ['Deployment proxy proxy']],
] as const)('an ingress controller with the image %s in %s is shown as %j', ([image, namespace, nodes]) => {
  const labels = { app: 'proxy' }
  const template = { metadata: { labels }, spec: { containers: [{ image }] } }
  const trace = new TestTrace()
    .add('Deployment', 'proxy', { spec: { template } }, { namespace })
    .add('Service', 'proxy', { spec: { selector: labels } }, { namespace })
  expect(listNodes(trace)).toEqual(nodes)
})

const withReason = (type: string, reason: string) => ({ conditions: [{ type, status: 'False', reason }] })
const waitingFor = (reason: string) => ({ phase: 'Pending', containerStatuses: [{ state: { waiting: { reason } } }] })

test.for([
  [{}, waitingFor('ContainerCreating'), []],
  [{}, { phase: 'Failed', reason: 'Evicted' }, ['1 pod Evicted: failed']],
  [{}, { phase: 'Succeeded' }, []],
  [{}, withReason('PodScheduled', 'Unschedulable'), ['1 pod Pending (unschedulable): failed']],
  [{}, waitingFor('InvalidImageName'), ['1 pod InvalidImageName: failed']],
  [{}, { phase: 'Running', containerStatuses: [{ restartCount: 1 }] }, []],
  [{}, waitingFor('CreateContainerConfigError'), ['1 pod CreateContainerConfigError: failed']],
  [{ replicas: 2 }, waitingFor('ImagePullBackOff'), ['RollingOut: unready', '1 pod ImagePullBackOff: failed']],
  [withReason('Progressing', 'ProgressDeadlineExceeded'), {}, ['ProgressDeadlineExceeded: failed']],
] as const)('a ready Deployment with %j and a pod with %j warns of %j', ([changes, podStatus, warnings]) => {
  const status = { observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 }
  const trace = createShop()
    .add('Deployment', 'web', { status: { ...status, ...changes } })
    .add('Pod', 'web-1', { spec: { containers: [{}] }, status: podStatus }, ownedBy('ReplicaSet', 'web-a'))
  const [db, web] = summarizeApplication(trace, 0).nodes
  expect(web?.warnings.map(({ text, health }) => `${text}: ${health}`)).toEqual(warnings)
  expect(db?.warnings).toEqual([])
})

test('failing pods are counted by their reason', () => {
  const trace = createShop()
  for (const [i, reason] of ['ImagePullBackOff', 'ErrImagePull', 'ImagePullBackOff'].entries())
    trace.add(
      'Pod',
      `web-${i + 1}`,
      { spec: { containers: [{}] }, status: waitingFor(reason) },
      ownedBy('ReplicaSet', 'web-a'),
    )
  const [, web] = summarizeApplication(trace, 0).nodes
  expect(web?.warnings.map(({ text }) => text)).toEqual(['2 pods ImagePullBackOff', '1 pod ErrImagePull'])
})

test('a Service joins its only workload, and otherwise routes to each', () => {
  const trace = createShop()
    .add('Service', 'primary', { spec: { selector: { leader: 'db' } } })
    .add('Service', 'all', { spec: { selector: { tier: 'all' } } })
  expect(listNodes(trace)).toEqual(['Deployment db db primary', 'Deployment web web', 'Service all'])
  expect(listEdges(trace)).toEqual(['all route db', 'all route web'])
})

test('routes lead to their backends, even to a missing one', () => {
  const rules = [{ http: { paths: [{ backend: { service: { name: 'typo' } } }] } }]
  const trace = createShop()
    .add('Ingress', 'shop', { spec: { rules, defaultBackend: { service: { name: 'web' } } } })
    .add('HTTPRoute', 'admin', { spec: { rules: [{ backendRefs: [{ name: 'db' }, { kind: 'Bucket', name: 'b' }] }] } })
  expect(listEdges(trace)).toEqual(['admin route db', 'shop route web', 'shop route typo'])
  expect(summarizeApplication(trace, 0).nodes.at(-1)).toMatchObject({ name: 'typo', status: 'not found' })
})

test('the latest start of a container decides what its workload calls', () => {
  const trace = createShop().add('Service', 'fixed', { spec: { clusterIP: '10.96.0.9' } })
  const destinations = ['db.default.svc:5432', 'localhost:1', '127.0.0.1:1', 'example.com:443', '10.96.0.9:80']
  trace.containers.push(
    { step: 1, pod: WEB_POD, name: 'app', destinations },
    { step: 1, pod: WEB_POD, name: 'sidecar', destinations: [] },
    { step: 2, pod: WEB_POD, name: 'app', destinations: [] },
  )
  expect(listEdges(trace, 0)).toEqual([])
  expect(listEdges(trace, 1)).toEqual(['web call db', 'web call example.com:443', 'web call fixed'])
  expect(listEdges(trace, 2)).toEqual([])
})

test.for([
  ['Running', 'Running', ['web call db', 'web call typo:5432']],
  ['Failed', 'Running', ['web call typo:5432']],
  ['Running', 'gone', ['web call db']],
  ['gone', 'gone', ['web call typo:5432']],
] as const)('an old pod that is %s and a new one that is %s give the calls %j', ([oldPhase, newPhase, edges]) => {
  const trace = createShop()
  const addPod = (name: string, phase: string, destination: string, container = 'app') => {
    const key = `pods/default/${name}`
    trace.add('Pod', name, { spec: { containers: [] }, status: { phase } }, ownedBy('ReplicaSet', 'web-a'))
    trace.containers.push({ step: 1, pod: key, name: container, destinations: [destination] })
    if (phase === 'gone') trace.objects.get(key)?.push({ key, revision: 2, step: 2, cause: -1 })
  }
  trace.add('Deployment', 'web', { spec: { template: { spec: { containers: [{ name: 'app' }] } } } })
  trace.add('Pod', 'web-2', {}, ownedBy('ReplicaSet', 'web-a'))
  trace.containers.push(
    { step: 1, pod: 'pods/default/db-0', name: 'app', destinations: [] },
    { step: 1, pod: 'pods/default/web-2', name: 'init', destinations: [] },
  )
  addPod('web-3', 'gone', 'logs:80', 'removed-sidecar')
  addPod('web-0', oldPhase, 'db:5432')
  addPod('web-1', newPhase, 'typo:5432')
  expect(listEdges(trace, 2)).toEqual(edges)
})

test('failed requests are marked for ten seconds at the workload of a deleted pod or a Service', () => {
  const trace = createShop()
  trace.objects.get('pods/default/db-0')?.push({ key: 'pods/default/db-0', revision: 2, step: 1, cause: -1 })
  trace.failRequest(2, 'Pod/default/db-0', 'db:5432')
  trace.failRequest(3, 'Service/default/db', 'db:5432')
  expect(summarizeApplication(trace, 3).failures).toEqual([
    { key: 'deployments.apps/default/db', count: 2, step: 3, reason: 'reason 3' },
  ])
  expect(listEdges(trace, 3)).toEqual(['web fails db'])
  const counts = [1, 2, 11, 12, 13].map((step) => summarizeApplication(trace, step).failures[0]?.count ?? 0)
  expect(counts).toEqual([0, 1, 2, 1, 0])
})

test.for([
  ['Node/node-1', 'db:5432', 'nodes//node-1'],
  [undefined, 'typo:80', 'typo:80'],
  [undefined, 'db:5432', undefined],
  [undefined, undefined, undefined],
])('a request that ended at %s after a call of %s is marked at %s', ([object, destination, key]) => {
  const trace = createShop().add('Node', 'node-1', {}, { namespace: '' })
  trace.failRequest(0, object, destination)
  expect(summarizeApplication(trace, 0).failures).toMatchObject([{ key }])
})

test('a failed request marks only the route that it took, up to a missing Service', () => {
  const backendRefs = [{ name: 'db' }, { name: 'web' }, { name: 'typo' }]
  const trace = createShop()
    .add('Ingress', 'shop', { spec: { defaultBackend: { service: { name: 'web' } } } })
    .add('HTTPRoute', 'admin', { spec: { rules: [{ backendRefs }] } })
  trace.failRequest(0, 'Service/default/db', 'db:5432', { route: { object: 'Ingress/default/shop', service: 'web' } })
  const route = { object: 'HTTPRoute/default/admin', service: 'typo' }
  trace.failRequest(0, 'Service/default/typo', undefined, { route })
  expect(listEdges(trace)).toEqual([
    'web fails db',
    'admin route db',
    'admin route web',
    'admin fails typo',
    'shop fails web',
  ])
  expect(summarizeApplication(trace, 0).failures.at(-1)?.key).toBe('services/default/typo')
})

test.for([
  ['the client', undefined, { host: 'all.default.svc.cluster.local' }],
  ['a workload', 'all:80', {}],
] as const)(
  'a failed request of %s marks the arrow from a Service to the backend that it reached',
  ([, call, entry]) => {
    const trace = createShop().add('Service', 'all', { spec: { selector: { tier: 'all' } } })
    trace.failRequest(0, 'Pod/default/db-0', call, entry)
    expect(listEdges(trace).slice(-2)).toEqual(['all fails db', 'all route web'])
  },
)
