/** How containerd, CRI-O and Docker differ behind the same CRI. docs/reference/cluster-options.md has a table. */
import { parseImageName } from '#api/meta/image-name'
import { matchesImageBehaviour, resolveImageBehaviour } from '#machines/container/behaviour'
import type { ContainerRuntimeName } from '#protocol/container-runtimes'
import type { ContainerStatus, CriErrorResponse } from '#protocol/cri'
import type { ImageProfile } from '#protocol/workload'
import {
  createCriOPullError,
  createDockerPullError,
  createImagePullError,
  type FailedPullOutcome,
  toFamiliarImageName,
} from './registry.ts'

interface NameConflict {
  readonly kind: 'sandbox' | 'container'
  /** Such as `web_default_<pod UID>_<attempt>`, preceded by its own name for a container. */
  readonly name: string
  readonly podName: string
  readonly ownerId: string
  /** The ID that the second sandbox or container would have had. */
  readonly refusedId: string
}

interface RuntimeProfile {
  /** Whether containers outlive the daemon. */
  readonly liveRestore: boolean
  /** Whether StopContainer gives up, and never sends SIGKILL, once its caller is gone. */
  readonly cancelsStop?: true
  /** Whether a `VOLUME` of an image gets no mount. CRI-O's `image_volumes` is `mkdir` by default (crio.conf(5)). */
  readonly ignoresImageVolumes?: true
  /** A registry to search when an image name has none and Docker Hub does not serve it. */
  readonly fallbackRegistry?: string
  readonly networkNotReadyMessage: string
  createPullError(image: string, outcome: FailedPullOutcome): CriErrorResponse
  formatNetworkSetupError(sandboxId: string, reason: string): string
  formatSeccompError(path: string): string
  formatNameConflict(conflict: NameConflict): string
  /** Set if CreateContainer already runs the OCI runtime, and so fails for a missing executable. */
  formatCreateError?(executable: string, isDenied: boolean): string
  /** @param message The error of containerd's task API. */
  formatStartError?(containerId: string, message: string): string
  formatImageName?(fullName: string): string
  /** Converts the status that containerd would report. */
  convertStatus?(status: ContainerStatus): ContainerStatus
}

const formatOpenError = (path: string): string => `open ${path}: no such file or directory`
const toDockerTaskError = (message: string): string => message.replace('containerd task', 'task for container')

function toDockerStatus(status: ContainerStatus): ContainerStatus {
  const { image, imageRef, reason, message, createdAt } = status
  const named = {
    ...status,
    image: toFamiliarImageName(image),
    imageRef: `docker-pullable://${toFamiliarImageName(imageRef)}`,
  }
  if (reason === 'Unknown') return { ...named, reason: 'Error' }
  if (reason !== 'StartError') return named
  const exitCode = message.includes('permission denied') ? 126 : 127
  return { ...named, reason: 'ContainerCannotRun', exitCode, startedAt: createdAt, message: toDockerTaskError(message) }
}

export const RUNTIME_PROFILES: Readonly<Record<ContainerRuntimeName, RuntimeProfile>> = {
  containerd: {
    liveRestore: true,
    cancelsStop: true,
    networkNotReadyMessage: 'Network plugin returns error: cni plugin not initialized',
    createPullError: createImagePullError,
    formatNameConflict: ({ kind, name, ownerId }) =>
      `failed to reserve ${kind} name "${name}": name "${name}" is reserved for "${ownerId}"`,
    formatNetworkSetupError: (id, reason) => `failed to setup network for sandbox "${id}": ${reason}`,
    formatSeccompError: (path) =>
      `failed to create containerd container: cannot load seccomp profile "${path}": ${formatOpenError(path)}`,
  },
  'cri-o': {
    liveRestore: true,
    ignoresImageVolumes: true,
    fallbackRegistry: 'quay.io',
    networkNotReadyMessage:
      'Network plugin returns error: no CNI configuration file in /etc/cni/net.d/. Has your network provider started?',
    createPullError: createCriOPullError,
    formatNameConflict: ({ kind, name, refusedId }) =>
      `error reserving ${kind === 'sandbox' ? 'pod' : 'ctr'} name k8s_${name} for id ${refusedId}: name is reserved`,
    formatNetworkSetupError: (id, reason) => `failed to create pod network sandbox ${id}: ${reason}`,
    formatSeccompError: (path) => `setup seccomp: unable to load local profile "${path}": ${formatOpenError(path)}`,
    formatCreateError: (name, isDenied) =>
      isDenied
        ? 'container create failed: open executable: Permission denied'
        : `container create failed: executable file \`${name}\` not found in $PATH: No such file or directory`,
  },
  docker: {
    liveRestore: false,
    networkNotReadyMessage: 'docker: network plugin is not ready: cni config uninitialized',
    createPullError: createDockerPullError,
    formatNameConflict: formatDockerNameConflict,
    formatNetworkSetupError: (id, reason) => `failed to set up sandbox container "${id}" network: ${reason}`,
    formatSeccompError: (path) =>
      `failed to generate seccomp security options for container: cannot load seccomp profile "${path}": ${formatOpenError(path)}`,
    formatStartError: (id, message) =>
      `failed to start container "${id}": Error response from daemon: ${toDockerTaskError(message)}`,
    formatImageName: toFamiliarImageName,
    convertStatus: toDockerStatus,
  },
}

/**
 * Prefixes a short image name with the runtime's fallback registry if Docker Hub lacks the image. Any unknown image can
 * be pulled, so the fallback counts only when a behaviour names that registry.
 */
export function resolveShortImageName(
  runtime: ContainerRuntimeName,
  behaviours: readonly ImageProfile[],
  name: string,
): string {
  const { fallbackRegistry } = RUNTIME_PROFILES[runtime]
  if (fallbackRegistry === undefined) return name
  const { full, registry } = parseImageName(name)
  if (name.startsWith(`${registry}/`) || resolveImageBehaviour(behaviours, full).pull === 'available') return name
  const candidate = parseImageName(`${fallbackRegistry}/${name}`).full
  const isListed = behaviours.some(
    (each) => each.image.startsWith(fallbackRegistry) && matchesImageBehaviour(each, candidate, ''),
  )
  return isListed ? candidate : name
}

function formatDockerNameConflict({ kind, name, podName, ownerId }: NameConflict): string {
  const isSandbox = kind === 'sandbox'
  const error =
    `Error response from daemon: Conflict. The container name "/k8s_${isSandbox ? 'POD_' : ''}${name}" is already in ` +
    `use by container "${ownerId}". You have to remove (or rename) that container to be able to reuse that name.`
  return isSandbox ? `failed to create a sandbox for pod "${podName}": ${error}` : error
}
