import { expect, test } from 'vitest'
import { authorizeWithRbac, getUserRbacRules } from '#machines/control-plane/kube-apiserver/rbac/rbac'
import { makeWatchCache } from '../fixtures.ts'

const binding = (name: string, role: string, subject: object): object => ({
  [`rolebindings/shop/${name}`]: {
    kind: 'RoleBinding',
    metadata: { name, namespace: 'shop' },
    roleRef: { kind: 'ClusterRole', name: role },
    subjects: [subject],
  },
})
const clusterRole = (name: string, resource: string, overrides: object = {}): object => ({
  [`clusterroles/${name}`]: {
    kind: 'ClusterRole',
    metadata: { name, labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } },
    rules: [{ verbs: ['get'], apiGroups: ['example.com'], resources: [resource] }],
    ...overrides,
  },
})
const dev = { name: 'ann', groups: ['dev'] }
const get = { verb: 'get', group: '', resource: 'pods', namespace: 'shop' }

test('a role grants its rules in the namespace of the binding', () => {
  const cache = makeWatchCache({
    ...binding('b', 'pods', { kind: 'Group', name: 'dev' }),
    ...clusterRole('pods', 'pods', { rules: [{ verbs: ['get'], apiGroups: [''], resources: ['pods'] }] }),
  })
  expect(authorizeWithRbac(cache, dev, get).reason).toBe(
    'RBAC: allowed by RoleBinding "b/shop" of ClusterRole "pods" to Group "dev"',
  )
  expect(authorizeWithRbac(cache, dev, { ...get, resource: 'secrets' })).toEqual({ allowed: false, reason: '' })
  expect(authorizeWithRbac(cache, dev, { ...get, namespace: 'other' }).allowed).toBe(false)
})
test('an aggregated role grants nothing until its rules are filled in', () => {
  const matchLabels = { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' }
  const cache = makeWatchCache({
    ...binding('b', 'all', { kind: 'Group', name: 'dev' }),
    ...clusterRole('all', '', { rules: null, aggregationRule: { clusterRoleSelectors: [{ matchLabels }] } }),
    ...clusterRole('w', 'widgets'),
  })
  expect(authorizeWithRbac(cache, dev, { ...get, group: 'example.com', resource: 'widgets' }).allowed).toBe(false)
})
test('a ServiceAccount subject defaults to the namespace of the binding', () => {
  const cache = makeWatchCache({
    ...binding('b', 'pods', { kind: 'ServiceAccount', name: 'web' }),
    ...clusterRole('pods', 'pods', { rules: [{ verbs: ['get'], apiGroups: [''], resources: ['pods'] }] }),
  })
  const { reason } = authorizeWithRbac(cache, { name: 'system:serviceaccount:shop:web', groups: [] }, get)
  expect(reason).toContain('to ServiceAccount "web/shop"')
})
test('a missing role is reported in the reason', () => {
  const missing = 'clusterrole.rbac.authorization.k8s.io "nope" not found'
  const cache = makeWatchCache({ ...binding('b', 'nope', { kind: 'User', name: 'ann' }) })
  expect(authorizeWithRbac(cache, dev, get)).toEqual({ allowed: false, reason: `RBAC: ${missing}` })
  expect(getUserRbacRules(cache, dev, 'shop')).toEqual({ rules: [], missing })
})
