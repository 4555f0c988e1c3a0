/** Finds the work of a kubelet that a pod's status reports. */
import { describePodState } from '#cluster-core/queries/pod-state'
import type { Pod } from '#protocol/objects'
import { isWithinState } from '#runtime/diagrams/statechart/model'
import type { Change } from './changes/types.ts'
import { parseRevision } from './objects.ts'
import type { ClusterTrace } from './trace.ts'

/**
 * Returns the last step of the failed sync that a write reports, if it reports why a container cannot start. A kubelet
 * writes that reason at the beginning of its next sync, which has not yet come to the place of the failure.
 */
export function findReportedSyncFailure(trace: ClusterTrace, { decisionStep, revision }: Change): number | undefined {
  const worker = trace.actors[trace.steps[decisionStep]?.actor ?? -1]
  if (worker?.machine !== 'pod-worker' || !revision?.key.startsWith('pods/')) return undefined
  const pod = parseRevision(revision) as Pod | undefined
  if (pod === undefined || !hasStartFailure(pod)) return undefined

  const transitions = trace.statecharts.get(worker.machine)?.transitions ?? []
  for (const step of worker.steps.filter((each) => each < decisionStep).reverse()) {
    const outcome = trace.steps[step]?.transitions
      .flatMap((id) => transitions[id] ?? [])
      .filter(({ source }) => isWithinState(source, 'syncing'))
      .flatMap(({ targets }) => targets)
      .findLast((target) => !isWithinState(target, 'syncing'))
    if (outcome !== undefined) return outcome === 'backingOff' ? step : undefined
  }
  return undefined
}

function hasStartFailure(pod: Pod): boolean {
  const { status, severity } = describePodState(pod)
  const containers = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])]
  const reason = status.replace(/^Init:/, '')
  return severity === 'failed' && containers.some(({ state }) => state?.waiting?.reason === reason)
}
