/** Masks what two control planes choose independently: random names, UIDs, addresses, ports and times. */
import { isRecord } from '#base/collections/records'
import { compareAsJson, markObservedGeneration, TIMESTAMP } from '#runtime/testing/search/normalized-state'
import { UUID } from '#runtime/testing/search/placeholders'
import { RANDOM_SUFFIX } from '../controllers/normalize.ts'
import type { RecordedObject } from './types.ts'

const GENERATED_SUFFIX = new RegExp(`-${RANDOM_SUFFIX}(?![\\w-])`, 'g')
const IP_ADDRESS = /\b10\.\d+\.\d+\.\d+/g
/** The scheduler's reasons count the nodes of other sequences too. */
const SCHEDULING_FAILURE = /\b0\/\d+ nodes are available: (\d.*)?/s
/** The simulator prints an invalid list or struct in Go syntax or elides it, where v1.34 prints JSON. */
const COMPOSITE_VALUE = /(?<=Invalid value: )("?null"?|[\w.]*[[{].*?[\]})])(?=: )/g
/** The simulator does not append the diff of an immutable spec. */
const APPENDED_DIFF = /\n@@ .*(\n[-+ @].*)*\n?/g
/** The disruption controller names whichever pod it meets first in a map. */
const OWNERLESS_POD = /(?<=found no controllers for pod )".*"/
const IGNORED_FIELDS: ReadonlySet<string> = new Set([
  'uid',
  'resourceVersion',
  'observedGeneration',
  'podCIDR',
  'podCIDRs',
  'ca.crt',
  'lastProbeTime',
  'endpoints.kubernetes.io/last-change-trigger-time',
  'node.alpha.kubernetes.io/ttl',
])
const UNORDERED_LISTS: ReadonlySet<string> = new Set([
  'endpoints',
  'addresses',
  'notReadyAddresses',
  'subsets',
  'ports',
  'finalizers',
  'ownerReferences',
  'taints',
])

function normalizeText(text: string): string {
  return text
    .replace(UUID, '<uid>')
    .replace(TIMESTAMP, '<timestamp>')
    .replace(IP_ADDRESS, '<ip>')
    .replace(GENERATED_SUFFIX, '-*')
    .replace(SCHEDULING_FAILURE, '<unschedulable>')
    .replace(OWNERLESS_POD, '<pod>')
}

/** Also masks two known gaps in the wording of a refusal. Its field and reason remain. */
export function normalizeRefusal(message: string): string {
  return normalizeText(message).replace(COMPOSITE_VALUE, '<value>').replace(APPENDED_DIFF, '')
}

/** Returns JSON with sorted keys, in which an empty list or object is absent. */
export function normalizeObject(object: RecordedObject): string {
  const { kind, metadata } = object
  // The number of writes to these kinds depends on how their controllers batch changes.
  const generation = kind === 'rs' || kind === 'slice' ? undefined : metadata.generation
  // Objects with random names are interchangeable, so either may be the older one.
  const born = kind === 'pv' || normalizeText(metadata.name) !== metadata.name ? undefined : object.born
  return JSON.stringify(
    normalizeValue({ ...markObservedGeneration(object), born, metadata: { ...metadata, generation } }),
  )
}

function normalizeValue(value: unknown, field = ''): unknown {
  if (value === null || value === undefined || IGNORED_FIELDS.has(field)) return undefined
  if (field === 'nodePort' || field === 'healthCheckNodePort') return '<port>'
  if (typeof value === 'string') return normalizeText(value)
  if (Array.isArray(value)) return normalizeList(value, field)
  if (!isRecord(value)) return value
  const entries = Object.keys(value)
    .sort()
    .map((key) => [normalizeText(key), normalizeValue(value[key], key)])
    .filter(([, item]) => item !== undefined)
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

function normalizeList(list: readonly unknown[], field: string): unknown {
  if (list.length === 0) return undefined
  if (field === 'conditions')
    return normalizeValue(Object.fromEntries(list.filter(isRecord).map(({ type, ...rest }) => [type, rest])))
  const items = list.map((item) => normalizeValue(item))
  return UNORDERED_LISTS.has(field) ? items.sort(compareAsJson) : items
}
