import { describe, expect, test } from 'vitest'
import type { ErrorList } from '#api/validation/field-errors'
import {
  validatePersistentVolume,
  validatePersistentVolumeClaim,
  validatePersistentVolumeClaimUpdate,
  validateStorageClass,
  validateStorageClassUpdate,
} from '#api/validation/storage/persistent-volumes'
import { collectValidationErrors } from '../collect-errors.ts'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

describe('a PersistentVolume', () => {
  const SPEC = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, hostPath: { path: '/x' } }
  test.each<[string, object, readonly string[]]>([
    ['that is valid', {}, []],
    ['without a volume source', { hostPath: undefined }, ['spec: Required value: must specify a volume type']],
    ['with two volume sources', { nfs: {} }, ['spec.nfs: Forbidden: may not specify more than 1 volume type']],
    ['without access modes', { accessModes: undefined }, ['spec.accessModes: Required value']],
    [
      'with ReadWriteOncePod and another access mode',
      { accessModes: ['ReadWriteOncePod', 'ReadWriteOnce'] },
      ['spec.accessModes: Forbidden: may not use ReadWriteOncePod with other access modes'],
    ],
    [
      'with zero capacity',
      { capacity: { storage: '0' } },
      ['spec.capacity[storage]: Invalid value: "0": must be greater than zero'],
    ],
    [
      'that is local but has no node affinity',
      { hostPath: undefined, local: { path: '/x' } },
      ['spec.nodeAffinity: Required value: Local volume requires node affinity'],
    ],
    [
      'that would recycle the root directory of the host',
      { hostPath: { path: '/' }, persistentVolumeReclaimPolicy: 'Recycle' },
      ["spec.persistentVolumeReclaimPolicy: Forbidden: may not be 'recycle' for a hostPath mount of '/'"],
    ],
    [
      'with an unsupported reclaim policy and volume mode',
      { persistentVolumeReclaimPolicy: 'Burn', volumeMode: 'X' },
      [
        'spec.persistentVolumeReclaimPolicy: Unsupported value: "Burn": supported values: "Delete", "Recycle", "Retain"',
        'spec.volumeMode: Unsupported value: "X": supported values: "Block", "Filesystem"',
      ],
    ],
  ])('%s', (_, overrides, expected) => {
    expect(collectObjectValidationErrors(validatePersistentVolume, { spec: { ...SPEC, ...overrides } })).toEqual(
      expected,
    )
  })
})

describe('a PersistentVolumeClaim', () => {
  const claim = (overrides: object, phase = 'Pending', requests = { storage: '1Gi' }) => ({
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests }, ...overrides },
    status: { phase, capacity: { storage: '1Gi' } },
  })
  test('requires an access mode and a storage request', () => {
    expect(collectObjectValidationErrors(validatePersistentVolumeClaim, claim({}))).toEqual([])
    expect(collectObjectValidationErrors(validatePersistentVolumeClaim, { spec: {} })).toEqual([
      'spec.accessModes: Required value: at least 1 access mode is required',
      'spec.resources[storage]: Required value',
    ])
  })
  const validateUpdate = (next: object, previous: object): readonly string[] =>
    collectObjectValidationErrors(
      (errors: ErrorList, object: never) => validatePersistentVolumeClaimUpdate(errors, object, previous as never),
      next,
    )
  test('can set volumeName and storageClassName only once', () => {
    expect(validateUpdate(claim({ volumeName: 'v', storageClassName: 'c' }), claim({}))).toEqual([])
    const [error] = validateUpdate(claim({ volumeName: 'w' }), claim({ volumeName: 'v' }))
    expect(error).toMatch(/^spec: Forbidden: spec is immutable after creation/)
    expect(validateUpdate(claim({}, 'Pending', { storage: '2Gi' }), claim({}))).toHaveLength(1)
  })
  test('can grow but not shrink when bound', () => {
    expect(validateUpdate(claim({}, 'Bound', { storage: '2Gi' }), claim({}, 'Bound'))).toEqual([])
    expect(validateUpdate(claim({}, 'Bound', { storage: '1Mi' }), claim({}, 'Bound'))).toEqual([
      'spec.resources.requests.storage: Forbidden: field can not be less than status.capacity',
    ])
  })
})

test('a StorageClass requires a provisioner and supported policies', () => {
  expect(
    collectObjectValidationErrors(validateStorageClass, {
      provisioner: 'a',
      volumeBindingMode: 'Immediate',
      reclaimPolicy: 'Delete',
    }),
  ).toEqual([])
  expect(
    collectObjectValidationErrors(validateStorageClass, { reclaimPolicy: 'Burn', volumeBindingMode: 'X' }),
  ).toEqual([
    'provisioner: Required value',
    'reclaimPolicy: Unsupported value: "Burn": supported values: "Delete", "Retain"',
    'volumeBindingMode: Unsupported value: "X": supported values: "Immediate", "WaitForFirstConsumer"',
  ])
})

test('the parameters and binding mode of a StorageClass are immutable', () => {
  const previous = { provisioner: 'p', reclaimPolicy: 'Delete', volumeBindingMode: 'Immediate' }
  const next = { ...previous, parameters: { a: 'b' }, volumeBindingMode: 'WaitForFirstConsumer' }
  expect(
    collectValidationErrors((errors) => validateStorageClassUpdate(errors, next as never, previous as never)),
  ).toEqual([
    'parameters: Forbidden: updates to parameters are forbidden.',
    'volumeBindingMode: Invalid value: "WaitForFirstConsumer": field is immutable',
  ])
})
