/** The fault scenarios of a controller convergence test. */

import { type Address, deriveRandom } from '#actor-model/contract'
import type { Fault } from '#runtime/faults/kinds'
import {
  listReflectorAddresses,
  CONTROLLER_MANAGER_ADDRESS as MANAGER,
  PRIMARY_APISERVER as PRIMARY,
  type ReflectorApiServerChoice,
  SECONDARY_APISERVER as SECONDARY,
} from './test-cluster.ts'
import type { ConvergenceTest } from './types.ts'

/** Its `start` is in milliseconds from the start of the scenario. Default 0. */
type TimedFault = Fault & { readonly start?: number }

export interface ConvergenceFaultScenario {
  readonly name: string
  /** Default `'primary'`. */
  readonly reads?: ReflectorApiServerChoice
  readonly faults: readonly TimedFault[]
}

export const CRASH: TimedFault = { kind: 'crash', process: MANAGER }
const hold = (address: Address, start: number, duration: number): TimedFault => ({
  kind: 'stale-cache',
  address,
  start,
  duration,
})

/** Scenarios that can start after any step of the controller. */
export const PER_STEP_FAULT_SCENARIOS: readonly ConvergenceFaultScenario[] = [
  { name: 'controller crashes', faults: [CRASH] },
  { name: 'controller crashes again after its restart', faults: [CRASH, { ...CRASH, start: 19_000 }] },
  { name: 'API server crashes with requests in flight', faults: [{ kind: 'crash', process: PRIMARY }] },
  { name: 'connection to the API server is reset', faults: [{ kind: 'reset', from: 'manager', to: 'cp-1' }] },
  {
    name: 'API server is down for 20 s, so changes go unobserved',
    faults: [{ kind: 'stop', process: PRIMARY, duration: 20_000 }],
  },
  {
    name: 'responses arrive after the request timeout',
    faults: [{ kind: 'pause', process: PRIMARY, duration: 70_000 }],
  },
  { name: 'controller is paused for 30 s', faults: [{ kind: 'pause', process: MANAGER, duration: 30_000 }] },
  {
    name: 'controller crashes and relists from an API server that lags',
    reads: 'secondary',
    faults: [hold(SECONDARY, 0, 26_000), { ...CRASH, start: 1_500 }],
  },
]

const RESYNC_TIMES_MS = [3_000, 6_000, 10_000, 15_000, 25_000, 40_000]

/**
 * Creates the scenarios that start together with the controller: duplicated, delayed and reordered watch events.
 *
 * @param orderings The most seeds with which each kind of reordering is tried. Default: all.
 */
export function createContinuousFaultScenarios(
  test: ConvergenceTest,
  orderings?: number,
): readonly ConvergenceFaultScenario[] {
  const reflectors = listReflectorAddresses(test)
  const address = `${test.controller.descriptor.name}-controller/manager`
  const resyncs = RESYNC_TIMES_MS.map((start): TimedFault => ({ kind: 'resync', address, start }))
  return [
    {
      name: 'every informer event is delivered twice',
      faults: [{ kind: 'duplicate-events', process: MANAGER }, ...resyncs],
    },
    ...reflectors.map((reflector) => ({
      name: `${reflector.split('/').at(-1)} watch events are delayed`,
      faults: [hold(reflector, 3_000, 15_000)],
    })),
    ...[1, 2, 3].slice(0, orderings).map((seed) => ({
      name: `resources are reordered (${seed})`,
      faults: reflectors.flatMap((reflector) => delayWatchesRandomly(seed, reflector)),
    })),
    ...[1, 2].slice(0, orderings).map((seed) => ({
      name: `two API servers are reordered (${seed})`,
      reads: 'both' as const,
      faults: [...delayWatchesRandomly(seed, SECONDARY), ...delayWatchesRandomly(seed + 7, PRIMARY)],
    })),
    {
      name: 'controller reads from an API server that lags',
      reads: 'secondary',
      faults: delayWatchesRandomly(5, SECONDARY),
    },
  ]
}

const WATCH_DELAY_ROUNDS = 14
const MAX_PHASE_MS = 3_000

/** Repeatedly holds and releases an actor's watch events for random periods, for about 40 seconds in total. */
function delayWatchesRandomly(seed: number, address: Address): readonly TimedFault[] {
  let endMs = 1_000
  return Array.from({ length: WATCH_DELAY_ROUNDS }, (_, round) => {
    const start = endMs + (deriveRandom(seed, address, round, 'free') % MAX_PHASE_MS)
    endMs = start + (deriveRandom(seed, address, round, 'held') % MAX_PHASE_MS)
    return hold(address, start, endMs - start)
  })
}
