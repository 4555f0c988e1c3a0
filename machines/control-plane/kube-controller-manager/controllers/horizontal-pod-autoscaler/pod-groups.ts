/**
 * Decides which pods count towards an HPA's average (`groupPods` and `calculatePodRequests` in
 * podautoscaler/replica_calculator.go).
 */

import { findStatusCondition } from '#api/meta/conditions'
import { parseMilliValue, quantityToMilliValue } from '#api/meta/quantity'
import { sumPodResources } from '#api/quota/pod'
import { getOwnProperty } from '#base/collections/own-property'
import { parseOptionalTime, parseTime } from '#base/time/time'
import type { core, Pod } from '#protocol/objects'
import type { PodMetricSample, PodMetricSamples, ValueOrError } from './samples.ts'

/**
 * The period after pod start in which CPU samples may be skipped
 * (`--horizontal-pod-autoscaler-cpu-initialization-period`).
 */
const CPU_INITIALIZATION_MS = 300_000
/**
 * A pod that has been unready since this soon after its start counts as never ready
 * (`--horizontal-pod-autoscaler-initial-readiness-delay`).
 */
const INITIAL_READINESS_MS = 30_000

export interface PodReadinessGroups {
  readonly ready: number
  /** The names of pods that are pending or still initializing. */
  readonly unready: readonly string[]
  /** The names of running pods that have no metrics. */
  readonly missing: readonly string[]
  /** The samples, excluding those of unready and ignored pods. */
  readonly samples: PodMetricSamples
}

/**
 * Groups pods into ready, unready and missing metrics.
 *
 * @param resource The resource name, or `''` for a non-resource metric.
 */
export function groupPodsByReadiness(
  pods: readonly Pod[],
  samples: PodMetricSamples,
  resource: string,
  at: number,
): PodReadinessGroups {
  const [unready, missing]: [string[], string[]] = [[], []]
  const usableSamples = new Map(samples)
  let ready = 0
  for (const pod of pods) {
    const { name } = pod.metadata
    const group = classifyPod(pod, samples.get(name), resource, at)
    if (group === 'ready') ready++
    if (group === 'missing') missing.push(name)
    if (group === 'unready') unready.push(name)
    if (group === 'unready' || group === 'ignored') usableSamples.delete(name)
  }
  return { ready, unready, missing, samples: usableSamples }
}

function classifyPod(
  { metadata, status }: Pod,
  sample: PodMetricSample | undefined,
  resource: string,
  at: number,
): 'ignored' | 'unready' | 'missing' | 'ready' {
  if (metadata.deletionTimestamp !== undefined || status?.phase === 'Failed') return 'ignored'
  if (status?.phase === 'Pending') return 'unready'
  if (sample === undefined) return 'missing'
  return resource === 'cpu' && isWarmingUp(status, sample, at) ? 'unready' : 'ready'
}

/**
 * During CPU initialization, a sample counts only if the pod was ready for its whole window. Afterwards it counts
 * unless the pod was never ready.
 */
function isWarmingUp(status: core.PodStatus | undefined, sample: PodMetricSample, at: number): boolean {
  const condition = findStatusCondition(status, 'Ready')
  if (condition === undefined || status?.startTime === undefined) return true
  const [since, startedAt] = [parseOptionalTime(condition.lastTransitionTime), parseTime(status.startTime)]
  const isUnready = condition.status === 'False'
  if (startedAt + CPU_INITIALIZATION_MS > at) return isUnready || sample.at < since + sample.windowMs
  return isUnready && startedAt + INITIAL_READINESS_MS > since
}

/**
 * Sums each pod's requests in milli-units. Fails if a container has no request, because utilization is relative to
 * requests.
 */
export function calculatePodRequests(
  pods: readonly Pod[],
  resource: string,
  container?: string,
): ValueOrError<ReadonlyMap<string, number>> {
  const requests = new Map<string, number>()
  for (const pod of pods) {
    const { metadata, spec } = pod
    if (container === undefined && spec.resources?.requests !== undefined) {
      const request = sumPodResources(pod, 'requests').get(resource)
      if (request === undefined) return { error: `missing pod-level request for ${resource} in Pod ${metadata.name}` }
      requests.set(metadata.name, Number(quantityToMilliValue(request)) + parseMilliValue(spec.overhead?.[resource]))
      continue
    }
    const measured = getLongRunningContainers(spec).filter(({ name }) => container === undefined || name === container)
    const withoutRequest = measured.find(({ resources }) => getOwnProperty(resources?.requests, resource) === undefined)
    if (withoutRequest !== undefined)
      return { error: `missing request for ${resource} in container ${withoutRequest.name} of Pod ${metadata.name}` }
    requests.set(
      metadata.name,
      measured.reduce((sum, { resources }) => sum + parseMilliValue(getOwnProperty(resources?.requests, resource)), 0),
    )
  }
  return { value: requests }
}

/** Returns the regular containers and the sidecars. */
const getLongRunningContainers = ({ containers, initContainers = [] }: core.PodSpec): readonly core.Container[] => [
  ...containers,
  ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always'),
]
