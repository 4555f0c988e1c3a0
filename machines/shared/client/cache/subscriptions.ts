/** Filters a reflector's deltas for each subscriber. */

import { changesQuotaScope } from '#api/quota/scopes'
import { changesEffectiveResources } from '#api/scheduling/pod-resize'
import { isAttachManagedNode } from '#api/storage/attachment'
import { podHasClaims } from '#api/storage/pod-claims'
import { semanticEqual } from '#base/collections/equality'
import type { CacheDelta, CacheSubscriber } from '#protocol/cache'
import type { ApiObject, Node, Pod } from '#protocol/objects'
import { affectsOwnership, getControllerOf } from '../controller/owner-references.ts'

type SubscriptionFilter = NonNullable<CacheSubscriber['only']>

/** Returns the deltas that match the filter, or the same array if all of them match. */
export function filterInformerDeltas(
  filter: SubscriptionFilter | undefined,
  deltas: readonly CacheDelta[],
): readonly CacheDelta[] {
  if (filter === undefined) return deltas
  if (filter === 'initial-list') return deltas.length === 0 ? deltas : []
  const matching = deltas.filter(
    typeof filter === 'object' ? isOrphanOrControlledBy(filter.controlledBy) : DELTA_PREDICATES[filter],
  )
  return matching.length === deltas.length ? deltas : matching
}

const DELTA_PREDICATES: Readonly<
  Record<Exclude<SubscriptionFilter, object | 'initial-list'>, (delta: CacheDelta) => boolean>
> = {
  deletions: ({ current }) => current === undefined,
  existence: ({ previous, current }) => previous === undefined || current === undefined,
  terminations: ({ previous, current }) =>
    current === undefined ||
    (isPodTerminalForQuota(current) && (previous === undefined || !isPodTerminalForQuota(previous))) ||
    (previous !== undefined && changesQuotaScope(previous, current)) ||
    (previous?.kind === 'Pod' && changesEffectiveResources(previous as Pod, current as Pod)),
  ownership: ({ previous, current }) => affectsOwnership(previous, current),
  placement: ({ previous, current }) =>
    previous === undefined || current === undefined || affectsPlacement(previous as Node, current as Node),
  'nodes-with-volumes': ({ previous, current }) =>
    previous === undefined || current === undefined || affectsVolumes(previous as Node, current as Node),
  'pods-with-resource-claims': ({ previous, current }) =>
    ((current ?? previous) as Pod).spec.resourceClaims !== undefined,
  'pods-with-claims': ({ previous, current }) => podHasClaims((current ?? previous) as Pod),
}

const isOrphanOrControlledBy =
  (kind: string) =>
  ({ previous, current }: CacheDelta): boolean =>
    [previous, current].some((object) => object !== undefined && (getControllerOf(object)?.kind ?? kind) === kind)

/** Whether a node change can affect which pods may run on it. */
const affectsPlacement = (previous: Node, current: Node): boolean =>
  !semanticEqual(previous.metadata.labels, current.metadata.labels) ||
  !semanticEqual(previous.spec?.taints, current.spec?.taints)

const hasVolumes = ({ status }: Node): boolean => Boolean(status?.volumesAttached ?? status?.volumesInUse)
const affectsVolumes = (previous: Node, current: Node): boolean =>
  hasVolumes(previous) || hasVolumes(current) || isAttachManagedNode(previous) !== isAttachManagedNode(current)

/** Whether quota no longer counts the pod: it is in a terminal phase, or being deleted without a grace period. */
export const isPodTerminalForQuota = ({ metadata, status }: ApiObject & Pick<Pod, 'status'>): boolean =>
  status?.phase === 'Succeeded' ||
  status?.phase === 'Failed' ||
  (metadata.deletionTimestamp !== undefined && metadata.deletionGracePeriodSeconds === 0)
