import { describe, expect, test } from 'vitest'
import {
  findResourceByAlias,
  findResourceByGvr,
  findResourceByKind,
  findResourceByName,
  formatApiVersion,
  formatGroupResource,
} from '#api/schema/schema'
import { profile } from '#test/support/profile'

describe('resource lookup', () => {
  test('finds a resource by name, kind or group/version/resource', () => {
    expect(findResourceByName(profile, 'deployments.apps')?.kind).toBe('Deployment')
    expect(findResourceByKind(profile, 'v1', 'Pod')?.name).toBe('pods')
    expect(findResourceByGvr(profile, 'apps', 'v1', 'replicasets')?.listKind).toBe('ReplicaSetList')
    expect(findResourceByName(profile, 'deployments')).toBeUndefined()
  })
  test.each([
    ['po', 'pods'],
    ['Pods', 'pods'],
    ['deploy', 'deployments.apps'],
    ['deployment.apps', 'deployments.apps'],
    ['deployments.v1.apps', 'deployments.apps'],
    ['svc', 'services'],
    ['ev', 'events'],
    ['ep', 'endpoints'],
  ])('finds a resource by the alias %s', (alias, name) => {
    expect(findResourceByAlias(profile, alias)?.name).toBe(name)
  })
})

test('names in the core group omit the group', () => {
  expect([formatGroupResource('pods', ''), formatGroupResource('leases', 'coordination.k8s.io')]).toEqual([
    'pods',
    'leases.coordination.k8s.io',
  ])
  expect([formatApiVersion('', 'v1'), formatApiVersion('apps', 'v1')]).toEqual(['v1', 'apps/v1'])
})
