import { expect, test } from 'vitest'
import { builtInMachines } from '#machines/catalogue'
import { REQUEUES, TIMERS } from '#runtime/cluster-state/queries/pending-timers'

test('every described timer is a delay or an event of its machine', () => {
  const known = builtInMachines.flatMap(({ id, events, implementations }) =>
    [...events, ...Object.keys(implementations.delays)].map((name) => `${id} ${name}`),
  )
  // No state handles this event: its timer only keeps a change from being skipped as idle time.
  expect(Object.keys(TIMERS).filter((timer) => !known.includes(timer))).toEqual(['container health.changed'])
})

test('every described requeue belongs to a controller', () => {
  const ids = builtInMachines.map(({ id }) => id)
  expect(Object.keys(REQUEUES).filter((name) => !ids.includes(`${name}-controller`))).toEqual([])
})
