/** The inputs of the kubelet's actors and the messages between them. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { type ActorAddress, defineActor, type Exchange, type Recipient } from '#actor-model/contract'
import type { ApiServerAddress, UserInfo } from './api.ts'
import type { EventRecorderAddress, InformerCacheChanged } from './cache.ts'
import type { RuntimeAddress } from './container-runtimes.ts'
import type { ContainerStatus, Image, PodSandboxStatus } from './cri.ts'
import type { HttpRequest, HttpResponse } from './network.ts'
import type {
  ActivePodsRequest,
  ActivePodsResponse,
  ContainerUsageChanged,
  HostUsageChanged,
  ImageUsageChanged,
  KillPodRequest,
  NodePressureChanged,
  NodeShutdownRequest,
  SystemOomOccurred,
} from './node-pressure.ts'
import type { ApiObject, core, Pod } from './objects.ts'
import type { PodFailureReason } from './pod-reasons.ts'
import type { StaticPodManifestChanged } from './static-pods.ts'
import type { VolumeMounted } from './storage.ts'

/** Input of the `kubelet` machine, the root actor of the kubelet process. */
export interface KubeletInput {
  readonly node: string
  readonly apiserver: ApiServerAddress
  readonly runtime: RuntimeAddress
  readonly hostIP: string
  /**
   * Node capacity, such as `{ cpu: '4', memory: '8Gi', pods: '110', 'ephemeral-storage': '100Gi' }`, including extended
   * resources.
   */
  readonly capacity: Readonly<Record<string, string>>
  /** Resources available to pods. Defaults to the capacity minus the hard eviction thresholds. */
  readonly allocatable?: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
  /** The initial contents of `--pod-manifest-path`, defaulted and named after the node. */
  readonly staticPods?: readonly Pod[]
  /** The node's cgroup version. Defaults to 2. */
  readonly cgroups?: 1 | 2
  /** Identifies one boot of the host, which sets it. Without it, every start of the kubelet counts as a boot. */
  readonly bootSeed?: number
  /**
   * When the first kubelets of the cluster start, in ms since the epoch. A kubelet that starts then counts as
   * long-running, so it does not delay first probes at random, as a restarted or added kubelet does.
   */
  readonly clusterStartedAt?: number
  /** `--cloud-provider=external`: cloud-controller-manager initializes the Node and owns its addresses. */
  readonly externalCloudProvider?: true
  /** `--register-with-taints` */
  readonly taints: readonly core.Taint[]
}

/** The addresses and node settings shared by all actors of one kubelet. */
export interface KubeletDependencies
  extends Pick<KubeletInput, 'node' | 'apiserver' | 'runtime' | 'hostIP' | 'capacity' | 'cgroups'> {
  readonly user: UserInfo
  readonly kubelet: ActorAddress<KubeletProtocol>
  readonly statusManager: ActorAddress<StatusManagerProtocol>
  readonly recorder: EventRecorderAddress
  readonly imagePuller: ActorAddress<ImagePullerProtocol>
  readonly containerDeletor: ActorAddress<ContainerDeletorProtocol>
  readonly pleg: ActorAddress<PlegProtocol>
  /** The kubelet's start time in monotonic ms. Its one-second loops tick at whole seconds from this time. */
  readonly startedAt: number
  /** The skew of the host's clock at that time, if there was any. */
  readonly startSkewMs?: number
  /** Set if the kubelet has started with the cluster. See `KubeletInput.clusterStartedAt`. */
  readonly isLongRunning?: true
}

/** A pod's sandboxes and containers (newest first), as last reported by the container runtime. */
export interface PodRuntimeState {
  readonly sandboxes: readonly PodSandboxStatus[]
  readonly containers: readonly ContainerStatus[]
}

/**
 * All of the pod's containers have stopped. Its resources are free, although its worker still awaits the confirming
 * relist.
 */
export interface PodStopped {
  readonly type: 'pod.stopped'
  readonly key: string
  readonly uid: string
}

/** Input of the `pod-worker` machine. */
export interface PodWorkerInput {
  readonly parts: KubeletDependencies
  readonly pod: Pod
  /** Set if kubelet admission rejected the pod, which is then marked Failed and never started. */
  readonly rejection: PodAdmissionRejection | undefined
  /** The pod's existing sandboxes and containers, discovered after a kubelet restart. */
  readonly runtimeState: PodRuntimeState
  /** The kubelet's Service cache. Undefined until its first list. */
  readonly services?: SortedMap<ApiObject> | undefined
  /** The pod does not exist in the API, so its containers are killed. */
  readonly orphan?: true
}
/**
 * A failed `lifecycle.PodAdmitResult`, such as reason `OutOfcpu` with the message `Node didn't have enough resource:
 * cpu, …`.
 */
export interface PodAdmissionRejection {
  readonly reason: PodFailureReason
  readonly message: string
}
/** The pod changed in the API: its spec, its metadata, or status fields that other components write. */
export interface PodUpdated {
  readonly type: 'pod.updated'
  /** It has the resources that the kubelet has allocated, which may not be the desired ones. */
  readonly pod: Pod
  /** Present once the pod has been resized. */
  readonly resizeConditions?: readonly core.PodCondition[]
}
/** The Services that new containers of the pod find in their environment have changed. */
export interface ServicesChanged {
  readonly type: 'services.changed'
  readonly services: SortedMap<ApiObject>
}
/** The pod was removed from the API, so its containers must be stopped. */
export interface PodRemoved {
  readonly type: 'pod.removed'
}
/** Notifies the kubelet that the pod has terminated and its resources are free. */
export interface PodTerminated {
  readonly type: 'pod.terminated'
  readonly key: string
  readonly uid: string
}

/** A relist has found changes in a pod, whose worker may not have started yet or may have finished. */
export interface RuntimePodChanged {
  readonly type: 'runtime.podChanged'
  readonly changed: PodRuntimeState
}

/** A pod worker or container killer requests the runtime state after the next PLEG relist (`podCache.GetNewerThan`). */
export interface AwaitRelistRequest {
  readonly type: 'relist.awaited'
}
/** A PLEG relist has finished. `changed` holds this pod's changes since the previous relist and may be empty. */
export interface PodRelisted {
  readonly type: 'pod.relisted'
  readonly changed: PodRuntimeState
  /** `changed` is the pod's complete state, so anything missing was removed. Set after the runtime was unreachable. */
  readonly isFullList?: true
}
/** Gives the kubelet all sandboxes and containers after it connects or reconnects to the runtime. */
export interface RuntimePodsListed {
  readonly type: 'runtime.listed'
  readonly sandboxes: readonly PodSandboxStatus[]
  readonly containers: readonly ContainerStatus[]
}
/** Reports the container runtime's health to the kubelet, which forwards it to the node status updater. */
export interface RuntimeReadiness {
  readonly type: 'runtime.readiness'
  /** Messages for the Ready condition, such as `container runtime is down`. Empty when the runtime is ready. */
  readonly problems: readonly string[]
}

/** While the runtime counts as down, `syncLoop` handles no pod update, probe result, PLEG event or retry. */
export type SyncLoopChanged = { readonly type: 'syncLoop.suspended' } | { readonly type: 'syncLoop.resumed' }

/** The kubelet's `--runtime-request-timeout`. It does not apply to image pulls. */
export const RUNTIME_REQUEST_TIMEOUT_MS = 120_000
/** The `minConnectionTimeout` of cri-client. */
export const RUNTIME_CONNECT_TIMEOUT_MS = 5_000

/** The allocatable amounts of the resources that other clients have put in a Node's capacity. Null removes one. */
export type AdvertisedResources = Readonly<Record<string, string | null>>

/** Another client has overwritten the Node's status, as the node lifecycle controller does after missed heartbeats. */
export interface NodeStatusOverwritten {
  readonly type: 'node.statusOverwritten'
  /** The node's conditions as stored in the API. */
  readonly conditions: readonly core.NodeCondition[]
  readonly advertised: AdvertisedResources
}

/** A call to the image puller, which pulls images in request order. */
export interface ImagePullRequest {
  readonly type: 'image.pullRequest'
  readonly image: string
  /** Set if a pull secret has an entry for the image. */
  readonly hasCredentials?: true | undefined
}
export interface ImagePulled {
  readonly type: 'image.pulled'
  readonly image: Image
  readonly pullMs: number
}
export interface ImagePullFailed {
  readonly type: 'image.pullFailed'
  readonly error: string
  /** The injected fault that caused the failure. */
  readonly faultId?: number
}

/** Makes the container deletor remove these exited containers, stopped sandboxes and unused images. */
export interface ContainerCleanupRequest {
  readonly type: 'cleanup.request'
  readonly containers: readonly string[]
  readonly sandboxes: readonly string[]
  readonly images?: readonly string[]
}

/** Input of the `container-killer` machine. */
export interface ContainerKillerInput {
  readonly parts: KubeletDependencies
  readonly worker: ActorAddress<PodWorkerProtocol>
  readonly pod: Pod
  readonly name: string
  readonly containerId: string
  readonly podIP: string
  readonly graceSeconds: number
  /** Why the kubelet has decided by itself to stop the container, such as an eviction. Only traces show it. */
  readonly reason?: string | undefined
  /** For a sidecar, the names of the containers that must report `container.killed` first. */
  readonly after: readonly string[]
}
/** Sent to the pod worker, which forwards it to the waiting container killers. */
export interface ContainerKilled {
  readonly type: 'container.killed'
  readonly name: string
}

export type ProbeKind = 'liveness' | 'readiness' | 'startup'
/** The result of a probe; `unknown` for a new container. */
export type ProbeResult = 'success' | 'failure' | 'unknown'
/** Input of the `probe-worker` machine. */
export interface ProbeWorkerInput {
  readonly parts: KubeletDependencies
  readonly worker: ActorAddress<PodWorkerProtocol>
  readonly pod: Pod
  readonly container: core.Container
  readonly kind: ProbeKind
}
/** Gives a probe worker the latest status of its container, or undefined if there is none yet. */
export interface ContainerStatusUpdated {
  readonly type: 'container.statusUpdated'
  readonly status: core.ContainerStatus | undefined
  readonly podIP: string
  /** Probes immediately because the pod worker found no result (`manualTriggerCh`). */
  readonly trigger: boolean
  /** The pod is being deleted, so liveness and startup probes no longer apply. */
  readonly deleting: boolean
}
export interface ProbeResultUpdate {
  readonly type: 'probe.result'
  readonly containerId: string
  readonly kind: ProbeKind
  readonly result: ProbeResult
}

/** Gives the status manager a pod's new status, replacing any earlier one. */
export interface SetPodStatusRequest {
  readonly type: 'status.set'
  readonly pod: Pod
  readonly status: core.PodStatus
  /** Containers may still be running, so a terminal phase is not reported yet (`PodCouldHaveRunningContainers`). */
  readonly couldHaveRunningContainers: boolean
  /** The pod has terminated and may be deleted from the API once this status is written (`TerminatePod`). */
  readonly finished: boolean
}
/** Gives the status manager the pod as currently stored in the API. */
export interface PodStatusObserved {
  readonly type: 'status.observed'
  readonly key: string
  readonly pod: Pod
  /** Set if the pod is being deleted, and has no worker that would send its final status again. */
  readonly awaitsDeletion?: true
}
/** Makes the status manager drop a pod that was removed from the API. */
export interface RemovePodStatusRequest {
  readonly type: 'status.remove'
  readonly key: string
}

export interface ContainerDeletorInput {
  readonly runtime: RuntimeAddress
}

export interface EvictionManagerInput {
  readonly parts: KubeletDependencies
}

export interface ImagePullerInput {
  readonly runtime: RuntimeAddress
  /** The node status actor, which is notified after each successful pull. */
  readonly nodeStatus: Recipient<NodeImagesChangedEvent>
}

export interface PlegInput {
  readonly kubelet: ActorAddress<KubeletProtocol>
  readonly runtime: RuntimeAddress
  readonly since: number
}

export interface StatusManagerInput {
  readonly apiserver: ApiServerAddress
  readonly user: UserInfo
}

export interface NodeImagesChangedEvent {
  readonly type: 'images.changed'
}

export interface KubeletProtocol {
  readonly machine: 'kubelet'
  readonly input: KubeletInput
  readonly events:
    | InformerCacheChanged
    | RuntimePodsListed
    | RuntimePodChanged
    | RuntimeReadiness
    | SyncLoopChanged
    | PodStopped
    | PodTerminated
    | StaticPodManifestChanged
    | ActivePodsRequest
    | NodePressureChanged
    | NodeShutdownRequest
  readonly calls: Exchange<HttpRequest, HttpResponse>
}
export const kubeletActor = defineActor<KubeletProtocol>('kubelet')

export interface PodWorkerProtocol {
  readonly machine: 'pod-worker'
  readonly input: PodWorkerInput
  readonly events:
    | PodUpdated
    | PodRemoved
    | KillPodRequest
    | ServicesChanged
    | InformerCacheChanged
    | PodRelisted
    | ProbeResultUpdate
    | SyncLoopChanged
    | ContainerKilled
    | VolumeMounted
}
export const podWorkerActor = defineActor<PodWorkerProtocol, [node: string, podKey: string]>('pod-worker')

/** The kubelet's decision about a pod's desired resources. `withdrawn` means that they equal the allocated ones again. */
export interface ResizeDecided {
  readonly type: 'resize.decided'
  readonly decision: 'allocated' | 'deferred' | 'infeasible' | 'withdrawn'
  /** Why the resize does not fit, or an empty string. */
  readonly message: string
  readonly desired: Pod
  /** The pod with its allocated resources. */
  readonly pod: Pod
}
/** The pod worker has tried to apply the resources that were allocated in a generation of the pod. */
export interface ResizeActuated {
  readonly type: 'resize.actuated'
  readonly generation: number | undefined
  readonly error?: string
}
export interface PodResizeInput {
  readonly parts: KubeletDependencies
  readonly pod: Pod
}
export interface PodResizeProtocol {
  readonly machine: 'pod-resize'
  readonly input: PodResizeInput
  readonly events: PodUpdated | PodRemoved | ResizeDecided | ResizeActuated
}
export const podResizeActor = defineActor<PodResizeProtocol, [node: string, podKey: string]>('pod-resize')

export interface ProbeWorkerProtocol {
  readonly machine: 'probe-worker'
  readonly input: ProbeWorkerInput
  readonly events: ContainerStatusUpdated
}
export const probeWorkerActor = defineActor<
  ProbeWorkerProtocol,
  [node: string, podKey: string, container: string, kind: ProbeKind]
>('probe-worker')

export interface ContainerKillerProtocol {
  readonly machine: 'container-killer'
  readonly input: ContainerKillerInput
  readonly events: ContainerKilled | PodRelisted
}
export const containerKillerActor = defineActor<
  ContainerKillerProtocol,
  [node: string, podKey: string, container: string]
>('container-killer')

export interface ContainerDeletorProtocol {
  readonly machine: 'container-deletor'
  readonly input: ContainerDeletorInput
  readonly events: ContainerCleanupRequest
}
export const containerDeletorActor = defineActor<ContainerDeletorProtocol>('container-deletor')

export interface EvictionManagerProtocol {
  readonly machine: 'eviction-manager'
  readonly input: EvictionManagerInput
  readonly events: ContainerUsageChanged | HostUsageChanged | ImageUsageChanged | ActivePodsResponse | SystemOomOccurred
}
export const evictionManagerActor = defineActor<EvictionManagerProtocol>('eviction-manager')

export interface ImagePullerProtocol {
  readonly machine: 'image-puller'
  readonly input: ImagePullerInput
  readonly calls: Exchange<ImagePullRequest, ImagePulled | ImagePullFailed>
}
export const imagePullerActor = defineActor<ImagePullerProtocol>('image-puller')

export interface PlegProtocol {
  readonly machine: 'pleg'
  readonly input: PlegInput
  readonly events: AwaitRelistRequest
}
export const plegActor = defineActor<PlegProtocol>('pleg')

export interface StatusManagerProtocol {
  readonly machine: 'status-manager'
  readonly input: StatusManagerInput
  readonly events: SetPodStatusRequest | RemovePodStatusRequest | PodStatusObserved
}
export const statusManagerActor = defineActor<StatusManagerProtocol>('status-manager')
