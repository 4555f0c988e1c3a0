/** Creates the objects of the add-ons, like `kubeadm init phase addon`. It does so once: deleted objects stay deleted. */

import { setup } from 'xstate'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { getErrorReason, isSuccessResponse, REQUEST_TIMEOUT_MS } from '#client/requests'
import type { AddonInstallerInput } from '#protocol/addon-installer'
import type { ApiRequest, ApiResponse } from '#protocol/api'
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

export const addonInstallerMachine = setup({
  types: { context: {} as AddonInstallerInput, events: {} as Events, input: {} as AddonInstallerInput },
  delays: { 'retry period': 500, 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'all objects exist': when(({ requests }) => requests.length === 0),
    'object exists': when('api.response', (_, response) => isSuccessResponse(response) || isDuplicate(response)),
  },
  actions: {
    'create next object': effect(({ apiserver, requests }) => call(apiserver, requests[0] as ApiRequest)),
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
    checking: { always: [{ guard: 'all objects exist', target: 'installed' }, { target: 'creating' }] },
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
