import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster, waitForApiServer } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'
import { listChanges } from '#runtime/inspection/changes/changes'
import { formatCauses } from '#runtime/inspection/explanations/format'
import { sampleRows } from '#test/support/soak'
import { forkCluster } from './ask.ts'
import { checkGeneratedCase } from './generated-causes.ts'
import { web } from './questions.ts'

const POD = '{ apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { containers: [{ name: p, image: nginx }] } }'
const ask = (cluster: Cluster, target: string): string => formatCauses(cluster.why(target))

test.each(sampleRows([1, 2, 3, 4, 7, 8, 9, 10, 15], 2))(
  'generated case %i names a necessary cause, whatever else fails',
  (number) => {
    const { isStable, isNecessary, report } = checkGeneratedCase(number)
    expect({ isStable, isNecessary }, report).toEqual({ isStable: true, isNecessary: true })
  },
)

describe('with three control planes', () => {
  const booted = createCluster({ controlPlanes: 3, nodes: 2 })
  const leader = booted
    .get('leases', 'kube-scheduler', { namespace: 'kube-system' })
    ?.spec?.holderIdentity?.split('_')[0]

  test('a pod that waited for a new scheduler is explained by the old one and its Lease', () => {
    const cluster = booted.fork()
    cluster.faults.stop(`kube-scheduler/${leader}`)
    cluster.run('3s')
    cluster.faults.crash('kube-proxy/node-2')
    cluster.apply(POD)
    cluster.waitForReady()
    const text = ask(cluster, 'pod/p')
    expect(text).toMatch(`kube-scheduler on ${leader} was stopped`)
    expect(text).toMatch(/acquired Lease kube-system\/kube-scheduler for cp-\d: cp-\d did not renew the Lease in time/)
    expect(text).not.toMatch('kube-proxy')
    expect(ask(cluster, 'kube-system/lease/kube-scheduler')).toMatch(/was stopped[^]*acquired the Lease/)
    expect(ask(cluster, 'kube-system/lease/kube-controller-manager')).toMatch(/only routine updates/)
  })

  const [first, second] = ['cp-1', 'cp-2', 'cp-3'].filter((host) => host !== leader)

  test('the leader is blamed, and neither a standby nor a minority of etcd', () => {
    const cluster = booted.fork()
    cluster.faults.crash(`kube-scheduler/${leader}`)
    cluster.apply(POD)
    cluster.faults.stop(`kube-scheduler/${first}`)
    cluster.faults.crash(`kube-apiserver/${second}`)
    cluster.faults.stop(`etcd/${first}`)
    cluster.run('3s')
    expect(ask(cluster, 'pod/p').match(/\S+ on cp-.*/g)).toEqual([`kube-scheduler on ${leader} crashed`])
  })

  test('a majority of etcd is blamed', () => {
    const cluster = booted.fork()
    cluster.apply(web())
    for (const host of [first, second]) cluster.faults.pause(`etcd/${host}`)
    cluster.run('3s')
    expect(ask(cluster, 'deployment/web').match(/etcd on cp-. was paused/g)).toHaveLength(2)
  })

  test('an election is caused by the fault of the etcd leader, not by a later one', () => {
    const cluster = booted.fork()
    const members = ['etcd/cp-1', 'etcd/cp-2', 'etcd/cp-3']
    const isLeader = (member: string) => JSON.stringify(cluster.system.snapshot(member)?.value).includes('"leading"')
    const old = members.find(isLeader) as string
    cluster.faults.pause(old)
    cluster.faults.crash('kube-proxy/node-2')
    cluster.run('3s')
    const trace = cluster.history.trace()
    const campaign = trace.steps.findIndex(({ states }) => states.some((state) => state.endsWith('preCandidate')))
    expect(trace.steps[trace.steps[campaign]?.cause ?? -1]?.label).toBe(`pause ${old}`)
  })
})

test('missing heartbeats that no fault of the node explains have an unknown cause', () => {
  const cluster = createCluster({ nodes: 2 })
  cluster.faults.inject({ kind: 'hold-watch', resource: 'leases' })
  cluster.run('20s')
  cluster.faults.crash('kubelet/node-2')
  cluster.run('40s')
  const trace = cluster.history.trace()
  expect(trace.steps.find(({ label }) => label === 'heartbeat.stopped')).toMatchObject({
    cause: -1,
    reason: 'no heartbeat for 50s; the cause is unknown',
  })
})

test.each([
  ['a skew', { offset: '-2h' }, 'skew node-1 (-2h)'],
  ['the end of a skew', { offset: '2h', duration: '15s' }, 'skew node-1 (0s)'],
] as const)('heartbeats that do not count are explained by %s that set the clock back', (_, fields, fault) => {
  const cluster = createCluster({ nodes: 2 })
  cluster.faults.inject({ kind: 'skew', host: 'node-1', ...fields })
  cluster.runUntil((c) => !c.node('node-1').ready)
  const text = ask(cluster, 'node/node-1')
  expect(text).toMatch(fault)
  expect(text).toMatch("no heartbeat for 50s; the node's clock was set back")
})

test('the first work of a leader is also explained by the write that waited for it', () => {
  const cluster = createCluster({ nodes: 0, ready: false })
  waitForApiServer(cluster)
  cluster.apply(web())
  cluster.run('2s')
  expect(ask(cluster, 'deployment/web')).toMatch(/kubectl apply[^]*created Lease[^]*created ReplicaSet/)
})

test('a fault is not blamed for an actor that ended just before it', () => {
  const cluster = forkCluster()
  cluster.faults.stop('kube-scheduler/cp-1')
  while (cluster.system.snapshot('kube-scheduler/cp-1') !== undefined) cluster.system.step()
  cluster.faults.crash('kube-proxy/node-2')
  const { actors, steps } = cluster.history.trace()
  const getLastStep = (address: string) => steps[actors.findLast((each) => each.address === address)?.stoppedAt ?? -1]
  expect(getLastStep('kube-proxy/node-2')?.label).toMatch('crash')
  expect(getLastStep('kube-scheduler/cp-1')?.label).not.toMatch('crash')
})

test('a change that is found by its object is not tied to whatever last happened to the node', () => {
  const cluster = forkCluster()
  cluster.apply(POD)
  cluster.run('5s')
  const { nodeName: node = '' } = cluster.pod('p')
  cluster.faults.powerOff(node)
  cluster.run('60s')
  const taints = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }]
  cluster.kubectl.patch(`node/${node}`, { spec: { taints } })
  cluster.faults.crash('kube-controller-manager/cp-1')
  cluster.kubectl.cordon(node)
  cluster.run('50s')
  const changes = listChanges(cluster.history.trace())
  const getCause = (text: RegExp) => changes[changes.findLast(({ sentence }) => text.test(sentence))?.cause ?? -1]
  expect(getCause(/^pod-garbage-collector.* Pod default\/p/)?.label).toMatch('out-of-service')
  expect(getCause(/added the taint.*unschedulable/)?.label).not.toMatch('Ready=')
})

test('the readiness of a node follows its runtime, whatever set the timer of the report', () => {
  const cluster = forkCluster()
  cluster.apply(web({ pod: 'nodeSelector: { kubernetes.io/hostname: node-1 },' }))
  cluster.run('15s')
  cluster.faults.inject({ kind: 'stop', process: 'containerd/node-1', duration: '60s' })
  cluster.run('55s')
  expect(ask(cluster, 'node/node-1')).toMatch(/\?\n.*containerd on node-1 was stopped\n.*runtime is down$/)
  cluster.run('25s')
  expect(ask(cluster, 'node/node-1')).toMatch(/\?\n.*was stopped\n.*containerd on node-1 was started\n.*Ready=True/)
})

test('pressure and its eviction are caused by the resource that ran out', () => {
  const cluster = forkCluster()
  cluster.apply(POD)
  cluster.run('10s')
  const { nodeName: host = '' } = cluster.pod('p')
  cluster.faults.inject({ kind: 'consume-disk', host, quantity: '1Mi' })
  cluster.faults.inject({ kind: 'consume-memory', host, quantity: '1000Gi' })
  cluster.run('1s')
  cluster.faults.crash(`kubelet/${host}`)
  cluster.run('40s')
  for (const target of ['pod/p', `node/${host}`])
    expect(ask(cluster, target).match(/fault: .*/g)).toEqual([`fault: consume 1000Gi of memory on ${host}`])
})

test.each<Fault>(
  sampleRows(
    [
      { kind: 'stop', process: 'kube-controller-manager/cp-1', duration: '20s' },
      { kind: 'stop', process: 'kube-scheduler/cp-1', duration: '20s' },
      { kind: 'stop', process: 'kubelet/node-1', duration: '20s' },
      { kind: 'fail-request', verb: 'create', resource: 'pods', times: 2 },
      { kind: 'fail-request', resource: 'pods', subresource: 'binding', times: 1 },
      { kind: 'hold-watch', resource: 'pods', duration: '10s' },
    ],
    3,
  ),
)('a fault that has ended does not explain a missing image: %j', (fault) => {
  const cluster = forkCluster()
  cluster.faults.inject(fault)
  cluster.run('2s')
  cluster.apply(web({ pod: 'nodeSelector: { kubernetes.io/hostname: node-1 },' }).replace('nginx:1', 'missing'))
  cluster.run('80s')
  const text = ask(cluster, 'deployment/web')
  expect(text).toMatch(/\?\n.*kubectl apply[^]*could not pull/)
  expect(text).not.toMatch(/\bfault|was (stopped|started)|Lease/)
})

test.each([1, 2])('%i failed requests do not explain what a quota rejects later', (times) => {
  const cluster = forkCluster()
  cluster.apply('{ apiVersion: v1, kind: ResourceQuota, metadata: { name: q }, spec: { hard: { pods: "1" } } }')
  cluster.run('10s')
  cluster.faults.inject({ kind: 'fail-request', verb: 'create', resource: 'pods', times })
  cluster.apply(web({ replicas: 2 }))
  cluster.run('1m')
  const text = ask(cluster, 'deployment/web')
  expect(text).toMatch('exceeded quota')
  expect(text).not.toMatch(/\bfault/)
})
