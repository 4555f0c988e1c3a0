/**
 * The etcd revisions committed since monitoring began. Acknowledged writes, watch events and each member's store are
 * compared with this history.
 */

import type { ApiProfile } from '#api/schema/schema'
import { memoize } from '#base/collections/memoize'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { CommittedObjectChange } from '#client/invariants'
import type { MvccKeyChange, MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { indexResourcesByPrefix, parseEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import {
  matchesSelectionPredicate,
  type SelectionPredicate,
} from '#machines/control-plane/kube-apiserver/watch-cache/selection-predicate'
import type { KeyValue } from '#protocol/etcd'
import type { ApiObject, ResourceName } from '#protocol/objects'
import { findLastAtMost } from '#runtime/inspection/trace/trace'

interface ObjectChange {
  readonly revision: number
  readonly path: string
  readonly current: ApiObject | undefined
  readonly previous: ApiObject | undefined
}

/** Most writes of a test are heartbeats to the same few keys. */
const getKeyParser = memoizeByIdentity(({ resources }: ApiProfile) => {
  const prefixes = indexResourcesByPrefix(resources)
  return memoize((key: string) => parseEtcdKey(key, prefixes))
})

export class EtcdCommitHistory {
  /** The revision at which monitoring began. Earlier changes are unknown. */
  readonly startRevision: number
  private readonly parseKey: ReturnType<typeof getKeyParser>
  private readonly changes = new Map<number, readonly MvccKeyChange[]>()
  private readonly changesByResource = new Map<ResourceName, ObjectChange[]>()
  private latestRevision: number

  constructor(profile: ApiProfile, startRevision: number) {
    this.parseKey = getKeyParser(profile)
    this.startRevision = startRevision
    this.latestRevision = startRevision
  }

  /** The last revision that any member has applied. */
  get revision(): number {
    return this.latestRevision
  }

  /**
   * Records the revisions that an etcd member has just applied. Returns a message if they differ from another member's.
   */
  recordApplied(before: MvccStore | undefined, store: MvccStore): string | undefined {
    let divergence: string | undefined
    const from = Math.max(before?.revision ?? 0, this.startRevision) + 1
    store.changes.range(from, ({ revision, changes }) => {
      divergence ??= this.recordRevision(revision, changes)
      return divergence === undefined
    })
    return divergence
  }

  private recordRevision(revision: number, changes: readonly MvccKeyChange[]): string | undefined {
    const recorded = this.changes.get(revision)
    if (recorded !== undefined)
      return areChangesEqual(recorded, changes) ? undefined : describeDivergence(revision, recorded, changes)
    this.changes.set(revision, changes)
    this.latestRevision = Math.max(this.latestRevision, revision)
    for (const { kv, prev } of changes) {
      const location = this.parseKey(kv.key)
      if (location === undefined) continue
      const [resource, path] = location
      const change = { revision, path, current: getStoredValue(kv), previous: getStoredValue(prev) }
      this.changesByResource.getOrInsert(resource, []).push(change)
    }
    return undefined
  }

  /** Lists the watch events that a watcher with this selection must receive for revisions in (`after`, `upTo`]. */
  listChanges(
    resource: ResourceName,
    selection: SelectionPredicate,
    after: number,
    upTo: number,
  ): readonly CommittedObjectChange[] {
    const changes = this.changesByResource.get(resource) ?? []
    const committed: CommittedObjectChange[] = []
    const first = findLastAtMost(changes, after, ({ revision }) => revision) + 1
    for (let i = first; i < changes.length; i++) {
      const change = changes[i] as ObjectChange
      if (change.revision > upTo) break
      const type = getWatchEventType(change, selection)
      if (type !== undefined) committed.push({ type, key: change.path, revision: change.revision })
    }
    return committed
  }

  /** Whether an object with this name was written at `revision`. Always true up to `startRevision`. */
  hasWrite(revision: number, name: string): boolean {
    if (revision <= this.startRevision) return true
    return this.changes.get(revision)?.some(({ kv }) => kv.key.endsWith(`/${name}`)) === true
  }
}

function getWatchEventType(
  { current, previous }: ObjectChange,
  selection: SelectionPredicate,
): CommittedObjectChange['type'] | undefined {
  const matches = current !== undefined && matchesSelectionPredicate(selection, current)
  const matchedBefore = previous !== undefined && matchesSelectionPredicate(selection, previous)
  if (matches) return matchedBefore ? 'MODIFIED' : 'ADDED'
  return matchedBefore ? 'DELETED' : undefined
}

/** A stored object has no resourceVersion, which no selector reads. */
const getStoredValue = (kv: KeyValue | undefined): ApiObject | undefined =>
  kv === undefined || !isLiveKeyVersion(kv) ? undefined : (kv.value as ApiObject)

/** Compares values by identity, because the simulated etcd members share them through the Raft log. */
const areChangesEqual = (a: readonly MvccKeyChange[], b: readonly MvccKeyChange[]): boolean =>
  a === b ||
  (a.length === b.length &&
    a.every(({ kv }, i) => {
      const other = b[i]?.kv
      return kv.key === other?.key && kv.version === other.version && kv.value === other.value
    }))

const describeDivergence = (
  revision: number,
  previous: readonly MvccKeyChange[],
  current: readonly MvccKeyChange[],
): string =>
  `revision ${revision} was ${previous.map(({ kv }) => kv.key).join(', ')}, and now it is ${current.map(({ kv }) => kv.key).join(', ')}`
