/**
 * The part of `cluster.why` for an object that is waiting for something. A blocker is one present reason for that, such
 * as `Unschedulable`. This file phrases the question, such as "Why is Node node-1 not drained?", and adds the history,
 * which is the recorded changes that have led to the blockers. Start with `diagnoseWithHistory`.
 */

import { type ApiObject, isTerminating, type Node, type Pod } from '#protocol/objects'
import type { Blocker, BlockerReason } from '#runtime/cluster-state/diagnosis/blocker'
import { diagnose, diagnoseEviction } from '#runtime/cluster-state/diagnosis/diagnose'
import { askAboutPodStatus, describePodState } from '#runtime/cluster-state/queries/pod-state'
import { isReady } from '#runtime/cluster-state/queries/views'
import { WORKLOAD_RESOURCES } from '#runtime/cluster-state/queries/workloads'
import type { Change } from '../changes/types.ts'
import { attachHistory } from './history.ts'
import { findRejectedWrite } from './rejections.ts'
import {
  CONTROLLER_MANAGER,
  type Diagnosis,
  type History,
  isIntent,
  isWatchEvent,
  mergeHistories,
  type TraceSnapshot,
} from './trace-snapshot.ts'
import { findFrozenReflector, findHeldWatchEvent, isDelivered } from './watches.ts'

/** The reasons for which a workload is idle because its spec asks for that. */
const INTENDED_REASONS = new Set<BlockerReason>(['Suspended', 'NoMatchingNode', 'OnDelete'])

const ask = (question: string, history: History | undefined): Diagnosis | undefined =>
  history && { question, ...history }
const isFailedEviction = ({ verb, isFailure }: Change): boolean => verb === 'evict' && isFailure === true

/** Returns undefined if the object is not waiting for anything. */
export function diagnoseWithHistory(snapshot: TraceSnapshot, object: ApiObject): Diagnosis | undefined {
  const diagnosis = diagnoseByResource(snapshot, object)
  if (diagnosis === undefined) return undefined
  const changes = diagnosis.changes.filter((change) => change !== undefined)
  // The object may also wait because a fault holds up a request or a watch event, or because a write is rejected.
  const request = snapshot.findInterception(snapshot.getKey(object), changes)
  const { awaited = [] } = diagnosis
  const heldEvent = findHeldWatchEvent(snapshot, awaited) ?? findFrozenReflector(snapshot, awaited)
  const rejection = findRejectedWrite(snapshot, snapshot.getKey(object), changes)
  return { ...diagnosis, changes: [...changes, request, heldEvent, rejection], isAboutPresent: true }
}

function diagnoseByResource(snapshot: TraceSnapshot, object: ApiObject): Diagnosis | undefined {
  const [resource = ''] = snapshot.getKey(object).split('/')
  if (resource === 'nodes' && !isTerminating(object)) return diagnoseNode(snapshot, object as Node)
  const blockers = diagnose(snapshot, object)
  const [first] = blockers
  const history = attachHistory(snapshot, blockers)
  const isWorkload = WORKLOAD_RESOURCES.includes(resource)
  if (first !== undefined && first.reason !== 'Detail' && first.reason !== 'NotReady') {
    const isIntended = isWorkload && INTENDED_REASONS.has(first.reason)
    return { question: askAbout(snapshot, first), ...history, isIntended }
  }
  const hasOwnRules = isWorkload || resource === 'services' || resource === 'persistentvolumeclaims'
  return hasOwnRules ? undefined : diagnoseOther(snapshot, object, history)
}

function askAbout(snapshot: TraceSnapshot, { object, reason, message }: Blocker): string {
  const name = snapshot.getName(object)
  if (reason === 'Terminating') return `Why was ${name} deleted?`
  if (reason === 'Paused' || reason === 'OnDelete') return `Why is ${name} not rolled out?`
  if (reason === 'NoMatchingNode') return `Why does ${name} have no pods?`
  const goal = object.kind === 'Job' ? 'complete' : 'ready'
  switch (object.kind) {
    case 'Pod':
      return askAboutPodStatus(name, describePodState(object as Pod).status)
    case 'Service':
      if (reason === 'WrongTargetPort') return `Why does ${name} not reach its pods?`
      return `Why does ${name} have no ${reason === 'NoLoadBalancer' ? 'external address' : 'ready endpoints'}?`
    case 'CronJob':
      return `Why does ${name} skip runs?`
    case 'PodDisruptionBudget':
      return `Why does ${name} allow no disruptions?`
    case 'PersistentVolumeClaim':
      return `Why is ${name} not bound?`
    default:
      return `Why is ${name} not ${goal}${reason === 'Suspended' ? '' : ` (${message.replace(`${name}: `, '')})`}?`
  }
}

function diagnoseNode(snapshot: TraceSnapshot, node: Node): Diagnosis | undefined {
  const { name = '' } = node.metadata
  const outage = snapshot.findNodeOutage(name)
  const drain = node.spec?.unschedulable ? traceDrain(snapshot, node) : undefined
  if (drain !== undefined) return ask(`Why is Node ${name} not drained?`, drain)
  if (!isReady(node)) return ask(`Why is Node ${name} not ready?`, outage)
  const notes = [
    `Node ${name} is still reported as Ready, because Kubernetes has not yet noticed that its heartbeats or its container runtime have stopped`,
  ]
  return ask(
    `Why is Node ${name} still ready?`,
    outage && mergeHistories(outage, snapshot.blameControlPlane(CONTROLLER_MANAGER), { notes }),
  )
}

/** A drain waits for the pods that it could not evict, and for those that are terminating, whoever deleted them. */
function traceDrain(snapshot: TraceSnapshot, node: Node): History | undefined {
  const cordon = snapshot.findChange(node, ({ isUnschedulable }) => isUnschedulable === true)
  const pods = snapshot.list('pods').filter(({ spec }) => spec.nodeName === node.metadata.name)
  for (const pod of pods.filter((each) => !isTerminating(each))) {
    const attempt = snapshot.findChange(pod, isFailedEviction)
    if (attempt === undefined || attempt.id < (cordon?.id ?? -1)) continue
    const budgets = attempt.topic === 'rejection' ? diagnoseEviction(snapshot, pod) : []
    return mergeHistories({ changes: [cordon, attempt] }, attachHistory(snapshot, budgets))
  }
  const terminating = pods.find(isTerminating)
  return terminating && mergeHistories({ changes: [cordon] }, attachHistory(snapshot, diagnose(snapshot, terminating)))
}

const isHarmlessWatchEvent = (snapshot: TraceSnapshot, change: Change): boolean =>
  isWatchEvent(change) && isDelivered(snapshot, change)

/** Returns a history if the last thing that a change has led to is a request or call that failed. */
function findFailedAttempt(snapshot: TraceSnapshot, change: Change | undefined): History | undefined {
  const effects = change === undefined ? [] : snapshot.listEffects([change])
  const last = effects.findLast((each) => !each.isBackground && !isHarmlessWatchEvent(snapshot, each))
  if (last === undefined || (last.verb === undefined && last.topic !== 'call')) return undefined
  const outages = last.callee === undefined ? [] : snapshot.findOutages([last.callee])
  return last.isFailure || outages.length > 0 ? { changes: [...outages, last], notes: [] } : undefined
}

/** For any other kind, including custom resources: a false Ready condition, a failed attempt or a recent Warning. */
function diagnoseOther(snapshot: TraceSnapshot, object: ApiObject, warnings: History): Diagnosis | undefined {
  const name = snapshot.getName(object)
  const readiness = snapshot.findChange(object, ({ topic }) => topic === 'readiness')
  const attempt = findFailedAttempt(snapshot, snapshot.findChange(object, isIntent))
  if (readiness?.isFailure)
    return ask(`Why is ${name} not ready?`, mergeHistories({ changes: [readiness] }, warnings, attempt))
  if (warnings.notes.length === 0 && attempt === undefined) return undefined
  const changes = [snapshot.findChange(object)]
  return ask(`Why is ${name} not making progress?`, mergeHistories({ changes }, warnings, attempt))
}
