/** States that every sync passes through before it scales a ReplicaSet. */

import { createClaimingState } from '#client/controller/claiming'
import { deploymentSetup, failSyncOnRequestTimeout } from './setup.ts'

export const preparingState = deploymentSetup.createStateConfig({
  description: 'Claims ReplicaSets, then updates the paused condition and the revision.',
  initial: 'startingSync',
  states: {
    startingSync: {
      always: [
        { guard: 'deployment not found', target: '#deployment.deleted' },
        { guard: 'selector is empty', target: 'rejectingEmptySelector' },
        { target: 'claimingReplicaSets' },
      ],
    },
    rejectingEmptySelector: {
      description: 'An empty selector would match every pod, so the sync only acknowledges the spec.',
      initial: 'warning',
      states: {
        warning: {
          entry: 'emit SelectingAll event',
          always: [
            { guard: 'observedGeneration is up to date', target: 'done' },
            { target: 'updatingObservedGeneration' },
          ],
        },
        updatingObservedGeneration: {
          entry: ['set observedGeneration', 'write status changes'],
          on: { 'api.response': { guard: 'request succeeded', target: 'done' } },
          after: failSyncOnRequestTimeout,
        },
        done: { type: 'final' },
      },
      onDone: { target: '#deployment.idle', actions: 'finish sync' },
    },
    claimingReplicaSets: createClaimingState({
      owner: 'Deployment',
      dependents: 'ReplicaSets',
      getLiveOwner: 'get live deployment',
      onRequestTimeout: failSyncOnRequestTimeout,
      onDone: 'checkingPausedCondition',
    }),
    checkingPausedCondition: {
      always: [
        { guard: 'deployment is being deleted', target: 'syncingRevision' },
        { guard: 'paused condition is outdated', target: 'updatingPausedCondition' },
        { target: 'syncingRevision' },
      ],
    },
    updatingPausedCondition: {
      entry: ['set paused condition', 'write status changes'],
      on: { 'api.response': { guard: 'request succeeded', target: 'syncingRevision' } },
      after: failSyncOnRequestTimeout,
    },
    syncingRevision: {
      always: [
        { guard: 'new replica set needs annotations', target: 'annotatingNewReplicaSet' },
        { guard: 'deployment revision is outdated', target: 'updatingRevision' },
        { target: 'done' },
      ],
    },
    annotatingNewReplicaSet: {
      description:
        'During a rollout, even a successful update requeues the sync: the cached ReplicaSet is now stale, so a second write would conflict.',
      entry: 'annotate new replica set',
      on: {
        'api.response': {
          guard: 'annotation written and deployment is paused or being deleted',
          target: 'done',
          actions: 'store updated replica set',
        },
      },
      after: failSyncOnRequestTimeout,
    },
    updatingRevision: {
      entry: ['set deployment revision', 'write status changes'],
      on: { 'api.response': { guard: 'request succeeded', target: 'done' } },
      after: failSyncOnRequestTimeout,
    },
    done: { type: 'final' },
  },
  onDone: '#deployment.choosingStrategy',
})
