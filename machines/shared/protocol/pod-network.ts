/** The address ranges of pods. See docs/decisions/0058-a-second-pod-range.md. */

export const POD_CIDR = '10.244.0.0/16'
/** Serves the nodes for which `POD_CIDR` has no room. The range is reserved (RFC 1112), so it hides no external host. */
export const SECONDARY_POD_CIDR = '240.0.0.0/10'
export const POD_CIDRS: readonly string[] = [POD_CIDR, SECONDARY_POD_CIDR]
/** No node gets this part of `POD_CIDR`, because it has the address of the default client of `cluster.traffic`. */
export const DEFAULT_CLIENT_CIDR = '10.244.255.0/24'
