/**
 * Proxies one request to an aggregated API server and relays the response (kube-aggregator,
 * pkg/apiserver/handler_proxy.go).
 */
import { setup } from 'xstate'
import { type CallLostEvent, call, createActionHelpers, initialContext, respond } from '#actor-model/contract'
import type { ApiClientAddress, ApiRequest, ApiResponse } from '#protocol/api'
import { type ClientCall, newReadTimeoutError, newServiceUnavailable, respondWithError } from '../statuses.ts'

export interface AggregatedRequestInput extends ClientCall {
  readonly request: ApiRequest
  readonly servedBy: ApiClientAddress
}
type Events = ApiResponse | CallLostEvent
const { effect } = createActionHelpers<AggregatedRequestInput, Events>()

export const apiAggregatedRequestMachine = setup({
  types: { context: {} as AggregatedRequestInput, events: {} as Events, input: {} as AggregatedRequestInput },
  delays: { 'request timeout': 60_000 },
  actions: {
    'forward request': effect(({ servedBy, request }) => call(servedBy, request)),
    'relay response': effect('api.response', ({ client, call: callId }, reply) => respond(client, callId, reply)),
    'respond ServiceUnavailable': effect((context) => respondWithError(context, newServiceUnavailable())),
    'respond Timeout': effect((context) => respondWithError(context, newReadTimeoutError())),
  },
}).createMachine({
  id: 'api-aggregated-request',
  description: 'Forwards a request to an aggregated API server and relays its response.',
  context: initialContext((input: AggregatedRequestInput) => input),
  initial: 'waiting',
  states: {
    waiting: {
      entry: 'forward request',
      on: {
        'api.response': { target: 'done', actions: 'relay response' },
        'call.lost': { target: 'done', actions: 'respond ServiceUnavailable' },
      },
      after: { 'request timeout': { target: 'done', actions: 'respond Timeout' } },
    },
    done: { type: 'final' },
  },
})
