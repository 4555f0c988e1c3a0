/** The route controller (k8s.io/cloud-provider/controllers/route). */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  call,
  closeChannel,
  createActionHelpers,
  deriveRandom,
  getMonotonicTime,
  initialContext,
  periodic,
  send,
} from '#actor-model/contract'
import { formatDuration } from '#base/time/duration'
import { type CloudCallOutcome, callCloud, getCallErrorMessage } from '#client/cloud-requests'
import { buildPatchRequest, REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ControllerInput, InformerCacheChanged, RecordEventMessage } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import type { CloudRoute } from '#protocol/cloud'
import type { Node } from '#protocol/objects'
import { buildNetworkCondition, isNetworkConditionStale, planRoutes, type RoutePlan } from './plan.ts'

interface Context extends ControllerInput, RoutePlan {
  readonly nodes: SortedMap<Node>
  readonly passStartedAt: number
}
type Events = InformerCacheChanged | ApiResponse | CloudCallOutcome

const RECONCILIATION_PERIOD_MS = 10_000

const { update, updateWithEffects, effect, when, delay } = createActionHelpers<Context, Events>()

export const nodeRouteControllerMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ControllerInput },
  delays: {
    'rest of the period': periodic(
      delay(({ passStartedAt }, _, clock) =>
        Math.max(0, RECONCILIATION_PERIOD_MS - Math.max(0, getMonotonicTime(clock) - passStartedAt)),
      ),
    ),
    'request timeout': REQUEST_TIMEOUT_MS,
  },
  guards: {
    'all operations finished': when(({ operations }) => operations.size === 0),
    'all conditions written': when(({ routed }) => routed.size === 0),
  },
  actions: {
    'store nodes': update('cache.changed', (_, { cache }) => ({ nodes: cache.objects as SortedMap<Node> })),
    'list routes': updateWithEffects((_, __, clock) => [
      { passStartedAt: getMonotonicTime(clock) },
      callCloud('ListRoutes', ''),
    ]),
    'plan routes': update('cloud.response', ({ nodes }, { result }) => planRoutes(nodes, result as CloudRoute[])),
    'start operations': effect(({ operations }) =>
      operations.entries().map(([channel, { call: name, cidr, args }]) => callCloud(name, cidr, args, channel)),
    ),
    'finish operation': update(({ operations }, _, { channel }) => ({ operations: operations.delete(channel) })),
    'record failed creation': updateWithEffects((context, event, delivery) => {
      const { channel, seed } = delivery
      const at = getMonotonicTime(delivery)
      const operation = context.operations.get(channel)
      if (operation?.call !== 'CreateRoute') return [{}, []]
      const { node, nameHint } = operation.args
      // No two real calls take equally long, so the recorder never merges these Events.
      const jitterMs = (deriveRandom(seed, 'call duration', at) % 1_000_000) / 1_000_000
      const elapsed = formatDuration(at - context.passStartedAt + jitterMs)
      const warning: RecordEventMessage = {
        type: 'event.record',
        involvedObject: { apiVersion: 'v1', kind: 'Node', name: node, uid: node },
        kind: 'Warning',
        reason: 'FailedToCreateRoute',
        message: `Could not create route ${nameHint} ${operation.cidr} for node ${node} after ${elapsed}: ${getCallErrorMessage(event)}`,
      }
      return [{ routed: context.routed.set(node, false) }, send(context.recorder, warning)]
    }),
    'patch stale conditions': updateWithEffects(({ apiserver, user, nodes, routed }, _, { at }) => {
      const stale = routed.entries().filter(([name, isRouted]) => isNetworkConditionStale(nodes.get(name), isRouted))
      const patches = stale.map(([name, isRouted]) => {
        const patch = { status: { conditions: [buildNetworkCondition(isRouted, at)] } }
        return call(
          apiserver,
          buildPatchRequest(user, { resource: 'nodes', name, subresource: 'status' }, 'strategic', patch),
          name,
        )
      })
      return [{ routed: SortedMap.of(stale) }, patches]
    }),
    'finish patch': update(({ routed }, _, { channel }) => ({ routed: routed.delete(channel) })),
    'cancel requests': effect(() => closeChannel()),
  },
}).createMachine({
  id: 'node-route-controller',
  description: 'Keeps one cloud route for the pod CIDR of each Node.',
  context: initialContext((input: ControllerInput) => ({
    ...input,
    ...planRoutes(SortedMap.of(), []),
    nodes: SortedMap.of<Node>(),
    passStartedAt: 0,
  })),
  initial: 'waitingForCache',
  on: { 'cache.changed': { actions: 'store nodes' } },
  states: {
    waitingForCache: {
      description: 'Without the list of Nodes, every route would look stale.',
      on: { 'cache.changed': { target: 'listingRoutes', actions: 'store nodes' } },
    },
    listingRoutes: {
      description: 'A cloud error ends the pass.',
      entry: 'list routes',
      on: {
        'cloud.response': { target: 'changingRoutes', actions: 'plan routes' },
        'cloud.error': 'idle',
        'call.lost': 'idle',
      },
    },
    changingRoutes: {
      description: 'Deletes stale routes and creates missing ones, concurrently.',
      entry: 'start operations',
      always: { guard: 'all operations finished', target: 'updatingConditions' },
      on: {
        'cloud.response': { actions: 'finish operation' },
        'cloud.error': { actions: ['record failed creation', 'finish operation'] },
        'call.lost': { actions: ['record failed creation', 'finish operation'] },
      },
    },
    updatingConditions: {
      description: 'A Node without a route becomes NetworkUnavailable, which keeps new pods off it.',
      entry: 'patch stale conditions',
      always: { guard: 'all conditions written', target: 'idle' },
      on: { 'api.response': { actions: 'finish patch' }, 'call.lost': { actions: 'finish patch' } },
      after: { 'request timeout': { target: 'idle', actions: 'cancel requests' } },
    },
    idle: {
      description: 'A pass starts every 10 s, with no backoff.',
      after: { 'rest of the period': 'listingRoutes' },
    },
  },
  meta: {
    ...declareWaits({ 'rest of the period': "the next update of the cloud's routes" }),
    slide: {
      title: 'One pass of the route controller',
      states: {
        listingRoutes: "List the cloud's routes: each Node needs one to its pods",
        changingRoutes: 'Change routes: create missing ones, and delete stale ones',
        updatingConditions: 'Mark Nodes: NetworkUnavailable while they have no route',
        idle: 'Idle',
      },
      arrows: {
        'listingRoutes > changingRoutes > updatingConditions > idle': '',
        'idle > listingRoutes': 'every 10 s',
      },
      sidePaths: ['waitingForCache'],
    },
  },
})
