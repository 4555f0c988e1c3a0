/**
 * Lists the troubles of a simulated cluster that a failure's report mentions whatever the test has checked, such as an
 * outage of etcd or a crash of the user's program. They are read from the cluster's present state, and need not be
 * causes of the failure.
 */

import type { Address } from '#actor-model/contract'
import { PROGRAM_EXIT_TOPIC, type ProgramExitNote } from '#machines/container/node-process/observation'
import type { Event, Lease } from '#protocol/objects'
import { describeMissedChanges } from '#runtime/cluster-state/diagnosis/missed-changes'
import { describeProgramExits } from '#runtime/cluster-state/diagnosis/program-exits'
import { addLabel } from '#runtime/cluster-state/queries/label'
import type { ReadableCluster } from '#runtime/cluster-state/queries/object-reader'
import { describeProgramCrash, formatCrashCause, listProgramCrashes } from '#runtime/cluster-state/queries/programs'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { snapshotControlPlane } from '../recording/control-plane-snapshot.ts'
import { getRedactor } from '../redaction/cluster-redactor.ts'
import type { ClusterTrace } from '../trace/trace.ts'
import { getComponentStatus } from './component-status.ts'
import { describeOutages } from './control-plane-outages.ts'
import { listReplicas } from './processes.ts'
import { describeSpawnedActors } from './spawned-actors.ts'

const MAX_LISTED_CRASHES = 3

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
  const outages = describeOutages(trace, trace.steps.length - 1, (program) =>
    isInFirstElection(cluster, trace, program),
  )
  return [
    ...addLabel('Unwatched', describeMissedChanges(cluster).filter(isNew)),
    ...addLabel('Outages', outages.filter(isNew)),
    ...addLabel('Crashed', describeCrashes(cluster, shown)),
    ...addLabel('Exited', describeExits(cluster).filter(isNew)),
    ...addLabel('Actors', describeActors(cluster).filter(isNew)),
  ]
}

/** A leader exits when it is deposed, so a replica that stands by and has never restarted has never led. */
function isInFirstElection({ system, reader }: ReadableCluster, trace: ClusterTrace, program: string): boolean {
  const replicas = listReplicas(trace, program)
  const areAllNew = replicas.every(
    ({ address, machine }) =>
      machine === 'leading-process' &&
      system.internals.incarnations.get(address as Address) === 1 &&
      getComponentStatus(trace, address, trace.steps.length - 1).health === 'standby',
  )
  if (!areAllNew) return false
  const lease = reader.find('leases.coordination.k8s.io', program, 'kube-system') as Lease | undefined
  // The Lease exists a moment before the winner learns of it. Any other holder has left the control plane.
  return lease === undefined || replicas.some(({ host }) => lease.spec?.holderIdentity?.startsWith(`${host}_`))
}

/** An actor's error may quote a Secret. The report so far may be redacted already, so the lines are compared in that form. */
const describeActors = (cluster: ClusterHosts): string[] =>
  describeSpawnedActors(cluster.system).map((line) => getRedactor(cluster).redactText(line))

function describeExits({ system, options, reader }: ReadableCluster): string[] {
  const notes = (system.notes.get(PROGRAM_EXIT_TOPIC)?.values() ?? []) as ProgramExitNote[]
  if (notes.length === 0) return []
  const events = reader.list('events') as Event[]
  return describeProgramExits(notes, events, options.epoch)
}

function describeCrashes({ system }: ClusterHosts, shown: string): string[] {
  const crashes = listProgramCrashes(system).filter((crash) => !shown.includes(formatCrashCause(crash)))
  return crashes.slice(-MAX_LISTED_CRASHES).flatMap(describeProgramCrash)
}
