import { describe, expect, test } from 'vitest'
import {
  computeSimulatedTimeLimit,
  LOCKSTEP_CLIENT_IDLE_MS,
  parseSimulationPace,
  type SimulationPace,
  type SimulationPacingState,
} from '#runtime/actor-system/drivers/pacing'

const IDLE_STATE: SimulationPacingState = {
  nowMs: 5_000,
  dueMs: 5_100,
  elapsedMs: 16,
  inboundCalls: 0,
  idleMs: 10_000,
}

describe('simulated time', () => {
  test.each<[string, SimulationPace, Partial<SimulationPacingState>, number]>([
    ['follows the wall clock', 'real', {}, 5_016],
    ['advances at ten times real speed', { times: 10 }, {}, 5_160],
    ['advances at half real speed', { times: 0.5 }, {}, 5_008],
    ['is unlimited at max pace', 'max', {}, Number.POSITIVE_INFINITY],
    ['stops while paused', 'paused', {}, 5_000],
    ['advances while paused to serve a request', 'paused', { inboundCalls: 1 }, 5_100],
    ['advances to the next event in lockstep when clients are idle', 'lockstep', {}, 5_100],
    [
      'stops in lockstep until the idle threshold is reached',
      'lockstep',
      { idleMs: LOCKSTEP_CLIENT_IDLE_MS - 1 },
      5_000,
    ],
    ['advances in lockstep while an idle client awaits a response', 'lockstep', { inboundCalls: 1 }, 5_100],
    ['stops in lockstep just after a client request', 'lockstep', { inboundCalls: 1, idleMs: 0 }, 5_000],
    ['stops in lockstep when nothing is due', 'lockstep', { dueMs: undefined }, 5_000],
  ])('%s', (_, pace, overrides, until) => {
    expect(computeSimulatedTimeLimit(pace, { ...IDLE_STATE, ...overrides })).toBe(until)
  })

  test('respects a custom idle threshold in lockstep', () => {
    expect(computeSimulatedTimeLimit('lockstep', { ...IDLE_STATE, idleMs: 100 }, 200)).toBe(5_000)
    expect(computeSimulatedTimeLimit('lockstep', { ...IDLE_STATE, idleMs: 200 }, 200)).toBe(5_100)
  })
})

test('parses valid paces and rejects other text', () => {
  expect(['real', 'max', 'paused', 'lockstep', '10x', '0.5x'].map(parseSimulationPace)).toEqual([
    'real',
    'max',
    'paused',
    'lockstep',
    { times: 10 },
    { times: 0.5 },
  ])
  for (const text of ['fast', '0x', '-1x', '10', 'x'])
    expect(() => parseSimulationPace(text)).toThrow(`"${text}" is not a valid pace`)
})
