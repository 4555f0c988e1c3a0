/** What the Node.js programs of a cluster have shown of themselves: their XState actors and their crashes. */

import { type AnyMachineSnapshot, createMachine, matchesState, type StateValue } from 'xstate'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { ContainerContext } from '#machines/container/container-context'
import { findNodeProcessId } from '#machines/container/node-process/container-side'
import { findActorStep, PROGRAM_CRASH_TOPIC, type ProgramCrashNote } from '#machines/container/node-process/observation'
import { START_FAILURE_TOPIC, type StartFailureNote } from '#machines/container/server-start'
import { objectKey, type Pod } from '#protocol/objects'
import type { ProgramActorChanged, ProgramCrash } from '#protocol/program'
import { containerActor } from '#protocol/workload'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { withCheckedMatches } from '#runtime/actor-system/handles/checked-matches'
import { reportOtherRead, toSnapshotResult } from '#runtime/actor-system/handles/reads'
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'
import { readContext } from './actor-context.ts'

/**
 * A snapshot of an XState actor inside a Node.js program in a pod, as `cluster.pod(name).machine(id)` returns it. It
 * does not update.
 */
export interface ProgramActorSnapshot<Context = AnyMachineSnapshot['context']> {
  readonly value: StateValue
  /** A copy of the context, as JSON data. */
  readonly context: Context
  readonly status: ProgramActorChanged['status']
  /**
   * Whether the actor is in this state.
   *
   * @throws {UsageError} When the machine has no such state, or the state is always transient.
   */
  matches(value: StateValue): boolean
  /**
   * Whether an active state has this tag.
   *
   * @throws {UsageError} When the machine has no such tag, or only transient states have it.
   */
  hasTag(tag: string): boolean
}

/** @param containerId As in a container's status, with the runtime's prefix. */
export const toContainerAddress = ({ spec }: Pod, containerId: string) =>
  containerActor.at(spec.nodeName ?? '', containerId.replace(/^.*:\/\//, ''))

/** The container's view counts, because the last steps of a process reach it after the process has ended. */
export const isProcessRunning = (container: ContainerContext, process: string): boolean =>
  container.exit === undefined && findNodeProcessId(container, process) !== undefined

const getMachine = memoizeByIdentity((config: object) => createMachine(config))

export function findProgramActor(system: ActorSystem, pod: Pod, id: string): ProgramActorSnapshot | undefined {
  const [change] = listContainers(system, pod).flatMap((container) => {
    const step = findActorStep(container.programActors, id)
    return step !== undefined && isProcessRunning(container, step.process) ? step.change : []
  })
  const name = `the machine ${id} in Pod ${objectKey(pod)}`
  const describeState = () => (change ? `in the state ${formatStateValue(change.value as StateValue)}` : 'not running')
  reportOtherRead(system, name, () => `${name} is ${describeState()}`)
  if (change === undefined) return undefined
  const { status, tags, config = {} } = change
  const value = change.value as StateValue
  const snapshot = {
    machine: getMachine(config),
    matches: (state: StateValue) => matchesState(state, value),
    hasTag: (tag: string) => tags.includes(tag),
  }
  const { matches, hasTag } = withCheckedMatches(snapshot)
  const copy = structuredClone({ value, context: change.context })
  return toSnapshotResult({ ...copy, status, matches, hasTag }, name)
}

/** A program starts before the pod's status names its container, so the containers are found on the node. */
export const listContainers = (system: ActorSystem, { metadata, spec }: Pod): ContainerContext[] => {
  const prefix = containerActor.at(spec.nodeName ?? '', '')
  return system.addresses
    .filter((address) => address.startsWith(prefix))
    .flatMap((address) => readContext(system, address as typeof prefix) ?? [])
    .filter(({ podUid }) => podUid === metadata.uid)
}

const readCrashNotes = ({ notes }: ActorSystem) => notes.get(PROGRAM_CRASH_TOPIC)

/** @param container The address of a container's actor. */
export const findProgramCrash = (system: ActorSystem, container: string) =>
  readCrashNotes(system)?.get(container) as ProgramCrashNote | undefined

/** Tells why a stock server has exited at its start, from the address of its container's actor. */
export const findStartFailure = ({ notes }: ActorSystem, container: string) =>
  notes.get(START_FAILURE_TOPIC)?.get(container) as StartFailureNote | undefined

/** Lists the latest crash with each message and place. */
export function listProgramCrashes(system: ActorSystem): ProgramCrashNote[] {
  const crashes = ((readCrashNotes(system)?.values() ?? []) as ProgramCrashNote[]).toSorted((a, b) => a.at - b.at)
  return [...new Map(crashes.map((crash) => [`${crash.place} ${crash.message}`, crash])).values()]
}

export const formatCrashCause = ({ message, place }: ProgramCrash): string =>
  `${message}${place === undefined ? '' : ` at ${place}`}`

/** Returns a sentence about the crash, and one with the last lines of the log, if there are any. */
export const describeProgramCrash = (crash: ProgramCrashNote): string[] => [
  `the program in container ${crash.container} of Pod ${crash.pod} crashed: ${formatCrashCause(crash)}`,
  ...(crash.lastLines.length === 0 ? [] : [`its last log lines: ${crash.lastLines.join(' | ')}`]),
]
