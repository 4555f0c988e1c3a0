/** Tests PodDisruptionBudgets in a full cluster: eviction, drain and preemption. */
import { expect, test } from 'vitest'
import * as requests from '#client/requests'
import { type Cluster, createCluster, type Pod, type PodDisruptionBudget } from '#runtime/public-api/index'

const deployment = (name: string, replicas: number, spec: object = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'c', image: 'i' }], ...spec } },
  },
})
const budget = (name: string, spec: object) => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name },
  spec: { selector: { matchLabels: { app: name } }, ...spec },
})
const getBudgetStatus = (cluster: Cluster, name: string) =>
  cluster.get<PodDisruptionBudget>('poddisruptionbudgets', name)?.status
const listPods = (cluster: Cluster, app: string): readonly Pod[] =>
  cluster.get<Pod>('pods').filter(({ metadata }) => metadata.labels?.['app'] === app)
const allowsDisruptions = (name: string, count: number) => (cluster: Cluster) =>
  getBudgetStatus(cluster, name)?.disruptionsAllowed === count

const ADMIN = { name: 'kubernetes-admin', groups: ['system:masters'] }
/** Sends an eviction request to one API server without waiting for the response. */
function evict(cluster: Cluster, server: string, { metadata }: Pod): void {
  const target = { resource: 'pods', namespace: 'default', name: metadata.name, subresource: 'eviction' } as const
  const event = requests.buildCreateRequest(ADMIN, target, {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name: metadata.name },
  })
  cluster.system.operate({ op: 'call', to: `kube-apiserver/${server}`, from: 'client/outside', event })
}

test('concurrent evictions on two API servers cannot both use the last allowed disruption', () => {
  const base = createCluster({ nodes: 3, controlPlanes: 3 })
  base.apply([deployment('web', 3), budget('web', { minAvailable: 2 })] as never)
  base.runUntil(allowsDisruptions('web', 1), { within: '2m' })
  const [a, b] = listPods(base, 'web') as readonly [Pod, Pod]
  const latencies = [-4, -3, -2, -1, 0, 1, 2].map((offsetMs) => {
    const cluster = base.fork()
    const responses: (readonly [code: number | undefined, at: number])[] = []
    cluster.system.bindExternal('client/outside', (item) =>
      responses.push([(item as unknown as { event: { code?: number } }).event.code, cluster.now]),
    )
    const startedAt = cluster.now
    const [first, second] = offsetMs < 0 ? ([b, a] as const) : ([a, b] as const)
    evict(cluster, offsetMs < 0 ? 'cp-2' : 'cp-1', first)
    cluster.run(Math.abs(offsetMs))
    evict(cluster, offsetMs < 0 ? 'cp-1' : 'cp-2', second)
    cluster.run('2s')
    expect(responses.map(([code]) => code).sort()).toEqual([201, 429])
    return Math.max(...responses.map(([, at]) => at)) - startedAt
  })
  // The server that gets the write conflict backs off before retrying.
  expect(latencies.some((ms) => ms > 500)).toBe(true)
  base.runUntil((c) => listPods(c, 'web').length === 3 && allowsDisruptions('web', 1)(c), { within: '3m' })
})

test('drain retries and prints an error while a budget blocks the eviction', () => {
  const cluster = createCluster({ nodes: 2 })
  cluster.apply([deployment('web', 1), budget('web', { maxUnavailable: 0 })] as never)
  cluster.runUntil((c) => c.deployment('web').available, { within: '2m' })
  const node = listPods(cluster, 'web')[0]?.spec.nodeName ?? ''
  const { exitCode, stdout, stderr } = cluster.fork().kubectl.attempt(`drain ${node} --ignore-daemonsets --timeout=12s`)
  expect([exitCode, stdout.match(/^evicting pod/gm)]).toMatchObject([1, { length: 3 }])
  expect(stderr.split('\n').at(-3)).toMatch(
    /^error when evicting pods\/"web-\S+" -n "default" \(will retry after 5s\): Cannot evict pod as it would violate the pod's disruption budget\.$/,
  )
  expect(listPods(cluster, 'web')).toHaveLength(1)
})

test('preemption prefers victims that no budget protects', () => {
  const filler = (name: string) =>
    deployment(name, 1, { containers: [{ name: 'c', image: 'i', resources: { requests: { cpu: '2.5' } } }] })
  const urgent = [
    { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name: 'urgent' }, value: 1_000 },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'urgent' },
      spec: {
        priorityClassName: 'urgent',
        containers: [{ name: 'c', image: 'i', resources: { requests: { cpu: '2' } } }],
      },
    },
  ]
  const base = createCluster({ nodes: 2 })
  base.apply([filler('a'), filler('b')] as never)
  base.runUntil((c) => c.deployment('a').available && c.deployment('b').available, { within: '2m' })
  for (const [protectedApp, victimApp] of [
    ['a', 'b'],
    ['b', 'a'],
  ] as const) {
    const cluster = base.fork()
    cluster.apply(budget(protectedApp, { minAvailable: 1 }) as never)
    cluster.run('5s')
    const node = listPods(cluster, victimApp)[0]?.spec.nodeName
    cluster.apply(urgent as never)
    cluster.runUntil((c) => c.pod('urgent').object?.spec.nodeName !== undefined, { within: '2m' })
    expect(cluster.pod('urgent').object?.spec.nodeName).toBe(node)
    expect(listPods(cluster, protectedApp).map(({ metadata }) => metadata.deletionTimestamp)).toEqual([undefined])
  }
})

test('a stale DisruptionTarget condition becomes False after two minutes', () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p' },
    spec: { containers: [{ name: 'c', image: 'i' }] },
  } as never)
  cluster.runUntil((c) => c.pod('p').ready, { within: '2m' })
  const target = { resource: 'pods', namespace: 'default', name: 'p', subresource: 'status' } as const
  const condition = { type: 'DisruptionTarget', status: 'True', reason: 'x', lastTransitionTime: formatClock(cluster) }
  const event = requests.buildPatchRequest(ADMIN, target, 'strategic', { status: { conditions: [condition] } })
  cluster.system.bindExternal('client/outside', () => undefined)
  cluster.system.operate({ op: 'call', to: 'kube-apiserver/cp-1', from: 'client/outside', event })
  const getDisruptionTargetStatus = (c: Cluster) =>
    c.pod('p').object?.status?.conditions?.find(({ type }) => type === 'DisruptionTarget')?.status
  cluster.run('115s')
  expect(getDisruptionTargetStatus(cluster)).toBe('True')
  cluster.run('10s')
  expect(getDisruptionTargetStatus(cluster)).toBe('False')
})
const formatClock = (cluster: Cluster): string =>
  `${new Date(cluster.system.clock('cp-1')).toISOString().slice(0, 19)}Z`
