/**
 * Replays kubelet scenarios. A scenario matches if the pod states, the intervals between them and the Events agree with
 * the recorded run, or with the second run in `stability.jsonl`.
 */

import { join } from 'node:path'
import {
  createCaseFamily,
  createUnreplayableOutcome,
  type RecordingFamily,
  type ReplayOptions,
  type ReplayOutcome,
} from '../family.ts'
import { readJsonLines } from '../recording-files.ts'
import { SEARCH_BUDGET } from '../search-budget.ts'
import {
  diffPodStateSequences,
  extractRecordedRuns,
  type KubeletRerunRecord,
  type PodStateDifference,
  type RecordedKubeletRun,
} from './intervals.ts'
import { NODE_SEQUENCE } from './pod-summary.ts'
import {
  findUnsupportedScenarioFeatures,
  type KubeletObservations,
  type KubeletScenario,
  KubeletScenarioReplay,
} from './scenario.ts'

const BUDGET = SEARCH_BUDGET.kubelet

/** What a search varies. */
interface KubeletRunParameters {
  readonly seed: number
  readonly phaseMs: number
  readonly reseeds: readonly (readonly [atSeconds: number, salt: number])[]
}

export const createKubeletFamily = (file: string): RecordingFamily =>
  createCaseFamily(
    'node',
    `kubelet/${file}`,
    (folder) => {
      const secondRuns = readJsonLines<KubeletRerunRecord>(join(folder, 'node/kubelet/stability.jsonl')) ?? []
      return readJsonLines<KubeletScenario>(join(folder, 'node/kubelet', `${file}.jsonl`))?.map((scenario) => ({
        name: scenario.name,
        scenario,
        stability: secondRuns.find(({ name }) => name === scenario.name),
      }))
    },
    ({ scenario, stability }, options) => replayScenario(scenario, stability, options),
  )

/**
 * Returns the outcome with the fewest differences over all seeds. The pod workers' jittered waits (10 to 15 s) are not
 * recorded, so a diverging run is retried with new jitter from its last matching state.
 */
function replayScenario(
  scenario: KubeletScenario,
  stability: KubeletRerunRecord | undefined,
  { skipSearch, matchingRuns }: ReplayOptions,
): ReplayOutcome {
  const { name } = scenario
  const unsupported = findUnsupportedScenarioFeatures(scenario)
  if (unsupported.length > 0) return createUnreplayableOutcome(name, `unsupported: ${unsupported.join(', ')}`)
  const runs = extractRecordedRuns(scenario, stability)
  const isMatch = (actual: KubeletObservations): boolean =>
    runs.some((run) => diffKubeletRun(actual, scenario, run).length === 0)
  const likelyRun = matchingRuns?.[name] as KubeletRunParameters | undefined
  if (likelyRun !== undefined && isMatch(repeatRun(scenario, likelyRun)))
    return { name, differences: [], searched: true, matchingRun: likelyRun }
  let fewestDifferences: readonly string[] | undefined
  for (const run of runs)
    for (const [seed, phaseMs] of BUDGET.starts) {
      const start = KubeletScenarioReplay.create(scenario, seed, phaseMs)
      const actual = start.fork().runToEnd()
      if (fewestDifferences === undefined) {
        if (isMatch(actual)) return { name, differences: [] }
        if (skipSearch.includes(name)) return { name, differences: diffKubeletRun(actual, scenario, run) }
      }
      const differences = searchJitter(start, actual, scenario, run)
      const matchingRun: KubeletRunParameters = { seed, phaseMs, reseeds: start.reseeds }
      if (differences.length === 0) return { name, differences, searched: true, matchingRun }
      if (fewestDifferences === undefined || differences.length < fewestDifferences.length)
        fewestDifferences = differences
    }
  return { name, differences: fewestDifferences ?? [], searched: true }
}

function repeatRun(scenario: KubeletScenario, { seed, phaseMs, reseeds }: KubeletRunParameters): KubeletObservations {
  const replay = KubeletScenarioReplay.create(scenario, seed, phaseMs)
  for (const [atSeconds, salt] of reseeds) replay.scheduleReseed(atSeconds, salt)
  return replay.runToEnd()
}

function searchJitter(
  start: KubeletScenarioReplay,
  first: KubeletObservations,
  scenario: KubeletScenario,
  run: RecordedKubeletRun,
): readonly string[] {
  let actual = first
  for (let waits = 0; waits < BUDGET.waits; waits++) {
    const next = findEarliestDifference(actual, scenario, run)
    if (next === undefined) break
    const salt = findMatchingSalt(start, next, scenario, run)
    if (salt === undefined) break
    start.scheduleReseed(next.matchedUntil - RESEED_LEAD_SECONDS, salt)
    actual = start.fork().runToEnd()
  }
  return diffKubeletRun(actual, scenario, run)
}

/** Finds a random salt with which the next pod state matches the recording. */
function findMatchingSalt(
  start: KubeletScenarioReplay,
  { matchedUntil, expectedAt }: PodStateDifference,
  scenario: KubeletScenario,
  run: RecordedKubeletRun,
): number | undefined {
  const before = start.fork().advanceTo(matchedUntil - RESEED_LEAD_SECONDS)
  for (let salt = 1; salt <= BUDGET.drawsPerWait; salt++) {
    const candidate = before
      .fork()
      .reseedPodWorkers(salt)
      .advanceTo(expectedAt + LOOKAHEAD_SECONDS).observations
    const difference = findEarliestDifference(candidate, scenario, run)
    if (difference === undefined || difference.matchedUntil > matchedUntil + RESEED_LEAD_SECONDS) return salt
  }
  return undefined
}
/** A pod worker picks its next wait shortly before the preceding state is observed. */
const RESEED_LEAD_SECONDS = 0.6
const LOOKAHEAD_SECONDS = 3

/** Returns the earliest difference across all pods. */
function findEarliestDifference(
  actual: KubeletObservations,
  scenario: KubeletScenario,
  run: RecordedKubeletRun,
): PodStateDifference | undefined {
  const [first] = diffPodStates(actual, scenario, run).toSorted((a, b) => a.matchedUntil - b.matchedUntil)
  return first
}

const listPodNames = ({ pods }: KubeletScenario): readonly string[] =>
  pods.map(({ manifest }) => manifest.metadata.name)

const diffPodStates = (
  actual: KubeletObservations,
  scenario: KubeletScenario,
  run: RecordedKubeletRun,
): readonly (PodStateDifference & { readonly pod: string })[] =>
  [...listPodNames(scenario), NODE_SEQUENCE].flatMap((pod) => {
    const difference = diffPodStateSequences(actual.sequences[pod] ?? [], run.sequences[pod] ?? [])
    return difference === undefined ? [] : [{ ...difference, pod }]
  })

export const diffKubeletRun = (
  actual: KubeletObservations,
  scenario: KubeletScenario,
  run: RecordedKubeletRun,
): readonly string[] => [
  ...diffPodStates(actual, scenario, run).map(({ pod, text }) => `${pod}: ${text}`),
  ...diffEvents(actual.events.map(normalizeEventText), run.events.map(normalizeEventText)),
]

function diffEvents(actual: readonly string[], expected: readonly string[]): readonly string[] {
  const [actualCounts, expectedCounts] = [countOccurrences(actual), countOccurrences(expected)]
  return [...new Set([...expectedCounts.keys(), ...actualCounts.keys()])].flatMap((text) => {
    const [a = 0, b = 0] = [actualCounts.get(text), expectedCounts.get(text)]
    return a === b ? [] : [`event ${text}: ${a} times, not ${b} times`]
  })
}
function countOccurrences(events: readonly string[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const text of events) counts.set(text, (counts.get(text) ?? 0) + 1)
  return counts
}

/** Masks IDs, addresses and durations, which vary between runs. */
const normalizeEventText = (text: string): string =>
  text
    .replace(/<(podIP|nodeIP|bridgeIP)(:\d+)?>/g, '<ip>')
    .replace(/<(uid|id|digest|hash|rand):\d+>/g, '<id>')
    .replace(/\b\d+\.\d+\.\d+\.\d+\b/g, '<ip>')
    .replace(/\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/g, '<id>')
    .replace(/\b[0-9a-f]{64}\b/g, '<id>')
    .replace(/\bin \d[\w.µ]*s? \([\w.µ]+ including waiting\)/g, 'in <time>')
    .replace(/\bin \d[\w.µ]*s\b/g, 'in <time>')
