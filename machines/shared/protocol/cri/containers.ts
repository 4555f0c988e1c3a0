/** CRI requests and types for the container lifecycle. */
import type { ContainerTerminatedReason } from '../pod-reasons.ts'
import type { PodSandboxMetadata } from './sandboxes.ts'

/** Identifies a container within its pod. `attempt` is the restart count, starting at 0. */
export interface ContainerMetadata {
  readonly name: string
  readonly attempt: number
}

export interface ContainerConfig {
  readonly origin?: ContainerManifestSource
  /** Where the program sends API requests. */
  readonly apiserver?: string
  readonly metadata: ContainerMetadata
  /** The image name as written in the pod spec, such as `nginx:1.27`. */
  readonly image: string
  /** Entrypoint and arguments with `$(VAR)` already expanded; absent means the image's own. */
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  readonly workingDir?: string
  /** Environment variables in order, with all sources resolved. */
  readonly envs: readonly KeyValuePair[]
  readonly mounts: readonly Mount[]
  /** The contents of `/etc/hosts` and `/etc/resolv.conf`. */
  readonly etcFiles?: { readonly hosts: string; readonly resolvConf: string }
  readonly ports: readonly { readonly containerPort: number; readonly protocol?: string; readonly name?: string }[]
  /** The container's `resources`, as in the pod. */
  readonly resources: ContainerResources
  readonly labels: Readonly<Record<string, string>>
  /** Includes the pod's annotations, which can specify a simulated behaviour. */
  readonly annotations: Readonly<Record<string, string>>
  /** The effective `runAsUser`; the container's `securityContext` overrides the pod's. */
  readonly runAsUser?: number
  readonly runAsGroup?: number
  /** The pod's `fsGroup` and `supplementalGroups`, and the `gid` of each of its volumes. */
  readonly supplementalGroups?: readonly number[]
  /** The pod has `shareProcessNamespace` or `hostPID`. */
  readonly sharesProcesses?: boolean
  /** The CPU capacity of the node in cores, which may be a fraction. */
  readonly cpuCount?: number
  /** The memory capacity of the node, as a quantity. */
  readonly nodeMemory?: string | undefined
  /** From -1000 to 1000. A node that runs out of memory prefers to kill a container with a high value. Default 0. */
  readonly oomScoreAdj?: number
  /** An OOM kill ends all of the container's processes (`memory.oom.group` of cgroup v2). */
  readonly oomGroupKill?: boolean
  readonly readonlyRootfs?: boolean
  /** The path of a seccomp profile on the host. */
  readonly seccompLocalhostRef?: string
  /** `terminationMessagePath`, default /dev/termination-log. */
  readonly terminationMessagePath: string
  readonly stdin?: boolean
  readonly tty?: boolean
}

export interface KeyValuePair {
  readonly key: string
  readonly value: string
}

/**
 * A volume mount. `files` holds the contents by relative path for volumes the kubelet populates (ConfigMap, Secret,
 * downward API, token).
 */
export interface Mount {
  readonly volume: string
  /** Undefined if the volume's data ends with the pod. */
  readonly source?: VolumeSource
  /** Whether the volume is in memory, so that a reboot empties it. */
  readonly isTmpfs?: true
  /** The image whose files an image volume holds. */
  readonly image?: string
  readonly containerPath: string
  /** A relative path without empty or dot segments. */
  readonly subPath?: string
  readonly readonly: boolean
  readonly files?: Readonly<Record<string, ProjectedFile>>
  /** The permission bits of those `files` that do not have 0644. */
  readonly modes?: Readonly<Record<string, number>>
  /** The mode of the volume's root directory, unless it is 0755. */
  readonly directoryMode?: number | undefined
  /** The pod's `fsGroup`, which becomes the group of the volume's files. */
  readonly fsGroup?: number
  /** Set for a claim of a pod that was restored from a dump without its storage objects. */
  readonly isSourceUnknown?: boolean
}

/** Storage that outlives a pod. */
export interface VolumeSource {
  /** Mounts with the same ID see the same files. */
  readonly id: string
  readonly readOnly?: boolean
  /** Set if the volume was provisioned during the simulation. Any other may hold unknown files. */
  readonly isNew?: true | undefined
  /** Set if the volume stands in for one with data: of a claim that the manifests lack, a snapshot, a clone or an export. */
  readonly isPlaceholder?: true
  /** The `type` of a hostPath, such as `FileOrCreate`. */
  readonly hostPathType?: string
  /** A cloud's disk belongs to root until an `fsGroup` changes that. */
  readonly isCloudDisk?: boolean
  /** Whether the kubelet gives the volume to the pod's `fsGroup`. */
  readonly supportsFsGroup?: boolean
  /** The group in the annotation `pv.beta.kubernetes.io/gid`. */
  readonly gid?: number | undefined
  /** The capacity of a PersistentVolume as the kubelet last saw it, as a quantity. */
  readonly capacity?: string | undefined
  /** The address of the actor that carries writes to a remote volume. Undefined for a directory of the node. */
  readonly filesystem?: string
}

export interface ContainerResources {
  readonly requests?: Readonly<Record<string, string>>
  readonly limits?: Readonly<Record<string, string>>
  /** The pod-level memory limit, which all containers of the pod share. */
  readonly podMemoryLimit?: string
  /** The pod-level CPU limit and request. */
  readonly podCpuLimit?: string
  readonly podCpuRequest?: string
}

/** Creates a container. Reply: `{ containerId }`, 64 hexadecimal digits without `containerd://`. */
export interface CreateContainer {
  readonly type: 'cri.request'
  readonly call: 'CreateContainer'
  readonly podSandboxId: string
  readonly config: ContainerConfig
}

/**
 * Starts a container and returns once its process runs. Errors match runc's (`… exec: "x": executable file not found in
 * $PATH: unknown`).
 */
export interface StartContainer {
  readonly type: 'cri.request'
  readonly call: 'StartContainer'
  readonly containerId: string
}

/**
 * Sends SIGTERM (or the image's stop signal), then SIGKILL after the timeout. Returns once the container has exited.
 * Idempotent.
 */
export interface StopContainer {
  readonly type: 'cri.request'
  readonly call: 'StopContainer'
  readonly containerId: string
  readonly timeoutSeconds: number
}

/** Removes a container and its log. Idempotent. */
export interface RemoveContainer {
  readonly type: 'cri.request'
  readonly call: 'RemoveContainer'
  readonly containerId: string
}

/** Lists containers in any state, optionally for one pod. Reply: `{ containers: ContainerStatus[] }`. */
export interface ListContainers {
  readonly type: 'cri.request'
  readonly call: 'ListContainers'
  readonly podUid?: string
}

/** Returns `{ container: ContainerStatus }`, or fails with NotFound. */
export interface ContainerStatusRequest {
  readonly type: 'cri.request'
  readonly call: 'ContainerStatus'
  readonly containerId: string
}

/** New limits for a running container (in-place resize). Fails if a memory limit is below the usage. Reply: empty. */
export interface UpdateContainerResources {
  readonly type: 'cri.request'
  readonly call: 'UpdateContainerResources'
  readonly containerId: string
  readonly resources: ContainerResources
}

export interface ContainerStatus {
  readonly id: string
  readonly podSandboxId: string
  /** The pod's name, namespace and UID (the `io.kubernetes.pod.*` labels) and its sandbox attempt. */
  readonly pod: PodSandboxMetadata
  readonly metadata: ContainerMetadata
  readonly state: 'CREATED' | 'RUNNING' | 'EXITED' | 'UNKNOWN'
  readonly createdAt: number
  readonly startedAt: number
  readonly finishedAt: number
  readonly exitCode: number
  /** Empty until the container has exited. */
  readonly reason: ContainerTerminatedReason | ''
  /** The start error, or an empty string. */
  readonly message: string
  /** The fully qualified image name. */
  readonly image: string
  readonly imageRef: string
  /** The image name in the pod spec when the container was created. */
  readonly userSpecifiedImage?: string
  /** The resources that are applied to the container. */
  readonly resources?: ContainerResources
  /** The contents of the container's terminationMessagePath, or an empty string. */
  readonly terminationMessage: string
  /** The tail of the container's log (80 lines, 2,048 bytes), for `FallbackToLogsOnError`. */
  readonly logTail: string
}

/** Where a container was declared. This is no part of the real CRI: it guides and labels the simulator's assumptions. */
export interface ContainerManifestSource {
  /** The workload or bare pod, as `Kind/namespace/name`. */
  readonly object: string
  /** The path of the container in that object. */
  readonly field: string
  /** Whether the pod spec implies that the program exits, as in a Job or an init container. */
  readonly runsToCompletion: boolean
  /** Whether `envFrom` reads a placeholder, so that the real container may have more variables. */
  readonly hasUnknownVariables?: boolean
  /** Whether an optional source of its variables is missing, which the real cluster may have. */
  readonly lacksOptionalVariables?: boolean
  /** Whether `runAsNonRoot` depends on the image's user. */
  readonly needsNonRootImage?: boolean
  /** Whether the pod has another container, or this one a `postStart` hook, which could open one of its ports. */
  readonly hasCompanion?: boolean
  /** The target ports of the pod's Services that no container declares. Only the first container has them. */
  readonly undeclaredServicePorts?: readonly number[]
}

/** The content of a file that the kubelet writes: text, or bytes that are not UTF-8. */
export type ProjectedFile = string | { readonly base64: string }
