/** Types shared by cluster IP and node port allocation. */

import type { Service } from '#protocol/objects'
import type { WriteRejection } from '../registry/attempt.ts'

export type ServiceSpec = Service['spec']

/** The cluster IPs and node ports in use by other Services. A node port is taken for all protocols. */
export interface AllocatedIpsAndPorts {
  readonly addresses: ReadonlySet<string>
  readonly ports: ReadonlySet<number>
}

export type ServiceAllocationResult = ServiceSpec | WriteRejection
