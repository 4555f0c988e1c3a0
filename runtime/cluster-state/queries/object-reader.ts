/** Reads the last committed state of a cluster's objects, without API requests. */

import type { ActorAddress, Address } from '#actor-model/contract'
import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { UsageError } from '#actor-model/options/usage-error'
import { type ApiProfile, findResourceByAlias, findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { resolveFeatures } from '#api/versions/features'
import { SLOWED_POD_TOPIC } from '#machines/container/cpu/types'
import type { EtcdMemberProtocol } from '#machines/control-plane/etcd/context'
import { getStoreGeneration, type MvccKeyChange, type MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { getServedResources, toServedApi } from '#machines/control-plane/kube-apiserver/served-resources'
import { toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import type { ApiObject } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { reportRead } from '#runtime/actor-system/handles/reads'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { listCurrentApiServers, listCurrentEtcdMembers } from '../topology/control-planes.ts'
import { readContext } from './actor-context.ts'
import { type AutoscalerState, readAutoscalerState } from './autoscaler-state.ts'
import { hasSameContent, isHeartbeat, type StoreAtRevision } from './content-version.ts'
import { LiveList } from './live-list.ts'
import type { ObjectMirror } from './object-mirror.ts'
import { findCommittedEtcdStore, findServedApi, getStoredObject } from './objects.ts'

/** The part of `Cluster` that is needed to read its actors and objects. */
export interface ReadableCluster {
  readonly system: ActorSystem
  readonly options: ResolvedClusterOptions
  readonly reader: ObjectReader
}

/** The results of `find` at one revision of one store, by name. */
interface FoundObjects {
  readonly store: MvccStore | undefined
  readonly revision: number | undefined
  readonly byName: Map<string, { resourceInfo: ResourceInfo; namespace: string; object: ApiObject | undefined }>
}

type ContentVersion = StoreAtRevision & { readonly version: object }

export class ObjectReader {
  /** On a real cluster, this takes the place of etcd and the API servers. */
  mirror: ObjectMirror | undefined
  private readonly system: ActorSystem
  private readonly options: ResolvedClusterOptions
  private readonly changeCounter = { count: 0, revision: 0, generation: 0, store: undefined as MvccStore | undefined }
  private readonly liveLists = new Map<string, LiveList>()
  private found: FoundObjects | undefined
  private readonly versionsByMember = new Map<string, ContentVersion>()
  private lastVersion: ContentVersion | undefined
  private pinnedRevision: number | undefined
  /** Set in a reader of the past. See `capture`. */
  private capturedStore: MvccStore | undefined

  constructor(system: ActorSystem, options: ResolvedClusterOptions) {
    this.system = system
    this.options = options
  }

  private get etcdMembers(): readonly ActorAddress<EtcdMemberProtocol>[] {
    return listCurrentEtcdMembers(this.system, this.options)
  }
  private get apiservers(): readonly Address[] {
    return listCurrentApiServers(this.system, this.options)
  }

  /** The simulated time. Reading it does not prevent skipping. */
  get nowMs(): number {
    return this.system.internals.now
  }

  /** Whether a request to the pod has ever been slowed for lack of CPU. */
  hasWaitedForCpu({ metadata }: ApiObject): boolean {
    return this.system.notes.get(SLOWED_POD_TOPIC)?.has(metadata.uid ?? '') === true
  }

  /** The state of a real cluster's autoscaler cannot be read. */
  readAutoscaler(): AutoscalerState | undefined {
    if (this.mirror !== undefined) return undefined
    return readAutoscalerState({ system: this.system, options: this.options })
  }

  get profile(): ApiProfile {
    reportRead(this.system)
    if (this.mirror !== undefined) return this.mirror.profile
    return getServedResources(
      findServedApi(this.system, this.apiservers) ?? toServedApi(resolveFeatures(this.options), this.options.resources),
    ).profile
  }

  /** Undefined before etcd first starts. */
  get store(): MvccStore | undefined {
    reportRead(this.system)
    return this.mirror?.store ?? this.capturedStore ?? findCommittedEtcdStore(this.system, this.etcdMembers)
  }

  get revision(): number {
    return this.store?.revision ?? 0
  }

  /** The revision as of which `list` and `find` read. It is an earlier one during `readEachRevisionAfter`. */
  get readRevision(): number {
    return this.pinnedRevision ?? this.revision
  }

  /** Whether an API server and its storage are running. They may still be unable to write. */
  get isServing(): boolean {
    if (this.mirror !== undefined) return this.mirror.isConnected
    const isRunning = (address: Address): boolean => this.system.peek(address) !== undefined
    return this.apiservers.some(isRunning) && this.etcdMembers.some(isRunning)
  }

  /** The number of API writes so far, excluding Leases and Events. */
  get changeCount(): number {
    const { store, changeCounter } = this
    if (store === undefined) return 0
    if (store === changeCounter.store) return changeCounter.count
    store.changes.range(changeCounter.revision + 1, ({ changes }) => {
      if (!changes.every(isHeartbeat)) changeCounter.count++
      return true
    })
    if (getStoreGeneration(store) !== changeCounter.generation) changeCounter.count++
    changeCounter.generation = getStoreGeneration(store)
    changeCounter.revision = store.revision
    changeCounter.store = store
    return changeCounter.count
  }

  /**
   * A key for caches. While it is the same object, `list` and `find` read the same, apart from Leases and Events. Unlike
   * `changeCount`, it follows `readRevision`, and misses no write that has been compacted or lost.
   */
  get contentVersion(): object {
    const { store } = this
    if (store === undefined) return {}
    const revision = this.pinnedRevision ?? store.revision
    if (this.lastVersion?.store === store && this.lastVersion.revision === revision) return this.lastVersion.version
    const member = this.findMember(store)
    const last = this.versionsByMember.get(member)
    const version = last !== undefined && hasSameContent(last, { store, revision }) ? last.version : {}
    this.lastVersion = { store, revision, version }
    this.versionsByMember.set(member, this.lastVersion)
    return version
  }

  /** Lists the writes that have not been compacted, excluding Leases and Events. */
  listChangesAfter(revision: number): MvccKeyChange[] {
    const writes: MvccKeyChange[] = []
    this.store?.changes.range(revision + 1, ({ changes }) => {
      writes.push(...changes.filter((change) => !isHeartbeat(change)))
      return true
    })
    return writes
  }

  /** @throws {UsageError} When the API does not serve the resource. */
  resolve(resource: string | ResourceInfo): ResourceInfo {
    if (typeof resource === 'object') return resource
    const { profile } = this
    const resourceInfo = findResourceByName(profile, resource) ?? findResourceByAlias(profile, resource)
    if (resourceInfo === undefined)
      throw new UsageError(
        `unknown resource type "${abbreviateInput(resource)}"; use for example pods or deployments.apps`,
      )
    return resourceInfo
  }

  /** @param namespace Ignored for a cluster-scoped resource, as by kubectl. Default: all namespaces. */
  list(resource: string | ResourceInfo, namespace?: string): ApiObject[] {
    const resourceInfo = this.resolve(resource)
    const scope = resourceInfo.namespaced ? namespace : undefined
    const revision = this.prepareRead(resourceInfo, scope)
    const { store } = this
    if (store === undefined) return []
    const prefix = toEtcdKey(resourceInfo, scope === undefined ? '' : `${scope}/`)
    return this.getLiveList(store, prefix).read(store, revision)
  }

  find(resource: string | ResourceInfo, name: string, namespace = 'default'): ApiObject | undefined {
    const resourceInfo = this.resolve(resource)
    const path = resourceInfo.namespaced ? `${namespace}/${name}` : name
    const revision = this.prepareRead(resourceInfo, namespace, name)
    const { store } = this
    // Conditions ask for the same few objects many times between two writes.
    if (this.found === undefined || this.found.store !== store || this.found.revision !== revision)
      this.found = { store, revision, byName: new Map() }
    const last = this.found.byName.get(name)
    if (last?.resourceInfo === resourceInfo && last.namespace === namespace) return last.object
    const object = getStoredObject(store, resourceInfo, path, revision)
    this.found.byName.set(name, { resourceInfo, namespace, object })
    return object
  }

  /** Returns the revision at which to read a resource, or undefined for the latest. */
  private prepareRead(resource: ResourceInfo, namespace?: string, name?: string): number | undefined {
    const { mirror, pinnedRevision } = this
    if (mirror === undefined) return pinnedRevision
    // Before the revision of its first list, a resource would seem to have no objects.
    const firstRevision = mirror.prepareRead(resource, namespace, name)
    return pinnedRevision === undefined ? undefined : Math.max(pinnedRevision, firstRevision)
  }

  /**
   * Calls `read` once for each revision after `revision`, with the objects as they were then, and at least once. etcd
   * applies a batch of writes in one step, and a watch sees each of them.
   */
  readEachRevisionAfter(revision: number, read: () => void): void {
    const { store } = this
    try {
      for (let next = Math.max(revision, store?.compactRevision ?? 0) + 1; next < (store?.revision ?? 0); next++) {
        this.pinnedRevision = next
        read()
      }
    } finally {
      this.pinnedRevision = undefined
    }
    read()
  }

  /**
   * Returns a function that gives a reader of the objects as they are now, however late it is called. Stores are
   * immutable, so nothing is copied. On a real cluster, a resource that is not mirrored yet has its first list.
   */
  capture(): () => ObjectReader {
    const { store } = this
    const revision = this.pinnedRevision ?? store?.revision ?? 0
    return () => {
      if (this.store === store && (this.pinnedRevision ?? store?.revision ?? 0) === revision) return this
      const reader = new ObjectReader(this.system, this.options)
      reader.mirror = this.mirror
      reader.capturedStore = store
      reader.pinnedRevision = revision
      return reader
    }
  }

  /** The members of etcd take turns in having the latest store. Each has its own log, and therefore its own caches. */
  private findMember(store: MvccStore): string {
    return this.etcdMembers.find((address) => readContext(this.system, address)?.replica.store === store) ?? ''
  }

  private getLiveList(store: MvccStore, prefix: string): LiveList {
    const key = this.findMember(store) + prefix
    return this.liveLists.getOrInsertComputed(key, () => new LiveList(prefix))
  }
}

/** Returns a `list` that also takes a resource whose CRD may be missing, such as those of the Gateway API. */
export const createLister = (reader: ObjectReader) => (resource: string) =>
  findResourceByName(reader.profile, resource) ? reader.list(resource) : []
