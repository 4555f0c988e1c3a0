/**
 * Makes a recording and a replay comparable by replacing generated names, UIDs, addresses and timestamps with
 * placeholders: `<rand>`, `<uid of Pod/a>`, `<ip>`, `<node>`, `<t+12>`, and `<minute>` in the names of a CronJob's
 * Jobs.
 */
import { parseTime } from '#base/time/time'
import type { EmittedEvent, JsonObject, ObjectHistory, ScenarioTimeline } from './trace.ts'

interface ObjectIdentity {
  readonly kind: string
  readonly metadata: {
    readonly name: string
    readonly namespace?: string
    readonly uid?: string
    readonly generateName?: string
  }
}
const getIdentity = (history: ObjectHistory): ObjectIdentity => history[0]?.object as unknown as ObjectIdentity
export const RANDOM_SUFFIX = '[bcdfghjklmnpqrstvwxz2456789]{5}'
/** Matches the generated name of a pod whose creation was rejected, and which therefore has no history. */
const REJECTED_POD_NAME = new RegExp(`(pods \\\\?"[a-z0-9-]+-)${RANDOM_SUFFIX}(?=\\\\?")`, 'g')

/**
 * @param epoch Wall-clock time at the start of the scenario, in ms. Omit it for a recording, whose times are already
 *   relative.
 */
export function normalizeTimeline(timeline: ScenarioTimeline, epoch?: number): ScenarioTimeline {
  const generated = timeline.histories.flatMap((history) => {
    const { generateName, name } = getIdentity(history).metadata
    return generateName === undefined || !name.startsWith(generateName) ? [] : [name]
  })
  const names = new Set(generated.filter((name) => !name.includes('<')))
  let uids: ReadonlyMap<string, string> | undefined
  const maskGeneratedValues = (text: string): string =>
    text
      .replace(
        /<(rand|node|podip|clusterip|nodeport|minute):\d+>/g,
        (_, placeholder: string) => PLACEHOLDER_ALIASES[placeholder] ?? `<${placeholder}>`,
      )
      .replace(/[a-z0-9]+(?:-[a-z0-9]+)+/g, (word) => (names.has(word) ? word.replace(/-[a-z0-9]+$/, '-<rand>') : word))
      .replace(REJECTED_POD_NAME, '$1<rand>')
      .replace(UID, (uid) => uids?.get(uid) ?? '<uid>')
      .replace(JOB_MINUTE_SUFFIX, '-<minute>')
      .replace(/\bkwok-\d\b/g, '<node>')
      .replace(/kube-api-access-[a-z0-9]{5}/g, 'kube-api-access-<rand>')
  uids = new Map(
    timeline.histories.map((history) => {
      const { kind, metadata } = getIdentity(history)
      return [metadata.uid ?? '', `<uid of ${kind}/${maskGeneratedValues(metadata.name)}>`] as const
    }),
  )
  const normalizeString = (text: string): string => {
    if (/^\d+\.\d+\.\d+\.\d+$/.test(text) && text !== '192.0.2.10') return '<ip>'
    if (/^\d+\.\d+\.\d+\.\d+\/24$/.test(text)) return '<cidr>'
    return epoch !== undefined && ISO_TIMESTAMP.test(text)
      ? toRelativeTime(parseTime(text), epoch)
      : maskGeneratedValues(text)
  }
  const histories = timeline.histories.map((history) =>
    history.map((version) => ({
      ...version,
      object: stripVolatileMetadata(normalizeValue(version.object, normalizeString) as JsonObject),
    })),
  )
  const events = timeline.events.map(
    (event): EmittedEvent => ({
      ...event,
      message: maskGeneratedValues(event.message),
      object: maskGeneratedValues(event.object),
    }),
  )
  return { histories, events }
}
const UID = /<uid:\d+>|\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/g
/** Matches the suffix that a CronJob gives its Jobs: minutes since the Unix epoch. */
const JOB_MINUTE_SUFFIX = /(?<=[a-z])-\d{8}(?![\da-z])/g
const PLACEHOLDER_ALIASES: Readonly<Record<string, string>> = { podip: '<ip>', clusterip: '<ip>' }
const ISO_TIMESTAMP = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/

/** Keys whose values are always masked in the recordings. */
const CERTIFICATE_KEYS: ReadonlySet<string> = new Set(['ca.crt'])

function toRelativeTime(at: number, epoch: number): string {
  const seconds = (at - Math.floor(epoch / 1_000) * 1_000) / 1_000
  return `<t${seconds < 0 ? '-' : '+'}${Math.abs(seconds)}>`
}

function normalizeValue(value: unknown, normalizeString: (text: string) => string): unknown {
  if (typeof value === 'string') return normalizeString(value)
  if (Array.isArray(value)) return value.map((item) => normalizeValue(item, normalizeString))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, item]) => {
      if (item === undefined) return []
      if (key === 'resourceVersion') return [[key, '<rv>']]
      return [[key, CERTIFICATE_KEYS.has(key) ? '<pem>' : normalizeValue(item, normalizeString)]]
    }),
  )
}

function stripVolatileMetadata(object: JsonObject): JsonObject {
  const { resourceVersion: _, managedFields: __, ...metadata } = object['metadata'] as Record<string, unknown>
  return { ...object, metadata }
}
