import { expect, test } from 'vitest'
import {
  catchPatchError,
  createBadRequestPatchFailure,
  createInternalPatchFailure,
  createInvalidPatchFailure,
  PatchError,
} from '#api/patch/result'
import { isRecord } from '#base/collections/records'

test('converts a PatchError to a failure result', () => {
  expect(catchPatchError(() => 1)).toEqual({ value: 1 })
  expect(
    catchPatchError(() => {
      throw new PatchError(createInternalPatchFailure('no'))
    }),
  ).toEqual({ error: { code: 500, reason: '', message: 'no' } })
  expect(createBadRequestPatchFailure('x').code).toBe(400)
  expect(createInvalidPatchFailure().code).toBe(422)
})
test('rethrows other errors', () => {
  expect(() =>
    catchPatchError(() => {
      throw new TypeError('broken')
    }),
  ).toThrow('broken')
})
test('isRecord rejects arrays and null', () => {
  expect([isRecord({}), isRecord([]), isRecord(null)]).toEqual([true, false, false])
})
