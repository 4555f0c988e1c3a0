/** Models `kwokctl scale node`: creates the missing fake nodes one at a time, once the API server is reachable. */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  defineActor,
  initialContext,
} from '#actor-model/contract'
import {
  buildCreateRequest,
  buildListRequest,
  getErrorReason,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import type { KwokClient } from '#protocol/kwok'
import { createFakeNode, type FakeNodeCapacity, formatFakeNodeName, KWOKCTL_SCALE_LABEL } from './fake-node.ts'

export interface KwokctlScaleInput extends KwokClient {
  /** The prefix of the node names, such as `kwok-node` for `kwok-node-0`. */
  readonly name: string
  readonly replicas: number
  readonly capacity: FakeNodeCapacity
}

export interface KwokctlScaleProtocol {
  readonly machine: 'kwokctl-scale'
  readonly input: KwokctlScaleInput
}
export const kwokctlScaleActor = defineActor<KwokctlScaleProtocol>('kwokctl')

interface KwokctlScaleContext extends KwokctlScaleInput {
  /** The nodes that existed at the last list, by name. */
  readonly existingNodes: SortedMap<unknown>
  /** The index of the next node to create; equals `replicas` when all nodes exist. */
  readonly next: number
}
type KwokctlScaleEvent = ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<KwokctlScaleContext, KwokctlScaleEvent>()

export const kwokctlScaleMachine = setup({
  types: { context: {} as KwokctlScaleContext, events: {} as KwokctlScaleEvent, input: {} as KwokctlScaleInput },
  delays: { 'retry period': 1_000, 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'all nodes exist': when(({ next, replicas }) => next >= replicas),
    'list request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply) && reply.list !== undefined),
    'node created or already exists': when(
      'api.response',
      (_, reply) => isSuccessResponse(reply) || getErrorReason(reply) === 'AlreadyExists',
    ),
  },
  actions: {
    'list fake nodes': effect(({ apiserver, user, name }) =>
      call(
        apiserver,
        buildListRequest(user, { resource: 'nodes' }, { labelSelector: `${KWOKCTL_SCALE_LABEL}=${name}` }),
      ),
    ),
    'find first missing node': update('api.response', ({ name, replicas }, { list }) => {
      const existingNodes = list?.objects ?? SortedMap.of()
      return { existingNodes, next: findNextMissingIndex(0, { name, replicas, existingNodes }) }
    }),
    'create next node': effect((context) => {
      const { apiserver, user, name, next, capacity } = context
      const node = createFakeNode(name, next, capacity)
      return call(apiserver, buildCreateRequest(user, { resource: 'nodes', name: node.metadata.name }, node))
    }),
    'find next missing node': update((context) => ({ next: findNextMissingIndex(context.next + 1, context) })),
    'cancel pending request': effect(() => closeChannel('')),
  },
}).createMachine({
  id: 'kwokctl-scale',
  description: 'Creates the missing fake nodes one at a time, as the command kwokctl scale node does.',
  meta: declareWaits({ 'retry period': "kwokctl's retry of a request" }),
  context: initialContext((input: KwokctlScaleInput) => ({ existingNodes: SortedMap.of(), next: 0, ...input })),
  initial: 'listingNodes',
  states: {
    listingNodes: {
      entry: 'list fake nodes',
      on: {
        'api.response': [
          { guard: 'list request succeeded', target: 'checkingProgress', actions: 'find first missing node' },
          { target: 'waitingToRetry' },
        ],
        'call.lost': 'waitingToRetry',
      },
      after: { 'request timeout': 'waitingToRetry' },
    },
    checkingProgress: { always: [{ guard: 'all nodes exist', target: 'done' }, { target: 'creating' }] },
    creating: {
      entry: 'create next node',
      on: {
        'api.response': [
          { guard: 'node created or already exists', target: 'checkingProgress', actions: 'find next missing node' },
          { target: 'waitingToRetry' },
        ],
        'call.lost': 'waitingToRetry',
      },
      after: { 'request timeout': 'waitingToRetry' },
    },
    waitingToRetry: {
      description: 'A request failed. Starts over after the retry period.',
      entry: 'cancel pending request',
      after: { 'retry period': 'listingNodes' },
    },
    done: {
      tags: 'at rest',
      description: 'All nodes exist. The actor remains, like a systemd unit with RemainAfterExit.',
    },
  },
})

function findNextMissingIndex(
  index: number,
  { name, replicas, existingNodes }: Pick<KwokctlScaleContext, 'name' | 'replicas' | 'existingNodes'>,
): number {
  let next = index
  while (next < replicas && existingNodes.has(formatFakeNodeName(name, next))) next++
  return next
}
