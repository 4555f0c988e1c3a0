/** Experiments on nodes and the control plane. */
import type { Cluster } from '#cluster/cluster'
import type { Workload } from '#cluster/queries/workloads'
import { listApiServers } from '#cluster/topology/topology'
import { checkDeclarations } from '../declarations.ts'
import type { ExperimentRun } from '../experiment-run.ts'
import { addReplica } from '../fixes.ts'
import { measureDowntimeMs } from '../monitor.ts'
import { formatSeconds, getId, isOnLiveNode, isServing, isTerminating, listBudgets } from '../objects.ts'
import { checkAvailability, checkInvoluntaryDisruption, checkVoluntaryDisruption } from '../properties.ts'

/** The node monitor's grace period, the default toleration of five minutes, and a margin. */
const PAST_EVICTION = '6m10s'
/** A volume is detached from a dead node six minutes after its pod was evicted. */
const FORCED_DETACH_MS = 420_000

export const getZone = (cluster: Cluster, node: string): string | undefined =>
  cluster.node(node).object?.metadata.labels?.['topology.kubernetes.io/zone']
const listWorkloadsOn = ({ running }: ExperimentRun, nodes: readonly string[]): Workload[] =>
  running.filter(({ pods }) => pods.some(({ spec }) => nodes.includes(spec.nodeName ?? '')))

export const listWorkerNodes = (cluster: Cluster): string[] =>
  cluster
    .get('nodes')
    .map(({ metadata }) => metadata.name)
    .filter((name) => !name.startsWith('cp-'))

/** Whether it takes more than one drain to evict all of the workload's pods. */
export const spansNodes = ({ object, pods }: Workload): boolean =>
  object.kind !== 'DaemonSet' && new Set(pods.map(({ spec }) => spec.nodeName)).size > 1

/** Returns the result of `kubectl drain`, or undefined if it stops making progress. */
function drainNode(run: ExperimentRun, node: string) {
  const { cluster, monitor } = run
  const command = cluster.kubectl.start({ command: 'drain', node })
  const limitMs = cluster.now + 12 * run.progressTimeoutMs
  while (
    !cluster.kubectl.getResult(command) &&
    cluster.now < Math.min(limitMs, monitor.lastProgressMs + run.progressTimeoutMs)
  )
    cluster.run('1s')
  return cluster.kubectl.getResult(command)
}

/** As in a node upgrade, only disruption budgets make the next drain wait for the replacement pods. */
function runConsecutiveDrains(run: ExperimentRun): void {
  const { cluster, monitor } = run
  run.description = 'consecutive drains of all nodes'
  run.affected = run.running.filter(spansNodes).map(({ id }) => id)
  for (const node of listWorkerNodes(cluster)) {
    if (drainNode(run, node)?.code !== 0) {
      run.measure(`Node/${node}`, `not checked: ${run.description} stopped at this node`)
      break
    }
    cluster.kubectl.uncordon(node)
  }
  run.settle()
  for (const history of monitor.histories) {
    const { workload, log } = history
    const downtimeMs = measureDowntimeMs(history, cluster.now)
    const isProtected = workload.pods
      .flatMap((pod) => listBudgets(cluster, pod))
      .some(({ status }) => status?.desiredHealthy)
    if (downtimeMs === 0 || !spansNodes(workload) || isProtected) continue
    run.violations.push({
      property: 'available',
      severity: 'warning',
      object: workload.id,
      cause: 'no-budget',
      message: `0 of ${workload.pods.length} replicas were ready for ${formatSeconds(downtimeMs)} during ${run.description}`,
      evidence: log.slice(0, 4),
      assumption: 'A node upgrade drains the next node as soon as the previous one is empty.',
      fix: 'Select its pods with a PodDisruptionBudget that has maxUnavailable: 1.',
    })
  }
}

export function runDrain(run: ExperimentRun): void {
  const { cluster } = run
  const node = run.job.target
  if (node === undefined) return runConsecutiveDrains(run)
  run.begin(`a drain of ${node}`, listWorkloadsOn(run, [node]), 'voluntary')
  const result = drainNode(run, node)
  if (result?.code !== 0) reportBlockedDrain(run, node, result?.lines.slice(-2) ?? [])
  else {
    for (const { id, problem } of run.settle()) run.measure(id, `${problem} until ${node} is uncordoned`)
    cluster.kubectl.uncordon(node)
    run.reportUnsettled(run.settle(), 'ready')
  }
  checkVoluntaryDisruption(run)
  checkDeclarations(run)
}

function reportBlockedDrain(run: ExperimentRun, node: string, output: readonly string[]): void {
  const { cluster } = run
  const elapsed = formatSeconds(cluster.now - run.baseline.cluster.now)
  const remaining = cluster
    .get('pods')
    .filter(
      ({ spec, metadata }) =>
        spec.nodeName === node && !['DaemonSet', 'Node'].includes(metadata.ownerReferences?.[0]?.kind ?? ''),
    )
  const common = { property: 'completes', severity: 'error' } as const
  for (const pod of remaining) {
    const workload = run.baseline.workloads.find(({ pods }) =>
      pods.some(({ metadata }) => metadata.uid === pod.metadata.uid),
    )
    const budgets = isTerminating(pod) ? [] : listBudgets(cluster, pod)
    const message = `the drain of ${node} is blocked after ${elapsed}: Pod ${pod.metadata.name} cannot be evicted`
    const evidence = [
      ...budgets.map(
        ({ metadata, status }) =>
          `PodDisruptionBudget ${metadata.name} allows ${status?.disruptionsAllowed} disruptions: ${status?.currentHealthy} healthy pods, ${status?.desiredHealthy} required`,
      ),
      ...output,
    ]
    const [budget] = budgets
    if (budget === undefined) {
      run.violations.push({
        ...common,
        object: workload?.id ?? getId(pod),
        cause: 'undeletable-pod',
        message,
        evidence: [...evidence, `Finalizers: ${pod.metadata.finalizers ?? 'none'}`],
        fix: "Remove what blocks the pod's deletion.",
      })
      continue
    }
    const object = getId(budget)
    const relax = {
      object,
      patch: { spec: { minAvailable: null, maxUnavailable: 1 } },
      description: 'Set maxUnavailable: 1.',
    }
    const remedy =
      budgets.length > 1
        ? { cause: 'overlapping-budgets', fix: 'Select each pod with only one PodDisruptionBudget.' }
        : {
            cause: 'no-disruptions',
            fix: 'Allow one disruption, or add replicas and room for them.',
            patches: [...(workload?.pods.length === 1 ? addReplica(workload) : []), relax],
          }
    run.violations.push({ ...common, object, workload: workload?.id, message, evidence, ...remedy })
  }
  if (remaining.length === 0)
    run.violations.push({
      ...common,
      object: `Node/${node}`,
      cause: 'drain-failed',
      message: `the drain of ${node} failed`,
      evidence: output,
      fix: 'Remove what rejects the requests of kubectl drain.',
    })
}

export function runNodeLoss(run: ExperimentRun): void {
  const { cluster, job } = run
  const isLost = (node: string) => (job.experiment === 'zone-loss' ? getZone(cluster, node) : node) === job.target
  const nodes = listWorkerNodes(cluster).filter(isLost)
  run.begin(`the loss of ${job.target}`, listWorkloadsOn(run, nodes), 'involuntary')
  for (const node of nodes) cluster.faults.powerOff(node)
  run.monitor.sample()
  cluster.run(PAST_EVICTION)
  // Neither kind replaces a pod on a dead node, so there is nothing to wait for.
  const isPinned = ({ id, object }: Workload) =>
    run.affected.includes(id) && ['StatefulSet', 'DaemonSet', 'Pod'].includes(object.kind)
  for (const workload of run.settle(Math.max(FORCED_DETACH_MS, run.progressTimeoutMs), isPinned))
    reportUnrecovered(run, workload)
  for (const { workload, pods } of run.monitor.histories) {
    const stranded = [...pods.values()].filter((pod) => !isOnLiveNode(cluster, pod))
    if (workload.object.kind !== 'StatefulSet' || stranded.length === 0) continue
    run.violations.push({
      property: 'recovers',
      severity: 'warning',
      object: workload.id,
      cause: 'dead-node',
      message: `${stranded.length} of ${workload.pods.length} pods are not replaced after ${run.description}`,
      evidence: stranded.map(
        (pod) =>
          `Pod ${pod.metadata.name} is ${isTerminating(pod) ? 'Terminating' : 'still'} on ${pod.spec.nodeName}, whose kubelet cannot confirm that it stopped`,
      ),
      fix: 'Delete a dead node, or taint it with node.kubernetes.io/out-of-service.',
    })
  }
  checkAvailability(run)
  checkInvoluntaryDisruption(run)
}

function reportUnrecovered(run: ExperimentRun, workload: Workload): void {
  const { cluster } = run
  const diagnosis = run.diagnose(workload)
  const message = `stays at ${workload.problem} after ${run.description}`
  const common = { ...diagnosis, property: 'recovers', severity: 'warning', message, patches: [] } as const
  if (workload.pods.some((pod) => !isOnLiveNode(cluster, pod) && !isTerminating(pod)))
    run.violations.push({
      ...common,
      cause: 'not-evicted',
      fix: 'Limit its toleration of node.kubernetes.io/unreachable with tolerationSeconds.',
    })
  else if (!run.lacksNodes(workload) && diagnosis.cause !== 'multi-attach') run.reportUnsettled([workload], 'recovers')
  else if (workload.pods.some((pod) => isServing(cluster, pod)))
    run.measure(workload.id, `${message} (${diagnosis.cause})`)
  else if (diagnosis.cause === 'multi-attach')
    run.violations.push({
      ...common,
      cause: 'dead-node',
      evidence: ['Its volume is still attached to the dead node'],
      fix: 'Delete a dead node, or taint it with node.kubernetes.io/out-of-service.',
    })
  else
    run.violations.push({ ...common, assumption: diagnosis.assumption ?? 'No node is added to replace the lost one.' })
}

export function runControlPlaneOutage(run: ExperimentRun): void {
  const { cluster } = run
  run.begin('a three-minute outage of the API servers', run.running, 'involuntary')
  for (const server of listApiServers(cluster.options)) cluster.faults.stop(server)
  cluster.run('3m')
  for (const server of listApiServers(cluster.options)) cluster.faults.start(server)
  // The kubelets report restarts only after they have reconnected.
  cluster.run('1m')
  run.reportUnsettled(run.settle(), 'recovers')
  checkInvoluntaryDisruption(run)
  checkAvailability(run)
}
