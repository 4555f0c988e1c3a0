/** Generates the pod conditions owned by the kubelet, without timestamps (pkg/kubelet/status/generate.go). */

import { RESIZE_IN_PROGRESS, RESIZE_PENDING } from '#api/scheduling/pod-resize'
import type { core, Pod } from '#protocol/objects'
import { RESTARTING_ALL_CONDITION } from '../pod/restart-all.ts'
import { isSidecar } from '../pod/runtime-state.ts'
import { hasAnyRegularContainerStarted, type PodPhase } from './phase.ts'

type Statuses = readonly core.ContainerStatus[]
export type KubeletPodCondition = core.PodCondition

/** The kubelet overwrites other clients' changes to these conditions (`kubetypes.PodConditionByKubelet`). */
const KUBELET_CONDITION_TYPES = [
  'PodScheduled',
  'Ready',
  'Initialized',
  'ContainersReady',
  'PodReadyToStartContainers',
  RESTARTING_ALL_CONDITION,
  RESIZE_PENDING,
  RESIZE_IN_PROGRESS,
]
export const isKubeletOwnedCondition = ({ type }: KubeletPodCondition): boolean =>
  KUBELET_CONDITION_TYPES.includes(type)

const trueCondition = (type: string, reason?: string): KubeletPodCondition => ({
  type,
  status: 'True',
  ...(reason === undefined ? {} : { reason }),
})
const falseCondition = (type: string, reason?: string, message?: string): KubeletPodCondition => ({
  type,
  status: 'False',
  ...(reason === undefined ? {} : { reason }),
  ...(message === undefined ? {} : { message }),
})

/**
 * Generates the kubelet's pod conditions in the order of `generateAPIPodStatus`.
 *
 * @param externalConditions Conditions written by other clients, used for readiness gates.
 */
export function generatePodConditions(
  pod: Pod,
  statuses: Statuses,
  phase: PodPhase,
  hasSandbox: boolean,
  externalConditions: readonly KubeletPodCondition[],
): KubeletPodCondition[] {
  return [
    hasSandbox ? trueCondition('PodReadyToStartContainers') : falseCondition('PodReadyToStartContainers'),
    generatePodInitializedCondition(pod, statuses, phase),
    generatePodReadyCondition(pod, statuses, phase, externalConditions),
    generateContainersReadyCondition(pod, statuses, phase),
    trueCondition('PodScheduled'),
  ]
}

export function generateContainersReadyCondition(
  { spec }: Pod,
  statuses: Statuses,
  phase: string | undefined,
): KubeletPodCondition {
  const required = [...(spec.initContainers ?? []).filter(isSidecar), ...spec.containers]
  const unknown = required.filter(({ name }) => !statuses.some((status) => status.name === name))
  const unready = required.filter(({ name }) => statuses.some((status) => status.name === name && !status.ready))
  if (unknown.length === 0 && phase === 'Succeeded') return falseCondition('ContainersReady', 'PodCompleted')
  if (unknown.length === 0 && phase === 'Failed') return falseCondition('ContainersReady', 'PodFailed')
  const message = formatContainerLists([
    ['unknown', unknown],
    ['unready', unready],
  ])
  return message === ''
    ? trueCondition('ContainersReady')
    : falseCondition('ContainersReady', 'ContainersNotReady', message)
}

export function generatePodReadyCondition(
  pod: Pod,
  statuses: Statuses,
  phase: string | undefined,
  externalConditions: readonly KubeletPodCondition[],
): KubeletPodCondition {
  const containers = generateContainersReadyCondition(pod, statuses, phase)
  if (containers.status !== 'True') return { ...containers, type: 'Ready' }
  const message = (pod.spec.readinessGates ?? [])
    .flatMap((gate) => checkReadinessGate(gate.conditionType, externalConditions))
    .join(', ')
  return message === '' ? trueCondition('Ready') : falseCondition('Ready', 'ReadinessGatesNotReady', message)
}

function checkReadinessGate(gate: string, externalConditions: readonly KubeletPodCondition[]): string[] {
  const condition = externalConditions.find(({ type }) => type === gate)
  if (condition === undefined) return [`corresponding condition of pod readiness gate "${gate}" does not exist.`]
  if (condition.status === 'True') return []
  return [`the status of pod readiness gate "${gate}" is not "True", but ${condition.status}`]
}

function generatePodInitializedCondition({ spec }: Pod, statuses: Statuses, phase: PodPhase): KubeletPodCondition {
  const init = spec.initContainers ?? []
  const unknown = init.filter(({ name }) => !statuses.some((status) => status.name === name))
  const incomplete = init.filter((container) => {
    const status = statuses.find(({ name }) => name === container.name)
    return status !== undefined && !(isSidecar(container) ? status.started : status.ready)
  })
  if (phase === 'Succeeded' && unknown.length === 0) return trueCondition('Initialized', 'PodCompleted')
  if (hasAnyRegularContainerStarted(spec, statuses)) return trueCondition('Initialized')
  const message = formatContainerLists([
    ['unknown', unknown],
    ['incomplete', incomplete],
  ])
  return message === ''
    ? trueCondition('Initialized')
    : falseCondition('Initialized', 'ContainersNotInitialized', message)
}

/** Formats a message such as `containers with unready status: [a b]`. */
function formatContainerLists(lists: readonly (readonly [string, readonly core.Container[]])[]): string {
  return lists
    .filter(([, containers]) => containers.length > 0)
    .map(([label, containers]) => `containers with ${label} status: [${containers.map(({ name }) => name).join(' ')}]`)
    .join(', ')
}
