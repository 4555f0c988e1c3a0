import { describe, expect, test } from 'vitest'
import type { ApiProfile } from '#api/schema/schema'
import type { ApiObject } from '#protocol/objects'
import { InvalidManifestError } from '#runtime/cluster/install/invalid-manifest-error'
import { readLocatedManifests } from '#runtime/cluster/install/read-manifests'
import { profile } from '#test/support/profile'

const createConfigMap = () => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { mode: 'old' } })

const read = (object: object, namespace = 'default', served: ApiProfile = profile): ApiObject | undefined =>
  readLocatedManifests(object as ApiObject, served, {}, namespace).find(({ resource }) => resource === 'configmaps')
    ?.object

describe('an object that is read again', () => {
  test('has the changes that its owner has made meanwhile', () => {
    const configMap = createConfigMap()
    read(configMap)
    configMap.data.mode = 'new'
    expect(read(configMap)).toMatchObject({ data: { mode: 'new' } })
  })

  test('does not have the changes that were made to an earlier result', () => {
    Object.assign(read(createConfigMap())?.metadata ?? {}, { name: 'b' })
    expect(read(createConfigMap())?.metadata.name).toBe('a')
  })

  test('gets the namespace of each call', () => {
    const namespaces = ['shop', 'bank'].map((namespace) => read(createConfigMap(), namespace)?.metadata.namespace)
    expect(namespaces).toEqual(['shop', 'bank'])
  })

  test('is checked against the API of each call', () => {
    read(createConfigMap())
    const withoutConfigMaps = { ...profile, resources: profile.resources.filter(({ name }) => name !== 'configmaps') }
    expect(() => read(createConfigMap(), 'default', withoutConfigMaps)).toThrow(InvalidManifestError)
  })
})
