/** What an experiment consists of, and the state of one of its runs. */

import type { Cluster } from '#cluster/cluster'
import type { ExperimentName, ManifestProperty } from '#cluster/options/check-settings'
import { listWorkloads } from '#cluster/queries/readiness'
import { isReady } from '#cluster/queries/views'
import type { Workload } from '#cluster/queries/workloads'
import type { Deployment } from '#protocol/objects'
import type { LookAheadResult } from '../engine/look-ahead.ts'
import type { Baseline } from './baseline.ts'
import { explainCrash } from './crashes.ts'
import { diagnoseUnready, NODE_SHORTAGE_CAUSES } from './diagnose.ts'
import { Monitor } from './monitor.ts'
import { formatRoundedSeconds, getPodSpec, isOnLiveNode, isTerminating } from './objects.ts'
import type { Measurement, UntestedObject, Violation } from './types.ts'

export interface Experiment {
  /** Lists the runs. There are none if the input has nothing to act on. */
  plan(baseline: Baseline): readonly RunPlan[]
  /** Returns the deployment to fork, if the run needs another one, such as that of the base. */
  prepare?(baseline: Baseline, plan: RunPlan): Baseline
  /** Sends requests during the run, also to each pod that starts or stops if none may fail. Default: no requests. */
  readonly traffic?: 'voluntary' | 'involuntary'
  /** The affected workloads keep their pods, and so can send requests. */
  readonly keepsPods?: true
  /** The targets are nodes or zones, so they depend on where the pods are. */
  readonly targetsNodes?: true
  /**
   * Acts, and waits for the cluster to settle.
   *
   * @throws {CannotActError | KubectlError} When it cannot act. The properties are then not checked.
   */
  disrupt(run: ExperimentRun): void
  /** Checked in order. Most skip a workload that has a violation already. */
  readonly properties: readonly Property[]
}
export type Property = (run: ExperimentRun) => void

export interface RunPlan {
  readonly target?: string
  /** Completes sentences such as "… during a rollout". */
  readonly description: string
  /** The workloads to act on. All others are bystanders. */
  readonly affected: readonly { readonly id: string }[]
  /** Why the run is impossible on this cluster. */
  readonly obstacle?: string | undefined
}

/** The experiment could not act, or had no effect. That is no fault of the manifests. */
export class CannotActError extends Error {
  override name = 'CannotActError'
}

const POLL_MS = 1_000
/** How long all workloads must be ready before an operation counts as complete. */
const SETTLED_MS = 5_000
/** A pod that is unschedulable for this long, while nothing else changes, stays so. */
const UNSCHEDULABLE_MS = 30_000
/** Bounds an operation that keeps replacing pods, in multiples of the timeout. */
const MAX_TIMEOUTS = 12

const getMinReadySeconds = ({ object }: Workload): number => (object as Deployment).spec.minReadySeconds ?? 0

export class ExperimentRun {
  readonly baseline: Baseline
  readonly cluster: Cluster
  readonly monitor: Monitor
  readonly violations: Violation[] = []
  readonly measurements: Measurement[] = []
  readonly untested: UntestedObject[] = []
  readonly target: string
  readonly description: string
  readonly affected: readonly string[]
  readonly experiment: ExperimentName
  /** The workloads whose downtime is only measured, so that the requests that it fails are no finding either. */
  readonly exempted = new Set<string>()
  /** What the look-ahead has not seen, if the experiment has one. */
  lookAhead: LookAheadResult | undefined

  constructor(baseline: Baseline, experiment: ExperimentName, { target = '', description, affected }: RunPlan) {
    this.baseline = baseline
    this.experiment = experiment
    this.target = target
    this.description = description
    this.affected = affected.map(({ id }) => id)
    this.cluster = baseline.cluster.fork()
    this.monitor = new Monitor(this.cluster, baseline)
  }

  /** The target, in an experiment on one workload. */
  get workload(): Workload {
    return this.baseline.workloads.find(({ id }) => id === this.target) as Workload
  }
  get elapsed(): string {
    return formatRoundedSeconds(this.cluster.now - this.baseline.cluster.now)
  }

  startTraffic(disruption: 'voluntary' | 'involuntary', keepsPods: boolean): void {
    const probes = this.baseline.connectivity.probes.filter(({ sender = '', service, backends }) => {
      if (keepsPods || !this.affected.includes(sender)) return true
      if (backends.some((id) => this.affected.includes(id)))
        this.measure(service, `requests not checked during ${this.description}, which also stops its client`)
      return false
    })
    this.skipUnprobedPorts()
    this.monitor.startTraffic(probes, this.affected, disruption)
    this.cluster.run('1s')
  }

  /** Tries operational advice on a fork. Returns that run, and those of the workloads that still do not settle. */
  tryRemedy(workloads: readonly Workload[], act: (cluster: Cluster) => void) {
    const plan = { description: this.description, affected: workloads }
    const trial = new ExperimentRun({ ...this.baseline, cluster: this.cluster }, this.experiment, plan)
    act(trial.cluster)
    return { trial, unsettled: trial.settle(workloads) }
  }

  measure(object: string, message: string, details: Pick<Measurement, 'outageMs'> = {}): void {
    this.measurements.push({ experiment: this.experiment, object, message, ...details })
  }
  /** Records that the run says nothing about an object. */
  skip(object: string, reason: string): void {
    this.untested.push({ experiment: this.experiment, object, reason })
  }
  /** Records the Services of the affected workloads to which no requests can be sent. */
  skipUnprobedPorts(): void {
    for (const { service: object, backends, reason } of this.baseline.connectivity.unprobed)
      if (backends.some((id) => this.affected.includes(id)))
        this.untested.push({
          experiment: this.experiment,
          object,
          reason: `no requests were sent: ${reason}`,
          requestsOnly: true,
        })
  }
  diagnose(workload: Workload): ReturnType<typeof diagnoseUnready> {
    return diagnoseUnready(this.cluster, workload, this.baseline.cluster.revision)
  }
  lacksNodes(workload: Workload): boolean {
    return NODE_SHORTAGE_CAUSES.includes(this.diagnose(workload).cause)
  }

  /**
   * Waits until `isDone`, or until no pod has become ready or disappeared for the timeout. Slow shutdowns and
   * `minReadySeconds` extend the timeout.
   */
  waitUntil(isDone: () => boolean, minTimeoutMs = 0): void {
    const { cluster, monitor, baseline } = this
    const delaysSeconds = baseline.running.map(
      (workload) => (getPodSpec(workload).terminationGracePeriodSeconds ?? 0) + getMinReadySeconds(workload),
    )
    const timeoutMs = Math.max(minTimeoutMs, baseline.timeoutMs + 1_000 * Math.max(0, ...delaysSeconds))
    const startMs = cluster.now
    const hasStalled = () => cluster.now - Math.max(startMs, monitor.lastProgressMs) > timeoutMs
    cluster.clock.advance(() => isDone() || hasStalled(), { withinMs: MAX_TIMEOUTS * timeoutMs, every: POLL_MS })
  }

  /** Waits until the workloads are ready again or stop making progress. Returns those that are not ready. */
  settle(workloads = this.baseline.running, minTimeoutMs = 0): Workload[] {
    const { cluster } = this
    const ids = new Set(workloads.map(({ id }) => id))
    const isUnsettled = (each: Workload) => ids.has(each.id) && (each.problem !== undefined || this.isStopping(each))
    let unsettled: Workload[] = []
    let unsettledAtMs = cluster.now
    let lastChange: { readonly count: number; readonly atMs: number; isDeadlock?: boolean } | undefined
    this.waitUntil(() => {
      if (lastChange?.count !== cluster.changeCount) {
        lastChange = { count: cluster.changeCount, atMs: cluster.now }
        unsettled = listWorkloads(cluster).filter(isUnsettled)
      }
      if (unsettled.length === 0) return cluster.now - unsettledAtMs >= SETTLED_MS
      unsettledAtMs = cluster.now
      if (cluster.now - lastChange.atMs < UNSCHEDULABLE_MS) return false
      lastChange.isDeadlock ??= unsettled.every((each) => this.waitsOnlyForNodes(each))
      return lastChange.isDeadlock
    }, minTimeoutMs)
    return unsettled
  }

  /** Reports workloads that did not settle. A disturbed bystander is reported as such instead. */
  reportUnsettled(workloads: readonly Workload[], property: ManifestProperty): void {
    for (const workload of workloads) {
      const { id, object, problem = 'a pod is still Terminating' } = workload
      if (!this.affected.includes(id) && this.monitor.findHistory(id)?.disturbances.length) continue
      const message = `${object.metadata.name} is stuck ${this.elapsed} after ${this.description}: ${problem}`
      this.violations.push(explainCrash(this.cluster, workload, { ...this.diagnose(workload), property, message }))
    }
  }

  private isStopping({ pods }: Workload): boolean {
    return pods.some((pod) => isTerminating(pod) && isOnLiveNode(this.cluster, pod))
  }

  private waitsOnlyForNodes(workload: Workload): boolean {
    const isStarting = workload.pods.some((pod) => pod.spec.nodeName && !isTerminating(pod) && !isReady(pod))
    const mayProgress = isStarting || this.isStopping(workload) || getMinReadySeconds(workload) > 0
    return !mayProgress && this.lacksNodes(workload)
  }
}
