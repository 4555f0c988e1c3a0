/** API discovery for controllers that process every served resource (client-go's discovery). */

import { getEstablishedCrdResources } from '#api/crd/served-resources'
import type { CustomResourceOptions } from '#api/schema/custom-resource'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { ApiObject, ResourceName } from '#protocol/objects'
import type { SortedMap } from '#runtime/base/sorted-map'

export { CRD_RESOURCE } from '#api/crd/crd'

export interface DiscoveredResource {
  readonly resource: ResourceName
  readonly group: string
  readonly version: string
  readonly kind: string
  readonly namespaced: boolean
}

/** Returns one entry per resource, in its preferred version, which is listed first. */
export const toDiscoveredResources = (
  served: readonly Pick<CustomResourceOptions, 'plural' | 'group' | 'version' | 'kind' | 'namespaced'>[],
): readonly DiscoveredResource[] =>
  mergeDiscoveredResources(
    served.map(({ plural, group, version, kind, namespaced }) => ({
      resource: group === '' ? plural : `${plural}.${group}`,
      group,
      version,
      kind,
      namespaced,
    })),
  )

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
