import { expect, test } from 'vitest'
import { resolveImpersonation } from '#machines/control-plane/kube-apiserver/http/impersonation'
import type { UserInfo } from '#protocol/api'
import { makeWatchCache } from '../fixtures.ts'

const cache = makeWatchCache({
  'clusterroles/disguise': {
    kind: 'ClusterRole',
    metadata: { name: 'disguise' },
    rules: [
      { verbs: ['impersonate'], apiGroups: [''], resources: ['users'], resourceNames: ['joe'] },
      { verbs: ['impersonate'], apiGroups: ['authentication.k8s.io'], resources: ['userextras/reason'] },
    ],
  },
  'clusterrolebindings/disguise': {
    kind: 'ClusterRoleBinding',
    metadata: { name: 'disguise' },
    roleRef: { kind: 'ClusterRole', name: 'disguise' },
    subjects: [{ kind: 'User', name: 'actor' }],
  },
})
const admin = { name: 'admin', groups: ['system:masters'] }
const resolveUser = (headers: Readonly<Record<string, string>>, user: UserInfo = admin) =>
  resolveImpersonation(cache, { path: '/api', headers }, user)
const impersonate = (name: string, extraHeaders: Readonly<Record<string, string>> = {}) =>
  resolveUser({ 'impersonate-user': name, ...extraHeaders })

test('the user is unchanged without impersonation headers', () => {
  expect(resolveUser({})).toBe(admin)
})
test('an impersonated user gets the requested groups and the implicit authentication group', () => {
  expect(impersonate('jane')).toEqual({ name: 'jane', groups: ['system:authenticated'] })
  expect(impersonate('jane', { 'impersonate-group': 'a, b' })).toMatchObject({
    groups: ['a', 'b', 'system:authenticated'],
  })
  expect(impersonate('system:anonymous')).toMatchObject({ groups: ['system:unauthenticated'] })
})
test('an impersonated ServiceAccount gets the ServiceAccount groups', () => {
  const groups = ['system:serviceaccounts', 'system:serviceaccounts:shop', 'system:authenticated']
  expect(impersonate('system:serviceaccount:shop:web')).toMatchObject({ groups })
})
test('the UID and extra fields can be impersonated', () => {
  const extraHeaders = { 'impersonate-uid': '7', 'impersonate-extra-reason': 'test' }
  expect(impersonate('jane', extraHeaders)).toMatchObject({ uid: '7', extra: { reason: ['test'] } })
})
test('each impersonated attribute is authorized separately', () => {
  const actor = { name: 'actor', groups: [] }
  const joe = { 'impersonate-user': 'joe', 'impersonate-extra-reason': 'test' }
  expect(resolveUser(joe, actor)).toMatchObject({ name: 'joe', extra: { reason: ['test'] } })
  expect(resolveUser({ ...joe, 'impersonate-group': 'dev' }, actor)).toMatchObject({
    message:
      'groups "dev" is forbidden: User "actor" cannot impersonate resource "groups" in API group "" at the cluster scope',
  })
  expect(resolveUser({ 'impersonate-user': 'joe', 'impersonate-extra-why': 'test' }, actor)).toMatchObject({
    message:
      'userextras.authentication.k8s.io "test" is forbidden: User "actor" cannot impersonate resource "userextras/why" in API group "authentication.k8s.io" at the cluster scope',
  })
})
test('impersonation requires permission and a user name', () => {
  const headers = { 'impersonate-user': 'joe' }
  expect(resolveUser(headers, { name: 'jane', groups: [] })).toMatchObject({
    code: 403,
    message:
      'users "joe" is forbidden: User "jane" cannot impersonate resource "users" in API group "" at the cluster scope',
  })
  const account = { 'impersonate-user': 'system:serviceaccount:shop:web' }
  expect(resolveUser(account, { name: 'jane', groups: [] })).toMatchObject({
    message: expect.stringMatching(/^serviceaccounts "web" is forbidden: .* in the namespace "shop"$/),
  })
  expect(
    resolveUser({ 'impersonate-group': 'dev', 'impersonate-extra-a%2fb': 'c', 'impersonate-uid': '7' }),
  ).toMatchObject({
    code: 500,
    body: 'Internal Server Error: "/api": requested [{Group  dev    } {UserExtra  c  authentication.k8s.io/v1  a/b} {UID  7  authentication.k8s.io/v1  }] without impersonating a user\n',
  })
})
