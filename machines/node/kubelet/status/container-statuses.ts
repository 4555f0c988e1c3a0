/**
 * Builds a pod's container statuses from runtime state, the previous status, start errors and probe results
 * (`convertToAPIContainerStatuses` in kubelet_pods.go; `UpdatePodStatus` in prober_manager.go).
 */

import { isStatusConditionTrue } from '#api/meta/conditions'
import { compareStrings } from '#base/collections/compare'
import { getOwnProperty } from '#base/collections/own-property'
import { encodeUtf8 } from '#base/encoding/base64'
import { formatRfc3339 } from '#base/time/time'
import type { ContainerResources, ContainerStatus } from '#protocol/cri'
import type { PodRuntimeState, ProbeKind, ProbeResult } from '#protocol/kubelet'
import { type core, isTerminating, type Pod } from '#protocol/objects'
import type { ContainerTerminatedReason, ContainerWaitingReason } from '#protocol/pod-reasons'
import { wasRemovedForRestart } from '../pod/restart-all.ts'
import { getEphemeralContainers, isSidecar, shouldContainerBeRestarted } from '../pod/runtime-state.ts'

/** Why a container could not be started at the last attempt: `CrashLoopBackOff`, `back-off 10s restarting …`. */
export interface ContainerStartError {
  readonly reason: ContainerWaitingReason
  readonly message: string
}
/** The last start error of each container, keyed by name (pkg/kubelet/reason_cache.go). */
export type ContainerStartErrors = Readonly<Record<string, ContainerStartError>>
/** The latest reported probe results, keyed by container ID. */
export type ProbeResults = Readonly<Record<string, Readonly<Partial<Record<ProbeKind, ProbeResult>>>>>

export interface ContainerStatusInputs {
  /** The prefix of container IDs. Default `containerd`. */
  readonly runtime?: string
  readonly pod: Pod
  readonly running: PodRuntimeState
  readonly old: core.PodStatus
  readonly startErrors: ContainerStartErrors
  readonly probes: ProbeResults
  /** Whether the pod's probe workers have started. Until then, probes in the spec are ignored. */
  readonly probing: boolean
  /** Whether container statuses have `resources` and `allocatedResources`. */
  readonly reportsResources?: boolean
}

export const parseContainerId = (containerID: string | undefined): string => containerID?.replace(/^.*?:\/\//, '') ?? ''

/** Builds `status.containerStatuses`, sorted by name. */
export function buildContainerStatuses(inputs: ContainerStatusInputs): core.ContainerStatus[] {
  const statuses = inputs.pod.spec.containers.map((container) => buildRegularStatus(container, inputs))
  return statuses.sort((a, b) => compareStrings(a.name, b.name))
}
const buildRegularStatus = (container: core.Container, inputs: ContainerStatusInputs): core.ContainerStatus =>
  applyProbeResults(container, buildStatus(container, inputs, inputs.old.containerStatuses, false), inputs, false)

/** Builds `status.initContainerStatuses`, in spec order. */
export function buildInitContainerStatuses(inputs: ContainerStatusInputs): core.ContainerStatus[] {
  return (inputs.pod.spec.initContainers ?? []).map((container) =>
    applyProbeResults(container, buildStatus(container, inputs, inputs.old.initContainerStatuses, true), inputs, true),
  )
}

/**
 * Builds `status.ephemeralContainerStatuses`, sorted by name. `started` is omitted because these containers have no
 * probes.
 */
export const buildEphemeralContainerStatuses = (inputs: ContainerStatusInputs): core.ContainerStatus[] =>
  getEphemeralContainers(inputs.pod)
    .map((container) => {
      const { started: _, ...status } = buildStatus(container, inputs, inputs.old.ephemeralContainerStatuses, false)
      return status
    })
    .sort((a, b) => compareStrings(a.name, b.name))

function buildStatus(
  container: core.Container,
  inputs: ContainerStatusInputs,
  oldStatuses: readonly core.ContainerStatus[] | undefined,
  isInit: boolean,
): core.ContainerStatus {
  const old = oldStatuses?.find(({ name }) => name === container.name)
  const instances = inputs.running.containers.filter(({ metadata }) => metadata.name === container.name)
  const status =
    instances.length === 0
      ? buildMissingStatus(container, inputs.pod, old)
      : convertRuntimeStatus(container, instances, inputs)
  const [current] = instances
  if (inputs.reportsResources && current !== undefined)
    Object.assign(
      status,
      toResourceStatus(container.resources, current.state === 'RUNNING' ? current.resources : undefined),
    )
  if (instances.length === 1 && wasRemovedForRestart(old)) status.lastState = old?.lastState ?? {}
  return isInit && instances[0]?.state === 'EXITED' && instances[0].exitCode === 0
    ? status
    : applyStartError(container, inputs, status)
}

/** @param applied The resources in effect, if they may differ from the allocated ones. */
export function toResourceStatus(
  allocated: core.ResourceRequirements = {},
  applied: ContainerResources = allocated,
): Pick<core.ContainerStatus, 'resources' | 'allocatedResources'> {
  const { requests = {}, limits = {} } = applied
  return {
    ...(allocated.requests && { allocatedResources: allocated.requests }),
    resources: {
      ...(allocated.claims && { claims: allocated.claims }),
      ...(Object.keys(limits).length > 0 && { limits }),
      ...(Object.keys(requests).length > 0 && { requests }),
    },
  }
}

/** Builds the status of a container unknown to the runtime, which was either never created or lost. */
function buildMissingStatus(
  container: core.Container,
  pod: Pod,
  old: core.ContainerStatus | undefined,
): core.ContainerStatus {
  if (old?.state?.terminated !== undefined) return old
  const reason: ContainerWaitingReason =
    (pod.spec.initContainers ?? []).length > 0 ? 'PodInitializing' : 'ContainerCreating'
  const lost = old?.state?.running !== undefined
  return {
    ...buildDefaultStatus(container),
    restartCount: (old?.restartCount ?? 0) + (lost && !isTerminating(pod) ? 1 : 0),
    lastState: lost ? { terminated: STATUS_UNKNOWN_STATE } : (old?.lastState ?? {}),
    state: { waiting: { reason } },
  }
}
const STATUS_UNKNOWN_STATE: core.ContainerStateTerminated = {
  exitCode: 137,
  reason: 'ContainerStatusUnknown' satisfies ContainerTerminatedReason,
  message: 'The container could not be located when the pod was deleted.  The container used to be Running',
}

const buildDefaultStatus = (container: core.Container): core.ContainerStatus => ({
  name: container.name,
  image: container.image ?? '',
  imageID: '',
  lastState: {},
  ready: false,
  restartCount: 0,
  started: false,
  ...buildMountStatuses(container),
})

function buildMountStatuses({ volumeMounts = [] }: core.Container): Pick<core.ContainerStatus, 'volumeMounts'> {
  if (volumeMounts.length === 0) return {}
  return {
    volumeMounts: volumeMounts.map(({ name, mountPath, readOnly, recursiveReadOnly = 'Disabled' }) => {
      if (readOnly !== true) return { name, mountPath }
      // The simulated runtimes support such mounts, so `IfPossible` resolves to `Enabled` (`resolveRecursiveReadOnly`).
      return { name, mountPath, readOnly, recursiveReadOnly: recursiveReadOnly === 'Disabled' ? 'Disabled' : 'Enabled' }
    }),
  }
}

/** Converts a container's runtime instances, newest first. The second instance provides `lastState`. */
function convertRuntimeStatus(
  container: core.Container,
  instances: readonly ContainerStatus[],
  { pod, runtime = 'containerd' }: ContainerStatusInputs,
): core.ContainerStatus {
  const [current, previous] = instances as [ContainerStatus, ContainerStatus?]
  return {
    ...buildDefaultStatus(container),
    containerID: `${runtime}://${current.id}`,
    image: current.image,
    imageID: current.imageRef,
    restartCount: current.metadata.attempt,
    lastState: previous === undefined ? {} : toContainerState(pod, container, previous, runtime),
    state: toContainerState(pod, container, current, runtime),
  }
}

function toContainerState(
  pod: Pod,
  container: core.Container,
  status: ContainerStatus,
  runtime: string,
): core.ContainerState {
  if (status.state === 'RUNNING') return { running: { startedAt: formatRfc3339(status.startedAt) } }
  if (status.state !== 'EXITED') return { waiting: {} }
  const message = getTerminationMessage(pod, container, status)
  return {
    terminated: {
      containerID: `${runtime}://${status.id}`,
      exitCode: status.exitCode,
      finishedAt: formatRfc3339(status.finishedAt),
      reason: status.reason,
      startedAt: formatRfc3339(status.startedAt),
      ...(message === '' ? {} : { message }),
    },
  }
}

/**
 * With FallbackToLogsOnError, a failed container without a termination message reports its log tail
 * (kuberuntime_container.go).
 */
function getTerminationMessage(
  pod: Pod,
  { terminationMessagePolicy }: core.Container,
  status: ContainerStatus,
): string {
  const fallsBackToLogs = terminationMessagePolicy === 'FallbackToLogsOnError' && status.exitCode !== 0
  const containerMessage =
    status.terminationMessage === '' && fallsBackToLogs
      ? status.logTail
      : sliceBytes(status.terminationMessage, -MAX_CONTAINER_MESSAGE_BYTES)
  const message = [status.message, containerMessage].filter((text) => text !== '').join(': ')
  const { containers, initContainers = [] } = pod.spec
  const containerCount = containers.length + initContainers.length + getEphemeralContainers(pod).length
  return sliceBytes(message, 0, Math.floor(MAX_POD_MESSAGE_BYTES / containerCount))
}
/** The kubelet reads this much from the end of the file. */
const MAX_CONTAINER_MESSAGE_BYTES = 4_096
/** Each container gets an equal share of this (`normalizeStatus`). */
const MAX_POD_MESSAGE_BYTES = 12_288
const sliceBytes = (text: string, start: number, end?: number): string =>
  text === '' ? text : new TextDecoder().decode(encodeUtf8(text).subarray(start, end))

/** Marks a container that should run but failed to start as waiting, with the start error as its reason. */
function applyStartError(
  container: core.Container,
  inputs: ContainerStatusInputs,
  status: core.ContainerStatus,
): core.ContainerStatus {
  const error = getOwnProperty(inputs.startErrors, container.name)
  if (error === undefined || !shouldContainerBeRestarted(container, inputs.pod, inputs.running)) return status
  const { reason, message } = error
  return {
    ...status,
    lastState:
      status.state?.terminated === undefined ? (status.lastState ?? {}) : { terminated: status.state.terminated },
    state: { waiting: message === '' ? { reason } : { message, reason } },
  }
}

/** Sets `started` and `ready` from the probe results. */
function applyProbeResults(
  container: core.Container,
  status: core.ContainerStatus,
  { pod, probes, probing }: ContainerStatusInputs,
  isInit: boolean,
) {
  const results = probes[parseContainerId(status.containerID)] ?? {}
  const running = status.state?.running !== undefined
  const started = running && (!probing || container.startupProbe === undefined || results.startup === 'success')
  // Readiness is unknown only after a kubelet restart. Until a probe decides, the pod's stored condition applies.
  const passesReadiness =
    results.readiness === 'unknown'
      ? isStatusConditionTrue(pod.status, 'Ready')
      : !probing || results.readiness === 'success'
  const runsToCompletion = isInit && !isSidecar(container)
  const ready = runsToCompletion
    ? status.state?.terminated?.exitCode === 0
    : started && (container.readinessProbe === undefined || passesReadiness)
  return { ...status, started, ready }
}

/**
 * Returns whether a started container has a readiness probe that has not succeeded, and so should be probed
 * immediately.
 */
export function needsImmediateReadinessProbe(
  container: core.Container,
  status: core.ContainerStatus,
  probes: ProbeResults,
): boolean {
  return (
    container.readinessProbe !== undefined &&
    status.started === true &&
    probes[parseContainerId(status.containerID)]?.readiness !== 'success'
  )
}
