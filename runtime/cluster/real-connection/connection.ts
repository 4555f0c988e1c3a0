/**
 * The boundary between a `Cluster` and a real Kubernetes cluster. The simulator does no I/O, so an entry point for
 * Node.js supplies the connection. Everything that crosses this boundary calls the test's namespace by the test's own
 * name for it, which is `RealConnection.namespace`.
 */
import type { ApiResponse } from '#protocol/api'
import type { KubectlCommandLine } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import type { AdminRequest } from '../commands/command-effects.ts'
import type { KubectlResult } from '../commands/kubectl-result.ts'

/** Pods with this label send the requests of a test. They are left out of every list and watch. */
export const CLIENT_POD_LABEL = 'kube-orrery/client'

/** Where a test runs. */
export interface RealServer {
  /** The name of the kubeconfig context. */
  readonly context: string
  /** The `gitVersion` of the API server, such as `v1.34.3`. */
  readonly version: string
}

/** A resource that can be listed and watched, in the version that the server prefers. Upstream: `metav1.APIResource`. */
export interface DiscoveredResource {
  /** Empty for the core group. */
  readonly group: string
  readonly version: string
  /** The further versions in which the server offers it, which manifests may use. Default: none. */
  readonly otherVersions?: readonly string[]
  readonly kind: string
  readonly plural: string
  readonly singular: string
  readonly shortNames: readonly string[]
  readonly namespaced: boolean
}

export type ResourceReference = Pick<DiscoveredResource, 'group' | 'version' | 'kind' | 'plural' | 'namespaced'>

/** Something that has happened on the real cluster. Objects have their kind, and the server's `resourceVersion`. */
export type RealEvent =
  /** A write. The writes of one resource are in order, but those of different resources may not be. */
  | {
      readonly type: 'write'
      readonly resource: ResourceReference
      readonly object: ApiObject
      readonly isDeleted: boolean
    }
  /** A watch could not resume, so writes may have been missed. `objects` replaces all objects of the resource. */
  | { readonly type: 'relist'; readonly resource: ResourceReference; readonly objects: readonly ApiObject[] }
  /** The server has answered and every watch is connected. This is sent about every two seconds. */
  | { readonly type: 'heartbeat' }
  /** The objects are outdated until the next heartbeat. The events that the interruption has delayed follow that. */
  | { readonly type: 'interruption' }
  /** A line of the standard output of a command that was started with `streams`. */
  | { readonly type: 'line'; readonly id: number; readonly line: string }
  /** The end of a command. It follows the command's writes to every watched resource. */
  | { readonly type: 'exit'; readonly id: number; readonly result: KubectlResult }
  /** The response to a request, whatever its code. It follows the request's writes to every watched resource. */
  | { readonly type: 'response'; readonly id: number; readonly response: ApiResponse }

/** `atMs` is the time of arrival, in milliseconds since `epochMs`. It never decreases. */
export type TimedRealEvent = RealEvent & { readonly atMs: number }

export interface StartOptions {
  /** Whether each line of the standard output becomes an event. Default false. */
  readonly streams?: boolean
  /** Whether the input and the lines carry encoded messages, whose lengths a translation would break. Default false. */
  readonly isEncoded?: boolean
}

/**
 * One fresh namespace of a real cluster. Every method blocks for a limited time at most. Each but `close` throws a
 * `RealClusterError` when the connection has failed, or when the test has asked for something that is refused.
 */
export interface RealConnection {
  readonly server: RealServer
  /** What the test calls its namespace: the cluster option `namespace`, or `default`. The real name is random. */
  readonly namespace: string
  /** The Unix time at which the namespace was ready, in milliseconds. */
  readonly epochMs: number
  readonly resources: readonly DiscoveredResource[]
  /** The real time since `epochMs`, in milliseconds. The cluster's clock lags behind it while the script computes. */
  readonly elapsedMs: number
  /** Returns the next event if it arrives by `untilMs`, in milliseconds since `epochMs`. Otherwise it blocks until then. */
  receive(untilMs: number): TimedRealEvent | undefined
  /** Returns the present objects of a resource. Each later write becomes an event. Call it once for each resource. */
  watch(resource: ResourceReference): readonly ApiObject[]
  /** Returns the present objects of a resource, from a consistent read. */
  list(resource: ResourceReference): readonly ApiObject[]
  /** Starts the real kubectl with the test's ServiceAccount. `id` is any number that has not been used yet. */
  start(id: number, command: KubectlCommandLine, options?: StartOptions): void
  /**
   * Starts the real Helm likewise. Its objects are not translated, so run an installation or upgrade with
   * `--dry-run=server --output=json` first: a plan that reaches outside the namespace is refused in place of its `exit`.
   */
  startHelm(id: number, args: readonly string[]): void
  /** Replaces the real name of the namespace with the test's name for it. */
  restoreNamespace(text: string): string
  /** Ends a command as Ctrl-C would. Its `exit` follows, with what it has printed. */
  interrupt(id: number): void
  /** Sends an API request with the test's ServiceAccount. */
  send(id: number, resource: ResourceReference, request: AdminRequest): void
  /** Throws unless the controller manager and the scheduler have been leading since the start, if they have Leases. */
  confirmLeaders(): void
  /** Ends all commands and watches, and deletes the namespace. Further calls do nothing. */
  close(): void
}

/** Thrown when a test cannot be judged on a real cluster. The test is then inconclusive, even if it catches this error. */
export class RealClusterError extends Error {
  override name = 'RealClusterError'
}
