import { expect, test } from 'vitest'
import { cloudProviders } from '#machines/cloud/provider/providers'
import { replayRecording } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { runFaultCommand } from '#runtime/cluster/control/fault-commands'
import { createCluster } from '#runtime/cluster/create'
import { getObjectCondition } from '#runtime/cluster-state/queries/views'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { summarizeHosts } from '#runtime/inspection/summaries/hosts'

const POD =
  '{ apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { nodeName: node-1, containers: [{ name: c, image: nginx }] } }'
const SERVICE =
  '{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { type: LoadBalancer, ports: [{ port: 80 }] } }'
const listZonesByNode = (cluster: Cluster) =>
  cluster.get('nodes').map(({ metadata }) => `${metadata.name} ${metadata.labels?.['topology.kubernetes.io/zone']}`)
const hasTaint = (cluster: Cluster, node: string, suffix: string) =>
  cluster.node(node).object?.spec?.taints?.some(({ key }) => key.endsWith(suffix)) === true
const inject = (cluster: Cluster, fault: string, ...args: string[]) => runFaultCommand(cluster, { fault, args })

test.each([
  [{ cloud: 'ibm' }, 'expected aws, gcp, azure or a CloudProvider'],
  [{ cloud: { name: 'x' } }, 'cloud.zones: is required'],
  [{ cloud: 'aws', zones: 4 }, 'from 1 to 3'],
  [{ zones: 1, nodePools: [{ name: 'a', size: 1, zones: ['x'] }] }, '(zone-a)'],
  [{ nodePools: [{ name: 'a', count: 1 }] }, 'Choose from name, size'],
  [{ nodePools: [{ name: 'a', size: 1, taints: [{ key: 'k', effect: 'Never' }] }] }, 'NoSchedule'],
  [{ nodePools: [{ name: 'a', size: 1, capacity: { cpu: 'many' } }] }, 'nodePools[0].capacity'],
])('rejects %j', (options, message) => {
  expect(() => createCluster(options as never)).toThrow(message)
})

test('without a cloud, nodes join a working zone, leave, and replay', () => {
  const cluster = createCluster({ zones: 2, nodePools: [{ name: 'p', size: 2, labels: { tier: 'x' } }] })
  const fork = cluster.fork()
  inject(cluster, 'zone-outage', 'zone-a')
  expect(cluster.scaleNodePool('p', 3)).toEqual(['node-1', 'node-2', 'node-3'])
  cluster.removeNode('node-2')
  cluster.runUntil((c) => !c.node('node-1').ready && c.node('node-3').ready)
  inject(cluster, 'restore-zone', 'zone-a')
  cluster.runUntil((c) => c.node('node-1').ready)
  expect(listZonesByNode(cluster)).toEqual(['node-1 zone-a', 'node-3 zone-b'])
  expect(cluster.node('node-3').object?.metadata.labels).toMatchObject({ tier: 'x', 'node-pool': 'p' })
  const replay = createCluster(cluster.recording.setting)
  replayRecording(replay.system, JSON.parse(JSON.stringify(cluster.recording)))
  expect(replay.get('nodes')).toEqual(cluster.get('nodes'))
  expect([fork.addNode(), cluster.addNode()]).toEqual(['node-3', 'node-4'])
  cluster.removeNode('node-4')
  expect(() => cluster.faults.inject({ kind: 'stop-instance', node: 'node-1' })).toThrow('needs a cloud')
  expect(() => cluster.faults.inject({ kind: 'zone-outage', zone: 'x' })).toThrow('choose from zone-a, zone-b')
})

test.each([
  ['aws', /^aws:\/\/\/eu-west-1a\/i-[0-9a-f]{17}$/, true],
  ['gcp', /^gce:\/\/orrery\/europe-west1-b\/node-1$/, false],
  ['azure', /^azure:\/\/\/subscriptions\/.*\/virtualMachines\/node-1$/, true],
] as const)(
  '%s keeps the Node of a stopped instance and deletes that of a deleted one',
  (cloud, providerID, isTainted) => {
    const cluster = createCluster({ cloud })
    expect(cluster.node('node-1').object?.spec?.providerID).toMatch(providerID)
    inject(cluster, 'stop-instance', 'node-1')
    inject(cluster, 'delete-instance', 'node-2')
    cluster.run('70s')
    expect([hasTaint(cluster, 'node-1', '/shutdown'), cluster.node('node-2').object]).toEqual([isTainted, undefined])
    inject(cluster, 'start-instance', 'node-1')
    cluster.runUntil((c) => c.node('node-1').ready && !hasTaint(c, 'node-1', '/shutdown'))
  },
)

test.each([
  ['aws', 120_000, undefined],
  ['gcp', 30_000, 'TerminationByKubelet'],
] as const)(
  '%s ends the pods of a spot instance during its notice, and the pool replaces it',
  (cloud, noticeMs, reason) => {
    const cluster = createCluster({ cloud, nodePools: [{ name: 'spot', size: 1, spot: true, autoReplace: true }] })
    cluster.apply(POD)
    cluster.runUntil((c) => c.pod('p').ready)
    inject(cluster, 'interrupt-spot', 'node-1')
    cluster.run(noticeMs - 100)
    const { ready, object } = cluster.pod('p')
    expect([cluster.system.isUp('node-1'), ready, getObjectCondition(object, 'DisruptionTarget')?.reason]).toEqual([
      true,
      false,
      reason,
    ])
    cluster.run(200)
    expect(cluster.system.isUp('node-1')).toBe(false)
    cluster.runUntil((c) => c.node('node-1').object === undefined && c.node('node-2').ready)
  },
)

test("a new node stays uninitialized while the API of a user's provider is throttled", () => {
  const cluster = createCluster({
    nodes: 0,
    cloud: {
      ...cloudProviders.aws,
      instanceMetadata: ({ privateIP: address }) => ({
        providerID: 'x://1',
        addresses: [{ type: 'InternalIP', address }],
      }),
    },
  })
  inject(cluster, 'throttle-cloud-api')
  inject(cluster, 'add-node')
  cluster.run('45s')
  expect(hasTaint(cluster, 'node-1', '/uninitialized')).toBe(true)
  inject(cluster, 'restore-cloud-api')
  cluster.runUntil((c) => c.node('node-1').object?.spec?.providerID === 'x://1')
})

test("another cloud-controller-manager takes over when the leader's zone fails", () => {
  const cluster = createCluster({ cloud: 'aws', zones: 3, controlPlanes: 3, nodes: 1 })
  const leaders = [0, 1, 2].filter(
    (i) => cluster.actor(`service-lb-controller/cp-${i + 1}`).getSnapshot().status === 'active',
  )
  expect(leaders).toHaveLength(1)
  cluster.faults.inject({ kind: 'zone-outage', zone: cluster.zones[leaders[0] ?? -1] ?? '' })
  cluster.run('20s')
  expect(cluster.system.isUp(`cp-${(leaders[0] ?? -1) + 1}`)).toBe(false)
  cluster.apply(SERVICE)
  cluster.runUntil((c) => c.cloud.loadBalancers.length === 1)
})

test('a trace shows instances and health checks as they change', () => {
  const cluster = createCluster({ cloud: 'gcp', nodes: 1 })
  const trace = recordTrace(cluster, () => {
    cluster.apply(SERVICE)
    cluster.run('10s')
    cluster.faults.inject({ kind: 'stop-instance', node: 'node-1' })
    cluster.run('30s')
  })
  const health = trace.topologies.flatMap(({ loadBalancers }) => loadBalancers?.[0]?.nodes['node-1'] ?? [])
  expect([...new Set(health)]).toEqual(['initial', 'healthy', 'unhealthy'])
  const host = summarizeHosts(trace, trace.topologies.at(-1)?.step ?? 0).find(({ name }) => name === 'node-1')
  expect(host).toMatchObject({ isUp: false, placement: 'europe-west1-b · e2-custom-4-8192 stopped' })
})

test('reports only the load balancer settings that are not modelled', () => {
  const cluster = createCluster({ cloud: 'aws', nodes: 0 })
  cluster.apply(SERVICE)
  const annotate = (suffix: string, value: string) => {
    cluster.kubectl.annotate(
      'service/web',
      { [`service.beta.kubernetes.io/aws-load-balancer-${suffix}`]: value },
      { overwrite: true },
    )
    cluster.run('1s')
    return cluster.assumptions.map(({ feature }) => feature)
  }
  expect(annotate('type', 'nlb')).toEqual([])
  expect(annotate('ssl-cert', 'x')).toEqual(['load-balancer-annotation'])
  expect(annotate('type', 'external')).toContain('load-balancer-controller')
})

test('a change of type clears the address at once, and then deletes the load balancer', () => {
  const cluster = createCluster({ cloud: 'aws', nodes: 0 })
  cluster.apply(SERVICE)
  const getService = () => cluster.get('services', 'web')
  cluster.runUntil(() => getService()?.status?.loadBalancer?.ingress !== undefined)
  inject(cluster, 'fail-cloud-api', 'EnsureLoadBalancerDeleted', 'target=service/web')
  cluster.kubectl.patch('service/web', { spec: { type: 'ClusterIP' } })
  cluster.run('1s')
  expect([getService()?.status?.loadBalancer, cluster.cloud.loadBalancers.length]).toEqual([{}, 1])
  inject(cluster, 'restore-cloud-api')
  cluster.run('5s')
  expect([getService()?.metadata.finalizers, cluster.cloud.loadBalancers]).toEqual([undefined, []])
})
