/**
 * Recomputes the usage of one ResourceQuota (pkg/controller/resourcequota). Admission charges for new objects; this
 * controller releases usage that has ended.
 */

import { setup } from 'xstate'
import { type CallLostEvent, call, closeChannel, createActionHelpers, initialContext } from '#actor-model/contract'
import type { ResourceQuota } from '#api/quota/usage'
import { getFeatures } from '#api/versions/features'
import { finishSync } from '#client/controller/sync'
import { buildUpdateRequest, isSuccessResponse, REQUEST_TIMEOUT_MS, toObjectRequestTarget } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import {
  getSharedReflectorAddress,
  type InformerCacheResponse,
  type InformerCaches,
  type ObjectReconcilerInput,
  type SyncRequested,
} from '#protocol/cache'
import type { ResourceName } from '#protocol/objects'
import { getResourcesLimitedByQuota, recomputeQuotaStatus } from './status.ts'

interface Context extends ObjectReconcilerInput {
  readonly quota: ResourceQuota | undefined
  /** The resources whose cache has not been read yet. */
  readonly pendingResources: readonly ResourceName[]
  /** The controller's own caches, which are current for custom resources, and those that have been read. */
  readonly cachesByResource: InformerCaches
  /** The quota with its new status, or `undefined` if the status is up to date. */
  readonly updated: ResourceQuota | undefined
}
type Events = SyncRequested | InformerCacheResponse | ApiResponse | CallLostEvent

/** The default of `--resource-quota-sync-period`. */
export const QUOTA_RESYNC_PERIOD_MS = 300_000

const { update, effect, when } = createActionHelpers<Context, Events>()

export const resourceQuotaMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'quota not found': when(({ quota }) => quota === undefined),
    'caches remain to be read': when(({ pendingResources }) => pendingResources.length > 0),
    'status needs update': when(({ updated }) => updated !== undefined),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  },
  actions: {
    'read quota from cache': update('sync.requested', ({ key }, { view }, delivery) => {
      const quota = view['resourcequotas']?.objects.get(key) as ResourceQuota | undefined
      return {
        quota,
        cachesByResource: view,
        pendingResources: quota === undefined ? [] : getResourcesLimitedByQuota(quota, getFeatures(delivery)),
      }
    }),
    'request latest cache': effect(({ reflectors, pendingResources }) =>
      call(getSharedReflectorAddress(reflectors, pendingResources[0] ?? ''), { type: 'cache.request' }, 'cache'),
    ),
    'store cache': update('cache.response', ({ cachesByResource, pendingResources }, { resource, cache }) => ({
      cachesByResource: { ...cachesByResource, [resource]: cache },
      pendingResources: pendingResources.slice(1),
    })),
    'compute usage': update(({ quota, cachesByResource }, _, delivery) => ({
      updated:
        quota === undefined
          ? undefined
          : recomputeQuotaStatus(
              quota,
              (resource) => cachesByResource[resource]?.objects,
              delivery.at,
              getFeatures(delivery),
            ),
    })),
    'update status': effect(({ apiserver, user, updated }) => {
      const quota = updated as ResourceQuota
      return call(apiserver, buildUpdateRequest(user, toObjectRequestTarget('resourcequotas', quota, 'status'), quota))
    }),
    'cancel request': effect(() => closeChannel()),
    // The work queue extends the delay to the controller's next resync.
    'finish sync': effect((context) => finishSync(context, 'done', 0)),
    'requeue with backoff': effect((context) => finishSync(context, 'failed', QUOTA_RESYNC_PERIOD_MS)),
    'report object deleted': effect((context) => finishSync(context, 'gone')),
    'clear sync state': update(() => ({
      quota: undefined,
      pendingResources: [],
      cachesByResource: {},
      updated: undefined,
    })),
  },
}).createMachine({
  id: 'resource-quota',
  description: "Adds up the usage that one ResourceQuota limits, and writes it to the quota's status.",
  context: initialContext((input: ObjectReconcilerInput) => ({
    ...input,
    quota: undefined,
    pendingResources: [],
    cachesByResource: {},
    updated: undefined,
  })),
  initial: 'idle',
  states: {
    idle: {
      entry: 'clear sync state',
      on: { 'sync.requested': { target: 'readingCaches', actions: 'read quota from cache' } },
    },
    readingCaches: {
      description:
        'The controller is not notified of additions, so the current caches are requested from the reflectors.',
      initial: 'choosing',
      states: {
        choosing: {
          always: [
            { guard: 'quota not found', target: '#resource-quota.notFound' },
            { guard: 'caches remain to be read', target: 'waitingForCache' },
            { target: '#resource-quota.counting' },
          ],
        },
        waitingForCache: {
          entry: 'request latest cache',
          on: {
            'cache.response': { target: 'choosing', actions: 'store cache' },
            'call.lost': { target: '#resource-quota.idle', actions: 'requeue with backoff' },
          },
          after: {
            'request timeout': { target: '#resource-quota.idle', actions: ['cancel request', 'requeue with backoff'] },
          },
        },
      },
    },
    counting: {
      entry: 'compute usage',
      always: [
        { guard: 'status needs update', target: 'updatingStatus' },
        { target: 'idle', actions: 'finish sync' },
      ],
    },
    updatingStatus: {
      entry: 'update status',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'idle', actions: 'finish sync' },
          {
            target: 'idle',
            actions: 'requeue with backoff',
            description: 'Typically a conflict, because quota admission updated the status concurrently.',
          },
        ],
        'call.lost': { target: 'idle', actions: 'requeue with backoff' },
      },
      after: { 'request timeout': { target: 'idle', actions: ['cancel request', 'requeue with backoff'] } },
    },
    notFound: { entry: 'report object deleted', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One sync of the ResourceQuota controller',
      states: {
        idle: 'Idle',
        readingCaches: 'Read the objects: of each kind that the quota limits',
        counting: 'Add up the usage: in the namespace, such as pods, CPU and storage',
        updatingStatus: "Write the quota's status: which admission checks new objects against",
      },
      arrows: {
        'idle > readingCaches': 'limits change, usage is freed, or 5 minutes pass',
        'readingCaches > counting': '',
        'counting > updatingStatus': 'the status differs',
        'counting > idle': 'no change',
        'updatingStatus > idle': '',
      },
      sidePaths: ['call.lost', 'request timeout'],
    },
  },
})
