/** Creates the objects of the add-ons, like `kubeadm init phase addon`. It does so once: deleted objects stay deleted. */

import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  syncDisk,
  writeDisk,
} from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { getOwnProperty } from '#base/collections/own-property'
import {
  buildGetRequest,
  buildListRequest,
  buildPatchRequest,
  getErrorReason,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
} from '#client/requests'
import type { AddonInstallerInput } from '#protocol/addon-installer'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import type { ApiObject, Node } from '#protocol/objects'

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

type KeyedObject = ApiObject & Partial<Record<(typeof KEY_FIELDS)[number], Readonly<Record<string, string>>>>
const KEY_FIELDS = ['data', 'stringData', 'binaryData'] as const

/**
 * Returns the entries of a Secret or ConfigMap that its live copy lacks, by field. An empty value counts as missing,
 * because a Secret of the type `kubernetes.io/tls` must have its keys even before a program fills them.
 */
function findMissingEntries({ body }: ApiRequest, live: KeyedObject | undefined) {
  const isMissing = (key: string) => !KEY_FIELDS.some((field) => getOwnProperty(live?.[field], key))
  return KEY_FIELDS.flatMap((field) => {
    const entries = Object.entries((body as KeyedObject)[field] ?? {})
    const missing = entries.filter(([key, value]) => value !== '' && isMissing(key))
    return missing.length === 0 ? [] : [[field, Object.fromEntries(missing)] as const]
  })
}

const toTarget = ({ resource, namespace, name = '' }: ApiRequest) => ({ resource, namespace, name })

/** The `resourceVersion` keeps the patch from overwriting a key that someone else has just added. */
function addMissingKeys({ apiserver, requests }: AddonInstallerInput, live: KeyedObject) {
  const request = requests[0] as ApiRequest
  const metadata = { resourceVersion: live.metadata.resourceVersion }
  const patch = { metadata, ...Object.fromEntries(findMissingEntries(request, live)) }
  return call(apiserver, buildPatchRequest(request.user, toTarget(request), 'merge', patch))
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
    'existing object may lack keys': when('api.response', ({ addsMissingKeys, requests }, response) => {
      const request = requests[0] as ApiRequest
      if (!addsMissingKeys || !isDuplicate(response)) return false
      return ['secrets', 'configmaps'].includes(request.resource) && findMissingEntries(request, undefined).length > 0
    }),
    'object lacks keys': when('api.response', ({ requests }, response) => {
      if (!isSuccessResponse(response)) return false
      return findMissingEntries(requests[0] as ApiRequest, response.object as KeyedObject).length > 0
    }),
    'request succeeded': when('api.response', (_, response) => isSuccessResponse(response)),
    'keys are invalid': when('api.response', (_, response) => getErrorReason(response) === 'Invalid'),
    'object exists': when('api.response', (_, response) => isSuccessResponse(response) || isDuplicate(response)),
  },
  actions: {
    'create next object': effect(({ apiserver, requests }) => call(apiserver, requests[0] as ApiRequest)),
    'get existing object': effect(({ apiserver, requests }) => {
      const request = requests[0] as ApiRequest
      return call(apiserver, buildGetRequest(request.user, toTarget(request)))
    }),
    'patch missing keys': effect('api.response', (context, { object }) =>
      addMissingKeys(context, object as KeyedObject),
    ),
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
  description:
    'Creates the objects of an add-on such as CoreDNS, one at a time. It also creates the objects that a simulated image is declared to create.',
  meta: {
    ...declareWaits({
      'node startup timeout': "kubeadm's time limit for the nodes to start",
      'retry period': "kubeadm's retry of a request",
    }),
    slide: {
      title: 'How the objects of an add-on, such as CoreDNS, are installed',
      states: {
        checking: 'Take the next object',
        waitingForNodes: 'Wait for the nodes: at most 30 s, so that pods can spread',
        creating: 'Create the object: unless it exists',
        readingKeys: 'Add missing entries: and keep those that have a value',
        installed: 'Installed',
      },
      owns: { readingKeys: ['addingKeys'] },
      arrows: {
        'checking > waitingForNodes': 'a Deployment, if there are several nodes',
        'checking > creating': 'any other object',
        'checking > installed': 'none is left',
        'waitingForNodes > creating': '',
        'creating > checking': 'done',
        'creating > readingKeys': 'a Secret or ConfigMap is to be filled',
        'readingKeys > checking': '',
      },
      sidePaths: ['waiting'],
    },
  },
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
          { guard: 'existing object may lack keys', target: 'readingKeys' },
          { guard: 'object exists', target: 'checking', actions: 'dequeue object' },
          { target: 'waiting', actions: 'report rejection' },
        ],
        'call.lost': 'waiting',
      },
      after: { 'request timeout': { target: 'waiting', actions: 'cancel request' } },
    },
    readingKeys: {
      description: 'The Secret or ConfigMap exists, but a chart may have shipped it empty for its program to fill.',
      entry: 'get existing object',
      on: {
        'api.response': [
          { guard: 'object lacks keys', target: 'addingKeys', actions: 'patch missing keys' },
          { guard: 'request succeeded', target: 'checking', actions: 'dequeue object' },
          { target: 'waiting' },
        ],
        'call.lost': 'waiting',
      },
      after: { 'request timeout': { target: 'waiting', actions: 'cancel request' } },
    },
    addingKeys: {
      description: 'The keys that have a value keep it.',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'checking', actions: 'dequeue object' },
          {
            guard: 'keys are invalid',
            target: 'checking',
            actions: ['report rejection', 'dequeue object'],
            description: 'The object is immutable, for example, so a retry would fail too.',
          },
          { target: 'waiting' },
        ],
        'call.lost': 'waiting',
      },
      after: { 'request timeout': { target: 'waiting', actions: 'cancel request' } },
    },
    waiting: { description: 'The API server is not available yet.', after: { 'retry period': 'creating' } },
    installed: { tags: 'at rest', entry: 'persist installed flag' },
  },
})
