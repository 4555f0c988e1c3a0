/** Table rows for Pods. READY, STATUS and RESTARTS are derived from the container statuses. */

import { getOwnProperty } from '#base/collections/own-property'
import { parseTime } from '#base/time/time'
import type { core, Pod } from '#protocol/objects'
import { isStatusConditionTrue } from '../meta/conditions.ts'
import { formatAge } from './age.ts'
import type { TableCell, TableRowCondition } from './table.ts'

const NONE = '<none>'

export function printPod(pod: Pod, now: number): readonly TableCell[] {
  const { metadata, spec, status } = pod
  const sidecars = (spec.initContainers ?? []).filter(isSidecar).length
  const { ready, reason, restarts, lastRestart } = summarizePod(pod)
  const restarted = restarts !== 0 && lastRestart !== undefined
  return [
    metadata.name,
    `${ready}/${spec.containers.length + sidecars}`,
    reason,
    restarted ? `${restarts} (${formatAge(lastRestart, now)} ago)` : String(restarts),
    formatAge(metadata.creationTimestamp, now),
    status?.podIPs?.[0]?.ip || NONE,
    spec.nodeName || NONE,
    status?.nominatedNodeName || NONE,
    formatReadinessGates(pod),
  ]
}

/** Returns the `Completed` row condition for a Succeeded or Failed Pod. Clients may use it to hide the row. */
export function getPodRowConditions({ status }: Pod): readonly TableRowCondition[] | undefined {
  const phase = status?.phase ?? ''
  const message = getOwnProperty(TERMINAL_PHASE_MESSAGES, phase)
  return message === undefined ? undefined : [{ type: 'Completed', status: 'True', reason: phase, message }]
}
const TERMINAL_PHASE_MESSAGES: Readonly<Record<string, string>> = {
  Succeeded: 'The pod has completed successfully.',
  Failed: 'The pod failed.',
}

const isSidecar = ({ restartPolicy }: { readonly restartPolicy?: string }): boolean => restartPolicy === 'Always'

interface PodSummary {
  readonly ready: number
  readonly reason: string
  readonly restarts: number
  readonly lastRestart: string | undefined
}

/** Returns what the READY, STATUS and RESTARTS columns show. */
export function summarizePod(pod: Pod): PodSummary {
  const { status } = pod
  const gated = status?.conditions?.some(({ type, reason }) => type === 'PodScheduled' && reason === 'SchedulingGated')
  const initialReason = gated === true ? 'SchedulingGated' : status?.reason || status?.phase || ''
  const init = summarizeInitContainers(pod, initialReason)
  const initializing = init.initializing && !isStatusConditionTrue(pod.status, 'Initialized')
  const summary = initializing ? init : summarizeContainers(pod, init)
  return { ...summary, reason: getDeletionReason(pod) ?? summary.reason }
}

/** Returns the STATUS of a Pod that is being deleted. A Succeeded or Failed Pod keeps its status. */
function getDeletionReason({ metadata, status }: Pod): string | undefined {
  if (metadata.deletionTimestamp === undefined) return undefined
  if (status?.reason === 'NodeLost') return 'Unknown'
  return status?.phase === 'Succeeded' || status?.phase === 'Failed' ? undefined : 'Terminating'
}

interface InitSummary extends PodSummary {
  readonly initializing: boolean
  readonly sidecarRestarts: number
  readonly sidecarLastRestart: string | undefined
}

/** The first unfinished init container determines the Pod's STATUS. */
function summarizeInitContainers({ spec, status }: Pod, initialReason: string): InitSummary {
  const total = spec.initContainers?.length ?? 0
  let summary = { ready: 0, reason: initialReason, restarts: 0, lastRestart: undefined as string | undefined }
  let [sidecarRestarts, sidecarLastRestart] = [0, undefined as string | undefined]
  for (const [i, container] of (status?.initContainerStatuses ?? []).entries()) {
    summary = {
      ...summary,
      restarts: summary.restarts + container.restartCount,
      lastRestart: getLatestRestart(summary.lastRestart, container),
    }
    const sidecar = isSidecar(spec.initContainers?.find(({ name }) => name === container.name) ?? {})
    if (sidecar) {
      sidecarRestarts += container.restartCount
      sidecarLastRestart = getLatestRestart(sidecarLastRestart, container)
    }
    if (container.state?.terminated?.exitCode === 0) continue
    if (sidecar && container.started === true) {
      summary = { ...summary, ready: summary.ready + (container.ready ? 1 : 0) }
      continue
    }
    const reason = formatInitReason(container, i, total)
    return { ...summary, reason, initializing: true, sidecarRestarts, sidecarLastRestart }
  }
  return { ...summary, initializing: false, sidecarRestarts, sidecarLastRestart }
}

function formatInitReason({ state }: core.ContainerStatus, index: number, total: number): string {
  const { terminated, waiting } = state ?? {}
  if (terminated !== undefined) return `Init:${terminated.reason || formatExit(terminated)}`
  if (waiting?.reason !== undefined && waiting.reason !== '' && waiting.reason !== 'PodInitializing')
    return `Init:${waiting.reason}`
  return `Init:${index}/${total}`
}

const formatExit = ({ signal, exitCode }: core.ContainerStateTerminated): string =>
  signal !== undefined && signal !== 0 ? `Signal:${signal}` : `ExitCode:${exitCode}`

/** Returns the later of `latest` and the container's last termination time. */
function getLatestRestart(latest: string | undefined, { lastState }: core.ContainerStatus): string | undefined {
  const finishedAt = lastState?.terminated?.finishedAt
  if (finishedAt === undefined || finishedAt === null) return latest
  return latest === undefined || parseTime(latest) < parseTime(finishedAt) ? finishedAt : latest
}

/** Containers are visited in reverse, so the first one with a waiting or terminated reason determines STATUS. */
function summarizeContainers(pod: Pod, init: InitSummary): PodSummary {
  let { ready, reason } = init
  let [restarts, lastRestart] = [init.sidecarRestarts, init.sidecarLastRestart]
  let hasRunning = false
  for (const container of [...(pod.status?.containerStatuses ?? [])].reverse()) {
    restarts += container.restartCount
    lastRestart = getLatestRestart(lastRestart, container)
    const containerReason = getContainerReason(container)
    if (containerReason !== undefined) reason = containerReason
    else if (container.ready && container.state?.running !== undefined) {
      hasRunning = true
      ready++
    }
  }
  if (reason === 'Completed' && hasRunning) reason = isStatusConditionTrue(pod.status, 'Ready') ? 'Running' : 'NotReady'
  return { ready, reason, restarts, lastRestart }
}

function getContainerReason({ state }: core.ContainerStatus): string | undefined {
  const { waiting, terminated } = state ?? {}
  if (waiting?.reason) return waiting.reason
  return terminated === undefined ? undefined : terminated.reason || formatExit(terminated)
}

function formatReadinessGates({ spec, status }: Pod): string {
  const gates = spec.readinessGates ?? []
  if (gates.length === 0) return NONE
  const met = gates.filter(({ conditionType }) => isStatusConditionTrue(status, conditionType))
  return `${met.length}/${gates.length}`
}
