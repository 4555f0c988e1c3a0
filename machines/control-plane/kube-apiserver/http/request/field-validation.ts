/**
 * Server-side field validation: handles unknown and duplicate fields according to `fieldValidation` (KEP-2885,
 * apiserver/pkg/endpoints/handlers).
 */

import { applyJsonMergePatch } from '#api/patch/merge'
import { decodeObject } from '#api/schema/decoding'
import type { ApiProfile, ResourceInfo } from '#api/schema/schema'
import { formatGoValue } from '#base/encoding/go-format'
import type { Status } from '#protocol/api'
import { newInvalidPatchError } from '../../registry/patch.ts'
import { newBadRequest } from '../../statuses.ts'
import { findStrictDecodingErrors } from '../json-duplicate-keys.ts'
import type { ParsedRequestBody } from './body.ts'
import type { ResourcePath } from './path.ts'

/** A parsed request body with its HTTP method. */
export interface FieldValidationInput extends ParsedRequestBody {
  readonly method: string
}

/** The HTTP methods that create or update an object. */
export const HTTP_WRITE_METHODS = ['POST', 'PUT', 'PATCH']

/** Describes the kind of a request's body, or returns undefined for a subresource whose fields are not validated. */
export function getValidatedBodyInfo(
  { definitions }: ApiProfile,
  { resourceInfo, subresource }: ResourcePath,
): ResourceInfo | undefined {
  if (subresource === undefined || subresource === 'status') return resourceInfo
  const schema = subresource === 'scale' ? definitions['io.k8s.api.autoscaling.v1.Scale'] : undefined
  return schema && { ...resourceInfo, kind: 'Scale', version: 'v1', schema }
}

/** Returns warnings for unknown and duplicate fields, or an error Status if `mode` is Strict and there are any. */
export function applyFieldValidation(
  mode: string,
  resourceInfo: ResourceInfo,
  input: FieldValidationInput,
): readonly string[] | Status {
  if (!HTTP_WRITE_METHODS.includes(input.method) || mode === 'Ignore' || input.isProtobuf) return []
  const { duplicateKeyErrors = [] } = input
  const fieldErrors = input.patchType === 'apply' ? [] : findFieldErrors(mode, resourceInfo, input)
  if (mode !== 'Strict' || duplicateKeyErrors.length + fieldErrors.length === 0)
    return [...duplicateKeyErrors, ...fieldErrors]
  const duplicates =
    duplicateKeyErrors.length === 0 ? [] : [`yaml: unmarshal errors:\n  ${duplicateKeyErrors.join('\n  ')}`]
  return toStrictDecodingStatus(resourceInfo, input, [...duplicates, ...fieldErrors])
}

/**
 * Lists unknown and duplicate fields: in source order for an object, and duplicates first for a patch. In Strict mode,
 * the unknown fields of a merge patch are rejected by the registry, which has the patched object.
 */
function findFieldErrors(mode: string, resourceInfo: ResourceInfo, input: FieldValidationInput): readonly string[] {
  const { text = '', patchType } = input
  if (patchType === 'json')
    return findStrictDecodingErrors(text, findUnknownJsonPatchFields(input.body)).map((error) => `json patch ${error}`)
  const unknown = mode === 'Strict' && patchType === 'merge' ? [] : findUnknownFields(resourceInfo, input)
  if (text !== '' && patchType === undefined) return findStrictDecodingErrors(text, unknown)
  const duplicates = findStrictDecodingErrors(text)
  return [...duplicates, ...unknown.map((field) => `unknown field ${JSON.stringify(field)}`)]
}

const JSON_PATCH_FIELDS = ['op', 'path', 'from', 'value']
/** Returns the paths of fields that are not valid in a JSON Patch operation. */
const findUnknownJsonPatchFields = (patch: unknown): readonly string[] =>
  (Array.isArray(patch) ? patch : []).flatMap((operation: object, i) =>
    Object.keys(operation ?? {}).flatMap((name) => (JSON_PATCH_FIELDS.includes(name) ? [] : [`[${i}].${name}`])),
  )

function toStrictDecodingStatus(
  { kind, version }: ResourceInfo,
  { patchType, body }: FieldValidationInput,
  problems: readonly string[],
): Status {
  if (patchType === 'apply')
    return newBadRequest(`error strict decoding YAML: error converting YAML to JSON: ${problems.join(', ')}`)
  const reason = `strict decoding error: ${problems.join(', ')}`
  if (patchType !== undefined) return newInvalidPatchError(formatGoValue(body), reason)
  return newBadRequest(`${kind} in version "${version}" cannot be handled as a ${kind}: ${reason}`)
}

/** Skips a body of the wrong kind, which is rejected later, and strategic merge patch directives such as `$patch`. */
function findUnknownFields(resourceInfo: ResourceInfo, { body, patchType }: FieldValidationInput): readonly string[] {
  if (typeof body !== 'object' || body === null) return []
  if (patchType === undefined && ((body as { kind?: string }).kind || resourceInfo.kind) !== resourceInfo.kind)
    return []
  // In a patch, null removes a field.
  const fields = patchType === undefined ? body : applyJsonMergePatch({}, body).value
  const { unknown } = decodeObject(resourceInfo.schema, fields, resourceInfo.custom)
  return patchType === undefined ? unknown : unknown.filter((path) => !/(^|\.)\$/.test(path))
}
