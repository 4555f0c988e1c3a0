/**
 * kube-proxy keeps the node's netfilter rules in sync with Services and EndpointSlices.
 *
 * Modelled on cmd/kube-proxy and pkg/proxy/iptables of v1.32. No rules are written until both informer caches have
 * synced. After that, each change requests a sync, rate-limited by the bounded-frequency runner.
 */

import { setup } from 'xstate'
import {
  type ActionResult,
  createActionHelpers,
  defineActor,
  type Effect,
  type EventDeliveryMetadata,
  getMonotonicTime,
  initialContext,
  type ProtocolEvent,
  send,
  spawn,
} from '#actor-model/contract'
import { type Features, getFeatures, isEnabled } from '#api/versions/features'
import type { ApiServerAddress } from '#protocol/api'
import { type InformerCacheChanged, reflectorActor } from '#protocol/cache'
import { declareCauses, declareWaits } from '#protocol/causes'
import type { EndpointSlice, Node } from '#protocol/objects'
import { offerPacketToNextListener, type Packet, replyToPacket, type SocketBound } from '#protocol/packet'
import type { ProxyNodeTopology } from '#protocol/proxy-endpoints'
import {
  EMPTY_PROXY_CHANGE_TRACKER,
  markAllServicesChanged,
  type ProxyChangeTracker,
  syncProxyRules,
  trackProxyChanges,
} from './change-tracker.ts'
import {
  getHealthCheckResponse,
  getProxyHealthResponse,
  isNodeEligible,
  listHealthCheckPorts,
  PROXY_HEALTH_PORT,
} from './health-check.ts'
import { netfilterActor, type ProxyRulesWrittenEvent } from './netfilter.ts'
import { EMPTY_PROXY_RULES, type ProxyRules } from './rules.ts'
import {
  createProxySyncTokenBucket,
  finishProxySync,
  getProxySyncTokenWaitMs,
  type ProxySyncTokenBucket,
  takeProxySyncToken,
} from './runner.ts'

/** Input of the `kube-proxy` machine. */
export interface KubeProxyInput {
  readonly node: string
  readonly nodeIP: string
  readonly apiserver: ApiServerAddress
}

export interface KubeProxyProtocol {
  readonly machine: 'kube-proxy'
  readonly input: KubeProxyInput
  readonly events: InformerCacheChanged | Packet
}
export const kubeProxyActor = defineActor<KubeProxyProtocol>('kube-proxy')

interface KubeProxyContext extends KubeProxyInput {
  readonly tracker: ProxyChangeTracker
  readonly syncedResources: readonly string[]
  readonly rules: ProxyRules
  readonly syncs: number
  readonly syncedAt: number
  /** The rules in the kernel, which the health checks report on. */
  readonly writtenRules: ProxyRules
  /** The Node is watched only once a topology hint or health check needs it, which keeps other clusters cheap. */
  readonly watchesNode: boolean
  readonly zone: string | undefined
  readonly nodeEligible: boolean
  readonly tokens: ProxySyncTokenBucket
}
type Events = ProtocolEvent<KubeProxyProtocol>
const { update, effect, updateWithEffects, when, delay } = createActionHelpers<
  KubeProxyContext,
  Events,
  KubeProxyProtocol
>()

const WATCHED_RESOURCES = ['services', 'endpointslices.discovery.k8s.io'] as const
/** Time that iptables-restore takes for a small table. */
const RULE_WRITE_MS = 30

const getNetfilterAddress = ({ node }: KubeProxyContext) => netfilterActor.at(node)
const getTopology = ({ node, zone }: KubeProxyContext): ProxyNodeTopology => ({ node, zone })

const NOT_HEADLESS = '!service.kubernetes.io/headless'
const NO_OTHER_PROXY = '!service.kubernetes.io/service-proxy-name'

/** Returns the selectors with which `ProxyServer.Run` hides objects from an informer. */
function getSelectors(node: string, resource: string, features: Features) {
  if (resource === 'nodes') return { fieldSelector: `metadata.name=${node}` }
  if (!isEnabled(features, 'SeparateProxySelectors')) return { labelSelector: `${NOT_HEADLESS},${NO_OTHER_PROXY}` }
  return { labelSelector: resource === 'services' ? NO_OTHER_PROXY : NOT_HEADLESS }
}

const spawnReflector = (
  { node, apiserver }: KubeProxyContext,
  delivery: EventDeliveryMetadata,
  resource: string,
): Effect =>
  spawn(reflectorActor.at(node, 'kube-proxy', resource), 'reflector', {
    apiserver,
    user: { name: 'system:kube-proxy', groups: ['system:authenticated'] },
    resource,
    ...getSelectors(node, resource, getFeatures(delivery)),
    indexes: [],
    subscribers: [{ to: delivery.self }],
  })

function trackNode(context: KubeProxyContext, { cache }: InformerCacheChanged): Partial<KubeProxyContext> {
  const node = cache.objects.get(context.node) as Node | undefined
  const zone = node?.metadata.labels?.['topology.kubernetes.io/zone']
  const tracker = zone === context.zone ? context.tracker : markAllServicesChanged(context.tracker)
  return { zone, tracker, nodeEligible: node !== undefined && isNodeEligible(node) }
}

function writeRules(
  context: KubeProxyContext,
  _: unknown,
  delivery: EventDeliveryMetadata,
): ActionResult<KubeProxyContext> {
  const { rules, writtenRules, syncs, nodeIP } = context
  const ports = listHealthCheckPorts(rules)
  const events: (ProxyRulesWrittenEvent | SocketBound)[] = [
    { type: 'rules.written', view: `rules@${syncs + 1}`, rules },
  ]
  if (syncs === 0 || ports.join() !== listHealthCheckPorts(writtenRules).join())
    events.push({ type: 'socket.bound', ip: nodeIP, ports, anyPort: false })
  const tokens = finishProxySync(context.tokens, getMonotonicTime(delivery), getFeatures(delivery))
  return [
    { syncs: syncs + 1, syncedAt: delivery.at, writtenRules: rules, tokens },
    events.map((event) => send(getNetfilterAddress(context), event)),
  ]
}

function respondToHealthCheck(context: KubeProxyContext, packet: Packet, { at }: EventDeliveryMetadata): Effect {
  const path = packet.payload.kind === 'http' ? packet.payload.path : '/livez'
  const response =
    packet.port === PROXY_HEALTH_PORT
      ? getProxyHealthResponse(path, context.nodeEligible, context.syncedAt, at)
      : getHealthCheckResponse(context.writtenRules, packet.port)
  if (response === undefined || packet.protocol !== 'TCP') return offerPacketToNextListener(packet)
  return replyToPacket(packet, { kind: 'response', ...response, server: 'kube-proxy' })
}

/** A sync is caused by the last change that it includes. A change that arrives during a sync waits for the next one. */
const SYNC_CAUSES = declareCauses<KubeProxyContext>({
  queue({ after, deltas }) {
    const isWaiting = after.tracker.dirty.size > 0 && after.rules !== after.writtenRules
    return deltas.slice(-1).map((delta) => ({ key: `sync ${after.syncs + (isWaiting ? 2 : 1)}`, delta }))
  },
  step: ({ before, after }) => (after.syncs > before.syncs ? { queued: `sync ${after.syncs}` } : undefined),
})

export const kubeProxyMachine = setup({
  types: { context: {} as KubeProxyContext, events: {} as Events, input: {} as KubeProxyInput },
  delays: {
    'rule write time': RULE_WRITE_MS,
    'remaining minSyncPeriod': delay(({ tokens }, _, clock) =>
      getProxySyncTokenWaitMs(tokens, getMonotonicTime(clock)),
    ),
  },
  guards: {
    'the Node changed': when('cache.changed', (_, { resource }) => resource === 'nodes'),
    'first topology hint appeared': when(
      'cache.changed',
      ({ watchesNode }, { deltas }) =>
        !watchesNode &&
        deltas.some(({ current }) => (current as EndpointSlice | undefined)?.endpoints?.some(({ hints }) => hints)),
    ),
    'informer caches synced': when(({ syncedResources }) => syncedResources.length === WATCHED_RESOURCES.length),
    'services or endpoints changed': when(({ tracker }) => tracker.dirty.size > 0),
    'rate limit allows sync': when(
      ({ tokens }, _, clock) => getProxySyncTokenWaitMs(tokens, getMonotonicTime(clock)) === 0,
    ),
  },
  actions: {
    'start the reflectors': effect((context, _, delivery) =>
      WATCHED_RESOURCES.map((resource) => spawnReflector(context, delivery, resource)),
    ),
    'watch the Node': updateWithEffects((context, _, delivery) => [
      { watchesNode: true },
      context.watchesNode ? [] : spawnReflector(context, delivery, 'nodes'),
    ]),
    'track Node changes': update('cache.changed', trackNode),
    'respond to health check': effect('packet', respondToHealthCheck),
    'track service changes': update('cache.changed', ({ tracker, syncedResources }, event) => ({
      tracker: trackProxyChanges(tracker, event),
      syncedResources:
        event.isInitialList && !syncedResources.includes(event.resource)
          ? [...syncedResources, event.resource]
          : syncedResources,
    })),
    'compute proxy rules': update((context, _, clock) => {
      const [rules, tracker] = syncProxyRules(context.rules, context.tracker, getTopology(context))
      return { rules, tracker, tokens: takeProxySyncToken(context.tokens, getMonotonicTime(clock)) }
    }),
    'write proxy rules': updateWithEffects(writeRules),
  },
}).createMachine({
  id: 'kube-proxy',
  description: 'Makes services reachable on one node.',
  context: initialContext((input: KubeProxyInput, clock) => ({
    ...input,
    tracker: EMPTY_PROXY_CHANGE_TRACKER,
    syncedResources: [],
    rules: EMPTY_PROXY_RULES,
    syncs: 0,
    syncedAt: clock.at,
    writtenRules: EMPTY_PROXY_RULES,
    watchesNode: false,
    zone: undefined,
    nodeEligible: true,
    tokens: createProxySyncTokenBucket(getMonotonicTime(clock)),
  })),
  initial: 'waitingForCaches',
  on: {
    'cache.changed': [
      { guard: 'the Node changed', actions: 'track Node changes' },
      { guard: 'first topology hint appeared', actions: ['track service changes', 'watch the Node'] },
      { actions: 'track service changes' },
    ],
    packet: { actions: ['respond to health check', 'watch the Node'] },
  },
  states: {
    waitingForCaches: {
      description: 'Existing rules stay in effect until the Service and EndpointSlice caches have synced.',
      entry: 'start the reflectors',
      always: { guard: 'informer caches synced', target: 'syncing' },
    },
    syncing: {
      description: 'The kernel is receiving the rules computed at the start of this sync.',
      entry: 'compute proxy rules',
      after: { 'rule write time': { target: 'synced', actions: 'write proxy rules' } },
    },
    synced: {
      description: 'The netfilter rules match the informer caches.',
      always: [{ guard: 'services or endpoints changed', target: 'dirty' }],
    },
    dirty: {
      description: 'The rate limiter allows one sync per minSyncPeriod, and before 1.34 a burst of two.',
      always: { guard: 'rate limit allows sync', target: 'syncing' },
      after: { 'remaining minSyncPeriod': 'syncing' },
    },
  },
  meta: {
    ...declareWaits({
      'rule write time': "kube-proxy's writing of its rules",
      'remaining minSyncPeriod': "kube-proxy's minSyncPeriod",
    }),
    ...SYNC_CAUSES,
    slide: {
      title: 'How kube-proxy keeps the rules of a node current',
      states: {
        waitingForCaches: 'List: Services and their EndpointSlices',
        syncing: 'Write rules: from each Service IP to the IPs of its ready pods',
        synced: 'Watch: the rules are up to date',
        dirty: 'Collect changes: to limit the rate of writes',
      },
      arrows: {
        'waitingForCaches > syncing > synced': '',
        'synced > dirty': 'a Service or an endpoint changes',
        'dirty > syncing': 'when minSyncPeriod allows',
      },
    },
  },
})
