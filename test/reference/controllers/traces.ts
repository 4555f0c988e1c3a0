/** Replays recorded controller scenarios, with one family per category. */
import { join } from 'node:path'
import { builtInControllers } from '#machines/control-plane/kube-controller-manager/controllers/index'
import { createUnreplayableOutcome, type RecordingFamily, type ReplayOutcome, summarizeOutcomes } from '../family.ts'
import { listBaseNames, readJsonFile } from '../recording-files.ts'
import { diffTimelines, type TraceDifference } from './compare.ts'
import { normalizeTimeline } from './normalize.ts'
import { ControllerTraceReplay } from './replay.ts'
import { generateReplayParameters, type ReplayParameters } from './search.ts'
import { loadTimingComparators, type TimingComparator } from './timings.ts'
import { buildRecordedTimeline, type ControllerTrace, type ScenarioTimeline } from './trace.ts'

/** The modelled writers. A trace with any other writer cannot be replayed. */
const MODELLED_WRITERS: ReadonlySet<string> = new Set([
  'kube-scheduler',
  'kube-controller-manager',
  ...builtInControllers.map(({ descriptor: { name, serviceAccount } }) => serviceAccount ?? `${name}-controller`),
])

export const createControllerTraceFamily = (category: string): RecordingFamily => ({
  area: 'controllers',
  family: `traces/${category}`,
  replay(folder, { skipSearch, matchingRuns, isSelected = () => true }) {
    const path = join(folder, 'controllers', 'traces', category)
    const delays = loadTimingComparators(folder)
    const names = listBaseNames(path, '.json').filter(isSelected)
    const outcomes = names.map((name): ReplayOutcome => {
      try {
        const trace = readJsonFile<ControllerTrace>(join(path, `${name}.json`)) as ControllerTrace
        const unmodelled = findUnmodelledWriters(trace)
        if (unmodelled.length > 0) return createUnreplayableOutcome(name, `not modelled: ${unmodelled.join(', ')}`)
        const { run, searched, differences } = findBestReplay(trace, delays(trace), {
          maxRuns: skipSearch.includes(name) ? 1 : UNLIMITED_RUNS,
          likelyRun: matchingRuns?.[name] as ReplayParameters | undefined,
        })
        const matchingRun = searched && differences.length === 0 ? run : undefined
        return { name, differences: differences.map(({ text }) => text), searched, matchingRun }
      } catch (error) {
        return createUnreplayableOutcome(name, error)
      }
    })
    return summarizeOutcomes('controllers', `traces/${category}`, outcomes)
  },
})

const findUnmodelledWriters = ({ requests }: ControllerTrace): readonly string[] =>
  [...new Set(requests.map(([, component]) => component))]
    .filter((component) => !MODELLED_WRITERS.has(component))
    .sort()

const UNLIMITED_RUNS = Number.POSITIVE_INFINITY

export interface ReplaySearchResult {
  readonly run: ReplayParameters
  /** False for the first run. */
  readonly searched: boolean
  readonly differences: readonly TraceDifference[]
}
interface ReplaySearchOptions {
  readonly maxRuns?: number
  /** A run to try before the search. */
  readonly likelyRun?: ReplayParameters | undefined
}
/** Returns the first run that matches the trace, or else the run with the fewest differences. */
export function findBestReplay(
  trace: ControllerTrace,
  delays: TimingComparator,
  { maxRuns = UNLIMITED_RUNS, likelyRun }: ReplaySearchOptions = {},
): ReplaySearchResult {
  const expected = normalizeTimeline(buildRecordedTimeline(trace))
  if (likelyRun !== undefined && replayAndDiff(trace, likelyRun, expected, delays).length === 0)
    return { run: likelyRun, searched: true, differences: [] }
  const runs = generateReplayParameters(trace)
  let next = runs.next()
  let best: ReplaySearchResult | undefined
  for (let tries = 0; next.done !== true && tries < maxRuns; tries++) {
    const run = next.value
    const attempt = { run, searched: tries > 0, differences: replayAndDiff(trace, run, expected, delays) }
    if (attempt.differences.length === 0) return attempt
    if (best === undefined || attempt.differences.length < best.differences.length) best = attempt
    next = runs.next(attempt)
  }
  return best as ReplaySearchResult
}

function replayAndDiff(
  trace: ControllerTrace,
  run: ReplayParameters,
  expected: ScenarioTimeline,
  delays: TimingComparator,
): readonly TraceDifference[] {
  try {
    const replay = new ControllerTraceReplay(trace, run)
    const actual = normalizeTimeline(replay.run(), replay.epoch)
    return [...replay.stepMismatches.map((text) => ({ text })), ...diffTimelinesAndDelays(actual, expected, delays)]
  } catch (error) {
    return [{ text: String((error as Error).stack).slice(0, 400) }]
  }
}
/** Compares two normalized timelines, including the delays listed in timings.json. */
export const diffTimelinesAndDelays = (
  actual: ScenarioTimeline,
  expected: ScenarioTimeline,
  delays: TimingComparator,
): readonly TraceDifference[] => [
  ...diffTimelines(actual, expected, delays.toleranceSeconds),
  ...delays.diff(actual, expected),
]
