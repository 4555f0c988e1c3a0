import { expect, test } from 'vitest'
import {
  failStatefulPodTask,
  handlePodOrPvcOperationResponse,
  isStatefulPodBatchDone,
  startNextStatefulPodBatch,
} from '#machines/control-plane/kube-controller-manager/controllers/statefulset/batch'
import type { PodOrPvcOperation } from '#machines/control-plane/kube-controller-manager/controllers/statefulset/operation'
import {
  EMPTY_SYNC_STATE,
  type StatefulSetSyncContext,
} from '#machines/control-plane/kube-controller-manager/controllers/statefulset/sync'
import { objectInput } from '#test/support/fixtures/controllers'
import { errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'
import { makeStatefulSet } from './fixtures.ts'

const makeOperation = (pod: string): PodOrPvcOperation => ({
  verb: 'create',
  pod,
  request: { name: pod } as unknown as PodOrPvcOperation['request'],
})
const context: StatefulSetSyncContext = {
  ...objectInput('default/db'),
  ...EMPTY_SYNC_STATE,
  set: makeStatefulSet(),
  batches: [
    [
      { operations: [makeOperation('a'), makeOperation('b')], stopsOrderedSync: true },
      { operations: [makeOperation('c')], stopsOrderedSync: true },
    ],
    [{ operations: [], isBlocked: true, stopsOrderedSync: true }],
  ],
}
const applyChange = (
  before: StatefulSetSyncContext,
  [change]: ReturnType<typeof startNextStatefulPodBatch>,
): StatefulSetSyncContext => ({ ...before, ...change })
const getChannels = ([, effects]: ReturnType<typeof startNextStatefulPodBatch>) =>
  [effects].flat().flatMap((effect) => (effect.do === 'call' ? [effect.channel] : []))

test("tasks run concurrently and each task's operations run in order", () => {
  const first = startNextStatefulPodBatch(context)
  const working = applyChange(context, first)
  expect([getChannels(first), working.batches.length, isStatefulPodBatchDone(working)]).toEqual([['0', '1'], 1, false])
  const next = handlePodOrPvcOperationResponse(working, okResponse(), '0')
  expect(getChannels(next)).toEqual(['0'])
  const half = applyChange(
    applyChange(working, next),
    handlePodOrPvcOperationResponse(applyChange(working, next), okResponse(), '0'),
  )
  expect(isStatefulPodBatchDone(half)).toBe(false)
  expect(isStatefulPodBatchDone(applyChange(half, handlePodOrPvcOperationResponse(half, okResponse(), '1')))).toBe(true)
})

test('a failure aborts only its own task, and responses on idle channels are ignored', () => {
  const working = applyChange(context, startNextStatefulPodBatch(context))
  const afterFailure = applyChange(
    working,
    handlePodOrPvcOperationResponse(working, errorResponse(500, 'InternalError'), '0'),
  )
  expect([afterFailure.hasFailed, afterFailure.inFlight.map(({ length }) => length)]).toEqual([true, [0, 1]])
  expect([
    handlePodOrPvcOperationResponse(afterFailure, okResponse(), '0'),
    failStatefulPodTask(afterFailure, '7', '', ''),
  ]).toEqual([
    [{}, []],
    [{}, []],
  ])
})

test('a blocked task fails immediately', () => {
  expect(
    applyChange(context, startNextStatefulPodBatch({ ...context, batches: context.batches.slice(1) })).hasFailed,
  ).toBe(true)
})
