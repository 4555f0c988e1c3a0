import { describe, expect, test } from 'vitest'
import { AIMED_PATH, AIMED_SEQUENCES } from './aimed.ts'
import { findDivergence, formatDivergence } from './compare.ts'
import { readRecording, readSequences } from './files.ts'
import { generateSequence } from './generator/generate.ts'
import { normalizeRefusal } from './normalize.ts'
import { compareWithRecording, replay } from './replay.ts'
import type { RecordedObject, Recording } from './types.ts'

test('the aimed sequences agree with a real control plane', async () => {
  expect(readSequences(AIMED_PATH), 'run record.ts after a change to aimed.ts').toEqual(AIMED_SEQUENCES)
  const divergences = await compareWithRecording(AIMED_SEQUENCES, readRecording(AIMED_PATH))
  expect(divergences.map(formatDivergence)).toEqual([])
})

test('a generated sequence starts with an object that the API server accepts', async () => {
  const sequences = Array.from({ length: 20 }, (_, seed) => generateSequence(seed))
  const recording = await replay(sequences, { times: [0] }, 1)
  const answers = Object.values(recording.sequences).map(([first]) => first?.answer)
  expect(answers).toEqual(sequences.map(() => ({ code: 201 })))
})

describe('comparison', () => {
  const sequence = { id: 's', nodes: 0, ops: [] }
  const pod: RecordedObject = { apiVersion: 'v1', kind: 'pod', metadata: { name: 'p' }, born: 0 }
  const replaced = { ...pod, born: 1 }
  const record = (objects: RecordedObject[], code = 200): Recording => ({
    times: objects.map((_, round) => round),
    objects,
    sequences: { s: objects.map((_, round) => ({ answer: { code }, objects: [round] })) },
  })

  test.each([
    ['ignores a difference in one round', record([pod, replaced, pod, pod]), undefined],
    ['reports a difference in two rounds', record([pod, replaced, replaced, pod]), 1],
    ['reports a difference in the last round', record([pod, pod, pod, replaced]), 3],
    ['reports another answer', record([pod, pod, pod, pod], 409), 0],
  ])('%s', (_, simulated, round) => {
    expect(findDivergence(sequence, simulated, record([pod, pod, pod, pod]))?.round).toBe(round)
  })

  test.each(['[]string{"None"}', '["None"]', 'core.Spec{...}', '[]string(nil)', 'null'])(
    'keeps the field and reason around %s',
    (value) => {
      const rest = ': field is immutable, spec.b: Invalid value: "x": too short'
      expect(normalizeRefusal(`spec.a: Invalid value: ${value}${rest}`)).toBe(`spec.a: Invalid value: <value>${rest}`)
    },
  )
})
