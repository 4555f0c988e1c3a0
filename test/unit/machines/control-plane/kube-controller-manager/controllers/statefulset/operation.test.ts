import { expect, test } from 'vitest'
import {
  buildPodOrPvcOperationFailureEvents,
  buildPodOrPvcOperationSuccessEvents,
  type PodOrPvcOperation,
} from '#machines/control-plane/kube-controller-manager/controllers/statefulset/operation'
import { makeStatefulSet } from './fixtures.ts'

const request = {} as PodOrPvcOperation['request']
const formatEvents = (events: ReturnType<typeof buildPodOrPvcOperationSuccessEvents>) =>
  events.map(({ reason, message }) => `${reason}: ${message}`)
const podCreation: PodOrPvcOperation = { verb: 'create', pod: 'db-0', request }
const pvcCreation: PodOrPvcOperation = { ...podCreation, claim: 'data-db-0', podVerb: 'create' }

test('successful pod operations and PVC creations emit Events', () => {
  expect(formatEvents(buildPodOrPvcOperationSuccessEvents(makeStatefulSet(), podCreation))).toEqual([
    'SuccessfulCreate: create Pod db-0 in StatefulSet db successful',
  ])
  expect(formatEvents(buildPodOrPvcOperationSuccessEvents(makeStatefulSet(), pvcCreation))).toEqual([
    'SuccessfulCreate: create Claim data-db-0 Pod db-0 in StatefulSet db success',
  ])
  expect(buildPodOrPvcOperationSuccessEvents(makeStatefulSet(), { ...pvcCreation, verb: 'update' })).toEqual([])
})

test('a failed operation emits Events for its object and the affected pod', () => {
  const failed = (operation: PodOrPvcOperation, reason = 'Forbidden') =>
    formatEvents(buildPodOrPvcOperationFailureEvents(makeStatefulSet(), operation, reason, 'no'))
  expect(failed({ ...podCreation, verb: 'delete' })).toEqual([
    'FailedDelete: delete Pod db-0 in StatefulSet db failed error: no',
  ])
  expect(failed(pvcCreation)).toEqual([
    'FailedCreate: create Claim data-db-0 for Pod db-0 in StatefulSet db failed error: no',
    'FailedCreate: create Pod db-0 in StatefulSet db failed error: failed to create PVC data-db-0: no',
  ])
  expect(failed({ ...pvcCreation, verb: 'update', podVerb: 'update' })).toEqual([
    'FailedUpdate: update Pod db-0 in StatefulSet db failed error: could not update claim data-db-0 for delete policy ownerRefs: no',
  ])
  expect(failed(podCreation, 'AlreadyExists')).toEqual([])
  expect(failed({ ...podCreation, verb: 'update' }, 'Conflict')).toEqual([])
})
