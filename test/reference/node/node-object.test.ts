/** Mutation tests for the node registration comparison: it must detect each alteration of the recording. */
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { BUNDLED_RECORDINGS_DIR, readJsonFile } from '../recording-files.ts'
import { compareNodeRegistration, generateNodeRegistrationRuns, type NodeRegistrationRecording } from './node-object.ts'
import type { NodeRegistrationRun } from './registration.ts'

const recorded = readJsonFile<NodeRegistrationRecording>(
  join(BUNDLED_RECORDINGS_DIR, 'node/node-object/registration.json'),
) as NodeRegistrationRecording
const listUnmatched = (actual: NodeRegistrationRun, expected: NodeRegistrationRecording): readonly string[] =>
  compareNodeRegistration(actual, expected).flatMap(({ name, differences }) => (differences.length > 0 ? [name] : []))
const swapWithNext = <T>(items: readonly T[], i: number): readonly T[] =>
  items.map((item, k) => (k === i ? items[i + 1] : k === i + 1 ? items[i] : item) as T)
const without = <T>(items: readonly T[], i: number): readonly T[] => items.filter((_, k) => k !== i)

function findMatchingRun(): NodeRegistrationRun | undefined {
  for (const run of generateNodeRegistrationRuns(recorded)) if (listUnmatched(run, recorded).length === 0) return run
  return undefined
}

describe('node registration comparison', () => {
  const actual = findMatchingRun() as NodeRegistrationRun
  const listUnmatchedWith = (overrides: Partial<NodeRegistrationRecording>): readonly string[] =>
    listUnmatched(actual, { ...recorded, ...overrides })
  const { registration, events, lease, nodeStatusWrites_t: times } = recorded

  test('finds no difference in the unmodified recording', () => {
    expect(actual).toBeDefined()
    expect(listUnmatchedWith({})).toEqual([])
  })
  test('detects a wrong Event reason or condition message', () => {
    events.forEach((_, i) => {
      const other = events.map((event, k) => (k === i ? { ...event, reason: 'Otherwise' } : event))
      expect(listUnmatchedWith({ events: other })).toEqual([`event ${i + 1} Otherwise`])
    })
    const text = JSON.stringify(registration).replace('kubelet has no disk pressure', 'otherwise')
    expect(listUnmatchedWith({ registration: JSON.parse(text) as NodeRegistrationRecording['registration'] })).toEqual([
      'write 1',
    ])
  })
  test('detects a wrong, missing or extra field', () => {
    const text = JSON.stringify(registration)
    for (const [from, to] of [
      ['"243497856212"', '"243497856213"'],
      ['"kubeProxyVersion":"v1.32.5",', ''],
      ['"architecture":', '"more":"x","architecture":'],
      ['"type":"Hostname"', '"type":"ExternalIP"'],
    ] as const)
      expect(
        listUnmatchedWith({
          registration: JSON.parse(text.replace(from, to)) as NodeRegistrationRecording['registration'],
        }),
      ).toEqual(['write 1'])
  })
  test('detects a missing write or Event', () => {
    registration.forEach((_, i) =>
      expect(listUnmatchedWith({ registration: without(registration, i) })).not.toEqual([]),
    )
    events.forEach((_, i) => expect(listUnmatchedWith({ events: without(events, i) })).not.toEqual([]))
    times.forEach(
      (t, i) => t > 60 && expect(listUnmatchedWith({ nodeStatusWrites_t: without(times, i) })).not.toEqual([]),
    )
    const { renewals_t, intervals } = lease
    const fewer = { ...lease, renewals_t: without(renewals_t, 7), intervals }
    expect(listUnmatchedWith({ lease: fewer })).not.toEqual([])
  })
  test('detects swapped writes or Events', () => {
    for (let i = 0; i + 1 < registration.length; i++)
      expect(listUnmatchedWith({ registration: swapWithNext(registration, i) })).not.toEqual([])
    for (let i = 0; i + 1 < events.length; i++)
      expect(listUnmatchedWith({ events: swapWithNext(events, i) })).not.toEqual([])
  })
  test('detects a timer that is off by two seconds', () => {
    for (const offsetSeconds of [2, -2]) {
      registration.forEach((_, i) => {
        const later = registration.map((write, k) => (k === i ? { ...write, t: write.t + offsetSeconds } : write))
        expect(listUnmatchedWith({ registration: later })).toEqual([`write ${i + 1}`])
      })
      events.forEach((_, i) => {
        const later = events.map((event, k) => (k === i ? { ...event, t: event.t + offsetSeconds } : event))
        expect(listUnmatchedWith({ events: later })).toHaveLength(1)
      })
      expect(
        listUnmatchedWith({ lease: { ...lease, renewals_t: lease.renewals_t.map((t) => t + offsetSeconds) } }),
      ).not.toEqual([])
      const intervals = lease.intervals.map((interval) => interval + offsetSeconds)
      const renewals_t = lease.renewals_t.map((t, i) => t + offsetSeconds * i)
      expect(listUnmatchedWith({ lease: { ...lease, intervals, renewals_t } })).not.toEqual([])
      expect(
        listUnmatchedWith({ nodeStatusWrites_t: times.map((t) => (t > 300 && t < 310 ? t + offsetSeconds : t)) }),
      ).not.toEqual([])
    }
  })
})
