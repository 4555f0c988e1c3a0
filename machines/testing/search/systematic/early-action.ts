/**
 * Judges a run in which the script's next action comes early. The rest of the script assumes that its waits have ended,
 * so it is not run. The final state is compared with that of a run in which the action waits for the controllers.
 */
import { RACING_CLIENT } from '#faults/kinds/races'
import type { ApiObject } from '#protocol/objects'
import type { TestRun } from '../../engine/run.ts'
import {
  diffClusterStates,
  EXTERNAL_SYSTEM_KIND,
  getId,
  parseObject,
  type StateDifference,
} from '../normalized-state.ts'
import { hasSucceeded, type WriteObserver } from './writes.ts'

export const EARLY_ACTION_PROPERTY = 'an early action has the effect of a late one'

/** The normalized states around an action that waits until the controllers are done. */
export interface ActionEffect {
  readonly before: readonly string[]
  readonly after: readonly string[]
}

/** Runs `rest` instead of the rest of the script, as soon as `isDue` returns true. */
export function replaceScript(run: TestRun, isDue: () => boolean, rest: () => void): void {
  const stop = run.cluster.addObserver(() => {
    if (run.hasEnded || !isDue()) return
    stop()
    // The script will not repair its faults any more.
    for (const fault of run.cluster.faults.list()) if (fault.owner === 'script') fault.end()
    run.takeOver(rest)
  })
  run.onFinish(stop)
}

export const hasActionSucceeded = ({ scriptWrites }: WriteObserver): boolean =>
  scriptWrites.some((write) => write.client === RACING_CLIENT && hasSucceeded(write))

/**
 * An early action may rightly skip work, and so leave less behind and a shorter history. Only two things are wrong in
 * any order: a change of the late action that does not happen, and a leftover that no owner will clean up.
 */
export function diffEarlyAction(actual: readonly string[], effect: ActionEffect): readonly StateDifference[] {
  const [found, before, after] = [
    actual.map(parseObject),
    effect.before.map(parseObject),
    effect.after.map(parseObject),
  ]
  const diff = (objects: readonly ApiObject[]) => diffClusterStates(objects.map(dropHistory), after.map(dropHistory))
  const unchanged = new Set(diff(before).map(({ message }) => message))
  const leftovers = new Set(found.filter((object) => isLeftOver(object, found, after)).map(getId))
  return diff(found).filter(({ object, message }) => unchanged.has(message) || leftovers.has(object ?? ''))
}

/** Statuses and annotations hold counters and revision numbers. */
const dropHistory = (object: ApiObject): string =>
  JSON.stringify({ ...object, status: undefined, metadata: { ...object.metadata, annotations: undefined } })

function isLeftOver(object: ApiObject, found: readonly ApiObject[], expected: readonly ApiObject[]): boolean {
  const selectSame = (objects: readonly ApiObject[]) => objects.filter((other) => getId(other) === getId(object))
  if (object.kind === EXTERNAL_SYSTEM_KIND) return countValues(object) > countValues(selectSame(expected))
  const { ownerReferences = [], deletionTimestamp } = object.metadata
  const isAbandoned = ownerReferences.length === 0 || deletionTimestamp !== undefined
  return isAbandoned && selectSame(found).length > selectSame(expected).length
}

const countValues = (value: unknown): number =>
  typeof value === 'object' && value !== null
    ? Object.values(value).reduce((sum: number, item) => sum + countValues(item), 0)
    : 1
