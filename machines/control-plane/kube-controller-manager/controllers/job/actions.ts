/** Actions of the Job state machine. */

import { call, closeChannel, createActionHelpers, getMonotonicTime, send } from '#actor-model/contract'
import { type Features, getFeatures, isEnabled } from '#api/versions/features'
import { areExpectationsSatisfied, pruneExpectations, toExpectedDeletion } from '#client/controller/expectations'
import {
  handlePodCreateFailure,
  handlePodCreateResponse,
  handlePodDeleteFailure,
  handlePodDeleteResponse,
} from '#client/controller/pod-control'
import { finishSync, recordEvent, TRANSPORT_ERROR_MESSAGES } from '#client/controller/sync'
import {
  buildCreateRequest,
  buildDeleteRequest,
  buildGetRequest,
  buildPatchRequest,
  buildUpdateRequest,
  isSuccessResponse,
  keyToObjectRequestTarget,
  toObjectRequestTarget,
} from '#client/requests'
import type { Job } from '#protocol/objects'
import { EMPTY_JOB_BACKOFF_RECORD } from './backoff.ts'
import {
  applyJobPodOwnershipChange,
  buildPodOwnershipPatch,
  getCachedJob,
  getJobPods,
  planJobPodOwnershipChanges,
  pruneFinalizerExpectations,
} from './claiming.ts'
import { buildJobFinishedEvents, computeJobRequeueDelayMs, evaluateJob } from './evaluate.ts'
import { buildJobPod } from './new-pod.ts'
import { computeJobState, countJobPods, countPodAsTerminating } from './observed-state.ts'
import { determineJobOutcome, isJobFinished } from './outcome.ts'
import { EMPTY_JOB_POD_PLAN, findPodToReplace, planJobPods } from './plan.ts'
import { hasJobTrackingFinalizer, REMOVE_TRACKING_FINALIZER_PATCH } from './pods.ts'
import { buildFinalJobStatus, buildInterimJobStatus, formatSuspendMessage } from './status.ts'
import {
  EMPTY_SYNC_STATE,
  type JobSyncContext,
  type JobSyncEvent,
  requireJob,
  requireJobObservedState,
  requireJobPodForRequest,
} from './sync.ts'
import { collectPodUids, trackFinishedPods } from './tracking.ts'

const { update, effect, updateWithEffects } = createActionHelpers<JobSyncContext, JobSyncEvent>()
const JOBS = 'jobs.batch'

/** Drops what upstream's `deleteJob` drops, for a Job that was replaced before any sync found it missing. */
function forgetPreviousJob({ metadata }: Job, features: Features): Partial<JobSyncContext> {
  const backoff = isEnabled(features, 'ForgetBackoffOfDeletedJob') ? { failures: EMPTY_JOB_BACKOFF_RECORD } : {}
  return { uid: metadata.uid, hasWrittenFinish: false, ...backoff }
}

const observeActions = {
  'read state from caches': update(
    'sync.requested',
    ({ key, uid, expectations, finalizerExpectations }, { view }, delivery) => {
      const job = getCachedJob(key, view)
      if (job === undefined) return EMPTY_SYNC_STATE
      const pods = getJobPods(job, view)
      const pendingExpectations = pruneExpectations(expectations, view.pods, getMonotonicTime(delivery))
      return {
        ...EMPTY_SYNC_STATE,
        ...(job.metadata.uid === uid ? {} : forgetPreviousJob(job, getFeatures(delivery))),
        job,
        pods,
        claims: planJobPodOwnershipChanges(job, pods, view),
        expectations: pendingExpectations,
        expectationsSatisfied: areExpectationsSatisfied(pendingExpectations),
        finalizerExpectations: pruneFinalizerExpectations(finalizerExpectations, pods),
      }
    },
  ),
  'get live job': effect(({ apiserver, user, key }) =>
    call(apiserver, buildGetRequest(user, keyToObjectRequestTarget(JOBS, key))),
  ),
  'allow adoption': update(() => ({ mayAdopt: true })),
  'patch ownerReferences': effect((context) => {
    const claim = context.claims[0]
    if (claim === undefined) throw new Error('Invariant violated: the Job has no pod left to adopt or release')
    const body = buildPodOwnershipPatch(requireJob(context), claim)
    return call(
      context.apiserver,
      buildPatchRequest(context.user, toObjectRequestTarget('pods', claim.object), 'strategic', body),
    )
  }),
  'record adoption or release': update('api.response', ({ claims: [claim, ...rest], pods }, reply) => ({
    claims: rest,
    pods: claim === undefined ? pods : applyJobPodOwnershipChange(pods, claim, reply),
  })),
  'count pods and plan changes': update((context, _, { at }) => {
    const observed = computeJobState(requireJob(context), context.pods.values(), context)
    const outcome = determineJobOutcome(observed, at)
    const plan = outcome === undefined ? planJobPods(observed, at) : { ...EMPTY_JOB_POD_PLAN, surplus: observed.active }
    return {
      observed,
      podCounts: countJobPods(observed),
      outcome,
      plan,
      targetPods: plan.surplus,
      missing: plan.missing,
    }
  }),
}

const podActions = {
  'count active pods during backoff': update(({ podCounts }, _, delivery) =>
    isEnabled(getFeatures(delivery), 'JobActiveDuringBackoff') ? {} : { podCounts: { ...podCounts, active: 0 } },
  ),
  'create next pod batch': updateWithEffects((context) => {
    const { apiserver, user, missing, batchSize } = context
    const job = requireJob(context)
    const { replaceable } = requireJobObservedState(context).indexes
    const indexes = missing.slice(0, batchSize === 0 ? 1 : batchSize * 2)
    const location = { resource: 'pods', namespace: job.metadata.namespace, name: '' }
    const calls = indexes.map((index, position) =>
      call(
        apiserver,
        buildCreateRequest(user, location, buildJobPod(job, index, findPodToReplace(replaceable, index))),
        `${position}`,
      ),
    )
    return [{ batchSize: indexes.length, missing: missing.slice(indexes.length), open: indexes.length }, calls]
  }),
  'record create result': updateWithEffects('api.response', (context, reply, clock) => {
    const { podCounts } = context
    const change = isSuccessResponse(reply) ? { podCounts: { ...podCounts, active: podCounts.active + 1 } } : {}
    const [batch, effects] = handlePodCreateResponse(context, requireJob(context), reply, getMonotonicTime(clock))
    return [{ ...batch, ...change }, effects]
  }),
  'record lost create request': updateWithEffects('call.lost', (context, { reason }) =>
    handlePodCreateFailure(context, requireJob(context), TRANSPORT_ERROR_MESSAGES[reason]),
  ),
  'remove tracking finalizers': updateWithEffects(({ apiserver, user, targetPods }) => {
    const tracked = targetPods.flatMap((pod, position) =>
      hasJobTrackingFinalizer(pod) ? [[pod, `${position}`] as const] : [],
    )
    const calls = tracked.map(([pod, channel]) =>
      call(
        apiserver,
        buildPatchRequest(user, toObjectRequestTarget('pods', pod), 'strategic', REMOVE_TRACKING_FINALIZER_PATCH),
        channel,
      ),
    )
    return [{ open: calls.length }, calls]
  }),
  'record finalizer patch result': update('api.response', (context, reply, { channel }) => {
    const { uid = '' } = requireJobPodForRequest(context, channel).metadata
    const { open, untrackedUids, finalizerExpectations, failure } = context
    if (isSuccessResponse(reply))
      return {
        open: open - 1,
        untrackedUids: [...untrackedUids, uid],
        finalizerExpectations: [...finalizerExpectations, uid],
      }
    if (reply.code === 404) return { open: open - 1, untrackedUids: [...untrackedUids, uid] }
    return { open: open - 1, failure: failure ?? { message: reply.status?.message ?? '' } }
  }),
  'record lost patch request': update('call.lost', ({ open }, { reason }) => ({
    open: open - 1,
    failure: { message: TRANSPORT_ERROR_MESSAGES[reason] },
  })),
  'delete excess pods': updateWithEffects(({ apiserver, user, targetPods, expectations }, _, clock) => {
    const calls = targetPods.map((pod, position) =>
      call(apiserver, buildDeleteRequest(user, toObjectRequestTarget('pods', pod)), `${position}`),
    )
    const change =
      targetPods.length === 0
        ? {}
        : {
            expectations: {
              ...expectations,
              deletions: targetPods.map(toExpectedDeletion),
              since: getMonotonicTime(clock),
            },
          }
    return [{ open: calls.length, ...change }, calls]
  }),
  'record delete result': updateWithEffects('api.response', (context, reply, { channel }) => {
    const pod = requireJobPodForRequest(context, channel)
    const isDeleted = isSuccessResponse(reply) || reply.code === 404
    const change = isDeleted ? { podCounts: countPodAsTerminating(context.podCounts, pod) } : {}
    const [batch, effects] = handlePodDeleteResponse(context, requireJob(context), pod, reply)
    return [{ ...batch, ...change }, effects]
  }),
  'record lost delete request': updateWithEffects('call.lost', (context, { reason, channel }) =>
    handlePodDeleteFailure(
      context,
      requireJob(context),
      requireJobPodForRequest(context, channel),
      TRANSPORT_ERROR_MESSAGES[reason],
    ),
  ),
  'cancel pending requests': updateWithEffects(() => [
    { open: 0, failure: { message: TRANSPORT_ERROR_MESSAGES.late } },
    closeChannel(),
  ]),
}

const statusActions = {
  'compute interim status': updateWithEffects((context, _, delivery) => {
    const evaluation = evaluateJob(context)
    const { status, targetPods } = trackFinishedPods(evaluation.observed, evaluation.outcome)
    const interimStatus = buildInterimJobStatus(evaluation, status, delivery.at, getFeatures(delivery))
    return [
      { ...evaluation, targetPods, untrackedUids: [], status: interimStatus },
      evaluation.suspendTransition === undefined
        ? []
        : recordEvent(
            context,
            requireJob(context),
            'Normal',
            evaluation.suspendTransition.event,
            formatSuspendMessage(evaluation.suspendTransition),
          ),
    ]
  }),
  'update status': effect((context) => {
    const body = { ...requireJob(context), status: context.status }
    return call(context.apiserver, buildUpdateRequest(context.user, toObjectRequestTarget(JOBS, body, 'status'), body))
  }),
  'store updated job': update('api.response', ({ job }, { object }) => ({
    job: (object as Job | undefined) ?? job,
  })),
  'store pod failure backoff': update((context) => ({ failures: requireJobObservedState(context).failures })),
  'update succeeded and failed counts': update((context, _, { at }) => {
    const { uncounted } = requireJobObservedState(context)
    const uidsWithFinalizer = collectPodUids(
      uncounted.filter(({ metadata }) => !context.untrackedUids.includes(metadata.uid ?? '')),
    )
    const allPodsProcessed =
      context.failure === undefined && !trackFinishedPods(requireJobObservedState(context), context.outcome).isFull
    return {
      status: buildFinalJobStatus(
        requireJob(context).status ?? {},
        uidsWithFinalizer,
        allPodsProcessed ? context.outcome : undefined,
        at,
      ),
    }
  }),
  'remember if job finished': update((context, _, delivery) => ({
    hasWrittenFinish: isEnabled(getFeatures(delivery), 'FinishedJobExpectations') && isJobFinished(requireJob(context)),
  })),
  'emit events if job finished': effect((context) =>
    buildJobFinishedEvents(requireJob(context)).map((event) => send(context.recorder, event)),
  ),
  'cancel request': effect(() => closeChannel('')),
  'finish sync': effect((context, _, { at }) => finishSync(context, 'done', computeJobRequeueDelayMs(context, at))),
  'requeue with backoff': effect((context, _, { at }) =>
    finishSync(context, 'failed', computeJobRequeueDelayMs(context, at)),
  ),
  'report object deleted': effect((context) => finishSync(context, 'gone')),
  'clear sync state': update(() => EMPTY_SYNC_STATE),
}

export const jobActions = { ...observeActions, ...podActions, ...statusActions }
