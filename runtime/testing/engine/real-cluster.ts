/**
 * What a run on a real cluster does at its start and its end. These functions do nothing in a simulation. The `mirror`
 * is the local copy of a real cluster's objects, which watches keep current.
 */
import { getClusterObservers } from '#runtime/faults/observers'
import type { RunContext } from './run-context.ts'

/**
 * Ends the run if the real cluster has refused a call, such as a simulated fault, or has failed before the run began.
 * Otherwise a model's `setup` could catch that error, and the test would pass without its fault.
 */
export function endOnEarlierRefusal(run: RunContext): undefined {
  const refusal = run.cluster.reader.mirror?.firstError
  if (refusal !== undefined) run.end(refusal)
}

/**
 * Stops the test's traffic, and waits for the requests that are in flight. A real cluster has no look-ahead, so
 * `always('no request fails', …)` would otherwise pass although the last request hangs.
 */
export function finishRealTraffic({ cluster }: RunContext): void {
  for (const traffic of getClusterObservers(cluster.system).realTraffic.values()) traffic.finish()
}

/**
 * Makes a passed or failed run inconclusive if the connection was lost. A watch that has silently stopped shows no
 * change, so an `always` would pass and an `eventually` would fail, whatever the cluster did.
 */
export function confirmConnection(run: RunContext): void {
  const isAlreadyUndecided = run.hasEnded && !run.diagnostics.hasFailure
  if (isAlreadyUndecided) return
  try {
    run.cluster.reader.mirror?.confirmConnection()
  } catch (error) {
    run.replaceEnding(error)
  }
}
