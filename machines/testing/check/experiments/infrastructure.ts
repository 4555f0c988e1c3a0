/** Experiments on nodes and the control plane. */
import type { Cluster } from '#cluster/cluster'
import { KubectlError, type KubectlResult } from '#cluster/kubectl-result'
import { listSelectedExperiments } from '#cluster/options/check-settings'
import { getController, type Workload } from '#cluster/queries/workloads'
import { listApiServers, listControlPlaneHosts } from '#cluster/topology/topology'
import type { Pod } from '#protocol/objects'
import type { Baseline } from '../baseline.ts'
import { checkAutoscalerMinimums, checkBudgets, measureSpread } from '../declarations.ts'
import { CannotActError, type Experiment, type ExperimentRun, type RunPlan } from '../experiment-run.ts'
import { addReplica } from '../fixes.ts'
import { formatChanges, measureDowntimeMs } from '../monitor.ts'
import { formatRoundedSeconds, getId, isOnLiveNode, isServing, isTerminating, listBudgets } from '../objects.ts'
import { checkDeadEndpoints, checkLongTolerations, limitToleration } from '../prolonged-outages.ts'
import {
  checkAvailability,
  checkBystanders,
  checkRecovery,
  checkRequests,
  DOWNTIME_CAUSES,
  exemptDowntime,
} from '../properties.ts'
import type { Violation } from '../types.ts'
import { addSpareNode, usesDefaultStorage } from '../volumes.ts'

/** The node monitor's grace period, the default toleration of five minutes, and a margin. */
const PAST_EVICTION = '6m10s'
/** A volume is detached from a dead node six minutes after its pod was evicted. */
const FORCED_DETACH_MS = 420_000
const OUT_OF_SERVICE = { key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }

const getZone = (cluster: Cluster, node: string): string =>
  cluster.node(node).object?.metadata.labels?.['topology.kubernetes.io/zone'] ?? ''
const listWorkloadsOn = ({ running }: Baseline, nodes: readonly string[]): Workload[] =>
  running.filter(({ pods }) => pods.some(({ spec }) => nodes.includes(spec.nodeName ?? '')))

const listWorkerNodes = (cluster: Cluster): string[] =>
  cluster
    .get('nodes')
    .map(({ metadata }) => metadata.name)
    .filter((name) => !listControlPlaneHosts(cluster.options).includes(name))
const listZoneNodes = (cluster: Cluster, zone: string): string[] =>
  listWorkerNodes(cluster).filter((node) => getZone(cluster, node) === zone)
const listOccupiedNodes = (baseline: Baseline): string[] =>
  listWorkerNodes(baseline.cluster).filter((node) => listWorkloadsOn(baseline, [node]).length > 0)

const planEachNode =
  (action: string) =>
  (baseline: Baseline): RunPlan[] =>
    listOccupiedNodes(baseline).map((node) => ({
      target: node,
      description: `${action} of ${node}`,
      affected: listWorkloadsOn(baseline, [node]),
      obstacle: listWorkerNodes(baseline.cluster).length > 1 ? undefined : 'the cluster has only one worker (--nodes)',
    }))

/** Whether it takes more than one drain to evict all of the workload's pods. */
const spansNodes = ({ object, pods }: Workload): boolean =>
  object.kind !== 'DaemonSet' && new Set(pods.map(({ spec }) => spec.nodeName)).size > 1

const listPodsToEvict = (cluster: Cluster, node: string): Pod[] =>
  cluster
    .get('pods')
    .filter((pod) => pod.spec.nodeName === node && !['DaemonSet', 'Node'].includes(getController(pod)?.kind ?? ''))

/**
 * Returns the result of `kubectl drain`, or undefined if it stops making progress.
 *
 * @throws {KubectlError} When a request is rejected for another reason than the budgets.
 */
function drainNode(run: ExperimentRun, node: string): KubectlResult | undefined {
  const { cluster } = run
  const command = { command: 'drain', node } as const
  const id = cluster.kubectl.start(command)
  run.waitUntil(() => cluster.kubectl.getResult(id) !== undefined)
  const result = cluster.kubectl.getResult(id)
  const budgetsOverlap = listPodsToEvict(cluster, node).some((pod) => listBudgets(cluster, pod).length > 1)
  if (result?.code && !budgetsOverlap) throw new KubectlError(command, result)
  return result
}

/** As in a node upgrade, only disruption budgets make the next drain wait for the replacement pods. */
export const consecutiveDrains: Experiment = {
  plan({ running }) {
    const affected = running.filter(spansNodes)
    return affected.length > 0 ? [{ description: 'consecutive drains of all nodes', affected }] : []
  },
  targetsNodes: true,
  disrupt(run) {
    for (const node of listWorkerNodes(run.cluster)) {
      if (drainNode(run, node)?.code !== 0) {
        run.measure(`Node/${node}`, `not checked: ${run.description} stopped at this node`)
        break
      }
      run.cluster.kubectl.uncordon(node)
    }
    run.settle()
  },
  properties: [checkUnprotectedWorkloads],
}

function checkUnprotectedWorkloads(run: ExperimentRun): void {
  const { cluster, monitor } = run
  for (const history of monitor.histories) {
    const { workload, log } = history
    const downtimeMs = measureDowntimeMs(history, cluster.now)
    const isProtected = workload.pods
      .flatMap((pod) => listBudgets(cluster, pod))
      .some(({ status }) => status?.desiredHealthy)
    if (downtimeMs === 0 || !spansNodes(workload) || isProtected) continue
    const message = `0 of ${workload.pods.length} replicas were ready for ${formatRoundedSeconds(downtimeMs)} during ${run.description}`
    if (exemptDowntime(run, workload, message)) continue
    run.violations.push({
      property: 'available',
      severity: 'warning',
      object: workload.id,
      cause: 'no-budget',
      message,
      evidence: formatChanges(log),
      assumption: 'A node upgrade drains the next node as soon as the previous one is empty.',
      fix: 'Select its pods with a PodDisruptionBudget that has maxUnavailable: 1.',
    })
  }
}

export const drain: Experiment = {
  plan: planEachNode('a drain'),
  traffic: 'voluntary',
  targetsNodes: true,
  disrupt(run) {
    const { cluster, target: node } = run
    const result = drainNode(run, node)
    if (result?.code !== 0) return reportBlockedDrain(run, node, result?.lines.slice(-2) ?? [])
    for (const { id, problem } of run.settle()) run.measure(id, `${problem} until ${node} is uncordoned`)
    cluster.kubectl.uncordon(node)
    run.reportUnsettled(run.settle(), 'ready')
  },
  properties: [
    checkBystanders,
    checkAvailability({ ...DOWNTIME_CAUSES.placement, severity: 'error' }),
    checkRequests,
    checkBudgets,
    checkAutoscalerMinimums,
    measureSpread,
  ],
}

function reportBlockedDrain(run: ExperimentRun, node: string, output: readonly string[]): void {
  const { cluster, elapsed } = run
  const remaining = listPodsToEvict(cluster, node)
  if (remaining.length === 0) throw new CannotActError(`${run.description} did not finish, although no pod is left`)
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
    const remedy: Pick<Violation, 'cause' | 'fix' | 'patches'> =
      budgets.length > 1
        ? { cause: 'overlapping-budgets', fix: 'Select each pod with only one PodDisruptionBudget.' }
        : {
            cause: 'no-disruptions',
            fix: 'Allow one disruption, or add replicas and room for them.',
            patches: [...(workload?.pods.length === 1 ? addReplica(workload, cluster) : []), relax],
          }
    run.violations.push({ ...common, object, workload: workload?.id, message, evidence, ...remedy })
  }
}

const LOSS_PROPERTIES = [
  checkStrandedPods,
  checkAvailability(DOWNTIME_CAUSES.placement),
  checkBystanders,
  checkLongTolerations,
  checkDeadEndpoints,
  checkRecovery,
]

export const nodeLoss: Experiment = {
  plan: planEachNode('the loss'),
  traffic: 'involuntary',
  targetsNodes: true,
  disrupt: (run) => powerOff(run, [run.target]),
  properties: LOSS_PROPERTIES,
}

export const zoneLoss: Experiment = {
  ...nodeLoss,
  plan(baseline) {
    const { cluster, settings } = baseline
    const zones = new Set(listOccupiedNodes(baseline).map((node) => getZone(cluster, node)))
    return [...zones].flatMap((zone, i) => {
      const nodes = listZoneNodes(cluster, zone)
      // Losing a zone of one node is the same as losing that node, so node-loss covers all but one such zone.
      if (i > 0 && nodes.length === 1 && listSelectedExperiments(settings).includes('node-loss')) return []
      const isOnlyZone = nodes.length === listWorkerNodes(cluster).length
      return {
        ...(zone !== '' && { target: zone }),
        description: `the loss of ${zone}`,
        affected: listWorkloadsOn(baseline, nodes),
        obstacle: isOnlyZone ? 'the workers are not in several zones (--zones, --nodes)' : undefined,
      }
    })
  },
  disrupt: (run) => powerOff(run, listZoneNodes(run.cluster, run.target)),
}

function powerOff(run: ExperimentRun, nodes: readonly string[]): void {
  for (const host of nodes) run.cluster.faults.inject({ kind: 'power', host })
  run.monitor.sample()
  run.cluster.run(PAST_EVICTION)
  // None of these kinds replaces a pod on a dead node, so there is nothing to wait for.
  const isPinned = ({ id, object }: Workload) =>
    run.affected.includes(id) && ['StatefulSet', 'DaemonSet', 'Pod'].includes(object.kind)
  const movable = run.baseline.running.filter((workload) => !isPinned(workload))
  for (const workload of run.settle(movable, FORCED_DETACH_MS)) reportUnrecovered(run, workload)
}

const listDeadNodes = (cluster: Cluster): string[] =>
  listWorkerNodes(cluster).filter((node) => !cluster.system.isUp(node))

function taintDeadNodes(cluster: Cluster): void {
  for (const node of listDeadNodes(cluster)) {
    const taints = [...(cluster.node(node).object?.spec?.taints ?? []), OUT_OF_SERVICE]
    cluster.kubectl.patch(`node/${node}`, { spec: { taints } })
  }
}

/** No manifest makes a StatefulSet replace a pod on a dead node, so this tries what an administrator would do. */
function checkStrandedPods(run: ExperimentRun): void {
  const stranded = run.monitor.histories
    .filter(
      ({ workload, pods }) =>
        workload.object.kind === 'StatefulSet' && [...pods.values()].some((pod) => !isOnLiveNode(run.cluster, pod)),
    )
    .map(({ workload }) => workload)
  for (const { id } of stranded.filter((workload) => usesDefaultStorage(run.baseline, workload)))
    run.measure(id, `a pod is not replaced after ${run.description}, which holds its volume`)
  const movable = stranded.filter((workload) => !usesDefaultStorage(run.baseline, workload))
  if (movable.length === 0) return
  const { trial, unsettled } = run.tryRemedy(movable, taintDeadNodes)
  for (const { id } of movable) {
    const stuck = unsettled.find((workload) => workload.id === id)
    const message = `a pod is not replaced after ${run.description}`
    const taint = `the taint ${OUT_OF_SERVICE.key}`
    if (stuck === undefined) run.measure(id, `${message} until the node gets ${taint} (tried: it recovers)`)
    else if (trial.diagnose(stuck).cause === 'volume-topology')
      reportPinnedVolume(run, trial, stuck, `${message}, even with ${taint}`)
    else run.measure(id, `${message}, even with ${taint} (${trial.diagnose(stuck).cause})`)
  }
}

/** @param state The run, or the trial of a remedy, in which the workload waits for a node that can use its volume. */
function reportPinnedVolume(run: ExperimentRun, state: ExperimentRun, workload: Workload, message: string): void {
  // No spare node helps if the whole zone is lost.
  if (run.experiment === 'zone-loss' || usesDefaultStorage(run.baseline, workload))
    return run.measure(workload.id, `${message} (volume-topology)`)
  const { unsettled } = state.tryRemedy([workload], (cluster) => addSpareNode(cluster, run.target))
  const fix =
    unsettled.length === 0
      ? 'Keep a spare node in each zone that has a volume.'
      : 'Use storage that other nodes can reach.'
  run.violations.push({
    ...state.diagnose(workload),
    property: 'recovers',
    severity: 'warning',
    message,
    fix,
    ...(unsettled.length === 0 && { recoversWithFix: true }),
  })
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
      patches: limitToleration(workload),
    })
  else if (!run.lacksNodes(workload) && diagnosis.cause !== 'multi-attach') run.reportUnsettled([workload], 'recovers')
  else if (workload.pods.some((pod) => isServing(cluster, pod)))
    run.measure(workload.id, `${message} (${diagnosis.cause})`)
  else if (diagnosis.cause === 'multi-attach')
    run.measure(workload.id, `${message}: its volume stays attached until the node is deleted (untried)`)
  else if (diagnosis.cause === 'volume-topology') reportPinnedVolume(run, run, workload, message)
  else
    run.violations.push({ ...common, assumption: diagnosis.assumption ?? 'No node is added to replace the lost one.' })
}

export const controlPlaneOutage: Experiment = {
  plan: ({ running }) =>
    running.length > 0 ? [{ description: 'a three-minute outage of the API servers', affected: running }] : [],
  traffic: 'involuntary',
  keepsPods: true,
  disrupt(run) {
    const { cluster } = run
    for (const process of listApiServers(cluster.options))
      cluster.faults.inject({ kind: 'stop', process, duration: '3m' })
    // The kubelets report restarts only after they have reconnected, which takes up to a minute.
    cluster.run('4m')
    run.reportUnsettled(run.settle(), 'recovers')
  },
  properties: [checkBystanders, checkRecovery, checkAvailability(DOWNTIME_CAUSES.dependency)],
}
