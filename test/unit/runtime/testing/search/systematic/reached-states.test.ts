import { expect, test } from 'vitest'
import {
  formatReachedState,
  readReachedState,
  warnOfUnreadyCustomResources,
} from '#runtime/testing/search/systematic/reached-states'

const withConditions = (conditions: Record<string, string>) => ({ object: 'Store/default/a', phase: null, conditions })

test('a state is its phase and its conditions', () => {
  const starting = { ...withConditions({ Ready: 'False' }), phase: 'Starting' }
  expect(formatReachedState(starting)).toBe('Store/default/a: phase Starting, Ready=False')
  expect(formatReachedState(withConditions({}))).toBe('Store/default/a: no phase or conditions')
})

test.each([
  ['scalars', { ready: false, size: 0, error: 'a\nb', pods: ['a'], last: null }, 'error="a\\nb", ready=false, size=0'],
  ['a phase', { phase: 'Starting', ready: false }, 'phase Starting'],
  ['a condition', { conditions: [{ type: 'Ready', status: 'True' }], size: 1 }, 'Ready=True'],
  ['no scalar', { pods: [] }, 'no phase or conditions'],
])('a status with %s is shown', (_, status, expected) => {
  const store = { apiVersion: 'example.com/v1', kind: 'Store', metadata: { name: 'a', namespace: 'default' }, status }
  expect(formatReachedState(readReachedState(store))).toBe(`Store/default/a: ${expected}`)
})

test.each([
  ['Ready', 'False', 1],
  ['Available', 'Unknown', 1],
  ['Ready', 'True', 0],
  ['Degraded', 'False', 0],
])('%s=%s gives %i warnings', (type, status, count) => {
  expect(warnOfUnreadyCustomResources([withConditions({ [type]: status })])).toHaveLength(count)
})
