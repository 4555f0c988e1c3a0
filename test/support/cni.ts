/** The commands of the `bridge` plugin that the recordings contain, but that no simulated runtime sends. */
import type { CniAddResult, CniAttachments, CniNetworkConfig } from '#machines/node/cni/bridge'

const CONTAINER_INTERFACE = 'eth0'

/**
 * CNI CHECK: verifies that the interfaces and IPs returned by ADD still exist.
 *
 * @returns An error message, or undefined.
 */
export function runCniCheck(
  { bridge }: CniNetworkConfig,
  { interfaces, byAddress }: CniAttachments,
  container: string,
  prevResult: Pick<CniAddResult, 'interfaces' | 'ips'>,
): string | undefined {
  if (!prevResult.interfaces.includes(bridge) || !prevResult.interfaces.includes(CONTAINER_INTERFACE))
    return 'Interface name missing '
  if (!interfaces.has(container)) return `interface ${CONTAINER_INTERFACE} not found`
  const missing = prevResult.ips.find(({ ip }) => byAddress.get(ip) !== container)
  return missing === undefined ? undefined : `host-local: Failed to find address added by container ${container}`
}

/** The response to the CNI VERSION command. */
export const CNI_VERSION_INFO = {
  cniVersion: '1.0.0',
  supportedVersions: ['0.1.0', '0.2.0', '0.3.0', '0.3.1', '0.4.0', '1.0.0'],
}
