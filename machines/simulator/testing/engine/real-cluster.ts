/** What a run on a real cluster does at its start and its end. These functions do nothing in a simulation. */
import { getClusterObservers } from '#faults/observers'
import type { RunContext } from './run-context.ts'

/**
 * Ends the run if the real cluster has refused a call before the run began. Otherwise a model's `setup` could catch the
 * refusal of a simulated fault, and the path would pass without that fault.
 */
export function endOnEarlierRefusal(run: RunContext): void {
  const refusal = run.cluster.reader.mirror?.firstError
  if (refusal !== undefined) run.end(refusal)
}

/** Waits for the requests that are in flight, and checks that the cluster was connected up to the end of the run. */
export function finishOnRealCluster(run: RunContext): void {
  run.execute(() => finishTraffic(run))
  confirmConnection(run)
}

/** A real cluster has no look-ahead, in which a request that hangs at the end of the script would fail. */
function finishTraffic({ cluster }: RunContext): void {
  for (const traffic of getClusterObservers(cluster.system).realTraffic.values()) traffic.finish()
}

/**
 * Makes a passed or failed run inconclusive if the connection was lost. A watch that has silently stopped shows no
 * change, so an `always` would pass and an `eventually` would fail, whatever the cluster did.
 */
function confirmConnection(run: RunContext): void {
  const isAlreadyUndecided = run.hasEnded && !run.diagnostics.hasFailure
  if (isAlreadyUndecided) return
  try {
    run.cluster.reader.mirror?.confirmConnection()
  } catch (error) {
    run.replaceEnding(error)
  }
}
