/**
 * Mutation tests for the kubelet comparison. For each family, a simulated run serves as an exactly matching recording,
 * and each alteration of it must be detected.
 */

import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { sampleRows } from '#test/support/soak'
import { BUNDLED_RECORDINGS_DIR, listBaseNames, readJsonLines } from '../recording-files.ts'
import type { RecordedKubeletRun } from './intervals.ts'
import { diffKubeletRun } from './kubelet.ts'
import { type KubeletScenario, KubeletScenarioReplay, type PodStateSequence } from './scenario.ts'

/** A state that lasts no longer than this may be omitted without counting as a difference. */
const MERGE_WINDOW_SECONDS = 1.1

/** These files hold no scenarios that can be replayed. */
const OTHER_FILES = ['cli', 'node', 'resize', 'stability']
const FAMILIES = listBaseNames(join(BUNDLED_RECORDINGS_DIR, 'node/kubelet'), '.jsonl').filter(
  (name) => !OTHER_FILES.includes(name),
)

describe.each(sampleRows(FAMILIES, 2))('kubelet comparison for %s', (family) => {
  const scenarios =
    readJsonLines<KubeletScenario>(join(BUNDLED_RECORDINGS_DIR, 'node/kubelet', `${family}.jsonl`)) ?? []
  const scenario =
    scenarios.find(({ timeline }) => timeline.filter(({ ev }) => ev === 'pod').length > 3) ??
    (scenarios[0] as KubeletScenario)
  const actual = KubeletScenarioReplay.create(scenario, 7).runToEnd()
  const pods = scenario.pods.map(({ manifest }) => manifest.metadata.name)
  const sequences: RecordedKubeletRun['sequences'] = Object.fromEntries(
    pods.map((pod) => [pod, dropRepeatedStates(actual.sequences[pod] ?? [])]),
  )
  const diffAgainst = (run: Partial<RecordedKubeletRun>): readonly string[] =>
    diffKubeletRun(actual, scenario, { sequences, events: actual.events, ...run })
  const states = pods.flatMap((pod) => (sequences[pod] ?? []).map((_, i) => [pod, i] as const))
  const withChangedStates = (
    pod: string,
    transform: (sequence: PodStateSequence) => PodStateSequence,
  ): Partial<RecordedKubeletRun> => ({
    sequences: { ...sequences, [pod]: transform(sequences[pod] ?? []) },
  })

  test('finds no difference in the unmodified run', () => {
    expect(diffAgainst({})).toEqual([])
    expect(states.length).toBeGreaterThan(1)
  })
  test('detects a wrong, missing or duplicate Event', () => {
    actual.events.forEach((text, i) => {
      expect(diffAgainst({ events: actual.events.with(i, text.replace(/ \w+:/, ' Otherwise:')) })).not.toEqual([])
      expect(diffAgainst({ events: actual.events.with(i, `${text} or so`) })).not.toEqual([])
      expect(diffAgainst({ events: actual.events.toSpliced(i, 1) })).not.toEqual([])
      expect(diffAgainst({ events: [...actual.events, text] })).not.toEqual([])
    })
  })
  test('detects a wrong pod state', () => {
    for (const [pod, i] of states)
      expect(
        diffAgainst(
          withChangedStates(pod, (sequence) => sequence.with(i, [sequence[i]?.[0] ?? 0, `${sequence[i]?.[1]} x`])),
        ),
      ).not.toEqual([])
  })
  test('detects a missing write', () => {
    for (const [pod, i] of states) {
      const [current, next] = [sequences[pod]?.[i], sequences[pod]?.[i + 1]]
      if (current !== undefined && next !== undefined && next[0] - current[0] <= MERGE_WINDOW_SECONDS) continue
      expect(diffAgainst(withChangedStates(pod, (sequence) => sequence.toSpliced(i, 1)))).not.toEqual([])
    }
  })
  test('detects swapped states', () => {
    for (const [pod, i] of states) {
      const [a, b] = [sequences[pod]?.[i], sequences[pod]?.[i + 1]]
      if (a === undefined || b === undefined) continue
      expect(
        diffAgainst(withChangedStates(pod, (sequence) => sequence.with(i, [a[0], b[1]]).with(i + 1, [b[0], a[1]]))),
      ).not.toEqual([])
    }
  })
  test('detects a timer that is off by two seconds at any state', () => {
    for (const [pod, i] of states)
      for (const offsetSeconds of [2, -2])
        expect(
          diffAgainst(
            withChangedStates(pod, (sequence) =>
              sequence.map(([t, brief], k) => [k < i ? t : t + offsetSeconds, brief]),
            ),
          ),
        ).not.toEqual([])
  })
})

function dropRepeatedStates(sequence: PodStateSequence): PodStateSequence {
  return sequence.filter(([, brief], i) => brief !== sequence[i - 1]?.[1])
}
