/**
 * Computes what a pod sync must start and kill (`computePodActions` and `computeInitContainerActions` in
 * kuberuntime_manager.go).
 */

import { getRestartPolicy, shouldRestartAfterExit } from '#api/meta/restart-policy'
import { type Features, getFeatures, isEnabled } from '#api/versions/features'
import type { ContainerResources, ContainerStatus } from '#protocol/cri'
import type { PodRuntimeState } from '#protocol/kubelet'
import type { core, Pod } from '#protocol/objects'
import type { ProbeResults } from '../status/container-statuses.ts'
import {
  checkPodSandboxChanged,
  findLatestContainer,
  getEphemeralContainers,
  hasAnyRegularContainerCreated,
  isSidecar,
  selectActiveContainers,
  shouldContainerBeRestarted,
} from './runtime-state.ts'

export interface ContainerToKill {
  readonly name: string
  readonly containerId: string
  /** Message of the Killing Event. If empty, `Stopping container …` is used. */
  readonly message: string
  /** The probe that caused the kill, whose `terminationGracePeriodSeconds` takes precedence. */
  readonly failedProbeKind: 'liveness' | 'startup' | undefined
  /** Overrides every other grace period. */
  readonly graceSeconds?: number
}
export interface ContainerToUpdate {
  readonly containerId: string
  readonly resources: ContainerResources
}
export interface PodActions {
  /** Whether to kill all of the pod's containers and its sandbox. */
  readonly killPod: boolean
  readonly createSandbox: boolean
  readonly attempt: number
  readonly kill: readonly ContainerToKill[]
  /** The running containers to resize in place. */
  readonly update?: readonly ContainerToUpdate[]
  /** Names of the containers to start, in order: ephemeral, init, then regular containers. */
  readonly start: readonly string[]
}

export function computePodActions(
  pod: Pod,
  runtimeState: PodRuntimeState,
  probes: ProbeResults,
  features = getFeatures({}),
): PodActions {
  const { changed, attempt } = checkPodSandboxChanged(runtimeState)
  return changed
    ? computeActionsForNewSandbox(pod, runtimeState, attempt)
    : computeActionsForReadySandbox(pod, runtimeState, probes, attempt, features)
}

/** Starts the pod from the beginning in a new sandbox, unless no container is left to run. */
function computeActionsForNewSandbox(pod: Pod, runtimeState: PodRuntimeState, attempt: number): PodActions {
  const killOnly: PodActions = { killPod: true, createSandbox: false, attempt, kill: [], start: [] }
  const neverRestarts = pod.spec.restartPolicy === 'Never' && !hasContainerToRestartByOwnPolicy(pod, runtimeState)
  if (neverRestarts && attempt !== 0 && runtimeState.containers.length > 0) return killOnly
  const toStart = pod.spec.containers.filter(
    (container) =>
      getRestartPolicy(container, pod.spec) !== 'OnFailure' ||
      !hasSucceeded(findLatestContainer(runtimeState, container.name)),
  )
  if (toStart.length === 0 && hasAnyRegularContainerCreated(pod, runtimeState)) return killOnly
  const first = pod.spec.initContainers?.[0]
  const start = first === undefined ? toStart.map(({ name }) => name) : [first.name]
  return { ...killOnly, createSandbox: true, start }
}
const hasContainerToRestartByOwnPolicy = (pod: Pod, runtimeState: PodRuntimeState): boolean =>
  [...(pod.spec.initContainers ?? []).filter((container) => !isSidecar(container)), ...pod.spec.containers].some(
    (container) => container.restartPolicy !== undefined && shouldContainerBeRestarted(container, pod, runtimeState),
  )
const hasSucceeded = (status: ContainerStatus | undefined): boolean =>
  status?.state === 'EXITED' && status.exitCode === 0

function computeActionsForReadySandbox(
  pod: Pod,
  runtimeState: PodRuntimeState,
  probes: ProbeResults,
  attempt: number,
  features: Features,
): PodActions {
  // Each sandbox is initialized anew, so what ran in an earlier one does not count.
  const init = computeInitContainerActions(pod, selectActiveContainers(runtimeState), probes, features)
  const newEphemeral = getEphemeralContainers(pod).filter(
    ({ name }) => findLatestContainer(runtimeState, name) === undefined,
  )
  const start = init.killPod ? [] : [...newEphemeral.map(({ name }) => name), ...init.start]
  const actions: PodActions = { killPod: init.killPod, createSandbox: false, attempt, kill: init.kill, start }
  if (init.killPod || !init.initialized) return actions
  const decisions = pod.spec.containers.map((container) => decideContainerAction(container, pod, runtimeState, probes))
  const toKeep = decisions.filter(({ keep }) => keep)
  const regular = decisions.flatMap(({ start, name }) => (start ? [name] : []))
  if (toKeep.length === 0 && regular.length === 0) return { ...actions, killPod: true, start: [] }
  return {
    ...actions,
    kill: [...actions.kill, ...decisions.flatMap(({ kill }) => (kill === undefined ? [] : [kill]))],
    start: [...actions.start, ...regular],
  }
}

interface ContainerDecision {
  readonly name: string
  readonly keep: boolean
  readonly start: boolean
  readonly kill: ContainerToKill | undefined
}
function decideContainerAction(
  container: core.Container,
  pod: Pod,
  runtimeState: PodRuntimeState,
  probes: ProbeResults,
): ContainerDecision {
  const { name } = container
  const last = findLatestContainer(runtimeState, name)
  if (last?.state !== 'RUNNING') {
    return { name, keep: false, start: shouldContainerBeRestarted(container, pod, runtimeState), kill: undefined }
  }
  const changed = hasContainerChanged(container, last)
  const failedProbeKind = changed ? undefined : findFailedProbe(last, probes)
  if (!changed && failedProbeKind === undefined) {
    const kill = findResizeKill(container, last)
    return { name, keep: kill === undefined, start: kill !== undefined, kill }
  }
  const restarts = changed || getRestartPolicy(container, pod.spec) !== 'Never'
  const reason = changed ? 'definition changed' : `failed ${failedProbeKind} probe`
  const message = `Container ${name} ${reason}${restarts ? ', will be restarted' : ''}`
  return { name, keep: false, start: restarts, kill: { name, containerId: last.id, message, failedProbeKind } }
}

/** Whether a resource changes whose `resizePolicy` is RestartContainer. The default is NotRequired. */
const resizeRequiresRestart = (
  { resizePolicy = [], resources: allocated }: core.Container,
  { resources: actual }: ContainerStatus,
): boolean =>
  actual !== undefined &&
  resizePolicy.some(
    ({ resourceName: name, restartPolicy }) =>
      restartPolicy === 'RestartContainer' &&
      (allocated?.requests?.[name] !== actual.requests?.[name] || allocated?.limits?.[name] !== actual.limits?.[name]),
  )

function findResizeKill(container: core.Container, last: ContainerStatus): ContainerToKill | undefined {
  if (!resizeRequiresRestart(container, last)) return undefined
  const { name } = container
  return {
    name,
    containerId: last.id,
    message: `Container ${name} resize requires restart`,
    failedProbeKind: undefined,
  }
}

/** Upstream's `containerChanged`. The image is the only mutable field that requires a new container. */
const hasContainerChanged = (
  { image = '' }: core.Container,
  { userSpecifiedImage = image }: ContainerStatus,
): boolean => userSpecifiedImage !== image

function findFailedProbe({ id }: ContainerStatus, probes: ProbeResults): ContainerToKill['failedProbeKind'] {
  if (probes[id]?.liveness === 'failure') return 'liveness'
  return probes[id]?.startup === 'failure' ? 'startup' : undefined
}

interface InitActions {
  readonly initialized: boolean
  readonly killPod: boolean
  readonly kill: readonly ContainerToKill[]
  readonly start: readonly string[]
}
const INITIALIZED: InitActions = { initialized: true, killPod: false, kill: [], start: [] }

/**
 * Finds the last init container that was created, then waits for it, restarts it or starts the next one. Earlier
 * sidecars are kept running, as are all sidecars once the pod is initialized.
 */
function computeInitContainerActions(
  pod: Pod,
  runtimeState: PodRuntimeState,
  probes: ProbeResults,
  features: Features,
): InitActions {
  const init = pod.spec.initContainers ?? []
  if (init.length === 0) return INITIALIZED
  const wasInitialized = hasPodInitialized(pod, runtimeState, features)
  const currentIndex = wasInitialized
    ? init.length
    : init.findLastIndex(({ name }) => findLatestContainer(runtimeState, name) !== undefined)
  if (currentIndex === -1) return { ...INITIALIZED, initialized: false, start: [(init[0] as core.Container).name] }
  const sidecarResults = init
    .slice(0, currentIndex)
    .filter(isSidecar)
    .map((sidecar) => computeSidecarActions(sidecar, runtimeState, probes))
  const current = wasInitialized
    ? INITIALIZED
    : computeCurrentInitActions(pod, init, currentIndex, runtimeState, probes)
  if (current.killPod) return current
  return {
    ...current,
    kill: [...sidecarResults.flatMap(({ kill }) => kill), ...current.kill],
    start: [...sidecarResults.flatMap(({ start }) => start), ...current.start],
  }
}

/**
 * Before 1.37, a regular container that has exited is no proof of initialization, so the last init container decides.
 * If that is a sidecar which is down, no regular container restarts until the sidecar has started again.
 */
function hasPodInitialized(pod: Pod, runtimeState: PodRuntimeState, features: Features): boolean {
  if (isEnabled(features, 'InitializedAfterContainersExit')) return hasAnyRegularContainerCreated(pod, runtimeState)
  const states = pod.spec.containers.map(({ name }) => findLatestContainer(runtimeState, name)?.state)
  return states.includes('CREATED') || states.includes('RUNNING')
}

/** Computes the actions for the init container at `index`, the last one created. */
function computeCurrentInitActions(
  pod: Pod,
  init: readonly core.Container[],
  index: number,
  runtimeState: PodRuntimeState,
  probes: ProbeResults,
): InitActions {
  const container = init[index] as core.Container
  const waiting: InitActions = { ...INITIALIZED, initialized: false }
  const next = init[index + 1]
  const advance: InitActions = next === undefined ? INITIALIZED : { ...waiting, start: [next.name] }
  const status = findLatestContainer(runtimeState, container.name) as ContainerStatus
  if (isSidecar(container)) {
    const actions = computeSidecarActions(container, runtimeState, probes)
    if (actions.start.length > 0) return { ...waiting, ...actions }
    return hasSidecarStarted(container, status, probes) ? advance : waiting
  }
  if (status.state === 'RUNNING') return waiting
  if (hasSucceeded(status)) return advance
  const fails = status.state === 'EXITED' && !shouldRestartAfterExit(container, pod.spec, status.exitCode)
  return fails ? { ...waiting, killPod: true } : { ...waiting, start: [container.name] }
}

const hasSidecarStarted = (
  { startupProbe }: core.Container,
  { id, state }: ContainerStatus,
  probes: ProbeResults,
): boolean => state === 'RUNNING' && (startupProbe === undefined || probes[id]?.startup === 'success')

function computeSidecarActions(
  sidecar: core.Container,
  runtimeState: PodRuntimeState,
  probes: ProbeResults,
): Pick<PodActions, 'kill' | 'start'> {
  const { name } = sidecar
  const last = findLatestContainer(runtimeState, name)
  if (last?.state !== 'RUNNING') return { kill: [], start: [name] }
  const changed = hasContainerChanged(sidecar, last)
  const failedProbeKind = changed ? undefined : findFailedProbe(last, probes)
  if (!changed && failedProbeKind === undefined) {
    const kill = findResizeKill(sidecar, last)
    return kill === undefined ? { kill: [], start: [] } : { kill: [kill], start: [name] }
  }
  const message = `Init container ${name} ${changed ? 'definition changed' : `failed ${failedProbeKind} probe`}`
  return { kill: [{ name, containerId: last.id, message, failedProbeKind }], start: [name] }
}

/** Returns all running containers of a terminating pod, in spec order. */
export function getAllContainersToKill(pod: Pod, runtimeState: PodRuntimeState): ContainerToKill[] {
  const order = [...(pod.spec.initContainers ?? []), ...pod.spec.containers].map(({ name }) => name)
  return runtimeState.containers
    .filter(({ state }) => state === 'RUNNING')
    .map(({ id, metadata }) => ({ name: metadata.name, containerId: id, message: '', failedProbeKind: undefined }))
    .sort((a, b) => order.indexOf(a.name) - order.indexOf(b.name))
}
/**
 * Returns the containers that must stop before `name`. A sidecar waits for all regular containers and later sidecars.
 */
export function getContainersThatMustStopFirst(pod: Pod, name: string, kills: readonly ContainerToKill[]): string[] {
  const init = pod.spec.initContainers ?? []
  const index = init.findIndex((container) => container.name === name)
  if (index < 0 || !isSidecar(init[index] as core.Container)) return []
  const later = [...pod.spec.containers, ...init.slice(index + 1)].map((container) => container.name)
  return kills.map((kill) => kill.name).filter((other) => later.includes(other))
}
