/** The node lifecycle controller monitors node health (pkg/controller/nodelifecycle). */
import type { ControllerDescriptor } from '#client/controller/definition'
import { type ControllerRegistration, defineStandaloneController } from '#client/controller/registration'
import { nodeHealthMachine } from './node-health.ts'
import { LEASES_RESOURCE, nodeLifecycleControllerMachine } from './node-lifecycle.ts'

export const nodeLifecycleDescriptor: ControllerDescriptor = {
  name: 'node-lifecycle',
  component: 'node-controller',
  serviceAccount: 'node-controller',
  caches: [
    { resource: 'nodes' },
    { resource: 'pods', indexes: ['node'] },
    { resource: LEASES_RESOURCE, only: 'deletions' },
  ],
}
export const nodeLifecycleRegistration: ControllerRegistration = defineStandaloneController(
  nodeLifecycleDescriptor,
  nodeLifecycleControllerMachine,
  nodeHealthMachine,
)
