/** One mistake usually fails several cases of a model. The first reports it, and the others are skipped where that is safe. */

/** The fields of a vitest case that tell whether it ends as a failure. */
interface VitestCase {
  readonly fails?: boolean
  readonly retry?: unknown
  readonly repeats?: number
  /** Vitest sets `duration` after the last attempt. */
  readonly result?: { readonly state: string; readonly duration?: number }
}

/** One attempt at a test case. */
export interface CaseAttempt {
  /** Unique among the cases of its model. */
  readonly name: string
  /** What the test framework has passed to the body of the case. */
  readonly context: { readonly task?: unknown; readonly skip?: unknown; readonly diagnostic?: unknown }
}

/** A failure that another case has reported. */
export interface RepeatedFailure {
  /** Names that case. */
  readonly note: string
  /** Skips the present case. Absent if the framework cannot, or if the other case may still end as a pass. */
  readonly skip: ((note: string) => void) | undefined
}

/** Remembers which case has reported each failure of a model. */
export class ReportedFailures {
  private readonly reporters = new Map<string, CaseAttempt>()

  /** Forgets what a case has reported. It is about to run again, and may pass. */
  forget(caseName: string): void {
    for (const [key, { name }] of this.reporters) if (name === caseName) this.reporters.delete(key)
  }

  /**
   * Returns undefined if the failure with this key is new, in which case `attempt` must report it.
   *
   * @param formatNote Receives the name of the case that has reported the failure.
   */
  findRepetition(
    key: string,
    attempt: CaseAttempt,
    formatNote: (caseName: string) => string,
  ): RepeatedFailure | undefined {
    const reporter = this.reporters.get(key)
    if (reporter === undefined) {
      this.reporters.set(key, attempt)
      return undefined
    }
    const { context } = attempt
    const canSkip = typeof context.skip === 'function' && endsAsFailure(reporter)
    return { note: formatNote(reporter.name), skip: canSkip ? context.skip.bind(context) : undefined }
  }
}

/** Whether a case that has thrown is certain to fail its file. */
function endsAsFailure({ context }: CaseAttempt): boolean {
  const task = context.task as VitestCase | undefined
  // `node:test`, whose context has this method, retries no case. Nothing is known about other frameworks.
  if (task === undefined) return typeof context.diagnostic === 'function'
  if (task.result?.duration !== undefined) return task.result.state === 'fail'
  // The case is concurrent. Waiting for it could take the last slot, which its retry needs.
  return !task.fails && !task.retry && !task.repeats
}

/**
 * Skips a case, or else fails it with one line.
 *
 * @param remarks The warnings and unchecked parts that no other case shows, as text.
 */
export function endRepeatedCase({ note, skip }: RepeatedFailure, remarks: string): void {
  const text = `${note}\n${remarks}`.trimEnd()
  if (skip !== undefined) return skip(text)
  const error = new Error(text)
  // A runner would print the frames with an excerpt of this library's code.
  error.stack = String(error)
  throw error
}
