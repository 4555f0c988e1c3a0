import { describe, expect, test } from 'vitest'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import { formatExplanation } from '#inspection/explanations/format'
import { checkGeneratedCase } from './generated-causes.ts'

test.each([1, 2, 3, 4, 7, 12])('generated case %i names a necessary cause, whatever else fails', (number) => {
  const { isStable, isNecessary, report } = checkGeneratedCase(number)
  expect({ isStable, isNecessary }, report).toEqual({ isStable: true, isNecessary: true })
})

describe('with three control planes', () => {
  const booted = createCluster({ controlPlanes: 3, nodes: 2 })
  const ask = (cluster: Cluster, subject: string): string => formatExplanation(cluster.why(subject))
  const leader = booted.object('leases', 'kube-scheduler', 'kube-system')?.spec?.holderIdentity?.split('_')[0]

  test('a pod that waited for a new scheduler is explained by the old one and its Lease', () => {
    const cluster = booted.fork()
    cluster.faults.stop(`kube-scheduler/${leader}`)
    cluster.run('3s')
    cluster.faults.crash('kube-proxy/node-2')
    cluster.apply(
      '{ apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { containers: [{ name: p, image: nginx }] } }',
    )
    cluster.waitForReady()
    const text = ask(cluster, 'pod/p')
    expect(text).toMatch(`kube-scheduler on ${leader} was stopped`)
    expect(text).toMatch(/acquired Lease kube-system\/kube-scheduler for cp-\d: cp-\d did not renew the Lease in time/)
    expect(text).not.toMatch('kube-proxy')
    expect(ask(cluster, 'kube-system/lease/kube-scheduler')).toMatch(/was stopped\n.*acquired the Lease/)
    expect(ask(cluster, 'kube-system/lease/kube-controller-manager')).toMatch(/only routine updates/)
  })

  test('an election is caused by the fault of the etcd leader, not by a later one', () => {
    const cluster = booted.fork()
    const members = ['etcd/cp-1', 'etcd/cp-2', 'etcd/cp-3']
    const isLeader = (member: string) => JSON.stringify(cluster.system.snapshot(member)?.value).includes('"leading"')
    const old = members.find(isLeader) as string
    cluster.faults.pause(old)
    cluster.faults.crash('kube-proxy/node-2')
    cluster.run('3s')
    const trace = cluster.traceRun()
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
  const trace = cluster.traceRun()
  expect(trace.steps.find(({ label }) => label === 'heartbeat.stopped')).toMatchObject({
    cause: -1,
    reason: 'no heartbeat for 50s; the cause is unknown',
  })
})
