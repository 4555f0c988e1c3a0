import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { JobRunner, withJobRunner } from '#cli/testing/jobs/runner'
import type { JobExecutor, JobOutcome } from '#cli/testing/jobs/types'
import type { JobBatch } from '#runtime/testing/engine/jobs'
import { runTaskAsync } from '#runtime/testing/engine/task'

const [PASSED, FAILED] = [{ failed: false }, { failed: true }]

/** Starts seeds 1 to 4 on an executor whose jobs the test finishes. */
function startSeeds() {
  const pending = new Map<unknown, (outcome: JobOutcome) => void>()
  const execute: JobExecutor['execute'] = (_, { input }, signal) =>
    new Promise((resolve, reject) => {
      pending.set(input, resolve)
      signal.addEventListener('abort', reject)
    })
  const runner = new JobRunner({ concurrency: 4, execute, close: async () => {} }, {})
  const batch = runner.open('search', {} as never) as unknown as JobBatch<{ run: (seed: number) => typeof PASSED }>
  const results = runTaskAsync(batch.runAll('run', [1, 2, 3, 4], String, ({ failed }) => failed))
  return { runner, results, finish: (seed: number, outcome: JobOutcome) => setImmediate(pending.get(seed)?.(outcome)) }
}

test('the lowest failing seed counts, whichever job ends first', async () => {
  const { results, finish } = startSeeds()
  await finish(4, { error: { message: 'a later error', exitCode: 2 } })
  await finish(3, { value: FAILED })
  await finish(2, { value: FAILED })
  await finish(1, { value: PASSED })
  expect(await results).toEqual([PASSED, FAILED])
})

test('an interrupt keeps the finished results', async () => {
  const { runner, results, finish } = startSeeds()
  await finish(2, { value: PASSED })
  runner.interrupt()
  expect(await results).toEqual([undefined, PASSED, undefined, undefined])
})

test('an error that Ctrl-C has caused counts as an interruption, even if the signal is handled later', async () => {
  const error = new Error('the compiler has ended')
  const fail = (isInterrupted: boolean) =>
    withJobRunner({ workers: 0 }, async (runner) => {
      if (isInterrupted) void setImmediate().then(() => runner.interrupt())
      throw error
    })
  await expect(fail(true)).rejects.toMatchObject({ details: { exitCode: 130 } })
  await expect(fail(false)).rejects.toBe(error)
})
