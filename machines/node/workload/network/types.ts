/** The requests that a `network-client` actor performs, and their results. */
import type { ApiRequest, ApiServerAddress } from '#protocol/api'
import type { KubectlFinished, KubectlInput } from '#protocol/kubectl'
import type { DnsRecord, DnsRecordType, ResolverConfig } from '#protocol/network'
import type {
  DependencyFailure,
  HttpMessage,
  NetworkHop,
  NetworkHopKind,
  Packet,
  PacketPayload,
  PacketReply,
  SocketPeer,
} from '#protocol/packet'
import { type ActorAddress, type Address, defineActor, type Recipient } from '#runtime/actor/contract'

export interface RequestSource {
  readonly ip: string
  readonly firstHop: Recipient<Packet>
  /** The node whose node port an outside client uses. It replaces the host of the traffic's request. */
  readonly nodeIp?: string
  /** The control plane endpoint, for API requests that are not tied to one server. */
  readonly apiserver?: ApiServerAddress | undefined
}
export interface NetworkRequest {
  readonly host: string
  readonly port: number
  /** The Service or pod whose address `host` is, as in `Packet.target`. */
  readonly service?: string
  /** The namespace of the default client, which NetworkPolicies see as an unlabelled pod. */
  readonly clientNamespace?: string
  /** Without a payload, the request ends once the host name is resolved. */
  readonly payload?: PacketPayload
  /** Default `A`. */
  readonly record?: DnsRecordType
  /** The client has itself appended a search domain to `host`. */
  readonly hasSearchDomain?: boolean
  readonly resolver: ResolverConfig
  /** The limit for the whole request. */
  readonly timeoutMs: number
  /** Default: the 127 s after which Linux stops retransmitting a SYN. */
  readonly connectTimeoutMs?: number | undefined
  /** The pause before the request starts. */
  readonly delayMs?: number
  readonly keepAlive?: boolean
  /** A call from a `dependsOn` starts without a timer, and its owner gets `request.stalled`. */
  readonly isDependencyCall?: true
  /** A SelfSubjectAccessReview to send instead. It goes directly to the API server whose IP address is `host`. */
  readonly review?: ApiRequest
  /** A command to run once the connection is open. */
  readonly kubectl?: Pick<KubectlInput, 'user' | 'command' | 'container'>
  /** The command outlasts the loss of its server, so it uses `RequestSource.apiserver`. */
  readonly mayReconnect?: boolean
}

/** Where and why a request failed. */
export interface RequestFailure {
  /** `client` means that the node which should send the request did not respond. */
  readonly hop: NetworkHopKind | 'client'
  /**
   * What a real client would see. `status` is an HTTP status of 400 or above. Inside the cluster, a refusal at the hop
   * `service`, as by a Service without endpoints, takes 1 s, so a request with the default timeout sees `timeout`.
   */
  readonly error: 'unknown-host' | 'refused' | 'unreachable' | 'reset' | 'timeout' | 'status'
  /** The cause, which a real client would not see. */
  readonly reason: string
  /**
   * The pod, node or Service at which the request ended, through any dependencies, such as `Service/default/db`.
   * Undefined if it ended at none of them, or on a real cluster.
   */
  readonly object?: string
  /** Set if the request, or the last call of `dependency`, reached a port on which nothing listened. */
  readonly refusedPort?: number
  /** What was requested, if the ingress controller had no rule for it. */
  readonly unrouted?: {
    readonly host: string
    readonly path: string
    readonly protocol: 'HTTP' | 'HTTPS'
    readonly port: number
    readonly method: string
  }
  /**
   * Set if the server has failed, or was still waiting, because of a call from its `dependsOn`. `hop` is then
   * `container`, and `reason` starts with the calls, as in `web → api → db:5432: …`.
   */
  readonly dependency?: DependencyFailure
  /** The NetworkPolicies that denied it, as `namespace/name`. */
  readonly policies?: readonly string[]
  /** The injected fault that caused the failure. */
  readonly faultId?: number
  /** Set if the name server failed, rather than found no record. */
  readonly isServerFailure?: true
  /** Set if the hop dropped an earlier attempt, and the fate of the latest one is unknown. It may reach a server. */
  readonly isResent?: true
}
/** A request of a container's script or probe that has failed, and that the container does not ignore. */
export interface FailedConnection {
  /** `host:port` as the script gave it, or the IP address for a probe. */
  readonly destination: string
  /** Empty if the name was not resolved. */
  readonly ip: string
  readonly failure: RequestFailure
  /** The exit code to which the failure leads the container, if any. */
  readonly exitCode?: number
}
/** The topic of the notes that keep the `FailedConnection` of an exited container. Their keys are its address. */
export const FAILED_CONNECTION_TOPIC = 'failed-connection'
/** A request that is still open, with the failure that it will have if nothing else arrives. */
export interface PendingConnection extends FailedConnection {
  /** In milliseconds since the Unix epoch, without clock skew. */
  readonly startedAt: number
}
/** The result of one request. */
export interface RequestResult {
  /** Undefined if the request succeeded. */
  readonly failure?: RequestFailure
  /** The HTTP status, if there was a response. */
  readonly status?: number | undefined
  /** Undefined unless a program, a script or a stock web server served known content. */
  readonly body?: string | undefined
  /** Set if `body` is undefined because a program has sent one that is not UTF-8, such as an image or gzip. */
  readonly hasBinaryBody?: true
  /** The response headers that are known, with names in lower case. A repeated header has a list of values. */
  readonly headers?: HttpMessage['headers']
  /**
   * The socket of a program that has accepted the connection of another program.
   *
   * @internal
   */
  readonly peer?: SocketPeer
  /**
   * The output of the request's kubectl command, if that has ended.
   *
   * @internal
   */
  readonly kubectl?: KubectlFinished
  /**
   * What responded: a pod such as `shop/pod/web-0`, `coredns`, `kube-proxy`, or the IP address of another host. Between
   * machines, a pod is `shop/web-0`.
   */
  readonly server?: string
  /** The CPU time that the response has waited for, and what slowed it. Undefined unless the server has `requestCpuMs`. */
  readonly delayReason?: string
  /** The name of the pod that responded, as `cluster.pod` takes it. Undefined if no pod did. */
  readonly pod?: string
  /** The IP address that the client connected to; empty if the name was not resolved. */
  readonly ip: string
  /** The DNS records of the host name. */
  readonly records: readonly DnsRecord[]
  /** The stages that the request passed, in order. */
  readonly hops: readonly NetworkHop[]
  readonly durationMs: number
}

export interface RequestStarted {
  readonly type: 'request.start'
  /** Unique among the requests of the sender. */
  readonly id: number
  readonly source: RequestSource
  readonly request: NetworkRequest
}
export interface RequestFinished {
  readonly type: 'request.finished'
  readonly id: number
  readonly source: RequestSource
  readonly result: RequestResult
  /** See `isStateful` in `PacketOutcome`. */
  readonly isStateful?: true
  /** See `endpointCount` in `PacketOutcome`. It also counts the endpoints of this request. */
  readonly endpointCount?: number
  /** Where a program's new connection ends, after NAT. */
  readonly endpoint?: { readonly server: Address; readonly ip: string; readonly port: number }
}

/** A call from a `dependsOn` makes no progress. */
export interface RequestStalled extends PendingConnection {
  readonly type: 'request.stalled'
}

/** A pod from which traffic is sent. */
export interface SenderPod {
  /** `namespace/name` */
  readonly pod: string
  readonly sandbox: Address
  readonly source: RequestSource
  readonly resolver: ResolverConfig
}
export interface SenderFound {
  readonly type: 'sender.found'
  readonly sender: SenderPod
}

export interface NetworkClientProtocol {
  readonly machine: 'network-client'
  readonly input: RequestStarted
  readonly events:
    | RequestStarted
    | PacketReply
    | KubectlFinished
    | { readonly type: 'request.abort' }
    | { readonly type: 'client.close' }
}
export const networkClientActor = defineActor<
  NetworkClientProtocol,
  [node: string, containerId: string, name: string | number]
>('network-client')

export type NetworkClientAddress = ActorAddress<NetworkClientProtocol>
