import { once } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { Piscina } from 'piscina'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ThreadPool } from '#cli/testing/jobs/thread-pool'
import type { Job, JobContext } from '#cli/testing/jobs/types'

test('a thread that ends after the pool was closed is not replaced', async () => {
  const pool = new ThreadPool(1)
  onTestFinished(() => pool.close())
  const [thread] = await once(process, 'worker')
  const exitListeners = thread.listeners('exit')
  await pool.close()
  const onNewThread = vi.fn()
  process.once('worker', onNewThread)
  // The thread of a cancelled job loses this race only sometimes, so the test repeats the event.
  for (const listener of exitListeners) listener(1)
  await setImmediate()
  process.off('worker', onNewThread)
  expect(onNewThread.mock.calls.length).toBe(0)
})

test('a job whose thread dies is retried once', async () => {
  const run = vi.spyOn(Piscina.prototype, 'run').mockRejectedValue(new Error('worker exited'))
  onTestFinished(() => run.mockRestore())
  const pool = new ThreadPool(1, 0)
  onTestFinished(() => pool.close())
  const outcome = pool.execute({} as JobContext, { label: 'seed 1' } as Job, new AbortController().signal)
  await expect(outcome).rejects.toThrow('seed 1: its thread ended twice: worker exited')
  expect(run).toHaveBeenCalledTimes(2)
})
