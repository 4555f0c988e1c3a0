import { describe, expect, test } from 'vitest'
import { prepareServerSideApply } from '#machines/control-plane/kube-apiserver/registry/apply'
import type { ApiObject } from '#protocol/objects'
import { makeWriteAttempt } from '../fixtures.ts'

const config = (data: object, overrides: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'x', namespace: 'default' },
  data,
  ...overrides,
})
const apply = (body: object, current?: ApiObject, options: object = {}) => {
  const request = { verb: 'patch', patchType: 'apply', resource: 'configmaps', body } as const
  return prepareServerSideApply(
    makeWriteAttempt({ ...request, options: { fieldManager: 'kubectl', ...options } }),
    current,
  )
}
const getObject = (outcome: ReturnType<typeof apply>): ApiObject => {
  if (outcome.actionType === 'refuse') throw new Error(outcome.status.message)
  return outcome.object
}
const getMessage = (outcome: ReturnType<typeof apply>): string | undefined =>
  outcome.actionType === 'refuse' ? outcome.status.message : undefined
const getManagers = ({ metadata }: ApiObject) =>
  metadata.managedFields?.map(({ manager, operation }) => [manager, operation])

describe('server-side apply', () => {
  const created = getObject(apply(config({ a: '1' })))
  test('creates a missing object', () => {
    expect(created).toMatchObject({ data: { a: '1' }, metadata: { name: 'x' } })
    expect(getManagers(created)).toEqual([['kubectl', 'Apply']])
  })
  test('conflicts on a field owned by another manager unless forced', () => {
    const other = { fieldManager: 'other' }
    expect(getMessage(apply(config({ a: '2' }), created, other))).toBe(
      'Apply failed with 1 conflict: conflict with "kubectl": .data.a',
    )
    expect(getObject(apply(config({ a: '2' }), created, { ...other, force: true }))).toMatchObject({ data: { a: '2' } })
  })
  test('lists multiple conflicts one per line', () => {
    const withTwoKeys = getObject(apply(config({ a: '1', b: '1' })))
    expect(getMessage(apply(config({ a: '2', b: '2' }), withTwoKeys, { fieldManager: 'other' }))).toBe(
      'Apply failed with 2 conflicts: conflicts with "kubectl":\n- .data.a\n- .data.b',
    )
  })
  test('assigns untracked fields to the before-first-apply manager', () => {
    const { managedFields: _, ...metadata } = created.metadata
    expect(getMessage(apply(config({ a: '2' }), { ...created, metadata }))).toBe(
      'Apply failed with 1 conflict: conflict with "before-first-apply" using v1: .data.a',
    )
  })
  test('lets kubectl take over fields from client-side apply', () => {
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': '{"data":{"a":"1"}}' }
    const { managedFields: _, ...metadata } = created.metadata
    const clientSideApplied = { ...created, metadata: { ...metadata, annotations } }
    expect(getObject(apply(config({ a: '2' }), clientSideApplied))).toMatchObject({ data: { a: '2' } })
  })
  test('rejects a mismatched kind, resourceVersion or UID', () => {
    expect(getMessage(apply(config({}, { kind: 'Secret' })))).toBe('invalid object type: /v1, Kind=Secret')
    const outdated = config({ a: '1' }, { metadata: { name: 'x', resourceVersion: '7' } })
    expect(getMessage(apply(outdated, created))).toContain('the object has been modified')
    const withUid = config({}, { metadata: { name: 'x', uid: 'u' } })
    expect(getMessage(apply(withUid))).toContain('no existing object was found')
  })
  test('rejects unknown fields and managedFields in the body', () => {
    expect(getMessage(apply(config({}, { foo: 1 })))).toBe(
      'failed to create typed patch object (default/x; /v1, Kind=ConfigMap): .foo: field not declared in schema',
    )
    const managed = config({}, { metadata: { name: 'x', managedFields: [] } })
    expect(getMessage(apply(managed))).toBe('metadata.managedFields must be nil')
  })
})
