/** The option `budget`, which limits the runs of a fault search, and the reports of the faults that it left untried. */

import { createWarning, type PointCoverage, type Warning } from '../engine/verdict.ts'

/** How many points a whole test tries by default. */
export const DEFAULT_BUDGET = 60

export const formatPointCoverage = ({ tried, total }: PointCoverage): string =>
  `${tried} of ${total} fault ${total === 1 ? 'point' : 'points'}`

/** Says how to try the points for which the budget did not suffice, if there are any. */
export function warnOfUntriedPoints(points: PointCoverage): Warning[] {
  const { tried, unfired, skipped = 0, total } = points
  const withoutRun = total - tried - unfired - skipped
  if (withoutRun <= 0) return []
  return [
    createWarning({
      id: 'untried-faults',
      property: 'fault points',
      message: `Only ${tried} of ${total} possible faults at the calls and timers of your code were tested.`,
      why: `Each fault needs a run of its own, and the \`budget\` option ended the test before the other ${withoutRun}.`,
      fix: `to test them all, set budget: ${total} (--budget ${total}).`,
    }),
  ]
}

/** The `property` field of the diagnostic that the budget did not allow all faults to be tried. */
export const UNTRIED_FAULTS = 'untried faults'
