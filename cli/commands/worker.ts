/** `orrery tools worker`: runs the jobs of `orrery check` and `orrery test` with `--queue`. */
import { Command } from '@commander-js/extra-typings'
import { EXIT_CODES, InvalidInputError } from '../common/errors.ts'
import { parseDurationFlag } from '../input/options.ts'
import { createQueueOption, createWorkersOption, resolveThreadCount } from '../testing/jobs/options.ts'

export const workerCommand = () =>
  new Command('worker')
    .addOption(createQueueOption('the Redis server, as redis://host:port').makeOptionMandatory())
    .addOption(createWorkersOption())
    .option(
      '--lock-duration <duration>',
      'if this worker dies, how long it takes until another worker retries its jobs (default: 10s)',
      parseDurationFlag,
    )
    .option(
      '--operator <command>',
      'the shell command of the operator that this worker may run; pass the same --operator to orrery test',
    )
    .action(async ({ queue, operator, workers, lockDuration = 10_000 }) => {
      if (workers === 0) throw new InvalidInputError('--workers must be at least 1')
      if (lockDuration < 1_000 || lockDuration > 3_600_000)
        throw new InvalidInputError('--lock-duration must be between 1s and 1h')
      for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(EXIT_CODES.success))
      const { startQueueWorker } = await import('../testing/jobs/queue-worker.ts')
      await startQueueWorker(queue, resolveThreadCount(workers), Math.round(lockDuration), operator)
    })
