/** Evicts one pod from a node with NoExecute taints (pkg/controller/tainteviction). */

import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  closeChannel,
  contextFromInput,
  createActionHelpers,
  type ProtocolEvent,
  send,
} from '#actor-model/contract'
import { observePodGeneration } from '#api/meta/conditions'
import { getFeatures } from '#api/versions/features'
import { formatHumanDuration } from '#base/time/duration'
import { formatRfc3339 } from '#base/time/time'
import {
  buildDeleteRequest,
  buildGetRequest,
  buildPatchRequest,
  isSuccessResponse,
  keyToObjectRequestTarget,
  REQUEST_TIMEOUT_MS,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import { declareExpiry, declareWaits } from '#protocol/causes'
import type { Pod } from '#protocol/objects'
import type { PodEvictionInput, PodEvictionProtocol } from './messages.ts'

interface Context extends PodEvictionInput {
  readonly livePod: Pod | undefined
  readonly tries: number
  /** A cancellation arrived after the eviction had started, usually because the pod was deleted. */
  readonly isCancelled: boolean
}
type Events = ProtocolEvent<PodEvictionProtocol> | ApiResponse | CallLostEvent

const MAX_ATTEMPTS = 5
const RETRY_MS = 10
const DISRUPTION_CONDITION = {
  type: 'DisruptionTarget',
  status: 'True',
  reason: 'DeletionByTaintManager',
  message: 'Taint manager: deleting due to NoExecute taint',
}

const { update, effect, when, delay } = createActionHelpers<Context, Events, PodEvictionProtocol>()

export const podEvictionMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as PodEvictionInput },
  delays: {
    'toleration seconds': delay(({ afterMs }) => afterMs),
    'request timeout': REQUEST_TIMEOUT_MS,
    retry: RETRY_MS,
  },
  guards: {
    'taint is not tolerated': when(({ afterMs }) => afterMs === 0),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'pod has DisruptionTarget condition': when(({ livePod }) => hasDisruptionCondition(livePod)),
    'eviction was cancelled': when(({ isCancelled }) => isCancelled),
    'retries exhausted': when(({ tries }) => tries >= MAX_ATTEMPTS),
  },
  actions: {
    'record cancellation event': effect((context) =>
      recordEvictionEvent(context, `Cancelling deletion of Pod ${context.pod}`),
    ),
    'record eviction event': effect((context) =>
      recordEvictionEvent(context, `Marking for deletion Pod ${context.pod}`),
    ),
    'read the pod': effect(({ apiserver, user, pod }) =>
      call(apiserver, buildGetRequest(user, keyToObjectRequestTarget('pods', pod))),
    ),
    'store pod': update('api.response', (_, { object }) => ({ livePod: object as Pod | undefined })),
    'add DisruptionTarget condition': effect(({ apiserver, user, pod, livePod }, _, { at, environment }) => {
      const target = { ...keyToObjectRequestTarget('pods', pod), subresource: 'status' as const }
      const observed = livePod && observePodGeneration(livePod, getFeatures({ environment }))
      const condition = { ...DISRUPTION_CONDITION, ...observed, lastTransitionTime: formatRfc3339(at) }
      const body = { metadata: { uid: livePod?.metadata.uid }, status: { conditions: [condition] } }
      return call(apiserver, buildPatchRequest(user, target, 'strategic', body))
    }),
    'delete the pod': effect(({ apiserver, user, pod }) =>
      call(apiserver, buildDeleteRequest(user, keyToObjectRequestTarget('pods', pod))),
    ),
    'count attempt': update(({ tries }) => ({ tries: tries + 1, livePod: undefined })),
    'reset attempts': update(() => ({ tries: 0 })),
    'mark eviction cancelled': update(() => ({ isCancelled: true })),
    'cancel request': effect(() => closeChannel('')),
    'report eviction ended': effect(({ controller, pod, uid }) =>
      send(controller, { type: 'eviction.ended', pod, uid }),
    ),
  },
}).createMachine({
  id: 'pod-eviction',
  description: 'Deletes one pod when it no longer tolerates the NoExecute taints of its node.',
  context: contextFromInput((input: PodEvictionInput) => ({
    ...input,
    livePod: undefined,
    tries: 0,
    isCancelled: false,
  })),
  initial: 'scheduled',
  states: {
    scheduled: {
      always: [{ guard: 'taint is not tolerated', target: 'evicting' }, { target: 'tolerating' }],
    },
    tolerating: {
      description: 'Waits for the shortest tolerationSeconds of the pod.',
      on: {
        'eviction.cancelled': { target: 'ended', actions: 'record cancellation event' },
        'toleration.ended': { target: 'evicting', actions: 'record cancellation event' },
      },
      after: {
        'toleration seconds': {
          target: 'evicting',
          meta: declareExpiry((seconds) => `its toleration of ${seconds}s expired`),
        },
      },
    },
    evicting: {
      entry: 'record eviction event',
      initial: 'reading',
      states: {
        reading: {
          entry: ['count attempt', 'read the pod'],
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'checkingCondition', actions: 'store pod' },
              { target: 'waiting' },
            ],
            'call.lost': 'waiting',
          },
        },
        checkingCondition: {
          always: [{ guard: 'pod has DisruptionTarget condition', target: 'deleting' }, { target: 'marking' }],
        },
        marking: {
          description: 'Adds the DisruptionTarget condition before deleting the pod.',
          entry: 'add DisruptionTarget condition',
          on: {
            'api.response': [{ guard: 'request succeeded', target: 'deleting' }, { target: 'waiting' }],
            'call.lost': 'waiting',
          },
        },
        deleting: {
          entry: 'delete the pod',
          on: {
            'api.response': [{ guard: 'request succeeded', target: '#pod-eviction.evicted' }, { target: 'waiting' }],
            'call.lost': 'waiting',
          },
        },
        waiting: {
          after: {
            retry: [{ guard: 'retries exhausted', target: '#pod-eviction.ended' }, { target: 'reading' }],
          },
        },
      },
      on: { 'eviction.cancelled': { actions: 'mark eviction cancelled' } },
      after: { 'request timeout': { target: 'ended', actions: 'cancel request' } },
    },
    evicted: {
      description: 'Waits until the pod is removed. Only a new, untolerated taint triggers another deletion.',
      always: { guard: 'eviction was cancelled', target: 'ended' },
      on: {
        'eviction.cancelled': 'ended',
        'toleration.ended': { target: 'evicting', actions: 'reset attempts' },
      },
    },
    ended: { entry: 'report eviction ended', type: 'final' },
  },
  meta: {
    ...declareWaits({
      'toleration seconds': ({ timerMs = 0 }) =>
        `the pod's eviction after its toleration of ${formatHumanDuration(timerMs)}`,
      retry: "the retry of a pod's deletion",
    }),
    slide: {
      title: 'One pod in the taint eviction controller',
      states: {
        scheduled: "Check tolerations: the pod's node has a NoExecute taint",
        tolerating: 'Wait: for tolerationSeconds',
        marking: 'Mark the pod: as a target of disruption',
        deleting: 'Delete the pod',
        ended: 'Done',
      },
      owns: { marking: ['reading', 'checkingCondition'], ended: ['evicted'] },
      arrows: {
        'scheduled > tolerating': 'tolerated for a while',
        'scheduled > marking': 'not tolerated',
        'tolerating > marking': 'after that time',
        'tolerating > ended': 'the taint or the pod is removed',
        'marking > deleting > ended': '',
      },
      sidePaths: ['waiting', 'call.lost', 'request timeout'],
    },
  },
})

const hasDisruptionCondition = (pod: Pod | undefined): boolean =>
  pod?.status?.conditions?.some(
    ({ type, status, reason, message }) =>
      type === DISRUPTION_CONDITION.type &&
      status === DISRUPTION_CONDITION.status &&
      reason === DISRUPTION_CONDITION.reason &&
      message === DISRUPTION_CONDITION.message,
  ) === true

function recordEvictionEvent({ recorder, pod }: Context, message: string) {
  const { namespace, name } = keyToObjectRequestTarget('pods', pod)
  const about = { apiVersion: 'v1', kind: 'Pod', name, ...(namespace === undefined ? {} : { namespace }) }
  const reason = 'TaintManagerEviction'
  return send(recorder, {
    type: 'event.record',
    involvedObject: about,
    kind: 'Normal',
    reason,
    message,
  })
}
