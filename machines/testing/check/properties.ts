/** The properties that hold during any disruption: availability, successful requests and undisturbed bystanders. */
import { toMilliseconds } from '#cluster/time'
import { listWarningEvents } from './diagnose.ts'
import type { ExperimentRun } from './experiment-run.ts'
import { addReplica, createBeforeReplacing, extendGracePeriod, protectRequests } from './fixes.ts'
import { measureDowntimeMs, type WorkloadHistory } from './monitor.ts'
import { formatSeconds, getDesiredReplicas, listBudgets } from './objects.ts'

const hasViolation = (run: ExperimentRun, id: string): boolean =>
  run.violations.some(({ object, workload }) => object === id || workload === id)

/** Ends a disruption that the cluster was told about, and during which no request should fail. */
export function checkVoluntaryDisruption(run: ExperimentRun): void {
  const { monitor, description } = run
  monitor.stopTraffic()
  checkBystanders(run)
  checkAvailability(run)
  for (const probe of monitor.traffic.keys()) {
    const { sent, failed, outages } = monitor.summarizeRequests(probe)
    const backends = monitor.histories.filter(({ workload }) => probe.backends.includes(workload.id))
    const { workload, log } = backends.find((each) => each.log.length > 0) ?? (backends[0] as WorkloadHistory)
    if (failed === 0 || hasViolation(run, workload.id)) continue
    const message = `${failed} of ${sent} requests to ${probe.service} failed during ${description}`
    if (probe.isHeadless || probe.isMetrics || failed <= (run.baseline.settings.maxFailedRequests ?? 0)) {
      run.measure(probe.service, message)
      continue
    }
    const failures = outages
      .slice(0, 2)
      .map(({ startMs, failed: count, reason }) => `${(startMs / 1_000).toFixed(2)}s: ${count} failed: ${reason}`)
    const before = log.filter((line) => Number.parseFloat(line) * 1_000 <= (outages[0]?.endMs ?? 0))
    run.violations.push({
      property: 'no-failed-requests',
      severity: 'warning',
      object: workload.id,
      cause: 'dropped-requests',
      message,
      evidence: [...before.slice(-2), ...failures],
      assumption: 'The program starts and stops listening as its image profile says, and clients do not retry.',
      fix: 'Use a readinessProbe, a preStop sleep, and a grace period longer than the sleep plus the slowest request.',
      patches: protectRequests(workload),
    })
  }
}

/** Ends a failure. Requests may fail for a while, so the outage is measured. */
export function checkInvoluntaryDisruption(run: ExperimentRun): void {
  const { monitor, description } = run
  monitor.stopTraffic()
  checkBystanders(run)
  const { maxOutage = Infinity } = run.baseline.settings
  for (const probe of monitor.traffic.keys()) {
    const { sent, failed, spanMs, outages } = monitor.summarizeRequests(probe)
    if (failed === 0) continue
    const message = `${failed} of ${sent} requests failed over ${formatSeconds(spanMs)} after ${description}`
    run.measure(probe.service, message, { outageMs: spanMs })
    const isExplained = probe.backends.some((id) => hasViolation(run, id))
    const recovered = isExplained || probe.isHeadless || canReach(run, probe)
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
}

function canReach(
  { cluster, monitor }: ExperimentRun,
  probe: Parameters<ExperimentRun['monitor']['summarizeRequests']>[0],
): boolean {
  if (monitor.histories.some(({ workload, ready }) => workload.id === probe.sender && ready.length > 1)) return true
  return Array.from({ length: 10 }, () => cluster.request(probe.url, probe.options)).every(
    ({ failure }) => !failure || failure.hop === 'client',
  )
}

/** Reports workloads that had no serving pod for a while. */
export function checkAvailability(run: ExperimentRun): void {
  const { experiment } = run.job
  for (const history of run.monitor.histories) {
    const { workload, log, disturbances } = history
    const downtimeMs = measureDowntimeMs(history, run.cluster.now)
    if (
      downtimeMs === 0 ||
      hasViolation(run, workload.id) ||
      disturbances.some(({ reason }) => reason === 'PreemptionByScheduler')
    )
      continue
    const replicas = getDesiredReplicas(workload)
    const nodes = [...new Set(workload.pods.map(({ spec }) => spec.nodeName))]
    const common = {
      property: 'available',
      object: workload.id,
      message: `0 of ${replicas} replicas were ready for ${formatSeconds(downtimeMs)} during ${run.description}`,
      evidence: [`Its pods ran on ${nodes.join(', ')}`, ...log.slice(0, 4)],
    } as const
    const isRelease = experiment === 'rollout' || experiment === 'bad-release'
    if (!run.affected.includes(workload.id) || experiment === 'control-plane-outage')
      run.violations.push({
        ...common,
        severity: 'warning',
        cause: 'dependent-probe',
        evidence: [...log.slice(0, 2), ...listWarningEvents(run.cluster, workload, run.baseline.cluster.revision)],
        fix: 'Make its probes independent of other services.',
      })
    else if (workload.object.kind === 'Pod')
      run.violations.push({
        ...common,
        severity: 'warning',
        cause: 'bare-pod',
        message: `nothing replaces the pod after ${run.description}`,
        fix: 'Run it in a Deployment or StatefulSet.',
      })
    else if (replicas === 1)
      run.violations.push({
        ...common,
        severity: 'warning',
        cause: 'single-replica',
        fix: 'Run two replicas with a rolling update, or suppress this warning.',
        patches: addReplica(workload),
      })
    else if (isRelease)
      run.violations.push({
        ...common,
        severity: 'error',
        cause: 'update-strategy',
        fix: 'Use a rolling update with a lower maxUnavailable.',
        patches: createBeforeReplacing(workload),
      })
    else
      run.violations.push({
        ...common,
        severity: experiment === 'drain' ? 'error' : 'warning',
        cause: 'colocated-replicas',
        fix: 'Spread the replicas with topologySpreadConstraints, and add a PodDisruptionBudget.',
      })
  }
}

/** Reports containers that the kubelet killed because they outlasted the grace period. */
export function checkShutdown(run: ExperimentRun): void {
  for (const { workload, deleted } of run.monitor.histories) {
    const killed = deleted.flatMap(({ metadata, spec, status }) =>
      spec.containers
        .filter(({ name, command = [], args = [], lifecycle }) => {
          const { exitCode, reason } =
            status?.containerStatuses?.find((each) => each.name === name)?.state?.terminated ?? {}
          // A placeholder that only sleeps has no work to lose.
          const isIdle = !lifecycle?.preStop && /^(\S*sh -c )?sleep \w+$/.test([...command, ...args].join(' '))
          return exitCode === 137 && reason !== 'OOMKilled' && !isIdle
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

function checkBystanders(run: ExperimentRun): void {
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

const BYSTANDER_FIXES = {
  preemptions: 'Give it a PriorityClass at least as high as those of the other workloads.',
  restarts: 'Make the program and its liveness probe tolerate the absence of other services.',
  evictions: 'Set resource requests that cover what each pod on the node uses.',
}
