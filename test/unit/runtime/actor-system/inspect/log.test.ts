import { expect, test } from 'vitest'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import type { TraceRecord } from '#runtime/actor-system/observation/trace'

const RECORD: TraceRecord = {
  n: 3,
  at: 1.5,
  from: 'one/a',
  to: 'two/b',
  machine: 'two',
  event: { type: 'hello' },
  before: undefined,
  after: 'awake',
  effects: [],
  cause: 2,
}

test('formats a whole record as one line of JSON', () => {
  const line = formatTraceRecord({ ...RECORD, event: { type: 'hello', text: 'two\nlines' } as never })
  expect(line).not.toContain('\n')
  expect(JSON.parse(line)).toEqual({
    ...{ n: 3, at: 1.5, from: 'one/a', to: 'two/b', machine: 'two', after: 'awake', effects: [], cause: 2 },
    event: { type: 'hello', text: 'two\nlines' },
  })
})

test('abbreviates an object that has a string view field', () => {
  const view = { view: 'pods@17', objects: Array.from({ length: 1_000 }, (_, i) => i) }
  const line = formatTraceRecord({ ...RECORD, event: { type: 'synced', cache: { pods: view } } as never })
  expect(line).toContain('"cache":{"pods":"pods@17"}')
  expect(line.length).toBeLessThan(200)
  expect(formatTraceRecord({ ...RECORD, event: { type: 'looked', view: 5 } as never })).toContain('"view":5')
})
