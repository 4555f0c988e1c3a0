/** Which of the pods that a Service selects are meant to serve it, and which workloads others depend on. */

import { getPodSpec, getTemplatePod, listContainers, selectsPod } from '#cluster-core/queries/pod-templates'
import type { Workload } from '#cluster-core/queries/workloads'
import type { ApiObject, core, Service } from '#protocol/objects'
import { type ClusterView, declaresPort, isMetricsPort, listDisruptionBudgets } from './objects.ts'

export const getTargetPort = ({ port, targetPort = port }: core.ServicePort): number | string => targetPort

export const listSelectedWorkloads = (service: Service, workloads: readonly Workload[]): Workload[] =>
  workloads.filter(({ pods }) => pods.some((pod) => selectsPod(service, pod)))

export const declaresTargetPort = (object: ApiObject, port: core.ServicePort): boolean =>
  listContainers(getTemplatePod(object).spec).some((container) => declaresPort(container, getTargetPort(port)))

/** The selected workloads that do not declare the target port, although another one does. */
export function listWorkloadsWithoutPort(
  service: Service,
  port: core.ServicePort,
  workloads: readonly Workload[],
): Workload[] {
  const selected = listSelectedWorkloads(service, workloads)
  const withoutPort = selected.filter(({ object }) => !declaresTargetPort(object, port))
  return withoutPort.length < selected.length ? withoutPort : []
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
    cluster.get('services', workload.object.metadata.namespace).some(serves) ||
    getPodSpec(workload).containers.some(({ ports }) => ports?.some(({ hostPort }) => hostPort)) ||
    workload.pods.some((pod) => listDisruptionBudgets(cluster, pod).length > 0)
  )
}
