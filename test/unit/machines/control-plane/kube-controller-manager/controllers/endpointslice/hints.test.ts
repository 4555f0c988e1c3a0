import { expect, test } from 'vitest'
import {
  getTrafficDistribution,
  setDistributionHints,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/hints'
import { newEndpointSlice } from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/slice'
import { makeService } from '#test/support/fixtures/controllers'

const preferCloseService = makeService('web', { trafficDistribution: 'PreferClose' })
const slice = {
  ...newEndpointSlice(preferCloseService, 'IPv4', []),
  endpoints: [
    { addresses: ['1.1.1.1'], conditions: { ready: true }, zone: 'za' },
    { addresses: ['1.1.1.2'], conditions: { ready: false }, zone: 'za' },
    { addresses: ['1.1.1.3'], conditions: { ready: true } },
  ],
}

test('hints each ready endpoint to its own zone', () => {
  expect(getTrafficDistribution(preferCloseService)).toBe('PreferClose')
  const hintedSlice = setDistributionHints(slice, 'PreferClose')
  expect(hintedSlice.endpoints.map(({ hints }) => hints)).toEqual([
    { forZones: [{ name: 'za' }] },
    undefined,
    undefined,
  ])
  expect(setDistributionHints(hintedSlice, 'PreferClose')).toBe(hintedSlice)
})

test('removes hints when PreferClose is unset', () => {
  expect(getTrafficDistribution(makeService('web'))).toBeUndefined()
  expect(setDistributionHints(setDistributionHints(slice, 'PreferClose'), undefined)).toEqual(slice)
  expect(setDistributionHints(slice, undefined)).toBe(slice)
})
