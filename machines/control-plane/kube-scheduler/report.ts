/** Builds the Events and pod status patches that report scheduling decisions. */
import { observePodGeneration } from '#api/meta/conditions'
import type { Features } from '#api/versions/features'
import { formatRfc3339 } from '#base/time/time'
import { buildPatchRequest, toObjectRequestTarget } from '#client/requests'
import type { ApiRequest, UserInfo } from '#protocol/api'
import type { RecordEventMessage } from '#protocol/cache'
import { type core, objectKey, type Pod, toObjectReference } from '#protocol/objects'
import { truncateEventNote } from './framework/diagnosis.ts'
import { getNominatedNodeName } from './queue/nominations.ts'

/** The reason is `Unschedulable` if the pod was rejected, and `SchedulerError` if a plugin or request failed. */
export interface SchedulingFailure {
  readonly reason: 'Unschedulable' | 'SchedulerError'
  readonly message: string
}

export const createScheduledEvent = (pod: Pod, node: string): RecordEventMessage => ({
  type: 'event.record',
  involvedObject: toObjectReference(pod),
  kind: 'Normal',
  reason: 'Scheduled',
  message: `Successfully assigned ${objectKey(pod)} to ${node}`,
  action: 'Binding',
})
export const createFailedSchedulingEvent = (pod: Pod, message: string): RecordEventMessage => ({
  type: 'event.record',
  involvedObject: toObjectReference(pod),
  kind: 'Warning',
  reason: 'FailedScheduling',
  message: truncateEventNote(message),
  action: 'Scheduling',
})
export const createPreemptedEvent = (victim: Pod, preemptor: Pod, node: string): RecordEventMessage => ({
  type: 'event.record',
  involvedObject: toObjectReference(victim),
  kind: 'Normal',
  reason: 'Preempted',
  message: `Preempted by pod ${preemptor.metadata.uid} on node ${node}`,
  action: 'Preempting',
  related: toObjectReference(preemptor),
})

/** @param nominate The pod's new nominated node. An empty string clears the nomination; undefined keeps it. */
export const needsFailureStatusUpdate = (pod: Pod, failure: SchedulingFailure, nominate: string | undefined): boolean =>
  !hasIdenticalCondition(pod, toPodScheduledCondition(failure)) || changesNomination(pod, nominate)

/** Builds a status patch with only the changed condition and nomination (`updatePod` in `handleSchedulingFailure`). */
export function buildSchedulingFailurePatch(
  user: UserInfo,
  pod: Pod,
  failure: SchedulingFailure,
  nominate: string | undefined,
  at: number,
  features: Features,
): ApiRequest {
  const condition = toPodScheduledCondition(failure)
  const status = {
    ...(hasIdenticalCondition(pod, condition)
      ? {}
      : { conditions: [withTransitionTime(pod, condition, at, features)] }),
    ...(changesNomination(pod, nominate) ? { nominatedNodeName: nominate === '' ? null : nominate } : {}),
  }
  return buildPatchRequest(user, toObjectRequestTarget('pods', pod, 'status'), 'strategic', { status })
}
const changesNomination = (pod: Pod, nominate: string | undefined): boolean =>
  nominate !== undefined && nominate !== getNominatedNodeName(pod)

const toPodScheduledCondition = ({ reason, message }: SchedulingFailure) => ({
  type: 'PodScheduled',
  status: 'False',
  reason,
  message,
})

/** Models `util.ClearNominatedNodeName`. */
export const buildClearNominationPatch = (user: UserInfo, pod: Pod): ApiRequest =>
  buildPatchRequest(user, toObjectRequestTarget('pods', pod, 'status'), 'strategic', {
    status: { nominatedNodeName: null },
  })

/** Builds the status patch that a victim receives before it is deleted (`PreemptPod`). */
export const buildDisruptionTargetPatch = (
  user: UserInfo,
  victim: Pod,
  preemptor: Pod,
  at: number,
  features: Features,
): ApiRequest =>
  buildPatchRequest(user, toObjectRequestTarget('pods', victim, 'status'), 'strategic', {
    status: { conditions: [withTransitionTime(victim, createDisruptionCondition(preemptor), at, features)] },
  })
export const hasPreemptionCondition = (victim: Pod, preemptor: Pod): boolean =>
  hasIdenticalCondition(victim, createDisruptionCondition(preemptor))

const createDisruptionCondition = ({ spec }: Pod) => ({
  type: 'DisruptionTarget',
  status: 'True',
  reason: 'PreemptionByScheduler',
  message: `${spec.schedulerName ?? 'default-scheduler'}: preempting to accommodate a higher priority pod`,
})

/** Checks whether the pod has the condition with the same status, reason and message (`podutil.UpdatePodCondition`). */
function hasIdenticalCondition({ status }: Pod, { type, status: value, reason, message }: core.PodCondition): boolean {
  const previous = getConditions(status).find((condition) => condition.type === type)
  return previous?.status === value && previous.reason === reason && previous.message === message
}
function withTransitionTime(pod: Pod, condition: core.PodCondition, at: number, features: Features) {
  const previous = getConditions(pod.status).find(({ type }) => type === condition.type)
  const lastTransitionTime = previous?.status === condition.status ? previous.lastTransitionTime : formatRfc3339(at)
  return { ...condition, ...observePodGeneration(pod, features), lastProbeTime: null, lastTransitionTime }
}
const getConditions = (status: Pod['status']): readonly core.PodCondition[] => status?.conditions ?? []
