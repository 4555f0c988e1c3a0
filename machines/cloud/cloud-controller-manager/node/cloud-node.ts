/** Initializes one Node from its cloud instance (`syncNode` in k8s.io/cloud-provider/controllers/node). */
import { setup } from 'xstate'
import { call, closeChannel, createActionHelpers, initialContext } from '#actor-model/contract'
import { type CloudCallOutcome, callCloud } from '#client/cloud-requests'
import { finishSync, recordEvent } from '#client/controller/sync'
import {
  buildGetRequest,
  buildPatchRequest,
  buildUpdateRequest,
  getErrorReason,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { InstanceMetadata } from '#protocol/cloud'
import type { Node } from '#protocol/objects'
import {
  buildAddressPatch,
  buildInitializedNode,
  canInitializeNode,
  isUninitialized,
  listLabelCorrections,
  needsNodeSync,
} from './initialization.ts'

interface Context extends ObjectReconcilerInput {
  readonly node: Node | undefined
  readonly instance: InstanceMetadata
}
type Events = SyncRequested | ApiResponse | CloudCallOutcome

const { update, effect, when } = createActionHelpers<Context, Events>()
const toTarget = (name: string) => ({ resource: 'nodes', name })

export const cloudNodeMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'node is uninitialized': when(({ node }) => isUninitialized(node)),
    'node labels disagree': when(({ node }) => needsNodeSync(node)),
    'instance matches the node': when('cloud.response', ({ node }, { result }) =>
      canInitializeNode(node as Node, result as InstanceMetadata),
    ),
    'request succeeded': when('api.response', (_, response) => isSuccessResponse(response)),
    'update conflicted': when('api.response', (_, response) => getErrorReason(response) === 'Conflict'),
    'addresses are current': when(({ user, node, instance }) => !buildAddressPatch(user, node as Node, instance)),
  },
  actions: {
    'read cached node': update('sync.requested', ({ key }, { view }) => ({ node: view.nodes?.objects.get(key) })),
    'get instance metadata': effect(({ key }) => callCloud('InstanceMetadata', key)),
    'store instance metadata': update('cloud.response', (_, { result }) => ({ instance: result as InstanceMetadata })),
    'update node': effect(({ apiserver, user, key, node, instance }) =>
      call(apiserver, buildUpdateRequest(user, toTarget(key), buildInitializedNode(node as Node, instance))),
    ),
    'get live node': effect(({ apiserver, user, key }) => call(apiserver, buildGetRequest(user, toTarget(key)))),
    'store live node': update('api.response', (_, { object }) => ({ node: object as Node })),
    'patch addresses': effect(({ apiserver, user, node, instance }) => {
      const request = buildAddressPatch(user, node as Node, instance)
      return request === undefined ? [] : call(apiserver, request)
    }),
    'patch labels': effect(({ apiserver, user, key, node }) => {
      const labels = Object.fromEntries(listLabelCorrections(node as Node))
      return call(apiserver, buildPatchRequest(user, toTarget(key), 'strategic', { metadata: { labels } }))
    }),
    'record Synced event': effect((context) =>
      recordEvent(context, context.node as Node, 'Normal', 'Synced', 'Node synced successfully'),
    ),
    'requeue with backoff': effect((context) => [closeChannel(''), finishSync(context, 'failed')]),
    'finish sync': effect((context) => finishSync(context, 'gone')),
  },
}).createMachine({
  id: 'cloud-node',
  description: 'Sets the provider ID, labels and addresses of a new Node, and removes its uninitialized taint.',
  context: initialContext((input: ObjectReconcilerInput) => ({
    ...input,
    node: undefined,
    instance: { providerID: '', addresses: [] },
  })),
  initial: 'idle',
  states: {
    idle: {
      description: 'Waits for its turn in the work queue.',
      on: { 'sync.requested': { target: 'deciding', actions: 'read cached node' } },
    },
    deciding: {
      description: 'Only a Node with the uninitialized taint is looked up in the cloud.',
      always: [
        { guard: 'node is uninitialized', target: 'fetchingMetadata' },
        { guard: 'node labels disagree', target: 'writing.restoringLabels' },
        { target: 'synced' },
      ],
    },
    fetchingMetadata: {
      description: 'The instance must have the IP address that the kubelet was given.',
      entry: 'get instance metadata',
      on: {
        'cloud.response': [
          { guard: 'instance matches the node', target: 'writing', actions: 'store instance metadata' },
          { target: 'failed' },
        ],
        'cloud.error': 'failed',
        'call.lost': 'failed',
      },
    },
    writing: {
      description: 'Writes the spec and labels of the Node.',
      initial: 'initializing',
      on: { 'api.response': 'failed', 'call.lost': 'failed' },
      after: { 'request timeout': 'failed' },
      states: {
        initializing: {
          description: 'One update sets the provider ID and labels, and removes the taint.',
          entry: 'update node',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: '#cloud-node.updatingAddresses' },
              { guard: 'update conflicted', target: 'rereading' },
            ],
          },
        },
        rereading: {
          description: 'A conflict is retried without another cloud call.',
          entry: 'get live node',
          on: { 'api.response': { guard: 'request succeeded', target: 'initializing', actions: 'store live node' } },
        },
        restoringLabels: {
          description: 'Copies the beta zone, region and instance type labels to the stable ones.',
          entry: 'patch labels',
          on: { 'api.response': { guard: 'request succeeded', target: '#cloud-node.synced' } },
        },
      },
    },
    updatingAddresses: {
      description: 'A failure is left to the periodic address refresh.',
      entry: 'patch addresses',
      exit: 'record Synced event',
      always: { guard: 'addresses are current', target: 'synced' },
      on: { 'api.response': 'synced', 'call.lost': 'synced' },
      after: { 'request timeout': 'synced' },
    },
    failed: {
      description: 'The taint stays, and no Event is recorded.',
      entry: 'requeue with backoff',
      always: 'idle',
    },
    synced: { description: 'The Node needs nothing more.', entry: 'finish sync', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One new node in the cloud node controller',
      states: {
        idle: 'Idle',
        fetchingMetadata: 'Ask the cloud: about the instance, if the Node has the uninitialized taint',
        initializing: 'Initialize the Node: set its provider ID and zone, and remove the taint',
        updatingAddresses: 'Write its addresses',
        synced: 'Done',
      },
      owns: { initializing: ['rereading'] },
      optional: ['fetchingMetadata', 'initializing', 'updatingAddresses'],
      arrows: {
        'idle > fetchingMetadata': 'a Node changes, or a retry',
        'fetchingMetadata > initializing': 'otherwise',
        'fetchingMetadata > idle': 'no match, or error: try again later',
        'initializing > updatingAddresses > synced': '',
      },
      sidePaths: ['restoringLabels', 'call.lost', 'request timeout'],
    },
  },
})
