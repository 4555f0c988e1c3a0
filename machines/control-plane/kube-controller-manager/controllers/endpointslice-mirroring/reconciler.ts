/**
 * Computes the EndpointSlices that mirror user-managed Endpoints (pkg/controller/endpointslicemirroring/reconciler.go).
 */

import { semanticEqual } from '#base/collections/equality'
import { isIpv6, parseIpv4 } from '#base/net/ipv4'
import { newControllerRef } from '#client/controller/owner-references'
import type { core, discovery, EndpointSlice, Endpoints } from '#protocol/objects'

export const MANAGED_BY_LABEL = 'endpointslice.kubernetes.io/managed-by'
export const MIRRORING_CONTROLLER_NAME = 'endpointslicemirroring-controller.k8s.io'
export const SERVICE_NAME_LABEL = 'kubernetes.io/service-name'
const RESERVED_LABELS: ReadonlySet<string> = new Set([MANAGED_BY_LABEL, SERVICE_NAME_LABEL])
/** Bookkeeping annotations of the Endpoints that are not copied to slices. */
const UNMIRRORED_ANNOTATIONS: ReadonlySet<string> = new Set([
  'endpoints.kubernetes.io/last-change-trigger-time',
  'kubectl.kubernetes.io/last-applied-configuration',
])
/** The default of `--mirroring-max-endpoints-per-subset`. */
export const MAX_MIRRORED_ENDPOINTS_PER_SUBSET = 1_000

type AddressType = 'IPv4' | 'IPv6'
type Address = core.EndpointAddress

export interface MirroredSliceChanges {
  readonly created: readonly EndpointSlice[]
  readonly updated: readonly EndpointSlice[]
  readonly deleted: readonly EndpointSlice[]
  /** The number of invalid IP addresses. `skipped` counts these and the addresses over the limit. */
  readonly invalid: number
  readonly skipped: number
}

/** The desired endpoints for one set of ports and one address type. */
interface EndpointGroup {
  readonly ports: readonly discovery.EndpointPort[]
  readonly addressType: AddressType
  readonly endpoints: Map<string, discovery.Endpoint>
}

/** @param slices The slices that currently mirror `endpoints`. */
export function planMirroredSlices(endpoints: Endpoints, slices: readonly EndpointSlice[]): MirroredSliceChanges {
  const { desired, invalid, skipped } = groupEndpoints(endpoints)
  const existing = Map.groupBy(slices, (slice) => toGroupKey(slice.ports ?? [], slice.addressType as AddressType))
  const created: EndpointSlice[] = []
  const updated: EndpointSlice[] = []
  const deleted = [...existing].flatMap(([key, groupSlices]) => (desired.has(key) ? groupSlices.slice(1) : groupSlices))
  for (const [key, group] of desired) {
    const first = existing.get(key)?.[0]
    const next = buildSlice(endpoints, group, first?.metadata.name)
    if (first === undefined) created.push(next)
    else if (!isUpToDate(first, next)) updated.push(next)
  }
  // Reuse slices that would be deleted instead of creating new ones (`recycleSlices`).
  const recycled = Math.min(created.length, deleted.length)
  const recycledSlices = created.splice(0, recycled).map((slice, i) => withName(slice, deleted[i]?.metadata.name ?? ''))
  return { created, updated: [...updated, ...recycledSlices], deleted: deleted.slice(recycled), invalid, skipped }
}

function groupEndpoints({ subsets = [] }: Endpoints) {
  const desired = new Map<string, EndpointGroup>()
  let invalid = 0
  let skipped = 0
  for (const { addresses = [], notReadyAddresses = [], ports = [] } of subsets) {
    const allAddresses = [
      ...addresses.map((address) => [address, true] as const),
      ...notReadyAddresses.map((address) => [address, false] as const),
    ]
    const slicePorts = ports.map(toSlicePort)
    let added = 0
    for (const [address, ready] of allAddresses) {
      if (added === MAX_MIRRORED_ENDPOINTS_PER_SUBSET) break
      const addressType = getAddressType(address.ip)
      if (addressType === undefined) invalid++
      else {
        added++
        addToGroup(desired, slicePorts, addressType, address, ready)
      }
    }
    skipped += allAddresses.length - added
  }
  return { desired, invalid, skipped }
}

function addToGroup(
  desired: Map<string, EndpointGroup>,
  ports: readonly discovery.EndpointPort[],
  addressType: AddressType,
  address: Address,
  ready: boolean,
): void {
  const key = toGroupKey(ports, addressType)
  const group = desired.getOrInsertComputed(key, () => ({ ports, addressType, endpoints: new Map() }))
  const endpoint = addressToEndpoint(address, ready)
  group.endpoints.set(getEndpointIdentity(endpoint), endpoint)
}

const getAddressType = (ip: string): AddressType | undefined => {
  if (parseIpv4(ip) !== undefined) return 'IPv4'
  return isIpv6(ip) ? 'IPv6' : undefined
}
const toSlicePort = ({
  name = '',
  port,
  protocol = 'TCP',
  appProtocol,
}: core.EndpointPort): discovery.EndpointPort => ({
  name,
  port,
  protocol,
  ...(appProtocol === undefined ? {} : { appProtocol }),
})
const addressToEndpoint = ({ ip, targetRef, nodeName, hostname }: Address, ready: boolean): discovery.Endpoint => ({
  addresses: [ip],
  conditions: { ready },
  ...(hostname === undefined || hostname === '' ? {} : { hostname }),
  ...(nodeName === undefined ? {} : { nodeName }),
  ...(targetRef === undefined ? {} : { targetRef }),
})

/** Identifies an endpoint by address, hostname, node and target, like upstream's `EndpointSet`. */
const getEndpointIdentity = ({ addresses, hostname, nodeName, targetRef }: discovery.Endpoint): string =>
  [addresses.join(), hostname, nodeName, targetRef?.kind, targetRef?.namespace, targetRef?.name, targetRef?.uid].join(
    '|',
  )

/** The key does not depend on the order of the ports. */
const toGroupKey = (ports: readonly discovery.EndpointPort[], addressType: AddressType): string => {
  const portKeys = ports.map(({ name, port, protocol, appProtocol }) => [name, port, protocol, appProtocol].join('|'))
  return [addressType, ...portKeys.sort()].join(' ')
}

function buildSlice(endpoints: Endpoints, group: EndpointGroup, name: string | undefined): EndpointSlice {
  const { metadata } = endpoints
  const annotations = omitKeys(metadata.annotations, UNMIRRORED_ANNOTATIONS)
  const slice = {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      ...(name === undefined ? { name: '', generateName: `${metadata.name}-` } : { name }),
      ...(metadata.namespace === undefined ? {} : { namespace: metadata.namespace }),
      labels: {
        ...metadata.labels,
        [SERVICE_NAME_LABEL]: metadata.name,
        [MANAGED_BY_LABEL]: MIRRORING_CONTROLLER_NAME,
      },
      ...(Object.keys(annotations).length === 0 ? {} : { annotations }),
      ownerReferences: [newControllerRef({ ...endpoints, apiVersion: 'v1', kind: 'Endpoints' })],
    },
    addressType: group.addressType,
    endpoints: [...group.endpoints.values()].slice(0, MAX_MIRRORED_ENDPOINTS_PER_SUBSET),
    ports: [...group.ports],
  }
  return slice as EndpointSlice
}
const withName = (slice: EndpointSlice, name: string): EndpointSlice => {
  const { generateName: _, ...metadata } = slice.metadata
  return { ...slice, metadata: { ...metadata, name } }
}

/** Compares a slice with its desired state, ignoring endpoint order. */
function isUpToDate(slice: EndpointSlice, next: EndpointSlice): boolean {
  const sortEndpoints = ({ endpoints }: EndpointSlice) =>
    [...(endpoints ?? [])].sort((a, b) => (getEndpointIdentity(a) < getEndpointIdentity(b) ? -1 : 1))
  return (
    semanticEqual(sortEndpoints(slice), sortEndpoints(next)) &&
    semanticEqual(omitKeys(slice.metadata.labels, RESERVED_LABELS), omitKeys(next.metadata.labels, RESERVED_LABELS)) &&
    semanticEqual(slice.metadata.annotations ?? {}, next.metadata.annotations ?? {})
  )
}
const omitKeys = (entries: Readonly<Record<string, string>> = {}, keys: ReadonlySet<string>): Record<string, string> =>
  Object.fromEntries(Object.entries(entries).filter(([key]) => !keys.has(key)))
