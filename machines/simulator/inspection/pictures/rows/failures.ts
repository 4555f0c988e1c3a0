/** Decides which events are failures. A failure is always drawn, in red. */
import { describePodState } from '#cluster-core/queries/pod-state'
import type { Condition } from '#cluster-core/queries/views'
import type { Pod } from '#protocol/objects'
import type { ClusterTrace } from '../../trace/trace.ts'
import {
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
  const previous = new Map(listConditions(readPreviousSubject(trace, event)).map(({ type, status }) => [type, status]))
  const isNewFailure = ({ type, status }: Condition): boolean => {
    // Every Deployment begins as unavailable.
    if (type === 'Available' && !previous.has(type)) return false
    return status === FAILED_STATUSES[type] && status !== previous.get(type)
  }
  const failed = listConditions(readSubject(trace, event)).filter(isNewFailure)
  if (failed.length === 0) return { ...event, isFailure: false }
  const reasons = failed.map(({ type, status, reason, message }) => {
    const condition = type !== event.condition?.type && `${type}=${status}`
    return [condition, reason, type !== 'Available' && message].filter(Boolean).join(': ')
  })
  return { ...event, isFailure: true, reason: reasons.join('; '), detail: '' }
}

export function markFailure(trace: ClusterTrace, event: SequenceEvent): SequenceEvent {
  const { topic, readyCount, condition } = event
  if (topic !== 'status' && topic !== 'readiness') return event
  if (isAboutWorkload(event)) return markWorkloadFailure(trace, event)
  if (isAboutSlice(event) && readyCount?.after === 0) return { ...event, isFailure: true }
  if (!isAboutPod(event)) return event
  const pod = readSubject(trace, event) as Pod
  // A pod that is being deleted is meant to lose its readiness.
  if (condition?.type === 'Ready' && pod.metadata.deletionTimestamp !== undefined) return { ...event, isFailure: false }
  return describePodState(pod).severity === 'failed' && event.reason ? { ...event, isFailure: true } : event
}
