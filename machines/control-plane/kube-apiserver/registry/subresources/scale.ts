/** The scale subresource, which exposes any workload's replica count as an autoscaling/v1 Scale. */

import { evaluateJsonPath } from '#api/jsonpath/evaluate'
import { applyJsonMergePatch } from '#api/patch/merge'
import { decodeObject } from '#api/schema/decoding'
import type { ResourceInfo, ScaleSubresourcePaths, Schema } from '#api/schema/schema'
import { formatLabelSelector } from '#api/selectors/selector'
import { validateDns1123Subdomain } from '#api/validation/common/formats'
import { type ErrorList, fieldInvalid } from '#api/validation/field-errors'
import { revalidateMetadata } from '#api/validation/rules'
import { deepEqual } from '#base/collections/equality'
import { getOwnProperty } from '#base/collections/own-property'
import type { Status } from '#protocol/api'
import type { ApiObject, LabelSelector } from '#protocol/objects'
import { NAMESPACE_MISMATCH_MESSAGE, newBadRequest, newConflict } from '../../statuses.ts'
import {
  type PreAdmissionObject,
  type RegistryWriteAttempt,
  rejectWrite,
  toPreAdmissionObject,
  type WriteRejection,
} from '../attempt.ts'
import { checkNameMatchesUrl } from '../decoding.ts'
import { checkBodyKind, checkKindConversion, SCALE_GVK } from '../kinds.ts'
import { applyPatchByType, newInvalidPatchError, toPatchFailureStatus } from '../patch.ts'
import { newInvalidStatus } from '../validation.ts'

interface Workload extends ApiObject {
  readonly spec?: {
    readonly replicas?: number
    readonly selector?: LabelSelector | Readonly<Record<string, string>> | string
  }
  readonly status?: { readonly replicas?: number }
}
export interface Scale extends ApiObject {
  readonly spec: { readonly replicas?: number }
  readonly status: { readonly replicas: number; readonly selector?: string }
}

/** @param paths For a custom resource, the field paths from its CRD. */
export function toScale(object: ApiObject, paths?: ScaleSubresourcePaths): Scale {
  const { metadata, spec, status } = paths === undefined ? (object as Workload) : asWorkload(object, paths)
  const { name, namespace, uid, resourceVersion, creationTimestamp } = metadata
  const selector =
    typeof spec?.selector === 'object' ? formatLabelSelector(asSelector(spec.selector)) : (spec?.selector ?? '')
  const replicas = spec?.replicas ?? 0
  return {
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp } as Scale['metadata'],
    spec: replicas === 0 ? {} : { replicas },
    status: { replicas: status?.replicas ?? 0, ...(selector === '' ? {} : { selector }) },
  }
}
/** Models `scaleFromCustomResource`. A custom resource's selector is already a string. */
function asWorkload(
  object: ApiObject,
  { specReplicasPath, statusReplicasPath, labelSelectorPath }: ScaleSubresourcePaths,
) {
  const [replicas, statusReplicas, selector] = [specReplicasPath, statusReplicasPath, labelSelectorPath].map((path) =>
    path === undefined ? undefined : getNestedField(object, path),
  )
  return { metadata: object.metadata, spec: { replicas, selector }, status: { replicas: statusReplicas } } as Workload
}
export const lacksSpecReplicas = (object: ApiObject, paths: ScaleSubresourcePaths | undefined): boolean =>
  paths !== undefined && getNestedField(object, paths.specReplicasPath) === undefined
/** Upstream's `invalidSpecReplicas`, which reveals whether a patch has set the missing replica count. */
const UNSET_REPLICAS = -(2 ** 31)

/** Sets the desired replica count at `path` (`SetNestedField`). */
function withReplicas(object: ApiObject, replicas: number, path = '.spec.replicas'): ApiObject {
  const set = (value: unknown, [key = '', ...rest]: readonly string[]): unknown => ({
    ...(value as object | undefined),
    [key]: rest.length === 0 ? replicas : set(getOwnProperty(value as Record<string, unknown> | undefined, key), rest),
  })
  return set(object, path.replace(/^\./, '').split('.')) as ApiObject
}

/** A ReplicationController's selector is a plain label map. */
const asSelector = (selector: LabelSelector | Readonly<Record<string, string>>): LabelSelector =>
  'matchLabels' in selector || 'matchExpressions' in selector
    ? (selector as LabelSelector)
    : { matchLabels: selector as Record<string, string> }

/** Converts a Scale to a partial workload that contains only its identity and replica count. */
export function toScaleApplyConfiguration(
  { metadata, spec }: Scale,
  { apiVersion, kind, scale }: ResourceInfo,
): ApiObject {
  const identity = { apiVersion, kind, metadata: pickIdentity(metadata) }
  return spec?.replicas === undefined ? identity : withReplicas(identity, spec.replicas ?? 0, scale?.specReplicasPath)
}
const pickIdentity = (metadata: Scale['metadata'] | undefined) =>
  Object.fromEntries(
    Object.entries(metadata ?? {}).filter(([key]) => ['name', 'namespace', 'uid', 'resourceVersion'].includes(key)),
  ) as unknown as Scale['metadata']

export function changesScale({ scale: paths }: ResourceInfo, current: ApiObject, config: ApiObject): boolean {
  const scale = toScale(current, paths)
  return !deepEqual(applyJsonMergePatch(scale, config).value, scale)
}

/** Returns the attempt with the kind, version and schema of Scale. */
export const toScaleSubresourceWriteAttempt = (attempt: RegistryWriteAttempt): RegistryWriteAttempt => ({
  ...attempt,
  resourceInfo: {
    ...attempt.resourceInfo,
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    schema: getScaleSchema(attempt),
  },
})
const getScaleSchema = ({ profile }: RegistryWriteAttempt): Schema =>
  profile.definitions['io.k8s.api.autoscaling.v1.Scale'] as Schema

export function prepareScaleUpdate(
  attempt: RegistryWriteAttempt,
  current: ApiObject,
): PreAdmissionObject | WriteRejection {
  const { request, resourceInfo } = attempt
  const requested = decodeRequestedScale(attempt, current)
  if ('code' in requested) return rejectWrite(requested)
  const { resourceVersion = '0', uid = current.metadata.uid } = requested.metadata ?? {}
  const { name } = current.metadata
  const nameError = checkNameMatchesUrl(requested.metadata?.name, request)
  if (nameError !== undefined) return rejectWrite(newBadRequest(nameError))
  if ((requested.metadata.namespace ?? request.namespace) !== request.namespace && resourceInfo.namespaced)
    return rejectWrite(newBadRequest(NAMESPACE_MISMATCH_MESSAGE))
  if (uid !== current.metadata.uid && (resourceInfo.custom !== true || request.verb === 'update')) {
    const reason = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${current.metadata.uid}`
    return rejectWrite(newConflict(resourceInfo.name, name, reason))
  }
  if (resourceVersion !== '0' && resourceVersion !== current.metadata.resourceVersion)
    return rejectWrite(newConflict(resourceInfo.name, name))
  const metadataError = checkScaleMetadata(attempt, requested)
  if (metadataError !== undefined) return rejectWrite(metadataError)
  const replicas = requested.spec?.replicas ?? 0
  if (replicas === UNSET_REPLICAS && lacksSpecReplicas(current, resourceInfo.scale))
    return rejectWrite(
      newBadRequest(`the spec replicas field "${resourceInfo.scale?.specReplicasPath}" cannot be empty`),
    )
  if (replicas < 0 && resourceInfo.scale === undefined)
    return rejectWrite(
      newInvalidStatus('Scale', 'autoscaling', request.name ?? name, [
        fieldInvalid('spec.replicas', replicas, 'must be greater than or equal to 0'),
      ]),
    )
  return toPreAdmissionObject(withReplicas(current, replicas, resourceInfo.scale?.specReplicasPath))
}

/** Only the Scale of a built-in workload is validated. */
export function checkScaleMetadata({ request, resourceInfo }: RegistryWriteAttempt, scale: Scale): Status | undefined {
  if (resourceInfo.custom === true) return undefined
  const { name = '', namespace = '' } = request
  const errors: ErrorList = []
  revalidateMetadata(errors, { ...scale, metadata: { ...scale.metadata, name, namespace } }, validateDns1123Subdomain)
  return errors.length > 0 ? newInvalidStatus('Scale', 'autoscaling', name, errors) : undefined
}

function decodeRequestedScale(attempt: RegistryWriteAttempt, current: ApiObject): Scale | Status {
  const { request, resourceInfo, profile } = attempt
  const schema = getScaleSchema(attempt)
  if (request.verb !== 'patch') {
    const reason = checkBodyKind(request.body, SCALE_GVK, profile)
    if (reason !== undefined) return newBadRequest(reason)
    const { value, error } = decodeObject(schema, request.body)
    return error === undefined ? (value as Scale) : newBadRequest(`${DECODE_ERROR_PREFIX}: ${error}`)
  }
  const type = request.patchType ?? 'merge'
  const patched = applyPatchByType(
    type,
    {
      ...toScale(current, resourceInfo.scale),
      ...(lacksSpecReplicas(current, resourceInfo.scale) && { spec: { replicas: UNSET_REPLICAS } }),
    },
    request.body,
    { ...resourceInfo, schema },
  )
  if (patched.error !== undefined) return toPatchFailureStatus(patched.error)
  const { value, error } = decodeObject(schema, patched.value)
  const reason = error ?? (type === 'strategic' ? undefined : checkKindConversion(value as Scale, SCALE_GVK, profile))
  return reason === undefined ? (value as Scale) : newInvalidPatchError(JSON.stringify(patched.value), reason)
}
const DECODE_ERROR_PREFIX = 'Scale in version "v1" cannot be handled as a Scale'

/** The paths of the scale subresource are plain field names separated by dots. */
function getNestedField(object: ApiObject, path: string): unknown {
  const fields = path
    .replace(/^\./, '')
    .split('.')
    .map((name) => ({ kind: 'field', name }) as const)
  return evaluateJsonPath(fields, object)[0] ?? undefined
}
