/**
 * Computes the replica count that brings average pod usage to the target (podautoscaler/replica_calculator.go). Pods
 * without metrics can dampen a change but never amplify or reverse it.
 */
import { parseQuantity } from '#api/meta/quantity'
import type { HorizontalPodAutoscaler, Pod } from '#protocol/objects'
import { calculatePodRequests, groupPodsByReadiness, type PodReadinessGroups } from './pod-groups.ts'
import type { PodMetricSample, PodMetricSamples, ValueOrError } from './samples.ts'

/**
 * The HPA does not scale while usage is within this fraction of the target (`--horizontal-pod-autoscaler-tolerance`).
 */
const DEFAULT_TOLERANCE = 0.1

/** The fractions of the target by which usage may deviate in each direction before the HPA scales. */
export interface Tolerances {
  readonly scaleDown: number
  readonly scaleUp: number
}
export const getTolerances = ({ spec: { behavior } }: HorizontalPodAutoscaler): Tolerances => ({
  scaleDown: parseTolerance(behavior?.scaleDown?.tolerance),
  scaleUp: parseTolerance(behavior?.scaleUp?.tolerance),
})
function parseTolerance(tolerance: string | undefined): number {
  const quantity = tolerance === undefined ? undefined : parseQuantity(tolerance)
  return quantity === undefined ? DEFAULT_TOLERANCE : Number(quantity.nano) / 1e9
}

export interface ReplicaProposal {
  readonly replicas: number
  /** The average usage per pod, in milli-units. */
  readonly average: number
  /** Usage as a percentage of the resource requests. */
  readonly utilization?: number
}
export interface ReplicaCalculatorInput {
  readonly pods: readonly Pod[]
  readonly samples: PodMetricSamples
  readonly resource: string
  readonly container?: string | undefined
  /** The target's current `spec.replicas`. */
  readonly replicas: number
  readonly at: number
  /** Undefined in releases that know only the default, whose comparison rounds differently at a ratio of 1.1. */
  readonly tolerances?: Tolerances | undefined
}

/**
 * Computes replicas for a Utilization target (`GetResourceReplicas`).
 *
 * @param target A percentage of the pods' resource requests.
 */
export function computeReplicasByUtilization(
  input: ReplicaCalculatorInput,
  target: number,
): ValueOrError<ReplicaProposal> {
  const { pods, resource, container } = input
  const groups = groupPodsOrFail(input)
  if (groups.error !== undefined) return groups
  const requests = calculatePodRequests(pods, resource, container)
  if (requests.error !== undefined) return requests
  const computeUsage = (samples: PodMetricSamples) => computeUtilization(samples, requests.value, target)
  const usage = computeUsage(groups.value.samples)
  if (usage === undefined) return { error: 'no metrics returned matched known pods' }
  const fallback = (name: string) => Math.trunc(((requests.value.get(name) ?? 0) * Math.max(100, target)) / 100)
  const ratio = (samples: PodMetricSamples) => computeUsage(samples)?.ratio ?? 1
  const replicas = computeReplicas(input, groups.value, ratio, fallback)
  return { value: { replicas, average: usage.average, utilization: usage.utilization } }
}

/**
 * Computes replicas for an AverageValue target (`GetRawResourceReplicas`, `calcPlainMetricReplicas`).
 *
 * @param target The usage per pod, in milli-units.
 */
export function computeReplicasByAverageValue(
  input: ReplicaCalculatorInput,
  target: number,
): ValueOrError<ReplicaProposal> {
  const groups = groupPodsOrFail(input)
  if (groups.error !== undefined) return groups
  const ratio = (samples: PodMetricSamples): number => computeAverageUsage(samples) / target
  const replicas = computeReplicas(input, groups.value, ratio, () => target)
  return { value: { replicas, average: computeAverageUsage(groups.value.samples) } }
}

function groupPodsOrFail({ pods, samples, resource, at }: ReplicaCalculatorInput): ValueOrError<PodReadinessGroups> {
  if (pods.length === 0) return { error: 'no pods returned by selector while calculating replica count' }
  const groups = groupPodsByReadiness(pods, samples, resource, at)
  return groups.samples.size > 0
    ? { value: groups }
    : { error: 'did not receive metrics for targeted pods (pods might be unready)' }
}

const sumUsage = (samples: PodMetricSamples): number =>
  [...samples.values()].reduce((sum, { amount }) => sum + amount, 0)
const computeAverageUsage = (samples: PodMetricSamples): number => Math.trunc(sumUsage(samples) / samples.size)

/** Computes utilization, ignoring samples of pods that are not in `requests` (`GetResourceUtilizationRatio`). */
function computeUtilization(samples: PodMetricSamples, requests: ReadonlyMap<string, number>, target: number) {
  const matched = new Map([...samples].filter(([name]) => requests.has(name)))
  const [used, requested] = [
    sumUsage(matched),
    [...matched.keys()].reduce((sum, name) => sum + (requests.get(name) ?? 0), 0),
  ]
  if (requested === 0) return undefined
  const utilization = Number((BigInt(used) * 100n) / BigInt(requested))
  return { utilization, ratio: utilization / target, average: computeAverageUsage(matched) }
}

/**
 * Computes replicas from the usage ratio, with conservative assumptions for unready pods and pods without metrics.
 *
 * @param ratio Returns actual usage divided by target usage.
 * @param fallback Returns the usage assumed for a pod without metrics when scaling down.
 */
function computeReplicas(
  { replicas: current, tolerances }: ReplicaCalculatorInput,
  { ready, unready, missing, samples }: PodReadinessGroups,
  ratio: (samples: PodMetricSamples) => number,
  fallback: (name: string) => number,
): number {
  const usageRatio = ratio(samples)
  const startingUp = usageRatio > 1 ? unready : []
  if (startingUp.length === 0 && missing.length === 0)
    return isWithinTolerance(usageRatio, tolerances) ? current : Math.ceil(usageRatio * ready)
  const assumed =
    usageRatio === 1
      ? []
      : missing.map((name) => [name, createAssumedSample(usageRatio < 1 ? fallback(name) : 0)] as const)
  const adjustedSamples = new Map([
    ...samples,
    ...assumed,
    ...startingUp.map((name) => [name, createAssumedSample(0)] as const),
  ])
  const adjustedRatio = ratio(adjustedSamples)
  if (
    isWithinTolerance(adjustedRatio, tolerances) ||
    (usageRatio < 1 && adjustedRatio > 1) ||
    (usageRatio > 1 && adjustedRatio < 1)
  )
    return current
  const replicas = Math.ceil(adjustedRatio * adjustedSamples.size)
  return (adjustedRatio < 1 && replicas > current) || (adjustedRatio > 1 && replicas < current) ? current : replicas
}
function isWithinTolerance(ratio: number, tolerances: Tolerances | undefined): boolean {
  if (tolerances === undefined) return Math.abs(1 - ratio) <= DEFAULT_TOLERANCE
  return 1 - tolerances.scaleDown <= ratio && ratio <= 1 + tolerances.scaleUp
}
const createAssumedSample = (amount: number): PodMetricSample => ({ amount, at: 0, windowMs: 0 })
