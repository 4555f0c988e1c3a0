/** Traffic reuses DNS answers to save steps, which must hide no outage of DNS. */

import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { Fault } from '#runtime/faults/kinds'

function createWeb(systemPods: boolean): Cluster {
  const cluster = createCluster({ nodes: 1, systemPods })
  cluster.kubectl('create deployment web --image=nginx')
  cluster.kubectl('expose deployment web --port=80')
  cluster.waitForReady()
  return cluster
}
const plain = createWeb(false)
const withDnsPods = createWeb(true)

/** Sends 50 requests a second. The disturbance starts between two of them, while the first DNS answer is fresh. */
function countAffected(base: Cluster, disturb: (cluster: Cluster) => unknown): number {
  const cluster = base.fork()
  const traffic = cluster.traffic('http://web', { perSecond: 50, timeout: '15ms' })
  cluster.run('110ms')
  disturb(cluster)
  cluster.run('600ms')
  return traffic.failed
}
const inject = (fault: Fault) => (cluster: Cluster) => cluster.faults.inject({ ...fault, duration: '400ms' } as Fault)
const DNS_PODS = { pods: 'kube-system/deployment/coredns', count: 'all' } as const

test.each([
  ['fail-dns', plain, { kind: 'fail-dns' }],
  ['a pause of CoreDNS', plain, { kind: 'pause', process: 'coredns' }],
  ['a partition of the DNS pods', withDnsPods, { kind: 'partition', ...DNS_PODS }],
] as const)('%s for 400 ms fails the 20 requests of that time', (_, base, fault) => {
  expect(countAffected(base, inject(fault))).toBeOneOf([19, 20, 21])
})

test('requests fail as soon as the DNS pods have ended', () => {
  const crash = ({ faults }: Cluster) => faults.inject({ kind: 'crash', ...DNS_PODS })
  // A DNS fault for another name makes each request look its name up.
  const withoutReuse = withDnsPods.fork()
  withoutReuse.faults.inject({ kind: 'fail-dns', name: 'other' })
  const expected = countAffected(withoutReuse, crash)
  expect(expected).toBeGreaterThan(10)
  expect(countAffected(withDnsPods, crash)).toBe(expected)
})

test.each([
  ['without', plain],
  ['with', withDnsPods],
])('%s DNS pods, a fault that cannot affect DNS causes no further lookups', (_, base) => {
  const cluster = base.fork()
  let answers = 0
  cluster.system.observers.trace.subscribe(({ machine, event }) => {
    if (machine === 'coredns' && event.type === 'packet') answers++
  })
  const traffic = cluster.traffic('http://web', { perSecond: 50 })
  cluster.faults.inject({ kind: 'pause', process: 'scheduler' })
  cluster.run('1900ms')
  expect([answers, traffic.failed]).toEqual([2, 0])
})
