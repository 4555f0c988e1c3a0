/**
 * Formats a trace record as one line of JSON. A large object with a string `view` field is abbreviated to that string.
 */
import type { TraceRecord } from '../observation/trace.ts'

export const formatTraceRecord = (record: TraceRecord): string => JSON.stringify(record, abbreviateViews)

function abbreviateViews(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || !('view' in value)) return value
  return typeof value.view === 'string' ? value.view : value
}
