import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { createSimulation } from '#runtime/public-api/runtime'
import { RAISED_STEP_LIMITS } from '#test/support/raised-step-limits'
import { DEFAULT_STEP_LIMIT, requireStepLimit } from '#test/support/step-limits'

const RAISED = [{ file: 'a.test.ts', tests: /^long/, steps: 50_000, reason: 'It is long.' }]

test.for([
  { name: 'the default limit', file: 'b.test.ts', title: 'long run', limit: DEFAULT_STEP_LIMIT },
  { name: 'a raised limit', file: 'a.test.ts', title: 'long run', limit: 50_000 },
  { name: 'the limit of another test in that file', file: 'a.test.ts', title: 'short run', limit: DEFAULT_STEP_LIMIT },
])('a test may reach $name, but not exceed it', ({ file, title, limit }) => {
  expect(() => requireStepLimit(file, title, limit, RAISED)).not.toThrow()
  expect(() => requireStepLimit(file, title, limit + 1, RAISED)).toThrow(`but its limit is ${limit}`)
})

test('each raised limit names a file, is above the default, and gives a reason in a sentence', () => {
  const invalid = RAISED_STEP_LIMITS.filter(
    ({ file, steps, reason }) => !existsSync(file) || steps <= DEFAULT_STEP_LIMIT || !/\w .*\.$/.test(reason),
  )
  expect(invalid).toEqual([])
})

test('the cost of a test is recorded', ({ task, onTestFinished }) => {
  const simulation = createSimulation()
  simulation.spawn(createMachine({ initial: 'on', states: { on: { after: { 10: { target: 'on', reenter: true } } } } }))
  simulation.run('1s')
  onTestFinished(() => {
    expect(task.meta.cost?.steps).toBeGreaterThanOrEqual(100)
    expect(task.meta.cost?.cpuMs).toBeGreaterThan(0)
  })
})
