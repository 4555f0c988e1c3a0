/** Watches that read etcd's history directly, so that subscribing does not change the run. */
import { listStoreChanges, type MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import { fromStoredValue } from '#machines/control-plane/kube-apiserver/storage/versioner'
import type { ApiObject } from '#protocol/objects'
import { matchesObjectQuery, type ObjectQuery } from '../names/query-arguments.ts'

/** A change to an object. For `DELETED`, `object` is its last state. */
export interface WatchEvent<T = ApiObject> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly object: T
}

/**
 * Lists the changes to the objects of a query between two stores. As in a watch of the API server, an object that
 * begins to match is `ADDED`, and one that stops matching is `DELETED`.
 */
export function listWatchEvents(before: MvccStore, after: MvccStore, query: ObjectQuery): WatchEvent[] {
  const { resource, namespace } = query
  const prefix = toEtcdKey(resource, namespace === undefined ? '' : `${namespace}/`)
  const isSelected = (value: unknown): boolean => matchesObjectQuery(query, value as ApiObject)
  const events: WatchEvent[] = []
  for (const { kv, prev } of listStoreChanges(before, after)) {
    if (!kv.key.startsWith(prefix)) continue
    const toObject = (value: unknown): ApiObject => fromStoredValue(value as ApiObject, kv.modRevision)
    const wasSelected = prev !== undefined && isSelected(prev.value)
    if (isLiveKeyVersion(kv) && isSelected(kv.value))
      events.push({ type: wasSelected ? 'MODIFIED' : 'ADDED', object: toObject(kv.value) })
    else if (wasSelected) events.push({ type: 'DELETED', object: toObject(prev.value) })
  }
  return events
}
