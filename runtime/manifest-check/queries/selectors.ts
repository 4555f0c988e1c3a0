/** Which of the pods that a Service selects are meant to serve it, and which workloads others depend on. */

import type { core, Service } from '#protocol/objects'
import { getPodSpec, selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { isMetricsPort, listWithoutTargetPort } from '#runtime/cluster-state/queries/ports'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { type ClusterView, listDisruptionBudgets } from './objects.ts'

export const listSelectedWorkloads = (service: Service, workloads: readonly Workload[]): Workload[] =>
  workloads.filter(({ pods }) => pods.some((pod) => selectsPod(service, pod)))

/** The selected workloads that do not declare the target port, although another one does. */
export function listWorkloadsWithoutPort(
  service: Service,
  port: core.ServicePort,
  workloads: readonly Workload[],
): Workload[] {
  return listWithoutTargetPort(listSelectedWorkloads(service, workloads), port, ({ object }) => object)
}

/** Whether a Service, a host port or a disruption budget shows that the workload's availability matters. */
export function hasDependents(cluster: ClusterView, workload: Workload, workloads: readonly Workload[]): boolean {
  const serves = (service: Service) => {
    const { ports = [] } = service.spec
    const isServed = (port: core.ServicePort) =>
      !isMetricsPort(port) && !listWorkloadsWithoutPort(service, port, workloads).includes(workload)
    return listSelectedWorkloads(service, [workload]).length > 0 && (ports.length === 0 || ports.some(isServed))
  }
  return (
    cluster.get('services', { namespace: workload.object.metadata.namespace }).some(serves) ||
    getPodSpec(workload).containers.some(({ ports }) => ports?.some(({ hostPort }) => hostPort)) ||
    workload.pods.some((pod) => listDisruptionBudgets(cluster, pod).length > 0)
  )
}
