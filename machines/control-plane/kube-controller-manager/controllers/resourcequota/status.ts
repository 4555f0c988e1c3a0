/** Computes the status of a ResourceQuota (`syncResourceQuota` in pkg/controller/resourcequota). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { addResourceLists, areResourceListsEqual, maskResourceList } from '#api/quota/resource-list'
import { computeTotalQuotaUsage, getMatchingQuotaResources, type ResourceQuota } from '#api/quota/usage'
import type { Features } from '#api/versions/features'
import type { ApiObject, ResourceName } from '#protocol/objects'
import { listQuotaTrackedResources } from './kinds.ts'

/** Returns the built-in resources that any entry of `spec.hard` applies to. */
export const getResourcesLimitedByQuota = ({ spec }: ResourceQuota, { release }: Features): readonly ResourceName[] => {
  const names = Object.keys(spec?.hard ?? {})
  return listQuotaTrackedResources(release).filter((resource) => getMatchingQuotaResources(resource, names).length > 0)
}

/** Returns the quota with its new status, or `undefined` if the status is up to date. */
export function recomputeQuotaStatus(
  quota: ResourceQuota,
  getObjects: (resource: ResourceName) => SortedMap<ApiObject> | undefined,
  at: number,
  features: Features,
): ResourceQuota | undefined {
  const { spec = {}, status } = quota
  const { namespace = '' } = quota.metadata
  const hard = spec.hard ?? {}
  let used = status?.used ?? {}
  // A custom resource has no cache until it is discovered. Its usage is then unknown, and admission refuses it.
  const counted = listCountedResources(quota).filter((resource) => getObjects(resource) !== undefined)
  for (const resource of new Set([...getResourcesLimitedByQuota(quota, features), ...counted])) {
    const objects = getObjects(resource)?.between(`${namespace}/`, `${namespace}0`).values() ?? []
    used = {
      ...used,
      ...computeTotalQuotaUsage(spec, resource, getMatchingQuotaResources(resource, Object.keys(hard)), objects, at),
    }
  }
  used = maskResourceList(used, Object.keys(hard))
  const isUpToDate =
    status?.hard !== undefined &&
    status.used !== undefined &&
    areResourceListsEqual(hard, status.hard) &&
    areResourceListsEqual(used, status.used)
  return isUpToDate ? undefined : { ...quota, status: { hard: addResourceLists({}, hard), used } }
}

const listCountedResources = ({ spec }: ResourceQuota): readonly ResourceName[] =>
  Object.keys(spec?.hard ?? {}).flatMap((name) => /^count\/(.+)/.exec(name)?.[1] ?? [])
