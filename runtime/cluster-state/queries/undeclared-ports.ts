/** Finds probes and Services that work only because an unknown program is assumed to listen on every port. */
import type { SimulatorAssumption } from '#api/assumptions/assumption'
import { describePortAssumption } from '#machines/container/assumptions'
import type { Service } from '#protocol/objects'
import { listConfiguration, mentionsPort } from './configuration.ts'
import { getId, getPodSpec, listContainers, selectsPod } from './pod-templates.ts'
import type { SettingSource } from './settings.ts'
import type { Workload } from './workloads.ts'

interface PortSource extends SettingSource {
  readonly assumptions: readonly SimulatorAssumption[]
}

export function describePorts(workload: Workload): string {
  const ports = listContainers(getPodSpec(workload))
    .flatMap((container) => container.ports ?? [])
    .map(({ name, containerPort }) => (name ? `${containerPort} (${name})` : containerPort))
  return `${workload.id} declares these ports: ${ports.join(', ') || 'none'}`
}

function listPortUses(workload: Workload, services: readonly Service[]) {
  const probes = listContainers(getPodSpec(workload)).flatMap((container) =>
    (['startupProbe', 'readinessProbe', 'livenessProbe'] as const).map((field) => {
      const { httpGet, tcpSocket, grpc } = container[field] ?? {}
      const port = (httpGet ?? tcpSocket ?? grpc)?.port
      return { object: workload.id, origin: `the ${field} of container ${container.name}`, port }
    }),
  )
  const targets = services
    .filter((service) => workload.pods.some((pod) => selectsPod(service, pod)))
    .flatMap((service) =>
      (service.spec.ports ?? []).map(({ targetPort }) => ({
        object: getId(service),
        origin: 'targetPort',
        port: targetPort,
      })),
    )
  return [...probes, ...targets].filter(({ port }) => typeof port === 'number')
}

/** Lists the probes and Services whose port was only assumed to be open, and that nothing else mentions. */
export function listUndeclaredPorts(cluster: PortSource, workload: Workload) {
  const assumptions = cluster.assumptions.filter(
    ({ feature, object }) => feature === 'undeclared-port' && object === workload.id,
  )
  if (assumptions.length === 0) return []
  const uses = listPortUses(workload, cluster.reader.list('services') as Service[])
  return uses.flatMap(({ object, origin, port }) => {
    if (!assumptions.some(({ detail }) => detail === describePortAssumption(Number(port), 'open'))) return []
    // Ports need no declaration, so a second mention counts as evidence that the number is intended.
    const isConfirmed =
      uses.some((other) => other.port === port && other.origin !== origin) ||
      listConfiguration(cluster, workload).some(({ text }) => mentionsPort(text, Number(port)))
    if (isConfirmed) return []
    // A Service may also select other workloads, which do declare the port.
    const owner = object === workload.id ? '' : ` of ${workload.id}`
    const message = `${origin} names port ${port}, which no container${owner} declares`
    return { object, workload: workload.id, port, message, evidence: [describePorts(workload)] }
  })
}

/** Whether the port may be a typo. A probe on such a port passes in the simulator, so no patch may add one. */
export const isUndeclaredPort = (cluster: PortSource, workload: Workload, port: number | string): boolean =>
  listUndeclaredPorts(cluster, workload).some((each) => each.port === port)
