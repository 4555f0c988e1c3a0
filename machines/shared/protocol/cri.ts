/**
 * Messages between a kubelet and its container runtime, named after the Container Runtime Interface (k8s.io/cri-api,
 * runtime.v1). Each RPC is a `cri.request` call to `containerd/<node>` whose `call` field names the method. It returns
 * `cri.response` or `cri.failed`.
 *
 * To save messages, `RunPodSandbox` also returns the pod's IPs, and list calls return full statuses. Times are in
 * milliseconds since the epoch.
 */
import type { ExecInput, ExecResult, ExecSync } from './cri/commands.ts'
import type {
  ContainerStatus,
  ContainerStatusRequest,
  CreateContainer,
  ListContainers,
  RemoveContainer,
  StartContainer,
  StopContainer,
  UpdateContainerResources,
} from './cri/containers.ts'
import type { Image, ImageStatus, ListImages, PullImage, RemoveImage } from './cri/images.ts'
import type {
  ListPodSandbox,
  PodSandboxMetadata,
  PodSandboxStatus,
  RemovePodSandbox,
  RunPodSandbox,
  RunPodSandboxResponse,
  StopPodSandbox,
} from './cri/sandboxes.ts'

export type * from './cri/commands.ts'
export type * from './cri/containers.ts'
export type * from './cri/images.ts'
export type * from './cri/sandboxes.ts'

/** Whether the runtime and its network plugin are ready. Reply: `{ conditions }` of types RuntimeReady and NetworkReady. */
export interface RuntimeStatusRequest {
  readonly type: 'cri.request'
  readonly call: 'Status'
}

export interface RuntimeCondition {
  readonly type: 'RuntimeReady' | 'NetworkReady'
  readonly status: boolean
  /** For example, `NetworkPluginNotReady`. */
  readonly reason: string
  /** For example, `Network plugin returns error: cni plugin not initialized`. */
  readonly message: string
}

/** Opens a stream on which the runtime pushes `cri.events` until the kubelet closes it or exits. */
export interface GetContainerEvents {
  readonly type: 'cri.request'
  readonly call: 'GetContainerEvents'
}

export type CriRequest =
  | RunPodSandbox
  | StopPodSandbox
  | RemovePodSandbox
  | ListPodSandbox
  | ImageStatus
  | ListImages
  | PullImage
  | RemoveImage
  | CreateContainer
  | StartContainer
  | StopContainer
  | RemoveContainer
  | ListContainers
  | ContainerStatusRequest
  | ExecSync
  | ExecInput
  | UpdateContainerResources
  | RuntimeStatusRequest
  | GetContainerEvents

export type CriReply =
  | RunPodSandboxResponse
  | { readonly sandboxes: readonly PodSandboxStatus[] }
  | { readonly image: Image | undefined }
  | { readonly images: readonly Image[] }
  | { readonly containerId: string }
  | { readonly containers: readonly ContainerStatus[] }
  | { readonly container: ContainerStatus }
  | { readonly conditions: readonly RuntimeCondition[] }
  | ExecResult
  | Record<string, never>

export interface CriResponse {
  readonly type: 'cri.response'
  readonly reply: CriReply
}

/**
 * A failed CRI call. `code` is the gRPC code (`NotFound`, `DeadlineExceeded`, `Unknown`, `Unavailable`) and `error` is
 * the runtime's message.
 */
export interface CriErrorResponse {
  readonly type: 'cri.failed'
  readonly code: string
  readonly error: string
  /** An exec has failed because its container is not running. */
  readonly isContainerDown?: true
  /** No container was created, because a volume or a `subPath` cannot be mounted. This is no part of the real CRI. */
  readonly mountFailure?: 'volume' | 'subPath'
  /** The injected fault that caused the failure. */
  readonly faultId?: number
}

/** Pushed on a GetContainerEvents stream when a container starts or exits, or a sandbox changes state. */
export interface CriEvents {
  readonly type: 'cri.events'
  readonly events: readonly ContainerEvent[]
}

export interface ContainerEvent {
  readonly kind:
    | 'CONTAINER_CREATED_EVENT'
    | 'CONTAINER_STARTED_EVENT'
    | 'CONTAINER_STOPPED_EVENT'
    | 'CONTAINER_DELETED_EVENT'
  /** The sandbox metadata, which identifies the pod. */
  readonly pod: PodSandboxMetadata
  /** Set for container events. */
  readonly container?: ContainerStatus
  /** Set for sandbox events: READY after a start, NOTREADY after a stop or when the pause process exits. */
  readonly sandbox?: PodSandboxStatus
}
