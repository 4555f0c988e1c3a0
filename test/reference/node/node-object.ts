/**
 * Compares how a kubelet registers and maintains its Node: the content and time of each write in the first minute, the
 * Events, the Lease and its renewals, and the times of status writes in the first 19 minutes.
 *
 * The kubelet's jitter and the phases of the controllers' loops are not recorded, so several are tried and the best
 * match counts.
 */

import { join } from 'node:path'
import { type RecordingFamily, type ReplayOutcome, summarizeOutcomes } from '../family.ts'
import { readJsonFile } from '../recording-files.ts'
import { SEARCH_BUDGET } from '../search-budget.ts'
import { diffWithPlaceholders, type JsonValue } from './matching.ts'
import {
  createClusterWithoutNode,
  type NodeRegistrationRun,
  type NodeWrite,
  type ObservedNodeEvent,
  type RecordedNodeConfig,
  runNodeRegistration,
} from './registration.ts'

export interface NodeRegistrationRecording {
  readonly registration: readonly NodeWrite[]
  readonly events: readonly ObservedNodeEvent[]
  readonly lease: {
    readonly object: JsonValue
    readonly renewals_t: readonly number[]
    readonly intervals: readonly number[]
  }
  readonly nodeStatusWrites_t: readonly number[]
}

const FAMILY = 'node-object/registration'
const BUDGET = SEARCH_BUDGET.nodeRegistration
const SEEDS = Array.from({ length: BUDGET.seeds }, (_, i) => 1 + i)
/** The node lifecycle controller runs every 5 s. */
const PHASES_MS = Array.from({ length: BUDGET.phases }, (_, i) => (i * 5_000) / BUDGET.phases)
/** The tolerance for writes and Events in the first minute, which depend only on the controller's timers. */
const TOLERANCE_SECONDS = 0.5
const REGISTRATION_SECONDS = 60
const REPORT_SECONDS = 300
/** The variation of the total jitter over 30 status periods, each up to 0.4 s longer than nominal. */
const REPORT_SPREAD_SECONDS = 1
/** The minimum and maximum period of the jittered node status loop. */
const STATUS_PERIOD_SECONDS = [10, 10.4] as const
const IMAGE_CACHE_PERIOD_SECONDS = 30
/** How long before a recorded image update the replay pulls an image. */
const PULL_LEAD_SECONDS = 15

export const nodeRegistrationFamily: RecordingFamily = {
  area: 'node',
  family: FAMILY,
  replay(folder) {
    const recorded = readJsonFile<NodeRegistrationRecording>(join(folder, 'node/node-object/registration.json'))
    return recorded === undefined ? undefined : summarizeOutcomes('node', FAMILY, findBestOutcomes(recorded))
  },
}

const countUnmatched = (outcomes: readonly ReplayOutcome[]): number =>
  outcomes.filter(({ differences }) => differences.length > 0).length

function findBestOutcomes(recorded: NodeRegistrationRecording): readonly ReplayOutcome[] {
  let bestOutcomes: readonly ReplayOutcome[] | undefined
  for (const actual of generateNodeRegistrationRuns(recorded)) {
    const outcomes = compareNodeRegistration(actual, recorded)
    if (bestOutcomes === undefined || countUnmatched(outcomes) < countUnmatched(bestOutcomes)) bestOutcomes = outcomes
    if (countUnmatched(bestOutcomes) === 0) break
  }
  const [first] = generateNodeRegistrationRuns(recorded, [0])
  const firstRun = compareNodeRegistration(first as NodeRegistrationRun, recorded).filter(
    ({ differences }) => differences.length === 0,
  )
  return (bestOutcomes ?? []).map((outcome) => ({
    ...outcome,
    searched: !firstRun.some(({ name }) => name === outcome.name),
  }))
}

/** Yields one full run per seed, using the phase that best matches the first minute. */
export function* generateNodeRegistrationRuns(
  recorded: NodeRegistrationRecording,
  phasesMs = PHASES_MS,
): Generator<NodeRegistrationRun> {
  const nodeConfig = inferNodeConfig(recorded)
  const pulls = findImageUpdateTimes(recorded.nodeStatusWrites_t).map((t) => t - PULL_LEAD_SECONDS)
  const end = Math.max(...recorded.nodeStatusWrites_t, ...recorded.lease.renewals_t, REGISTRATION_SECONDS) + 12
  for (const seed of SEEDS) {
    const ready = createClusterWithoutNode(seed, nodeConfig)
    let best = { cluster: ready, unmatchedCount: Number.POSITIVE_INFINITY }
    for (const phase of phasesMs) {
      const cluster = ready.fork()
      cluster.run(`${phase}ms`)
      const outcomes = [...compareFirstMinute(runNodeRegistration(cluster.fork(), [], REGISTRATION_SECONDS), recorded)]
      const unmatchedCount = countUnmatched(outcomes)
      if (unmatchedCount < best.unmatchedCount) best = { cluster, unmatchedCount }
      if (unmatchedCount === 0) break
    }
    yield runNodeRegistration(best.cluster, pulls, end)
  }
}

function inferNodeConfig({ registration, events }: NodeRegistrationRecording): RecordedNodeConfig {
  const node = registration[0]?.object as unknown as {
    readonly metadata: { readonly labels: Readonly<Record<string, string>> }
    readonly status: { readonly capacity: Readonly<Record<string, string>> }
  }
  const isCustomLabel = (key: string): boolean => !/^(beta\.)?kubernetes\.io\//.test(key)
  const labels = Object.fromEntries(Object.entries(node.metadata.labels).filter(([key]) => isCustomLabel(key)))
  return { capacity: node.status.capacity, labels, cgroups: events.some(({ reason }) => reason === 'CgroupV1') ? 1 : 2 }
}

export function compareNodeRegistration(
  actual: NodeRegistrationRun,
  recorded: NodeRegistrationRecording,
): readonly ReplayOutcome[] {
  return [
    ...compareFirstMinute(actual, recorded),
    ...compareLease(actual, recorded),
    ...compareStatusReports(actual, recorded),
  ]
}

/** Compares the writes and Events of the first minute, in order. */
function* compareFirstMinute(
  actual: NodeRegistrationRun,
  { registration, events }: NodeRegistrationRecording,
): Generator<ReplayOutcome> {
  const actualWrites = actual.writes.filter(({ t }) => t < REGISTRATION_SECONDS)
  for (let i = 0; i < Math.max(actualWrites.length, registration.length); i++) {
    const [a, b] = [actualWrites[i], registration[i]]
    yield { name: `write ${i + 1}`, differences: diffWrites(a, b) }
  }
  const actualEvents = actual.events.filter(({ t }) => t < REGISTRATION_SECONDS)
  for (let i = 0; i < Math.max(actualEvents.length, events.length); i++)
    yield {
      name: `event ${i + 1} ${(events[i] ?? actualEvents[i])?.reason}`,
      differences: diffEvents(actualEvents[i], events[i]),
    }
}
function diffWrites(a: NodeWrite | undefined, b: NodeWrite | undefined): readonly string[] {
  if (a === undefined || b === undefined) return [`${formatValue(a)} is not ${formatValue(b)}`]
  const opDifferences = a.op === b.op ? [] : [`${a.op} is not ${b.op}`]
  return [
    ...opDifferences,
    ...diffTimes(a.t, b.t, TOLERANCE_SECONDS),
    ...diffWithPlaceholders(a.object, b.object),
    ...diffWithPlaceholders(a.patch, b.patch),
  ]
}
function diffEvents(a: ObservedNodeEvent | undefined, b: ObservedNodeEvent | undefined): readonly string[] {
  if (a === undefined || b === undefined) return [`${formatValue(a)} is not ${formatValue(b)}`]
  const fields = ['component', 'type', 'reason', 'message'] as const
  return [
    ...fields.flatMap((field) => diffWithPlaceholders(a[field], b[field], field)),
    ...diffTimes(a.t, b.t, TOLERANCE_SECONDS),
  ]
}
const diffTimes = (actual: number, expected: number, seconds: number): readonly string[] =>
  Math.abs(actual - expected) <= seconds ? [] : [`comes at ${actual.toFixed(2)} s, not at ${expected.toFixed(2)} s`]
const formatValue = (value: unknown): string => (value === undefined ? 'nothing' : JSON.stringify(value).slice(0, 200))

/** Compares the creation and renewals of the Lease. Intervals are jittered, so their bounds and mean are compared. */
function compareLease({ leases }: NodeRegistrationRun, { lease }: NodeRegistrationRecording): readonly ReplayOutcome[] {
  const [created, ...renewed] = leases
  const last = lease.renewals_t.at(-1) ?? 0
  const times = renewed.map(({ t }) => t).filter((t) => t <= last + 1)
  const actualIntervals = times.slice(1).map((t, i) => t - (times[i] as number))
  const expected = lease.intervals
  const bounds = [Math.min(...expected) - 0.1, Math.max(...expected) + 0.1] as const
  const outside = actualIntervals.filter((interval) => interval < bounds[0] || interval > bounds[1])
  const count = lease.renewals_t.length
  return [
    {
      name: 'lease made',
      differences:
        created === undefined
          ? ['the Lease was not created']
          : [...diffWithPlaceholders(created.object, lease.object), ...diffTimes(created.t, 0, TOLERANCE_SECONDS)],
    },
    { name: 'lease first renewed', differences: diffTimes(times[0] ?? 0, lease.renewals_t[0] ?? 0, TOLERANCE_SECONDS) },
    {
      name: 'lease renewal interval',
      differences: [
        ...outside.map((interval) => `${interval.toFixed(2)} s is outside the range ${bounds}`),
        ...(Math.abs(mean(actualIntervals) - mean(expected)) <= 0.1
          ? []
          : [`mean ${mean(actualIntervals)} s is not ${mean(expected)} s`]),
        ...(Math.abs(times.length - count) <= 1 ? [] : [`expected ${count} renewals, got ${times.length}`]),
        // The recorded intervals must agree with the recorded renewal times.
        ...expected.flatMap((interval, i) =>
          diffTimes((lease.renewals_t[i + 1] ?? 0) - (lease.renewals_t[i] ?? 0), interval, 0.11),
        ),
      ],
    },
  ]
}
const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length)

/** Drops the times in the first minute, whose writes are compared individually. */
const filterAfterRegistration = (times: readonly number[]): readonly number[] =>
  times.filter((t) => t >= REGISTRATION_SECONDS)
/** Returns the times of status writes caused by image pulls rather than by the 5-minute report interval. */
function findImageUpdateTimes(times: readonly number[]): readonly number[] {
  return times.filter((t, i) => t >= REGISTRATION_SECONDS && t - (times[i - 1] ?? 0) < REPORT_SECONDS)
}

/**
 * Compares the times of status writes after the first minute. Image updates get a wider tolerance than periodic
 * reports. Every write must fall on a tick of the status loop, whose period is 10.0 to 10.4 s.
 */
function compareStatusReports(
  { writes }: NodeRegistrationRun,
  { nodeStatusWrites_t: writeTimes }: NodeRegistrationRecording,
): readonly ReplayOutcome[] {
  const actualTimes = filterAfterRegistration(writes.map(({ t }) => t))
  const expected = filterAfterRegistration(writeTimes)
  const changes = new Set(findImageUpdateTimes(writeTimes))
  return Array.from({ length: Math.max(actualTimes.length, expected.length) }, (_, i) => {
    const [a, b] = [actualTimes[i], expected[i]]
    const name = `status written again ${i + 1}`
    if (a === undefined || b === undefined) return { name, differences: [`${formatValue(a)} is not ${formatValue(b)}`] }
    const before = writeTimes[writeTimes.indexOf(b) - 1] ?? 0
    const seconds = changes.has(b)
      ? IMAGE_CACHE_PERIOD_SECONDS + STATUS_PERIOD_SECONDS[1] - PULL_LEAD_SECONDS
      : REPORT_SPREAD_SECONDS
    return { name, differences: [...diffTimes(a, b, seconds), ...checkStatusPeriod(b - before)] }
  })
}
function checkStatusPeriod(gap: number): readonly string[] {
  const [minPeriod, maxPeriod] = STATUS_PERIOD_SECONDS
  const periods = Math.ceil((gap - 0.2) / maxPeriod)
  return periods * minPeriod <= gap + 0.2
    ? []
    : [`the interval of ${gap.toFixed(1)} s is not a multiple of the status period`]
}
