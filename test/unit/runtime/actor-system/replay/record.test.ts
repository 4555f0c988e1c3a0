import { describe, expect, test } from 'vitest'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import {
  createRecording,
  RECORDING_VERSION,
  type Recording,
  ReplayDivergedError,
  replayRecording,
  type SimulationDriver,
} from '#runtime/actor-system/replay/record'
import { createCounterSystem, createLeaseSystem, createRequestSystem } from '#test/support/systems/sample-systems'
import { createSeededDriver } from '#test/support/systems/seeded-driver'

const timeOrderedDriver: SimulationDriver = (system) => system.step()

function captureLog(system: ActorSystem): string[] {
  const lines: string[] = []
  system.observers.trace.subscribe((record) => lines.push(formatTraceRecord(record)))
  return lines
}
/** Serializes and parses a recording, as saving it to a file or token would. */
const roundTripJson = (recording: Recording): Recording => JSON.parse(JSON.stringify(recording)) as Recording
function run(system: ActorSystem, untilMs: number, driver: SimulationDriver = timeOrderedDriver): void {
  while (system.due !== undefined && system.due <= untilMs) driver(system)
  system.sleep(untilMs)
}
/** Powers a host off for longer than the connection health check, powers it on, then resets a connection. */
function runWithFaults(system: ActorSystem, driver: SimulationDriver = timeOrderedDriver): ActorSystem {
  run(system, 1_500, driver)
  system.operate({ op: 'powerOff', host: system.hosts[0] as string })
  run(system, 75_000, driver)
  system.operate({ op: 'powerOn', host: system.hosts[0] as string })
  run(system, 75_000.5, driver)
  system.operate({ op: 'reset', from: system.hosts[0] as string, to: system.hosts[1] as string })
  run(system, 200_000, driver)
  return system
}

describe.each([
  ['a request', createRequestSystem],
  ['a counter', createCounterSystem],
  ['a lease', createLeaseSystem],
])('the recording of %s', (_, createSystem) => {
  test.each([
    ['by time', timeOrderedDriver],
    ['by seed', createSeededDriver(5)],
  ])('replays to the same log, %s', (_, driver) => {
    const system = createSystem()
    const log = captureLog(system)
    const recording = roundTripJson(createRecording(runWithFaults(system, driver), {}))
    const replayed = createSystem()
    const replayLog = captureLog(replayed)
    replayRecording(replayed, recording, undefined, driver)
    expect(replayLog).toEqual(log)
    expect([replayed.now, replayed.counts, replayed.recordedOperations]).toEqual([
      system.now,
      system.counts,
      system.recordedOperations,
    ])
  })

  test('replays up to any delivery', () => {
    const system = createSystem()
    const log = captureLog(system)
    const recording = createRecording(runWithFaults(system), {})
    const [first = 0] = [system.counts.count - log.length]
    for (let until = first; until <= first + log.length; until += 3) {
      const replayed = createSystem()
      const replayLog = captureLog(replayed)
      replayRecording(replayed, recording, until)
      expect(replayLog).toEqual(log.slice(0, until - first))
    }
  })
})

test('a recording contains the version, seed, configuration, operations and end point', () => {
  const system = createCounterSystem()
  system.run(10)
  expect(createRecording(system, { small: true })).toEqual({
    version: RECORDING_VERSION,
    seed: 42,
    setting: { small: true },
    operations: [],
    end: { count: system.counts.count, steps: system.counts.steps, at: 10 },
  })
})

test('detects a replay with a different configuration', () => {
  const recording = createRecording(runWithFaults(createLeaseSystem()), {})
  expect(() => replayRecording(createCounterSystem(), recording)).toThrow(ReplayDivergedError)
  expect(() => replayRecording(createCounterSystem(), { ...recording, operations: [] })).toThrow(
    'no events are left after delivery 8 of',
  )
  const later = createLeaseSystem()
  later.run(10_000)
  expect(() => replayRecording(later, recording)).toThrow('configuration must have changed')
})

test('a fork inherits earlier operations and records later ones separately', () => {
  const system = createLeaseSystem()
  system.operate({ op: 'skew', host: 'a', ms: 5 })
  const fork = system.fork()
  fork.operate({ op: 'skew', host: 'a', ms: 7 })
  expect([system.recordedOperations.length, fork.recordedOperations.length]).toEqual([1, 2])
})

test('operations issued from an external message handler replay without that handler', () => {
  const system = createRequestSystem()
  const log = captureLog(system)
  const sendRequest = (): number =>
    system.operate({ op: 'call', to: 'server/b', from: 'gate/outside', event: { type: 'request' } })
  let responses = 0
  system.bindExternal('gate/outside', () => {
    responses++
    if (responses < 4) sendRequest()
  })
  sendRequest()
  system.run(5_000)
  const replayed = createRequestSystem()
  const replayLog = captureLog(replayed)
  replayRecording(replayed, roundTripJson(createRecording(system, {})))
  expect([responses, replayLog]).toEqual([4, log])
})
