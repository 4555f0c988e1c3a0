/** Table rows for ResourceClaims and ResourceSlices. */
import type { resource } from '#protocol/objects'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'

export function printResourceClaim({ metadata, status }: resource.ResourceClaim, now: number): readonly TableCell[] {
  const states = [
    ...(metadata?.deletionTimestamp === undefined ? [] : ['deleted']),
    ...(status?.allocation === undefined ? [] : ['allocated']),
    ...(status?.allocation !== undefined && status.reservedFor?.length ? ['reserved'] : []),
  ]
  return [metadata?.name ?? '', states.join(',') || 'pending', formatAge(metadata?.creationTimestamp, now)]
}

export const printResourceSlice = ({ metadata, spec }: resource.ResourceSlice, now: number): readonly TableCell[] => [
  metadata?.name ?? '',
  spec.nodeName ?? '',
  spec.driver,
  spec.pool.name,
  formatAge(metadata?.creationTimestamp, now),
]
