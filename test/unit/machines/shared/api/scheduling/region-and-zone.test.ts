import { expect, test } from 'vitest'
import { getRegionAndZone } from '#api/scheduling/region-and-zone'

test('deprecated topology labels take precedence over current ones', () => {
  const currentLabels = { 'topology.kubernetes.io/region': 'r', 'topology.kubernetes.io/zone': 'z' }
  expect(getRegionAndZone(currentLabels)).toEqual(['r', 'z'])
  expect(getRegionAndZone({ ...currentLabels, 'failure-domain.beta.kubernetes.io/zone': 'old' })).toEqual(['r', 'old'])
  expect(getRegionAndZone({})).toEqual(['', ''])
})
