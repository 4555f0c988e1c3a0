/** Reads the versions of objects from the events of a watch on a real cluster. */
import { formatObjectId } from '#api/assumptions/assumption'
import { deepEqual } from '#base/collections/equality'
import { parseTime } from '#base/time/time'
import type { ManagedFieldsEntry } from '#machines/control-plane/kube-apiserver/managed-fields/entry'
import type { ApiObject } from '#protocol/objects'
import type { Condition } from '#runtime/cluster-state/queries/views'
import type { WatchEvent } from '#runtime/cluster-state/queries/watch'
import type { ObjectVersion } from './history.ts'

/** Creations can be stored out of order, but a request lasts at most this long. */
const REQUEST_TIMEOUT_MS = 60_000

/** An event has neither a time nor a writer, so both are taken from what changed in the object. */
export class WatchEventReader {
  private readonly latest = new Map<string, ApiObject>()
  private readonly deletedUids = new Set<string | undefined>()
  /** A watch begins with an ADDED event for each existing object, which looks just like a creation. */
  private isListing = true
  private latestCreationMs = -Infinity
  private latestRevision = 0n

  /** Notes that the existing objects have all been listed. */
  endList(): void {
    this.isListing = false
  }

  /** Notes that the watch has ended, and that another may follow. */
  restart(): void {
    this.isListing = true
    this.latest.clear()
    this.latestRevision = 0n
  }

  /** Whether the event lists a known object again, or an old version of another, as a new watch does. */
  isRelisted({ type, object }: WatchEvent): boolean {
    const isOld = !this.isListing && isBefore(object, this.latestRevision)
    return type === 'ADDED' && (isOld || this.findPrevious(object) !== undefined)
  }

  /** Describes how the event goes back to an earlier version of its object, if it does. No watch does that. */
  findReversal({ object }: WatchEvent): string | undefined {
    const previous = getRevision(this.findPrevious(object))
    return isBefore(object, previous) ? describeOrder(object, previous) : undefined
  }

  /** Describes how the event shows that the log is not that of one whole watch, if it does. */
  findMissingEvent({ type, object }: WatchEvent): string | undefined {
    if (type !== 'ADDED' && isBefore(object, this.latestRevision)) return describeOrder(object, this.latestRevision)
    if (this.findPrevious(object) !== undefined) return undefined
    const id = formatObjectId(object.kind, object.metadata)
    if (this.deletedUids.has(object.metadata.uid)) return `${id} is ${type} after it was DELETED`
    if (type !== 'ADDED') return `${id} is ${type} but was not ADDED`
    return this.latest.has(id) ? `${id} is ADDED with another uid but was not DELETED` : undefined
  }

  read({ type, object }: WatchEvent): ObjectVersion {
    const id = formatObjectId(object.kind, object.metadata)
    const previous = this.findPrevious(object)
    if (type !== 'ADDED') this.endList()
    if (!isBefore(object, this.latestRevision)) this.latestRevision = getRevision(object) ?? this.latestRevision
    if (type === 'DELETED') {
      this.latest.delete(id)
      if (object.metadata.uid !== undefined) this.deletedUids.add(object.metadata.uid)
      return { type: 'deleted', object }
    }
    this.latest.set(id, object)
    if (previous !== undefined) return { type: 'updated', object, ...describeUpdate(previous, object) }
    const atMs = findLatestTime([object.metadata.creationTimestamp])
    // An old object is ADDED when it begins to match the watch's selector.
    const isOld = atMs !== undefined && atMs < this.latestCreationMs - REQUEST_TIMEOUT_MS
    this.latestCreationMs = Math.max(this.latestCreationMs, atMs ?? -Infinity)
    const isNew = !isOld && !this.deletedUids.has(object.metadata.uid)
    if (type === 'ADDED' && !this.isListing && isNew)
      return { type: 'created', object, atMs, writer: findOnlyManager(listManagers(object)) }
    const times = [...listManagers(object).map(({ time }) => time), ...listConditions(object).map(getTransitionTime)]
    const isUnchanged = (findLatestTime(times) ?? atMs) === atMs && !object.metadata.deletionTimestamp
    return isUnchanged ? { type: 'existing', object, atMs, writer: findCreator(object) } : { type: 'existing', object }
  }

  private findPrevious({ kind, metadata }: ApiObject): ApiObject | undefined {
    const previous = this.latest.get(formatObjectId(kind, metadata))
    return previous?.metadata.uid === metadata.uid ? previous : undefined
  }
}

/** Undefined unless it is a number. An aggregated API server may use any text. */
function getRevision(object: ApiObject | undefined): bigint | undefined {
  const text = String(object?.metadata.resourceVersion)
  return /^\d+$/.test(text) ? BigInt(text) : undefined
}

const isBefore = (object: ApiObject, revision = 0n): boolean => (getRevision(object) ?? revision) < revision

const describeOrder = ({ kind, metadata }: ApiObject, earlier: bigint | undefined): string =>
  `${formatObjectId(kind, metadata)} is out of order: resourceVersion ${metadata.resourceVersion} follows ${earlier}`

/** Returns the field manager that wrote a version, if the managed fields show it. */
export const findFieldManager = (previous: ApiObject | undefined, object: ApiObject): string | undefined =>
  previous === undefined ? findOnlyManager(listManagers(object)) : describeUpdate(previous, object).writer

function describeUpdate(previous: ApiObject, object: ApiObject): Pick<ObjectVersion, 'atMs' | 'writer'> {
  const { deletionTimestamp, deletionGracePeriodSeconds } = object.metadata
  if (deletionTimestamp && !previous.metadata.deletionTimestamp) {
    const deadlineMs = findLatestTime([deletionTimestamp])
    return { atMs: deadlineMs && deadlineMs - (deletionGracePeriodSeconds ?? 0) * 1_000 }
  }
  const managers = listManagers(object)
  // A manager that only lost fields to another keeps its time.
  const writers = listNew(managers, listManagers(previous), (entry) => [entry.manager, entry.subresource, entry.time])
  const conditions = listNew(listConditions(object), listConditions(previous), (condition) => [
    condition.type,
    condition.lastTransitionTime,
  ])
  const atMs = findLatestTime(writers.map(({ time }) => time)) ?? findLatestTime(conditions.map(getTransitionTime))
  if (writers.length > 0) return { atMs, writer: findOnlyManager(writers) }
  // Times are in whole seconds, so a second write within one second leaves its entry's time as it was.
  const newest = findLatestTime(managers.map(({ time }) => time))
  const isBinding = getNodeName(object) !== getNodeName(previous)
  const candidates = managers.filter(({ time }) => findLatestTime([time]) === newest)
  const changed = listNew(candidates, listManagers(previous), (entry) => entry)
  const statusOwners = deepEqual(getStatus(object), getStatus(previous))
    ? []
    : candidates.filter(({ fieldsV1 }) => fieldsV1?.['f:status'] !== undefined)
  // A binding does not show in the managed fields.
  const writer = isBinding ? undefined : findOnlyManager(changed.length > 0 ? changed : statusOwners)
  return { atMs: writer === undefined ? atMs : newest, writer }
}

/** Returns the creator of an object whose managed fields show that it is still as it was created. */
function findCreator(object: ApiObject): string | undefined {
  const [entry, ...others] = listManagers(object)
  const hasWrittenStatus = entry?.fieldsV1 === undefined || 'f:status' in entry.fieldsV1
  return others.length > 0 || hasWrittenStatus || listConditions(object).length > 0 ? undefined : entry.manager
}

const listNew = <T>(items: readonly T[], previous: readonly T[], getKey: (item: T) => unknown): T[] =>
  items.filter((item) => !previous.some((other) => deepEqual(getKey(other), getKey(item))))

const findOnlyManager = ([first, ...others]: readonly ManagedFieldsEntry[]): string | undefined =>
  others.every(({ manager }) => manager === first?.manager) ? first?.manager : undefined

function findLatestTime(texts: readonly (string | null | undefined)[]): number | undefined {
  const times = texts.map((text) => parseTime(String(text))).filter((time) => !Number.isNaN(time))
  return times.length === 0 ? undefined : Math.max(...times)
}

/** A custom resource may have anything in place of a list. */
const toList = <T>(value: unknown): T[] => (Array.isArray(value) ? value.filter(Boolean) : [])

const getStatus = (object: ApiObject) => (object as { status?: { conditions?: unknown } }).status
const getNodeName = (object: ApiObject) => (object as { spec?: { nodeName?: unknown } }).spec?.nodeName
const getTransitionTime = ({ lastTransitionTime }: Condition) => lastTransitionTime
const listConditions = (object: ApiObject) => toList<Condition>(getStatus(object)?.conditions)
const listManagers = ({ metadata }: ApiObject) => toList<ManagedFieldsEntry>(metadata.managedFields)
