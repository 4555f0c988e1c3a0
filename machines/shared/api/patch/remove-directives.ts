/** Strips directives from the parts of a strategic merge patch that have no counterpart in the document. */

import { setOwnProperty } from '#base/collections/own-property'
import { isRecord, type JsonObject } from '#base/collections/records'
import { PATCH_DIRECTIVE } from './element-order.ts'

type MutableObject = Record<string, unknown>
type List = readonly unknown[]

/** Sets the key, or deletes it if the value is undefined. */
export function setOrDeleteProperty(result: MutableObject, key: string, value: unknown): void {
  if (value === undefined) delete result[key]
  else setOwnProperty(result, key, value)
}

/**
 * Removes maps that have a `$patch` directive and, unless `keepNulls` is set, null map entries. Returns undefined if
 * the value itself is such a map. Unchanged subtrees are shared.
 */
export function removePatchDirectives(value: unknown, keepNulls: boolean): unknown {
  if (Array.isArray(value)) return removeFromList(value, keepNulls)
  if (!isRecord(value)) return value
  const isDirective = PATCH_DIRECTIVE in value && (keepNulls || value[PATCH_DIRECTIVE] !== null)
  return isDirective ? undefined : removeFromMap(value, keepNulls)
}

function removeFromList(list: List, keepNulls: boolean): List {
  let changed: unknown[] | undefined
  for (let i = 0; i < list.length; i++) {
    const next = removePatchDirectives(list[i], keepNulls)
    if (next !== list[i]) changed ??= list.slice(0, i)
    if (next !== undefined) changed?.push(next)
  }
  return changed ?? list
}

function removeFromMap(map: JsonObject, keepNulls: boolean): JsonObject {
  let changed: MutableObject | undefined
  for (const key in map) {
    const value = map[key]
    const next = value === null && !keepNulls ? undefined : removePatchDirectives(value, keepNulls)
    if (next !== value) setOrDeleteProperty((changed ??= { ...map }), key, next)
  }
  return changed ?? map
}
