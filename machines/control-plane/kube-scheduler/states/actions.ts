/** The actions of the scheduler machine. */

import { call, getMonotonicTime, respond, send } from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import { handleBindingResult, reserveSelectedNode, startBindingCycle } from '../binding/reserve.ts'
import { hasNodeObject } from '../cache/node-info.ts'
import { toPodInfo } from '../cache/pod-info.ts'
import { handleInformerChanges } from '../event-handlers.ts'
import {
  applyExtenderFilterResult,
  applyExtenderPreemptResult,
  applyExtenderScores,
  createExtenderPreemptState,
  getFeasibleNodes,
  startExtenderCalls,
} from '../extenders/phases.ts'
import { NO_NODES_AVAILABLE_MESSAGE } from '../framework/diagnosis.ts'
import { callNextPermitPlugin, recordPermitError, recordPermitResponse, unreservePod } from '../framework/permits.ts'
import {
  recordEvictionResult,
  recordPreemptionFailure,
  selectPreemptionCandidate,
  startVictimEvictions,
} from '../preemption/prepare-candidate.ts'
import {
  deleteQueuedPod,
  flushBackoffQueue,
  flushUnschedulablePods,
  popNextPod,
  type QueuedPod,
  type SchedulingQueue,
} from '../queue/queue.ts'
import { reserveRateLimitToken } from '../rate-limiter.ts'
import {
  buildClearNominationPatch,
  buildSchedulingFailurePatch,
  createFailedSchedulingEvent,
  type SchedulingFailure,
} from '../report.ts'
import {
  getInFlightPod,
  handleSchedulingFailure,
  runFilterPhase,
  runPostFilterPhase,
  runPreFilterPhase,
  type SchedulingAttempt,
  scoreAndSelectHost,
  startSchedulingAttempt,
  toEventHandlerState,
  withInFlightEvents,
} from '../scheduling-cycle.ts'
import { getObservedVolumes, type VolumeStatusResponse } from '../volumes/volume-binder.ts'
import { effect, update, updateWithEffects } from './events.ts'

export const schedulerActions = {
  'apply informer changes': update('cache.changed', (context, event, clock) => {
    const { profiles, syncedResources, attempt } = context
    const { cache, queue, inFlightEvents } = handleInformerChanges(toEventHandlerState(context), event, {
      profiles,
      at: getMonotonicTime(clock),
    })
    const known = event.isInitialList ? [...syncedResources, event.resource] : syncedResources
    return { syncedResources: known, cache, queue, attempt: withInFlightEvents(attempt, inFlightEvents) }
  }),
  'respond with volume status': effect('volumes.request', ({ cache, queue }, request, { from, call }) => {
    const node = cache.nodes.get(request.node)
    const response: VolumeStatusResponse = {
      type: 'volumes.response',
      ...getObservedVolumes(request, cache.storage),
      node: node !== undefined && hasNodeObject(node) ? node : undefined,
      podExists: queue.pods.has(request.key) || cache.podStates.has(request.key),
    }
    return respond(from, call, response)
  }),
  'handle binding result': update('binding.finished', (context, event, clock) =>
    handleBindingResult(context, event, getMonotonicTime(clock)),
  ),
  'pop next pod': update(({ queue, profiles }) => {
    const [pod, remaining] = popNextPod(queue) as readonly [QueuedPod, SchedulingQueue]
    return { queue: remaining, attempt: startSchedulingAttempt(pod, profiles) }
  }),
  'remove pod from queue': update(({ queue, attempt }) => ({
    queue:
      getInFlightPod(queue, attempt) === undefined ? queue : deleteQueuedPod(queue, (attempt as SchedulingAttempt).key),
    attempt: undefined,
  })),
  'emit event for terminating pod': effect(({ queue, attempt, recorder }) => {
    const { pod, key } = getInFlightPod(queue, attempt) as QueuedPod
    return send(recorder, createFailedSchedulingEvent(pod, `skip schedule deleting pod: ${key}`))
  }),
  'snapshot scheduler cache': update(({ queue, cache, attempt }) => {
    const { pod } = getInFlightPod(queue, attempt) as QueuedPod
    return { attempt: { ...(attempt as SchedulingAttempt), pod: toPodInfo(pod), snapshot: cache } }
  }),
  'record no nodes available': update(({ attempt }) => ({
    attempt: {
      ...(attempt as SchedulingAttempt),
      nominate: '',
      failure: { reason: 'Unschedulable', message: NO_NODES_AVAILABLE_MESSAGE },
    },
  })),
  'run the PreFilter plugins': update(({ attempt }) => ({ attempt: runPreFilterPhase(attempt as SchedulingAttempt) })),
  'find feasible nodes': update(({ attempt, nextNode }) => {
    const [nextAttempt, { nextStartNodeIndex }] = runFilterPhase(attempt as SchedulingAttempt, nextNode)
    return { attempt: nextAttempt, nextNode: nextStartNodeIndex }
  }),
  'call filter extenders': effect((context, _, { self }) => {
    const nodes = getFeasibleNodes(context.attempt as SchedulingAttempt)
    return startExtenderCalls(context, self, { phase: 'filter', nodes, failedNodes: {} })
  }),
  'apply extender filter result': update('extenders.finished', ({ attempt }, event) => ({
    attempt: applyExtenderFilterResult(attempt as SchedulingAttempt, event),
  })),
  'retry with all nodes': update(({ attempt }) => ({
    attempt: { ...(attempt as SchedulingAttempt), skipNominatedNode: true },
  })),
  'call prioritize extenders': effect((context, _, { self }) => {
    const nodes = getFeasibleNodes(context.attempt as SchedulingAttempt)
    return startExtenderCalls(context, self, { phase: 'prioritize', nodes, scores: {} })
  }),
  'apply extender scores': update('extenders.finished', ({ attempt }, event) => ({
    attempt: applyExtenderScores(attempt as SchedulingAttempt, event),
  })),
  'call preempt extenders': effect((context, _, { self }) =>
    startExtenderCalls(context, self, createExtenderPreemptState(context.attempt as SchedulingAttempt)),
  ),
  'apply extender preempt result': update('extenders.finished', ({ attempt }, event) => ({
    attempt: applyExtenderPreemptResult(attempt as SchedulingAttempt, event),
  })),
  'call next Permit plugin': effect((context, _, { self }) => callNextPermitPlugin(context, self)),
  'record Permit response': update('permit.response', ({ attempt }, event, clock) => ({
    attempt: recordPermitResponse(attempt as SchedulingAttempt, event, getMonotonicTime(clock)),
  })),
  'record Permit connection error': update('call.lost', ({ attempt }, { reason }) => ({
    attempt: recordPermitError(attempt as SchedulingAttempt, `connection ${reason}`),
  })),
  'record Permit request timeout': update(({ attempt }) => ({
    attempt: recordPermitError(attempt as SchedulingAttempt, 'context deadline exceeded'),
  })),
  'unreserve pod': update(unreservePod),
  'run preemption dry run': update(({ attempt }, _, { seed }) => ({
    attempt: runPostFilterPhase(attempt as SchedulingAttempt, seed),
  })),
  'select preemption candidate': update(({ attempt }, _, { seed }) => ({
    attempt: selectPreemptionCandidate(attempt as SchedulingAttempt, seed),
  })),
  'evict preemption victims': updateWithEffects((context, _, delivery) =>
    startVictimEvictions(context, delivery.self, delivery),
  ),
  'record eviction result': update('eviction.finished', ({ attempt }, event) => ({
    attempt: recordEvictionResult(attempt as SchedulingAttempt, event),
  })),
  'record preemption failure': update(({ attempt }) => ({
    attempt: recordPreemptionFailure(attempt as SchedulingAttempt),
  })),
  'clear nominatedNodeName': updateWithEffects(({ apiserver, user, attempt, client }, _, clock) => {
    const { nominationsToClear } = attempt as SchedulingAttempt
    const [pod, ...remaining] = nominationsToClear
    const next = {
      client: reserveRateLimitToken(client, clock)[1],
      attempt: { ...(attempt as SchedulingAttempt), nominationsToClear: remaining },
    }
    return [next, pod === undefined ? [] : call(apiserver, buildClearNominationPatch(user, pod), 'nomination')]
  }),
  'select only feasible node': update(({ attempt }) => ({
    attempt: { ...(attempt as SchedulingAttempt), node: attempt?.filtered?.feasible[0]?.name },
  })),
  'select highest-scoring node': update(({ attempt }, _, { seed }) => ({
    attempt: scoreAndSelectHost(attempt as SchedulingAttempt, seed),
  })),
  'assume the pod on its node': update(reserveSelectedNode),
  'start the binding cycle': updateWithEffects((context, _, delivery) =>
    startBindingCycle(context, delivery.self, delivery),
  ),
  'requeue pod': updateWithEffects((context, _, clock) => {
    const { pod, failure } = context.attempt as SchedulingAttempt
    return [
      handleSchedulingFailure(context, getMonotonicTime(clock)),
      send(context.recorder, createFailedSchedulingEvent(pod.pod, failure?.message ?? '')),
    ]
  }),
  'set PodScheduled condition': updateWithEffects(({ apiserver, user, attempt, client }, _, delivery) => {
    const { pod, failure, nominate } = attempt as SchedulingAttempt
    const request = buildSchedulingFailurePatch(
      user,
      pod.pod,
      failure as SchedulingFailure,
      nominate,
      delivery.at,
      getFeatures(delivery),
    )
    return [{ client: reserveRateLimitToken(client, delivery)[1] }, call(apiserver, request, 'condition')]
  }),
  'clear scheduling attempt': update(() => ({ attempt: undefined })),
  'flush backoff queue': update(({ queue }, _, clock) => ({
    queue: flushBackoffQueue(queue, getMonotonicTime(clock)),
  })),
  'flush the unschedulable pods': update(({ queue }, _, clock) => ({
    queue: flushUnschedulablePods(queue, getMonotonicTime(clock)),
  })),
}
