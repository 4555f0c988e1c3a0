/** The ports that containers declare, and those that Services forward to. */
import type { ApiObject, core } from '#protocol/objects'
import { getTemplatePod, listContainers } from './pod-templates.ts'

export const listProbedPorts = ({ startupProbe, readinessProbe, livenessProbe }: core.Container) =>
  [startupProbe, readinessProbe, livenessProbe].flatMap(
    (probe) => (probe?.httpGet ?? probe?.tcpSocket ?? probe?.grpc)?.port ?? [],
  )

/** Whether the container lists the port, or has a probe for it. */
export const declaresPort = (container: core.Container, port: number | string): boolean =>
  (container.ports ?? []).some(({ name, containerPort }) => containerPort === port || name === port) ||
  listProbedPorts(container).includes(port)

const METRICS_PORT_NAMES = ['metrics', 'http-metrics', 'https-metrics', 'tcp-metrics']
export const isMetricsPort = ({ name = '' }: core.ServicePort): boolean => METRICS_PORT_NAMES.includes(name)

export const getTargetPort = ({ port, targetPort = port }: core.ServicePort): number | string => targetPort

export const declaresTargetPort = (object: ApiObject, port: core.ServicePort): boolean =>
  listContainers(getTemplatePod(object).spec).some((container) => declaresPort(container, getTargetPort(port)))

/** Lists the workloads behind a Service that do not declare the target port, although another one does. */
export function listWithoutTargetPort<T>(
  selected: readonly T[],
  port: core.ServicePort,
  getObject: (workload: T) => ApiObject,
): T[] {
  const withoutPort = selected.filter((workload) => !declaresTargetPort(getObject(workload), port))
  return withoutPort.length < selected.length ? withoutPort : []
}
