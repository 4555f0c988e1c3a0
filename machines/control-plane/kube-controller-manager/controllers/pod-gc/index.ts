/** Registers the pod garbage collector (pkg/controller/podgc). */
import type { ControllerDescriptor } from '#client/controller/definition'
import { type ControllerRegistration, defineStandaloneController } from '#client/controller/registration'
import { podGarbageCollectorControllerMachine } from './pod-gc.ts'

const podGcDescriptor: ControllerDescriptor = {
  name: 'pod-garbage-collector',
  serviceAccount: 'pod-garbage-collector',
  caches: [{ resource: 'pods', indexes: ['node'] }, { resource: 'nodes' }],
}
export const podGcRegistration: ControllerRegistration = defineStandaloneController(
  podGcDescriptor,
  podGarbageCollectorControllerMachine,
)
