import { expect, test } from 'vitest'
import { createSampleManifest } from '#cli/inspector/sample-manifest'
import { createCluster } from '#runtime/cluster/create'
import { listChanges } from '#runtime/inspection/changes/changes'
import type { Change } from '#runtime/inspection/changes/types'
import { getChangeFlow, getMessageFlow } from '#runtime/inspection/pictures/flows'
import { recordTrace } from '#runtime/inspection/recording/recorder'

function traceDeployment(controlPlanes: number) {
  const cluster = createCluster({ nodes: 1, controlPlanes })
  const trace = recordTrace(cluster, () => {
    cluster.apply(createSampleManifest(1))
    cluster.waitForReady({ stableFor: 0 })
  })
  const changes = listChanges(trace).filter(({ isBackground }) => !isBackground)
  return changes.map((change) => ({ change, flow: getChangeFlow(trace, change) }))
}

test('a write goes through the API server to etcd, and on to the watchers that react', () => {
  const flows = traceDeployment(1)
  const listLegs = (matches: (change: Change) => boolean) =>
    flows.find(({ change }) => matches(change))?.flow.legs.map(({ phase, from, to }) => `${phase} ${from.id} ${to.id}`)
  expect(listLegs(({ key }) => key.startsWith('replicasets.apps/'))).toEqual([
    '0 kube-controller-manager/cp-1 kube-apiserver/cp-1',
    '1 kube-apiserver/cp-1 etcd/cp-1',
    '2 kube-apiserver/cp-1 kube-controller-manager/cp-1',
  ])
  expect(listLegs(({ topic }) => topic === 'start')).toEqual([
    '0 kubelet/node-1 containerd/node-1',
    expect.stringMatching(/^1 containerd\/node-1 pods\/default\/web-/),
  ])
})

test('with several API servers, each uses its own etcd member, and every arrow starts where another has ended', () => {
  const flows = traceDeployment(3).map(({ flow }) => flow)
  const isRelayed = ({ legs }: (typeof flows)[number]) => legs.some(({ from }) => from.id.startsWith('etcd/'))
  expect(flows.some(isRelayed)).toBe(true)
  const etcdLegs = flows.flatMap(({ legs }) => legs).filter(({ from, to }) => `${from.id} ${to.id}`.includes('etcd/'))
  expect(etcdLegs.filter(({ from, to }) => from.host !== to.host)).toEqual([])
  for (const { legs, origin, sentence } of flows)
    for (const { from } of legs.filter((leg) => !leg.from.id.startsWith('etcd/')))
      expect([origin?.id, ...legs.map(({ to }) => to.id)], sentence).toContain(from.id)
})

test('an intercepted request starts at its client', () => {
  const cluster = createCluster({ nodes: 1 })
  const trace = recordTrace(cluster, () => {
    cluster.faults.inject({ kind: 'fail-request', verb: 'create', resource: 'pods' })
    cluster.apply(createSampleManifest(1))
    cluster.run('1s')
  })
  const interception = listChanges(trace).find(({ topic }) => topic === 'interception') as Change
  expect(getChangeFlow(trace, interception).origin).toMatchObject({ id: 'kube-controller-manager/cp-1' })
})

test('a fault is marked as a failure, and its end is not', () => {
  const cluster = createCluster({ nodes: 1 })
  const trace = recordTrace(cluster, () => {
    cluster.faults.powerOff('node-1')
    cluster.faults.powerOn('node-1')
  })
  const faults = listChanges(trace).filter(({ kind }) => kind === 'fault')
  expect(faults.map((change) => getChangeFlow(trace, change).isFailure)).toEqual([true, false])
  expect(faults.map(({ step }) => getMessageFlow(trace, step).isFailure)).toEqual([true, false])
})
