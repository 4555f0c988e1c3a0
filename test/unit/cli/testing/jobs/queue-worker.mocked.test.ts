import { expect, onTestFinished, test, vi } from 'vitest'
import { startQueueWorker } from '#cli/testing/jobs/queue-worker'
import { connectToRedis, QUEUE_NAME, type RedisConnection } from '#cli/testing/jobs/redis'

vi.mock('#cli/testing/jobs/redis', { spy: true })
vi.mock('#cli/testing/jobs/thread-pool', () => ({ ThreadPool: vi.fn() }))

test('BullMQ is told to retry a job that loses its worker at most three times', async () => {
  vi.useFakeTimers({ toFake: ['setInterval'] })
  onTestFinished(() => void vi.useRealTimers())
  const Worker = vi.fn(
    class {
      on = () => this
    },
  )
  const connection = { bullmq: { Worker }, redis: {}, address: 'redis://queue' }
  vi.mocked(connectToRedis).mockResolvedValue(connection as unknown as RedisConnection)
  await startQueueWorker(connection.address, 1, 10_000)
  expect(Worker).toHaveBeenCalledExactlyOnceWith(
    QUEUE_NAME,
    expect.any(Function),
    expect.objectContaining({ lockDuration: 10_000, maxStalledCount: 3 }),
  )
})
