/** Generates schedules of random faults from a cluster's seed. */
import { parseQuantityValue } from '#api/meta/quantity'
import { ObjectReader } from '#cluster-core/queries/object-reader'
import type { ClusterHosts } from '#cluster-core/topology/node-membership'
import { listControlPlaneHosts } from '#cluster-core/topology/topology'
import type { Node } from '#protocol/objects'
import { deriveRandom } from '#runtime/contract'
import { UsageError } from '#runtime/options/usage-error'
import { listSpawnedActors } from '#runtime/xstate/spawned'
import type { RandomChoices } from './definition.ts'
import { FAULT_KINDS, type Fault, type FaultKind, getFaultDefinition, parseFaultKind } from './kinds.ts'
import { listWorkerNames } from './targets.ts'

/** A kind of fault, or `'pods'` for all faults in and around the user's pods that delete nothing. */
export type RandomFaultKind = FaultKind | 'pods'

/** Which random faults to inject, how often and for how long. */
export interface FaultProfile {
  readonly kinds: readonly RandomFaultKind[]
  /** The mean interval between the starts of faults. */
  readonly everyMs: number
  /** The virtual time since power-on by which every fault has ended. */
  readonly untilMs: number
}

/** The kinds of random faults that are used unless others are named. */
export const DEFAULT_RANDOM_FAULT_KINDS: readonly FaultKind[] = [
  'crash',
  'power',
  'partition',
  'pause',
  'reset',
  'delay',
]

const MIN_DURATION_MS = 2_000
const MAX_DURATION_MS = 60_000

function findSkipReason(kind: FaultKind, cluster: ClusterHosts): string | undefined {
  const definition = getFaultDefinition(kind)
  if (definition.pickRandom === undefined && definition.pickRandomForPods === undefined)
    return 'they need a chosen request or client'
  return definition.findSkipReason?.(cluster) ?? definition.findRandomSkipReason?.(cluster)
}

/** Lists the kinds that `--faults all` or `--faults pods` selects: those that apply and are not destructive. */
export const listApplicableFaultKinds = (
  cluster: ClusterHosts,
  picker: 'pickRandom' | 'pickRandomForPods' = 'pickRandom',
): readonly FaultKind[] =>
  FAULT_KINDS.filter((kind) => {
    const definition = getFaultDefinition(kind)
    return picker in definition && !definition.isDestructive && findSkipReason(kind, cluster) === undefined
  })

/**
 * Returns random faults between now and `untilMs`, in order, without changing the cluster. Each has a numeric `start`
 * and `duration`, which is 0 for an instantaneous fault. At most one is active at a time, so that a quorum survives.
 *
 * @param scheduleSeed Default: the cluster's seed.
 * @throws {UsageError} When a kind is unknown or does not apply to the cluster, or a time is not positive and finite.
 * @example
 * const profile = { kinds: DEFAULT_RANDOM_FAULT_KINDS, everyMs: 20_000, untilMs: 120_000 }
 * for (const fault of generateRandomFaults(cluster, profile)) cluster.faults.inject(fault, { owner: 'generated' })
 */
export function generateRandomFaults(
  cluster: ClusterHosts,
  profile: FaultProfile,
  scheduleSeed = cluster.system.seed,
): readonly Fault[] {
  checkProfile(cluster, profile)
  const { kinds, everyMs, untilMs } = profile
  if (kinds.length === 0) return []
  const seed = deriveRandom(scheduleSeed, 'weather')
  const getFraction = (label: string): number => deriveRandom(seed, label) / 2 ** 32
  const podKinds = listApplicableFaultKinds(cluster, 'pickRandomForPods')
  const faults: Fault[] = []
  let start = Math.ceil(Math.max(cluster.system.now, everyMs * (0.5 + getFraction('first'))))
  for (let count = 0; start < untilMs; count++) {
    const faultSeed = deriveRandom(seed, count)
    const random = createRandomChoices(cluster, faultSeed)
    const named = random.pick('kind', kinds)
    const kind = named === 'pods' ? random.pick('pod kind', podKinds) : named
    const definition = getFaultDefinition(kind)
    const isForPods = named === 'pods' || definition.pickRandom === undefined
    const fields = isForPods ? definition.pickRandomForPods?.(random) : definition.pickRandom?.(random)
    const lastsMs = MIN_DURATION_MS + (deriveRandom(faultSeed, 'lasts') % (MAX_DURATION_MS - MIN_DURATION_MS))
    const duration = definition.isInstant || fields === undefined ? 0 : Math.min(lastsMs, untilMs - start)
    if (fields !== undefined) faults.push({ kind, ...fields, start, duration } as Fault)
    start += Math.ceil(Math.max(1, duration, everyMs * 2 * getFraction(`pause ${count + 1}`)))
  }
  return faults
}

/**
 * Aims half of the random pauses of processes at the active spawned actors, and returns any other fault itself. Crashes
 * are left alone: nothing restarts a spawned actor, so even a correct one would never finish.
 */
export function aimAtSpawnedActor({ system }: ClusterHosts, fault: Fault): Fault {
  if (fault.kind !== 'pause' || !('process' in fault)) return fault
  const actors = listSpawnedActors(system, 'active')
  const seed = deriveRandom(system.seed, 'spawned actor', JSON.stringify(fault.start ?? 0))
  if (actors.length === 0 || seed % 2 === 0) return fault
  const process = actors[deriveRandom(seed, 'process') % actors.length] as string
  return process === fault.process ? fault : { ...fault, process }
}

function checkProfile(cluster: ClusterHosts, { kinds, everyMs, untilMs }: FaultProfile): void {
  for (const kind of kinds) {
    const skipReason = kind === 'pods' ? undefined : findSkipReason(parseFaultKind(kind), cluster)
    if (skipReason !== undefined)
      throw new UsageError(`random ${kind} faults do not apply to this cluster: ${skipReason}`)
  }
  if (![everyMs, untilMs].every((ms) => ms > 0 && Number.isFinite(ms)))
    throw new UsageError(
      'the fault interval (--every, everyMs) and end (--until, untilMs) must be greater than zero and finite',
    )
}

function createRandomChoices(cluster: ClusterHosts, seed: number): RandomChoices {
  const pick = <T>(label: string, options: readonly T[]): T => options[deriveRandom(seed, label) % options.length] as T
  const workers = listWorkerNames(cluster)
  const host = pick('host', [...listControlPlaneHosts(cluster.options), ...workers])
  const peer = pick(
    'other',
    cluster.system.hosts.filter((other) => other !== host),
  )
  const findNode = (name: string) =>
    new ObjectReader(cluster.system, cluster.options).find('nodes', name) as Node | undefined
  const getCapacity: RandomChoices['getCapacity'] = (node, resource) =>
    parseQuantityValue(findNode(node)?.status?.capacity?.[resource] ?? '0')
  return { pick, pods: { random: deriveRandom(seed, 'pods') }, host, peer, workers, cluster, getCapacity }
}
