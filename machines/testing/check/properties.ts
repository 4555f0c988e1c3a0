/** The properties that hold during any disruption: availability, successful requests and undisturbed bystanders. */
import { groupBy } from '#base/collections/group-by'
import { listWorkloads } from '#cluster/queries/readiness'
import { getContainerStatuses, type Workload } from '#cluster/queries/workloads'
import type { core, StatefulSet } from '#protocol/objects'
import { toMilliseconds } from '#runtime/options/duration'
import { isOnlyMeasured, type Probe } from './connectivity.ts'
import { diagnoseUnready, listWarningEvents } from './diagnose.ts'
import type { ExperimentRun, Property } from './experiment-run.ts'
import { addPreStopSleep, addReadinessProbe, addReplica, createBeforeReplacing, extendGracePeriod } from './fixes.ts'
import {
  ENDPOINT_LAG_MS,
  type FailedRequests,
  formatChanges,
  Monitor,
  measureDowntimeMs,
  type WorkloadHistory,
} from './monitor.ts'
import {
  findUnprobedServer,
  formatRoundedSeconds,
  getDesiredReplicas,
  getFewestReplicas,
  getPodSpec,
  listBudgets,
} from './objects.ts'
import { hasDependents } from './selectors.ts'
import type { Violation } from './types.ts'
import { listExclusiveVolumes } from './volumes.ts'

const hasViolation = (run: ExperimentRun, id: string): boolean =>
  run.exempted.has(id) || run.violations.some(({ object, workload }) => object === id || workload === id)

/** No request may fail during a disruption that the cluster was told about. */
export function checkRequests(run: ExperimentRun): void {
  const { monitor, description } = run
  const { maxFailedRequests = 0 } = run.baseline.settings
  const explained = monitor.histories.filter(({ workload }) => hasViolation(run, workload.id))
  for (const probe of monitor.traffic.keys()) {
    const { sent, outages } = monitor.summarizeRequests(probe)
    const unexplained = outages.filter(({ history }) => !explained.some((each) => each === history))
    const isTolerated = isOnlyMeasured(probe) || countFailed(unexplained) <= maxFailedRequests
    const getKey = (each: FailedRequests) => `${each.history?.workload.id} ${lacksReadinessProbe(probe, each)}`
    for (const group of groupBy(unexplained, getKey)) {
      const [first] = group
      const workload = first.history?.workload
      const message = `${countFailed(group)} of ${sent} requests to ${probe.service} failed during ${description}`
      if (isTolerated || workload === undefined || probe.backendsWithoutPort.includes(workload.id)) {
        run.measure(probe.service, message)
        continue
      }
      const failure = { atMs: first.startMs, text: `${first.failed} failed: ${first.reason}` }
      run.violations.push({
        property: 'no-failed-requests',
        severity: 'warning',
        object: workload.id,
        message,
        evidence: formatChanges([...(first.change ? [first.change] : []), failure]),
        ...explainFailedRequests(workload, probe, first),
      })
    }
  }
}

const countFailed = (outages: readonly FailedRequests[]): number => outages.reduce((sum, { failed }) => sum + failed, 0)

const lacksReadinessProbe = ({ targetPort }: Probe, { history, change }: FailedRequests): boolean =>
  history !== undefined &&
  change?.isStart === true &&
  findUnprobedServer(getPodSpec(history.workload), targetPort) !== undefined

/** Advises on the state of the pod that received the requests: it was starting, had stopped, or was cut off. */
function explainFailedRequests(
  workload: Workload,
  probe: Probe,
  failure: FailedRequests,
): Pick<Violation, 'cause' | 'assumption' | 'fix' | 'patches'> {
  const assumption = 'The program starts and stops listening as its image profile says, and clients do not retry.'
  if (lacksReadinessProbe(probe, failure)) {
    const fix = 'Add a readinessProbe, so that the pod joins the Service only when it listens.'
    return { cause: 'missing-readiness-probe', assumption, fix, patches: addReadinessProbe(workload, probe.targetPort) }
  }
  const common = { cause: 'dropped-requests', assumption } as const
  if (failure.change?.isStart)
    return { ...common, fix: `Make the readinessProbe pass only once port ${probe.targetPort} is served.` }
  const sleep = addPreStopSleep(workload)
  if (failure.error === 'reset')
    return {
      ...common,
      fix: 'Let requests in progress finish: with a preStop sleep or on SIGTERM, and within the grace period.',
      patches: [...extendGracePeriod(workload), ...sleep],
    }
  return {
    ...common,
    assumption: `${assumption} Nodes learn of a deleted pod within ${ENDPOINT_LAG_MS}ms.`,
    fix: 'Sleep in a preStop hook, so that the pod leaves the Service before it stops.',
    patches: [...sleep, ...extendGracePeriod(workload)],
  }
}

/** Requests may fail for a while after a failure, so the outage is measured. It must end. */
export function checkRecovery(run: ExperimentRun): void {
  const { monitor, description } = run
  const { maxOutage = Infinity } = run.baseline.settings
  for (const probe of monitor.traffic.keys()) {
    const { sent, failed, spanMs, outages } = monitor.summarizeRequests(probe)
    if (failed === 0) continue
    const message = `${failed} of ${sent} requests failed over ${formatRoundedSeconds(spanMs)} after ${description}`
    run.measure(probe.service, message, { outageMs: spanMs })
    const isExplained = probe.backends.some((id) => hasViolation(run, id))
    const recovered = isExplained || isOnlyMeasured(probe) || canReach(run, probe)
    if (recovered && spanMs <= toMilliseconds(maxOutage)) continue
    run.violations.push({
      property: 'recovers',
      severity: 'error',
      object: probe.service,
      workload: probe.backends[0],
      cause: recovered ? 'long-outage' : 'lasting-outage',
      message: `${message}; ${recovered ? `the limit is ${maxOutage}` : 'they still fail'}`,
      evidence: outages.slice(-1).map(({ reason }) => reason),
      fix: 'Run replicas on several nodes and zones, and route only to ready pods.',
    })
  }
  checkDowntime(run)
}

/** The outage of a workload that gets no requests is its time without a ready pod. */
function checkDowntime(run: ExperimentRun): void {
  const { maxOutage } = run.baseline.settings
  if (maxOutage === undefined) return
  const probed = [...run.monitor.traffic.keys()].flatMap(({ backends }) => backends)
  for (const history of run.monitor.histories) {
    const { workload, log } = history
    const downtimeMs = measureDowntimeMs(history, run.cluster.now)
    if (probed.includes(workload.id) || downtimeMs <= toMilliseconds(maxOutage)) continue
    run.violations.push({
      property: 'recovers',
      severity: 'error',
      object: workload.id,
      cause: 'long-outage',
      message: `no replica was ready for ${formatRoundedSeconds(downtimeMs)} after ${run.description}; the limit is ${maxOutage}`,
      evidence: formatChanges(log),
      fix: 'Run replicas on several nodes and zones, and shorten their startup.',
    })
  }
}

function canReach({ cluster, monitor }: ExperimentRun, probe: Probe): boolean {
  if (monitor.isSenderDisturbed(probe)) return true
  return Array.from({ length: 10 }, () => cluster.request(probe.url, probe.options)).every(
    ({ failure }) => !failure || failure.hop === 'client',
  )
}

type DowntimeCause = Pick<Violation, 'cause' | 'severity' | 'fix'> & { readonly suggest?: typeof addReplica }

/** Why a workload can lose all its ready pods. */
export const DOWNTIME_CAUSES = {
  dependency: { cause: 'dependent-probe', severity: 'warning', fix: 'Make its probes independent of other services.' },
  barePod: { cause: 'bare-pod', severity: 'warning', fix: 'Run it in a Deployment or StatefulSet.' },
  singleReplica: {
    cause: 'single-replica',
    severity: 'warning',
    fix: 'Run two replicas with a rolling update, or suppress this warning.',
    suggest: addReplica,
  },
  release: {
    cause: 'update-strategy',
    severity: 'error',
    fix: 'Use a rolling update with a lower maxUnavailable.',
    suggest: createBeforeReplacing,
  },
  placement: {
    cause: 'colocated-replicas',
    severity: 'warning',
    fix: 'Spread the replicas with topologySpreadConstraints, and add a PodDisruptionBudget.',
  },
} as const satisfies Record<string, DowntimeCause>

/**
 * Every workload keeps a serving pod.
 *
 * @param expected The cause if an affected workload with several replicas does not.
 */
export const checkAvailability =
  (expected: DowntimeCause): Property =>
  (run) => {
    for (const history of run.monitor.histories) {
      const { workload, log, disturbances } = history
      const downtimeMs = measureDowntimeMs(history, run.cluster.now)
      const wasPreempted = disturbances.some(({ reason }) => reason === 'PreemptionByScheduler')
      if (downtimeMs === 0 || wasPreempted) continue
      const { suggest, ...cause } = explainDowntime(run, workload, expected)
      // A fault in another object prolongs the downtime of a single replica, but fixing it does not prevent that.
      const isIndependent =
        cause.cause === 'single-replica' && run.violations.every(({ object }) => object !== workload.id)
      if (hasViolation(run, workload.id) && !isIndependent) continue
      const replicas = getDesiredReplicas(workload)
      const downtime = `0 of ${replicas} replicas were ready for ${formatRoundedSeconds(downtimeMs)} during ${run.description}`
      if (cause.cause !== 'bare-pod' && exemptDowntime(run, workload, downtime)) continue
      const shrinks = cause.cause === 'single-replica' && replicas > 1
      const nodes = new Set(workload.pods.map(({ spec }) => spec.nodeName))
      run.violations.push({
        ...cause,
        property: 'available',
        object: workload.id,
        message:
          cause.cause === 'bare-pod'
            ? `nothing replaces the pod after ${run.description}`
            : `${shrinks ? 'its autoscaler returns it to 1 replica when it is idle, and ' : ''}${downtime}`,
        evidence:
          cause.cause === 'dependent-probe'
            ? [...formatChanges(log, 2), ...listWarningEvents(run.cluster, workload, run.baseline.cluster.revision)]
            : [`Its pods ran on ${[...nodes].join(', ')}`, ...formatChanges(log)],
        patches: suggest?.(workload, run.cluster) ?? [],
      })
    }
  }

/** Measures downtime that harms nothing, or that a second replica cannot prevent. Returns whether it did. */
export function exemptDowntime(run: ExperimentRun, workload: Workload, message: string): boolean {
  const { cluster, running } = run.baseline
  const isBound = getDesiredReplicas(workload) === 1 && listExclusiveVolumes(cluster, workload).length > 0
  if (!isBound && hasDependents(cluster, workload, running)) return false
  run.measure(workload.id, `${message}; ${isBound ? 'its claim allows only one replica' : 'nothing depends on it'}`)
  run.exempted.add(workload.id)
  return true
}

const REPLICATE_DATA =
  "Use the program's own replication, usually with three members, or suppress this warning. More replicas alone would hold separate data."

function explainDowntime(
  { affected, baseline }: ExperimentRun,
  workload: Workload,
  expected: DowntimeCause,
): DowntimeCause {
  const { dependency, barePod, singleReplica } = DOWNTIME_CAUSES
  if (!affected.includes(workload.id) || expected === dependency) return dependency
  if (workload.object.kind === 'Pod') return barePod
  const replicas =
    expected === singleReplica ? getFewestReplicas(baseline.cluster, workload) : getDesiredReplicas(workload)
  if (replicas > 1) return expected
  const hasOwnVolumes = (workload.object as StatefulSet).spec.volumeClaimTemplates?.length
  return hasOwnVolumes ? { ...singleReplica, fix: REPLICATE_DATA } : singleReplica
}

const SHELLS = ['sh', 'ash', 'bash', 'dash']
const getProgramName = (path = ''): string => path.slice(path.lastIndexOf('/') + 1)

/** A placeholder whose whole command is one `sleep` has no work to lose. */
function isPlaceholder({ command = [], args = [], lifecycle }: core.Container): boolean {
  const argv = [...command, ...args]
  const isScript = SHELLS.includes(getProgramName(argv[0])) && argv[1] === '-c'
  const words = isScript ? (argv[2] ?? '').trim().split(/[\s;&|]+/) : argv
  return !lifecycle?.preStop && words.length === 2 && getProgramName(words[0]) === 'sleep'
}

/** Reports containers that the kubelet killed because they outlasted the grace period. */
export function checkShutdown(run: ExperimentRun): void {
  for (const { workload, deleted } of run.monitor.histories) {
    const killed = deleted.flatMap(({ metadata, spec, status }) =>
      spec.containers
        .filter((container) => {
          const { exitCode, reason } =
            status?.containerStatuses?.find(({ name }) => name === container.name)?.state?.terminated ?? {}
          return exitCode === 137 && reason !== 'OOMKilled' && !isPlaceholder(container)
        })
        .map(({ name }) => `Pod ${metadata.name}: container ${name} ended with exit code 137 (SIGKILL)`),
    )
    if (killed.length === 0 || hasViolation(run, workload.id)) continue
    run.violations.push({
      property: 'completes',
      severity: 'warning',
      object: workload.id,
      cause: 'killed-on-shutdown',
      message: `${killed.length} of its containers outlasted the grace period of ${deleted[0]?.spec.terminationGracePeriodSeconds}s during ${run.description}`,
      evidence: killed.slice(0, 2),
      assumption: 'The program handles SIGTERM as its script or image profile says, and has work to finish.',
      fix: 'Make the main process exit on SIGTERM, and let terminationGracePeriodSeconds cover the preStop hook and the shutdown.',
      patches: extendGracePeriod(workload),
    })
  }
}

/** No pod is restarted, evicted or preempted. */
export function checkBystanders(run: ExperimentRun): void {
  for (const { workload, disturbances } of run.monitor.histories) {
    const unexpected = disturbances.filter(({ reason }) =>
      ['Restarted', 'PreemptionByScheduler', 'TerminationByKubelet'].includes(reason),
    )
    const [first] = unexpected
    if (first === undefined || (hasViolation(run, workload.id) && run.affected.includes(workload.id))) continue
    const isPreemption = first.reason === 'PreemptionByScheduler'
    const noun = isPreemption ? 'preemptions' : first.reason === 'Restarted' ? 'restarts' : 'evictions'
    const message = `its pods had ${unexpected.length} ${unexpected.length === 1 ? noun.slice(0, -1) : noun} during ${run.description}`
    // A pod that was given a lower priority and no budget is meant to make room.
    if (isPreemption && first.pod.spec.priorityClassName && listBudgets(run.cluster, first.pod).length === 0) {
      run.measure(workload.id, `${message}, as its PriorityClass allows`)
      continue
    }
    run.violations.push({
      property: 'bystanders',
      severity: noun === 'restarts' ? 'error' : 'warning',
      assumption: noun === 'restarts' ? undefined : 'Your cluster has no more capacity than the simulated one.',
      object: workload.id,
      cause: noun,
      message,
      evidence: [
        `Pod ${first.pod.metadata.name}: ${first.message}`,
        ...listWarningEvents(run.cluster, workload, run.baseline.cluster.revision),
      ],
      fix: BYSTANDER_FIXES[noun],
    })
  }
}

const findRestart = (history: WorkloadHistory | undefined) =>
  history?.disturbances.find(({ reason }) => reason === 'Restarted')

/** Replaces the violations of a workload that also restarts in an undisturbed run of the same length. */
export function checkSpontaneousRestarts(run: ExperimentRun): void {
  const { baseline } = run
  const restarted = run.monitor.histories.filter(findRestart)
  if (restarted.length === 0) return
  const control = baseline.cluster.fork()
  const monitor = new Monitor(control, baseline)
  control.run(run.cluster.now - control.now)
  for (const { workload } of restarted) {
    const restart = findRestart(monitor.findHistory(workload.id))
    if (restart === undefined) continue
    // With the cause that the look-ahead of `deploy` gives, the two make one finding.
    const [current = workload] = listWorkloads(control, workload.id)
    const [exit] = current.pods.flatMap(getContainerStatuses).flatMap(({ lastState }) => lastState?.terminated ?? [])
    const { cause, fix } = diagnoseUnready(control, current, baseline.cluster.revision, exit?.reason)
    const others = run.violations.filter((violation) => (violation.workload ?? violation.object) !== workload.id)
    run.violations.splice(0, Infinity, ...others, {
      property: 'ready',
      severity: 'error',
      object: workload.id,
      cause,
      message: `its containers restart within ${run.elapsed} of becoming ready, even without any disruption`,
      evidence: [
        `Pod ${restart.pod.metadata.name}: ${restart.message}`,
        ...listWarningEvents(control, workload, baseline.cluster.revision),
      ],
      fix,
    })
    run.skip(workload.id, 'it restarts without any disruption')
  }
}

const BYSTANDER_FIXES = {
  preemptions: 'Give it a PriorityClass at least as high as those of the other workloads.',
  restarts: 'Make the program and its liveness probe tolerate the absence of other services.',
  evictions: 'Set resource requests that cover what each pod on the node uses.',
}
