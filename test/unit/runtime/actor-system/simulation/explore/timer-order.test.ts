import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { exploreStateSpace } from '#runtime/actor-system/simulation/explore/search'
import { createSimulation, type Simulation } from '#runtime/actor-system/simulation/simulation'

/** Goes from `s0` to `s1` and so on, each time after the next delay. */
function createSequence(id: string, delaysMs: readonly number[]) {
  const states = delaysMs.map((delayMs, i) => [`s${i}`, { after: { [delayMs]: `s${i + 1}` } }])
  return createMachine({ id, initial: 's0', states: Object.fromEntries([...states, [`s${delaysMs.length}`, {}]]) })
}

/** Reports a way to the end of `fast`'s timers on which `slow` fires none. */
function reportRace(fastMs: readonly number[], slowMs: number, prepare?: (simulation: Simulation) => void): string {
  const simulation = createSimulation()
  const slow = simulation.spawn(createSequence('slow', [slowMs]), { host: 'a' })
  prepare?.(simulation)
  const fast = simulation.spawn(createSequence('fast', fastMs), { host: 'b' })
  const hasWon = () => fast.getSnapshot().matches(`s${fastMs.length}`) && slow.getSnapshot().matches('s0')
  return exploreStateSpace(simulation, { always: { 'slow fires first': () => !hasWon() } }).report
}

test('a counterexample in which a long timer beats a short one says so, and advises seeds', () => {
  expect(reportRace([15_000], 10_000).split('\n')).toEqual([
    'FAIL  slow fires first: returned false',
    '  1. fast/b: xstate.after.15000.fast.s0',
    '  Timers fire out of order: the timer of step 1 is due after 15s, but fires before "slow/a: xstate.after.10000.slow.s0", which is due after 10s.',
    '  The search ignores delays. If the machines rely on them, run the machines in a scenario with "seeds", where timers fire in the order of their delays.',
  ])
})

test('the delays of timers that follow each other add up', () => {
  expect(reportRace([6_000, 6_000], 10_000)).toContain('step 2 is due after 12s, but fires before')
})

test('a timer that began before the search has only its remaining time', () => {
  expect(reportRace([6_000], 10_000, (simulation) => simulation.run('5s'))).toContain('which is due after 5s.')
})

test.for<[string, number[], number, ((simulation: Simulation) => void)?]>([
  ['the shorter timer wins', [9_999], 10_000],
  ['two timers are due together', [4_000, 6_000], 10_000],
  ['fractions of milliseconds add up to a tie', [0.1, 0.2], 0.3],
  ['the loser is paused', [15_000], 10_000, (simulation) => simulation.inject({ kind: 'pause', process: 'slow/a' })],
])('a counterexample has no remark if %s', ([, fastMs, slowMs, prepare]) => {
  expect(reportRace(fastMs, slowMs, prepare)).toMatch(/^FAIL[^\n]*(\n {2}\d\. [^\n]*)+$/)
})
