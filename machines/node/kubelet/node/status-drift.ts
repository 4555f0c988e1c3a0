/** Detects that another client has overwritten a part of the Node's status that the kubelet maintains. */
import { deepEqual } from '#base/collections/equality'
import { isRecord } from '#base/collections/records'
import type { AdvertisedResources } from '#protocol/kubelet'
import type { core } from '#protocol/objects'

/**
 * Whether a field has changed from `previous` to `current`, and now differs from what the kubelet would report.
 * Upstream compares the whole status at every sync (`nodeStatusHasChanged`); the simulation skips those syncs.
 */
export function hasStatusDrifted(
  previous: core.NodeStatus | undefined,
  current: core.NodeStatus | undefined,
  desired: core.NodeStatus,
): boolean {
  const { conditions = [], ...fields } = desired
  const hasDrifted = (wanted: unknown, read: (status: core.NodeStatus) => unknown): boolean =>
    !deepEqual(read(previous ?? {}), read(current ?? {})) && !includesFields(read(current ?? {}), wanted)
  const hasConditionDrifted = ({ type, status, reason, message }: core.NodeCondition): boolean =>
    hasDrifted({ status, reason, message }, (stored) => stored.conditions?.find((each) => each.type === type))
  const advertised = findAdvertisedResources(current, desired)
  return (
    !deepEqual(advertised, findAdvertisedResources(previous, desired)) ||
    hasDrifted(advertised, (stored) => stored.allocatable ?? {}) ||
    conditions.some(hasConditionDrifted) ||
    Object.entries(fields).some(([field, wanted]) => hasDrifted(wanted, (stored) => Reflect.get(stored, field)))
  )
}

/** Allocatable follows capacity for resources that are not the kubelet's `own` (`nodestatus.MachineInfo`). */
export function findAdvertisedResources(
  stored: core.NodeStatus | undefined,
  own: core.NodeStatus,
): AdvertisedResources {
  const ownNames = Object.keys({ ...own.capacity, ...own.allocatable })
  const advertised = new Map<string, string | null>(Object.entries(stored?.capacity ?? {}))
  for (const name of Object.keys(stored?.allocatable ?? {})) {
    const isExtended = name.includes('/') && !name.includes('kubernetes.io/')
    if (isExtended && !advertised.has(name)) advertised.set(name, null)
  }
  for (const name of ownNames) advertised.delete(name)
  return Object.fromEntries(advertised)
}

/** Further fields, such as the extended resources in `capacity`, belong to other clients. */
function includesFields(stored: unknown, wanted: unknown): boolean {
  if (!isRecord(stored) || !isRecord(wanted)) return deepEqual(stored, wanted)
  return Object.entries(wanted).every(([field, value]) => deepEqual(stored[field], value))
}
