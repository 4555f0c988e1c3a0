/** Explores a machine with the events that it receives in simulated clusters. */

import { UsageError } from '#actor-model/options/usage-error'
import type { MachineCatalogEntry } from '#machines/catalogue'
import { GuidedSearch } from './guided-search.ts'
import { recordSamples, type SampleRun } from './record.ts'
import { BUILT_IN_SAMPLE_RUNS } from './runs/index.ts'
import type { SearchSettings } from './search.ts'

/**
 * @param builtIn The machine's entry if it is built in. Its sample runs then come before the user's `runs`.
 * @throws {UsageError} When no run starts the machine.
 */
export function searchWithRecordedEvents(
  settings: SearchSettings,
  builtIn: MachineCatalogEntry | undefined,
  runs: readonly SampleRun[] = [],
): GuidedSearch {
  const { machine } = settings
  const guided = new GuidedSearch(settings, builtIn === undefined)
  if (builtIn !== undefined) {
    for (const run of BUILT_IN_SAMPLE_RUNS)
      if (run.machines.test(`${builtIn.component}/${machine.id}`) && !guided.hasReachedAllStates)
        guided.add(recordSamples(run))
    if (!guided.hasStarted)
      throw new Error(
        `No sample run starts the built-in machine ${machine.id}. In runtime/testing/graph/runs/index.ts, ` +
          `add a run that does, or let the "machines" of such a run match "${builtIn.component}/${machine.id}".`,
      )
  }
  for (const run of runs) guided.add(recordSamples(run))
  if (!guided.hasStarted)
    throw new UsageError(
      `${machine.id}: no entry of the option "runs" started this state machine, so its input and events could not be recorded. Add an entry { run: (cluster) => … } that spawns the machine.`,
    )
  guided.searchPairs()
  return guided
}
