import { describe, expect, test } from 'vitest'
import { applyStrategicMergePatch } from '#api/patch/strategic'
import { createThreeWayStrategicPatch } from '#api/patch/strategic-diff'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { profile } from '#test/support/profile'

const { schema } = findResourceByName(profile, 'deployments.apps') as ResourceInfo
const deployment = (containers: readonly object[], rest: object = {}) => ({
  metadata: { name: 'web' },
  spec: { replicas: 2, template: { spec: { containers } }, ...rest },
})

describe('the patch for an object that no other client has changed', () => {
  test.each([
    ['is empty for equal objects', deployment([{ name: 'a' }]), deployment([{ name: 'a' }]), {}],
    [
      'contains changed list items and the element order',
      deployment([{ name: 'a', image: '1' }, { name: 'b' }]),
      deployment([{ name: 'a', image: '2' }, { name: 'b' }]),
      {
        spec: {
          template: {
            spec: {
              '$setElementOrder/containers': [{ name: 'a' }, { name: 'b' }],
              containers: [{ image: '2', name: 'a' }],
            },
          },
        },
      },
    ],
    [
      'deletes by key',
      deployment([{ name: 'a' }, { name: 'b' }]),
      deployment([{ name: 'b' }]),
      {
        spec: {
          template: {
            spec: { '$setElementOrder/containers': [{ name: 'b' }], containers: [{ $patch: 'delete', name: 'a' }] },
          },
        },
      },
    ],
    [
      'retains keys of a union',
      deployment([], { strategy: { type: 'RollingUpdate', rollingUpdate: {} } }),
      deployment([], { strategy: { type: 'Recreate' } }),
      { spec: { strategy: { $retainKeys: ['type'], rollingUpdate: null, type: 'Recreate' } } },
    ],
    [
      'deletes from a list of scalars',
      { metadata: { finalizers: ['a', 'b'] } },
      { metadata: { finalizers: ['b', 'c'] } },
      {
        metadata: {
          finalizers: ['c'],
          '$deleteFromPrimitiveList/finalizers': ['a'],
          '$setElementOrder/finalizers': ['b', 'c'],
        },
      },
    ],
  ])('%s', (_name, from, to, expected) => {
    const patch = createThreeWayStrategicPatch(schema, from, to, from)
    expect(patch).toEqual(expected)
    expect(applyStrategicMergePatch(schema, from, patch).value).toEqual(to)
  })
})

test('a three-way patch keeps fields set by other clients', () => {
  const lastApplied = deployment([{ name: 'a', image: '1', env: [{ name: 'X', value: '1' }] }])
  const modified = deployment([{ name: 'a', image: '2' }])
  const live = deployment([{ name: 'a', image: '1', env: [{ name: 'X', value: '1' }], imagePullPolicy: 'Always' }], {
    replicas: 5,
  })
  const patch = createThreeWayStrategicPatch(schema, lastApplied, modified, live)
  expect(patch).toMatchObject({ spec: { replicas: 2 } })
  const { value } = applyStrategicMergePatch(schema, live, patch)
  expect(value).toMatchObject({
    spec: { replicas: 2, template: { spec: { containers: [{ name: 'a', image: '2', imagePullPolicy: 'Always' }] } } },
  })
  expect(value).not.toHaveProperty('spec.template.spec.containers.0.env')
})
test('a three-way patch is empty when the configuration is unchanged', () => {
  const object = deployment([{ name: 'a' }])
  expect(createThreeWayStrategicPatch(schema, object, object, { ...object, status: { replicas: 1 } })).toEqual({})
})
