/** Warns of an `always` or a `runUntil` that has read a status which nothing was updating. */

import type { StatusFreshness } from '#runtime/cluster/waits/status-freshness'
import type { Reads } from '../coverage/reads.ts'
import { mayBeMeant, STALE_STATUS_ADVICE } from '../coverage/stopped-controllers.ts'
import type { Condition } from '../evaluation/condition.ts'
import type { WarningInput } from '../verdict.ts'

/** Returns a warning if the condition was true only because a status was wrong, which usually makes the check void. */
export function findWrongStatus(condition: Reads): WarningInput | undefined {
  if (condition.staleStatus === undefined) return undefined
  const finding = `read a status that nothing was updating: ${condition.staleStatus}`
  const isVoid = !condition.staleFields.every((field) => mayBeMeant(field, condition.cluster))
  return condition.createWarning('stale-status', { finding, ...STALE_STATUS_ADVICE, isVoid })
}

/**
 * Returns a warning if an `always` is still active while the objects cannot be updated. What it has read may be right
 * all the same, and it may have read no status at all, as when it counts pods.
 */
export function findUnattendedStatus(condition: Condition, freshness: StatusFreshness): WarningInput | undefined {
  const problem = condition.findStaleness(freshness)
  if (problem === undefined) return undefined
  return condition.createWarning('stale-status', {
    finding: `read objects that nothing was updating when the test ended: ${problem}`,
    why: 'The objects stay as they are meanwhile, so the condition cannot see what the fault will do to them.',
    fix: 'end the fault before the test ends, or end the condition by calling stop() on the result of always(). To check the application meanwhile, read the requests from traffic(…).',
  })
}
