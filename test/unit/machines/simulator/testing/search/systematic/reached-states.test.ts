import { expect, test } from 'vitest'
import { formatReachedState, warnOfUnreadyCustomResources } from '#testing/search/systematic/reached-states'

const withConditions = (conditions: Record<string, string>) => ({ object: 'Store/default/a', phase: null, conditions })

test('a state is its phase and its conditions', () => {
  const starting = { ...withConditions({ Ready: 'False' }), phase: 'Starting' }
  expect(formatReachedState(starting)).toBe('Store/default/a: phase Starting, Ready=False')
  expect(formatReachedState(withConditions({}))).toBe('Store/default/a: no phase or conditions')
})

test.each([
  ['Ready', 'False', 1],
  ['Available', 'Unknown', 1],
  ['Ready', 'True', 0],
  ['Degraded', 'False', 0],
])('%s=%s gives %i warnings', (type, status, count) => {
  expect(warnOfUnreadyCustomResources([withConditions({ [type]: status })])).toHaveLength(count)
})
