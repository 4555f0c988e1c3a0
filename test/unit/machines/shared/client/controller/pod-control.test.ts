import { expect, test } from 'vitest'
import { NO_EXPECTATIONS, toExpectedDeletion } from '#client/controller/expectations'
import {
  handlePodCreateFailure,
  handlePodCreateResponse,
  handlePodDeleteFailure,
  handlePodDeleteResponse,
} from '#client/controller/pod-control'
import type { ObjectReconcilerInput } from '#protocol/cache'
import type { ApiObject, Pod } from '#protocol/objects'
import { errorResponse, okResponse } from '../response-fixtures.ts'

const owner: ApiObject = { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata: { name: 'log', namespace: 'default' } }
const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a', uid: 'a', resourceVersion: '7' } } as Pod
const initialBatch = {
  recorder: 'recorder' as ObjectReconcilerInput['recorder'],
  open: 2,
  failure: undefined,
  expectations: NO_EXPECTATIONS,
}
const deletingBatch = {
  ...initialBatch,
  expectations: { resourceVersion: '', deletions: [toExpectedDeletion(pod)], since: 0 },
}

test('a created pod produces an Event and an expectation', () => {
  const [batch, events] = handlePodCreateResponse(initialBatch, owner, okResponse(pod), 5)
  expect(batch).toMatchObject({ open: 1, expectations: { resourceVersion: '7', since: 5 } })
  expect(events).toMatchObject([
    { to: 'recorder', event: { kind: 'Normal', reason: 'SuccessfulCreate', message: 'Created pod: a' } },
  ])
})

test('the first failure is kept', () => {
  const [once] = handlePodCreateResponse(initialBatch, owner, errorResponse(403, 'Forbidden', 'no'), 5)
  const [twice, events] = handlePodCreateFailure({ ...initialBatch, ...once }, owner, 'again no')
  expect(twice).toMatchObject({ open: 0, failure: { message: 'no' } })
  expect(events).toMatchObject([
    { to: 'recorder', event: { kind: 'Warning', reason: 'FailedCreate', message: 'Error creating: again no' } },
  ])
})

test('a creation rejected by a terminating namespace produces no error and no Event', () => {
  const forbidden = errorResponse(403, 'Forbidden')
  const details = { causes: [{ reason: 'NamespaceTerminating', message: '' }] }
  const terminating = { ...forbidden, status: { ...forbidden.status, details } } as typeof forbidden
  expect(handlePodCreateResponse(initialBatch, owner, terminating, 5)).toEqual([{ ...initialBatch, open: 1 }, []])
})

test('a deletion stays expected unless it failed or the pod was not found', () => {
  const [batch, events] = handlePodDeleteResponse(deletingBatch, owner, pod, okResponse())
  expect(batch.expectations.deletions).toHaveLength(1)
  expect(events).toMatchObject([{ event: { message: 'Deleted pod: a' } }])
  expect(handlePodDeleteResponse(deletingBatch, owner, pod, errorResponse(404, 'NotFound'))).toEqual([
    { ...initialBatch, open: 1 },
    [],
  ])
  const [failed, failureEvents] = handlePodDeleteResponse(
    deletingBatch,
    owner,
    pod,
    errorResponse(500, 'InternalError', 'no'),
  )
  expect(failed).toMatchObject({ failure: { message: 'no' }, expectations: { deletions: [] } })
  expect(failureEvents).toMatchObject([
    { to: 'recorder', event: { reason: 'FailedDelete', message: 'Error deleting: no' } },
  ])
  expect(handlePodDeleteFailure(deletingBatch, owner, pod, 'no')[0]).toEqual(failed)
})
