/** The status of a pod as its kubelet writes it (kubelet_pods.go, generateAPIPodStatus; status_manager.go). */

import { findStatusCondition } from '#api/meta/conditions'
import { couldAllContainersRestart } from '#api/meta/restart-policy'
import { formatRfc3339 } from '#base/time/time'
import type { KillPodRequest } from '#protocol/node-pressure'
import type { core, Pod } from '#protocol/objects'
import type { ContainerTerminatedReason } from '#protocol/pod-reasons'
import { generateRestartingAllCondition, shouldAllContainersRestart } from '../pod/restart-all.ts'
import { checkPodSandboxChanged, hasAnyRegularContainerCreated, selectActiveContainers } from '../pod/runtime-state.ts'
import {
  generateContainersReadyCondition,
  generatePodConditions,
  generatePodReadyCondition,
  isKubeletOwnedCondition,
} from './conditions.ts'
import {
  buildContainerStatuses,
  buildEphemeralContainerStatuses,
  buildInitContainerStatuses,
  type ContainerStatusInputs,
  toResourceStatus,
} from './container-statuses.ts'
import { computePodPhase, hasAnyRegularContainerStarted, isPodPhaseTerminal } from './phase.ts'

export interface PodStatusInputs extends ContainerStatusInputs {
  readonly hostIP: string
  readonly terminal: boolean
  readonly resizeConditions?: readonly core.PodCondition[]
  /** Whether the status repeats the pod-level resources that are allocated. */
  readonly reportsPodResources?: boolean
  /** Whether the containers of the newest sandbox, and not the statuses, tell that the pod has initialized. */
  readonly readsInitializationFromRuntime?: boolean
  readonly observed?: Pick<core.PodStatus, 'observedGeneration'>
  /** Why the kubelet is failing the pod, such as `DeadlineExceeded`. */
  readonly failure: { readonly reason: string; readonly message: string } | undefined
  /** An eviction or node shutdown, and its time in ms since the epoch. */
  readonly killRequest?: (KillPodRequest & { readonly at: number }) | undefined
}

export function generateApiPodStatus(inputs: PodStatusInputs, at: number): core.PodStatus {
  const { pod, old } = inputs
  const containerStatuses = buildContainerStatuses(inputs)
  const initContainerStatuses = buildInitContainerStatuses(inputs)
  const ephemeralContainerStatuses = buildEphemeralContainerStatuses(inputs)
  const allStatuses = [...initContainerStatuses, ...containerStatuses]
  const restartsAll = !inputs.terminal && shouldAllContainersRestart(pod, inputs.running)
  const hasInitialized = inputs.readsInitializationFromRuntime
    ? hasAnyRegularContainerCreated(pod, selectActiveContainers(inputs.running))
    : hasAnyRegularContainerStarted(pod.spec, allStatuses)
  const computedPhase = computePodPhase(pod, allStatuses, inputs.terminal, hasInitialized)
  const phase = preserveTerminalPhase(
    inputs,
    restartsAll && isPodPhaseTerminal(computedPhase) ? 'Pending' : computedPhase,
  )
  const externalConditions = (pod.status?.conditions ?? []).filter((condition) => !isKubeletOwnedCondition(condition))
  const conditions = [
    ...externalConditions,
    ...(isPodPhaseTerminal(phase) ? [] : (inputs.resizeConditions ?? [])),
    ...generatePodConditions(
      pod,
      allStatuses,
      phase,
      !checkPodSandboxChanged(inputs.running).changed,
      externalConditions,
    ),
    ...(couldAllContainersRestart(pod.spec) ? [generateRestartingAllCondition(restartsAll)] : []),
  ]
  const status: core.PodStatus = {
    ...inputs.observed,
    phase,
    conditions,
    ...getReasonAndMessage(inputs, phase),
    hostIP: inputs.hostIP,
    hostIPs: [{ ip: inputs.hostIP }],
    ...getPodIPs(inputs),
    ...(initContainerStatuses.length === 0 ? {} : { initContainerStatuses }),
    containerStatuses,
    ...(ephemeralContainerStatuses.length === 0 ? {} : { ephemeralContainerStatuses }),
    ...(inputs.reportsPodResources && pod.spec.resources && toResourceStatus(pod.spec.resources)),
    ...(pod.status?.qosClass === undefined ? {} : { qosClass: pod.status.qosClass }),
  }
  return withPodStatusTimestamps(applyKillRequest(status, inputs), old, pod, at)
}

/** Since Kubernetes 1.27, a killed pod whose containers all exit with 0 is Succeeded and has no reason. */
function applyKillRequest(
  status: core.PodStatus,
  { killRequest, terminal, observed }: PodStatusInputs,
): core.PodStatus {
  if (killRequest === undefined || !terminal) return status
  const { reason, message, isDisruption, at } = killRequest
  const killed = status.phase === 'Succeeded' ? status : { ...status, phase: 'Failed', reason, message }
  if (!isDisruption) return killed
  const disruption = {
    type: 'DisruptionTarget',
    ...observed,
    status: 'True',
    reason: 'TerminationByKubelet',
    message,
    lastProbeTime: NULL_TIME,
    lastTransitionTime: formatRfc3339(at),
  }
  return {
    ...killed,
    conditions: [disruption, ...(status.conditions ?? []).filter(({ type }) => type !== disruption.type)],
  }
}

/** A pod never leaves a terminal phase. */
function preserveTerminalPhase({ pod, old, failure }: PodStatusInputs, phase: ReturnType<typeof computePodPhase>) {
  // A restarted kubelet has forgotten why it failed a pod, whose containers may all have exited with 0.
  if (isPodPhaseTerminal(pod.status?.phase)) return pod.status?.phase as 'Failed'
  if (failure !== undefined) return 'Failed'
  if (isPodPhaseTerminal(phase)) return phase
  return isPodPhaseTerminal(old.phase) ? (old.phase as 'Failed') : phase
}

function getReasonAndMessage(
  { pod, old, failure }: PodStatusInputs,
  phase: string,
): Pick<core.PodStatus, 'reason' | 'message'> {
  if (failure !== undefined) return failure
  if (phase !== old.phase) return {}
  const reason = old.reason ?? pod.status?.reason
  const message = old.message ?? pod.status?.message
  return { ...(reason === undefined ? {} : { reason }), ...(message === undefined ? {} : { message }) }
}

function getPodIPs({ pod, old, running, hostIP }: PodStatusInputs): Pick<core.PodStatus, 'podIP' | 'podIPs'> {
  const sandbox = running.sandboxes[0]
  const sandboxIPs = sandbox?.state === 'READY' ? sandbox.ips : []
  const knownIPs = sandboxIPs.length > 0 ? sandboxIPs : (old.podIPs ?? []).map(({ ip }) => ip ?? '')
  const ips = knownIPs.length === 0 && pod.spec.hostNetwork === true ? [hostIP] : knownIPs
  return ips[0] === undefined ? {} : { podIP: ips[0], podIPs: ips.map((ip) => ({ ip })) }
}

/**
 * Sets `startTime` once, and updates `lastTransitionTime` of conditions whose status changed
 * (`updateLastTransitionTime`). Conditions inherit the status's `observedGeneration`.
 */
function withPodStatusTimestamps(status: core.PodStatus, old: core.PodStatus, pod: Pod, at: number): core.PodStatus {
  const startTime = old.startTime ?? pod.status?.startTime ?? formatRfc3339(at)
  if (status.conditions === undefined) return { ...status, startTime }
  const conditions = status.conditions.map((condition) => {
    if (!isKubeletOwnedCondition(condition)) return condition
    const before = findStatusCondition(old, condition.type) ?? findStatusCondition(pod.status, condition.type)
    const same = before?.status === condition.status && before.lastTransitionTime !== undefined
    const lastTransitionTime = same ? (before.lastTransitionTime as string) : formatRfc3339(at)
    const { observedGeneration = status.observedGeneration } = condition
    const observed = observedGeneration === undefined ? {} : { observedGeneration }
    return { ...condition, ...observed, lastProbeTime: NULL_TIME, lastTransitionTime }
  })
  return { ...status, conditions, startTime }
}
/** Unset timestamps are serialized as null, which the API types do not allow. */
const NULL_TIME = null as unknown as string

/** Sets `PodReadyToStartContainers`. The pod's IP follows only with the next sync (`OnPodSandboxReady`). */
export function markSandboxReady(pod: Pod, old: core.PodStatus, at: number): core.PodStatus {
  const conditions = (old.conditions ?? []).map((condition) =>
    condition.type === 'PodReadyToStartContainers' ? { ...condition, status: 'True' } : condition,
  )
  return withPodStatusTimestamps({ ...old, conditions }, old, pod, at)
}

/**
 * Updates one container's `ready` or `started` field and the pod's readiness conditions (`SetContainerReadiness`,
 * `SetContainerStartup`).
 */
export function applyProbeResultToPodStatus(
  pod: Pod,
  old: core.PodStatus,
  containerID: string,
  change: Partial<Pick<core.ContainerStatus, 'ready' | 'started'>>,
  at: number,
): core.PodStatus {
  const applyChange = (status: core.ContainerStatus) =>
    status.containerID === containerID ? { ...status, ...change } : status
  const containerStatuses = (old.containerStatuses ?? []).map(applyChange)
  const initContainerStatuses = (old.initContainerStatuses ?? []).map(applyChange)
  const allStatuses = [...initContainerStatuses, ...containerStatuses]
  const externalConditions = (old.conditions ?? []).filter((condition) => !isKubeletOwnedCondition(condition))
  const conditions = (old.conditions ?? []).map((condition) => {
    if (condition.type === 'Ready') return generatePodReadyCondition(pod, allStatuses, old.phase, externalConditions)
    return condition.type === 'ContainersReady'
      ? generateContainersReadyCondition(pod, allStatuses, old.phase)
      : condition
  })
  const status = { ...old, conditions, containerStatuses }
  return withPodStatusTimestamps(
    initContainerStatuses.length === 0 ? status : { ...status, initContainerStatuses },
    old,
    pod,
    at,
  )
}

/**
 * Builds a pod's final status with a terminal phase (`TerminatePod` in the status manager). Containers that have not
 * terminated become ContainerStatusUnknown, unless initialization never reached them.
 */
export function buildTerminatedPodStatus(pod: Pod, old: core.PodStatus, at: number): core.PodStatus {
  const containers = old.containerStatuses ?? []
  const init = old.initContainerStatuses ?? []
  const lastStarted = init.findLastIndex((status) => status.containerID !== undefined)
  const initContainerStatuses = init.map((status, i) => (i <= lastStarted ? withUnknownTermination(status) : status))
  const status: core.PodStatus = {
    ...old,
    phase: isPodPhaseTerminal(old.phase) ? (old.phase as string) : 'Failed',
    containerStatuses: hasPodInitialized(pod) ? containers.map(withUnknownTermination) : containers,
  }
  return withPodStatusTimestamps(init.length === 0 ? status : { ...status, initContainerStatuses }, old, pod, at)
}

/** Returns whether the status stored in the API server shows that initialization finished. */
function hasPodInitialized({ spec, status }: Pod): boolean {
  const last = spec.initContainers?.at(-1)
  if (last === undefined) return true
  const hasRun = ({ state, lastState }: core.ContainerStatus) =>
    lastState?.terminated !== undefined || (state !== undefined && state.waiting === undefined)
  if ((status?.containerStatuses ?? []).some(hasRun)) return true
  const lastInitStatus = status?.initContainerStatuses?.find(({ name }) => name === last.name)
  return lastInitStatus?.state?.terminated?.exitCode === 0 || lastInitStatus?.lastState?.terminated?.exitCode === 0
}
const withUnknownTermination = (status: core.ContainerStatus): core.ContainerStatus =>
  status.state?.terminated !== undefined
    ? status
    : {
        ...status,
        ready: false,
        started: false,
        state: {
          terminated: {
            exitCode: 137,
            finishedAt: NULL_TIME,
            message: 'The container could not be located when the pod was terminated',
            reason: 'ContainerStatusUnknown' satisfies ContainerTerminatedReason,
            startedAt: NULL_TIME,
          },
        },
      }

/** Builds the Failed status, without conditions, of a pod that failed admission (`rejectPod` in kubelet.go). */
export function buildRejectedPodStatus(pod: Pod, reason: string, message: string, at: number): core.PodStatus {
  const { conditions: _, ...status } = pod.status ?? {}
  const { containerStatuses, initContainerStatuses } = status
  return {
    ...status,
    // A pod has these only if a restarted kubelet rejects it, which also removes its containers.
    ...(containerStatuses && { containerStatuses: containerStatuses.map(withUnknownTermination) }),
    ...(initContainerStatuses && { initContainerStatuses: initContainerStatuses.map(withUnknownTermination) }),
    phase: 'Failed',
    reason,
    message: `Pod was rejected: ${message}`,
    startTime: pod.status?.startTime ?? formatRfc3339(at),
  }
}
