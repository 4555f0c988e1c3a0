/**
 * Binds one PersistentVolumeClaim to a volume (`syncClaim` in
 * k8s.io/kubernetes/pkg/controller/volume/persistentvolume). The volume's `claimRef` is written before the claim's
 * `volumeName`.
 */
import { setup } from 'xstate'
import { initialContext } from '#actor-model/contract'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ObjectReconcilerInput } from '#protocol/cache'
import {
  type ClaimSyncContext,
  type ClaimSyncEvent,
  claimBindingActions,
  claimBindingGuards,
  EMPTY_SYNC_STATE,
} from './claim-actions.ts'

const onRequestTimeout = {
  'request timeout': {
    target: '#persistent-volume-claim.idle',
    actions: ['cancel request', 'finish and resync'],
  },
} as const

export const persistentVolumeClaimMachine = setup({
  types: { context: {} as ClaimSyncContext, events: {} as ClaimSyncEvent, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: claimBindingGuards,
  actions: claimBindingActions,
}).createMachine({
  id: 'persistent-volume-claim',
  description: 'Binds one claim to a volume, or requests a new volume for it.',
  context: initialContext((input: ObjectReconcilerInput) => ({
    ...input,
    ...EMPTY_SYNC_STATE,
    lastWrittenVersion: '',
  })),
  initial: 'idle',
  on: {
    'api.response': [
      {
        guard: 'update conflict',
        target: '.idle',
        actions: 'requeue with backoff',
        description: 'The cache was stale. Retries without waiting for the periodic resync.',
      },
      { target: '.idle', actions: 'finish and resync' },
    ],
    'call.lost': { target: '.idle', actions: 'finish and resync' },
  },
  states: {
    idle: {
      description: 'An unbound claim is resynced every 15 s. A new available volume does not trigger a sync.',
      entry: 'clear sync state',
      on: { 'sync.requested': { target: 'deciding', actions: 'evaluate claim' } },
    },
    deciding: {
      always: [
        { guard: 'claim not found', target: 'notFound' },
        { guard: 'informer cache is stale', target: 'idle', actions: 'finish sync' },
        { guard: 'matching volume found', target: 'binding' },
        { guard: 'claim needs default class', target: 'assigningDefaultClass' },
        {
          guard: 'provisioner annotation is set',
          target: 'idle',
          actions: ['record ExternalProvisioning event', 'finish and resync unless bound'],
        },
        { guard: 'claim needs provisioning', target: 'requestingProvisioning' },
        {
          guard: 'status is up to date',
          target: 'idle',
          actions: ['record event if claim is pending', 'finish and resync unless bound'],
        },
        { target: 'updatingStatus', actions: 'record event if claim is pending' },
      ],
    },
    binding: {
      always: [
        { guard: 'volume claimRef needs update', target: 'reserving' },
        { guard: 'volume phase is not Bound', target: 'markingVolume' },
        { guard: 'claim not bound to volume', target: 'settingVolumeName' },
        { guard: 'status is up to date', target: 'idle', actions: 'finish and resync unless bound' },
        { target: 'updatingStatus' },
      ],
    },
    reserving: {
      description: 'Writing claimRef reserves the volume for this claim, even if the controller then crashes.',
      entry: 'set volume claimRef',
      on: { 'api.response': { guard: 'request succeeded', target: 'binding', actions: 'store volume' } },
      after: onRequestTimeout,
    },
    markingVolume: {
      entry: 'set volume phase to Bound',
      on: { 'api.response': { guard: 'request succeeded', target: 'binding', actions: 'store volume' } },
      after: onRequestTimeout,
    },
    settingVolumeName: {
      entry: 'set claim volumeName',
      on: { 'api.response': { guard: 'request succeeded', target: 'binding', actions: 'store claim' } },
      after: onRequestTimeout,
    },
    updatingStatus: {
      entry: 'update claim status',
      on: {
        'api.response': {
          guard: 'request succeeded',
          target: 'idle',
          actions: ['store claim', 'record event if claim is lost', 'finish and resync unless bound'],
        },
      },
      after: onRequestTimeout,
    },
    assigningDefaultClass: {
      description: 'The claim was created before a default StorageClass existed.',
      entry: 'set default storage class',
      on: {
        'api.response': {
          guard: 'request succeeded',
          target: 'idle',
          actions: ['store claim', 'finish sync'],
        },
      },
      after: onRequestTimeout,
    },
    requestingProvisioning: {
      entry: 'set provisioner annotation',
      on: {
        'api.response': [
          {
            guard: 'request succeeded',
            target: 'idle',
            actions: ['store claim', 'record ExternalProvisioning event', 'finish and resync unless bound'],
          },
          { target: 'idle', actions: ['record ProvisioningFailed event', 'finish and resync unless bound'] },
        ],
      },
      after: onRequestTimeout,
    },
    notFound: { entry: 'report object deleted', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One claim in the volume binder',
      states: {
        idle: 'Idle',
        deciding: 'Find a volume: of the right class, size and access mode',
        requestingProvisioning: 'Ask for a volume: from the provisioner of the StorageClass',
        reserving: 'Bind: reserve the volume, then name it in the claim',
        updatingStatus: 'Write status: Pending, Bound or Lost, if it changed',
      },
      owns: { reserving: ['binding', 'markingVolume', 'settingVolumeName'] },
      optional: ['updatingStatus'],
      arrows: {
        'idle > deciding': 'watch event or requeue',
        'deciding > reserving': 'a volume fits, or is already bound',
        'deciding > requestingProvisioning': 'none fits, and it is time to provision one',
        'deciding > updatingStatus': 'otherwise',
        'reserving > updatingStatus > idle': '',
        'requestingProvisioning > idle': 'the claim stays Pending',
      },
      sidePaths: ['assigningDefaultClass', 'call.lost', 'request timeout'],
    },
  },
})
