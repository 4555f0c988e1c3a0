/**
 * Applies strategic merge patches (k8s.io/apimachinery/pkg/util/strategicpatch). Lists of maps are merged by merge key,
 * and the directives `$patch`, `$retainKeys`, `$setElementOrder/…` and `$deleteFromPrimitiveList/…` are supported. The
 * result shares unchanged subtrees with the original.
 */

import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { getOwnProperty, setOwnProperty } from '#base/collections/own-property'
import { isRecord, type JsonObject } from '#base/collections/records'
import { formatGoValue } from '#base/encoding/go-format'
import type { Schema } from '../schema/schema.ts'
import {
  assertMergeKey,
  deduplicateScalars,
  findIndexByMergeKey,
  formatMissingMergeKeyError,
  formatPatchBadTypeError,
  getMergeKeyValue,
  normalizePatchElementOrder,
  PATCH_DIRECTIVE,
  partitionByPresenceInList,
} from './element-order.ts'
import { removePatchDirectives, setOrDeleteProperty } from './remove-directives.ts'
import {
  catchPatchError,
  createBadRequestPatchFailure,
  createInternalPatchFailure,
  PatchError,
  type PatchResult,
} from './result.ts'

export const RETAIN_KEYS_DIRECTIVE = '$retainKeys'
export const SET_ELEMENT_ORDER_DIRECTIVE = '$setElementOrder'
export const DELETE_FROM_LIST_DIRECTIVE = '$deleteFromPrimitiveList'

/** `asPatch` merges two patches into one: lists of directives and nulls are kept. */
export interface StrategicMergeOptions {
  readonly asPatch: boolean
}
type MutableObject = Record<string, unknown>
type List = readonly unknown[]

export function applyStrategicMergePatch(schema: Schema, document: unknown, patch: unknown): PatchResult {
  if (patch === null) return { value: document }
  if (!isRecord(patch))
    return {
      error: createBadRequestPatchFailure('json: cannot unmarshal into Go value of type map[string]interface {}'),
    }
  return catchPatchError(() => strategicMergeMap(document as JsonObject, patch, schema, { asPatch: false }))
}

interface PatchStrategy {
  /** The patch strategy: `merge`, `replace` or empty. */
  readonly strategy: string
  readonly retainKeys: boolean
}
const NO_STRATEGY: PatchStrategy = { strategy: '', retainKeys: false }
export const getPatchStrategy = (schema: Schema | undefined): PatchStrategy =>
  schema === undefined ? NO_STRATEGY : parsePatchStrategy(schema)

const parsePatchStrategy = memoizeByIdentity((schema: Schema): PatchStrategy => {
  const strategies = (schema['x-kubernetes-patch-strategy'] ?? '').split(',')
  return {
    strategy: strategies.find((candidate) => candidate !== 'retainKeys') ?? '',
    retainKeys: strategies.includes('retainKeys'),
  }
})
export const getFieldSchema = (schema: Schema, key: string): Schema | undefined =>
  getOwnProperty(schema.properties, key) ?? schema.additionalProperties
export const getPatchMergeKey = (schema: Schema | undefined): string => schema?.['x-kubernetes-patch-merge-key'] ?? ''

export function strategicMergeMap(
  original: JsonObject | undefined,
  rawPatch: JsonObject,
  schema: Schema,
  options: StrategicMergeOptions,
): JsonObject {
  if (PATCH_DIRECTIVE in rawPatch) return applyPatchDirective(rawPatch)
  const result: MutableObject = { ...original }
  const patch = hasDirectives(rawPatch) ? applyMapDirectives(rawPatch, result, schema, options) : rawPatch
  for (const key in patch) mergeField(result, key, patch[key], schema, options)
  return result
}
function hasDirectives(patch: JsonObject): boolean {
  for (const key in patch) if (key[0] === '$') return true
  return false
}

/** Applies the `$retainKeys` and `$setElementOrder` directives and returns the rest of the patch. */
function applyMapDirectives(
  rawPatch: JsonObject,
  result: MutableObject,
  schema: Schema,
  options: StrategicMergeOptions,
): JsonObject {
  const patch: MutableObject = { ...rawPatch }
  applyRetainKeysDirective(result, patch, options)
  for (const key of Object.keys(patch)) {
    if (key.startsWith(SET_ELEMENT_ORDER_DIRECTIVE)) setElementOrder(result, patch, key, schema, options)
  }
  return patch
}

/** Handles a `$patch` directive that replaces or deletes a whole map. */
function applyPatchDirective(patch: JsonObject): JsonObject {
  const { [PATCH_DIRECTIVE]: directive, ...rest } = patch
  if (directive === 'replace') return rest
  if (directive === 'delete') return {}
  throw createBadDirectiveError(directive, patch)
}
const createBadDirectiveError = (directive: unknown, patch: JsonObject): PatchError =>
  new PatchError(
    createInternalPatchFailure(`unknown patch type: ${formatGoValue(directive)} in map: ${formatGoValue(patch)}`),
  )

function applyRetainKeysDirective(
  result: MutableObject,
  patch: MutableObject,
  { asPatch }: StrategicMergeOptions,
): void {
  if (!(RETAIN_KEYS_DIRECTIVE in patch)) return
  const retained = patch[RETAIN_KEYS_DIRECTIVE]
  delete patch[RETAIN_KEYS_DIRECTIVE]
  if (asPatch) {
    result[RETAIN_KEYS_DIRECTIVE] ??= retained
    return
  }
  if (!Array.isArray(retained)) throw createBadRetainKeysError()
  for (const [key, value] of Object.entries(patch)) {
    const isPlain =
      value !== null && !key.startsWith(DELETE_FROM_LIST_DIRECTIVE) && !key.startsWith(SET_ELEMENT_ORDER_DIRECTIVE)
    if (isPlain && !retained.includes(key)) throw createBadRetainKeysError()
  }
  for (const key of Object.keys(result)) if (!retained.includes(key)) delete result[key]
}
const createBadRetainKeysError = (): PatchError =>
  new PatchError(createBadRequestPatchFailure('invalid patch format of retainKeys'))

/** Merges the list named by a `$setElementOrder` directive and sorts it in that order (`mergePatchIntoOriginal`). */
function setElementOrder(
  result: MutableObject,
  patch: MutableObject,
  key: string,
  schema: Schema,
  options: StrategicMergeOptions,
): void {
  const order = getOwnProperty(patch, key)
  delete patch[key]
  if (options.asPatch) result[key] ??= order
  if (!Array.isArray(order))
    throw new PatchError(createInternalPatchFailure(formatPatchBadTypeError('[]interface {}', order)))
  const name = extractFieldName(key, 'setElementOrder list')
  const field = getFieldSchema(schema, name)
  if (field === undefined && schema.definition !== undefined) {
    const struct = schema.definition.split('.').at(-1)
    throw new PatchError(
      createInternalPatchFailure(`unable to find api field in struct ${struct} for the json field "${name}"`),
    )
  }
  const mergeKey = getPatchMergeKey(field)
  const [live, patchItems] = [asList(getOwnProperty(result, name)), asList(getOwnProperty(patch, name))]
  delete patch[name]
  validatePatchOrder(patchItems ?? [], order, mergeKey)
  if (live === undefined && patchItems === undefined) return
  const merged =
    patchItems === undefined
      ? (live as List)
      : live === undefined
        ? (removePatchDirectives(patchItems, true) as List)
        : mergeList(live, patchItems, field, false, options)
  const [present, rest] = partitionByPresenceInList(merged, order, mergeKey)
  setOwnProperty(result, name, normalizePatchElementOrder(present, rest, order, live ?? [], mergeKey))
}

function asList(value: unknown): List | undefined {
  if (value === undefined || Array.isArray(value)) return value
  throw new PatchError(createInternalPatchFailure(formatPatchBadTypeError('[]interface {}', value)))
}

function extractFieldName(key: string, directiveName: string): string {
  const slash = key.indexOf('/')
  if (slash < 0) throw new PatchError(createBadRequestPatchFailure(`invalid patch format of ${directiveName}`))
  return key.slice(slash + 1)
}

/** Patch items must appear in the same order as in the `$setElementOrder` list. */
function validatePatchOrder(patchItems: List, order: List, mergeKey: string): void {
  if (order.length === 0 || patchItems.length === 0) return
  const items =
    mergeKey === '' ? patchItems : patchItems.filter((item) => isRecord(item) && item[PATCH_DIRECTIVE] !== 'delete')
  let index = 0
  for (const item of items) {
    if (isRecord(item) && PATCH_DIRECTIVE in item) continue
    if (mergeKey !== '') assertMergeKey(item, mergeKey)
    while (index < order.length && getMergeKeyValue(order[index], mergeKey) !== getMergeKeyValue(item, mergeKey))
      index++
    if (index++ >= order.length) {
      throw new PatchError(
        createInternalPatchFailure(
          `The order in patch list:\n${formatGoValue(patchItems)}\n doesn't match ${SET_ELEMENT_ORDER_DIRECTIVE} list:\n${formatGoValue(order)}\n`,
        ),
      )
    }
  }
}

function mergeField(
  result: MutableObject,
  patchKey: string,
  value: unknown,
  schema: Schema,
  options: StrategicMergeOptions,
): void {
  const isDeletion = patchKey[0] === '$' && patchKey.startsWith(DELETE_FROM_LIST_DIRECTIVE)
  if (isDeletion && options.asPatch) {
    setOwnProperty(result, patchKey, value)
    return
  }
  const key = isDeletion ? extractFieldName(patchKey, 'primitive list') : patchKey
  if (value === null) {
    delete result[key]
    if (!options.asPatch) return
  }
  const previous = getOwnProperty(result, key)
  if (!Object.hasOwn(result, key) || getJsonType(previous) !== getJsonType(value)) {
    if (!isDeletion) setOrDeleteProperty(result, key, removePatchDirectives(value, options.asPatch))
    return
  }
  const field = getFieldSchema(schema, key)
  if (Array.isArray(value)) setOwnProperty(result, key, mergeList(previous as List, value, field, isDeletion, options))
  else if (!isRecord(value)) setOwnProperty(result, key, value)
  else
    setOwnProperty(
      result,
      key,
      getPatchStrategy(field).strategy === 'replace'
        ? value
        : strategicMergeMap(previous as JsonObject, value, field ?? {}, options),
    )
}

const getJsonType = (value: unknown): string =>
  value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value

function mergeList(
  live: List,
  patch: List,
  field: Schema | undefined,
  isDeletion: boolean,
  options: StrategicMergeOptions,
): List {
  if (!isDeletion && getPatchStrategy(field).strategy !== 'merge') return patch
  if (live.length === 0 && patch.length === 0) return live
  validateElementTypes([...live, ...patch])
  if (!isRecord(live[0] ?? patch[0])) return mergeScalars(live, patch, isDeletion, options)
  const mergeKey = getPatchMergeKey(field)
  if (mergeKey === '')
    throw new PatchError(
      createInternalPatchFailure(`cannot merge lists without merge key for ${field?.definition ?? ''}`),
    )
  const [liveItems, patchItems] = applyElementDirectives(live, patch, mergeKey)
  const merged = mergeElements(liveItems, patchItems, mergeKey, field?.items ?? {}, options)
  const [present, rest] = partitionByPresenceInList(merged, patchItems, mergeKey)
  return normalizePatchElementOrder(present, rest, patchItems, liveItems, mergeKey)
}

function validateElementTypes(items: List): void {
  if (Array.isArray(items[0]))
    throw new PatchError({ code: 422, reason: '', message: 'lists of lists are not supported' })
  if (items.some((item) => getJsonType(item) !== getJsonType(items[0]))) {
    throw new PatchError(createInternalPatchFailure(`list element types are not identical: ${formatGoValue([items])}`))
  }
}

function mergeScalars(live: List, patch: List, isDeletion: boolean, { asPatch }: StrategicMergeOptions): List {
  if (isDeletion && !asPatch) return live.filter((item) => !patch.includes(item))
  const [present, rest] = partitionByPresenceInList(deduplicateScalars([...live, ...patch]), patch, '')
  return normalizePatchElementOrder(present, rest, patch, live, '')
}

/**
 * Handles list items with a `$patch` directive: `delete` removes the matching live item, and `replace` substitutes the
 * other patch items for the whole list.
 */
function applyElementDirectives(live: List, patch: List, mergeKey: string): readonly [List, List] {
  const regularItems: unknown[] = []
  let liveItems = live
  let isReplaced = false
  for (const item of patch as readonly JsonObject[]) {
    const directive = item[PATCH_DIRECTIVE]
    if (directive === undefined) regularItems.push(item)
    else if (directive === 'replace') isReplaced = true
    else if (directive === 'merge')
      throw new PatchError(createInternalPatchFailure('merging lists cannot yet be specified in the patch'))
    else if (directive !== 'delete') throw createBadDirectiveError(directive, item)
    else if (!(mergeKey in item))
      throw new PatchError(createInternalPatchFailure(formatMissingMergeKeyError(item, mergeKey)))
    else liveItems = liveItems.filter((candidate) => getMergeKeyValue(candidate, mergeKey) !== item[mergeKey])
  }
  return isReplaced ? [regularItems, []] : [liveItems, regularItems]
}

function mergeElements(live: List, patch: List, mergeKey: string, items: Schema, options: StrategicMergeOptions): List {
  const merged = [...live]
  for (const item of patch as readonly JsonObject[]) {
    if (!(mergeKey in item))
      throw new PatchError(createInternalPatchFailure(formatMissingMergeKeyError(item, mergeKey)))
    const index = findIndexByMergeKey(merged, item, mergeKey)
    if (index < 0) merged.push(item)
    else merged[index] = strategicMergeMap(merged[index] as JsonObject, item, items, options)
  }
  return merged
}
