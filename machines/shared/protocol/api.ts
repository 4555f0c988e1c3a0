/**
 * Messages exchanged with an API server. A request is a call that returns `api.response`; a watch is a stream of
 * `watch.events`. Simulated clients and a real kubectl (through the HTTP gateway) use the same messages.
 */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { ActorAddress, Exchange } from '#actor-model/contract'
import type { HttpResponse } from './network.ts'
import type { ApiObject, ResourceName } from './objects.ts'
import type { HttpMessage } from './packet.ts'
import type { LogLine } from './workload.ts'

export type ApiVerb = 'get' | 'list' | 'watch' | 'create' | 'update' | 'patch' | 'delete' | 'deletecollection'
export type Subresource =
  | 'status'
  | 'scale'
  | 'binding'
  | 'eviction'
  | 'token'
  | 'finalize'
  | 'approval'
  | 'ephemeralcontainers'
  | 'resize'
  | 'log'
  | 'exec'
  | 'attach'
  | 'portforward'
  | 'proxy'

/** The authenticated user, such as `system:kube-scheduler`, `system:node:node-1` or `kubernetes-admin`. */
export interface UserInfo {
  readonly name: string
  readonly groups: readonly string[]
  readonly uid?: string
  readonly extra?: Readonly<Record<string, readonly string[]>>
}

/** A request to the Kubernetes API, after authentication and URL parsing. */
export interface ApiRequest {
  readonly type: 'api.request'
  readonly user: UserInfo
  readonly verb: ApiVerb
  readonly resource: ResourceName
  /** The API version the client uses, if it differs from the storage version, such as `events.k8s.io/v1`. */
  readonly apiVersion?: string
  readonly subresource?: Subresource
  readonly namespace?: string
  /** Absent for list, watch and deletecollection, and for a create with `generateName`. */
  readonly name?: string
  /**
   * The request body: the object to create or update, the patch, or a subresource's Binding, Eviction, Scale,
   * TokenRequest or PodLogOptions.
   */
  readonly body?: unknown
  readonly patchType?: PatchType
  readonly options?: RequestOptions
  /**
   * The User-Agent header. It is set, possibly to `''`, for clients outside the simulation, and undefined for all
   * others.
   */
  readonly userAgent?: string
  /** Set if a Helm command of the test sends the request. */
  readonly helmCommand?: {
    /** The command line, which is redacted if it `hasCredentials`. */
    readonly line: string
    readonly hasCredentials: boolean
    /**
     * The credentials among the chart's values that no earlier request has carried. They are redacted in replay files.
     */
    readonly secretValues?: readonly string[]
    /** Whether this is the command's first request. */
    readonly isStart: boolean
    /** Whether the request belongs to a rollback, which a failed upgrade may have begun. */
    readonly isRollback?: true
    /**
     * Set on the first request with which a failed Helm command undoes its changes. The value is a Helm command that
     * would do the same.
     */
    readonly undoLine?: string
  }
  /** Set on a watch that your own Node.js program in a pod has opened. */
  readonly isFromProgram?: true
  /**
   * Asks the API server to include its warnings in the response. They are left out by default, because the cluster's
   * own components ignore them.
   */
  readonly wantsWarnings?: true
  /** Set by the API server on a request that it sends to itself while it calls webhooks. */
  readonly isFromWebhookHandler?: true
  /**
   * Set by the `stale-list` fault on a watch that begins with a list. The watch's initial events then show the objects
   * at this earlier revision.
   */
  readonly staleRevision?: number
}
export type PatchType = 'json' | 'merge' | 'strategic' | 'apply'

/** API query parameters and DeleteOptions fields, under their upstream names. */
export interface RequestOptions {
  readonly labelSelector?: string
  readonly fieldSelector?: string
  readonly resourceVersion?: string
  readonly resourceVersionMatch?: 'Exact' | 'NotOlderThan'
  readonly limit?: number
  readonly continue?: string
  readonly timeoutSeconds?: number
  readonly allowWatchBookmarks?: boolean
  readonly sendInitialEvents?: boolean
  readonly dryRun?: boolean
  readonly fieldManager?: string
  readonly force?: boolean
  /** Rejects or warns about unknown fields in the result of a patch. `Warn` also applies to a creation. */
  readonly fieldValidation?: 'Strict' | 'Warn'
  readonly gracePeriodSeconds?: number
  readonly propagationPolicy?: 'Orphan' | 'Background' | 'Foreground'
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string }
}

/** The response to an API request: an object or list with a code below 300, or a Status that describes the error. */
export interface ApiResponse {
  readonly type: 'api.response'
  /** The HTTP status code. */
  readonly code: number
  readonly object?: ApiObject
  readonly list?: ListResult
  readonly status?: Status
  readonly warnings?: readonly string[]
  /** For the `log` subresource: all lines of the container's log. `object` holds the pod. */
  readonly log?: readonly LogLine[]
  readonly execResult?: PodExecResult
  /** For the `proxy` and `portforward` subresources: the container's HTTP response. */
  readonly response?: HttpResponse
}
/** The result of the `exec` subresource: the command's output and its failure, if any. */
export interface PodExecResult {
  readonly stdout: string
  readonly stderr: string
  readonly failure?: Status
  /** The PID of an interactive shell that is still running and waiting for input. */
  readonly waitingShellPid?: number
  /** The program or shell construct that is not simulated, so that this result is only assumed. */
  readonly unsimulated?: string
}

/** The Status object (`metav1.Status`) that the API server returns for a failed request. */
export interface Status {
  readonly kind: 'Status'
  readonly apiVersion: 'v1'
  readonly status: 'Failure' | 'Success'
  readonly message: string
  readonly reason: string
  readonly code: number
  readonly details?: StatusDetails
  /** Set when a continue token has expired: a token for the rest of the list at the latest revision. */
  readonly metadata?: { readonly continue: string }
  /**
   * The component that the API server could not get an answer from. Kubernetes says this only in `message`, so this
   * field is not sent over HTTP. Any failure of a conversion webhook gives `webhook`.
   */
  readonly unavailableBackend?: 'etcd' | 'kubelet' | 'webhook'
  /**
   * Set if an `exec` or a request for logs failed because the container is not running. This field is not sent over
   * HTTP.
   */
  readonly isContainerDown?: true
  /** @internal Set if a fault has made up this response, in place of the API server. This field is not sent over HTTP. */
  readonly isInjected?: true
  /**
   * Names another Kubernetes version that would accept the refused request. Over HTTP, this hint is sent as a warning.
   */
  readonly releaseHint?: string
  /**
   * The immutable fields that an update tried to change, if `details.causes` names only their parent. This field is not
   * sent over HTTP.
   */
  readonly changedFields?: readonly string[]
}
export interface StatusDetails {
  readonly name?: string
  readonly group?: string
  readonly kind?: string
  readonly uid?: string
  readonly causes?: readonly { readonly reason?: string; readonly message: string; readonly field?: string }[]
  readonly retryAfterSeconds?: number
}

/** The result of a list request, keyed by `objectKey`. An unfiltered list shares the server's persistent map. */
export interface ListResult {
  /** A short label such as `pods@123`, which the log and the fingerprint record instead of this large value. */
  readonly view: string
  readonly objects: SortedMap<ApiObject>
  readonly resourceVersion: string
  readonly continue?: string
  readonly remainingItemCount?: number
}

export interface WatchChange {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly key: string
  /** For a deletion, the object's last state with the resourceVersion of the deletion. */
  readonly object: ApiObject
}
/** The changes of one or more revisions, in order. An empty batch is a bookmark. */
export interface WatchEvents {
  readonly type: 'watch.events'
  readonly changes: readonly WatchChange[]
  readonly resourceVersion: string
  /** Set on the initial events of `sendInitialEvents`, which take the place of a list. */
  readonly isInitial?: true
  /** Set on the bookmark that ends the initial events of `sendInitialEvents`. */
  readonly initialEventsEnd?: true
}
/** A watch ERROR event, which ends the stream. After code 410 (`Expired`) the client must relist. */
export interface WatchFailed {
  readonly type: 'watch.failed'
  readonly status: Status
}

/** A call that probes the API server's /readyz or /livez endpoint. */
export interface ApiHealthRequest {
  readonly type: 'api.health'
  readonly path: '/readyz' | '/livez'
}
export interface ApiHealthResponse {
  readonly type: 'api.healthResponse'
  readonly ok: boolean
}

/** A call that asks an API server to authenticate, authorize and decode an HTTP request from inside the cluster. */
export interface ApiRouteRequest extends HttpMessage {
  readonly type: 'api.route'
  readonly method: string
  readonly path: string
}
/** Only the API server's own machines read the result. */
export interface ApiRouteResponse {
  readonly type: 'api.routed'
  /** A short label, which the log and the fingerprint record instead of the large result. */
  readonly view: string
}

/** A call that asks which resources are served beside the built-in ones. Like API discovery, it needs no permission. */
export interface ApiDiscoverRequest {
  readonly type: 'api.discover'
}
export interface ApiDiscoverResponse {
  readonly type: 'api.discovered'
  /** A short label, which the log and the fingerprint record instead of the large result. */
  readonly view: string
  /** Each is a `CustomResourceOptions`. */
  readonly customResources: readonly unknown[]
}

/** Serves requests, but no watches: an API server, or a rate-limited client in front of one. */
export interface ApiClientProtocol {
  readonly calls: Exchange<ApiRequest, ApiResponse>
}
export type ApiClientAddress = ActorAddress<ApiClientProtocol>
/** An API server, or the load balancer in front of several. */
export interface ApiServerProtocol {
  readonly calls:
    | ApiClientProtocol['calls']
    | Exchange<ApiRouteRequest, ApiRouteResponse>
    | Exchange<ApiDiscoverRequest, ApiDiscoverResponse>
  readonly streams: Exchange<ApiRequest, WatchEvents | WatchFailed>
}
export type ApiServerAddress = ActorAddress<ApiServerProtocol>

/** An API server behind a load balancer, which probes its health. */
export interface ApiBackendProtocol extends Pick<ApiServerProtocol, 'streams'> {
  readonly calls: ApiServerProtocol['calls'] | Exchange<ApiHealthRequest, ApiHealthResponse>
}
export type ApiBackendAddress = ActorAddress<ApiBackendProtocol>

export const MUTATING_VERBS: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete', 'deletecollection'])
