/**
 * Lets Node.js show the progress of work that blocks its thread, such as a long wait or a search with many seeds. The
 * runtime has no wall clock and prints nothing, so it only says what it is doing, and the listener decides when to show it.
 */

/** Says how far one piece of work has come, such as `simulated 3h of 24h`. */
export type DescribeProgress = () => string

/** Receives the work that is under way, outermost first. It is called often, and must not act on a simulation. */
type ProgressListener = (work: ReadonlySet<DescribeProgress>) => void

const work = new Set<DescribeProgress>()
let listener: ProgressListener | undefined

/** Sets the listener for all work of this thread. */
export function setProgressListener(next: ProgressListener | undefined): void {
  listener = next
}

/** Returns a function that must be called when the work ends. */
export function beginWork(describe: DescribeProgress): () => void {
  work.add(describe)
  return () => void work.delete(describe)
}

/** Gives the listener a turn. */
export const noteProgress = (): void => listener?.(work)
