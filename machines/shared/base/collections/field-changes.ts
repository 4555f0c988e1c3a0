/** Compares two JSON values field by field. */

import { isCredentialName } from '../credentials.ts'
import { deepEqual } from './equality.ts'
import { isRecord } from './records.ts'

/** A field that was added, removed or replaced. The side on which it does not exist is undefined. */
export interface FieldChange {
  /** For example `status.conditions[Ready].status`. */
  readonly path: string
  readonly before: unknown
  readonly after: unknown
}

/** The fields by which Kubernetes identifies the items of a list. */
const MERGE_KEYS = ['name', 'type', 'key', 'ip']

export function listFieldChanges(before: unknown, after: unknown, path = ''): FieldChange[] {
  if (deepEqual(before, after)) return []
  const fields = pairFields(before, after, path)
  if (fields === undefined) return [{ path, before, after }]
  const [oldFields, newFields] = fields
  const changes = [...new Set([...oldFields.keys(), ...newFields.keys()])].flatMap((field) =>
    listFieldChanges(oldFields.get(field), newFields.get(field), field),
  )
  if (!Array.isArray(after)) return changes
  // Controllers move a condition whenever they change it, and its position means nothing.
  if (changes.length > 0 && path.endsWith('conditions')) return changes
  const oldOrder = [...oldFields.keys()].filter((field) => newFields.has(field))
  const newOrder = [...newFields.keys()].filter((field) => oldFields.has(field))
  return deepEqual(oldOrder, newOrder) ? changes : [...changes, { path, before, after }]
}

/** Returns the fields of both values by path, or undefined if the values are compared as a whole. */
function pairFields(before: unknown, after: unknown, path: string) {
  const pair = <T>(a: T, b: T, list: (value: T) => [string, unknown][]) => [new Map(list(a)), new Map(list(b))] as const
  if (isRecord(before) && isRecord(after))
    return pair(before, after, (record) =>
      Object.entries(record).map(([name, value]) => [path === '' ? name : `${path}.${name}`, value]),
    )
  if (!Array.isArray(before) || !Array.isArray(after) || ![...before, ...after].every(isRecord)) return undefined
  const identifies = (key: string, items: Record<string, unknown>[]): boolean =>
    new Set(items.map((item) => item[key]).filter((id) => typeof id === 'string')).size === items.length
  // In a list such as `apiKeys`, the `key` is the credential itself, which must stay out of the path.
  const holdsCredentials = isCredentialName(path.slice(path.lastIndexOf('.') + 1))
  const candidates = MERGE_KEYS.filter((key) => key !== 'key' || !holdsCredentials)
  const mergeKey = candidates.find((key) => identifies(key, before) && identifies(key, after))
  return pair<Record<string, unknown>[]>(before, after, (items) =>
    items.map((item, i) => [`${path}[${mergeKey === undefined ? i : String(item[mergeKey])}]`, item]),
  )
}

const MAX_NAMED_FIELDS = 3

/** Names the first few of the paths. */
export function formatFieldPaths(paths: readonly string[]): string {
  const named = paths.slice(0, MAX_NAMED_FIELDS).join(', ')
  return paths.length > MAX_NAMED_FIELDS ? `${named} and other fields` : named
}
