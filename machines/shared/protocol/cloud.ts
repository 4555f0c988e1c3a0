/** The cloud provider interface, and the messages of the simulated cloud API (k8s.io/cloud-provider). */

import type { Duration } from '#actor-model/contract'
import { defineActor, type Exchange, getAddressHost } from '#actor-model/contract'
import type { core } from './objects.ts'
import { type CloudDisks, STORAGE_ADDRESS, type StorageProtocol } from './storage.ts'

/** The host that runs the cloud's own services. It belongs to no zone. */
export const CLOUD_HOST = 'cloud'

/** A kubelet with `--cloud-provider=external` registers with this taint, which the cloud node controller removes. */
export const UNINITIALIZED_TAINT: core.Taint = {
  key: 'node.cloudprovider.kubernetes.io/uninitialized',
  value: 'true',
  effect: 'NoSchedule',
}
export const PROVIDED_NODE_IP_ANNOTATION = 'alpha.kubernetes.io/provided-node-ip'
/** The text of `cloudprovider.ImplementedElsewhere`. */
export const IMPLEMENTED_ELSEWHERE = 'implemented by alternate to cloud provider'

/** A virtual machine. Its name is also the name of its host and its Node. */
export interface CloudInstance {
  readonly name: string
  readonly zone: string
  readonly pool: string
  readonly instanceType: string
  readonly privateIP: string
  /** `failed` means that the cloud could not start the instance. */
  readonly state: 'pending' | 'running' | 'stopped' | 'failed' | 'deleted'
  /** Set if the instance was requested during a `fail-launch` fault. Such an instance never boots. */
  readonly launchFailure?: { readonly error?: string | undefined }
}

/** What the node controller copies to a Node (`cloudprovider.InstanceMetadata`). */
export interface InstanceMetadata {
  readonly providerID: string
  readonly instanceType?: string
  readonly zone?: string
  readonly region?: string
  /** The Node stays uninitialized unless these include the instance's `privateIP`, which is the kubelet's `--node-ip`. */
  readonly addresses: readonly core.NodeAddress[]
  /** These never overwrite a label, and keys under `kubernetes.io` or `k8s.io` are dropped. */
  readonly additionalLabels?: Readonly<Record<string, string>>
}

/** How a load balancer decides which nodes receive traffic. */
export interface LoadBalancerHealthCheck {
  /** A port of the node. */
  readonly port: number
  /** The path of an HTTP check. Without it, the check only opens a TCP connection. */
  readonly path?: string
  readonly intervalMs: number
  readonly timeoutMs: number
  /** Consecutive failures after which a node stops receiving traffic. */
  readonly unhealthyThreshold: number
  /** Consecutive successes after which an unhealthy node receives traffic again. */
  readonly healthyThreshold: number
}

/** The load balancer that a provider creates for a Service. */
export interface LoadBalancerConfiguration {
  /** Published as `status.loadBalancer.ingress`. */
  readonly ingress: readonly core.LoadBalancerIngress[]
  readonly healthCheck: LoadBalancerHealthCheck
  /** How long the call that creates the load balancer takes. Default 0. */
  readonly creationMs?: number
  /** Whether packets reach the node with the client's address instead of the load balancer's. Default false. */
  readonly preservesClientIP?: boolean
  /** Whether only clients in the cluster network can reach it. Default false. */
  readonly internal?: boolean
  /** Whether all nodes receive traffic when none is healthy. Default false. */
  readonly failsOpen?: boolean
}

/** A failed cloud call. With `retryAfterMs`, the service controller retries after that delay instead of backing off. */
export interface CloudError {
  readonly error: string
  readonly retryAfterMs?: number
}

/**
 * A cloud provider, for the `cloud` option. The simulated cloud keeps the instances, load balancers and routes; the
 * provider decides how they look and behave. Its methods follow `cloudprovider.Interface` and must be pure.
 */
export interface CloudProvider {
  readonly name: string
  /** The zones of the region. A cluster with `zones: n` uses the first n. */
  readonly zones: readonly string[]
  /** The instance type of node pools that do not name one. */
  readonly defaultInstanceType: string
  /** The node label that names the node pool. Default `node-pool`. */
  readonly poolLabel?: string
  /** Whether the route controller runs (`--configure-cloud-routes`). Default false. */
  readonly routes?: boolean
  /** The error text of a throttled call. Default `rate limit exceeded`. */
  readonly throttlingError?: string
  /** How spot instances are marked and interrupted. Default: no marks and no notice. */
  readonly spot?: {
    /** The time from the notice until the instance is reclaimed, such as `'2m'`. */
    readonly notice: Duration
    /** What happens during the notice: the node is drained, or its kubelet shuts down gracefully. Default: nothing. */
    readonly onNotice?: 'drain' | 'shutdown'
    readonly labels?: Readonly<Record<string, string>>
    readonly taints?: readonly core.Taint[]
  }
  /** The cloud's block storage. Without it, the cluster uses local-path volumes. */
  readonly disks?: CloudDisks
  instanceMetadata(instance: CloudInstance): InstanceMetadata | CloudError
  /**
   * Whether the instance still exists. If it does not, its Node is deleted once it is not Ready. By default, an
   * instance exists until it is deleted.
   */
  instanceExists?(instance: CloudInstance): boolean | CloudError
  /** Whether a Node that is not Ready gets the shutdown taint. Default: true if the instance is stopped. */
  instanceShutdown?(instance: CloudInstance): boolean | CloudError
  /**
   * Configures the load balancer of a Service, on creation and after each change. Without this method, the service
   * controller does not run.
   *
   * @param allocation A name and two addresses that are reserved for this load balancer.
   * @returns Undefined if another controller implements the Service (`cloudprovider.ImplementedElsewhere`).
   */
  ensureLoadBalancer?(
    service: core.Service,
    allocation: { readonly name: string; readonly publicIP: string; readonly privateIP: string },
  ): LoadBalancerConfiguration | CloudError | undefined
}

/** A route of the cloud network. A blackhole route has lost its instance. */
export interface CloudRoute {
  readonly cidr: string
  readonly node: string
  readonly blackhole: boolean
}

/** The calls that the cloud API forwards to the block storage service. */
export const CLOUD_DISK_CALLS = ['CreateDisk', 'DeleteDisk', 'AttachDisk', 'DetachDisk', 'ResizeDisk'] as const
/** The calls that the cloud API forwards to a node pool. */
export const CLOUD_POOL_CALLS = ['IncreaseSize', 'DeleteNodes'] as const
export const CLOUD_CALLS = [
  'InstanceMetadata',
  'InstanceExists',
  'InstanceShutdown',
  'GetLoadBalancer',
  'EnsureLoadBalancer',
  'UpdateLoadBalancer',
  'EnsureLoadBalancerDeleted',
  'ListRoutes',
  'CreateRoute',
  'DeleteRoute',
  ...CLOUD_DISK_CALLS,
  ...CLOUD_POOL_CALLS,
] as const
export type CloudCall = (typeof CLOUD_CALLS)[number]

/** A call to the cloud API. The response is a `CloudResponse` or a `CloudErrorResponse`. */
export interface CloudRequest<Args = unknown> {
  readonly type: 'cloud.request'
  readonly call: CloudCall
  /** A node name, a Service's `namespace/name`, a CIDR, a disk or a node pool. */
  readonly target: string
  /** The zone that serves the call, if it is zonal. The call fails during an outage of that zone. */
  readonly zone?: string | undefined
  readonly args?: Args
}
export interface CloudResponse<Result = unknown> {
  readonly type: 'cloud.response'
  readonly result: Result
}
export interface CloudErrorResponse extends CloudError {
  readonly type: 'cloud.error'
}
/** Reports a new instance, or a change of its state. */
export interface CloudInstanceChangedEvent {
  readonly type: 'cloud.instanceChanged'
  readonly instance: CloudInstance
}

/** A service of the cloud provider. */
export interface CloudServiceProtocol {
  readonly events: CloudInstanceChangedEvent
  readonly calls: Exchange<CloudRequest, CloudResponse | CloudErrorResponse>
}

export const CLOUD_API_ADDRESS = defineActor<CloudServiceProtocol>('cloud-api').at('cloud')
export interface StorageSystemProtocol extends Pick<StorageProtocol, 'streams'>, Pick<CloudServiceProtocol, 'calls'> {
  readonly machine: 'storage-system'
  readonly input: Record<string, never>
  readonly events: StorageProtocol['events'] | CloudServiceProtocol['events']
}
/** The block storage service. The cloud API forwards disk calls to it and notifies it of changed instances. */
export const CLOUD_DISKS_ADDRESS = defineActor<StorageSystemProtocol>('storage').at(getAddressHost(STORAGE_ADDRESS))
