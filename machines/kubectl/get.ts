/** The read-only commands `kubectl get` and `kubectl rollout history`. */

import { setup } from 'xstate'
import { getFeatures } from '#api/versions/features'
import { buildGetRequest, buildListRequest, isSuccessResponse, REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { KubectlInput } from '#protocol/kubectl'
import { type CallLostEvent, call, createActionHelpers, initialContext } from '#runtime/contract'
import {
  appendFailure,
  exitKubectl,
  type KubectlContext,
  REQUEST_TIMEOUT_FAILURE,
  toApiFailure,
  toConnectionFailure,
} from './output.ts'
import { formatKubectlTable } from './printing.ts'

type Events = ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<KubectlContext, Events>()

export const kubectlGetMachine = setup({
  types: { context: {} as KubectlContext, events: {} as Events, input: {} as KubectlInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: { 'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)) },
  actions: {
    'send get or list request': effect((context) => call(context.apiserver, buildRequest(context))),
    'print table': update('api.response', (context, reply, delivery) => ({
      lines: [...context.lines, ...formatKubectlTable(context.command, reply, delivery.at, getFeatures(delivery))],
    })),
    'print API error': update('api.response', (context, reply) => appendFailure(context, toApiFailure(reply))),
    'print connection error': update('call.lost', (context, lost) => appendFailure(context, toConnectionFailure(lost))),
    'print request timeout': update((context) => appendFailure(context, REQUEST_TIMEOUT_FAILURE)),
    'exit with code 0': effect((context) => exitKubectl(context, 0)),
    'exit with code 1': effect((context) => exitKubectl(context, 1)),
  },
}).createMachine({
  id: 'kubectl-get',
  description: 'kubectl get and kubectl rollout history: sends one request and prints a table.',
  context: initialContext((input: KubectlInput) => ({ ...input, lines: [] })),
  initial: 'requesting',
  states: {
    requesting: {
      entry: 'send get or list request',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'succeeded', actions: 'print table' },
          { target: 'failed', actions: 'print API error' },
        ],
        'call.lost': { target: 'failed', actions: 'print connection error' },
      },
      after: { 'request timeout': { target: 'failed', actions: 'print request timeout' } },
    },
    succeeded: { entry: 'exit with code 0', type: 'final' },
    failed: { entry: 'exit with code 1', type: 'final' },
  },
})

function buildRequest({ command, user }: KubectlContext): ApiRequest {
  if (command.command === 'rollout history')
    return buildListRequest(user, { resource: 'replicasets.apps', namespace: command.namespace })
  if (command.command !== 'get') throw new Error(`kubectl-get does not support the command "${command.command}"`)
  const { resource, namespace, name } = command
  return name === undefined
    ? buildListRequest(user, { resource, namespace })
    : buildGetRequest(user, { resource, namespace, name })
}
