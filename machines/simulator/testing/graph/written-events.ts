/** Matches partial, hand-written events with recorded events, and formats events for messages. */
import type { EventObject } from 'xstate'
import { deepEqual } from '#base/collections/equality'
import { isRecord, type JsonObject } from '#base/collections/records'
import { SortedMap } from '#runtime/base/sorted-map'
import type { ModelEvent } from './step.ts'

const isDataRecord = (value: unknown): value is JsonObject => isRecord(value) && !(value instanceof SortedMap)

/** Whether `actual` has every field of `written`, at any depth. */
export function hasFields(actual: unknown, written: unknown): boolean {
  if (actual === written) return true
  if (!isDataRecord(actual) || !isDataRecord(written)) return deepEqual(actual, written)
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
