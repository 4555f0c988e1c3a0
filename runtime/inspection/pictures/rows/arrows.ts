/** Turns a group of events into an arrow, a note on one lane, or a banner across all. */
import { isContainerRuntimeName } from '#protocol/container-runtimes'
import { getLeadership } from '../../summaries/component-status.ts'
import { formatFailedCommand, listCommandFailures } from '../../trace/command-failures.ts'
import { memoizeByTrace } from '../../trace/memoize.ts'
import { formatOutage, formatScaleDown, isRecovery } from '../../trace/outages.ts'
import type { ClusterTrace } from '../../trace/trace.ts'
import { API_SERVER, type LaneResolver, USER_LANES } from './lanes.ts'
import { shortenNames } from './names.ts'
import { describeGroup, formatName, formatObjects } from './sentences.ts'
import { getFamily, getName, getResource, isAboutPod, isAboutSlice, isLoadCommand } from './subjects.ts'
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

const getCommandFailures = memoizeByTrace(
  (trace) => new Map(listCommandFailures(trace).map((failure) => [failure.start, failure] as const)),
)
const getRuntimesByHost = memoizeByTrace(
  ({ actors }) =>
    new Map(actors.filter(({ component }) => isContainerRuntimeName(component)).map((actor) => [actor.host, actor])),
)

export const isAboutContainer = ({ topic }: SequenceEvent): boolean => CONTAINER_TOPICS.has(topic)

export function getEnds(
  trace: ClusterTrace,
  event: SequenceEvent,
  getLane: LaneResolver,
): Pick<Row, 'from' | 'to' | 'onBehalfOf'> {
  const lane = getLane(event)
  const runtime = getLane(getRuntimesByHost(trace).get(event.host) ?? event)
  const callOfRuntime = { from: lane, to: runtime }
  const noteOnRuntime = { from: runtime, to: runtime, onBehalfOf: lane }
  if (event.isSideEffect) return { from: API_SERVER, to: API_SERVER, onBehalfOf: lane }
  // A restore changes objects without a request.
  if (event.revision?.isRestored) return { from: lane, to: lane }
  switch (event.topic) {
    case 'request':
      return { from: lane, to: API_SERVER }
    case 'rejection':
      return { from: API_SERVER, to: lane }
    case 'cri':
    case 'start':
      return callOfRuntime
    case 'signal':
      // The runtime sends SIGKILL by itself when the grace period ends.
      return event.isFailure ? noteOnRuntime : callOfRuntime
    case 'exit':
    case 'pull':
    case 'overload':
      return noteOnRuntime
    default:
      return { from: lane, to: event.kind === 'write' ? API_SERVER : lane }
  }
}

function describeResult(trace: ClusterTrace, event: SequenceEvent): string | undefined {
  if (event.scale !== undefined) return `${formatObjects(trace, [event])} scaled to ${event.scale.after}`
  if (event.readyCount === undefined) return undefined
  if (isAboutSlice(event)) return `${event.label} ${formatName(trace, event)}`
  return `${formatObjects(trace, [event])} at ${event.label}`
}

function toFacts(trace: ClusterTrace, group: EventGroup): NonNullable<Row['facts']> {
  const [first] = group
  const { topic, container, endpointIps, isBinding, label } = first
  const family = getFamily(trace, first)
  const count = first.scale ?? first.readyCount
  const action = count === undefined ? (isBinding ?? label) : Math.sign(count.after - count.before)
  const losesLastEndpoint = isAboutSlice(first) && group.at(-1)?.readyCount?.after === 0
  // What a user does to one pod never stands for what they do to another.
  const scope = USER_LANES.includes(first.component) ? first.key : family
  return {
    family,
    shape: [scope, topic, container, action, endpointIps?.length === 0 || losesLastEndpoint].join(),
    subjects: REPLICA_RESOURCES.has(getResource(first))
      ? group.map((event) => shortenNames(trace, getName(event)))
      : [],
    isAboutPod: isAboutPod(first),
    isPull: first.call === 'PullImage',
    result: describeResult(trace, group.at(-1) ?? first),
    isAboutContainer: isAboutContainer(first),
  }
}

/** Says that a fault has cost etcd its quorum or its leader, which no change would show. */
function describeEtcdLoss(trace: ClusterTrace, group: EventGroup): string | undefined {
  const [first] = group
  const before = getLeadership(trace, 'etcd', first.step - 1)
  const { lostQuorum, leaders } = getLeadership(trace, 'etcd', (group.at(-1) ?? first).step)
  if (before.lostQuorum !== undefined || lostQuorum?.voters === 1) return undefined
  if (lostQuorum !== undefined)
    return `etcd has lost its quorum, with ${lostQuorum.available} of ${lostQuorum.voters} members available`
  return before.leaders.length > 0 && leaders.length === 0 ? 'etcd has lost its leader' : undefined
}

function describeFaultEnd({ faults }: ClusterTrace, { endedFaultId }: SequenceEvent): string | undefined {
  const period = faults.findLast((fault) => fault.id === endedFaultId && fault.period)?.period
  return period && `the fault is over: ${period.text}`
}

function toBanner(trace: ClusterTrace, group: EventGroup, kind: 'command' | 'fault'): Row {
  const [first] = group
  const { step, atMs, outage } = first
  if (first.isScaleDown && outage)
    return { step, atMs, from: API_SERVER, to: API_SERVER, kind: 'command', label: formatScaleDown(outage) }
  const links = group.length > 1 && outage && { ...outage, hosts: outage.hosts.with(1, `${group.length} hosts`) }
  const label = links ? formatOutage(links) : first.sentence
  const row: Row = { step, atMs, from: API_SERVER, to: API_SERVER, kind: isRecovery(first) ? 'recovery' : kind, label }
  if (isLoadCommand(first)) return { ...row, label: label.replace('load', 'the test sets the load of') }
  if (kind === 'command') return row
  const loss = row.kind === 'fault' && describeEtcdLoss(trace, group)
  // A repair, or the addition of a host, is not to be called a fault.
  const isRepair = row.kind === 'recovery' && outage === undefined
  const fault = shortenNames(trace, describeFaultEnd(trace, first) ?? (isRepair ? first.label : label))
  return { ...row, label: loss ? `${fault}: ${loss}` : fault }
}

/** Marks a command that fails at once. A later failure gets a second banner, below the rows that lead to it. */
export function addCommandFailure(trace: ClusterTrace, row: Row): Row[] {
  const failure = row.kind === 'command' ? getCommandFailures(trace).get(row.step) : undefined
  if (failure === undefined) return [row]
  const sublabel = shortenNames(trace, failure.error)
  const failed = { ...row, ...(sublabel && { sublabel }), label: formatFailedCommand(row.label), isFailure: true }
  const atMs = trace.getTimeMs(failure.end)
  return atMs - row.atMs < MIN_WAIT_MS ? [failed] : [row, { ...failed, step: failure.end, atMs }]
}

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
