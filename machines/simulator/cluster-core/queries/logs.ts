/** Queries the log store. */

import { matchesWildcard } from '#base/wildcard'
import { LOG_STORE_ADDRESS, type LogRecord, type LogSource } from '#protocol/logging'
import { getAddressHost } from '#runtime/actor/contract'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { type Duration, toMilliseconds } from '#runtime/base/options/duration'
import { UsageError } from '#runtime/base/options/usage-error'
import { PreconditionError } from '../precondition.ts'
import { readContext } from './actor-context.ts'

/** Selects log lines. All given fields must match. Names may contain `*` and `?`. */
export interface LogQuery {
  /** Default: all namespaces. */
  readonly namespace?: string
  readonly pod?: string
  readonly container?: string
  readonly node?: string
  /** Text that the line must contain. */
  readonly contains?: string
  /** The maximum age in virtual time: milliseconds, or text such as `'90s'`. */
  readonly since?: Duration
  /** Keeps only this many of the newest matches. */
  readonly tail?: number
}
/** One line that a container wrote. */
export interface LogEntry extends LogSource {
  /** The node's clock, in milliseconds since the epoch. */
  readonly at: number
  readonly stream: 'stdout' | 'stderr'
  /** Without the newline. */
  readonly text: string
}

const NAME_FIELDS = ['namespace', 'pod', 'container', 'node'] as const
const QUERY_FIELDS: readonly string[] = [...NAME_FIELDS, 'contains', 'since', 'tail']

export function queryLogs(system: ActorSystem, query: LogQuery): readonly LogEntry[] {
  const unknown = Object.keys(query).find((field) => !QUERY_FIELDS.includes(field))
  if (unknown !== undefined)
    throw new UsageError(`logs: unknown field "${unknown}"; choose from ${QUERY_FIELDS.join(', ')}`)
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
