/**
 * Checks a batch of requests against a namespace's ResourceQuotas, so that one quota update covers the whole batch
 * (`checkQuotas` in k8s.io/apiserver/pkg/admission/plugin/resourcequota/controller.go).
 */

import type { Address, CallId } from '#actor-model/contract'
import { checkQuotaRequest, type QuotaRequest } from '#api/quota/check'
import { areResourceListsEqual } from '#api/quota/resource-list'
import type { ResourceQuota } from '#api/quota/usage'
import type { ApiRequest, Status } from '#protocol/api'
import type { ResourceName } from '#protocol/objects'
import { isApplyRequest } from '../registry/field-managers.ts'
import { newForbidden } from '../statuses.ts'
import { getResourceCache, type WatchCache } from '../watch-cache/watch-cache.ts'

/** Requests quota for an object. The reply is a `quota.response`. */
export interface QuotaCheckRequest extends QuotaRequest {
  readonly type: 'quota.request'
  readonly dryRun: boolean
}
export interface QuotaCheckResponse {
  readonly type: 'quota.response'
  /** Absent if the object fits within the quotas. */
  readonly rejection?: Status
}
export interface PendingQuotaCheck {
  readonly from: Address
  readonly call: CallId<QuotaCheckResponse>
  readonly request: QuotaCheckRequest
  readonly rejection?: Status
}

/** Resources that never count toward a quota. */
const IGNORED_RESOURCES: ReadonlySet<ResourceName> = new Set(['events', 'events.events.k8s.io', 'bindings'])
/** Resources whose usage can increase on update. */
const CHARGED_ON_UPDATE: ReadonlySet<ResourceName> = new Set(['pods', 'services', 'persistentvolumeclaims'])

/** Whether the request can consume quota and its namespace has a ResourceQuota. */
export function needsQuotaCheck(cache: WatchCache, request: ApiRequest): boolean {
  const { verb, resource, subresource, namespace } = request
  const isResize = subresource === 'resize' && verb !== 'get'
  if (namespace === undefined || (subresource !== undefined && !isResize) || IGNORED_RESOURCES.has(resource))
    return false
  const mayCreate = verb === 'create' || isApplyRequest(request)
  const mayCharge =
    mayCreate || isResize || ((verb === 'update' || verb === 'patch') && CHARGED_ON_UPDATE.has(resource))
  return mayCharge && listNamespaceQuotas(cache, namespace).length > 0
}

export function listNamespaceQuotas(cache: WatchCache, namespace: string): readonly ResourceQuota[] {
  const { objects } = getResourceCache(cache, 'resourcequotas')
  return objects.size === 0 ? [] : (objects.between(`${namespace}/`, `${namespace}0`).values() as ResourceQuota[])
}

/** Prefers the quotas that this server wrote if they are newer than the cached ones. */
export const pickNewestQuotas = (
  cached: readonly ResourceQuota[],
  written: readonly ResourceQuota[],
): readonly ResourceQuota[] =>
  cached.map((quota) => {
    const writtenQuota = written.find(({ metadata }) => metadata.uid === quota.metadata.uid)
    return writtenQuota !== undefined && getResourceVersion(writtenQuota) > getResourceVersion(quota)
      ? writtenQuota
      : quota
  })
const getResourceVersion = ({ metadata }: ResourceQuota): number => Number(metadata.resourceVersion ?? 0)

export interface QuotaCheckResult {
  readonly claims: readonly PendingQuotaCheck[]
  /** The quotas whose usage changed. */
  readonly changed: readonly ResourceQuota[]
}

/** Charges the claims in order, each against the quota that the earlier ones left. */
export function checkQuotas(
  quotas: readonly ResourceQuota[],
  claims: readonly PendingQuotaCheck[],
  at: number,
): QuotaCheckResult {
  let updatedQuotas = quotas
  const checkedClaims = claims.map((claim): PendingQuotaCheck => {
    if (claim.rejection !== undefined) return claim
    const result = checkQuotaRequest(updatedQuotas, claim.request, at)
    if (typeof result === 'string') return { ...claim, rejection: newQuotaForbidden(claim, result) }
    if (!claim.request.dryRun) updatedQuotas = result
    return claim
  })
  return {
    claims: checkedClaims,
    changed: updatedQuotas.filter((quota, i) => !areResourceListsEqual(getUsed(quota), getUsed(quotas[i]))),
  }
}
const getUsed = (quota: ResourceQuota | undefined) => quota?.status?.used ?? {}
const newQuotaForbidden = ({ request: { resource, object } }: PendingQuotaCheck, reason: string): Status =>
  newForbidden(resource, object.metadata.name, reason)
