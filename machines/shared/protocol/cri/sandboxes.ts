/** CRI requests and types for pod sandboxes. */

/** Identifies a sandbox. `attempt` counts the sandboxes of one pod, starting at 0. */
export interface PodSandboxMetadata {
  readonly name: string
  readonly namespace: string
  readonly uid: string
  readonly attempt: number
}

export interface PodSandboxConfig {
  readonly metadata: PodSandboxMetadata
  readonly hostname: string
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
  /** The pod shares the network of its node: it gets the node's IP and no CNI call. */
  readonly hostNetwork: boolean
  readonly runtimeHandler: string
  readonly portMappings: readonly PortMapping[]
}

export interface PortMapping {
  readonly protocol: 'TCP' | 'UDP' | 'SCTP'
  readonly containerPort: number
  readonly hostPort: number
  readonly hostIp: string
}

/**
 * Creates the pause container and the pod network. Returns `RunPodSandboxResponse`, or fails with the CNI plugin's or
 * containerd's error.
 */
export interface RunPodSandbox {
  readonly type: 'cri.request'
  readonly call: 'RunPodSandbox'
  readonly config: PodSandboxConfig
}

/** Kills the sandbox's containers and tears down its network (CNI DEL). Idempotent: unknown IDs succeed. */
export interface StopPodSandbox {
  readonly type: 'cri.request'
  readonly call: 'StopPodSandbox'
  readonly podSandboxId: string
}

/** Removes a sandbox and all its containers. Idempotent. Reply: empty. */
export interface RemovePodSandbox {
  readonly type: 'cri.request'
  readonly call: 'RemovePodSandbox'
  readonly podSandboxId: string
}

/** Lists all sandboxes. Reply: `{ sandboxes: PodSandboxStatus[] }`. */
export interface ListPodSandbox {
  readonly type: 'cri.request'
  readonly call: 'ListPodSandbox'
}

export interface RunPodSandboxResponse {
  readonly podSandboxId: string
  /** The pod's IPs, primary first. With `hostNetwork`, the node's IP. */
  readonly ips: readonly string[]
}

export interface PodSandboxStatus {
  readonly id: string
  readonly metadata: PodSandboxMetadata
  /** NOTREADY means the sandbox was stopped or its pause process exited. */
  readonly state: 'READY' | 'NOTREADY'
  readonly createdAt: number
  readonly ips: readonly string[]
}
