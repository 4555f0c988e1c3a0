/**
 * Checks that each `x-kubernetes-embedded-resource` object has an `apiVersion` and a valid `kind`
 * (pkg/apiserver/schema/objectmeta).
 */

import { getOwnProperty } from '#base/collections/own-property'
import type { ObjectMeta } from '#protocol/objects'
import type { Schema } from '../../schema/schema.ts'
import { validateDns1035Label, validatePathSegmentName } from '../common/formats.ts'
import { validateObjectMeta } from '../common/metadata.ts'
import { type ErrorList, fieldInvalid, fieldRequired, validateNested } from '../field-errors.ts'
import { joinFieldPath } from './target.ts'

type Json = Readonly<Record<string, unknown>>

export function validateEmbeddedResources(errors: ErrorList, schema: Schema, path: string, value: unknown): void {
  if (Array.isArray(value)) {
    for (const [i, item] of value.entries())
      if (schema.items) validateEmbeddedResources(errors, schema.items, `${path}[${i}]`, item)
  } else if (typeof value === 'object' && value !== null) {
    if (schema['x-kubernetes-embedded-resource'] === true) validateEmbeddedTypeMeta(errors, path, value as Json)
    for (const [key, child] of Object.entries(value)) {
      const childSchema = getOwnProperty(schema.properties, key) ?? schema.additionalProperties
      if (childSchema !== undefined) validateEmbeddedResources(errors, childSchema, joinFieldPath(path, key), child)
    }
  }
}

function validateEmbeddedTypeMeta(errors: ErrorList, path: string, { apiVersion, kind, metadata }: Json): void {
  // An embedded resource needs neither a name nor a namespace.
  const named = { name: 'fakename', ...(metadata as Partial<ObjectMeta> | undefined) }
  const options = { namespaced: Boolean(named.namespace), name: validatePathSegmentName, standardFinalizers: false }
  if (metadata !== undefined) validateNested(errors, path, (causes) => validateObjectMeta(causes, named, options))
  if (typeof apiVersion === 'string' && apiVersion.split('/').length > 2)
    errors.push(
      fieldInvalid(joinFieldPath(path, 'apiVersion'), apiVersion, `unexpected GroupVersion string: ${apiVersion}`),
    )
  validateNonEmptyString(errors, joinFieldPath(path, 'apiVersion'), apiVersion)
  if (!validateNonEmptyString(errors, joinFieldPath(path, 'kind'), kind)) return
  const messages = validateDns1035Label(String(kind).toLowerCase())
  if (messages.length > 0)
    errors.push(
      fieldInvalid(
        joinFieldPath(path, 'kind'),
        kind,
        `may have mixed case, but should otherwise match: ${messages.join(',')}`,
      ),
    )
}

/** @returns Whether the value is a non-empty string. */
function validateNonEmptyString(errors: ErrorList, path: string, value: unknown): boolean {
  if (value === undefined) errors.push(fieldRequired(path, 'must not be empty'))
  else if (typeof value !== 'string') errors.push(fieldInvalid(path, value, 'must be a string'))
  else if (value === '') errors.push(fieldInvalid(path, value, 'must not be empty'))
  else return true
  return false
}
