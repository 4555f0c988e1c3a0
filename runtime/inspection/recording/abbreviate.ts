/** Turns events and contexts, which can reach the whole cluster state, into small JSON values. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { ApiObject } from '#protocol/objects'
import { ActorReference } from '#runtime/actor-system/engines/xstate/actor-reference'
import { REDACTED } from '../redaction/redact.ts'
import type { ActorContextPatch } from '../trace/trace.ts'

const MAX_ENTRIES = 12
const MAX_DIFF_DEPTH = 4
const MAX_PATCHES = 200
/** Fields that carry credentials, or what a container may have derived from a Secret. */
const SENSITIVE_FIELD =
  /^(token|env|envs|environment|variables|files|stdin|stdout|stderr|output|shell|execResult|secretValues|passwordHashes|stringData|data|inputLog|programActors|headers|query)$/

const isObjectLiteral = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype

const isApiObject = (value: object): value is ApiObject =>
  'kind' in value && value.kind !== 'Status' && 'metadata' in value && isObjectLiteral(value.metadata)

/** Copies a value down to `depth` levels. API objects become references, because the trace stores them separately. */
export function abbreviateValue(value: unknown, depth = 3): unknown {
  if (typeof value === 'function') return '<function>'
  if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value))) return String(value)
  if (typeof value !== 'object' || value === null) return value
  if (isApiObject(value)) {
    const { namespace, name, generateName = '', resourceVersion } = value.metadata
    return `<${value.kind} ${namespace ? `${namespace}/` : ''}${name ?? generateName}${resourceVersion ? ` @${resourceVersion}` : ''}>`
  }
  if (value instanceof ActorReference) return `<actor ${value.actorAddress}>`
  if (value instanceof Set || value instanceof Map) return abbreviateValue([...value], depth)
  if (Array.isArray(value)) {
    const items = value.slice(0, depth > 0 ? MAX_ENTRIES : 0).map((item) => abbreviateValue(item, depth - 1))
    return items.length < value.length ? [...items, `<${value.length - items.length} more>`] : items
  }
  if (value instanceof SortedMap) {
    const entries: [string, unknown][] = []
    if (depth > 0)
      value.range('', undefined, (item, key) => entries.push([key, abbreviateValue(item, depth - 1)]) < MAX_ENTRIES)
    return Object.fromEntries(entries.length < value.size ? [...entries, ['…', '<more entries>']] : entries)
  }
  if (!isObjectLiteral(value) || depth <= 0) return '<object>'
  const copy: Record<string, unknown> = {}
  for (const key of Object.keys(value))
    if (value[key] !== undefined)
      copy[key] = isSensitive(value, key) ? REDACTED : abbreviateValue(value[key], depth - 1)
  return copy
}

const isSensitive = (record: Readonly<Record<string, unknown>>, key: string): boolean =>
  SENSITIVE_FIELD.test(key) ||
  (/^(log|lines)$/.test(key) && Array.isArray(record[key])) ||
  (/^(body|bytes)$/.test(key) && typeof record[key] === 'string') ||
  (key === 'body' && record.resource === 'secrets') ||
  // A trace has a kubectl command line as a marker or an action, and the replies to it as steps.
  (/^(argv|text)$/.test(key) && record.command === 'line') ||
  (key === 'history' && 'apiserver' in record)

/** Lists the differences between two contexts. Contexts are immutable, so shared parts are skipped by identity. */
export function diffActorContexts(previous: unknown, current: unknown): ActorContextPatch[] {
  const patches: ActorContextPatch[] = []
  const visit = (before: unknown, after: unknown, path: readonly string[]): void => {
    if (before === after || patches.length > MAX_PATCHES) return
    const canDescend = path.length < MAX_DIFF_DEPTH
    if (after === undefined) patches.push([path])
    else if (canDescend && before instanceof SortedMap && after instanceof SortedMap)
      after.differences(before, (key) => visit(before.get(key), after.get(key), [...path, key]))
    else if (
      canDescend &&
      isObjectLiteral(before) &&
      isObjectLiteral(after) &&
      !isApiObject(before) &&
      !isApiObject(after)
    ) {
      for (const key of Object.keys(after)) {
        if (before[key] === after[key]) continue
        if (isSensitive(after, key)) patches.push([[...path, key], REDACTED])
        else visit(before[key], after[key], [...path, key])
      }
      for (const key of Object.keys(before)) if (!Object.hasOwn(after, key)) patches.push([[...path, key]])
    } else patches.push([path, abbreviateValue(after, path.length === 0 ? 3 : 6 - path.length)])
  }
  visit(previous, current, [])
  return patches.length > MAX_PATCHES ? [[[], abbreviateValue(current)]] : patches
}
