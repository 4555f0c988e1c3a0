/**
 * Splits a value into the children that can have separate field managers (typed/helpers.go in structured-merge-diff).
 */

import type { Schema } from '#api/schema/schema'
import { getOwnProperty } from '#base/collections/own-property'
import { isRecord } from '#base/collections/records'

export interface ManagedChildField {
  readonly schema: Schema
  readonly value: unknown
  /**
   * Whether the child itself belongs to the field set. List items and map entries do; struct fields appear only through
   * their contents.
   */
  readonly isMember: boolean
}
export type ManagedChildFields = ReadonlyMap<string, ManagedChildField>

const EMPTY_SCHEMA: Schema = {}

/**
 * Returns a value's children by path element, or undefined for a value owned as a unit: a scalar, or an atomic list or
 * map.
 */
export function getManagedChildFields(schema: Schema, value: unknown): ManagedChildFields | undefined {
  if (Array.isArray(value)) return getListChildren(schema, value)
  const isAtomic = schema['x-kubernetes-map-type'] === 'atomic' || schema.definition === RAW_EXTENSION
  if (!isRecord(value) || isAtomic) return undefined
  const { properties, additionalProperties = EMPTY_SCHEMA } = schema
  const children = new Map<string, ManagedChildField>()
  for (const name of Object.keys(value)) {
    if (value[name] === undefined) continue
    const field = getOwnProperty(properties, name)
    children.set(`f:${name}`, {
      schema: field ?? additionalProperties,
      value: value[name],
      isMember: field === undefined,
    })
  }
  return children
}

const RAW_EXTENSION = 'io.k8s.apimachinery.pkg.runtime.RawExtension'

function getListChildren(schema: Schema, list: readonly unknown[]): ManagedChildFields | undefined {
  const { items = EMPTY_SCHEMA, 'x-kubernetes-list-type': type, 'x-kubernetes-list-map-keys': keys = [] } = schema
  if (type !== 'set' && type !== 'map') return undefined
  const toPathElement = (item: unknown): string =>
    type === 'set' ? `v:${JSON.stringify(item)}` : `k:${JSON.stringify(getListMapKey(items, keys, item))}`
  return new Map(list.map((item) => [toPathElement(item), { schema: items, value: item, isMember: true }]))
}

/** Missing key fields take their schema default, such as the protocol of a port. */
function getListMapKey(items: Schema, keys: readonly string[], item: unknown): object {
  const fields = (item ?? {}) as Readonly<Record<string, unknown>>
  const entries = [...keys]
    .sort()
    .map((key) => [key, getOwnProperty(fields, key) ?? getOwnProperty(items.properties, key)?.default])
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined))
}
