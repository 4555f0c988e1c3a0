/** JSON patch (RFC 6902), as github.com/evanphx/json-patch applies it: `replace` of a missing key of a map adds it. */

import { deepEqual } from '#base/collections/equality'
import { getOwnProperty, setOwnProperty } from '#base/collections/own-property'
import { isRecord } from '#base/collections/records'
import { exceedsNestingDepth, MAX_BODY_BYTES } from '../meta/request-limits.ts'
import { getJsonKind } from '../schema/unmarshal-error.ts'
import {
  catchPatchError,
  createBadRequestPatchFailure,
  createInvalidPatchFailure,
  PatchError,
  type PatchResult,
} from './result.ts'

export interface JsonPatchOperation {
  readonly op: 'add' | 'remove' | 'replace' | 'move' | 'copy' | 'test'
  readonly path: string
  readonly from?: string
  readonly value?: unknown
}
/** The API server rejects a JSON patch with more operations than this. */
const MAX_OPERATIONS = 10_000

export function applyJsonPatch(document: unknown, operations: unknown): PatchResult {
  if (operations === null) return { value: document }
  if (!Array.isArray(operations)) return { error: createBadRequestPatchFailure(formatNotAListError(operations)) }
  const malformed = operations.map(findTypeError).find((error) => error !== undefined)
  if (malformed !== undefined)
    return { error: createBadRequestPatchFailure(`error decoding patch: json: cannot unmarshal ${malformed}`) }
  if (operations.length > MAX_OPERATIONS) return { error: createTooManyOperationsFailure(operations.length) }
  return catchPatchError(() => {
    const patcher = new Patcher(document)
    for (const operation of operations) patcher.apply(operation as JsonPatchOperation)
    if (exceedsNestingDepth(patcher.document)) throw createInvalidPatchError()
    return patcher.document
  })
}

function findTypeError(operation: unknown): string | undefined {
  if (operation === null) return undefined
  if (!isRecord(operation)) return `${getJsonKind(operation)} into Go value of type handlers.jsonPatchOp`
  const field = ['op', 'path', 'from'].find((name) => typeof (operation[name] ?? '') !== 'string')
  return field && `${getJsonKind(operation[field])} into Go struct field jsonPatchOp.${field} of type string`
}

const formatNotAListError = (operations: unknown): string =>
  `error decoding patch: json: cannot unmarshal ${getJsonKind(operations)} into Go value of type []handlers.jsonPatchOp`
const createTooManyOperationsFailure = (count: number) => ({
  code: 413,
  reason: 'RequestEntityTooLarge',
  message: `Request entity too large: The allowed maximum operations in a JSON patch is ${MAX_OPERATIONS}, got ${count}`,
})
const createInvalidPatchError = (): PatchError => new PatchError(createInvalidPatchFailure())

type Container = unknown[] | Record<string, unknown>

/** Copies each container at most once and then changes it in place, so that a long patch takes linear time. */
class Patcher {
  document: unknown
  private readonly copies = new Set<unknown>()
  private copiedBytes = 0

  constructor(document: unknown) {
    this.document = document
  }

  apply(operation: JsonPatchOperation | null): void {
    const { op, path, from, value = null } = operation ?? {}
    const to = op === 'replace' || op === 'test' ? parsePointer(path) : parseChildPointer(path)
    switch (op) {
      case 'add':
      case 'replace':
        return this.put(to, value, op)
      case 'remove':
        return void this.remove(to)
      case 'move':
        return this.put(to, this.remove(parsePointer(from)), 'add')
      case 'copy':
        return this.put(to, this.clone(readOrNull(this.document, parseChildPointer(from))), 'add')
      case 'test':
        return assertEqual(this.document, to, value)
      default:
        throw createInvalidPatchError()
    }
  }

  private put(path: readonly string[], value: unknown, op: 'add' | 'replace'): void {
    if (path.length === 0) this.document = value ?? this.document
    else setChild(this.writableParent(path), path.at(-1) as string, value, op)
  }

  private remove(path: readonly string[]): unknown {
    const key = path.at(-1)
    if (key === undefined) throw createInvalidPatchError()
    const parent = this.writableParent(path)
    const value = getChild(parent, key)
    if (Array.isArray(parent)) parent.splice(parseArrayIndex(parent, key, false), 1)
    else delete parent[key]
    return value
  }

  /** Each copy can double the document, hence the library's `AccumulatedCopySizeLimit`. */
  private clone(value: unknown): unknown {
    if (exceedsNestingDepth(value)) throw createInvalidPatchError()
    const text = JSON.stringify(value ?? null)
    this.copiedBytes += text.length
    if (this.copiedBytes > MAX_BODY_BYTES) throw createInvalidPatchError()
    return JSON.parse(text)
  }

  private writableParent(path: readonly string[]): Container {
    let parent = this.writable(this.document)
    this.document = parent
    for (const key of path.slice(0, -1)) {
      const next = this.writable(getChild(parent, key))
      setChild(parent, key, next, 'replace')
      parent = next
    }
    return parent
  }

  private writable(value: unknown): Container {
    if (this.copies.has(value)) return value as Container
    if (typeof value !== 'object' || value === null) throw createInvalidPatchError()
    const copy = Array.isArray(value) ? [...value] : { ...value }
    this.copies.add(copy)
    return copy
  }
}

function setChild(parent: Container, key: string, value: unknown, op: 'add' | 'replace'): void {
  if (Array.isArray(parent)) parent.splice(parseArrayIndex(parent, key, op === 'add'), op === 'add' ? 0 : 1, value)
  else setOwnProperty(parent, key, value)
}

/** Splits a JSON pointer into unescaped segments. */
function parsePointer(pointer: unknown): readonly string[] {
  if (typeof pointer !== 'string' || (pointer !== '' && !pointer.startsWith('/'))) throw createInvalidPatchError()
  return pointer
    .split('/')
    .slice(1)
    .map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'))
}

/** Most operations cannot address the whole document. */
function parseChildPointer(pointer: unknown): readonly string[] {
  if (pointer === '') throw createInvalidPatchError()
  return parsePointer(pointer)
}

function resolvePointer(document: unknown, path: readonly string[]): unknown {
  let current: unknown = document
  for (const part of path) current = getChild(current, part)
  return current
}

function getChild(parent: unknown, part: string): unknown {
  if (Array.isArray(parent)) return parent[parseArrayIndex(parent, part, false)]
  if (!isRecord(parent) || !Object.hasOwn(parent, part)) throw createInvalidPatchError()
  return getOwnProperty(parent, part)
}

/** Negative numbers count from the end, as the library allows. */
function parseArrayIndex(list: readonly unknown[], part: string, adding: boolean): number {
  if (adding && part === '-') return list.length
  if (!/^-?\d+$/.test(part)) throw createInvalidPatchError()
  const rawIndex = Number(part)
  const index = rawIndex < 0 ? list.length + rawIndex + (adding ? 1 : 0) : rawIndex
  if (index < 0 || index > list.length || (!adding && index === list.length)) throw createInvalidPatchError()
  return index
}

/** The `copy` and `test` operations treat a missing key as null. */
function readOrNull(document: unknown, path: readonly string[]): unknown {
  const last = path.at(-1)
  const parent = last === undefined ? undefined : resolvePointer(document, path.slice(0, -1))
  return (isRecord(parent) ? getOwnProperty(parent, last as string) : resolvePointer(document, path)) ?? null
}

function assertEqual(document: unknown, path: readonly string[], value: unknown): void {
  if (!deepEqual(readOrNull(document, path), value ?? null)) throw createInvalidPatchError()
}
