/** Allocates the node ports of Services (pkg/registry/core/service/portallocator). */

import { deriveRandom } from '#actor-model/contract'
import type { Service } from '#protocol/objects'
import { type RegistryWriteAttempt, rejectWrite } from '../registry/attempt.ts'
import { hasNodePorts, needsHealthCheckNodePort, shouldAllocateNodePorts } from '../registry/resources/services.ts'
import { newInvalidStatus } from '../registry/validation.ts'
import { newFailureStatus } from '../statuses.ts'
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
  isCreation: boolean,
): ServiceAllocationResult {
  if (!hasNodePorts(service.spec)) return service.spec
  const spec = allocateNodePorts(attempt, service, allocatedPorts, isCreation)
  if ('actionType' in spec || !needsHealthCheckNodePort(spec)) return spec
  const used = new Set([...allocatedPorts, ...listNodePorts(spec)])
  const requested = spec.healthCheckNodePort
  if (!requested)
    return { ...spec, healthCheckNodePort: findFreeNodePort(attempt, used, `${service.metadata.name}/healthCheck`) }
  const problem = findAllocationProblem(attempt, used, requested)
  if (problem === undefined) return spec
  const message = `failed to allocate requested HealthCheck NodePort ${requested}: ${problem}`
  return rejectWrite(newFailureStatus(500, 'InternalError', `Internal error occurred: ${message}`))
}

const listNodePorts = ({ ports = [] }: ServiceSpec): number[] => ports.flatMap(({ nodePort }) => nodePort || [])

/**
 * In a creation (`initNodePorts`), the entries with one port number share a node port, and no others may. In an update
 * (`updateNodePorts`), any entries may request the same node port, but each that requests none gets its own.
 */
function allocateNodePorts(
  attempt: RegistryWriteAttempt,
  { spec, metadata }: Service,
  allocatedPorts: ReadonlySet<number>,
  isCreation: boolean,
): ServiceAllocationResult {
  const used = new Set(allocatedPorts)
  // A new port must not take the node port that a later entry, or the health check, already has.
  const reserved = [...listNodePorts(spec), spec.healthCheckNodePort ?? 0]
  const ports = [...(spec.ports ?? [])]
  for (const [i, entry] of ports.entries()) {
    if (!entry.nodePort && !shouldAllocateNodePorts(spec)) continue
    let { nodePort } = entry
    if (isCreation) nodePort ||= ports.find((other) => other.port === entry.port && other.nodePort)?.nodePort
    nodePort ||= findFreeNodePort(attempt, new Set([...used, ...reserved]), `${metadata.name}/${i}`)
    ports[i] = { ...entry, nodePort }
    const mayShareWith = ports.slice(0, i).filter((other) => !isCreation || other.port === entry.port)
    if (mayShareWith.some((other) => other.nodePort === nodePort)) continue
    const problem = findAllocationProblem(attempt, used, nodePort)
    if (problem !== undefined) {
      const message = `Invalid value: ${nodePort}: ${problem}`
      const cause = { reason: 'FieldValueInvalid', message, field: `spec.ports[${i}].nodePort` }
      return rejectWrite(newInvalidStatus('Service', '', metadata.name, [cause]))
    }
    used.add(nodePort)
  }
  return { ...spec, ports }
}

function findAllocationProblem(
  { request }: RegistryWriteAttempt,
  used: ReadonlySet<number>,
  nodePort: number,
): string | undefined {
  if (used.has(nodePort)) return 'provided port is already allocated'
  const isInRange = nodePort >= FIRST_NODE_PORT && nodePort < FIRST_NODE_PORT + NODE_PORT_COUNT
  // Upstream's dry run does not check the range.
  if (isInRange || request.options?.dryRun === true) return undefined
  return 'provided port is not in the valid range. The range of valid ports is 30000-32767'
}

function findFreeNodePort(
  { seed, request, ordinal, attempt }: RegistryWriteAttempt,
  used: ReadonlySet<number>,
  portKey: string,
): number {
  const dynamicBandSize = NODE_PORT_COUNT - STATIC_BAND_SIZE
  const start = deriveRandom(seed, 'nodePort', request.namespace ?? '', portKey, ordinal + attempt) % dynamicBandSize
  for (let i = 0; i < dynamicBandSize; i++) {
    const port = FIRST_NODE_PORT + STATIC_BAND_SIZE + ((start + i) % dynamicBandSize)
    if (!used.has(port)) return port
  }
  throw new Error('Cannot allocate a node port: the range is full')
}
