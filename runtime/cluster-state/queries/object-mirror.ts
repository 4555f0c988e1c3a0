/** The objects of a real cluster, as queries and the test engine see them. See docs/decisions/0050-a-real-cluster-is-a-cluster-without-actors.md. */
import type { ApiProfile, ResourceInfo } from '#api/schema/schema'
import type { MvccStore } from '#machines/control-plane/etcd/mvcc/store'

/** Each `RealClusterError` that a method throws also ends the running test, so that a `catch` cannot hide it. */
export interface ObjectMirror {
  readonly profile: ApiProfile
  /** What the test calls the only namespace that is mirrored. */
  readonly namespace: string
  /** Its revisions count the writes that have arrived. They are unrelated to the objects' `resourceVersion`. */
  readonly store: MvccStore
  /** The resources that are mirrored so far. */
  readonly resources: readonly ResourceInfo[]
  /** When every watch was last known to be connected, on the cluster's clock. */
  readonly lastHeartbeatMs: number
  /** Whether that was recently. */
  readonly isConnected: boolean
  /** The first refusal or failure of the connection. */
  readonly firstError: Error | undefined
  /** While this is set, the `pods` of a new view can be read by name, but not by listing the view's fields. */
  hidesViewPods: boolean
  /**
   * Mirrors a resource unless it is mirrored already, and returns the first revision of `store` that has its objects.
   *
   * @throws {RealClusterError} When the objects cannot be mirrored, as those of another namespace cannot.
   */
  prepareRead(resource: ResourceInfo, namespace?: string, name?: string): number
  /** Calls `read`, and also returns the names of the resources that it has read. */
  trackReads<T>(read: () => T): { readonly result: T; readonly resources: readonly string[] }
  /** Calls `read`, whose queries are answered by new lists from the server. The mirror does not change. */
  withFreshLists<T>(read: () => T): T
  /** Returns one of the resources whose watch has turned out, after `sinceMs`, to have possibly missed writes. */
  findGap(sinceMs: number, resources: Iterable<string>): string | undefined
  /** @throws {RealClusterError} When `findGap` finds a resource. The message starts with `subject`. */
  requireEveryWrite(subject: string, sinceMs: number, resources: Iterable<string>): void
  /**
   * Blocks until the next heartbeat. The clock and the objects do not change.
   *
   * @throws {RealClusterError} When the watches may be disconnected at the clock's present time.
   */
  confirmConnection(): void
  /** @throws {RealClusterError} Always. It says that `feature` needs the simulator, or else gives `advice`. */
  refuse(feature: string, advice?: string): never
}
