/** Takes jobs from BullMQ and runs them on threads, so that the main thread can always renew their locks. */

import { hostname } from 'node:os'
import { deserialize, serialize } from 'node:v8'
import { LRUCache } from 'lru-cache'
import { getErrorMessage } from '#actor-model/base/error-message'
import { getBuildVersion } from '../../common/build-version.ts'
import { describeError, InvalidInputError } from '../../common/errors.ts'
import { pluralize, printErrorLine, printLine } from '../../output/terminal.ts'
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
import { ThreadPool } from './thread-pool.ts'
import type { InputDigests, Job, JobContext, JobOutcome } from './types.ts'

/** How often a job may lose its worker before it fails. */
const MAX_RETRIES = 3

class JobProcessor {
  readonly version = getBuildVersion()
  private readonly redis: RedisConnection['redis']
  private readonly operatorCommand: string | undefined
  private pool: ThreadPool
  private readonly contexts = new LRUCache<string, JobContext>({ max: 8 })
  /** The digest of each config or scenario file that the threads may have imported, by path. */
  private readonly loadedDigests = new Map<string, string>()
  /** The oldest version of each other file that a thread has read. */
  private loadedInputs: InputDigests = {}

  constructor(redis: RedisConnection['redis'], threads: number, operatorCommand: string | undefined) {
    this.operatorCommand = operatorCommand
    this.redis = redis
    this.pool = new ThreadPool(threads)
  }

  async process(jobId: string, { version, checkId, contextId }: QueuedJob): Promise<void> {
    if (version !== this.version)
      throw new InvalidInputError(
        `version mismatch: the worker has kube-orrery ${this.version} and the check has ${version}. Install the same build on both.`,
      )
    const [{ redis }, key] = [this, getCheckKey(checkId)]
    const bytes = await redis.hgetBuffer(key, `job:${jobId}`)
    if (bytes === null) return
    const context = this.contexts.get(contextId) ?? (await this.loadContext(key, contextId))
    const job = deserialize(bytes) as Job
    printLine(`Running ${job.label}`)
    const controller = new AbortController()
    const stopIfCancelled = () =>
      redis.hexists(key, `job:${jobId}`).then(
        (exists) => exists || controller.abort(),
        () => {},
      )
    const timer = setInterval(stopIfCancelled, HEARTBEAT_MS / 4)
    const outcome: JobOutcome = await this.pool
      .execute(context, job, controller.signal)
      .catch((error) => ({ error: describeError(error) }))
    clearInterval(timer)
    this.loadedInputs = { ...outcome.inputs, ...this.loadedInputs }
    // Writing unconditionally would recreate the hash of a finished check, without an expiry.
    const script =
      "if redis.call('hexists', KEYS[1], ARGV[1]) == 1 then redis.call('hset', KEYS[1], ARGV[2], ARGV[3]) end"
    await redis.eval(script, 1, key, `job:${jobId}`, `outcome:${jobId}`, serialize(outcome))
  }

  private async loadContext(key: string, contextId: string): Promise<JobContext> {
    const bytes = await this.redis.hgetBuffer(key, `context:${contextId}`)
    if (bytes === null) throw new InvalidInputError('Redis no longer has the data of this check. Run it again.')
    const queued = deserialize(bytes) as QueuedContext
    const context = confineToCheckout(queued.context)
    if (context.operatorCommand !== undefined && context.operatorCommand !== this.operatorCommand)
      throw new InvalidInputError(
        'a worker runs only the operator on its own command line. Give orrery tools worker the same --operator as orrery test.',
      )
    const digests = Object.entries(digestCodeFiles(context))
    for (const [file, digest] of digests)
      if (queued.digests[file] !== digest)
        throw new InvalidInputError(
          `its copy of ${file}, or of a module that it imports, differs from the copy of the command that sent the job. Check out the same commit on both.`,
        )
    // Threads cache imported modules, so they are replaced when a file is new or has changed.
    const hasOtherCode =
      this.loadedDigests.size > 0 && digests.some(([file, digest]) => this.loadedDigests.get(file) !== digest)
    if (hasOtherCode || findDifferentInput(this.loadedInputs) !== undefined) {
      void this.pool.drain()
      this.pool = new ThreadPool(this.pool.concurrency)
      this.loadedDigests.clear()
      this.loadedInputs = {}
      this.contexts.clear()
    }
    for (const [file, digest] of digests) this.loadedDigests.set(file, digest)
    // Without code of the user's, all manifests come through Redis.
    const loaded = { ...context, reportsInputs: digests.length > 0 }
    this.contexts.set(contextId, loaded)
    return loaded
  }
}

/**
 * Serves the queue until the process ends. Ending it at any time is safe: its jobs are retried after `lockDurationMs`.
 *
 * @throws {InvalidInputError} When Redis cannot be reached at the start. Later outages are waited out.
 */
export async function startQueueWorker(
  url: string,
  threads: number,
  lockDurationMs: number,
  operatorCommand?: string,
): Promise<void> {
  const { bullmq, redis, address } = await connectToRedis(url)
  const processor = new JobProcessor(redis, threads, operatorCommand)
  const worker = new bullmq.Worker<QueuedJob>(
    QUEUE_NAME,
    ({ id = '', data }) =>
      processor.process(id, data).catch((error) => {
        throw new Error(`worker ${hostname()}: ${getErrorMessage(error)}`)
      }),
    {
      connection: redis,
      concurrency: threads,
      lockDuration: lockDurationMs,
      stalledInterval: Math.ceil(lockDurationMs / 2),
      maxStalledCount: MAX_RETRIES,
    },
  )
  let lastMessage = ''
  const logError = ({ message }: Error): void => {
    if (message !== lastMessage) printErrorLine(message)
    lastMessage = message
  }
  worker.on('error', logError).on('failed', (_, error) => logError(error))
  const announce = () => redis.status === 'ready' && redis.set(WORKERS_KEY, 1, 'PX', 3 * HEARTBEAT_MS).catch(logError)
  setInterval(announce, HEARTBEAT_MS)
  await announce()
  printLine(
    `Waiting for jobs from ${address} (kube-orrery ${processor.version}, ${pluralize(threads, 'thread')}). Press Ctrl-C to stop.`,
  )
}
