/** Why a workload is not ready, not rolled out or not running. */
import { matchesLabelSelector } from '#api/selectors/selector'
import { getObjectCondition, toDeploymentView } from '#cluster/queries/views'
import { countReplicas, findPodProblem, type Workload } from '#cluster/queries/workloads'
import type { ApiObject, DaemonSet, Deployment, Job, ObjectTypeByResource, Pod, StatefulSet } from '#protocol/objects'
import type { Change } from '../changes/types.ts'
import {
  awaitControllerManager,
  type Blocker,
  CONTROLLER_MANAGER,
  type Diagnosis,
  isIntent,
  isTerminating,
  mergeBlockers,
  type TraceMoment,
} from './moment.ts'
import { listNodeExclusions } from './nodes.ts'
import { findNodeOutage, findPodBlocker } from './pods.ts'
import { listTemplateChanges } from './templates.ts'

export function diagnoseWorkload(moment: TraceMoment, object: ApiObject): Diagnosis | undefined {
  const name = moment.getName(object)
  const workload = moment.listWorkloads(object.metadata.namespace).find((each) => each.object === object) as Workload
  const deployment = object.kind === 'Deployment' ? (object as Deployment) : undefined
  if (deployment?.spec.paused && !toDeploymentView(deployment).rolledOut) {
    const changes = [moment.findChange(object, ({ label }) => label === 'pause'), moment.findChange(object, isIntent)]
    return { question: `Why is ${name} not rolled out?`, changes, notes: [`${name} is paused`] }
  }
  if (workload.problem === undefined) {
    const idle = diagnoseIdleWorkload(moment, workload)
    return idle && { ...idle, isIntended: true }
  }
  const goal = object.kind === 'Job' ? 'complete' : 'ready'
  return { question: `Why is ${name} not ${goal} (${workload.problem})?`, ...findWorkloadBlocker(moment, workload) }
}

/** Such a workload counts as ready, but may not do what its author expects. */
function diagnoseIdleWorkload(moment: TraceMoment, { object }: Workload): Diagnosis | undefined {
  const name = moment.getName(object)
  if (object.kind === 'Job' && (object as Job).spec.suspend)
    return {
      question: `Why is ${name} not complete?`,
      changes: [moment.findEdit(object as Job, ({ spec }) => spec.suspend)],
      notes: [`${name} is suspended`],
    }
  if (object.kind !== 'StatefulSet' && object.kind !== 'DaemonSet') return undefined
  const { desired } = countReplicas(object)
  if (object.kind === 'DaemonSet' && desired === 0) {
    const note = `no node matches the node selector, affinity and tolerations of ${name}`
    return {
      question: `Why does ${name} have no pods?`,
      changes: listPlacementChanges(moment, object as DaemonSet),
      notes: [note],
    }
  }
  const { updatedReplicas, updatedNumberScheduled } = (object as StatefulSet & DaemonSet).status ?? {}
  const isOutdated = (updatedReplicas ?? updatedNumberScheduled ?? 0) < desired
  if (!isOutdated || (object as StatefulSet).spec.updateStrategy?.type !== 'OnDelete') return undefined
  const notes = [`${name} has the update strategy OnDelete, so a pod is updated only when it is deleted`]
  const changes = [moment.findEdit(object as StatefulSet, ({ spec }) => spec.template)]
  return { question: `Why is ${name} not rolled out?`, changes, notes }
}

function listPlacementChanges(moment: TraceMoment, daemonSet: DaemonSet): (Change | undefined)[] {
  const edit = moment.findEdit(daemonSet, ({ spec: { template } }) => {
    const { nodeSelector, affinity, tolerations } = template.spec ?? {}
    return [nodeSelector, affinity, tolerations]
  })
  return [edit, ...listNodeExclusions(moment, daemonSet.spec.template as Pod)]
}

/** A StatefulSet does not replace a pod of an earlier revision until that pod is ready. */
function findOutdatedPodBlocker(moment: TraceMoment, object: ApiObject, pod: Pod): Partial<Blocker> {
  const revision = object.kind === 'StatefulSet' ? (object as StatefulSet).status?.updateRevision : undefined
  const update = moment.findChange(object, ({ isNewTemplate }) => isNewTemplate === true)
  const isOutdated = revision !== undefined && revision !== pod.metadata.labels?.['controller-revision-hash']
  if (!isOutdated || isTerminating(pod)) return {}
  const note = `${moment.getName(pod)} has an earlier template; to update it before it is ready, delete it`
  return { changes: [update], notes: [note] }
}

function findWorkloadBlocker(moment: TraceMoment, { object, members, pods }: Workload): Blocker {
  const intent = moment.findChange(object, isIntent)
  const report = moment.findChange(object, ({ topic, isFailure }) => topic === 'readiness' || isFailure === true)
  const setback = report?.isFailure && report.id > (intent?.id ?? -1) ? report : undefined
  const controllers = members.filter(({ kind }) => kind !== 'Pod')
  const rejection = findRejectedCreation(moment, controllers)
  const candidates = [...pods.filter((pod) => !isTerminating(pod)).toReversed(), ...pods.filter(isTerminating)]
  const pod = candidates.find((each) => findPodProblem(each) !== undefined)
  const outage = moment.blameControlPlane(CONTROLLER_MANAGER)
  const hasFailed = getObjectCondition(object, 'Failed')?.status === 'True'
  const specs = awaitControllerManager(controllers.map((each) => moment.findChange(each, isIntent)))
  if (rejection !== undefined) {
    const controller = controllers.find(({ metadata }) => metadata.uid === rejection.ownerUid)
    return mergeBlockers({ changes: [...listTemplateChanges(moment, controller, rejection), rejection] }, outage, specs)
  }
  if (pod !== undefined) {
    const isDecline = setback?.topic === 'readiness' || hasFailed
    // A controller can replace a lost pod or roll out a new spec, but it cannot repair a pod.
    const isLost = pod.spec.nodeName !== undefined && findNodeOutage(moment, pod.spec.nodeName) !== undefined
    const hasNewSpec = (intent?.id ?? -1) > (outage?.changes[0]?.id ?? -1)
    return mergeBlockers(
      findPodBlocker(moment, pod),
      findOutdatedPodBlocker(moment, object, pod),
      isLost || hasNewSpec || isTerminating(pod) ? outage : undefined,
      { changes: isDecline ? [setback] : [] },
      specs,
      isLost
        ? awaitControllerManager([
            moment.findChange(`nodes//${pod.spec.nodeName}`, ({ topic }) => topic === 'readiness'),
          ])
        : undefined,
    )
  }
  const note =
    outage === undefined
      ? (describeMinReadyWait(moment, object, pods) ?? moment.describeEvent(controllers))
      : `${CONTROLLER_MANAGER} cannot act on ${moment.getName(object)}`
  return mergeBlockers(
    { changes: [setback ?? intent], notes: [note] },
    outage,
    awaitControllerManager(moment.listWrites(controllers)),
  )
}

function describeMinReadyWait(moment: TraceMoment, object: ApiObject, pods: readonly Pod[]): string | undefined {
  const { minReadySeconds = 0 } = (object as Deployment).spec
  if (minReadySeconds === 0 || pods.length <= countReplicas(object).reported) return undefined
  return `the pods of ${moment.getName(object)} are ready, but are available only after minReadySeconds: ${minReadySeconds}`
}

/** Finds the latest request for a pod of one of the controllers, if it was rejected. */
function findRejectedCreation(moment: TraceMoment, controllers: readonly ApiObject[]): Change | undefined {
  const owners = new Set(controllers.map(({ metadata }) => metadata.uid))
  const latest = moment.changes.findLast(
    ({ topic, ownerUid }) => (topic === 'rejection' || topic === 'create') && owners.has(ownerUid ?? ''),
  )
  return latest?.topic === 'rejection' ? latest : undefined
}

export function findScheduleBlocker(moment: TraceMoment, object: ApiObject): Blocker | undefined {
  const cronJob = object as ObjectTypeByResource['cronjobs.batch']
  const { spec, status, metadata } = cronJob
  if (spec?.suspend)
    return {
      changes: [moment.findEdit(cronJob, (version) => version.spec?.suspend)],
      notes: [`${moment.getName(object)} is suspended`],
    }
  const job = moment.get('jobs.batch', status?.active?.[0]?.name, metadata.namespace)
  const skipped = moment.describeEvent([object], ({ reason }) => reason === 'JobAlreadyActive')
  if (job === undefined || skipped === undefined) return undefined
  return { changes: [moment.findChange(job, isIntent)], notes: [`${moment.getName(job)} is still active`, skipped] }
}

/** Finds why a workload whose pods a selector would match has none. */
export function findBackendBlocker(
  moment: TraceMoment,
  matchLabels: Readonly<Record<string, string>>,
  namespace?: string,
) {
  const backend = moment.listWorkloads(namespace).find(({ object, topLevel, problem }) => {
    const labels = (object as Partial<Deployment>).spec?.template?.metadata?.labels
    return topLevel && problem !== undefined && matchesLabelSelector({ matchLabels }, labels)
  })
  return backend && findWorkloadBlocker(moment, backend)
}
