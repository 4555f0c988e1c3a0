/**
 * Checks the `concurrent-write` fault, which sends the test script's next write while a controller is still working.
 * The final state is compared with that of a run that sends the write after the controllers have finished. The rest of
 * the script is skipped, because it assumes the original order.
 *
 * A run whose early write has changed nothing is skipped. Such a write is an answer that came before its question, as
 * when it removes a field that the controller has yet to set.
 */

import type { ApiObject } from '#protocol/objects'
import { type Fault, getTrigger } from '#runtime/faults/kinds'
import { findStoredVersion, RACING_CLIENT, sendAction } from '#runtime/faults/kinds/races'
import type { TestRun } from '../../engine/run.ts'
import type { Task } from '../../engine/task.ts'
import { requireFinalState } from '../final-state.ts'
import {
  diffClusterStates,
  EXTERNAL_SYSTEM_KIND,
  getId,
  listRawDifferences,
  parseObject,
  type StateDifference,
} from '../normalized-state.ts'
import { findTriggeringWrite } from './fault-points.ts'
import type { Reference } from './learn.ts'
import {
  awaitStableState,
  listGeneratedFaults,
  observeRun,
  RECOVERY_MS,
  type RunHook,
  reportUncomparedState,
} from './observed-run.ts'
import { hasSucceeded, type WriteObserver } from './writes.ts'

const CONCURRENT_WRITE_PROPERTY = 'a concurrent write has the same effect as a sequential write'

/** The normalized cluster states before and after a write that is sent once the controllers have finished. */
interface SequentialWriteEffect {
  readonly before: readonly string[]
  readonly after: readonly string[]
}

/** Runs the test with the write sent sequentially, and returns a hook that compares the concurrent run with it. */
export function* createConcurrentWriteOracle(
  reference: Reference,
  concurrentWrite: Fault<'concurrent-write'>,
): Task<RunHook> {
  const effect = yield* runSequentialWrite(reference, concurrentWrite)
  return (run, observer) => {
    const { cluster } = run
    const hasFired = (): boolean =>
      listGeneratedFaults(cluster).some(({ fault, injected }) => fault.kind === 'concurrent-write' && injected > 0)
    replaceScript(run, hasFired, () => {
      cluster.run(RECOVERY_MS)
      if (!hasInjectedWriteSucceeded(observer))
        return reportUncomparedState(run, 'the API server rejected the concurrent write')
      if (hasIneffectiveWrite(observer)) return
      if (effect === undefined)
        return reportUncomparedState(run, 'the run with the sequential write gave no final state to compare with')
      const readState = () => reference.getExpectedStates().read(cluster)
      const wait = { stableFor: reference.options.stableFor ?? 0 }
      requireFinalState(run, () => diffConcurrentWrite(readState(), effect), wait, CONCURRENT_WRITE_PROPERTY)
    })
  }
}

/** Runs the script up to the fault's trigger, waits for the controllers to finish, and then sends the write. */
function* runSequentialWrite(
  reference: Reference,
  { action, start }: Fault<'concurrent-write'>,
): Task<SequentialWriteEffect | undefined> {
  if (!reference.options.compareFinalState) return undefined
  const { read } = reference.getExpectedStates()
  let effect: SequentialWriteEffect | undefined
  const before: RunHook = (run, observer) => {
    const readStableState = () =>
      awaitStableState(reference.systemUnderTest, run, observer) ? read(run.cluster) : undefined
    const isDue = (): boolean => findTriggeringWrite(observer, getTrigger({ start })) !== undefined
    replaceScript(run, isDue, () => {
      const earlier = readStableState()
      sendAction(run.cluster, action)
      const after = readStableState()
      if (earlier && after && hasInjectedWriteSucceeded(observer)) effect = { before: earlier, after }
    })
  }
  yield* observeRun(reference, [], { before })
  return effect
}

/** Runs `rest` instead of the rest of the script, as soon as `isDue` returns true. */
function replaceScript(run: TestRun, isDue: () => boolean, rest: () => void): void {
  const stop = run.cluster.clock.addObserver(() => {
    if (run.hasEnded || !isDue()) return
    stop()
    // The rest of the script is skipped, so the faults that it would have ended must be ended here.
    for (const fault of run.cluster.faults.list()) if (fault.owner === 'script') fault.stop()
    run.replaceScript(rest)
  })
  run.onFinish(stop)
}

const hasInjectedWriteSucceeded = ({ scriptWrites }: WriteObserver): boolean =>
  scriptWrites.some((write) => write.client === RACING_CLIENT && hasSucceeded(write))

/** Whether the API server has accepted the injected write, and has left its object at the same resourceVersion. */
export function hasIneffectiveWrite({ cluster, scriptWrites }: WriteObserver): boolean {
  const write = scriptWrites.find(({ client }) => client === RACING_CLIENT)
  if (write === undefined || !hasSucceeded(write)) return false
  // The response to a deletion may show the object as it was before.
  if (write.request.verb === 'delete') return false
  const before = findStoredVersion(cluster, write.store, write.request)
  if (before === undefined) return false
  return write.response?.object?.metadata?.resourceVersion === String(before.version.modRevision)
}

/**
 * Compares the concurrent run with the sequential run. Controllers may validly skip work after a concurrent write, so
 * only two differences count: an expected change that is missing, and a leaked object that nothing will clean up.
 */
function diffConcurrentWrite(actual: readonly string[], effect: SequentialWriteEffect): readonly StateDifference[] {
  const [found, before, after] = [
    actual.map(parseObject),
    effect.before.map(parseObject),
    effect.after.map(parseObject),
  ]
  const expected = after.map(serializeWithoutStatusAndAnnotations)
  const unchanged = new Set(
    listRawDifferences(before.map(serializeWithoutStatusAndAnnotations), expected).map(({ path, values }) =>
      JSON.stringify([path, values]),
    ),
  )
  const leftovers = new Set(found.filter((object) => isLeaked(object, found, after)).map(getId))
  return diffClusterStates(
    found.map(serializeWithoutStatusAndAnnotations),
    expected,
    ({ object, path, values }) => unchanged.has(JSON.stringify([path, values])) || leftovers.has(getId(object)),
  )
}

/** Serializes an object without its status and annotations, whose counters and revisions depend on history. */
const serializeWithoutStatusAndAnnotations = (object: ApiObject): string =>
  JSON.stringify({ ...object, status: undefined, metadata: { ...object.metadata, annotations: undefined } })

function isLeaked(object: ApiObject, found: readonly ApiObject[], expected: readonly ApiObject[]): boolean {
  const selectSame = (objects: readonly ApiObject[]) => objects.filter((other) => getId(other) === getId(object))
  if (object.kind === EXTERNAL_SYSTEM_KIND) return countLeafValues(object) > countLeafValues(selectSame(expected))
  const { ownerReferences = [], deletionTimestamp } = object.metadata
  const isAbandoned = ownerReferences.length === 0 || deletionTimestamp !== undefined
  return isAbandoned && selectSame(found).length > selectSame(expected).length
}

const countLeafValues = (value: unknown): number =>
  typeof value === 'object' && value !== null
    ? Object.values(value).reduce((sum: number, item) => sum + countLeafValues(item), 0)
    : 1
