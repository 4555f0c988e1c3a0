import type { SimulationPace } from '#runtime/actor-system/drivers/pacing'
import { readRealTimeMs } from '#runtime/actor-system/engines/xstate/simulated-date'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'

/** The approximate simulated time from power-on until the cluster is ready. */
const BOOT_DURATIONS_MS = { apiOnly: 500, default: 7_000, systemPods: 17_000 }

/**
 * Adds the defaults of `orrery serve`. The clock is aligned with the wall clock so that object ages are correct.
 * Lockstep mode keeps the fixed epoch, to stay deterministic.
 */
export function toLiveClusterOptions(options: ClusterOptions, speed: SimulationPace): ClusterOptions {
  const bootMs = BOOT_DURATIONS_MS[options.apiOnly ? 'apiOnly' : options.systemPods ? 'systemPods' : 'default']
  const epoch = Math.floor((readRealTimeMs() - bootMs) / 1_000) * 1_000
  return { strict: false, ...(speed === 'lockstep' ? {} : { epoch }), ...options }
}
