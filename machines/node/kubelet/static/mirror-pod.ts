/** Keeps the mirror of one static pod in the API (`tryReconcileMirrorPods` in kubelet.go; pod/mirror_client.go). */
import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  createActionHelpers,
  defineActor,
  initialContext,
  type ProtocolEvent,
} from '#actor-model/contract'
import {
  buildCreateRequest,
  buildDeleteRequest,
  buildGetRequest,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import { declareWaits } from '#protocol/causes'
import type { KubeletDependencies } from '#protocol/kubelet'
import type { ApiObject, Pod } from '#protocol/objects'
import { getMirroredUid, MIRROR_POD_ANNOTATION } from '#protocol/static-pods'

interface PodPair {
  readonly pod: Pod | undefined
  readonly mirror: Pod | undefined
}
export interface MirrorPodInput extends PodPair {
  readonly parts: Pick<KubeletDependencies, 'node' | 'user' | 'apiserver'>
}

export interface MirrorPodProtocol {
  readonly machine: 'mirror-pod'
  readonly input: MirrorPodInput
  readonly events: MirrorPodChanged
}
export const mirrorPodActor = defineActor<MirrorPodProtocol, [node: string, podKey: string]>('mirror-pod')

export interface MirrorPodChanged extends PodPair {
  readonly type: 'mirror.changed'
}
interface Context extends MirrorPodInput {
  readonly attempts: number
}
type Events = ProtocolEvent<MirrorPodProtocol> | ApiResponse | CallLostEvent
const { update, effect, when, delay } = createActionHelpers<Context, Events, MirrorPodProtocol>()

function buildMirrorPod({ metadata: { uid = '', ...metadata }, status: _, ...pod }: Pod, node: ApiObject): Pod {
  const owner = {
    apiVersion: 'v1',
    kind: 'Node',
    name: node.metadata.name,
    uid: node.metadata.uid ?? '',
    controller: true,
  }
  const annotations = { ...metadata.annotations, [MIRROR_POD_ANNOTATION]: uid }
  return { ...pod, metadata: { ...metadata, annotations, ownerReferences: [owner] } }
}

export const mirrorPodMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as MirrorPodInput },
  delays: {
    'request timeout': REQUEST_TIMEOUT_MS,
    'retry backoff': delay(({ attempts }) => Math.min(60_000, 250 * 2 ** attempts)),
  },
  guards: {
    'mirror pod is missing': when(({ mirror }) => mirror === undefined),
    'mirror pod is current': when(
      ({ pod, mirror }) =>
        getMirroredUid(mirror) === pod?.metadata.uid && mirror?.metadata.deletionTimestamp === undefined,
    ),
    'node exists': when('api.response', (_, response) => isSuccessResponse(response)),
  },
  actions: {
    'store pods': update('mirror.changed', (_, { pod, mirror }) => ({ pod, mirror, attempts: 0 })),
    'count attempt': update(({ attempts }) => ({ attempts: attempts + 1 })),
    'get the node': effect(({ parts }) =>
      call(parts.apiserver, buildGetRequest(parts.user, { resource: 'nodes', name: parts.node })),
    ),
    'create mirror pod': effect('api.response', ({ parts, pod }, { object }) => {
      const mirror = buildMirrorPod(pod as Pod, object as ApiObject)
      return call(parts.apiserver, buildCreateRequest(parts.user, toObjectRequestTarget('pods', mirror), mirror))
    }),
    'delete mirror pod': effect(({ parts, mirror }) => {
      const options = { gracePeriodSeconds: 0, preconditions: { uid: mirror?.metadata.uid ?? '' } }
      return call(
        parts.apiserver,
        buildDeleteRequest(parts.user, toObjectRequestTarget('pods', mirror as Pod), options),
      )
    }),
    'cancel request': effect(() => closeChannel()),
  },
}).createMachine({
  id: 'mirror-pod',
  description:
    'The kubelet keeps a mirror pod in the API: a read-only copy of a static pod, which it runs from a file on its node.',
  meta: declareWaits({ 'retry backoff': "the kubelet's back-off before it writes a mirror pod" }),
  context: initialContext((input: MirrorPodInput) => ({ ...input, attempts: 0 })),
  initial: 'comparing',
  on: { 'mirror.changed': { target: '.comparing', actions: 'store pods' } },
  states: {
    comparing: {
      always: [
        { guard: 'mirror pod is current', target: 'mirrored' },
        { guard: 'mirror pod is missing', target: 'requesting.gettingNode' },
        { target: 'requesting.deleting' },
      ],
    },
    requesting: {
      initial: 'gettingNode',
      exit: 'cancel request',
      on: { 'api.response': 'waiting', 'call.lost': 'waiting' },
      after: { 'request timeout': 'waiting' },
      states: {
        gettingNode: {
          description: 'The Node owns the mirror pod, so it must be registered first.',
          entry: 'get the node',
          on: { 'api.response': { guard: 'node exists', target: 'creating', actions: 'create mirror pod' } },
        },
        creating: {},
        deleting: {
          description: 'The mirror pod is outdated, orphaned or marked for deletion.',
          entry: 'delete mirror pod',
        },
      },
    },
    waiting: {
      description: 'Retries unless the pod informer reports a change first.',
      entry: 'count attempt',
      after: { 'retry backoff': 'comparing' },
    },
    mirrored: { tags: 'at rest', description: "The status manager writes the static pod's status to the mirror pod." },
  },
})
