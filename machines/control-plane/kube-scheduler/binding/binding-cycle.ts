/**
 * The binding cycle of one assumed pod (`bindingCycle` in schedule_one.go). It runs concurrently with the scheduling of
 * other pods. If it fails, the pod is removed from the scheduler cache and requeued.
 */
import { setup } from 'xstate'
import { contextFromInput, getMonotonicTime } from '#actor-model/contract'
import { isSuccessResponse, REQUEST_TIMEOUT_MS } from '#client/requests'
import { declareWaits } from '#protocol/causes'
import { getExtenderBindError, type SchedulerExtender } from '../extenders/extender.ts'
import { NO_VOLUME_BINDING_UPDATES } from '../volumes/volume-binder.ts'
import { bindingCycleActions, getNextVolumeUpdate, getVolumeBindingProgress } from './actions.ts'
import { type BindingCycleContext, type BindingCycleEvent, type BindingCycleInput, delay, when } from './types.ts'

const VOLUME_POLL_INTERVAL_MS = 1_000
const BIND_TIMEOUT_MS = 600_000

export const bindingCycleMachine = setup({
  types: { context: {} as BindingCycleContext, events: {} as BindingCycleEvent, input: {} as BindingCycleInput },
  delays: {
    'client rate limit': delay(({ sendAt }, _, clock) => Math.max(0, sendAt - getMonotonicTime(clock))),
    'request timeout': REQUEST_TIMEOUT_MS,
    'volume poll interval': VOLUME_POLL_INTERVAL_MS,
    'permit timeout': delay(({ permits }, _, clock) =>
      Math.max(
        0,
        permits.reduce((earliest, { until }) => Math.min(earliest, until), Number.POSITIVE_INFINITY) -
          getMonotonicTime(clock),
      ),
    ),
    'extender timeout': delay(({ binder }) => binder?.httpTimeoutMs ?? REQUEST_TIMEOUT_MS),
  },
  guards: {
    'all permits granted': when(({ permits }) => permits.length === 0),
    'extender handles binding': when(({ binder }) => binder !== undefined),
    'rate limiter allows request': when(({ sendAt }, _, clock) => sendAt <= getMonotonicTime(clock)),
    'extender bound the pod': when(
      'extender.response',
      ({ binder }, reply) => getExtenderBindError(binder as SchedulerExtender, reply) === undefined,
    ),
    'no volumes need binding': when(({ writes }) => writes.volumes.length + writes.claims.length === 0),
    'volume updates remain': when(({ writes, written }) => getNextVolumeUpdate(writes, written) !== undefined),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'all volumes are bound': when(
      'volumes.response',
      (context, response) => getVolumeBindingProgress(context, response) === 'bound',
    ),
    'volume binding is pending': when(
      'volumes.response',
      (context, response, clock) =>
        getVolumeBindingProgress(context, response) === 'waiting' && getMonotonicTime(clock) < context.giveUpAt,
    ),
  },
  actions: bindingCycleActions,
}).createMachine({
  id: 'binding-cycle',
  description: 'Binds the volumes of one scheduled pod, and then the pod.',
  context: contextFromInput((input: BindingCycleInput, clock) => ({
    writes: NO_VOLUME_BINDING_UPDATES,
    bindTimeoutMs: BIND_TIMEOUT_MS,
    permits: [],
    binder: undefined,
    sendAt: getMonotonicTime(clock) + input.waitMs,
    written: NO_VOLUME_BINDING_UPDATES,
    giveUpAt: Number.POSITIVE_INFINITY,
    failure: { reason: 'SchedulerError', message: '' },
    rejectedBy: [],
    ...input,
  })),
  initial: 'waitingOnPermit',
  states: {
    waitingOnPermit: {
      description: 'Waits until all Permit plugins allow the pod, or one rejects it or times out.',
      always: { guard: 'all permits granted', target: 'preBinding' },
      on: {
        'permit.allowed': { target: 'waitingOnPermit', reenter: true, actions: 'record granted permit' },
        'permit.rejected': { target: 'reportingFailure', actions: 'record permit rejection' },
      },
      after: { 'permit timeout': { target: 'reportingFailure', actions: 'record permit timeout' } },
    },
    preBinding: {
      description: 'Binds the volumes of the pod before the pod itself.',
      initial: 'checkingVolumes',
      states: {
        checkingVolumes: {
          always: [
            { guard: 'no volumes need binding', target: '#binding-cycle.waitingForRateLimiter' },
            { target: 'updatingVolumeOrClaim' },
          ],
        },
        updatingVolumeOrClaim: {
          description:
            'Sets claimRef on a PV or the selected node on a PVC. The PV controller and the provisioner complete the binding.',
          entry: 'update next PV or PVC',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'checkingRemainingUpdates', actions: 'record updated PV or PVC' },
              { target: '#binding-cycle.reportingFailure', actions: 'record volume update error' },
            ],
            'call.lost': {
              target: '#binding-cycle.reportingFailure',
              actions: 'record PreBind connection error',
            },
          },
          after: {
            'request timeout': {
              target: '#binding-cycle.reportingFailure',
              actions: 'record volume update timeout',
            },
          },
        },
        checkingRemainingUpdates: {
          always: [
            { guard: 'volume updates remain', target: 'updatingVolumeOrClaim' },
            { target: 'waitingForVolumes', actions: 'set volume binding deadline' },
          ],
        },
        waitingForVolumes: {
          description: 'Polls the volumes once per second, for ten minutes by default.',
          after: { 'volume poll interval': 'pollingVolumes' },
        },
        pollingVolumes: {
          entry: 'request volume status',
          on: {
            'volumes.response': [
              { guard: 'all volumes are bound', target: '#binding-cycle.waitingForRateLimiter' },
              { guard: 'volume binding is pending', target: 'waitingForVolumes' },
              { target: '#binding-cycle.reportingFailure', actions: 'record volume binding failure' },
            ],
            'call.lost': {
              target: '#binding-cycle.reportingFailure',
              actions: 'record PreBind connection error',
            },
          },
        },
      },
    },
    waitingForRateLimiter: {
      description: 'Waits for the client rate limiter (by default 50 QPS with a burst of 100).',
      always: [
        { guard: 'extender handles binding', target: 'bindingViaExtender' },
        { guard: 'rate limiter allows request', target: 'binding' },
      ],
      after: { 'client rate limit': 'binding' },
    },
    binding: {
      entry: 'create pod Binding',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'bound' },
          { target: 'reportingFailure', actions: 'record API error' },
        ],
        'call.lost': {
          target: 'reportingFailure',
          actions: 'record connection error',
          description:
            'The binding may have succeeded anyway. In that case the watch reports it and the pod is not retried.',
        },
      },
      after: { 'request timeout': { target: 'reportingFailure', actions: 'record request timeout' } },
    },
    bindingViaExtender: {
      entry: 'send bind request to extender',
      on: {
        'extender.response': [
          { guard: 'extender bound the pod', target: 'bound' },
          { target: 'reportingFailure', actions: 'record extender bind error' },
        ],
        'call.lost': { target: 'reportingFailure', actions: 'record connection error' },
      },
      after: { 'extender timeout': { target: 'reportingFailure', actions: 'record request timeout' } },
    },
    reportingFailure: {
      description: 'Has the scheduler unreserve and requeue the pod, and writes the failure to the pod status.',
      entry: ['report binding failure', 'set PodScheduled condition'],
      on: { 'api.response': 'failed', 'call.lost': 'failed' },
      after: { 'request timeout': 'failed' },
    },
    bound: { entry: 'report binding success', type: 'final' },
    failed: { type: 'final' },
  },
  meta: {
    ...declareWaits({
      'permit timeout': 'a Permit plugin that timed out',
      'volume poll interval': "the binding of the pod's volumes",
      'client rate limit': "the scheduler's rate limit",
      'extender timeout': 'a call of a scheduler extender that timed out',
    }),
    slide: {
      title: 'The binding cycle of kube-scheduler',
      states: {
        waitingOnPermit: 'Wait for permission: a node is chosen, but a plugin may hold the pod back',
        preBinding: 'Bind its volumes: if any are unbound, and wait for them',
        binding: "Bind the pod: the API server sets the pod's node",
        bound: "Bound: the node's kubelet takes over",
        reportingFailure: 'Give up the node: and queue the pod again',
      },
      owns: { binding: ['waitingForRateLimiter', 'bindingViaExtender'], reportingFailure: ['failed'] },
      arrows: {
        'waitingOnPermit > preBinding > binding > bound': '',
        'waitingOnPermit > reportingFailure': 'rejected, or timed out',
        'preBinding > reportingFailure': 'error, or timed out',
        'binding > reportingFailure': 'refused, or no answer',
      },
      sidePaths: ['call.lost', 'request timeout'],
    },
  },
})
