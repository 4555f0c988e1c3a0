/**
 * Orders the items of merged lists (`normalizeElementOrder` and its helpers in
 * k8s.io/apimachinery/pkg/util/strategicpatch).
 */

import { isRecord, type JsonObject } from '#base/collections/records'
import { formatGoValue, getGoTypeName } from '#base/encoding/go-format'
import { createInternalPatchFailure, PatchError } from './result.ts'

type List = readonly unknown[]
export const PATCH_DIRECTIVE = '$patch'

/**
 * Sorts patch items in patch order and server-only items in server order, then interleaves them by server order where
 * both items appear in it.
 */
export function normalizePatchElementOrder(
  patch: List,
  serverOnly: List,
  patchOrder: List,
  serverOrder: List,
  mergeKey: string,
): List {
  const left = normalizePatchSliceOrder(serverOnly, serverOrder, mergeKey)
  const right = normalizePatchSliceOrder(patch, patchOrder, mergeKey)
  if (left.length === 0) return right
  const merged: unknown[] = []
  let [i, j] = [0, 0]
  while (i < left.length || j < right.length) {
    const takeLeft = j >= right.length || (i < left.length && comesBefore(serverOrder, left[i], right[j], mergeKey))
    merged.push(takeLeft ? left[i++] : right[j++])
  }
  return merged
}

function comesBefore(order: List, a: unknown, b: unknown, mergeKey: string): boolean {
  const index = findIndexByMergeKey(order, a, mergeKey)
  return index >= 0 && index < findIndexByMergeKey(order, b, mergeKey)
}

/**
 * Returns the value that identifies a list item. For a list of scalars, `mergeKey` is `''` and the item identifies
 * itself.
 */
export const getMergeKeyValue = (item: unknown, mergeKey: string): unknown =>
  mergeKey === '' ? item : isRecord(item) ? item[mergeKey] : undefined

export function findIndexByMergeKey(list: List, item: unknown, mergeKey: string): number {
  const key = getMergeKeyValue(item, mergeKey)
  for (let i = 0; i < list.length; i++) if (getMergeKeyValue(list[i], mergeKey) === key) return i
  return -1
}

/**
 * Sorts `list` by `order`, with delete directives last. Uses insertion sort because upstream's comparison is not a
 * consistent ordering for items missing from `order`.
 */
export function normalizePatchSliceOrder(list: List, order: List, mergeKey: string): List {
  assertMergeKeys(list, mergeKey)
  assertMergeKeys(order, mergeKey)
  const sorted: unknown[] = []
  const deletions: unknown[] = []
  for (const item of list)
    (mergeKey !== '' && (item as JsonObject)[PATCH_DIRECTIVE] === 'delete' ? deletions : sorted).push(item)
  const positions = sorted.map((item) => findIndexByMergeKey(order, item, mergeKey))
  for (let i = 1; i < sorted.length; i++) {
    for (let j = i; j > 0 && isLess(positions[j] as number, positions[j - 1] as number); j--) {
      swapWithPrevious(sorted, j)
      swapWithPrevious(positions, j)
    }
  }
  return deletions.length === 0 ? sorted : [...sorted, ...deletions]
}
const isLess = (position: number, other: number): boolean => position < 0 || other < 0 || position < other
function swapWithPrevious(list: unknown[], index: number): void {
  const previous = list[index - 1]
  list[index - 1] = list[index]
  list[index] = previous
}

function assertMergeKeys(list: List, mergeKey: string): void {
  if (mergeKey !== '') for (const item of list) assertMergeKey(item, mergeKey)
}
export function assertMergeKey(item: unknown, mergeKey: string): void {
  if (!isRecord(item))
    throw new PatchError(createInternalPatchFailure(formatPatchBadTypeError('map[string]interface {}', item)))
  if (!(mergeKey in item)) throw new PatchError(createInternalPatchFailure(formatMissingMergeKeyError(item, mergeKey)))
}
export const formatMissingMergeKeyError = (item: JsonObject, mergeKey: string): string =>
  `map: ${formatGoValue(item)} does not contain declared merge key: ${mergeKey}`
export const formatPatchBadTypeError = (expected: string, actual: unknown): string =>
  `expected a ${expected}, but received a ${getGoTypeName(actual)}`

/** Splits `list` into the items that are present in `reference` and the rest. */
export function partitionByPresenceInList(
  list: List,
  reference: List,
  mergeKey: string,
): readonly [present: List, rest: List] {
  assertMergeKeys(list, mergeKey)
  const present: unknown[] = []
  const rest: unknown[] = []
  for (const item of list) (findIndexByMergeKey(reference, item, mergeKey) < 0 ? rest : present).push(item)
  return [present, rest]
}

/** Removes duplicates by overwriting each with the last item, as upstream's `deduplicateScalars` does. */
export function deduplicateScalars(list: List): List {
  const result = [...list]
  for (let i = 0; i < result.length - 1; i++) {
    for (let j = i + 1; j < result.length; j++) {
      if (result[i] !== result[j]) continue
      const last = result.pop()
      if (j < result.length) result[j] = last
      j--
    }
  }
  return result
}
