/** Converts Events between core/v1, their storage version, and events.k8s.io/v1 (pkg/apis/events/v1/conversion.go). */
import type { ApiObject } from '#protocol/objects'

/** The names of equivalent fields in core/v1 and events.k8s.io/v1. */
const FIELD_NAMES: readonly (readonly [core: string, eventsV1: string])[] = [
  ['involvedObject', 'regarding'],
  ['message', 'note'],
  ['reportingComponent', 'reportingController'],
  ['source', 'deprecatedSource'],
  ['firstTimestamp', 'deprecatedFirstTimestamp'],
  ['lastTimestamp', 'deprecatedLastTimestamp'],
  ['count', 'deprecatedCount'],
]
const CORE_TO_EVENTS_V1 = new Map(FIELD_NAMES)
const EVENTS_V1_TO_CORE = new Map(FIELD_NAMES.map(([core, eventsV1]) => [eventsV1, core]))

export const convertEventToCore = (event: ApiObject): object => renameFields(event, EVENTS_V1_TO_CORE)

/** events.k8s.io/v1 omits unset reporting fields, which core/v1 serializes as empty strings. */
export const convertEventToEventsV1 = (event: ApiObject): object =>
  Object.fromEntries(Object.entries(renameFields(event, CORE_TO_EVENTS_V1)).filter(([, value]) => value !== ''))

const renameFields = (event: ApiObject, names: ReadonlyMap<string, string>): object =>
  Object.fromEntries(Object.entries(event).map(([name, value]) => [names.get(name) ?? name, value]))

/** Translates an events.k8s.io field selector path to the corresponding core/v1 path. */
export const toCoreEventFieldPath = (field: string): string => {
  const [first = '', ...rest] = field.split('.')
  return [EVENTS_V1_TO_CORE.get(first) ?? first, ...rest].join('.')
}
