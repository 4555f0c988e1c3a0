import type { Cluster } from '#cluster/cluster'
import { withRefusalListener } from '#runtime/engines/reentry'
import { withScriptDate } from '#runtime/engines/xstate/virtual-globals'

/**
 * Returns a function that calls a part of a test. Meanwhile `Date` is the cluster's virtual clock, unless the cluster
 * is real or has an external operator. A call that the simulator forbids ends the run, even if the test catches the
 * error.
 */
export function createScriptScope({ system, clock }: Cluster): <T>(code: () => T) => T {
  // Conditions also run on forks, whose time they must see, as they do through a handle.
  const findTestedSystem = system.lineage.createResolver()
  // The script itself attaches an operator, so the peer is looked up at each read.
  const readClock = () => (clock.peer === undefined ? findTestedSystem().wallClockMs : undefined)
  return (code) => withRefusalListener(clock.reportError, () => withScriptDate(readClock, code))
}
