/** API discovery for controllers that process every served resource (client-go's discovery). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { CRD_RESOURCE } from '#api/crd/crd'
import { getEstablishedCrdResources } from '#api/crd/served-resources'
import type { CustomResourceOptions } from '#api/schema/custom-resource'
import { listBuiltInResources } from '#api/versions/profile'
import { type KubernetesVersion, NEWEST_KUBERNETES_VERSION } from '#api/versions/releases'
import { memoize } from '#base/collections/memoize'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject, ResourceName } from '#protocol/objects'

export { CRD_RESOURCE }

export interface DiscoveredResource {
  readonly resource: ResourceName
  readonly group: string
  readonly version: string
  readonly kind: string
  readonly namespaced: boolean
  /** The `apiVersion` of each served version. */
  readonly apiVersions: readonly string[]
  /** Whether the preferred version, which the scale client uses, has a scale subresource. */
  readonly hasScale: boolean
}
interface ServedResource extends Pick<CustomResourceOptions, 'plural' | 'group' | 'version' | 'kind' | 'namespaced'> {
  readonly subresources?: readonly (string | { readonly name: string })[]
}

/** Returns one entry per resource, in its preferred version, which is listed first. */
export function toDiscoveredResources(served: readonly ServedResource[]): readonly DiscoveredResource[] {
  const byResource = new Map<ResourceName, DiscoveredResource>()
  for (const { plural, group, version, kind, namespaced, subresources = [] } of served) {
    const resource = group === '' ? plural : `${plural}.${group}`
    const apiVersion = group === '' ? version : `${group}/${version}`
    const hasScale = subresources.some((each) => (typeof each === 'string' ? each : each.name) === 'scale')
    const entry = byResource.get(resource) ?? { resource, group, version, kind, namespaced, hasScale, apiVersions: [] }
    byResource.set(resource, { ...entry, apiVersions: [...entry.apiVersions, apiVersion] })
  }
  return [...byResource.values()]
}

/** Returns the resources that discovery would report for these CRDs. */
export const discoverCustomResources = (crds: SortedMap<ApiObject> | undefined): readonly DiscoveredResource[] =>
  crds === undefined ? [] : discoverFromCrds(crds)
const discoverFromCrds = memoizeByIdentity((crds: SortedMap<ApiObject>) =>
  toDiscoveredResources(getEstablishedCrdResources(crds.values())),
)

/** Merges lists, keeping the first entry for each resource. */
export function mergeDiscoveredResources(
  ...lists: readonly (readonly DiscoveredResource[])[]
): readonly DiscoveredResource[] {
  const byResource = new Map<ResourceName, DiscoveredResource>()
  for (const kind of lists.flat()) if (!byResource.has(kind.resource)) byResource.set(kind.resource, kind)
  return [...byResource.values()]
}

/** Returns the custom kinds of the cluster options, followed by those of the cached CRDs. */
export const listCustomKinds = (
  configured: readonly DiscoveredResource[],
  view: InformerCaches,
): readonly DiscoveredResource[] => [...configured, ...discoverCustomResources(view[CRD_RESOURCE]?.objects)]

export const getApiGroup = (apiVersion: string): string =>
  apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''

const listBuiltInKinds = memoize((release: KubernetesVersion) => toDiscoveredResources(listBuiltInResources(release)))

/**
 * Resolves a built-in or custom kind by group and name, like a RESTMapper. Returns `undefined` if it is unknown.
 *
 * @param release Matters only where the kind may not be served. All releases have the same scalable kinds.
 */
export function resolveKind(
  customKinds: readonly DiscoveredResource[],
  apiVersion: string,
  kind: string,
  release = NEWEST_KUBERNETES_VERSION,
): DiscoveredResource | undefined {
  const group = getApiGroup(apiVersion)
  const matches = (candidate: DiscoveredResource): boolean => candidate.kind === kind && candidate.group === group
  return customKinds.find(matches) ?? listBuiltInKinds(release).find(matches)
}
