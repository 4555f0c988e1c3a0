/**
 * Keeps the Node's status up to date (pkg/kubelet/kubelet_node_status.go). Changes are written at the next 10 s sync,
 * and an unchanged status every 5 minutes. Unlike the real kubelet, the simulation skips syncs that would do nothing:
 * each input of the status, a foreign write and a failed report all mark it as stale.
 */

import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  defineActor,
  getMonotonicTime,
  housekeeping,
  type ProtocolEvent,
  periodic,
  setTimer,
} from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import { deepEqual } from '#base/collections/equality'
import { buildPatchRequest, isSuccessResponse, type ObjectRequestTarget } from '#client/requests'
import type { ApiResponse, UserInfo } from '#protocol/api'
import type { EventRecorderAddress } from '#protocol/cache'
import { declareCauses, declareWaits } from '#protocol/causes'
import type { CriErrorResponse, CriResponse, Image } from '#protocol/cri'
import { LONG_HEARTBEAT_ROUND_MS } from '#protocol/heartbeats'
import {
  type AdvertisedResources,
  type KubeletInput,
  type NodeImagesChangedEvent,
  type NodeStatusOverwritten,
  RUNTIME_REQUEST_TIMEOUT_MS,
  type RuntimeReadiness,
} from '#protocol/kubelet'
import type { NodePressureChanged, NodePressureCondition, NodeShutdownRequest } from '#protocol/node-pressure'
import type { core } from '#protocol/objects'
import type { VolumeInUseChanged } from '#protocol/storage'
import { NODE_HEARTBEAT_TIMEOUT_MS } from './node/heartbeat.ts'
import { recordNodeStatusEvent } from './node/node-events.ts'
import {
  buildNodeConditions,
  buildNodeStatus,
  listNodeProblems,
  type NodeSystemIds,
  toNodeStatusImages,
} from './node/node-object.ts'
import { getNextNodeStatusTick, getNodeStatusTickAt, type NodeStatusTick } from './node/status-ticks.ts'

export interface NodeStatusInput {
  readonly kubelet: KubeletInput
  readonly user: UserInfo
  readonly recorder: EventRecorderAddress
  readonly ids: NodeSystemIds
  /** The Node's conditions at registration. */
  readonly conditions: readonly core.NodeCondition[]
  readonly advertised?: AdvertisedResources
  readonly problems: readonly string[]
  /** Whether the Node had `volumesInUse` at registration. */
  readonly hadVolumesInUse?: boolean
  readonly pressure?: readonly NodePressureCondition[]
  /** Start time of the kubelet, in ms since the epoch. */
  readonly since: number
}

export interface NodeStatusProtocol {
  readonly machine: 'node-status'
  readonly input: NodeStatusInput
  readonly events:
    | NodeStatusOverwritten
    | RuntimeReadiness
    | { readonly type: 'runtime.stalled' }
    | VolumeInUseChanged
    | { readonly type: 'volumes.reconstructed' }
    | NodePressureChanged
    | NodeShutdownRequest
    | NodeImagesChangedEvent
}
export const nodeStatusActor = defineActor<NodeStatusProtocol>('node-status')

/** Signals a refresh of the image garbage collector's cache (every 30 s), which supplies the Node's `status.images`. */
export interface NodeImageListRefreshEvent {
  readonly type: 'images.outdated'
}
interface NodeStatusContext extends NodeStatusInput {
  readonly images: readonly Image[]
  readonly imagesAreStale: boolean
  /** Unique volume names by the actor that uses them. Undefined until there is something to report. */
  readonly volumesInUse: SortedMap<string> | undefined
  readonly dirty: boolean
  readonly isShuttingDown: boolean
  /** Whether the current sync must patch the status even if the images are unchanged. */
  readonly mustReport: boolean
  readonly attempts: number
  /** Whether a status sync has begun since the kubelet started. */
  readonly hasSynced: boolean
  readonly tick: NodeStatusTick
  readonly reportedAt: number
  readonly syncStartedAt: number
  /** The runtime's problems in the last patch. They can change before its response arrives. */
  readonly sentProblems: readonly string[]
}
type Events =
  | ProtocolEvent<NodeStatusProtocol>
  | NodeImageListRefreshEvent
  | ApiResponse
  | CriResponse
  | CriErrorResponse
  | CallLostEvent

const STATUS_REPORT_INTERVAL_MS = 300_000
/** Refresh period of the image cache in `realImageGCManager.Start`. */
const IMAGE_CACHE_INTERVAL_MS = 30_000
/** How long a restarted kubelet leaves `volumesInUse` alone while it rediscovers its pods. */
const VOLUME_RECONSTRUCTION_MS = 5_000
/** The period of the loop starts when a sync ends. Shorter syncs count as instant, as the skipped ones do. */
const SLOW_SYNC_MS = 1_000
/** Upstream's `nodeStatusUpdateRetry`. */
const MAX_UPDATE_ATTEMPTS = 5

const { update, effect, updateWithEffects, when, delay } = createActionHelpers<
  NodeStatusContext,
  Events,
  NodeStatusProtocol
>()

const toNodeStatusTarget = (name: string): ObjectRequestTarget => ({ resource: 'nodes', name, subresource: 'status' })
const getListedImages = (reply: unknown): readonly Image[] => (reply as { images: readonly Image[] }).images
const computeCurrentConditions = ({ problems, conditions, pressure, isShuttingDown }: NodeStatusContext, at: number) =>
  buildNodeConditions(listNodeProblems(problems, isShuttingDown), conditions, at, pressure)

/** Lists the conditions that the next report will change. `Ready` goes first, because `why` names a write after it. */
function listUnreportedChanges(context: NodeStatusContext): string[] {
  const format = ({ type, status, message }: core.NodeCondition): string => `${type}=${status}: ${message}`
  const reported = context.conditions.map(format)
  const current = computeCurrentConditions(context, context.reportedAt).map(format)
  return current.reverse().filter((each) => !reported.includes(each))
}

/** A report is caused by whatever changed a condition, not by whatever set the timer of the sync. */
const REPORT_CAUSES = declareCauses<NodeStatusContext>({
  queue({ before, after }) {
    const known = listUnreportedChanges(before)
    return listUnreportedChanges(after).flatMap((key) => (known.includes(key) ? [] : { key }))
  },
  effect: (effect, { after }) => (effect.do === 'call' ? { queued: listUnreportedChanges(after)[0] } : undefined),
})

const timeUntilNextSync = delay(({ tick }, _, delivery) => {
  const { seed } = delivery
  const at = getMonotonicTime(delivery)
  return getNextNodeStatusTick(tick, at, seed).at - at
})

export const nodeStatusMachine = setup({
  types: { context: {} as NodeStatusContext, events: {} as Events, input: {} as NodeStatusInput },
  delays: {
    'next status sync': timeUntilNextSync,
    // No loop reacts to the list of images, so its report need not end a quiet period.
    'next sync of the images': housekeeping(timeUntilNextSync),
    'next periodic report': periodic(
      delay(({ tick, reportedAt }, _, delivery) => {
        const { seed } = delivery
        const at = getMonotonicTime(delivery)
        return getNextNodeStatusTick(tick, Math.max(at, reportedAt + STATUS_REPORT_INTERVAL_MS), seed).at - at
      }),
      { round: LONG_HEARTBEAT_ROUND_MS },
    ),
    'request timeout': NODE_HEARTBEAT_TIMEOUT_MS,
    'runtime request timeout': RUNTIME_REQUEST_TIMEOUT_MS,
  },
  guards: {
    'runtime is ready': when(({ problems }) => problems.length === 0),
    'node status is stale': when(({ dirty }) => dirty),
    'node status is unchanged': when(
      'cri.response',
      ({ mustReport, dirty, images }, { reply }) => !mustReport && !dirty && deepEqual(images, getListedImages(reply)),
    ),
    'only the image list is stale': when(({ dirty, imagesAreStale }) => imagesAreStale && !dirty),
    'image list is stale': when(({ imagesAreStale }) => imagesAreStale),
    'request succeeded': when('api.response', (_, response) => isSuccessResponse(response)),
    'retries exhausted': when(({ attempts }) => attempts >= MAX_UPDATE_ATTEMPTS),
    'runtime errors changed': when(
      'runtime.readiness',
      (context, { problems }) => problems.join() !== context.problems.join(),
    ),
  },
  actions: {
    'store runtime errors': update('runtime.readiness', (_, { problems }) => ({ problems, dirty: true })),
    'store pressure': update('node.pressureChanged', (_, { pressure }) => ({ pressure, dirty: true })),
    'mark node shutting down': update(() => ({ isShuttingDown: true, dirty: true })),
    'store overwritten conditions': update('node.statusOverwritten', (_, { conditions, advertised }) => ({
      advertised,
      conditions,
      dirty: true,
    })),
    'update volumes in use': update(
      'volume.inUse',
      ({ volumesInUse = SortedMap.of<string>() }, { volume }, { from }) =>
        volumesInUse.get(from) === volume ? {} : { volumesInUse: volumesInUse.update(from, () => volume), dirty: true },
    ),
    'wait for volume reconstruction': effect(({ hadVolumesInUse }) =>
      hadVolumesInUse ? setTimer('volumes', VOLUME_RECONSTRUCTION_MS, { type: 'volumes.reconstructed' }) : [],
    ),
    'release leftover volumes': update(({ volumesInUse = SortedMap.of<string>() }) => ({ volumesInUse, dirty: true })),
    'schedule image refresh': effect('images.changed', ({ since }, _, clock) => {
      const afterMs = IMAGE_CACHE_INTERVAL_MS - ((getMonotonicTime(clock) - since) % IMAGE_CACHE_INTERVAL_MS)
      return housekeeping(setTimer('images', afterMs, { type: 'images.outdated' } satisfies NodeImageListRefreshEvent))
    }),
    'mark image list stale': update(() => ({ imagesAreStale: true })),
    'begin status sync': update(({ tick, dirty, hasSynced, reportedAt }, _, delivery) => {
      const { seed } = delivery
      const at = getMonotonicTime(delivery)
      return {
        tick: getNodeStatusTickAt(tick, at, seed),
        dirty: false,
        mustReport: dirty || !hasSynced || at - reportedAt >= STATUS_REPORT_INTERVAL_MS,
        hasSynced: true,
        syncStartedAt: at,
        attempts: 0,
      }
    }),
    'restart period after slow sync': update(({ tick, syncStartedAt }, _, clock) => {
      const at = getMonotonicTime(clock)
      return at - syncStartedAt < SLOW_SYNC_MS ? {} : { tick: { ...tick, at } }
    }),
    'list the images': effect(({ kubelet }) =>
      call(kubelet.runtime, { type: 'cri.request', call: 'ListImages' }, 'images'),
    ),
    'store images': update('cri.response', (_, { reply }) => ({
      images: getListedImages(reply),
      imagesAreStale: false,
    })),
    'patch the status': updateWithEffects((context, _, delivery) => {
      const { kubelet, user, ids, images, attempts } = context
      const own = buildNodeStatus(kubelet, ids, computeCurrentConditions(context, delivery.at), getFeatures(delivery))
      const status = {
        ...own,
        allocatable: { ...own.allocatable, ...context.advertised },
        images: toNodeStatusImages(images),
        ...(context.volumesInUse && { volumesInUse: [...new Set(context.volumesInUse.values())].sort() }),
      }
      return [
        { attempts: attempts + 1, sentProblems: context.problems },
        call(
          kubelet.apiserver,
          buildPatchRequest(user, toNodeStatusTarget(kubelet.node), 'strategic', { status }),
          'status',
        ),
      ]
    }),
    'store reported conditions': updateWithEffects((context, _, clock) => {
      const newConditions = computeCurrentConditions({ ...context, problems: context.sentProblems }, clock.at)
      return [
        { conditions: newConditions, reportedAt: getMonotonicTime(clock) },
        [...recordPressureChanges(context, newConditions), ...recordReadinessChange(context, newConditions)],
      ]
    }),
    'retry at next sync': update(() => ({ dirty: true })),
    'cancel request': effect(() => closeChannel()),
  },
}).createMachine({
  id: 'node-status',
  meta: {
    ...REPORT_CAUSES,
    ...declareWaits({
      'next status sync': "the kubelet's next update of the node's status",
      'next periodic report': "the kubelet's periodic report of the node's status",
      'next sync of the images': "the kubelet's next report of its images",
      'runtime request timeout': 'a call of the container runtime that timed out',
      'volumes.reconstructed': "the restarted kubelet's search for its volumes",
      'images.outdated': "the kubelet's next list of its images",
    }),
  },
  description:
    "The kubelet writes its node's conditions, capacity and images to the Node's status: at the next sync after a change, and otherwise every five minutes. The real kubelet syncs every 10 s; the simulated one skips the syncs that would write nothing.",
  context: contextFromInput((input, clock) => {
    const at = getMonotonicTime(clock)
    return {
      ...input,
      images: [],
      volumesInUse: undefined,
      imagesAreStale: true,
      dirty: false,
      isShuttingDown: false,
      mustReport: true,
      attempts: 0,
      hasSynced: false,
      syncStartedAt: at,
      sentProblems: [],
      tick: { number: 0, at },
      reportedAt: at,
    }
  }),
  entry: 'wait for volume reconstruction',
  initial: 'starting',
  on: {
    'runtime.readiness': { guard: 'runtime errors changed', actions: 'store runtime errors' },
    'node.statusOverwritten': {
      actions: 'store overwritten conditions',
      description: 'Corrected at the next sync, when the real kubelet compares its status with the stored Node.',
    },
    'volume.inUse': { actions: 'update volumes in use' },
    'volumes.reconstructed': { actions: 'release leftover volumes' },
    'node.pressureChanged': { actions: 'store pressure' },
    'node.shutdown': { target: '.syncing', actions: ['cancel request', 'mark node shutting down'] },
    'images.changed': { actions: 'schedule image refresh' },
    'runtime.stalled': {
      actions: 'mark image list stale',
      description:
        'Upstream asks the runtime for its version in every sync, so a runtime that hangs delays each report.',
    },
    'images.outdated': { actions: 'mark image list stale' },
  },
  states: {
    starting: {
      description: 'The first Ready status is reported immediately instead of at the next sync (fastNodeStatusUpdate).',
      always: { guard: 'runtime is ready', target: 'syncing' },
      after: { 'next status sync': 'syncing' },
    },
    upToDate: {
      entry: 'restart period after slow sync',
      always: { guard: 'node status is stale', target: 'stale' },
      after: { 'next periodic report': 'syncing' },
      initial: 'imagesCurrent',
      states: {
        imagesCurrent: { always: { guard: 'only the image list is stale', target: 'imagesStale' } },
        imagesStale: {
          description: 'The list of images may have changed. The next sync reads it again.',
          after: { 'next sync of the images': '#node-status.syncing' },
        },
      },
    },
    stale: {
      description: 'The status has changed and will be reported at the next sync.',
      after: { 'next status sync': 'syncing' },
    },
    syncing: {
      entry: 'begin status sync',
      always: [{ guard: 'image list is stale', target: 'listingImages' }, { target: 'reporting' }],
    },
    listingImages: {
      entry: 'list the images',
      on: {
        'cri.response': [
          { guard: 'node status is unchanged', target: 'upToDate', actions: 'store images' },
          { target: 'reporting', actions: 'store images' },
        ],
        'cri.failed': 'reporting',
        'call.lost': 'reporting',
      },
      after: { 'runtime request timeout': { target: 'reporting', actions: 'cancel request' } },
    },
    reporting: {
      description: 'Makes up to five consecutive attempts, then waits for the next sync.',
      entry: 'patch the status',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'upToDate', actions: 'store reported conditions' },
          { guard: 'retries exhausted', target: 'upToDate', actions: 'retry at next sync' },
          { target: 'reporting', reenter: true },
        ],
        'call.lost': [
          { guard: 'retries exhausted', target: 'upToDate', actions: 'retry at next sync' },
          { target: 'reporting', reenter: true },
        ],
      },
      after: {
        'request timeout': [
          { guard: 'retries exhausted', target: 'upToDate', actions: 'retry at next sync' },
          { target: 'reporting', reenter: true },
        ],
      },
    },
  },
})

function recordReadinessChange(
  { conditions, recorder, kubelet }: NodeStatusContext,
  newConditions: readonly core.NodeCondition[],
) {
  const isReady = (list: readonly core.NodeCondition[]) => list.find(({ type }) => type === 'Ready')?.status === 'True'
  if (isReady(conditions) === isReady(newConditions)) return []
  return [recordNodeStatusEvent(recorder, kubelet.node, isReady(newConditions) ? 'NodeReady' : 'NodeNotReady')]
}

/** A change to the reason `KubeletHasDiskPressure`, for example, is recorded as `NodeHasDiskPressure`. */
function recordPressureChanges(
  { conditions, recorder, kubelet }: NodeStatusContext,
  newConditions: readonly core.NodeCondition[],
) {
  return newConditions.flatMap(({ type, status, reason = '' }) => {
    const wasTrue = conditions.some((old) => old.type === type && old.status === 'True')
    if (!type.endsWith('Pressure') || wasTrue === (status === 'True')) return []
    return [recordNodeStatusEvent(recorder, kubelet.node, reason.replace('Kubelet', 'Node'))]
  })
}
