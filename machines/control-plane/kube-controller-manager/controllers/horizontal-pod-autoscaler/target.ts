/** Resolves an HPA's `scaleTargetRef` to an API resource. */
import { type DiscoveredResource, getApiGroup, listCustomKinds, resolveKind } from '#client/discovery'
import type { InformerCaches } from '#protocol/cache'
import type { HorizontalPodAutoscaler, ResourceName } from '#protocol/objects'
import type { ValueOrError } from './samples.ts'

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
  if (apiVersion.split('/').length > 2) return { error: `unexpected GroupVersion string: ${apiVersion}` }
  const match = resolveKind(listCustomKinds(customKinds, view), apiVersion, kind)
  return match === undefined
    ? { error: `no matches for kind "${kind}" in group "${getApiGroup(apiVersion)}"` }
    : { value: match.resource }
}
