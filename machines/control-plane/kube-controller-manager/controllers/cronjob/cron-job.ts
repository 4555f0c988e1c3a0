/**
 * The state machine that syncs one CronJob (`ControllerV2.sync` in k8s.io/kubernetes/pkg/controller/cronjob). A sync
 * cleans up finished Jobs, then creates a Job for the most recent due run if the concurrency policy allows it.
 */
import { setup } from 'xstate'
import { initialContext } from '#actor-model/contract'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ObjectReconcilerInput } from '#protocol/cache'
import { cronJobActions } from './actions.ts'
import { cronJobGuards } from './guards.ts'
import { type CronJobSyncContext, type CronJobSyncEvent, EMPTY_SYNC_STATE } from './sync.ts'

const onRequestTimeout = {
  'request timeout': { target: '#cronjob.backingOff', actions: ['cancel request', 'requeue with backoff'] },
} as const

export const cronJobMachine = setup({
  types: { context: {} as CronJobSyncContext, events: {} as CronJobSyncEvent, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: cronJobGuards,
  actions: cronJobActions,
}).createMachine({
  id: 'cronjob',
  context: initialContext((input: ObjectReconcilerInput) => ({ ...EMPTY_SYNC_STATE, schedule: undefined, ...input })),
  initial: 'idle',
  description:
    'Syncs one CronJob. Syncs never overlap. An unhandled API error or a timeout fails the sync, which is retried with backoff.',
  on: {
    'sync.requested': { target: '.startingSync', actions: 'read state from caches' },
    'api.response': { target: '.backingOff', actions: 'requeue with backoff' },
    'call.lost': { target: '.backingOff', actions: 'requeue with backoff' },
  },
  states: {
    idle: { entry: 'clear sync state' },
    backingOff: {
      description: 'The last sync failed. The work queue retries it with backoff.',
      entry: 'clear sync state',
    },
    startingSync: {
      always: [
        { guard: 'cronjob not found', target: 'deleted' },
        {
          guard: 'schedule changed',
          target: 'finishingSync',
          actions: 'requeue for next run',
          description: 'This sync does not start runs that the new schedule places in the past.',
        },
        { target: 'cleaningUpJobs' },
      ],
    },
    cleaningUpJobs: {
      description: 'Enforces the history limits, and removes finished and missing Jobs from status.active.',
      initial: 'checkingUnexpectedJobs',
      states: {
        checkingUnexpectedJobs: {
          always: [
            { guard: 'running job not in active list', target: 'gettingLiveCronJob' },
            { target: 'checkingHistoryLimits' },
          ],
        },
        gettingLiveCronJob: {
          description:
            'The controller may have created the unexpected Job itself: the cached CronJob status can be stale.',
          entry: 'get live cronjob',
          on: {
            'api.response': [
              {
                guard: 'request succeeded',
                target: 'checkingHistoryLimits',
                actions: ['store live cronjob', 'emit UnexpectedJob events'],
              },
            ],
          },
          after: onRequestTimeout,
        },
        checkingHistoryLimits: {
          always: [
            { guard: 'history limit exceeded', target: 'deletingFinishedJob' },
            { target: 'processingFinishedJobs' },
          ],
        },
        deletingFinishedJob: {
          entry: 'delete oldest finished job',
          on: { 'api.response': { target: 'checkingHistoryLimits', actions: 'record job deletion' } },
          after: onRequestTimeout,
        },
        processingFinishedJobs: { entry: 'process finished jobs', always: { target: 'checkingActiveJobs' } },
        checkingActiveJobs: {
          always: [{ guard: 'active job not in cache', target: 'gettingMissingJob' }, { target: 'done' }],
        },
        gettingMissingJob: {
          entry: 'get next missing job',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'checkingActiveJobs', actions: 'keep job in active list' },
              { guard: 'job not found', target: 'checkingActiveJobs', actions: 'remove job from active list' },
            ],
          },
          after: onRequestTimeout,
        },
        done: { type: 'final' },
      },
      onDone: 'checkingSchedule',
    },
    checkingSchedule: {
      entry: 'compute due run',
      always: [
        { guard: 'cronjob is suspended or being deleted', target: 'syncingStatus' },
        {
          guard: 'schedule never fires',
          target: 'syncingStatus',
          actions: 'emit InvalidSchedule event',
        },
        { guard: 'no run is due', target: 'syncingStatus', actions: 'requeue for next run' },
        { target: 'startingJob', actions: 'warn if too many runs missed' },
      ],
    },
    startingJob: {
      description: 'Creates the Job for the due run, if concurrencyPolicy allows it.',
      initial: 'checkingConcurrency',
      states: {
        checkingConcurrency: {
          always: [
            { guard: 'run already started', target: 'done', actions: 'requeue for next run' },
            {
              guard: 'job is active and policy is Forbid',
              target: 'done',
              actions: ['emit JobAlreadyActive event', 'requeue for next run'],
            },
            { target: 'checkingReplacePolicy' },
          ],
        },
        checkingReplacePolicy: {
          always: [
            { guard: 'job is active and policy is Replace', target: 'deletingActiveJob' },
            { target: 'creatingJob' },
          ],
        },
        deletingActiveJob: {
          entry: 'delete active job',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'checkingReplacePolicy', actions: 'record active job deletion' },
              { target: 'done', actions: ['emit FailedGet or FailedDelete event', 'mark sync as failed'] },
            ],
          },
          after: onRequestTimeout,
        },
        creatingJob: {
          entry: 'create job',
          on: {
            'api.response': [
              {
                guard: 'request succeeded',
                target: 'done',
                actions: ['emit SuccessfulCreate event', 'add job to active list'],
              },
              { guard: 'job already exists', target: 'gettingExistingJob' },
              { target: 'done', actions: ['emit FailedCreate event', 'mark sync as failed'] },
            ],
          },
          after: onRequestTimeout,
        },
        gettingExistingJob: {
          description:
            'Either an earlier sync created the Job but failed to update the status, or another client created a Job with that name.',
          entry: 'get existing job',
          on: {
            'api.response': [
              { guard: 'owned job not in active list', target: 'done', actions: 'add job to active list' },
              { guard: 'request succeeded', target: 'done' },
            ],
          },
          after: onRequestTimeout,
        },
        done: { type: 'final' },
      },
      onDone: 'syncingStatus',
    },
    syncingStatus: {
      description: 'Writes the status if it changed.',
      initial: 'checkingStatus',
      states: {
        checkingStatus: {
          always: [{ guard: 'status is up to date', target: 'done' }, { target: 'updatingStatus' }],
        },
        updatingStatus: {
          entry: 'update status',
          on: { 'api.response': [{ guard: 'request succeeded', target: 'done' }] },
          after: onRequestTimeout,
        },
        done: { type: 'final' },
      },
      onDone: 'finishingSync',
    },
    finishingSync: {
      always: [
        { guard: 'sync failed', target: 'backingOff', actions: 'requeue with backoff' },
        { target: 'idle', actions: 'finish sync' },
      ],
    },
    deleted: { entry: 'report object deleted', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One sync of the CronJob controller',
      states: {
        idle: 'Idle',
        cleaningUpJobs: 'Clean up: finished Jobs beyond the history limits',
        checkingConcurrency: 'Check concurrency: is an earlier Job still active?',
        deletingActiveJob: 'Delete: that Job',
        creatingJob: 'Create: a Job',
        syncingStatus: 'Write: the status',
      },
      owns: { creatingJob: ['gettingExistingJob'] },
      arrows: {
        'idle > cleaningUpJobs': 'timer or event',
        'cleaningUpJobs > checkingConcurrency': 'run is due',
        'cleaningUpJobs > syncingStatus': 'not due, or suspended',
        'checkingConcurrency > deletingActiveJob': 'yes: Replace',
        'checkingConcurrency > creatingJob': 'no, or Allow',
        'checkingConcurrency > syncingStatus': 'yes: Forbid; or already started',
        'deletingActiveJob > creatingJob > syncingStatus > idle': '',
      },
      sidePaths: ['backingOff'],
    },
  },
})
