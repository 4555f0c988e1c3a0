/** Lists the pods of a node that kwok has just started to manage, because their earlier events were ignored. */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  createActionHelpers,
  defineActor,
  initialContext,
  type Recipient,
  send,
} from '#actor-model/contract'
import { buildListRequest, isSuccessResponse, REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { FakePodsListed, KwokClient } from '#protocol/kwok'
import type { Pod } from '#protocol/objects'

export interface KwokPodListInput extends KwokClient {
  readonly node: string
  readonly parent: Recipient<FakePodsListed>
}

export interface KwokPodListProtocol {
  readonly machine: 'kwok-pod-list'
  readonly input: KwokPodListInput
}
export const kwokPodListActor = defineActor<KwokPodListProtocol, [host: string, node: string]>('kwok-pod-list')

type KwokPodListEvent = ApiResponse | CallLostEvent
const { effect, when } = createActionHelpers<KwokPodListInput, KwokPodListEvent>()

export const kwokPodListMachine = setup({
  types: { context: {} as KwokPodListInput, events: {} as KwokPodListEvent, input: {} as KwokPodListInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'list request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply) && reply.list !== undefined),
  },
  actions: {
    'list pods on node': effect(({ apiserver, user, node }) =>
      call(apiserver, buildListRequest(user, { resource: 'pods' }, { fieldSelector: `spec.nodeName=${node}` })),
    ),
    'send pods to pod controller': effect('api.response', ({ parent }, { list }) =>
      send(parent, { type: 'fakePods.listed', pods: (list?.objects.values() ?? []) as Pod[] }),
    ),
  },
}).createMachine({
  id: 'kwok-pod-list',
  description: 'Lists the pods of a fake node once, when KWOK starts to simulate its kubelet.',
  context: initialContext((input: KwokPodListInput) => input),
  initial: 'listing',
  states: {
    listing: {
      entry: 'list pods on node',
      on: {
        'api.response': [
          { guard: 'list request succeeded', target: 'listed', actions: 'send pods to pod controller' },
          { target: 'failed' },
        ],
        'call.lost': 'failed',
      },
      after: { 'request timeout': 'failed' },
    },
    listed: { type: 'final' },
    failed: { type: 'final', description: 'The list is not retried; the pods are handled when they next change.' },
  },
})
