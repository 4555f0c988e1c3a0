import { expect, test } from 'vitest'
import {
  aggregatedClusterRoleMachine,
  clusterRoleAggregationController,
} from '#machines/control-plane/kube-controller-manager/controllers/clusterrole-aggregation/index'
import { makeCaches, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { startMachine } from '#test/support/machine-harness'
import { makeClusterRole } from './fixtures.ts'

const rules = [{ verbs: ['get'], apiGroups: [''], resources: ['pods'] }]
const contributor = makeClusterRole('widgets', { aggregatesTo: 'view', rules })
const start = () => startMachine(aggregatedClusterRoleMachine, objectInput('view'))
const syncWith = (...roles: readonly ReturnType<typeof makeClusterRole>[]) =>
  start().on(syncRequestedEvent(makeCaches({ 'clusterroles.rbac.authorization.k8s.io': roles })))

test('applies the aggregated rules only when they differ', () => {
  expect(
    syncWith(makeClusterRole('view', { selects: 'view' }), contributor).effectsOfType('call')[0]?.event,
  ).toMatchObject({
    verb: 'patch',
    patchType: 'apply',
    name: 'view',
    body: { rules },
    options: { fieldManager: 'clusterrole-aggregation-controller', force: true },
  })
  expect(syncWith(makeClusterRole('view', { selects: 'view', rules }), contributor).effectsOfType('call')).toEqual([])
  expect(syncWith(contributor).done).toBe(true)
})
test('any ClusterRole change enqueues every aggregated role', () => {
  const view = makeCaches({
    'clusterroles.rbac.authorization.k8s.io': [makeClusterRole('view', { selects: 'view' }), contributor],
  })
  const { mapToKeys, resource } = clusterRoleAggregationController
  expect(mapToKeys(resource, { key: 'widgets', previous: undefined, current: contributor }, view)).toEqual(['view'])
})
