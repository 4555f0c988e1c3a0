/**
 * Applies schema defaults and the defaults that Kubernetes implements in Go (go-defaults.ts), parents before children,
 * as the generated `SetObjectDefaults` functions do. The result has every field that Go always serializes, and shares
 * unchanged subtrees with the input.
 */

import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { getOwnProperty, setOwnProperty } from '#base/collections/own-property'
import { canonicalizeQuantity, formatQuantity, parseQuantity, quantityToMilliValue } from '../meta/quantity.ts'
import { type CompiledSchema, getCompiledSchema, getFieldOfStoredValue } from '../schema/compiled-schema.ts'
import { isGoZeroValue } from '../schema/decoding.ts'
import { isFlaggedSchemaNormalized } from '../schema/normalized-cache.ts'
import type { ResourceInfo, Schema } from '../schema/schema.ts'
import { findGoDefaulter } from './go-defaults.ts'

type Json = Readonly<Record<string, unknown>>

/**
 * Returns a decoded object with all defaults applied.
 *
 * @param previous The stored object. Subtrees shared with it are already defaulted and are skipped.
 */
export function applyDefaults<T>(
  { schema, custom }: Pick<ResourceInfo, 'schema' | 'custom'>,
  object: T,
  previous?: unknown,
): T {
  return (
    custom === true
      ? applyStructuralDefaults(schema, object)
      : applyBuiltInDefaults(getDefaultingPlan(schema), object, previous)
  ) as T
}

function applyBuiltInDefaults(plan: DefaultingPlan, value: unknown, previous?: unknown): unknown {
  if (value === null || typeof value !== 'object' || value === previous) return value
  const { compiled } = plan
  if (compiled.kind === 'struct')
    return Array.isArray(value) ? value : applyStructDefaults(plan, value as Json, previous)
  if (compiled.kind !== (Array.isArray(value) ? 'list' : 'map')) return value
  plan.elementPlan ??= getDefaultingPlan(compiled.element.schema)
  if (Array.isArray(value)) return mapItems(plan.elementPlan, value, applyBuiltInDefaults)
  return mapValues(
    plan.elementPlan,
    value as Json,
    compiled.element.kind === 'quantity' ? roundUpToMilli : applyBuiltInDefaults,
  )
}

function applyStructDefaults(plan: DefaultingPlan, input: Json, previous: unknown): Json {
  if (isFlaggedSchemaNormalized(plan.compiled.properties, input)) return input
  const object = plan.defaulter === undefined ? input : plan.defaulter(input)
  plan.fields ??= getDefaultableFields(plan.compiled)
  let changed: Record<string, unknown> | undefined
  for (const { key, inner } of plan.fields) {
    const value = object[key]
    const valueOrDefault = needsDefault(inner.compiled, value) ? inner.compiled.default : value
    const next =
      typeof valueOrDefault === 'object'
        ? applyBuiltInDefaults(inner, valueOrDefault, getFieldOfStoredValue(previous, key))
        : valueOrDefault
    if (next === value) continue
    changed ??= { ...object }
    changed[key] = next
  }
  return changed ?? object
}

/** A type's defaulting function and the lazily built plans of its fields or elements. */
interface DefaultingPlan {
  readonly compiled: CompiledSchema
  readonly defaulter: ReturnType<typeof findGoDefaulter>
  fields: readonly { readonly key: string; readonly inner: DefaultingPlan }[] | undefined
  elementPlan: DefaultingPlan | undefined
}
const getDefaultingPlan = memoizeByIdentity(
  (schema: Schema): DefaultingPlan => ({
    compiled: getCompiledSchema(schema),
    defaulter: findGoDefaulter(schema),
    fields: undefined,
    elementPlan: undefined,
  }),
)

/** Returns the fields that have a default or contain a field that does. */
const getDefaultableFields = ({ properties = {} }: CompiledSchema) =>
  Object.entries(properties)
    .filter(([, property]) => hasDefaults(property, new Set()))
    .map(([key, property]) => ({ key, inner: getDefaultingPlan(property) }))

/** Schemas may be cyclic, so each one is visited only once. */
function hasDefaults(schema: Schema, visited: Set<Schema>): boolean {
  if (visited.has(schema)) return false
  visited.add(schema)
  const { default: value, items, additionalProperties: values, properties } = schema
  if (value !== undefined || values?.format === 'quantity') return true
  if (findGoDefaulter(schema) !== undefined) return true
  const children = [items, values, ...Object.values(properties ?? {})]
  return children.some((child) => child !== undefined && hasDefaults(child, visited))
}

/** A default applies to a missing field, and to a non-pointer field that has its zero value. */
const needsDefault = (property: CompiledSchema, value: unknown): boolean =>
  property.default !== undefined && (value === undefined || (property.omitZero && isGoZeroValue(value)))

function mapItems<S>(items: S, list: readonly unknown[], transform: (items: S, value: unknown) => unknown): unknown {
  let changed: unknown[] | undefined
  for (let i = 0; i < list.length; i++) {
    const next = transform(items, list[i])
    if (next === list[i]) continue
    changed ??= [...list]
    changed[i] = next
  }
  return changed ?? list
}

function mapValues<S>(values: S, input: Json, transform: (values: S, value: unknown) => unknown): Json {
  let changed: Record<string, unknown> | undefined
  for (const key in input) {
    const next = transform(values, input[key])
    if (next === input[key]) continue
    changed ??= { ...input }
    setOwnProperty(changed, key, next)
  }
  return changed ?? input
}

/** Rounds a resource quantity up to thousandths (`SetDefaults_ResourceList`). */
function roundUpToMilli(_: DefaultingPlan, input: unknown): unknown {
  const text = canonicalizeQuantity(input as string)
  if (text === undefined || !/[nu]$|e-/.test(text)) return input
  const quantity = parseQuantity(text)
  return quantity === undefined
    ? input
    : formatQuantity({ ...quantity, nano: quantityToMilliValue(quantity) * 1_000_000n })
}

/**
 * Applies apiextensions-apiserver's structural defaulting to missing fields and non-nullable nulls. Such a null is
 * dropped if it has no default (`PruneNonNullableNullsWithoutDefaults`).
 */
function applyStructuralDefaults(schema: Schema, value: unknown): unknown {
  if (value === null || typeof value !== 'object') return value
  if (Array.isArray(value))
    return schema.items === undefined ? value : mapItems(schema.items, value, applyStructuralDefaults)
  const object =
    schema.properties === undefined ? (value as Json) : applyStructuralFieldDefaults(schema.properties, value as Json)
  const { additionalProperties: values } = schema
  if (values === undefined) return object
  // An entry of a typed map that is null is treated like a field that is null.
  const nullKeys = values.type === undefined ? [] : Object.keys(object).filter((key) => object[key] === null)
  const map = applyStructuralFieldDefaults(Object.fromEntries(nullKeys.map((key) => [key, values])), object)
  return mapValues(values, map, applyStructuralDefaults)
}

function applyStructuralFieldDefaults(properties: NonNullable<Schema['properties']>, object: Json): Json {
  let changed: Record<string, unknown> | undefined
  for (const key in properties) {
    const property = properties[key] as Schema
    const value = getOwnProperty(object, key)
    const missing = value === undefined || (value === null && property.nullable !== true)
    if (missing && property.default === undefined) {
      if (value === undefined) continue
      changed ??= { ...object }
      delete changed[key]
      continue
    }
    const next = applyStructuralDefaults(property, missing ? property.default : value)
    if (next === value) continue
    changed ??= { ...object }
    setOwnProperty(changed, key, next)
  }
  return changed ?? object
}
