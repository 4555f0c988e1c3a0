import { expect, test } from 'vitest'
import { areOldPodsRunning } from '#machines/control-plane/kube-controller-manager/controllers/deployment/old-pods'
import { makeCache, makeDeployment, makePodOwnedBy, makeReplicaSet } from './fixtures.ts'

const old = makeReplicaSet('img:1', 0, {})

test('old pods count as running until all are in a terminal phase', () => {
  const pods = (...phases: string[]) =>
    makeCache(
      'pods',
      phases.map((phase, i) => makePodOwnedBy(old, `${i}`, phase)),
    )
  expect(areOldPodsRunning(makeDeployment(), [old], pods('Running'))).toBe(true)
  expect(areOldPodsRunning(makeDeployment(), [old], pods('Succeeded', 'Failed'))).toBe(false)
  expect(areOldPodsRunning(makeDeployment(), [old], undefined)).toBe(false)
  expect(areOldPodsRunning(makeDeployment(), [makeReplicaSet('img:1', 0, { replicas: 1 })], pods())).toBe(true)
  expect(areOldPodsRunning(makeDeployment(), [], pods('Running'))).toBe(false)
})
