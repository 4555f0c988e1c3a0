/**
 * Applies the kwok stages to one fake node while this instance holds its Lease
 * (pkg/kwok/controllers/node_controller.go).
 */

import { setup } from 'xstate'
import {
  type ActorAddress,
  type Address,
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  defineActor,
  type ProtocolEvent,
  periodic,
  type Recipient,
  send,
  spawn,
} from '#actor-model/contract'
import { buildPatchRequest, isSuccessResponse, REQUEST_TIMEOUT_MS, toObjectRequestTarget } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ReflectorProtocol } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import { LONG_HEARTBEAT_ROUND_MS } from '#protocol/heartbeats'
import type {
  FakeNodeChanged,
  FakeNodeLeaseAcquired,
  FakeNodeLeaseLost,
  FakeNodeManaged,
  FakeNodeReleased,
  KwokClient,
  KwokInput,
} from '#protocol/kwok'
import type { Node } from '#protocol/objects'
import { type KwokLeaseInput, kwokLeaseActor } from './lease.ts'
import { computeKwokBackoffMs, shouldRetryKwokRequest } from './retry.ts'
import { buildKwokNodeStageStatus, computeNodeHeartbeatDelayMs, matchKwokNodeStage } from './stages.ts'

export interface KwokNodeInput extends KwokClient {
  readonly kwok: KwokInput
  readonly node: Node
  readonly identity: string
  readonly leases: ActorAddress<ReflectorProtocol>
  /** The address of the pod controller. */
  readonly pods: Recipient<FakeNodeManaged | FakeNodeReleased>
}

export interface KwokNodeProtocol {
  readonly machine: 'kwok-node'
  readonly input: KwokNodeInput
  readonly events: FakeNodeChanged | FakeNodeLeaseAcquired | FakeNodeLeaseLost
}
export const kwokNodeActor = defineActor<KwokNodeProtocol, [host: string, node: string]>('kwok-node')

interface KwokNodeContext extends KwokNodeInput {
  readonly retries: number
}
type KwokNodeEvent = ProtocolEvent<KwokNodeProtocol> | ApiResponse | CallLostEvent

const { update, effect, when, delay } = createActionHelpers<KwokNodeContext, KwokNodeEvent, KwokNodeProtocol>()

export const kwokNodeMachine = setup({
  types: { context: {} as KwokNodeContext, events: {} as KwokNodeEvent, input: {} as KwokNodeInput },
  delays: {
    'heartbeat delay': periodic(
      delay(({ node }, _, { seed }) => computeNodeHeartbeatDelayMs(seed, node.metadata.resourceVersion ?? '')),
      { round: LONG_HEARTBEAT_ROUND_MS },
    ),
    'retry backoff': delay(({ retries, node }, _, { seed }) =>
      computeKwokBackoffMs(retries - 1, seed, node.metadata.name),
    ),
    'request timeout': REQUEST_TIMEOUT_MS,
  },
  guards: {
    'node is not ready': when(({ node }) => matchKwokNodeStage(node) === 'node-initialize'),
    'node is running and ready': when(({ node }) => matchKwokNodeStage(node) === 'node-heartbeat-with-lease'),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'error is retryable': when('api.response', (_, reply) => shouldRetryKwokRequest(reply)),
    'connection refused': when('call.lost', (_, { reason }) => reason === 'refused'),
  },
  actions: {
    'start lease actor': effect((context, _, { self }) =>
      spawn(kwokLeaseActor.beside(self), 'kwok-lease', createLeaseInput(context, self)),
    ),
    'store updated node': update('fakeNode.changed', (_, { node }) => ({ node, retries: 0 })),
    'report changed node addresses': effect('fakeNode.changed', (context, { node }) =>
      hasSameAddresses(context.node, node) ? [] : [send(context.pods, createNodeManagedEvent(node, context.kwok))],
    ),
    'report node managed': effect(({ pods, node, kwok }) => send(pods, createNodeManagedEvent(node, kwok))),
    'report node released': effect(({ pods, node }) =>
      send(pods, { type: 'fakeNode.released', node: node.metadata.name }),
    ),
    'patch node status': effect(({ apiserver, user, node, kwok }, _, { at }) => {
      const stage = matchKwokNodeStage(node) ?? 'node-heartbeat-with-lease'
      const body = { status: buildKwokNodeStageStatus(stage, node, kwok, at) }
      return call(apiserver, buildPatchRequest(user, toObjectRequestTarget('nodes', node, 'status'), 'strategic', body))
    }),
    'cancel pending request': effect(() => closeChannel('')),
    'increment retry count': update(({ retries }) => ({ retries: retries + 1 })),
  },
}).createMachine({
  id: 'kwok-node',
  meta: {
    ...declareWaits({
      'heartbeat delay': "kwok's next report of the node's status",
      'retry backoff': "kwok's back-off after a failed request",
    }),
    slide: { sidePaths: ['call.lost', 'request timeout'] },
  },
  description:
    "KWOK marks one fake Node as Ready, and then updates its status every ten minutes. The node's Lease provides the frequent heartbeat.",
  context: contextFromInput((input: KwokNodeInput) => ({ retries: 0, ...input })),
  entry: 'start lease actor',
  initial: 'waitingForLease',
  states: {
    waitingForLease: {
      description: 'Does not write to the node until this instance holds its Lease.',
      on: {
        'fakeLease.acquired': { target: 'managed', actions: 'report node managed' },
        'fakeNode.changed': { actions: 'store updated node' },
      },
    },
    managed: {
      initial: 'matchingStage',
      on: {
        'fakeLease.lost': { target: 'waitingForLease', actions: 'report node released' },
        'fakeNode.changed': {
          target: '.matchingStage',
          actions: ['report changed node addresses', 'store updated node'],
          description: 'Every change is matched against the stages and replaces the pending stage.',
        },
      },
      states: {
        matchingStage: {
          always: [
            { guard: 'node is not ready', target: 'initializing' },
            { guard: 'node is running and ready', target: 'ready' },
            { target: 'waitingForChange' },
          ],
        },
        initializing: {
          description: 'Stage node-initialize.',
          entry: 'patch node status',
          exit: 'cancel pending request',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'waitingForChange' },
              { guard: 'error is retryable', target: 'backingOff' },
              { target: 'waitingForChange' },
            ],
            'call.lost': [{ guard: 'connection refused', target: 'backingOff' }, { target: 'waitingForChange' }],
          },
          after: { 'request timeout': 'backingOff' },
        },
        ready: {
          after: { 'heartbeat delay': 'sendingHeartbeat' },
        },
        sendingHeartbeat: {
          description: 'Stage node-heartbeat-with-lease.',
          entry: 'patch node status',
          exit: 'cancel pending request',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'waitingForChange' },
              { guard: 'error is retryable', target: 'backingOff' },
              { target: 'waitingForChange' },
            ],
            'call.lost': [{ guard: 'connection refused', target: 'backingOff' }, { target: 'waitingForChange' }],
          },
          after: { 'request timeout': 'backingOff' },
        },
        waitingForChange: {
          description: 'No stage matches, or the stage was applied. Waits for the next change to the node.',
        },
        backingOff: {
          entry: 'increment retry count',
          after: { 'retry backoff': 'matchingStage' },
        },
      },
    },
  },
})

function createLeaseInput({ apiserver, user, leases, identity, node }: KwokNodeContext, self: Address): KwokLeaseInput {
  const { name, uid = '' } = node.metadata
  return { apiserver, user, leases, identity, node: name, uid, parent: self }
}

/** Prefers the InternalIP to the ExternalIP (`getNodeHostIPs`). */
function getNodeHostIp({ status }: Node, { nodeIP }: KwokInput): string {
  const addresses = status?.addresses ?? []
  const preferred =
    addresses.find(({ type }) => type === 'InternalIP') ?? addresses.find(({ type }) => type === 'ExternalIP')
  return preferred?.address ?? nodeIP
}

const createNodeManagedEvent = (node: Node, kwok: KwokInput): FakeNodeManaged => ({
  type: 'fakeNode.managed',
  node: node.metadata.name,
  hostIP: getNodeHostIp(node, kwok),
  podCIDR: node.spec?.podCIDR || undefined,
})

const hasSameAddresses = (a: Node, b: Node): boolean =>
  a.spec?.podCIDR === b.spec?.podCIDR &&
  (a.status?.addresses === b.status?.addresses ||
    JSON.stringify(a.status?.addresses) === JSON.stringify(b.status?.addresses))
