/** Describes the controllers of pods (kubectl/pkg/describe). */
import { formatAge } from '#api/printers/age'
import { formatLabelSelector } from '#api/selectors/selector'
import { deepEqual } from '#base/collections/equality'
import { parseTime } from '#base/time/time'
import { isControlledBy } from '#client/controller/owner-references'
import type {
  ApiObject,
  CronJob,
  core,
  DaemonSet,
  Deployment,
  Job,
  Pod,
  ReplicaSet,
  StatefulSet,
} from '#protocol/objects'
import { updateField } from '../editing.ts'
import { formatLabels } from '../printing.ts'
import type { Session, Steps } from '../session.ts'
import { findPodSelector } from '../verbs/containers.ts'
import {
  describeController,
  describeLabels,
  describeMetadata,
  describeName,
  field,
  formatSelector,
  formatTime,
  indent,
  type Lines,
  optionalField,
  optionalSection,
  section,
  table,
} from './layout.ts'
import { describePodTemplate } from './pod.ts'
import { listRelated } from './related.ts'

function* listOwned<Item extends ApiObject>(session: Session, resource: string, owner: ApiObject): Steps<Item[]> {
  const labelSelector = formatLabelSelector(findPodSelector(owner))
  const selected = yield* listRelated<Item>(session, resource, owner.metadata.namespace, { labelSelector })
  return selected.filter((object) => isControlledBy(object, owner))
}

function* describePodPhases(session: Session, owner: ApiObject): Steps<Lines> {
  const pods = yield* listOwned<Pod>(session, 'pods', owner)
  const count = (phase: string) => pods.filter(({ status }) => status?.phase === phase).length
  return field(
    'Pods Status',
    `${count('Running')} Running / ${count('Pending')} Waiting / ${count('Succeeded')} Succeeded / ${count('Failed')} Failed`,
  )
}

const describeSelector = (object: ApiObject): Lines => field('Selector', formatSelector(findPodSelector(object)))
const describeCreation = ({ metadata }: ApiObject): Lines =>
  field('CreationTimestamp', formatTime(metadata.creationTimestamp))
const describeConditions = (object: Deployment | ReplicaSet): Lines =>
  optionalSection(
    'Conditions',
    table(
      'Type\tStatus\tReason',
      object.status?.conditions?.map(({ type, status, reason }) => [`${type} `, status, reason]),
    ),
  )
const formatSeconds = (seconds: number | undefined) => (seconds === undefined ? undefined : `${seconds}s`)

export function* describeDeployment(deployment: Deployment, session: Session): Steps<Lines> {
  const { spec } = deployment
  const { updatedReplicas = 0, replicas = 0, availableReplicas = 0, unavailableReplicas = 0 } = deployment.status ?? {}
  const { type, rollingUpdate } = spec.strategy ?? {}
  const sets = yield* listOwned<ReplicaSet>(session, 'replicasets.apps', deployment)
  sets.sort(
    (a, b) => parseTime(a.metadata.creationTimestamp as string) - parseTime(b.metadata.creationTimestamp as string),
  )
  const ignoreHash = (template: core.PodTemplateSpec = {}) =>
    updateField(template, 'metadata.labels.pod-template-hash', () => '')
  const current = sets.find((set) => deepEqual(ignoreHash(set.spec.template), ignoreHash(spec.template)))
  return [
    describeName(deployment),
    describeCreation(deployment),
    describeMetadata(deployment),
    describeSelector(deployment),
    field(
      'Replicas',
      `${spec.replicas} desired | ${updatedReplicas} updated | ${replicas} total | ${availableReplicas} available | ${unavailableReplicas} unavailable`,
    ),
    field('StrategyType', type),
    field('MinReadySeconds', spec.minReadySeconds ?? 0),
    rollingUpdate &&
      field(
        'RollingUpdateStrategy',
        `${rollingUpdate.maxUnavailable} max unavailable, ${rollingUpdate.maxSurge} max surge`,
      ),
    describePodTemplate(spec.template),
    describeConditions(deployment),
    sets.length > 0 && [
      field('OldReplicaSets', formatReplicaSets(sets.filter((set) => set !== current))),
      field('NewReplicaSet', formatReplicaSets(sets.filter((set) => set === current))),
    ],
  ]
}

const formatReplicaSets = (sets: readonly ReplicaSet[]): string =>
  sets
    .map(
      ({ metadata, spec, status }) => `${metadata.name} (${status?.replicas ?? 0}/${spec.replicas} replicas created)`,
    )
    .join(', ') || '<none>'

/** A ReplicationController has the same description. */
export function* describeReplicaSet(set: ReplicaSet, session: Session): Steps<Lines> {
  return [
    describeName(set),
    describeSelector(set),
    describeMetadata(set),
    describeController(set),
    field('Replicas', `${set.status?.replicas ?? 0} current / ${set.spec.replicas} desired`),
    yield* describePodPhases(session, set),
    describePodTemplate(set.spec.template),
    describeConditions(set),
  ]
}

export function* describeStatefulSet(set: StatefulSet, session: Session): Steps<Lines> {
  const { spec, status } = set
  const { type, rollingUpdate } = spec.updateStrategy ?? {}
  const claims = spec.volumeClaimTemplates?.map((claim) => [
    field('Name', claim.metadata?.name),
    field('StorageClass', claim.spec?.storageClassName),
    describeLabels('Labels', claim.metadata?.labels),
    describeLabels('Annotations', claim.metadata?.annotations),
    field('Capacity', claim.spec?.resources?.requests?.['storage'] ?? '<default>'),
    field('Access Modes', `[${claim.spec?.accessModes?.join(' ') ?? ''}]`),
  ])
  return [
    describeName(set),
    describeCreation(set),
    describeSelector(set),
    describeMetadata(set),
    field('Replicas', `${spec.replicas} desired | ${status?.replicas ?? 0} total`),
    field('Update Strategy', type),
    indent([
      optionalField('Partition', rollingUpdate?.partition),
      optionalField('MaxUnavailable', rollingUpdate?.maxUnavailable),
    ]),
    yield* describePodPhases(session, set),
    describePodTemplate(spec.template),
    section('Volume Claims', claims),
  ]
}

export function* describeDaemonSet(set: DaemonSet, session: Session): Steps<Lines> {
  const { metadata, spec, status } = set
  return [
    field('Name', metadata.name),
    describeSelector(set),
    field('Node-Selector', formatLabels(spec.template.spec?.nodeSelector)),
    describeMetadata(set),
    `Desired Number of Nodes Scheduled: ${status?.desiredNumberScheduled ?? 0}`,
    `Current Number of Nodes Scheduled: ${status?.currentNumberScheduled ?? 0}`,
    `Number of Nodes Scheduled with Up-to-date Pods: ${status?.updatedNumberScheduled ?? 0}`,
    `Number of Nodes Scheduled with Available Pods: ${status?.numberAvailable ?? 0}`,
    `Number of Nodes Misscheduled: ${status?.numberMisscheduled ?? 0}`,
    yield* describePodPhases(session, set),
    describePodTemplate(spec.template),
  ]
}

export function describeJob(job: Job): Lines {
  const { spec, status = {} } = job
  const { startTime, completionTime, active = 0, succeeded = 0, failed = 0 } = status
  const ready = status.ready === undefined ? '' : ` (${status.ready} Ready)`
  return [
    describeName(job),
    describeSelector(job),
    describeMetadata(job),
    describeController(job),
    optionalField('Parallelism', spec.parallelism),
    field('Completions', spec.completions ?? '<unset>'),
    optionalField('Completion Mode', spec.completionMode),
    optionalField('Suspend', spec.suspend),
    optionalField('Backoff Limit', spec.backoffLimit),
    optionalField('TTL Seconds After Finished', spec.ttlSecondsAfterFinished),
    optionalField('Start Time', startTime && formatTime(startTime)),
    optionalField('Completed At', completionTime && formatTime(completionTime)),
    optionalField('Duration', completionTime && formatAge(startTime, parseTime(completionTime))),
    optionalField('Active Deadline Seconds', formatSeconds(spec.activeDeadlineSeconds)),
    field('Pods Statuses', `${active} Active${ready} / ${succeeded} Succeeded / ${failed} Failed`),
    spec.completionMode === 'Indexed' && field('Completed Indexes', status.completedIndexes || '<none>'),
    describePodTemplate(spec.template),
  ]
}

export function describeCronJob(cronJob: CronJob): Lines {
  const { spec, status = {} } = cronJob
  const {
    selector,
    parallelism = '<unset>',
    completions = '<unset>',
    activeDeadlineSeconds,
    template,
  } = spec.jobTemplate.spec as Job['spec']
  return [
    describeName(cronJob),
    describeMetadata(cronJob),
    field('Schedule', spec.schedule),
    field('Concurrency Policy', spec.concurrencyPolicy),
    field('Suspend', spec.suspend ? 'True' : 'False'),
    field('Successful Job History Limit', spec.successfulJobsHistoryLimit),
    field('Failed Job History Limit', spec.failedJobsHistoryLimit),
    field('Starting Deadline Seconds', formatSeconds(spec.startingDeadlineSeconds) ?? '<unset>'),
    field('Selector', selector ? formatSelector(selector) : '<unset>'),
    field('Parallelism', parallelism),
    field('Completions', completions),
    optionalField('Active Deadline Seconds', formatSeconds(activeDeadlineSeconds)),
    describePodTemplate(template),
    field('Last Schedule Time', status.lastScheduleTime ? formatTime(status.lastScheduleTime) : '<unset>'),
    field('Active Jobs', status.active?.map(({ name }) => name).join(', ') || '<none>'),
  ]
}
