/** Helpers for the calls that the cloud controllers and the autoscaler make to the cloud API and the API server. */
import type { EventObject } from 'xstate'
import { type CallEffect, type CallLostEvent, call } from '#actor-model/contract'
import type { ApiResponse } from '#protocol/api'
import { CLOUD_API_ADDRESS, type CloudCall, type CloudErrorResponse, type CloudResponse } from '#protocol/cloud'
import { TRANSPORT_ERROR_MESSAGES } from './controller/sync.ts'

export type CloudCallOutcome = CloudResponse | CloudErrorResponse | CallLostEvent

/** As upstream, a cloud call has no deadline: it ends with a response or a broken connection. */
export const callCloud = (name: CloudCall, target: string, args?: unknown, channel = ''): CallEffect =>
  call(CLOUD_API_ADDRESS, { type: 'cloud.request', call: name, target, args }, channel)

/** Returns the error text of a failed call. Any other event is taken to be the request timeout. */
export function getCallErrorMessage(event: EventObject): string {
  const outcome = event as CloudCallOutcome | ApiResponse
  if (outcome.type === 'cloud.error') return outcome.error
  if (outcome.type === 'api.response') return outcome.status?.message ?? ''
  return TRANSPORT_ERROR_MESSAGES[outcome.type === 'call.lost' ? outcome.reason : 'late']
}
