import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

test('the boot ID changes with a reboot, but not with a kubelet restart', () => {
  const cluster = createCluster({ nodes: 1 })
  const getBootId = () => cluster.node('node-1').object?.status?.nodeInfo?.bootID
  const first = getBootId()
  cluster.faults.crash('kubelet/node-1')
  cluster.run('30s')
  expect(getBootId()).toBe(first)
  cluster.faults.powerOff('node-1')
  cluster.faults.powerOn('node-1')
  cluster.run('30s')
  expect(getBootId()).not.toBe(first)
})

test('an unknown cgroup version is rejected', () => {
  expect(() => createCluster({ cgroups: 3 as never })).toThrow('cgroups: expected one of 1, 2, but got 3')
})
