/** The periodic loop of the cloud node controller (`UpdateNodeStatus` in k8s.io/cloud-provider/controllers/node). */

import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import { call, closeChannel, createActionHelpers, initialContext, periodic } from '#actor-model/contract'
import { type CloudCallOutcome, callCloud } from '#client/cloud-requests'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { ControllerInput, InformerCacheChanged } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import type { CloudResponse, InstanceMetadata } from '#protocol/cloud'
import { LONG_HEARTBEAT_ROUND_MS } from '#protocol/heartbeats'
import type { Node } from '#protocol/objects'
import { buildAddressPatch, isUninitialized } from './initialization.ts'

interface Context extends ControllerInput {
  readonly nodes: SortedMap<Node>
  /** The Nodes that this pass has yet to refresh, starting with the current one. */
  readonly pending: readonly Node[]
}
type Events = InformerCacheChanged | ApiResponse | CloudCallOutcome

const { update, effect, when } = createActionHelpers<Context, Events>()
const buildPatch = ({ user, pending }: Context, { result }: CloudResponse) =>
  buildAddressPatch(user, pending[0] as Node, result as InstanceMetadata)
const NEXT_NODE = { target: 'choosingNode', actions: 'advance to next node' } as const

export const cloudNodeAddressControllerMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ControllerInput },
  delays: {
    'node status update period': periodic(300_000, { round: LONG_HEARTBEAT_ROUND_MS }),
    'request timeout': REQUEST_TIMEOUT_MS,
  },
  guards: {
    'nodes remain': when(({ pending }) => pending.length > 0),
    'addresses changed': when('cloud.response', (context, response) => buildPatch(context, response) !== undefined),
  },
  actions: {
    'store nodes': update('cache.changed', (_, { cache }) => ({ nodes: cache.objects as SortedMap<Node> })),
    'select initialized nodes': update(({ nodes }) => ({
      pending: nodes.values().filter((node) => !isUninitialized(node)),
    })),
    'get instance metadata': effect(({ pending }) => callCloud('InstanceMetadata', (pending[0] as Node).metadata.name)),
    'patch addresses': effect('cloud.response', (context, response) =>
      call(context.apiserver, buildPatch(context, response) as ApiRequest),
    ),
    'advance to next node': update(({ pending }) => ({ pending: pending.slice(1) })),
    'close request': effect(() => closeChannel('')),
  },
}).createMachine({
  id: 'cloud-node-address-controller',
  description: 'Copies the addresses of each instance to its Node every five minutes.',
  context: initialContext((input: ControllerInput) => ({ ...input, nodes: SortedMap.of<Node>(), pending: [] })),
  initial: 'waitingForCache',
  on: { 'cache.changed': { actions: 'store nodes' } },
  states: {
    waitingForCache: {
      description: 'The first pass starts when the Nodes are listed.',
      on: { 'cache.changed': { target: 'choosingNode', actions: ['store nodes', 'select initialized nodes'] } },
    },
    choosingNode: {
      description: 'Nodes are refreshed one at a time.',
      always: [{ guard: 'nodes remain', target: 'fetchingMetadata' }, { target: 'idle' }],
    },
    fetchingMetadata: {
      description: 'A cloud error skips the Node until the next pass.',
      entry: 'get instance metadata',
      on: {
        'cloud.response': [{ guard: 'addresses changed', target: 'patching', actions: 'patch addresses' }, NEXT_NODE],
        'cloud.error': NEXT_NODE,
        'call.lost': NEXT_NODE,
      },
    },
    patching: {
      description: 'Only addresses are refreshed; labels are not.',
      exit: 'close request',
      on: { 'api.response': NEXT_NODE, 'call.lost': NEXT_NODE },
      after: { 'request timeout': NEXT_NODE },
    },
    idle: {
      description: 'Waits for the next pass.',
      after: { 'node status update period': { target: 'choosingNode', actions: 'select initialized nodes' } },
    },
  },
  meta: {
    ...declareWaits({ 'node status update period': "the next update of the nodes' addresses" }),
    slide: {
      title: 'One pass of the cloud node address controller',
      states: {
        choosingNode: 'Take the next Node',
        fetchingMetadata: 'Ask the cloud: for the addresses of its instance',
        patching: 'Update the Node: with the new addresses',
        idle: 'Idle',
      },
      arrows: {
        'choosingNode > fetchingMetadata': '',
        'fetchingMetadata > patching': 'changed',
        'fetchingMetadata > choosingNode': 'the same, or error',
        'patching > choosingNode': '',
        'choosingNode > idle': 'none is left',
        'idle > choosingNode': 'every 5 min',
      },
      sidePaths: ['waitingForCache'],
    },
  },
})
