/** Notes how a container with a program has ended, for reports. The note outlives the container and its pod. */
import type { EventObject } from 'xstate'
import type { Effect, EventDeliveryMetadata } from '#actor-model/contract'
import type { ContainerContext } from '../container-context.ts'
import { listLastLines, PROGRAM_EXIT_TOPIC, type ProgramExitNote } from './observation.ts'

/** @param event The event that has ended the container. */
export function noteProgramExit(
  { program, exit, graceMs, network, podUid, config, log, killReason }: ContainerContext,
  event: EventObject,
  { self, at, skewMs }: EventDeliveryMetadata,
): Effect[] {
  if (program.behaviour.program === undefined || exit === undefined || exit.crash !== undefined) return []
  const { exitCode, reason } = exit
  if (exitCode === 0 && graceMs === 0) return []
  const cause = findCause(event, reason)
  const limit = config.resources.limits?.['memory']
  const value: ProgramExitNote = {
    at: at - skewMs,
    pod: network?.pod ?? '',
    podUid,
    container: config.metadata.name,
    exitCode,
    cause,
    graceMs,
    detail: killReason ?? (limit && `its memory limit is ${limit}`),
    // A program that gives up usually says why. One that is killed had nothing to say about that.
    lastLines: cause === 'itself' ? listLastLines(log) : [],
  }
  return [{ do: 'note', topic: PROGRAM_EXIT_TOPIC, key: self, value }]
}

function findCause({ type }: EventObject, reason: string): ProgramExitNote['cause'] {
  if (reason === 'OOMKilled') return 'memory'
  if (type === 'container.crash') return 'fault'
  return type.startsWith('xstate.after.grace period') ? 'grace period' : 'itself'
}
