/** The operations that a model can perform on both a simulated and a real cluster. */

import type { Cluster } from '#cluster/cluster'
import type { Manifests } from '#cluster-core/queries/resource-types'
import type { ApiObject } from '#protocol/objects'

/** A wall clock. If the system under test has one in its `clock` field, its conditions are polled in real time. */
export interface ModelClock {
  /** Returns the milliseconds since an arbitrary fixed time. */
  now(): number
  sleep(durationMs: number): PromiseLike<unknown>
}

/** One namespace of a cluster. Return or await the result of an operation, because a real cluster is asynchronous. */
export interface ModelTarget {
  /** Runs `kubectl apply` on YAML text or objects. */
  apply(manifests: Manifests): void | PromiseLike<void>
  /** Runs `kubectl delete` on an object such as `deployment/web`, without waiting. */
  delete(object: string): void | PromiseLike<void>
  /** Lists the objects of a resource. It is synchronous, so that one condition serves both kinds of cluster. */
  get<T extends ApiObject>(resource: string): readonly T[]
  /** Deletes what was created in a real cluster. */
  close(): void | PromiseLike<void>
  /** The simulated cluster. Absent for a real cluster. */
  readonly cluster?: Cluster
  /** The wall clock for polling a real cluster. Absent for a simulated cluster. */
  readonly clock?: ModelClock
}

/** Returns the `default` namespace of a simulated cluster as a target. See also `createKubeconfigTarget`. */
export const createSimulatedTarget = (cluster: Cluster): ModelTarget => ({
  cluster,
  apply: (manifest) => cluster.apply(manifest),
  delete: (object) => void cluster.kubectl.delete(object, { namespace: 'default', wait: false }),
  get: <T extends ApiObject>(resource: string) => cluster.get<T>(resource, 'default'),
  close: () => undefined,
})
