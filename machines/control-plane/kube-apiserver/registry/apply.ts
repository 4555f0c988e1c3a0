/** Server-side apply (`applyPatcher` in endpoints/handlers/patch.go, and apimachinery pkg/util/managedfields). */

import { convertToRequestedVersion, getRequestedResourceInfo } from '#api/conversion/index'
import { decodeObject } from '#api/schema/decoding'
import { omitFields, omitNestedFields } from '#api/schema/omit-fields'
import { getJsonKind } from '#api/schema/unmarshal-error'
import { wrapIntegers } from '#api/schema/unstructured-error'
import { isRecord } from '#base/collections/records'
import { stringOrEmpty } from '#base/encoding/go-format'
import type { ApiRequest, Status } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { ManagedFieldsEntry } from '../managed-fields/entry.ts'
import { getAllowedConflictsFromLastApplied, withLastAppliedAnnotation } from '../managed-fields/last-applied.ts'
import {
  type FieldConflict,
  performServerSideApply,
  type ServerSideApplyResult,
  updateManagedFields,
} from '../managed-fields/managers.ts'
import { validateApplyConfiguration } from '../managed-fields/validate.ts'
import { newBadRequest, newConflict, newFailureStatus, newInternalError } from '../statuses.ts'
import {
  type PreAdmissionObject,
  type RegistryWriteAttempt,
  rejectWrite,
  toPreAdmissionObject,
  type WriteRejection,
} from './attempt.ts'
import { decodeRequestObject } from './decoding.ts'
import { buildManagedFieldsEntry, getManagedFields, withManagedFields } from './field-managers.ts'
import { METADATA_KEPT_BY_STATUS_UPDATE } from './strategy.ts'
import {
  changesScale,
  checkScaleMetadata,
  type Scale,
  toScaleApplyConfiguration,
  toScaleSubresourceWriteAttempt,
} from './subresources/scale.ts'
import { checkUpdatePreconditions, rejectMalformedVersion } from './update.ts'

/** @param current Undefined if the apply creates the object. */
export function prepareServerSideApply(
  attempt: RegistryWriteAttempt,
  current: ApiObject | undefined,
): PreAdmissionObject | WriteRejection {
  const { request, profile } = attempt
  const resourceInfo = getRequestedResourceInfo(profile, attempt.resourceInfo, request)
  const isScale = request.subresource === 'scale'
  const endpoint = isScale ? toScaleSubresourceWriteAttempt(attempt) : { ...attempt, resourceInfo }
  const sent = request.body ?? {}
  const body = (resourceInfo.custom === true ? sent : wrapIntegers(endpoint.resourceInfo.schema, sent)) as ApiObject
  const configError = refusedConfiguration(endpoint, body, current)
  if (configError !== undefined) return rejectWrite(configError)
  const config = isScale ? toScaleApplyConfiguration(body as Scale, resourceInfo) : body
  const live = current === undefined ? {} : withManagedFields(convertToRequestedVersion(resourceInfo, current), [])
  const appliedConfig = current === undefined ? omitResourceVersion(config) : config
  const manager = buildManagedFieldsEntry(attempt, 'Apply')
  const managers =
    current === undefined
      ? []
      : (getManagedFields(current) ?? buildBeforeFirstApplyManagers(attempt, live as ApiObject))
  const outcome = performServerSideApply(
    resourceInfo.schema,
    managers,
    manager,
    live,
    dropResetFields(attempt, appliedConfig),
  )
  const conflicts =
    request.options?.force === true
      ? []
      : getBlockingConflicts({ ...attempt, resourceInfo }, outcome, live as ApiObject)
  if (conflicts.length > 0)
    return rejectWrite(
      newApplyConflict(isScale ? conflicts.map((conflict) => ({ ...conflict, path: '.spec.replicas' })) : conflicts),
    )
  // Upstream fails to convert the Scale of a custom resource once an apply has changed it.
  if (isScale && resourceInfo.custom === true && changesScale(resourceInfo, current as ApiObject, body))
    return rejectWrite(newConversionError(body, 'request to convert CR to an invalid group/version: autoscaling/v1'))
  const next = decodeRequestObject({ ...attempt, request: { ...request, body: outcome.object } })
  if (next.actionType === 'refuse') return next
  const object = withManagedFields(next.object, outcome.managers)
  const outdated =
    current === undefined ? rejectMalformedVersion(config) : checkUpdatePreconditions(attempt, object, current)
  return outdated ?? toPreAdmissionObject(isKubectl(request) ? withLastAppliedAnnotation(object, config) : object)
}

/** The server assigns the resourceVersion of a new object. */
function omitResourceVersion(config: ApiObject): ApiObject {
  const { resourceVersion: _, ...metadata } = config.metadata ?? {}
  return { ...config, metadata }
}

function refusedConfiguration(
  attempt: RegistryWriteAttempt,
  config: ApiObject,
  current: ApiObject | undefined,
): Status | undefined {
  const { request, resourceInfo } = attempt
  if (getJsonKind(config) !== 'object') {
    const error = `json: cannot unmarshal ${getJsonKind(config)} into Go value of type map[string]interface {}`
    return newBadRequest(`error decoding YAML: error unmarshaling JSON: while decoding JSON: ${error}`)
  }
  const { metadata } = config
  const [apiVersion, kind, uid] = [
    stringOrEmpty(config.apiVersion),
    stringOrEmpty(config.kind),
    stringOrEmpty(metadata?.uid),
  ]
  const type = formatType(config)
  if (kind !== resourceInfo.kind || apiVersion !== resourceInfo.apiVersion)
    return newBadRequest(`invalid object type: ${type}`)
  if (Array.isArray(metadata?.managedFields) && metadata.managedFields.every(isRecord))
    return newBadRequest('metadata.managedFields must be nil')
  const errors = validateApplyConfiguration(resourceInfo.schema, config)
  if (errors.length > 0) return newTypedPatchError(describeObject(config), errors)
  const { value, error } = decodeObject(resourceInfo.schema, config, resourceInfo.custom)
  if (error !== undefined && resourceInfo.custom !== true)
    return newConversionError(config, `unable to convert unstructured object to ${type}: ${error}`)
  if (request.subresource === 'scale') return checkScaleMetadata(attempt, value as Scale)
  if (current !== undefined || uid === '') return undefined
  const reason = `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`
  return newConflict(resourceInfo.name, stringOrEmpty(metadata.name), reason)
}

function formatType(config: ApiObject): string {
  const apiVersion = stringOrEmpty(config.apiVersion)
  return `${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${stringOrEmpty(config.kind)}`
}

const describeObject = (config: ApiObject): string =>
  `${stringOrEmpty(config.metadata?.namespace)}/${stringOrEmpty(config.metadata?.name)}; ${formatType(config)}`

const newConversionError = (config: ApiObject, cause: string): Status =>
  newInternalError(`failed to convert new object (${describeObject(config)}) to proper version: ${cause}`)

/** Formats errors like `typed.ValidationErrors`: inline for one, and one per line for several. */
function newTypedPatchError(objectDescription: string, errors: readonly string[]): Status {
  const reason = errors.length === 1 ? errors[0] : ['errors:', ...errors.map((error) => `  ${error}`)].join('\n')
  return newInternalError(`failed to create typed patch object (${objectDescription}): ${reason}`)
}

/** An apply neither sets nor owns the fields that its endpoint resets (`GetResetFields` of each strategy). */
function dropResetFields({ request, resourceInfo }: RegistryWriteAttempt, config: ApiObject): object {
  if (request.subresource === 'status') {
    const withoutSpec = omitFields({ ...config }, 'spec')
    return omitNestedFields(withoutSpec, 'metadata', ...(METADATA_KEPT_BY_STATUS_UPDATE[resourceInfo.name] ?? []))
  }
  const resetsStatus = request.subresource === undefined || request.subresource === 'resize'
  if (!resetsStatus || !resourceInfo.subresources.includes('status')) return config
  const { status: _, ...rest } = config as ApiObject & { readonly status?: unknown }
  return rest
}

/**
 * Assigns the existing fields of an untracked object to the `before-first-apply` manager (internal/skipnonapplied.go).
 */
const buildBeforeFirstApplyManagers = (
  attempt: RegistryWriteAttempt,
  live: ApiObject,
): readonly ManagedFieldsEntry[] => {
  const manager: ManagedFieldsEntry = { ...buildManagedFieldsEntry(attempt, 'Update'), manager: 'before-first-apply' }
  const { profile, resourceInfo, request } = attempt
  return updateManagedFields(getRequestedResourceInfo(profile, resourceInfo, request).schema, [], manager, {}, live)
}

/** kubectl can take over fields set by client-side apply without a conflict (internal/lastappliedmanager.go). */
function getBlockingConflicts(
  { request, resourceInfo }: RegistryWriteAttempt,
  { conflicts }: ServerSideApplyResult,
  live: ApiObject,
): readonly FieldConflict[] {
  if (conflicts.length === 0 || !isKubectl(request)) return conflicts
  const lastAppliedPaths = getAllowedConflictsFromLastApplied(resourceInfo.schema, live)
  return conflicts.filter(({ path }) => !lastAppliedPaths.has(path))
}
const isKubectl = ({ options }: ApiRequest): boolean => options?.fieldManager === 'kubectl'

/** Builds the 409 Status for field manager conflicts (internal/conflict.go). */
function newApplyConflict(conflicts: readonly FieldConflict[]): Status {
  const causes = conflicts.map(({ with: other, path }) => ({
    reason: 'FieldManagerConflict',
    message: `conflict with ${formatManager(other)}`,
    field: path,
  }))
  const [first] = conflicts as readonly [FieldConflict]
  if (conflicts.length === 1) {
    const message = `Apply failed with 1 conflict: conflict with ${formatManager(first.with)}: ${first.path}`
    return newFailureStatus(409, 'Conflict', message, { causes })
  }
  const managers = [...new Set(conflicts.map(({ with: other }) => formatManager(other)))].sort()
  const lines = managers.flatMap((manager) => [
    `conflicts with ${manager}:`,
    ...conflicts.filter(({ with: other }) => formatManager(other) === manager).map(({ path }) => `- ${path}`),
  ])
  return newFailureStatus(409, 'Conflict', `Apply failed with ${conflicts.length} conflicts: ${lines.join('\n')}`, {
    causes,
  })
}

function formatManager({ manager, operation, apiVersion, subresource }: ManagedFieldsEntry): string {
  const name = subresource === undefined ? `"${manager}"` : `"${manager}" with subresource "${subresource}"`
  return operation === 'Update' ? `${name} using ${apiVersion}` : name
}
