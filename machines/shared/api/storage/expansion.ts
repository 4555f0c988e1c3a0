/** The stages of a claim's expansion, as its status shows them (pkg/volume/util/resize_util.go). */
import type { PersistentVolumeClaim } from '#protocol/objects'
import { parseQuantityValue } from '../meta/quantity.ts'
import { getClaimRequestBytes } from './binding.ts'

export const RESIZE_CONDITIONS: readonly string[] = ['Resizing', 'FileSystemResizePending']

export const needsExpansion = (claim: PersistentVolumeClaim): boolean =>
  claim.status?.phase === 'Bound' &&
  getClaimRequestBytes(claim) > parseQuantityValue(claim.status.capacity?.['storage'])

/** Whether the disk has grown, and a kubelet must now grow its file system. */
export const isNodeExpansionPending = ({ status }: PersistentVolumeClaim): boolean =>
  (status?.conditions ?? []).some(({ type }) => type === 'FileSystemResizePending')
