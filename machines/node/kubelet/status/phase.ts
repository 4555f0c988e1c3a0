/** The phase of a pod, from the statuses of its containers (kubelet_pods.go, getPhase). */

import { getRestartPolicy, shouldRestartAfterExit } from '#api/meta/restart-policy'
import type { core, Pod } from '#protocol/objects'
import { wasRemovedForRestart } from '../pod/restart-all.ts'
import { isSidecar } from '../pod/runtime-state.ts'

export type PodPhase = 'Pending' | 'Running' | 'Succeeded' | 'Failed'

export const isPodPhaseTerminal = (phase: string | undefined): boolean => phase === 'Succeeded' || phase === 'Failed'

type Statuses = readonly core.ContainerStatus[]
const findStatus = (statuses: Statuses, name: string) => statuses.find((status) => status.name === name)

/** Computes the pod's phase. If `terminal` is true, no container will restart, regardless of `restartPolicy`. */
export function computePodPhase(
  { spec }: Pod,
  statuses: Statuses,
  terminal: boolean,
  hasInitialized = hasAnyRegularContainerStarted(spec, statuses),
): PodPhase {
  const init = spec.initContainers ?? []
  const ordinary = init.filter((container) => !isSidecar(container)).map(({ name }) => findStatus(statuses, name))
  const sidecars = init.filter(isSidecar).map(({ name }) => findStatus(statuses, name))
  const regular = spec.containers.map(({ name }) => findStatus(statuses, name))

  const willRestart = (container: core.Container): boolean => {
    const status = findStatus(statuses, container.name)
    const { state, lastState } = status ?? {}
    const isRestartable = getRestartPolicy(container, spec) !== 'Never' || wasRemovedForRestart(status)
    if (state?.waiting !== undefined && isRestartable) return true
    return shouldRestartAfterExit(container, spec, (state?.terminated ?? lastState?.terminated)?.exitCode ?? 0)
  }
  if (init.some((each) => hasInitFailed(findStatus(statuses, each.name)) && !willRestart(each))) return 'Failed'
  if (ordinary.some(isInitPending)) return 'Pending'
  if (sidecars.some(isSidecarPending) && !hasInitialized) return 'Pending'
  if ([...sidecars, ...regular].some(hasNeverStarted)) return 'Pending'
  if ([...sidecars, ...regular].some((status) => status === undefined)) return 'Pending'
  if ([...sidecars, ...regular].some((status) => status?.state?.running !== undefined)) return 'Running'
  // No container is running. The exit codes of sidecars are ignored.
  if (!terminal && spec.containers.some(willRestart)) return 'Running'
  return regular.every((status) => status?.state?.terminated?.exitCode === 0) ? 'Succeeded' : 'Failed'
}

type OptionalStatus = core.ContainerStatus | undefined
const hasNeverStarted = (status: OptionalStatus): boolean =>
  status?.state?.waiting !== undefined && status.lastState?.terminated === undefined
const hasInitFailed = (status: OptionalStatus): boolean => {
  const { terminated, waiting } = status?.state ?? {}
  const ended = terminated ?? (waiting === undefined ? undefined : status?.lastState?.terminated)
  return ended !== undefined && ended.exitCode !== 0
}
const isInitPending = (status: OptionalStatus): boolean =>
  status === undefined || status.state?.running !== undefined || hasNeverStarted(status)
/** The phase is computed before probe results are applied, so no sidecar counts as started yet. */
const isSidecarPending = (status: OptionalStatus): boolean =>
  status !== undefined && (hasNeverStarted(status) || status.state?.running !== undefined)

/**
 * A started regular container proves that the pod was initialized, even if the runtime lost its init containers
 * (`kubecontainer.HasAnyRegularContainerStarted`).
 */
export const hasAnyRegularContainerStarted = (spec: core.PodSpec, statuses: Statuses): boolean =>
  spec.containers.some(({ name }) => {
    const { running, terminated } = findStatus(statuses, name)?.state ?? {}
    return running !== undefined || terminated !== undefined
  })
