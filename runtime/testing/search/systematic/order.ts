/** Orders the runs of a systematic search so that a search that stops early has tried the likeliest faults. */

import { groupBy } from '#actor-model/base/collections'
import type { Fault } from '#runtime/faults/kinds'
import type { EarlierFaults, SearchJob } from '../search.ts'
import { getSystematicKind } from './fault-points.ts'

/** Identifies a kind of fault at one request, across scripts that begin with the same steps. */
export const getFaultPointKey = ({ kind, start }: Fault): string => JSON.stringify([kind, start])

const getFaultKindsKey = ({ faults = [] }: SearchJob): string => faults.map(getSystematicKind).join()

/** The single faults that are tried first, in this order. Each controller meets them, and a bug may show at one write only. */
const LEADING_KINDS = ['crash', 'fail-request']

function getRank(job: SearchJob): number {
  const index = LEADING_KINDS.indexOf(getFaultKindsKey(job))
  return index === -1 ? LEADING_KINDS.length : index
}

/**
 * Puts crashes first, then failed requests, and then the other kinds of fault in round-robin order. Each kind is spread
 * evenly over the writes.
 *
 * @param jobs The jobs of each kind must be in the order of the writes.
 * @param earlier In each round, the least tried kinds come first. Each kind begins with the requests that no earlier script has.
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
    return newFirst.map((job, turn) => ({ job, rank: getRank(job), turn, tries }))
  })
  return turns.sort((a, b) => a.rank - b.rank || a.turn - b.turn || a.tries - b.tries).map(({ job }) => job)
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
