import { expect, test } from 'vitest'
import { classifyDelivery } from '#machines/container/network/delivery'

test.each([
  ['service', 'undelivered'],
  ['dns', 'undelivered'],
  ['route', 'unacknowledged'],
  ['client', 'possible'],
  ['container', 'possible'],
] as const)('a request that timed out at the hop %s is %s', (hop, expected) => {
  expect(classifyDelivery({ ip: '10.96.0.2', failure: { hop, error: 'timeout', reason: '' } })).toBe(expected)
})

test.each([
  [{ hop: 'service' }, 'possible'],
  [{ hop: 'network-policy', policies: ['default/deny'] }, 'possible'],
  [{ hop: 'route' }, 'unacknowledged'],
] as const)('a request that timed out while it was sent again after the drop %j is %s', (drop, expected) => {
  const failure = { ...drop, error: 'timeout', reason: '', isResent: true } as const
  expect(classifyDelivery({ ip: '10.96.0.2', failure })).toBe(expected)
})

test('a request without a failure may have been delivered, and one without an address was not', () => {
  expect(classifyDelivery({})).toBe('possible')
  expect(classifyDelivery({ ip: '', failure: { hop: 'client', error: 'timeout', reason: '' } })).toBe('undelivered')
})
