/** What the table of verbs holds for each command. */
import type { FlagName } from './flags.ts'
import type { Session, Steps } from './session.ts'

/** One command of kubectl, such as `scale` or `rollout undo`. */
export interface Verb {
  /** One sentence for the reference page. */
  readonly description: string
  /** A command line without `kubectl`, for the reference page and for errors. */
  readonly example: string
  /** The flags beside the global ones. The verb must honour each. */
  readonly flags: readonly FlagName[]
  /** Whether it accepts a command after `--`. */
  readonly takesCommand?: true
  /** A test repeats it while a random fault keeps its container down. */
  readonly needsContainer?: true
  /** It changes nothing, so it does not end the stability window of a test. */
  readonly isReadOnly?: true
  /** It fails unless the cluster reaches a state, so it counts as a check of a test. */
  readonly isCheck?: true
  /**
   * Yields the command's requests one at a time, and prints its result. It must depend only on the session and the
   * responses, because a fork of the cluster runs it again from the start.
   *
   * @throws {CommandError} To end the command with an error.
   */
  run(session: Session): Steps | readonly never[]
}

/** Verbs by their words. */
export type Verbs = Readonly<Record<string, Verb>>
