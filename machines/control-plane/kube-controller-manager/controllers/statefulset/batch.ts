/** Runs a batch of pod tasks concurrently. Each task has its own channel and runs its operations in order. */

import { type ActionResult, call, send } from '#actor-model/contract'
import { getErrorReason, isSuccessResponse } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { RecordEventMessage } from '#protocol/cache'
import {
  buildPodOrPvcOperationFailureEvents,
  buildPodOrPvcOperationSuccessEvents,
  type PodOrPvcOperation,
} from './operation.ts'
import { requireStatefulSet, type StatefulSetSyncContext } from './sync.ts'

export function startNextStatefulPodBatch(context: StatefulSetSyncContext): ActionResult<StatefulSetSyncContext> {
  const [tasks = [], ...batches] = context.batches
  const inFlight = tasks.map(({ operations }) => operations)
  const hasFailed = tasks.some(({ isBlocked }) => isBlocked)
  return [
    { batches, inFlight, hasFailed },
    [
      ...recordEvents(
        context,
        tasks.flatMap(({ events = [] }) => events),
      ),
      ...inFlight.flatMap(([operation], channel) => sendOperation(context, operation, `${channel}`)),
    ],
  ]
}

/** Starts the task's next operation after a success, or aborts the task after an error. */
export function handlePodOrPvcOperationResponse(
  context: StatefulSetSyncContext,
  reply: ApiResponse,
  channel: string,
): ActionResult<StatefulSetSyncContext> {
  const [operation, ...rest] = context.inFlight[Number(channel)] ?? []
  if (operation === undefined) return [{}, []]
  if (!isSuccessResponse(reply))
    return failStatefulPodTask(context, channel, getErrorReason(reply), reply.status?.message ?? '')
  return [
    { inFlight: context.inFlight.with(Number(channel), rest) },
    [
      ...recordEvents(context, buildPodOrPvcOperationSuccessEvents(requireStatefulSet(context), operation)),
      ...sendOperation(context, rest[0], channel),
    ],
  ]
}

export function failStatefulPodTask(
  context: StatefulSetSyncContext,
  channel: string,
  reason: string,
  message: string,
): ActionResult<StatefulSetSyncContext> {
  const [operation] = context.inFlight[Number(channel)] ?? []
  if (operation === undefined) return [{}, []]
  return [
    { inFlight: context.inFlight.with(Number(channel), []), hasFailed: true },
    recordEvents(context, buildPodOrPvcOperationFailureEvents(requireStatefulSet(context), operation, reason, message)),
  ]
}

export const isStatefulPodBatchDone = ({ inFlight }: StatefulSetSyncContext): boolean =>
  inFlight.every((operations) => operations.length === 0)

const recordEvents = ({ recorder }: StatefulSetSyncContext, events: readonly RecordEventMessage[]) =>
  events.map((event) => send(recorder, event))
const sendOperation = (
  { apiserver }: StatefulSetSyncContext,
  operation: PodOrPvcOperation | undefined,
  channel: string,
) => (operation === undefined ? [] : [call(apiserver, operation.request, channel)])
