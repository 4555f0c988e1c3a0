/**
 * Every 20 s, force-deletes excess terminated pods and pods that no kubelet will remove, one at a time
 * (pkg/controller/podgc).
 */

import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  getMonotonicTime,
  initialContext,
  periodic,
} from '#actor-model/contract'
import { observePodGeneration } from '#api/meta/conditions'
import type { Features } from '#api/versions/features'
import { getFeatures } from '#api/versions/features'
import { formatRfc3339 } from '#base/time/time'
import {
  buildDeleteRequest,
  buildGetRequest,
  buildPatchRequest,
  getErrorReason,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ControllerInput, InformerCache, InformerCacheChanged } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import type { Node, Pod } from '#protocol/objects'
import {
  findExcessTerminatedPods,
  findPodsOnDeletedNodes,
  findPodsOnOutOfServiceNodes,
  findUncachedNodeNames,
  findUnscheduledTerminatingPods,
  mustMarkPodFailed,
  type PodGcCandidate,
  TERMINATED_POD_GC_THRESHOLD,
} from './candidates.ts'

export interface PodGcInput extends ControllerInput {
  /** The number of terminated pods to keep (`--terminated-pod-gc-threshold`). */
  readonly terminatedThreshold?: number
}
interface Context extends PodGcInput {
  readonly pods: InformerCache<Pod> | undefined
  readonly nodes: InformerCache<Node> | undefined
  /** When the quarantine of each uncached node ends, in ms since the epoch. */
  readonly quarantine: SortedMap<number>
  /** Nodes whose quarantine has ended and whose existence this pass still has to check. */
  readonly suspects: readonly string[]
  readonly deletedNodes: readonly string[]
  readonly pendingPods: readonly PodGcCandidate[]
}
type Events = InformerCacheChanged | ApiResponse | CallLostEvent

/** Upstream's `gcCheckPeriod` and `quarantineTime`. */
const GC_CHECK_PERIOD_MS = 20_000
const QUARANTINE_MS = 40_000

const { update, effect, when } = createActionHelpers<Context, Events>()

export const podGarbageCollectorControllerMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as PodGcInput },
  delays: {
    'check period': periodic(GC_CHECK_PERIOD_MS, {
      hasRandomPhase: true,
      // A pass that finds no garbage leaves nothing behind that could be out of date after a skip.
      catchUpMs: 0,
      idleFor: ({ quarantine }: Context, at, skewMs) =>
        Math.min(...quarantine.values()) - getMonotonicTime({ at, skewMs }),
    }),
    'request timeout': REQUEST_TIMEOUT_MS,
  },
  guards: {
    'all caches synced': when(({ pods, nodes }) => pods !== undefined && nodes !== undefined),
    'nodes remain to be checked': when(({ suspects }) => suspects.length > 0),
    'pods remain to be deleted': when(({ pendingPods }) => pendingPods.length > 0),
    'pod phase is terminal': when(
      ({ pendingPods }) => pendingPods[0] !== undefined && !mustMarkPodFailed(pendingPods[0]),
    ),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'node not found': when('api.response', (_, reply) => getErrorReason(reply) === 'NotFound'),
  },
  actions: {
    'store cache': update('cache.changed', (_, { resource, cache }) =>
      resource === 'pods' ? { pods: cache as InformerCache<Pod> } : { nodes: cache as InformerCache<Node> },
    ),
    'quarantine uncached nodes': update(({ pods, nodes, quarantine }, _, clock) =>
      updateQuarantine(pods, nodes, quarantine, getMonotonicTime(clock)),
    ),
    'get live node': effect(({ apiserver, user, suspects }) =>
      call(apiserver, buildGetRequest(user, { resource: 'nodes', name: suspects[0] ?? '' })),
    ),
    'record deleted node': update(({ suspects, deletedNodes }) => ({
      deletedNodes: [...deletedNodes, suspects[0] ?? ''],
    })),
    'advance to next node': update(({ suspects }) => ({ suspects: suspects.slice(1) })),
    'select pods to delete': update((context) => ({ pendingPods: selectCandidates(context) })),
    'set pod phase to Failed': effect(({ apiserver, user, pendingPods }, _, { at, environment }) => {
      const { pod, isOrphaned } = pendingPods[0] as PodGcCandidate
      return call(
        apiserver,
        buildPatchRequest(
          user,
          toObjectRequestTarget('pods', pod, 'status'),
          'strategic',
          buildFailedStatusPatch(pod, isOrphaned, at, getFeatures({ environment })),
        ),
      )
    }),
    'force-delete pod': effect(({ apiserver, user, pendingPods }) =>
      call(
        apiserver,
        buildDeleteRequest(user, toObjectRequestTarget('pods', (pendingPods[0] as PodGcCandidate).pod), {
          gracePeriodSeconds: 0,
        }),
      ),
    ),
    'advance to next pod': update(({ pendingPods }) => ({ pendingPods: pendingPods.slice(1) })),
    'cancel request': effect(() => closeChannel('')),
    'clear pod GC candidates': update(() => ({ suspects: [], deletedNodes: [], pendingPods: [] })),
  },
}).createMachine({
  id: 'pod-garbage-collector-controller',
  description: 'Every 20 s, deletes the pods that no kubelet will remove, and finished pods if there are too many.',
  context: initialContext((input: PodGcInput) => ({
    ...input,
    pods: undefined,
    nodes: undefined,
    quarantine: SortedMap.of<number>(),
    suspects: [],
    deletedNodes: [],
    pendingPods: [],
  })),
  initial: 'waitingForCaches',
  on: { 'cache.changed': { actions: 'store cache' } },
  states: {
    waitingForCaches: { always: { guard: 'all caches synced', target: 'checkingNodes' } },
    checkingNodes: {
      description: 'Reads a node from the API server once it has been missing from the cache for 40 s.',
      entry: 'quarantine uncached nodes',
      initial: 'choosing',
      states: {
        choosing: {
          always: [
            { guard: 'nodes remain to be checked', target: 'fetchingNode' },
            { target: '#pod-garbage-collector-controller.deletingPods' },
          ],
        },
        fetchingNode: {
          entry: 'get live node',
          on: {
            'api.response': [
              {
                guard: 'node not found',
                target: 'choosing',
                actions: ['record deleted node', 'advance to next node'],
              },
              { target: 'choosing', actions: 'advance to next node' },
            ],
            'call.lost': { target: 'choosing', actions: 'advance to next node' },
          },
          after: {
            'request timeout': { target: 'choosing', actions: ['cancel request', 'advance to next node'] },
          },
        },
      },
    },
    deletingPods: {
      entry: 'select pods to delete',
      initial: 'choosing',
      states: {
        choosing: {
          always: [
            { guard: 'pod phase is terminal', target: 'deleting' },
            { guard: 'pods remain to be deleted', target: 'markingFailed' },
            { target: '#pod-garbage-collector-controller.idle' },
          ],
        },
        markingFailed: {
          description: 'No kubelet will set a terminal phase, so the controller does.',
          entry: 'set pod phase to Failed',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'deleting' },
              { target: 'choosing', actions: 'advance to next pod' },
            ],
            'call.lost': { target: 'choosing', actions: 'advance to next pod' },
          },
        },
        deleting: {
          entry: 'force-delete pod',
          on: {
            'api.response': { target: 'choosing', actions: 'advance to next pod' },
            'call.lost': { target: 'choosing', actions: 'advance to next pod' },
          },
        },
      },
      after: { 'request timeout': { target: 'idle', actions: 'cancel request' } },
    },
    idle: { entry: 'clear pod GC candidates', after: { 'check period': 'checkingNodes' } },
  },
  meta: {
    ...declareWaits<Context>({
      'check period': ({ before }) =>
        before.quarantine.size > 0
          ? "the pod garbage collector's quarantine of a missing node"
          : "the pod garbage collector's next check",
    }),
    slide: {
      title: 'One pass of the pod garbage collector',
      states: {
        checkingNodes: 'Find garbage: such as pods of deleted nodes, or too many finished pods',
        markingFailed: 'Mark the pod: as Failed, unless it has finished',
        deleting: 'Delete the pod: with no grace period',
        idle: 'Idle',
      },
      owns: { checkingNodes: ['deletingPods.choosing'] },
      optional: ['markingFailed'],
      arrows: {
        'checkingNodes > markingFailed': 'next pod',
        'markingFailed > deleting > checkingNodes': '',
        'checkingNodes > idle': 'none is left',
        'idle > checkingNodes': 'every 20 s',
      },
      sidePaths: ['waitingForCaches', 'call.lost', 'request timeout'],
    },
  },
})

type OptionalCache<T extends Pod | Node> = InformerCache<T> | undefined
const NO_PODS = SortedMap.of<SortedMap<Pod>>()
const getPodsByNode = (pods: OptionalCache<Pod>): SortedMap<SortedMap<Pod>> => pods?.indexes.node ?? NO_PODS

/** A quarantine that ends exactly now counts as ended, because upstream's timer always fires slightly late. */
function updateQuarantine(
  pods: OptionalCache<Pod>,
  nodes: OptionalCache<Node>,
  previous: SortedMap<number>,
  at: number,
): Partial<Context> {
  let quarantine = SortedMap.of<number>()
  const suspects: string[] = []
  for (const node of findUncachedNodeNames(getPodsByNode(pods), nodes?.objects ?? SortedMap.of<Node>())) {
    const endsAt = previous.get(node)
    if (endsAt !== undefined && endsAt <= at) suspects.push(node)
    else quarantine = quarantine.set(node, endsAt ?? at + QUARANTINE_MS)
  }
  return { quarantine, suspects, deletedNodes: [] }
}

function selectCandidates({ pods, nodes, deletedNodes, terminatedThreshold }: Context): readonly PodGcCandidate[] {
  const allPods = pods?.objects ?? SortedMap.of<Pod>()
  const candidates = [
    ...findExcessTerminatedPods(allPods, terminatedThreshold ?? TERMINATED_POD_GC_THRESHOLD),
    ...findPodsOnOutOfServiceNodes(allPods, nodes?.objects ?? SortedMap.of<Node>()),
    ...findPodsOnDeletedNodes(getPodsByNode(pods), deletedNodes),
    ...findUnscheduledTerminatingPods(allPods),
  ]
  return [...new Map(candidates.map((candidate) => [candidate.pod, candidate])).values()]
}

function buildFailedStatusPatch(pod: Pod, isOrphaned: boolean, at: number, features: Features): unknown {
  const observed = observePodGeneration(pod, features)
  const condition = {
    type: 'DisruptionTarget',
    ...observed,
    status: 'True',
    reason: 'DeletionByPodGC',
    message: 'PodGC: node no longer exists',
    lastTransitionTime: formatRfc3339(at),
  }
  const status = isOrphaned ? { phase: 'Failed', conditions: [condition] } : { phase: 'Failed' }
  return { metadata: { uid: pod.metadata.uid }, status: { ...status, ...observed } }
}
