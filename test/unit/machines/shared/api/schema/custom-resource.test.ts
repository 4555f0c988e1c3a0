import { describe, expect, test } from 'vitest'
import { type CustomResourceOptions, withCustomResources } from '#api/schema/custom-resource'
import { findResourceByAlias, findResourceByName } from '#api/schema/schema'
import { profile } from '#test/support/profile'

describe('withCustomResources', () => {
  const customResource: CustomResourceOptions = {
    plural: 'widgets',
    group: 'example.org',
    version: 'v1',
    kind: 'Widget',
    namespaced: true,
    shortNames: ['wd'],
    subresources: ['status', 'scale'],
  }
  test('adds custom resources beside the built-in ones', () => {
    const extendedProfile = withCustomResources(profile, [customResource])
    const widgets = findResourceByAlias(extendedProfile, 'wd')
    expect(widgets).toMatchObject({
      name: 'widgets.example.org',
      apiVersion: 'example.org/v1',
      singular: 'widget',
      custom: true,
    })
    expect(widgets?.schema.properties?.metadata).toBe(
      profile.definitions['io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta'],
    )
    expect(widgets?.subresourceInfos[1]).toMatchObject({ kind: 'Scale', kindGroupVersion: 'autoscaling/v1' })
    expect(findResourceByName(extendedProfile, 'pods')?.kind).toBe('Pod')
    expect(findResourceByName(profile, 'widgets.example.org')).toBeUndefined()
  })
  test('returns the same profile for an empty list', () => {
    expect(withCustomResources(profile, [])).toBe(profile)
  })
})
