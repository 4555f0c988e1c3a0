/** The node IPAM controller assigns pod CIDRs to nodes (pkg/controller/nodeipam). */

import type { ControllerDescriptor } from '#client/controller/definition'
import { type ControllerRegistration, defineStandaloneController } from '#client/controller/registration'
import { DEFAULT_CLIENT_CIDR, POD_CIDR, SECONDARY_POD_CIDR } from '#protocol/pod-network'
import { type ClusterCidrConfig, createNodeIpamMachine } from './node-ipam.ts'
import { nodeRangeMachine } from './node-range.ts'

const nodeIpamDescriptor: ControllerDescriptor = {
  name: 'node-ipam',
  component: 'cidrAllocator',
  serviceAccount: 'node-controller',
  caches: [{ resource: 'nodes' }],
}
/** Registers the controller with a custom `--cluster-cidr` and node mask size. */
export const createNodeIpamRegistration = (ranges: ClusterCidrConfig): ControllerRegistration =>
  defineStandaloneController(nodeIpamDescriptor, createNodeIpamMachine(ranges), nodeRangeMachine)
export const nodeIpamRegistration: ControllerRegistration = createNodeIpamRegistration({
  range: POD_CIDR,
  secondaryRange: SECONDARY_POD_CIDR,
  reserved: DEFAULT_CLIENT_CIDR,
  bits: 24,
})
