/** Eviction options and PodDisruptionBudget checks (pkg/registry/core/pod/storage/eviction.go). */

import { getPdbStatus, updateDisruptionAllowedCondition, withPdbStatus } from '#api/scheduling/disruption-budget'
import { fieldInvalid, fieldNotSupported } from '#api/validation/field-errors'
import { type Features, isEnabled } from '#api/versions/features'
import { deepEqual } from '#base/collections/equality'
import { formatRfc3339 } from '#base/time/time'
import { isPodReady } from '#client/controller/pod-utils'
import type { ApiRequest, RequestOptions, Status } from '#protocol/api'
import type { ApiObject, Pod, PodDisruptionBudget } from '#protocol/objects'
import {
  NAMESPACE_MISMATCH_MESSAGE,
  newBadRequest,
  newFailureStatus,
  newForbidden,
  newInternalError,
} from '../../statuses.ts'
import { newInvalidStatus } from '../validation.ts'

/** The body of an Eviction request, which carries its own DeleteOptions. */
interface Eviction {
  readonly metadata?: { readonly name?: string; readonly namespace?: string }
  readonly deleteOptions?: Omit<RequestOptions, 'dryRun'> & {
    readonly dryRun?: readonly string[]
    readonly ignoreStoreReadErrorWithClusterBreakingPotential?: boolean
  }
}
const getEvictionBody = ({ body }: ApiRequest): Eviction => (body ?? {}) as Eviction

export const isEvictionRequest = ({ subresource }: ApiRequest): boolean => subresource === 'eviction'
export const hasEvictionNameMismatch = (request: ApiRequest): boolean =>
  isEvictionRequest(request) && getEvictionBody(request).metadata?.name !== request.name

/** Returns an error Status if an Eviction's namespace or `deleteOptions` cannot be used. */
export function checkEvictionOptions(request: ApiRequest): Status | undefined {
  if (!isEvictionRequest(request)) return undefined
  const namespace = getEvictionBody(request).metadata?.namespace
  if (namespace && namespace !== request.namespace) return newBadRequest(NAMESPACE_MISMATCH_MESSAGE)
  const { dryRun = [], ignoreStoreReadErrorWithClusterBreakingPotential: isUnsafe } =
    getEvictionBody(request).deleteOptions ?? {}
  if (isUnsafe === true) {
    const detail = 'can not be set for pod eviction, try after removing the option'
    const cause = fieldInvalid('deleteOptions.ignoreStoreReadErrorWithClusterBreakingPotential', true, detail)
    return newInvalidStatus('Eviction', '', request.name ?? '', [cause])
  }
  const { propagationPolicy: policy } = getDeleteOptions(request)
  if (policy !== undefined && !['Foreground', 'Background', 'Orphan'].includes(policy)) {
    const cause = fieldNotSupported('propagationPolicy', policy, ['Foreground', 'Background', 'Orphan', 'nil'])
    return newInvalidStatus('DeleteOptions', 'meta.k8s.io', '', [cause])
  }
  if (request.options?.dryRun !== true || dryRun.length === 0 || deepEqual(dryRun, ['All'])) return undefined
  return newInternalError(`Non-matching dry-run options in request and content: [All] and [${dryRun.join(' ')}]`)
}

export const getDeleteOptions = (request: ApiRequest): RequestOptions =>
  (isEvictionRequest(request) ? (getEvictionBody(request).deleteOptions as RequestOptions | undefined) : undefined) ??
  request.options ??
  {}
/** Whether the request options or an Eviction's deleteOptions specify a dry run (`propagateDryRun`). */
export const isDryRun = (request: ApiRequest): boolean =>
  request.options?.dryRun === true ||
  (isEvictionRequest(request) && (getEvictionBody(request).deleteOptions?.dryRun ?? []).length > 0)

/** Moves a resourceVersion precondition to the revision that the eviction itself just wrote. */
export function updateEvictionResourceVersionPrecondition(request: ApiRequest, revision: number): ApiRequest {
  const eviction = getEvictionBody(request)
  const { deleteOptions } = eviction
  if (deleteOptions?.preconditions?.resourceVersion === undefined) return request
  const preconditions = { ...deleteOptions.preconditions, resourceVersion: String(revision) }
  return { ...request, body: { ...eviction, deleteOptions: { ...deleteOptions, preconditions } } as never }
}
export const hasResourceVersionPrecondition = (request: ApiRequest): boolean =>
  getDeleteOptions(request).preconditions?.resourceVersion !== undefined

/** Evicting a pending, terminal or terminating pod is not a disruption (`canIgnorePDB`). */
export const canIgnorePdb = ({ metadata, status }: Pod): boolean =>
  metadata.deletionTimestamp !== undefined || ['Pending', 'Succeeded', 'Failed'].includes(status?.phase ?? '')

/** An unhealthy pod can be evicted without using the budget if the budget is met or its policy is AlwaysAllow. */
export function canEvictUnhealthyPod(pod: Pod, { spec, status }: PodDisruptionBudget): boolean {
  if (isPodReady(pod)) return false
  const { currentHealthy = 0, desiredHealthy = 0 } = status ?? {}
  return getUnhealthyPodPolicy(spec) === 'AlwaysAllow' || (currentHealthy >= desiredHealthy && desiredHealthy > 0)
}
const getUnhealthyPodPolicy = (spec: PodDisruptionBudget['spec']) =>
  (spec as { readonly unhealthyPodEvictionPolicy?: string } | undefined)?.unhealthyPodEvictionPolicy

const MAX_DISRUPTED_PODS = 2_000
/**
 * Returns an error Status, or undefined if the budget allows another disruption (the first half of
 * `checkAndDecrement`).
 */
export function checkDisruptionBudget(budget: PodDisruptionBudget, features: Features): Status | undefined {
  const { metadata, status } = budget
  const { name, generation = 0 } = metadata
  const { observedGeneration = 0, disruptionsAllowed = 0, disruptedPods = {} } = status ?? {}
  if (observedGeneration < generation) return newPdbStillProcessingError(name)
  if (disruptionsAllowed < 0) return newForbidden(PDB_RESOURCE, name, 'pdb disruptions allowed is negative')
  if (Object.keys(disruptedPods).length > MAX_DISRUPTED_PODS)
    return newForbidden(PDB_RESOURCE, name, TOO_MANY_DISRUPTED_MESSAGE)
  if (disruptionsAllowed > 0) return undefined
  return newBudgetViolation(`The disruption budget ${name} ${describeExhaustedBudget(budget, features)}`)
}

function describeExhaustedBudget({ status }: PodDisruptionBudget, features: Features): string {
  const { desiredHealthy = 0, currentHealthy = 0, conditions } = status ?? {}
  const counts = `needs ${desiredHealthy} healthy pods and has ${currentHealthy} currently`
  if (!isEnabled(features, 'ExplainBudgetCondition')) return counts
  const refusal = 'does not allow evicting pods currently'
  const condition = conditions?.find(
    (each) => each.type === 'DisruptionAllowed' && each.status === 'False' && each.message,
  )
  // The counts are stale after a failed sync.
  if (condition?.reason === 'SyncFailed') return `${refusal} because it failed sync: ${condition.message}`
  if (currentHealthy <= desiredHealthy) return counts
  return condition === undefined ? refusal : `${refusal} (${condition.reason}): ${condition.message}`
}
const PDB_RESOURCE = 'poddisruptionbudget.policy'
const TOO_MANY_DISRUPTED_MESSAGE = 'DisruptedPods map too big - too many evictions not confirmed by PDB controller'

/** Decrements `disruptionsAllowed` and adds the pod to `disruptedPods` (the second half of `checkAndDecrement`). */
export function decrementDisruptionBudget(budget: PodDisruptionBudget, pod: string, at: number): ApiObject {
  const previousStatus = getPdbStatus(budget)
  const status = {
    ...previousStatus,
    disruptionsAllowed: previousStatus.disruptionsAllowed - 1,
    disruptedPods: { ...previousStatus.disruptedPods, [pod]: formatRfc3339(at) },
  }
  return withPdbStatus(budget, status.disruptionsAllowed === 0 ? updateDisruptionAllowedCondition(status, at) : status)
}

/** A 429 Status with a ten-second retry hint (`createTooManyRequestsError`). */
export const newPdbStillProcessingError = (budget: string): Status =>
  newBudgetViolation(`The disruption budget ${budget} is still being processed by the server.`, 10)

const newBudgetViolation = (message: string, retryAfterSeconds?: number): Status =>
  newFailureStatus(429, 'TooManyRequests', "Cannot evict pod as it would violate the pod's disruption budget.", {
    causes: [{ reason: 'DisruptionBudget', message }],
    ...(retryAfterSeconds === undefined ? {} : { retryAfterSeconds }),
  })

export const newMultiplePdbsError = (): Status =>
  newFailureStatus(
    500,
    '',
    'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.',
  )
