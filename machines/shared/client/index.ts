/**
 * The framework of the built-in controllers, for writing a statechart per object.
 *
 * @module kube-orrery/controller
 */

export type * from '#protocol/api'
export type * from '#protocol/cache'
export type {
  ControllerDefinition,
  ControllerDescriptor,
  EnqueueRequest,
  InformerSubscription,
} from './controller/definition.ts'
export { newControllerRef } from './controller/owner-references.ts'
export { isPodActive } from './controller/pod-utils.ts'
export { type ControllerRegistration, defineQueueController } from './controller/registration.ts'
export { finishSync, recordEvent } from './controller/sync.ts'
export * as requests from './requests.ts'
