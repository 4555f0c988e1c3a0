/** Stabilizes an HPA's recommendation against recent ones, so that the replica count does not flap. */
import type { autoscaling } from '#protocol/objects'
import { addHpaHistoryEntry, type HpaHistory, type ReplicaRecommendation } from './history.ts'

type Behavior = autoscaling.HorizontalPodAutoscalerBehavior

/** The default of `--horizontal-pod-autoscaler-downscale-stabilization`. */
export const DOWNSCALE_STABILIZATION_SECONDS = 300

export interface StabilizedRecommendation {
  readonly replicas: number
  readonly recommendations: readonly ReplicaRecommendation[]
}
/** Returns the highest recommendation of the last five minutes (`stabilizeRecommendation`). */
export function stabilizeRecommendation(
  recommendations: readonly ReplicaRecommendation[],
  desired: number,
  at: number,
): StabilizedRecommendation {
  const since = at - DOWNSCALE_STABILIZATION_SECONDS * 1_000
  const recent = recommendations.filter((entry) => entry.at >= since).map(({ replicas }) => replicas)
  return {
    replicas: Math.max(desired, ...recent),
    recommendations: addHpaHistoryEntry(recommendations, { replicas: desired, at }, since),
  }
}

/**
 * Scales up no further than the lowest recommendation in the scale-up window, and down no further than the highest in
 * the scale-down window.
 */
export function stabilizeRecommendationWithBehaviors(
  recommendations: readonly ReplicaRecommendation[],
  { scaleUp, scaleDown }: Behavior,
  current: number,
  desired: number,
  at: number,
): StabilizedRecommendation {
  const upCutoff = at - (scaleUp?.stabilizationWindowSeconds ?? 0) * 1_000
  const downCutoff = at - (scaleDown?.stabilizationWindowSeconds ?? DOWNSCALE_STABILIZATION_SECONDS) * 1_000
  const replicasSince = (since: number) =>
    recommendations.filter((entry) => entry.at > since).map(({ replicas }) => replicas)
  const [upRecommendation, downRecommendation] = [
    Math.min(desired, ...replicasSince(upCutoff)),
    Math.max(desired, ...replicasSince(downCutoff)),
  ]
  return {
    replicas: Math.min(Math.max(current, upRecommendation), downRecommendation),
    recommendations: addHpaHistoryEntry(recommendations, { replicas: desired, at }, Math.min(upCutoff, downCutoff)),
  }
}

/**
 * Returns the time in ms until a stabilization window or the period of a scaling policy forgets something that may hold
 * back the latest recommendation, or Infinity.
 */
export function getTimeToHistoryExpiryMs(history: HpaHistory, behavior: Behavior | undefined, at: number): number {
  const { scaleUp, scaleDown } = behavior ?? {}
  const byAge = history.recommendations.toSorted((a, b) => a.at - b.at)
  const latest = byAge.at(-1)?.replicas ?? 0
  const lastRecommendedAt = new Map(byAge.map((entry) => [entry.replicas, entry.at]))
  lastRecommendedAt.delete(latest)
  const upSeconds = scaleUp?.stabilizationWindowSeconds ?? 0
  const downSeconds = scaleDown?.stabilizationWindowSeconds ?? DOWNSCALE_STABILIZATION_SECONDS
  const windowEnds = [...lastRecommendedAt].map(
    ([replicas, since]) => since + (replicas > latest ? downSeconds : upSeconds) * 1_000,
  )
  const policies = [...(scaleUp?.policies ?? []), ...(scaleDown?.policies ?? [])]
  const periodEnds = [...history.scaleUpEvents, ...history.scaleDownEvents].flatMap((event) =>
    policies.map(({ periodSeconds }) => event.at + periodSeconds * 1_000),
  )
  return Math.min(...[...windowEnds, ...periodEnds].filter((end) => end >= at)) - at
}
