/** Describes what HorizontalPodAutoscalers see, and finds those that cannot compute a utilization. */
import { type Autoscaler, formatHpaTargets } from '#api/printers/autoscaler-row'
import { matchesLabelSelector } from '#api/selectors/selector'
import { calculatePodRequests } from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/pod-groups'
import {
  type ApiObject,
  type Deployment,
  type HorizontalPodAutoscaler,
  isTerminating,
  objectKey,
  type Pod,
} from '#protocol/objects'

const SCALABLE_RESOURCES = ['deployments.apps', 'statefulsets.apps', 'replicasets.apps']
const REQUIRED_CONDITIONS = new Set(['AbleToScale', 'ScalingActive'])
const STABILIZED_REASONS = new Set(['ScaleDownStabilized', 'ScaleUpStabilized'])
const MAX_NAMED_PODS = 5

interface AutoscaledWorkload {
  readonly autoscaler: HorizontalPodAutoscaler
  readonly target: ApiObject
  /** The pods that match the selector of the target, whoever owns them. */
  readonly pods: readonly Pod[]
}

export interface BlockedAutoscaler extends AutoscaledWorkload {
  readonly message: string
}

interface ObjectLister {
  list(resource: string, namespace?: string): readonly ApiObject[]
}

/** Returns the first `Utilization` metric that lacks a request, with the controller's error. */
export function findMissingRequest({ spec }: HorizontalPodAutoscaler, pods: readonly Pod[]) {
  for (const { resource, containerResource } of spec.metrics ?? []) {
    const metric = resource ?? containerResource
    if (metric?.target.type !== 'Utilization') continue
    const requests = calculatePodRequests(pods, metric.name, containerResource?.container)
    if ('error' in requests) return { resource: metric.name, error: requests.error }
  }
  return undefined
}

export function listAutoscaledWorkloads(reader: ObjectLister): AutoscaledWorkload[] {
  const autoscalers = reader.list('horizontalpodautoscalers.autoscaling') as readonly HorizontalPodAutoscaler[]
  return autoscalers.flatMap((autoscaler) => {
    const { namespace } = autoscaler.metadata
    const { kind, name } = autoscaler.spec.scaleTargetRef
    const workloads = SCALABLE_RESOURCES.flatMap((resource) => reader.list(resource, namespace))
    const target = workloads.find((each) => each.kind === kind && each.metadata.name === name)
    if (target === undefined) return []
    const { selector } = (target as Deployment).spec
    const pods = reader
      .list('pods', namespace)
      .filter(({ metadata }) => matchesLabelSelector(selector, metadata.labels)) as Pod[]
    return { autoscaler, target, pods }
  })
}

/** Returns undefined unless a pod lacks a request that the autoscaler needs. */
export function describeMissingRequest({ autoscaler, target, pods }: AutoscaledWorkload): string | undefined {
  const missing = findMissingRequest(autoscaler, pods)
  if (missing === undefined) return undefined
  return `HorizontalPodAutoscaler ${objectKey(autoscaler)} cannot scale ${target.kind} ${objectKey(target)} by ${missing.resource}: ${missing.error}`
}

export function listBlockedAutoscalers(reader: ObjectLister): BlockedAutoscaler[] {
  return listAutoscaledWorkloads(reader).flatMap((workload) => {
    const message = describeMissingRequest(workload)
    return message === undefined ? [] : { ...workload, message }
  })
}

/** Describes the limits and the status of an autoscaler, and the pods that it counts. */
export function describeAutoscalerState({ autoscaler, target, pods }: AutoscaledWorkload): string[] {
  const { spec, status } = autoscaler
  const range = `between ${spec.minReplicas ?? 1} and ${spec.maxReplicas} replicas`
  const lines = [
    `HorizontalPodAutoscaler ${objectKey(autoscaler)} keeps ${target.kind} ${objectKey(target)} ${range}`,
    `it sees ${formatHpaTargets(autoscaler as Autoscaler)} (current/target)`,
  ]
  // The controller ignores failed and terminating pods, but not those that have succeeded (`groupPods`).
  const counted = pods.filter((pod) => !isTerminating(pod) && pod.status?.phase !== 'Failed')
  const finished = counted.filter((pod) => pod.status?.phase === 'Succeeded')
  const active = counted.filter((pod) => !finished.includes(pod))
  if (active.length > 0) lines.push(`its selector matches ${formatPods(active, 'active')}`)
  if (finished.length > 0) lines.push(`it also counts ${formatPods(finished, 'finished')}`)
  for (const { type, status: value, reason = '', message } of status?.conditions ?? []) {
    const isHeldBack = type === 'ScalingLimited' ? value === 'True' : value === 'False' && REQUIRED_CONDITIONS.has(type)
    if (isHeldBack || STABILIZED_REASONS.has(reason)) lines.push(`it has ${type}=${value}: ${reason}: ${message}`)
  }
  return lines
}

function formatPods(pods: readonly Pod[], adjective: string): string {
  const names = pods.slice(0, MAX_NAMED_PODS).map(({ metadata }) => metadata.name)
  if (pods.length > MAX_NAMED_PODS) names.push('…')
  const noun = pods.length === 1 ? 'pod' : 'pods'
  return `${pods.length} ${adjective} ${noun}: ${names.join(', ')}`
}
