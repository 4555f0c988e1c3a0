/**
 * A node is drained and later uncordoned. Its pods are evicted one at a time, as their PodDisruptionBudget requires,
 * and are replaced on other nodes.
 */

import { type Cluster, isReady, type Node, scenario } from 'kube-orrery'
import { createEvictionBudgetCheck, createWebDisruptionBudget, getDisruptionsAllowed } from './budget.ts'
import { createWebDeployment } from './web.ts'

export const nodeDrainScenario = scenario(
  'a node is drained and uncordoned',
  { nodes: 3, controlPlanes: 1 },
  ({ cluster, kubectl, apply, run, runUntil, always, eventually, sometimes }) => {
    const listPodsOn = (node: string) => cluster.node(node).pods
    const isAvailable = (c: Cluster): boolean => c.deployment('web').available

    apply([createWebDeployment({ replicas: 6, image: 'nginx:1.27' }), createWebDisruptionBudget({ maxUnavailable: 1 })])
    always('every eviction respects the disruption budget', createEvictionBudgetCheck())
    runUntil(isAvailable, { within: '5m' })
    const podsBeforeCordon = new Set<string>()
    always('no new pod is scheduled to the node once the scheduler sees the cordon', () => {
      if (!schedulerSeesCordon(cluster)) for (const { name } of cluster.pods()) podsBeforeCordon.add(name)
      return listPodsOn('node-1').every(({ name }) => podsBeforeCordon.has(name))
    })
    sometimes('a pod on the node is terminating', () =>
      listPodsOn('node-1').some(({ statusText }) => statusText === 'Terminating'),
    )
    sometimes('the disruption budget blocks an eviction', () =>
      listPodsOn('node-1').some(
        ({ object }) =>
          isCordoned(cluster) && getDisruptionsAllowed(cluster) === 0 && !object.metadata.deletionTimestamp,
      ),
    )
    const drain = (): void => {
      kubectl.drain('node-1', { within: '15m' })
      runUntil(isAvailable, { within: '10m' })
    }
    drain()
    // Until the scheduler sees the cordon, it can still place a replacement pod on this node.
    if (listPodsOn('node-1').length > 0) drain()
    runUntil(() => listPodsOn('node-1').length === 0 && isAvailable(cluster), { within: '10m' })
    run('1m')
    kubectl.uncordon('node-1')
    runUntil(isSchedulable, { within: '10m' })
    kubectl.scale('deployment/web', 9)
    // Pods are never rebalanced, so the node may stay empty if it looked unschedulable during the scale-up.
    let wasUnschedulable = false
    const areScheduled = (): boolean => {
      wasUnschedulable ||= !isSchedulable(cluster)
      return cluster.pods().filter(({ nodeName }) => nodeName !== undefined).length >= 9
    }
    runUntil(areScheduled, { within: '10m' })
    eventually(
      'the node is used again',
      () => isAvailable(cluster) && (wasUnschedulable || listPodsOn('node-1').length > 0),
    )
  },
)

const isCordoned = (cluster: Cluster): boolean => cluster.node('node-1').unschedulable
const isUnschedulable = (node: Node | undefined): boolean => node?.spec?.unschedulable === true

/** Returns the node from the scheduler's informer cache, which can lag after an API server crash. */
function getNodeFromSchedulerCache(cluster: Cluster): Node | undefined {
  const reflector = cluster.system.snapshot('reflector/cp-1/kube-scheduler/nodes')?.context
  return (reflector as { cache: { objects: { get(name: string): Node | undefined } } } | undefined)?.cache.objects.get(
    'node-1',
  )
}
const schedulerSeesCordon = (cluster: Cluster): boolean => isUnschedulable(getNodeFromSchedulerCache(cluster))
/** Whether the scheduler sees the node as Ready, uncordoned and untainted. */
function isSchedulable(cluster: Cluster): boolean {
  const node = getNodeFromSchedulerCache(cluster)
  return isReady(node) && !isUnschedulable(node) && (node?.spec?.taints ?? []).length === 0
}
