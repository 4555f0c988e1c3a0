/**
 * Performs one run with faults for a systematic search. After the test function has returned, the cluster gets time to
 * recover. Its writes and its final objects are then compared with the `Reference`, which is what learn.ts has learned
 * from runs without faults. A run that passes also lists the faults that could be added to it, if the option `depth`
 * allows another.
 */
import { type Fault, getTimerTrigger, getTrigger } from '#runtime/faults/kinds'
import type { TestRun } from '../../engine/run.ts'
import type { Task } from '../../engine/task.ts'
import { hasPassed, skipRun } from '../../engine/verdict.ts'
import { requireFinalState } from '../final-state.ts'
import { isFailureUntilTimeout } from './actor-faults.ts'
import { createConcurrentWriteOracle, hasIneffectiveWrite } from './concurrent-write.ts'
import type { WriteFindings } from './coverage.ts'
import { diffFinalState } from './expected-states.ts'
import { findExtraWrites } from './extra-writes.ts'
import { listFaults } from './fault-points.ts'
import type { Reference } from './learn.ts'
import {
  listGeneratedFaults,
  type ObservedRun,
  observeRun,
  RECOVERY_MS,
  reportUncomparedState,
} from './observed-run.ts'
import { awaitRequeues } from './requeues.ts'
import type { SystemRun } from './system-under-test.ts'
import type { WriteObserver } from './writes.ts'

export function* runWithFaults<R extends SystemRun>(
  reference: Reference<R>,
  faults: readonly Fault[],
): Task<ObservedRun<R> & { readonly found: WriteFindings }> {
  const { options, transientConditions } = reference
  const concurrentWrite = faults.find((fault) => fault.kind === 'concurrent-write')
  // An actor that gives up rightly ends in another state, so only the test's own checks can judge it.
  const mayGiveUp = faults.some(isFailureUntilTimeout)
  const finished = yield* observeRun(reference, faults, {
    before: concurrentWrite && (yield* createConcurrentWriteOracle(reference, concurrentWrite)),
    after(run, observer) {
      const scriptEndMs = run.cluster.now
      awaitRecovery(reference, run)
      if (options.compareFinalState && reference.hasFinalState && !mayGiveUp) {
        // The reference run counts from the end of its script too. A later requeue would look like a difference.
        awaitRequeues(run, scriptEndMs)
        compareWithReference(reference, run, observer)
      }
      // The fault may have fired after an `eventually` had passed, so conditions that are false now must recover.
      run.conditions.awaitAgain(
        run.conditions.listRegressed().filter(({ condition }) => !transientConditions.includes(condition.name)),
      )
    },
  })
  const [fired] = listGeneratedFaults(finished.cluster)
  const firstFaultAtMs = fired?.startedAtMs ?? 0
  const hasFired = finished.result.faults.length === faults.length
  const canAddFault = faults.length < options.depth && hasFired && hasPassed(finished)
  const first = fired && { fault: fired.fault, atMs: firstFaultAtMs }
  const points = { kinds: options.faults, durationMs: options.faultDuration, first }
  const nextFaults = canAddFault ? listFaults(finished.observer, points) : []
  const isSkipped = hasPassed(finished) && hasIneffectiveWrite(finished.observer)
  const result = isSkipped ? skipRun(finished.result, 'the concurrent write changed nothing') : finished.result
  return { ...finished, result, found: { nextFaults, firstFaultAtMs } }
}

/** Advances time to `RECOVERY_MS` after the last fault, since the test itself may not have waited that long. */
function awaitRecovery({ referenceRun }: Reference, { cluster }: TestRun): void {
  const { lastWriteAtMs, timers, stoppedAtMs = Infinity } = referenceRun.observer
  // A timer may fire after the last write. One that fires only in the look-ahead is left to the look-ahead.
  const lastTimerMs = timers.findLast(({ atMs }) => atMs <= stoppedAtMs)?.atMs ?? 0
  const getLatestStartMs = (fault: Fault): number =>
    getTimerTrigger(fault) === undefined ? lastWriteAtMs : Math.max(lastWriteAtMs, lastTimerMs)
  const hasRecovered = (): boolean =>
    listGeneratedFaults(cluster).every(
      ({ fault, endsAtMs, startedAtMs }) =>
        cluster.now >= (endsAtMs ?? startedAtMs ?? getLatestStartMs(fault)) + RECOVERY_MS,
    )
  cluster.clock.advance(hasRecovered)
}

function compareWithReference(reference: Reference, run: TestRun, observer: WriteObserver): void {
  const { cluster } = run
  const { referenceRun, options, getExpectedStates } = reference
  const findDifferences = () => diffFinalState(cluster, getExpectedStates(observer.writtenKinds))
  if (hasDifferentScriptWrites(observer, referenceRun.observer)) {
    const details = [
      ...findDifferences().map(({ message }) => message),
      ...findExtraWrites(reference, observer).flatMap((extra) => extra.details ?? []),
    ]
    if (details.length > 0)
      reportUncomparedState(
        run,
        'the fault changed the outcome or order of the writes that the test function makes',
        details,
      )
    return
  }
  // A different final state ends the run, so extra writes are reported from a callback that runs in any case.
  run.onFinish(() => {
    for (const extra of findExtraWrites(reference, observer)) run.diagnostics.report('failed', extra)
  })
  requireFinalState(run, findDifferences, { stableFor: options.stableFor ?? 0 })
}

/** Whether a fault delayed or changed the outcome of the test script's writes, which may change the final state. */
function hasDifferentScriptWrites(observer: WriteObserver, referenceRun: WriteObserver): boolean {
  const isScriptHeld = listGeneratedFaults(observer.cluster).some(
    ({ fault }) => fault.kind === 'hold-request' && getTrigger(fault)?.controller === undefined,
  )
  const listRejections = ({ scriptWrites, scriptMisses }: WriteObserver): string =>
    [...scriptWrites, ...scriptMisses]
      .filter(({ response }) => response?.code === 404 || response?.status?.reason === 'AlreadyExists')
      .map(({ request }) => `${request.verb} ${request.resource}`)
      .join()
  return isScriptHeld || listRejections(observer) !== listRejections(referenceRun)
}
