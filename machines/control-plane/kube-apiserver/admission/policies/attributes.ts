/**
 * The request data available to admission policies: upstream's `admission.Attributes` and the CEL `request` variable.
 */
import { convertToRequestedVersion, getRequestedResourceInfo } from '#api/conversion/index'
import type { ResourceInfo } from '#api/schema/schema'
import type { ApiObject } from '#protocol/objects'
import type { RegistryWriteAttempt, RegistryWriteOutcome } from '../../registry/attempt.ts'
import { type GroupVersionKind, SCALE_GVK } from '../../registry/kinds.ts'
import { toScale } from '../../registry/subresources/scale.ts'

export interface AdmissionAttributes {
  readonly attempt: RegistryWriteAttempt
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT'
  readonly kind: GroupVersionKind
  /** The version of the resource that a policy or webhook has matched. Default: that of `attempt`. */
  readonly version?: ResourceInfo
  readonly subresource: string
  readonly name: string
  /** The namespace of the request. For a Namespace object, this is its own name. */
  readonly namespace: string
  /** The new object, undefined on DELETE. Likewise, `oldObject` is undefined on CREATE. */
  readonly object: ApiObject | undefined
  readonly oldObject: ApiObject | undefined
}

/** The subresources whose create request carries an object of a different kind. */
const CREATED_SUBRESOURCE_KINDS: Readonly<Record<string, GroupVersionKind>> = {
  binding: { group: '', version: 'v1', kind: 'Binding' },
  eviction: { group: 'policy', version: 'v1', kind: 'Eviction' },
  token: { group: 'authentication.k8s.io', version: 'v1', kind: 'TokenRequest' },
}

export function buildAdmissionAttributes(
  attempt: RegistryWriteAttempt,
  outcome: RegistryWriteOutcome,
  previous: ApiObject | undefined,
): AdmissionAttributes {
  const { request, resourceInfo } = attempt
  const { subresource = '', name = '', body, namespace = '' } = request
  const resourceKind: GroupVersionKind = {
    group: resourceInfo.group,
    version: resourceInfo.version,
    kind: resourceInfo.kind,
  }
  const updated =
    outcome.actionType === 'store' ? outcome.value : outcome.actionType === 'refuse' ? undefined : outcome.object
  const objectName = name === '' ? ((body as Partial<ApiObject> | undefined)?.metadata?.name ?? '') : name
  const common = {
    attempt,
    subresource,
    name: objectName,
    namespace: resourceInfo.name === 'namespaces' ? objectName : namespace,
  }
  const subresourceKind = CREATED_SUBRESOURCE_KINDS[subresource]
  if (subresourceKind !== undefined) {
    const sent = body as ApiObject | undefined
    const object = sent && { ...sent, metadata: { ...sent.metadata, namespace } }
    return { ...common, operation: 'CREATE', kind: subresourceKind, object, oldObject: undefined }
  }
  if (request.verb === 'delete')
    return { ...common, operation: 'DELETE', kind: resourceKind, object: undefined, oldObject: previous }
  if (subresource === 'scale') {
    const [object, oldObject] = [updated, previous].map((workload) =>
      workload === undefined ? undefined : toScale(workload, resourceInfo.scale),
    )
    return { ...common, operation: 'UPDATE', kind: SCALE_GVK, object, oldObject }
  }
  const operation = attempt.isNew ? 'CREATE' : 'UPDATE'
  return { ...common, operation, kind: resourceKind, object: updated, oldObject: attempt.isNew ? undefined : previous }
}

/** Builds the attributes that mutating admission sees. */
export const buildDraftAttributes = (
  attempt: RegistryWriteAttempt,
  object: ApiObject,
  current: ApiObject | undefined,
): AdmissionAttributes => buildAdmissionAttributes(attempt, { actionType: 'keep', object }, current)

export const getRequestedVersion = ({ attempt }: AdmissionAttributes): ResourceInfo =>
  getRequestedResourceInfo(attempt.profile, attempt.resourceInfo, attempt.request)

/** Converts the objects to the version that a policy has matched (`VersionedAttributes`). */
export function toVersionedAttributes(attributes: AdmissionAttributes, version: ResourceInfo): AdmissionAttributes {
  const convert = (object: ApiObject | undefined) => object && convertToRequestedVersion(version, object)
  return { ...attributes, version, object: convert(attributes.object), oldObject: convert(attributes.oldObject) }
}

const OPTIONS_KINDS = { CREATE: 'CreateOptions', UPDATE: 'UpdateOptions', DELETE: 'DeleteOptions' }

/** Builds the CEL `request` variable, omitting empty fields. */
export function createAdmissionRequest(attributes: AdmissionAttributes): object {
  const { attempt, operation, kind, subresource, name, namespace } = attributes
  const { user, options = {} } = attempt.request
  const matched = attributes.version ?? attempt.resourceInfo
  const requested = getRequestedVersion(attributes)
  const toKind = ({ group, version }: ResourceInfo) => (kind.kind === matched.kind ? { ...kind, group, version } : kind)
  const toResource = ({ group, version, plural }: ResourceInfo) => ({ group, version, resource: plural })
  const { dryRun = false, fieldManager, gracePeriodSeconds, propagationPolicy, preconditions } = options
  return omitUndefined({
    uid: '',
    kind: toKind(matched),
    resource: toResource(matched),
    subResource: subresource || undefined,
    requestKind: toKind(requested),
    requestResource: toResource(requested),
    requestSubResource: subresource || undefined,
    name: name || undefined,
    namespace: namespace || undefined,
    operation,
    userInfo: omitUndefined({
      username: user.name || undefined,
      uid: user.uid || undefined,
      groups: user.groups.length === 0 ? undefined : user.groups,
      extra: user.extra,
    }),
    dryRun,
    options:
      operation === 'CONNECT'
        ? null
        : omitUndefined({
            kind: OPTIONS_KINDS[operation],
            apiVersion: 'meta.k8s.io/v1',
            dryRun: dryRun ? ['All'] : undefined,
            fieldManager,
            gracePeriodSeconds,
            propagationPolicy,
            preconditions,
          }),
  })
}
const omitUndefined = (fields: Readonly<Record<string, unknown>>): object =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))
