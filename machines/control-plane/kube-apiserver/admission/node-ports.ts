/** Allocates the node ports of Services (pkg/registry/core/service/portallocator). */

import type { Service } from '#protocol/objects'
import { deriveRandom } from '#runtime/contract'
import { type RegistryWriteAttempt, rejectWrite } from '../registry/attempt.ts'
import { needsHealthCheckNodePort, shouldAllocateNodePorts } from '../registry/resources/services.ts'
import { newInvalidStatus } from '../registry/validation.ts'
import type { AllocatedIpsAndPorts, ServiceAllocationResult } from './allocation-types.ts'

const [FIRST_NODE_PORT, NODE_PORT_COUNT] = [30_000, 2_768]
/** The lower band of the range is reserved for explicitly requested node ports: min(max(16, size / 32), 128). */
const STATIC_BAND_SIZE = 86

type ServiceSpec = Service['spec']

/** Allocates a Service's node ports and its `healthCheckNodePort`, if it needs them. */
export function allocateServiceNodePorts(
  attempt: RegistryWriteAttempt,
  service: Service,
  { ports: allocatedPorts }: AllocatedIpsAndPorts,
): ServiceAllocationResult {
  const result = shouldAllocateNodePorts(service.spec)
    ? allocateNodePorts(attempt, service, allocatedPorts)
    : service.spec
  if ('actionType' in result || result.healthCheckNodePort || !needsHealthCheckNodePort(result)) return result
  const used = new Set([...allocatedPorts, ...(result.ports ?? []).map(({ nodePort }) => `${nodePort}/TCP`)])
  return {
    ...result,
    healthCheckNodePort: findFreeNodePort(attempt, used, 'TCP', `${service.metadata.name}/healthCheck`),
  }
}

function allocateNodePorts(
  attempt: RegistryWriteAttempt,
  { spec, metadata }: Service,
  allocatedPorts: ReadonlySet<string>,
): ServiceAllocationResult {
  const used = new Set(allocatedPorts)
  // A new port must not take the node port that a later entry, or the health check, already has.
  const reserved = [...(spec.ports ?? []).map(({ nodePort }) => nodePort), spec.healthCheckNodePort]
  const ports: NonNullable<ServiceSpec['ports']> = []
  for (const [i, port] of (spec.ports ?? []).entries()) {
    const protocol = port.protocol ?? 'TCP'
    const requestedPort = port.nodePort ?? 0
    if (requestedPort !== 0 && used.has(`${requestedPort}/${protocol}`)) {
      const message = `Invalid value: ${requestedPort}: provided port is already allocated`
      const cause = { reason: 'FieldValueInvalid', message, field: `spec.ports[${i}].nodePort` }
      return rejectWrite(newInvalidStatus('Service', '', metadata.name, [cause]))
    }
    if (
      // Upstream's dry run does not check the range.
      attempt.request.options?.dryRun !== true &&
      requestedPort !== 0 &&
      (requestedPort < FIRST_NODE_PORT || requestedPort >= FIRST_NODE_PORT + NODE_PORT_COUNT)
    ) {
      const message = `Invalid value: ${requestedPort}: provided port is not in the valid range. The range of valid ports is 30000-32767`
      const cause = { reason: 'FieldValueInvalid', message, field: `spec.ports[${i}].nodePort` }
      return rejectWrite(newInvalidStatus('Service', '', metadata.name, [cause]))
    }
    const unavailable = new Set([...used, ...reserved.map((number) => `${number}/${protocol}`)])
    const nodePort =
      requestedPort === 0 ? findFreeNodePort(attempt, unavailable, protocol, `${metadata.name}/${i}`) : requestedPort
    used.add(`${nodePort}/${protocol}`)
    ports.push({ ...port, nodePort })
  }
  return { ...spec, ports }
}

function findFreeNodePort(
  { seed, request, ordinal, attempt }: RegistryWriteAttempt,
  used: ReadonlySet<string>,
  protocol: string,
  portKey: string,
): number {
  const dynamicBandSize = NODE_PORT_COUNT - STATIC_BAND_SIZE
  const start = deriveRandom(seed, 'nodePort', request.namespace ?? '', portKey, ordinal + attempt) % dynamicBandSize
  for (let i = 0; i < dynamicBandSize; i++) {
    const port = FIRST_NODE_PORT + STATIC_BAND_SIZE + ((start + i) % dynamicBandSize)
    if (!used.has(`${port}/${protocol}`)) return port
  }
  throw new Error('Cannot allocate a node port: the range is full')
}
