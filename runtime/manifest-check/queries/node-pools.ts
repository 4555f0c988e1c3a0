/** What the cluster autoscaler can do for the pods of a check. */
import { tolerationsTolerateTaint } from '#api/scheduling/tolerations'
import { parseTime } from '#base/time/time'
import { matchesRequiredNodeAffinity } from '#machines/control-plane/kube-scheduler/framework/node-selector'
import type { ApiObject, core, Pod } from '#protocol/objects'
import { awaitsNewNode } from '#runtime/cluster-state/diagnosis/cluster-autoscaler'
import { isUnschedulable } from '#runtime/cluster-state/queries/pod-state'
import { getPodSpec } from '#runtime/cluster-state/queries/pod-templates'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { listWorkers } from '#runtime/cluster-state/topology/node-membership'
import { toPoolSettings } from '#runtime/cluster-state/topology/node-placement'
import { describeNewNode } from '#runtime/cluster-state/topology/processes'
import type { Measurement } from '../observation/types.ts'
import type { ClusterView } from './objects.ts'

const listAutoscaledPools = ({ options }: ClusterView) =>
  options.nodePools.filter(({ maxSize }) => maxSize !== undefined)

export const isAutoscaled = (cluster: ClusterView): boolean => listAutoscaledPools(cluster).length > 0

/** Says of each autoscaled pool what a check leaves out. */
export const listScaleDownNotes = (cluster: ClusterView): Measurement[] =>
  listAutoscaledPools(cluster).map(({ name }) => ({
    experiment: 'deploy',
    object: `NodePool/${name}`,
    message:
      'not checked: the removal of nodes by the autoscaler. During a check, a node pool grows but never shrinks. The drain experiment evicts pods in the same way as such a removal',
  }))

const countWorkers = (cluster: ClusterView, name: string): number =>
  listWorkers(cluster).filter(({ pool }) => pool.name === name).length

/** Whether some pool is below its `maxSize`. */
export const canGrow = (cluster: ClusterView): boolean =>
  listAutoscaledPools(cluster).some(({ name, maxSize = 0 }) => countWorkers(cluster, name) < maxSize)

/** Returns how much later a pod may start because its node must be launched first. */
export const getLongestLaunchMs = (cluster: ClusterView): number =>
  Math.max(0, ...listAutoscaledPools(cluster).map((pool) => toPoolSettings(pool).launchTimeMs))

/** Whether the scheduler has found no node for one of the pods, but the autoscaler may still provide one. */
export function isNodeExpected({ reader }: ClusterView, pods: readonly Pod[]): boolean {
  const autoscaler = reader.readAutoscaler()
  return pods.some((pod) => isUnschedulable(pod) && awaitsNewNode(autoscaler, pod))
}

/** Counts the workers of the autoscaled pools, including those that are still launching. */
export const countAutoscaledWorkers = (cluster: ClusterView): number =>
  listWorkers(cluster).filter(({ pool }) => pool.maxSize !== undefined).length

/** Whether an autoscaled cluster has a Node that did not exist yet when one of the pods was created. */
export function hasGrownSince(cluster: ClusterView, pods: readonly Pod[]): boolean {
  if (!isAutoscaled(cluster)) return false
  const getCreationMs = ({ metadata }: ApiObject): number => parseTime(metadata.creationTimestamp ?? '')
  const oldestPodMs = Math.min(...pods.map(getCreationMs))
  return cluster.get('nodes').some((node) => getCreationMs(node) > oldestPodMs)
}

/** Finds an autoscaled pool whose new nodes would get a pod of the DaemonSet. */
export function findPoolForDaemonSet(cluster: ClusterView, daemonSet: Workload): string | undefined {
  const pod = { metadata: {}, spec: getPodSpec(daemonSet) } as Pod
  const isTolerated = (taint: core.Taint): boolean =>
    taint.effect === 'PreferNoSchedule' || tolerationsTolerateTaint(pod.spec.tolerations, taint)
  return listAutoscaledPools(cluster).find((pool) => {
    const node = describeNewNode(cluster.options, pool)
    return matchesRequiredNodeAffinity(pod, node) && (node.spec?.taints ?? []).every(isTolerated)
  })?.name
}
