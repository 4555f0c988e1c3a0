/**
 * Tests whose authors had read only the README and the cheat sheet, and wrote down the verdict that they intended before
 * running them. Unlike the oracle, they do not share the engine's definitions.
 */

import { expect, test } from 'vitest'
import type { IntentCase } from './case.ts'
import { cases as controllersAndModels } from './controllers-and-models.ts'
import { cases as faultsAndLongRuns } from './faults-and-long-runs.ts'
import { cases as infrastructure } from './infrastructure.ts'
import { cases as lateHarm } from './late-harm.ts'
import { cases as testMistakes } from './test-mistakes.ts'
import { cases as workloadsAndTimers } from './workloads-and-timers.ts'

/** The cases that still pass silently. The engine cannot tell them from sound tests; see docs/reference/verdicts.md. */
const KNOWN_FALSE_PASSES = [
  'An expectation inside a wait lacks its matcher.',
  'A recovery check mixes a live node with a stale copy of the Deployment.',
  'An invariant over pods filters by a label that no pod has.',
]

async function isAsIntended({ expected, run }: IntentCase): Promise<boolean> {
  const { status, warnings } = await run()
  if (expected === 'not-passed') return status !== 'passed'
  return expected === 'warned' ? status !== 'passed' || warnings.length > 0 : status === expected
}

const cases = [
  lateHarm,
  testMistakes,
  faultsAndLongRuns,
  controllersAndModels,
  workloadsAndTimers,
  infrastructure,
].flat()

test.each(cases.map((each) => [each.name, each] as const))('%s', async (_, each) => {
  expect(await isAsIntended(each)).toBe(!KNOWN_FALSE_PASSES.includes(each.name))
})
