/** Guards of the StatefulSet state machine. */

import { createActionHelpers } from '#actor-model/contract'
import { createClaimingGuards } from '#client/controller/claiming'
import { type ControllerRevision, isEqualRevision } from '#client/controller/history'
import { getErrorReason, isSuccessOrNotFound, isSuccessResponse } from '#client/requests'
import { isStatefulPodBatchDone } from './batch.ts'
import { isStatefulSetStatusUpToDate } from './status.ts'
import {
  requireStatefulSet,
  requireUpdateRevisionChoice,
  type StatefulSetSyncContext,
  type StatefulSetSyncEvent,
} from './sync.ts'

const { when } = createActionHelpers<StatefulSetSyncContext, StatefulSetSyncEvent>()
/** The maximum number of attempts when a status update conflicts (`retry.DefaultRetry`). */
const MAX_STATUS_UPDATE_ATTEMPTS = 5

export const statefulSetGuards = {
  'stateful set not found': when(({ set }) => set === undefined),
  ...createClaimingGuards(requireStatefulSet),
  'template matches latest revision': when((context) => requireUpdateRevisionChoice(context).action === 'kept'),
  'template matches older revision': when((context) => requireUpdateRevisionChoice(context).action === 'renumbered'),
  'revision already exists': when('api.response', (_, reply) => getErrorReason(reply) === 'AlreadyExists'),
  'existing revision matches template': when(
    'api.response',
    (context, reply) =>
      isSuccessResponse(reply) &&
      isEqualRevision(requireUpdateRevisionChoice(context).revision, reply.object as ControllerRevision),
  ),
  'pod operations are planned': when(({ batches }) => batches.length > 0),
  'batch had a failed operation': when((context) => isStatefulPodBatchDone(context) && context.hasFailed),
  'batch done and more batches remain': when(
    (context) => isStatefulPodBatchDone(context) && context.batches.length > 0,
  ),
  'all responses received': when(isStatefulPodBatchDone),
  'status is up to date': when(
    ({ set, status }) => set === undefined || status === undefined || isStatefulSetStatusUpToDate(set, status),
  ),
  'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  'conflict and retries remain': when(
    'api.response',
    ({ conflicts }, reply) => getErrorReason(reply) === 'Conflict' && conflicts + 1 < MAX_STATUS_UPDATE_ATTEMPTS,
  ),
  'stateful set still exists': when(
    'cache.response',
    ({ key, set }, { cache }) => cache.objects.get(key)?.metadata.uid === set?.metadata.uid,
  ),
  'old revisions to delete': when(({ revisionsToDelete }) => revisionsToDelete.length > 0),
  'revision deleted': when('api.response', (_, reply) => isSuccessOrNotFound(reply)),
  'a pod operation failed': when(({ hasFailed }) => hasFailed),
}
