/** Compares the downtime of a check with an earlier one, which is that of the base version or of a baseline file. */

import { longerOutage } from '../rules/longer-outage.ts'
import type { ExperimentJob, ExperimentResult, Violation } from '../types.ts'
import { describeDowntimeSettings } from './settings.ts'
import { formatDowntime, listWorstRuns, toSeconds } from './table.ts'
import type { Downtime, DowntimeExperiment, DowntimeTable } from './types.ts'

/** Unchanged manifests differ by tens of seconds from seed to seed, so a growth must exceed both of these. */
const GROWTH_FACTOR = 1.5
const GROWTH_SECONDS = 30

const DISRUPTIONS: Readonly<Record<DowntimeExperiment, string>> = {
  rollout: 'in a rollout',
  'pod-loss': 'after the loss of its pods',
  drain: 'in a drain',
  'node-loss': 'after the loss of a node',
}

export function hasGrown(before: Downtime, after: Downtime): boolean {
  const [from, to] = [toSeconds(before), toSeconds(after)]
  if (from === 0) return to > 0
  return to > GROWTH_FACTOR * from && to - from > GROWTH_SECONDS
}

/**
 * Returns a violation for each workload and experiment whose downtime has grown, with its worst run. What only one side
 * has measured, such as a new workload, is not compared.
 *
 * @param baseRuns The runs from which `before` comes, if they are known. The advice then names what has changed.
 */
export function listLongerOutages<Run extends Omit<ExperimentResult, 'recording'>>(
  before: DowntimeTable,
  runs: readonly Run[],
  baseRuns: readonly Pick<ExperimentResult, 'downtime'>[] = [],
): { readonly run: Run; readonly violation: Violation }[] {
  return listWorstRuns(runs, 'own').flatMap((worst) => {
    const { experiment, run, total: _, own, isUnavoidable, settings = {}, ...location } = worst
    const previous = before[location.object]?.[experiment]
    if (previous === undefined || isUnavoidable || !hasGrown(previous, own)) return []
    const inBase = baseRuns.flatMap(({ downtime }) => downtime).find(({ object }) => object === location.object)
    const violation: Violation = {
      ...location,
      property: 'available',
      severity: 'error',
      cause: longerOutage.id,
      detail: experiment,
      message: `its downtime ${DISRUPTIONS[experiment]} has grown: ${formatDowntime(previous)} → ${formatDowntime(own)}`,
      evidence: [`The worst run was ${experiment} ${run.job.target}`],
      fix: describeDowntimeSettings(settings, inBase?.settings) ?? longerOutage.fix,
      downtime: { before: previous, after: own },
    }
    return { run, violation }
  })
}

/**
 * Whether the violation is a warning about downtime in an experiment in which the workload was down before. Such a
 * warning is not new. For example, a second replica turns `single-replica` into `no-budget`, and is no regression.
 */
export function wasAlreadyDown(
  before: DowntimeTable,
  { run, violation }: { readonly run: { readonly job: ExperimentJob }; readonly violation: Violation },
): boolean {
  const { severity, property, object, workload = object } = violation
  if (severity !== 'warning' || property !== 'available') return false
  return (before[workload]?.[run.job.experiment as DowntimeExperiment] ?? 0) !== 0
}
