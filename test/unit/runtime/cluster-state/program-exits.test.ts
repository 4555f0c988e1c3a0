import { expect, test } from 'vitest'
import type { ProgramExitNote } from '#machines/container/node-process/observation'
import type { Event } from '#protocol/objects'
import { describeProgramExits } from '#runtime/cluster-state/diagnosis/program-exits'

const EPOCH_MS = 1_000_000
const MAIN = 'container main of Pod shop/a'

const createNote = (seconds: number, fields: Partial<ProgramExitNote> = {}): ProgramExitNote => ({
  at: EPOCH_MS + seconds * 1_000,
  pod: 'shop/a',
  podUid: 'a',
  container: 'main',
  exitCode: 1,
  cause: 'itself',
  graceMs: 0,
  lastLines: [],
  ...fields,
})

const describeExits = (notes: ProgramExitNote[], events: Event[] = []) => describeProgramExits(notes, events, EPOCH_MS)

test.each<[Partial<ProgramExitNote>, string]>([
  [{}, 'exited with code 1'],
  [{ exitCode: 143 }, 'exited with code 143 (SIGTERM)'],
  [{ exitCode: 137, cause: 'memory' }, 'was OOMKilled'],
  [{ exitCode: 137, cause: 'memory', detail: 'its memory limit is 1Mi' }, 'was OOMKilled (its memory limit is 1Mi)'],
  [{ exitCode: 137, cause: 'fault' }, 'was killed by a fault (exit code 137)'],
  [
    { exitCode: 137, cause: 'grace period', graceMs: 5_000 },
    'still ran 5s after SIGTERM, and was killed at the end of its grace period (SIGKILL, exit code 137)',
  ],
])('the exit %j', (fields, text) => {
  expect(describeExits([createNote(2, fields)])).toEqual([`${MAIN} ${text}, at 2.000s`])
})

test('exits that are alike share a line, with the log of the last', () => {
  const notes = [createNote(9, { lastLines: ['b', 'c'] }), createNote(1, { lastLines: ['a'] })]
  expect(describeExits(notes)).toEqual([
    `${MAIN} exited with code 1, 2 times, last at 9.000s`,
    'its last log lines: b | c',
  ])
})

test('the four latest exits are listed, oldest first', () => {
  const lines = describeExits([1, 2, 3, 4, 5].map((exitCode) => createNote(exitCode, { exitCode })))
  expect(lines.map((line) => line.replace(/.*, at /, ''))).toEqual([
    '… 1 earlier',
    '2.000s',
    '3.000s',
    '4.000s',
    '5.000s',
  ])
})

test.each([
  ['a', 'main', 'failed liveness probe', [`the kubelet killed ${MAIN}, which had failed its liveness probe`]],
  ['a', 'main', 'definition changed', []],
  ['a', 'sidecar', 'failed liveness probe', []],
  ['b', 'main', 'failed liveness probe', []],
])('a clean stop, and an Event about the pod %s: %s %s', (uid, container, message, expected) => {
  const event = { metadata: {}, involvedObject: { uid, fieldPath: `spec.containers{${container}}` }, message } as Event
  expect(describeExits([createNote(2, { exitCode: 0, graceMs: 30_000 })], [event])).toEqual(expected)
})
