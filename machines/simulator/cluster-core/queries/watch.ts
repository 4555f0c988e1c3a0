/** Watches that read etcd's history directly, so that subscribing does not change the run. */
import type { ResourceInfo } from '#api/schema/schema'
import { listStoreChanges, type MvccStore } from '#control-plane/etcd/mvcc/store'
import { isLiveKeyVersion } from '#control-plane/etcd/mvcc/versions'
import { toEtcdKey } from '#control-plane/kube-apiserver/storage/etcd-keys'
import { fromStoredValue } from '#control-plane/kube-apiserver/storage/versioner'
import type { ApiObject } from '#protocol/objects'

/** A change to an object. For `DELETED`, `object` is its last state. */
export interface WatchEvent<T = ApiObject> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly object: T
}

/** Lists the changes to a resource between two stores. */
export function listWatchEvents(
  before: MvccStore,
  after: MvccStore,
  resource: ResourceInfo,
  namespace?: string,
): WatchEvent[] {
  const prefix = toEtcdKey(resource, resource.namespaced && namespace !== undefined ? `${namespace}/` : '')
  const events: WatchEvent[] = []
  for (const { kv, prev } of listStoreChanges(before, after)) {
    if (!kv.key.startsWith(prefix)) continue
    const type = isLiveKeyVersion(kv) ? (prev === undefined ? 'ADDED' : 'MODIFIED') : 'DELETED'
    events.push({
      type,
      object: fromStoredValue((type === 'DELETED' ? prev : kv)?.value as ApiObject, kv.modRevision),
    })
  }
  return events
}
