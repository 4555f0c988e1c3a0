/** Experiments on nodes and the control plane. */

import { MAX_NODE_STARTUP_TIME_MS } from '#protocol/cluster-autoscaler'
import { toForcedDrain } from '#protocol/kubectl'
import { isTerminating, type Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { KubectlError, type KubectlResult } from '#runtime/cluster/commands/kubectl-result'
import { listSelectedExperiments } from '#runtime/cluster/config/check-settings'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { getController, type Workload } from '#runtime/cluster-state/queries/workloads'
import { isControlPlaneHost, listCurrentApiServers } from '#runtime/cluster-state/topology/control-planes'
import type { DeployedApplication } from '../deployed-application.ts'
import type { StuckWorkload } from '../observation/facts.ts'
import { isNodeShortage } from '../observation/symptoms.ts'
import { canGrow, isAutoscaled } from '../queries/node-pools.ts'
import { getZone, isOnLiveNode, isServing, listDisruptionBudgets, spansNodes } from '../queries/objects.ts'
import { usesDefaultStorage } from '../queries/volumes.ts'
import { CannotActError, type Experiment, type ExperimentRun, type RunPlan } from './run.ts'
import { addSpareNode } from './spare-node.ts'

/** The node monitor's grace period, the default toleration of five minutes, and a margin. */
const EVICTION_WAIT = '6m10s'
/** A volume is detached from a dead node six minutes after its pod was evicted. */
const FORCED_DETACH_MS = 420_000
const OUT_OF_SERVICE_TAINT = { key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }

const listWorkloadsOn = ({ running }: DeployedApplication, nodes: readonly string[]): Workload[] =>
  running.filter(({ pods }) => pods.some(({ spec }) => nodes.includes(spec.nodeName ?? '')))

const listWorkerNodes = (cluster: Cluster): string[] =>
  cluster
    .get('nodes')
    .map(({ metadata }) => metadata.name)
    .filter((name) => !isControlPlaneHost(name))
const listZoneNodes = (cluster: Cluster, zone: string): string[] =>
  listWorkerNodes(cluster).filter((node) => getZone(cluster, node) === zone)
const listOccupiedNodes = (deployed: DeployedApplication): string[] =>
  listWorkerNodes(deployed.cluster).filter((node) => listWorkloadsOn(deployed, [node]).length > 0)

const hasSeveralWorkers = (cluster: Cluster): boolean => listWorkerNodes(cluster).length > 1

const planEachNode =
  (action: string, canMovePods: (cluster: Cluster) => boolean) =>
  (deployed: DeployedApplication): RunPlan[] =>
    listOccupiedNodes(deployed).map((node) => ({
      target: node,
      description: `${action} of ${node}`,
      affected: listWorkloadsOn(deployed, [node]),
      skipReason: canMovePods(deployed.cluster) ? undefined : 'the cluster has only one worker (the option nodes)',
    }))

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
  const id = cluster.kubectl.runner.start(toForcedDrain(node))
  run.waitUntil(() => cluster.kubectl.runner.getResult(id) !== undefined)
  const result = cluster.kubectl.runner.getResult(id)
  const budgetsOverlap = listPodsToEvict(cluster, node).some((pod) => listDisruptionBudgets(cluster, pod).length > 1)
  if (result?.exitCode && !budgetsOverlap) throw new KubectlError('kubectl drain', result)
  return result
}

/** Drains the workers one by one, as a node upgrade does. Only PodDisruptionBudgets make it wait for new pods. */
export const consecutiveDrains: Experiment = {
  plan({ running }) {
    const affected = running.filter(spansNodes)
    return affected.length > 0 ? [{ description: 'consecutive drains of all nodes', affected }] : []
  },
  targetsNodes: true,
  disrupt(run) {
    for (const node of listWorkerNodes(run.cluster)) {
      if (drainNode(run, node)?.exitCode !== 0) {
        run.measure(`Node/${node}`, `not checked: ${run.description} stopped at this node`)
        break
      }
      run.cluster.kubectl.uncordon(node)
    }
    run.settle()
  },
}

export const drain: Experiment = {
  plan: planEachNode('a drain', (cluster) => hasSeveralWorkers(cluster) || canGrow(cluster)),
  traffic: 'voluntary',
  targetsNodes: true,
  disrupt(run) {
    const { cluster, target: node } = run
    const result = drainNode(run, node)
    if (result?.exitCode !== 0) return recordBlockedDrain(run, node, result)
    const waiting = run.settle()
    for (const { id, problem } of waiting) run.measure(id, `${problem} until ${node} is uncordoned`)
    run.facts.push({ type: 'uncordon', atMs: cluster.now, waiting: waiting.map(({ id }) => id) })
    cluster.kubectl.uncordon(node)
    run.recordStuck(run.settle(), 'start')
  },
}

/** The kubelet sets the grace period to 0 once the containers have stopped. Only a finalizer holds the pod after that. */
const isStopping = (pod: Pod): boolean => isTerminating(pod) && pod.metadata.deletionGracePeriodSeconds !== 0

/** @param result Undefined if `kubectl drain` still waits. */
function recordBlockedDrain(run: ExperimentRun, node: string, result: KubectlResult | undefined): void {
  const { cluster } = run
  const remaining = listPodsToEvict(cluster, node).filter((pod) => !isStopping(pod))
  // A pod with several budgets ends the command at once, and the other pods may not have had their turn.
  const blocking =
    result === undefined ? remaining : remaining.filter((pod) => listDisruptionBudgets(cluster, pod).length > 1)
  if (blocking.length === 0) throw new CannotActError(`${run.description} did not finish, although no pod blocks it`)
  const output = result?.stderr.trimEnd().split('\n').slice(-2) ?? []
  for (const pod of blocking) {
    const workload = run.deployed.workloads.find(({ pods }) =>
      pods.some(({ metadata }) => metadata.uid === pod.metadata.uid),
    )
    const budgets = isTerminating(pod) ? [] : listDisruptionBudgets(cluster, pod)
    run.facts.push({ type: 'blocked-eviction', pod, workload, budgets, output })
  }
}

/**
 * The autoscaler takes a young Node that is not Ready for one that is still starting, and does not replace it. The nodes
 * of a real cluster are old. They age after the deployment, because that may have added some of them.
 */
function ageNodes(deployed: DeployedApplication): DeployedApplication {
  if (!isAutoscaled(deployed.cluster)) return deployed
  const cluster = deployed.cluster.fork()
  cluster.run(MAX_NODE_STARTUP_TIME_MS)
  const current = listWorkloads(cluster)
  const refresh = (workloads: readonly Workload[]): Workload[] =>
    workloads.flatMap(({ id }) => current.find((each) => each.id === id) ?? [])
  // The loss must not get the blame for a workload that has failed by itself meanwhile.
  const running = refresh(deployed.running).filter(({ problem }) => problem === undefined)
  return { ...deployed, cluster, workloads: refresh(deployed.workloads), running }
}

export const nodeLoss: Experiment = {
  // A pool that can grow is not enough: while no node is Ready, no pod is evicted, and so none asks for a new node.
  plan: planEachNode('the loss', hasSeveralWorkers),
  prepare: ageNodes,
  traffic: 'involuntary',
  targetsNodes: true,
  disrupt: (run) => powerOff(run, [run.target]),
}

export const zoneLoss: Experiment = {
  ...nodeLoss,
  plan(deployed) {
    const { cluster, settings } = deployed
    const zones = new Set(listOccupiedNodes(deployed).map((node) => getZone(cluster, node)))
    return [...zones].flatMap((zone, i) => {
      const nodes = listZoneNodes(cluster, zone)
      // Losing a zone of one node is the same as losing that node, so node-loss covers all but one such zone.
      if (i > 0 && nodes.length === 1 && listSelectedExperiments(settings).includes('node-loss')) return []
      const isOnlyZone = nodes.length === listWorkerNodes(cluster).length
      return {
        ...(zone !== '' && { target: zone }),
        description: `the loss of ${zone}`,
        affected: listWorkloadsOn(deployed, nodes),
        skipReason: isOnlyZone ? 'the workers are not in several zones (the options zones and nodes)' : undefined,
      }
    })
  },
  disrupt: (run) => powerOff(run, listZoneNodes(run.cluster, run.target)),
}

function powerOff(run: ExperimentRun, nodes: readonly string[]): void {
  const present = listWorkloadsOn(run.deployed, nodes).map(({ id }) => id)
  for (const id of run.affected.filter((each) => !present.includes(each)))
    run.skip(
      id,
      `its pods had already failed or moved during the 15 minutes that the check lets pass before ${run.description}`,
    )
  for (const host of nodes) run.cluster.faults.inject({ kind: 'power', host })
  run.monitor.sample()
  run.cluster.run(EVICTION_WAIT)
  // None of these kinds replaces a pod on a dead node, so there is nothing to wait for.
  const isPinned = ({ id, object }: Workload) =>
    run.affected.includes(id) && ['StatefulSet', 'DaemonSet', 'Pod'].includes(object.kind)
  const movable = run.deployed.running.filter((workload) => !isPinned(workload))
  run.facts.push(...run.settle(movable, FORCED_DETACH_MS).map((workload) => observeUnrecovered(run, workload)))
  tryOutOfServiceTaint(run)
}

const listDeadNodes = (cluster: Cluster): string[] =>
  listWorkerNodes(cluster).filter((node) => !cluster.system.isUp(node))

function taintDeadNodes(cluster: Cluster): void {
  for (const node of listDeadNodes(cluster)) {
    const taints = [...(cluster.node(node).object?.spec?.taints ?? []), OUT_OF_SERVICE_TAINT]
    cluster.kubectl.patch(`node/${node}`, { spec: { taints } })
  }
}

/** A StatefulSet never replaces a pod on a dead node. Tests whether the out-of-service taint lets it recover. */
function tryOutOfServiceTaint(run: ExperimentRun): void {
  const stranded = run.monitor.histories
    .filter(
      ({ workload, pods }) =>
        workload.object.kind === 'StatefulSet' && [...pods.values()].some((pod) => !isOnLiveNode(run.cluster, pod)),
    )
    .map(({ workload }) => workload)
  for (const { id } of stranded.filter((workload) => usesDefaultStorage(run.deployed, workload)))
    run.measure(id, `a pod is not replaced after ${run.description}, because its volume is stored on the lost node`)
  const movable = stranded.filter((workload) => !usesDefaultStorage(run.deployed, workload))
  if (movable.length === 0) return
  const { trial, unsettled } = run.tryRemedy(movable, taintDeadNodes)
  for (const { id } of movable) {
    const workload = unsettled.find((each) => each.id === id)
    const stuck = workload && trial.observeStuck(workload, 'node-loss')
    const message = `a pod is not replaced after ${run.description}`
    const taint = `the taint ${OUT_OF_SERVICE_TAINT.key}`
    if (stuck === undefined) run.measure(id, `${message} until the node gets ${taint} (tried: it recovers)`)
    else run.facts.push({ ...trySpareNode(trial, stuck), message: `${message}, even with ${taint}` })
  }
}

/** If no remaining node can use the workload's volume, tests whether a new node in the lost node's zone helps. */
function trySpareNode(run: ExperimentRun, stuck: StuckWorkload): StuckWorkload {
  const { experiment, target = '' } = run.job
  const { workload, shortage } = stuck
  // A new node cannot help if the whole zone is down, or with the simulator's default volumes, which are node-local.
  if (shortage !== 'volume-topology' || experiment === 'zone-loss' || usesDefaultStorage(run.deployed, workload))
    return stuck
  const { unsettled } = run.tryRemedy([workload], (cluster) => addSpareNode(cluster, target))
  return { ...stuck, recoversWithRemedy: unsettled.length === 0 }
}

function observeUnrecovered(run: ExperimentRun, workload: Workload): StuckWorkload {
  const { cluster } = run
  const stuck = run.observeStuck(workload, 'recovery')
  const keepsLostPod = workload.pods.some((pod) => !isOnLiveNode(cluster, pod) && !isTerminating(pod))
  if (!keepsLostPod && !isNodeShortage(stuck.shortage) && stuck.shortage !== 'multi-attach') return stuck
  const message = `stays at ${workload.problem} after ${run.description}`
  const waiting: StuckWorkload = { ...stuck, stage: 'node-loss', message }
  return workload.pods.some((pod) => isServing(cluster, pod)) ? waiting : trySpareNode(run, waiting)
}

export const controlPlaneOutage: Experiment = {
  plan: ({ running }) =>
    running.length > 0 ? [{ description: 'a three-minute outage of the API servers', affected: running }] : [],
  traffic: 'involuntary',
  keepsPods: true,
  disrupt(run) {
    const { cluster } = run
    for (const process of listCurrentApiServers(cluster.system, cluster.options))
      cluster.faults.inject({ kind: 'stop', process, duration: '3m' })
    // The kubelets report restarts only after they have reconnected, which takes up to a minute.
    cluster.run('4m')
    run.recordStuck(run.settle(), 'recovery')
  },
}
