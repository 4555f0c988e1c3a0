/** Table rows for ResourceClaims, ResourceSlices and DeviceTaintRules. */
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

export function printDeviceTaintRule({ metadata, spec }: resource.DeviceTaintRule, now: number): readonly TableCell[] {
  const { key, value = '', effect, timeAdded } = spec.taint
  return [
    metadata?.name ?? '',
    key,
    value,
    effect,
    formatAge(timeAdded, now),
    formatAge(metadata?.creationTimestamp, now),
  ]
}
