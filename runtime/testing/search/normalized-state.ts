/**
 * Normalizes a cluster's objects so that the final states of two runs can be compared. Versions are dropped,
 * timestamps are masked, and allocated values are replaced by placeholders that name what they refer to.
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { getOwnProperty } from '#base/collections/own-property'
import { isRecord } from '#base/collections/records'
import { getLatestKeyVersion, isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { hasLeaderRecord } from '#protocol/leader-election'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { readExternalState } from '#runtime/cluster-state/external-systems/state'
import { findLatestEtcdStore } from '#runtime/cluster-state/queries/objects'
import { RELEASE_SECRET_TYPE } from '#runtime/cluster-state/queries/release-view'
import { listCurrentEtcdMembers } from '#runtime/cluster-state/topology/control-planes'
import { createPlaceholders, type FindPlaceholder, insertPlaceholders, UUID } from './placeholders.ts'
import { decodeText, formatSecretField, formatWithoutSecrets, isSecret, listSecretEntries } from './secret-values.ts'

/** Leases, Events and the endpoints of the `kubernetes` Service depend on the run's history and are not compared. */
const IGNORED_ETCD_KEYS =
  /^\/registry\/(leases|events|masterleases)\/|^\/registry\/(services\/endpoints|endpointslices)\/default\/kubernetes$/

/** Matches the randomly named volume of a pod's service account token. */
const TOKEN_VOLUME_NAME = /^(kube-api-access-)[a-z0-9]{5}$/
const ALWAYS_IGNORED_FIELDS = ['resourceVersion', 'generation', 'observedGeneration', 'managedFields']
export const TIMESTAMP = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)?/g
const RANDOM_ID = new RegExp(`${UUID.source}|[0-9a-f]{64}`, 'g')
/** The state of an external system is compared as an object of this kind. */
export const EXTERNAL_SYSTEM_KIND = 'ExternalSystem'

/**
 * Returns the cluster's objects and the states of its external systems as sorted, normalized JSON strings. They
 * contain the decoded values of Secrets, so never print them. `diffClusterStates` gives redacted differences.
 *
 * @param ignoredFields Additional field names to omit, at any depth.
 * @param kinds The kinds of object to return. Default: all.
 */
export function normalizeClusterState(
  cluster: Cluster,
  ignoredFields: readonly string[] = [],
  kinds?: readonly string[],
): readonly string[] {
  const { system, options } = cluster
  const objects = [...readStoredObjects(cluster).keys()]
  const find = createPlaceholders(objects)
  const isSelected = (kind: string): boolean => kinds?.includes(kind) ?? true
  const external = (isSelected(EXTERNAL_SYSTEM_KIND) ? options.externalSystems : []).map(({ name }) => {
    const state = normalizeExternalState(readExternalState(system, options, name), find, ignoredFields)
    return JSON.stringify({ kind: EXTERNAL_SYSTEM_KIND, metadata: { name }, state })
  })
  const stored = objects.filter(({ kind }) => isSelected(kind))
  return [...stored.map((object) => normalizeObject(object, find, ignoredFields)), ...external].sort()
}

/** Returns the objects that can be compared, each with its `resourceVersion`. */
export function readStoredObjects({ system, options }: Cluster): ReadonlyMap<ApiObject, number> {
  const objects = new Map<ApiObject, number>()
  findLatestEtcdStore(system, listCurrentEtcdMembers(system, options))?.keys.forEach((history, key) => {
    const latest = getLatestKeyVersion(history)
    const object = latest.value as Partial<ApiObject> | undefined
    // Older operators keep their leader lease in a ConfigMap.
    const isIgnored = IGNORED_ETCD_KEYS.test(key) || hasLeaderRecord(object)
    if (isLiveKeyVersion(latest) && object?.metadata !== undefined && !isIgnored)
      objects.set(object as ApiObject, latest.modRevision)
  })
  return objects
}

/** Returns the normalized ID of each object, by its `resourceVersion`. */
export function readVersions(cluster: Cluster): ReadonlyMap<string, string> {
  const stored = readStoredObjects(cluster)
  const find = createPlaceholders([...stored.keys()])
  return new Map([...stored].map(([object, version]) => [String(version), insertPlaceholders(getId(object), find)]))
}

const normalizeText = (text: string, find: FindPlaceholder): string =>
  insertPlaceholders(text.replace(TIMESTAMP, '<timestamp>'), find)

function normalizeScalar(value: unknown, find: FindPlaceholder): unknown {
  if (typeof value === 'number') return find(String(value)) ?? value
  return typeof value === 'string' ? normalizeText(value, find).replace(TOKEN_VOLUME_NAME, '$1*') : value
}

type Entry = readonly [key: string, value: unknown]

/** Builds an object with normalized, sorted keys. Keys that collide are numbered, so that no entry is lost. */
function toNormalizedRecord(entries: readonly Entry[], find: FindPlaceholder): Record<string, unknown> {
  const counts = new Map<string, number>()
  const numbered = entries
    .filter(([, value]) => value !== undefined)
    .map(([key, value]): Entry => [normalizeText(key, find).replace(RANDOM_ID, '*'), value])
    .sort(compareEntries)
    .map(([key, value]) => {
      const count = (counts.get(key) ?? 0) + 1
      counts.set(key, count)
      return [count === 1 ? key : `${key} (${count})`, value]
    })
  return Object.fromEntries(numbered)
}

function compareEntries([key, value]: Entry, [otherKey, otherValue]: Entry): number {
  if (key === otherKey) return compareAsJson(value, otherValue)
  return key < otherKey ? -1 : 1
}

/** Normalizes the state of an external system. Lists are sorted, because their order depends on the order of calls. */
function normalizeExternalState(state: unknown, find: FindPlaceholder, ignoredFields: readonly string[]): unknown {
  const withoutIds = (value: unknown): string => JSON.stringify([value]).replace(RANDOM_ID, '*')
  const normalize = (value: unknown): unknown => {
    if (Array.isArray(value))
      return value.map(normalize).sort((a, b) => compareEntries([withoutIds(a), a], [withoutIds(b), b]))
    if (!isRecord(value)) return normalizeScalar(value, find)
    const kept = Object.entries(value).filter(([key]) => !ignoredFields.includes(key))
    const entries = kept.map(([key, item]): Entry => [key, normalize(item)])
    return toNormalizedRecord(entries, find)
  }
  return normalize(state)
}

export const compareAsJson = (a: unknown, b: unknown): number => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)

/** Records whether `observedGeneration` equals `generation`. The numbers themselves differ between runs. */
export function markObservedGeneration(object: ApiObject): ApiObject {
  const { status } = object as { readonly status?: { readonly observedGeneration?: number } }
  if (status?.observedGeneration === undefined) return object
  const isCurrent = status.observedGeneration === object.metadata.generation
  return { ...object, status: { ...status, 'observedGeneration == generation': isCurrent } } as ApiObject
}

function decodeSecret(object: ApiObject): ApiObject {
  // A Helm release is compressed together with its times. The Secret's labels have its revision and status.
  if ('type' in object && object.type === RELEASE_SECRET_TYPE) return { ...object, data: {} } as ApiObject
  const entries = listSecretEntries(object).map(([key, value]) => [key, decodeText(value)])
  return entries.length === 0 ? object : ({ ...object, data: Object.fromEntries(entries) } as ApiObject)
}

interface NormalizedObject {
  readonly text: string
  readonly ignoredKey: string
  /** The placeholders used for `text`, by original value. The cached text is valid while they stay the same. */
  readonly lookups: readonly (readonly [string, string | undefined])[]
}
/** A cache of normalized objects. Forks share most objects, and normalizing is the main cost of a search. */
const normalizedObjects = new WeakMap<ApiObject, NormalizedObject>()

function normalizeObject(object: ApiObject, find: FindPlaceholder, ignoredFields: readonly string[]): string {
  const ignoredKey = ignoredFields.join()
  const known = normalizedObjects.get(object)
  if (known?.ignoredKey === ignoredKey && known.lookups.every(([value, placeholder]) => find(value) === placeholder))
    return known.text
  const ignored = new Set([...ALWAYS_IGNORED_FIELDS, ...ignoredFields])
  const lookups = new Map<string, string | undefined>()
  const lookUp: FindPlaceholder = (value) => lookups.set(value, find(value)).get(value)
  const normalize = (value: unknown, field?: string): unknown => {
    if (Array.isArray(value))
      return (field === 'conditions' ? value.toSorted(compareByType) : value).map((item) => normalize(item))
    if (!isRecord(value)) return normalizeScalar(value, lookUp)
    const kept = Object.entries(value).filter(([key]) => !ignored.has(key))
    const entries = kept.map(([key, item]): Entry => [key, normalize(item, key)])
    // An empty object is treated as absent.
    return entries.length === 0 ? undefined : toNormalizedRecord(entries, lookUp)
  }
  const marked = ignoredFields.includes('observedGeneration') ? object : markObservedGeneration(object)
  const text = JSON.stringify(normalize(decodeSecret(marked)))
  normalizedObjects.set(object, { text, ignoredKey, lookups: [...lookups] })
  return text
}
/** Conditions are sorted because their order depends on the run's history. */
const compareByType = (a: { readonly type?: string }, b: { readonly type?: string }): number =>
  (a.type ?? '') < (b.type ?? '') ? -1 : 1
export interface StateDifference {
  /** `Kind/namespace/name`, with `*` for the random part of a generated name. */
  readonly object: string | null
  /** `missing`, `unexpected`, or the path of the field that differs. */
  readonly difference?: string
  readonly message: string
}

/** A difference with the values themselves, which may be secret. A missing or unexpected object has no `values`. */
interface RawDifference {
  readonly object: ApiObject
  readonly difference: string
  readonly path: string
  readonly values?: readonly [actual: unknown, expected: unknown]
}

/**
 * Describes each difference between two normalized cluster states, without the values of their Secrets.
 *
 * @param isRelevant Selects the differences. Default: all.
 */
export function diffClusterStates(
  actual: readonly string[],
  expected: readonly string[],
  isRelevant: (difference: RawDifference) => boolean = () => true,
): readonly StateDifference[] {
  const differences = listRawDifferences(actual, expected).filter(isRelevant)
  if (differences.length === 0) return []
  const secrets = [...actual, ...expected].filter((text) => text.includes('"kind":"Secret"')).map(parseObject)
  return differences.map((each) => ({
    object: getId(each.object),
    difference: each.difference,
    message: formatDifference(each, secrets),
  }))
}

export function listRawDifferences(actual: readonly string[], expected: readonly string[]): readonly RawDifference[] {
  const extra = subtractMultiset(actual, expected).map(parseObject)
  const changed = subtractMultiset(expected, actual)
    .map(parseObject)
    .flatMap((object): readonly RawDifference[] => {
      const i = extra.findIndex((other) => getId(other) === getId(object))
      const name = formatObjectName(object)
      if (i < 0) return [{ object, difference: 'missing', path: `missing ${name}` }]
      return diffFields(extra.splice(i, 1)[0], object, name).map((field) => ({
        object,
        difference: field.path.slice(name.length + 1),
        ...field,
      }))
    })
  return [
    ...changed,
    ...extra.map((object) => ({ object, difference: 'unexpected', path: `unexpected ${formatObjectName(object)}` })),
  ]
}

/** The fields of a Secret that are hidden in output. Annotations may contain a copy of the whole manifest. */
const SECRET_PATH = /\.(data|annotations)\b/
const QUOTED_SHA256 = /^"[0-9a-f]{64}"$/
const CHECKSUM_HINT =
  'If a fault can legitimately change the hashed data, such as pod IPs, list the field in ignoredFields (--ignore-fields).'

function formatDifference({ object, path, values }: RawDifference, secrets: readonly ApiObject[]): string {
  if (values === undefined) return path
  const isHidden = isSecret(object) && SECRET_PATH.test(path)
  const [a, b] = values.map((value) => (isHidden ? formatSecretField(value) : formatWithoutSecrets(value, secrets)))
  if (a === b) return `${path} has another value (the values of Secrets are not shown)`
  const areChecksums = [a, b].every((text = '') => QUOTED_SHA256.test(text))
  return `${path} is ${a}, not ${b}${areChecksums ? `. ${CHECKSUM_HINT}` : ''}`
}

export const parseObject = (text: string): ApiObject => JSON.parse(text)
export const getId = ({ kind, metadata }: ApiObject): string => formatObjectId(kind, metadata)
const formatObjectName = (object: ApiObject): string => getId(object).replace('/', ' ')

/** Lists each differing field with its path. */
function diffFields(
  actual: unknown,
  expected: unknown,
  path: string,
): readonly Pick<RawDifference, 'path' | 'values'>[] {
  const areParallelLists = Array.isArray(actual) && Array.isArray(expected) && actual.length === expected.length
  if (areParallelLists && actual.every(isRecord)) {
    const differences = actual.flatMap((item, i) => diffFields(item, expected[i], `${path}[${i}]`))
    // Several differences may mean that the list was reordered, so the list is then reported as a whole.
    if (differences.length <= 1) return differences
  }
  if (!isRecord(actual) || !isRecord(expected))
    return JSON.stringify(actual) === JSON.stringify(expected) ? [] : [{ path, values: [actual, expected] }]
  return [...new Set([...Object.keys(actual), ...Object.keys(expected)])].flatMap((key) =>
    diffFields(getOwnProperty(actual, key), getOwnProperty(expected, key), `${path}.${key}`),
  )
}

function subtractMultiset(objects: readonly string[], others: readonly string[]): readonly string[] {
  const remaining = new Map<string, number>()
  for (const text of others) remaining.set(text, (remaining.get(text) ?? 0) + 1)
  return objects.filter((text) => {
    const count = remaining.get(text) ?? 0
    remaining.set(text, count - 1)
    return count <= 0
  })
}
