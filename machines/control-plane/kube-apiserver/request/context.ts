/** The context of a write request, and the values derived from it. */

import { detectAnnotationGaps, formatAnnotationWarning } from '#api/assumptions/annotations'
import { changesQuotaScope } from '#api/quota/scopes'
import { isEnabled } from '#api/versions/features'
import { getDeletionWarnings } from '#api/warnings/deletion'
import { getWarningsForObject } from '#api/warnings/index'
import type { ApiRequest, ApiResponse, Status } from '#protocol/api'
import type { EtcdAddress, EtcdResponse } from '#protocol/etcd'
import { type ApiObject, type Pod, toNamespacedKey } from '#protocol/objects'
import { getPodSecurityWarnings } from '../admission/pod-security/index.ts'
import type { ApiserverFlags } from '../flags.ts'
import type { DisruptionBudgetRequest, DisruptionBudgetResponse } from '../handlers/disruption-claim.ts'
import { buildDeleteResponse, buildSuccessResponse } from '../handlers/responses.ts'
import type { LocalApiServerAddress } from '../messages.ts'
import { needsQuotaCheck, type QuotaCheckRequest } from '../quota/claims.ts'
import type {
  EtcdLookupResults,
  EtcdObjectReadRequest,
  PreAdmissionObject,
  RegistryWriteAttempt,
  RegistryWriteOutcome,
} from '../registry/attempt.ts'
import { isCreateRequest } from '../registry/index.ts'
import { getUnknownFieldWarnings } from '../registry/patch.ts'
import { getAppArmorWarnings } from '../registry/resources/app-armor.ts'
import {
  canIgnorePdb,
  hasResourceVersionPrecondition,
  isDryRun,
  isEvictionRequest,
} from '../registry/subresources/eviction.ts'
import { findRequestedResource, findServedResource, getServedResources, type ServedApi } from '../served-resources.ts'
import { type ClientCall, newAlreadyExists, newGenerateNameConflict, newObjectBeingDeletedError } from '../statuses.ts'
import { toEtcdKey } from '../storage/etcd-keys.ts'
import { getObjectFromEtcdResponse } from '../storage/etcd-requests.ts'
import { withoutResourceVersion, withResourceVersion } from '../storage/versioner.ts'
import { getRequestObjectKey } from '../watch-cache/reads.ts'
import { getResourceCache, type WatchCache } from '../watch-cache/watch-cache.ts'
import { type ConversionWebhook, getConversionTarget } from '../webhooks/conversion.ts'
import type { WebhookProgress } from '../webhooks/exchange.ts'

export interface WriteRequestInput extends ClientCall {
  readonly flags: ApiserverFlags
  readonly request: ApiRequest
  readonly server: LocalApiServerAddress
  /** The etcd members, starting with the one that the server is connected to. */
  readonly etcd: readonly EtcdAddress[]
  readonly servedApi: ServedApi
  readonly cache: WatchCache
  /** The API server's seed, so that generated names and UIDs do not depend on the call ID. */
  readonly seed: number
  readonly ordinal: number
  /** The shared etcd lease, if the request writes an Event. */
  readonly lease: number | undefined
}
export interface WriteRequestContext extends WriteRequestInput {
  readonly current: ApiObject | undefined
  /** Whether `current` was read from etcd. A result based on a cached object must be confirmed against etcd. */
  readonly isFromEtcd: boolean
  readonly lookupResults: EtcdLookupResults
  readonly lookupCount: number
  /** Number of generated names that collided with existing objects. */
  readonly attempt: number
  readonly memberIndex: number
  /** The result of an eviction's PodDisruptionBudget check; undefined until it completes. */
  readonly budgetDecision: DisruptionBudgetResponse | undefined
  /** Whether an admission webhook has a rule for the resource. */
  readonly needsWebhooks: boolean
  /** With a conversion webhook, `current` and `step` are in the requested version and only etcd sees the storage version. */
  readonly converter: ConversionWebhook | undefined
  /** `current` as it was read from etcd, before conversion. */
  readonly stored: ApiObject | undefined
  /** The last `current` that has been brought into the requested version. */
  readonly convertedCurrent: ApiObject | undefined
  readonly convertedValue: ApiObject | undefined
  readonly webhookProgress: WebhookProgress
  readonly webhookWarnings: readonly string[]
  readonly step: PreAdmissionObject | EtcdObjectReadRequest | RegistryWriteOutcome | undefined
}
export const getRequestedResourceOrThrow = ({ servedApi, request, converter }: WriteRequestContext) => {
  if (converter !== undefined) return getConversionTarget(converter, getServedResources(servedApi).profile, request)
  const resourceInfo = findServedResource(servedApi, request.resource)
  if (resourceInfo === undefined) throw new Error(`Invariant violated: resource ${request.resource} is not served`)
  return resourceInfo
}
export const buildRegistryWriteAttempt = (context: WriteRequestContext, at: number): RegistryWriteAttempt => ({
  request: context.request,
  isNew: isCreatingObject(context),
  resourceInfo: getRequestedResourceOrThrow(context),
  profile: getServedResources(context.servedApi).profile,
  cache: context.cache,
  lookupResults: context.lookupResults,
  at,
  seed: context.seed,
  ordinal: context.ordinal,
  attempt: context.attempt,
  flags: context.flags,
  beforeWebhooks: context.step?.actionType === 'draft' ? context.step.beforeWebhooks : undefined,
})
export const getRequestEtcdKey = (context: WriteRequestContext): string =>
  toEtcdKey(getRequestedResourceOrThrow(context), getRequestObjectKey(context.request))
export const getObjectRevision = (object: ApiObject | undefined): number =>
  Number(object?.metadata.resourceVersion ?? 0)
export const getPreAdmissionObject = ({ step }: WriteRequestContext): ApiObject => (step as PreAdmissionObject).object
export const isCreatingObject = ({ request, current }: WriteRequestContext): boolean =>
  isCreateRequest(request) || current === undefined
/** Returns the etcd key to write. For a new object it contains the name that may just have been generated. */
export const getWriteEtcdKey = (context: WriteRequestContext): string => {
  const { step } = context
  if (!isCreatingObject(context) || step?.actionType !== 'store') return getRequestEtcdKey(context)
  return toEtcdKey(
    getRequestedResourceOrThrow(context),
    toNamespacedKey(context.request.namespace, step.value.metadata.name),
  )
}
export const getTargetObjectName = ({ step, request }: WriteRequestContext): string =>
  step?.actionType === 'store' ? step.value.metadata.name : (request.name ?? '')

/** Returns the watch cache's copy of the requested object. */
export const getCachedRequestObject = ({ cache, request }: WriteRequestInput): ApiObject | undefined =>
  isCreateRequest(request)
    ? undefined
    : getResourceCache(cache, request.resource).objects.get(getRequestObjectKey(request))

/** Returns undefined if the namespace has no quotas or the write consumes none. */
export function buildQuotaCheckRequest(context: WriteRequestContext): QuotaCheckRequest | undefined {
  const { cache, request, step, current } = context
  if (step?.actionType !== 'store' || !needsQuotaCheck(cache, request)) return undefined
  const { resource, options } = request
  const previous = isCreatingObject(context) ? undefined : current
  if (resource === 'pods' && previous !== undefined && request.subresource === undefined) {
    const { features } = getRequestedResourceOrThrow(context)
    if (!isEnabled(features, 'QuotaFollowsPodDeadline') || !changesQuotaScope(previous, step.value)) return undefined
  }
  return { type: 'quota.request', resource, object: step.value, previous, dryRun: options?.dryRun === true }
}

/** Returns undefined unless the request is an eviction that still needs a PodDisruptionBudget check. */
export function buildDisruptionBudgetRequest({
  request,
  step,
  current,
  budgetDecision,
}: WriteRequestContext): DisruptionBudgetRequest | undefined {
  if (
    !isEvictionRequest(request) ||
    budgetDecision !== undefined ||
    (step?.actionType !== 'store' && step?.actionType !== 'remove')
  )
    return undefined
  const pod = current as Pod
  return canIgnorePdb(pod) ? undefined : { type: 'disruption.request', pod, dryRun: isDryRun(request) }
}
/**
 * After a conflict, whether the eviction was allowed only because the pod was unhealthy. The pod may have recovered.
 */
export const needsDisruptionBudgetRecheck = ({ request, budgetDecision }: WriteRequestContext): boolean =>
  budgetDecision?.bypassedBudget !== undefined && !hasResourceVersionPrecondition(request)

/** Writes are unsafe to retry, because they may have been applied even though the response was lost. */
export const isEtcdWriteStep = (step: WriteRequestContext['step']): boolean =>
  step?.actionType === 'store' || step?.actionType === 'remove'

export function usesGenerateName({ request }: WriteRequestContext): boolean {
  const { metadata } = request.body as Partial<ApiObject>
  return (metadata?.name ?? '') === '' && metadata?.generateName !== undefined
}

export function getLookupEtcdKey({ servedApi, step }: WriteRequestContext): string {
  const { resource, key } = step as EtcdObjectReadRequest
  const resourceInfo = findServedResource(servedApi, resource)
  if (resourceInfo === undefined) throw new Error(`Invariant violated: resource ${resource} is not served`)
  return toEtcdKey(resourceInfo, key)
}

/**
 * Returns the client's object if an update caused the removal, otherwise the last stored state at the deletion's
 * revision.
 */
export function getDeletedObject({ step, current, request }: WriteRequestContext, revision: number): ApiObject {
  if (step?.actionType === 'remove' && request.verb !== 'delete') return step.object
  return withResourceVersion(withoutResourceVersion(current as ApiObject), revision)
}

export function buildDryRunResponse(context: WriteRequestContext): ApiResponse {
  const { step, current, request } = context
  if (step?.actionType === 'remove')
    return buildDeleteResponse(request, getRequestedResourceOrThrow(context), step.object)
  const { value } = step as Extract<RegistryWriteOutcome, { actionType: 'store' }>
  const object = current === undefined ? value : withResourceVersion(value, getObjectRevision(current))
  return buildSuccessResponse(request, object, isCreatingObject(context), context.servedApi)
}

/** Adds warnings to the response if the client accepts them. */
export function withResponseWarnings(context: WriteRequestContext, response: ApiResponse): ApiResponse {
  if (context.request.wantsWarnings !== true) return response
  const { request, current } = context
  const hasObject = current !== undefined || (request.verb === 'create' && response.object !== undefined)
  const validatesFields = hasObject && request.options?.fieldValidation === 'Warn'
  const deprecation = findRequestedResource(context.servedApi, request)?.deprecationWarning
  const warnings = [
    ...(deprecation === undefined ? [] : [deprecation]),
    ...(validatesFields ? getUnknownFieldWarnings(getRequestedResourceOrThrow(context), request, current) : []),
    ...getObjectWarnings(context),
    ...getOutcomeWarnings(context.step),
    ...new Set(context.webhookWarnings),
  ]
  return warnings.length === 0 ? response : { ...response, warnings }
}
const NO_WARNINGS: readonly string[] = []
const getOutcomeWarnings = (step: WriteRequestContext['step']): readonly string[] =>
  (step !== undefined && 'warnings' in step && step.warnings) || NO_WARNINGS

/** Returns the warnings for an object that was stored or needed no change. */
function getObjectWarnings(context: WriteRequestContext): readonly string[] {
  const { request, step, current } = context
  const object = step?.actionType === 'store' ? step.value : step?.actionType === 'keep' ? step.object : undefined
  if (request.subresource !== undefined || object === undefined) return NO_WARNINGS
  if (request.verb === 'delete') return getDeletionWarnings(request)
  const previous = isCreatingObject(context) ? undefined : current
  const { features } = getRequestedResourceOrThrow(context)
  return [
    ...getAppArmorWarnings(request),
    ...getWarningsForObject(request.resource, object, previous, features),
    ...getPodSecurityWarnings(context, object, previous, features),
    ...detectAnnotationGaps(object, previous).map(formatAnnotationWarning),
  ]
}

export function buildNameConflictStatus(context: WriteRequestContext, event: EtcdResponse): Status {
  const { resource, body } = context.request
  const { generateName } = (body as Partial<ApiObject>).metadata ?? {}
  const name = getTargetObjectName(context)
  if (usesGenerateName(context)) return newGenerateNameConflict(resource, generateName ?? '', name)
  const isTerminating = getObjectFromEtcdResponse(event)?.metadata.deletionTimestamp !== undefined
  return isTerminating ? newObjectBeingDeletedError(resource, name) : newAlreadyExists(resource, name)
}

/** The delay for creating a custom resource whose CRD was just established (`crdHandler.serveResource`). */
export const CRD_PROPAGATION_DELAY_MS = 2_000
/** @param at The server's clock, in milliseconds. */
export const isCrdJustEstablished = (context: WriteRequestContext, at: number): boolean =>
  context.servedApi.customResources.length > 0 &&
  context.flags.waitsForNewCrds &&
  context.request.verb === 'create' &&
  at - (getRequestedResourceOrThrow(context).establishedAt ?? Number.NEGATIVE_INFINITY) < CRD_PROPAGATION_DELAY_MS
