import { expect, test } from 'vitest'
import { inspectTask, runTaskSync, type Task, waitFor } from '#runtime/testing/engine/task'

test('an error of `inspect` is thrown inside the task, whose cleanup may still wait', () => {
  const log: string[] = []
  function* run(): Task {
    try {
      log.push(yield* waitFor('action'))
    } finally {
      log.push(yield* waitFor('teardown'))
    }
  }
  const inspect = (value: unknown): void => {
    if (value === 'action') throw new Error('rejected')
  }
  expect(() => runTaskSync(inspectTask(run(), inspect))).toThrow('rejected')
  expect(log).toEqual(['teardown'])
})
