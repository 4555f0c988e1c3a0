/**
 * Actor addresses, which identify an actor by role and host. The runtime needs the host even if no actor has the
 * address, because a host that is up refuses the request, and one that is off does not respond.
 */

/**
 * The name of an actor, stable across restarts: `role/host`, or `role/host/path` for nested actors. Examples:
 * `kubelet/node-1`, `deployment-controller/cp-1/default/web`.
 */
export type Address = string

/** Returns the host segment of an address: `node-1` for `kubelet/node-1`. */
export function getAddressHost(address: Address): string {
  const start = address.indexOf('/') + 1
  const end = address.indexOf('/', start)
  return end < 0 ? address.slice(start) : address.slice(start, end)
}

/** Returns the address with another host segment. */
export const withAddressHost = (address: Address, host: string): Address => address.split('/').with(1, host).join('/')
