import { expect, test } from 'vitest'
import { SIMULATION_SIGNING_KEY } from '#api/authentication/service-account-token'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { routeHttpRequest } from '#machines/control-plane/kube-apiserver/http'
import { authorizeUnknownResource } from '#machines/control-plane/kube-apiserver/http/unknown-resources'
import { EMPTY_WATCH_CACHE } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'

const alice = { name: 'alice', groups: ['system:authenticated'] }
const getErrorMessage = (method: string, path: string, user = alice) =>
  authorizeUnknownResource(EMPTY_WATCH_CACHE, user, method, path)?.message

test('an unauthorized request for an unknown resource is Forbidden', () => {
  expect(getErrorMessage('GET', '/apis/foo.example/v1/namespaces/x/bars')).toBe(
    'bars.foo.example is forbidden: User "alice" cannot list resource "bars" in API group "foo.example" in the namespace "x"',
  )
  expect(getErrorMessage('DELETE', '/api/v1/nopes/a')).toBe(
    'nopes "a" is forbidden: User "alice" cannot delete resource "nopes" in API group "" at the cluster scope',
  )
})
test('authorized users, non-resource URLs and unknown methods are not rejected', () => {
  expect(getErrorMessage('GET', '/api/v1/nopes', { name: 'admin', groups: ['system:masters'] })).toBeUndefined()
  expect([
    getErrorMessage('GET', '/apis/nope'),
    getErrorMessage('GET', '/metrics'),
    getErrorMessage('TRACE', '/api/v1/nopes'),
  ]).toEqual([undefined, undefined, undefined])
})
test.each([
  ['/metrics', true],
  ['/openid/v1/jwks', true],
  ['/nope', false],
])('the response to %s warns that it is not simulated: %s', (path, warns) => {
  const profile = getApiProfile(resolveFeatures({ kubernetesVersion: '1.34', featureGates: {} }))
  const server = { cache: EMPTY_WATCH_CACHE, now: 0, profile, tokenKey: SIMULATION_SIGNING_KEY }
  const request = { method: 'GET', path, headers: {}, body: new Uint8Array() }
  const route = routeHttpRequest(server, request, { name: 'admin', groups: ['system:masters'] })
  expect(route).toMatchObject({ response: { code: 404 } })
  expect(JSON.stringify(route).includes(`${path} is not simulated`)).toBe(warns)
})
