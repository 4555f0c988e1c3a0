import { debounceTime, from, interval, NEVER, TimeoutError, take, timeout, timer, timestamp } from 'rxjs'
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { createSimulation } from '#runtime/actor-system/simulation/simulation'

const lampMachine = createMachine({
  id: 'lamp',
  initial: 'off',
  states: { off: { on: { press: 'on' } }, on: { after: { 2_000: 'off' } } },
})

test('a timer can send an event, whose effects are debounced within the same run', () => {
  const simulation = createSimulation()
  const scheduler = simulation.rxjsScheduler
  const lamp = simulation.spawn(lampMachine)
  const times: number[] = []
  from(lamp)
    .pipe(debounceTime(5_000, scheduler), timestamp(scheduler))
    .subscribe((event) => times.push(event.timestamp))
  timer(1_000, scheduler).subscribe(() => lamp.send({ type: 'press' }))
  simulation.run('1m')
  expect(times).toEqual([expect.closeTo(8_000, -1)])
  expect(simulation.now).toBe(60_000)
})

test.each([
  { periodMs: 1_000, runMs: 2_999, expected: [1_000, 2_000] },
  { periodMs: 1_000, runMs: 9_000, expected: [1_000, 2_000, 3_000] },
  { periodMs: 0.1, runMs: 0.3, expected: [0.1, 0.2, 0.3] },
  { periodMs: 0, runMs: 1, expected: [0, 1] },
])(
  'an interval of $periodMs ms ticks at $expected within $runMs ms, and not in a fork',
  ({ periodMs, runMs, expected }) => {
    const simulation = createSimulation()
    const times: number[] = []
    interval(periodMs, simulation.rxjsScheduler)
      .pipe(take(3))
      .subscribe(() => times.push(simulation.now))
    simulation.fork().run(runMs)
    simulation.run(runMs)
    expect(times).toEqual(expected)
  },
)

test('an unhandled timeout is thrown by the call that advances time, unless it was cancelled', () => {
  const simulation = createSimulation()
  const scheduler = simulation.rxjsScheduler
  NEVER.pipe(timeout({ first: 1_000, scheduler }))
    .subscribe()
    .unsubscribe()
  NEVER.pipe(timeout({ first: 3_000, scheduler })).subscribe()
  expect(() => simulation.run('1m')).toThrow(TimeoutError)
  expect(simulation.now).toBe(3_000)
})
