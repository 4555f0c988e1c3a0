/** An exception while handling a request fails only that request. Upstream: `WithPanicRecovery` in apiserver/pkg/server/filters. */

import {
  type Address,
  type CallId,
  type Effect,
  type FailedActorStep,
  respond,
  send,
  stop,
} from '#actor-model/contract'
import type { ApiRequest, ApiResponse, Status } from '#protocol/api'
import { recoverQuotaEvaluator } from '../quota/evaluator.ts'
import { newFailureStatus, toErrorResponse } from '../statuses.ts'
import type { WebhookCallInput } from '../webhooks/call.ts'
import type { WebhookResult } from '../webhooks/types.ts'
import { rejectRequest } from './dispatch.ts'
import type { DisruptionBudgetResponse, EvictionPdbCheckContext } from './disruption-claim.ts'
import { isRequestActor } from './request-delegation.ts'

/** The 500 Status for a bug in the simulator, in the format of `NewInternalError`. */
export const exceptionToInternalErrorStatus = (message: string): Status =>
  newFailureStatus(500, 'InternalError', `Internal error occurred: kube-orrery: ${message}`, { causes: [{ message }] })

/** @returns The effects that respond to the request, or undefined if the step was not handling one. */
export function respondToRequestAfterException(step: FailedActorStep): readonly Effect[] | undefined {
  const status = exceptionToInternalErrorStatus(step.message)
  if (step.machine === 'kube-apiserver' && step.event.type === 'api.request')
    return rejectRequest(step.event as ApiRequest, step.from, step.call, status)
  if (step.machine === 'quota-evaluator') return recoverQuotaEvaluator(step, status)
  if (step.machine === 'disruption-claim') return recoverDisruptionClaim(step, status)
  if (step.machine === 'webhook-call') return recoverWebhookCall(step)
  if (!isRequestActor(step.self)) return undefined
  const { client, call } = step.context as { readonly client: Address; readonly call: CallId<ApiResponse> }
  return [respond(client, call, toErrorResponse(status)), stop(step.self)]
}

/** A webhook is another program, so its failed assertion must not crash the API server. */
function recoverWebhookCall({ self, context, message }: FailedActorStep): readonly Effect[] {
  const { caller, index } = context as WebhookCallInput
  const result: WebhookResult = { type: 'webhook.result', index, uid: '', error: message, isFunctionError: true }
  return [send(caller, result), stop(self)]
}

function recoverDisruptionClaim(step: FailedActorStep, rejection: Status): readonly Effect[] {
  const { client, call } =
    step.event.type === 'disruption.request'
      ? { client: step.from, call: step.call }
      : (step.context as EvictionPdbCheckContext)
  const response: DisruptionBudgetResponse = { type: 'disruption.response', rejection }
  return [...(client ? [respond(client, call, response)] : []), stop(step.self)]
}
