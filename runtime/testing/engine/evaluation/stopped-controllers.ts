/**
 * Finds out whether a fault has stopped a single controller on which a status depends. The controller manager goes on
 * renewing its Lease meanwhile, so `StatusFreshness` does not notice that.
 */

import type { Cluster } from '#runtime/cluster/cluster'
import { SILENT_NODE_MS } from '#runtime/cluster/waits/waiting'
import { findController, isLeader, listInstances } from '#runtime/cluster-state/names/component-instances'
import { getRole } from '#runtime/cluster-state/names/component-name'
import { listScheduledFaults } from '#runtime/faults/schedule'

/** The kinds whose status each controller keeps current. A Deployment adds up the statuses of its ReplicaSets. */
const KINDS_BY_CONTROLLER: Readonly<Record<string, readonly string[]>> = {
  'cronjob-controller': ['CronJob'],
  'daemonset-controller': ['DaemonSet'],
  'deployment-controller': ['Deployment'],
  'disruption-controller': ['PodDisruptionBudget'],
  'horizontal-pod-autoscaler-controller': ['HorizontalPodAutoscaler'],
  'job-controller': ['Job'],
  'persistentvolume-binder-controller': ['PersistentVolume', 'PersistentVolumeClaim'],
  'replicaset-controller': ['ReplicaSet', 'Deployment'],
  'replicationcontroller-controller': ['ReplicationController'],
  'resourcequota-controller': ['ResourceQuota'],
  'statefulset-controller': ['StatefulSet'],
}

/**
 * Returns why a status is stale, if its controller is stopped.
 *
 * @param listStatusKinds Lists the kinds whose status was read. It is called only if a controller is stopped.
 */
export function findStoppedController(
  cluster: Cluster,
  listStatusKinds: () => ReadonlySet<string>,
): string | undefined {
  const stopped = listStoppedControllers(cluster)
  if (stopped.length === 0) return undefined
  const kinds = listStatusKinds()
  const controller = stopped.find((role) => KINDS_BY_CONTROLLER[role]?.some((kind) => kinds.has(kind)))
  return controller && `${controller} is stopped, so the status is stale`
}

/** As with a silent controller manager, a short outage does not count. Nor does a stop on a host that stands by. */
function listStoppedControllers({ system, clock }: Cluster): string[] {
  const addresses = listScheduledFaults(system).flatMap(({ fault, status, startedAtMs = Infinity }) => {
    const hasLasted = status === 'active' && clock.now - startedAtMs >= SILENT_NODE_MS
    return fault.kind === 'stop' && hasLasted ? listInstances(system, fault.process) : []
  })
  const isOfLeader = (address: string): boolean => {
    const controller = findController(system, address)
    return controller !== undefined && isLeader(system, controller.manager)
  }
  return addresses.filter(isOfLeader).map(getRole)
}
