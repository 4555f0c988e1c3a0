/** The look-ahead of one run: after the script, time advances through the pending timers to find late failures. */
import { toMilliseconds } from '#actor-model/options/duration'
import { prepareTrafficForLookAhead } from '../coverage/traffic.ts'
import { ClockSampler } from '../evaluation/clock-sampler.ts'
import type { RunContext } from '../run-context.ts'
import { countStartedFaults } from '../waiting/settle-period.ts'
import type { BudgetUsage } from './budget.ts'
import { checkDeadlines } from './deadlines.ts'
import { canLookAhead, type LookAheadOptions, lookAhead } from './look-ahead.ts'
import { type LookAheadPlan, planLookAhead } from './plan.ts'

export class LookAheadPhase {
  /** The simulated time at which the phase began to advance time. Undefined before that, and if it advances none. */
  startMs: number | undefined
  private readonly run: RunContext
  private earlierUsage: BudgetUsage | undefined

  constructor(run: RunContext) {
    this.run = run
  }

  /**
   * Advances time through the timers that `options.follows` selects, before the phase begins. A systematic search thus
   * lets requeues fire before it compares final states. The time and the steps count towards the phase's budget.
   */
  advanceEarly(options: LookAheadOptions): void {
    const { cluster } = this.run
    const { internals } = cluster.system
    const startMs = internals.now
    const startSteps = internals.steps
    lookAhead(cluster, options)
    this.earlierUsage = { simulatedMs: internals.now - startMs, steps: internals.steps - startSteps }
  }

  /**
   * Advances time as far as `planLookAhead` says, which may be not at all, while the conditions are still checked.
   * Stores how far it got in the run's diagnostics.
   *
   * @param minMs How far to go even without an `always`, unless the option `lookAhead` is shorter.
   * @param onStart Is called just before time advances.
   */
  complete(minMs: number, onStart?: (run: RunContext, plan: LookAheadPlan) => void): void {
    const { cluster, options, conditions, diagnostics, generatedFaults } = this.run
    const limit = options.lookAhead
    const plan = planLookAhead({
      isRealCluster: cluster.real !== undefined,
      canFastForward: canLookAhead(cluster),
      hasActiveAlways: conditions.hasActiveAlways,
      limitMs: limit === undefined ? undefined : toMilliseconds(limit),
      minMs,
    })
    if (plan.extent === 'none') return
    if (plan.extent !== 'report-only') {
      prepareTrafficForLookAhead(cluster, plan.keepsTraffic)
      this.startMs = cluster.now
      onStart?.(this.run, plan)
    }
    // A `lookAhead` that the user has set is followed in full.
    if (this.startMs !== undefined && limit === undefined)
      conditions.sampler = new ClockSampler(cluster.clock, cluster.system.idle, () => conditions.listClockReaders())
    const { sampler } = conditions
    const earlierFaultCount = countStartedFaults(cluster)
    const endMs = plan.extent === 'minimum' ? cluster.now + minMs : Infinity
    let result = lookAhead(cluster, {
      limit,
      minMs,
      isDone: () => cluster.clock.now >= endMs,
      hasGeneratedFaults: generatedFaults.fired.length > 0,
      earlierUsage: this.earlierUsage,
      limitSkip: sampler?.limitSkip,
    })
    // A request or a timer has triggered a fault, which must run to its end, and may leave the status stale.
    if (countStartedFaults(cluster) > earlierFaultCount) conditions.settle()
    this.run.verify()
    if (this.startMs !== undefined && limit === undefined) result = checkDeadlines(this.run, this.startMs, result)
    sampler?.resolveDoubts()
    conditions.sampler = undefined
    diagnostics.lookAhead = result
  }
}
