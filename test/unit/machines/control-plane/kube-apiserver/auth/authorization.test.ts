import { describe, expect, test } from 'vitest'
import {
  authorize,
  authorizeExternalRequest,
  bypassesRbac,
  isAuthenticated,
  isRequestAuthorized,
  newAuthorizationFailure,
  newForbiddenPath,
} from '#machines/control-plane/kube-apiserver/auth/authorization'
import { EMPTY_WATCH_CACHE } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiRequest } from '#protocol/api'
import { makeWatchCache } from '../fixtures.ts'

test.each([
  ['kubernetes-admin', ['system:masters'], true],
  ['system:kube-scheduler', [], true],
  ['system:serviceaccount:kube-system:deployment-controller', [], true],
  ['system:node:node-1', ['system:nodes'], true],
  ['system:anonymous', ['system:unauthenticated'], false],
  ['system:serviceaccount:default:default', ['system:serviceaccounts'], false],
])('%s in groups %j bypasses RBAC: %s', (name, groups, allowed) => {
  expect(bypassesRbac({ name, groups })).toBe(allowed)
})

test('a user with an empty name is not authenticated', () => {
  expect([isAuthenticated({ name: '', groups: [] }), isAuthenticated({ name: 'a', groups: [] })]).toEqual([false, true])
})

const base: ApiRequest = { type: 'api.request', user: { name: 'alice', groups: [] }, verb: 'list', resource: 'pods' }
test.each([
  [base, 'pods is forbidden: User "alice" cannot list resource "pods" in API group "" at the cluster scope'],
  [
    { ...base, verb: 'get', resource: 'deployments.apps', subresource: 'scale', namespace: 'n', name: 'x' },
    'deployments.apps "x" is forbidden: User "alice" cannot get resource "deployments/scale" in API group "apps" in the namespace "n"',
  ],
  [
    { ...base, verb: 'create', namespace: 'n', name: 'z' },
    'pods is forbidden: User "alice" cannot create resource "pods" in API group "" in the namespace "n"',
  ],
  [
    { ...base, verb: 'get', resource: 'namespaces', name: 'n' },
    'namespaces "n" is forbidden: User "alice" cannot get resource "namespaces" in API group "" in the namespace "n"',
  ],
] as const)('%o is rejected with the upstream message', (request, message) => {
  expect(newAuthorizationFailure(EMPTY_WATCH_CACHE, request).message).toBe(message)
})

describe('a role that is bound to a user', () => {
  const rules = [{ apiGroups: [''], resources: ['pods'], resourceNames: ['p'], verbs: ['get', 'watch'] }]
  const subjects = [{ kind: 'User', name: 'alice' }]
  const cache = makeWatchCache({
    'roles/n/r': { kind: 'Role', metadata: { name: 'r', namespace: 'n' }, rules },
    'rolebindings/n/b': {
      kind: 'RoleBinding',
      metadata: { name: 'b', namespace: 'n' },
      roleRef: { kind: 'Role', name: 'r' },
      subjects,
    },
  })
  test('allows only the named object in its namespace', () => {
    const get = { ...base, verb: 'get', namespace: 'n', name: 'p' } as const
    expect(isRequestAuthorized(cache, get)).toBe(true)
    expect([
      isRequestAuthorized(cache, { ...get, name: 'q' }),
      isRequestAuthorized(cache, { ...get, namespace: 'o' }),
    ]).toEqual([false, false])
  })
  test('allows a watch whose selector names the object', () => {
    const watch = { ...base, verb: 'watch', namespace: 'n' } as const
    expect(isRequestAuthorized(cache, watch)).toBe(false)
    expect(isRequestAuthorized(cache, { ...watch, options: { fieldSelector: 'metadata.name=p' } })).toBe(true)
  })
  test('is reported as the reason for the decision', () => {
    const attributes = { verb: 'get', group: '', resource: 'pods', namespace: 'n', name: 'p' }
    expect(authorize(cache, base.user, attributes).reason).toBe(
      'RBAC: allowed by RoleBinding "b/n" of Role "r" to User "alice"',
    )
    expect(authorize(cache, { name: 'root', groups: ['system:masters'] }, attributes)).toEqual({
      allowed: true,
      reason: '',
    })
  })
})

test('a forbidden non-resource request reports its method and path', () => {
  const anonymous = { name: 'system:anonymous', groups: ['system:unauthenticated'] }
  expect(newForbiddenPath(anonymous, 'GET', '/apis').message).toBe(
    'forbidden: User "system:anonymous" cannot get path "/apis"',
  )
})

test('an external client with a component identity is subject to RBAC', () => {
  const scheduler = { name: 'system:kube-scheduler', groups: ['system:authenticated'] }
  expect(isRequestAuthorized(EMPTY_WATCH_CACHE, { ...base, user: scheduler })).toBe(true)
  expect(authorizeExternalRequest(EMPTY_WATCH_CACHE, { ...base, user: scheduler })?.code).toBe(403)
  expect(
    authorizeExternalRequest(EMPTY_WATCH_CACHE, { ...base, user: { name: 'root', groups: ['system:masters'] } }),
  ).toBeUndefined()
})
