/** Registers the controller that evicts pods from nodes with NoExecute taints (pkg/controller/tainteviction). */
import type { ControllerDescriptor } from '#client/controller/definition'
import { type ControllerRegistration, defineStandaloneController } from '#client/controller/registration'
import { podEvictionMachine } from './pod-eviction.ts'
import { taintEvictionControllerMachine } from './taint-eviction.ts'

const taintEvictionDescriptor: ControllerDescriptor = {
  name: 'taint-eviction',
  serviceAccount: 'node-controller',
  caches: [{ resource: 'nodes' }, { resource: 'pods', indexes: ['node'] }],
}
export const taintEvictionRegistration: ControllerRegistration = defineStandaloneController(
  taintEvictionDescriptor,
  taintEvictionControllerMachine,
  podEvictionMachine,
)
