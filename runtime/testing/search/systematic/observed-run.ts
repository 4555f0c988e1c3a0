/**
 * What the runs of a systematic fault search share, with or without faults. `observeRun` runs the user's test function,
 * called the script, while a `WriteObserver` records the requests of the controllers under test. The final state is
 * captured before the look-ahead, in which simulated time goes on through the pending timers. A reference run is one
 * without faults, and a generated fault is one that the search has injected.
 */
import type { Cluster } from '#runtime/cluster/cluster'
import { awaitQuiet, trackLastChange } from '#runtime/cluster/waits/quiet'
import { describeFault, type Fault } from '#runtime/faults/kinds'
import { listScheduledFaults } from '#runtime/faults/schedule'
import { OPERATOR_CONTROLLER } from '#runtime/faults/senders'
import type { TestRun } from '../../engine/run.ts'
import { type CommonRunOptions, parseRunOptions } from '../../engine/run-options.ts'
import type { Task } from '../../engine/task.ts'
import type { MayRunReference } from '../search.ts'
import type { AcceptedFinding } from './accepted.ts'
import type { SystemRun, SystemUnderTest } from './system-under-test.ts'
import type { LearnedVariation } from './variation.ts'
import { type SystematicFaultKind, WriteObserver } from './writes.ts'

/** The `property` field of the warning that a run's final state could not be compared with the reference run. */
export const UNJUDGED_RUN = 'unjudged run'
/** The cluster's state counts as final once it has not changed for this long. */
const QUIET_PERIOD_MS = 90_000
/** How many quiet periods to wait before concluding that the state never stops changing. */
const MAX_QUIET_PERIODS = 6
/** The time allowed for recovery. It covers the restart of a crashed process and the expiry of its leader lease. */
export const RECOVERY_MS = 30_000

/** The options of `exploreFaults` that affect a single run. `faultDuration` is in milliseconds. */
interface SystematicRunOptions extends CommonRunOptions {
  readonly controllers?: readonly string[] | undefined
  readonly faults: readonly SystematicFaultKind[]
  readonly faultDuration: number
  readonly depth: number
  readonly compareFinalState: boolean
  readonly judgesReference: boolean
  readonly ignoredFields?: readonly string[] | undefined
  readonly accepted?: readonly AcceptedFinding[] | undefined
}

export interface SearchSetup<R extends SystemRun = SystemRun> {
  readonly systemUnderTest: SystemUnderTest<R>
  readonly options: SystematicRunOptions
  readonly learned?: readonly LearnedVariation[] | undefined
  readonly mayRunReference?: MayRunReference | undefined
}

export type ObservedRun<R extends SystemRun = SystemRun> = R & { readonly observer: WriteObserver }
export type RunHook = (run: TestRun, observer: WriteObserver) => void

export const listOwnControllers = ({ ownControllers, operator }: SystemUnderTest): readonly string[] => [
  ...new Set([...ownControllers, ...(operator === undefined ? [] : [OPERATOR_CONTROLLER])]),
]

/** Lists the controllers under test. An empty list means all controllers. */
export const listChosenControllers = ({ systemUnderTest, options }: SearchSetup): readonly string[] =>
  options.controllers ?? listOwnControllers(systemUnderTest)

/** Runs the system under test once and records its writes. The hooks are called before and after its script. */
export function* observeRun<R extends SystemRun>(
  setup: SearchSetup<R>,
  faults: readonly Fault[],
  { before, after }: Partial<Record<'before' | 'after', RunHook | undefined>>,
): Task<ObservedRun<R>> {
  const { systemUnderTest, options } = setup
  const chosen = listChosenControllers(setup)
  let observer!: WriteObserver
  const finished = yield* systemUnderTest.run({
    ...parseRunOptions(options),
    faults,
    before(run) {
      observer = new WriteObserver(run.cluster, chosen.length > 0 ? chosen : undefined, systemUnderTest.operator?.user)
      run.onFinish(() => observer.unsubscribe())
      before?.(run, observer)
    },
    after(run) {
      after?.(run, observer)
      // Capture the final state before the look-ahead, in which a periodic resync could hide a real bug.
      observer.stop()
    },
  })
  return { ...finished, observer }
}

/** Advances time until the written objects stop changing. Returns false if they keep changing. */
export function awaitStableState(systemUnderTest: SystemUnderTest, run: TestRun, observer: WriteObserver): boolean {
  const { clock } = run.cluster
  const readState = (): string => systemUnderTest.normalize(run.cluster, observer.writtenKinds).join()
  return awaitQuiet(clock, {
    quietMs: QUIET_PERIOD_MS,
    withinMs: MAX_QUIET_PERIODS * QUIET_PERIOD_MS,
    findLastActivityMs: trackLastChange(clock, readState),
    every: QUIET_PERIOD_MS,
  })
}

export function reportUncomparedState(run: TestRun, reason: string, details: readonly string[] = []): void {
  const faults = listGeneratedFaults(run.cluster).map(({ fault }) => `Fault: ${describeFault(fault)}`)
  const message = `The final state of a run was not compared with the run without faults, because ${reason}.`
  run.warn({
    id: 'uncompared-state',
    property: UNJUDGED_RUN,
    message,
    details: [...faults, ...details],
    why: 'In that run, only your own checks could find damage that the fault has left behind.',
    fix: 'end the test with eventually(…) on the result that matters.',
  })
}

export const listGeneratedFaults = ({ system }: Cluster) =>
  listScheduledFaults(system).filter(({ owner }) => owner === 'generated')
