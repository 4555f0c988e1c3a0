/** Mutation tests for the trace comparison: it must detect each alteration of a recording. */

import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { sampleRows } from '#test/support/soak'
import { BUNDLED_RECORDINGS_DIR, readJsonFile } from '../recording-files.ts'
import { normalizeTimeline } from './normalize.ts'
import { ControllerTraceReplay } from './replay.ts'
import { loadTimingComparators } from './timings.ts'
import { buildRecordedTimeline, type ControllerTrace, type RecordedObject, type RecordedObjectChange } from './trace.ts'
import { diffTimelinesAndDelays, findBestReplay } from './traces.ts'

const SCENARIOS = [
  'deployment/deploy-recreate',
  'deployment/deploy-progress-deadline',
  'replicaset/rs-min-ready',
  'replicaset/rs-slow-start-failing',
  'node-lifecycle/node-lost',
  'resourcequota/quota-recalc-terminating',
]

describe.each(sampleRows(SCENARIOS, 2))('comparison with %s', (path) => {
  const trace = readJsonFile<ControllerTrace>(
    join(BUNDLED_RECORDINGS_DIR, 'controllers/traces', `${path}.json`),
  ) as ControllerTrace
  const delays = loadTimingComparators(BUNDLED_RECORDINGS_DIR)(trace)
  const { run, differences } = findBestReplay(trace, delays)
  const replay = new ControllerTraceReplay(trace, run)
  const actual = normalizeTimeline(replay.run(), replay.epoch)
  const diffAgainst = (recorded: ControllerTrace): readonly string[] =>
    diffTimelinesAndDelays(actual, normalizeTimeline(buildRecordedTimeline(recorded)), delays).map(({ text }) => text)

  test('finds no difference in the unmodified recording', () => {
    expect([...differences, ...replay.stepMismatches, ...diffAgainst(trace)]).toEqual([])
  })
  test('detects a wrong Event reason', () => {
    const [first, ...others] = trace.events.filter(({ component }) => component !== 'cidrAllocator')
    expect(
      diffAgainst({
        ...trace,
        events: [{ ...(first as ControllerTrace['events'][0]), reason: 'Otherwise' }, ...others],
      }),
    ).not.toEqual([])
  })
  test('detects a wrong condition reason', () => {
    const reasons = [...new Set(JSON.stringify(trace.objects).match(/"reason":"\w+"/g))]
    for (const reason of reasons) {
      const objects = JSON.parse(
        JSON.stringify(trace.objects).replaceAll(reason, '"reason":"Otherwise"'),
      ) as RecordedObject[]
      expect(diffAgainst({ ...trace, objects }), reason).not.toEqual([])
    }
  })
  test('detects a missing or extra object', () => {
    for (const entry of trace.objects) {
      const others = trace.objects.filter((other) => other !== entry)
      expect(diffAgainst({ ...trace, objects: others }), entry.name).not.toEqual([])
      expect(diffAgainst({ ...trace, objects: [...trace.objects, entry] }), entry.name).not.toEqual([])
    }
  })
  test('detects a missing write', () => {
    for (const [entry, i] of listSignificantWrites(trace)) {
      const history = entry.history.filter((_, k) => k !== i)
      expect(diffAgainst(withHistory(trace, entry, history)), `${entry.name} ${i}`).not.toEqual([])
    }
  })
  test('detects swapped writes', () => {
    for (const [entry, i] of listSignificantWrites(trace)) {
      const history = swapWithNextWrite(entry.history, i)
      if (history !== undefined)
        expect(diffAgainst(withHistory(trace, entry, history)), `${entry.name} ${i}`).not.toEqual([])
    }
  })
  test('detects a timer that is off by two seconds', () => {
    for (const offsetSeconds of [-2, 2])
      for (const [entry, i] of listSignificantWrites(trace)) {
        const history = entry.history.map((change, k) => (k < i ? change : { ...change, t: change.t + offsetSeconds }))
        expect(diffAgainst(withHistory(trace, entry, history)), `${entry.name} ${i} ${offsetSeconds}`).not.toEqual([])
      }
  })
})

test.each(['deployment/deploy-progress-deadline', 'replicaset/rs-slow-start-failing', 'node-lifecycle/node-lost'])(
  'detects a sub-second error in a delay listed in timings.json: %s',
  (path) => {
    const trace = readJsonFile<ControllerTrace>(
      join(BUNDLED_RECORDINGS_DIR, 'controllers/traces', `${path}.json`),
    ) as ControllerTrace
    const delays = loadTimingComparators(BUNDLED_RECORDINGS_DIR)(trace)
    const { run } = findBestReplay(trace, delays)
    const replay = new ControllerTraceReplay(trace, run)
    const actual = normalizeTimeline(replay.run(), replay.epoch)
    const postpone = <T extends { readonly t: number }>(entry: T): T =>
      entry.t < 5 ? entry : { ...entry, t: entry.t + 0.7 }
    const objects = trace.objects.map((entry) => ({ ...entry, history: entry.history.map(postpone) }))
    const shifted = { ...trace, objects, events: trace.events.map(postpone) }
    expect(diffTimelinesAndDelays(actual, normalizeTimeline(buildRecordedTimeline(shifted)), delays)).not.toEqual([])
  },
)

/** Lists the spec changes and deletions in a trace, as pairs of an object and an index into its history. */
const listSignificantWrites = ({ objects }: ControllerTrace): readonly (readonly [RecordedObject, number])[] =>
  objects.flatMap((entry) =>
    entry.history.flatMap((change, i) => (i > 0 && isSignificantWrite(change) ? [[entry, i] as const] : [])),
  )
const isSignificantWrite = ({ type, patch }: RecordedObjectChange): boolean =>
  type === 'DELETED' ||
  (patch !== undefined && ('spec' in patch || 'deletionTimestamp' in ((patch['metadata'] ?? {}) as object)))

const withHistory = (
  trace: ControllerTrace,
  target: RecordedObject,
  history: readonly RecordedObjectChange[],
): ControllerTrace => ({
  ...trace,
  objects: trace.objects.map((entry) => (entry === target ? { ...target, history } : entry)),
})

/** Swaps write `i` with the next write. Returns undefined unless both set the same fields to different values. */
function swapWithNextWrite(
  history: readonly RecordedObjectChange[],
  i: number,
): readonly RecordedObjectChange[] | undefined {
  const later = history.findIndex((change, k) => k > i && isSignificantWrite(change) && change.type !== 'DELETED')
  const [a, b] = [history[i], history[later]]
  if (a === undefined || b === undefined || a.type === 'DELETED' || getPatchedSpecFields(a) !== getPatchedSpecFields(b))
    return undefined
  if (JSON.stringify(a.patch) === JSON.stringify(b.patch)) return undefined
  return history.map((change, k) => {
    if (k === i) return { ...a, patch: b.patch as NonNullable<typeof b.patch> }
    return k === later ? { ...b, patch: a.patch as NonNullable<typeof a.patch> } : change
  })
}
const getPatchedSpecFields = ({ patch }: RecordedObjectChange): string =>
  Object.keys((patch?.['spec'] ?? {}) as object).join()

test('a stored run replaces the search only if it matches', () => {
  const path = join(BUNDLED_RECORDINGS_DIR, 'controllers/traces/replicaset/rs-min-ready.json')
  const trace = readJsonFile<ControllerTrace>(path) as ControllerTrace
  const delays = loadTimingComparators(BUNDLED_RECORDINGS_DIR)(trace)
  const { run } = findBestReplay(trace, delays)
  const likelyRun = { ...run }
  expect(findBestReplay(trace, delays, { likelyRun }).run).toBe(likelyRun)
  const tooLate = { ...run, loopback: { baseMs: 500, jitterMs: 0 } }
  expect(findBestReplay(trace, delays, { likelyRun: tooLate })).toMatchObject({ run, differences: [] })
})
