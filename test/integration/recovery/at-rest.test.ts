/** Each check at rest must be able to fail, so these tests damage a cluster and keep it from repairing itself. */
import { beforeAll, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { listProblemsAtRest } from '#test/support/recovery/at-rest'
import { AGENT, createDatabase, createService } from '#test/support/recovery/manifests'

let healthy: Cluster
beforeAll(() => {
  healthy = createCluster({ nodes: 2, cloud: 'aws' })
  healthy.apply([...AGENT, ...createDatabase(1, { nodeSelector: { 'kubernetes.io/hostname': 'node-1' } })])
  healthy.apply(createService('public', 'db', { type: 'LoadBalancer' }))
  healthy.run('3m')
})

test('a healthy cluster has no problems, and is left unchanged', () => {
  const { steps } = healthy.system.counts
  expect(listProblemsAtRest(healthy)).toEqual([])
  expect(healthy.system.counts.steps).toBe(steps)
})

function findProblems(damage: (cluster: Cluster) => void): string {
  const cluster = healthy.fork()
  damage(cluster)
  cluster.run('10s')
  return listProblemsAtRest(cluster).join('\n')
}

test.each([
  {
    paused: 'kubelet/node-1',
    expected: [
      'running containers',
      'sandboxes of node-1',
      'allocated addresses',
      'volumesInUse',
      'mounted disks',
      'pod-worker/node-1/default/db-0 has outlived',
    ],
  },
  { paused: 'kube-proxy/node-2', expected: ['rules of node-2 for default/public'] },
  {
    paused: 'kube-controller-manager/cp-1',
    expected: ['ready replicas', 'Endpoints of default/db', 'EndpointSlices of default/db', 'VolumeAttachments'],
  },
])('a deletion that $paused has missed is found', ({ paused, expected }) => {
  const problems = findProblems(({ faults, kubectl }) => {
    faults.pause(paused)
    kubectl.scale('statefulset/db', 0)
    kubectl('delete pod db-0 --force --grace-period=0')
  })
  for (const text of expected) expect(problems).toContain(text)
})

test('a load balancer without a Service is found', () => {
  const problems = findProblems(({ faults, kubectl }) => {
    faults.pause('cloud-controller-manager/cp-1')
    kubectl(`patch service public -p '{"metadata":{"finalizers":null}}'`)
    kubectl('delete service public')
  })
  expect(problems).toContain('the load balancers are [default/public], but should be []')
})

test('a node that reaches no other node, or no DNS, is found', () => {
  expect(findProblems(({ faults }) => faults.partition('node-1', 'node-2'))).toContain('node/node-2 does not reach 10.')
  expect(findProblems(({ faults }) => faults.inject({ kind: 'fail-dns' }))).toContain('does not reach agent.default')
})

test('work that only a forced sync does is found', () => {
  // After so many failures, the controller's next attempt is minutes away.
  const problems = findProblems((cluster) => {
    cluster.faults.inject({ kind: 'fail-request', verb: 'create', resource: 'pods', duration: '3m' })
    cluster.kubectl('create deployment web --image=nginx')
    cluster.run('3m')
  })
  expect(problems).toContain('a forced sync has changed Pod default/web-')
})
