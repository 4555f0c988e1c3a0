/** Finds the write that a controller needs to make for an object, and that the API server rejects. */
import { getControllerOf } from '#client/controller/owner-references'
import type { Change } from '../changes/types.ts'
import { isAboutSameObject, isIntent, type TraceSnapshot } from './trace-snapshot.ts'

/**
 * Finds a controller's last rejected write, of any kind, that concerns an object and that no retry has overcome.
 *
 * @param changes The changes that explain the object's state. The objects of these changes count too.
 */
export function findRejectedWrite(
  snapshot: TraceSnapshot,
  key: string,
  changes: readonly Change[] = [],
): Change | undefined {
  // What was rejected under an earlier spec may no longer be needed.
  const rejections = snapshot.changes.slice(snapshot.findChange(key, isIntent)?.id).filter(isControllerRejection)
  if (rejections.length === 0) return undefined
  const { keys, uids } = collectDependents(snapshot, [key, ...changes.map((change) => change.key)])
  const isAboutDependent = (change: Change): boolean => keys.has(change.key) || uids.has(change.ownerUid ?? '')
  // Some objects have no owner, such as the claims of a StatefulSet. Many unrelated controllers react to a pod.
  const isReaction = ({ cause }: Change): boolean => {
    const trigger = snapshot.changes[cause]?.key ?? ''
    return keys.has(trigger) && !trigger.startsWith('pods/')
  }
  const findLasting = (candidates: readonly Change[]) => candidates.findLast((each) => !isOvercome(snapshot, each))
  return findLasting(rejections.filter(isAboutDependent)) ?? findLasting(rejections.filter(isReaction))
}

/** The user has already seen the error of a command. */
const isControllerRejection = ({ topic, component, isBackground }: Change): boolean =>
  topic === 'rejection' && !['kubectl', 'helm'].includes(component) && !isBackground

/** Returns the keys and UIDs of the objects and of all that they control, directly or not. */
function collectDependents(snapshot: TraceSnapshot, roots: readonly string[]) {
  const keys = new Set(roots.filter(Boolean))
  const uids = new Set<string>()
  const all = snapshot.listAll()
  for (const key of keys) {
    const uid = snapshot.read(key)?.metadata.uid
    if (uid === undefined) continue
    uids.add(uid)
    for (const object of all) if (getControllerOf(object)?.uid === uid) keys.add(snapshot.getKey(object))
  }
  return { keys, uids }
}

function isOvercome({ changes }: TraceSnapshot, rejection: Change): boolean {
  const resource = rejection.key.split('/')[0]
  return changes.slice(rejection.id).some((later) => {
    if (later.revision === undefined || !later.key.startsWith(`${resource}/`)) return false
    if (rejection.verb === 'create') {
      // The next attempt may have another name, as the next Job of a CronJob does.
      const hasSameOwner = rejection.ownerUid !== undefined && later.ownerUid === rejection.ownerUid
      return later.topic === 'create' && (hasSameOwner || isAboutSameObject(rejection, later))
    }
    const isRemoval = later.revision.json === undefined
    return isAboutSameObject(rejection, later) && (isRemoval || later.component === rejection.component)
  })
}
