/** Declares what the removal of a node has waited for, which the timer of the scans does not tell. */
import { formatHumanDuration } from '#base/time/duration'
import { declareCauses } from '#protocol/causes'
import type { AutoscalerContext } from './context.ts'
import { getEndOfWait } from './scale-down.ts'

export const REMOVAL_CAUSES = declareCauses<AutoscalerContext>({
  effect(effect, { after: { removals, settings, cooldownEndMs, scan } }) {
    const entry = effect.do === 'spawn' ? removals.get(effect.address.split('/').at(-1) ?? '') : undefined
    if (entry === undefined) return undefined
    const endMs = getEndOfWait(entry, settings)
    // A node that was due at an earlier scan has waited for something else, such as the drain of another node.
    if (Math.max(endMs, cooldownEndMs) < scan.time.nowMs - settings.scanIntervalMs) return undefined
    const polledMs = scan.time.nowMs - entry.sinceMs
    if (cooldownEndMs > endMs) return { polledFor: "the autoscaler's cooldown before a scale-down", polledMs }
    return {
      polledFor: `the ${formatHumanDuration(endMs - entry.sinceMs)} for which a node must be unneeded`,
      polledMs,
    }
  },
})
