/**
 * Evicts one preemption victim (`PreemptPod` in framework/preemption): sets its DisruptionTarget condition, then
 * deletes it gracefully. The scheduling loop waits until all evictions have finished.
 */

import { setup } from 'xstate'
import {
  type CallLostEvent,
  call,
  contextFromInput,
  createActionHelpers,
  defineActor,
  getMonotonicTime,
  type Recipient,
  send,
} from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import {
  buildDeleteRequest,
  getErrorReason,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse, ApiServerAddress, UserInfo } from '#protocol/api'
import type { EventRecorderAddress } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import type { Pod } from '#protocol/objects'
import { buildDisruptionTargetPatch, createPreemptedEvent, hasPreemptionCondition } from '../report.ts'

export interface VictimEvictionInput {
  readonly victim: Pod
  readonly key: string
  /** The higher-priority pod that the victim makes room for. */
  readonly preemptor: Pod
  readonly node: string
  readonly scheduler: Recipient<VictimEvictionFinishedEvent>
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
  readonly recorder: EventRecorderAddress
  /** The times at which the rate limiter allows the status patch and the deletion. */
  readonly sendTimes: readonly [number, number]
}

export interface VictimEvictionProtocol {
  readonly machine: 'eviction'
  readonly input: VictimEvictionInput
}
export const victimEvictionActor = defineActor<VictimEvictionProtocol, [host: string, podKey: string]>('eviction')

/** Reports the result of an eviction to the scheduler. */
export interface VictimEvictionFinishedEvent {
  readonly type: 'eviction.finished'
  readonly key: string
  /** The error message if the eviction failed. */
  readonly error: string | undefined
}
interface EvictionContext extends VictimEvictionInput {
  readonly error: string | undefined
}
type EvictionEvent = ApiResponse | CallLostEvent

const { update, effect, when, delay } = createActionHelpers<EvictionContext, EvictionEvent>()

export const evictionMachine = setup({
  types: { context: {} as EvictionContext, events: {} as EvictionEvent, input: {} as VictimEvictionInput },
  delays: {
    'rate limit delay before victim patch': delay(({ sendTimes }, _, clock) =>
      Math.max(0, sendTimes[0] - getMonotonicTime(clock)),
    ),
    'rate limit delay before victim deletion': delay(({ sendTimes }, _, clock) =>
      Math.max(0, sendTimes[1] - getMonotonicTime(clock)),
    ),
    'request timeout': REQUEST_TIMEOUT_MS,
  },
  guards: {
    'DisruptionTarget already set': when(({ victim, preemptor }) => hasPreemptionCondition(victim, preemptor)),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'victim pod not found': when('api.response', (_, reply) => getErrorReason(reply) === 'NotFound'),
  },
  actions: {
    'set DisruptionTarget condition': effect(({ apiserver, user, victim, preemptor }, _, { at, environment }) =>
      call(
        apiserver,
        buildDisruptionTargetPatch(user, victim, preemptor, at, getFeatures({ environment })),
        'condition',
      ),
    ),
    'delete victim pod': effect(({ apiserver, user, victim }) =>
      call(apiserver, buildDeleteRequest(user, toObjectRequestTarget('pods', victim)), 'deletion'),
    ),
    'record API error': update('api.response', (_, { status, code }) => ({ error: status?.message ?? `code ${code}` })),
    'record connection error': update('call.lost', (_, { reason }) => ({ error: `connection ${reason}` })),
    'record request timeout': update(() => ({ error: 'context deadline exceeded' })),
    'emit Preempted event': effect(({ recorder, victim, preemptor, node }) =>
      send(recorder, createPreemptedEvent(victim, preemptor, node)),
    ),
    'report result to scheduler': effect(({ scheduler, key, error }) =>
      send(scheduler, { type: 'eviction.finished', key, error }),
    ),
  },
}).createMachine({
  id: 'eviction',
  description:
    'Evicts one pod that the scheduler has chosen as a victim of preemption: sets its DisruptionTarget condition, and then deletes it.',
  meta: {
    ...declareWaits({
      'rate limit delay before victim patch': "the scheduler's rate limit",
      'rate limit delay before victim deletion': "the scheduler's rate limit",
    }),
    slide: { sidePaths: ['call.lost', 'request timeout'] },
  },
  context: contextFromInput((input: VictimEvictionInput) => ({ error: undefined, ...input })),
  initial: 'waitingToPatch',
  states: {
    waitingToPatch: {
      description: 'Waits for the client rate limiter (by default 50 QPS with a burst of 100).',
      always: { guard: 'DisruptionTarget already set', target: 'waitingToDelete' },
      after: { 'rate limit delay before victim patch': 'patchingStatus' },
    },
    patchingStatus: {
      description: 'Sets the DisruptionTarget condition, which distinguishes preemption from a failure of the pod.',
      entry: 'set DisruptionTarget condition',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'waitingToDelete' },
          { guard: 'victim pod not found', target: 'evicted' },
          { target: 'failed', actions: 'record API error' },
        ],
        'call.lost': { target: 'failed', actions: 'record connection error' },
      },
      after: { 'request timeout': { target: 'failed', actions: 'record request timeout' } },
    },
    waitingToDelete: { after: { 'rate limit delay before victim deletion': 'deleting' } },
    deleting: {
      entry: 'delete victim pod',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'evicted', actions: 'emit Preempted event' },
          { guard: 'victim pod not found', target: 'evicted' },
          { target: 'failed', actions: 'record API error' },
        ],
        'call.lost': { target: 'failed', actions: 'record connection error' },
      },
      after: { 'request timeout': { target: 'failed', actions: 'record request timeout' } },
    },
    evicted: {
      description: 'The victim is terminating or was already deleted.',
      entry: 'report result to scheduler',
      type: 'final',
    },
    failed: { entry: 'report result to scheduler', type: 'final' },
  },
})
