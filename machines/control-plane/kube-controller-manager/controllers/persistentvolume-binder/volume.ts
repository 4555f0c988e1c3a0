/**
 * Maintains the phase of one PersistentVolume and reclaims it when it is released (`syncVolume` in
 * k8s.io/kubernetes/pkg/controller/volume/persistentvolume).
 */
import { setup } from 'xstate'
import { initialContext } from '#actor-model/contract'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ObjectReconcilerInput } from '#protocol/cache'
import {
  EMPTY_SYNC_STATE,
  persistentVolumeActions,
  persistentVolumeGuards,
  type VolumeSyncContext,
  type VolumeSyncEvent,
} from './volume-actions.ts'

const onRequestTimeout = {
  'request timeout': {
    target: '#persistent-volume.idle',
    actions: ['cancel request', 'finish sync and requeue if volume needs more work'],
  },
} as const

export const persistentVolumeMachine = setup({
  types: { context: {} as VolumeSyncContext, events: {} as VolumeSyncEvent, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: persistentVolumeGuards,
  actions: persistentVolumeActions,
}).createMachine({
  id: 'persistent-volume',
  description: 'Maintains the phase of one volume, and reclaims it once it is released.',
  context: initialContext((input: ObjectReconcilerInput) => ({ ...input, ...EMPTY_SYNC_STATE })),
  initial: 'idle',
  on: {
    'api.response': [
      { guard: 'update conflict', target: '.idle', actions: 'requeue with backoff' },
      { target: '.idle', actions: 'finish sync and requeue if volume needs more work' },
    ],
    'call.lost': { target: '.idle', actions: 'finish sync and requeue if volume needs more work' },
  },
  states: {
    idle: {
      entry: 'clear sync state',
      on: { 'sync.requested': { target: 'deciding', actions: 'read volume and claim from cache' } },
    },
    deciding: {
      always: [
        { guard: 'volume not found', target: 'notFound' },
        { guard: 'claim needs live check', target: 'fetchingClaim' },
        { target: 'evaluating' },
      ],
    },
    fetchingClaim: {
      description: 'Reads the live claim, because releasing a volume based on a stale cache could destroy data.',
      entry: 'get live claim',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'evaluating', actions: 'store claim' },
          { guard: 'claim not found', target: 'evaluating', actions: 'store claim' },
        ],
      },
      after: onRequestTimeout,
    },
    evaluating: {
      always: [
        { guard: 'volume is unclaimed', target: 'checkingPhase', actions: 'set desired phase Available' },
        { guard: 'claim is bound to volume', target: 'checkingPhase', actions: 'set desired phase Bound' },
        { guard: 'claim not bound yet', target: 'idle', actions: 'finish sync and requeue if volume needs more work' },
        {
          guard: 'volumeMode mismatch',
          target: 'idle',
          actions: ['record VolumeMismatch events', 'finish sync and requeue if volume needs more work'],
        },
        { guard: 'claim bound to another volume', target: 'unbinding' },
        { guard: 'volume is Released or Failed', target: 'reclaiming', actions: 'set desired phase Released' },
        { target: 'checkingPhase', actions: 'set desired phase Released' },
      ],
    },
    checkingPhase: {
      always: [
        { guard: 'phase is up to date', target: 'idle', actions: 'finish sync and requeue if volume needs more work' },
        { target: 'updatingStatus' },
      ],
    },
    updatingStatus: {
      entry: 'update volume phase',
      on: {
        'api.response': [
          {
            guard: 'request succeeded',
            target: 'statusUpdated',
            actions: ['store volume', 'record event if reclaim failed'],
          },
        ],
      },
      after: onRequestTimeout,
    },
    statusUpdated: {
      always: [
        { guard: 'volume is Released', target: 'reclaiming' },
        { target: 'idle', actions: 'finish sync and requeue if volume needs more work' },
      ],
    },
    reclaiming: {
      description: 'Applies the reclaim policy: Retain, Recycle or Delete.',
      always: [
        { guard: 'provisioner deletes the volume', target: 'leavingToProvisioner' },
        {
          guard: 'volume is retained',
          target: 'idle',
          actions: 'finish sync and requeue if volume needs more work',
        },
        { guard: 'volume can be deleted', target: 'deleting' },
        { guard: 'volume can be recycled', target: 'unbinding', actions: 'record VolumeRecycled event' },
        { target: 'checkingPhase', actions: 'set desired phase Failed' },
      ],
    },
    leavingToProvisioner: {
      description: 'An external provisioner watches for its Released volumes, and deletes them.',
      always: { target: 'idle', actions: 'finish sync and requeue if volume needs more work' },
    },
    deleting: {
      entry: 'delete volume',
      on: { 'api.response': { target: 'idle', actions: 'finish sync and requeue if volume needs more work' } },
      after: onRequestTimeout,
    },
    unbinding: {
      entry: 'unbind volume',
      on: {
        'api.response': [
          {
            guard: 'request succeeded',
            target: 'checkingPhase',
            actions: ['store volume', 'set desired phase Available'],
          },
        ],
      },
      after: onRequestTimeout,
    },
    notFound: { entry: 'report object deleted', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One sync of a PersistentVolume',
      states: {
        idle: 'Idle',
        evaluating: 'Check its claim: none, bound or deleted',
        updatingStatus: 'Update phase: Available, Bound, Released or Failed',
        reclaiming: 'Reclaim: by its policy',
        deleting: 'Delete the volume: or leave that to its provisioner',
        unbinding: 'Unbind the volume: so that it is Available again',
      },
      owns: { updatingStatus: ['checkingPhase'], evaluating: ['fetchingClaim'], deleting: ['leavingToProvisioner'] },
      optional: ['updatingStatus'],
      arrows: {
        'idle > evaluating': 'watch event or requeue',
        'evaluating > updatingStatus': '',
        'updatingStatus > reclaiming': 'claim deleted',
        'updatingStatus > idle': 'otherwise',
        'reclaiming > deleting': 'Delete',
        'reclaiming > unbinding': 'Recycle',
        'reclaiming > idle': 'Retain',
        'deleting > idle': '',
        'unbinding > updatingStatus': '',
      },
      sidePaths: ['call.lost', 'request timeout'],
    },
  },
})
