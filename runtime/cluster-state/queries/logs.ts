/**
 * Implements `cluster.searchLogs`, such as `searchLogs({ pod: 'web-*', contains: 'error' })`. It reads the log store,
 * the simulated log database that a cluster has with the option `logging`.
 */

import * as v from 'valibot'
import { getAddressHost } from '#actor-model/contract'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import { type Duration, toMilliseconds } from '#actor-model/options/duration'
import { durationSchema, parseOptions } from '#actor-model/options/parse'
import { closedObject, stringSchema, wholeNumber } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { matchesWildcard } from '#base/wildcard'
import { LOG_STORE_ADDRESS, type LogRecord, type LogSource } from '#protocol/logging'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { type ObjectName, type ObjectReference, parseObjectName } from '../names/object-name.ts'
import { namespaceSchema } from '../names/selection.ts'
import { PreconditionError } from '../precondition.ts'
import { readContext } from './actor-context.ts'
import type { ObjectReader } from './object-reader.ts'

/**
 * The argument of `cluster.searchLogs`, which selects log lines. All given fields must match. Names may contain the
 * wildcards `*` and `?`.
 */
export interface LogQuery {
  /** Default: all namespaces. */
  readonly namespace?: string | undefined
  /** The pod, such as `'web-*'`, `'shop/pod/web-0'` or the result of `cluster.pod(name)`. */
  readonly pod?: ObjectReference | undefined
  readonly container?: string | undefined
  readonly node?: ObjectReference | undefined
  /** Text that the line must contain. */
  readonly contains?: string | undefined
  /** Keeps only the lines from this much simulated time before now: milliseconds, or text such as `'90s'`. */
  readonly since?: Duration | undefined
  /** Keeps only this many of the newest matches. */
  readonly tail?: number | undefined
}
/** One line that a container wrote. */
export interface LogEntry extends LogSource {
  /** When the line was written, by the node's clock, in milliseconds since 1970. */
  readonly at: number
  readonly stream: 'stdout' | 'stderr'
  /** The line, without its newline. */
  readonly text: string
}

const NAME_FIELDS = ['namespace', 'pod', 'container', 'node'] as const

/** A `LogQuery` whose names are plain patterns. */
type ParsedLogQuery = Pick<LogQuery, 'contains' | 'since' | 'tail'> & {
  readonly [Field in (typeof NAME_FIELDS)[number]]?: string | undefined
}

const NO_LABELS_CURE = "the log store has no labels or fields, so select by name: pod: 'web-*'"
const logQuerySchema = closedObject(
  {
    namespace: v.optional(namespaceSchema),
    pod: v.optional(v.unknown()),
    container: v.optional(stringSchema),
    node: v.optional(v.unknown()),
    contains: v.optional(stringSchema),
    since: v.optional(durationSchema),
    tail: v.optional(wholeNumber(0)),
  },
  { labelSelector: NO_LABELS_CURE, fieldSelector: NO_LABELS_CURE, labels: NO_LABELS_CURE },
)

/** @param args The arguments of `cluster.searchLogs`. */
export function parseLogQuery(args: readonly unknown[], reader: ObjectReader): ParsedLogQuery {
  const call = 'cluster.searchLogs'
  rejectExtraArguments(`${call}(query)`, args)
  const [input = {}] = args
  const query = parseOptions(logQuerySchema, input, call)
  const parseName = (reference: unknown, kind: string): ObjectName | undefined => {
    if (reference === undefined) return undefined
    const resource = reader.resolve(kind)
    const context = { call, profile: reader.profile, namespace: query.namespace }
    return parseObjectName(reference, { ...context, defaultResource: resource, allowedResources: [resource] })
  }
  const pod = parseName(query.pod, 'pods')
  const node = parseName(query.node, 'nodes')
  return { ...query, namespace: pod?.namespace ?? query.namespace, pod: pod?.name, node: node?.name }
}

export function queryLogs(system: ActorSystem, query: ParsedLogQuery): readonly LogEntry[] {
  const host = getAddressHost(LOG_STORE_ADDRESS)
  if (!system.hosts.includes(host))
    throw new UsageError('logs: the cluster has no log store; set the option `logging` or pass --logging')
  const store = readContext(system, LOG_STORE_ADDRESS)
  if (store === undefined) throw new PreconditionError(`logs: ${LOG_STORE_ADDRESS} is not running`)
  const { contains = '', since, tail = Infinity } = query
  const earliest = since === undefined ? 0 : system.clock(host) - toMilliseconds(since)
  const records = store.records
    .values()
    .filter((record) => NAME_FIELDS.every((field) => matchesWildcard(query[field] ?? '*', record[field])))
  const entries = toLines(records).filter(({ at, text }) => at >= earliest && text.includes(contains))
  return entries.slice(Math.max(0, entries.length - tail))
}

/** A record is one write, which can hold several lines or a part of one. */
function toLines(records: readonly LogRecord[]): readonly LogEntry[] {
  const entries: LogEntry[] = []
  const unfinished = new Map<string, number>()
  for (const record of records) {
    const key = `${record.containerId} ${record.stream}`
    for (const part of record.text.split(/(?<=\n)/)) {
      const index = unfinished.get(key) ?? entries.length
      entries[index] = { ...(entries[index] ?? record), text: (entries[index]?.text ?? '') + part.replace(/\n$/, '') }
      if (part.endsWith('\n')) unfinished.delete(key)
      else unfinished.set(key, index)
    }
  }
  return entries
}
