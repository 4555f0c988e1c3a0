/** Guards of the namespace deletion machine. */

import { createActionHelpers } from '#actor-model/contract'
import { getFeatures, isEnabled } from '#api/versions/features'
import { getErrorReason, isSuccessResponse } from '#client/requests'
import { hasRemainingPods } from './content.ts'
import type { NamespaceDeletionContext, NamespaceDeletionEvent } from './sync.ts'

const { when } = createActionHelpers<NamespaceDeletionContext, NamespaceDeletionEvent>()

export const namespaceDeletionGuards = {
  'namespace not in cache': when(({ isCached }) => !isCached),
  'namespace not found': when('api.response', (_, reply) => getErrorReason(reply) === 'NotFound'),
  'namespace is not being deleted': when(({ namespace }) => namespace?.metadata.deletionTimestamp === undefined),
  'phase is not Terminating': when(({ namespace }) => namespace?.status?.phase !== 'Terminating'),
  'namespace is finalized': when(({ namespace }) => (namespace?.spec?.finalizers ?? []).length === 0),
  'all kinds processed': when(({ pendingKinds }) => pendingKinds.length === 0),
  'pods must be gone first': when(
    ({ pass }, _, delivery) => hasRemainingPods(pass) && isEnabled(getFeatures(delivery), 'OrderedNamespaceDeletion'),
  ),
  'pod termination estimate needed': when(
    ({ pendingKinds, gracePeriodSeconds }) => pendingKinds[0]?.resource === 'pods' && gracePeriodSeconds === undefined,
  ),
  'the conditions have changed': when(({ conditions }) => conditions !== undefined),
  'deletion or discovery failed': when(({ pass }) => pass.failures.length > 0 || pass.discoveryError !== undefined),
  'content remains': when(({ pass }) => pass.estimateSeconds > 0),
  'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  'deletecollection not supported': when('api.response', (_, { code }) => code === 404 || code === 405),
}
