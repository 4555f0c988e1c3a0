/**
 * Distributes the jobs of a command, shows their progress and handles Ctrl-C. A job is one unit of work, such as a run
 * of a scenario with one seed, or one experiment of a manifest check. It runs on a worker thread, on another machine
 * with `--queue`, or on the main thread with `--workers 0`. The results are in the order of the inputs, whichever job
 * finishes first.
 *
 * Start with `withJobRunner`.
 */

import { randomUUID } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { beginWork, noteProgress } from '#runtime/actor-system/observation/progress'
import type { JobBatch } from '#runtime/testing/engine/jobs'
import { waitFor } from '#runtime/testing/engine/task'
import { EXIT_CODES, InvalidInputError, JobError } from '../../common/errors.ts'
import { type ConfigFlag, containsCode } from '../../input/config.ts'
import type { ProgramFlag } from '../../input/programs.ts'
import { mergeFilterState } from '../../output/filter.ts'
import { formatProgressBar, ProgressLine, printErrorLine } from '../../output/terminal.ts'
import type { LoadedScenario } from '../test-files/load.ts'
import { type JobHandlers, JobHost, type JobSetup } from './host.ts'
import { resolveThreadCount } from './options.ts'
import type { FoundFailure, JobContext, JobExecutor, ReportProgress } from './types.ts'

export interface RunnerFlags extends ConfigFlag, ProgramFlag {
  /** 0 runs jobs on the main thread, where nothing can time out or be interrupted. */
  readonly workers?: number | undefined
  readonly queue?: string | undefined
  readonly jobTimeout?: number | undefined
}

interface RunnerOptions extends RunnerFlags {
  /** Whether the threads after the first start only when a job waits for them. Default: all start at once. */
  readonly startsThreadsOnDemand?: boolean
}

const DEFAULT_TIMEOUTS_MS = { manifests: 600_000, search: 120_000, model: 120_000, operator: 600_000 }
const INTERRUPT_SIGNALS = ['SIGINT', 'SIGTERM'] as const

export class JobRunner {
  isInterrupted = false
  private readonly executor: JobExecutor
  private readonly flags: RunnerFlags
  private readonly running = new Map<number, AbortController>()
  private onFailure: ((failure: FoundFailure) => void) | undefined

  constructor(executor: JobExecutor, flags: RunnerFlags) {
    this.executor = executor
    this.flags = flags
  }

  /** The number of local threads, or 1 for a queue. */
  get threads(): number {
    return this.flags.queue === undefined ? this.executor.concurrency : 1
  }

  /** Whether several jobs can run at once, on threads or on a queue. */
  get isParallel(): boolean {
    return this.executor.concurrency > 1
  }

  /**
   * Creates a batch of jobs that share one context. Batches must be used one after another.
   *
   * @param onFailure Called with a failure that a job reports while it is still running.
   */
  open<Kind extends JobContext['kind']>(
    kind: Kind,
    setup: JobSetup<Kind>,
    scenario?: Pick<LoadedScenario, 'file' | 'name' | 'operatorCommand'>,
    onFailure?: (failure: FoundFailure) => void,
  ): JobBatch<JobHandlers<Kind>> {
    this.onFailure = onFailure
    const { file, values = {} } = this.flags.loadedConfig ?? {}
    const config = file !== undefined && containsCode(values) ? file : values
    const context = {
      id: randomUUID(),
      kind,
      config,
      setup,
      programs: this.flags.loadedPrograms?.map(({ program }) => program),
      scenario: scenario && { file: scenario.file, name: scenario.name },
      operatorCommand: scenario?.operatorCommand,
    }
    const runAll: JobBatch<JobHandlers<Kind>>['runAll'] = (name, ...rest) =>
      waitFor(this.runAll(context, String(name), ...rest))
    return {
      runAll,
      *run(name, input, label) {
        return (yield* runAll(name, [input], () => label))[0]
      },
    }
  }

  interrupt(): void {
    this.isInterrupted = true
    for (const controller of this.running.values()) controller.abort()
  }

  private async runAll<T, Result>(
    context: JobContext,
    name: string,
    inputs: readonly T[],
    getLabel: (input: T) => string,
    isLast?: (result: Result) => boolean,
    isOver?: () => boolean,
  ): Promise<(Result | undefined)[]> {
    const sort = context.operatorCommand === undefined ? context.kind : 'operator'
    const { jobTimeout: timeoutMs = DEFAULT_TIMEOUTS_MS[sort] } = this.flags
    const progress = new ProgressLine()
    // An operator's runs are slow, so their progress must also show in a CI log.
    const logsProgress = sort === 'operator' && !process.stderr.isTTY
    const showProgress: ReportProgress = (update) => {
      if (typeof update !== 'string') this.onFailure?.(update)
      else if (logsProgress) printErrorLine(update)
      else progress.show(update)
    }
    let latestLabel = ''
    // The user chooses how many runs a search has, so it can take hours. A log does not get the progress line.
    const needsLogLines = (sort === 'search' || sort === 'model') && !process.stderr.isTTY
    const endWork = needsLogLines ? beginWork(() => latestLabel) : undefined
    const results: Result[] = []
    const errors = new Map<number, unknown>()
    const position = { next: 0, finished: 0, last: inputs.length - 1 }
    // A search plans its runs in batches, so the total of the bar may be far below the number of seeds.
    const scope = context.kind === 'search' ? ' in this batch,' : ''
    const addBar = (label: string) => `${formatProgressBar(position.finished, inputs.length)}${scope} ${label}`
    // Only later jobs are cancelled, so that the outcome does not depend on which job finishes first.
    const stopAfter = (index: number): void => {
      position.last = Math.min(position.last, index)
      for (const [other, controller] of this.running) if (other > index) controller.abort()
    }
    const runJob = async (index: number): Promise<void> => {
      const input = inputs[index] as T
      const job = { name, input, label: getLabel(input), timeoutMs }
      const controller = new AbortController()
      this.running.set(index, controller)
      latestLabel = job.label
      progress.show(inputs[0] === inputs.at(-1) ? job.label : addBar(job.label))
      try {
        const outcome = await this.executor.execute(context, job, controller.signal, showProgress)
        if (outcome.filterState !== undefined) mergeFilterState(outcome.filterState)
        if ('error' in outcome) throw new JobError(outcome.error)
        results[index] = outcome.value as Result
        if (isLast?.(outcome.value as Result)) stopAfter(index)
        // Threads finish the jobs that they have started. On a queue, most submitted jobs are still waiting, and are
        // cancelled.
        if (isOver?.()) stopAfter(this.flags.queue === undefined ? position.next - 1 : results.length - 1)
        position.finished++
        progress.show(addBar(job.label))
        noteProgress()
      } catch (error) {
        if (controller.signal.aborted) return
        errors.set(index, error)
        stopAfter(index)
      } finally {
        this.running.delete(index)
      }
    }
    await Promise.all(
      Array.from({ length: this.executor.concurrency }, async () => {
        while (position.next <= position.last && !this.isInterrupted) await runJob(position.next++)
      }),
    )
    endWork?.()
    progress.done()
    if (errors.has(position.last)) throw errors.get(position.last)
    return Array.from({ length: position.last + 1 }, (_, index) => results[index])
  }
}

async function createExecutor({
  workers,
  queue,
  jobTimeout,
  startsThreadsOnDemand,
}: RunnerOptions): Promise<JobExecutor> {
  if (jobTimeout === 0) throw new InvalidInputError('--job-timeout must be greater than zero')
  if (queue !== undefined) return (await import('./queue-client.ts')).connectToQueue(queue)
  if (workers !== 0) {
    const { ThreadPool } = await import('./thread-pool.ts')
    const threads = resolveThreadCount(workers)
    return new ThreadPool(threads, startsThreadsOnDemand ? 1 : threads)
  }
  if (jobTimeout !== undefined) throw new InvalidInputError('--job-timeout needs at least one worker thread')
  return new JobHost()
}

/** Starts the threads or connects to the queue for the duration of `use`. */
export async function withJobRunner<T>(flags: RunnerOptions, use: (runner: JobRunner) => Promise<T>): Promise<T> {
  const executor = await createExecutor(flags)
  const runner = new JobRunner(executor, flags)
  const interrupt = () => runner.interrupt()
  if (!(executor instanceof JobHost)) for (const signal of INTERRUPT_SIGNALS) process.on(signal, interrupt)
  try {
    return await use(runner)
  } catch (error) {
    // Ctrl-C also ends child processes, such as the compiler, whose error can come before the signal's handler has run.
    // The event loop polls for signals between two immediates.
    await setImmediate()
    await setImmediate()
    if (runner.isInterrupted) throw new JobError({ message: 'orrery: interrupted', exitCode: EXIT_CODES.interrupted })
    throw error
  } finally {
    await executor.close()
    // After Ctrl-C the handlers stay installed: npm sends the signal again, which would cut off the partial results.
    if (!runner.isInterrupted) for (const signal of INTERRUPT_SIGNALS) process.off(signal, interrupt)
  }
}
