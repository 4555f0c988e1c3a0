/** The types of `defineController`, named as in sigs.k8s.io/controller-runtime. */

import type { Duration, DurationText } from '#actor-model/options/duration'
import type { CustomResourceOptions } from '#api/schema/custom-resource'
import type { Status } from '#protocol/api'
import type { ApiObject, Pod } from '#protocol/objects'
import type { ExternalClient, ExternalSystem } from '#runtime/cluster-state/external-systems/types'
import type { NamespaceOptions } from '#runtime/cluster-state/names/object-name'
import type { SelectorOptions } from '#runtime/cluster-state/names/selection'
import type {
  Manifest,
  NameWithKind,
  ObjectOfName,
  ResourceTypes,
  VersionedManifest,
} from '#runtime/cluster-state/queries/resource-types'

/** An object of a custom resource, such as `CustomObject<{ replicas: number }, { ready: boolean }>`. */
export interface CustomObject<Spec = Record<string, unknown>, ObjectStatus = Record<string, unknown>>
  extends ApiObject {
  spec: Spec
  status?: ObjectStatus
}

/** Filters of {@link ControllerClient.list}. */
export interface ClientListOptions extends SelectorOptions {
  /** Default: the namespace of the reconciled object. Use `''` for all namespaces. */
  readonly namespace?: string
  /** Only objects whose controller reference points to this object. */
  readonly controlledBy?: ApiObject
}

/** The options of {@link ControllerClient.delete} and {@link ControllerClient.evict}, as in `metav1.DeleteOptions`. */
export interface DeleteOptions {
  /** The request fails with `Conflict` unless the stored object has these values. */
  readonly preconditions?: { readonly uid?: string | undefined; readonly resourceVersion?: string | undefined }
  /** What happens to dependents. Default: that of the resource, which is `Background` for all but a few, such as Jobs. */
  readonly propagationPolicy?: 'Orphan' | 'Background' | 'Foreground'
  /** Text such as `'30s'`; `'0s'` deletes a pod at once. Default: the pod's `terminationGracePeriodSeconds`. */
  readonly gracePeriod?: DurationText
}

/** The `scale` subresource of a workload: an `autoscaling/v1` Scale. */
export interface Scale extends ApiObject {
  /** The API omits `replicas` when it is 0. */
  spec: { replicas?: number }
  status?: { replicas: number; selector?: string }
}

/**
 * The Kubernetes API client that `reconcile` gets. It reads the resources that the controller watches from informer
 * caches, which can be stale. Other reads and all writes go to the API server, and take simulated time. Results are
 * copies, which you may modify. A failed request throws an {@link ApiError}.
 *
 * The default namespace is that of the reconciled object. If that object is cluster-scoped, omitting a required
 * namespace throws a `UsageError`.
 */
export interface ControllerClient {
  /** Returns one object, or undefined if it does not exist. It takes the same names as `cluster.get`. */
  get<R extends keyof ResourceTypes>(
    resource: R,
    name: string,
    options?: NamespaceOptions,
  ): ResourceTypes[R] | undefined
  get<T extends ApiObject = CustomObject>(resource: string, name: string, options?: NamespaceOptions): T | undefined
  get<Name extends NameWithKind>(name: Name, options?: NamespaceOptions): ObjectOfName<Name> | undefined
  get<T extends ApiObject = CustomObject>(object: T | NameWithKind, options?: NamespaceOptions): T | undefined
  /**
   * Lists the objects of a resource. If the controller was not given the definition of a custom resource, you can
   * select its objects only by labels and by the fields of `metadata`.
   */
  list<R extends keyof ResourceTypes>(resource: R, options?: ClientListOptions): ResourceTypes[R][]
  list<T extends ApiObject = CustomObject>(resource: string, options?: ClientListOptions): T[]
  /** Creates an object, and returns it as it was stored. Fails with `AlreadyExists` if the name is taken. */
  create(object: VersionedManifest): ApiObject
  /** Server-side apply with forced ownership. The field manager is the controller's name. */
  apply(object: VersionedManifest): ApiObject
  /**
   * Replaces an object, and updates the `resourceVersion` of the argument. Fails with `Conflict` if the object has
   * changed since it was read.
   */
  update<T extends ApiObject>(object: T): T
  update(object: Manifest): ApiObject
  /**
   * Replaces an object's status. Like `update`, it fails with `Conflict` if the object has changed since it was read.
   */
  updateStatus<T extends ApiObject>(object: T): T
  updateStatus(object: Manifest): ApiObject
  /**
   * Changes the CPU and memory of a running pod through the `resize` subresource (Kubernetes 1.33). Like `update`, it
   * fails with `Conflict` if the pod has changed since it was read.
   */
  resize(pod: Pod): Pod
  /** Sends a JSON merge patch. */
  patch<T extends ApiObject>(object: T, patch: object): T
  patch(object: Manifest, patch: object): ApiObject
  /** Deletes an object. It also succeeds if the object is already gone. */
  delete(object: ApiObject, options?: DeleteOptions): void
  /** Creates an Eviction. Fails with code 429 if a PodDisruptionBudget forbids it, and with `NotFound` if the pod is gone. */
  evict(pod: Pod, options?: DeleteOptions): void
  /** Creates a Binding, as a scheduler does. Fails with `Conflict` if the pod has a node. */
  bind(pod: Pod, node: string): void
  /** Reads the scale subresource from the API server. Fails with `NotFound` if the object or the subresource is missing. */
  getScale(object: ApiObject): Scale
  /** Updates the scale subresource. With the result of `getScale`, fails with `Conflict` if the object has changed since. */
  updateScale(object: ApiObject, scale: Scale | Pick<Scale, 'spec'>): Scale
  /** Adds a finalizer with an update request, unless the object has that finalizer already. */
  addFinalizer(object: ApiObject, finalizer: string): void
  /** Removes a finalizer with an update request, unless the object lacks that finalizer. */
  removeFinalizer(object: ApiObject, finalizer: string): void
}

/** The second argument of `reconcile`. */
export interface ReconcileContext {
  /** The client for the Kubernetes API. */
  readonly client: ControllerClient
  /**
   * Returns a client for a system outside Kubernetes, which you made with `defineExternalSystem`. Each call takes
   * simulated time, and is executed only once, even though `reconcile` is run again after each response. A call throws
   * whatever the system's function throws, or an `ExternalCallError` if a fault hits it.
   *
   * @throws {UsageError} When the system is not in the cluster's `externalSystems`.
   */
  external<Calls>(system: ExternalSystem<unknown, Calls>): ExternalClient<Calls>
  /** The simulated wall-clock time at which the reconcile began, in milliseconds since the epoch. */
  readonly nowMs: number
  /**
   * Makes the reconciled object the controller of `dependent`, and returns `dependent`.
   *
   * @throws {Error} When `dependent` has another controller, or is outside the namespace of a namespaced owner.
   */
  setControllerReference(dependent: Manifest): Manifest
  /**
   * Prints like `console.log`, but only once, even though `reconcile` is run again after each API response. In Node.js,
   * the values of Secrets are redacted.
   */
  log(...values: unknown[]): void
  /** Records an Event about the reconciled object. */
  recordEvent(type: 'Normal' | 'Warning', reason: string, message: string): void
}

/** What `reconcile` may return in order to be called again, like controller-runtime's `reconcile.Result`. */
export interface ReconcileResult {
  /** Reconciles again with exponential backoff. */
  readonly requeue?: boolean
  /** Reconciles the object again after this time, such as `'30s'`. */
  readonly requeueAfter?: Duration
}

/**
 * A short definition of a custom resource, which needs only `group` and `kind`. By default, the resource has the
 * version `v1`, a regular plural, a status subresource and no schema, and is namespaced.
 */
export type CustomResourceSummary = Pick<CustomResourceOptions, 'group' | 'kind'> & Partial<CustomResourceOptions>

/** The argument of {@link defineController}. */
export interface ControllerOptions<T extends ApiObject> {
  /**
   * The controller's name, which is also its field manager. If the name is `'website'` or `'website-controller'`, you
   * can use either spelling in faults, `cluster.actor` and diagrams. The default is derived from `for`.
   */
  readonly name?: string
  /**
   * The resource to reconcile. Give the name of a built-in resource (`configmaps`), or the name of a CRD that you apply
   * yourself (`websites.example.com`). Or give `{ group, kind }` or a CustomResourceDefinition object, and the cluster
   * serves that resource from the start.
   */
  readonly for: string | CustomResourceSummary | Manifest
  /**
   * The resources that the controller creates, such as `['configmaps']`. When such an object changes, the object in its
   * controller reference is reconciled.
   */
  readonly owns?: readonly string[]
  /**
   * Other resources to watch, each with a function that maps a changed object to the objects to reconcile. The function
   * returns their keys: `namespace/name`, or `name` for a cluster-scoped object.
   */
  readonly watches?: Readonly<Record<string, (object: ApiObject) => readonly string[]>>
  /**
   * Says whether an update of an object of the reconciled resource should cause a reconcile. By default, every update
   * does.
   */
  readonly predicate?: (previous: T, current: T) => boolean
  /** How many objects may be reconciled at the same time. Default 1. */
  readonly maxConcurrentReconciles?: number
  /**
   * Reconciles one existing object; use a finalizer to act on deletion. A thrown error is recorded as a Warning Event
   * and retried with backoff, but a TypeError, RangeError or ReferenceError is a crash, and a failed assertion fails
   * the test.
   *
   * The function must be synchronous and depend only on its arguments. After each response it is called again from the
   * start, and earlier requests return their recorded results.
   */
  readonly reconcile: (object: T, context: ReconcileContext) => ReconcileResult | undefined | void
}

/** A failed API request. */
export class ApiError extends Error {
  override name = 'ApiError'
  /** The HTTP status code, or 0 if no response arrived. With 0, the request may still have succeeded. */
  readonly code: number
  /** The Status reason, such as `NotFound`, `AlreadyExists` or `Conflict`, or why there is none, such as `RequestTimeout`. */
  readonly reason: string
  /** The API server's Status, which `isConflict`, `isNotFound` and the like read. Undefined if no response arrived. */
  readonly status: Status | undefined

  constructor(status: Status) {
    super(status.message)
    this.code = status.code
    this.reason = status.reason
    this.status = status.code === 0 ? undefined : status
  }
}
