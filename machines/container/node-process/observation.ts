/** What a container keeps of its programs for tests and explanations. Nothing in the simulation reads it. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { Effect, EMBEDDED_STEP_EVENT, EventDeliveryMetadata } from '#actor-model/contract'
import type { ProgramActorChanged, ProgramCrash } from '#protocol/program'
import type { ContainerInput, LogLine } from '#protocol/workload'

/** Each step is a message of its own, so that conditions see it even if the actor takes the next one at once. */
export interface ProgramActorStepped {
  readonly type: typeof EMBEDDED_STEP_EVENT
  readonly change: ProgramActorChanged
}

/** The latest step of each actor and of each machine, with its `config`, and the address of the process that took it. */
export type ProgramActors = SortedMap<{ readonly process: string; readonly change: ProgramActorChanged }>

export const findMachineStep = (actors: ProgramActors | undefined, machineId: string) =>
  actors?.get(`machine ${machineId}`)?.change

/** @param id The ID of an actor or, failing that, of a machine. */
export const findActorStep = (actors: ProgramActors | undefined, id: string) =>
  actors?.get(`actor ${id}`) ?? actors?.get(`machine ${id}`)

export function storeActorStep(
  { programActors }: { readonly programActors?: ProgramActors | undefined },
  { change }: ProgramActorStepped,
  { from: process }: EventDeliveryMetadata,
): { programActors: ProgramActors } {
  const { id, sessionId, machineId } = change
  const config = change.config ?? findMachineStep(programActors, machineId)?.config ?? {}
  const entry = { process, change: { ...change, config } }
  const byMachine: ProgramActors = (programActors ?? SortedMap.of()).set(`machine ${machineId}`, entry)
  // XState names an actor after its session unless the program gives it an ID.
  return { programActors: id === sessionId ? byMachine : byMachine.set(`actor ${id}`, entry) }
}

/** The topic of the notes about the programs that have started, whose keys are their hashes. */
export const PROGRAM_START_TOPIC = 'program-start'

/** The topic of the notes about crashes, whose keys are the addresses of containers. */
export const PROGRAM_CRASH_TOPIC = 'program-crash'

export interface ProgramCrashNote extends ProgramCrash {
  /** The node's clock, in milliseconds since the epoch. */
  readonly at: number
  /** `namespace/name` */
  readonly pod: string
  readonly container: string
  /** The end of the log before the error was printed. */
  readonly lastLines: readonly string[]
}

/** The topic of the notes about exits, whose keys are the addresses of containers. A crash has its own note instead. */
export const PROGRAM_EXIT_TOPIC = 'program-exit'

/** The end of a container with a program, unless it has completed by itself. */
export interface ProgramExitNote extends Pick<ProgramCrashNote, 'pod' | 'container' | 'lastLines'> {
  /** In milliseconds since the epoch, without the skew of the node's clock. */
  readonly at: number
  readonly podUid: string
  readonly exitCode: number
  /** What has ended the program. */
  readonly cause: 'itself' | 'memory' | 'fault' | 'grace period'
  /** The time that it was given after SIGTERM, or 0 if it was not asked to stop. */
  readonly graceMs: number
  /** For `memory`, the limit or the reason of the kernel. */
  readonly detail?: string | undefined
}

const MAX_LAST_LINES = 3
/** A longer line is left out whole, because a part of a Secret would escape redaction. */
const MAX_LINE_LENGTH = 300

/** Returns the end of a log, as reports show it. */
export const listLastLines = (log: readonly Pick<LogLine, 'text'>[]): string[] =>
  log
    .flatMap(({ text }) => text.split('\n'))
    .filter((line) => line.trim() !== '')
    .slice(-MAX_LAST_LINES)
    .map((line) => (line.length > MAX_LINE_LENGTH ? '…' : line))

/** @param log The container's log, including the error as Node prints it. */
export function noteCrash(
  { network, config }: Pick<ContainerInput, 'network' | 'config'>,
  crash: ProgramCrash,
  log: readonly Pick<LogLine, 'text'>[],
  { self, at }: EventDeliveryMetadata,
): Effect {
  const error = log.findLastIndex(({ text }) => text.includes(crash.message.replace(/^\w+: /, '')))
  const lastLines = listLastLines(log.filter((_, i) => i !== error))
  const value: ProgramCrashNote = { ...crash, at, pod: network?.pod ?? '', container: config.metadata.name, lastLines }
  return { do: 'note', topic: PROGRAM_CRASH_TOPIC, key: self, value }
}
