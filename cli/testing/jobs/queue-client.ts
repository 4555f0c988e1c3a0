/** Submits jobs to BullMQ and collects their results. */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { deserialize, serialize } from 'node:v8'
import type { Queue, QueueEvents } from 'bullmq'
import { getErrorMessage } from '#actor-model/base/error-message'
import { getBuildVersion } from '../../common/build-version.ts'
import { InvalidInputError } from '../../common/errors.ts'
import { printErrorLine } from '../../output/terminal.ts'
import { confineToCheckout, digestCodeFiles, findDifferentInput } from './checkout.ts'
import {
  connectToRedis,
  getCheckKey,
  HEARTBEAT_MS,
  QUEUE_NAME,
  type QueuedContext,
  type QueuedJob,
  type RedisConnection,
  WORKERS_KEY,
} from './redis.ts'
import type { InputDigests, Job, JobContext, JobExecutor, JobOutcome } from './types.ts'

/** How long a command's jobs stay in Redis after the command is killed. */
const JOB_DATA_TTL_MS = 60_000
const REDIS_TIMEOUT_MS = 10_000
const WORKER_TIMEOUT_MS = 60_000

export const connectToQueue = async (url: string): Promise<JobExecutor> => new QueueClient(await connectToRedis(url))

class QueueClient implements JobExecutor {
  readonly concurrency = 256
  private readonly connection: RedisConnection
  private readonly queue: Queue<QueuedJob>
  private readonly events: QueueEvents
  private readonly version = getBuildVersion()
  private readonly checkId = randomUUID()
  private readonly key = getCheckKey(this.checkId)
  private readonly storedContexts = new Set<string>()
  /** The digests that are known to be those of this checkout, by path. */
  private readonly verifiedInputs = new Map<string, string>()
  private readonly pending = new Map<
    string,
    { readonly label: string; complete(): void; fail(message: string): void }
  >()
  private readonly heartbeat = setInterval(() => this.checkHealth(), HEARTBEAT_MS)
  private withoutRedisMs = 0
  private withoutWorkerMs = 0

  constructor(connection: RedisConnection) {
    const { bullmq, redis } = connection
    this.connection = connection
    this.queue = new bullmq.Queue(QUEUE_NAME, { connection: redis })
    // Reading the stream from its start leaves no gap in which the first result could be missed.
    this.events = new bullmq.QueueEvents(QUEUE_NAME, { connection: redis, lastEventId: '0' })
    this.events.on('completed', ({ jobId }) => this.pending.get(jobId)?.complete())
    this.events.on('failed', ({ jobId, failedReason }) => this.pending.get(jobId)?.fail(failedReason))
    this.events.on('stalled', ({ jobId }) => {
      const job = this.pending.get(jobId)
      if (job !== undefined) printErrorLine(`${job.label}: its worker stopped responding; retrying`)
    })
    // These errors are ignored, because `checkHealth` reports a lasting loss of the connection.
    this.queue.on('error', () => {})
    this.events.on('error', () => {})
  }

  execute(context: JobContext, job: Job, signal: AbortSignal): Promise<JobOutcome> {
    const { redis, address } = this.connection
    const jobId = randomUUID()
    return new Promise<JobOutcome>((resolve, reject) => {
      const fail = (message: string) => reject(new InvalidInputError(message))
      const onError = (error: unknown) =>
        error instanceof InvalidInputError ? reject(error) : fail(`Redis at ${address}: ${getErrorMessage(error)}`)
      const complete = () => void this.readOutcome(jobId).then(resolve, onError)
      this.pending.set(jobId, { label: job.label, complete, fail })
      signal.addEventListener('abort', () => reject(signal.reason))
      this.submit(jobId, context, job).catch(onError)
    }).finally(() => {
      this.pending.delete(jobId)
      // Workers skip or stop a job whose input is gone.
      redis.hdel(this.key, `job:${jobId}`, `outcome:${jobId}`).catch(() => {})
    })
  }

  private async submit(jobId: string, context: JobContext, job: Job): Promise<void> {
    const {
      key,
      version,
      checkId,
      connection: { redis },
    } = this
    const fields: Record<string, Buffer> = { [`job:${jobId}`]: serialize(job) }
    if (!this.storedContexts.has(context.id)) {
      const confined = confineToCheckout(context)
      fields[`context:${context.id}`] = serialize({
        context: confined,
        digests: digestCodeFiles(confined),
      } satisfies QueuedContext)
      this.storedContexts.add(context.id)
    }
    await Promise.all([redis.hset(key, fields), redis.pexpire(key, JOB_DATA_TTL_MS)])
    await this.queue.add(
      job.label,
      { version, checkId, contextId: context.id },
      { jobId, removeOnComplete: true, removeOnFail: true },
    )
  }

  private async readOutcome(jobId: string): Promise<JobOutcome> {
    const bytes = await this.connection.redis.hgetBuffer(this.key, `outcome:${jobId}`)
    if (bytes === null) throw new Error('the data of this run is no longer in Redis. Run the command again.')
    const outcome = deserialize(bytes) as JobOutcome
    this.verifyInputs(outcome.inputs ?? {})
    return outcome
  }

  /** @throws {InvalidInputError} When a worker has read a file or folder that differs in this checkout. */
  private verifyInputs(inputs: InputDigests): void {
    const unverified = Object.entries(inputs).filter(([path, digest]) => this.verifiedInputs.get(path) !== digest)
    const different = findDifferentInput(Object.fromEntries(unverified))
    if (different !== undefined)
      throw new InvalidInputError(
        `a worker's copy of ${different}, which the test reads, differs from the copy of the command that sent the job. Check out the same commit on both.`,
      )
    for (const [path, digest] of unverified) this.verifiedInputs.set(path, digest)
  }

  private checkHealth(): void {
    const { redis, address } = this.connection
    const failAll = (message: string): void => {
      for (const job of this.pending.values()) job.fail(message)
    }
    this.withoutRedisMs += HEARTBEAT_MS
    if (this.withoutRedisMs > REDIS_TIMEOUT_MS) return failAll(`lost the connection to Redis at ${address}`)
    // Looking up the first stored context detects a Redis that has restarted and lost data.
    const [contextId] = this.storedContexts
    Promise.all([
      redis.exists(WORKERS_KEY),
      redis.hexists(this.key, `context:${contextId}`),
      redis.pexpire(this.key, JOB_DATA_TTL_MS),
    ]).then(
      ([hasWorker, hasData]) => {
        this.withoutRedisMs = 0
        this.withoutWorkerMs = hasWorker ? 0 : this.withoutWorkerMs + HEARTBEAT_MS
        const advice = `Start one with: orrery tools worker --queue ${address}`
        if (this.withoutWorkerMs === HEARTBEAT_MS) printErrorLine(`Waiting for a worker. ${advice}`)
        if (this.withoutWorkerMs >= WORKER_TIMEOUT_MS) failAll(`no worker for ${WORKER_TIMEOUT_MS / 1_000}s. ${advice}`)
        if (contextId !== undefined && !hasData)
          failAll(`Redis at ${address} lost the data of this check. Run it again.`)
      },
      () => {},
    )
  }

  async close(): Promise<void> {
    const { redis } = this.connection
    clearInterval(this.heartbeat)
    const timer = new AbortController()
    await Promise.race([
      Promise.allSettled([redis.del(this.key), this.events.close(), this.queue.close()]),
      sleep(HEARTBEAT_MS, undefined, { signal: timer.signal }),
    ])
    timer.abort()
    redis.disconnect()
  }
}
