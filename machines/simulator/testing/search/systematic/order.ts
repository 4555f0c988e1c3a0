/** Orders the runs of a systematic search so that a search that stops early has still tried varied faults. */
import { groupBy } from '#base/collections/group-by'
import type { SearchJob } from '../search.ts'
import { getSystematicKind } from './fault-points.ts'

const getFaultKindsKey = ({ faults = [] }: SearchJob): string => faults.map(getSystematicKind).join()

/**
 * Puts single crashes first, and then the other kinds in round-robin order, each spread evenly over the writes.
 *
 * @param jobs The jobs of each kind must be in the order of the writes.
 */
export function orderJobs(jobs: readonly SearchJob[]): readonly SearchJob[] {
  const crashes = jobs.filter((job) => getFaultKindsKey(job) === 'crash')
  const others = jobs.filter((job) => getFaultKindsKey(job) !== 'crash')
  const turns = groupBy(others, getFaultKindsKey).flatMap((ofKind, i, kinds) => {
    // Each kind of fault starts at a different write, so that the first runs cover many writes.
    const start = Math.floor((ofKind.length * i) / kinds.length)
    return orderByBisection([...ofKind.slice(start), ...ofKind.slice(0, start)]).map((job, turn) => ({ job, turn }))
  })
  return [...orderByBisection(crashes), ...turns.sort((a, b) => a.turn - b.turn).map(({ job }) => job)]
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
