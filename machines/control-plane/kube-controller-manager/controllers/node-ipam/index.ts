/** The node IPAM controller assigns pod CIDRs to nodes (pkg/controller/nodeipam). */
import type { ControllerDescriptor } from '#client/controller/definition'
import { type ControllerRegistration, defineStandaloneController } from '#client/controller/registration'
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
  range: '10.244.0.0/16',
  bits: 24,
})
