/** Runs the application without disruption, to find delayed failures and restarts that no experiment has caused. */

import { formatSimulatedTime } from '#actor-model/options/duration'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { getContainerStatuses, type Workload } from '#runtime/cluster-state/queries/workloads'
import { findLateFailures } from '#runtime/testing/engine/look-ahead/late-failures'
import { listFacts } from '../observation/facts.ts'
import { Monitor, type WorkloadHistory } from '../observation/monitor.ts'
import { observeSymptoms } from '../observation/symptoms.ts'
import { getControllerId } from '../queries/objects.ts'
import { isPreExisting } from '../queries/pre-existing-objects.ts'
import type { ExperimentRun } from './run.ts'

/** Returns the ID under which a workload is reported. A Job of a CronJob is reported under the CronJob. */
function getOwnerId({ id, object }: Workload): string {
  const owner = getControllerId(object)
  return owner?.startsWith('CronJob/') ? owner : id
}

/** Advances time on a fork, and records later evictions, crashes and failed Jobs. Stuck workloads are skipped. */
export function runLookAhead(run: ExperimentRun): void {
  const { deployed } = run
  const isStuck = (workload: Workload) => listFacts(run, 'stuck').some(({ id }) => id === getOwnerId(workload))
  const late = findLateFailures(deployed.cluster.fork(), {
    limit: deployed.settings.lookAhead,
    selects: (each) => !isPreExisting(deployed.preExisting, each.object) && !isStuck(each),
  })
  run.late = late
  const { isOutOfSteps, endMs, pending } = late.lookAhead
  if (isOutOfSteps) {
    const reason = `what happens after ${formatSimulatedTime(endMs)}, because the cluster was so busy that the check reached its limit on simulation work`
    run.measure(pending.find(({ object }) => object !== null)?.object ?? 'the deployment', `not checked: ${reason}`)
  }
  for (const { cluster, workload, reason, description } of late.failures) {
    if (isStuck(workload)) continue
    const lookAheadMs = Math.round(cluster.now - deployed.cluster.now)
    run.facts.push({
      type: 'stuck',
      id: getOwnerId(workload),
      stage: 'look-ahead',
      message: `${formatSimulatedTime(lookAheadMs)} after the deployment, without any disruption, ${description}`,
      lookAheadMs,
      ...observeSymptoms(cluster, workload, deployed.cluster.revision, reason),
    })
  }
}

const hasRestarted = (history: WorkloadHistory | undefined): boolean =>
  history?.disturbances.some(({ reason }) => reason === 'Restarted') === true

/** If containers have restarted, records those that also restart in an undisturbed run of the same length. */
export function runWithoutDisruption(run: ExperimentRun): void {
  const { deployed } = run
  const { histories, after } = run.endMonitoring()
  const restarted = histories.filter((each) => hasRestarted(each) && !run.stopped.has(each.workload.id))
  if (restarted.length === 0) return
  const control = deployed.cluster.fork()
  const monitor = new Monitor(control, deployed.running)
  control.run(after.now - control.now)
  for (const { workload } of restarted.filter((each) => hasRestarted(monitor.findHistory(each.workload.id)))) {
    const [current = workload] = listWorkloads(control, workload.id)
    const [exit] = current.pods.flatMap(getContainerStatuses).flatMap(({ lastState }) => lastState?.terminated ?? [])
    run.facts.push({
      type: 'stuck',
      id: workload.id,
      stage: 'control-run',
      message: `its containers restart within ${run.elapsed} of becoming ready, even without any disruption`,
      ...observeSymptoms(control, current, deployed.cluster.revision, exit?.reason),
    })
    run.skip(workload.id, 'it restarts without any disruption')
  }
}
