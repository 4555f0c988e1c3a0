/** Creates the objects of the add-ons, like `kubeadm init phase addon`. It does so once: deleted objects stay deleted. */

import { setup } from 'xstate'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { buildListRequest, getErrorReason, isSuccessResponse, REQUEST_TIMEOUT_MS } from '#client/requests'
import type { AddonInstallerInput } from '#protocol/addon-installer'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { Node } from '#protocol/objects'
import {
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  syncDisk,
  writeDisk,
} from '#runtime/actor/contract'

type Events = ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<AddonInstallerInput, Events>()

/** A Service with a fixed cluster IP conflicts with its own earlier copy before the name is checked. */
const isDuplicate = (response: ApiResponse): boolean =>
  getErrorReason(response) === 'AlreadyExists' || response.status?.message?.includes('already allocated') === true

const STARTUP_TAINTS = [
  'node.kubernetes.io/not-ready',
  'node.kubernetes.io/network-unavailable',
  'node.cloudprovider.kubernetes.io/uninitialized',
]
const hasStarted = ({ spec }: Node): boolean => !spec?.taints?.some(({ key }) => STARTUP_TAINTS.includes(key))

function listRealNodes({ apiserver, requests }: AddonInstallerInput) {
  const request = buildListRequest((requests[0] as ApiRequest).user, { resource: 'nodes' })
  return call(apiserver, { ...request, options: { resourceVersion: '0', labelSelector: 'type!=kwok' } })
}

export const addonInstallerMachine = setup({
  types: { context: {} as AddonInstallerInput, events: {} as Events, input: {} as AddonInstallerInput },
  delays: { 'retry period': 500, 'node startup timeout': 30_000, 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'all objects exist': when(({ requests }) => requests.length === 0),
    'next object needs the nodes': when(
      ({ requests, nodeCount = 0 }) => nodeCount > 1 && requests[0]?.resource === 'deployments.apps',
    ),
    'nodes have started': when('api.response', ({ nodeCount = 0 }, { list }) => {
      const nodes = (list?.objects.values() ?? []) as readonly Node[]
      return nodes.filter(hasStarted).length >= nodeCount
    }),
    'object exists': when('api.response', (_, response) => isSuccessResponse(response) || isDuplicate(response)),
  },
  actions: {
    'create next object': effect(({ apiserver, requests }) => call(apiserver, requests[0] as ApiRequest)),
    'list nodes': effect(listRealNodes),
    'dequeue object': update(({ requests }) => ({ requests: requests.slice(1) })),
    'report rejection': effect('api.response', ({ rejection }, { code, status }) =>
      rejection === undefined || code >= 429
        ? []
        : recordSimulatorAssumption({ ...rejection, detail: `creates: ${status?.message}` }),
    ),
    'cancel request': effect(() => closeChannel()),
    'persist installed flag': effect(() => [writeDisk('installed', true), syncDisk()]),
  },
}).createMachine({
  id: 'addon-installer',
  description: 'Creates the objects of an add-on or of a container profile.',
  context: contextFromInput((input: AddonInstallerInput, { disk }) =>
    disk?.has('installed') ? { ...input, requests: [] } : input,
  ),
  initial: 'checking',
  states: {
    checking: {
      always: [
        { guard: 'all objects exist', target: 'installed' },
        { guard: 'next object needs the nodes', target: 'waitingForNodes' },
        { target: 'creating' },
      ],
    },
    waitingForNodes: {
      description: 'The scheduler can spread pods only over the nodes that have started.',
      initial: 'listing',
      after: { 'node startup timeout': { target: 'creating', actions: 'cancel request' } },
      states: {
        listing: {
          entry: 'list nodes',
          on: {
            'api.response': [
              { guard: 'nodes have started', target: '#addon-installer.creating' },
              { target: 'pausing' },
            ],
            'call.lost': 'pausing',
          },
        },
        pausing: { after: { 'retry period': 'listing' } },
      },
    },
    creating: {
      entry: 'create next object',
      on: {
        'api.response': [
          { guard: 'object exists', target: 'checking', actions: 'dequeue object' },
          { target: 'waiting', actions: 'report rejection' },
        ],
        'call.lost': 'waiting',
      },
      after: { 'request timeout': { target: 'waiting', actions: 'cancel request' } },
    },
    waiting: { description: 'The API server is not available yet.', after: { 'retry period': 'creating' } },
    installed: { tags: 'at rest', entry: 'persist installed flag' },
  },
})
