import { beforeAll, describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import { listChanges } from '#runtime/inspection/changes/changes'
import { explainObject } from '#runtime/inspection/explanations/explain'
import { formatCauses } from '#runtime/inspection/explanations/format'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { createFullCluster, grow, requesting, shrink } from '#test/support/autoscaled-cluster'

const why = (cluster: Cluster, target: string): string => formatCauses(cluster.why(target))
/** Matches the texts in this order. */
const inOrder = (...texts: readonly string[]): RegExp => new RegExp(texts.join('[^]*'))

let soldOut: Cluster
beforeAll(() => {
  const cluster = createCluster({
    cloud: 'aws',
    nodePools: [
      { name: 'full', size: 1, minSize: 1, maxSize: 1, capacity: { cpu: '1' } },
      { name: 'large', size: 0, maxSize: 2 },
      { name: 'tiny', size: 0, maxSize: 2, capacity: { cpu: '1' } },
      { name: 'small', size: 0, maxSize: 2, capacity: { cpu: '1500m' } },
      { name: 'gpu', size: 0, maxSize: 2, taints: ['gpu=true:NoSchedule'] },
    ],
  })
  cluster.faults.inject({ kind: 'fail-launch', pool: 'large', error: 'out of capacity' })
  cluster.apply(requesting('server', '2'))
  cluster.run('70s')
  soldOut = cluster
})
const REASONS = [
  /cannot grow pool full beyond the maxSize of 1/,
  /does not try pool large again until 5m\d\d\.000s, because its request for a node failed: out of capacity/,
  /does not grow pools tiny, small, because .* would not fit on a new node: Insufficient cpu/,
  /does not grow pool gpu, because .* would not fit on a new node: node\(s\) had untolerated taint/,
]

function catchMessage(wait: () => unknown): string {
  try {
    wait()
    return 'the wait succeeded'
  } catch (error) {
    return (error as Error).message
  }
}

describe('a Pending pod', () => {
  test.each<[string, (cluster: Cluster) => string]>([
    ['why', (cluster) => why(cluster, 'deployment/server')],
    ['waitForReady', (cluster) => catchMessage(() => cluster.waitForReady({ within: '1s' }))],
    [
      'a wait for a node',
      (cluster) => catchMessage(() => cluster.runUntil((c) => c.nodes().length > 1, { within: '1s' })),
    ],
    [
      'a failed test',
      (cluster) => {
        const story = scenario('test', {}, ({ eventually }) =>
          eventually('it starts', (c) => c.deployment('server').available, { within: '1s' }),
        )
        return formatDiagnostics(runScenario(story, { cluster }))
      },
    ],
    [
      'a trace that begins later',
      (cluster) =>
        formatCauses(
          explainObject(
            recordTrace(cluster, () => {}),
            'deployment/server',
          ),
        ),
    ],
  ])("gets each pool's reason from %s", (_, explain) => {
    const text = explain(soldOut.fork())
    for (const reason of REASONS) expect(text).toMatch(reason)
  })

  test('leads to the order that failed, and to the fault', () => {
    expect(why(soldOut.fork(), 'deployment/server')).toMatch(
      inOrder(
        'fault: fail launches in pool large',
        'add 1 node to pool large',
        'could not launch node-2 in pool large',
      ),
    )
  })

  test('is not blamed on a fault that had ended before the order', () => {
    const cluster = createFullCluster()
    cluster.faults.inject({ kind: 'fail-launch', pool: 'web' }).stop()
    cluster.apply(requesting('hub', '500m'))
    cluster.run('20s')
    const text = why(cluster, 'deployment/hub')
    expect(text).toContain('waits for a node of pool web, which was ordered at')
    expect(text).not.toContain('launches')
  })

  test.each([
    ['stop', 'cluster-autoscaler on cloud was stopped', 'cluster-autoscaler is not running, so it adds no node'],
    ['pause', 'cluster-autoscaler on cloud was paused', 'cluster-autoscaler is paused, so it adds no node'],
  ] as const)('gets no old reasons after the fault %s', (kind, ...lines) => {
    const cluster = soldOut.fork()
    cluster.faults.inject({ kind, process: 'cluster-autoscaler' } as Fault)
    cluster.run('1s')
    const text = why(cluster, 'deployment/server')
    expect(text).toMatch(inOrder(...lines))
    expect(text).not.toContain('maxSize')
    expect(catchMessage(() => cluster.waitForReady({ within: '1s' }))).toContain(lines[1])
  })

  test('of a DaemonSet is told that it gets no node', () => {
    const cluster = createFullCluster()
    cluster.apply({ ...requesting('agent', '1'), kind: 'DaemonSet' })
    cluster.run('15s')
    expect(why(cluster, 'daemonset/agent')).toMatch(/adds no node for .*, because it belongs to a DaemonSet/)
  })

  test.each([
    ['3500m', true],
    ['5', false],
  ])('of %s CPUs is told about DaemonSets only if it would fit without them', (cpu, isBlamed) => {
    const cluster = createCluster({ cloud: 'aws', nodePools: [{ name: 'web', size: 0, maxSize: 1 }] })
    cluster.apply([{ ...requesting('agent', '1'), kind: 'DaemonSet' }, requesting('server', cpu)])
    cluster.run('25s')
    const text = why(cluster, 'deployment/server')
    expect(text).toContain('would not fit on a new node: Insufficient cpu')
    expect(text.includes('would fit without the pods of DaemonSets')).toBe(isBlamed)
  })

  test('is told which young Node counts as starting, and until when', () => {
    const cluster = createCluster({ cloud: 'aws', nodePools: [{ name: 'web', size: 2, minSize: 2, maxSize: 3 }] })
    cluster.apply([requesting('a', '3'), requesting('b', '3')])
    cluster.waitForReady({ stableFor: 0 })
    const lost = cluster.deployment('a').pods[0]?.nodeName ?? ''
    cluster.faults.powerOff(lost)
    cluster.run('70s')
    cluster.apply(requesting('server', '3'))
    cluster.run('15s')
    const text = why(cluster, 'deployment/server')
    const rule = 'as still starting until it is 15 minutes old, at 15m0\\d.000s'
    expect(text).toMatch(inOrder(`${lost} lost power`, `Node ${lost} is not Ready`, rule))
    expect(text).not.toContain('ordered')
    expect(why(cluster, `node/${lost}`)).toMatch(inOrder(rule))
  })

  test('is told about the startup taint of the node that was ordered for it', () => {
    const key = 'startup-taint.cluster-autoscaler.kubernetes.io/disk'
    const pool = { name: 'web', size: 0, maxSize: 1, taints: [`${key}=x:NoSchedule`] }
    const cluster = createCluster({ cloud: 'aws', nodePools: [pool] })
    cluster.apply(requesting('server', '1'))
    cluster.run('90s')
    expect(why(cluster, 'deployment/server')).toContain(`Node node-1 has the taint ${key}`)
  })

  test('is told that the autoscaler has halted, until enough nodes are Ready again', () => {
    const cluster = createCluster({ cloud: 'aws', nodePools: [{ name: 'web', size: 5, minSize: 5, maxSize: 6 }] })
    // A younger Node that is not Ready counts as starting.
    cluster.run('15m')
    for (const i of [1, 2, 3, 4]) cluster.faults.stop(`kubelet/node-${i}`)
    cluster.run('70s')
    cluster.apply(requesting('server', '20'))
    cluster.run('15s')
    expect(why(cluster, 'deployment/server')).toContain('has halted, because 4 of 5 nodes are not Ready')
    cluster.faults.start('kubelet/node-1')
    cluster.run('30s')
    expect(why(cluster, 'deployment/server')).toContain('does not grow pool web')
  })

  test('gets no word about an autoscaler in a pool of fixed size', () => {
    const cluster = createCluster({ cloud: 'aws', nodePools: [{ name: 'web', size: 1 }] })
    cluster.apply(requesting('server', '20'))
    cluster.run('15s')
    expect(why(cluster, 'deployment/server') + why(cluster, 'node/node-1')).not.toContain('autoscaler')
  })
})

describe('a node', () => {
  let grown: Cluster
  beforeAll(() => {
    grown = createFullCluster()
    grow(grown)
    grown.run('11s')
  })

  test('leads back to the pod that it was ordered for, and says what keeps it', () => {
    const cluster = grown.fork()
    const order = 'add 1 node to pool web: Pod default/hub-\\S+ fits on no node'
    expect(why(cluster, 'node/node-2')).toMatch(
      inOrder(
        'kubectl apply Deployment/hub',
        order,
        'kubelet created the node',
        'keeps the node, because Pod default/hub-\\S+ fits on no other node',
      ),
    )
    expect(why(cluster, 'deployment/hub')).toMatch(inOrder(order, 'to Ready=True'))
    expect(why(cluster, 'node/node-1')).toContain(
      'its pods request 97.5% of its CPU, which is above the threshold of 50%',
    )
  })

  test('that a command has added is not put down to an earlier order', () => {
    const cluster = grown.fork()
    const name = cluster.addNode()
    cluster.runUntil((c) => c.node(name).ready)
    expect(why(cluster, `node/${name}`)).not.toContain('asked the cloud')
  })

  test('that a failed wait has read is explained, and no other', () => {
    const cluster = grown.fork()
    const message = catchMessage(() => cluster.runUntil((c) => !c.exists('node', 'node-2'), { within: '1s' }))
    expect(message).toMatch(/Autoscaler: +cluster-autoscaler keeps Node node-2, because Pod/)
    expect(message).not.toContain('node-1')
  })

  test('is removed because of the change that made it unneeded, and not that which woke the autoscaler', () => {
    const cluster = grown.fork()
    const pod = cluster.deployment('hub').pods[0]?.name
    cluster.kubectl('label node node-1 unrelated=true')
    shrink(cluster)
    const trace = cluster.history.trace()
    const marking = ['kubectl scale deployment/peak', 'DeletionCandidateOfClusterAutoscaler:Prefer', 'ToBeDeleted']
    const eviction = formatCauses(explainObject(trace, `pod/${pod}`))
    expect(eviction).toMatch(inOrder(...marking, 'cluster-autoscaler evicted the pod: node-2 .* 12.5% of its CPU'))
    const removal = formatCauses(explainObject(trace, 'node/node-2'))
    expect(removal).toMatch(inOrder(...marking, 'delete node-2 from pool web', 'cloud-controller-manager deleted'))
    expect(eviction + removal).not.toMatch(/unrelated|\bfault|unknown/)
    const deletion = listChanges(trace).findLast(({ cloudCall }) => cloudCall !== undefined)
    const stepAfter = trace.findStepAt((deletion?.atMs ?? 0) + 1_000)
    expect(explainObject(trace, 'node/node-2', stepAfter).question).toBe('Why does Node node-2 still exist?')
  })

  test.each<[Fault, string[]]>([
    [{ kind: 'fail-cloud-api', call: 'DeleteNodes', error: 'locked' }, ['delete node-2 from pool web', 'locked']],
    [{ kind: 'fail-request', resource: 'pods', subresource: 'eviction' }, ['failed to evict pod default/hub-']],
  ])('says that its removal has failed, after %j', (fault, texts) => {
    const cluster = grown.fork()
    cluster.faults.inject(fault)
    cluster.kubectl('scale deployment/peak --replicas=0')
    cluster.runUntil((c) => c.node('node-2').unschedulable)
    expect(why(cluster, 'node/node-2')).not.toContain('could not remove')
    cluster.runUntil((c) => !c.node('node-2').unschedulable)
    cluster.run('11s')
    const text = why(cluster, 'node/node-2')
    expect(text).toMatch(/cluster-autoscaler could not remove the node at \d/)
    expect(text).toMatch(inOrder(...texts))
    const message = catchMessage(() => cluster.runUntil((c) => c.nodes().length === 1, { within: '1s' }))
    expect(message).toContain('could not remove Node node-2')
  })

  test('that is removed is named as the cause of the requests that a load balancer still sends to it', () => {
    const story = scenario('test', {}, ({ kubectl, waitForReady, traffic, always, cluster }) => {
      kubectl('expose deployment base --port=80 --type=LoadBalancer')
      waitForReady()
      cluster.run('15s')
      const host = kubectl('get service base -o jsonpath={.status.loadBalancer.ingress[0].hostname}')
      kubectl('scale deployment/peak --replicas=0')
      cluster.runUntil((c) => c.node('node-2').unschedulable)
      const requests = traffic(`http://${host}`, { perSecond: 1, from: 'outside' })
      always('no request fails', () => requests.failed === 0)
      cluster.run('1m')
    })
    expect(formatDiagnostics(runScenario(story, { cluster: grown.fork() }))).toMatch(
      inOrder('kubectl scale deployment/peak', 'ToBeDeleted', 'cluster-autoscaler asked the cloud to delete node-2'),
    )
  })

  test("has its utilization in the failure that its pod's eviction causes", () => {
    const story = scenario('test', {}, ({ kubectl, always }) => {
      kubectl('scale deployment/peak --replicas=0')
      always('the hub is available', (c) => c.deployment('hub').available)
    })
    expect(formatDiagnostics(runScenario(story, { cluster: grown.fork() }))).toMatch(
      /cluster-autoscaler evicted Pod default\/hub-\S+ node-2 is being removed, because its pods request 12.5% of its CPU/,
    )
  })
})

test.each([
  ['fails', 0],
  ['starts again', 1],
])('a Job that %s leads back to the eviction of its pod', (_, backoffLimit) => {
  const cluster = createFullCluster({ images: [{ image: 'report', exitAfter: '1h' }] })
  const containers = [{ name: 'report', image: 'report', resources: { requests: { cpu: '500m' } } }]
  const spec = { backoffLimit, template: { spec: { restartPolicy: 'Never', containers } } }
  cluster.apply({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'report' }, spec })
  cluster.run('80s')
  shrink(cluster)
  expect(why(cluster, 'job/report')).toMatch(
    inOrder('kubectl scale deployment/peak', 'cluster-autoscaler evicted Pod .* its pods request 12.5% of its CPU'),
  )
})
