/** Generates schedules of random faults from a cluster's seed. */

import { deriveRandom } from '#actor-model/contract'
import { type Duration, toMilliseconds } from '#actor-model/options/duration'
import { UsageError } from '#actor-model/options/usage-error'
import { naturalLogarithm } from '#machines/control-plane/kube-scheduler/topology/natural-logarithm'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { listNodePools } from '#runtime/cluster-state/topology/node-placement'
import { FAULT_KINDS, type Fault, type FaultKind, getFaultDefinition, parseFaultKind } from './kinds.ts'
import { createRandomChoices } from './random-choices.ts'
import { listWorkerNames } from './targets.ts'

/** A kind of fault, or `'pods'` for all faults in and around the user's pods that delete nothing. */
export type RandomFaultKind = FaultKind | 'pods'

/** The settings for random faults: which kinds to inject, how often, and until when. */
export interface FaultProfile {
  /** The kinds of fault to choose from, such as `crash` and `power`. */
  readonly kinds: readonly RandomFaultKind[]
  /** The mean interval between the starts of faults. */
  readonly every: Duration
  /** The simulated time since power-on by which every fault has ended. */
  readonly until: Duration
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

/** Lists the default kinds for a cluster. A controller of the user's adds `stale-cache`. */
export function listDefaultFaultKinds({ options }: ClusterHosts): readonly FaultKind[] {
  if (options.controllers.length > 0) return [...DEFAULT_RANDOM_FAULT_KINDS, 'stale-cache']
  return DEFAULT_RANDOM_FAULT_KINDS
}

const MIN_DURATION_MS = 2_000
const MAX_DURATION_MS = 60_000

function findSkipReason(kind: FaultKind, cluster: ClusterHosts): string | undefined {
  const definition = getFaultDefinition(kind)
  if (definition.pickRandom === undefined && definition.pickRandomForPods === undefined)
    return 'such a fault needs you to choose a request or a client, so inject it with faults.inject'
  return (
    definition.findSkipReason?.(cluster) ??
    findWorkerSkipReason(cluster, definition.minRandomWorkers) ??
    definition.findRandomSkipReason?.(cluster)
  )
}

/** Workers come and go during a run, so a kind applies to any cluster that has had enough of them, or can get them. */
function findWorkerSkipReason(cluster: ClusterHosts, needed = 0): string | undefined {
  const planned = listNodePools(cluster.options).reduce((sum, { size, maxSize }) => sum + (maxSize ?? size), 0)
  if (needed <= planned || needed <= listWorkerNames(cluster).length) return undefined
  if (needed === 1) return 'the cluster has no worker nodes, apart from fake ones'
  return 'the cluster must have at least two workers, so that one remains'
}

/** Lists the kinds that `--faults all` or `--faults pods` selects: those that apply and are not destructive. */
export const listApplicableFaultKinds = (
  cluster: ClusterHosts,
  picker: 'pickRandom' | 'pickRandomForPods' = 'pickRandom',
): readonly FaultKind[] =>
  FAULT_KINDS.filter((kind) => {
    const definition = getFaultDefinition(kind)
    const canBeDrawn = definition[picker] !== undefined
    return canBeDrawn && !definition.isDestructive && findSkipReason(kind, cluster) === undefined
  })

/**
 * Returns random faults between now and `untilMs`, in order, without changing the cluster. Each has a numeric `start`
 * and `duration`, which is 0 for an instantaneous fault. At most one is active at a time, so that a quorum survives.
 * Half of them have an `aim`, and so hit the user's code if they can.
 *
 * @param scheduleSeed Default: the cluster's seed.
 * @param firstStartMs When the first fault starts. Default: about `every` after power-on, or now if that is later.
 * @throws {UsageError} When a kind is unknown or does not apply to the cluster, or a time is not positive and finite.
 * @example
 * const profile = { kinds: DEFAULT_RANDOM_FAULT_KINDS, every: '20s', until: '2m' }
 * for (const fault of generateRandomFaults(cluster, profile)) cluster.faults.inject(fault, { owner: 'generated' })
 */
export function generateRandomFaults(
  cluster: ClusterHosts,
  profile: FaultProfile,
  scheduleSeed = cluster.system.seed,
  firstStartMs?: number,
): readonly Fault[] {
  const { kinds } = profile
  const everyMs = toMilliseconds(profile.every)
  const untilMs = toMilliseconds(profile.until)
  checkProfile(cluster, kinds, [everyMs, untilMs])
  if (kinds.length === 0) return []
  const seed = deriveRandom(scheduleSeed, 'weather')
  const getFraction = (label: string): number => deriveRandom(seed, label) / 2 ** 32
  const podKinds = listApplicableFaultKinds(cluster, 'pickRandomForPods')
  const faults: Fault[] = []
  const { now } = cluster.system
  const firstGapMs = everyMs * (0.5 + getFraction('first'))
  let start = Math.ceil(firstStartMs ?? Math.max(now, firstGapMs))
  for (let count = 0; start < untilMs; count++) {
    const faultSeed = deriveRandom(seed, count)
    const random = createRandomChoices(cluster, faultSeed)
    const named = random.pick('kind', kinds)
    const kind = named === 'pods' ? random.pick('pod kind', podKinds) : named
    const definition = getFaultDefinition(kind)
    const isForPods = named === 'pods' || definition.pickRandom === undefined
    const pickFields = isForPods ? definition.pickRandomForPods : definition.pickRandom
    const lacksWorkers = !isForPods && random.workers.length < (definition.minRandomWorkers ?? 0)
    const fields = lacksWorkers ? undefined : pickFields?.(random)
    const lastsMs = MIN_DURATION_MS + (deriveRandom(faultSeed, 'lasts') % (MAX_DURATION_MS - MIN_DURATION_MS))
    const duration = definition.isInstant || fields === undefined ? 0 : Math.min(lastsMs, untilMs - start)
    const aim = random.pick('aim', [{ aim: faultSeed }, {}])
    if (fields !== undefined) faults.push({ kind, ...fields, start, duration, ...aim } as Fault)
    start += Math.ceil(Math.max(1, duration, everyMs * 2 * getFraction(`pause ${count + 1}`)))
  }
  return faults
}

/**
 * Returns the time from an action to its first fault. The distribution is exponential, and so has no memory: a script
 * gets as many faults if it acts often as if it only waits.
 */
export function drawFirstOffsetMs(seed: number, everyMs: number): number {
  const fraction = deriveRandom(seed, 'offset') / 2 ** 32
  return everyMs * naturalLogarithm(1 / (1 - fraction))
}

function checkProfile(cluster: ClusterHosts, kinds: FaultProfile['kinds'], timesMs: readonly number[]): void {
  for (const kind of kinds) {
    const skipReason = kind === 'pods' ? undefined : findSkipReason(parseFaultKind(kind), cluster)
    if (skipReason !== undefined)
      throw new UsageError(`random ${kind} faults do not apply to this cluster: ${skipReason}`)
  }
  if (!timesMs.every((ms) => ms > 0 && Number.isFinite(ms)))
    throw new UsageError('the fault interval (every) and end (until) must be greater than zero and finite')
}
