import { expect, test } from 'vitest'
import { type LookAheadFacts, type LookAheadPlan, planLookAhead } from '#runtime/testing/engine/look-ahead/plan'

const PLAIN_SCENARIO: LookAheadFacts = {
  isRealCluster: false,
  canFastForward: true,
  hasActiveAlways: false,
  limitMs: undefined,
  minMs: 0,
}

test.each<[string, Partial<LookAheadFacts>, LookAheadPlan['extent']]>([
  ['a test without an always does not look ahead', {}, 'none'],
  ['an always is followed in full', { hasActiveAlways: true }, 'full'],
  ['an always is followed beyond the minimum', { hasActiveAlways: true, minMs: 600_000 }, 'full'],
  ['a limit asks for a look-ahead without an always', { limitMs: 1 }, 'full'],
  ['a limit takes the place of the minimum', { limitMs: 1, minMs: 600_000 }, 'full'],
  ['a minimum alone is not exceeded', { minMs: 1 }, 'minimum'],
  ['a limit of 0 turns the minimum off', { limitMs: 0, minMs: 600_000 }, 'none'],
  ['a limit of 0 without an always reports nothing', { limitMs: 0 }, 'none'],
  ['a limit of 0 reports the timers that an always has not seen', { hasActiveAlways: true, limitMs: 0 }, 'report-only'],
  [
    'an external operator keeps an always from advancing',
    { canFastForward: false, hasActiveAlways: true },
    'report-only',
  ],
  ['an external operator keeps a minimum from advancing', { canFastForward: false, minMs: 1 }, 'report-only'],
  ['an external operator without an always reports nothing', { canFastForward: false }, 'none'],
  ['a real cluster never looks ahead', { isRealCluster: true, hasActiveAlways: true, limitMs: 1 }, 'none'],
])('%s', (_, facts, extent) => {
  expect(planLookAhead({ ...PLAIN_SCENARIO, ...facts }).extent).toBe(extent)
})

test.each<[string, Partial<LookAheadFacts>, boolean]>([
  ['traffic goes on for an always', { hasActiveAlways: true }, true],
  ["traffic goes on for a model's last state", { minMs: 1 }, true],
  ['traffic stops if no condition is left to read it', { limitMs: 60_000 }, false],
])('%s', (_, facts, keepsTraffic) => {
  expect(planLookAhead({ ...PLAIN_SCENARIO, ...facts }).keepsTraffic).toBe(keepsTraffic)
})
