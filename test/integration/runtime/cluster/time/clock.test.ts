import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import type { AdvanceOptions } from '#runtime/cluster/time/clock'

const booted = createCluster({ nodes: 0 })

/** Counts what happens during a wait of ten seconds. */
function countCalls(every: AdvanceOptions['every']) {
  const { clock, system } = booted.fork()
  const counts = { observations: 0, evaluations: 0 }
  clock.addObserver(() => void counts.observations++)
  expect(clock.advance(() => ++counts.evaluations < 0, { withinMs: 10_000, ...(every && { every }) })).toBe(false)
  expect(system.now).toBeCloseTo(booted.now + 10_000)
  return counts
}

test('a condition is evaluated first, and then at each observation, step or interval', () => {
  const { observations, evaluations } = countCalls(undefined)
  expect(evaluations).toBe(observations + 1)
  expect(countCalls('step').evaluations).toBeGreaterThan(2 * observations)
  expect(countCalls(4_000).evaluations).toBe(4)
})

test('scheduled observations happen on time and in order, also on a fork, until the observer is removed', () => {
  const original = booted.fork()
  const times = [0.25, 0.125, 0.5].map((offsetMs) => original.now + 1_000 + offsetMs)
  for (const atMs of times) original.clock.scheduleObservation(atMs)
  const { clock, system } = original.fork()
  const observed: number[] = []
  const remove = clock.addObserver(() => void observed.push(system.now))
  clock.run(1_000.375)
  remove()
  clock.run(1_000)
  expect(observed.filter((atMs) => times.includes(atMs))).toEqual([times[1], times[0]])
})
