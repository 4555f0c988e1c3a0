import { expect, test } from 'vitest'
import { logStoreMachine } from '#machines/addons/logging/log-store'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const push = (offset: number, ...texts: string[]) => ({
  type: 'logs.push',
  offset,
  records: texts.map((text) => ({ at: 1, node: 'n', text })),
})

test('stores a repeated record once, and deletes the oldest beyond the limit', () => {
  const full = startMachine(logStoreMachine, { maxRecords: 3 })
    .on(push(0, 'a', 'b'))
    .on(push(1, 'b', 'c'))
  expect(full.context.records.values().map(({ text }) => text)).toEqual(['a', 'b', 'c'])
  expect(
    full
      .on(push(3, 'd'))
      .context.records.values()
      .map(({ text }) => text),
  ).toEqual(['b', 'c', 'd'])
})

expectFullCoverage(logStoreMachine)
