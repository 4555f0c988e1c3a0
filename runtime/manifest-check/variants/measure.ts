/** Measures the downtime of one variant with five seeds, and finds out why a figure is missing. */

import { mergeSimulatorAssumptions } from '#api/assumptions/assumption'
import type { ResolvedCheckSettings } from '#runtime/cluster/config/check-settings'
import type { Task } from '#runtime/testing/engine/task'
import { judge, type Warning } from '#runtime/testing/engine/verdict'
import { getWorkloadId, type RunOutcome } from '../change/compare-with-base.ts'
import { measuresDowntime, tabulateDowntime } from '../downtime/table.ts'
import type { DowntimeExperiment } from '../downtime/types.ts'
import { listSkippedObjects, listUnsuppressedViolations } from '../report.ts'
import { type CheckBatch, requestPlan, requestRuns } from '../steps.ts'
import type { ExperimentJob, Violation } from '../types.ts'
import type { Gap, VariantMeasurement } from './types.ts'

const SEED_OFFSETS = [0, 1, 2, 3, 4]

const isDeployment = ({ experiment, variant }: ExperimentJob): boolean => experiment === 'deploy' && !variant

/** Whether the application is broken before any disruption. No request would then fail, because none is sent. */
const isFailedStart = ({ property, severity }: Violation): boolean =>
  property === 'ready' || (severity === 'error' && ['reachable', 'completes'].includes(property))

function listFailedStarts(
  deployment: RunOutcome,
  workloads: readonly string[],
  settings: ResolvedCheckSettings,
): Gap[] {
  const toGaps = (ids: readonly string[], reason: string) =>
    ids.map((workload): Gap => ({ workload, status: 'failed-start', reason }))
  return [
    ...deployment.result.failures.flatMap(({ message }) => toGaps(workloads, message)),
    ...listUnsuppressedViolations([deployment], settings)
      .filter(isFailedStart)
      .flatMap((violation) => {
        const id = getWorkloadId(violation)
        const reason = `${violation.object}: ${violation.message} [${violation.cause}]`
        if (workloads.includes(id)) return toGaps([id], reason)
        // A problem without a workload, such as a Service that selects no pod, may concern any of them.
        return violation.severity === 'error' ? toGaps(workloads, reason) : []
      }),
  ]
}

/** Lists the workloads that the run was to disrupt, but has not measured. */
function listUntested(run: RunOutcome): Gap[] {
  const experiment = run.job.experiment as DowntimeExperiment
  const [failure] = [...run.result.failures, ...run.result.inconclusive]
  const toGap = (workload: string, reason: string): Gap => ({ workload, experiment, status: 'untested', reason })
  const findReason = (id: string) =>
    run.violations.find((each) => each.property === 'completes' && getWorkloadId(each) === id)?.message
  const isMissing = (id: string) => run.result.failures.length > 0 || !run.downtime.some(({ object }) => object === id)
  return [
    ...listSkippedObjects(run).map(({ object, reason }) => toGap(object, reason)),
    ...run.workloads
      .filter(isMissing)
      .map((id) => toGap(id, failure?.message ?? findReason(id) ?? 'the experiment did not finish')),
  ]
}

function listUnusedProfiles(deployments: readonly RunOutcome[]): Warning[] {
  const results = deployments.map(({ result }) => result)
  const { warnings } = judge(results, { isBuiltIn: true })
  return warnings.filter(({ id }) => id.startsWith('unused-profile:'))
}

/** @param batch Runs the experiments on this variant. */
export function* measureVariant<Result extends RunOutcome>(
  name: string,
  batch: CheckBatch<Result>,
  settings: ResolvedCheckSettings,
): Task<VariantMeasurement> {
  const runsBySeed: Result[][] = []
  for (const seedOffset of SEED_OFFSETS) {
    const plan = yield* requestPlan(batch, { seedOffset })
    const jobs = plan.jobs.filter((job) => isDeployment(job) || measuresDowntime(job))
    runsBySeed.push(yield* requestRuns(batch, { seedOffset }, jobs))
  }
  const runs = runsBySeed.flat()
  const deployments = runs.filter(({ job }) => isDeployment(job))
  const deployed = deployments.flatMap((run) => [
    ...run.workloads,
    ...listSkippedObjects(run).map(({ object }) => object),
  ])
  const workloads = [...new Set(deployed)]
  const requests = deployments.flatMap((run) => run.requests).filter(({ isInformational }) => !isInformational)
  return {
    name,
    seeds: deployments.map(({ result }) => result.seed),
    tables: runsBySeed.map((each) => tabulateDowntime(each, 'total')),
    workloads,
    requested: [...new Set(requests.flatMap(({ backends }) => backends))],
    gaps: [
      ...deployments.flatMap((run) => listFailedStarts(run, workloads, settings)),
      ...deployments
        .flatMap(listSkippedObjects)
        .map(({ object, reason }): Gap => ({ workload: object, status: 'untested', reason })),
      ...runs.filter(({ job }) => measuresDowntime(job)).flatMap(listUntested),
    ],
    unusedProfiles: listUnusedProfiles(deployments),
    assumptions: mergeSimulatorAssumptions(runs.flatMap(({ result }) => result.assumptions)),
  }
}
