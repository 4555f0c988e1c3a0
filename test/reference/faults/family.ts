import { join } from 'node:path'
import { createCaseFamily, type RecordingFamily, type ReplayOptions, type ReplayOutcome } from '../family.ts'
import { readJsonFile } from '../recording-files.ts'
import { SEARCH_BUDGET } from '../search-budget.ts'
import { compareObservations } from './compare.ts'
import type { FaultRecording, Observations } from './recording.ts'
import { replayExperiment } from './replay.ts'

function extractObservations({ series, commands, lost }: FaultRecording): Observations {
  const totals = Object.entries(lost).map(([service, periods]) => {
    const total = periods.reduce((sum, [, , count]) => sum + count, 0)
    return [service, total] as const
  })
  return { series, commands, lost: Object.fromEntries(totals) }
}

function replayRecording(recording: FaultRecording, { skipSearch }: ReplayOptions): ReplayOutcome {
  const { name, experiment } = recording
  const real = extractObservations(recording)
  const seeds = skipSearch.includes(name) ? 1 : SEARCH_BUDGET.faults.seeds
  const runs: Observations[] = []
  for (let seed = 1; seed <= seeds; seed++) {
    runs.push(replayExperiment(experiment, seed))
    if (compareObservations(real, runs).length === 0) break
  }
  // A seed that has not run could make an ignored difference count.
  const hasRunAllSeeds = runs.length === SEARCH_BUDGET.faults.seeds
  const differences = compareObservations(real, runs).filter(({ isIgnored }) => !(isIgnored && hasRunAllSeeds))
  return { name, differences: differences.map(({ text }) => text), searched: runs.length > 1 }
}

/** An experiment takes seconds, so each is a family that `--only` can select, such as `ordinary/reboot`. */
export function createFaultFamily(path: string): RecordingFamily {
  const read = (folder: string) => {
    const recording = readJsonFile<FaultRecording>(join(folder, 'faults', `${path}.json`))
    return recording && [recording]
  }
  return createCaseFamily('faults', path, read, replayRecording)
}
