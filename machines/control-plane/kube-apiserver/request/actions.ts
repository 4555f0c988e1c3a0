/** Actions of the write request machine. */

import { busy, call, send } from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { detectGatedFieldsInRequest } from '#api/assumptions/gated-fields'
import type { Status } from '#protocol/api'
import type { LeaseReply } from '#protocol/etcd'
import type { ApiObject } from '#protocol/objects'
import { BUILT_IN_MUTATING_PLUGINS, runMutatingAdmission, runValidatingAdmission } from '../admission/index.ts'
import { newAuthorizationFailure } from '../auth/authorization.ts'
import type { DisruptionBudgetRequest } from '../handlers/disruption-claim.ts'
import { startDisruptionBudgetCheck } from '../handlers/request-delegation.ts'
import { buildDeleteResponse, buildSuccessResponse } from '../handlers/responses.ts'
import { WRITE_REQUEST_LATENCY_MS } from '../latencies.ts'
import type { QuotaCheckRequest } from '../quota/claims.ts'
import { quotaEvaluatorActor } from '../quota/evaluator.ts'
import type { EtcdObjectReadRequest, RegistryWriteOutcome } from '../registry/attempt.ts'
import { computeWriteOutcome, prepareWriteForAdmission } from '../registry/index.ts'
import {
  newPdbStillProcessingError,
  updateEvictionResourceVersionPrecondition,
} from '../registry/subresources/eviction.ts'
import {
  newInternalError,
  newNotFound,
  newUnauthorized,
  newWriteTimeoutError,
  respondToClient,
  respondWithError,
  toErrorResponse,
  withUnavailableBackend,
} from '../statuses.ts'
import { callEtcd } from '../storage/etcd-connection.ts'
import {
  buildEtcdGet,
  buildOptimisticDelete,
  buildOptimisticPut,
  getObjectFromEtcdResponse,
  toEtcdConnectionStatus,
  toEtcdErrorStatus,
} from '../storage/etcd-requests.ts'
import { enforceEtcdObjectSizeLimit } from '../storage/size-limit.ts'
import { withResourceVersion } from '../storage/versioner.ts'
import {
  buildDisruptionBudgetRequest,
  buildDryRunResponse,
  buildNameConflictStatus,
  buildQuotaCheckRequest,
  buildRegistryWriteAttempt,
  getDeletedObject,
  getLookupEtcdKey,
  getObjectRevision,
  getPreAdmissionObject,
  getRequestEtcdKey,
  getRequestedResourceOrThrow,
  getTargetObjectName,
  getWriteEtcdKey,
  isCreatingObject,
  withResponseWarnings,
} from './context.ts'
import { effect, update, updateWithEffects } from './events.ts'

/** `--event-ttl`, plus the minute during which a lease is reused. */
const EVENT_TTL_S = 3_600 + 60

export const writeRequestActions = {
  'simulate processing time': effect(() => busy(WRITE_REQUEST_LATENCY_MS)),
  'read object from etcd': effect((context) => callEtcd(context, buildEtcdGet(getRequestEtcdKey(context)))),
  'store current object': update('etcd.response', (_, event) => {
    const stored = getObjectFromEtcdResponse(event)
    return { current: stored, stored, isFromEtcd: true, step: undefined }
  }),
  'build draft object': updateWithEffects((context, _, { at }) => {
    const attempt = buildRegistryWriteAttempt(context, at)
    const step = prepareWriteForAdmission(attempt, context.current)
    const uses =
      step.actionType === 'draft' ? detectGatedFieldsInRequest(attempt.resourceInfo, attempt.request, step.object) : []
    return [{ step }, uses.map(recordSimulatorAssumption)]
  }),
  'run admission plugins': update((context, _, { at }) => ({
    step: runMutatingAdmission(
      buildRegistryWriteAttempt(context, at),
      getPreAdmissionObject(context),
      context.current,
      context.needsWebhooks ? BUILT_IN_MUTATING_PLUGINS : undefined,
    ),
  })),
  'look up dependency in etcd': effect((context) => callEtcd(context, buildEtcdGet(getLookupEtcdKey(context)))),
  'count lookup': update(({ lookupCount }) => ({ lookupCount: lookupCount + 1 })),
  'store lookup result': update('etcd.response', ({ lookupResults, step }, event) => ({
    lookupResults: {
      ...lookupResults,
      [(step as EtcdObjectReadRequest).resultKey]: getObjectFromEtcdResponse(event) ?? null,
    },
    lookupCount: 0,
  })),
  'validate and compute outcome': update((context, _, { at }) => {
    const attempt = buildRegistryWriteAttempt(context, at)
    const step = runValidatingAdmission(
      attempt,
      computeWriteOutcome(attempt, getPreAdmissionObject(context), context.current),
      context.current,
    )
    if (step.actionType !== 'store') return { step }
    return { step: enforceEtcdObjectSizeLimit(attempt, step, () => getWriteEtcdKey({ ...context, step })) }
  }),
  'request quota': effect((context) =>
    call(
      quotaEvaluatorActor.beside(context.server, context.request.namespace ?? ''),
      buildQuotaCheckRequest(context) as QuotaCheckRequest,
      'quota',
    ),
  ),
  'request PDB check': effect((context, _, { self }) =>
    startDisruptionBudgetCheck(self, context.server, buildDisruptionBudgetRequest(context) as DisruptionBudgetRequest),
  ),
  'store PDB decision': update('disruption.response', (_, budgetDecision) => ({ budgetDecision })),
  'check for existing name': effect((context) => callEtcd(context, buildEtcdGet(getWriteEtcdKey(context)))),
  'request etcd lease': effect((context) =>
    callEtcd(context, { type: 'etcd.LeaseGrant', ttlSeconds: EVENT_TTL_S, id: 0 }),
  ),
  'store etcd lease': update('etcd.response', (_, { reply: grant }) => ({ lease: (grant as LeaseReply).id })),
  'report Event TTL lease to API server': effect('etcd.response', ({ server }, { reply: grant }) =>
    send(server, { type: 'lease.granted', id: (grant as LeaseReply).id }),
  ),
  'write object to etcd': effect((context) => {
    const { value } = context.step as Extract<RegistryWriteOutcome, { actionType: 'store' }>
    const revision = isCreatingObject(context) ? 0 : getObjectRevision(context.current)
    return callEtcd(
      context,
      buildOptimisticPut(getWriteEtcdKey(context), revision, context.convertedValue ?? value, context.lease),
    )
  }),
  'delete object from etcd': effect((context) =>
    callEtcd(context, buildOptimisticDelete(getRequestEtcdKey(context), getObjectRevision(context.current))),
  ),
  'store written object': update('etcd.response', ({ step }, { revision }) => ({
    current: withResourceVersion((step as Extract<RegistryWriteOutcome, { actionType: 'store' }>).value, revision),
    isFromEtcd: true,
  })),
  'set eviction precondition to written resourceVersion': update('etcd.response', ({ request }, { revision }) => ({
    request: updateEvictionResourceVersionPrecondition(request, revision),
    // The eviction has been admitted already.
    needsWebhooks: false,
    step: undefined,
  })),
  'retry name generation': update(({ attempt }) => ({ attempt: attempt + 1, step: undefined })),
  'store etcd members': update('storage.ready', (_, { etcd }) => ({ etcd })),
  'select next etcd member': update(({ memberIndex }) => ({ memberIndex: memberIndex + 1 })),
  'respond Unauthorized': effect((context) => respondWithError(context, newUnauthorized())),
  'respond Forbidden': effect((context) =>
    respondWithError(context, newAuthorizationFailure(context.cache, context.request)),
  ),
  'respond with rejection': effect((context) =>
    respondToClient(
      context,
      withResponseWarnings(context, toErrorResponse((context.step as { status: Status }).status)),
    ),
  ),
  'respond with quota error': effect('quota.response', (context, { rejection: status }) =>
    respondWithError(context, status as Status),
  ),
  'respond with PDB error': effect('disruption.response', (context, { rejection: status }) =>
    respondWithError(context, status as Status),
  ),
  'respond that PDB is still processing': effect((context) =>
    respondWithError(context, newPdbStillProcessingError(context.budgetDecision?.bypassedBudget ?? '')),
  ),
  'respond with quota timeout': effect((context) =>
    respondWithError(context, withUnavailableBackend('etcd', newInternalError('resource quota evaluation timed out'))),
  ),
  'respond with unchanged object': effect((context) =>
    respondToClient(
      context,
      withResponseWarnings(
        context,
        buildSuccessResponse(context.request, (context.step as { object: ApiObject }).object, false, context.servedApi),
      ),
    ),
  ),
  'respond with dry-run result': effect((context) =>
    respondToClient(context, withResponseWarnings(context, buildDryRunResponse(context))),
  ),
  'respond with stored object': effect('etcd.response', (context, { revision }) => {
    const { value } = context.step as Extract<RegistryWriteOutcome, { actionType: 'store' }>
    return respondToClient(
      context,
      withResponseWarnings(
        context,
        buildSuccessResponse(
          context.request,
          withResourceVersion(value, revision),
          isCreatingObject(context),
          context.servedApi,
        ),
      ),
    )
  }),
  'respond with deletion result': effect('etcd.response', (context, { revision }) =>
    respondToClient(
      context,
      withResponseWarnings(
        context,
        buildDeleteResponse(context.request, getRequestedResourceOrThrow(context), getDeletedObject(context, revision)),
      ),
    ),
  ),
  'respond AlreadyExists': effect('etcd.response', (context, event) =>
    respondWithError(context, buildNameConflictStatus(context, event)),
  ),
  'respond NotFound': effect((context) =>
    respondWithError(context, newNotFound(context.request.resource, getTargetObjectName(context))),
  ),
  'respond Timeout': effect((context) => respondWithError(context, newWriteTimeoutError())),
  'respond with etcd error': effect('etcd.failed', (context, event) =>
    respondWithError(context, toEtcdErrorStatus(event)),
  ),
  'respond with etcd connection error': effect('call.lost', (context, { reason }) =>
    respondWithError(context, toEtcdConnectionStatus(reason)),
  ),
}
