/**
 * Serializes a patched document as the API server quotes it in a decoding error (`partialDoc` in evanphx/json-patch).
 */

import { getOwnProperty } from '#base/collections/own-property'
import { isRecord, type JsonObject } from '#base/collections/records'
import { escapeHtmlInJson } from '#base/encoding/go-format'
import type { Schema } from '../schema/schema.ts'

/** @param original The unpatched object, with which `document` shares its unchanged subtrees. */
export const serializePatchedDocument = (schema: Schema, document: unknown, original: unknown): string =>
  escapeHtmlInJson(serialize(schema, document, original))

function serialize(schema: Schema | undefined, value: unknown, original: unknown): string {
  if (Array.isArray(value))
    return `[${value.map((item, i) => serialize(schema?.items, item, (original as readonly unknown[] | undefined)?.[i])).join(',')}]`
  if (!isRecord(value)) return JSON.stringify(value)
  const [originalFields, isUnchanged] = [(original ?? {}) as JsonObject, value === original]
  const fields = getOrderedKeys(schema, value, isUnchanged).map(
    (key) =>
      `${JSON.stringify(key)}:${serialize(getOwnProperty(schema?.properties, key) ?? schema?.additionalProperties, getOwnProperty(value, key), getOwnProperty(originalFields, key))}`,
  )
  return `{${fields.join(',')}}`
}

/** Maps and patched objects have sorted keys; unchanged Go structs keep their declaration order. */
function getOrderedKeys(schema: Schema | undefined, value: JsonObject, isUnchanged: boolean): readonly string[] {
  const declared = schema?.properties
  if (!isUnchanged || declared === undefined) return Object.keys(value).sort()
  return Object.keys(declared).filter((key) => getOwnProperty(value, key) !== undefined)
}
