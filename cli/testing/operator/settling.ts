/**
 * Decides when an operator under test has finished its work. The operator is a real process, whose timers, such as a
 * `RequeueAfter`, run in real time, so silence does not prove that it is done.
 *
 * `settle` advances simulated time until the cluster is quiet, and then waits in real time for those timers. If the
 * operator acts, it starts over. If `Pacing` allows it, a silent operator is also restarted, because a restart
 * reconciles everything at once, as a long timer would have done later.
 */
import { awaitQuiet } from '#runtime/cluster/waits/quiet'
import { listWorkloads } from '#runtime/cluster/waits/readiness'
import type { TestRun } from '#runtime/testing/engine/run'
import type { IdleDetector } from './idleness.ts'
import { type Pacing, TIMER_WAIT_FACTOR, WAIT_AFTER_RESTART_MS } from './pacing.ts'
import type { OperatorProcess } from './process.ts'
import type { ForcedRestarts } from './wake-up.ts'

const QUIET_PERIOD_MS = 10_000
const SETTLE_TIMEOUT_MS = 300_000
const MAX_AWAITED_REQUEUES = 30

/** What settling needs from `OperatorSession`. */
interface SettlingOperator {
  readonly process: OperatorProcess
  readonly idleness: IdleDetector
  readonly wakeUpRestarts: ForcedRestarts
  readonly isAwake: boolean
  lastActivityAtMs: number
  awaitTimers(deadline: number): boolean
}

export class Settler {
  private readonly run: TestRun
  private readonly operator: SettlingOperator
  private readonly pacing: Pacing
  /** The real time of each change that was followed by timer-driven work, such as a requeue. */
  private readonly wakeups = new Set<number>()

  constructor(run: TestRun, operator: SettlingOperator, pacing: Pacing) {
    this.run = run
    this.operator = operator
    this.pacing = pacing
  }

  /** Advances simulated time until the workloads have started, and the operator has had nothing to do for a while. */
  settle(): void {
    const { sleepMs, restarts } = this.pacing
    let deadlineMs: number | undefined
    do {
      // The deadline for unready workloads is renewed only if the operator is awake (restarting or about to react).
      // Otherwise, each poll or lease renewal would repeat the whole wait for a workload that never becomes ready.
      if (deadlineMs === undefined || this.operator.isAwake) deadlineMs = this.run.cluster.now + SETTLE_TIMEOUT_MS
      this.awaitQuietCluster(deadlineMs)
    } while (this.wakeUp(sleepMs, restarts === 'always'))
  }

  /** @param deadlineMs The simulated time after which unready workloads are no longer waited for. */
  private awaitQuietCluster(deadlineMs: number): void {
    const { cluster } = this.run
    const isStarting = (): boolean => listWorkloads(cluster).some(({ problem }) => problem !== undefined)
    do {
      this.operator.lastActivityAtMs = cluster.now
      awaitQuiet(cluster.clock, {
        quietMs: QUIET_PERIOD_MS,
        withinMs: SETTLE_TIMEOUT_MS,
        findLastActivityMs: () => this.operator.lastActivityAtMs,
        isBusy: () => this.operator.isAwake,
      })
    } while (cluster.now < deadlineMs && isStarting())
  }

  /** Gives the operator more time when the test is about to fail. Returns whether it has more work. */
  awaitLateWork(): boolean {
    const { beforeFailureMs, slowRetryMs, restarts } = this.pacing
    const { idleness, wakeUpRestarts } = this.operator
    if (slowRetryMs === undefined || !idleness.hasFailedRequest)
      return this.wakeUp(beforeFailureMs, restarts === 'always')
    // A restart stays pending throughout the long wait, so that its late work is not taken for a retry.
    const restartsFirst = restarts === 'always' || (restarts === 'before-slow-retry' && !wakeUpRestarts.isPending)
    if (restartsFirst && this.wakeUp(beforeFailureMs, true)) return true
    // A restart cannot always replace this wait: kopf stores the time of its next try in the object.
    return this.wakeUp(beforeFailureMs, true, slowRetryMs)
  }

  /**
   * Waits for the operator's timers, and may then restart it to force a reconcile. Returns whether it has more work.
   *
   * @param minWaitMs Unlike `sleepMs`, this wait is not shortened after a restart.
   */
  private wakeUp(sleepMs: number, mayRestart: boolean, minWaitMs = 0): boolean {
    const { idleness, wakeUpRestarts } = this.operator
    if (this.wakeups.size >= MAX_AWAITED_REQUEUES) {
      const message = `The operator's timers kept causing changes, so after ${MAX_AWAITED_REQUEUES} changes the test stopped waiting for the operator to finish.`
      this.run.diagnostics.require(message, {
        id: 'operator-busy',
        property: 'the operator comes to rest',
        message,
        why: 'The operator never became idle, so the test may have judged a state that was not final.',
        fix: 'make the operator write only when the desired state differs from the present one.',
      })
      return false
    }
    const afterRestartMs = Math.max(WAIT_AFTER_RESTART_MS, idleness.longestSleepMs * TIMER_WAIT_FACTOR)
    const timerWaitMs = wakeUpRestarts.isPending ? Math.min(sleepMs, afterRestartMs) : sleepMs
    const retryWaitMs = idleness.expectsRetry ? this.pacing.retryMs : 0
    const { lastChangeAt } = idleness
    if (this.operator.awaitTimers(lastChangeAt + Math.max(timerWaitMs, retryWaitMs, minWaitMs))) {
      if (this.operator.isAwake) this.wakeups.add(lastChangeAt)
      return true
    }
    wakeUpRestarts.noteSilence()
    if (!mayRestart || !wakeUpRestarts.beginRestart()) return false
    this.operator.process.kill('restarted in place of waiting for its timers')
    return true
  }
}
