import { expect, test } from 'vitest'
import { aggregateClusterRoleRules } from '#machines/control-plane/kube-controller-manager/controllers/clusterrole-aggregation/rules'
import { makeClusterRole } from './fixtures.ts'

const pods = { verbs: ['get'], apiGroups: [''], resources: ['pods'] }
const nodes = { verbs: ['get'], apiGroups: [''], resources: ['nodes'] }

test('collects the rules of the selected roles in name order, without duplicates', () => {
  const view = makeClusterRole('view', { selects: 'view' })
  const roles = [
    makeClusterRole('a', { aggregatesTo: 'view', rules: [pods] }),
    makeClusterRole('b', { aggregatesTo: 'view', rules: [pods, nodes] }),
    view,
  ]
  expect(aggregateClusterRoleRules(view, roles)).toEqual([pods, nodes])
})
test('a role does not select itself, and an up-to-date role needs no change', () => {
  const view = makeClusterRole('view', { aggregatesTo: 'view', selects: 'view', rules: [pods] })
  expect(aggregateClusterRoleRules(view, [view])).toEqual([])
  expect(
    aggregateClusterRoleRules(view, [makeClusterRole('a', { aggregatesTo: 'view', rules: [pods] }), view]),
  ).toBeUndefined()
})
test('a role without an aggregation rule keeps its rules', () => {
  expect(aggregateClusterRoleRules(makeClusterRole('plain', { rules: [pods] }), [])).toBeUndefined()
})
