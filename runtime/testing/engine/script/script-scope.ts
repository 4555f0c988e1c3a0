import { findScriptClock } from '#runtime/actor-system/drivers/rxjs-scheduler'
import { withRefusalListener } from '#runtime/actor-system/engines/reentry'
import { type ClockScope, withScriptClock } from '#runtime/actor-system/engines/xstate/script-clock'
import type { Cluster } from '#runtime/cluster/cluster'

/**
 * Returns a function that calls a part of a test. Meanwhile `Date` and RxJS have the cluster's simulated clock, unless the
 * cluster is real or has an external operator. A call that the simulator forbids ends the run, even if the test catches
 * the error.
 */
export function createScriptScope(cluster: Cluster): <T>(code: () => T) => T {
  const findClock = createClockFinder(cluster)
  return (code) => withRefusalListener(cluster.clock.reportError, () => withScriptClock(findClock, code))
}

/** Returns a function that gives the clock of a test on `cluster`, or undefined while that test has the real time. */
export function createClockFinder({ system, clock }: Cluster): ClockScope['findClock'] {
  // Conditions also run on forks, whose time they must see, as they do through a handle.
  const findTestedSystem = system.lineage.createResolver()
  // The script itself attaches an operator, so the peer is looked up at each read.
  return () => (clock.peer === undefined ? findScriptClock(findTestedSystem()) : undefined)
}
