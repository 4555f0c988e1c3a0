/** Patches one node's pod CIDR, with up to three attempts (`updateCIDRsAllocation` in range_allocator.go). */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  initialContext,
  send,
} from '#actor-model/contract'
import { buildPatchRequest, isSuccessResponse, REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { NodeCidrWriterInput } from './messages.ts'

interface Context extends NodeCidrWriterInput {
  readonly tries: number
}
type Events = ApiResponse | CallLostEvent
const MAX_ATTEMPTS = 3

const { update, effect, when } = createActionHelpers<Context, Events>()

export const nodeRangeMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as NodeCidrWriterInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'retries exhausted': when(({ tries }) => tries >= MAX_ATTEMPTS),
  },
  actions: {
    'patch node podCIDR': effect(({ apiserver, user, node, cidr }) =>
      call(
        apiserver,
        buildPatchRequest(user, { resource: 'nodes', name: node }, 'strategic', {
          spec: { podCIDR: cidr, podCIDRs: [cidr] },
        }),
      ),
    ),
    'count attempt': update(({ tries }) => ({ tries: tries + 1 })),
    'cancel request': effect(() => closeChannel('')),
    'report CIDR assigned': effect(({ allocator, node }) => send(allocator, { type: 'range.assigned', node })),
    'report patch rejected': effect(({ allocator, node, cidr }) =>
      send(allocator, { type: 'range.refused', node, cidr, outcomeUnknown: false }),
    ),
    'report unknown outcome': effect(({ allocator, node, cidr }) =>
      send(allocator, { type: 'range.refused', node, cidr, outcomeUnknown: true }),
    ),
  },
}).createMachine({
  id: 'node-range',
  description: 'Writes the range of pod IPs that was chosen for one Node to its podCIDR, in up to three attempts.',
  context: initialContext((input: NodeCidrWriterInput) => ({ ...input, tries: 0 })),
  initial: 'writing',
  states: {
    writing: {
      entry: ['count attempt', 'patch node podCIDR'],
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'assigned' },
          { guard: 'retries exhausted', target: 'rejected' },
          { target: 'writing', reenter: true },
        ],
        'call.lost': [
          { guard: 'retries exhausted', target: 'unknown' },
          { target: 'writing', reenter: true },
        ],
      },
      after: { 'request timeout': { target: 'unknown', actions: 'cancel request' } },
    },
    assigned: { entry: 'report CIDR assigned', type: 'final' },
    rejected: { entry: 'report patch rejected', type: 'final' },
    unknown: {
      description: 'The patch may have been applied, so the CIDR stays reserved for this node.',
      entry: 'report unknown outcome',
      type: 'final',
    },
  },
  meta: {
    slide: {
      title: 'One new node in the node IPAM controller',
      states: {
        writing: "Assign pod addresses: write a free IP range to the Node's podCIDR",
        assigned: 'Assigned: its pods get their IPs from this range',
        rejected: 'Rejected: the range is free again',
        unknown: 'Unknown: the range stays reserved',
      },
      arrows: {
        'writing > assigned': 'written',
        'writing > rejected': 'refused on the third try',
        'writing > unknown': 'no answer',
      },
    },
  },
})
