/** Why a pod is not scheduled, not ready or not gone. */

import { parseQuantityValue } from '#api/meta/quantity'
import { describeUntoleratedTaints, omitPostFilterMessage } from '#api/scheduling/fit-error'
import { findResourceClaimProblem, RESOURCE_CLAIMS } from '#api/scheduling/resource-claims'
import { tolerationsTolerateTaint } from '#api/scheduling/tolerations'
import { getPodClaims } from '#api/storage/pod-claims'
import { getObjectCondition, isReady } from '#cluster/queries/views'
import { findPodProblem, getContainerStatuses } from '#cluster/queries/workloads'
import { matchesRequiredNodeAffinity } from '#control-plane/kube-scheduler/framework/node-selector'
import { CONTAINER_RUNTIME_NAMES } from '#protocol/container-runtimes'
import type { Node, ObjectTypeByResource, Pod } from '#protocol/objects'
import type { Change } from '../changes/types.ts'
import { type Blocker, CONTROLLER_MANAGER, mergeBlockers, type TraceMoment } from './moment.ts'

const MAX_BLAMED_NODES = 2
const DEFAULT_SCHEDULER = 'default-scheduler'

export const formatLabels = (labels: Readonly<Record<string, string>> = {}): string =>
  Object.entries(labels)
    .map((pair) => pair.join('='))
    .join(',')

/** Returns undefined for a pod that is ready or has succeeded. */
export function findPodBlocker(moment: TraceMoment, pod: Pod): Blocker | undefined {
  if (findPodProblem(pod) === undefined) return undefined
  if (pod.metadata.deletionTimestamp !== undefined) return findTerminationBlocker(moment, pod)
  const { nodeName } = pod.spec
  const creation = { changes: [moment.findChange(pod, ({ topic }) => topic === 'create')] }
  // Whatever created a replica that fails, its template may be what is wrong.
  const failure = moment.findChange(pod, ({ isFailure }) => isFailure === true) ?? moment.describeEvent([pod])
  const template = failure === undefined ? undefined : { changes: [moment.findTemplateChange(pod)] }
  if (!nodeName) return mergeBlockers(template, creation, findSchedulingBlocker(moment, pod))
  if (pod.status?.phase === 'Failed') {
    const exit = moment.findChange(pod, ({ topic, isFailure }) => topic === 'exit' && isFailure === true)
    return { changes: [exit, moment.findChange(pod, ({ label }) => label === 'Failed')], notes: [] }
  }
  const nodeBlocker = findNodeOutage(moment, nodeName)
  if (nodeBlocker === undefined) return mergeBlockers(template, findContainerBlocker(moment, pod))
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

function findTerminationBlocker(moment: TraceMoment, pod: Pod): Blocker {
  const { deletionGracePeriodSeconds, finalizers = [] } = pod.metadata
  const { nodeName = '' } = pod.spec
  const deletion = { changes: [moment.findDeletion(pod)] }
  const prefix = `${moment.getName(pod)} is still Terminating`
  if (deletionGracePeriodSeconds === 0 && finalizers.length > 0)
    return mergeBlockers(deletion, { notes: [`${prefix}: it waits for the finalizer ${finalizers.join(', ')}`] })
  const outage = findNodeOutage(moment, nodeName)
  const reason =
    outage === undefined
      ? `its containers have up to ${deletionGracePeriodSeconds}s to stop`
      : `the kubelet on ${nodeName} cannot confirm that its containers have stopped`
  return mergeBlockers(deletion, outage, { notes: [`${prefix}: ${reason}`] })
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
  if (message === undefined)
    return mergeBlockers(outage, { notes: [`${name} is Pending: ${schedulerName} has not tried to schedule it`] })
  if (reason === 'SchedulerError')
    return mergeBlockers(outage, { notes: [`${name} could not be scheduled: ${message}`] })
  const claims = getPodClaims(pod).map((claim) => findClaimBlocker(moment, claim.name, pod.metadata.namespace))
  const claim = claims.find((blocker) => blocker !== undefined)
  const rejection = {
    notes: [
      `kube-scheduler finds no node for ${name}: ${omitPostFilterMessage(message)}`,
      ...describeUntoleratedTaints(pod, moment.list('nodes')),
    ],
  }
  if (claim !== undefined) return mergeBlockers(outage, rejection, claim)
  const constraints = listConstraints(pod)
  const changes = moment
    .list('nodes')
    .filter((node) => isExcludedOnlyByTaint(pod, node))
    .flatMap((node) => moment.findChange(node, ({ topic }) => topic === 'spec') ?? [])
    .slice(0, MAX_BLAMED_NODES)
  const notes = constraints.length === 0 ? [] : [`${name} asks for ${constraints.join('; ')}`]
  return mergeBlockers(outage, rejection, { changes, notes })
}

/** An outage does not hold up a pod that was found unschedulable, unless there may be room for it since. */
function findSchedulerOutage(moment: TraceMoment, isUnschedulable: boolean): Blocker | undefined {
  const outage = moment.blameControlPlane('kube-scheduler')
  const makesRoom = ({ key, topic, isBackground }: Change): boolean =>
    !isBackground && (key.startsWith('nodes/') || (key.startsWith('pods/') && topic === 'delete'))
  return !isUnschedulable || moment.changes.slice(outage?.changes[0]?.id).some(makesRoom) ? outage : undefined
}

/** Returns whether a node would suit the pod, apart from its taints and its other pods. */
function isExcludedOnlyByTaint(pod: Pod, node: Node): boolean {
  const { containers, tolerations } = pod.spec
  const taints = (node.spec?.taints ?? []).filter(({ effect }) => effect !== 'PreferNoSchedule')
  const isTooSmall = [pod.spec, ...containers]
    .flatMap(({ resources }) => Object.entries(resources?.requests ?? {}))
    .some(
      ([resource, request]) => parseQuantityValue(request) > parseQuantityValue(node.status?.allocatable?.[resource]),
    )
  const isTainted = taints.some((taint) => !tolerationsTolerateTaint(tolerations, taint))
  return isTainted && !isTooSmall && matchesRequiredNodeAffinity(pod, node)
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
  const note =
    className && getStorageClass(moment, claim) === undefined
      ? `${moment.getName(claim)} is not bound: there is no StorageClass ${className}, and no volume of that class fits`
      : (moment.describeEvent([claim], () => true) ?? `${moment.getName(claim)} is not bound`)
  const creation = moment.findChange(claim, ({ topic }) => topic === 'create')
  return mergeBlockers({ changes: [creation], notes: [note] }, moment.blameControlPlane(CONTROLLER_MANAGER))
}

/** Lists the keys of the Secrets and ConfigMaps that a pod refers to. */
function listConfigurationKeys({ metadata, spec }: Pod): string[] {
  const containers = [...(spec.initContainers ?? []), ...spec.containers]
  const sources = [
    ...(spec.volumes ?? []).map(({ secret, configMap }) => [secret?.secretName, configMap?.name]),
    ...containers.flatMap(({ envFrom = [], env = [] }) => [
      ...envFrom.map(({ secretRef, configMapRef }) => [secretRef?.name, configMapRef?.name]),
      ...env.map(({ valueFrom }) => [valueFrom?.secretKeyRef?.name, valueFrom?.configMapKeyRef?.name]),
    ]),
  ]
  return sources.flatMap(([secret, configMap]) => [
    ...(secret ? [`secrets/${metadata.namespace}/${secret}`] : []),
    ...(configMap ? [`configmaps/${metadata.namespace}/${configMap}`] : []),
  ])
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
  const mayLackKey = latest === undefined && event !== undefined
  const edits = (waiting === undefined ? [] : listConfigurationKeys(pod)).map((key) =>
    moment.findChange(key, ({ topic }) => topic === 'delete' || (mayLackKey && topic === 'spec')),
  )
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
