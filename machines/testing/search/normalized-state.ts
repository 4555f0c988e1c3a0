/**
 * Normalizes a cluster's objects so that the final states of two runs can be compared. Versions are dropped; generated
 * names, UIDs and timestamps are replaced by stable placeholders that preserve ownership.
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { getOwnProperty } from '#base/collections/own-property'
import type { Cluster } from '#cluster/cluster'
import { readExternalState } from '#cluster/external-systems/state'
import { findLatestEtcdStore } from '#cluster/queries/objects'
import { listEtcdMembers } from '#cluster/topology/topology'
import { getLatestKeyVersion, isLiveKeyVersion } from '#control-plane/etcd/mvcc/versions'
import type { ApiObject } from '#protocol/objects'

/** Leases, Events and the endpoints of the `kubernetes` Service depend on the run's history and are not compared. */
const IGNORED_KEYS =
  /^\/registry\/(leases|events|masterleases)\/|^\/registry\/(services\/endpoints|endpointslices)\/default\/kubernetes$/

/** Matches the randomly named volume of a pod's service account token. */
const TOKEN_VOLUME_NAME = /^(kube-api-access-)[a-z0-9]{5}$/
const ALWAYS_IGNORED_FIELDS = ['resourceVersion', 'generation', 'observedGeneration', 'managedFields']
const TIMESTAMP = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/
/** IPv4 addresses, UIDs and container IDs. */
export const ALLOCATED_VALUE = /\d{1,3}(\.\d{1,3}){3}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{64}/g
/** The state of an external system is compared as an object of this kind. */
export const EXTERNAL_SYSTEM_KIND = 'ExternalSystem'

/**
 * Returns the cluster's objects and the states of its external systems as sorted, normalized JSON strings.
 *
 * @param ignoredFields Additional field names to omit, at any depth.
 * @param kinds The kinds of object to return. Default: all.
 */
export function normalizeClusterState(
  { system, options }: Cluster,
  ignoredFields: readonly string[] = [],
  kinds?: readonly string[],
): readonly string[] {
  const objects: ApiObject[] = []
  findLatestEtcdStore(system, listEtcdMembers(options))?.keys.forEach((history, key) => {
    const latest = getLatestKeyVersion(history)
    const object = latest.value as Partial<ApiObject> | undefined
    if (isLiveKeyVersion(latest) && object?.metadata !== undefined && !IGNORED_KEYS.test(key))
      objects.push(object as ApiObject)
  })
  const names = buildPlaceholders(objects)
  const isSelected = (kind: string): boolean => kinds?.includes(kind) ?? true
  const external = (isSelected(EXTERNAL_SYSTEM_KIND) ? options.externalSystems : []).map(({ name }) => {
    const state = normalizeExternalState(
      readExternalState(system, options, name),
      new Map([...names, ...listIpPlaceholders(objects)]),
      ignoredFields,
    )
    return JSON.stringify({ kind: EXTERNAL_SYSTEM_KIND, metadata: { name }, state })
  })
  const stored = objects.filter(({ kind }) => isSelected(kind))
  return [...stored.map((object) => normalizeObject(object, names, ignoredFields)), ...external].sort()
}

/**
 * Lists are sorted, because their order follows that of the calls. Unlike in an object, no field is known to be
 * irrelevant, and keys may hold UIDs: those that become equal are numbered, so that no entry is lost. An IP is
 * compared by value unless it has a placeholder.
 */
function normalizeExternalState(
  state: unknown,
  names: ReadonlyMap<string, string>,
  ignoredFields: readonly string[],
): unknown {
  const mask = (text: string): string =>
    TIMESTAMP.test(text)
      ? '<timestamp>'
      : (names.get(text) ??
        text.replace(ALLOCATED_VALUE, (value) => names.get(value) ?? (value.includes('.') ? value : '*')))
  const normalize = (value: unknown): unknown => {
    if (typeof value === 'string') return mask(value)
    if (Array.isArray(value)) return value.map(normalize).sort(compareAsJson)
    if (!isRecord(value)) return value
    const entries = Object.entries(value)
      .filter(([key, item]) => item !== undefined && !ignoredFields.includes(key))
      .map(([key, item]) => [mask(key), normalize(item)] as const)
      .sort(compareAsJson)
    const counts = new Map<string, number>()
    const numbered = entries.map(([key, item]) => {
      const count = (counts.get(key) ?? 0) + 1
      counts.set(key, count)
      return [count === 1 ? key : `${key} (${count})`, item]
    })
    return Object.fromEntries(numbered)
  }
  return normalize(state)
}

export const compareAsJson = (a: unknown, b: unknown): number => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)

/** Generations depend on the run's history, but whether the status has caught up does not. */
function markObservedGeneration(object: ApiObject): ApiObject {
  const { status } = object as { readonly status?: { readonly observedGeneration?: number } }
  if (status?.observedGeneration === undefined) return object
  const isCurrent = status.observedGeneration === object.metadata.generation
  return { ...object, status: { ...status, 'observedGeneration == generation': isCurrent } } as ApiObject
}

/** Maps each UID and generated name to a placeholder that is the same in every run. */
function buildPlaceholders(objects: readonly ApiObject[]): ReadonlyMap<string, string> {
  const names = new Map<string, string>()
  for (const { kind, metadata } of objects) {
    const { uid = '', name } = metadata
    const base = getNamePrefix(kind, metadata)
    const stableName = base === undefined ? name : `${base}*`
    names.set(uid, `uid of ${kind} ${stableName}`)
    if (base !== undefined) names.set(name, stableName)
  }
  return names
}

interface AddressFields {
  readonly spec?: { readonly clusterIP?: string; readonly hostNetwork?: boolean }
  readonly status?: {
    readonly podIP?: string
    readonly addresses?: readonly { readonly address: string }[]
    readonly loadBalancer?: { readonly ingress?: readonly { readonly ip?: string }[] }
  }
}

/** Maps each IP that the cluster has allocated to a placeholder that names its holder. Nodes are interchangeable. */
function listIpPlaceholders(objects: readonly ApiObject[]): (readonly [string, string])[] {
  return objects.flatMap((object) => {
    const { kind, metadata } = object
    const { spec, status } = object as AddressFields
    const prefix = getNamePrefix(kind, metadata)
    const holder = formatObjectId(kind, { ...metadata, name: prefix === undefined ? metadata.name : `${prefix}*` })
    const label = (text: string, ips: readonly (string | undefined)[] = []) =>
      ips.flatMap((ip) => (ip !== undefined && /^[\d.]+$/.test(ip) ? [[ip, text] as const] : []))
    if (kind === 'Node')
      return label(
        'IP of a node',
        status?.addresses?.map(({ address }) => address),
      )
    if (kind === 'Pod') return spec?.hostNetwork ? [] : label(`IP of ${holder}`, [status?.podIP])
    if (kind !== 'Service' && kind !== 'Ingress') return []
    return [
      ...label(`IP of ${holder}`, [spec?.clusterIP]),
      ...label(
        `external IP of ${holder}`,
        status?.loadBalancer?.ingress?.map(({ ip }) => ip),
      ),
    ]
  })
}

/** A mirrored EndpointSlice loses `generateName` on update, so its prefix is derived from its Service. */
const getNamePrefix = (kind: string, { generateName, labels = {} }: ApiObject['metadata']): string | undefined =>
  generateName ?? (kind === 'EndpointSlice' ? `${labels['kubernetes.io/service-name']}-` : undefined)

interface NormalizedObject {
  readonly text: string
  readonly ignoredKey: string
  /** Each string in the object, with the placeholder that it had. */
  readonly strings: readonly (readonly [string, string | undefined])[]
}
/** Forks share most of their objects, and normalizing those again would dominate a search. */
const normalizedObjects = new WeakMap<ApiObject, NormalizedObject>()

function normalizeObject(
  object: ApiObject,
  names: ReadonlyMap<string, string>,
  ignoredFields: readonly string[],
): string {
  const ignoredKey = ignoredFields.join()
  const known = normalizedObjects.get(object)
  if (known?.ignoredKey === ignoredKey && known.strings.every(([value, name]) => names.get(value) === name))
    return known.text
  const ignored = new Set([...ALWAYS_IGNORED_FIELDS, ...ignoredFields])
  const strings: [string, string | undefined][] = []
  const marked = ignoredFields.includes('observedGeneration') ? object : markObservedGeneration(object)
  const text = JSON.stringify(marked, (key, value: unknown) => {
    if (key === 'conditions' && Array.isArray(value)) return value.toSorted(compareByType)
    if (typeof value !== 'string') return isRecord(value) ? normalizeRecord(value, ignored) : value
    strings.push([value, names.get(value)])
    return TIMESTAMP.test(value) ? '<timestamp>' : (names.get(value) ?? value.replace(TOKEN_VOLUME_NAME, '$1*'))
  })
  normalizedObjects.set(object, { text, ignoredKey, strings })
  return text
}
/** Conditions are sorted because their order depends on the run's history. */
const compareByType = (a: { readonly type?: string }, b: { readonly type?: string }): number =>
  (a.type ?? '') < (b.type ?? '') ? -1 : 1
const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
/** Sorts keys and drops ignored ones. An empty object is treated as absent. */
function normalizeRecord(
  value: Readonly<Record<string, unknown>>,
  ignored: ReadonlySet<string>,
): Record<string, unknown> | undefined {
  const entries = Object.entries(value).filter(([key]) => !ignored.has(key))
  return entries.length === 0 ? undefined : Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)))
}

export interface StateDifference {
  /** `Kind/namespace/name`, with `*` for the random part of a generated name. */
  readonly object: string | null
  readonly message: string
}

/** Describes each difference between two normalized cluster states. */
export function diffClusterStates(actual: readonly string[], expected: readonly string[]): readonly StateDifference[] {
  const extra = subtract(actual, expected).map(parseObject)
  const changed = subtract(expected, actual)
    .map(parseObject)
    .flatMap((object) => {
      const i = extra.findIndex((other) => getId(other) === getId(object))
      const name = formatObjectName(object)
      const messages = i < 0 ? [`missing ${name}`] : diffFields(extra.splice(i, 1)[0], object, name)
      return messages.map((message) => ({ object: getId(object), message }))
    })
  return [
    ...changed,
    ...extra.map((object) => ({ object: getId(object), message: `unexpected ${formatObjectName(object)}` })),
  ]
}

export const parseObject = (text: string): ApiObject => JSON.parse(text)
export const getId = ({ kind, metadata }: ApiObject): string => formatObjectId(kind, metadata)
const formatObjectName = (object: ApiObject): string => getId(object).replace('/', ' ')

/** Describes each differing field with its path. */
function diffFields(actual: unknown, expected: unknown, path: string): readonly string[] {
  const areParallelLists = Array.isArray(actual) && Array.isArray(expected) && actual.length === expected.length
  if (areParallelLists && actual.every(isRecord)) {
    const differences = actual.flatMap((item, i) => diffFields(item, expected[i], `${path}[${i}]`))
    // Entries that have changed places would differ in every field.
    if (differences.length <= 1) return differences
  }
  if (!isRecord(actual) || !isRecord(expected)) {
    const [a, b] = [JSON.stringify(actual), JSON.stringify(expected)]
    return a === b ? [] : [`${path} is ${a}, not ${b}`]
  }
  return [...new Set([...Object.keys(actual), ...Object.keys(expected)])].flatMap((key) =>
    diffFields(getOwnProperty(actual, key), getOwnProperty(expected, key), `${path}.${key}`),
  )
}

function subtract(objects: readonly string[], others: readonly string[]): readonly string[] {
  const remaining = new Map<string, number>()
  for (const text of others) remaining.set(text, (remaining.get(text) ?? 0) + 1)
  return objects.filter((text) => {
    const count = remaining.get(text) ?? 0
    remaining.set(text, count - 1)
    return count <= 0
  })
}
