/** Table rows for Services. */

import { compareKeys } from '#base/collections/compare'
import type { Service } from '#protocol/objects'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'

export function printService(service: Service, now: number): readonly TableCell[] {
  const { metadata, spec } = service
  return [
    metadata.name,
    spec.type ?? '',
    (spec as { clusterIPs?: readonly string[] }).clusterIPs?.[0] ?? '<none>',
    formatExternalIps(service),
    formatPorts(service),
    formatAge(metadata.creationTimestamp, now),
    formatLabelsCell(spec.selector),
  ]
}

/** Formats labels as `a=b,c=d`, or `<none>` if there are none (`labels.FormatLabels`). */
export function formatLabelsCell(labels: Readonly<Record<string, string>> | undefined): string {
  const entries = Object.entries(labels ?? {}).sort(compareKeys)
  return entries.length === 0 ? '<none>' : entries.map(([key, value]) => `${key}=${value}`).join(',')
}

function formatExternalIps({ spec, status }: Service): string {
  const external = spec.externalIPs ?? []
  if (spec.type === 'ExternalName') return spec.externalName ?? ''
  if (spec.type !== 'LoadBalancer') return external.join(',') || '<none>'
  const ingressAddresses = (status?.loadBalancer?.ingress ?? [])
    .map(({ ip, hostname }) => ip || hostname || '')
    .filter((address) => address !== '')
  return [...[...new Set(ingressAddresses)].sort(), ...external].join(',') || '<pending>'
}

const formatPorts = ({ spec }: Service): string =>
  (spec.ports ?? [])
    .map(({ port, nodePort, protocol }) => (nodePort ? `${port}:${nodePort}/${protocol}` : `${port}/${protocol}`))
    .join(',') || '<none>'
