import { expect, test } from 'vitest'
import { findUncoveredRbacRules } from '#machines/control-plane/kube-apiserver/rbac/coverage'

const rule = (verbs: string, resources: string, overrides: object = {}) => ({
  verbs: verbs.split(' '),
  apiGroups: [''],
  resources: resources.split(' '),
  ...overrides,
})
const paths = (...nonResourceURLs: string[]) => ({ verbs: ['get'], nonResourceURLs })

test.each([
  ['a subset of the verbs is covered', [rule('get list', 'pods')], [rule('list', 'pods')], []],
  ['wildcards cover everything', [rule('*', '*')], [rule('get', 'pods/log')], []],
  ['an extra verb is not covered', [rule('get', 'pods')], [rule('get list', 'pods')], [rule('list', 'pods')]],
  [
    'several rules cover a request together',
    [rule('get', 'pods'), rule('get', 'nodes')],
    [rule('get', 'pods nodes')],
    [],
  ],
  [
    'a named rule does not cover all objects',
    [rule('get', 'pods', { resourceNames: ['a'] })],
    [rule('get', 'pods')],
    [rule('get', 'pods')],
  ],
  [
    'an extra name is not covered',
    [rule('get', 'pods', { resourceNames: ['a'] })],
    [rule('get', 'pods', { resourceNames: ['a', 'b'] })],
    [rule('get', 'pods', { resourceNames: ['b'] })],
  ],
  ['a path wildcard covers only subpaths', [paths('/api/*')], [paths('/api/v1', '/apis')], [paths('/apis')]],
])('%s', (_, owned, requested, expected) => {
  expect(findUncoveredRbacRules(owned, requested)).toEqual(expected)
})
