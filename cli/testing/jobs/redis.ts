/**
 * What both ends of the queue share. A check keeps its contexts, inputs and results in one Redis hash that expires
 * unless the check renews it. BullMQ jobs only point into that hash, so no manifest or Secret outlives its check.
 */

import { getErrorMessage } from '#actor-model/base/error-message'
import { InvalidInputError } from '../../common/errors.ts'
import { loadOptionalPeer } from '../../common/optional-peers.ts'
import type { JobContext } from './types.ts'

export const QUEUE_NAME = 'orrery'
/** Exists while any worker is alive. */
export const WORKERS_KEY = 'orrery:workers'
export const HEARTBEAT_MS = 2_000
const CONNECT_TIMEOUT_MS = 5_000

export const getCheckKey = (checkId: string): string => `orrery:check:${checkId}`

export interface QueuedJob {
  readonly version: string
  readonly checkId: string
  readonly contextId: string
}

export interface QueuedContext {
  readonly context: JobContext
  readonly digests: Readonly<Record<string, string>>
}

const importQueuePackages = () =>
  loadOptionalPeer(
    () => Promise.all([import('bullmq'), import('ioredis')]),
    '--queue needs two optional packages: npm install bullmq ioredis',
  )

/**
 * Once connected, the client reconnects by itself. `address` is the URL without its password.
 *
 * @throws {InvalidInputError} When the URL is invalid, a package is missing or Redis does not answer.
 */
export async function connectToRedis(url: string) {
  if (!/^rediss?:\/\/./.test(url) || !URL.canParse(url))
    throw new InvalidInputError('--queue must be a Redis URL, for example redis://localhost:6379')
  const { protocol, host, pathname } = new URL(url)
  const address = `${protocol}//${host}${pathname}`
  const [bullmq, { Redis }] = await importQueuePackages()
  const redis = new Redis(url, { maxRetriesPerRequest: null, disconnectTimeout: 100 })
  try {
    await new Promise((resolve, reject) => {
      redis.once('ready', resolve).on('error', reject)
      setTimeout(() => reject(new Error(`no answer in ${CONNECT_TIMEOUT_MS / 1_000}s`)), CONNECT_TIMEOUT_MS).unref()
    })
  } catch (error) {
    redis.disconnect()
    const reason = getErrorMessage(error) || (error as NodeJS.ErrnoException).code
    throw new InvalidInputError(`cannot connect to Redis at ${address} (${reason}). Start it, or correct --queue.`)
  }
  return { bullmq: bullmq as typeof import('bullmq'), redis, address }
}

export type RedisConnection = Awaited<ReturnType<typeof connectToRedis>>
