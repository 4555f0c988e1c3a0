/** The versions of one key (mvcc's keyIndex). A version of 0 is a tombstone: the key was deleted at its `modRevision`. */

import { SortedMap, toSortableKey } from '#actor-model/base/sorted-map'
import type { KeyValue } from '#protocol/etcd'

/** A key's versions. Most keys have only one, which is stored directly to save an indirection. */
export type KeyHistory = KeyValue | Versions
interface Versions {
  readonly latest: KeyValue
  /** The versions just before `latest`, in a short array that is cheap to copy. */
  readonly recent: VersionChunk
  /** Full chunks keyed by their oldest revision, newest first. */
  readonly older: SortedMap<VersionChunk>
}
/** Consecutive versions, newest first. */
type VersionChunk = readonly KeyValue[]
const CHUNK_SIZE = 16

const toDescendingKey = (revision: number): string => toSortableKey(999_999_999_999 - revision)

export const getLatestKeyVersion = (history: KeyHistory): KeyValue => ('latest' in history ? history.latest : history)
export const isLiveKeyVersion = ({ version }: KeyValue): boolean => version > 0

/** Visits all versions, the latest first. */
export function forEachKeyVersion(history: KeyHistory, visit: (version: KeyValue) => void): void {
  visit(getLatestKeyVersion(history))
  if (!('latest' in history)) return
  for (const chunk of [history.recent, ...history.older.values()]) for (const version of chunk) visit(version)
}

/** Returns the key-value at a revision, or undefined if the key did not exist then. */
export function getKeyAtRevision(history: KeyHistory, revision: number): KeyValue | undefined {
  const latest = getLatestKeyVersion(history)
  const match = latest.modRevision <= revision ? latest : findEarlierVersion(history, revision)
  return match !== undefined && isLiveKeyVersion(match) ? match : undefined
}

function findEarlierVersion(history: KeyHistory, revision: number): KeyValue | undefined {
  if (!('latest' in history)) return undefined
  const isAtOrBefore = ({ modRevision }: KeyValue): boolean => modRevision <= revision
  let match = history.recent.find(isAtOrBefore)
  history.older.range(toDescendingKey(revision), undefined, (chunk) => {
    match ??= chunk.find(isAtOrBefore)
    return false
  })
  return match
}

/** Appends a version. A second change in the same transaction replaces the first. */
export function appendKeyVersion(history: KeyHistory | undefined, kv: KeyValue): KeyHistory {
  if (history === undefined) return kv
  const isSameRevision = getLatestKeyVersion(history).modRevision === kv.modRevision
  if (!('latest' in history)) return isSameRevision ? kv : { latest: kv, recent: [history], older: SortedMap.of() }
  const { latest, recent, older } = history
  if (isSameRevision) return { latest: kv, recent, older }
  if (recent.length < CHUNK_SIZE) return { latest: kv, recent: recent.toSpliced(0, 0, latest), older }
  return {
    latest: kv,
    recent: [latest],
    older: older.set(toDescendingKey((recent.at(-1) as KeyValue).modRevision), recent),
  }
}

/** Keeps the versions needed for reads at `revision` or later. Returns undefined if there are none. */
export function compactKeyHistory(history: KeyHistory, revision: number): KeyHistory | undefined {
  const later: KeyValue[] = []
  forEachKeyVersion(history, (version) => {
    if (version.modRevision > revision) later.push(version)
  })
  return later.reduceRight<KeyHistory | undefined>(appendKeyVersion, getKeyAtRevision(history, revision))
}
