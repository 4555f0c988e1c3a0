/** What a report says about a live cluster, whatever its test has checked. These facts need not be causes. */

import { describeMissedChanges } from '#cluster-core/diagnosis/missed-changes'
import { describeProgramExits } from '#cluster-core/diagnosis/program-exits'
import type { ReadableCluster } from '#cluster-core/queries/object-reader'
import { describeProgramCrash, formatCrashCause, listProgramCrashes } from '#cluster-core/queries/programs'
import { addLabel } from '#cluster-core/queries/read-log'
import type { ClusterHosts } from '#cluster-core/topology/node-membership'
import { hasTakenEffect, listScheduledFaults } from '#faults/schedule'
import { PROGRAM_EXIT_TOPIC, type ProgramExitNote } from '#node/workload/node-process/observation'
import type { Event } from '#protocol/objects'
import { snapshotControlPlane } from '../recording/control-plane-snapshot.ts'
import { getRedactor } from '../redaction/cluster-redactor.ts'
import { describeOutages } from './control-plane-outages.ts'
import { describeSpawnedActors } from './spawned-actors.ts'

const MAX_LISTED_CRASHES = 3
/** A first election that outlasts the duration of a Lease is being held up, and so is an outage. */
const MAX_FIRST_ELECTION_MS = 15_000

/**
 * Returns labelled lines: the changes that the user's controllers have missed, the outages of the control plane, the
 * crashes and abnormal exits of the user's programs, and the troubles of spawned actors. A real cluster has none.
 *
 * @param shown The text of the report so far, whose facts are not repeated.
 */
export function describeFacts(cluster: ReadableCluster, shown = ''): string[] {
  if (cluster.reader.mirror !== undefined) return []
  const isNew = (line: string): boolean => !shown.includes(line)
  const trace = snapshotControlPlane(cluster)
  const outages = describeOutages(trace, trace.steps.length - 1, (program) => isStarting(cluster, program))
  return [
    ...addLabel('Unwatched', describeMissedChanges(cluster).filter(isNew)),
    ...addLabel('Outages', outages.filter(isNew)),
    ...addLabel('Crashed', describeCrashes(cluster, shown)),
    ...addLabel('Exited', describeExits(cluster).filter(isNew)),
    ...addLabel('Actors', describeActors(cluster).filter(isNew)),
  ]
}

/** Whether the cluster has just booted, and a program cannot have lost a leader yet. */
function isStarting({ system, reader }: ReadableCluster, program: string): boolean {
  if (reader.nowMs > MAX_FIRST_ELECTION_MS) return false
  // The Lease exists a moment before the winner learns of it, and so early only a fault can depose a leader.
  if (!listScheduledFaults(system).some(hasTakenEffect)) return true
  return reader.find('leases.coordination.k8s.io', program, 'kube-system') === undefined
}

/** An actor's error may quote a Secret. The report so far may be redacted already, so the lines are compared in that form. */
const describeActors = (cluster: ClusterHosts): string[] =>
  describeSpawnedActors(cluster.system).map((line) => getRedactor(cluster).redactText(line))

function describeExits({ system, options, reader }: ReadableCluster): string[] {
  const notes = (system.notes.get(PROGRAM_EXIT_TOPIC)?.values() ?? []) as ProgramExitNote[]
  if (notes.length === 0) return []
  const events = reader.list('events') as Event[]
  return describeProgramExits(notes, events, options.epochMs)
}

function describeCrashes({ system }: ClusterHosts, shown: string): string[] {
  const crashes = listProgramCrashes(system).filter((crash) => !shown.includes(formatCrashCause(crash)))
  return crashes.slice(-MAX_LISTED_CRASHES).flatMap(describeProgramCrash)
}
