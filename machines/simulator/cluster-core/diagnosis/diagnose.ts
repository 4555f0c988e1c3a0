/** Finds what blocks an object. Timeout messages, the manifest check and `why` all use this diagnosis. */
import { matchesLabelSelector } from '#api/selectors/selector'
import { getPodClaims } from '#api/storage/pod-claims'
import {
  type ApiObject,
  type CronJob,
  isTerminating,
  type PersistentVolumeClaim,
  type Pod,
  type Service,
} from '#protocol/objects'
import { isAwaitingPods } from '../queries/unrun-workloads.ts'
import { getObjectCondition } from '../queries/views.ts'
import { getController } from '../queries/workloads.ts'
import {
  type Blocker,
  type Dependents,
  type DiagnosisReader,
  describeEvent,
  findCycle,
  formatName,
  toDetails,
} from './blocker.ts'
import { diagnoseClaim } from './claims.ts'
import { diagnosePod, diagnoseService, diagnoseWorkload, findBlockingPod } from './workloads.ts'

const WORKLOAD_KINDS = /^(Job|Deployment|ReplicationController|(Replica|Stateful|Daemon)Set)$/

/**
 * Lists what keeps an object from its goal, from the object itself to the root of its dependencies. The list is empty
 * if it waits for nothing.
 */
export function diagnose(reader: DiagnosisReader, object: ApiObject): Blocker[] {
  if (isTerminating(object)) return diagnoseDeletion(reader, object, [])
  switch (`${object.apiVersion} ${object.kind}`) {
    case 'v1 Pod':
      return diagnosePod(reader, object as Pod)
    case 'v1 Service': {
      const blockers = diagnoseService(reader, object as Service)
      return blockers.length > 0 ? blockers : diagnoseLoadBalancer(reader, object as Service)
    }
    case 'v1 PersistentVolumeClaim':
      return diagnoseClaim(reader, object as PersistentVolumeClaim)
    case 'batch/v1 CronJob':
      return diagnoseSchedule(reader, object as CronJob)
    default: {
      const { namespace, uid } = object.metadata
      const workloads = WORKLOAD_KINDS.test(object.kind ?? '') ? reader.listWorkloads(namespace) : []
      const workload = workloads.find((each) => each.object.metadata.uid === uid)
      return workload === undefined ? diagnoseOther(reader, object) : diagnoseWorkload(reader, workload)
    }
  }
}

/** Lists the budgets that cover a pod which could not be evicted, and what is wrong with their pods. */
export function diagnoseEviction(reader: DiagnosisReader, { metadata }: Pod): Blocker[] {
  return reader
    .list('poddisruptionbudgets.policy', metadata.namespace)
    .filter(({ spec }) => matchesLabelSelector(spec?.selector, metadata.labels))
    .flatMap((object): Blocker[] => {
      const { disruptionsAllowed = 0, currentHealthy = 0, desiredHealthy = 0 } = object.status ?? {}
      const counts = `it needs ${desiredHealthy} healthy pods and has ${currentHealthy}`
      const covered = reader
        .list('pods', metadata.namespace)
        .filter((pod) => matchesLabelSelector(object.spec?.selector, pod.metadata.labels))
      const awaited = findBlockingPod(covered)
      const message = `${formatName(object)} allows ${disruptionsAllowed} disruptions: ${counts}`
      return [
        { reason: 'DisruptionBudget', object, awaited, message },
        ...(awaited ? diagnosePod(reader, awaited) : []),
      ]
    })
}

function diagnoseLoadBalancer(reader: DiagnosisReader, object: Service): Blocker[] {
  if (object.spec?.type !== 'LoadBalancer' || object.status?.loadBalancer?.ingress?.length) return []
  const event = describeEvent(reader, [object]) ?? describeEvent(reader, [object], () => true)
  const hasCloud = reader.list('nodes').some(({ spec }) => spec?.providerID)
  const hint = hasCloud ? '' : ' (a simulated one needs the `cloud` option)'
  const message = event ?? `no controller provides a load balancer for ${formatName(object)}${hint}`
  return [{ reason: 'NoLoadBalancer', object, message }]
}

function diagnoseSchedule(reader: DiagnosisReader, object: CronJob): Blocker[] {
  const { spec, status, metadata } = object
  if (spec?.suspend) return [{ reason: 'Suspended', object, message: `${formatName(object)} is suspended` }]
  const awaited = reader.get('jobs.batch', status?.active?.[0]?.name, metadata.namespace)
  const skipped = describeEvent(reader, [object], ({ reason }) => reason === 'JobAlreadyActive')
  if (awaited === undefined || skipped === undefined) return diagnoseOther(reader, object)
  const message = `${formatName(awaited)} is still active`
  return [{ reason: 'JobStillActive', object, awaited, message }, ...toDetails(object, skipped)]
}

function diagnoseDeletion(reader: DiagnosisReader, object: ApiObject, dependents: Dependents): Blocker[] {
  if (object.kind === 'Pod') return diagnosePod(reader, object as Pod)
  const cycle = findCycle(object, dependents)
  if (cycle !== undefined) return cycle
  const prefix = `${formatName(object)} is still Terminating`
  const { relation, objects } = listAwaitedObjects(reader, object)
  const awaited = objects.find(isTerminating) ?? objects[0]
  if (awaited === undefined) {
    const { finalizers = [] } = object.metadata
    const message = finalizers.length === 0 ? prefix : `${prefix}: it waits for the finalizer ${finalizers.join(', ')}`
    return [{ reason: 'Terminating', object, message }, ...toDetails(object, describeEvent(reader, [object]))]
  }
  return [
    { reason: 'Terminating', object, awaited, message: `${prefix}: ${relation} ${formatName(awaited)}` },
    ...(isTerminating(awaited) ? diagnoseDeletion(reader, awaited, [...dependents, object]) : []),
  ]
}

/** Lists the objects that a built-in finalizer waits for. */
function listAwaitedObjects(reader: DiagnosisReader, { kind, metadata }: ApiObject) {
  const { name, namespace, uid, finalizers = [] } = metadata
  if (kind === 'Namespace') return { relation: 'it contains', objects: reader.listAll(name) }
  if (finalizers.includes('kubernetes.io/pvc-protection')) {
    const usesClaim = (pod: Pod) => pod.spec.nodeName && getPodClaims(pod).some((claim) => claim.name === name)
    return { relation: 'it is in use by', objects: reader.list('pods', namespace).filter(usesClaim) }
  }
  if (finalizers.includes('kubernetes.io/pv-protection')) {
    const claims = reader.list('persistentvolumeclaims').filter(({ spec }) => spec?.volumeName === name)
    return { relation: 'it is bound to', objects: claims }
  }
  const dependents = finalizers.includes('foregroundDeletion') ? reader.listAll(namespace) : []
  return {
    relation: 'it waits for its dependent',
    objects: dependents.filter((each) => getController(each)?.uid === uid),
  }
}

/** For any other kind, including nodes and custom resources: a Ready condition, or a Warning since the last change. */
function diagnoseOther(reader: DiagnosisReader, object: ApiObject): Blocker[] {
  const revision = Number(object.metadata.resourceVersion)
  const warning = describeEvent(
    reader,
    [object],
    ({ type, metadata }) => type === 'Warning' && Number(metadata.resourceVersion) > revision,
  )
  const { status = 'True', reason, message } = getObjectCondition(object, 'Ready') ?? {}
  if (isAwaitingPods(object)) return toDetails(object, warning ?? `no controller has acted on ${formatName(object)}`)
  if (status === 'True') return toDetails(object, warning)
  const summary = [`${formatName(object)} has Ready=${status}`, reason, message].filter(Boolean).join(': ')
  return [{ reason: 'NotReady', object, message: summary }, ...toDetails(object, warning)]
}
