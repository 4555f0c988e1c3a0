/** The ranges from which cluster IPs are allocated (pkg/registry/core/service/ipallocator/cidrallocator.go). */
import { type ApiProfile, findResourceByName } from '#api/schema/schema'
import { isEnabled } from '#api/versions/features'
import { type Cidr, parseCidr } from '#base/net/ipv4'
import type { ApiObject, networking } from '#protocol/objects'
import type { RegistryWriteAttempt } from '../registry/attempt.ts'
import { getResourceCache } from '../watch-cache/watch-cache.ts'

export const SERVICE_CIDRS_RESOURCE = 'servicecidrs.networking.k8s.io'

export const usesServiceCidrs = (profile: ApiProfile): boolean =>
  isEnabled(profile.features, 'MultiCIDRServiceAllocator') &&
  findResourceByName(profile, SERVICE_CIDRS_RESOURCE) !== undefined

/** Returns the API server's own range, then the IPv4 ranges of the ServiceCIDRs that are not being deleted. */
export function listServiceRanges({ flags, profile, cache }: RegistryWriteAttempt): readonly Cidr[] {
  const objects = usesServiceCidrs(profile) ? getResourceCache(cache, SERVICE_CIDRS_RESOURCE).objects.values() : []
  const added = objects.flatMap(({ metadata, spec }: ApiObject & Pick<networking.ServiceCIDR, 'spec'>) =>
    metadata.deletionTimestamp === undefined ? (spec?.cidrs ?? []) : [],
  )
  return [...new Set([flags.serviceCidr, ...added])].flatMap((cidr) => parseCidr(cidr) ?? [])
}

/** Returns the addresses that IPAddress objects reserve. */
export const listReservedAddresses = ({ profile, cache }: RegistryWriteAttempt): readonly string[] =>
  usesServiceCidrs(profile)
    ? getResourceCache(cache, 'ipaddresses.networking.k8s.io')
        .objects.values()
        .map(({ metadata }) => metadata.name)
    : []
