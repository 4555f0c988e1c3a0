/** Orders the runs of a systematic search so that a search that stops early has still tried varied faults. */
import type { Fault } from '#faults/kinds'
import { groupBy } from '#runtime/base/collections'
import type { EarlierFaults, SearchJob } from '../search.ts'
import { getSystematicKind } from './fault-points.ts'

/** Identifies a kind of fault at one request, across scripts that begin with the same steps. */
export const getFaultPointKey = ({ kind, start }: Fault): string => JSON.stringify([kind, start])

const getFaultKindsKey = ({ faults = [] }: SearchJob): string => faults.map(getSystematicKind).join()

/**
 * Puts the kinds of fault in round-robin order, each spread evenly over the writes.
 *
 * @param jobs The jobs of each kind must be in the order of the writes.
 * @param earlier The least tried kinds come first, and each kind begins with the requests that no earlier script has.
 */
export function orderJobs(jobs: readonly SearchJob[], earlier?: EarlierFaults): readonly SearchJob[] {
  const earlierPoints = new Set(earlier?.points)
  const isShared = ({ faults = [] }: SearchJob): boolean =>
    faults.every((fault) => earlierPoints.has(getFaultPointKey(fault)))
  const turns = groupBy(jobs, getFaultKindsKey).flatMap((ofKind, i, kinds) => {
    const tries = earlier?.triedKinds.filter((kind) => kind === getFaultKindsKey(ofKind[0])).length ?? 0
    // Each kind of fault starts at a different write, so that the first runs cover many writes.
    const start = Math.floor((ofKind.length * i) / kinds.length)
    const spread = orderByBisection([...ofKind.slice(start), ...ofKind.slice(0, start)])
    const newFirst = [...spread.filter((job) => !isShared(job)), ...spread.filter(isShared)]
    return newFirst.map((job, turn) => ({ job, turn, tries }))
  })
  return turns.sort((a, b) => a.turn - b.turn || a.tries - b.tries).map(({ job }) => job)
}

/** Returns the first and the last item, and then the middle of each remaining gap, breadth first. */
function orderByBisection<T>(items: readonly T[]): readonly T[] {
  if (items.length <= 2) return items
  const indexes = [0, items.length - 1]
  const gaps = [{ from: 0, to: items.length - 1 }]
  for (const { from, to } of gaps) {
    if (to - from < 2) continue
    const middle = Math.floor((from + to) / 2)
    indexes.push(middle)
    gaps.push({ from, to: middle }, { from: middle, to })
  }
  return indexes.map((index) => items[index] as T)
}
