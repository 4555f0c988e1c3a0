/**
 * Validates a custom resource against its CRD's schema, in the order of `customResourceStrategy.Validate`
 * (apiextensions-apiserver pkg/registry/customresource).
 */

import { getOwnProperty } from '#base/collections/own-property'
import { formatGoValue, getGoTypeName } from '#base/encoding/go-format'
import { roundLargeInteger } from '#base/encoding/int64'
import type { ScaleSubresourcePaths, Schema } from '../../schema/schema.ts'
import { type ErrorList, fieldInvalid } from '../field-errors.ts'
import { validateCustomResourceCelRules } from './cel-rules.ts'
import { validateEmbeddedResources } from './embedded-resources.ts'
import { validateListSetsAndMaps } from './lists.ts'
import { validateAgainstSchema } from './schema.ts'

type Json = Readonly<Record<string, unknown>>
const META_FIELDS: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata'])
const withoutMeta = (object: object): Json =>
  Object.fromEntries(Object.entries(object).filter(([key]) => !META_FIELDS.has(key)))

/** A CRD can constrain only the names. The rest of the metadata is validated as for any other object. */
function withOnlyNamesInMetadata(schema: Schema): Schema {
  const { name = {}, generateName = {} } = schema.properties?.['metadata']?.properties ?? {}
  return { ...schema, properties: { ...schema.properties, metadata: { properties: { name, generateName } } } }
}

/** @param previous The object before the update. Unchanged fields may remain invalid (CRDValidationRatcheting). */
export function validateCustomResource(errors: ErrorList, schema: Schema, object: object, previous?: object): void {
  const contentSchema = {
    ...schema,
    properties: withoutMeta(schema.properties ?? {}) as NonNullable<Schema['properties']>,
  }
  const content = withoutMeta(object)
  validateAgainstSchema(errors, withOnlyNamesInMetadata(schema), { path: '', value: object, oldValue: previous })
  validateEmbeddedResources(errors, contentSchema, '', content)
  validateListSetsAndMaps(errors, contentSchema, '', content)
  validateCustomResourceCelRules(errors, schema, object, previous)
}

/** Validates an update of the status subresource. Upstream's schema messages have paths relative to `status`. */
export function validateCustomResourceStatus(
  errors: ErrorList,
  schema: Schema,
  object: object,
  previous: object,
): void {
  const [statusSchema, value] = [schema.properties?.['status'], (object as Json)['status']]
  if (statusSchema !== undefined && value !== undefined) {
    const relative: ErrorList = []
    validateAgainstSchema(relative, statusSchema, { path: '', value, oldValue: (previous as Json)['status'] })
    for (const error of relative)
      errors.push({ ...error, field: ['', '<nil>'].includes(error.field) ? 'status' : `status.${error.field}` })
    validateListSetsAndMaps(errors, statusSchema, 'status', value)
  }
  validateCustomResourceCelRules(errors, schema, object, previous)
}

const MAX_INT32 = 2 ** 31 - 1

/** The fields behind the scale subresource must fit a Scale (`ValidateScaleSpec` and `ValidateScaleStatus`). */
export function validateScaleFields(errors: ErrorList, paths: ScaleSubresourcePaths, object: object): void {
  for (const path of [paths.specReplicasPath, paths.statusReplicasPath]) {
    const value = getValueAt(object, path)
    if (value === undefined) continue
    if (!Number.isInteger(roundLargeInteger(value)))
      errors.push(fieldInvalid(path, 0, formatAccessorError(path, value, 'int64')))
    else if (Number(value) < 0) errors.push(fieldInvalid(path, value, 'should be a non-negative integer'))
    else if (Number(value) > MAX_INT32)
      errors.push(fieldInvalid(path, value, `should be less than or equal to ${MAX_INT32}`))
  }
  const { labelSelectorPath: path } = paths
  if (path === undefined) return
  const selector = roundLargeInteger(getValueAt(object, path))
  if (selector !== undefined && typeof selector !== 'string')
    errors.push(fieldInvalid(path, '', formatAccessorError(path, selector, 'string')))
}

const getValueAt = (object: object, path: string): unknown =>
  path
    .split('.')
    .slice(1)
    .reduce<unknown>((parent, name) => getOwnProperty((parent ?? undefined) as Json | undefined, name), object)

const formatAccessorError = (path: string, value: unknown, expected: string): string =>
  `${path} accessor error: ${formatGoValue(value)} is of the type ${getGoTypeName(value)}, expected ${expected}`

/** Checks the `kind` of a custom resource. If it is wrong, all other validation is skipped. */
export function validateTypeMeta(errors: ErrorList, kind: string, object: { readonly kind?: string }): void {
  if (object.kind !== kind) errors.push(fieldInvalid('kind', object.kind, `must be ${kind}`))
}

/** Validates a standalone value against a schema. Error paths are relative to the value. */
export const validateValueAgainstSchema = (errors: ErrorList, schema: Schema, value: unknown): void =>
  validateAgainstSchema(errors, schema, { path: '', value, oldValue: undefined })
