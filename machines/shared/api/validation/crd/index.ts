/** Validation of CustomResourceDefinitions (apiextensions-apiserver pkg/apis/apiextensions/validation). */

import type { ApiObject } from '#protocol/objects'
import type { CrdNames } from '../../crd/crd.ts'
import type { Features } from '../../versions/features.ts'
import { validateDns1035Label, validateDns1123Subdomain } from '../common/formats.ts'
import {
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  fieldInvalid,
  fieldRequired,
  validateRequiredEnum,
} from '../field-errors.ts'
import { toGoStringSlice } from '../go-values.ts'
import { type CustomResourceConversion, validateCustomResourceConversion } from './conversion.ts'
import { validateCrdNames } from './names.ts'
import { validateCrdVersionFields } from './version-fields.ts'
import { type CrdVersion, hoistCommonCrdVersionFields, toGoCrdVersions } from './versions.ts'

interface Crd extends ApiObject {
  readonly spec?: {
    readonly group?: string
    readonly scope?: string
    readonly names?: Partial<CrdNames>
    readonly versions?: readonly CrdVersion[]
    readonly conversion?: CustomResourceConversion
    readonly preserveUnknownFields?: boolean
  }
  readonly status?: {
    readonly acceptedNames?: Partial<CrdNames>
    readonly storedVersions?: readonly string[]
    readonly conditions?: readonly { readonly type: string; readonly status: string }[] | null
  }
}

/** Validates a new CRD. The caller runs the generic ObjectMeta validation first. */
export function validateCustomResourceDefinition(errors: ErrorList, crd: Crd, features: Features): void {
  const { metadata, spec = {} } = crd
  if (metadata.name !== '' && metadata.name !== `${spec.names?.plural}.${spec.group}`)
    errors.push(fieldInvalid('metadata.name', metadata.name, 'must be spec.names.plural+"."+spec.group'))
  validateSpecAndStatus(errors, crd, features)
  validateApiApproval(errors, spec.group ?? '', metadata.annotations?.[API_APPROVAL_ANNOTATION] ?? '')
  validatePreserveUnknownFields(errors, crd)
}

function validatePreserveUnknownFields(errors: ErrorList, { spec = {} }: Crd): void {
  if (spec.preserveUnknownFields !== true) return
  const detail =
    'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead'
  errors.push(fieldInvalid('spec.preserveUnknownFields', true, detail))
}

/** Validates a CRD update. Group and plural are immutable, as are kind and scope once the CRD is established. */
export function validateCustomResourceDefinitionUpdate(
  errors: ErrorList,
  next: Crd,
  previous: Crd,
  features: Features,
): void {
  validateSpecAndStatus(errors, next, features)
  const [newSpec, oldSpec] = [next.spec ?? {}, previous.spec ?? {}]
  const requireUnchanged = (field: string, value = '', old = ''): void => {
    if (value !== old) errors.push(fieldInvalid(`spec.${field}`, value, FIELD_IMMUTABLE_MESSAGE))
  }
  const isEstablished = previous.status?.conditions?.some(
    ({ type, status }) => type === 'Established' && status === 'True',
  )
  if (isEstablished === true) {
    requireUnchanged('scope', newSpec.scope, oldSpec.scope)
    requireUnchanged('names.kind', newSpec.names?.kind, oldSpec.names?.kind)
  }
  validatePreserveUnknownFields(errors, next)
  requireUnchanged('group', newSpec.group, oldSpec.group)
  requireUnchanged('names.plural', newSpec.names?.plural, oldSpec.names?.plural)
}

function validateSpecAndStatus(errors: ErrorList, { spec = {}, status = {} }: Crd, features: Features): void {
  const { group = '', names = {} } = spec
  const declaredVersions = spec.versions ?? []
  const { common, versions } = hoistCommonCrdVersionFields(declaredVersions)
  validateGroup(errors, group)
  validateRequiredEnum(errors, 'spec.scope', spec.scope, ['Cluster', 'Namespaced'])
  validateVersions(
    errors,
    versions,
    common.schema?.openAPIV3Schema !== undefined,
    common.subresources?.status !== undefined,
    features,
  )
  for (const name of ['plural', 'singular', 'kind', 'listKind'] as const)
    if (!names[name]) errors.push(fieldRequired(`spec.names.${name}`))
  validateCrdNames(errors, 'spec.names', names)
  const hasStatus = declaredVersions.some(({ subresources }) => subresources?.status !== undefined)
  validateCrdVersionFields(errors, 'spec', common, 'validation', hasStatus, features)
  validateCustomResourceConversion(errors, 'spec.conversion', spec.conversion)
  validateCrdNames(errors, 'status.acceptedNames', status.acceptedNames ?? {})
  validateStoredVersions(errors, status.storedVersions ?? [], declaredVersions)
}

function validateGroup(errors: ErrorList, group: string): void {
  const messages = validateDns1123Subdomain(group)
  if (group === '') errors.push(fieldRequired('spec.group'))
  else if (messages.length > 0) errors.push(fieldInvalid('spec.group', group, messages.join(',')))
  else if (!group.includes('.'))
    errors.push(fieldInvalid('spec.group', group, 'should be a domain with at least one dot'))
}

function validateVersions(
  errors: ErrorList,
  versions: readonly CrdVersion[],
  hasSchema: boolean,
  hasStatus: boolean,
  features: Features,
): void {
  for (const [i, { schema }] of versions.entries())
    if (!hasSchema && schema?.openAPIV3Schema === undefined)
      errors.push(fieldRequired(`spec.versions[${i}].schema.openAPIV3Schema`, 'schemas are required'))
  const names = versions.map(({ name }) => name)
  for (const [i, version] of versions.entries()) {
    const [versionPath, messages] = [`spec.versions[${i}]`, validateDns1035Label(version.name)]
    if (messages.length > 0) errors.push(fieldInvalid(`${versionPath}.name`, version.name, messages.join(',')))
    validateDeprecation(errors, `${versionPath}.deprecationWarning`, version)
    validateCrdVersionFields(
      errors,
      versionPath,
      version,
      'schema',
      hasStatus || version.subresources?.status !== undefined,
      features,
    )
  }
  const toGoValue = (): ReturnType<typeof toGoCrdVersions> => toGoCrdVersions(versions)
  if (new Set(names).size < names.length)
    errors.push(fieldInvalid('spec.versions', toGoValue(), 'must contain unique version names'))
  if (versions.filter(({ storage }) => storage === true).length !== 1)
    errors.push(fieldInvalid('spec.versions', toGoValue(), 'must have exactly one version marked as storage version'))
  const firstNameErrors = validateDns1035Label(names[0] ?? '')
  if (names[0] && firstNameErrors.length > 0)
    errors.push(fieldInvalid('spec.version', names[0], firstNameErrors.join(',')))
}

function validateDeprecation(
  errors: ErrorList,
  field: string,
  { deprecated, deprecationWarning: warning }: CrdVersion,
): void {
  if (warning === undefined) return
  if (deprecated !== true) errors.push(fieldInvalid(field, warning, 'can only be set for deprecated versions'))
  else if (warning.length > 256) errors.push(fieldInvalid(field, warning, 'must be <= 256 characters long'))
  else if (warning === '') errors.push(fieldInvalid(field, warning, 'must not be an empty string'))
}

/**
 * Ports `ValidateCustomResourceDefinitionStoredVersions`. A version must stay in the spec while it is listed in
 * `status.storedVersions`.
 */
function validateStoredVersions(errors: ErrorList, stored: readonly string[], versions: readonly CrdVersion[]): void {
  const field = 'status.storedVersions'
  if (stored.length === 0) {
    errors.push(fieldInvalid(field, toGoStringSlice(stored), 'must have at least one stored version'))
    return
  }
  for (const { name, storage } of versions)
    if (storage === true && !stored.includes(name))
      errors.push(fieldInvalid(field, toGoStringSlice(stored), `must have the storage version ${name}`))
  for (const [i, name] of stored.entries())
    if (!versions.some((version) => version.name === name))
      errors.push(fieldInvalid(`${field}[${i}]`, name, 'must appear in spec.versions'))
}

const API_APPROVAL_ANNOTATION = 'api-approved.kubernetes.io'
const API_APPROVAL_HINT = 'see https://github.com/kubernetes/enhancements/pull/1111'

/** A CRD in a k8s.io or kubernetes.io group requires the API approval annotation. */
function validateApiApproval(errors: ErrorList, group: string, approval: string): void {
  if (!/(^|\.)(k8s|kubernetes)\.io$/.test(group)) return
  if (approval.startsWith('unapproved') || /^[a-z][a-z\d+.-]*:\/\/[^/]/i.test(approval)) return
  const field = `metadata.annotations[${API_APPROVAL_ANNOTATION}]`
  const message = `protected groups must have approval annotation "${API_APPROVAL_ANNOTATION}"`
  if (approval === '') errors.push(fieldRequired(field, `${message}, ${API_APPROVAL_HINT}`))
  else
    errors.push(
      fieldInvalid(
        field,
        approval,
        `${message} with either a URL or a reason starting with "unapproved", ${API_APPROVAL_HINT}`,
      ),
    )
}
