/**
 * Scrapes container usage from all nodes every 15 s and serves it through the API server as metrics.k8s.io
 * (github.com/kubernetes-sigs/metrics-server). `kubectl top` and autoscalers depend on it.
 */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  getAddressHost,
  getMonotonicTime,
  initialContext,
  type ProtocolEvent,
  periodic,
  respond,
  spawn,
} from '#actor-model/contract'
import { type InformerCaches, type ReflectorInput, reflectorActor } from '#protocol/cache'
import { declareCauses, declareWaits } from '#protocol/causes'
import { getRuntimeAddress } from '#protocol/container-runtimes'
import type { ContainerStatus, CriErrorResponse, CriResponse } from '#protocol/cri'
import { isFakeNode } from '#protocol/kwok'
import type { MetricsServerInput, MetricsServerProtocol } from '#protocol/metrics'
import type { Node, Pod } from '#protocol/objects'
import type { ContainerFaultChanged } from '#protocol/workload'
import { handleMetricsRequest, METRICS_UNAVAILABLE_RESPONSE } from './api.ts'
import { computeLoadPerPod, type Load, RESOURCES_WITH_LOAD_ANNOTATION } from './load.ts'
import {
  createEmptyMetricsScrape,
  listKwokPodContainers,
  METRIC_RESOLUTION_MS,
  type MetricsScrape,
  type RequestCpuInterval,
  recordNodeScrape,
} from './scrapes.ts'
import { type ResourceUsage, ZERO_USAGE } from './usage.ts'

interface Context extends MetricsServerInput {
  readonly view: InformerCaches
  /** Each pod's share of the annotated workload load, as of the start of the scrape. */
  readonly shares: SortedMap<Load>
  /** What faults add to the usage, by container ID. */
  readonly faults: SortedMap<ResourceUsage>
  /** The CPU time of the requests since the start of the last scrape, by container ID. */
  readonly requestCpuMs: SortedMap<number>
  /** The same for the interval that ended at that start. */
  readonly interval: RequestCpuInterval
  /** The scrape in progress, or else the most recent one. */
  readonly scrape: MetricsScrape
  /** The monotonic time at which that scrape started. */
  readonly scrapedAt: number
  /** The number of nodes that have not responded yet. */
  readonly pendingNodes: number
  /** The two most recent completed scrapes. */
  readonly last: MetricsScrape | undefined
  readonly before: MetricsScrape | undefined
}
type Events = ProtocolEvent<MetricsServerProtocol> | CriResponse | CriErrorResponse | CallLostEvent
const { update, effect, when, delay } = createActionHelpers<Context, Events, MetricsServerProtocol>()

const RESOURCES = ['nodes', 'pods', ...RESOURCES_WITH_LOAD_ANNOTATION] as const
const USER = {
  name: 'system:serviceaccount:kube-system:metrics-server',
  groups: ['system:serviceaccounts', 'system:authenticated'],
}
const listNodes = ({ view }: Context): readonly Node[] => view.nodes?.objects.values() ?? []

/** kwok nodes have no container runtime to query, so their usage is derived from the pod cache. */
function startScrape(context: Context, at: number): Partial<Context> {
  const sources = { ...context, shares: computeLoadPerPod(context.view) }
  const nodes = listNodes(context)
  const podsByKwokNode = new Map(nodes.filter(isFakeNode).map(({ metadata }) => [metadata.name, [] as Pod[]]))
  if (podsByKwokNode.size > 0)
    for (const pod of context.view.pods?.objects.values() ?? [])
      if (pod.status?.phase === 'Running') podsByKwokNode.get(pod.spec.nodeName ?? '')?.push(pod)
  const round = [...podsByKwokNode].reduce(
    (scrape, [name, pods]) => recordNodeScrape(scrape, name, pods.flatMap(listKwokPodContainers), sources),
    createEmptyMetricsScrape(at),
  )
  return {
    shares: sources.shares,
    requestCpuMs: SortedMap.of(),
    interval: { startedAt: context.scrape.at, requestCpuMs: context.requestCpuMs },
    scrape: round,
    pendingNodes: nodes.length - podsByKwokNode.size,
  }
}

/** An autoscaler asks for the cause of a pod's usage under a key such as `cpu default/web-0`. */
const USAGE_CAUSES = declareCauses({
  queue({ event }) {
    if (event.type !== 'container.fault') return []
    const { name, pod, value } = event as ContainerFaultChanged
    return [{ key: `${name === 'cpuMillis' ? 'cpu' : 'memory'} ${pod}`, isDone: value === undefined }]
  },
})

export const metricsServerMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as MetricsServerInput },
  delays: {
    'scrape timeout': 10_000,
    // The metrics that are served come from the last two scrapes.
    'time until next scrape': periodic(
      delay(({ scrapedAt }, _, clock) => Math.max(0, scrapedAt + METRIC_RESOLUTION_MS - getMonotonicTime(clock))),
      { round: 2 * METRIC_RESOLUTION_MS },
    ),
  },
  guards: {
    'all caches synced': when(({ view }) => RESOURCES.every((resource) => view[resource] !== undefined)),
    'all nodes scraped': when(({ pendingNodes }) => pendingNodes === 0),
    'two scrapes completed': when(({ before }) => before !== undefined),
  },
  actions: {
    'start the reflectors': effect(({ apiserver }, _, { self }) =>
      RESOURCES.map((resource) => {
        const input: ReflectorInput = { apiserver, user: USER, resource, indexes: [], subscribers: [{ to: self }] }
        return spawn(reflectorActor.at(getAddressHost(self), 'metrics-server', resource), 'reflector', input)
      }),
    ),
    'store cache': update('cache.changed', ({ view }, { resource, cache }) => ({
      view: { ...view, [resource]: cache },
    })),
    'store usage of fault': update('container.fault', ({ faults }, { id, name, value = 0 }) => ({
      faults: faults.update(id, (usage = ZERO_USAGE) => ({ ...usage, [name]: value })),
    })),
    'add CPU time of request': update('container.cpuUsed', ({ requestCpuMs }, { id, cpuMs }) => ({
      requestCpuMs: requestCpuMs.update(id, (sumMs = 0) => sumMs + cpuMs),
    })),
    'start scrape': update((context, _, clock) => ({
      ...startScrape(context, clock.at),
      scrapedAt: getMonotonicTime(clock),
    })),
    'query all nodes': effect((context) =>
      listNodes(context)
        .filter((node) => !isFakeNode(node))
        .map(({ metadata: { name }, status }) =>
          call(
            getRuntimeAddress(name, status?.nodeInfo?.containerRuntimeVersion),
            { type: 'cri.request', call: 'ListContainers' },
            name,
          ),
        ),
    ),
    'record node usage': update('cri.response', (context, { reply }, { channel }) => {
      const { containers } = reply as { readonly containers: readonly ContainerStatus[] }
      const running = containers.filter(({ state }) => state === 'RUNNING')
      return {
        scrape: recordNodeScrape(context.scrape, channel, running, context),
        pendingNodes: context.pendingNodes - 1,
      }
    }),
    'skip node': update(({ pendingNodes }) => ({ pendingNodes: pendingNodes - 1 })),
    'cancel pending requests': effect(() => closeChannel()),
    'store scrape': update(({ scrape, last }) => ({ last: scrape, before: last })),
    'respond with metrics': effect('api.request', ({ last, before, view }, request, { from, call: callId, at }) =>
      respond(
        from,
        callId,
        handleMetricsRequest(request, { last: last as MetricsScrape, before: before as MetricsScrape }, view, at),
      ),
    ),
    'respond with 503': effect('api.request', (_, __, { from, call: callId }) =>
      respond(from, callId, METRICS_UNAVAILABLE_RESPONSE),
    ),
  },
}).createMachine({
  id: 'metrics-server',
  description: 'Collects and serves the CPU and memory usage of pods and nodes.',
  context: initialContext((input: MetricsServerInput, clock) => ({
    ...input,
    view: {} as InformerCaches,
    shares: SortedMap.of<Load>(),
    faults: SortedMap.of<ResourceUsage>(),
    requestCpuMs: SortedMap.of<number>(),
    interval: { startedAt: clock.at, requestCpuMs: SortedMap.of<number>() },
    scrape: createEmptyMetricsScrape(clock.at),
    scrapedAt: getMonotonicTime(clock),
    pendingNodes: 0,
    last: undefined,
    before: undefined,
  })),
  entry: 'start the reflectors',
  initial: 'loading',
  on: {
    'cache.changed': { actions: 'store cache' },
    'container.fault': { actions: 'store usage of fault' },
    'container.cpuUsed': { actions: 'add CPU time of request' },
    'api.request': [
      { guard: 'two scrapes completed', actions: 'respond with metrics' },
      { actions: 'respond with 503' },
    ],
  },
  states: {
    loading: { always: { guard: 'all caches synced', target: 'scraping' } },
    scraping: {
      entry: ['start scrape', 'query all nodes'],
      exit: ['cancel pending requests', 'store scrape'],
      always: { guard: 'all nodes scraped', target: 'idle' },
      on: {
        'cri.response': { actions: 'record node usage' },
        'cri.failed': { actions: 'skip node' },
        'call.lost': { actions: 'skip node' },
      },
      after: { 'scrape timeout': 'idle' },
    },
    idle: { after: { 'time until next scrape': 'scraping' } },
  },
  meta: {
    ...declareWaits({
      'scrape timeout': 'a scrape of metrics that timed out',
      'time until next scrape': 'the next scrape of metrics',
    }),
    ...USAGE_CAUSES,
    slide: {
      title: 'How metrics-server measures usage',
      states: {
        loading: 'Load: the nodes and the pods',
        scraping: 'Scrape: the CPU and memory usage on every node',
        idle: 'Wait: and serve metrics from the last two scrapes',
      },
      arrows: {
        'loading > scraping': 'all caches have synced',
        'scraping > idle': 'all nodes are done, or time is up',
        'idle > scraping': 'the next scrape is due',
      },
    },
  },
})
