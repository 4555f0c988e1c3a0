import { expect, test } from 'vitest'
import { formatAge } from '#api/printers/age'

test('formats the time since a timestamp, or <unknown> without one', () => {
  expect(formatAge('2026-01-01T00:00:00Z', Date.UTC(2026, 0, 1, 0, 1))).toBe('60s')
  expect([formatAge(undefined, 0), formatAge(null, 0), formatAge('', 0)]).toEqual([
    '<unknown>',
    '<unknown>',
    '<unknown>',
  ])
})
