/** What a test reports about the actors from `cluster.spawn`, which nothing restarts. */
import type { Cluster } from '#cluster/cluster'
import { addLabel } from '#cluster-core/queries/read-log'
import { getAddressHost } from '#runtime/contract'
import { listSpawnedActors } from '#runtime/xstate/spawned'
import { createDiagnostic, type Diagnostic, type RunResult } from './verdict.ts'

const PROPERTY = 'spawned actors'
const MAX_LISTED = 5

const formatActors = (actors: readonly string[]): string =>
  actors.slice(0, MAX_LISTED).join(', ') + (actors.length > MAX_LISTED ? ', …' : '')

const createWarning = (message: string): Diagnostic =>
  createDiagnostic({ kind: 'coverage', property: PROPERTY, message })

export function describeStoppedActors({ system }: Cluster): string[] {
  const stopped = listSpawnedActors(system, 'stopped')
  if (stopped.length === 0) return []
  return addLabel('Stopped', [
    `${formatActors(stopped)}. After a crash, a power cut or stop(), an actor stays stopped until you spawn it again.`,
  ])
}

/** Warns if there are spawned actors, which `faults`, such as "systematic faults", never target. */
export function warnOfSparedActors({ system }: Cluster, faults: string): Diagnostic[] {
  const actors = listSpawnedActors(system)
  if (actors.length === 0) return []
  const advice = 'Use random pause faults, or call cluster.faults.crash(actor.id) and spawn the actor again.'
  return [createWarning(`${faults} do not target spawned actors (${formatActors(actors)}). ${advice}`)]
}

/** Adds the requirement that, in some run of the test, a generated fault names a spawned actor or its host. */
export function requireTargetedActor({ system }: Cluster, result: RunResult): RunResult {
  const actors = listSpawnedActors(system)
  if (actors.length === 0) return result
  const targets = new Set<unknown>([...actors, ...actors.map(getAddressHost)])
  const isMet = result.faults.some((fault) => Object.values(fault).some((value) => targets.has(value)))
  const diagnostic = createWarning(
    `no generated fault targeted a spawned actor (${formatActors(actors)}) or its host. Include pause faults, or use more seeds.`,
  )
  const requirement = { id: PROPERTY, ...(!isMet && { unmet: { outcome: 'warning' as const, diagnostic } }) }
  return { ...result, requirements: [...result.requirements, requirement] }
}
