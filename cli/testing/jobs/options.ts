/** The flags that `check`, `test` and `worker` share. */
import { availableParallelism } from 'node:os'
import { Option } from '@commander-js/extra-typings'
import { InvalidInputError } from '../../common/errors.ts'
import { parseWholeNumberFlag } from '../../input/options.ts'

/** Each thread holds its own cluster, so memory limits their number. */
const [MAX_DEFAULT_THREADS, MAX_THREADS] = [8, 256]

export const createWorkersOption = () =>
  new Option(
    '--workers <n>',
    `the number of threads that run simulations (default: one per core, at most ${MAX_DEFAULT_THREADS})`,
  )
    .env('ORRERY_WORKERS')
    .argParser(parseWholeNumberFlag)

export const createQueueOption = (description: string) => new Option('--queue <url>', description).env('ORRERY_QUEUE')

export function resolveThreadCount(workers = Math.min(availableParallelism(), MAX_DEFAULT_THREADS)): number {
  if (workers > MAX_THREADS) throw new InvalidInputError(`--workers must be at most ${MAX_THREADS}`)
  return workers
}
