/**
 * A kube-apiserver instance. It fills the watch cache from etcd, keeps it current with a single etcd watch, and
 * notifies watchers of changes. It serves reads from the cache where possible and spawns a handler actor for each
 * request that writes or must wait.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { contextFromInput } from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import { declareWaits } from '#protocol/causes'
import { DEFAULT_APISERVER_FLAGS } from './flags.ts'
import { toServedApi } from './served-resources.ts'
import { type ApiserverContext, type ApiserverInput, kubeApiserverSetup } from './setup.ts'
import { EMPTY_WATCH_CACHE } from './watch-cache/watch-cache.ts'
import { NO_WATCHERS } from './watch-cache/watchers.ts'

export const kubeApiserverMachine = kubeApiserverSetup.createMachine({
  id: 'kube-apiserver',
  description: 'Fills the watch cache from etcd, serves watches, and starts an actor for each other request.',
  meta: declareWaits({
    'dial timeout': 'a connection to etcd that timed out',
    'reconnect delay': "the API server's next attempt to reach etcd",
    'list timeout': 'a read from etcd that timed out',
    'gRPC backoff': "the API server's back-off before it reconnects to etcd",
    'watch.expired': 'the time limit of a watch',
    'bookmarks.due': 'the next bookmark of a watch',
  }),
  context: contextFromInput(
    ({ customResources, ...input }: ApiserverInput, delivery): ApiserverContext => ({
      flags: DEFAULT_APISERVER_FLAGS,
      policyAgentEndpoint: undefined,
      ...input,
      initialApi: toServedApi(getFeatures(delivery), customResources),
      servedApi: toServedApi(getFeatures(delivery), customResources),
      crdControllersStarted: false,
      apiServiceControllerStarted: false,
      policyAgentStarted: false,
      member: 0,
      membersTried: 0,
      hasRedialled: false,
      dialFailures: 0,
      storageWaiters: [],
      cache: EMPTY_WATCH_CACHE,
      watchers: NO_WATCHERS,
      revisionWaiters: SortedMap.of(),
      drawCounts: SortedMap.of(),
      eventLease: undefined,
      evaluators: SortedMap.of(),
      bookmarksDue: SortedMap.of(),
    }),
  ),
  initial: 'starting',
  on: {
    packet: { actions: 'accept connection', description: 'A pod connects. Its API requests follow as calls.' },
    'api.route': { actions: 'reset connection', description: 'Without a watch cache, no token can be verified.' },
    'api.discover': { actions: 'reset connection', description: 'Without a watch cache, the CRDs are unknown.' },
    'storage.waitForReady': [
      { guard: 'etcd is disconnected', actions: 'add storage waiter' },
      { actions: 'respond that storage is ready' },
    ],
  },
  states: {
    starting: {
      description: 'Until the watch cache is filled, /readyz fails and requests are rejected.',
      initial: 'dialling',
      on: {
        packet: { actions: 'refuse connection' },
        'api.request': { actions: 'respond ServiceUnavailable' },
        'api.health': { actions: 'respond unhealthy' },
      },
      states: {
        dialling: {
          entry: 'dial etcd member',
          on: {
            'etcd.response': 'fillingCaches',
            'etcd.failed': [
              {
                guard: 'preferred etcd member has a retry left',
                target: 'dialling',
                reenter: true,
                actions: 'use the retry',
              },
              { target: 'connectionFailed' },
            ],
            'call.lost': 'connectionFailed',
          },
          after: { 'dial timeout': 'connectionFailed' },
        },
        connectionFailed: {
          entry: 'close etcd channels',
          always: [
            { guard: 'another etcd member is available', target: 'dialling', actions: 'select next etcd member' },
            { target: 'waitingToReconnect', actions: 'select first etcd member' },
          ],
        },
        waitingToReconnect: { after: { 'reconnect delay': 'dialling' } },
        fillingCaches: {
          entry: 'list all etcd keys',
          on: {
            'etcd.response': {
              target: '#kube-apiserver.ready',
              actions: [
                'fill watch cache',
                'start housekeeping',
                'update served custom resources',
                'start APIService controller if needed',
                'start policy agent if needed',
              ],
            },
            'etcd.failed': 'connectionFailed',
            'call.lost': 'connectionFailed',
          },
          after: { 'list timeout': 'connectionFailed' },
        },
      },
    },
    ready: {
      description: 'Serves requests. While the etcd watch is down, cached reads are stale but consistent.',
      initial: 'watching',
      on: {
        'api.request': [
          { guard: 'request is rejected', actions: 'reject request' },
          { guard: 'read or connection involves webhooks', actions: ['spawn webhook handler', 'record assumptions'] },
          { guard: 'request is a watch', actions: ['open watch', 'record assumptions'] },
          { guard: 'request is for pod logs', actions: ['spawn log handler', 'record assumptions'] },
          { guard: 'request is exec or attach', actions: ['spawn exec handler', 'record assumptions'] },
          { guard: 'request is proxy or port-forward', actions: ['spawn pod proxy handler', 'record assumptions'] },
          { guard: 'resource is in an aggregated API', actions: ['spawn aggregator proxy', 'record assumptions'] },
          { guard: 'watch cache can serve request', actions: ['respond from watch cache', 'record assumptions'] },
          { guard: 'request is get or list', actions: ['spawn read handler', 'record assumptions'] },
          { guard: 'request is deletecollection', actions: ['spawn deletecollection handler', 'record assumptions'] },
          { actions: ['spawn write handler', 'record assumptions'] },
        ],
        'api.route': { actions: 'route HTTP request' },
        'api.discover': { actions: 'respond with custom resources' },
        'api.health': [
          { guard: 'etcd is disconnected', actions: 'respond unhealthy' },
          { actions: 'spawn etcd health check' },
        ],
        'cache.waitForRevision': [
          { guard: 'watch cache reached revision', actions: 'respond with cache snapshot' },
          { actions: 'add revision waiter' },
        ],
        'cache.cancelWait': { actions: 'remove revision waiter' },
        'lease.granted': { actions: 'store Event lease for reuse' },
        'stream.closed': { actions: ['remove watcher', 'stop converting watch'] },
        'watch.expired': { actions: 'end expired watch' },
        'bookmarks.due': { actions: 'send bookmarks' },
      },
      states: {
        watching: {
          entry: 'watch all etcd keys',
          on: {
            'etcd.watchResponse': [
              {
                guard: 'start revision is compacted',
                target: '#kube-apiserver.refillingCaches',
                actions: 'mark etcd connected',
              },
              { guard: 'etcd watch was canceled', target: 'reconnecting', actions: 'mark etcd connected' },
              {
                actions: [
                  'mark etcd connected',
                  'update cache and notify watchers',
                  'restore deleted bootstrap objects',
                  'update served custom resources',
                  'start APIService controller if needed',
                  'start policy agent if needed',
                ],
              },
            ],
            'stream.ended': [
              { guard: 'another etcd member is available', target: 'reconnecting' },
              { target: 'backingOff' },
            ],
          },
        },
        backingOff: {
          description: 'No etcd member can be reached. Requests wait for the next dial, even if etcd returns sooner.',
          entry: ['close etcd channels', 'select next etcd member', 'count dial failure'],
          after: { 'gRPC backoff': 'watching' },
        },
        reconnecting: {
          description: 'Resumes the watch from the last revision on the next etcd member.',
          entry: ['close etcd channels', 'select next etcd member'],
          always: { guard: 'untried etcd members remain', target: 'watching' },
          after: { 'reconnect delay': 'watching' },
        },
      },
    },
    refillingCaches: {
      description: 'The watch revision was compacted. The server relists all keys, and all watchers must relist too.',
      entry: ['close etcd channels', 'end all watches', 'list all etcd keys'],
      on: {
        'api.request': { actions: 'respond that storage is initializing' },
        'api.health': { actions: 'respond unhealthy' },
        'etcd.response': {
          target: 'ready',
          actions: [
            'fill watch cache',
            'update served custom resources',
            'start APIService controller if needed',
            'start policy agent if needed',
          ],
        },
        'etcd.failed': 'waitingToRelist',
        'call.lost': 'waitingToRelist',
      },
      after: { 'list timeout': 'waitingToRelist' },
    },
    waitingToRelist: {
      description: 'The list failed. Waits, then retries on the next etcd member.',
      entry: ['close etcd channels', 'select next etcd member'],
      on: {
        'api.request': { actions: 'respond that storage is initializing' },
        'api.health': { actions: 'respond unhealthy' },
      },
      after: { 'reconnect delay': 'refillingCaches' },
    },
  },
})
