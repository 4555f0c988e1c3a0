/** Carries out a preemption: selects a candidate node, evicts its victims and finds the nominations to clear. */
import {
  type Address,
  deriveRandom,
  type Effect,
  getAddressHost,
  getMonotonicTime,
  type HostClock,
  spawn,
} from '#actor-model/contract'
import { reserveRateLimitToken } from '../rate-limiter.ts'
import type { SchedulerContext, SchedulingAttempt } from '../scheduling-cycle.ts'
import { createUnschedulableFailure } from '../scheduling-cycle.ts'
import { getLowerPriorityNominatedPods, type PreemptionCandidate } from './dry-run.ts'
import { type VictimEvictionFinishedEvent, type VictimEvictionInput, victimEvictionActor } from './eviction.ts'

/** Picks one of the lowest-cost preemption candidates at random. */
export function selectPreemptionCandidate(attempt: SchedulingAttempt, seed: number): SchedulingAttempt {
  const { pod, snapshot, uid, ordinal, postFiltered } = attempt
  const best = postFiltered?.best ?? []
  const { node, victims } = best[
    deriveRandom(seed, 'candidate', uid ?? attempt.key, ordinal) % best.length
  ] as PreemptionCandidate
  return {
    ...attempt,
    node,
    nominate: node,
    evicting: victims.map(({ key }) => key),
    nominationsToClear: getLowerPriorityNominatedPods(pod, node, snapshot).map((other) => other.pod),
  }
}

/** Evicts all victims concurrently, subject to the client rate limit (`prepareCandidate`). */
export function startVictimEvictions(
  { apiserver, user, recorder, attempt, client }: SchedulerContext,
  self: Address,
  clock: HostClock,
): readonly [Partial<SchedulerContext>, readonly Effect[]] {
  const { pod, node, postFiltered } = attempt as SchedulingAttempt
  const { victims } = postFiltered?.best.find((candidate) => candidate.node === node) as PreemptionCandidate
  const effects: Effect[] = []
  let limiter = client
  for (const { pod: victim, key } of victims) {
    const [patchWaitMs, afterPatch] = reserveRateLimitToken(limiter, clock)
    const [deleteWaitMs, afterDelete] = reserveRateLimitToken(afterPatch, clock)
    limiter = afterDelete
    const at = getMonotonicTime(clock)
    const sendTimes = [at + patchWaitMs, at + deleteWaitMs] as const
    const input: VictimEvictionInput = {
      victim,
      key,
      preemptor: pod.pod,
      node: node as string,
      scheduler: self,
      apiserver,
      user,
      recorder,
      sendTimes,
    }
    effects.push(spawn(victimEvictionActor.at(getAddressHost(self), key), 'eviction', input))
  }
  return [{ client: limiter }, effects]
}

export const recordEvictionResult = (
  attempt: SchedulingAttempt,
  { key, error }: VictimEvictionFinishedEvent,
): SchedulingAttempt => ({
  ...attempt,
  evicting: attempt.evicting.filter((other) => other !== key),
  evictionError: attempt.evictionError ?? error,
})

/** Marks the pod unschedulable after an eviction failed, leaving its nomination unchanged. */
export const recordPreemptionFailure = (attempt: SchedulingAttempt): SchedulingAttempt => ({
  ...attempt,
  nominate: undefined,
  failure: createUnschedulableFailure(attempt, `preemption: ${attempt.evictionError}`),
})
