import { beforeAll, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { createScriptPod } from './fixtures.ts'

const NUMBERS = Array.from({ length: 20 }, (_, i) => String(i))
let base: Cluster
beforeAll(() => {
  base = createCluster({ nodes: 1, logging: true })
  base.apply(createScriptPod('counter', `for i in ${NUMBERS.join(' ')}; do echo $i; sleep 1; done`))
  base.run('10s')
})
const query = (cluster: Cluster, filter = {}) => cluster.searchLogs(filter).map(({ text }) => text)

test.each(['log-agent/node-1', 'log-store/logging', 'containerd/node-1'])(
  'every line is stored once despite an outage of %s',
  (process) => {
    const cluster = base.fork()
    cluster.faults.stop(process)
    cluster.run('30s')
    cluster.faults.start(process)
    cluster.run('10s')
    cluster.kubectl.delete('pod/counter')
    cluster.run('10s')
    expect(query(cluster)).toEqual(NUMBERS)
  },
)

test('lines are lost if their pod is deleted while the agent is down', () => {
  const cluster = base.fork()
  cluster.faults.stop('log-agent/node-1')
  cluster.run('30s')
  cluster.kubectl.delete('pod/counter')
  cluster.run('10s')
  cluster.faults.start('log-agent/node-1')
  cluster.run('10s')
  expect(query(cluster)).toContain('0')
  expect(query(cluster)).not.toContain('19')
})

test('a query takes every form of the names of a pod and a node', () => {
  const pods = ['counter', 'pod/count*', 'default/pod/counter', base.get('pod/counter')]
  for (const pod of pods) expect(query(base, { pod, node: 'node/node-1' })).toContain('0')
  expect(query(base, { pod: 'kube-system/pod/counter' })).toEqual([])
  expect(() => query(base, { pod: 'deployment/counter' })).toThrow('takes only: Pod')
  expect(() => query(base, { labelSelector: 'app=web' })).toThrow("select by name: pod: 'web-*'")
})

test('queries select whole lines', () => {
  const cluster = base.fork()
  cluster.run('1m')
  cluster.apply(createScriptPod('parts', String.raw`printf a; sleep 2; printf 'b\nc\n'`))
  cluster.run('10s')
  expect(query(cluster, { since: '20s' })).toEqual(['ab', 'c'])
  expect(query(cluster, { pod: 'count*', tail: 1 })).toEqual(['19'])
  expect(query(cluster, { contains: '7' })).toEqual(['7', '17'])
  expect(query(cluster, { namespace: 'other' })).toEqual([])
  expect(() => query(cluster, { name: 'x' })).toThrow('Choose from namespace, pod')
  expect(() => createCluster({ ready: false }).searchLogs()).toThrow('--logging')
})
