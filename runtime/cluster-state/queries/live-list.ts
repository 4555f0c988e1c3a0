/** A list of stored objects that follows etcd's change log, so that a query after each write does not reread them all. */

import { lowerBound } from '#actor-model/base/sorted-map/search'
import { type MvccRevisionChanges, type MvccStore, visitKeyRange } from '#machines/control-plane/etcd/mvcc/store'
import { getKeyAtRevision } from '#machines/control-plane/etcd/mvcc/versions'
import { fromStoredValue } from '#machines/control-plane/kube-apiserver/storage/versioner'
import { getPrefixRangeEnd, type KeyValue } from '#protocol/etcd'
import type { ApiObject } from '#protocol/objects'

export class LiveList {
  private readonly prefix: string
  private keys: string[] = []
  private objects: ApiObject[] = []
  /**
   * The log entry of the revision that was read last. A store whose log has this very object has the same history up to
   * there. The number alone would not show that, because revisions are reused after a loss of data.
   */
  private lastEntry: MvccRevisionChanges | undefined
  private lastRead: { readonly store: MvccStore; readonly revision: number } | undefined

  /** @param prefix A prefix of etcd keys, such as `/registry/pods/default/`. */
  constructor(prefix: string) {
    this.prefix = prefix
  }

  /**
   * Returns a new array of the objects, sorted by key.
   *
   * @param revision May be earlier than that of the last read, as each condition goes through a batch of writes in turn.
   */
  read(store: MvccStore, revision = store.revision): ApiObject[] {
    if (this.lastRead?.store === store && this.lastRead.revision === revision) return this.objects.slice()
    this.lastRead = { store, revision }
    if (!this.tryFollowLog(store, revision)) this.relist(store, revision)
    this.lastEntry = findLogEntry(store, revision)
    return this.objects.slice()
  }

  private tryFollowLog(store: MvccStore, revision: number): boolean {
    const { lastEntry } = this
    if (lastEntry === undefined || findLogEntry(store, lastEntry.revision) !== lastEntry) return false
    const from = Math.min(revision, lastEntry.revision)
    const to = Math.max(revision, lastEntry.revision)
    const isRelistCheaper = to - from > this.keys.length
    if (isRelistCheaper) return false
    store.changes.range(from + 1, (entry) => {
      if (entry.revision > to) return false
      for (const { kv } of entry.changes) if (kv.key.startsWith(this.prefix)) this.refreshKey(store, kv.key, revision)
      return true
    })
    return true
  }

  private refreshKey(store: MvccStore, key: string, revision: number): void {
    const history = store.keys.get(key)
    const version = history && getKeyAtRevision(history, revision)
    const index = lowerBound(this.keys, key)
    const listedCount = this.keys[index] === key ? 1 : 0
    if (version === undefined) {
      this.keys.splice(index, listedCount)
      this.objects.splice(index, listedCount)
    } else {
      this.keys.splice(index, listedCount, key)
      this.objects.splice(index, listedCount, toApiObject(version))
    }
  }

  private relist(store: MvccStore, revision: number): void {
    this.keys = []
    this.objects = []
    visitKeyRange(store.keys, { from: this.prefix, to: getPrefixRangeEnd(this.prefix) }, revision, (version) => {
      this.keys.push(version.key)
      this.objects.push(toApiObject(version))
      return true
    })
  }
}

const toApiObject = ({ value, modRevision }: KeyValue): ApiObject => fromStoredValue(value as ApiObject, modRevision)

export function findLogEntry(store: MvccStore, revision: number): MvccRevisionChanges | undefined {
  let found: MvccRevisionChanges | undefined
  store.changes.range(revision, (entry) => {
    if (entry.revision === revision) found = entry
    return false
  })
  return found
}
