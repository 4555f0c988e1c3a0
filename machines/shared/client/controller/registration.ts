/** A controller registration pairs a controller's descriptor with its machines. */

import type { AnyStateMachine } from 'xstate'
import type { CustomResourceOptions } from '#api/schema/custom-resource'
import type { Features } from '#api/versions/features'
import { createControllerMachine } from './controller.ts'
import type { ControllerDefinition, ControllerDescriptor } from './definition.ts'

/** A controller for the `controllers` option of a cluster, as `defineController` returns it. */
export interface ControllerRegistration {
  readonly descriptor: ControllerDescriptor
  /** The machines to register with the runtime: `<name>-controller` and those it spawns. */
  readonly machines: readonly AnyStateMachine[]
  /** Custom resources that a cluster with this controller serves from the start. */
  readonly resources?: readonly CustomResourceOptions[]
  /** Returns a replacement for one of `machines` that may call the external systems with these names. */
  readonly bindExternalSystems?: (names: readonly string[]) => AnyStateMachine
}

/** Builds the registration of a work queue controller and its object machines. */
export const defineQueueController = (
  controller: ControllerDefinition,
  ...objectMachines: readonly AnyStateMachine[]
): ControllerRegistration => ({
  descriptor: controller,
  machines: [createControllerMachine(controller), ...objectMachines],
})

/** Builds the registration of a controller that supplies its own `<name>-controller` machine. */
export const defineStandaloneController = (
  descriptor: ControllerDescriptor,
  ...machines: readonly AnyStateMachine[]
): ControllerRegistration => ({ descriptor, machines })

/** Returns the controllers that run with these features. */
export const filterEnabledControllers = (
  controllers: readonly ControllerRegistration[],
  features: Features,
): ControllerRegistration[] => controllers.filter(({ descriptor }) => descriptor.isEnabled?.(features) ?? true)
