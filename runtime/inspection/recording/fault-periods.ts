/** Reads from the schedule when each fault was in effect. The schedule has every kind, whatever its effects are. */
import { deepEqual } from '#base/collections/equality'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { describeFault, getFaultBehaviour } from '#runtime/faults/kinds'
import { hasTakenEffect, listScheduledFaults, nameChosenPods, type ScheduledFault } from '#runtime/faults/schedule'
import type { FaultPeriod, TracedFault } from '../trace/trace.ts'

/** Returns undefined for a fault that has not started, or that has ended without any effect. */
export function toFaultPeriod(entry: ScheduledFault): FaultPeriod | undefined {
  const { startedAtMs, status } = entry
  if (startedAtMs === undefined || (status === 'ended' && !hasTakenEffect(entry))) return undefined
  const endedAtMs = findEndMs(entry)
  return {
    text: describeFault(nameChosenPods(entry)),
    atMs: startedAtMs,
    ...(endedAtMs !== undefined && { endedAtMs }),
  }
}

function findEndMs(entry: ScheduledFault): number | undefined {
  if (entry.hostRemovedAtMs !== undefined) return entry.hostRemovedAtMs
  if (entry.isLasting) return undefined
  if (getFaultBehaviour(entry.fault).isInstant) return entry.startedAtMs
  // A fault that has used up its `times` may still hold a message, or keep a connection silent.
  if (entry.withheld.length > 0) return undefined
  return entry.outlastsCall ? entry.endsAtMs : entry.endedAtMs
}

export class FaultPeriodTracker {
  private schedule: readonly ScheduledFault[] = []
  private readonly periods = new Map<number, FaultPeriod | undefined>()

  /** Lists the faults whose period has changed since the previous call. */
  takeChanges(system: ActorSystem, step: number): TracedFault[] {
    const previous = this.schedule
    this.schedule = listScheduledFaults(system)
    if (this.schedule === previous) return []
    return this.schedule.flatMap((entry, i) => {
      if (entry === previous[i]) return []
      const period = toFaultPeriod(entry)
      if (deepEqual(period, this.periods.get(entry.id))) return []
      this.periods.set(entry.id, period)
      return { id: entry.id, step, ...(period && { period }) }
    })
  }
}
