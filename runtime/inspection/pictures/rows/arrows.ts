/**
 * Turns a group of like events, such as the creations of three pods, into one row of a sequence diagram. The diagram
 * has a vertical lane for each component, and a row takes one of three forms:
 *
 * - an arrow between two lanes: `create Pods web-A1, web-A2, web-A3`, from replicaset-controller to the API server;
 * - a note on one lane, for which `from` equals `to`: the exit of a container, on the lane of the container runtime;
 * - a banner across all lanes, for a command or a fault: `node-2 lost power`.
 *
 * This file chooses the form and the lanes, and words the banners. `sentences.ts` words the arrows and the notes.
 */

import { isContainerRuntimeName } from '#protocol/container-runtimes'
import { findWorkloadKey } from '../../application/workloads.ts'
import { getLeadership } from '../../summaries/component-status.ts'
import { formatFailedCommand, listCommandFailures } from '../../trace/command-failures.ts'
import { memoizeByTrace } from '../../trace/memoize.ts'
import { formatOutage, formatPeers, formatScaleDown, isRecovery } from '../../trace/outages.ts'
import { type ClusterTrace, findAtStep } from '../../trace/trace.ts'
import { API_SERVER, type LaneResolver, USER_LANES } from './lanes.ts'
import { shortenNames } from './names.ts'
import { describeGroup, formatName, formatObjects } from './sentences.ts'
import { getFamily, getName, getResource, isAboutPod, isAboutSlice } from './subjects.ts'
import type { EventGroup, Row, SequenceEvent } from './types.ts'
import { MIN_WAIT_MS } from './waits.ts'

const CONTAINER_TOPICS = new Set<SequenceEvent['topic']>(['start', 'hook', 'signal', 'probe', 'exit', 'overload'])
/** Each replica has its own objects of these resources. */
const REPLICA_RESOURCES = new Set([
  'pods',
  'persistentvolumeclaims',
  'persistentvolumes',
  'volumeattachments.storage.k8s.io',
  'jobs.batch',
])

/** Returns the row for a group. The first event of the group gives the row its time and its lanes. */
export function toRow(trace: ClusterTrace, group: EventGroup, getLane: LaneResolver): Row {
  const [first] = group
  const { step, atMs, kind, topic } = first
  if (kind === 'command' || kind === 'fault') return toBanner(trace, group, kind)
  // A back-off is a failure even after an exit code of 0.
  const isFailure = group.some((event) => event.isFailure) || topic === 'back-off'
  return {
    step,
    atMs,
    ...getEnds(trace, first, getLane),
    ...describeGroup(trace, group),
    ...(isFailure && { isFailure }),
    ...(group.length > 1 && { steps: group.map((event) => event.step) }),
    facts: toFacts(trace, group),
  }
}

/**
 * Returns the lanes that an event's arrow connects, or the same lane twice for a note. If the note is not on the lane
 * of the event's own component, `onBehalfOf` names that lane, so that a filter for the component still finds the row.
 */
export function getEnds(
  trace: ClusterTrace,
  event: SequenceEvent,
  getLane: LaneResolver,
): Pick<Row, 'from' | 'to' | 'onBehalfOf'> {
  const lane = getLane(event)
  const runtime = getLane(getRuntimesByHost(trace).get(event.host) ?? event)
  const arrowToRuntime = { from: lane, to: runtime }
  const noteOnRuntime = { from: runtime, to: runtime, onBehalfOf: lane }
  // The API server has made this write itself, while it served a request of the component.
  if (event.isSideEffect) return { from: API_SERVER, to: API_SERVER, onBehalfOf: lane }
  // A restore of etcd changes objects without a request.
  if (event.revision?.isRestored) return { from: lane, to: lane }
  switch (event.topic) {
    case 'request':
      return { from: lane, to: API_SERVER }
    case 'rejection':
      return { from: API_SERVER, to: lane }
    case 'cri':
    case 'start':
      return arrowToRuntime
    case 'signal':
      // The runtime sends SIGKILL by itself when the grace period ends.
      return event.isFailure ? noteOnRuntime : arrowToRuntime
    case 'exit':
    case 'pull':
    case 'overload':
      return noteOnRuntime
    default:
      return { from: lane, to: event.kind === 'write' ? API_SERVER : lane }
  }
}

/** Returns the row for a command, a fault, or the recovery from a fault. */
function toBanner(trace: ClusterTrace, group: EventGroup, kind: 'command' | 'fault'): Row {
  const [first] = group
  const { step, atMs, outage } = first
  // A banner spans all lanes, but every row must name two.
  const position = { step, atMs, from: API_SERVER, to: API_SERVER }
  // The trace has the planned removal of a node as a fault, but nothing has gone wrong.
  if (first.isScaleDown && outage) return { ...position, kind: 'command', label: formatScaleDown(outage) }

  const label = formatBannerLabel(trace, group)
  const row: Row = { ...position, kind: isRecovery(first) ? 'recovery' : kind, label }
  if (first.isLoad) return { ...row, label: label.replace('load', 'the test sets the load of') }
  if (kind === 'command') return row

  const etcdLoss = row.kind === 'fault' && describeEtcdLoss(trace, group)
  // The sentence of an event without an outage begins with `fault:`, which is wrong for a repair or for a new host.
  const isRepair = row.kind === 'recovery' && outage === undefined
  const ownLabel = isRepair ? first.label : label
  const text = shortenNames(trace, describeFaultEnd(trace, first) ?? ownLabel)
  return { ...row, label: etcdLoss ? `${text}: ${etcdLoss}` : text }
}

/** Isolating a host cuts one link for each peer. One label has them all: `node-1 was partitioned from all other hosts`. */
function formatBannerLabel(trace: ClusterTrace, group: EventGroup): string {
  const [{ outage, sentence, step }] = group
  if (group.length === 1 || outage === undefined) return sentence
  const peers = formatPeers(group, findAtStep(trace.topologies, step)?.hosts)
  return formatOutage({ ...outage, hosts: outage.hosts.with(1, peers) })
}

/** If the event ends a fault, names that fault in the words with which it started. */
function describeFaultEnd({ faults }: ClusterTrace, { endedFaultId }: SequenceEvent): string | undefined {
  const period = faults.findLast((fault) => fault.id === endedFaultId && fault.period)?.period
  return period && `the fault is over: ${period.text}`
}

/** Says that a fault has cost etcd its quorum or its leader. No object changes, so no other row would show that. */
function describeEtcdLoss(trace: ClusterTrace, group: EventGroup): string | undefined {
  const [first] = group
  const before = getLeadership(trace, 'etcd', first.step - 1)
  const { lostQuorum, leaders } = getLeadership(trace, 'etcd', (group.at(-1) ?? first).step)
  const wasAlreadyLost = before.lostQuorum !== undefined
  const hasLostOnlyMember = lostQuorum?.voters === 1
  if (wasAlreadyLost || hasLostOnlyMember) return undefined
  if (lostQuorum !== undefined)
    return `etcd has lost its quorum, with ${lostQuorum.available} of ${lostQuorum.voters} members available`
  const hasLostLeader = before.leaders.length > 0 && leaders.length === 0
  return hasLostLeader ? 'etcd has lost its leader' : undefined
}

/**
 * Returns the rows that replace `row` if it is the banner of a command that fails. A command that fails at once has its
 * banner marked as failed. A later failure gets a second banner, below the rows that lead to the failure.
 */
export function addCommandFailure(trace: ClusterTrace, row: Row): Row[] {
  const failure = row.kind === 'command' ? getCommandFailures(trace).get(row.step) : undefined
  if (failure === undefined) return [row]
  const sublabel = shortenNames(trace, failure.error)
  const failed = { ...row, ...(sublabel && { sublabel }), label: formatFailedCommand(row.label), isFailure: true }
  const atMs = trace.getTimeMs(failure.end)
  const failsAtOnce = atMs - row.atMs < MIN_WAIT_MS
  return failsAtOnce ? [failed] : [row, { ...failed, step: failure.end, atMs }]
}

/**
 * Returns the data by which later stages recognize rows that repeat, and fold them. The facts are not drawn. For
 * example, the rows that scale one ReplicaSet from 1 to 2 and from 2 to 3 have the same `shape`.
 */
function toFacts(trace: ClusterTrace, group: EventGroup): NonNullable<Row['facts']> {
  const [first] = group
  const { topic, container, endpointIps, isBinding, label } = first
  const family = getFamily(trace, first)
  const count = first.scale ?? first.readyCount
  // Of a change of a count, only the direction matters. The label of a binding names a node, so it is not compared.
  const action = count === undefined ? (isBinding ?? label) : Math.sign(count.after - count.before)
  const losesLastEndpoint = isAboutSlice(first) && group.at(-1)?.readyCount?.after === 0
  const leavesNoEndpoints = endpointIps?.length === 0 || losesLastEndpoint
  // What a user does to one pod never stands for what they do to another. A drain evicts all pods alike.
  const isEviction = first.isEviction || first.verb === 'evict'
  const scope = USER_LANES.includes(first.component) && !isEviction ? first.key : family
  return {
    family,
    workload: findCronJobKey(trace, first) ?? (isAboutPod(first) ? family : undefined),
    shape: [scope, topic, container, action, leavesNoEndpoints].join(),
    subjects: REPLICA_RESOURCES.has(getResource(first))
      ? group.map((event) => shortenNames(trace, getName(event)))
      : [],
    isAboutPod: isAboutPod(first),
    isPodReady: isAboutPod(first) && label === 'Ready=True',
    isPull: first.call === 'PullImage',
    result: describeResult(trace, group.at(-1) ?? first),
    isAboutContainer: isAboutContainer(first),
  }
}

/** Each run of a CronJob has a Job of its own, and so its pods are a new family. */
function findCronJobKey(trace: ClusterTrace, { key, step }: SequenceEvent): string | undefined {
  const workloadKey = findWorkloadKey(trace, key, step)
  return workloadKey !== key && workloadKey.startsWith('cronjobs.batch/') ? workloadKey : undefined
}

/** Words the count or state that an event leaves behind, such as `ReplicaSet web-B scaled to 3`. */
function describeResult(trace: ClusterTrace, event: SequenceEvent): string | undefined {
  if (event.scale !== undefined) return `${formatObjects(trace, [event])} scaled to ${event.scale.after}`
  if (event.isEviction && event.isSideEffect) return `${formatName(trace, event)} evicted`
  if (event.readyCount === undefined) return undefined
  if (isAboutSlice(event)) return `${event.label} ${formatName(trace, event)}`
  return `${formatObjects(trace, [event])} reported as ${event.label}`
}

export const isAboutContainer = ({ topic }: SequenceEvent): boolean => CONTAINER_TOPICS.has(topic)

/** Returns the failed commands of a trace, by the step at which each started. */
const getCommandFailures = memoizeByTrace(
  (trace) => new Map(listCommandFailures(trace).map((failure) => [failure.start, failure] as const)),
)

/** Returns the actor of the container runtime on each host. */
const getRuntimesByHost = memoizeByTrace(
  ({ actors }) =>
    new Map(actors.filter(({ component }) => isContainerRuntimeName(component)).map((actor) => [actor.host, actor])),
)
