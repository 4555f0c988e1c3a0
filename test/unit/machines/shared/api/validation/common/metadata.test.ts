import { describe, expect, test } from 'vitest'
import { validateDns1123Subdomain } from '#api/validation/common/formats'
import {
  validateNamespaceFinalizers,
  validateObjectMeta,
  validateObjectMetaUpdate,
} from '#api/validation/common/metadata'
import { collectValidationErrors } from '../collect-errors.ts'

const rules = { namespaced: true, name: validateDns1123Subdomain, standardFinalizers: true }
const validate = (metadata: object, overrides = {}) =>
  collectValidationErrors((errors) =>
    validateObjectMeta(errors, { name: 'a', namespace: 'default', ...metadata } as never, { ...rules, ...overrides }),
  )

describe('metadata', () => {
  test.each([
    [{}, []],
    [{ name: '' }, ['metadata.name: Required value: name or generateName is required']],
    [{ generateName: 'web-' }, []],
    [{ namespace: '' }, ['metadata.namespace: Required value']],
    [{ generation: -1 }, ['metadata.generation: Invalid value: -1: must be greater than or equal to 0']],
    [
      { finalizers: ['abc'] },
      [
        'metadata.finalizers[0]: Invalid value: "abc": name is neither a standard finalizer name nor is it fully qualified',
      ],
    ],
    [{ finalizers: ['a.b/c', 'kubernetes'] }, []],
    [
      { finalizers: ['orphan', 'foregroundDeletion'] },
      [
        'metadata.finalizers: Invalid value: []string{"orphan", "foregroundDeletion"}: finalizer orphan and foregroundDeletion cannot be both set',
      ],
    ],
    [
      { ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'p', uid: '' }] },
      ['metadata.ownerReferences.uid: Invalid value: "": uid must not be empty'],
    ],
  ])('%j', (metadata, expected) => {
    expect(validate(metadata)).toEqual(expected)
  })
  test('forbids a namespace on a cluster-scoped kind', () => {
    expect(validate({}, { namespaced: false })).toEqual(['metadata.namespace: Forbidden: not allowed on this type'])
  })
  test('allows at most one controller reference', () => {
    const owner = { apiVersion: 'v1', kind: 'Pod', name: 'p', uid: 'u', controller: true }
    expect(validate({ ownerReferences: [owner, owner] })[0]).toContain(
      'Only one reference can have Controller set to true',
    )
  })
  test('rejects an Event as owner', () => {
    expect(validate({ ownerReferences: [{ apiVersion: 'v1', kind: 'Event', name: 'p', uid: 'u' }] })[0]).toContain(
      'is disallowed from being an owner',
    )
  })
})

describe('metadata update', () => {
  const previous = {
    name: 'a',
    namespace: 'default',
    uid: 'u',
    resourceVersion: '1',
    generation: 2,
    creationTimestamp: '2026-01-01T00:00:00Z',
  }
  const change = (next: object, before: object = {}) =>
    collectValidationErrors((errors) =>
      validateObjectMetaUpdate(
        errors,
        { metadata: { ...previous, ...next } } as never,
        { metadata: { ...previous, ...before } } as never,
        true,
      ),
    )
  test.each([
    [{ labels: { a: 'b' } }, []],
    [{ name: 'b' }, ['metadata.name: Invalid value: "b": field is immutable']],
    [{ uid: 'v' }, ['metadata.uid: Invalid value: "v": field is immutable']],
    [{ generation: 1 }, ['metadata.generation: Invalid value: 1: must not be decremented']],
    [{ resourceVersion: '' }, ['metadata.resourceVersion: Invalid value: "": must be specified for an update']],
    [
      { deletionTimestamp: '2020-01-01T00:00:00Z' },
      ['metadata.deletionTimestamp: Invalid value: 2020-01-01 00:00:00 +0000 UTC: field is immutable'],
    ],
    [{ deletionGracePeriodSeconds: 3 }, ['metadata.deletionGracePeriodSeconds: Invalid value: 3: field is immutable']],
  ])('%j', (next, expected) => {
    expect(change(next)).toEqual(expected)
  })
  test('cannot add a finalizer to an object that is being deleted', () => {
    const deletionTimestamp = '2026-01-02T00:00:00Z'
    expect(change({ deletionTimestamp, finalizers: ['a.b/c'] }, { deletionTimestamp })).toEqual([
      'metadata.finalizers: Forbidden: no new finalizers can be added if the object is being deleted, found new finalizers []string{"a.b/c"}',
    ])
  })
})
test('namespace finalizers must be standard or fully qualified', () => {
  expect(collectValidationErrors((errors) => validateNamespaceFinalizers(errors, ['kubernetes', 'abc']))).toHaveLength(
    1,
  )
})
