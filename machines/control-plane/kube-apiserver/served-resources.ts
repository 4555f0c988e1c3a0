/**
 * The resources that an API server serves: built-in and custom. They are looked up on demand, never stored in a
 * context.
 */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { getRequestedResourceInfo } from '#api/conversion/index'
import { CRD_RESOURCE } from '#api/crd/crd'
import { getEstablishedCrdResources } from '#api/crd/served-resources'
import { type CustomResourceOptions, withCustomResources } from '#api/schema/custom-resource'
import { type ApiProfile, findResourceByName, type ResourceInfo } from '#api/schema/schema'
import type { Features } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject, ResourceName } from '#protocol/objects'
import { indexResourcesByPrefix, type ResourcesByEtcdPrefix } from './storage/etcd-keys.ts'
import type { WatchCache } from './watch-cache/watch-cache.ts'

/** What decides the resources that a server offers: its release and gates, and its custom resources. */
export interface ServedApi {
  readonly features: Features
  readonly customResources: readonly CustomResourceOptions[]
}

/** Returns the same object for the same arguments, so that API servers and clusters share their profiles. */
export const toServedApi = (features: Features, customResources: readonly CustomResourceOptions[]): ServedApi =>
  getServedApiFactory(features)(customResources.length === 0 ? NO_CUSTOM_RESOURCES : customResources)
const NO_CUSTOM_RESOURCES: readonly CustomResourceOptions[] = []
const getServedApiFactory = memoizeByIdentity((features: Features) =>
  memoizeByIdentity((customResources: readonly CustomResourceOptions[]): ServedApi => ({ features, customResources })),
)

/** Adds the custom resources that CRDs define. The result keeps its identity until a CRD changes. */
export function addEstablishedCrds(initial: ServedApi, { resources }: WatchCache): ServedApi {
  const crds = resources.get(CRD_RESOURCE)?.objects
  if (crds === undefined || crds.size === 0) return initial
  return getCrdMerger(initial).merge(crds)
}
const getCrdMerger = memoizeByIdentity((initial: ServedApi) => {
  const merge = memoizeByIdentity(
    (crds: SortedMap<ApiObject>): ServedApi => ({
      ...initial,
      customResources: [...initial.customResources, ...getEstablishedCrdResources(crds.values())],
    }),
  )
  return { merge }
})

export interface ServedResources {
  readonly profile: ApiProfile
  readonly prefixes: ResourcesByEtcdPrefix
}

export const getServedResources = memoizeByIdentity((servedApi: ServedApi): ServedResources => {
  const profile = withCustomResources(getApiProfile(servedApi.features), servedApi.customResources)
  return { profile, prefixes: indexResourcesByPrefix(profile.resources) }
})

export const findServedResource = (servedApi: ServedApi, resource: ResourceName): ResourceInfo | undefined =>
  findResourceByName(getServedResources(servedApi).profile, resource)

/** Like `findServedResource`, but a custom resource is returned in the version that the request names. */
export function findRequestedResource(servedApi: ServedApi, request: ApiRequest): ResourceInfo | undefined {
  const { profile } = getServedResources(servedApi)
  const preferred = findResourceByName(profile, request.resource)
  return preferred?.custom === true ? getRequestedResourceInfo(profile, preferred, request) : preferred
}
