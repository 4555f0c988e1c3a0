/** Messages within one client process: informer cache updates, syncs, leader election and Event recording. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActorAddress,
  type Address,
  defineActor,
  defineChildActor,
  type Exchange,
  type PeriodicOptions,
  type Recipient,
} from '#actor-model/contract'
import type { ApiClientAddress, ApiServerAddress, UserInfo } from './api.ts'
import type { ApiObject, ObjectReference, ObjectTypeByResource, ResourceName } from './objects.ts'

/**
 * The secondary indexes a reflector can maintain.
 *
 * - `owner`: by the UID of the controller owner. Orphans are under `orphanIndexKey(namespace)`, so adoption needs no
 *   namespace scan.
 * - `node`: by node name.
 * - `purpose`: PersistentVolumes by the claim they reference, or else by storage class (`getVolumeIndexKey`).
 */
export type CacheIndexName = 'owner' | 'node' | 'purpose'
/** Returns the key under which the `owner` index holds a namespace's objects that have no controller. */
export const orphanIndexKey = (namespace: string | undefined): string => `/${namespace ?? ''}`

/** A reflector's immutable snapshot of one resource. It may be stale but is never partial. */
export interface InformerCache<T extends ApiObject = ApiObject> {
  /** A short label such as `pods@123`, which is logged instead of this large value. */
  readonly view: string
  readonly resourceVersion: string
  readonly objects: SortedMap<T>
  readonly indexes: Readonly<Partial<Record<CacheIndexName, SortedMap<SortedMap<T>>>>>
}
/** The informer caches of one process, by resource name. A cache is present once it has synced. */
export type InformerCaches = {
  readonly [R in keyof ObjectTypeByResource]?: InformerCache<ObjectTypeByResource[R]>
} & Readonly<Record<ResourceName, InformerCache | undefined>>

/** A change to one cached object. `previous` is undefined for an addition, `current` for a deletion. */
export interface CacheDelta<T extends ApiObject = ApiObject> {
  readonly key: string
  readonly previous: T | undefined
  readonly current: T | undefined
}
/**
 * Notifies a subscriber of a cache update. The first notification sets `isInitialList` and has a delta for every
 * object.
 */
export interface InformerCacheChanged {
  readonly type: 'cache.changed'
  readonly resource: ResourceName
  readonly cache: InformerCache
  readonly deltas: readonly CacheDelta[]
  readonly isInitialList: boolean
}

/** A call for a reflector's current cache, used by actors that do not subscribe to every change. */
export interface InformerCacheRequest {
  readonly type: 'cache.request'
}
export interface InformerCacheResponse {
  readonly type: 'cache.response'
  readonly resource: ResourceName
  readonly cache: InformerCache
}

/** Input of the `reflector` machine. */
export interface ReflectorInput {
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
  readonly resource: ResourceName
  readonly namespace?: string | undefined
  readonly fieldSelector?: string | undefined
  readonly labelSelector?: string | undefined
  readonly indexes: readonly CacheIndexName[]
  readonly subscribers: readonly CacheSubscriber[]
  /** Is told when the API server rejects the first list, like client-go's `WatchErrorHandler`. */
  readonly errorHandler?: Recipient<InitialListFailed>
}
export interface InitialListFailed {
  readonly type: 'list.failed'
  readonly code: number
  readonly message: string
}
export interface CacheSubscriber {
  readonly to: Recipient<InformerCacheChanged>
  /**
   * Limits which changes the subscriber receives.
   *
   * - `deletions`: deletions only (the Deployment controller's pod handler).
   * - `existence`: additions and deletions.
   * - `terminations`: deletions, and pods that terminate, are resized or gain a deadline.
   * - `ownership`: changes that affect owners and dependents (the garbage collector).
   * - `placement`: nodes added or removed, and changes to their labels or taints.
   * - `pods-with-claims`: pods that use PersistentVolumeClaims.
   * - `pods-with-resource-claims`: pods that use ResourceClaims.
   * - `nodes-with-volumes`: nodes added or removed, nodes with attached volumes, and changes to who attaches them.
   * - `initial-list`: the initial list only; the subscriber requests the cache on demand.
   * - `{ controlledBy }`: objects controlled by that kind, and orphans it could adopt.
   */
  readonly only?:
    | 'deletions'
    | 'existence'
    | 'terminations'
    | 'ownership'
    | 'placement'
    | 'pods-with-claims'
    | 'pods-with-resource-claims'
    | 'nodes-with-volumes'
    | 'initial-list'
    | { readonly controlledBy: string }
}

/** Input of every `<name>-controller` machine. */
export interface ControllerInput {
  readonly apiserver: ApiClientAddress
  readonly user: UserInfo
  readonly recorder: EventRecorderAddress
  /** Address prefix of the process's reflectors, which are at `<reflectors>/<resource>`. */
  readonly reflectors: string
  /** The controller's own settings, as plain data. Its object actors receive them too. */
  readonly config?: unknown
}
/**
 * Input of a controller that starts its own reflectors. `informers` gives their API server and user; watches are not
 * rate-limited.
 */
export interface InformerInput extends ControllerInput {
  readonly informers: Pick<ReflectorInput, 'apiserver' | 'user'>
}
/** Input that a controller passes to the actor that reconciles one object. */
export interface ObjectReconcilerInput extends ControllerInput {
  readonly key: string
  readonly supervisor: Recipient<SyncFinished>
}

/** Makes an object actor reconcile its object against the given informer caches. */
export interface SyncRequested {
  readonly type: 'sync.requested'
  readonly view: InformerCaches
}
/**
 * The result of a sync: `done`, `failed` (retry with backoff) or `gone` (the object actor has stopped), with an
 * optional requeue delay.
 */
export interface SyncFinished {
  readonly type: 'sync.finished'
  readonly key: string
  readonly outcome: 'done' | 'failed' | 'gone'
  readonly requeueAfterMs?: number
  /** Declares the requeue a periodic timer. */
  readonly periodic?: PeriodicOptions
}

/** Input of the `leader-elector` machine. */
export interface LeaderElectorInput {
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
  /** Name of the Lease in kube-system. */
  readonly lease: string
  /** The holder identity; `<host>_<uuid>` upstream. */
  readonly identity: string
  /** The actor that receives `leadership.gained` and `leadership.lost`. */
  readonly notify: Recipient<LeadershipGained | LeadershipLost>
  readonly recorder: EventRecorderAddress
}
export interface LeadershipGained {
  readonly type: 'leadership.gained'
}
export interface LeadershipLost {
  readonly type: 'leadership.lost'
}

/** Input of the `event-recorder` machine. */
export interface EventRecorderInput {
  readonly apiserver: ApiClientAddress
  readonly user: UserInfo
  /** `source.component`: `deployment-controller`, `kubelet`. */
  readonly component: string
  /** `source.host`, for kubelets. */
  readonly host?: string
  /** The reporting instance of Events that have an action, such as `default-scheduler-cp-1`. */
  readonly instance?: string
  /** Lets only one Event of each reason pass for an object in five minutes, as the cluster autoscaler does. */
  readonly dropsRepeats?: boolean
}
/** Makes an event recorder write a Kubernetes Event about an object. */
export interface RecordEventMessage {
  readonly type: 'event.record'
  readonly involvedObject: ObjectReference
  readonly kind: 'Normal' | 'Warning'
  readonly reason: string
  readonly message: string
  /** The action being taken. If set, the Event is written in the events.k8s.io format. */
  readonly action?: string
  readonly related?: ObjectReference
}

export interface ReflectorProtocol {
  readonly machine: 'reflector'
  readonly input: ReflectorInput
  readonly calls: Exchange<InformerCacheRequest, InformerCacheResponse>
}
export const reflectorActor = defineActor<ReflectorProtocol, [host: string, process: string, resource: string]>(
  'reflector',
)

/** Returns the address of the reflector of a `fromWatch` actor. */
export const getChildReflectorAddress = (watch: Address) =>
  defineChildActor<ReflectorProtocol>().under(watch, 'reflector')

/** Returns the common prefix of the addresses of a process's reflectors. See {@link getSharedReflectorAddress}. */
export const getReflectorPrefix = (host: string, process: string): string =>
  [reflectorActor.role, host, process].join('/')
export const getSharedReflectorAddress = (prefix: string, resource: ResourceName): ActorAddress<ReflectorProtocol> =>
  [prefix, resource].join('/')

export interface EventRecorderProtocol {
  readonly machine: 'event-recorder'
  readonly input: EventRecorderInput
  readonly events: RecordEventMessage
}
export const eventRecorderActor = defineActor<EventRecorderProtocol, [host: string, component: string]>(
  'event-recorder',
)

export type EventRecorderAddress = ActorAddress<EventRecorderProtocol>

export interface LeaderElectorProtocol {
  readonly machine: 'leader-elector'
  readonly input: LeaderElectorInput
}
export const leaderElectorActor = defineActor<LeaderElectorProtocol, [host: string, lease: string]>('leader-elector')

/** A controller's supervisor. Its machine id, such as `deployment-controller`, is also its role. */
export interface ControllerProtocol {
  readonly machine: string
  readonly input: ControllerInput
  readonly events: InformerCacheChanged
}
export const getControllerAddress = (machine: string, host: string): ActorAddress<ControllerProtocol> =>
  [machine, host].join('/')

/** The actor of one object, under its controller's address. Each controller has its own machine for it. */
export interface ObjectReconcilerProtocol {
  readonly machine: string
  readonly input: ObjectReconcilerInput
  readonly events: SyncRequested
}
export const objectReconcilerActor = defineChildActor<ObjectReconcilerProtocol>()
