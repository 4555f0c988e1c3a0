/** The jobs of a search or a manifest check. The library runs them on the calling thread, and the CLI on workers. */
import type { Task } from './task.ts'

type JobInput<Handler> = Handler extends (input: infer T, ...rest: never[]) => unknown ? T : never
type JobOutput<Handler> = Handler extends (...args: never[]) => infer T ? Awaited<T> : never

/** Runs jobs, each a call of `handlers[name](input)`. A label shows the progress. After Ctrl-C, results are undefined. */
export interface JobBatch<Handlers> {
  run<Name extends keyof Handlers>(
    name: Name,
    input: JobInput<Handlers[Name]>,
    label: string,
  ): Task<JobOutput<Handlers[Name]> | undefined>
  /**
   * Behaves like a loop over `inputs` that ends at the first error, or at the first result that satisfies `isLast`.
   *
   * @param isOver Asked after each result. If it returns true, no further job starts.
   */
  runAll<Name extends keyof Handlers>(
    name: Name,
    inputs: readonly JobInput<Handlers[Name]>[],
    getLabel: (input: JobInput<Handlers[Name]>) => string,
    isLast?: (result: JobOutput<Handlers[Name]>) => boolean,
    isOver?: () => boolean,
  ): Task<(JobOutput<Handlers[Name]> | undefined)[]>
}

/** Returns a batch that runs the jobs one after another on this thread. It ignores the labels. */
export function createLocalBatch<Handlers>(
  handlers: { readonly [Name in keyof Handlers]: (input: JobInput<Handlers[Name]>) => Task<JobOutput<Handlers[Name]>> },
): JobBatch<Handlers> {
  const run = <Name extends keyof Handlers>(name: Name, input: JobInput<Handlers[Name]>) => handlers[name](input)
  return {
    run,
    *runAll(name, inputs, _getLabel, isLast, isOver) {
      const results = []
      for (const input of inputs) {
        const result = yield* run(name, input)
        results.push(result)
        if (isLast?.(result) || isOver?.()) break
      }
      return results
    },
  }
}
