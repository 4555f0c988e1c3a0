import { once } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ThreadPool } from '#cli/jobs/thread-pool'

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
