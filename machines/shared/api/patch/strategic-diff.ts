/**
 * Computes strategic merge patches for `kubectl apply` (`CreateThreeWayMergePatch` in strategicpatch).
 */

import { deepEqual } from '#base/collections/equality'
import { getOwnProperty, setOwnProperty } from '#base/collections/own-property'
import { isRecord, type JsonObject } from '#base/collections/records'
import { formatGoValue } from '#base/encoding/go-format'
import type { Schema } from '../schema/schema.ts'
import {
  assertMergeKey,
  deduplicateScalars,
  findIndexByMergeKey,
  getMergeKeyValue,
  normalizePatchSliceOrder,
  PATCH_DIRECTIVE,
} from './element-order.ts'
import {
  DELETE_FROM_LIST_DIRECTIVE,
  getFieldSchema,
  getPatchMergeKey,
  getPatchStrategy,
  RETAIN_KEYS_DIRECTIVE,
  SET_ELEMENT_ORDER_DIRECTIVE,
  strategicMergeMap,
} from './strategic.ts'

interface DiffOptions {
  readonly setOrder: boolean
  readonly ignoreDeletions: boolean
  readonly ignoreAdditions: boolean
  readonly retainKeys: boolean
}
type List = readonly unknown[]
type MutableObject = Record<string, unknown>

/** Combines additions and changes relative to the live object with deletions relative to the last applied one. */
export function createThreeWayStrategicPatch(
  schema: Schema,
  lastApplied: unknown,
  modified: unknown,
  live: unknown,
): JsonObject {
  const options: DiffOptions = { setOrder: true, ignoreDeletions: true, ignoreAdditions: false, retainKeys: false }
  const delta = diffMaps(live as JsonObject, modified as JsonObject, schema, options)
  const deletions = diffMaps((lastApplied ?? {}) as JsonObject, modified as JsonObject, schema, {
    ...options,
    ignoreDeletions: false,
    ignoreAdditions: true,
  })
  return strategicMergeMap(deletions, delta, schema, { asPatch: true })
}

function diffMaps(from: JsonObject, to: JsonObject, schema: Schema, options: DiffOptions): JsonObject {
  const patch: MutableObject = {}
  for (const [key, value] of Object.entries(to)) diffField(patch, key, from, value, schema, options)
  if (!options.ignoreDeletions)
    for (const key of Object.keys(from)) if (!Object.hasOwn(to, key)) setOwnProperty(patch, key, null)
  if (options.retainKeys) addRetainKeysDirective(patch, from, to)
  return patch
}

function addRetainKeysDirective(patch: MutableObject, from: JsonObject, to: JsonObject): void {
  const keys = Object.keys(to).filter((key) => getOwnProperty(to, key) !== null)
  const differs = Object.keys(patch).length > 0 || Object.keys(to).some((key) => !Object.hasOwn(from, key))
  if (keys.length > 0 && differs) patch[RETAIN_KEYS_DIRECTIVE] = keys.sort()
}

function diffField(
  patch: MutableObject,
  key: string,
  from: JsonObject,
  value: unknown,
  schema: Schema,
  options: DiffOptions,
): void {
  const original = getOwnProperty(from, key)
  const field = getFieldSchema(schema, key)
  if (Object.hasOwn(from, key) && isRecord(original) && isRecord(value))
    diffMap(patch, key, original, value, field, options)
  else if (Object.hasOwn(from, key) && Array.isArray(original) && Array.isArray(value))
    diffList(patch, key, original, value, field, options)
  else if (!options.ignoreAdditions && !(Object.hasOwn(from, key) && deepEqual(original, value)))
    setOwnProperty(patch, key, value)
}

function diffMap(
  patch: MutableObject,
  key: string,
  original: JsonObject,
  value: JsonObject,
  field: Schema | undefined,
  options: DiffOptions,
): void {
  const { strategy, retainKeys } = getPatchStrategy(field)
  if (strategy === 'replace') {
    if (!options.ignoreAdditions) setOwnProperty(patch, key, value)
    return
  }
  const inner = diffMaps(original, value, field ?? {}, { ...options, retainKeys })
  if (Object.keys(inner).length > 0) setOwnProperty(patch, key, inner)
}

function diffList(
  patch: MutableObject,
  key: string,
  original: List,
  value: List,
  field: Schema | undefined,
  options: DiffOptions,
): void {
  const { strategy, retainKeys } = getPatchStrategy(field)
  if (strategy !== 'merge') {
    if (!options.ignoreAdditions && !deepEqual(original, value)) setOwnProperty(patch, key, value)
    return
  }
  if (original.length === 0) {
    if (value.length > 0 && !options.ignoreAdditions) setOwnProperty(patch, key, value)
    return
  }
  if (isRecord(original[0] ?? value[0]))
    diffMapLists(patch, key, original, value, field as Schema, { ...options, retainKeys })
  else diffScalarLists(patch, key, original, value, options)
}

function diffScalarLists(patch: MutableObject, key: string, original: List, value: List, options: DiffOptions): void {
  const added = options.ignoreAdditions
    ? []
    : sortByMergeKey(
        value.filter((item) => !original.includes(item)),
        '',
      )
  const deleted = options.ignoreDeletions
    ? []
    : deduplicateScalars(
        sortByMergeKey(
          original.filter((item) => !value.includes(item)),
          '',
        ),
      )
  if (added.length > 0) setOwnProperty(patch, key, normalizePatchSliceOrder(added, value, ''))
  if (deleted.length > 0) patch[`${DELETE_FROM_LIST_DIRECTIVE}/${key}`] = deleted
  const reordered = !options.ignoreAdditions && !deepEqual(original, value)
  if (options.setOrder && value.length > 0 && (deleted.length > 0 || reordered))
    patch[`${SET_ELEMENT_ORDER_DIRECTIVE}/${key}`] = value
}

function diffMapLists(
  patch: MutableObject,
  key: string,
  original: List,
  value: List,
  field: Schema,
  options: DiffOptions,
): void {
  const mergeKey = getPatchMergeKey(field)
  for (const item of [...original, ...value]) assertMergeKey(item, mergeKey)
  const [changed, deleted] = diffElements(original, value, field.items ?? {}, mergeKey, options)
  const list = [...normalizePatchSliceOrder(changed, value, mergeKey), ...deleted]
  if (list.length > 0) setOwnProperty(patch, key, list)
  const sameOrder =
    original.length === value.length &&
    original.every((item, i) => getMergeKeyValue(item, mergeKey) === getMergeKeyValue(value[i], mergeKey))
  const moved = !options.ignoreAdditions && (list.length > 0 || !sameOrder)
  if (options.setOrder && value.length > 0 && (moved || (!options.ignoreDeletions && list.length > 0))) {
    patch[`${SET_ELEMENT_ORDER_DIRECTIVE}/${key}`] = value.map((item) => ({
      [mergeKey]: getMergeKeyValue(item, mergeKey),
    }))
  }
}

function diffElements(
  original: List,
  value: List,
  items: Schema,
  mergeKey: string,
  options: DiffOptions,
): readonly [List, List] {
  const changed: unknown[] = []
  // Each original item pairs with one item at most, because a key may repeat, as a port does for TCP and UDP.
  const unpaired = [...sortByMergeKey(original, mergeKey)]
  for (const item of sortByMergeKey(value, mergeKey) as readonly JsonObject[]) {
    const index = findIndexByMergeKey(unpaired, item, mergeKey)
    if (index < 0) {
      if (!options.ignoreAdditions) changed.push(item)
      continue
    }
    const inner = diffMaps(unpaired.splice(index, 1)[0] as JsonObject, item, items, options)
    if (Object.keys(inner).length > 0) changed.push({ ...inner, [mergeKey]: item[mergeKey] })
  }
  const deleted = unpaired.map((item) => ({
    [PATCH_DIRECTIVE]: 'delete',
    [mergeKey]: getMergeKeyValue(item, mergeKey),
  }))
  return [changed, options.ignoreDeletions ? [] : deleted]
}

/** Merge key values are compared as strings, and equal ones end up in reverse order, as they do upstream. */
function sortByMergeKey(list: List, mergeKey: string): List {
  const getSortKey = (item: unknown): string => formatGoValue(getMergeKeyValue(item, mergeKey))
  return list.toReversed().sort((a, b) => (getSortKey(a) < getSortKey(b) ? -1 : getSortKey(a) > getSortKey(b) ? 1 : 0))
}
