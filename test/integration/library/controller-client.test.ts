import { expect, test } from 'vitest'
import { ApiError, type ControllerClient, createCluster, defineController, type Pod } from '#runtime/public-api/index'

let action: (client: ControllerClient) => void
let outcome: string | undefined
const controller = defineController({
  for: { group: 'example.com', kind: 'Task' },
  reconcile(_, { client }) {
    try {
      action(client)
      outcome = 'ok'
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      outcome = error.reason
    }
  },
})
const labels = { app: 'web' }
const spec = { containers: [{ name: 'web', image: 'nginx' }] }
const booted = createCluster({ nodes: 1, controllers: [controller] })
booted.apply([
  {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name: 'web' },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  },
  {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'web' },
    spec: { minAvailable: 1, selector: { matchLabels: labels } },
  },
  { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'free' }, spec },
  { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'unbound' }, spec: { ...spec, schedulerName: 'mine' } },
])
booted.run('30s')
const replicaSet = booted.get('replicasets', { namespace: 'default' })[0]!
const [free, unbound, web] = booted.get('pods', { namespace: 'default' }) as [Pod, Pod, Pod]

/** Runs the action in one reconcile, and stops as soon as it has ended. */
function run(chosen: typeof action) {
  action = chosen
  outcome = undefined
  const cluster = booted.fork()
  cluster.apply({ apiVersion: 'example.com/v1', kind: 'Task', metadata: { name: 'a' } })
  cluster.runUntil(() => outcome !== undefined, { within: '5s' })
  return cluster
}

test.each<[string, typeof action]>([
  ['Conflict', (client) => client.delete(free, { preconditions: { uid: 'another' } })],
  ['Conflict', (client) => client.delete(free, { preconditions: { resourceVersion: '1' } })],
  ['ok', (client) => client.delete(free, { preconditions: { uid: free.metadata.uid } })],
  ['TooManyRequests', (client) => client.evict(web)],
  ['Conflict', (client) => client.evict(free, { preconditions: { uid: 'another' } })],
  ['NotFound', (client) => client.evict({ ...free, metadata: { name: 'gone' } })],
  ['Conflict', (client) => client.bind(free, 'node-1')],
  ['NotFound', (client) => client.getScale({ ...replicaSet, metadata: { name: 'gone' } })],
  [
    'Conflict',
    (client) => {
      const scale = client.getScale(replicaSet)
      for (const replicas of [2, 3]) client.updateScale(replicaSet, { ...scale, spec: { replicas } })
    },
  ],
])('%s: %s', (expected, chosen) => {
  run(chosen)
  expect(outcome).toBe(expected)
})

test.each([
  ['Orphan', true],
  ['Background', false],
  ['Foreground', false],
] as const)('the propagation policy %s', (propagationPolicy, isKept) => {
  const cluster = run((client) => client.delete(replicaSet, { propagationPolicy }))
  if (propagationPolicy === 'Foreground')
    expect(cluster.get('replicasets', 'web')?.metadata.finalizers).toEqual(['foregroundDeletion'])
  cluster.run('1m')
  expect([cluster.exists('replicasets', 'web'), cluster.exists('pods', web.metadata.name)]).toEqual([false, isKept])
})

test.each(['delete', 'evict'] as const)('%s takes a grace period', (method) => {
  const cluster = run((client) => {
    client[method](free, { gracePeriod: '7s' })
    expect(client.get('pods', 'free')?.metadata.deletionGracePeriodSeconds).toBe(7)
  })
  cluster.runUntil((c) => !c.exists('pods', 'free'))
})

test('binds and scales', () => {
  const cluster = run((client) => {
    client.bind(unbound, 'node-1')
    expect(client.getScale(replicaSet).status).toEqual({ replicas: 1, selector: 'app=web' })
    expect(client.updateScale(replicaSet, { spec: { replicas: 2 } }).spec.replicas).toBe(2)
  })
  expect(cluster.pod('unbound').object?.spec.nodeName).toBe('node-1')
  expect(cluster.get('replicasets', 'web')?.spec?.replicas).toBe(2)
})

test.each<[keyof ControllerClient, unknown[], string]>([
  ['delete', [free, { propagation: 'Orphan' }], 'did you mean "propagationPolicy"'],
  ['delete', [free, { propagationPolicy: 'orphan' }], 'did you mean "Orphan"'],
  ['evict', [free, { preconditions: { UID: 'a' } }], 'preconditions.UID'],
  ['evict', [replicaSet], 'only a Pod has the eviction subresource'],
  ['create', [free, { dryRun: true }], 'client.create: got 2 arguments, and would ignore argument 2'],
  ['patch', [free, {}, { type: 'json' }], 'client.patch: got 3 arguments, and would ignore argument 3'],
  ['get', ['pods', 'free', 'default'], "Write { namespace: 'default' }"],
  ['get', ['pods', undefined], "write client.list('pods')"],
  ['get', ['pods', 'replicaset/web'], 'does not have the kind pods'],
  ['list', ['pods', 'default'], "Write { namespace: 'default' }"],
  ['list', ['pods', { fieldSelector: 'spec.colour=red' }], 'field label not supported: spec.colour'],
  ['updateScale', [replicaSet, { replicas: 2 }], 'client.updateScale: spec'],
])('%s rejects invalid arguments (%#)', (method, args, message) => {
  expect(() => run((client) => Reflect.apply(client[method], client, args))).toThrow(message)
})

test('reads by every form of a name, and lists by selectors', () => {
  let found: unknown[] = []
  let listed: string[][] = []
  run((client) => {
    const pods = [client.get('pod', 'free'), client.get('po/free'), client.get('default/pod/free'), client.get(free)]
    found = [...pods, client.get('pod', 'free', { namespace: 'kube-system' })].map((pod) => pod?.metadata.name)
    const selections = [
      { labelSelector: 'app=web' },
      { labelSelector: '!app', fieldSelector: 'spec.nodeName=' },
      { labelSelector: 'app=web', namespace: 'kube-public' },
    ]
    listed = selections.map((options) => client.list('pods', options).map(({ metadata }) => metadata.name))
  })
  expect(found).toEqual(['free', 'free', 'free', 'free', undefined])
  expect(listed).toEqual([[web.metadata.name], [unbound.metadata.name], []])
})

test('resizes', () => {
  const requesting = (cpu: string) => [{ name: 'web', image: 'nginx', resources: { requests: { cpu } } }]
  const cluster = run((client) => {
    const manifest: Pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'sized', namespace: 'default' },
      spec: { schedulerName: 'mine', containers: requesting('100m') },
    }
    const pod = client.create(manifest) as Pod
    client.resize({ ...pod, spec: { ...pod.spec, containers: requesting('200m') } })
  })
  expect(outcome).toBe('ok')
  expect(cluster.pod('sized').object?.spec.containers).toMatchObject(requesting('200m'))
})

test('the Status of a rejected update has only the fields that a real API server sends', () => {
  let status: ApiError['status']
  run((client) => {
    try {
      client.update({ ...replicaSet, spec: { ...replicaSet.spec, selector: { matchLabels: { app: 'other' } } } })
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      status = error.status
    }
  })
  expect(status?.message).toContain('field is immutable')
  expect(JSON.stringify(status)).not.toContain('changedFields')
})

test.each<[string, typeof action]>([
  ['create', (client) => client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } })],
  ['get', (client) => client.get('configmaps', 'a')],
])('%s needs a namespace if the reconciled object has none', (_, act) => {
  const namespaces = defineController({ for: 'namespaces', reconcile: (_, { client }) => void act(client) })
  expect(() => createCluster({ nodes: 1, controllers: [namespaces] }).run('30s')).toThrow(
    'configmaps "a" needs a namespace',
  )
})
