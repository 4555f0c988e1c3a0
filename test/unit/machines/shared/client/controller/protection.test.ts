import { expect, test } from 'vitest'
import {
  isDeletionCandidate,
  needsFinalizerSync,
  needToAddFinalizer,
  toggleFinalizer,
} from '#client/controller/protection'
import { makeObject } from '#test/support/fixtures/controllers'

const buildObject = (metadata: object) => makeObject('v1', 'Thing', 'a', { metadata: { ...metadata } })
const [withFinalizer, withoutFinalizer] = [buildObject({ finalizers: ['x'] }), buildObject({})]
const terminating = buildObject({ finalizers: ['x', 'y'], deletionTimestamp: 'now' })

test('detects deletion candidates and missing finalizers, and toggles the finalizer', () => {
  expect([withFinalizer, withoutFinalizer, terminating].map((item) => isDeletionCandidate(item, 'x'))).toEqual([
    false,
    false,
    true,
  ])
  expect([withFinalizer, withoutFinalizer, terminating].map((item) => needToAddFinalizer(item, 'x'))).toEqual([
    false,
    true,
    false,
  ])
  expect(
    [withFinalizer, withoutFinalizer, terminating, undefined].map((item) => needsFinalizerSync(item, 'x')),
  ).toEqual([false, true, true, false])
  expect(
    [toggleFinalizer(terminating, 'x'), toggleFinalizer(withoutFinalizer, 'x')].map(
      ({ metadata }) => metadata.finalizers,
    ),
  ).toEqual([['y'], ['x']])
})
