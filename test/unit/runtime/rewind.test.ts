import { describe, expect, test } from 'vitest'
import type { ActorSystem } from '#runtime/actor-system'
import { formatTraceRecord } from '#runtime/inspect/log'
import { type RewindOptions, SimulationRewinder } from '#runtime/rewind'
import { createLeaseSystem } from '#test/support/systems/sample-systems'
import { createSeededDriver } from '#test/support/systems/seeded-driver'

function captureLog(system: ActorSystem): string[] {
  const lines: string[] = []
  system.observe((record) => lines.push(formatTraceRecord(record)))
  return lines
}
function runWithCheckpoints(options: RewindOptions): {
  system: ActorSystem
  rewind: SimulationRewinder
  log: readonly string[]
  first: number
} {
  const system = createLeaseSystem()
  const first = system.counts.count
  const log = captureLog(system)
  const rewind = new SimulationRewinder(system, options)
  rewind.run(8_000)
  system.operate({ op: 'powerOff', host: 'a' })
  rewind.run(70_000)
  system.operate({ op: 'powerOn', host: 'a' })
  rewind.run(100_000)
  return { system, rewind, log, first }
}

describe('rewinding', () => {
  test.each<[string, RewindOptions]>([
    ['many', { interval: 7 }],
    ['few', { interval: 3, maxCheckpoints: 4 }],
    ['none but the first', { interval: 1_000_000 }],
    ['any, driven by a seed', { interval: 5, driver: createSeededDriver(4) }],
  ])('reproduces the original log with any checkpoints: %s', (_, options) => {
    const { system, rewind, log, first } = runWithCheckpoints(options)
    for (let count = first; count <= system.counts.count; count += 11) {
      const past = rewind.rewindTo(count)
      expect(past.counts.count).toBe(count)
      const replayLog = captureLog(past)
      past.run(7_000)
      if (options.driver === undefined)
        expect(replayLog).toEqual(log.slice(count - first, count - first + replayLog.length))
    }
  })

  test('does not affect the original run', () => {
    const { system, rewind } = runWithCheckpoints({ interval: 10 })
    const before = [system.now, system.counts.count, system.recordedOperations.length]
    rewind.rewindTo(20).operate({ op: 'crash', process: 'keeper/k' })
    expect([system.now, system.counts.count, system.recordedOperations.length]).toEqual(before)
    expect(rewind.rewindTo(system.counts.count).now).toBe(system.now)
  })

  test('keeps at most maxCheckpoints, spread over the whole run', () => {
    const { system, rewind, first } = runWithCheckpoints({ interval: 2, maxCheckpoints: 6 })
    const { checkpointDeliveries } = rewind
    expect(checkpointDeliveries.length).toBeLessThanOrEqual(6)
    expect(checkpointDeliveries[0]).toBe(first)
    expect(checkpointDeliveries.at(-1)).toBeGreaterThan(system.counts.count / 2)
  })

  test('rejects deliveries before the first checkpoint or in the future', () => {
    const { rewind, first, system } = runWithCheckpoints({})
    expect(() => rewind.rewindTo(first - 1)).toThrow(`delivery ${first - 1} is before the first checkpoint, ${first}`)
    expect(() => rewind.rewindTo(system.counts.count + 1)).toThrow('has not happened yet')
  })
})
