/** Warnings for duplicate or overlapping container ports (pkg/api/pod/warnings.go). */
import type { core } from '#protocol/objects'

interface PortWithPath {
  readonly port: core.ContainerPort
  readonly field: string
}

export function getContainerPortWarnings(
  field: string,
  { initContainers, containers }: core.PodSpec,
): readonly string[] {
  const warnings: string[] = []
  const earlierPorts: PortWithPath[] = []
  for (const [containerPath, { ports = [] }] of [
    ...withPaths('initContainers', initContainers),
    ...withPaths('containers', containers),
  ]) {
    for (const [j, port] of ports.entries()) {
      const current = { port, field: `${field}.${containerPath}.ports[${j}]` }
      if (port.hostIP && !port.hostPort)
        warnings.push(`${current.field}: hostIP set without hostPort: ${formatGoPort(port)}`)
      for (const other of earlierPorts) {
        const conflict = classifyConflict(port, other.port)
        if (conflict !== undefined) warnings.push(`${current.field}: ${conflict} port definition with ${other.field}`)
      }
      earlierPorts.push(current)
    }
  }
  return warnings
}

const withPaths = (kind: string, containers: readonly core.Container[] | null | undefined) =>
  (containers ?? []).map((container, i) => [`${kind}[${i}]`, container] as const)

/** Formats a container port like Go's `%+v`. */
const formatGoPort = ({
  name = '',
  hostPort = 0,
  containerPort,
  protocol = '',
  hostIP = '',
}: core.ContainerPort): string =>
  `{Name:${name} HostPort:${hostPort} ContainerPort:${containerPort} Protocol:${protocol} HostIP:${hostIP}}`

/** Two ports that differ only in `hostPort` overlap if one of them has none. */
function classifyConflict(
  a: core.ContainerPort,
  b: core.ContainerPort,
): 'duplicate' | 'overlapping' | 'dangerously ambiguous' | undefined {
  if (a.containerPort !== b.containerPort || (a.protocol ?? 'TCP') !== (b.protocol ?? 'TCP')) return undefined
  const [hostPortA = 0, hostPortB = 0] = [a.hostPort, b.hostPort]
  if (hostPortA === hostPortB && (a.hostIP ?? '') === (b.hostIP ?? '')) return 'duplicate'
  if (hostPortA === 0 || hostPortB === 0) return 'overlapping'
  return hostPortA === hostPortB && !a.hostIP !== !b.hostIP ? 'dangerously ambiguous' : undefined
}
