/**
 * The state machine that syncs one Deployment (`syncDeployment` in k8s.io/kubernetes/pkg/controller/deployment). Each
 * sync reads the informer caches and advances the rollout by one step.
 *
 * As upstream, status updates carry the cached resourceVersion, so a second update in the same sync fails with a
 * conflict and is retried by the next sync.
 */

import { initialContext } from '#actor-model/contract'
import type { ObjectReconcilerInput } from '#protocol/cache'
import { creatingReplicaSetState } from './states/creating-replica-set.ts'
import { finishingState } from './states/finishing.ts'
import { pausedDeploymentState } from './states/paused.ts'
import { preparingState } from './states/preparing.ts'
import { recreateStrategyState } from './states/recreating.ts'
import { rollingUpdateState } from './states/rolling.ts'
import { proportionalScalingState } from './states/scaling.ts'
import { deploymentSetup } from './states/setup.ts'
import { EMPTY_SYNC_STATE } from './sync.ts'

export const deploymentMachine = deploymentSetup.createMachine({
  id: 'deployment',
  context: initialContext((input: ObjectReconcilerInput) => ({ ...EMPTY_SYNC_STATE, ...input })),
  initial: 'idle',
  description:
    'Syncs one Deployment. Syncs never overlap. An unhandled API error or a timeout fails the sync, which is retried with backoff.',
  on: {
    'sync.requested': { target: '.preparing', actions: 'read state from caches' },
    'api.response': { target: '.backingOff', actions: 'requeue with backoff' },
    'call.lost': { target: '.backingOff', actions: 'requeue with backoff' },
  },
  states: {
    idle: { description: 'No rollout is in progress.', entry: 'clear sync state' },
    backingOff: {
      description:
        'The last sync failed. The work queue retries it with backoff up to 15 times, or when a watched object changes.',
      entry: 'clear sync state',
    },
    preparing: preparingState,
    choosingStrategy: {
      always: [
        { guard: 'deployment is being deleted', target: 'finishing.computingStatus' },
        { guard: 'deployment is paused', target: 'paused' },
        {
          guard: 'desired replicas changed',
          target: 'scaling',
          description:
            'An active ReplicaSet was sized for a different spec.replicas. Proportional scaling comes before the rollout.',
        },
        { guard: 'strategy is Recreate', target: 'recreating' },
        { target: 'rolling' },
      ],
    },
    paused: pausedDeploymentState,
    scaling: proportionalScalingState,
    recreating: recreateStrategyState,
    rolling: rollingUpdateState,
    creatingReplicaSet: creatingReplicaSetState,
    finishing: finishingState,
    deleted: { entry: 'report object deleted', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One sync of the Deployment controller',
      states: {
        idle: 'Idle',
        preparing: 'Claim ReplicaSets: adopt those that match',
        creatingReplicaSet: 'Create ReplicaSet: if the template is new',
        'rolling.scalingUpNew': 'Scale up new: within maxSurge',
        'rolling.scalingDownOld': 'Scale down old: within maxUnavailable',
        'recreating.scalingDownOld': 'Recreate: stop all, then start all',
        scaling: 'Scale ReplicaSets: in proportion',
        finishing: 'Finish: prune history, write status',
      },
      owns: {
        idle: ['rolling.waitingForPods', 'recreating.waitingForPods', 'waitingForOldPods', 'waitingToResume'],
        scaling: ['paused'],
        'recreating.scalingDownOld': ['checkingOldPods', 'recreating.scalingUpNew'],
        finishing: ['rejectingEmptySelector'],
      },
      optional: ['creatingReplicaSet'],
      arrows: {
        'idle > preparing': 'watch event or requeue',
        'preparing > creatingReplicaSet': 'otherwise, unless being deleted',
        'creatingReplicaSet > rolling.scalingUpNew': 'rolling update: may add pods',
        'creatingReplicaSet > rolling.scalingDownOld': 'rolling update: may remove pods',
        'preparing > recreating.scalingDownOld': 'Recreate strategy',
        'preparing > scaling': 'replicas changed, or paused',
        'creatingReplicaSet > finishing': '',
        'rolling.scalingUpNew > finishing': '',
        'rolling.scalingDownOld > finishing': '',
        'recreating.scalingDownOld > finishing': '',
        'scaling > finishing': '',
        'finishing > idle': '',
        'recreating.scalingDownOld > creatingReplicaSet': 'old pods are gone',
      },
      sidePaths: ['backingOff'],
    },
  },
})
