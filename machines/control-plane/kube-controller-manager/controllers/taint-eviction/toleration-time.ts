/** Computes how long a pod tolerates NoExecute taints (`GetMatchingTolerations`, `getMinTolerationTime`). */
import { toleratesTaint } from '#api/scheduling/tolerations'
import type { core } from '#protocol/objects'

type Taint = core.Taint
type Toleration = core.Toleration

export const NO_EXECUTE = 'NoExecute'

/** Returns 0 if any taint is not tolerated, and `Infinity` if all are tolerated without a time limit. */
export function getMinTolerationTimeMs(taints: readonly Taint[], tolerations: readonly Toleration[]): number {
  let minSeconds = Number.POSITIVE_INFINITY
  for (const taint of taints) {
    const toleration = tolerations.find((candidate) => toleratesTaint(candidate, taint))
    if (toleration === undefined) return 0
    const { tolerationSeconds } = toleration
    if (tolerationSeconds !== undefined && tolerationSeconds !== null)
      minSeconds = Math.min(minSeconds, Math.max(0, tolerationSeconds))
  }
  return minSeconds * 1_000
}
