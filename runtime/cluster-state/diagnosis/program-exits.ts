/** The containers of the user's programs that were killed or have exited abnormally, also in pods that are gone. */

import { groupBy } from '#actor-model/base/collections'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { formatDuration } from '#base/time/duration'
import type { ProgramExitNote } from '#machines/container/node-process/observation'
import type { Event } from '#protocol/objects'
import { findKillingProbe, isAboutContainer } from './pods.ts'

const MAX_LISTED_EXITS = 4
const SIGNALS = new Map([
  [137, 'SIGKILL'],
  [143, 'SIGTERM'],
])

const formatContainer = ({ container, pod }: ProgramExitNote): string => `container ${container} of Pod ${pod}`

/**
 * Describes the kills for failed probes, and then the latest abnormal exits, oldest first. Exits of one container that
 * are alike share a line.
 *
 * @param events The Events of the cluster.
 * @param epochMs The wall-clock time that simulated time 0 stands for.
 */
export function describeProgramExits(
  notes: readonly ProgramExitNote[],
  events: readonly Event[],
  epochMs: number,
): string[] {
  const newestFirst = notes.toSorted((a, b) => b.at - a.at)
  const abnormal = newestFirst.filter(({ exitCode }) => exitCode !== 0)
  const groups = groupBy(abnormal, describeExit)
  const exits = groups.slice(0, MAX_LISTED_EXITS).map(([last, ...earlier]) => {
    const time = formatSimulatedTime(last.at - epochMs)
    const when = earlier.length === 0 ? `at ${time}` : `${earlier.length + 1} times, last at ${time}`
    const log = last.lastLines.length === 0 ? [] : [`its last log lines: ${last.lastLines.join(' | ')}`]
    return [`${describeExit(last)}, ${when}`, ...log]
  })
  const omitted = groups.slice(MAX_LISTED_EXITS).flat().length
  return [
    ...describeProbeKills(newestFirst, events).slice(0, MAX_LISTED_EXITS),
    ...(omitted === 0 ? [] : [`… ${omitted} earlier`]),
    ...exits.toReversed().flat(),
  ]
}

function describeExit(note: ProgramExitNote): string {
  const { exitCode, cause, graceMs, detail } = note
  const container = formatContainer(note)
  if (cause === 'memory') return `${container} was OOMKilled${detail === undefined ? '' : ` (${detail})`}`
  if (cause === 'fault') return `${container} was killed by a fault (exit code ${exitCode})`
  if (cause === 'grace period')
    return `${container} still ran ${formatDuration(graceMs)} after SIGTERM, and was killed at the end of its grace period (SIGKILL, exit code ${exitCode})`
  const signal = SIGNALS.get(exitCode)
  return `${container} exited with code ${exitCode}${signal === undefined ? '' : ` (${signal})`}`
}

/** A program that handles SIGTERM exits with 0, so only an Event tells such a kill from a deletion. */
function describeProbeKills(notes: readonly ProgramExitNote[], events: readonly Event[]): string[] {
  const lines = events.flatMap((event) => {
    const probe = findKillingProbe(event)
    const isKilled = ({ podUid, container }: ProgramExitNote): boolean =>
      podUid === event.involvedObject.uid && isAboutContainer(event, container)
    const note = probe === undefined ? undefined : notes.find(isKilled)
    return note === undefined ? [] : `the kubelet killed ${formatContainer(note)}, which had failed its ${probe} probe`
  })
  return [...new Set(lines)]
}
