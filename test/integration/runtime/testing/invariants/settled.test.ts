import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { listUnsettledReasons } from '#runtime/testing/invariants/settled'

const base = createCluster({ nodes: 2 })
const labels = { app: 'web' }
const web = [
  {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web', namespace: 'default' },
    spec: {
      replicas: 2,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'nginx' }] } },
    },
  },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web', namespace: 'default' },
    spec: { selector: labels, ports: [{ port: 80 }] },
  },
]
const deployWeb = (): Cluster => {
  const cluster = base.fork()
  cluster.apply(web)
  return cluster
}
const waitUntilSettled = (cluster: Cluster): void =>
  cluster.runUntil(() => cluster.deployment('web').rolledOut && listUnsettledReasons(cluster).length === 0, {
    within: '10m',
  })

test('an idle cluster is settled', () => expect(listUnsettledReasons(base.fork())).toEqual([]))

test('reports a Service with stale endpoints', () => {
  const cluster = deployWeb()
  waitUntilSettled(cluster)
  cluster.faults.stop('kube-controller-manager/cp-1')
  cluster.kubectl.delete(`pod/${cluster.get('pods')[0]?.metadata.name}`)
  expect(listUnsettledReasons(cluster).join('\n')).toMatch(
    /Service default\/web routes to 10\.\S+,10\.\S+, not to 10\.\S+$/m,
  )
  cluster.faults.start('kube-controller-manager/cp-1')
  waitUntilSettled(cluster)
})

test('accepts the endpoint that a finished pod leaves in a Service with publishNotReadyAddresses', () => {
  const cluster = base.fork()
  cluster.kubectl('run p --image=busybox:1.36 --restart=Never -- sleep 10')
  cluster.kubectl('expose pod p --port=80')
  cluster.kubectl(`patch service p -p '{"spec":{"publishNotReadyAddresses":true}}'`)
  cluster.run('1m')
  expect(listUnsettledReasons(cluster)).toEqual([])
})

test('reports terminating pods, NotReady nodes and lagging etcd members', () => {
  const cluster = deployWeb()
  waitUntilSettled(cluster)
  cluster.faults.powerOff('node-2')
  cluster.run('8m')
  const blockers = listUnsettledReasons(cluster).join('\n')
  expect(blockers).toMatch(/Node node-2 is not ready/)
  expect(blockers).toMatch(/Pod default\/web-\S+ is still terminating/)
  cluster.faults.powerOn('node-2')
  waitUntilSettled(cluster)
  cluster.faults.pause('etcd/cp-1')
  expect(listUnsettledReasons(cluster)).toEqual([])
  cluster.faults.crash('etcd/cp-1')
  expect(listUnsettledReasons(cluster).join('\n')).toMatch(/etcd\/cp-1 has applied revision none of/)
})
