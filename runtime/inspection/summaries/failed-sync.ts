/**
 * Finds the step in which a kubelet failed to start a container, given the later write of the pod's status that reports
 * the failure. For example, for a write that shows `ErrImagePull`, the inspector can then show the pod worker at the
 * failed pull, and not at the moment of the write.
 */

import type { Pod } from '#protocol/objects'
import { describePodState } from '#runtime/cluster-state/queries/pod-state'
import type { Statechart, StatechartTransition } from '#runtime/diagrams/statechart/model'
import type { Change } from '../changes/types.ts'
import { parseRevision } from '../trace/objects.ts'
import type { ClusterTrace } from '../trace/trace.ts'
import { listVisitedStates } from './component-state.ts'

/** The actions of the pod worker that set a reason, besides the one called `record REASON`. */
const OTHER_ACTIONS_BY_REASON = new Map([
  ['CrashLoopBackOff', 'record BackOff'],
  ['CreateContainerConfigError', 'record env fetch error'],
  ['InvalidImageName', 'record InspectFailed'],
  ['PostStartHookError', 'fail with PostStartHookError'],
])

/** The moment at which a container could not start. In the same step, the worker may go on to the next container. */
export interface SyncFailure {
  readonly step: number
  /** Leaves the state that failed. */
  readonly transition: StatechartTransition
  /** The worker's recent states, up to the one that failed. */
  readonly visitedStates: readonly string[]
}

/**
 * Returns the failure that a write reports, if it reports why a container cannot start. A kubelet writes that reason
 * at the beginning of its next sync, which has not yet come to the place of the failure.
 */
export function findReportedSyncFailure(
  trace: ClusterTrace,
  { decisionStep, revision }: Change,
): SyncFailure | undefined {
  const actor = trace.steps[decisionStep]?.actor ?? -1
  const worker = trace.actors[actor]
  if (worker?.machine !== 'pod-worker' || !revision?.key.startsWith('pods/')) return undefined
  const pod = parseRevision(revision) as Pod | undefined
  const statechart = trace.statecharts.get(worker.machine)
  if (pod === undefined || statechart === undefined) return undefined

  const failing = listFailingTransitions(statechart, describePodState(pod).status.replace(/^Init:/, ''))
  for (const step of worker.steps.filter((each) => each < decisionStep).reverse()) {
    const transition = failing.find(({ id }) => trace.steps[step]?.transitions.includes(id))
    if (transition === undefined) continue
    const visited = listVisitedStates(trace, actor, step)
    return { step, transition, visitedStates: visited.slice(0, visited.lastIndexOf(transition.source) + 1) }
  }
  return undefined
}

function listFailingTransitions({ states, transitions }: Statechart, reason: string): StatechartTransition[] {
  const setsReason = (action: string) => action === `record ${reason}` || action === OTHER_ACTIONS_BY_REASON.get(reason)
  const failedStates = states.filter(({ entry }) => entry.some(setsReason)).map(({ path }) => path)
  return transitions.filter(({ source, actions }) => failedStates.includes(source) || actions.some(setsReason))
}
