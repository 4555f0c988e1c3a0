/**
 * The reasons that a node writes into the status of a pod, and that the STATUS column of kubectl shows. The type of a
 * pod summary's `statusText` is built from these, so give each new reason one of these types.
 */

/** Why a container is waiting. */
export type ContainerWaitingReason =
  | 'ContainerCreating'
  | 'PodInitializing'
  | 'CrashLoopBackOff'
  | 'ErrImagePull'
  | 'ImagePullBackOff'
  | 'ErrImageNeverPull'
  | 'InvalidImageName'
  | 'ImageInspectError'
  | 'CreateContainerConfigError'
  | 'CreateContainerError'
  | 'RunContainerError'
  | 'PostStartHookError'
  | 'RestartingAllContainers'

/** Why a container has terminated. */
export type ContainerTerminatedReason =
  'Completed' | 'Error' | 'OOMKilled' | 'StartError' | 'ContainerCannotRun' | 'ContainerStatusUnknown' | 'Unknown'

/** Why the kubelet has rejected or killed a pod. `OutOf` is followed by a resource, as in `OutOfcpu`. */
export type PodFailureReason =
  | 'Evicted'
  | 'DeadlineExceeded'
  | 'Terminated'
  | 'NodeShutdown'
  | 'NodeAffinity'
  | 'NodePorts'
  | 'TaintToleration'
  | 'SysctlForbidden'
  | 'PodOSNotSupported'
  | 'PodOSSelectorNodeLabelDoesNotMatch'
  | `OutOf${string}`
