/**
 * Recognizes a write whose response was lost, so that a retry neither repeats it nor fails on its result. Each function
 * is called before the first attempt, and compares the stored objects with those of that time.
 */
import { parseMilliValue, parseQuantity } from '#api/meta/quantity'
import type { JsonPatchOperation } from '#api/patch/json'
import { findResourceByName } from '#api/schema/schema'
import { toDeletedResponse } from '#machines/kubectl/kubectl'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'

export type AdminRequest = Omit<ApiRequest, 'type' | 'user'>

interface ObjectName {
  readonly resource: string
  readonly name?: string | undefined
  readonly generateName?: string | undefined
  readonly namespace?: string | undefined
}

/** How to repeat a request. The optional fields are absent if repeating it does no harm. */
export interface RepeatPlan {
  readonly hasTakenEffect?: () => boolean
  /** Default: the same request. */
  readonly toRepeat?: () => AdminRequest
  /** Returns the response that stands for the lost one. */
  readonly toRecovered: () => ApiResponse
}

export const planRequestRepeat = (reader: ObjectReader, request: AdminRequest): RepeatPlan => ({
  toRecovered: () => toRecoveredResponse(reader, request),
  ...guardRequest(reader, request),
})

export function findStoredObject(
  reader: ObjectReader,
  { resource, name, namespace }: ObjectName,
): ApiObject | undefined {
  return name !== undefined && isServed(reader, resource) ? reader.find(resource, name, namespace) : undefined
}

const isServed = (reader: ObjectReader, resource: string): boolean =>
  findResourceByName(reader.profile, resource) !== undefined

function guardRequest(reader: ObjectReader, request: AdminRequest): Partial<RepeatPlan> {
  const { verb, subresource, patchType, options, body } = request
  const target = toTarget(request)
  if (verb === 'delete') {
    const { uid, isGone } = watchDeletion(reader, target)
    const preconditions = { ...(uid && { uid }), ...options?.preconditions }
    return {
      hasTakenEffect: isGone,
      toRepeat: () => ({ ...request, options: { ...options, preconditions } }),
      toRecovered: () => toDeletedResponse(uid as string),
    }
  }
  if (subresource === 'eviction') return { hasTakenEffect: watchDeletion(reader, target).isGone }
  if (verb === 'create' && subresource === undefined) {
    const listCreated = watchCreation(reader, target)
    return {
      hasTakenEffect: () => listCreated().length > 0,
      toRecovered: () => toResponse(201, listCreated()[0]),
    }
  }
  if (patchType === 'json' && Array.isArray(body)) {
    // A patch is atomic, so the effect of one operation stands for all.
    const isPatched: Comparison = (before, after) => body.some((each) => isOperationApplied(each, before, after))
    return { hasTakenEffect: watchChange(reader, target, isPatched) }
  }
  return {}
}

function toRecoveredResponse(reader: ObjectReader, request: AdminRequest): ApiResponse {
  const object = request.subresource === 'eviction' ? undefined : findStoredObject(reader, toTarget(request))
  return toResponse(request.verb === 'create' ? 201 : 200, object)
}

const toResponse = (code: number, object: ApiObject | undefined): ApiResponse => ({
  type: 'api.response',
  code,
  ...(object && { object }),
})

const toTarget = ({ resource, namespace, name, body }: AdminRequest): ObjectName => ({
  resource,
  namespace,
  name: name || (body as Partial<ApiObject> | undefined)?.metadata?.name,
  generateName: (body as Partial<ApiObject> | undefined)?.metadata?.generateName,
})

/** Returns a function that lists the objects created from now on with the target's name, or else its `generateName`. */
function watchCreation(reader: ObjectReader, target: ObjectName): () => ApiObject[] {
  const { resource, namespace, name, generateName } = target
  const list = (): ApiObject[] => {
    if (name !== undefined) return [findStoredObject(reader, target) ?? []].flat()
    if (generateName === undefined || !isServed(reader, resource)) return []
    return reader.list(resource, namespace).filter(({ metadata }) => metadata.generateName === generateName)
  }
  const before = new Set(list().map(({ metadata }) => metadata.uid))
  return () => list().filter(({ metadata }) => !before.has(metadata.uid))
}

function watchDeletion(reader: ObjectReader, target: ObjectName) {
  const readUid = () => findStoredObject(reader, target)?.metadata.uid
  const uid = readUid()
  return { uid, isGone: (): boolean => uid !== undefined && readUid() !== uid }
}

type Comparison = (before: ApiObject, after: ApiObject) => boolean

function watchChange(reader: ObjectReader, target: ObjectName, hasChanged: Comparison): () => boolean {
  const before = findStoredObject(reader, target)
  return () => {
    if (before === undefined) return false
    const after = findStoredObject(reader, target)
    // Removing the last finalizer removes the object.
    if (after === undefined) return before.metadata.deletionTimestamp !== undefined
    return hasChanged(before, after)
  }
}

/** Looks for the operation's own value, because a controller may have changed the same field or list meanwhile. */
function isOperationApplied(
  operation: Partial<JsonPatchOperation> | null,
  before: ApiObject,
  after: ApiObject,
): boolean {
  if (operation === null || operation.op === 'test') return false
  const { op, path = '', from } = operation
  const source = op === 'remove' ? path : from
  const value = source === undefined ? operation.value : readField(before, source)
  const count = (object: ApiObject): number =>
    listCandidates(object, path).filter((each) => contains(each, value)).length
  return op === 'remove' ? count(after) < count(before) : count(after) > count(before)
}

/** Returns the field that a JSON pointer names or, for an item, its whole list, in which the items move. */
function listCandidates(object: ApiObject, pointer: string): readonly unknown[] {
  const parent = readField(object, pointer.replace(/\/[^/]*$/, ''))
  return Array.isArray(parent) ? parent : [readField(object, pointer)]
}

/** Whether `stored` is `value`, apart from the fields that the API server has defaulted, dropped as empty or normalized. */
function contains(stored: unknown, value: unknown): boolean {
  if (typeof value !== 'object' || value === null || typeof stored !== 'object' || stored === null)
    return stored === value || isSameQuantity(stored, value)
  return Object.entries(value).every(([key, child]) =>
    key in stored ? contains(Reflect.get(stored, key), child) : !child,
  )
}

const isSameQuantity = (stored: unknown, value: unknown): boolean =>
  typeof stored === 'string' &&
  [stored, String(value)].every((text) => parseQuantity(text) !== undefined) &&
  parseMilliValue(stored) === parseMilliValue(String(value))

function readField(object: ApiObject, pointer: string): unknown {
  const keys = pointer
    .split('/')
    .slice(1)
    .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'))
  return keys.reduce<unknown>((parent, key) => (parent as Record<string, unknown> | undefined)?.[key], object)
}
