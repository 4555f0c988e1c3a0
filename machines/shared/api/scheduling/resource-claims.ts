/** A pod's references to ResourceClaims (k8s.io/dynamic-resource-allocation/resourceclaim). */
import type { ApiObject, core, Pod } from '#protocol/objects'
import { type Features, isEnabled } from '../versions/features.ts'

export const RESOURCE_CLAIMS = 'resourceclaims.resource.k8s.io'
export const RESOURCE_CLAIM_TEMPLATES = 'resourceclaimtemplates.resource.k8s.io'

export const hasResourceClaims = (features: Features | undefined): boolean =>
  features !== undefined && isEnabled(features, 'DynamicResourceAllocation') && isEnabled(features, 'ResourceApiV1')

/** Returns undefined until the controller has generated the claim from its template. */
export const getResourceClaimName = (
  { status }: Pod,
  { name, resourceClaimName }: core.PodResourceClaim,
): string | undefined =>
  resourceClaimName ?? status?.resourceClaimStatuses?.find((claim) => claim.name === name)?.resourceClaimName

/**
 * Returns why the scheduler does not consider a pod yet (the PreEnqueue of DynamicResources). Upstream only logs this.
 *
 * @param getClaim Looks a ResourceClaim up by name, in the pod's namespace.
 */
export function findResourceClaimProblem(
  pod: Pod,
  getClaim: (name: string) => ApiObject | undefined,
): string | undefined {
  const { namespace, name: podName } = pod.metadata
  for (const reference of pod.spec.resourceClaims ?? []) {
    const name = getResourceClaimName(pod, reference)
    if (name === undefined) return `pod "${namespace}/${podName}": ResourceClaim not created yet`
    const claim = getClaim(name)
    if (claim === undefined) return `could not find ResourceClaim "${namespace}/${name}"`
    if (claim.metadata.deletionTimestamp !== undefined) return `resourceclaim "${name}" is being deleted`
  }
  return undefined
}
