import { describe, expect, test } from 'vitest'
import { ruleAllows } from '#machines/control-plane/kube-apiserver/rbac/rules'

const get = { verb: 'get', group: '', resource: 'pods' }
describe('a rule allows', () => {
  test.each([
    ['its verb on its resource', { verbs: ['get'], apiGroups: [''], resources: ['pods'] }, get, true],
    ['no other verb', { verbs: ['list'], apiGroups: [''], resources: ['pods'] }, get, false],
    ['no other group', { verbs: ['get'], apiGroups: ['apps'], resources: ['pods'] }, get, false],
    ['everything', { verbs: ['*'], apiGroups: ['*'], resources: ['*'] }, { ...get, subresource: 'log' }, true],
    [
      'no subresource if it names only the resource',
      { verbs: ['get'], apiGroups: [''], resources: ['pods'] },
      { ...get, subresource: 'log' },
      false,
    ],
    [
      'a subresource of any resource with a wildcard',
      { verbs: ['get'], apiGroups: [''], resources: ['*/log'] },
      { ...get, subresource: 'log' },
      true,
    ],
    [
      'only the objects that it names',
      { verbs: ['get'], apiGroups: [''], resources: ['pods'], resourceNames: ['a'] },
      { ...get, name: 'b' },
      false,
    ],
    [
      'subpaths with a wildcard',
      { verbs: ['get'], nonResourceURLs: ['/api/*'] },
      { verb: 'get', path: '/api/v1' },
      true,
    ],
    [
      'no path if it names only resources',
      { verbs: ['*'], apiGroups: ['*'], resources: ['*'] },
      { verb: 'get', path: '/api' },
      false,
    ],
  ])('%s', (_, rule, attributes, expected) => {
    expect(ruleAllows(rule, attributes)).toBe(expected)
  })
})
