/** Reads every object that a run has had from etcd's history, so that nothing needs to be recorded during the run. */
import { type ApiProfile, findResourceByName } from '#api/schema/schema'
import { memoize } from '#base/collections/memoize'
import type { MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import {
  forEachKeyVersion,
  getKeyAtRevision,
  getLatestKeyVersion,
  isLiveKeyVersion,
  type KeyHistory,
} from '#machines/control-plane/etcd/mvcc/versions'
import { ETCD_REGISTRY_PREFIX, toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import { getPrefixRangeEnd } from '#protocol/etcd'
import { type ApiObject, toNamespacedKey } from '#protocol/objects'

/** Resources are given by their full names, such as `deployments.apps`. An unknown resource has no objects. */
export interface ObjectHistory {
  /** Lists the last version of each object, including the deleted ones. */
  readonly list: (resource: string) => readonly ApiObject[]
  /** Finds the last version of an object, which may have been deleted. */
  readonly find: (resource: string, name: string, namespace?: string) => ApiObject | undefined
  /** Lists every version of each object. */
  readonly listVersions: (resource: string) => readonly ApiObject[]
  /** Whether two results of `list` or `find` have existed at the same time. */
  readonly haveCoexisted: (a: ApiObject, b: ApiObject) => boolean
}

function forEachKey(
  stores: readonly MvccStore[],
  prefix: string,
  visit: (history: KeyHistory, store: MvccStore) => void,
): void {
  for (const store of stores)
    store.keys.range(prefix, getPrefixRangeEnd(prefix), (history) => {
      visit(history, store)
      return true
    })
}

/** Lists every version of the objects whose etcd keys have the prefix. */
export function listStoredVersions(stores: readonly MvccStore[], prefix: string): ApiObject[] {
  const versions = new Set<ApiObject>()
  forEachKey(stores, prefix, (history) =>
    forEachKeyVersion(history, (version) => {
      if (isLiveKeyVersion(version)) versions.add(version.value as ApiObject)
    }),
  )
  return [...versions]
}

function getKeyPrefix(profile: ApiProfile, resource: string): string {
  const resourceInfo = findResourceByName(profile, resource)
  if (resourceInfo !== undefined) return toEtcdKey(resourceInfo, '')
  // A custom resource is no longer served once its CRD has been deleted.
  const [plural, ...group] = resource.split('.')
  return `${ETCD_REGISTRY_PREFIX}${group.join('.')}/${plural}/`
}

/** A client of etcd can store anything under the key of an object. */
const isApiObject = (value: unknown): value is ApiObject => (value as ApiObject | undefined)?.metadata !== undefined

/**
 * Returns the history in some stores. A resource is read when it is first asked for.
 *
 * @param stores The last store that has an object gives its last version.
 */
export function createObjectHistory(stores: readonly MvccStore[], profile: ApiProfile): ObjectHistory {
  const lifetimes = new Map<ApiObject, { readonly firstRevision: number; readonly lastRevision: number }>()
  const indexLastVersions = memoize((resource: string) => {
    const objects = new Map<string, ApiObject>()
    forEachKey(stores, getKeyPrefix(profile, resource), (history, store) => {
      const latest = getLatestKeyVersion(history)
      const lastRevision = isLiveKeyVersion(latest) ? store.revision : latest.modRevision - 1
      const version = getKeyAtRevision(history, lastRevision)
      if (version === undefined || !isApiObject(version.value)) return
      objects.set(version.key, version.value)
      lifetimes.set(version.value, { firstRevision: version.createRevision, lastRevision })
    })
    return objects
  })
  const beginsBeforeEnd = (a: ApiObject, b: ApiObject): boolean =>
    Number(lifetimes.get(a)?.firstRevision) <= Number(lifetimes.get(b)?.lastRevision)
  return {
    list: memoize((resource: string) => [...indexLastVersions(resource).values()]),
    find: (resource, name, namespace) =>
      indexLastVersions(resource).get(getKeyPrefix(profile, resource) + toNamespacedKey(namespace, name)),
    listVersions: memoize((resource: string) =>
      listStoredVersions(stores, getKeyPrefix(profile, resource)).filter(isApiObject),
    ),
    haveCoexisted: (a, b) => beginsBeforeEnd(a, b) && beginsBeforeEnd(b, a),
  }
}
