import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { runTest } from '#runtime/testing/engine/run'
import { WEB_DEPLOYMENT_YAML } from '#test/support/cli'

const base = createCluster({ nodes: 1, fakeNodes: 1 })
base.run('1m')

test.each([
  ['node-1', 'kube-node-lease'],
  ['kwok-node-0', 'kube-node-lease'],
  ['kube-controller-manager', 'kube-system'],
  ['kube-scheduler', 'kube-system'],
])('the deleted Lease %s is created again', (name, namespace) => {
  const cluster = base.fork()
  cluster.kubectl.delete(`lease/${name}`, { namespace, wait: false })
  cluster.run('25s')
  expect(cluster.exists('lease', name, { namespace })).toBe(true)
})

test.each([
  ['service', 'kubernetes', 'default', true],
  ['endpoints', 'kubernetes', 'default', true],
  ['lease', base.get('leases', { namespace: 'kube-system' })[0]?.metadata.name ?? '', 'kube-system', true],
  ['configmap', 'extension-apiserver-authentication', 'kube-system', true],
  ['flowschema', 'catch-all', 'default', true],
  ['apiservice', 'v1.apps', 'default', true],
  ['clusterrole', 'system:heapster', 'default', false],
])('whether the API server creates the deleted %s %s in %s again is %s', (kind, name, namespace, isRestored) => {
  const cluster = base.fork()
  cluster.kubectl.delete(`${kind}/${name}`, { namespace, within: '5s' })
  cluster.run('5s')
  expect(cluster.exists(kind, name, { namespace })).toBe(isRestored)
})

test('the Leases of the nodes return after their namespace was deleted', () => {
  const cluster = base.fork()
  cluster.kubectl.delete('namespace/kube-node-lease')
  cluster.run('30s')
  expect(cluster.get('leases', { namespace: 'kube-node-lease' })).toHaveLength(2)
})

test('the Lease of a deleted Node stays deleted', () => {
  const cluster = base.fork()
  cluster.kubectl.delete('node/node-1')
  cluster.runUntil((c) => !c.exists('lease', 'node-1', { namespace: 'kube-node-lease' }))
  const events: string[] = []
  cluster
    .watch$('leases', { namespace: 'kube-node-lease' })
    .subscribe(({ object }) => events.push(object.metadata.name))
  cluster.run('25s')
  expect(events).not.toContain('node-1')
})

describe('an edited Node status', () => {
  const clusters = [false, true].map((skipIdle) => createCluster({ nodes: 1, skipIdle }))
  for (const cluster of clusters) cluster.run('70s')
  const readStatus = (c: Cluster): string => {
    const { conditions, capacity, nodeInfo } = c.node('node-1').object?.status ?? {}
    return JSON.stringify([conditions?.map(({ type, status }) => type + status).sort(), capacity, nodeInfo])
  }

  test.each([
    { conditions: [{ type: 'Ready', status: 'False' }] },
    { conditions: [{ type: 'DiskPressure', status: 'True' }] },
    { capacity: { cpu: '1' } },
    { nodeInfo: { kubeletVersion: 'v1.0.0' } },
  ])('is corrected at the next sync, with and without skipping: %j', (status) => {
    const [plainMs = 0, skippingMs = 0] = clusters.map((original) => {
      const cluster = original.fork()
      cluster.kubectl.patch('node/node-1', { status }, { subresource: 'status' })
      expect(readStatus(cluster)).not.toBe(readStatus(original))
      cluster.runUntil((c) => readStatus(c) === readStatus(original))
      return cluster.now - original.now
    })
    expect(plainMs).toBeLessThan(11_000)
    expect(skippingMs).toBeCloseTo(plainMs, -2)
  })
})

describe('a wait', () => {
  const ready = createCluster({ nodes: 1 })
  ready.apply(WEB_DEPLOYMENT_YAML)
  ready.run('3m')
  const denyLeases = (namespace: string) => `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: deny}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [coordination.k8s.io], apiVersions: [v1], operations: [UPDATE], resources: [leases]}]
  validations: [{expression: "object.metadata.namespace != '${namespace}'"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: deny}
spec: {policyName: deny, validationActions: [Deny]}`
  const waitForWeb = (cluster: Cluster) =>
    runTest(
      cluster,
      (run) => run.conditions.eventually('web', (c) => c.deployment('web').available, { within: '2m' }),
      {
        lookAhead: 0,
      },
    ).result

  test('skips idle time as soon as every Lease has been renewed', () => {
    const cluster = ready.fork()
    expect(waitForWeb(cluster)).toMatchObject({ failures: [], inconclusive: [] })
    expect(cluster.system.idle.skippedMs - ready.system.idle.skippedMs).toBeGreaterThan(15_000)
  })

  const disruptions: [string, (cluster: Cluster) => void][] = [
    ['a paused kubelet', (c) => c.faults.pause('kubelet/node-1')],
    ['a stopped controller manager', (c) => c.faults.stop('kube-controller-manager/cp-1')],
    [
      'a paused kubelet whose Lease was deleted',
      (c) => {
        c.faults.pause('kubelet/node-1')
        c.kubectl.delete('lease/node-1', { namespace: 'kube-node-lease' })
      },
    ],
    [
      'a stopped controller manager whose Lease was deleted',
      (c) => {
        c.faults.stop('kube-controller-manager/cp-1')
        c.kubectl.delete('lease/kube-controller-manager', { namespace: 'kube-system' })
      },
    ],
    ['a policy that denies the renewals of nodes', (c) => c.apply(denyLeases('kube-node-lease'))],
    ['a policy that denies the renewals of leaders', (c) => c.apply(denyLeases('kube-system'))],
    [
      'a Lease that was given to another holder',
      (c) =>
        c.kubectl.patch(
          'lease/kube-controller-manager',
          { spec: { holderIdentity: 'other', leaseDurationSeconds: 86_400 } },
          { namespace: 'kube-system' },
        ),
    ],
  ]
  describe.each(['0s', '2m'] as const)('that begins %s later', (delay) => {
    test.each(disruptions)('does not pass after %s', (_, disrupt) => {
      const cluster = ready.fork()
      disrupt(cluster)
      cluster.run(delay)
      const { failures, inconclusive } = waitForWeb(cluster)
      expect([...failures, ...inconclusive][0]?.message).toMatch(/stale|not within/)
    })
  })
})
