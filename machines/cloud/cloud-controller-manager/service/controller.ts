/**
 * The service controller (k8s.io/cloud-provider/controllers/service). Beside its work queue of Services, a second
 * worker updates the hosts of all load balancers when Nodes change.
 */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import { createActionHelpers, getMonotonicTime, initialContext, periodic, send, setTimer } from '#actor-model/contract'
import { type Features, getFeatures } from '#api/versions/features'
import { type CloudCallOutcome, callCloud, getCallErrorMessage } from '#client/cloud-requests'
import { WORK_QUEUE_CAUSES } from '#client/controller/causes'
import type { ControllerContext, ControllerDefinition, RequeueDelayElapsedEvent } from '#client/controller/definition'
import { dispatchQueuedKeys, enqueueAffectedKeys, enqueueAfter, enqueueAllObjects } from '#client/controller/enqueue'
import { recordEvent } from '#client/controller/sync'
import {
  addWorkQueueKey,
  createWorkQueue,
  enqueueKeyWithElapsedDelay,
  forgetWorkQueueKey,
  markWorkQueueKeyDone,
  recordWorkQueueKeyFailure,
} from '#client/work-queue'
import type { CacheDelta, ControllerInput, InformerCacheChanged, InformerCaches, SyncFinished } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import { IMPLEMENTED_ELSEWHERE } from '#protocol/cloud'
import type { Node, Service } from '#protocol/objects'
import { type HostsListed, type HostsRequested, recordNoAvailableNodes } from './messages.ts'
import { areSameHosts, isLoadBalancerHost, needsCleanup, needsHostSync, needsServiceSync } from './predicates.ts'

/** The Nodes that were last sent to the cloud for a Service. */
interface SyncedHosts {
  readonly key: string
  readonly service: Service
  readonly hosts: readonly Node[]
}
interface Context extends ControllerContext {
  readonly features: Features
  readonly synced: SortedMap<SyncedHosts>
  readonly nodesChanged: boolean
  /** The host update in progress, and its error. */
  readonly hostUpdate: SyncedHosts | undefined
  readonly hostUpdateError: string
}
type Events =
  | InformerCacheChanged
  | SyncFinished
  | RequeueDelayElapsedEvent
  | HostsRequested
  | CloudCallOutcome
  | { readonly type: 'resync.due' }

const RESYNC_PERIOD_MS = 30_000
const MAX_LOGGED_NODES = 20

export const serviceLbController: ControllerDefinition = {
  name: 'service-lb',
  component: 'service-controller',
  resource: 'services',
  object: 'service-load-balancer',
  workers: 1,
  retries: { baseMs: 5_000, maxMs: 300_000 },
  caches: [{ resource: 'services' }, { resource: 'nodes' }],
  mapToKeys: (resource, delta) =>
    resource === 'services' && needsServiceSync(delta as CacheDelta<Service>) ? [delta.key] : [],
}

const { update, updateWithEffects, effect, when } = createActionHelpers<Context, Events>()
const listHosts = ({ view, features }: Context) =>
  view.nodes?.objects.values().filter((node) => isLoadBalancerHost(node, features)) ?? []
const toNames = (hosts: readonly Node[]) => hosts.map(({ metadata }) => metadata.name)

function findHostUpdate(context: Context): SyncedHosts | undefined {
  const hosts = listHosts(context)
  const stale = context.synced.values().find((entry) => !areSameHosts(entry.hosts, hosts))
  return stale && { ...stale, hosts }
}

const HOST_UPDATE_FAILED = {
  target: 'choosingService',
  actions: ['enqueue full sync', 'dispatch queued keys'],
} as const

export const serviceLbControllerMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ControllerInput },
  guards: {
    'all caches synced': when(({ view }) => view.services !== undefined && view.nodes !== undefined),
    'sync failed': when('sync.finished', (_, { outcome }) => outcome === 'failed'),
    'service actor stopped': when('sync.finished', (_, { outcome }) => outcome === 'gone'),
    'nodes changed': when(({ nodesChanged }) => nodesChanged),
    'a load balancer has stale hosts': when(({ hostUpdate }) => hostUpdate !== undefined),
    'service is implemented elsewhere': when('cloud.error', (_, { error }) => error === IMPLEMENTED_ELSEWHERE),
    'load balancer is gone': when('cloud.response', (_, { result }) => result === false),
  },
  actions: {
    'store updated cache': update('cache.changed', ({ view, nodesChanged, features }, { resource, cache, deltas }) => ({
      view: { ...view, [resource]: cache },
      nodesChanged:
        nodesChanged ||
        (resource === 'nodes' && (deltas as CacheDelta<Node>[]).some((delta) => needsHostSync(delta, features))),
    })),
    'enqueue all services': updateWithEffects((context, _, clock) =>
      enqueueAllObjects(serviceLbController, context, getMonotonicTime(clock)),
    ),
    'enqueue changed services': updateWithEffects('cache.changed', (context, { resource, deltas }, clock) =>
      enqueueAffectedKeys(serviceLbController, context, resource, deltas, getMonotonicTime(clock)),
    ),
    'enqueue delayed key': update('key.due', ({ queue }, { key }) => ({
      queue: enqueueKeyWithElapsedDelay(queue, key),
    })),
    'schedule resync': effect(() => periodic(setTimer('resync', RESYNC_PERIOD_MS, { type: 'resync.due' }))),
    'enqueue pending cleanups': update(({ view, queue }) => {
      const keys = view.services?.objects.entries().flatMap(([key, service]) => (needsCleanup(service) ? [key] : []))
      return { queue: (keys ?? []).reduce(addWorkQueueKey, queue) }
    }),
    'requeue after delay': updateWithEffects('sync.finished', ({ queue }, { key, requeueAfterMs }, clock) => {
      const at = getMonotonicTime(clock)
      if (requeueAfterMs !== undefined) return enqueueAfter(queue, key, requeueAfterMs, at)
      const [next, backoffMs] = recordWorkQueueKeyFailure(queue, key, at, serviceLbController.retries)
      return enqueueAfter(next, key, backoffMs, at)
    }),
    'reset key backoff': update('sync.finished', ({ queue }, { key }) => ({ queue: forgetWorkQueueKey(queue, key) })),
    'forget service': update('sync.finished', ({ alive, synced }, { key }) => ({
      alive: alive.delete(key),
      synced: synced.delete(key),
    })),
    'mark key done': update('sync.finished', ({ queue }, { key }) => ({ queue: markWorkQueueKeyDone(queue, key) })),
    'dispatch queued keys': updateWithEffects((context, _, { self }) =>
      dispatchQueuedKeys(serviceLbController, context, self),
    ),
    'list hosts': updateWithEffects('hosts.requested', (context, { key, service }, { from }) => {
      const hosts = listHosts(context)
      const reply = send<HostsListed>(from, { type: 'hosts.listed', nodes: toNames(hosts) })
      return [{ synced: context.synced.set(key, { key, service, hosts }) }, reply]
    }),
    'find stale load balancer': update((context) => ({ nodesChanged: false, hostUpdate: findHostUpdate(context) })),
    'update load balancer': updateWithEffects(({ synced, hostUpdate }) => {
      const { key, service, hosts } = hostUpdate as SyncedHosts
      return [
        { synced: synced.set(key, { key, service, hosts }) },
        callCloud('UpdateLoadBalancer', key, { service, nodes: toNames(hosts) }),
      ]
    }),
    'record host update': effect((context) => {
      const { service, hosts } = context.hostUpdate as SyncedHosts
      if (hosts.length === 0) return recordNoAvailableNodes(context, service)
      return recordEvent(context, service, 'Normal', 'UpdatedLoadBalancer', 'Updated load balancer with new hosts')
    }),
    'store error': update((_, event) => ({ hostUpdateError: getCallErrorMessage(event) })),
    'get load balancer': effect(({ hostUpdate }) => callCloud('GetLoadBalancer', (hostUpdate as SyncedHosts).key)),
    'enqueue full sync': updateWithEffects((context) => {
      const { key, service, hosts } = context.hostUpdate as SyncedHosts
      const omitted = hosts.length > MAX_LOGGED_NODES ? ` <${hosts.length - MAX_LOGGED_NODES} more>` : ''
      const names = toNames(hosts.slice(0, MAX_LOGGED_NODES)).join(' ') + omitted
      const message = `Error updating load balancer with new hosts [${names}] [node names limited, total number of nodes: ${hosts.length}], error: ${context.hostUpdateError}`
      return [
        { queue: addWorkQueueKey(context.queue, key) },
        recordEvent(context, service, 'Warning', 'UpdateLoadBalancerFailed', message),
      ]
    }),
  },
}).createMachine({
  id: 'service-lb-controller',
  description: 'Syncs LoadBalancer Services one at a time, and keeps the hosts of their load balancers up to date.',
  meta: {
    ...WORK_QUEUE_CAUSES,
    ...declareWaits({
      'key.due': "the service controller's next attempt to set up the load balancer",
      'resync.due': "the service controller's periodic resync",
    }),
    slide: { sidePaths: ['call.lost'] },
  },
  context: initialContext((input: ControllerInput, delivery) => ({
    ...input,
    features: getFeatures({ environment: delivery.environment }),
    view: {} as InformerCaches,
    queue: createWorkQueue(getMonotonicTime(delivery)),
    alive: SortedMap.of<true>(),
    runningSince: 0,
    synced: SortedMap.of<SyncedHosts>(),
    nodesChanged: false,
    hostUpdate: undefined,
    hostUpdateError: '',
  })),
  initial: 'waitingForCaches',
  states: {
    waitingForCaches: {
      description: 'Waits for the lists of Services and Nodes.',
      on: { 'cache.changed': { actions: 'store updated cache' } },
      always: { guard: 'all caches synced', target: 'running' },
    },
    running: {
      description: 'Runs the work queue. The child states are those of the worker that updates hosts.',
      entry: ['enqueue all services', 'dispatch queued keys', 'schedule resync'],
      on: {
        'cache.changed': { actions: ['store updated cache', 'enqueue changed services', 'dispatch queued keys'] },
        'key.due': { actions: ['enqueue delayed key', 'dispatch queued keys'] },
        'resync.due': { actions: ['enqueue pending cleanups', 'dispatch queued keys', 'schedule resync'] },
        'hosts.requested': { actions: 'list hosts' },
        'sync.finished': [
          { guard: 'sync failed', actions: ['requeue after delay', 'mark key done', 'dispatch queued keys'] },
          {
            guard: 'service actor stopped',
            actions: ['reset key backoff', 'forget service', 'mark key done', 'dispatch queued keys'],
          },
          { actions: ['reset key backoff', 'mark key done', 'dispatch queued keys'] },
        ],
      },
      initial: 'watchingNodes',
      states: {
        watchingNodes: {
          description: 'Waits for a Node to join, leave, get a provider ID or change its exclusion label.',
          always: { guard: 'nodes changed', target: 'choosingService' },
        },
        choosingService: {
          description: 'Load balancers are updated one at a time.',
          entry: 'find stale load balancer',
          always: [{ guard: 'a load balancer has stale hosts', target: 'updatingHosts' }, { target: 'watchingNodes' }],
        },
        updatingHosts: {
          description: 'Sends the current Nodes to the cloud.',
          entry: 'update load balancer',
          on: {
            'cloud.response': { target: 'choosingService', actions: 'record host update' },
            'cloud.error': [
              { guard: 'service is implemented elsewhere', target: 'choosingService' },
              { target: 'checkingExistence', actions: 'store error' },
            ],
            'call.lost': { target: 'checkingExistence', actions: 'store error' },
          },
        },
        checkingExistence: {
          description: 'A failed update leads to a full sync, unless the load balancer is gone: that is not repaired.',
          entry: 'get load balancer',
          on: {
            'cloud.response': [{ guard: 'load balancer is gone', target: 'choosingService' }, HOST_UPDATE_FAILED],
            'cloud.error': HOST_UPDATE_FAILED,
            'call.lost': HOST_UPDATE_FAILED,
          },
        },
      },
    },
  },
})
