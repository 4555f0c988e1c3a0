/** Detects that another client has overwritten a part of the Node's status that the kubelet maintains. */
import { deepEqual } from '#base/collections/equality'
import { isRecord } from '#base/collections/records'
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
  return (
    conditions.some(hasConditionDrifted) ||
    Object.entries(fields).some(([field, wanted]) => hasDrifted(wanted, (stored) => Reflect.get(stored, field)))
  )
}

/** Further fields, such as the extended resources in `capacity`, belong to other clients. */
function includesFields(stored: unknown, wanted: unknown): boolean {
  if (!isRecord(stored) || !isRecord(wanted)) return deepEqual(stored, wanted)
  return Object.entries(wanted).every(([field, value]) => deepEqual(stored[field], value))
}
