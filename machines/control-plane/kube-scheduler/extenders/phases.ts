/** Starts the extender calls of a scheduling attempt and applies their results to the attempt. */

import { type Address, type Effect, getAddressHost, spawn } from '#actor-model/contract'
import { getOwnProperty } from '#base/collections/own-property'
import type { PodInfo } from '../cache/pod-info.ts'
import type { PluginRejection } from '../framework/filtering.ts'
import type { NodeFilterResult } from '../framework/find-nodes.ts'
import { type PreemptionCandidate, pickNodesForPreemption } from '../preemption/dry-run.ts'
import type { SchedulerContext, SchedulingAttempt } from '../scheduling-cycle.ts'
import { createUnschedulableFailure } from '../scheduling-cycle.ts'
import {
  EXTENDER_PLUGIN_NAME,
  type ExtenderPhaseState,
  type ExtenderPreemptState,
  getExtendersForPhase,
} from './extender.ts'
import { type ExtenderCallsFinishedEvent, type ExtenderCallsInput, extenderRoundActor } from './extender-round.ts'

export const hasExtendersForPhase = (
  { extenders, attempt }: SchedulerContext,
  phase: ExtenderPhaseState['phase'],
): boolean =>
  extenders.length > 0 && attempt !== undefined && getExtendersForPhase(phase, extenders, attempt.pod.pod).length > 0

/** Spawns the actor that calls the extenders. The scheduling loop waits for its result. */
export function startExtenderCalls(
  { extenders, attempt }: SchedulerContext,
  self: Address,
  round: ExtenderPhaseState,
): readonly Effect[] {
  const { pod } = (attempt as SchedulingAttempt).pod
  const input: ExtenderCallsInput = {
    pod,
    round,
    extenders: getExtendersForPhase(round.phase, extenders, pod),
    scheduler: self,
  }
  return [spawn(extenderRoundActor.at(getAddressHost(self)), 'extender-round', input)]
}

export const getFeasibleNodes = ({ filtered }: SchedulingAttempt) => (filtered?.feasible ?? []).map(({ node }) => node)

/** Removes the nodes that extenders rejected (`findNodesThatPassExtenders`). */
export function applyExtenderFilterResult(
  attempt: SchedulingAttempt,
  { round, error }: ExtenderCallsFinishedEvent,
): SchedulingAttempt {
  if (error !== undefined) return { ...attempt, nominate: '', failure: { reason: 'SchedulerError', message: error } }
  if (round.phase !== 'filter') return attempt
  const before = attempt.filtered as NodeFilterResult
  const remaining = new Set(round.nodes.map(({ metadata }) => metadata.name))
  const feasible = before.feasible.filter(({ name }) => remaining.has(name))
  const rejected: Record<string, PluginRejection> = { ...before.rejected }
  for (const [node, { code, reason }] of Object.entries(round.failedNodes))
    rejected[node] = { plugin: EXTENDER_PLUGIN_NAME, code, reasons: [reason] }
  return { ...attempt, filtered: { ...before, feasible, rejected } }
}

export const applyExtenderScores = (
  attempt: SchedulingAttempt,
  { round }: ExtenderCallsFinishedEvent,
): SchedulingAttempt => (round.phase === 'prioritize' ? { ...attempt, extenderScores: round.scores } : attempt)

export function createExtenderPreemptState({ postFiltered }: SchedulingAttempt): ExtenderPreemptState {
  const victims = (postFiltered?.candidates ?? []).map(({ node, victims: pods, violations }) => {
    return [node, { pods: pods.map(({ pod }) => pod), violations }] as const
  })
  return { phase: 'preempt', victims: Object.fromEntries(victims) }
}

/** Keeps the preemption candidates that the extenders accepted (`callExtenders`). */
export function applyExtenderPreemptResult(
  attempt: SchedulingAttempt,
  { round, error }: ExtenderCallsFinishedEvent,
): SchedulingAttempt {
  const before = attempt.postFiltered
  if (before === undefined || round.phase !== 'preempt') return attempt
  const candidates = before.candidates.flatMap((candidate) => restrictVictims(candidate, round) ?? [])
  if (error === undefined && candidates.length > 0)
    return { ...attempt, postFiltered: { ...before, candidates, best: pickNodesForPreemption(candidates) } }
  const message = `preemption: ${error ?? 'no candidate node for preemption'}`
  const failure = createUnschedulableFailure(attempt, message)
  return { ...attempt, failure, postFiltered: { ...before, message, candidates: [], best: [] } }
}

function restrictVictims(
  candidate: PreemptionCandidate,
  { victims }: ExtenderPreemptState,
): PreemptionCandidate | undefined {
  const extenderVictims = getOwnProperty(victims, candidate.node)
  if (extenderVictims === undefined) return undefined
  const uids = new Set(extenderVictims.pods.map(({ metadata }) => metadata.uid))
  const remaining = candidate.victims.filter(({ pod }: PodInfo) => uids.has(pod.metadata.uid))
  return { ...candidate, victims: remaining, violations: extenderVictims.violations }
}
