/** The cluster autoscaler in a whole cluster. Its unit tests have the rules, and `npm run reference` the recordings. */

import { describe, expect, test } from 'vitest'
import { CLUSTER_AUTOSCALER_ADDRESS, TO_BE_DELETED_TAINT } from '#protocol/cluster-autoscaler'
import { type Cluster, type ClusterOptions, createCluster, type NodePool, scenario } from '#runtime/public-api/index'
import { runScenario } from '#runtime/testing/scenario/scenario'
import { countSteps } from '#test/support/step-count'

const toOptions = (pool: Partial<NodePool> = {}, options: ClusterOptions = {}): ClusterOptions => ({
  cloud: 'gcp',
  zones: 1,
  nodePools: [{ name: 'main', size: 1, minSize: 1, maxSize: 3, launchTime: '5s', ...pool }],
  ...options,
})
const SHORT_WAITS = { autoscalerSettings: { scaleDownUnneededTime: '20s', scaleDownDelayAfterAdd: '20s' } }

function makeDeployment(name: string, replicas: number, cpu: string, spec = {}) {
  const containers = [{ name, image: 'nginx', resources: { requests: { cpu } } }]
  const template = { metadata: { labels: { app: name } }, spec: { containers, ...spec } }
  const selector = { matchLabels: { app: name } }
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec: { replicas, selector, template } }
}
const isAvailable = (c: Cluster) => c.deployment('web').availableReplicas === c.deployment('web').desiredReplicas
const countInstances = ({ cloud }: Cluster) => cloud.instances.filter(({ pool }) => pool === 'main').length
const listTaints = (c: Cluster) => c.nodes().flatMap(({ taints }) => taints.map(({ key }) => key))
const listTimers = ({ system }: Cluster) =>
  system.idle.listPendingTimers().filter(({ timer }) => timer.to.startsWith(CLUSTER_AUTOSCALER_ADDRESS))
const listEvents = (c: Cluster, reason: string) => c.events({ fieldSelector: `reason=${reason}` })

test('a cluster without maxSize starts no autoscaler', () => {
  const cluster = createCluster({ cloud: 'gcp', nodePools: [{ name: 'main', size: 1 }] })
  expect(cluster.system.addresses.filter((address) => address.includes('cluster-autoscaler'))).toEqual([])
  expect(() => cluster.faults.stop('cluster-autoscaler')).toThrow('cluster-autoscaler does not run here')
})

test('a scan interval of zero is refused', () => {
  expect(() => createCluster(toOptions({}, { autoscalerSettings: { scanInterval: '0s' } }))).toThrow('at least 1ms')
})

test('a pool grows and shrinks, and the autoscaler then has no timer left', () => {
  const cluster = createCluster(toOptions({}, SHORT_WAITS))
  const states = new Set<unknown>()
  cluster.actor('cluster-autoscaler').subscribe(({ value }) => states.add(value))
  cluster.apply(makeDeployment('web', 2, '3'))
  cluster.runUntil(isAvailable)
  expect(countInstances(cluster)).toBe(2)
  expect(cluster.kubectl('describe configmap cluster-autoscaler-status -n kube-system')).toContain('ScaledUpGroup')
  cluster.kubectl('scale deployment/web --replicas=1')
  cluster.runUntil((c) => c.nodes().length === 1)
  cluster.run('30s')
  expect([countInstances(cluster), listTaints(cluster), listTimers(cluster)]).toEqual([1, [], []])
  expect([...states]).toEqual(expect.arrayContaining(['idle', 'growing']))
})

test.each(['aws', 'gcp', 'azure'] as const)(
  '%s describes an empty pool with the labels that its nodes get',
  (cloud) => {
    const pool = { size: 0, minSize: 0, spot: true, labels: { tier: 'batch' }, taints: ['batch=true:NoSchedule'] }
    const cluster = createCluster(toOptions(pool, { cloud }))
    cluster.apply(makeDeployment('web', 1, '1', { nodeSelector: pool.labels, tolerations: [{ operator: 'Exists' }] }))
    cluster.runUntil(isAvailable)
    const { pools } = cluster.actor('cluster-autoscaler').getSnapshot().context
    expect(pools[0].template.metadata.labels).toEqual(cluster.node('node-1').labels)
  },
)

test.each([
  ['without a fault', undefined],
  ['while a pod can never be scheduled', '99'],
])('three idle hours cost at most 1.2 times the steps of a cluster without an autoscaler, %s', (_, cpu) => {
  const countIdleSteps = (sizes: Partial<NodePool>): number => {
    const cluster = createCluster({ cloud: 'gcp', zones: 1, nodePools: [{ name: 'main', size: 2, ...sizes }] })
    // Each node is underused, and has a pod without a controller, so upstream would examine it every five minutes.
    for (const nodeName of ['node-1', 'node-2'])
      cluster.kubectl(`run on-${nodeName} --image=nginx --overrides='${JSON.stringify({ spec: { nodeName } })}'`)
    if (cpu !== undefined) {
      cluster.apply(makeDeployment('web', 1, cpu))
      // The cluster is not idle until its nodes are a minute old, because a copy of one might then help the pod.
      cluster.run('70s')
    }
    const before = countSteps()
    cluster.run('3h')
    expect(listTimers(cluster)).toEqual([])
    return countSteps() - before
  }
  const [fixed, autoscaled] = [countIdleSteps({}), countIdleSteps({ maxSize: 3 })]
  expect(autoscaled).toBeLessThanOrEqual(1.2 * fixed)
})

test.each([
  ['at once', false, 600_000],
  ['after a pod has first blocked it', true, 900_000],
])('the look-ahead finds the eviction from a node that becomes unneeded %s', (_, isBlockedFirst, earliestMs) => {
  const options = toOptions({ minSize: 0 }, { nodes: 1 })
  const result = runScenario(
    scenario('web stays up', options, ({ apply, kubectl, run, runUntil, always }) => {
      kubectl('cordon node-1')
      apply(makeDeployment('web', 1, '1'))
      if (isBlockedFirst) kubectl('run once --image=busybox --restart=Never -- sleep 100')
      run('1s')
      kubectl('uncordon node-1')
      runUntil(isAvailable)
      always('web is available', isAvailable)
    }),
  )
  expect(result.failures).toMatchObject([{ property: 'web is available' }])
  expect(result.failures[0]?.atMs).toBeGreaterThan(earliestMs)
  expect(result.failures[0]?.atMs).toBeLessThan(earliestMs + 40_000)
})

test('an object gets one Event of a reason in five minutes, but the ConfigMap one of each message', () => {
  const cluster = createCluster(toOptions({ size: 0, minSize: 0, maxSize: 1 }))
  cluster.apply(makeDeployment('huge', 1, '99'))
  cluster.run('25s')
  cluster.apply(makeDeployment('web', 1, '1'))
  cluster.run('4m')
  const listMessages = () => listEvents(cluster, 'NotTriggerScaleUp').map(({ message }) => message?.split(': ')[1])
  expect(listMessages()).toEqual(['1 Insufficient cpu'])
  expect(listEvents(cluster, 'ScaledUpGroup')).toHaveLength(2)
  cluster.run('4m')
  expect(listMessages()).toEqual(['1 Insufficient cpu', '1 max node group size reached'])
})

describe('faults', () => {
  test.each([
    { kind: 'stop', process: 'cluster-autoscaler' },
    { kind: 'pause', process: 'cluster-autoscaler' },
  ] as const)('nothing grows during the fault $kind, and the pool grows after it', (fault) => {
    const cluster = createCluster(toOptions())
    const handle = cluster.faults.inject(fault)
    cluster.apply(makeDeployment('web', 2, '3'))
    cluster.run('40s')
    expect(countInstances(cluster)).toBe(1)
    handle.stop()
    cluster.runUntil(isAvailable, { within: '90s' })
  })

  test('a crash after an order does not order the node again', () => {
    const cluster = createCluster(toOptions({ launchTime: '40s' }))
    cluster.apply(makeDeployment('web', 2, '3'))
    cluster.runUntil((c) => countInstances(c) === 2)
    cluster.faults.crash('cluster-autoscaler')
    cluster.runUntil(isAvailable)
    expect(countInstances(cluster)).toBe(2)
  })

  test('after a crash during a removal, the node is freed, and waits its whole time again', () => {
    const cluster = createCluster(toOptions({ size: 2 }, SHORT_WAITS))
    cluster.runUntil((c) => listTaints(c).includes(TO_BE_DELETED_TAINT))
    cluster.faults.crash('cluster-autoscaler')
    cluster.run('15s')
    expect(listTaints(cluster)).not.toContain(TO_BE_DELETED_TAINT)
    expect(cluster.nodes().map(({ unschedulable }) => unschedulable)).toEqual([false, false])
    cluster.runUntil((c) => c.nodes().length === 1)
    expect(listTaints(cluster.fork())).not.toContain(TO_BE_DELETED_TAINT)
  })

  test("a fault can start at a request of the autoscaler, by the component's name", () => {
    const cluster = createCluster(toOptions({ size: 2 }, SHORT_WAITS))
    const start = { controller: 'cluster-autoscaler', request: { verb: 'update', resource: 'nodes' } } as const
    cluster.faults.inject({ kind: 'stop', process: 'cluster-autoscaler', start })
    cluster.run('1m')
    expect(cluster.actor('cluster-autoscaler').getSnapshot().status).toBe('stopped')
    expect(listTaints(cluster)).toContain('DeletionCandidateOfClusterAutoscaler')
    expect(countInstances(cluster)).toBe(2)
  })

  test('a request fault can select the autoscaler, whose removal then cannot start', () => {
    const cluster = createCluster(toOptions({ size: 2 }, SHORT_WAITS))
    const user = 'system:serviceaccount:kube-system:cluster-autoscaler'
    cluster.faults.inject({ kind: 'fail-request', user, verb: 'update', resource: 'nodes' })
    cluster.run('1m')
    expect([listTaints(cluster), countInstances(cluster)]).toEqual([[], 2])
    expect(listEvents(cluster, 'ScaleDownFailed')).toHaveLength(1)
    cluster.runUntil((c) => c.actor('cluster-autoscaler').getSnapshot().matches('coolingDown'), { within: '10s' })
  })
})
