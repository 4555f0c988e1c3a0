/** Why something is not happening: a drain, a deletion or the endpoints of a Service. */
import { matchesLabelSelector } from '#api/selectors/selector'
import { getPodClaims } from '#api/storage/pod-claims'
import { findNearestName } from '#base/collections/nearest'
import { isReady } from '#cluster/queries/views'
import { getController, WORKLOAD_RESOURCES } from '#cluster/queries/workloads'
import type { ApiObject, Node, ObjectTypeByResource, Pod, Service } from '#protocol/objects'
import type { Change } from '../changes/types.ts'
import {
  awaitControllerManager,
  type Blocker,
  CONTROLLER_MANAGER,
  type Diagnosis,
  isIntent,
  isTerminating,
  isWatchEvent,
  mergeBlockers,
  type TraceMoment,
} from './moment.ts'
import { awaitFinalizers, findBindingBlocker, findNodeOutage, findPodBlocker, formatLabels } from './pods.ts'
import { findHeldWatchEvent, isDelivered } from './watches.ts'
import { diagnoseWorkload, findBackendBlocker, findScheduleBlocker } from './workloads.ts'

/** Deletions can wait for each other in a cycle. */
const MAX_DELETION_DEPTH = 4

const ask = (question: string, blocker: Blocker | undefined): Diagnosis | undefined =>
  blocker && { question, ...blocker }
const isFailedEviction = ({ verb, isFailure }: Change): boolean => verb === 'evict' && isFailure === true

/** Returns undefined if the object is not waiting for anything. */
export function diagnose(moment: TraceMoment, object: ApiObject): Diagnosis | undefined {
  const diagnosis = diagnoseByResource(moment, object)
  if (diagnosis === undefined) return undefined
  const changes = diagnosis.changes.filter((change) => change !== undefined)
  const request = moment.findInterception(moment.getKey(object), changes)
  return { ...diagnosis, changes: [...changes, request, findHeldWatchEvent(moment, diagnosis.awaited ?? [])] }
}

function diagnoseByResource(moment: TraceMoment, object: ApiObject): Diagnosis | undefined {
  const name = moment.getName(object)
  const [resource = ''] = moment.getKey(object).split('/')
  if (isTerminating(object)) return ask(`Why was ${name} deleted?`, findDeletionBlocker(moment, object))
  switch (resource) {
    case 'pods': {
      const phase = (object as Pod).status?.phase ?? 'Pending'
      return ask(`Why is ${name} ${phase === 'Running' ? 'not ready' : phase}?`, findPodBlocker(moment, object as Pod))
    }
    case 'nodes':
      return diagnoseNode(moment, object as Node)
    case 'services':
      return (
        ask(`Why does ${name} have no ready endpoints?`, findServiceBlocker(moment, object as Service)) ??
        ask(`Why does ${name} have no external address?`, findLoadBalancerBlocker(moment, object as Service))
      )
    case 'cronjobs.batch':
      return ask(`Why does ${name} skip runs?`, findScheduleBlocker(moment, object)) ?? diagnoseOther(moment, object)
    case 'persistentvolumeclaims': {
      const claim = object as ObjectTypeByResource['persistentvolumeclaims']
      return ask(`Why is ${name} not bound?`, findBindingBlocker(moment, claim))
    }
    default:
      return WORKLOAD_RESOURCES.includes(resource) ? diagnoseWorkload(moment, object) : diagnoseOther(moment, object)
  }
}

function findFirst<T, R>(items: readonly T[], find: (item: T) => R | undefined): R | undefined {
  for (const item of items) {
    const result = find(item)
    if (result !== undefined) return result
  }
  return undefined
}

function diagnoseNode(moment: TraceMoment, node: Node): Diagnosis | undefined {
  const { name = '' } = node.metadata
  const outage = findNodeOutage(moment, name)
  const drain = node.spec?.unschedulable ? findDrainBlocker(moment, node) : undefined
  if (drain !== undefined) return ask(`Why is Node ${name} not drained?`, drain)
  if (!isReady(node)) return ask(`Why is Node ${name} not ready?`, outage)
  const notes = [`Node ${name} is reported as Ready until its missing heartbeat or runtime is noticed`]
  return ask(
    `Why is Node ${name} still ready?`,
    outage && mergeBlockers(outage, moment.blameControlPlane(CONTROLLER_MANAGER), { notes }),
  )
}

/** A drain waits for the pods that it could not evict, and for those that are terminating, whoever deleted them. */
function findDrainBlocker(moment: TraceMoment, node: Node): Blocker | undefined {
  const cordon = moment.findChange(node, ({ label }) => label === 'cordon')
  const pods = moment.list('pods').filter(({ spec }) => spec.nodeName === node.metadata.name)
  const refused = findFirst(pods, (pod) => {
    const attempt = isTerminating(pod) ? undefined : moment.findChange(pod, isFailedEviction)
    if (attempt === undefined || attempt.id < (cordon?.id ?? -1)) return undefined
    const budgets = attempt.topic === 'rejection' ? listBudgetBlockers(moment, pod) : []
    return mergeBlockers({ changes: [cordon, attempt] }, ...budgets)
  })
  const terminating = pods.find(isTerminating)
  return refused ?? (terminating && mergeBlockers({ changes: [cordon] }, findPodBlocker(moment, terminating)))
}

function listBudgetBlockers(moment: TraceMoment, { metadata }: Pod): Partial<Blocker>[] {
  return moment
    .list('poddisruptionbudgets.policy', metadata.namespace)
    .filter(({ spec }) => matchesLabelSelector(spec?.selector, metadata.labels))
    .flatMap((budget) => {
      const { disruptionsAllowed = 0, currentHealthy = 0, desiredHealthy = 0 } = budget.status ?? {}
      const counts = `it needs ${desiredHealthy} healthy pods and has ${currentHealthy}`
      const covered = moment
        .list('pods', metadata.namespace)
        .filter((pod) => matchesLabelSelector(budget.spec?.selector, pod.metadata.labels))
      const unhealthy = findFirst(covered, (pod) => findPodBlocker(moment, pod))
      const note = `${moment.getName(budget)} allows ${disruptionsAllowed} disruptions: ${counts}`
      return [{ notes: [note] }, unhealthy ?? awaitControllerManager(moment.listWrites([budget, ...covered]))]
    })
}

function findServiceBlocker(moment: TraceMoment, service: Service): Blocker | undefined {
  const { name: serviceName, namespace } = service.metadata
  const { selector, type, ports = [] } = service.spec ?? {}
  const name = moment.getName(service)
  const slices = moment
    .list('endpointslices.discovery.k8s.io', namespace)
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === serviceName)
  const serving = slices.filter(({ endpoints }) => endpoints?.some(({ conditions }) => conditions?.ready !== false))
  const unserved = ports.find(
    (port) => !serving.some((slice) => slice.ports?.some((each) => (each.name ?? '') === (port.name ?? ''))),
  )
  if (type === 'ExternalName' || (serving.length > 0 && unserved === undefined)) return undefined
  const intent = { changes: [moment.findEdit(service, ({ spec }) => spec?.selector)] }
  if (selector === undefined)
    return mergeBlockers(intent, { notes: [`${name} has no selector, and no EndpointSlice has addresses for it`] })
  const all = moment.list('pods', namespace)
  const pods = all.filter(({ metadata }) => matchesLabelSelector({ matchLabels: selector }, metadata.labels))
  const loss = { changes: slices.map((slice) => moment.findChange(slice, ({ topic }) => topic === 'readiness')) }
  const history = loss.changes.some((change) => change !== undefined) ? loss : intent
  if (pods.length === 0) {
    const backend = findBackendBlocker(moment, selector, namespace)
    const note = backend === undefined ? describeSelectorMiss(name, selector, all) : `no pod of ${name} exists`
    return mergeBlockers(backend ?? history, { notes: [note] })
  }
  const portNames = pods
    .flatMap(({ spec }) => spec.containers.flatMap((each) => each.ports ?? []))
    .map((each) => each.name)
  const targetPort = unserved?.targetPort
  if (typeof targetPort === 'string' && !portNames.includes(targetPort)) {
    const nearest = findNearestName(
      targetPort,
      portNames.filter((each) => each !== undefined),
    )
    const hint = nearest === undefined ? '' : `; the nearest is ${nearest}`
    const edit = moment.findEdit(service, ({ spec }) => spec?.ports?.some((port) => port.targetPort === targetPort))
    return { changes: [edit], notes: [`no pod of ${name} has a port named ${targetPort}, its targetPort${hint}`] }
  }
  const podBlocker = pods.some(isReady) ? undefined : findFirst(pods.toReversed(), (pod) => findPodBlocker(moment, pod))
  if (podBlocker === undefined) {
    const watch = awaitControllerManager(moment.listWrites([service, ...pods]))
    return mergeBlockers(history, moment.blameControlPlane(CONTROLLER_MANAGER), watch)
  }
  return mergeBlockers(podBlocker, { notes: [`none of the pods that ${name} selects is ready`] })
}

function findLoadBalancerBlocker(moment: TraceMoment, service: Service): Blocker | undefined {
  if (service.spec?.type !== 'LoadBalancer' || service.status?.loadBalancer?.ingress?.length) return undefined
  const event = moment.describeEvent([service]) ?? moment.describeEvent([service], () => true)
  const notes = [event ?? `no controller provides a load balancer for ${moment.getName(service)}`]
  const changes = [moment.findEdit(service, ({ spec }) => spec?.type)]
  return { changes, notes, awaited: [{ writes: changes }] }
}

function describeSelectorMiss(name: string, selector: Readonly<Record<string, string>>, pods: readonly Pod[]): string {
  const candidates = pods.map(({ metadata: { labels = {} } }) => {
    const shared = Object.entries(labels).filter(([key]) => Object.hasOwn(selector, key))
    return formatLabels(shared.length > 0 ? Object.fromEntries(shared) : labels)
  })
  const nearest = findNearestName(formatLabels(selector), candidates.filter(Boolean))
  const hint = nearest === undefined ? '' : `; the nearest labels are ${nearest}`
  return `the selector ${formatLabels(selector)} of ${name} matches no pod${hint}`
}

function findDeletionBlocker(moment: TraceMoment, object: ApiObject, depth = 0): Blocker | undefined {
  if (object.kind === 'Pod') return findPodBlocker(moment, object as Pod)
  const deletion = { changes: [moment.findDeletion(object)] }
  const prefix = `${moment.getName(object)} is still Terminating`
  const outage = moment.blameControlPlane(CONTROLLER_MANAGER)
  const watch = object.kind === 'Namespace' ? awaitControllerManager(deletion.changes) : awaitFinalizers(moment, object)
  const { relation, objects } = listAwaitedObjects(moment, object)
  const awaited = objects.find(isTerminating) ?? objects[0]
  if (awaited === undefined) {
    const { finalizers = [] } = object.metadata
    const reason = finalizers.length === 0 ? '' : `: it waits for the finalizer ${finalizers.join(', ')}`
    return mergeBlockers(deletion, outage, watch, { notes: [`${prefix}${reason}`, moment.describeEvent([object])] })
  }
  const canDescend = isTerminating(awaited) && depth < MAX_DELETION_DEPTH
  const notes = [`${prefix}: ${relation} ${moment.getName(awaited)}`]
  return mergeBlockers(
    deletion,
    outage,
    { notes },
    canDescend ? findDeletionBlocker(moment, awaited, depth + 1) : watch,
  )
}

/** Lists the objects that a built-in finalizer waits for. */
function listAwaitedObjects(moment: TraceMoment, { kind, metadata }: ApiObject) {
  const { name, namespace, uid, finalizers = [] } = metadata
  if (kind === 'Namespace') return { relation: 'it contains', objects: moment.listAll(name) }
  if (finalizers.includes('kubernetes.io/pvc-protection')) {
    const usesClaim = (pod: Pod) => pod.spec.nodeName && getPodClaims(pod).some((claim) => claim.name === name)
    return { relation: 'it is in use by', objects: moment.list('pods', namespace).filter(usesClaim) }
  }
  if (finalizers.includes('kubernetes.io/pv-protection')) {
    const claims = moment.list('persistentvolumeclaims').filter(({ spec }) => spec?.volumeName === name)
    return { relation: 'it is bound to', objects: claims }
  }
  const dependents = finalizers.includes('foregroundDeletion') ? moment.listAll(namespace) : []
  return {
    relation: 'it waits for its dependent',
    objects: dependents.filter((each) => getController(each)?.uid === uid),
  }
}

const isHarmlessWatchEvent = (moment: TraceMoment, change: Change): boolean =>
  isWatchEvent(change) && isDelivered(moment, change)

/** Returns a blocker if the last thing that a change has led to is a request or call that failed. */
function findFailedAttempt(moment: TraceMoment, change: Change | undefined): Blocker | undefined {
  const effects = change === undefined ? [] : moment.listEffects([change])
  const last = effects.findLast((each) => !each.isBackground && !isHarmlessWatchEvent(moment, each))
  if (last === undefined || (last.verb === undefined && last.topic !== 'call')) return undefined
  const outages = last.callee === undefined ? [] : moment.findOutages([last.callee])
  return last.isFailure || outages.length > 0 ? { changes: [...outages, last], notes: [] } : undefined
}

/** For any other kind, including custom resources: a false Ready condition, a failed attempt or a recent Warning. */
function diagnoseOther(moment: TraceMoment, object: ApiObject): Diagnosis | undefined {
  const name = moment.getName(object)
  const latest = moment.findChange(object)
  const revision = Number(object.metadata.resourceVersion)
  const warning = moment.describeEvent(
    [object],
    ({ type, metadata }) => type === 'Warning' && Number(metadata.resourceVersion) > revision,
  )
  const readiness = moment.findChange(object, ({ topic }) => topic === 'readiness')
  const attempt = findFailedAttempt(moment, moment.findChange(object, isIntent))
  if (readiness?.isFailure)
    return ask(`Why is ${name} not ready?`, mergeBlockers({ changes: [readiness], notes: [warning] }, attempt))
  if (warning === undefined && attempt === undefined) return undefined
  return ask(`Why is ${name} not making progress?`, mergeBlockers({ changes: [latest], notes: [warning] }, attempt))
}
