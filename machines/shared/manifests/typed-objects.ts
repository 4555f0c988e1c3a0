/** Converts the objects of client libraries, such as @kubernetes/client-node and cdk8s, to their JSON form. */

import { LIMITS } from '#actor-model/options/limits'
import { findResourceByKind, type Schema } from '#api/schema/schema'
import { getNewestApiProfile } from '#api/versions/profile'
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject } from '#protocol/objects'

/** The fields that @kubernetes/client-node renames, because their names are keywords or no identifiers. */
const RENAMED_FIELDS: Readonly<Record<string, string>> = {
  _default: 'default',
  _enum: 'enum',
  _from: 'from',
  _int: 'int',
  ref: '$ref',
  schema: '$schema',
  x_kubernetes_embedded_resource: 'x-kubernetes-embedded-resource',
  x_kubernetes_int_or_string: 'x-kubernetes-int-or-string',
  x_kubernetes_list_map_keys: 'x-kubernetes-list-map-keys',
  x_kubernetes_list_type: 'x-kubernetes-list-type',
  x_kubernetes_map_type: 'x-kubernetes-map-type',
  x_kubernetes_preserve_unknown_fields: 'x-kubernetes-preserve-unknown-fields',
  x_kubernetes_validations: 'x-kubernetes-validations',
}

type Fields = Readonly<Record<string, unknown>>

/** Returns the objects of one manifest or of nested lists. A cdk8s chart or object stands for its `toJson()`. */
export const listApiObjects = (manifests: unknown): ApiObject[] =>
  [manifests]
    .flat(2)
    .flatMap((manifest) => (hasMethod(manifest, 'toJson') ? manifest.toJson() : manifest))
    .map(toApiObject)

/**
 * Returns an object as the API expects it: with times as text, without undefined fields, and with the API's
 * field names. It returns the argument itself if that has this form already. It does not validate.
 */
export const toApiObject = (manifest: unknown): ApiObject => convertValue(manifest, undefined, new Set()) as ApiObject

const hasMethod = <Name extends string>(value: unknown, name: Name): value is Record<Name, () => unknown> =>
  typeof (value as Fields | undefined)?.[name] === 'function'

function convertValue(value: unknown, schema: Schema | undefined, ancestors: Set<object>): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (schema?.format === 'micro-time' && hasMethod(value, 'toISOString'))
    return String(value.toISOString()).replace(/(?<=\.\d{3})Z/, '000Z')
  // The caller rejects a value that is cyclic or too deep.
  if (ancestors.has(value) || ancestors.size > LIMITS.nesting.max) return value
  ancestors.add(value)
  let converted: unknown
  if (hasMethod(value, 'toJSON')) converted = convertValue(value.toJSON(), schema, ancestors)
  else if (Array.isArray(value)) converted = convertList(value, schema, ancestors)
  else converted = convertFields(value as Fields, schema ?? findKindSchema(value as Fields, ancestors), ancestors)
  ancestors.delete(value)
  return converted
}

/** Only a manifest and the items of a List have a kind's schema. An object inside a custom resource is data. */
function findKindSchema({ apiVersion, kind }: Fields, path: ReadonlySet<object>): Schema | undefined {
  if (typeof apiVersion !== 'string' || typeof kind !== 'string') return undefined
  const isInListsOnly = [...path].slice(0, -1).every((each) => Array.isArray(each) || isListObject(each))
  return isInListsOnly ? findResourceByKind(getNewestApiProfile(), apiVersion, kind)?.schema : undefined
}

const isListObject = ({ kind }: { readonly kind?: unknown }): boolean =>
  typeof kind === 'string' && kind.endsWith('List')

function convertList(list: readonly unknown[], schema: Schema | undefined, ancestors: Set<object>): readonly unknown[] {
  const converted = list.map((item) => convertValue(item, schema?.items, ancestors))
  return converted.every((item, i) => item === list[i]) ? list : converted
}

function convertFields(fields: Fields, schema: Schema | undefined, ancestors: Set<object>): Fields {
  const entries = Object.entries(fields)
  const converted = entries
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => {
      const name = toApiFieldName(key, fields, schema)
      return [name, convertValue(value, getFieldSchema(schema, name), ancestors)] as const
    })
  const isSame = entries.every(([key, value], i) => key === converted[i]?.[0] && value === converted[i][1])
  return isSame ? fields : Object.fromEntries(converted)
}

/** A key of a map, such as a ConfigMap's `data`, stays as it is. */
function toApiFieldName(key: string, fields: Fields, schema: Schema | undefined): string {
  const name = getOwnProperty(RENAMED_FIELDS, key)
  if (name === undefined || fields[name] !== undefined) return key
  return schema?.properties?.[name] === undefined ? key : name
}

function getFieldSchema(schema: Schema | undefined, name: string): Schema | undefined {
  // In a CRD, `items` and `additionalProperties` are unions that hold further JSONSchemaProps.
  const holdsSchema = name === 'items' || name === 'additionalProperties'
  if (holdsSchema && schema?.properties?.$schema !== undefined) return schema
  return getOwnProperty(schema?.properties, name) ?? schema?.additionalProperties
}
