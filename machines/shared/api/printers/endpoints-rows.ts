/** Table rows for Endpoints and EndpointSlices. Lists are truncated after three entries. */
import type { EndpointSlice, Endpoints } from '#protocol/objects'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'

const MAX_ITEMS_SHOWN = 3
const formatTruncatedList = (list: readonly string[]): string => {
  const shown = list.slice(0, MAX_ITEMS_SHOWN).join(',')
  return list.length > MAX_ITEMS_SHOWN ? `${shown} + ${list.length - MAX_ITEMS_SHOWN} more...` : shown
}

export const printEndpoints = (endpoints: Endpoints, now: number): readonly TableCell[] => [
  endpoints.metadata.name,
  formatEndpoints(endpoints),
  formatAge(endpoints.metadata.creationTimestamp, now),
]

function formatEndpoints({ subsets }: Endpoints): string {
  if (subsets === undefined || subsets === null || subsets.length === 0) return '<none>'
  const list = subsets.flatMap(({ addresses = [], ports = [] }) =>
    ports.length === 0
      ? addresses.map(({ ip }) => ip)
      : ports.flatMap(({ port }) => addresses.map(({ ip }) => `${ip.includes(':') ? `[${ip}]` : ip}:${port}`)),
  )
  return formatTruncatedList(list)
}

export const printEndpointSlice = (
  { metadata, addressType, ports, endpoints }: EndpointSlice,
  now: number,
): readonly TableCell[] => [
  metadata.name,
  addressType,
  formatTruncatedList((ports ?? []).map(({ port, name }) => (port === undefined ? (name ?? '*') : String(port)))) ||
    '<unset>',
  formatTruncatedList((endpoints ?? []).flatMap(({ addresses }) => addresses)) || '<unset>',
  formatAge(metadata.creationTimestamp, now),
]
