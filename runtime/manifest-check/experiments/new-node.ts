/** The `new-node` experiment: adds a node while pods are Pending, and checks that DaemonSet pods still fit on it. */

import { parseMilliValue, quantityToMilliValue } from '#api/meta/quantity'
import { sumPodResources } from '#api/quota/pod'
import type { Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import { getObjectCondition } from '#runtime/cluster-state/queries/views'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { getNodesFromClusterDump } from '#runtime/cluster-state/topology/dump'
import { listWorkers } from '#runtime/cluster-state/topology/node-membership'
import type { DeployedApplication } from '../deployed-application.ts'
import { isAutoscaled } from '../queries/node-pools.ts'
import { getDesiredReplicas, listAutoscalers } from '../queries/objects.ts'
import { scaleWorkload } from './releases.ts'
import type { Experiment, ExperimentRun } from './run.ts'

const COMPUTE_RESOURCES = ['cpu', 'memory']
/** Long enough for the scheduler to try every waiting pod again. */
const SCHEDULER_RETRY_MS = 15_000

/** The share of a node's resource that one pod of the workload requests. */
function getRequestedFraction(cluster: Cluster, node: string, { pods: [pod] }: Workload, resource: string): number {
  const request = pod && sumPodResources(pod, 'requests').get(resource)
  const allocatable = parseMilliValue(cluster.node(node).object?.status?.allocatable?.[resource])
  return request === undefined || allocatable === 0 ? 0 : Number(quantityToMilliValue(request)) / allocatable
}

/** Returns how many pods of the workload can be Pending at once: its replicas, or those that its autoscaler may add. */
function getMaxPendingPods(cluster: Cluster, workload: Workload): number {
  const replicas = getDesiredReplicas(workload)
  const [autoscaler] = listAutoscalers(cluster, workload)
  return autoscaler === undefined ? replicas : autoscaler.spec.maxReplicas - replicas
}

interface ResourceContention {
  /** The existing node whose pool and labels the new node copies. */
  readonly node: string
  readonly daemonSets: readonly Workload[]
  /** The pods to add, largest first. */
  readonly waiting: readonly { readonly workload: Workload; readonly count: number }[]
}

/** Finds a node whose DaemonSets request a resource that the input's other pods can use up. */
function findContention({ cluster, running }: DeployedApplication): ResourceContention | undefined {
  const scalable = running.filter(({ object }) => ['Deployment', 'StatefulSet'].includes(object.kind))
  for (const { metadata } of cluster.get('nodes')) {
    const node = metadata.name
    const runsHere = ({ pods }: Workload) => pods.some(({ spec }) => spec.nodeName === node)
    for (const resource of COMPUTE_RESOURCES) {
      const share = (workload: Workload) => getRequestedFraction(cluster, node, workload, resource)
      const daemonSets = running.filter((each) => each.object.kind === 'DaemonSet' && runsHere(each) && share(each) > 0)
      if (daemonSets.length === 0 || !scalable.some(runsHere)) continue
      let room = 1
      const waiting = scalable
        .filter((each) => share(each) > 0)
        .sort((a, b) => share(b) - share(a))
        .map((workload) => {
          const count = Math.min(getMaxPendingPods(cluster, workload), Math.floor(room / share(workload) + 1e-9))
          room -= count * share(workload)
          return { workload, count }
        })
        .filter(({ count }) => count > 0)
      const isCrowdedOut = room < daemonSets.reduce((sum, each) => sum + share(each), 0)
      if (isCrowdedOut) return { node, daemonSets, waiting }
    }
  }
  return undefined
}

export const newNode: Experiment = {
  plan(deployed) {
    const contention = findContention(deployed)
    if (contention === undefined) return []
    const isDump = getNodesFromClusterDump(deployed.cluster.options.objects).size > 0
    const skipReason = isDump ? 'nodes cannot join a cluster that was created from exported objects' : undefined
    return [{ description: 'the start of a new node while pods wait', affected: contention.daemonSets, skipReason }]
  },
  disrupt(run) {
    const { cluster } = run
    const { node: model, daemonSets, waiting } = findContention(run.deployed) as ResourceContention
    // The experiment adds the node itself. Those of an autoscaler would take the waiting pods first.
    if (isAutoscaled(cluster)) cluster.faults.stop('cluster-autoscaler')
    // Cordoning every node simulates a full cluster without creating the pods to fill it.
    for (const { name } of listWorkers(cluster)) cluster.kubectl.cordon(name)
    for (const { workload, count } of waiting) scaleWorkload(cluster, workload, getDesiredReplicas(workload) + count)
    // DaemonSet pods are expected to preempt the added pods, so those preemptions are not reported.
    for (const { workload } of waiting) run.stopped.add(workload.id)
    cluster.run('15s')
    const pool = listWorkers(cluster).find(({ name }) => name === model)?.pool.name
    const node = cluster.addNode({ pool, labelsOf: model })
    run.waitUntil(() => cluster.exists('nodes', node) && cluster.node(node).ready)
    cluster.run(SCHEDULER_RETRY_MS)
    for (const { id } of daemonSets) observeDaemonPod(run, id, node)
  },
}

function findDaemonPod(cluster: Cluster, id: string, node: string): Pod | undefined {
  const isForNode = ({ spec }: Pod) =>
    spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms.some(
      ({ matchFields }) => matchFields?.some(({ values }) => values?.includes(node)),
    )
  return listWorkloads(cluster, id)[0]?.pods.find(isForNode)
}

function observeDaemonPod(run: ExperimentRun, id: string, node: string): void {
  const { cluster } = run
  const isPreempting = (pod: Pod | undefined) => !pod?.spec.nodeName && Boolean(pod?.status?.nominatedNodeName)
  run.waitUntil(() => !isPreempting(findDaemonPod(cluster, id, node)))
  const pod = findDaemonPod(cluster, id, node)
  if (pod === undefined) return run.skip(id, `it has no pod for ${node}`)
  if (getObjectCondition(pod, 'PodScheduled')?.reason !== 'Unschedulable') return
  const message = 'gets no pod on a new node, because pods that were waiting fill it first'
  const stuck = run.observeStuck(listWorkloads(cluster, id)[0] as Workload, 'new-node')
  const others = cluster.get('pods').filter(({ spec }) => spec.nodeName === node)
  const priority = `It has priority ${pod.spec.priority ?? 0}, and cannot preempt enough of the ${others.length} pods on ${node}`
  run.facts.push({ ...stuck, message, evidence: [...stuck.evidence, priority] })
}
