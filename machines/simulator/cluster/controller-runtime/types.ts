/** The types of `defineController`, named as in sigs.k8s.io/controller-runtime. */

import type { CustomResourceOptions } from '#api/schema/custom-resource'
import type { ExternalClient, ExternalSystem } from '#cluster-core/external-systems/types'
import type { NamespaceOptions } from '#cluster-core/names/object-name'
import type { SelectorOptions } from '#cluster-core/names/selection'
import type {
  Manifest,
  NameWithKind,
  ObjectOfName,
  ResourceTypes,
  VersionedManifest,
} from '#cluster-core/queries/resource-types'
import type { Status } from '#protocol/api'
import type { ApiObject, Pod } from '#protocol/objects'
import type { Duration, DurationText } from '#runtime/base/options/duration'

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
 * The API client of a reconcile. Watched resources are read from informer caches, which can be stale; other reads and
 * all writes go to the API server and take simulated time. Results are copies that may be modified. The namespace
 * defaults to that of the reconciled object. A failed request throws an {@link ApiError}. An unknown option throws a
 * `UsageError`, and so does a missing namespace if the reconciled object has none.
 */
export interface ControllerClient {
  /** Returns undefined if the object does not exist. It takes the same names as `cluster.get`. */
  get<R extends keyof ResourceTypes>(
    resource: R,
    name: string,
    options?: NamespaceOptions,
  ): ResourceTypes[R] | undefined
  get<T extends ApiObject = CustomObject>(resource: string, name: string, options?: NamespaceOptions): T | undefined
  get<Name extends NameWithKind>(name: Name, options?: NamespaceOptions): ObjectOfName<Name> | undefined
  get<T extends ApiObject = CustomObject>(object: T | NameWithKind, options?: NamespaceOptions): T | undefined
  /** A custom resource whose definition the controller does not have can be selected only by labels and `metadata`. */
  list<R extends keyof ResourceTypes>(resource: R, options?: ClientListOptions): ResourceTypes[R][]
  list<T extends ApiObject = CustomObject>(resource: string, options?: ClientListOptions): T[]
  create(object: VersionedManifest): ApiObject
  /** Server-side apply with forced ownership. The field manager is the controller's name. */
  apply(object: VersionedManifest): ApiObject
  /** Fails with `Conflict` if the object has changed since it was read. Sets the argument's `resourceVersion`. */
  update<T extends ApiObject>(object: T): T
  update(object: Manifest): ApiObject
  /** As `update`, for the status subresource. */
  updateStatus<T extends ApiObject>(object: T): T
  updateStatus(object: Manifest): ApiObject
  /** As `update`, for the resize subresource (Kubernetes 1.33). Only CPU and memory may change. */
  resize(pod: Pod): Pod
  /** Sends a JSON merge patch. */
  patch<T extends ApiObject>(object: T, patch: object): T
  patch(object: Manifest, patch: object): ApiObject
  /** Succeeds if the object is already gone. */
  delete(object: ApiObject, options?: DeleteOptions): void
  /** Creates an Eviction. Fails with code 429 if a PodDisruptionBudget forbids it, and with `NotFound` if the pod is gone. */
  evict(pod: Pod, options?: DeleteOptions): void
  /** Creates a Binding, as a scheduler does. Fails with `Conflict` if the pod has a node. */
  bind(pod: Pod, node: string): void
  /** Reads the scale subresource from the API server. Fails with `NotFound` if the object or the subresource is missing. */
  getScale(object: ApiObject): Scale
  /** Updates the scale subresource. With the result of `getScale`, fails with `Conflict` if the object has changed since. */
  updateScale(object: ApiObject, scale: Scale | Pick<Scale, 'spec'>): Scale
  /** Updates the object, unless it has the finalizer already. */
  addFinalizer(object: ApiObject, finalizer: string): void
  /** Updates the object, unless it lacks the finalizer. */
  removeFinalizer(object: ApiObject, finalizer: string): void
}

/** The second argument of `reconcile`. */
export interface ReconcileContext {
  readonly client: ControllerClient
  /**
   * Returns the calls of a system outside Kubernetes. Each happens once and takes simulated time. It throws what the
   * system's function throws, or an `ExternalCallError` after a fault.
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
   * Like `console.log`, but prints once, although the function is run again after each API response. In Node.js, the
   * values of Secrets are redacted.
   */
  log(...values: unknown[]): void
  /** Records an Event about the reconciled object. */
  recordEvent(type: 'Normal' | 'Warning', reason: string, message: string): void
}

/** controller-runtime's `reconcile.Result`. */
export interface ReconcileResult {
  /** Reconciles again with exponential backoff. */
  readonly requeue?: boolean
  readonly requeueAfter?: Duration
}

/** A custom resource in short. Defaults: `v1`, namespaced, a status subresource, no schema, the regular plural. */
export type CustomResourceSummary = Pick<CustomResourceOptions, 'group' | 'kind'> & Partial<CustomResourceOptions>

/** The argument of {@link defineController}. */
export interface ControllerOptions<T extends ApiObject> {
  /**
   * Names the component and the field manager. With `'website'` or `'website-controller'`, both spellings select the
   * component in faults, `cluster.actor` and diagrams. Default: derived from `for`.
   */
  readonly name?: string
  /**
   * The resource to reconcile. A summary or a CustomResourceDefinition object is served by the cluster from the start.
   * A name refers to a built-in resource (`configmaps`) or to a CRD that you apply (`websites.example.com`).
   */
  readonly for: string | CustomResourceSummary | Manifest
  /** Resources whose changes reconcile the object in their controller reference. */
  readonly owns?: readonly string[]
  /** Other resources to watch. Each function returns the keys to reconcile: `namespace/name`, or `name` if cluster-scoped. */
  readonly watches?: Readonly<Record<string, (object: ApiObject) => readonly string[]>>
  /** Filters updates of the reconciled resource. Default: every update is reconciled. */
  readonly predicate?: (previous: T, current: T) => boolean
  /** Default 1. */
  readonly maxConcurrentReconciles?: number
  /**
   * Reconciles one existing object; use a finalizer to act on deletion. A thrown error is recorded as a Warning Event
   * and retried with backoff, but a TypeError, RangeError or ReferenceError is a crash, and a failed assertion
   * fails the test.
   *
   * The function must be synchronous and depend only on its arguments. After each response it is called again from
   * the start, and earlier requests return their recorded results. This is how a reconcile in progress can be forked.
   */
  readonly reconcile: (object: T, context: ReconcileContext) => ReconcileResult | undefined | void
}

/** A failed API request. */
export class ApiError extends Error {
  override name = 'ApiError'
  /** The HTTP status code, or 0 if no response arrived. The request may then have succeeded. */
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
