/** Shows that a run is still waiting, although it blocks the thread. */
import { isatty } from 'node:tty'
import { formatSimulatedTime } from '#actor-model/options/duration'
import type { Cluster } from '#runtime/cluster/cluster'
import { isReady } from '#runtime/cluster-state/queries/views'
import { printErrorLineSync } from '../../output/terminal.ts'

const TERMINAL_INTERVAL_MS = 10_000
const LOG_INTERVAL_MS = 60_000

/** Prints a line after ten seconds, and then every ten seconds on a terminal, and every minute in a log. */
export function showProgress({ clock, reader }: Cluster, describePosition: () => string): void {
  const intervalMs = isatty(2) ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS
  let dueMs = TERMINAL_INTERVAL_MS
  clock.addObserver(() => {
    if (clock.now < dueMs) return
    const elapsedMs = clock.now - (clock.now % 1_000)
    dueMs = elapsedMs + intervalMs
    const pods = reader.list('pods')
    const time = formatSimulatedTime(elapsedMs).replace('.000', '')
    printErrorLineSync(
      `  ${time}  ${describePosition()}; ${pods.filter(isReady).length} of ${pods.length} pods are ready`,
    )
  })
}
