/**
 * Checks that a request body has the kind that its endpoint expects (`Scheme` and its conversions in apimachinery
 * pkg/runtime).
 */
import { getStorageResourceInfo } from '#api/conversion/index'
import { decodeObject } from '#api/schema/decoding'
import { type ApiProfile, findResourceByKind } from '#api/schema/schema'
import { getJsonKind } from '#api/schema/unmarshal-error'
import { getOwnProperty } from '#base/collections/own-property'

export interface GroupVersionKind {
  readonly group: string
  readonly version: string
  readonly kind: string
}
export const SCALE_GVK: GroupVersionKind = { group: 'autoscaling', version: 'v1', kind: 'Scale' }
export const EVICTION_GVK: GroupVersionKind = { group: 'policy', version: 'v1', kind: 'Eviction' }
export const BINDING_GVK: GroupVersionKind = { group: '', version: 'v1', kind: 'Binding' }
const SUBRESOURCE_KINDS: readonly GroupVersionKind[] = [SCALE_GVK, EVICTION_GVK, BINDING_GVK]
/** Maps older API versions to the current version that has the same fields. */
const EQUIVALENT_VERSIONS: Readonly<Record<string, string>> = { 'policy/v1beta1': 'policy/v1' }

const toApiVersion = ({ group, version }: GroupVersionKind): string => (group === '' ? version : `${group}/${version}`)

interface TypeMeta {
  readonly apiVersion?: string
  readonly kind?: string
}

/**
 * Returns an error message if the body cannot be converted to the expected kind. A missing kind or apiVersion defaults
 * to the expected one. A body of another kind is decoded first, so decoding errors take precedence.
 */
export function checkKindConversion(
  body: TypeMeta,
  expected: GroupVersionKind,
  profile: ApiProfile,
): string | undefined {
  const declaredVersion = !body.apiVersion || body.apiVersion === '/' ? toApiVersion(expected) : body.apiVersion
  const kind = body.kind || expected.kind
  const apiVersion = getOwnProperty(EQUIVALENT_VERSIONS, declaredVersion) ?? declaredVersion
  if (kind === expected.kind && apiVersion === toApiVersion(expected)) return undefined
  const matchesBody = (candidate: GroupVersionKind): boolean =>
    candidate.kind === kind && toApiVersion(candidate) === apiVersion
  const other = profile.resources.find(matchesBody)
  if (other === undefined && !SUBRESOURCE_KINDS.some(matchesBody))
    return `no kind "${kind}" is registered for version "${apiVersion}" in scheme "pkg/runtime/scheme.go:100"`
  const decodeError = other === undefined ? undefined : decodeObject(other.schema, body, other.custom).error
  if (decodeError !== undefined) return decodeError
  const [group, internal] = [getVersion(apiVersion), expected.group === '' ? 'core' : expected.group.split('.')[0]]
  return `converting (${group}.${kind}) to (${internal}.${expected.kind}): unknown conversion`
}
const getVersion = (apiVersion: string): string => apiVersion.slice(apiVersion.indexOf('/') + 1)

/** Returns an error message if apiVersion and kind cannot be parsed from the body (`SimpleMetaFactory.Interpret`). */
export function checkTypeMeta(body: unknown): string | undefined {
  const kind = getJsonKind(body)
  if (kind !== 'object') return `${TYPE_META_ERROR_PREFIX} ${kind} into Go value of type ${TYPE_META_GO_TYPE}`
  for (const name of ['apiVersion', 'kind'] as const) {
    const value = (body as Readonly<Record<string, unknown>>)[name] ?? ''
    if (typeof value !== 'string')
      return `${TYPE_META_ERROR_PREFIX} ${getJsonKind(value)} into Go struct field .${name} of type string`
  }
  const { apiVersion = '' } = body as TypeMeta
  return apiVersion?.split('/', 3).length === 3 ? `unexpected GroupVersion string: ${apiVersion}` : undefined
}
const TYPE_META_ERROR_PREFIX = "couldn't get version/kind; json parse error: json: cannot unmarshal"
const TYPE_META_GO_TYPE =
  'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }'

/** Custom resources are not converted: apiVersion must match the URL, and validation checks the kind. */
export function checkCustomResourceKind(body: unknown, expected: GroupVersionKind): string | undefined {
  const typeError = checkTypeMeta(body) ?? checkKindPresent(body as TypeMeta)
  if (typeError !== undefined) return formatUnrecognizedObject(expected.kind, typeError, JSON.stringify(body))
  const apiVersion = (body as TypeMeta).apiVersion ?? ''
  if (apiVersion === toApiVersion(expected)) return undefined
  return `the API version in the data (${apiVersion}) does not match the expected API version (${toApiVersion(expected)})`
}
const checkKindPresent = (body: TypeMeta): string | undefined =>
  body.kind ? undefined : `Object 'Kind' is missing in '${JSON.stringify(body)}'`

/**
 * Returns an error such as `Pod in version "v1" cannot be handled as a ConfigMap: …`, or undefined
 * (`transformDecodeError`).
 */
export function checkBodyKind(body: unknown, expected: GroupVersionKind, profile: ApiProfile): string | undefined {
  if (hasExactType(body as TypeMeta | undefined, expected)) return undefined
  const typeError = checkTypeMeta(body)
  if (typeError !== undefined) return formatUnrecognizedObject(expected.kind, typeError, JSON.stringify(body))
  const typed = body as TypeMeta
  if (isOtherVersion(typed, expected, profile))
    return `the API version in the data (${typed.apiVersion}) does not match the expected API version (${toApiVersion(expected)})`
  const reason = checkKindConversion(typed, expected, profile)
  if (reason === undefined) return undefined
  const version = getVersion(typed.apiVersion || toApiVersion(expected))
  return `${typed.kind || expected.kind} in version ${JSON.stringify(version)} cannot be handled as a ${expected.kind}: ${reason}`
}

const hasExactType = (body: TypeMeta | undefined, expected: GroupVersionKind): boolean =>
  body?.kind === expected.kind && body.apiVersion === toApiVersion(expected)

/**
 * Whether the body is the same stored resource in a different version than the URL (the handlers'
 * `AcceptsGroupVersion`).
 */
function isOtherVersion(
  { apiVersion = '', kind = '' }: TypeMeta,
  expected: GroupVersionKind,
  profile: ApiProfile,
): boolean {
  const sent = findResourceByKind(profile, apiVersion, kind || expected.kind)
  const requested = findResourceByKind(profile, toApiVersion(expected), expected.kind)
  if (sent === undefined || requested === undefined || sent === requested) return false
  return getStorageResourceInfo(profile, sent) === getStorageResourceInfo(profile, requested)
}

export const formatUnrecognizedObject = (expected: string, reason: string, body: string | Uint8Array): string =>
  `the object provided is unrecognized (must be of type ${expected}): ${reason} (${summarizeData(body)})`

const MAX_SUMMARY_BYTES = 30
/** Returns the start of the body, in hexadecimal unless it looks like JSON. */
function summarizeData(body: string | Uint8Array): string {
  if (body.length === 0) return '<empty>'
  const bytes = typeof body === 'string' ? new TextEncoder().encode(body) : body
  const ellipsis = bytes.length > MAX_SUMMARY_BYTES ? ' ...' : ''
  const shown = bytes.subarray(0, MAX_SUMMARY_BYTES)
  if (bytes[0] === '{'.charCodeAt(0)) return `${new TextDecoder().decode(shown)}${ellipsis}`
  return `${[...shown].map((byte) => byte.toString(16).padStart(2, '0')).join('')}${ellipsis}`
}
