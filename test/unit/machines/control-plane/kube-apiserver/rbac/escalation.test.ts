import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { ApiserverHarness } from '#test/support/api-server/harness'

const GROUP = 'rbac.authorization.k8s.io'
const ann = { name: 'ann', groups: ['dev', 'system:authenticated'] }
const rule = (verbs: string, resource: string) => ({ verbs: verbs.split(' '), apiGroups: [''], resources: [resource] })
const roleRef = (kind: string, name: string) => ({ apiGroup: GROUP, kind, name })

/** Starts a server on which ann can read pods and write roles and bindings, plus any `extraRules`. */
function startServer(...extraRules: readonly object[]): ApiserverHarness {
  const harness = new ApiserverHarness()
  const rbacRule = { verbs: ['create', 'update', 'get'], apiGroups: [GROUP], resources: ['*'] }
  const make = (resource: string, body: object) =>
    harness.request({ verb: 'create', resource: `${resource}.${GROUP}`, body })
  make('clusterroles', { metadata: { name: 'own' }, rules: [rule('get list', 'pods'), rbacRule, ...extraRules] })
  make('clusterrolebindings', {
    metadata: { name: 'own' },
    roleRef: roleRef('ClusterRole', 'own'),
    subjects: [{ kind: 'User', name: 'ann', apiGroup: GROUP }],
  })
  return harness
}
const createAsAnn = (harness: ApiserverHarness, resource: string, body: object) =>
  harness.request({ verb: 'create', resource: `${resource}.${GROUP}`, namespace: 'default', body, user: ann })
const role = (...rules: readonly object[]) => ({ metadata: { name: 'r' }, rules })
const binding = (name: string) => ({ metadata: { name: 'b' }, roleRef: roleRef('ClusterRole', name), subjects: [] })

test('a user can grant only the permissions that they hold', () => {
  const harness = startServer()
  expect(createAsAnn(harness, 'roles', role(rule('get', 'pods'))).code).toBe(201)
  const rejected = createAsAnn(harness, 'roles', role(rule('get delete watch', 'pods'), rule('get', 'nodes')))
  expect([rejected.code, rejected.status?.message]).toEqual([
    403,
    `roles.rbac.authorization.k8s.io "r" is forbidden: user "ann" (groups=["dev" "system:authenticated"]) is attempting to grant RBAC permissions not currently held:
{APIGroups:[""], Resources:["nodes"], Verbs:["get"]}
{APIGroups:[""], Resources:["pods"], Verbs:["delete" "watch"]}`,
  ])
})
test('creating a binding requires the permissions of its role', () => {
  const harness = startServer()
  expect(createAsAnn(harness, 'rolebindings', binding('cluster-admin')).status?.message).toContain(
    '{APIGroups:["*"], Resources:["*"], Verbs:["*"]}\n{NonResourceURLs:["*"], Verbs:["*"]}',
  )
  expect(createAsAnn(harness, 'rolebindings', binding('nope'))).toMatchObject({ code: 404 })
  expect(createAsAnn(harness, 'rolebindings', binding('own')).code).toBe(201)
})
test('the escalate and bind verbs bypass the check', () => {
  const harness = startServer({ verbs: ['escalate', 'bind'], apiGroups: [GROUP], resources: ['roles', 'clusterroles'] })
  expect(createAsAnn(harness, 'roles', role(rule('get', 'nodes'))).code).toBe(201)
  expect(createAsAnn(harness, 'rolebindings', binding('cluster-admin')).code).toBe(201)
})
test('an aggregationRule requires cluster-admin, and finalizer-only updates are exempt', () => {
  const harness = startServer()
  const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { a: 'b' } }] }
  const resource = `clusterroles.${GROUP}`
  const body = { metadata: { name: 'all' }, rules: [], aggregationRule }
  expect(harness.request({ verb: 'create', resource, body, user: ann }).status?.message).toContain(
    'must have cluster-admin privileges to use the aggregationRule',
  )
  const { object } = harness.request({ verb: 'get', resource, name: 'cluster-admin' }) as { object: ApiObject }
  const finalized = { ...object, metadata: { ...object.metadata, finalizers: ['example.com/x'] } }
  expect(harness.request({ verb: 'update', resource, name: 'cluster-admin', body: finalized, user: ann }).code).toBe(
    200,
  )
})
test('a ServiceAccount in kube-system is not exempt', () => {
  const user = { name: 'system:serviceaccount:kube-system:addon', groups: ['system:serviceaccounts:kube-system'] }
  const request = {
    verb: 'create',
    resource: `clusterrolebindings.${GROUP}`,
    body: binding('cluster-admin'),
    user,
  } as const
  expect(startServer().request(request).status?.message).toContain(
    'attempting to grant RBAC permissions not currently held',
  )
})
