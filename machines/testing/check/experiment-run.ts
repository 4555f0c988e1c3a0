/** The state of one experiment: its fork, its monitor and what it has found. */

import type { Cluster } from '#cluster/cluster'
import type { ManifestProperty } from '#cluster/options/check-settings'
import { listWorkloads } from '#cluster/queries/readiness'
import { isReady } from '#cluster/queries/views'
import type { Workload } from '#cluster/queries/workloads'
import type { Baseline } from './baseline.ts'
import { diagnoseUnready, NODE_SHORTAGE_CAUSES } from './diagnose.ts'
import { Monitor } from './monitor.ts'
import { formatSeconds, getPodSpec, isOnLiveNode, isTerminating } from './objects.ts'
import type { ExperimentJob, Measurement, Violation } from './types.ts'

/** How long all workloads must be ready before an operation counts as complete. */
const SETTLED_MS = 5_000
/** A pod that is unschedulable for this long, while nothing else changes, stays so. */
const UNSCHEDULABLE_MS = 30_000
/** Bounds an operation that keeps replacing pods, in multiples of the timeout. */
const MAX_TIMEOUTS = 12

export class ExperimentRun {
  readonly baseline: Baseline
  readonly job: ExperimentJob
  readonly cluster: Cluster
  readonly monitor: Monitor
  readonly violations: Violation[] = []
  readonly measurements: Measurement[] = []
  /** The workloads that the experiment acts on. All others are bystanders. */
  affected: readonly string[] = []
  /** What the experiment does, to complete sentences such as "… during a rollout". */
  description = ''

  constructor(baseline: Baseline, job: ExperimentJob) {
    this.baseline = baseline
    this.job = job
    this.cluster = baseline.cluster.fork()
    this.monitor = new Monitor(this.cluster, baseline)
  }

  /** The workloads that were running at the start. */
  get running(): Workload[] {
    return this.monitor.histories.map(({ workload }) => workload)
  }
  get target(): Workload {
    return this.baseline.workloads.find(({ id }) => id === this.job.target) as Workload
  }

  /** Starts sending requests, before the disruption. */
  begin(description: string, affected: readonly Workload[], disruption: 'voluntary' | 'involuntary'): void {
    this.description = description
    this.affected = affected.map(({ id }) => id)
    const keepsPods = ['reapply', 'config-change', 'scale', 'control-plane-outage'].includes(this.job.experiment)
    const probes = this.baseline.connectivity.probes.filter(({ sender = '', service, backends }) => {
      if (keepsPods || !this.affected.includes(sender)) return true
      if (backends.some((id) => this.affected.includes(id)))
        this.measure(service, `requests not checked during ${description}, which also stops its client`)
      return false
    })
    this.monitor.startTraffic(probes, this.affected, disruption)
    this.cluster.run(1_000)
  }

  measure(object: string, message: string, details: Pick<Measurement, 'outageMs'> = {}): void {
    this.measurements.push({ experiment: this.job.experiment, object, message, ...details })
  }
  diagnose(workload: Workload): ReturnType<typeof diagnoseUnready> {
    return diagnoseUnready(this.cluster, workload, this.baseline.cluster.revision)
  }
  lacksNodes(workload: Workload): boolean {
    return NODE_SHORTAGE_CAUSES.includes(this.diagnose(workload).cause)
  }

  /** How long an operation may go without progress. Slow shutdowns and `minReadySeconds` extend it. */
  get progressTimeoutMs(): number {
    const waits = this.running.map(
      (workload) =>
        (getPodSpec(workload).terminationGracePeriodSeconds ?? 0) +
        ((workload.object as { spec?: { minReadySeconds?: number } }).spec?.minReadySeconds ?? 0),
    )
    return this.baseline.timeoutMs + 1_000 * Math.max(0, ...waits)
  }

  /** Waits until the workloads are ready again or stop making progress. Returns those that are not ready. */
  settle(
    progressTimeoutMs = this.progressTimeoutMs,
    ignore: (workload: Workload) => boolean = () => false,
  ): Workload[] {
    const { cluster, monitor } = this
    const ids = new Set(this.running.map(({ id }) => id))
    const isStopping = ({ pods }: Workload) => pods.some((pod) => isTerminating(pod) && isOnLiveNode(cluster, pod))
    const isUnschedulable = (workload: Workload) =>
      !isStopping(workload) &&
      workload.pods.every((pod) => !pod.spec.nodeName || isTerminating(pod) || isReady(pod)) &&
      this.lacksNodes(workload)
    const startMs = cluster.now
    let [pending, version, changedMs, unsettledMs] = [[] as Workload[], -1, startMs, startMs]
    for (; cluster.now - unsettledMs < SETTLED_MS; cluster.run(1_000)) {
      if (version !== cluster.changeCount) {
        pending = listWorkloads(cluster).filter(
          (each) => ids.has(each.id) && !ignore(each) && (each.problem !== undefined || isStopping(each)),
        )
        version = cluster.changeCount
        changedMs = cluster.now
      }
      if (pending.length === 0) continue
      unsettledMs = cluster.now
      const quietMs = cluster.now - changedMs
      const isStuck =
        cluster.now - Math.max(startMs, monitor.lastProgressMs) > progressTimeoutMs ||
        cluster.now - startMs > MAX_TIMEOUTS * progressTimeoutMs
      const mayBeWaiting = pending.some(
        ({ object }) => (object as { spec?: { minReadySeconds?: number } }).spec?.minReadySeconds,
      )
      if (isStuck || (Math.round(quietMs) === UNSCHEDULABLE_MS && !mayBeWaiting && pending.every(isUnschedulable)))
        break
    }
    return pending
  }

  /** Reports workloads that did not settle. A preempted bystander is reported as such instead. */
  reportUnsettled(workloads: readonly Workload[], property: ManifestProperty): void {
    const elapsed = formatSeconds(this.cluster.now - this.baseline.cluster.now)
    for (const workload of workloads) {
      if (
        !this.affected.includes(workload.id) &&
        this.monitor.histories.some((each) => each.workload.id === workload.id && each.disturbances.length > 0)
      )
        continue
      const message = `${workload.object.metadata.name} is stuck ${elapsed} after ${this.description}: ${workload.problem ?? 'a pod is still Terminating'}`
      this.violations.push({ ...this.diagnose(workload), property, message })
    }
  }
}
