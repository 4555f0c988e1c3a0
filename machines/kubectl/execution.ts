/**
 * Computes how far a command line has got, as a pure function of its replies. The verb's suspended generator is only a
 * cache: a fork that finds it taken runs the verb again from the start.
 */

import { getMonotonicTime, type HostClock } from '#actor-model/contract'
import type { Features } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import type { KubectlCommandLine, KubectlInput, KubectlOutput } from '#protocol/kubectl'
import { parseCommandLine } from './command-line.ts'
import { formatObject } from './formats.ts'
import { CommandError, type Reply, Session, type Step, type Steps } from './session.ts'
import type { Verb } from './verb.ts'

/** The replies so far, as a linked list that starts with the latest. The last entry is the start, and has no reply. */
export interface History extends HostClock {
  /** A short label, which the log and the fingerprint record instead of the whole list. */
  readonly view: string
  readonly reply?: Reply
  readonly previous?: History
}

export interface Progress extends Partial<Pick<Session, 'follows' | 'nextNamespace'>> {
  readonly history: History
  /** Undefined once the command has ended. */
  readonly step: Step | undefined
  readonly output: KubectlOutput
  readonly exitCode: number
}

interface Execution {
  readonly session: Session
  readonly steps: Steps
}

const suspended = new WeakMap<History, Execution>()

/** Runs the command line up to the step that follows the latest entry of `history`. */
export function computeProgress(
  input: KubectlInput<KubectlCommandLine>,
  features: Features,
  history: History,
): Progress {
  const execution = takeExecution(input, features, history.previous)
  const step = resume(execution, history)
  suspended.set(history, execution)
  const { output, exitCode, follows, nextNamespace } = execution.session
  return { history, step, output, exitCode, ...(follows && { follows }), ...(nextNamespace && { nextNamespace }) }
}

function takeExecution(
  { command, user }: KubectlInput<KubectlCommandLine>,
  features: Features,
  history: History | undefined,
): Execution {
  const cached = history && suspended.get(history)
  if (history && cached && suspended.delete(history)) return cached
  const invocation = parseCommandLine(command.argv)
  const session = new Session(command, invocation, user, getApiProfile(features))
  const execution = { session, steps: runVerb(invocation.verb, session) }
  const entries: History[] = []
  for (let entry = history; entry !== undefined; entry = entry.previous) entries.push(entry)
  for (const entry of entries.reverse()) resume(execution, entry)
  return execution
}

function* runVerb(verb: Verb, session: Session): Steps {
  const { as, asGroup, output = 'name' } = session.flags
  if (asGroup !== undefined && !as) throw new CommandError('--as-group needs --as, which names the user')
  // A format that cannot be printed must stop the command before it writes.
  if (!verb.isReadOnly && output !== 'name') formatObject(output, {})
  yield* verb.run(session)
}

function resume({ session, steps }: Execution, history: History): Step | undefined {
  session.now = history.at
  session.monotonicNow = getMonotonicTime(history)
  try {
    return steps.next(history.reply as Reply).value ?? undefined
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    session.fail(error)
    return undefined
  }
}
