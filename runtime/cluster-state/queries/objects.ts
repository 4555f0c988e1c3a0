/** Reads a cluster's objects directly from the most up-to-date etcd member, without API requests. */

import type { ActorAddress } from '#actor-model/contract'
import type { ResourceInfo } from '#api/schema/schema'
import type { EtcdMemberContext, EtcdMemberProtocol } from '#machines/control-plane/etcd/context'
import { isNewerStore, type MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { forEachKeyVersion, getKeyAtRevision, isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { getLogTerm } from '#machines/control-plane/etcd/raft/log'
import type { ServedApi } from '#machines/control-plane/kube-apiserver/served-resources'
import type { KubeApiserverProtocol } from '#machines/control-plane/kube-apiserver/setup'
import { toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import { fromStoredValue } from '#machines/control-plane/kube-apiserver/storage/versioner'
import type { WatchCache } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiObject } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { readContext, readFinalContext } from './actor-context.ts'

/** Returns the newest store among the running etcd members, if any. */
export function findLatestEtcdStore(
  system: ActorSystem,
  members: readonly ActorAddress<EtcdMemberProtocol>[],
): MvccStore | undefined {
  let newest: MvccStore | undefined
  for (const member of members) {
    const context = readContext(system, member)
    if (context !== undefined && isNewerStore(context.replica.store, newest)) newest = context.replica.store
  }
  return newest
}

/** Like `findLatestEtcdStore`, but a member that is down or still catching up counts with the store that it last had. */
export function findCommittedEtcdStore(
  system: ActorSystem,
  members: readonly ActorAddress<EtcdMemberProtocol>[],
): MvccStore | undefined {
  let newest = findLatestEtcdStore(system, members)
  for (const member of members) {
    const store = readFinalContext(system, member)?.replica.store
    if (store === undefined || !isNewerStore(store, newest)) continue
    if (!hasCaughtUp(readContext(system, member))) newest = store
  }
  return newest
}

/** A member that has caught up and has fewer revisions than before has lost its data. */
export const hasCaughtUp = (member: EtcdMemberContext | undefined): boolean =>
  member !== undefined && member.lead !== '' && getLogTerm(member.log, member.applied) === member.term

/** Returns the most up-to-date API server watch cache, or undefined until one has synced. */
export function findLatestWatchCache(
  system: ActorSystem,
  apiservers: readonly ActorAddress<KubeApiserverProtocol>[],
): WatchCache | undefined {
  const caches = apiservers.flatMap((address) => {
    const context = readContext(system, address)
    return context === undefined || context.cache.revision === 0 ? [] : [context.cache]
  })
  return caches.sort((a, b) => b.revision - a.revision)[0]
}

/** Returns the API of the most up-to-date API server, running or not, or undefined if none has started. */
export function findServedApi(
  system: ActorSystem,
  apiservers: readonly ActorAddress<KubeApiserverProtocol>[],
): ServedApi | undefined {
  let newest: Pick<ApiServerState, 'cache' | 'servedApi'> | undefined
  for (const address of apiservers) {
    const running = readContext(system, address)
    const context = running?.cache.revision ? running : readFinalContext(system, address)
    if (context !== undefined && context.cache.revision >= (newest?.cache.revision ?? 0)) newest = context
  }
  return newest?.servedApi
}
interface ApiServerState {
  readonly cache: WatchCache
  readonly servedApi: ServedApi
}

/** Reads one object from an etcd store. `path` is `namespace/name`, or `name` for a cluster-scoped object. */
export function getStoredObject(
  store: MvccStore | undefined,
  resourceInfo: ResourceInfo,
  path: string,
  revision = Infinity,
): ApiObject | undefined {
  const history = store?.keys.get(toEtcdKey(resourceInfo, path))
  const version = history && getKeyAtRevision(history, revision)
  return version && fromStoredValue(version.value as ApiObject, version.modRevision)
}

/** Returns the last state of the object that was removed last from a key, unless that has been compacted. */
export function findRemovedObject(
  store: MvccStore | undefined,
  resourceInfo: ResourceInfo,
  path: string,
): ApiObject | undefined {
  const history = store?.keys.get(toEtcdKey(resourceInfo, path))
  if (history === undefined) return undefined
  let removalRevision: number | undefined
  forEachKeyVersion(history, (version) => {
    if (!isLiveKeyVersion(version)) removalRevision ??= version.modRevision
  })
  return removalRevision === undefined ? undefined : getStoredObject(store, resourceInfo, path, removalRevision - 1)
}
