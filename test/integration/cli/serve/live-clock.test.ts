/** Tests how the live clock follows real time. Real time is faked. */

import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { LiveClock, type LiveClockOptions } from '#cli/serve/live-clock'
import { ActorSystem } from '#runtime/actor-system/actor-system'
import { createCluster } from '#runtime/cluster/create'

beforeEach(
  () =>
    void vi.useFakeTimers({
      toFake: ['Date', 'performance', 'setTimeout', 'clearTimeout', 'setImmediate', 'clearImmediate'],
    }),
)
afterEach(() => void vi.useRealTimers())

const fail = (error: unknown): void => {
  throw error
}

test('simulated time pauses during an outbound call, then catches up with real time', () => {
  const system = new ActorSystem(new Map())
  let outboundCalls = 0
  const clock = new LiveClock(system, {
    pace: { times: 10 },
    quietMs: 20,
    countInboundCalls: () => 0,
    countOutboundCalls: () => outboundCalls,
    onError: fail,
  })
  clock.start()
  vi.advanceTimersByTime(1_000)
  const before = system.now
  expect(before).toBeGreaterThan(9_000)
  outboundCalls = 1
  vi.advanceTimersByTime(500)
  const pausedAt = system.now
  expect(pausedAt - before).toBeLessThan(300)
  outboundCalls = 0
  clock.scheduleTick()
  vi.advanceTimersByTime(100)
  expect(system.now).toBeGreaterThan(15_500)
  clock.stop()
})

function startClock(options: Partial<LiveClockOptions> = {}) {
  const { system, clock: clusterClock } = createCluster({ apiOnly: true })
  const clock = new LiveClock(system, {
    pace: 'real',
    quietMs: 20,
    countInboundCalls: () => 0,
    skipIdleTime: (limitMs) => clusterClock.skipIdleTime(limitMs),
    onError: fail,
    ...options,
  })
  const offsetMs = Date.now() - system.now
  clock.start()
  clock.notifyActivity()
  return { system, clock, getLeadSeconds: () => (system.now + offsetMs - Date.now()) / 1_000 }
}

test('real speed catches up after a suspension, even if that takes many slices', () => {
  const { system, getLeadSeconds } = startClock()
  const now = performance.now.bind(performance)
  let busyMs = 0
  const spy = vi.spyOn(performance, 'now').mockImplementation(() => now() + busyMs)
  system.observers.trace.subscribe(() => {
    busyMs += 5
    vi.setSystemTime(Date.now() + 5)
  })
  vi.setSystemTime(Date.now() + 3_600_000)
  vi.advanceTimersByTime(2_000)
  spy.mockRestore()
  expect(busyMs).toBeGreaterThan(100)
  expect(getLeadSeconds()).toBeCloseTo(0, 1)
})

test('the clock continues from an advance or a pause', () => {
  const { clock, getLeadSeconds } = startClock()
  clock.fastForward(60_000, () => undefined)
  vi.advanceTimersByTime(2_000)
  expect(getLeadSeconds()).toBeCloseTo(60, 1)
  clock.speed = 'paused'
  vi.advanceTimersByTime(10_000)
  clock.speed = 'real'
  vi.advanceTimersByTime(1_000)
  expect(getLeadSeconds()).toBeCloseTo(50, 1)
})

test('idle time is skipped in an advance, and not at any speed', () => {
  const { system, clock } = startClock({ pace: { times: 1_000 } })
  vi.advanceTimersByTime(2_000)
  expect(system.now).toBeGreaterThan(1_000_000)
  expect(system.idle.skippedMs).toBe(0)
  clock.speed = 'paused'
  const targetMs = system.now + 86_400_000
  clock.fastForward(86_400_000, () => undefined)
  vi.advanceTimersByTime(1_000)
  expect(system.now).toBe(targetMs)
  expect(system.idle.skippedMs).toBeGreaterThan(80_000_000)
})

test('lockstep keeps to its maximum lead', () => {
  const { getLeadSeconds } = startClock({ pace: 'lockstep', maxLeadMs: 5_000 })
  for (const ms of [100, 3_000]) {
    vi.advanceTimersByTime(ms)
    expect(getLeadSeconds()).toBeCloseTo(5, 1)
  }
})
