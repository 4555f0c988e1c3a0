/**
 * Merges and diffs pod statuses for writing to the API server (`mergePodStatus` in
 * pkg/kubelet/status/status_manager.go).
 */

import { deepEqual } from '#base/collections/equality'
import type { core } from '#protocol/objects'
import { isKubeletOwnedCondition } from './conditions.ts'
import { isPodPhaseTerminal } from './phase.ts'

/**
 * Merges the kubelet's status into the stored one. Other clients' conditions are preserved, and a terminal phase is
 * withheld while containers may be running.
 */
export function mergePodStatus(old: core.PodStatus, status: core.PodStatus, mayRun: boolean): core.PodStatus {
  // The kubelet shares DisruptionTarget with the control plane.
  const disruption = (status.conditions ?? []).filter(({ reason }) => reason === 'TerminationByKubelet')
  const externalConditions = (old.conditions ?? []).filter(
    (condition) => !isKubeletOwnedCondition(condition) && condition.type !== disruption[0]?.type,
  )
  const kubeletConditions = (status.conditions ?? []).filter(isKubeletOwnedCondition)
  const conditions = [...externalConditions, ...disruption, ...kubeletConditions]
  const merged = { ...old, ...status, ...(conditions.length === 0 ? {} : { conditions }) }
  for (const field of ['reason', 'message'] as const) if (status[field] === undefined) delete merged[field]
  if (conditions.length === 0) delete merged.conditions
  const withholdPhase = mayRun && isPodPhaseTerminal(status.phase) && !isPodPhaseTerminal(old.phase)
  return withholdPhase ? withOldPhase(old, merged) : merged
}

function withOldPhase(old: core.PodStatus, status: core.PodStatus): core.PodStatus {
  const { phase: _, reason: __, message: ___, ...rest } = status
  return {
    ...rest,
    phase: old.phase ?? 'Pending',
    ...(old.reason === undefined ? {} : { reason: old.reason }),
    ...(old.message === undefined ? {} : { message: old.message }),
  }
}

/** Returns the strategic merge patch between two pod statuses, or undefined if they are equal. */
export function createPodStatusPatch(uid: string, old: core.PodStatus, desired: core.PodStatus): unknown {
  const [before, after] = [old as Record<string, unknown>, desired as Record<string, unknown>]
  const changes: Record<string, unknown> = {}
  for (const field of Object.keys({ ...before, ...after })) {
    if (deepEqual(before[field], after[field])) continue
    if (field === 'conditions' && desired.conditions !== undefined)
      Object.assign(changes, createConditionsPatch(old.conditions ?? [], desired.conditions))
    else if ((field === 'podIPs' || field === 'hostIPs') && desired[field] !== undefined)
      changes[field] = [...desired[field], ...listIpDeletions(old[field] ?? [], desired[field])]
    else changes[field] = after[field] ?? null
  }
  return Object.keys(changes).length === 0 ? undefined : { metadata: { uid }, status: changes }
}

/** Lists of IPs are merged by `ip`, so the address of an earlier sandbox stays unless the patch deletes it. */
const listIpDeletions = (before: readonly core.PodIP[], after: readonly core.PodIP[]) =>
  before.filter(({ ip }) => !after.some((other) => other.ip === ip)).map(({ ip }) => ({ $patch: 'delete', ip }))

function createConditionsPatch(before: readonly core.PodCondition[], after: readonly core.PodCondition[]) {
  const changed = after.filter((condition) => !before.some((other) => deepEqual(other, condition)))
  const removed = before.filter(({ type }) => !after.some((other) => other.type === type))
  return {
    '$setElementOrder/conditions': after.map(({ type }) => ({ type })),
    conditions: [
      ...changed.map((condition) => nullRemovedFields(condition, before)),
      ...removed.map(({ type }) => ({ $patch: 'delete', type })),
    ],
  }
}
/** Sets a removed `reason` or `message` to null so that the patch deletes it. */
function nullRemovedFields(condition: core.PodCondition, before: readonly core.PodCondition[]): unknown {
  const old = before.find(({ type }) => type === condition.type)
  const removedFields = (['reason', 'message'] as const).filter(
    (field) => old?.[field] !== undefined && condition[field] === undefined,
  )
  return { ...condition, ...Object.fromEntries(removedFields.map((field) => [field, null])) }
}
