/** What the controller believes to be attached, and its operations in progress (`ActualStateOfWorld`). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import {
  getUniqueVolumeName,
  isMultiAttachAllowed,
  listAttachedVolumes,
  VOLUME_ATTACHMENTS,
} from '#api/storage/attachment'
import type { CacheDelta, ControllerInput, InformerCacheChanged, InformerCaches } from '#protocol/cache'
import type { Node, Pod } from '#protocol/objects'
import { needsVolumes, toAttachmentKey, type VolumeOnNode } from './desired-state.ts'

export interface AttachedVolume extends VolumeOnNode {
  readonly allowsMultiAttach: boolean
  /** `detaching` is attached but withdrawn from the Node's status. `uncertain` follows an unfinished operation. */
  readonly state: 'attached' | 'detaching' | 'uncertain'
  /** Whether the Node listed the volume as in use when it was last seen. */
  readonly isMounted?: boolean
  readonly detachRequestedAt?: number | undefined
  /** When the periodic verification will notice that the VolumeAttachment is gone. */
  readonly verifyAt?: number | undefined
}
export type OperationKind = 'attach' | 'detach'
interface Operation {
  readonly kind: OperationKind
  readonly failures: number
  /** The end of the backoff. Undefined while the operation runs. */
  readonly retryAt?: number
}
export interface OperationFinished {
  readonly type: 'operation.finished'
  readonly kind: OperationKind
  readonly attachment: AttachedVolume
  readonly succeeded: boolean
}

export interface AttachDetachContext extends ControllerInput {
  readonly view: InformerCaches
  readonly startedAt: number
  /** The pods that need their volumes, by key. */
  readonly pods: SortedMap<Pod>
  /** Indexed by attachment key. */
  readonly attached: SortedMap<AttachedVolume>
  /** Running and failed operations, by operation key. */
  readonly operations: SortedMap<Operation>
  /** The attachment keys for which a Multi-Attach error was reported. */
  readonly multiAttachErrors: readonly string[]
  /** Each Node's `volumesAttached`, unless it is empty. */
  readonly reported: SortedMap<readonly string[]>
  /** The `volumesAttached` that are being written, by node. */
  readonly reporting: SortedMap<readonly string[]>
}
type Context = AttachDetachContext

/** Operations on one volume exclude each other, unless it can be attached to several nodes. */
export const toOperationKey = (attachment: AttachedVolume): string =>
  attachment.allowsMultiAttach ? toAttachmentKey(attachment) : attachment.volume

export const withReportedVolumes = (reported: Context['reported'], node: string, volumes: readonly string[] = []) =>
  volumes.length === 0 ? reported.delete(node) : reported.set(node, volumes)

export function applyCacheChange(
  context: Context,
  { resource, cache, deltas }: InformerCacheChanged,
): Partial<Context> {
  let { pods, reported } = context
  if (resource === 'pods')
    for (const { key, current } of deltas as readonly CacheDelta<Pod>[])
      pods = current !== undefined && needsVolumes(current) ? pods.set(key, current) : pods.delete(key)
  if (resource === 'nodes')
    for (const { key, previous, current } of deltas as readonly CacheDelta<Node>[]) {
      const volumes = listAttachedVolumes(current)
      const isSameNode = previous?.metadata.uid === current?.metadata.uid
      if (!isSameNode || volumes.join() !== listAttachedVolumes(previous).join())
        reported = withReportedVolumes(reported, key, volumes)
    }
  return { view: { ...context.view, [resource]: cache }, pods, reported }
}

/** Recovers the state from Nodes and VolumeAttachments (`populateActualStateOfWorld`, `processVolumeAttachments`). */
export function populateActualState({ view, reported, attached }: Context): Partial<Context> {
  const volumes = view.persistentvolumes?.objects
  const shared = new Set(volumes?.values().filter(isMultiAttachAllowed).map(getUniqueVolumeName))
  const add = (volume: string, node: string, state: AttachedVolume['state']): void => {
    attached = attached.set(toAttachmentKey({ volume, node }), {
      volume,
      node,
      state,
      allowsMultiAttach: shared.has(volume),
    })
  }
  view[VOLUME_ATTACHMENTS]?.objects.forEach(({ spec }) => {
    const persistentVolume = volumes?.get(spec.source?.persistentVolumeName ?? '')
    const volume = persistentVolume && getUniqueVolumeName(persistentVolume)
    if (volume !== undefined) add(volume, spec.nodeName, 'uncertain')
  })
  for (const [node, names] of reported.entries()) for (const volume of names) add(volume, node, 'attached')
  return { attached }
}

/** The limits of goroutinemap's exponential backoff. */
const INITIAL_BACKOFF_MS = 500
const MAX_BACKOFF_MS = 122_000

export function completeOperation(
  { attached, operations }: Context,
  { kind, attachment, succeeded }: OperationFinished,
  at: number,
): Partial<Context> {
  const [key, operationKey] = [toAttachmentKey(attachment), toOperationKey(attachment)]
  if (succeeded)
    return {
      attached: kind === 'attach' ? attached.set(key, { ...attachment, state: 'attached' }) : attached.delete(key),
      operations: operations.delete(operationKey),
    }
  const failures = operations.get(operationKey)?.failures ?? 0
  const retryAt = at + Math.min(INITIAL_BACKOFF_MS * 2 ** failures, MAX_BACKOFF_MS)
  return {
    attached: attached.set(key, { ...attachment, state: 'uncertain' }),
    operations: operations.set(operationKey, { kind, failures: failures + 1, retryAt }),
  }
}
