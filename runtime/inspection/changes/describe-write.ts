/**
 * Says in Kubernetes terms what a write has done, given the object before and after it. For a pod that has gained a
 * `spec.nodeName`, `describeWrite(before, after)` returns:
 *
 * ```ts
 * { topic: 'spec', label: 'bind to node-2', predicate: 'bound {object} to node-2', facts: { isBinding: true } }
 * ```
 *
 * Diagrams show the `label`, and explanations build a sentence from the `predicate`. Each `Describer` in this file
 * recognizes one kind of write. A write that none of them recognizes is described by the fields that it has changed.
 */

import { type Autoscaler, formatHpaTargets } from '#api/printers/autoscaler-row'
import { RESIZE_PENDING } from '#api/scheduling/pod-resize'
import { isBuiltInGroup } from '#api/versions/other-releases'
import { deepEqual } from '#base/collections/equality'
import type { FieldChange } from '#base/collections/field-changes'
import type { ApiObject, core, EndpointSlice, Endpoints, Lease, Pod } from '#protocol/objects'
import { describePodState } from '#runtime/cluster-state/queries/pod-state'
import type { Condition } from '#runtime/cluster-state/queries/views'
import {
  type Edit,
  isWithin,
  joinLabels,
  joinPredicates,
  listEdits,
  listTaints,
  listWrittenFields,
  OBJECT,
} from './edits.ts'

/** What a write did, as data. Decisions read these fields, so that a label can be reworded freely. */
export interface WriteFacts {
  /** The keys of the taints that the write added to a node and removed from it. */
  readonly taints?: { readonly added: readonly string[]; readonly removed: readonly string[] }
  /** The `status.phase` that the write reports, such as `Failed`. */
  readonly phase?: string
  /** The condition that the write reports. */
  readonly condition?: { readonly type: string; readonly status: string }
  /** The new `spec.unschedulable` of a node. */
  readonly isUnschedulable?: boolean
  /** The new `spec.paused` of a workload. */
  readonly isPaused?: boolean
  /** The old and the new `spec.replicas`, if the write changed nothing else. */
  readonly scale?: { readonly before: number; readonly after: number }
  /** Whether the write bound a pod to a node. */
  readonly isBinding?: boolean
  /** @internal Whether an object that has become ready reports a problem in another condition. */
  readonly isReadyWithProblem?: boolean
  /** @internal Whether the write completed a deletion by removing the last finalizers. */
  readonly removesFinalizers?: boolean
  /** @internal The ready endpoints that came and went, by pod name or else by address, and the ports if they changed. */
  readonly endpoints?: Readonly<Record<'added' | 'removed' | 'ports', readonly string[]>>
  /** The numbers of ready pods or endpoints before and after a write whose label begins with the latter. */
  readonly readyCount?: { readonly before: number; readonly after: number; readonly desired?: number | undefined }
}

export interface WriteDescription {
  readonly facts?: WriteFacts
  readonly label: string
  /** The predicate of a sentence about the writer, in which {@link OBJECT} stands for the object. */
  readonly predicate: string
  readonly reason?: string | undefined
  readonly detail?: string
  readonly isFailure?: boolean
  readonly isNewTemplate?: boolean
  /** `removal` completes a `delete`, `status` only reports on earlier changes, and `routine` says nothing new. */
  readonly topic: 'create' | 'delete' | 'removal' | 'spec' | 'metadata' | 'status' | 'readiness' | 'routine'
}

/** The fields that mean the same in every kind that has them. */
interface CommonObject extends Pick<ApiObject, 'apiVersion' | 'kind' | 'metadata'> {
  readonly spec?: {
    readonly nodeName?: string
    readonly replicas?: number
    readonly unschedulable?: boolean
    readonly paused?: boolean
  }
  readonly status?: {
    readonly phase?: string
    readonly reason?: string
    readonly message?: string
    readonly conditions?: readonly Condition[]
    readonly readyReplicas?: number
    readonly numberReady?: number
    readonly desiredNumberScheduled?: number
    readonly disruptionsAllowed?: number
  }
}

/** Describes one kind of write, and returns undefined for any other. */
type Describer = (before: CommonObject, after: CommonObject) => WriteDescription | undefined

interface WriteContext {
  /** A controller's status, endpoints and Leases are summarized, but each field that a user writes is named. */
  readonly isByUser?: boolean
  /** The paths of the fields that have changed although both versions may have the same redacted value. */
  readonly redactedFields?: readonly string[] | undefined
}

/** Describes one write. `before` is undefined for a creation, and `after` is undefined for the removal from etcd. */
export function describeWrite(
  before: ApiObject | undefined,
  after: ApiObject | undefined,
  context: WriteContext = {},
): WriteDescription {
  if (before === undefined) return createDescription('create', 'create', `created ${OBJECT}`)
  if (after === undefined) {
    const wasTerminating = before.metadata.deletionTimestamp !== undefined
    return wasTerminating ? describeRemoval(before) : createDescription('delete', 'delete', `deleted ${OBJECT}`)
  }
  return findDescription([describeDeletion, describeBinding], before, after) ?? describeUpdate(before, after, context)
}

/**
 * Combines two accounts of an update: the report, which is a describer's summary such as `2/3 ready`, and the edits,
 * which name single fields. Fields of the spec and the metadata are named. Fields of the status are named only if a
 * user has written them, or if no describer knows the kind's status.
 */
function describeUpdate(before: ApiObject, after: ApiObject, context: WriteContext): WriteDescription {
  const { isByUser = false, redactedFields = [] } = context
  const summary = findDescription([describeLease, describeEndpoints], before, after)
  if (summary !== undefined && !isByUser) return summary
  const isRoutineSummary = summary?.topic === 'routine'
  const report = isRoutineSummary ? undefined : (summary ?? findDescription(STATUS_DESCRIBERS, before, after))

  const fields = listNamedFields(before, after, redactedFields)
  const status = fields.filter((field) => isWithin(field, 'status'))
  const metadata = fields.filter((field) => isWithin(field, 'metadata'))
  const spec = fields.filter((field) => !isWithin(field, 'status') && !isWithin(field, 'metadata'))
  const namesStatus = isByUser || (report === undefined && !FULLY_DESCRIBED_KINDS.has(after.kind))
  const namedStatus = namesStatus ? status.filter(({ path }) => isByUser || !path.endsWith('.observedGeneration')) : []
  const toEdits = (part: readonly FieldChange[]): Edit[] => listEdits(part, before, after)
  const hasNamedFields = spec.length + metadata.length + namedStatus.length > 0
  if (!hasNamedFields) {
    if (report === undefined)
      return status.length === 0 ? ROUTINE_WRITE : { topic: 'routine', ...joinEdits(toEdits(status)) }
    // Nothing tells which fields of a custom resource's status matter, so its sentence names them all.
    const others = isCustomResource(after) ? status.filter((field) => !isImpliedBy(report, field)) : []
    return { ...report, predicate: joinPredicates([report, ...toEdits(others)]) }
  }

  // Each line outranks the one above it. Endpoints count as `spec` fields here, but keep the topic of their summary.
  let topic: WriteDescription['topic'] = metadata.length > 0 ? 'metadata' : 'status'
  if (report !== undefined && report.topic !== 'routine') topic = report.topic
  if (spec.length > 0 && topic !== summary?.topic) topic = 'spec'
  // `readyCount` promises a label that begins with the count, which the joined label may not do.
  const { readyCount, ...reportedFacts } = report?.facts ?? {}
  return {
    ...report,
    ...joinEdits([...toEdits(spec), ...(report ? [report] : []), ...toEdits(metadata), ...toEdits(namedStatus)]),
    topic,
    facts: { ...reportedFacts, ...findSpecFacts(before, after), ...findScale(fields) },
    isNewTemplate: spec.some((field) => isWithin(field, 'spec.template')),
  }
}

/** Returns the answer of the first describer that recognizes the write. */
function findDescription(describers: readonly Describer[], before: ApiObject, after: ApiObject) {
  for (const describer of describers) {
    const description = describer(before as CommonObject, after as CommonObject)
    if (description !== undefined) return description
  }
  return undefined
}

const joinEdits = (edits: readonly Edit[]): Edit => ({
  label: joinLabels(edits.map(({ label }) => label)),
  predicate: joinPredicates(edits),
})

const createDescription = (
  topic: WriteDescription['topic'],
  label: string,
  predicate: string,
  reason?: string,
): WriteDescription => ({
  topic,
  label,
  predicate,
  reason,
})
export const ROUTINE_WRITE = createDescription('routine', 'update', `updated ${OBJECT}`)

/** A custom resource can hold anything under a well-known name. */
const toList = <T>(value: readonly T[] | null | undefined): readonly T[] =>
  Array.isArray(value) ? value.filter((item) => item !== null) : []

/** The other disruptions have a line of their own, or a better reason. */
const REPORTED_DISRUPTIONS = new Set(['PreemptionByScheduler', 'TerminationByKubelet', 'DeletionByPodGC'])

/** Returns why a pod is preempted, evicted by its kubelet or garbage-collected. */
const findDisruption = ({ status }: CommonObject): string | undefined =>
  toList(status?.conditions).find(
    (each) => each.type === 'DisruptionTarget' && each.status === 'True' && REPORTED_DISRUPTIONS.has(each.reason ?? ''),
  )?.message

const isPod = ({ apiVersion, kind }: CommonObject): boolean => apiVersion === 'v1' && kind === 'Pod'

/** A pod that has finished keeps its STATUS. */
const formatDeletionDetail = (object: CommonObject): string =>
  `sets deletionTimestamp (${isPod(object) ? describePodState(object as Pod).status : 'Terminating'})`

const describeDeletion: Describer = ({ metadata: before }, object) => {
  const after = object.metadata
  if (after.deletionTimestamp === undefined) return undefined
  if (before.deletionTimestamp === undefined)
    return {
      ...createDescription('delete', 'delete', `deleted ${OBJECT}`, findDisruption(object)),
      detail: formatDeletionDetail(object),
    }
  return before.deletionGracePeriodSeconds === after.deletionGracePeriodSeconds ? undefined : ROUTINE_WRITE
}

const describeBinding: Describer = (before, after) => {
  const node = after.spec?.nodeName
  if (after.kind !== 'Pod' || before.spec?.nodeName === node) return undefined
  return { ...createDescription('spec', `bind to ${node}`, `bound ${OBJECT} to ${node}`), facts: { isBinding: true } }
}

function listNewTaintKeys(before: ApiObject, after: ApiObject): string[] {
  const previous = listTaints(before)
  return listTaints(after)
    .filter(({ key, effect }) => !previous.some((taint) => taint.key === key && taint.effect === effect))
    .map(({ key }) => key)
}

function findSpecFacts(before: ApiObject, after: ApiObject): WriteFacts {
  const previous = (before as CommonObject).spec ?? {}
  const current = (after as CommonObject).spec ?? {}
  const taints = { added: listNewTaintKeys(before, after), removed: listNewTaintKeys(after, before) }
  return {
    ...(taints.added.length + taints.removed.length > 0 && { taints }),
    ...(!previous.unschedulable !== !current.unschedulable && { isUnschedulable: Boolean(current.unschedulable) }),
    ...(!previous.paused !== !current.paused && { isPaused: Boolean(current.paused) }),
  }
}

function findScale(fields: readonly FieldChange[]): WriteFacts {
  const { path, before, after } = fields[0] ?? {}
  if (fields.length > 1 || path !== 'spec.replicas') return {}
  return typeof before === 'number' && typeof after === 'number' ? { scale: { before, after } } : {}
}

const describeLease: Describer = (before, after) => {
  if (after.kind !== 'Lease') return undefined
  const [previous, current] = [before, after].map((lease) => (lease as Lease).spec?.holderIdentity || undefined)
  if (previous === current) return undefined
  if (current === undefined) return createDescription('spec', 'release', `released ${OBJECT}`)
  // The identity of a Kubernetes component is its host and a UUID.
  const holder = current.replace(/_[0-9a-f-]{36}$/, '')
  return createDescription('spec', `acquire for ${holder}`, `acquired ${OBJECT} for ${holder}`)
}

interface ReadyEndpoint {
  readonly name: string
  /** The name with the address. */
  readonly label: string
}

const toEndpoint = (ip = '', target?: core.ObjectReference): ReadyEndpoint => ({
  name: target?.name ?? ip,
  label: target ? `${target.name} (${ip})` : ip,
})

const listNewEndpoints = (before: readonly ReadyEndpoint[], after: readonly ReadyEndpoint[]): ReadyEndpoint[] =>
  after.filter(({ label }) => !before.some((endpoint) => endpoint.label === label))

function listReadyEndpoints(object: CommonObject): ReadyEndpoint[] {
  const ready = toList((object as EndpointSlice).endpoints).filter(({ conditions }) => conditions?.ready !== false)
  const listed = toList((object as Endpoints).subsets).flatMap(({ addresses }) => toList(addresses))
  return [
    ...ready.map(({ addresses, targetRef }) => toEndpoint(toList(addresses)[0], targetRef)),
    ...listed.map(({ ip, targetRef }) => toEndpoint(ip, targetRef)),
  ]
}

function listEndpointPorts(object: CommonObject): string[] {
  const ports = [
    ...toList((object as EndpointSlice).ports),
    ...toList((object as Endpoints).subsets).flatMap((subset) => toList(subset.ports)),
  ]
  return [...new Set(ports.map(({ name, port, protocol }) => `${name ? `${name}:` : ''}${port}/${protocol}`))].sort()
}

const describeEndpoints: Describer = (before, after) => {
  if (after.kind !== 'EndpointSlice' && after.kind !== 'Endpoints') return undefined
  const [previous, current] = [listReadyEndpoints(before), listReadyEndpoints(after)]
  const label = `${current.length} ready ${current.length === 1 ? 'endpoint' : 'endpoints'}`
  const predicate = `updated ${OBJECT} to ${label}`
  const gained = listNewEndpoints(previous, current)
  const lost = listNewEndpoints(current, previous)
  const [added, removed] = [gained, lost].map((endpoints) => endpoints.map((endpoint) => endpoint.label).join(', '))
  const ports = listEndpointPorts(after)
  // The ports come with the first endpoint and go with the last.
  const hasNewPorts = previous.length > 0 && current.length > 0 && !deepEqual(listEndpointPorts(before), ports)
  const differences = [
    added && `with ${added}`,
    removed && `without ${removed}`,
    hasNewPorts && `on ${ports.join(', ')}`,
  ]
  const detail = differences.filter(Boolean).join(', ')
  if (detail === '') return createDescription('routine', label, predicate)
  const isToldByCount = !hasNewPorts && !(added && removed)
  return {
    ...createDescription('readiness', label, isToldByCount ? predicate : `${predicate}, ${detail}`),
    detail,
    facts: {
      readyCount: { before: previous.length, after: current.length },
      endpoints: {
        added: gained.map(({ name }) => name),
        removed: lost.map(({ name }) => name),
        ports: hasNewPorts ? ports : [],
      },
    },
  }
}

const describeBudget: Describer = (before, after) => {
  const [previous, current] = [before, after].map(({ status }) => status?.disruptionsAllowed ?? 0)
  if (previous === current) return undefined
  const label = `disruptionsAllowed ${previous} → ${current}`
  return createDescription('status', label, `set disruptionsAllowed of ${OBJECT} to ${current}`)
}

/** The API does not declare the polarity of a condition. By convention, these are false when all is well. */
const NEGATIVE_CONDITIONS =
  /(Pressure|Unavailable|Failure|Failed|Target|Degraded|Stalled|Error|Limited|Paused|Suspended|Reconciling|Pending|Remaining)$/
/** If one write changes several conditions, these come first, in this order. */
const LEADING_CONDITIONS = ['DisruptionTarget', 'Ready', 'Available', 'Complete', 'Failed']

const isProblem = ({ type, status }: Condition): boolean => (status === 'True') === NEGATIVE_CONDITIONS.test(type)

function listChangedConditions(before: CommonObject, after: CommonObject): Condition[] {
  const previous = new Map(toList(before.status?.conditions).map(({ type, status }) => [type, status]))
  const getRank = ({ type }: Condition) => (LEADING_CONDITIONS.includes(type) ? LEADING_CONDITIONS.indexOf(type) : 9)
  return toList(after.status?.conditions)
    .filter(({ type, status }) => previous.get(type) !== status)
    .sort((a, b) => getRank(a) - getRank(b))
}

function describeCondition(condition: Condition): WriteDescription {
  const { type, status, reason, message } = condition
  const label = `${type}=${status}`
  const topic = type === 'Ready' ? 'readiness' : 'status'
  const description = {
    ...createDescription(topic, label, `set ${OBJECT} to ${label}`),
    facts: { condition: { type, status } },
  }
  return isProblem(condition) ? { ...description, reason: message || reason, isFailure: true } : description
}

/** `AbleToScale` stays true while a stabilization window holds scaling back. */
const STABILIZED_REASONS = new Set(['ScaleDownStabilized', 'ScaleUpStabilized'])

/** An autoscaler is meant to rest at its minimum, to limit its rate, and to leave a workload without replicas alone. */
function listAutoscalerProblems({ status }: CommonObject): string[] {
  const isFailing = ({ type, status, reason }: Condition): boolean => {
    if (type === 'ScalingLimited') return status === 'True' && reason === 'TooManyReplicas'
    return status === 'False' && reason !== 'ScalingDisabled'
  }
  return toList(status?.conditions)
    .filter(isFailing)
    .map(({ type }) => type)
}

const describeAutoscaler: Describer = (before, after) => {
  const autoscaler = after as Autoscaler
  const isAutoscaler = after.kind === 'HorizontalPodAutoscaler' && after.apiVersion.startsWith('autoscaling/')
  if (!isAutoscaler || deepEqual(before.status, after.status)) return undefined
  const { currentReplicas = 0, desiredReplicas = 0 } = autoscaler.status ?? {}
  const conditions = toList(after.status?.conditions)
  // An autoscaler that cannot work leaves its desired replicas and its other conditions out of date.
  const error = conditions.find(({ type, status }) => type !== 'ScalingLimited' && status === 'False')
  const limits = conditions.filter(({ type, status, reason = '' }) =>
    type === 'ScalingLimited' ? status === 'True' : STABILIZED_REASONS.has(reason),
  )
  const outcome = error ? `${error.type}=False` : `replicas: ${currentReplicas} current, ${desiredReplicas} desired`
  const label = `${formatHpaTargets(autoscaler)} target, ${outcome}`
  const reasons = (error ? [error] : limits).map(({ reason, message }) => `${reason}: ${message}`).join('; ')
  const knownProblems = listAutoscalerProblems(before)
  const isFailure = listAutoscalerProblems(after).some((type) => !knownProblems.includes(type))
  return { ...createDescription('status', label, `reported ${OBJECT} at ${label}`, reasons || undefined), isFailure }
}

const describePhase: Describer = (before, after) => {
  const { status } = after
  if (status?.phase === undefined || status.phase === before.status?.phase) return undefined
  const phase = String(status.phase)
  const disruption = findDisruption(after)
  const reason = status.message ?? status.reason ?? (disruption && `it was evicted: ${disruption}`)
  const isFailure = phase === 'Failed' || (disruption !== undefined && phase !== 'Succeeded')
  const name = isPod(after) ? describePodState(after as Pod).label : phase
  const description = {
    ...createDescription('status', name, `reported ${OBJECT} as ${name}`, reason),
    isFailure,
    facts: { phase },
  }
  return name.includes(phase) ? description : { ...description, detail: `phase ${phase}` }
}

const listWaitingStates = ({ status }: Pod) =>
  [...toList(status?.initContainerStatuses), ...toList(status?.containerStatuses)].flatMap(
    ({ state }) => state?.waiting ?? [],
  )

const getStateReason = ({ state }: core.ContainerStatus): string =>
  (state?.terminated ?? state?.waiting)?.reason ?? 'Running'

/** The report of an exit or a restart is routine, because the exit and the start are changes of their own. */
function describeContainerStatus(before: Pod, after: Pod): WriteDescription | undefined {
  const summarize = (status: core.ContainerStatus) => [status.name, getStateReason(status), status.restartCount].join()
  const { status, label } = describePodState(after)
  const hasNewStatus = status !== describePodState(before).status
  const listContainers = (pod: Pod) => [
    ...toList(pod.status?.containerStatuses),
    ...(hasNewStatus ? toList(pod.status?.initContainerStatuses) : []),
  ]
  const previous = listContainers(before).map(summarize)
  const changed = listContainers(after).find((each) => !previous.includes(summarize(each)))
  if (changed === undefined)
    return hasNewStatus ? createDescription('status', label, `reported ${OBJECT} as ${label}`) : undefined
  const reason = getStateReason(changed)
  const container = reason === status ? changed.name : `${changed.name} ${reason}`
  return { ...ROUTINE_WRITE, label, detail: `container ${container}, restartCount ${changed.restartCount}` }
}

/** The write that changes a condition often changes the STATUS too, as when a container is killed. */
function describePodCondition(condition: Condition, before: Pod, after: Pod): WriteDescription {
  const { status, label, severity } = describePodState(after)
  if (condition.type === 'Ready' && severity === 'completed')
    return createDescription('status', label, `reported ${OBJECT} as ${label}`)
  // The message of a pod's Ready condition only repeats the condition.
  const description = { ...describeCondition(condition), ...(condition.type === 'Ready' && { reason: undefined }) }
  const isImplied = condition.type === 'Ready' && severity === 'healthy'
  if (isImplied || status === describePodState(before).status) return description
  return { ...description, label: `${description.label}, ${label}` }
}

/**
 * Reports the most telling change of a pod's status: a phase other than Running, else a condition, else a container.
 */
const describePodStatus: Describer = (before, after) => {
  if (!isPod(after)) return undefined
  const phase = describePhase(before, after)
  if (phase !== undefined && after.status?.phase !== 'Running') return phase
  const wasReady = toList(before.status?.conditions).some(({ type, status }) => type === 'Ready' && status === 'True')
  const isNotable = ({ type, status }: Condition): boolean => {
    // Every pod starts with Ready=False, which is no loss of readiness.
    if (type === 'Ready') return wasReady || status === 'True'
    if (type === 'PodScheduled') return status === 'False'
    return type === 'DisruptionTarget' || type === RESIZE_PENDING
  }
  const condition = listChangedConditions(before, after).find(isNotable)
  if (condition !== undefined) return describePodCondition(condition, before as Pod, after as Pod)
  const previousReasons = listWaitingStates(before as Pod).map(({ reason }) => reason)
  const { reason, message } =
    listWaitingStates(after as Pod).find((waiting) => !previousReasons.includes(waiting.reason)) ?? {}
  if (reason === undefined) return phase ?? describeContainerStatus(before as Pod, after as Pod)
  const { label } = describePodState(after as Pod)
  // The message of a back-off ends with the name and UID of the pod.
  return createDescription('status', label, `reported ${OBJECT} as ${label}`, message?.replace(/ pod=\S+$/, ''))
}

/** The scheduler usually nominates a node in the write that reports the pod as unschedulable. */
const describeNomination: Describer = (before, after) => {
  if (!isPod(after)) return undefined
  const [previous, current] = [before, after].map((pod) => (pod as Pod).status?.nominatedNodeName || undefined)
  if (previous === current) return undefined
  const label = current === undefined ? 'clear nominatedNodeName' : `nominatedNodeName=${current}`
  const status = describePodStatus(before, after)
  if (status !== undefined) return current === undefined ? status : { ...status, label: `${status.label}, ${label}` }
  return { ...ROUTINE_WRITE, label, detail: `previously ${previous ?? 'unset'}` }
}

const countReadyPods = ({ status }: CommonObject): number => status?.readyReplicas ?? status?.numberReady ?? 0

/** Every CRD has this condition for a moment, after its names have been accepted. */
const isInstalling = ({ type, reason }: Condition): boolean => type === 'Established' && reason === 'Installing'

/** Names the problems that the label of a write leaves out. */
function addProblems(description: WriteDescription, problems: readonly Condition[]): WriteDescription {
  if (problems.length === 0) return description
  const texts = problems.map(({ type, status, reason, message }) =>
    [`${type}=${status}`, message || reason].filter(Boolean).join(': '),
  )
  return { ...description, detail: texts.join('; ') }
}

/** Reports on the status of any kind: a new number of ready pods, else a new phase, else a changed condition. */
const describeStatus: Describer = (before, after) => {
  const conditions = after.kind === 'Pod' ? [] : listChangedConditions(before, after)
  // Many operators set Progressing to False when they have finished.
  const isReliable = ({ type }: Condition): boolean => type !== 'Progressing' || !isCustomResource(after as ApiObject)
  const problems = conditions
    .filter(isProblem)
    .filter(isReliable)
    .filter((each) => !isInstalling(each))
  const condition = problems[0] ?? conditions[0]
  if (countReadyPods(before) !== countReadyPods(after)) {
    const desired = after.spec?.replicas ?? after.status?.desiredNumberScheduled
    const label = `${countReadyPods(after)}${desired === undefined ? '' : `/${desired}`} ready`
    const isFailure = countReadyPods(after) < Math.min(countReadyPods(before), desired ?? Infinity)
    const detail = condition === undefined ? '' : describeCondition(condition).label
    const facts = { readyCount: { before: countReadyPods(before), after: countReadyPods(after), desired } }
    return { ...createDescription('readiness', label, `reported ${OBJECT} as ${label}`), isFailure, detail, facts }
  }
  const phase = describePhase(before, after)
  if (phase !== undefined) return addProblems(phase, problems)
  if (condition === undefined) return undefined
  // Explanations follow an object's readiness, so a change of it keeps the label.
  const ready = conditions.find(({ type, status }) => type === 'Ready' && status === 'True')
  if (ready === undefined || problems.length === 0) return addProblems(describeCondition(condition), problems.slice(1))
  const readiness = addProblems(describeCondition(ready), problems)
  return { ...readiness, facts: { ...readiness.facts, isReadyWithProblem: true } }
}

/** Kinds whose important status fields have specific descriptions. Their other fields are counters and lists. */
const FULLY_DESCRIBED_KINDS = new Set([
  'Pod',
  'Node',
  'ReplicaSet',
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'PodDisruptionBudget',
])
/** These annotations mirror other fields, so they are named only if nothing else has changed. */
const DERIVED_FIELDS = new Set(
  [
    'kubectl.kubernetes.io/last-applied-configuration',
    'deployment.kubernetes.io/revision',
    'deployment.kubernetes.io/desired-replicas',
    'deployment.kubernetes.io/max-replicas',
    'deprecated.daemonset.template.generation',
  ].map((key) => `metadata.annotations.${key}`),
)

/** The update that removes the last finalizers is never stored, because the API server removes the object instead. */
function describeRemoval({ metadata }: ApiObject): WriteDescription {
  const removal = createDescription('removal', 'remove', `completed the deletion of ${OBJECT}`)
  const finalizers = toList(metadata.finalizers).join(', ')
  return finalizers
    ? {
        ...removal,
        label: `remove finalizer ${finalizers}`,
        detail: 'completes the deletion',
        facts: { removesFinalizers: true },
      }
    : removal
}

/** The specific describers come first, because `describeStatus` accepts any kind. */
const STATUS_DESCRIBERS = [describeBudget, describeAutoscaler, describeNomination, describePodStatus, describeStatus]

/** Lists the changed fields that a description may name. The values of a redacted field are unknown. */
function listNamedFields(before: ApiObject, after: ApiObject, redactedFields: readonly string[]): FieldChange[] {
  const visible = listWrittenFields(before, after)
  const hidden = redactedFields.filter((path) => !visible.some((field) => field.path === path))
  const fields = [...visible, ...hidden.map((path) => ({ path, before: {}, after: {} }))]
  const own = fields.filter(({ path }) => !DERIVED_FIELDS.has(path))
  return own.length > 0 ? own : fields
}

const isCustomResource = ({ apiVersion }: ApiObject): boolean =>
  apiVersion.includes('/') && !isBuiltInGroup(apiVersion.slice(0, apiVersion.indexOf('/')))

/** Whether the summary of a status states a field, or the field only says when the status was written. */
function isImpliedBy({ facts = {}, reason }: WriteDescription, field: FieldChange): boolean {
  const { path, after } = field
  if (/\.(observedGeneration|lastTransitionTime)$/.test(path)) return true
  if (reason !== undefined && after === reason) return true
  if (facts.condition !== undefined) return isWithin(field, `status.conditions[${facts.condition.type}]`)
  return path === (facts.phase === undefined ? 'status.readyReplicas' : 'status.phase')
}
