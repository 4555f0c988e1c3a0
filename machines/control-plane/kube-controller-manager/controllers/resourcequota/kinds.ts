/** The resources that quotas can count: namespaced, watchable and deletable ones, except Events. */
import { listBuiltInResources } from '#api/versions/profile'
import type { KubernetesVersion } from '#api/versions/releases'
import { memoize } from '#base/collections/memoize'
import { toDiscoveredResources } from '#client/discovery'
import type { ResourceName } from '#protocol/objects'

const IGNORED_RESOURCES: ReadonlySet<ResourceName> = new Set([
  'events',
  'events.events.k8s.io',
  'csistoragecapacities.storage.k8s.io',
])
/** Updates to these resources can change usage: a Service's type, a claim's size. */
const RESOURCES_WITH_MUTABLE_USAGE: ReadonlySet<ResourceName> = new Set(['services', 'persistentvolumeclaims'])

export const listQuotaTrackedResources = memoize((release: KubernetesVersion): readonly ResourceName[] => {
  const countable = listBuiltInResources(release).filter(
    ({ namespaced, verbs }) => namespaced && verbs.includes('delete') && verbs.includes('watch'),
  )
  return toDiscoveredResources(countable)
    .map(({ resource }) => resource)
    .filter((resource) => !IGNORED_RESOURCES.has(resource))
})

/** For most resources the controller subscribes only to deletions, and to pod updates that change usage. */
export const listQuotaInformerConfigs = (release: KubernetesVersion) =>
  listQuotaTrackedResources(release).map((resource) =>
    resource === 'resourcequotas' || RESOURCES_WITH_MUTABLE_USAGE.has(resource)
      ? { resource }
      : { resource, only: 'terminations' as const },
  )
