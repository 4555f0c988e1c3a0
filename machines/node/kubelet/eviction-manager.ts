/**
 * Evicts pods that exceed their storage limits, and one pod at a time while the node is short of memory or disk
 * (pkg/kubelet/eviction). The real manager checks every 10 s. The simulation skips checks that cannot find anything new:
 * containers, the runtime and the host report each change of usage, and repeat it for a restarted kubelet.
 * It also stands for the OOM watcher (pkg/kubelet/oom), which only records an Event.
 */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  getMonotonicTime,
  type ProtocolEvent,
  periodic,
  send,
} from '#actor-model/contract'
import { type Features, getFeatures } from '#api/versions/features'
import { type Cause, declareCauses, declareWaits } from '#protocol/causes'
import type { ContainerStatus, CriErrorResponse, CriResponse } from '#protocol/cri'
import { hostActor } from '#protocol/host'
import { type EvictionManagerInput, type EvictionManagerProtocol, RUNTIME_REQUEST_TIMEOUT_MS } from '#protocol/kubelet'
import {
  type ContainerUsageChanged,
  type HostUsage,
  type ImageUsage,
  type KillPodRequest,
  NO_MEMORY_OR_DISK_USAGE,
  type NodePressureChanged,
  type NodePressureCondition,
} from '#protocol/node-pressure'
import { type Pod, toObjectReference } from '#protocol/objects'
import { addImageUsage, usesImage } from './eviction/images.ts'
import {
  findMetThresholds,
  formatEvictionMessage,
  type MetEvictionThreshold,
  rankPodsForEviction,
} from './eviction/pressure.ts'
import {
  addContainerUsage,
  EMPTY_POD_STATS,
  getPodUsageBytes,
  type MeasuredPod,
  measureVolumesIfDue,
  type PodStats,
} from './eviction/stats.ts'
import { findExceededStorageLimit, reportOverfullTmpfsVolumes } from './eviction/storage-limits.ts'
import { isCriticalPod, requestPodKill } from './node/kill-pod.ts'
import { recordNodeWarning } from './node/node-events.ts'
import { nodeStatusActor } from './node-status.ts'

interface EvictionManagerContext extends EvictionManagerInput {
  /** Keyed by pod UID. */
  readonly stats: SortedMap<PodStats>
  readonly hostUsage: HostUsage
  readonly images: readonly ImageUsage[]
  /** Whether a pull has run out of space since images were last collected. */
  readonly hasFilledDisk: boolean
  readonly usageChanged: boolean
  readonly pods: readonly MeasuredPod[]
  readonly thresholds: readonly MetEvictionThreshold[]
  /** When the threshold of each condition was last met, in ms since the epoch. */
  readonly lastObservedAt: Readonly<Partial<Record<NodePressureCondition, number>>>
  readonly pressure: readonly NodePressureCondition[]
  /** The UIDs of the pods that the last check evicted. */
  readonly evicted: readonly string[]
}
type Events = ProtocolEvent<EvictionManagerProtocol> | CriResponse | CriErrorResponse | CallLostEvent
type Result = ActionResult<EvictionManagerContext>

const MONITORING_INTERVAL_MS = 10_000
/** The kubelet's `evictionPressureTransitionPeriod`. */
const PRESSURE_TRANSITION_MS = 300_000

const { update, effect, updateWithEffects, when, delay } = createActionHelpers<
  EvictionManagerContext,
  Events,
  EvictionManagerProtocol
>()

const getUid = ({ metadata }: Pod): string => metadata.uid ?? ''

function observeSignals(context: EvictionManagerContext, activePods: readonly Pod[], at: number): Result {
  const { parts, hostUsage } = context
  const pods = activePods.map((pod) => ({
    pod,
    stats: measureVolumesIfDue(context.stats.get(getUid(pod)) ?? EMPTY_POD_STATS, at),
  }))
  const thresholds = findMetThresholds(pods, addImageUsage(hostUsage, context.images), parts.capacity)
  const lastObservedAt = { ...context.lastObservedAt }
  for (const { condition } of thresholds) lastObservedAt[condition] = at
  const pressure = (['MemoryPressure', 'DiskPressure'] as const).filter(
    (condition) => at - (lastObservedAt[condition] ?? Number.NEGATIVE_INFINITY) < PRESSURE_TRANSITION_MS,
  )
  const event: NodePressureChanged = { type: 'node.pressureChanged', pressure }
  return [
    {
      pods,
      stats: SortedMap.of(pods.map(({ pod, stats }) => [getUid(pod), stats] as const)),
      thresholds,
      lastObservedAt,
      pressure,
      usageChanged: false,
    },
    [
      ...pods.flatMap(reportOverfullTmpfsVolumes),
      ...(pressure.join() === context.pressure.join() ? [] : [send(parts.kubelet, event)]),
    ],
  ]
}

/** Removes the images that no active pod uses, and checks the thresholds again (`reclaimNodeLevelResources`). */
function deleteUnusedImages(context: EvictionManagerContext, containers: readonly ContainerStatus[]): Result {
  const { parts, pods, hostUsage } = context
  const images = context.images.filter((image) => pods.some(({ pod }) => usesImage(pod, image, containers)))
  const unused = context.images.filter((image) => !images.includes(image)).map(({ name }) => name)
  if (unused.length === 0) return [{ hasFilledDisk: false }, []]
  const thresholds = findMetThresholds(pods, addImageUsage(hostUsage, images), parts.capacity)
  return [
    { images, thresholds, hasFilledDisk: false },
    [
      send(parts.containerDeletor, { type: 'cleanup.request', containers: [], sandboxes: [], images: unused }),
      send(nodeStatusActor.at(parts.node), { type: 'images.changed' }),
    ],
  ]
}

/** Without new usage, a check changes nothing until a volume is measured or a pressure condition ends. */
function getTimeToNextChangeMs(context: EvictionManagerContext, at: number): number {
  const { usageChanged, pods, pressure, lastObservedAt, thresholds } = context
  if (usageChanged) return 0
  const relieved = pressure.filter((each) => !thresholds.some(({ condition }) => condition === each))
  const pressureEnds = relieved.map((condition) => (lastObservedAt[condition] ?? at) + PRESSURE_TRANSITION_MS)
  const measurements = pods.flatMap(({ stats }) => stats.nextMeasurement?.at ?? [])
  return Math.min(...pressureEnds, ...measurements) - at
}

interface Eviction {
  readonly pod: Pod
  readonly message: string
}
const listStorageLimitEvictions = ({ pods }: EvictionManagerContext, features: Features): Eviction[] =>
  pods.flatMap((measured) => {
    const message = isCriticalPod(measured.pod) ? undefined : findExceededStorageLimit(measured, features)
    return message === undefined ? [] : [{ pod: measured.pod, message }]
  })

function listPressureEvictions({ pods, thresholds: [threshold] }: EvictionManagerContext): Eviction[] {
  if (threshold === undefined) return []
  const [first] = rankPodsForEviction(pods, threshold)
  return first === undefined ? [] : [{ pod: first.pod, message: formatEvictionMessage(first, threshold) }]
}

const evictPods = (
  { parts }: EvictionManagerContext,
  evictions: readonly Eviction[],
  isDisruption: boolean,
): Result => [
  { evicted: evictions.map(({ pod }) => getUid(pod)) },
  evictions.flatMap(({ pod, message }) => [
    send(parts.recorder, {
      type: 'event.record',
      involvedObject: toObjectReference(pod),
      kind: 'Warning',
      reason: 'Evicted',
      message,
    }),
    requestPodKill(parts.node, pod, { reason: 'Evicted', message, graceSeconds: 1, isDisruption }),
  ]),
]

/** Blames the host's usage of a resource or, if the pods meet the threshold without that, the pod that uses most. */
function blameConsumer({ pods, parts, hostUsage }: EvictionManagerContext, { field }: MetEvictionThreshold): Cause {
  const thresholds = findMetThresholds(pods, NO_MEMORY_OR_DISK_USAGE, parts.capacity)
  const [largest] = pods.toSorted((a, b) => getPodUsageBytes(b, field) - getPodUsageBytes(a, field))
  if (largest && thresholds.some((each) => each.field === field)) return { queued: getUid(largest.pod) }
  const isFilled = field === 'diskBytes' && hostUsage.isDiskFull
  return { queued: isFilled ? 'isDiskFull' : field, queuedAt: hostActor.at(parts.node) }
}

/** What a check finds is caused by the usage that it is about, not by the report that set the timer. */
const USAGE_CAUSES = declareCauses<EvictionManagerContext>({
  queue: ({ event }) =>
    event.type === 'usage.containerChanged' ? [{ key: (event as ContainerUsageChanged).podUid }] : [],
  step({ before, after }) {
    const context = after.thresholds.length > 0 ? after : before
    const [threshold] = context.thresholds
    return threshold && before.pods !== after.pods ? blameConsumer(context, threshold) : undefined
  },
  effect(effect, { before, after }) {
    if (effect.do !== 'send') return undefined
    const added = after.thresholds.find(({ condition }) => !before.pressure.includes(condition))
    if (effect.event.type === 'node.pressureChanged')
      return added
        ? blameConsumer(after, added)
        : { polledFor: 'the five minutes for which pressure outlasts its cause', polledMs: PRESSURE_TRANSITION_MS }
    const kill = effect.event as KillPodRequest
    return kill.type === 'pod.kill' && !kill.isDisruption ? { queued: kill.uid } : undefined
  },
})

export const evictionManagerMachine = setup({
  types: { context: {} as EvictionManagerContext, events: {} as Events, input: {} as EvictionManagerInput },
  delays: {
    'monitoring interval': periodic(
      delay(
        ({ parts }, _, clock) =>
          MONITORING_INTERVAL_MS - (Math.round(getMonotonicTime(clock) - parts.startedAt) % MONITORING_INTERVAL_MS),
      ),
      { idleFor: (context, at, skewMs) => getTimeToNextChangeMs(context, getMonotonicTime({ at, skewMs })) },
    ),
    'cleanup poll interval': 1_000,
    'cleanup timeout': 30_000,
    'runtime request timeout': RUNTIME_REQUEST_TIMEOUT_MS,
  },
  guards: {
    'check is needed': when(
      ({ usageChanged, pressure, pods }) =>
        usageChanged || pressure.length > 0 || pods.some(({ stats }) => stats.nextMeasurement !== undefined),
    ),
    'pod exceeds a storage limit': when(
      (context, _, delivery) => listStorageLimitEvictions(context, getFeatures(delivery)).length > 0,
    ),
    'images occupy a full disk': when(
      ({ images, hasFilledDisk, thresholds }) =>
        images.length > 0 && (hasFilledDisk || thresholds[0]?.condition === 'DiskPressure'),
    ),
    'eviction can relieve pressure': when((context) => listPressureEvictions(context).length > 0),
    'evicted pods have stopped': when(
      'activePods.response',
      ({ evicted }, { pods }) => !pods.some((pod) => evicted.includes(getUid(pod))),
    ),
  },
  actions: {
    'store container usage': update('usage.containerChanged', ({ stats }, event, clock) => ({
      stats: stats.update(event.podUid, (old) =>
        addContainerUsage(old ?? EMPTY_POD_STATS, event, getMonotonicTime(clock)),
      ),
      usageChanged: true,
    })),
    'store host usage': update('usage.hostChanged', ({ hostUsage }, { usage }) => ({
      hostUsage: { ...hostUsage, ...usage },
      usageChanged: true,
    })),
    'store image usage': update('usage.imagesChanged', (context, { images, hasFilledDisk }) => ({
      images,
      hasFilledDisk: context.hasFilledDisk || hasFilledDisk,
      usageChanged: true,
    })),
    'list the containers': effect(({ parts }) =>
      call(parts.runtime, { type: 'cri.request', call: 'ListContainers' }, 'list'),
    ),
    'delete unused images': updateWithEffects('cri.response', (context, { reply }) =>
      deleteUnusedImages(context, (reply as { containers: readonly ContainerStatus[] }).containers),
    ),
    'cancel request': effect(() => closeChannel('list')),
    'record system OOM': effect('memory.systemOom', ({ parts }, { processName, pid }) => {
      const message = `System OOM encountered, victim process: ${processName}, pid: ${pid}`
      return recordNodeWarning(parts.recorder, parts.node, 'SystemOOM', message)
    }),
    'request active pods': effect(({ parts }) => send(parts.kubelet, { type: 'activePods.request' })),
    'observe eviction signals': updateWithEffects('activePods.response', (context, { pods }, clock) =>
      observeSignals(context, pods, getMonotonicTime(clock)),
    ),
    'evict pods above storage limits': updateWithEffects((context, _, delivery) =>
      evictPods(context, listStorageLimitEvictions(context, getFeatures(delivery)), false),
    ),
    'evict first-ranked pod': updateWithEffects((context) => evictPods(context, listPressureEvictions(context), true)),
    'record met threshold': effect(({ parts, thresholds }) =>
      thresholds
        .slice(0, 1)
        .map(({ resource }) =>
          recordNodeWarning(parts.recorder, parts.node, 'EvictionThresholdMet', `Attempting to reclaim ${resource}`),
        ),
    ),
  },
}).createMachine({
  id: 'eviction-manager',
  meta: {
    ...USAGE_CAUSES,
    ...declareWaits({
      'monitoring interval': ({ isDeadline }) =>
        isDeadline
          ? "a change that the kubelet's checks of memory and disk can notice"
          : "the kubelet's checks of memory and disk every 10s",
      'runtime request timeout': 'a call of the container runtime that timed out',
      'cleanup timeout': 'the cleanup of an evicted pod that timed out',
      'cleanup poll interval': 'the cleanup of an evicted pod',
    }),
  },
  description:
    'The kubelet evicts pods when they, or the node, run short of memory or disk. The real kubelet checks every 10 s; the simulated one skips the checks that cannot find anything new.',
  context: contextFromInput(({ parts }) => ({
    parts,
    stats: SortedMap.of<PodStats>(),
    hostUsage: NO_MEMORY_OR_DISK_USAGE,
    images: [],
    hasFilledDisk: false,
    usageChanged: false,
    pods: [],
    thresholds: [],
    lastObservedAt: {},
    pressure: [],
    evicted: [],
  })),
  initial: 'idle',
  on: {
    'usage.containerChanged': { actions: 'store container usage' },
    'usage.hostChanged': { actions: 'store host usage' },
    'usage.imagesChanged': { actions: 'store image usage' },
    'memory.systemOom': { actions: 'record system OOM' },
  },
  states: {
    idle: {
      description: 'There is no pressure, and no usage has changed.',
      always: { guard: 'check is needed', target: 'monitoring' },
    },
    monitoring: { description: 'Waits for the next 10 s check.', after: { 'monitoring interval': 'observing' } },
    observing: {
      description: 'Compares usage with the thresholds. A pressure condition outlasts its cause by five minutes.',
      entry: 'request active pods',
      on: { 'activePods.response': { target: 'selectingPods', actions: 'observe eviction signals' } },
    },
    selectingPods: {
      description: 'Pods above their own limits go first, because that may relieve the node.',
      always: [
        { guard: 'pod exceeds a storage limit', target: 'evicting', actions: 'evict pods above storage limits' },
        { guard: 'images occupy a full disk', target: 'collectingImages', actions: 'record met threshold' },
        { target: 'rankingPods', actions: 'record met threshold' },
      ],
    },
    collectingImages: {
      description: 'Unused images are removed first. If that frees enough, no pod is evicted.',
      entry: 'list the containers',
      on: {
        'cri.response': { target: 'rankingPods', actions: 'delete unused images' },
        'cri.failed': 'idle',
        'call.lost': 'idle',
      },
      after: { 'runtime request timeout': { target: 'idle', actions: 'cancel request' } },
    },
    rankingPods: {
      always: [
        { guard: 'eviction can relieve pressure', target: 'evicting', actions: 'evict first-ranked pod' },
        { target: 'idle' },
      ],
    },
    evicting: {
      description: 'Waits until the evicted pods have released their resources, then checks again at once.',
      initial: 'polling',
      on: { 'activePods.response': { guard: 'evicted pods have stopped', target: 'observing' } },
      after: { 'cleanup timeout': 'observing' },
      states: {
        polling: {
          after: { 'cleanup poll interval': { target: 'polling', reenter: true, actions: 'request active pods' } },
        },
      },
    },
  },
})
