/** Finds what blocks an object. Timeout messages, the manifest check and `why` all use this diagnosis. */
import { matchesLabelSelector } from '#api/selectors/selector'
import { getPodClaims } from '#api/storage/pod-claims'
import { isBuiltInGroup } from '#api/versions/other-releases'
import { parseTime } from '#base/time/time'
import {
  type ApiObject,
  type CronJob,
  type HorizontalPodAutoscaler,
  isTerminating,
  type ObjectTypeByResource,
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
import { awaitsScheduler, diagnoseClaim } from './claims.ts'
import { diagnoseFinalizers } from './finalizers.ts'
import { diagnosePod, diagnoseService, diagnoseWorkload, findBlockingPod } from './workloads.ts'

type Budget = ObjectTypeByResource['poddisruptionbudgets.policy']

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
      return diagnoseClaimAndConsumer(reader, object as PersistentVolumeClaim)
    case 'batch/v1 CronJob':
      return diagnoseSchedule(reader, object as CronJob)
    case 'autoscaling/v2 HorizontalPodAutoscaler':
      return diagnoseAutoscaler(reader, object as HorizontalPodAutoscaler)
    case 'policy/v1 PodDisruptionBudget': {
      const budget = object as Budget
      const isExhausted = budget.status?.disruptionsAllowed === 0 && Boolean(budget.status.expectedPods)
      return isExhausted ? diagnoseBudget(reader, budget) : diagnoseOwnState(reader, object)
    }
    case 'v1 Endpoints':
      return diagnoseEndpoints(reader, object, object.metadata.name)
    case 'discovery.k8s.io/v1 EndpointSlice':
      return diagnoseEndpoints(reader, object, object.metadata.labels?.['kubernetes.io/service-name'])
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
    .flatMap((budget) => diagnoseBudget(reader, budget))
}

function diagnoseBudget(reader: DiagnosisReader, object: Budget): Blocker[] {
  const { disruptionsAllowed = 0, currentHealthy = 0, desiredHealthy = 0 } = object.status ?? {}
  const { namespace } = object.metadata
  const isCovered = ({ metadata }: Pod): boolean => matchesLabelSelector(object.spec?.selector, metadata.labels)
  const awaited = findBlockingPod(reader.list('pods', namespace).filter(isCovered))
  const counts = `it needs ${desiredHealthy} healthy pods and has ${currentHealthy}`
  const message = `${formatName(object)} allows ${disruptionsAllowed} disruptions: ${counts}`
  const blocker: Blocker = { reason: 'DisruptionBudget', object, awaited, message }
  if (awaited !== undefined) return [blocker, ...diagnosePod(reader, awaited)]
  // The pod that the budget lacks may never have been created.
  const workload = reader
    .listWorkloads(namespace)
    .find(({ topLevel, problem, pods }) => topLevel && problem !== undefined && pods.some(isCovered))
  return workload === undefined ? [blocker] : [blocker, ...diagnoseWorkload(reader, workload)]
}

function diagnoseLoadBalancer(reader: DiagnosisReader, object: Service): Blocker[] {
  if (object.spec?.type !== 'LoadBalancer' || object.status?.loadBalancer?.ingress?.length) return []
  const event = describeEvent(reader, [object]) ?? describeEvent(reader, [object], () => true)
  const hasCloud = reader.list('nodes').some(({ spec }) => spec?.providerID)
  const hint = hasCloud ? '' : ' (a simulated one needs the `cloud` option)'
  const message = event ?? `no controller provides a load balancer for ${formatName(object)}${hint}`
  return [{ reason: 'NoLoadBalancer', object, message }]
}

/** Follows a claim that waits for its first consumer to that pod. */
function diagnoseClaimAndConsumer(reader: DiagnosisReader, claim: PersistentVolumeClaim): Blocker[] {
  const blockers = diagnoseClaim(reader, claim)
  if (!awaitsScheduler(reader, claim)) return blockers
  const { namespace, name } = claim.metadata
  const consumers = reader.list('pods', namespace).filter((pod) => getPodClaims(pod).some((each) => each.name === name))
  const pod = findBlockingPod(consumers)
  return pod === undefined ? blockers : [...blockers, ...diagnosePod(reader, pod)]
}

function diagnoseSchedule(reader: DiagnosisReader, object: CronJob): Blocker[] {
  const { spec, status, metadata } = object
  if (spec?.suspend) return [{ reason: 'Suspended', object, message: `${formatName(object)} is suspended` }]
  const active = reader.get('jobs.batch', status?.active?.[0]?.name, metadata.namespace)
  const skipped = describeEvent(reader, [object], ({ reason }) => reason === 'JobAlreadyActive')
  if (active !== undefined && skipped !== undefined) {
    const message = `${formatName(active)} is still active`
    const blocker: Blocker = { reason: 'JobStillActive', object, awaited: active, message }
    return [blocker, ...toDetails(object, skipped), ...diagnose(reader, active)]
  }
  // The oldest active run has had the most time. Between runs, only the latest says how they end.
  const latest = reader
    .list('jobs.batch', metadata.namespace)
    .filter((job) => getController(job)?.uid === metadata.uid)
    .sort((a, b) => parseTime(a.metadata.creationTimestamp ?? '') - parseTime(b.metadata.creationTimestamp ?? ''))
    .at(-1)
  const job = active ?? latest
  const blockers = job === undefined ? [] : diagnose(reader, job)
  // A Job that merely runs has one blocker, which says that it is not complete yet.
  const isHeldUp = blockers.length > 1 || (active === undefined && blockers.length > 0)
  return [...diagnoseOwnState(reader, object), ...(isHeldUp ? follow(reader, object, 'has started', job) : [])]
}

function diagnoseDeletion(reader: DiagnosisReader, object: ApiObject, dependents: Dependents): Blocker[] {
  if (object.kind === 'Pod') return diagnosePod(reader, object as Pod)
  const cycle = findCycle(object, dependents)
  if (cycle !== undefined) return cycle
  const blockers = diagnoseFinalizers(reader, object)
  const awaited = blockers[0]?.awaited
  if (awaited === undefined || !isTerminating(awaited)) return blockers
  return [...blockers, ...diagnoseDeletion(reader, awaited, [...dependents, object])]
}

/**
 * Goes on to an object that `object` waits for. Returns nothing if that is in order.
 *
 * @param relation A verb, such as `scales`.
 */
function follow(reader: DiagnosisReader, object: ApiObject, relation: string, awaited?: ApiObject): Blocker[] {
  const blockers = awaited === undefined ? [] : diagnose(reader, awaited)
  if (awaited === undefined || blockers.length === 0) return []
  return [...toDetails(object, `${formatName(object)} ${relation} ${formatName(awaited)}`), ...blockers]
}

function diagnoseAutoscaler(reader: DiagnosisReader, object: HorizontalPodAutoscaler): Blocker[] {
  const { kind, name } = object.spec.scaleTargetRef
  const target = listWorkloadObjects(reader, object).find((each) => each.kind === kind && each.metadata.name === name)
  const problems = ['AbleToScale', 'ScalingActive'].flatMap((type) => {
    const { status, reason, message } = getObjectCondition(object, type) ?? {}
    return status === 'False' ? `${formatName(object)} has ${type}=False: ${reason}: ${message}` : []
  })
  // The Warning Event repeats the message of a condition.
  const own = problems.length > 0 ? toDetails(object, ...problems) : diagnoseOwnState(reader, object)
  return [...own, ...follow(reader, object, 'scales', target)]
}

const listWorkloadObjects = (reader: DiagnosisReader, { metadata }: ApiObject): ApiObject[] =>
  reader.listWorkloads(metadata.namespace).map(({ object }) => object)

function diagnoseEndpoints(reader: DiagnosisReader, object: ApiObject, serviceName: string | undefined): Blocker[] {
  const service = reader.get('services', serviceName, object.metadata.namespace)
  const blockers = service === undefined ? [] : diagnoseService(reader, service)
  return [
    ...diagnoseOwnState(reader, object),
    ...(blockers.length > 0 ? follow(reader, object, 'belongs to', service) : []),
  ]
}

/** For any other kind. Unless it is ready, a custom resource waits for the workloads and claims that it owns. */
function diagnoseOther(reader: DiagnosisReader, object: ApiObject): Blocker[] {
  const blockers = diagnoseOwnState(reader, object)
  const { apiVersion = '', metadata } = object
  const isCustom = apiVersion.includes('/') && !isBuiltInGroup(apiVersion.split('/')[0] ?? '')
  if (!isCustom || getObjectCondition(object, 'Ready')?.status === 'True') return blockers
  const parts = [...listWorkloadObjects(reader, object), ...reader.list('persistentvolumeclaims', metadata.namespace)]
  for (const part of parts.filter((each) => each.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid))) {
    const rest = follow(reader, object, 'owns', part)
    if (rest.length > 0) return [...blockers, ...rest]
  }
  return blockers
}

/** Reports a Ready condition that is not true, or a Warning since the last change. */
function diagnoseOwnState(reader: DiagnosisReader, object: ApiObject): Blocker[] {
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
