/**
 * Reduces the thousands of steps of a trace to its changes: the commands, faults, writes and actions that a user would
 * recognize. Each change says who did what, and names the earlier change that caused it. Explanations and diagrams read
 * this list. For example, each of these changes is the `cause` of the next:
 *
 * ```text
 * node-2 lost power
 * node-lifecycle-controller set Node node-2 to Ready=Unknown
 * node-lifecycle-controller added the taint node.kubernetes.io/unreachable:NoExecute to Node node-2
 * taint-eviction-controller deleted Pod default/api
 * ```
 *
 * The functions `toIntervention`, `toAction` and `toWrite` find the author and the words of a change.
 * `ChangeListBuilder` then finds the cause.
 */

import { groupBy } from '#actor-model/base/collections'
import { getControllerOf } from '#client/controller/owner-references'
import type { ApiRequest } from '#protocol/api'
import { type Pod, toNamespacedKey } from '#protocol/objects'
import { CLUSTER_AUTOSCALER } from '#runtime/cluster-state/diagnosis/cluster-autoscaler'
import { parseRevision } from '../trace/objects.ts'
import { formatOutage, formatPeers, getPartitionKey } from '../trace/outages.ts'
import {
  type ClusterTrace,
  findAtStep,
  type ObjectRevision,
  type TimelineMarker,
  type TracedAction,
  type TracedInterception,
} from '../trace/trace.ts'
import { findAutoscalerCause } from './autoscaler-causes.ts'
import { describeWrite, ROUTINE_WRITE } from './describe-write.ts'
import { OBJECT } from './edits.ts'
import type { Change } from './types.ts'

/** A change that has no place in the list yet, and no cause. */
type UnlinkedChange = Omit<Change, 'id' | 'cause'>

/** Actors that carry out or pass on a request that another one decided on. */
const RELAY_COMPONENTS = new Set(['etcd', 'kube-apiserver', 'load-balancer'])
const RELAY_MACHINES = new Set(['api-client', 'status-manager'])
/** The API server starts one of these for each request that writes. */
const HANDLER_MACHINES = new Set(['api-request', 'api-collection-deletion', 'api-converting-read'])
const USER_COMPONENTS = new Set(['kubectl', 'helm'])
const BACKGROUND_RESOURCES = new Set(['leases.coordination.k8s.io', 'events'])
const READINESS_TAINTS = new Set(['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable'])
const SHUTDOWN_TAINT = 'node.cloudprovider.kubernetes.io/shutdown'
const OUT_OF_SERVICE_TAINT = 'node.kubernetes.io/out-of-service'

const builders = new WeakMap<ClusterTrace, ChangeListBuilder>()

/** Lists the changes of a trace, ordered by step. For a growing trace, each call only reads the new steps. */
export function listChanges(trace: ClusterTrace): readonly Change[] {
  const builder = builders.getOrInsertComputed(trace, () => new ChangeListBuilder(trace))
  return builder.update()
}

/** Whether a change is worth a stop or a row of its own. Of the links that a fault cuts at once, only the last is. */
export const isListedChange = ({ isBackground, step, lastLinkStep = step }: Change): boolean =>
  !isBackground && step === lastLinkStep

/** Returns the nearest change among a step and its causes. */
export function findOrigin(trace: ClusterTrace, step: number): Change | undefined {
  return listChanges(trace)[builders.get(trace)?.origins[step] ?? -1]
}

/** For example `Pod shop/web-1`. */
export function formatObjectKey(trace: ClusterTrace, key: string): string {
  const [resource = '', namespace, name = ''] = key.split('/')
  return `${trace.resources.get(resource)?.kind ?? resource} ${toNamespacedKey(namespace || undefined, name)}`
}

/** Whether a key is that of a Secret in which Helm stores a revision. */
export const isReleaseKey = (key: string): boolean => key.includes('/sh.helm.release.v1.')

/**
 * Links each change to its cause. Every step of a trace names the step that caused it, so the default cause of a change
 * is the nearest change along that chain, which is called the origin of the step. The default is wrong for work that a
 * timer or a retry starts, and the `find…` methods cover those cases.
 */
class ChangeListBuilder {
  private readonly trace: ClusterTrace
  private changes: Change[] = []
  /** For each step, the ID of the nearest change among its causes, or -1. */
  readonly origins: number[] = []
  /** For each step, the last step since that change in which a timer with a `reason` fired, or -1. */
  private readonly timers: number[] = []
  /** The change ID of each write, by the step at which etcd received the write. */
  private readonly writes = new Map<number, number>()
  /** How many revisions of each object have been read. */
  private readonly revisionCounts = new Map<string, number>()
  /** The ID of the latest change by topic and object, such as `readiness nodes//node-1`. */
  private readonly lastChanges = new Map<string, number>()
  private markerCount = 0
  private actionCount = 0

  constructor(trace: ClusterTrace) {
    this.trace = trace
  }

  update(): readonly Change[] {
    const { trace } = this
    if (this.origins.length === trace.steps.length) return this.changes
    // A list that an earlier call has returned must not grow.
    this.changes = [...this.changes]
    const added = [
      ...toInterventions(trace, trace.markers.slice(this.markerCount)),
      ...trace.actions.slice(this.actionCount).map((action) => toAction(trace, action)),
      ...this.takeWrites(),
    ].sort((a, b) => a.step - b.step || (a.revision?.revision ?? 0) - (b.revision?.revision ?? 0))
    this.markerCount = trace.markers.length
    this.actionCount = trace.actions.length
    for (const change of added) {
      this.followStepsUntil(change.step)
      this.add(change)
    }
    this.followStepsUntil(trace.steps.length - 1)
    return this.changes
  }

  /** Returns the writes since the last call, apart from those that etcd received before the trace began. */
  private takeWrites(): UnlinkedChange[] {
    return [...this.trace.objects].flatMap(([key, revisions]) => {
      const start = this.revisionCounts.get(key) ?? 0
      this.revisionCounts.set(key, revisions.length)
      return revisions
        .slice(start)
        .flatMap((revision, i) => (revision.cause < 0 ? [] : toWrite(this.trace, revision, revisions[start + i - 1])))
    })
  }

  /** Extends `origins` and `timers` up to the step `last`. */
  private followStepsUntil(last: number): void {
    const { steps } = this.trace
    for (let id = this.origins.length; id <= last; id++) {
      const { cause = -1, actor, sender, reason } = steps[id] ?? {}
      // The writer's next step follows from what it was doing. Only those who watch react to the write.
      const write = steps[cause]?.sender === actor ? undefined : this.writes.get(cause)
      const isReportedTimer = reason !== undefined && sender === actor
      const inheritedTimer = write === undefined ? (this.timers[cause] ?? -1) : -1
      this.origins.push(write ?? this.origins[cause] ?? -1)
      this.timers.push(isReportedTimer ? id : inheritedTimer)
    }
  }

  private add(change: UnlinkedChange): void {
    const id = this.changes.length
    const { decisionStep } = change
    const cause =
      this.findDelay(change) ??
      this.findPreviousAttempt(change) ??
      this.findCauseInLastChanges(change) ??
      this.findAutoscalerScanCause(change) ??
      this.origins[decisionStep] ??
      -1
    const reason = change.reason ?? this.trace.steps[this.timers[decisionStep] ?? -1]?.reason
    const rollback = this.isRollback(change) && {
      isRollback: true,
      label: `rollback: ${change.label}`,
      sentence: `rollback: ${change.sentence}`,
    }
    this.changes.push({ ...change, ...rollback, id, cause, ...(reason !== undefined && { reason }) })
    this.rememberAsCause(change, id)
  }

  /** Enters a change in the indexes in which later changes look for their causes. */
  private rememberAsCause(change: UnlinkedChange, id: number): void {
    const { key, topic, revision, container, step } = change
    // What follows a restore is caused by the restore, not by the last of the objects that it has changed.
    if (revision?.isRestored) return
    // A call that only carries out an object's spec is a means. Its retries and its results have the cause that it has.
    const isMeans = change.cloudCall?.objectKey !== undefined
    if (revision !== undefined) this.writes.set(revision.cause, id)
    else if (topic !== 'rejection' && !isMeans) {
      this.origins[step] = id
      this.timers[step] = -1
    }
    if (change.isBackground) return
    if (change.outage?.instance) this.lastChanges.set(`instance nodes//${change.outage.hosts[0]}`, id)
    for (const name of change.cloudCall?.instances ?? []) this.lastChanges.set(`instance nodes//${name}`, id)
    this.lastChanges.set(`${topic} ${key}${container === undefined ? '' : ` ${container}`}`, id)
    // The garbage collector knows an owner by its UID.
    const isDeletion = (topic === 'delete' || topic === 'removal') && revision !== undefined
    const uid = isDeletion && readObject(this.trace, revision)?.metadata.uid
    if (uid) this.lastChanges.set(`delete ${uid}`, id)
  }

  private isRollback({ isUserEdit, decisionStep, revision }: UnlinkedChange): boolean {
    if (isUserEdit && this.changes[this.origins[decisionStep] ?? -1]?.purpose === 'rollback') return true
    return revision?.restoresTemplate === true
  }

  /** Finds the interception that delayed a write on its way to the API server. */
  private findDelay({ revision, decisionStep }: UnlinkedChange): number | undefined {
    const origin = this.changes[this.origins[revision?.cause ?? -1] ?? -1]
    return origin?.topic === 'interception' && origin.step > decisionStep ? origin.id : undefined
  }

  /** Finds the failed pull or container that a change retries, so that a kubelet restart is not named as the cause. */
  private findPreviousAttempt(change: UnlinkedChange): number | undefined {
    const { topic, key, container, isFailure, reason, decisionStep } = change
    const mayBeRetry = topic === 'start' || (topic === 'pull' && isFailure)
    if (!mayBeRetry) return undefined
    const getLastChange = (name: string): number => this.lastChanges.get(name) ?? -1
    const previous = this.changes[getLastChange(topic === 'pull' ? `pull ${key}` : `exit ${key} ${container}`)]
    // A pull does not say which container it is for, but its error names the image.
    if (topic === 'pull' && previous?.reason !== reason) return undefined
    const since = Math.max(
      getLastChange(`create ${key}`),
      topic === 'pull' ? -1 : getLastChange(`start ${key} ${container}`),
    )
    const isOriginUnrelated = this.changes[this.origins[decisionStep] ?? -1]?.key !== key
    return previous?.isFailure && previous.id > since && isOriginUnrelated ? previous.id : undefined
  }

  /** Periodic loops and the garbage collector act on state, so their cause is the last change of what they read. */
  private findCauseInLastChanges({
    component,
    key,
    container,
    topic,
    taints,
    revision,
    step,
    isRequestTimeout,
  }: UnlinkedChange): number | undefined {
    if (topic === 'overload') return this.lastChanges.get(`start ${key} ${container}`)
    if (topic === 'probe') {
      const overload = isRequestTimeout ? this.findOverload(`${key} ${container}`) : undefined
      return this.findProbeFault(step) ?? overload ?? this.lastChanges.get(`start ${key} ${container}`)
    }
    // A busy pod worker learns of a deletion first, and acts on it after its next relist.
    if (topic === 'kill') return this.findDeletion(key) ?? this.findFailedProbe(`${key} ${container}`)
    if (revision === undefined) return undefined
    const getPod = () => readObject(this.trace, revision) as Pod | undefined
    switch (component) {
      case 'node-lifecycle-controller':
        if (key.startsWith('pods/')) return this.lastChanges.get(`readiness nodes//${getPod()?.spec.nodeName}`)
        return hasReadinessTaint(taints) ? this.findTaintCause(key, revision) : undefined
      case 'kubelet':
        return topic === 'readiness' ? this.findOrderedNode(key) : undefined
      case 'cloud-controller-manager': {
        const isAboutLoss = topic === 'delete' || taints?.added.includes(SHUTDOWN_TAINT)
        return isAboutLoss ? this.lastChanges.get(`instance ${key}`) : undefined
      }
      case 'pod-garbage-collector-controller': {
        const node = `nodes//${getPod()?.spec?.nodeName}`
        const isOutOfService = (each: Change) => each.key === node && each.taints?.added.includes(OUT_OF_SERVICE_TAINT)
        return this.findDeletion(node) ?? this.changes.findLast(isOutOfService)?.id
      }
      case 'garbage-collector-controller': {
        // An object is collected when the last of its owners is deleted.
        const owners = topic === 'delete' ? (getPod()?.metadata.ownerReferences ?? []) : []
        const deletions = owners.flatMap(({ uid }) => this.lastChanges.get(`delete ${uid}`) ?? [])
        return deletions.length === 0 ? undefined : Math.max(...deletions)
      }
      default:
        return undefined
    }
  }

  /** A kubelet reports on a timer, so nothing else links the first report of an ordered Node to its creation. */
  private findOrderedNode(key: string): number | undefined {
    if (!key.startsWith('nodes/') || this.lastChanges.has(`readiness ${key}`)) return undefined
    const creation = this.changes[this.lastChanges.get(`create ${key}`) ?? -1]
    return this.changes[creation?.cause ?? -1]?.cloudCall && creation?.id
  }

  /**
   * The cluster autoscaler acts in periodic scans, so the origin of its step is no cause. Returns -1 if none is found.
   */
  private findAutoscalerScanCause(change: UnlinkedChange): number | undefined {
    // The cause of an interception is the request that it has intercepted.
    if (change.component !== CLUSTER_AUTOSCALER || change.topic === 'interception') return undefined
    return findAutoscalerCause(this.trace, this.changes, change)?.id ?? -1
  }

  /** Finds the container fault that made a probe fail. The probe's cause is the step that delivered the fault. */
  private findProbeFault(step: number): number | undefined {
    const { steps } = this.trace
    const origin = this.changes[this.origins[step] ?? -1]
    const deliveryStep = steps[step]?.cause ?? -1
    const isDeliveredFault = origin?.faultId !== undefined && origin.step === steps[deliveryStep]?.cause
    return isDeliveredFault ? origin.id : undefined
  }

  /** Finds the start of an overload that neither an empty queue nor a restart has ended. */
  private findOverload(container: string): number | undefined {
    const overload = this.changes[this.lastChanges.get(`overload ${container}`) ?? -1]
    const isOngoing = overload?.isFailure && overload.id > (this.lastChanges.get(`start ${container}`) ?? -1)
    return isOngoing ? overload.id : undefined
  }

  private findDeletion(key: string): number | undefined {
    const deletion = this.lastChanges.get(`delete ${key}`) ?? -1
    return deletion > (this.lastChanges.get(`create ${key}`) ?? -1) ? deletion : undefined
  }

  private findFailedProbe(container: string): number | undefined {
    const probe = this.changes[this.lastChanges.get(`probe ${container}`) ?? -1]
    const isCurrent = probe !== undefined && probe.id > (this.lastChanges.get(`start ${container}`) ?? -1)
    return isCurrent && probe.isFailure && probe.probe !== 'readiness' ? probe.id : undefined
  }

  /** The node monitor's periodic pass sets and removes NoExecute taints. Other taints follow from a watch event. */
  private findTaintCause(key: string, revision: ObjectRevision): number | undefined {
    const origin = this.changes[this.origins[revision.cause] ?? -1]
    const followsWatchEvent = origin?.key === key && origin.component !== 'node-lifecycle-controller'
    return followsWatchEvent ? undefined : this.lastChanges.get(`readiness ${key}`)
  }
}

const hasReadinessTaint = (taints: Change['taints']): boolean =>
  taints !== undefined && [...taints.added, ...taints.removed].some((key) => READINESS_TAINTS.has(key))

/** Returns the object of a revision or, for a removal, its last state. */
function readObject(trace: ClusterTrace, revision: ObjectRevision) {
  if (revision.json !== undefined) return parseRevision(revision)
  const revisions = trace.objects.get(revision.key) ?? []
  const previous = revisions[revisions.lastIndexOf(revision) - 1]
  return previous && parseRevision(previous)
}

/** Isolating a host cuts one link for each peer. Each link can be a cause, and each is named for the whole fault. */
function toInterventions(trace: ClusterTrace, markers: readonly TimelineMarker[]): UnlinkedChange[] {
  const groups = groupBy(markers, (marker) => getPartitionKey(marker.outage, marker.partOf ?? marker.step) ?? marker)
  return groups.flatMap((group) => {
    const changes = group.flatMap((marker) => toIntervention(trace, marker))
    const [{ outage, step }] = group
    if (group.length === 1 || outage === undefined) return changes
    const peers = formatPeers(group, findAtStep(trace.topologies, step)?.hosts)
    const sentence = formatOutage({ ...outage, hosts: outage.hosts.with(1, peers) })
    const lastLinkStep = group.at(-1)?.step ?? step
    return changes.map((change) => ({ ...change, sentence, lastLinkStep }))
  })
}

/** Returns the change for the marker of a command or a fault, and none for any other marker. */
function toIntervention(trace: ClusterTrace, marker: TimelineMarker): UnlinkedChange[] {
  const { kind, step, text, outage, faultId, failedZone } = marker
  if (kind !== 'command' && kind !== 'fault') return []
  const sentence = outage === undefined ? `${kind === 'fault' ? 'fault: ' : ''}${text}` : formatOutage(outage)
  const fields = {
    key: '',
    objectName: '',
    ...(outage && { outage }),
    ...(faultId && { faultId }),
    ...(marker.purpose && { purpose: marker.purpose }),
    ...(marker.isContinuation && { isContinuation: true }),
    ...(marker.isLoad && { isLoad: true }),
    ...(marker.endsFault && { endsFault: true }),
    ...(marker.isScaleDown && { isScaleDown: true }),
    ...(failedZone && { failedZone }),
    ...(marker.endedFaultId && { endedFaultId: marker.endedFaultId }),
    ...(marker.affected && { affected: marker.affected }),
  }
  return [{ ...attribute(trace, step, step), ...fields, kind, topic: kind, label: text, sentence, isBackground: false }]
}

function toAction(trace: ClusterTrace, action: TracedAction): UnlinkedChange {
  const { step, type, key, container, ownerUid, label, detail, verb, callee, cloudCall, isFailure = false } = action
  const attribution = attribute(trace, step, type === 'rejection' ? findDecisionStep(trace, step) : step)
  const objectName = key === '' ? '' : formatObjectKey(trace, key)
  const component = ['start', 'exit', 'overload'].includes(type) ? 'kubelet' : attribution.component
  const sentences: Record<TracedAction['type'], string> = {
    interception: label,
    start: `kubelet started container ${container} of ${objectName}`,
    kill: `kubelet began to stop container ${container} of ${objectName}`,
    exit: `container ${container} of ${objectName} ended with ${label}`,
    overload: `container ${container} of ${objectName} ${isFailure ? 'became' : 'was'} ${label}`,
    probe: `the ${label} for container ${container} of ${objectName}`,
    pull: `kubelet ${isFailure ? 'could not pull' : 'pulled'} an image for ${objectName}`,
    kubectl: detail
      ? `${label} in container ${container} of ${objectName}`
      : `container ${container} of ${objectName} ran ${label}`,
    call: isFailure ? label : `${component} ${cloudCall ? 'asked the cloud to' : 'called'} ${label}`,
    rejection: `${component} could not ${verb} ${objectName}`,
  }
  const change: UnlinkedChange = {
    ...attribution,
    component,
    kind: 'action',
    topic: type,
    key,
    objectName,
    label,
    sentence: sentences[type],
    ...(action.podUid && { podUid: action.podUid }),
    ownerUid,
    ...(container !== undefined && { container }),
    ...(detail && { reason: detail }),
    ...(isFailure && { isFailure }),
    ...(verb !== undefined && { verb }),
    ...(callee !== undefined && { callee }),
    ...(cloudCall && { cloudCall }),
    ...(action.failedInstance && { failedInstance: action.failedInstance }),
    ...(action.probe && { probe: action.probe }),
    ...(action.isRequestTimeout && { isRequestTimeout: true }),
    ...(action.isAtMemoryLimit && { isAtMemoryLimit: true }),
    ...(action.isThrottled && { isThrottled: true }),
    ...(action.faultId && { faultId: action.faultId }),
    isBackground: BACKGROUND_RESOURCES.has(key.split('/')[0] ?? ''),
  }
  return action.interception === undefined ? change : toInterception(trace, change, action.interception)
}

/** Rewords the change for a message that a fault has intercepted, and attributes it to the client that was affected. */
function toInterception(trace: ClusterTrace, change: UnlinkedChange, interception: TracedInterception): UnlinkedChange {
  const { message, outcome, client, revisions } = interception
  const { step, objectName, verb } = change
  const { component = '', host = '' } = trace.actors[client] ?? {}
  // The causes of a watch event lead to the writer instead of the watcher.
  const behindRelay =
    message === 'watch event' ? { component: 'a client' } : attribute(trace, step, findDecisionStep(trace, step))
  const attribution = component === '' || RELAY_COMPONENTS.has(component) ? behindRelay : { component, host }
  const request = `the request of ${attribution.component} to ${verb} ${objectName}`.trimEnd()
  const objects = {
    request,
    response: `the response to ${request}`,
    'watch event': `the watch event for ${objectName} to ${attribution.component}`,
  }
  const sentence = `a fault ${outcome} ${objects[message]}`
  const details = {
    sentence,
    isLostRequest: message === 'request' && outcome !== 'delayed',
    ...(message !== 'request' && { receiver: client }),
  }
  return { ...change, ...attribution, ...details, ...(revisions && { watchedRevisions: revisions }) }
}

function toRestoredWrite(
  trace: ClusterTrace,
  revision: ObjectRevision,
  previous: ObjectRevision | undefined,
): UnlinkedChange {
  const { key, step, cause } = revision
  const objectName = formatObjectKey(trace, key)
  const { topic, label } = describeRestoredWrite(previous?.json !== undefined, revision.json !== undefined)
  const object = parseRevision(revision)
  return {
    ...attribute(trace, step, cause),
    component: 'etcd',
    kind: 'write',
    topic,
    key,
    revision,
    objectName,
    label,
    sentence: `the restore ${label} ${objectName}`,
    ownerUid: object && getControllerOf(object)?.uid,
    isBackground: BACKGROUND_RESOURCES.has(key.split('/')[0] ?? ''),
  }
}

function describeRestoredWrite(existedBefore: boolean, exists: boolean): Pick<Change, 'topic' | 'label'> {
  if (!exists) return { topic: 'delete', label: 'removed' }
  return existedBefore ? { topic: 'spec', label: 'reverted' } : { topic: 'create', label: 'brought back' }
}

/** Returns the change for one stored version of an object. Its author is the component that decided on the request. */
function toWrite(trace: ClusterTrace, revision: ObjectRevision, previous: ObjectRevision | undefined): UnlinkedChange {
  if (revision.isRestored) return toRestoredWrite(trace, revision, previous)
  const { key, redactedFields } = revision
  const attribution = attribute(trace, revision.step, findDecisionStep(trace, revision.cause))
  const objectName = formatObjectKey(trace, key)
  const isRoutineResource = BACKGROUND_RESOURCES.has(key.split('/')[0] ?? '')
  const isUpdate = previous?.json !== undefined && revision.json !== undefined
  const isPartOfEviction = () => isEvictionRequest(trace, revision.cause, attribution.decisionStep)
  // The API server decides what an eviction writes to the status of the pod and of its budget.
  const isByUser = USER_COMPONENTS.has(attribution.component) && !isPartOfEviction()
  const description =
    isUpdate && key.startsWith('events/')
      ? ROUTINE_WRITE
      : describeWrite(previous && parseRevision(previous), parseRevision(revision), { isByUser, redactedFields })
  const isEdit = isUpdate && description.topic !== 'delete' && description.topic !== 'routine'
  const isUserEdit = isByUser && isEdit && !isReleaseKey(key)
  const object = isRoutineResource ? undefined : parseRevision(revision)
  const isEviction = description.topic === 'delete' && isPartOfEviction()
  const { label, predicate } = isEviction ? { label: 'evict', predicate: `evicted ${OBJECT}` } : description
  // The condition that an eviction sets has a fixed message, which says less than the evicting actor can.
  const isDisruption = isEviction || description.facts?.condition?.type === 'DisruptionTarget'
  const readStatedReason = () => trace.getDetails(attribution.decisionStep).reason
  const reason =
    trace.steps[attribution.decisionStep]?.reason ??
    (isDisruption ? readStatedReason() : undefined) ??
    description.reason ??
    (description.topic === 'spec' ? readStatedReason() : undefined)
  return {
    ...attribution,
    kind: 'write',
    topic: description.topic,
    key,
    revision,
    objectName,
    label,
    sentence: `${attribution.component} ${predicate.replace(OBJECT, () => objectName)}`,
    ownerUid: object && getControllerOf(object)?.uid,
    ...(reason && { reason }),
    ...description.facts,
    ...(isUserEdit && { isUserEdit }),
    ...(isEviction && { isEviction }),
    ...(description.detail && { detail: description.detail }),
    ...(description.isNewTemplate && { isNewTemplate: true }),
    ...(description.isFailure && { isFailure: true }),
    // The writer is unknown if its request was in flight when the trace began.
    isBackground:
      (isRoutineResource && !isUpdate) || description.topic === 'routine' || attribution.component === 'etcd',
  }
}

/**
 * Yields a step and then its causes, without what the API server's handler of a request has waited for. The answer of
 * a webhook, or its timeout, lets a write go on, but the write still belongs to the sender of the request.
 */
function* walkRequest(trace: ClusterTrace, lastStep: number): Generator<number> {
  let step = lastStep
  while (step >= 0) {
    yield step
    const { actor = -1, cause = -1 } = trace.steps[step] ?? {}
    const { machine = '', firstStep = step } = trace.actors[actor] ?? {}
    const isInsideHandler = HANDLER_MACHINES.has(machine) && firstStep < step
    step = isInsideHandler ? firstStep : cause
  }
}

function isEvictionRequest(trace: ClusterTrace, writeStep: number, decisionStep: number): boolean {
  for (const step of walkRequest(trace, writeStep)) {
    if (step <= decisionStep) break
    const request = trace.getDetails(step).event as Partial<ApiRequest> | undefined
    if (request?.subresource === 'eviction') return true
  }
  return false
}

/** Returns the step that sent the request or, for a client outside the simulation, the step that received it. */
function findDecisionStep(trace: ClusterTrace, writeStep: number): number {
  let earliest = writeStep
  for (const step of walkRequest(trace, writeStep)) {
    const { actor: id = -1, sender = -1, isRequest } = trace.steps[step] ?? {}
    const actor = trace.actors[id]
    // An interception has no actor.
    if (actor === undefined) continue
    if (!RELAY_COMPONENTS.has(actor.component) && !RELAY_MACHINES.has(actor.machine)) return step
    // Admission charges a quota on its own, and the client whose request needs the quota writes nothing to it.
    if (actor.machine === 'quota-evaluator') return step
    earliest = step
    // The API server also writes on its own, for example its Endpoints. The timeout of a handler is no such decision.
    const isOwnTimer = sender === id && actor.component === 'kube-apiserver' && !HANDLER_MACHINES.has(actor.machine)
    if (isOwnTimer || (isRequest && sender < 0)) break
  }
  return earliest
}

/** The `patch` and `request` methods of the simulated kubectl send no User-Agent. */
function getClientName(trace: ClusterTrace, step: number): string {
  const { client, event = {} } = trace.getDetails(step)
  const { userAgent = 'kubectl' } = event as Partial<ApiRequest>
  return client ?? (userAgent.split(/[/ ]/)[0] || 'external client')
}

/** Returns when a change took effect, and who decided on it. */
function attribute(trace: ClusterTrace, step: number, decisionStep: number) {
  const { actor = -1, sender = -1, isRequest } = trace.steps[decisionStep] ?? {}
  const { component = '', host = '' } = trace.actors[actor] ?? {}
  const isExternal = isRequest && sender < 0
  const writer = isExternal ? { component: getClientName(trace, decisionStep), host: '' } : { component, host }
  return { step, atMs: trace.getTimeMs(step), decisionStep, ...writer }
}
