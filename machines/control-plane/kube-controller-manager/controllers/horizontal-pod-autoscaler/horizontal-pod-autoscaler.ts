/**
 * The state machine that syncs one HorizontalPodAutoscaler (`HorizontalController.reconcileAutoscaler` in
 * k8s.io/kubernetes/pkg/controller/podautoscaler). A sync reads the target's scale, computes the desired replicas from
 * metrics and rescales the target.
 */
import { setup } from 'xstate'
import { initialContext } from '#actor-model/contract'
import type { DiscoveredResource } from '#client/discovery'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ObjectReconcilerInput } from '#protocol/cache'
import { hpaActions, SCALING_CAUSES } from './actions.ts'
import { hpaGuards } from './guards.ts'
import { EMPTY_HPA_HISTORY } from './history.ts'
import { createHpaTargetActions, hpaMetricActions, METRIC_CAUSES } from './read-actions.ts'
import { EMPTY_SYNC_STATE, type HpaSyncContext, type HpaSyncEvent } from './sync.ts'

const onRequestTimeout = {
  'request timeout': { target: '#horizontal-pod-autoscaler.finishingSync', actions: 'cancel request' },
} as const

/**
 * Creates the HPA state machine.
 *
 * @param customKinds Custom resource kinds from the cluster options, in addition to those defined by CRDs.
 */
export const createHpaMachine = (customKinds: readonly DiscoveredResource[]) =>
  setup({
    types: { context: {} as HpaSyncContext, events: {} as HpaSyncEvent, input: {} as ObjectReconcilerInput },
    delays: { 'request timeout': REQUEST_TIMEOUT_MS },
    guards: hpaGuards,
    actions: { ...createHpaTargetActions(customKinds), ...hpaMetricActions, ...hpaActions },
  }).createMachine({
    id: 'horizontal-pod-autoscaler',
    context: initialContext((input: ObjectReconcilerInput) => ({
      ...EMPTY_SYNC_STATE,
      history: EMPTY_HPA_HISTORY,
      ...input,
    })),
    initial: 'idle',
    description:
      'Syncs one HorizontalPodAutoscaler. There is no backoff: the next sync starts one sync period later, even after an error.',
    on: { 'call.lost': '.finishingSync' },
    states: {
      idle: {
        entry: 'clear sync state',
        on: { 'sync.requested': { target: 'resolvingTarget', actions: 'resolve scaleTargetRef' } },
      },
      resolvingTarget: {
        always: [
          { guard: 'HPA not found', target: 'deleted' },
          {
            guard: 'target kind is unknown',
            target: 'syncingStatus',
            actions: 'report unknown target kind',
          },
          { target: 'gettingScale' },
        ],
      },
      gettingScale: {
        entry: 'get scale subresource',
        on: {
          'api.response': [
            { guard: 'request succeeded', target: 'validatingScale', actions: 'store current scale' },
            { target: 'syncingStatus', actions: 'report FailedGetScale' },
          ],
        },
        after: onRequestTimeout,
      },
      validatingScale: {
        description: 'Handles the cases that do not depend on metrics.',
        always: [
          { guard: 'target is scaled to zero', target: 'syncingStatus', actions: 'report ScalingDisabled' },
          {
            guard: 'replicas below min or above max',
            target: 'scalingTarget',
            actions: 'clamp replicas to min and max',
          },
          {
            guard: 'selector is missing or invalid',
            target: 'syncingStatus',
            actions: 'report InvalidSelector',
          },
          { target: 'collectingMetrics' },
        ],
      },
      collectingMetrics: {
        description: 'Fetches the samples for each metric, then the pods that they describe.',
        initial: 'selectingNextMetric',
        states: {
          selectingNextMetric: {
            always: [{ guard: 'more metrics to fetch', target: 'fetchingMetric' }, { target: 'readingCaches' }],
          },
          fetchingMetric: {
            description:
              'Lists pod metrics from the resource metrics API. An API error is stored as the result for that metric.',
            entry: 'fetch next metric',
            on: {
              'api.response': { target: 'selectingNextMetric', actions: 'store metric samples', meta: METRIC_CAUSES },
            },
            after: onRequestTimeout,
          },
          readingCaches: {
            description: 'Reads the informer caches of pods and of the workloads that other HPAs target.',
            entry: 'request pod and workload caches',
            exit: 'cancel request',
            always: { guard: 'all caches received', target: 'done' },
            on: { 'cache.response': { actions: 'store cache' } },
          },
          done: { type: 'final' },
        },
        onDone: 'computingReplicas',
      },
      computingReplicas: {
        description: 'Computes the desired replicas, and completes only if the target must be rescaled.',
        initial: 'checkingSelectorOverlap',
        states: {
          checkingSelectorOverlap: {
            always: [
              {
                guard: 'another HPA selects the same pods',
                target: '#horizontal-pod-autoscaler.syncingStatus',
                actions: 'report AmbiguousSelector',
              },
              { target: 'comparingReplicas', actions: 'compute desired replicas' },
            ],
          },
          comparingReplicas: {
            always: [
              { guard: 'desired replicas unknown', target: '#horizontal-pod-autoscaler.syncingStatus' },
              {
                guard: 'desired equals current replicas',
                target: '#horizontal-pod-autoscaler.syncingStatus',
                actions: 'keep current replicas',
              },
              { target: 'done' },
            ],
          },
          done: { type: 'final' },
        },
        onDone: 'scalingTarget',
      },
      scalingTarget: {
        entry: 'update scale subresource',
        on: {
          'api.response': [
            { guard: 'request succeeded', target: 'syncingStatus', actions: 'report SuccessfulRescale' },
            { target: 'syncingStatus', actions: 'report FailedRescale' },
          ],
        },
        after: onRequestTimeout,
      },
      syncingStatus: {
        description: 'Writes the metrics, replica counts and conditions to the status, if they changed.',
        initial: 'checkingStatus',
        states: {
          checkingStatus: {
            always: [{ guard: 'status is up to date', target: 'done' }, { target: 'updatingStatus' }],
          },
          updatingStatus: {
            entry: 'update status',
            on: {
              'api.response': [
                { guard: 'request succeeded', target: 'done' },
                { target: 'done', actions: 'emit FailedUpdateStatus event' },
              ],
            },
            after: onRequestTimeout,
          },
          done: { type: 'final' },
        },
        onDone: 'finishingSync',
      },
      finishingSync: { entry: 'finish sync', always: 'idle' },
      deleted: { entry: 'report object deleted', type: 'final' },
    },
    meta: {
      ...SCALING_CAUSES,
      slide: {
        title: 'One sync of the HorizontalPodAutoscaler controller',
        states: {
          idle: 'Idle',
          gettingScale: 'Read scale: current replicas of the target',
          collectingMetrics: 'Get metrics: of its pods',
          computingReplicas: 'Compute: replicas × usage ÷ target, then stabilize and limit',
          scalingTarget: 'Scale target',
          syncingStatus: 'Write status',
        },
        optional: ['gettingScale', 'collectingMetrics', 'computingReplicas'],
        arrows: {
          'idle > gettingScale': 'every 15 s',
          'gettingScale > collectingMetrics > computingReplicas': '',
          'gettingScale > scalingTarget': 'below min or above max',
          'computingReplicas > scalingTarget': 'differs',
          'computingReplicas > syncingStatus': 'same count, or no metrics',
          'scalingTarget > syncingStatus > idle': '',
        },
      },
    },
  })
