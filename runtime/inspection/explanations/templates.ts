/**
 * Finds the changes of a pod template that may be why its pods fail, for `cluster.why`. The last change need not be the
 * cause. For example, if one edit sets a broken image and the next only adds a label, both are listed.
 */

import { deepEqual } from '#base/collections/equality'
import { isObjectLike } from '#base/collections/records'
import type { ApiObject, Deployment } from '#protocol/objects'
import { getContainerStatuses } from '#runtime/cluster-state/queries/workloads'
import type { Change } from '../changes/types.ts'
import { TraceSnapshot } from './trace-snapshot.ts'

const MAX_EARLIER_CHANGES = 3

const getTemplate = (object: ApiObject | undefined): unknown => (object as Partial<Deployment>)?.spec?.template

/**
 * Lists the change that gave a controller the template that it had at `attempt`, which is the request for a pod. If the
 * workload was failing even before that change, also lists the earlier ones since it last worked, unless they were undone.
 * A rollout has not worked if it was replaced within `timeToFailureMs`, the time that the pod took to fail.
 */
export function listTemplateChanges(
  snapshot: TraceSnapshot,
  controller: ApiObject | undefined,
  attempt: Change | undefined,
  timeToFailureMs = 0,
): (Change | undefined)[] {
  const findPrevious = (object: ApiObject | undefined, change: Change | undefined): Change | undefined =>
    object &&
    change &&
    snapshot.findChange(
      object,
      ({ id, topic, isNewTemplate }) => id < change.id && (topic === 'create' || !!isNewTemplate),
    )
  const latest = findPrevious(controller, attempt)
  const deployment = controller?.kind === 'ReplicaSet' ? snapshot.findController(controller) : undefined
  const edit = deployment === undefined ? latest : findPrevious(deployment, latest)
  const template = edit && getTemplate(snapshot.readVersions(edit).after)
  const earlier: Change[] = []
  const untried = new Set<Change>()
  for (let later = edit; later !== undefined;) {
    const change = findPrevious(deployment ?? controller, later)
    if (change === undefined) break
    const isUntried = change.topic !== 'create' && later.atMs - change.atMs < timeToFailureMs
    if (isUntried) untried.add(change)
    else if (workedBefore(snapshot, later)) break
    const { before, after } = snapshot.readVersions(change)
    if (isStillInEffect(getTemplate(before), getTemplate(after), template)) earlier.unshift(change)
    later = change
  }
  // Each untried rollout may be the cause, so the limit does not apply to those.
  return [...earlier.filter((change, i) => i < MAX_EARLIER_CHANGES || untried.has(change)), latest]
}

/** Lists the edits of a template that take effect when its rollout is resumed. */
export function listPausedEdits(snapshot: TraceSnapshot, resumption: Change): Change[] {
  const { id, key } = resumption
  const pause = snapshot.findChange(key, (each) => each.id < id && (each.isPaused === true || each.topic === 'create'))
  const edits = snapshot.changes.slice(pause?.id, id + 1).filter((each) => each.key === key && each.isNewTemplate)
  return listLastingEdits(snapshot, edits, getTemplate)
}

/** Of successive edits of one object, keeps the last and those that have left a value in the selected part. */
export function listLastingEdits(
  snapshot: TraceSnapshot,
  edits: readonly Change[],
  select: (object: ApiObject | undefined) => unknown,
): Change[] {
  const last = edits.at(-1)
  // The trace hides the values of a Secret, so it cannot show that one was overwritten.
  if (last?.key.startsWith('secrets/')) return [...edits]
  const current = last && select(snapshot.readVersions(last).after)
  return edits.filter((edit) => {
    const { before, after } = snapshot.readVersions(edit)
    return edit === last || isStillInEffect(select(before), select(after), current)
  })
}

/** A workload in a crash loop can be ready for a moment, so one whose containers have restarted does not count. */
function workedBefore({ trace }: TraceSnapshot, { key, step }: Change): boolean {
  const snapshot = new TraceSnapshot(trace, step - 1)
  const workloads = snapshot.listWorkloads(key.split('/')[1])
  const { problem, pods = [] } = workloads.find(({ object }) => snapshot.getKey(object) === key) ?? {}
  return problem === undefined && pods.flatMap(getContainerStatuses).every(({ restartCount }) => restartCount === 0)
}

/** Returns whether `current` keeps any of the values in which `after` differs from `before`. */
function isStillInEffect(before: unknown, after: unknown, current: unknown): boolean {
  if (deepEqual(before, after)) return false
  if (!isObjectLike(after) || !isObjectLike(current)) return deepEqual(after, current)
  const previous = isObjectLike(before) ? before : {}
  return Object.keys({ ...previous, ...after }).some((key) => isStillInEffect(previous[key], after[key], current[key]))
}
