/** Guards of the DaemonSet machine. */

import { createActionHelpers } from '#actor-model/contract'
import { semanticEqual } from '#base/collections/equality'
import { createClaimingGuards } from '#client/controller/claiming'
import { areExpectationsSatisfied } from '#client/controller/expectations'
import type { ControllerRevision } from '#client/controller/history'
import { createPodBatchGuards } from '#client/controller/pod-batches'
import { getErrorReason, isSuccessOrNotFound, isSuccessResponse } from '#client/requests'
import type { DaemonSet } from '#protocol/objects'
import { findCurrentRevision, isNewestRevision, revisionMatchesTemplate } from './revisions.ts'
import { type DaemonSetSyncContext, type DaemonSetSyncEvent, requireDaemonSet } from './sync.ts'

const { when } = createActionHelpers<DaemonSetSyncContext, DaemonSetSyncEvent>()

export const daemonSetGuards = {
  'daemonset not found': when(({ set }) => set === undefined),
  'daemonset is being deleted': when((context) => requireDaemonSet(context).metadata.deletionTimestamp !== undefined),
  ...createClaimingGuards(requireDaemonSet),
  'template has no revision': when(
    (context) => findCurrentRevision(requireDaemonSet(context), context.revisions) === undefined,
  ),
  'template matches older revision': when((context) => {
    const current = findCurrentRevision(requireDaemonSet(context), context.revisions)
    return current !== undefined && !isNewestRevision(requireDaemonSet(context), context.revisions, current)
  }),
  'revision already exists': when('api.response', (_, reply) => getErrorReason(reply) === 'AlreadyExists'),
  'revision matches template': when(
    'api.response',
    (context, { object }) =>
      object !== undefined && revisionMatchesTemplate(requireDaemonSet(context), object as ControllerRevision),
  ),
  'collision count is current': when(
    'api.response',
    (context, { object }) =>
      object !== undefined &&
      (object as DaemonSet).status?.collisionCount === requireDaemonSet(context).status?.collisionCount,
  ),
  'expectations not satisfied': when(({ expectations }) => !areExpectationsSatisfied(expectations)),
  'rollout is blocked': when(({ failure }) => failure !== undefined),
  'nodes need pods': when(({ missing }) => missing.length > 0),
  'pods need deleting': when(({ surplus }) => surplus.length > 0),
  ...createPodBatchGuards(({ missing }: DaemonSetSyncContext) => missing.length),
  'revisions need pruning': when(({ revisionsToPrune }) => revisionsToPrune.length > 0),
  'revision deleted': when('api.response', (_, reply) => isSuccessOrNotFound(reply)),
  'status is up to date': when((context) => semanticEqual(requireDaemonSet(context).status, context.status)),
  'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  'first status update attempt': when(({ isSecondTry }) => !isSecondTry),
  'sync failed': when(({ failure }) => failure !== undefined),
}
