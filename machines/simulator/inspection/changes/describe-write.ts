/** Describes the difference between two versions of an object in Kubernetes terms. */

import { type Autoscaler, formatHpaTargets } from '#api/printers/autoscaler-row'
import { RESIZE_PENDING } from '#api/scheduling/pod-resize'
import { deepEqual } from '#base/collections/equality'
import { isObjectLike } from '#base/collections/records'
import type { ApiObject, core, EndpointSlice, Endpoints, Lease, Pod } from '#protocol/objects'
import { describeCompletion } from '../pod-completion.ts'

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

export const OBJECT = '{object}'

interface Condition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
}

/** The fields that mean the same in every kind that has them. */
interface CommonObject extends Pick<ApiObject, 'apiVersion' | 'kind' | 'metadata'> {
  readonly spec?: {
    readonly nodeName?: string
    readonly replicas?: number
    readonly taints?: readonly core.Taint[]
    readonly unschedulable?: boolean
    readonly paused?: boolean
    readonly template?: { readonly spec?: { readonly containers?: readonly core.Container[] } }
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

type Describer = (before: CommonObject, after: CommonObject) => WriteDescription | undefined

const describe = (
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
export const ROUTINE_WRITE = describe('routine', 'update', `updated ${OBJECT}`)

/** A custom resource can hold anything under a well-known name. */
const toList = <T>(value: readonly T[] | null | undefined): readonly T[] =>
  Array.isArray(value) ? value.filter((item) => item !== null) : []
const listAdded = (before: readonly string[], after: readonly string[]) =>
  after.filter((item) => !before.includes(item))

function describeListChange(
  topic: WriteDescription['topic'],
  noun: string,
  before: readonly string[],
  after: readonly string[],
): WriteDescription | undefined {
  const [added, removed] = [listAdded(before, after).join(', '), listAdded(after, before).join(', ')]
  if (added) return describe(topic, `add ${noun} ${added}`, `added the ${noun} ${added} to ${OBJECT}`)
  if (removed) return describe(topic, `remove ${noun} ${removed}`, `removed the ${noun} ${removed} from ${OBJECT}`)
  return undefined
}

/** The other disruptions have a line of their own, or a better reason. */
const REPORTED_DISRUPTIONS = new Set(['PreemptionByScheduler', 'TerminationByKubelet', 'DeletionByPodGC'])

/** Returns why a pod is preempted, evicted by its kubelet or garbage-collected. */
const findDisruption = ({ status }: CommonObject): string | undefined =>
  toList(status?.conditions).find(
    (each) => each.type === 'DisruptionTarget' && each.status === 'True' && REPORTED_DISRUPTIONS.has(each.reason ?? ''),
  )?.message

const TERMINATING = 'sets deletionTimestamp (Terminating)'

const describeDeletion: Describer = ({ metadata: before }, object) => {
  const after = object.metadata
  if (after.deletionTimestamp === undefined) return undefined
  if (before.deletionTimestamp === undefined)
    return { ...describe('delete', 'delete', `deleted ${OBJECT}`, findDisruption(object)), detail: TERMINATING }
  return before.deletionGracePeriodSeconds === after.deletionGracePeriodSeconds ? undefined : ROUTINE_WRITE
}

const listTaints = ({ spec }: CommonObject) => toList(spec?.taints).map(({ key, effect }) => `${key}:${effect}`)
const listImages = ({ spec }: CommonObject) =>
  toList(spec?.template?.spec?.containers).map(({ name, image }) => `${name}=${image}`)

const describeSpec: Describer = (previous, current) => {
  const [before, after] = [previous.spec ?? {}, current.spec ?? {}]
  if (current.kind === 'Pod' && before.nodeName !== after.nodeName)
    return describe('spec', `bind to ${after.nodeName}`, `bound ${OBJECT} to ${after.nodeName}`)
  const images = listAdded(listImages(previous), listImages(current)).join(' ')
  if (!deepEqual(before.template, after.template)) {
    const description = images
      ? describe('spec', `set image ${images}`, `set the image of ${OBJECT} to ${images}`)
      : describe('spec', 'update template', `changed the template of ${OBJECT}`)
    return { ...description, isNewTemplate: true }
  }
  if (before.replicas !== after.replicas && after.replicas !== undefined)
    return describe('spec', `scale to ${after.replicas}`, `scaled ${OBJECT} to ${after.replicas}`)
  if (!before.unschedulable !== !after.unschedulable) {
    const verb = after.unschedulable ? 'cordon' : 'uncordon'
    return {
      ...describe('spec', verb, `${verb}ed ${OBJECT}`),
      facts: { isUnschedulable: Boolean(after.unschedulable) },
    }
  }
  if (!before.paused !== !after.paused) {
    const verb = after.paused ? 'pause' : 'resume'
    return { ...describe('spec', verb, `${verb}d ${OBJECT}`), facts: { isPaused: Boolean(after.paused) } }
  }
  const description = describeListChange('spec', 'taint', listTaints(previous), listTaints(current))
  if (description === undefined) return undefined
  const taints = { added: listNewTaintKeys(previous, current), removed: listNewTaintKeys(current, previous) }
  return { ...description, facts: { taints } }
}

function listNewTaintKeys(before: CommonObject, after: CommonObject): string[] {
  const previous = toList(before.spec?.taints)
  return toList(after.spec?.taints)
    .filter(({ key, effect }) => !previous.some((taint) => taint.key === key && taint.effect === effect))
    .map(({ key }) => key)
}

const describeLease: Describer = (before, after) => {
  if (after.kind !== 'Lease') return undefined
  const [previous, current] = [before, after].map((lease) => (lease as Lease).spec?.holderIdentity || undefined)
  if (previous === current) return undefined
  if (current === undefined) return describe('spec', 'release', `released ${OBJECT}`)
  // The identity of a Kubernetes component is its host and a UUID.
  const holder = current.replace(/_[0-9a-f-]{36}$/, '')
  return describe('spec', `acquire for ${holder}`, `acquired ${OBJECT} for ${holder}`)
}

const formatAddress = (ip = '', target?: core.ObjectReference): string => (target ? `${target.name} (${ip})` : ip)

function listReadyEndpoints(object: CommonObject): string[] {
  const ready = toList((object as EndpointSlice).endpoints).filter(({ conditions }) => conditions?.ready !== false)
  const listed = toList((object as Endpoints).subsets).flatMap(({ addresses }) => toList(addresses))
  return [
    ...ready.map(({ addresses, targetRef }) => formatAddress(toList(addresses)[0], targetRef)),
    ...listed.map(({ ip, targetRef }) => formatAddress(ip, targetRef)),
  ]
}

const describeEndpoints: Describer = (before, after) => {
  if (after.kind !== 'EndpointSlice' && after.kind !== 'Endpoints') return undefined
  const [previous, current] = [listReadyEndpoints(before), listReadyEndpoints(after)]
  const label = `${current.length} ready ${current.length === 1 ? 'endpoint' : 'endpoints'}`
  const predicate = `updated ${OBJECT} to ${label}`
  if (current.length === previous.length) return describe('routine', label, predicate)
  const difference =
    current.length > previous.length
      ? `with ${listAdded(previous, current)}`
      : `without ${listAdded(current, previous)}`
  return { ...describe('readiness', label, predicate), detail: `${previous.length} → ${current.length}, ${difference}` }
}

const describeBudget: Describer = (before, after) => {
  const [previous, current] = [before, after].map(({ status }) => status?.disruptionsAllowed ?? 0)
  if (previous === current) return undefined
  const label = `disruptionsAllowed ${previous} → ${current}`
  return describe('status', label, `set disruptionsAllowed of ${OBJECT} to ${current}`)
}

/** The API does not declare the polarity of a condition. By convention, these are false when all is well. */
const NEGATIVE_CONDITIONS =
  /(Pressure|Unavailable|Failure|Failed|Target|Degraded|Stalled|Error|Limited|Paused|Suspended|Reconciling|Pending)$/
const LEADING_CONDITIONS = ['DisruptionTarget', 'Ready', 'Available', 'Complete', 'Failed']

function listChangedConditions(before: CommonObject, after: CommonObject): Condition[] {
  const previous = new Map(toList(before.status?.conditions).map(({ type, status }) => [type, status]))
  const getRank = ({ type }: Condition) => (LEADING_CONDITIONS.includes(type) ? LEADING_CONDITIONS.indexOf(type) : 9)
  return toList(after.status?.conditions)
    .filter(({ type, status }) => previous.get(type) !== status)
    .sort((a, b) => getRank(a) - getRank(b))
}

function describeCondition({ type, status, reason, message }: Condition): WriteDescription {
  const isProblem = (status === 'True') === NEGATIVE_CONDITIONS.test(type)
  const label = `${type}=${status}`
  const topic = type === 'Ready' ? 'readiness' : 'status'
  const description = { ...describe(topic, label, `set ${OBJECT} to ${label}`), facts: { condition: { type, status } } }
  return isProblem ? { ...description, reason: message || reason, isFailure: true } : description
}

/** `AbleToScale` stays true while a stabilization window holds scaling back. */
const STABILIZED_REASONS = new Set(['ScaleDownStabilized', 'ScaleUpStabilized'])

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
  const isFailure = listChangedConditions(before, after).some((each) => describeCondition(each).isFailure)
  return { ...describe('status', label, `reported ${OBJECT} at ${label}`, reasons || undefined), isFailure }
}

const describePhase: Describer = (before, after) => {
  const { status } = after
  if (status?.phase === undefined || status.phase === before.status?.phase) return undefined
  const phase = String(status.phase)
  const disruption = findDisruption(after)
  const reason = status.message ?? status.reason ?? (disruption && `it was evicted: ${disruption}`)
  const isFailure = phase === 'Failed' || (disruption !== undefined && phase !== 'Succeeded')
  return { ...describe('status', phase, `reported ${OBJECT} as ${phase}`, reason), isFailure, facts: { phase } }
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
  const previous = toList(before.status?.containerStatuses).map(summarize)
  const changed = toList(after.status?.containerStatuses).find((status) => !previous.includes(summarize(status)))
  if (changed === undefined) return undefined
  const detail = `container ${changed.name}, restartCount ${changed.restartCount}`
  return { ...ROUTINE_WRITE, label: getStateReason(changed), detail }
}

const describePodStatus: Describer = (before, after) => {
  if (after.kind !== 'Pod') return undefined
  const phase = describePhase(before, after)
  if (phase !== undefined && after.status?.phase !== 'Running') return phase
  const wasReady = toList(before.status?.conditions).some(({ type, status }) => type === 'Ready' && status === 'True')
  const condition = listChangedConditions(before, after).find(
    ({ type, status }) =>
      type === 'DisruptionTarget' ||
      type === RESIZE_PENDING ||
      (type === 'Ready' && (wasReady || status === 'True')) ||
      (type === 'PodScheduled' && status === 'False'),
  )
  const completion = condition?.type === 'Ready' ? describeCompletion(after as Pod) : undefined
  if (completion !== undefined)
    return describe('status', completion, `reported the containers of ${OBJECT} as ${completion}`)
  // The message of a pod's Ready condition only repeats the condition.
  if (condition?.type === 'Ready') return { ...describeCondition(condition), reason: undefined }
  if (condition !== undefined) return describeCondition(condition)
  const previousReasons = listWaitingStates(before as Pod).map(({ reason }) => reason)
  const { reason, message } =
    listWaitingStates(after as Pod).find((waiting) => !previousReasons.includes(waiting.reason)) ?? {}
  if (reason === undefined) return phase ?? describeContainerStatus(before as Pod, after as Pod)
  // The message of a back-off ends with the name and UID of the pod.
  return describe('status', reason, `reported ${OBJECT} as ${reason}`, message?.replace(/ pod=\S+$/, ''))
}

/** The scheduler usually nominates a node in the write that reports the pod as unschedulable. */
const describeNomination: Describer = (before, after) => {
  if (after.kind !== 'Pod') return undefined
  const [previous, current] = [before, after].map((pod) => (pod as Pod).status?.nominatedNodeName || undefined)
  if (previous === current) return undefined
  const label = current === undefined ? 'clear nominatedNodeName' : `nominatedNodeName=${current}`
  const status = describePodStatus(before, after)
  if (status !== undefined) return current === undefined ? status : { ...status, label: `${status.label}, ${label}` }
  return { ...ROUTINE_WRITE, label, detail: `previously ${previous ?? 'unset'}` }
}

const countReadyPods = ({ status }: CommonObject): number => status?.readyReplicas ?? status?.numberReady ?? 0

const describeStatus: Describer = (before, after) => {
  const [condition] = after.kind === 'Pod' ? [] : listChangedConditions(before, after)
  if (countReadyPods(before) !== countReadyPods(after)) {
    const desired = after.spec?.replicas ?? after.status?.desiredNumberScheduled
    const label = `${countReadyPods(after)}${desired === undefined ? '' : `/${desired}`} ready`
    const isFailure = countReadyPods(after) < Math.min(countReadyPods(before), desired ?? Infinity)
    const detail = condition === undefined ? '' : describeCondition(condition).label
    return { ...describe('readiness', label, `reported ${OBJECT} as ${label}`), isFailure, detail }
  }
  return describePhase(before, after) ?? (condition && describeCondition(condition))
}

const listOwners = ({ metadata }: CommonObject) => toList(metadata.ownerReferences).map((o) => `${o.kind}/${o.name}`)
const listLabels = ({ metadata }: CommonObject) => Object.entries(metadata.labels ?? {}).map((pair) => pair.join('='))

const describeMetadata: Describer = (before, after) =>
  describeListChange('metadata', 'finalizer', toList(before.metadata.finalizers), toList(after.metadata.finalizers)) ??
  describeListChange('metadata', 'owner', listOwners(before), listOwners(after)) ??
  describeListChange('metadata', 'label', listLabels(before), listLabels(after))

const ROUTINE_FIELDS = new Set([
  'resourceVersion',
  'generation',
  'managedFields',
  'observedGeneration',
  'lastHeartbeatTime',
  'lastUpdateTime',
  'lastProbeTime',
  'renewTime',
])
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
const MAX_LABEL_VALUE_LENGTH = 24

interface ChangedField {
  /** For example `spec.size=3` or `spec.ports`. */
  readonly text: string
  readonly verb: 'set' | 'clear' | 'update'
}

/** Lists the changed fields down to the second level. */
function listChangedFields(before: unknown, after: unknown, path: readonly string[]): ChangedField[] {
  const verb = before === undefined ? 'set' : after === undefined ? 'clear' : 'update'
  if (!isObjectLike(before ?? {}) || !isObjectLike(after)) {
    const isShort = after !== undefined && !isObjectLike(after) && String(after).length <= MAX_LABEL_VALUE_LENGTH
    const showsValue = isShort && (path[0] === 'spec' || path[0] === 'status')
    return before === after ? [] : [{ verb, text: showsValue ? `${path.join('.')}=${after}` : path.join('.') }]
  }
  const previous = isObjectLike(before) ? before : {}
  const fields = [...new Set([...Object.keys(after), ...Object.keys(previous)])]
    .filter((key) => !ROUTINE_FIELDS.has(key))
    .flatMap((key) => listChangedFields(previous[key], after[key], [...path, key]))
  const isLeaf = path.length >= 2 || Array.isArray(after)
  return isLeaf && fields.length > 0 ? [{ verb, text: path.join('.') }] : fields
}

function describeFields(before: CommonObject, after: CommonObject): WriteDescription {
  const changed = listChangedFields(before, after, [])
  // The values of a Secret are redacted, so a change of one leaves no difference.
  if (changed.length === 0) return after.kind === 'Secret' ? { ...ROUTINE_WRITE, topic: 'spec' } : ROUTINE_WRITE
  const spec = changed.filter((field) => !/^(status|metadata)\b/.test(field.text))
  const status = changed.filter((field) => field.text.startsWith('status'))
  const fields = [spec, status].find(({ length }) => length > 0) ?? changed
  const texts = fields.map((field) => field.text)
  const text = `${texts.slice(0, 2).join(', ')}${fields.length > 2 ? ', …' : ''}`
  const statusTopic = FULLY_DESCRIBED_KINDS.has(after.kind) ? 'routine' : 'status'
  const topic = fields === spec ? 'spec' : fields === status ? statusTopic : 'metadata'
  if (texts[0]?.includes('=')) return describe(topic, text, `set ${text} of ${OBJECT}`)
  const [verb, ...otherVerbs] = new Set(fields.map((field) => field.verb))
  return describe(topic, `${otherVerbs.length === 0 ? verb : 'update'} ${text}`, `changed ${text} of ${OBJECT}`)
}

/** The update that removes the last finalizers is never stored, because the API server removes the object instead. */
function describeRemoval({ metadata }: ApiObject): WriteDescription {
  const removal = describe('removal', 'remove', `completed the deletion of ${OBJECT}`)
  const finalizers = toList(metadata.finalizers).join(', ')
  return finalizers
    ? { ...removal, label: `remove finalizer ${finalizers}`, detail: 'completes the deletion' }
    : removal
}

const DESCRIBERS = [
  describeDeletion,
  describeLease,
  describeSpec,
  describeEndpoints,
  describeBudget,
  describeAutoscaler,
  describeNomination,
  describePodStatus,
  describeStatus,
  describeMetadata,
]

/** `before` is undefined for a creation, and `after` for the removal from etcd. */
export function describeWrite(before: ApiObject | undefined, after: ApiObject | undefined): WriteDescription {
  if (before === undefined) return describe('create', 'create', `created ${OBJECT}`)
  if (after === undefined)
    return before.metadata.deletionTimestamp === undefined
      ? describe('delete', 'delete', `deleted ${OBJECT}`)
      : describeRemoval(before)
  for (const describer of DESCRIBERS) {
    const description = describer(before as CommonObject, after as CommonObject)
    if (description !== undefined) return description
  }
  return describeFields(before as CommonObject, after as CommonObject)
}
