/**
 * Helpers for the rules of the manifest check about workloads that are stuck, which means that they do not become
 * ready, stay ready or finish, and about pods that were restarted or evicted. A stage is the part of an experiment in
 * which a workload got stuck, such as `start` or `rollback`. A shortage is the reason why no node can run a pod.
 */

import { isTerminating, type Pod } from '#protocol/objects'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import type { Stage, StuckWorkload } from '../observation/facts.ts'
import type { Harm } from '../observation/harm.ts'
import type { Shortage } from '../observation/symptoms.ts'
import { type ClusterView, hasDescribedNodes } from '../queries/objects.ts'
import { listHarmOf, type ObservationWithHarms, type RulePatch } from './rule.ts'

type StuckHarm = { readonly harm: Harm<'stuck'> }

/** Each of these stages has a dedicated rule, so the generic start-up rules skip them. */
const STAGES_WITH_OWN_RULE: readonly Stage[] = ['rollback', 'old-pods', 'new-node']
/** The stages for which start-up patches are suggested. In the others, the same pods have already started once. */
const PATCHABLE_STAGES: readonly Stage[] = ['start', 'operation', 'recovery', 'broken-release']

export const listStuckInStage = (observation: ObservationWithHarms, stage: Stage) =>
  listHarmOf(observation, 'stuck').filter(({ stuck }) => stuck.stage === stage)

/** Returns a detection for each stuck workload that matches the predicate. */
export const findStuckWorkloads = (
  observation: ObservationWithHarms,
  shows: (stuck: StuckWorkload) => boolean,
): StuckHarm[] =>
  listHarmOf(observation, 'stuck')
    .filter(({ stuck }) => !STAGES_WITH_OWN_RULE.includes(stuck.stage) && shows(stuck))
    .map((harm) => ({ harm }))

export const findRestartsOrEvictions = (observation: ObservationWithHarms, reason: string) =>
  listHarmOf(observation, 'disturbance').filter(({ first }) => first.reason === reason)

export const hasReason = ({ reasons }: StuckWorkload, ...wanted: readonly string[]): boolean =>
  wanted.some((reason) => reasons.has(reason))
export const listLivePods = ({ workload }: StuckWorkload): Pod[] => workload.pods.filter((pod) => !isTerminating(pod))
export const hasPod = (stuck: StuckWorkload, matches: (pod: Pod, cluster: ClusterView) => boolean): boolean =>
  listLivePods(stuck).some((pod) => matches(pod, stuck.cluster))

export const isPatchable = ({ id, stage, workload }: StuckWorkload): boolean =>
  PATCHABLE_STAGES.includes(stage) && id === workload.id
export const patchWorkload =
  (suggest: (workload: Workload, cluster: ClusterView) => readonly RulePatch[]) =>
  ({ harm: { stuck } }: StuckHarm) =>
    isPatchable(stuck) ? suggest(stuck.workload, stuck.cluster) : []

export const hasCrashed = (stuck: StuckWorkload): boolean =>
  hasReason(stuck, 'Error', 'StartError', 'CrashLoopBackOff', 'BackOff', 'BackoffLimitExceeded')

export function listCrashEvidence({ startFailure, lastLog, evidence }: StuckWorkload): readonly string[] {
  if (startFailure)
    return [`Container ${startFailure.container} exits at its start: ${startFailure.cause}`, ...evidence]
  return lastLog ? [`Container ${lastLog.container} last logged: ${lastLog.line}`, ...evidence] : evidence
}

export const CAPACITY_ASSUMPTION = 'Your cluster has no more capacity than the simulated one.'
export const SHORTAGE_ASSUMPTIONS: Partial<Record<Shortage, string>> = {
  'volume-topology': 'No other node can use the volume.',
  capacity: CAPACITY_ASSUMPTION,
  'node-selection': 'Your nodes have the same labels and taints as the simulated ones.',
}

export const findNodeAssumption = ({ cluster, shortage }: Pick<StuckWorkload, 'cluster' | 'shortage'>) =>
  shortage === undefined || hasDescribedNodes(cluster) ? undefined : SHORTAGE_ASSUMPTIONS[shortage]
