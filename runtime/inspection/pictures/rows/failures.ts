/** Decides which events are failures. A failure is always drawn, in red. */

import type { ApiObject, Deployment, Pod } from '#protocol/objects'
import { describePodState } from '#runtime/cluster-state/queries/pod-state'
import type { Condition } from '#runtime/cluster-state/queries/views'
import { findWorkloadKey } from '../../application/workloads.ts'
import { listChanges } from '../../changes/changes.ts'
import { type ClusterTrace, findAtStep } from '../../trace/trace.ts'
import {
  getName,
  getResource,
  isAboutAutoscaler,
  isAboutBudget,
  isAboutLease,
  isAboutPod,
  isAboutSlice,
  isAboutWorkload,
  isInDeletedNamespace,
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

/** What an autoscaler reports until the metrics server has measured the pods for the first time. */
const NO_METRICS_YET = /no metrics returned from|did not receive metrics for/

/** Whether a condition that looks like a problem is a stage that every healthy object of its kind may pass through. */
function isExpectedCondition(trace: ClusterTrace, event: SequenceEvent): boolean {
  const findCondition = (object: ApiObject | undefined, type: string) =>
    listConditions(object).find((condition) => condition.type === type)
  // A budget that allows no disruption does its job. The failure is an eviction that it then refuses.
  if (isAboutBudget(event))
    return findCondition(readSubject(trace, event), 'DisruptionAllowed')?.reason === 'InsufficientPods'
  if (isAboutAutoscaler(event)) {
    const isFirstReport = findCondition(readPreviousSubject(trace, event), 'ScalingActive') === undefined
    return isFirstReport && NO_METRICS_YET.test(event.reason ?? '')
  }
  return event.condition?.type === 'FileSystemResizePending'
}

/** Whether a node, or a pod on it, is reported as not ready or without a route after its pool has deleted its instance. */
function followsScaleDown(trace: ClusterTrace, event: SequenceEvent): boolean {
  if (event.component !== 'node-lifecycle-controller' && event.condition?.type !== 'NetworkUnavailable') return false
  const node = getResource(event) === 'nodes' ? getName(event) : (readSubject(trace, event) as Pod).spec.nodeName
  const host = findAtStep(trace.topologies, event.step)?.hosts.find(({ name }) => name === node)
  if (!host?.isRemoved) return false
  return listChanges(trace).some(({ step, cloudCall }) => step < event.step && cloudCall?.instances.includes(host.name))
}

/** Whether each endpoint that a slice has lost was a pod of a workload that has been scaled to zero. */
function followsScaleToZero(trace: ClusterTrace, { key, step, endpoints }: SequenceEvent): boolean {
  const [, namespace] = key.split('/')
  const isUnwanted = (pod: string): boolean => {
    const workload = readSubject(trace, { key: findWorkloadKey(trace, `pods/${namespace}/${pod}`, step), step })
    return (workload as Partial<Deployment> | undefined)?.spec?.replicas === 0
  }
  return endpoints?.removed.every(isUnwanted) === true
}

export function markFailure(trace: ClusterTrace, event: SequenceEvent): SequenceEvent {
  const { topic, readyCount, condition } = event
  // A heartbeat is routine only until it fails.
  if (isAboutLease(event) && event.isFailure) return { ...event, isBackground: false }
  if (topic !== 'status' && topic !== 'readiness') return event
  // The deletion of a namespace is meant to take its workloads out of service.
  if ((isAboutWorkload(event) || isAboutSlice(event)) && isInDeletedNamespace(trace, event))
    return { ...event, isFailure: false }
  if (isAboutWorkload(event)) return markWorkloadFailure(trace, event)
  if (event.isReadyWithProblem) return { ...event, isFailure: true }
  if (event.isFailure && isExpectedCondition(trace, event)) return { ...event, isFailure: false }
  if (event.isFailure && followsScaleDown(trace, event))
    return { ...event, isFailure: false, detail: 'expected, because the instance has been deleted' }
  if (isAboutSlice(event) && readyCount?.after === 0) return { ...event, isFailure: !followsScaleToZero(trace, event) }
  if (!isAboutPod(event)) return event
  const pod = readSubject(trace, event) as Pod
  // A pod that is being deleted is meant to lose its readiness.
  if (condition?.type === 'Ready' && pod.metadata.deletionTimestamp !== undefined) return { ...event, isFailure: false }
  // The exits and the deletion have told how such a pod ended, and why.
  if (event.phase !== undefined && event.component === 'kubelet' && pod.metadata.deletionTimestamp !== undefined)
    return { ...event, isFailure: false, reason: '' }
  return describePodState(pod).severity === 'failed' && event.reason ? { ...event, isFailure: true } : event
}
