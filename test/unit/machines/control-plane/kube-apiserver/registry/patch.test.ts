import { expect, test } from 'vitest'
import type { PreAdmissionObject } from '#machines/control-plane/kube-apiserver/registry/attempt'
import { preparePatchForAdmission } from '#machines/control-plane/kube-apiserver/registry/patch'
import type { PatchType } from '#protocol/api'
import { getRejectionMessage, makeApiObject, makeWriteAttempt } from '../fixtures.ts'

const patch = (patchType: PatchType, body: unknown) =>
  preparePatchForAdmission(
    makeWriteAttempt({ verb: 'patch', resource: 'configmaps', patchType, body }),
    makeApiObject('ConfigMap', { data: { a: 'b' } }),
  )

test('a strategic merge patch cannot change the kind, and reports type errors as conversion errors', () => {
  expect((patch('strategic', { kind: 'Pod' }) as PreAdmissionObject).object.kind).toBe('ConfigMap')
  expect(getRejectionMessage(patch('strategic', { data: { a: 5 } }))).toBe(
    ' "" is invalid: patch: Invalid value: "map[data:map[a:5]]": cannot convert int64 to string',
  )
})
test('a merge patch that changes the kind is rejected', () => {
  expect(getRejectionMessage(patch('merge', { kind: 'Pod' }))).toMatch(
    /: converting \(v1.Pod\) to \(core.ConfigMap\): unknown conversion$/,
  )
  expect(getRejectionMessage(patch('merge', { kind: 5 }))).toMatch(/ into Go struct field \.kind of type string$/)
})
test('a patch cannot remove the name', () => {
  expect(getRejectionMessage(patch('merge', { metadata: { name: null } }))).toBe(
    'the name of the object (x based on URL) was undeterminable: name must be provided',
  )
})
