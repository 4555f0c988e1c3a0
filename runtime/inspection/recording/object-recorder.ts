/** Records the revisions of API objects as etcd applies them, each with the request that wrote it. */

import type { ApiProfile, ResourceInfo } from '#api/schema/schema'
import {
  getStoreGeneration,
  isNewerStore,
  listStoreChanges,
  type MvccStore,
} from '#machines/control-plane/etcd/mvcc/store'
import { getLatestKeyVersion, isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { ETCD_REGISTRY_PREFIX, getStoragePrefix } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import { fromStoredValue } from '#machines/control-plane/kube-apiserver/storage/versioner'
import type { TxnRequest } from '#protocol/etcd'
import type { ApiObject } from '#protocol/objects'
import { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { findLatestEtcdStore } from '#runtime/cluster-state/queries/objects'
import { listCurrentEtcdMembers } from '#runtime/cluster-state/topology/control-planes'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import type { ObjectRevision } from '../trace/trace.ts'

export interface ObjectWrite extends Omit<ObjectRevision, 'json' | 'step'> {
  readonly resource: ResourceInfo
  /** Undefined for a deletion. */
  readonly object: ApiObject | undefined
  /** The stored value that the write has replaced. */
  readonly previous?: ApiObject | undefined
}

export class ObjectRecorder {
  private readonly cluster: ClusterHosts
  private readonly reader: ObjectReader
  /** The step of each pending write: a put by its value, a deletion by its key. */
  private readonly pendingWrites = new Map<unknown, number>()
  private readonly stepsByRevision = new Map<number, number>()
  private readonly resourcesByKey = new Map<string, ResourceInfo | undefined>()
  private readonly podKeysByUid = new Map<string | undefined, string>()
  private readonly latestRevisions = new Map<string, number>()
  private store: MvccStore | undefined
  /** The step at which etcd was last restored from a snapshot. */
  restoreStep = -1

  constructor(cluster: ClusterHosts) {
    this.cluster = cluster
    this.reader = new ObjectReader(cluster.system, cluster.options)
  }

  /** The resources that the API serves at present. */
  get profile(): ApiProfile {
    return this.reader.profile
  }

  private get members(): readonly string[] {
    return listCurrentEtcdMembers(this.cluster.system, this.cluster.options)
  }

  /** Remembers the step at which etcd received a transaction. */
  addTransaction({ success = [] }: TxnRequest, step: number): void {
    for (const operation of success) {
      if (operation.type === 'etcd.Put') this.pendingWrites.set(operation.value, step)
      if (operation.type === 'etcd.DeleteRange') this.pendingWrites.set(operation.key, step)
    }
  }

  /** Returns the step of the transaction that produced a revision. */
  findWriteStep(revision: number): number | undefined {
    return this.stepsByRevision.get(revision)
  }

  /** Returns the revision of the latest write of an object, or 0. */
  getLatestRevision(key: string): number {
    return this.latestRevisions.get(key) ?? 0
  }

  findPodKey(uid: string): string | undefined {
    return this.podKeysByUid.get(uid)
  }

  /** Returns the writes since the previous call. The first call returns every existing object. */
  takeWrites(store = findLatestEtcdStore(this.cluster.system, this.members)): ObjectWrite[] {
    if (store === undefined || !isNewerStore(store, this.store)) return []
    const writes: (ObjectWrite | undefined)[] = []
    if (this.store === undefined) {
      store.keys.forEach((history, key) => {
        const latest = getLatestKeyVersion(history)
        if (isLiveKeyVersion(latest)) writes.push(this.toWrite(key, latest.value, latest.modRevision))
      })
    } else {
      const isRestored = getStoreGeneration(store) !== getStoreGeneration(this.store)
      for (const { kv, prev } of listStoreChanges(this.store, store)) {
        const write = this.toWrite(kv.key, isLiveKeyVersion(kv) ? kv.value : undefined, kv.modRevision)
        if (write === undefined) continue
        const previous = prev?.value as ApiObject | undefined
        writes.push(isRestored ? this.attributeToRestore(write) : { ...write, previous })
      }
    }
    this.store = store
    return writes.filter((write) => write !== undefined)
  }

  private attributeToRestore(write: ObjectWrite): ObjectWrite {
    if (write.object !== undefined) this.stepsByRevision.set(write.revision, this.restoreStep)
    return { ...write, cause: this.restoreStep, isRestored: true }
  }

  private toWrite(etcdKey: string, value: unknown, revision: number): ObjectWrite | undefined {
    const resource =
      this.resourcesByKey.get(etcdKey) ??
      Object.values(this.profile.resources).find((info) =>
        etcdKey.startsWith(`${ETCD_REGISTRY_PREFIX}${getStoragePrefix(info)}/`),
      )
    if (resource === undefined) return undefined
    this.resourcesByKey.set(etcdKey, resource)
    const cause = this.pendingWrites.get(value ?? etcdKey) ?? -1
    if (this.pendingWrites.delete(value ?? etcdKey)) this.stepsByRevision.set(revision, cause)
    const [name, namespace] = etcdKey.split('/').reverse()
    const object = value === undefined ? undefined : fromStoredValue(value as ApiObject, revision)
    const key = `${resource.name}/${resource.namespaced ? namespace : ''}/${name}`
    if (resource.name === 'pods' && object !== undefined) this.podKeysByUid.set(object.metadata.uid, key)
    this.latestRevisions.set(key, revision)
    return { key, revision, cause, resource, object }
  }
}
