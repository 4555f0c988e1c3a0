/** Generates schedules of random faults from a cluster's seed. */
import type { ClusterHosts } from '#cluster-core/topology/node-membership'
import { deriveRandom } from '#runtime/contract'
import { UsageError } from '#runtime/options/usage-error'
import { canAim } from './aim.ts'
import { FAULT_KINDS, type Fault, type FaultAim, type FaultKind, getFaultDefinition, parseFaultKind } from './kinds.ts'
import { createRandomChoices } from './random-choices.ts'
import { listUserCode } from './user-code.ts'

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

/**
 * Lists the default kinds for a cluster. With a program or controller, those that most often expose its bugs come first,
 * and are repeated so that they are drawn more often.
 */
export function listDefaultFaultKinds(cluster: ClusterHosts): readonly FaultKind[] {
  const types = listUserCode(cluster).map(({ type }) => type)
  if (types.includes('controller'))
    return ['crash', 'stale-cache', 'crash', 'stale-cache', ...DEFAULT_RANDOM_FAULT_KINDS]
  if (types.includes('program')) return ['crash', 'pause', 'crash', 'pause', ...DEFAULT_RANDOM_FAULT_KINDS]
  return DEFAULT_RANDOM_FAULT_KINDS
}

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
 * Of those that can hit the user's code, the first and half of the others have an `aim`.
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
  const userCode = listUserCode(cluster)
  const { now } = cluster.system
  const firstGapMs = everyMs * (0.5 + getFraction('first'))
  // An aimed fault needs time before its start, in which it waits for work.
  let start = Math.ceil(userCode.length > 0 ? now + firstGapMs : Math.max(now, firstGapMs))
  let lastEndMs = now
  for (let count = 0; start < untilMs; count++) {
    const faultSeed = deriveRandom(seed, count)
    const random = createRandomChoices(cluster, faultSeed)
    const first = count === 0 && userCode.length > 0 ? planFirstFault(kinds, scheduleSeed) : undefined
    const named = first?.kind ?? random.pick('kind', kinds)
    const kind = named === 'pods' ? random.pick('pod kind', podKinds) : named
    const definition = getFaultDefinition(kind)
    const isForPods = named === 'pods' || definition.pickRandom === undefined
    const fields = isForPods ? definition.pickRandomForPods?.(random) : definition.pickRandom?.(random)
    const lastsMs = MIN_DURATION_MS + (deriveRandom(faultSeed, 'lasts') % (MAX_DURATION_MS - MIN_DURATION_MS))
    const duration = definition.isInstant || fields === undefined ? 0 : Math.min(lastsMs, untilMs - start)
    const fault = { kind, ...fields, start, duration } as Fault
    const moment = first?.moment ?? random.pick('aim', [random.pick('moment', MOMENTS), undefined])
    const isAimed = moment !== undefined && userCode.some((code) => canAim(fault, code))
    const aim = isAimed && { aim: createAim(faultSeed, moment, lastEndMs, start) }
    if (fields !== undefined) faults.push({ ...fault, ...aim })
    lastEndMs = start + duration
    start += Math.ceil(Math.max(1, duration, everyMs * 2 * getFraction(`pause ${count + 1}`)))
  }
  return faults
}

interface Moment extends Pick<FaultAim, 'after' | 'nth'> {
  /** Where in the gap before its start the fault begins to wait for work. At the end, it waits for none. */
  readonly from: 'beginning' | 'anywhere' | 'end'
}

/** The moments of aimed faults, most promising first. Each `nth` is small, because a test may cause little work. */
const MOMENTS: readonly Moment[] = [
  { after: 'write', nth: 1, from: 'beginning' },
  { after: 'write', nth: 2, from: 'beginning' },
  { after: 'write', nth: 1, from: 'anywhere' },
  { after: 'write', nth: 3, from: 'beginning' },
  { after: 'acknowledgement', nth: 1, from: 'beginning' },
  { after: 'message', nth: 1, from: 'anywhere' },
  { after: 'message', nth: 1, from: 'end' },
  { after: 'write', nth: 2, from: 'anywhere' },
  { after: 'write', nth: 4, from: 'beginning' },
  { after: 'acknowledgement', nth: 1, from: 'anywhere' },
  { after: 'message', nth: 3, from: 'anywhere' },
  { after: 'write', nth: 5, from: 'beginning' },
]

/**
 * Many tests do all their work before the second fault, so the first is not left to chance: consecutive seeds take the
 * kinds in turn, and each kind takes the moments in turn.
 */
function planFirstFault(kinds: readonly RandomFaultKind[], seed: number) {
  const kind = getFirstKind(kinds, seed)
  const earlierTurns = countEarlierSeeds(kinds, seed, (each) => each === kind)
  return { kind, moment: MOMENTS[earlierTurns % MOMENTS.length] as Moment }
}

/** The first seed of a search is 1. */
const toTurn = (seed: number): number => Math.abs(seed - 1)

/** Returns the kind of a seed's first fault in a cluster with the user's code. */
export const getFirstKind = (kinds: readonly RandomFaultKind[], seed: number) =>
  kinds[toTurn(seed) % kinds.length] as RandomFaultKind

/** Counts the seeds before `seed` whose first fault has a kind that matches. */
export function countEarlierSeeds(
  kinds: readonly RandomFaultKind[],
  seed: number,
  matches: (kind: RandomFaultKind) => boolean,
): number {
  const rounds = Math.floor(toTurn(seed) / kinds.length)
  const lastRound = kinds.slice(0, toTurn(seed) % kinds.length)
  return rounds * kinds.filter(matches).length + lastRound.filter(matches).length
}

/** Returns the aim of a fault that may start between the two times. */
function createAim(random: number, { from, ...work }: Moment, earliestMs: number, untilMs: number): FaultAim {
  const skippedShare = { beginning: 0, anywhere: deriveRandom(random, 'share') / 2 ** 32, end: 1 }[from]
  return { random, ...work, fromMs: Math.ceil(earliestMs + (untilMs - earliestMs) * skippedShare), untilMs }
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
