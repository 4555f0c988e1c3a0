/** Finds probes and Services that work only because an unknown program is assumed to listen on every port. */
import type { Cluster } from '#cluster/cluster'
import type { Workload } from '#cluster/queries/workloads'
import { describePortGuess } from '#node/workload/assumptions'
import type { Service } from '#protocol/objects'
import { listConfiguration, mentionsPort } from './dependencies.ts'
import { getId, getPodSpec, listContainers, selectsPod } from './objects.ts'
import type { Violation } from './types.ts'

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

export function checkUndeclaredPorts(cluster: Cluster, workload: Workload, services: readonly Service[]): Violation[] {
  const guesses = cluster.assumptions.filter(
    ({ feature, object }) => feature === 'undeclared-port' && object === workload.id,
  )
  const uses = listPortUses(workload, services)
  return uses.flatMap(({ object, origin, port }): Violation[] => {
    if (!guesses.some(({ detail }) => detail === describePortGuess(Number(port), 'open'))) return []
    // Ports need no declaration, so a second mention counts as evidence that the number is intended.
    const isConfirmed =
      uses.some((other) => other.port === port && other.origin !== origin) ||
      listConfiguration(cluster, workload).some(({ text }) => mentionsPort(text, Number(port)))
    if (isConfirmed) return []
    return [
      {
        property: 'reachable',
        severity: 'warning',
        object,
        workload: workload.id,
        cause: 'undeclared-port',
        message: `${origin} names port ${port}, which no container declares`,
        evidence: [describePorts(workload)],
        assumption: 'The program listens only on the ports that it declares. The experiments treat this one as open.',
        fix: 'Correct the port, or declare it as a containerPort.',
      },
    ]
  })
}
