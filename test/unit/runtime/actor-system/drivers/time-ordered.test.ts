import { expect, test } from 'vitest'
import { timeOrderedDriver } from '#runtime/actor-system/drivers/time-ordered'
import { createRequestSystem } from '#test/support/systems/sample-systems'

test('processes one event per call in time order until none are left', () => {
  const system = createRequestSystem()
  const times: number[] = []
  while (timeOrderedDriver(system)) times.push(system.now)
  expect(times).toEqual([...times].sort((a, b) => a - b))
  expect(times).toHaveLength(system.counts.steps)
  expect(system.snapshot('asker/a')?.value).toBe('succeeded')
})
