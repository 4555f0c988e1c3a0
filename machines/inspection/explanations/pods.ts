/** Why a pod is not scheduled, not ready or not gone. */

import { describeUntoleratedTaints, omitPostFilterMessage } from '#api/scheduling/fit-error'
import { findResourceClaimProblem, RESOURCE_CLAIMS } from '#api/scheduling/resource-claims'
import { getPodClaims } from '#api/storage/pod-claims'
import { getObjectCondition, isReady } from '#cluster/queries/views'
import { findPodProblem, getContainerStatuses } from '#cluster/queries/workloads'
import { CONTAINER_RUNTIME_NAMES } from '#protocol/container-runtimes'
import type { ApiObject, ObjectTypeByResource, Pod } from '#protocol/objects'
import type { Change } from '../changes/types.ts'
import {
  awaitControllerManager,
  type Blocker,
  CONTROLLER_MANAGER,
  isIntent,
  isTerminating,
  mergeBlockers,
  SCHEDULER,
  type TraceMoment,
} from './moment.ts'
import { listNodeExclusions, listObstacles } from './nodes.ts'
import { listTemplateChanges } from './templates.ts'

const DEFAULT_SCHEDULER = 'default-scheduler'

export const formatLabels = (labels: Readonly<Record<string, string>> = {}): string =>
  Object.entries(labels)
    .map((pair) => pair.join('='))
    .join(',')

/** Returns undefined for a pod that is ready or has succeeded. */
export function findPodBlocker(moment: TraceMoment, pod: Pod): Blocker | undefined {
  if (findPodProblem(pod) === undefined) return undefined
  if (isTerminating(pod)) return findTerminationBlocker(moment, pod)
  const { nodeName } = pod.spec
  const creation = { changes: [moment.findChange(pod, ({ topic }) => topic === 'create')] }
  // Whatever created a replica that fails, its template may be what is wrong.
  const failure = moment.findChange(pod, ({ isFailure }) => isFailure === true) ?? moment.describeEvent([pod])
  const controller = failure === undefined ? undefined : moment.findController(pod)
  const template = { changes: listTemplateChanges(moment, controller, creation.changes[0]) }
  if (!nodeName) return mergeBlockers(template, creation, findSchedulingBlocker(moment, pod))
  if (pod.status?.phase === 'Failed') {
    const exit = moment.findChange(pod, ({ topic, isFailure }) => topic === 'exit' && isFailure === true)
    return { changes: [exit, moment.findChange(pod, ({ label }) => label === 'Failed')], notes: [] }
  }
  const nodeBlocker = findNodeOutage(moment, nodeName)
  if (nodeBlocker === undefined)
    return mergeBlockers(template, findContainerBlocker(moment, pod), awaitKubelet(moment, pod))
  const readiness = moment.findChange(pod, ({ topic }) => topic === 'readiness')
  const notes = [`${moment.getName(pod)} is not ready, and ${nodeName} does not report on it`]
  return mergeBlockers(readiness === undefined ? creation : { changes: [readiness] }, nodeBlocker, { notes })
}

/** Returns undefined for a node that is ready, and that no fault has cut off. */
export function findNodeOutage(moment: TraceMoment, name: string): Blocker | undefined {
  const node = moment.get('nodes', name)
  const outages = moment.findOutages(['kubelet', ...CONTAINER_RUNTIME_NAMES], name).slice(0, 1)
  if (node === undefined)
    return { changes: [moment.findDeletion(`nodes//${name}`)], notes: [`there is no Node ${name}`] }
  if (isReady(node)) return outages.length === 0 ? undefined : { changes: outages, notes: [] }
  const readiness = moment.findChange(node, ({ topic }) => topic === 'readiness')
  const hasCause = readiness !== undefined && readiness.cause >= 0
  return { changes: hasCause ? [readiness] : [...outages, readiness], notes: [] }
}

const BUILT_IN_FINALIZERS = new Set([
  'foregroundDeletion',
  'orphan',
  'batch.kubernetes.io/job-tracking',
  'kubernetes.io/pv-protection',
  'kubernetes.io/pvc-protection',
])

/** The controller that removes a finalizer must first see the deletion. */
export function awaitFinalizers(moment: TraceMoment, object: ApiObject): Partial<Blocker> {
  const { finalizers = [] } = object.metadata
  const writes = [moment.findDeletion(object)]
  const getProgram = (finalizer: string) => (BUILT_IN_FINALIZERS.has(finalizer) ? CONTROLLER_MANAGER : undefined)
  return { awaited: finalizers.map((finalizer) => ({ program: getProgram(finalizer), writes })) }
}

function findTerminationBlocker(moment: TraceMoment, pod: Pod): Blocker {
  const { deletionGracePeriodSeconds, finalizers = [] } = pod.metadata
  const { nodeName = '' } = pod.spec
  const deletion = { changes: [moment.findDeletion(pod)] }
  const prefix = `${moment.getName(pod)} is still Terminating`
  if (deletionGracePeriodSeconds === 0 && finalizers.length > 0)
    return mergeBlockers(deletion, awaitFinalizers(moment, pod), {
      notes: [`${prefix}: it waits for the finalizer ${finalizers.join(', ')}`],
    })
  const outage = findNodeOutage(moment, nodeName)
  const reason =
    outage === undefined
      ? `its containers have up to ${deletionGracePeriodSeconds}s to stop`
      : `the kubelet on ${nodeName} cannot confirm that its containers have stopped`
  const awaited = [{ program: 'kubelet', host: nodeName, writes: deletion.changes }]
  return mergeBlockers(deletion, outage, { notes: [`${prefix}: ${reason}`], awaited })
}

function findSchedulingBlocker(moment: TraceMoment, pod: Pod): Blocker {
  const name = moment.getName(pod)
  const { schedulingGates = [], schedulerName } = pod.spec
  if (schedulingGates.length > 0) {
    const gates = schedulingGates.map((gate) => gate.name).join(', ')
    return { changes: [], notes: [`${name} is not scheduled until the scheduling gate ${gates} is removed`] }
  }
  const claimProblem = findResourceClaimProblem(pod, (claim) =>
    moment.read(`${RESOURCE_CLAIMS}/${pod.metadata.namespace}/${claim}`),
  )
  if (claimProblem !== undefined) {
    const event = moment.describeEvent([pod], ({ reason }) => reason === 'FailedResourceClaimCreation')
    return { changes: [], notes: [`${name} is not scheduled: ${claimProblem}`, event] }
  }
  const { message, reason } = getObjectCondition(pod, 'PodScheduled') ?? {}
  const outage =
    schedulerName === DEFAULT_SCHEDULER ? findSchedulerOutage(moment, reason === 'Unschedulable') : undefined
  const program = schedulerName === DEFAULT_SCHEDULER ? SCHEDULER : undefined
  // The API server sets the reason SchedulingGated, and leaves it when the last gate is removed.
  if (message === undefined || reason === 'SchedulingGated') {
    const awaited = [{ program, writes: [moment.findChange(pod, isIntent)] }]
    return mergeBlockers(outage, {
      notes: [`${name} is Pending: ${schedulerName} has not tried to schedule it`],
      awaited,
    })
  }
  if (reason === 'SchedulerError')
    return mergeBlockers(outage, { notes: [`${name} could not be scheduled: ${message}`] })
  const claims = getPodClaims(pod).map((claim) => findClaimBlocker(moment, claim.name, pod.metadata.namespace))
  const claim = claims.find((blocker) => blocker !== undefined)
  const rejection = {
    notes: [
      `kube-scheduler finds no node for ${name}: ${omitPostFilterMessage(message)}`,
      ...describeUntoleratedTaints(pod, moment.list('nodes'), moment.list('persistentvolumeclaims')),
    ],
  }
  if (claim !== undefined) return mergeBlockers(outage, rejection, claim)
  const constraints = listConstraints(pod)
  const changes = listNodeExclusions(moment, pod)
  const awaited = [{ program, writes: listOpenings(moment, pod) }]
  const notes = constraints.length === 0 ? [] : [`${name} asks for ${constraints.join('; ')}`]
  return mergeBlockers(outage, rejection, { changes, notes, awaited })
}

/** An outage does not hold up a pod that was found unschedulable, unless there may be room for it since. */
function findSchedulerOutage(moment: TraceMoment, isUnschedulable: boolean): Blocker | undefined {
  const outage = moment.blameControlPlane(SCHEDULER)
  const makesRoom = ({ key, topic, isBackground }: Change): boolean =>
    !isBackground && (key.startsWith('nodes/') || (key.startsWith('pods/') && topic === 'delete'))
  return !isUnschedulable || moment.changes.slice(outage?.changes[0]?.id).some(makesRoom) ? outage : undefined
}

/** Lists the writes that may have made room for a pod: those of a node that suits it, and removals of pods from there. */
function listOpenings(moment: TraceMoment, pod: Pod): Change[] {
  const nodes = moment.list('nodes').filter((node) => listObstacles(pod, node).length === 0)
  const names = new Set(nodes.map(({ metadata }) => metadata.name))
  const removals = moment.changes.filter(({ key, revision }) => key.startsWith('pods/') && revision && !revision.json)
  return [
    ...moment.listWrites(nodes),
    ...removals.filter((removal) => names.has(moment.readVersions<Pod>(removal).before?.spec.nodeName ?? '')),
  ]
}

function listConstraints({ spec }: Pod): string[] {
  const { nodeAffinity, podAffinity, podAntiAffinity } = spec.affinity ?? {}
  const requests = (spec.resources?.requests ? [spec] : spec.containers)
    .map(({ resources }) => formatLabels(resources?.requests))
    .filter(Boolean)
  const nodeTerms = nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  const formatTerms = (label: string, terms: readonly { readonly topologyKey: string }[] = []) =>
    terms.map(({ topologyKey }) => `${label} by ${topologyKey}`)
  const spread = spec.topologySpreadConstraints?.filter(
    ({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule',
  )
  return [
    ...(requests.length > 0 ? [requests.join(' + ')] : []),
    ...(spec.nodeSelector === undefined ? [] : [`a node with ${formatLabels(spec.nodeSelector)}`]),
    ...nodeTerms
      .flatMap(({ matchExpressions = [] }) => matchExpressions)
      .map(({ key, operator, values }) => `a node with ${key} ${operator}${values ? ` (${values.join(', ')})` : ''}`),
    ...formatTerms('pod affinity', podAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    ...formatTerms('pod anti-affinity', podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    ...formatTerms('an even spread', spread),
    ...spec.containers.flatMap(({ ports = [] }) =>
      ports.flatMap(({ hostPort }) => (hostPort ? `host port ${hostPort}` : [])),
    ),
  ]
}

/** Returns undefined for a claim that is bound, or that only waits for its pod to be scheduled. */
function findClaimBlocker(moment: TraceMoment, name: string, namespace: string | undefined): Blocker | undefined {
  const claim = moment.get('persistentvolumeclaims', name, namespace)
  if (claim !== undefined) return waitsForConsumer(moment, claim) ? undefined : findBindingBlocker(moment, claim)
  const deletion = moment.findDeletion(`persistentvolumeclaims/${namespace}/${name}`)
  return { changes: [deletion], notes: [`there is no PersistentVolumeClaim ${namespace}/${name}`] }
}

type Claim = ObjectTypeByResource['persistentvolumeclaims']

const getStorageClass = (moment: TraceMoment, { spec }: Claim) =>
  moment.get('storageclasses.storage.k8s.io', spec?.storageClassName)
const waitsForConsumer = (moment: TraceMoment, claim: Claim): boolean =>
  getStorageClass(moment, claim)?.volumeBindingMode === 'WaitForFirstConsumer'

/** Returns undefined for a claim that is bound. */
export function findBindingBlocker(moment: TraceMoment, claim: Claim): Blocker | undefined {
  if (claim.status?.phase === 'Bound') return undefined
  const className = claim.spec?.storageClassName
  const lacksClass = className && getStorageClass(moment, claim) === undefined
  const note = lacksClass
    ? `${moment.getName(claim)} is not bound: there is no StorageClass ${className}, and no volume of that class fits`
    : (moment.describeEvent([claim], () => true) ?? `${moment.getName(claim)} is not bound`)
  const creation = moment.findChange(claim, ({ topic }) => topic === 'create')
  const watch = lacksClass ? undefined : awaitControllerManager([creation])
  return mergeBlockers({ changes: [creation], notes: [note] }, moment.blameControlPlane(CONTROLLER_MANAGER), watch)
}

/** A Secret or ConfigMap, and the entries that a pod needs from it. */
interface ConfigurationReference {
  readonly key: string
  readonly entries: readonly string[]
}

function listConfigurationReferences({ metadata, spec }: Pod): ConfigurationReference[] {
  const containers = [...(spec.initContainers ?? []), ...spec.containers]
  const refer = (resource: string, name: string | undefined, items: readonly ({ key: string } | undefined)[] = []) =>
    name
      ? [{ key: `${resource}/${metadata.namespace}/${name}`, entries: items.flatMap((item) => item?.key ?? []) }]
      : []
  return [
    ...(spec.volumes ?? []).flatMap(({ secret, configMap }) => [
      ...refer('secrets', secret?.secretName, secret?.items),
      ...refer('configmaps', configMap?.name, configMap?.items),
    ]),
    ...containers
      .flatMap(({ envFrom = [] }) => envFrom)
      .flatMap(({ secretRef, configMapRef }) => [
        ...refer('secrets', secretRef?.name),
        ...refer('configmaps', configMapRef?.name),
      ]),
    ...containers
      .flatMap(({ env = [] }) => env.flatMap(({ valueFrom }) => valueFrom ?? []))
      .flatMap(({ secretKeyRef, configMapKeyRef }) => [
        ...refer('secrets', secretKeyRef?.name, [secretKeyRef]),
        ...refer('configmaps', configMapKeyRef?.name, [configMapKeyRef]),
      ]),
  ]
}

type Configuration = ObjectTypeByResource['configmaps']

/** Finds the deletion of a Secret or ConfigMap, or the edit that removed an entry. */
function findConfigurationLoss(moment: TraceMoment, { key, entries }: ConfigurationReference): Change | undefined {
  const object = moment.read(key) as Configuration | undefined
  if (object === undefined) return moment.findDeletion(key)
  const lacksEntry = ({ data, binaryData }: Configuration): boolean =>
    entries.some((entry) => !Object.hasOwn({ ...data, ...binaryData }, entry))
  return lacksEntry(object) ? moment.findOnset(key, lacksEntry) : undefined
}

/** The kubelet must see the pod and, while a container waits, its configuration. */
function awaitKubelet(moment: TraceMoment, pod: Pod): Partial<Blocker> {
  const reasons = getContainerStatuses(pod).map(({ state }) => state?.waiting?.reason ?? '')
  const isWaiting = reasons.some((reason) => STARTING_REASONS.has(reason) || reason === 'CreateContainerConfigError')
  const keys = isWaiting ? listConfigurationReferences(pod).map(({ key }) => key) : []
  const writes = [pod, ...keys].map((object) => moment.findChange(object, isIntent))
  return { awaited: [{ program: 'kubelet', host: pod.spec.nodeName, writes }] }
}

/** These reasons only say that the kubelet is at work. */
const STARTING_REASONS = new Set(['ContainerCreating', 'PodInitializing'])

function findContainerBlocker(moment: TraceMoment, pod: Pod): Blocker {
  const name = moment.getName(pod)
  const status = getContainerStatuses(pod).find(({ ready }) => !ready)
  const { waiting, running } = status?.state ?? {}
  const hasEnded = (status?.state?.terminated ?? status?.lastState?.terminated) !== undefined
  const latest = moment.findChange(pod, (change) => {
    const isOtherContainer = change.container !== undefined && change.container !== status?.name
    const isOutcome = change.topic === 'exit' || (change.kind === 'action' && change.isFailure === true)
    return !isOtherContainer && isOutcome
  })
  const start = moment.findChange(pod, ({ topic }) => topic === 'start' || topic === 'spec' || topic === 'create')
  const event = moment.describeEvent([pod], ({ type, reason }) => type === 'Warning' && reason !== 'FailedScheduling')
  const references = waiting === undefined ? [] : listConfigurationReferences(pod)
  const edits = references.map((reference) => findConfigurationLoss(moment, reference))
  const changes = [latest ?? start, ...edits]
  if (status === undefined) return { changes, notes: [event ?? `${name} is ${findPodProblem(pod)}`] }
  const container = `container ${status.name} of ${name}`
  if (hasEnded) {
    const state = waiting?.reason === undefined ? '' : ` and is in ${waiting.reason}`
    return { changes, notes: [`${container} has restarted ${status.restartCount} times${state}`] }
  }
  if (running !== undefined) {
    const isInit = pod.spec.initContainers?.some((init) => init.name === status.name && init.restartPolicy !== 'Always')
    const note = isInit ? `init ${container} has not finished` : `${container} runs but is not ready`
    return { changes, notes: [note, latest === undefined ? event : undefined] }
  }
  if (STARTING_REASONS.has(waiting?.reason ?? 'ContainerCreating'))
    return { changes, notes: [`${container} has not started yet`, event] }
  const message = latest === undefined && waiting?.message ? `: ${waiting.message}` : ''
  return { changes, notes: [`${container} cannot start: ${waiting?.reason}${message}`] }
}
