/** Resolves an HPA's `scaleTargetRef` to an API resource. */
import { listBuiltInResources } from '#api/versions/profile'
import { NEWEST_KUBERNETES_VERSION } from '#api/versions/releases'
import {
  CRD_RESOURCE,
  type DiscoveredResource,
  discoverCustomResources,
  toDiscoveredResources,
} from '#client/discovery'
import type { InformerCaches } from '#protocol/cache'
import type { HorizontalPodAutoscaler, ResourceName } from '#protocol/objects'
import type { ValueOrError } from './samples.ts'

/** All releases have the same scalable kinds. */
const builtInKinds = toDiscoveredResources(listBuiltInResources(NEWEST_KUBERNETES_VERSION))

/**
 * Looks up the resource by group and kind, ignoring the version, like a RESTMapper.
 *
 * @param customKinds Custom resource kinds from the cluster options.
 */
export function resolveScaleTarget(
  { spec }: HorizontalPodAutoscaler,
  customKinds: readonly DiscoveredResource[],
  view: InformerCaches,
): ValueOrError<ResourceName> {
  const { apiVersion = '', kind } = spec.scaleTargetRef
  const parts = apiVersion.split('/')
  if (parts.length > 2) return { error: `unexpected GroupVersion string: ${apiVersion}` }
  const group = parts.length === 2 ? parts[0] : ''
  const kindLists = [builtInKinds, customKinds, discoverCustomResources(view[CRD_RESOURCE]?.objects)]
  const match = kindLists.flatMap((kinds) =>
    kinds.filter((candidate) => candidate.kind === kind && candidate.group === group),
  )[0]
  return match === undefined
    ? { error: `no matches for kind "${kind}" in group "${group}"` }
    : { value: match.resource }
}
