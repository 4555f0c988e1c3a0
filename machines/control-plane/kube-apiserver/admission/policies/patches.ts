/** Applies the result of a mutation's expression (k8s.io/apiserver/pkg/admission/plugin/policy/mutating/patch). */
import type { CelResult } from '#api/cel/engine'
import { CelMessage } from '#api/cel/initializers'
import { applyJsonPatch } from '#api/patch/json'
import type { Schema } from '#api/schema/schema'
import { getOwnProperty } from '#base/collections/own-property'
import { encodeBase64 } from '#base/encoding/base64'
import { toJsonInteger } from '#base/encoding/int64'
import type { ApiObject } from '#protocol/objects'
import { getManagedChildFields } from '../../managed-fields/children.ts'
import { mergeApplyConfiguration } from '../../managed-fields/merge.ts'
import { validateApplyConfiguration } from '../../managed-fields/validate.ts'
import { explainPatchFailure, findFailedOperation } from '../../webhooks/patch-error.ts'

export function applyPolicyJsonPatch(object: unknown, result: unknown): CelResult {
  if (!Array.isArray(result) || !result.every((operation) => operation instanceof CelMessage))
    return { problem: 'type mismatch: JSONPatchType.expression should evaluate to array of JSONPatch' }
  const [mismatch] = result.flatMap(({ fields: { value } }) =>
    value instanceof CelMessage ? checkTypeNames(value, value.typeName) : [],
  )
  if (mismatch !== undefined) return { problem: mismatch }
  const patch = result.map(toJson)
  const { value, error } = applyJsonPatch(object, patch)
  if (error === undefined) return { value }
  // A failed test is how a patch says that it does not apply.
  if (findFailedOperation(object, patch).op === 'test') return { value: object }
  return { problem: `JSON Patch: ${explainPatchFailure(object, patch) ?? error.message}` }
}

/** Merges like server-side apply, except that nothing is removed and no manager is recorded. */
export function applyPolicyConfiguration(schema: Schema | undefined, object: ApiObject, result: unknown): CelResult {
  const [mismatch] = checkTypeNames(result, 'Object')
  if (mismatch !== undefined) return { problem: mismatch }
  const config = toJson(result)
  const [error] =
    schema === undefined
      ? [`no corresponding type for ${object.apiVersion}, Kind=${object.kind}`]
      : validateApplyConfiguration(schema, config)
  if (schema === undefined || error !== undefined)
    return { problem: `error applying patch: failed to convert patch object to typed object: ${error}` }
  const atomics = findAtomicPaths(schema, config, '').join(', ')
  if (atomics === '') return { value: mergeApplyConfiguration(schema, object, config) }
  const reason = `may not mutate atomic arrays, maps or structs: ${atomics}`
  return { problem: `error applying patch: invalid ApplyConfiguration: ${reason}` }
}

/** The type of each initializer must be named after its field path. */
function checkTypeNames(value: unknown, expected: string): readonly string[] {
  if (typeof value !== 'object' || value === null) return []
  if (!(value instanceof CelMessage)) return Object.values(value).flatMap((item) => checkTypeNames(item, expected))
  if (value.typeName === expected)
    return Object.entries(value.fields).flatMap(([name, field]) => checkTypeNames(field, `${expected}.${name}`))
  const names = `unexpected type name "${value.typeName}", expected "${expected}"`
  return [`type mismatch: ${names}, which matches field name path from root Object type`]
}

function toJson(value: unknown): unknown {
  if (typeof value === 'bigint') return toJsonInteger(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(toJson)
  if (value instanceof Uint8Array) return encodeBase64(value)
  const fields = value instanceof CelMessage ? value.fields : value
  return Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, toJson(field)]))
}

/** Setting an atomic value would silently remove what the policy's author did not know about. */
function findAtomicPaths(schema: Schema, value: unknown, path: string): readonly string[] {
  if (typeof value !== 'object' || value === null) return []
  const nested = Array.isArray(value)
    ? value.flatMap((item, i) => findAtomicPaths(schema.items ?? {}, item, `${path}[${i}]`))
    : Object.entries(value).flatMap(([name, field]) => {
        const fieldSchema = getOwnProperty(schema.properties, name)
        return fieldSchema === undefined ? [] : findAtomicPaths(fieldSchema, field, `${path}.${name}`)
      })
  return getManagedChildFields(schema, value) === undefined ? [path, ...nested] : nested
}
