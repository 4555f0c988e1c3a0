/** Warns of a real timer in a scenario, a subscriber or a model's synchronous function. It cannot fire in simulated time. */
import type { Monitor, RunContext } from '../run-context.ts'

export function monitorRealTimers({ cluster, names, diagnostics }: RunContext): Monitor {
  // The code that has prepared the cluster may have waited for its timers.
  cluster.system.observerTimers.realTimerCalls.clear()
  return {
    finish() {
      const calls = new Set(names.clusters.flatMap(({ system }) => [...system.observerTimers.realTimerCalls]))
      for (const name of calls) {
        diagnostics.warn({
          id: `unused-code:${name}`,
          message: `The test called ${name}, whose callback does not run while simulated time passes.`,
          why: `${name} waits in real time, so whatever the callback does or checks is not part of the test.`,
          fix: "to act later, call run('30s') and then act. In a subscriber, use timer() or interval() of RxJS, which follow simulated time.",
        })
      }
    },
  }
}
