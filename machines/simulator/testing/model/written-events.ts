/** Matches partial, hand-written events with recorded events, and formats events for messages. */
import type { EventObject } from 'xstate'
import { deepEqual } from '#base/collections/equality'
import { SortedMap } from '#runtime/sorted-map'
import type { ModelEvent } from './step.ts'

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof SortedMap)

/** Whether `actual` has every field of `written`, at any depth. */
export function hasFields(actual: unknown, written: unknown): boolean {
  if (actual === written) return true
  if (!isRecord(actual) || !isRecord(written)) return deepEqual(actual, written)
  return Object.entries(written).every(([key, value]) => hasFields(actual[key], value))
}

const SUMMARY_FIELDS = ['code', 'reason', 'channel', 'key']

/** Formats an event with the few fields that tell it apart, such as `api.response (code 404)`. */
export function summarizeEvent(event: EventObject): string {
  const fields = SUMMARY_FIELDS.flatMap((field) => {
    const value = (event as ModelEvent)[field]
    return typeof value === 'number' || (typeof value === 'string' && value !== '') ? `${field} ${value}` : []
  })
  return fields.length === 0 ? event.type : `${event.type} (${fields.join(', ')})`
}
