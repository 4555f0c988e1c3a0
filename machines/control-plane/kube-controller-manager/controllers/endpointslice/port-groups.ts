/** Groups the endpoints of a Service's pods by their ports (`reconcileByAddressType` in k8s.io/endpointslice). */

import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { Node, Pod, Service } from '#protocol/objects'
import { shouldPodBeInEndpoints } from '../../endpoint-tracking/pod.ts'
import { createPodMapper } from '../../endpoint-tracking/pod-mapper.ts'
import {
  getEndpointIdentity,
  getEndpointPorts,
  podToEndpoint,
  type SliceAddressType,
  type SliceEndpoint,
  type SlicePort,
  toPortMapKey,
} from './endpoint.ts'
import type { DesiredEndpoint, DesiredEndpoints } from './packing.ts'
import type { ZoneCpuRatios } from './zones.ts'

/** Access to the cached nodes. Results are memoized by its identity, so pass the same object while no node changes. */
export interface NodeLookup {
  readonly getNode: (name: string) => Node | undefined
  readonly getZoneCpuRatios: () => ZoneCpuRatios
}

interface Group {
  readonly ports: readonly SlicePort[]
  readonly endpoints: DesiredEndpoint[]
}
interface PortGroups extends Pick<DesiredEndpoints, 'byIdentity'> {
  readonly groups: ReadonlyMap<string, Group>
  /** Names the first pod whose node is not in the cache. */
  readonly error: string | undefined
}
/** A pod's place in the groups. It has no endpoint without a node, or without an address of the family. */
interface Member extends Pick<PodEntry, 'ports' | 'key'> {
  readonly desired: DesiredEndpoint | undefined
  readonly error: string | undefined
}
type Grouper = (pods: readonly Pod[]) => PortGroups

export function groupEndpointsByPorts(
  family: SliceAddressType,
  service: Service,
  pods: readonly Pod[],
  nodes: NodeLookup,
): PortGroups {
  const groupers = getGroupers(service)(nodes)
  return groupers.getOrInsertComputed(family, () => createGrouper(family, service, nodes))(pods)
}

const getGroupers = memoizeByIdentity((_: Service) =>
  memoizeByIdentity((_: NodeLookup) => new Map<SliceAddressType, Grouper>()),
)

/** The grouper keeps the endpoints of the last sync, and replaces only those of the pods that have changed since. */
function createGrouper(family: SliceAddressType, service: Service, { getNode }: NodeLookup): Grouper {
  const getEntry = getPodEntryCache(service)
  const byIdentity = new Map<string, DesiredEndpoint>()
  // Comparing equal keys is cheap only if they are one string.
  const keys = new Map<string, string>()

  function addPod(pod: Pod): Member | undefined {
    const entry = getEntry(pod)
    if (entry === undefined) return undefined
    const { ports } = entry
    const key = keys.getOrInsert(entry.key, entry.key)
    const node = getNode(pod.spec.nodeName ?? '')
    if (node === undefined && service.spec.publishNotReadyAddresses !== true) {
      const { namespace, name } = service.metadata
      const error = `skipping Pod ${pod.metadata.name} for Service ${namespace}/${name}: Node ${pod.spec.nodeName} Not Found`
      return { ports, key, desired: undefined, error }
    }
    const endpoint = entry.getEndpoint(node, family)
    const desired = endpoint.addresses.length > 0 ? { endpoint, isMissing: false } : undefined
    if (desired !== undefined) byIdentity.set(getEndpointIdentity(endpoint), desired)
    return { ports, key, desired, error: undefined }
  }

  function removeMember(member: Member | undefined): void {
    if (member?.desired === undefined) return
    const identity = getEndpointIdentity(member.desired.endpoint)
    if (byIdentity.get(identity) === member.desired) byIdentity.delete(identity)
  }

  const listMembers = createPodMapper(addPod, removeMember)
  return (pods) => {
    const groups = new Map<string, Group>()
    let error: string | undefined
    for (const member of listMembers(pods)) {
      if (member === undefined) continue
      const group = groups.get(member.key) ?? groups.getOrInsert(member.key, { ports: member.ports, endpoints: [] })
      if (member.desired !== undefined) group.endpoints.push(member.desired)
      error ??= member.error
    }
    return { groups, byIdentity, error }
  }
}

/** What a pod contributes to the slices of one Service. */
interface PodEntry {
  readonly ports: readonly SlicePort[]
  readonly key: string
  readonly getEndpoint: (node: Node | undefined, family: SliceAddressType) => SliceEndpoint
}

/** An unchanged pod on an unchanged node keeps its endpoint object, which comparison and validation can then skip. */
const getPodEntryCache = memoizeByIdentity((service: Service) =>
  memoizeByIdentity((pod: Pod) => createPodEntry(service, pod)),
)

function createPodEntry(service: Service, pod: Pod): PodEntry | undefined {
  if (!shouldPodBeInEndpoints(pod, true)) return undefined
  const ports = getEndpointPorts(service, pod)
  let lastNode: Node | undefined
  let endpoints: Partial<Record<SliceAddressType, SliceEndpoint>> = {}
  return {
    ports,
    key: toPortMapKey(ports),
    getEndpoint(node, family) {
      if (node !== lastNode) endpoints = {}
      lastNode = node
      const endpoint = endpoints[family] ?? podToEndpoint(pod, node, service, family)
      endpoints[family] = endpoint
      return endpoint
    },
  }
}
