/** Decides which events are failures. A failure is always drawn, in red. */
import { describePodState } from '#cluster-core/queries/pod-state'
import type { Condition } from '#cluster-core/queries/views'
import type { Deployment, Pod } from '#protocol/objects'
import type { ClusterTrace } from '../../trace/trace.ts'
import {
  isAboutLease,
  isAboutPod,
  isAboutSlice,
  isAboutWorkload,
  listConditions,
  readPreviousSubject,
  readSubject,
} from './subjects.ts'
import type { SequenceEvent } from './types.ts'

/** The status in which each condition of a workload reports a failure. */
const FAILED_STATUSES: Readonly<Record<string, string>> = {
  Available: 'False',
  Progressing: 'False',
  ReplicaFailure: 'True',
  FailureTarget: 'True',
  Failed: 'True',
}

/** A workload fails by its conditions. A lower count of ready pods only repeats what happened to those pods. */
function markWorkloadFailure(trace: ClusterTrace, event: SequenceEvent): SequenceEvent {
  const before = readPreviousSubject(trace, event) as Deployment | undefined
  const after = readSubject(trace, event) as Deployment | undefined
  const previous = new Map(listConditions(before).map(({ type, status }) => [type, status]))
  const hasLostPods = (after?.status?.availableReplicas ?? 0) < (before?.status?.availableReplicas ?? 0)
  const isNewFailure = ({ type, status }: Condition): boolean => {
    // A Deployment is also unavailable when it has just been created or scaled up.
    if (type === 'Available' && !hasLostPods) return false
    return status === FAILED_STATUSES[type] && status !== previous.get(type)
  }
  const failed = listConditions(after).filter(isNewFailure)
  if (failed.length === 0) return { ...event, isFailure: false }
  const reasons = failed.map(({ type, status, reason, message }) => {
    const condition = type !== event.condition?.type && `${type}=${status}`
    return [condition, reason, type !== 'Available' && message].filter(Boolean).join(': ')
  })
  return { ...event, isFailure: true, reason: reasons.join('; '), detail: '' }
}

export function markFailure(trace: ClusterTrace, event: SequenceEvent): SequenceEvent {
  const { topic, readyCount, condition } = event
  // A heartbeat is routine only until it fails.
  if (isAboutLease(event) && event.isFailure) return { ...event, isBackground: false }
  if (topic !== 'status' && topic !== 'readiness') return event
  if (isAboutWorkload(event)) return markWorkloadFailure(trace, event)
  if (isAboutSlice(event) && readyCount?.after === 0) return { ...event, isFailure: true }
  if (!isAboutPod(event)) return event
  const pod = readSubject(trace, event) as Pod
  // A pod that is being deleted is meant to lose its readiness.
  if (condition?.type === 'Ready' && pod.metadata.deletionTimestamp !== undefined) return { ...event, isFailure: false }
  // The exits and the deletion have told how such a pod ended, and why.
  if (event.phase !== undefined && event.component === 'kubelet' && pod.metadata.deletionTimestamp !== undefined)
    return { ...event, isFailure: false, reason: '' }
  return describePodState(pod).severity === 'failed' && event.reason ? { ...event, isFailure: true } : event
}
