/**
 * The framework of the built-in controllers, for writing a statechart per object.
 *
 * @module kube-orrery/controller
 */

export type {
  ApiRequest,
  ApiResponse,
  ApiVerb,
  ListResult,
  PatchType,
  RequestOptions,
  Status,
  Subresource,
  UserInfo,
} from '#protocol/api'
export type {
  CacheDelta,
  CacheIndexName,
  InformerCache,
  InformerCaches,
  ObjectReconcilerInput,
  SyncFinished,
  SyncRequested,
} from '#protocol/cache'
export type {
  ControllerDefinition,
  ControllerDescriptor,
  EnqueueRequest,
  InformerSubscription,
} from './controller/definition.ts'
export { isPodActive } from './controller/pod-utils.ts'
export { type ControllerRegistration, defineQueueController } from './controller/registration.ts'
export { finishSync, recordEvent } from './controller/sync.ts'
export * as requests from './requests.ts'
