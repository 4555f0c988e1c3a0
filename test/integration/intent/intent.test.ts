/**
 * Tests by models that had read only the README and the cheat sheet, and wrote down the verdict that they intended
 * before running them. Unlike the oracle, they do not share the engine's definitions.
 */

import { expect, test } from 'vitest'
import { takeTurns } from '#test/support/soak'
import type { IntentCase } from './case.ts'
import { cases as controllersAndModels } from './controllers-and-models.ts'
import { cases as faultsAndLongRuns } from './faults-and-long-runs.ts'
import { cases as infrastructure } from './infrastructure.ts'
import { cases as lateHarm } from './late-harm.ts'
import { cases as testMistakes } from './test-mistakes.ts'
import { cases as workloadsAndTimers } from './workloads-and-timers.ts'

const SILENT = { warnings: [] }
const nextTimerOf = (object: string) => ({
  ...SILENT,
  coverage: { pending: [{ description: expect.stringContaining(object) }] },
})

/** The cases that pass against their author's intent, with what their verdicts do say. See docs/concepts/verdicts.md. */
const KNOWN_FALSE_PASSES: Readonly<Record<string, object>> = {
  // The engine cannot tell these from sound tests.
  'An expectation inside a wait lacks its matcher.': SILENT,
  'A recovery check mixes a live node with a stale copy of the Deployment.': SILENT,
  'An invariant over pods filters by a label that no pod has.': SILENT,
  // The look-ahead ends after 24 hours. The PASS line names the next timer, but that is not a warning.
  'A worker crashes after thirty hours.': nextTimerOf('Pod/default/worker-0'),
  'A weekly backup fails in its first week.': nextTimerOf('CronJob/default/backup'),
  // A loop uses up the steps of the look-ahead, and sets only new timers, as a sound application does.
  'A worker that counts its minutely polls exits at the ninetieth.': nextTimerOf('Pod/default/worker'),
  // A test without an `always` claims nothing about later times, so it only warns of a late crash.
  'A queue becomes available but crashes every twenty minutes.': { warnings: [{ property: 'late crash' }] },
}

async function isAsIntended({ expected, run }: IntentCase): Promise<boolean> {
  const { status, warnings } = await run()
  if (expected === 'not-passed') return status !== 'passed'
  return expected === 'warned' ? status !== 'passed' || warnings.length > 0 : status === expected
}

/** These are further examples of rules that have tests of their own, so CI runs one of each group. */
const cases = [
  lateHarm,
  testMistakes,
  faultsAndLongRuns,
  controllersAndModels,
  workloadsAndTimers,
  infrastructure,
].flatMap((group) => takeTurns(group, 0))

test.each(cases.map((each) => [each.name, each] as const))('%s', async (_, each) => {
  const falsePass = KNOWN_FALSE_PASSES[each.name]
  if (falsePass === undefined) expect(await isAsIntended(each)).toBe(true)
  else expect(await each.run()).toMatchObject({ status: 'passed', ...falsePass })
})
