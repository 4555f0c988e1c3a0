/** Keeps the objects that the watches of a real cluster deliver, in a store of the kind that the simulated etcd has. */
import { getStorageResourceInfo } from '#api/conversion/index'
import { recordRemoval } from '#api/meta/removed-workloads'
import { type ApiProfile, findResourceByAlias, formatGroupResource, type ResourceInfo } from '#api/schema/schema'
import { deepFreeze } from '#base/collections/deep-freeze'
import { NO_ETCD_LEASES } from '#machines/control-plane/etcd/lease/leases'
import { EMPTY_MVCC_STORE, type MvccStore, visitKeyRange } from '#machines/control-plane/etcd/mvcc/store'
import {
  beginTransaction,
  commitTransaction,
  deleteKeyRange,
  putKey,
} from '#machines/control-plane/etcd/mvcc/transaction'
import { toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import { notifyStorageWriteListeners } from '#machines/control-plane/kube-apiserver/storage/write-listeners'
import { getPrefixRangeEnd } from '#protocol/etcd'
import { type ApiObject, isTerminating, objectKey } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { recordNote } from '#runtime/actor-system/stepping/apply-effects'
import type { ObjectMirror } from '#runtime/cluster-state/queries/object-mirror'
import { RealClusterError, type ResourceReference } from '../real-connection/connection.ts'
import type { ObjectEvent, RealSession } from '../real-connection/session.ts'
import { isClientPodEvent } from './client/pod.ts'

/** Each gap restarts the waits, which must not go on for ever. */
const MAX_GAPS = 5

interface Watch {
  readonly resource: ResourceInfo
  readonly reference: ResourceReference
  readonly firstRevision: number
  /** The times at which the resource had to be listed again. */
  readonly gapsMs: number[]
}

export class WatchMirror implements ObjectMirror {
  readonly profile: ApiProfile
  store: MvccStore = EMPTY_MVCC_STORE
  hidesViewPods = false
  private readonly session: RealSession
  private readonly system: ActorSystem
  private readonly watches = new Map<string, Watch>()
  private reads: Set<string> | undefined
  /** During `withFreshLists`, the resources that have been listed. */
  private refreshed: Set<Watch> | undefined

  constructor(session: RealSession, system: ActorSystem, profile: ApiProfile) {
    this.session = session
    this.system = system
    this.profile = profile
    session.objectEvents.subscribe((event) => this.handle(event))
  }

  get namespace(): string {
    return this.session.namespace
  }

  get resources(): readonly ResourceInfo[] {
    return [...this.watches.values()].map(({ resource }) => resource)
  }

  get lastHeartbeatMs(): number {
    return this.session.lastHeartbeatMs
  }

  get isConnected(): boolean {
    return this.session.isConnected
  }

  get firstError(): Error | undefined {
    return this.session.firstError
  }

  confirmConnection(): void {
    this.session.confirmConnection()
  }

  refuse(feature: string, advice?: string): never {
    return this.session.refuse(feature, advice)
  }

  prepareRead(requested: ResourceInfo, namespace = this.namespace, name = this.namespace): number {
    const resource = getStorageResourceInfo(this.profile, requested)
    if (resource.namespaced && namespace !== this.namespace) this.refuse(`the namespace "${namespace}"`)
    if (resource.name === 'namespaces' && name !== this.namespace) this.refuse(`the namespace "${name}"`)
    const watch = this.watches.get(resource.name) ?? this.startWatch(resource)
    this.reads?.add(resource.name)
    if (this.refreshed === undefined) return watch.firstRevision
    if (!this.refreshed.has(watch)) {
      const objects = this.session.use((connection) => connection.list(watch.reference))
      this.replace(watch.resource, objects)
      this.refreshed.add(watch)
    }
    return this.store.revision
  }

  trackReads<T>(read: () => T): { readonly result: T; readonly resources: readonly string[] } {
    const outer = this.reads
    const reads = new Set<string>()
    this.reads = reads
    try {
      const result = read()
      return { result, resources: [...reads] }
    } finally {
      this.reads = outer
    }
  }

  withFreshLists<T>(read: () => T): T {
    const { store } = this
    const watchCount = this.watches.size
    this.refreshed = new Set()
    try {
      return read()
    } finally {
      this.refreshed = undefined
      const fresh = this.store
      this.store = store
      // A watch that `read` has started goes on, so it needs its first list.
      for (const watch of [...this.watches.values()].slice(watchCount))
        this.addWatch(watch.resource, watch.reference, listObjects(fresh, watch.resource, watch.firstRevision))
    }
  }

  findGap(sinceMs: number, resources: Iterable<string>): string | undefined {
    return [...resources].find((alias) => {
      const resource = findResourceByAlias(this.profile, alias)
      const watch = resource && this.watches.get(getStorageResourceInfo(this.profile, resource).name)
      return watch?.gapsMs.some((atMs) => atMs > sinceMs)
    })
  }

  requireEveryWrite(subject: string, sinceMs: number, resources: Iterable<string>): void {
    const resource = this.findGap(sinceMs, resources)
    if (resource === undefined) return
    const message = `${subject} (the watch of ${resource} could not resume, so writes may have been missed. Run the test again)`
    this.session.fail(new RealClusterError(message))
  }

  private startWatch(resource: ResourceInfo): Watch {
    return this.session.use((connection) => {
      const reference = connection.resources.find((each) => getName(each) === resource.name)
      if (reference === undefined)
        throw new RealClusterError(`${resource.name} cannot be queried, because the server offers no watch of them`)
      return this.addWatch(resource, reference, connection.watch(reference))
    })
  }

  private addWatch(resource: ResourceInfo, reference: ResourceReference, objects: readonly ApiObject[]): Watch {
    this.replace(resource, objects)
    const watch = { resource, reference, firstRevision: this.store.revision, gapsMs: [] }
    this.watches.set(resource.name, watch)
    return watch
  }

  private handle(event: ObjectEvent): void {
    const { resource, gapsMs } = this.watches.get(getName(event.resource)) as Watch
    if (event.type === 'relist') {
      this.replace(resource, event.objects)
      gapsMs.push(this.system.now)
      if (gapsMs.length > MAX_GAPS) this.requireEveryWrite('the connection keeps breaking', 0, [resource.name])
      return
    }
    const { object, isDeleted } = event
    if (isDeleted) this.commit(resource, [], [object])
    else this.commit(resource, [object], [])
    // As in a simulation, `waitForReady` must still know a Job that has failed and expired.
    const isRemovedWorkload = ['pods', 'jobs.batch'].includes(resource.name) && (isDeleted || isTerminating(object))
    const removal = isRemovedWorkload && recordRemoval(object)
    if (removal) recordNote(this.system.internals, removal)
  }

  /** A list is one revision, so that no condition sees a part of it. */
  private replace(resource: ResourceInfo, objects: readonly ApiObject[]): void {
    const keys = new Set(objects.map(objectKey))
    const deleted = listObjects(this.store, resource).filter((object) => !keys.has(objectKey(object)))
    this.commit(resource, objects, deleted)
  }

  private commit(resource: ResourceInfo, written: readonly ApiObject[], deleted: readonly ApiObject[]): void {
    const transaction = beginTransaction(this.store, NO_ETCD_LEASES)
    for (const object of deleted) deleteKeyRange(transaction, { key: toEtcdKey(resource, objectKey(object)) })
    for (const object of written) {
      if (resource.name === 'namespaces' && object.metadata.name !== this.namespace) continue
      if (isClientPodEvent(object)) continue
      // The output filter learns the values of Secrets here.
      notifyStorageWriteListeners(object)
      putKey(transaction, toEtcdKey(resource, objectKey(object)), deepFreeze(object), 0)
    }
    this.store = commitTransaction(transaction)
  }
}

const getName = ({ plural, group }: ResourceReference): string => formatGroupResource(plural, group)

function listObjects(store: MvccStore, resource: ResourceInfo, revision = store.revision): ApiObject[] {
  const prefix = toEtcdKey(resource, '')
  const objects: ApiObject[] = []
  visitKeyRange(store.keys, { from: prefix, to: getPrefixRangeEnd(prefix) }, revision, ({ value }) => {
    objects.push(value as ApiObject)
    return true
  })
  return objects
}
