/** Guards of the write request machine. */

import { isAuthenticated, isRequestAuthorized } from '../auth/authorization.ts'
import type { EtcdObjectReadRequest } from '../registry/attempt.ts'
import { isCreateRequest } from '../registry/index.ts'
import { isDryRun, isEvictionRequest } from '../registry/subresources/eviction.ts'
import { getObjectFromEtcdResponse, isTxnSuccessful } from '../storage/etcd-requests.ts'
import {
  buildDisruptionBudgetRequest,
  buildQuotaCheckRequest,
  isCrdJustEstablished,
  isEtcdWriteStep,
  needsDisruptionBudgetRecheck,
  usesGenerateName,
} from './context.ts'
import { when } from './events.ts'

const MAX_NAME_ATTEMPTS = 8
/**
 * The `default` ServiceAccount gets ten lookups because a controller creates it asynchronously. Other objects get one.
 */
const getMaxLookups = ({ resultKey, key }: EtcdObjectReadRequest): number =>
  resultKey === 'serviceAccount' && key.endsWith('/default') ? 10 : 1

export const writeRequestGuards = {
  'user is authenticated': when(({ request }) => isAuthenticated(request.user)),
  'user is authorized': when(({ cache, request }) => isRequestAuthorized(cache, request)),
  'CRD was just established': when((context, _, { at }) => isCrdJustEstablished(context, at)),
  'request is a create': when(({ request }) => isCreateRequest(request)),
  'request is an eviction': when(({ request }) => isEvictionRequest(request)),
  'object is in watch cache': when(({ current }) => current !== undefined),
  'rejection is based on cached object': when(
    ({ step, isFromEtcd, request }) => step?.actionType === 'refuse' && !isFromEtcd && !isCreateRequest(request),
  ),
  'request is rejected': when(({ step }) => step?.actionType === 'refuse'),
  'admission needs an etcd lookup': when(({ step }) => step?.actionType === 'lookUp'),
  'lookup found object': when('etcd.response', (_, event) => getObjectFromEtcdResponse(event) !== undefined),
  'lookup can be retried': when(
    ({ step, lookupCount }) => step?.actionType === 'lookUp' && lookupCount < getMaxLookups(step),
  ),
  'write is a no-op against possibly stale cache': when(
    ({ step, isFromEtcd }) => step?.actionType === 'keep' && !isFromEtcd,
  ),
  'write is a no-op': when(({ step }) => step?.actionType === 'keep'),
  'write needs quota check': when((context) => buildQuotaCheckRequest(context) !== undefined),
  'quota check failed': when('quota.response', (_, { rejection: status }) => status !== undefined),
  'eviction needs PDB check': when((context) => buildDisruptionBudgetRequest(context) !== undefined),
  'PDB check failed': when('disruption.response', (_, { rejection: status }) => status !== undefined),
  'unhealthy pod changed after PDB check': when((context) => needsDisruptionBudgetRecheck(context)),
  'request is a dry-run create': when((context) => isDryRun(context.request) && isCreateRequest(context.request)),
  'request is a dry run': when(({ request }) => isDryRun(request)),
  'Event needs an etcd lease': when(({ request, lease }) => request.resource === 'events' && lease === undefined),
  'write deletes object from etcd': when(({ step }) => step?.actionType === 'remove'),
  'update succeeded and object must now be deleted': when(
    'etcd.response',
    ({ step }, event) => isTxnSuccessful(event) && step?.actionType === 'store' && step.next === 'remove',
  ),
  'write succeeded and eviction continues': when(
    'etcd.response',
    ({ step }, event) => isTxnSuccessful(event) && step?.actionType === 'store' && step.next === 'continue',
  ),
  'transaction succeeded': when('etcd.response', (_, event) => isTxnSuccessful(event)),
  'name generation can be retried': when(
    (context) =>
      isCreateRequest(context.request) && usesGenerateName(context) && context.attempt + 1 < MAX_NAME_ATTEMPTS,
  ),
  'object not found': when('etcd.response', (_, event) => getObjectFromEtcdResponse(event) === undefined),
  'call can retry on another etcd member': when(
    'call.lost',
    ({ memberIndex, etcd: endpoints, step }, { reason }) =>
      memberIndex + 1 < endpoints.length && (reason === 'refused' || !isEtcdWriteStep(step)),
  ),
}
