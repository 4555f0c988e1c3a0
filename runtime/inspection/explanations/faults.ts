/** Lists the faults that a failure or an explanation shows. They are facts about the run, and need not be causes. */
import type { ClusterTrace, FaultFact, FaultPeriod } from '../trace/trace.ts'

export type { FaultFact }

/** Returns what is known of each fault at a step, by its id. */
function collectFacts(trace: ClusterTrace, step: number): Map<number, FaultFact> {
  const facts = new Map<number, FaultFact>()
  const startSteps = new Map<number, number>()
  for (const { id, step: changedAt, period } of trace.faults) {
    if (changedAt > step) break
    const startStep = startSteps.getOrInsert(id, changedAt)
    if (period === undefined) facts.delete(id)
    else facts.set(id, { ...period, step: startStep })
  }
  return facts
}

const getNowMs = (trace: ClusterTrace, step: number): number => trace.getTimeMs(Math.min(step, trace.steps.length - 1))

/** Lists the faults that are in effect at a step, oldest first, and then the last that has ended. */
export const listFaultsAt = (trace: ClusterTrace, step: number): FaultFact[] =>
  selectFaults([...collectFacts(trace, step).values()], getNowMs(trace, step))

/** Lists the faults that are in effect at a step, with the ids by which they can be ended. */
export function listActiveFaults(trace: ClusterTrace, step: number): (FaultFact & { readonly id: number })[] {
  const faults = [...collectFacts(trace, step)].map(([id, fact]) => ({ ...fact, id }))
  return selectFaults(faults, getNowMs(trace, step)).filter(({ endedAtMs }) => endedAtMs === undefined)
}

/** Selects the faults in effect at a simulated time, and then the last that has ended, or several that ended together. */
export function selectFaults<F extends FaultPeriod>(faults: readonly F[], nowMs: number): F[] {
  const getEndMs = ({ endedAtMs = Infinity }: F): number => endedAtMs
  const started = faults.filter(({ atMs }) => atMs <= nowMs).sort((a, b) => a.atMs - b.atMs)
  const inEffect = started.filter((fault) => getEndMs(fault) > nowMs).map(({ endedAtMs, ...fault }) => fault as F)
  const lastEndMs = Math.max(...started.map(getEndMs).filter((endMs) => endMs <= nowMs))
  return [...inEffect, ...started.filter((fault) => getEndMs(fault) === lastEndMs)]
}
