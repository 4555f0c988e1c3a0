/** Turns changes into the rows of a sequence diagram. Like changes of replicas share a row. */
import { isContainerRuntimeName } from '#protocol/container-runtimes'
import { formatVirtualTime } from '#runtime/base/options/duration'
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import { truncateText } from '#runtime/diagrams/text'
import { findPodVersion, formatVersionSuffix } from '../application/pod-versions.ts'
import { findOrigin, formatObjectKey, listChanges } from '../changes/changes.ts'
import type { Change } from '../changes/types.ts'
import { collectCommandFailures, formatFailedCommand } from '../trace/command-failures.ts'
import { parseRevision } from '../trace/objects.ts'
import { formatOutage, getPartitionKey, isRecovery } from '../trace/outages.ts'
import type { ClusterTrace, TracedActivity } from '../trace/trace.ts'
import { listExternalCallRows } from './external-call-rows.ts'

/** A change, an activity, or a request whose outcome is drawn separately. */
export interface SequenceEvent extends Omit<Change, 'topic'> {
  readonly topic: Change['topic'] | TracedActivity['type'] | 'request'
  /** Whether the API server made the write while it served a request of `component`. */
  readonly isSideEffect?: boolean
}
type Group = [SequenceEvent, ...SequenceEvent[]]
/** Returns the lane of a component's replica on a host. */
export type LaneResolver = (replica: Pick<Change, 'component' | 'host'>) => string

export const CONTAINER_LANE = 'container'
/** What a kubelet does to a container, through the container runtime. */
const CONTAINER_TOPICS = new Set<SequenceEvent['topic']>(['start', 'hook', 'signal', 'probe'])
export const API_SERVER = 'kube-apiserver'
/** Changes that are further apart than this are not drawn as one event, or as an event and the reaction to it. */
const MAX_GAP_MS = 1_000
/** The requests of one batch take a few milliseconds each, which is not worth a time range. */
const MIN_TIME_RANGE_MS = 100
const MAX_LISTED_LABELS = 3
const MAX_TEXT_WIDTH_PX = 560

const isIntervention = ({ kind }: SequenceEvent): boolean => kind === 'command' || kind === 'fault'
const getResource = ({ key }: SequenceEvent): string => key.split('/')[0] ?? ''

/** Returns whether a change is a request to the API server, accepted or not. */
export const isApiRequest = ({ kind, topic }: SequenceEvent): boolean => kind === 'write' || topic === 'rejection'

/** Returns the write of another component to which a change is the prompt reaction. */
export function findWatchedWrite(trace: ClusterTrace, change: SequenceEvent): Change | undefined {
  const cause = listChanges(trace)[change.cause]
  if (cause?.kind !== 'write' || [cause.component, API_SERVER, 'kubectl'].includes(change.component)) return undefined
  // kube-proxy writes rules only for a watch event, even if it has to wait for `minSyncPeriod` first.
  if (change.topic === 'rules') return cause
  return change.atMs - cause.atMs <= MAX_GAP_MS ? cause : undefined
}

/** Returns the write that gets a watch arrow before the row of a change. A kubelet's work on a container has none. */
export const findWriteBehindRow = (trace: ClusterTrace, change: SequenceEvent): Change | undefined =>
  CONTAINER_TOPICS.has(change.topic) ? undefined : findWatchedWrite(trace, change)

/** Separates a request from its outcome if that is a rejection, or the several writes of an eviction. */
function splitRequests(trace: ClusterTrace, changes: readonly Change[]): SequenceEvent[] {
  const evictions = new Set(changes.flatMap(({ isEviction, decisionStep }) => (isEviction ? decisionStep : [])))
  return changes.flatMap((change): SequenceEvent[] => {
    const { kind, topic, label, verb = label, decisionStep: step } = change
    const isSideEffect = kind === 'write' && evictions.has(step)
    if (!isSideEffect && topic !== 'rejection') return [change]
    const outcome = isSideEffect ? { ...change, isSideEffect, isFailure: false } : change
    if (isSideEffect && !change.isEviction) return [outcome]
    const sent = { step, atMs: trace.getTimeMs(step), label: verb, reason: '', detail: '', isFailure: false }
    return [{ ...change, ...sent, topic: 'request' }, isSideEffect ? { ...outcome, label: 'delete' } : outcome]
  })
}

/** Lists the changes and the activities of a run, in order. */
export function listSequenceEvents(trace: ClusterTrace): SequenceEvent[] {
  const changes = listChanges(trace)
  const activities = trace.activities.map(({ type, detail, ...activity }, i): SequenceEvent => {
    const { step, key, label } = activity
    const { atMs = 0, actor = -1, sender = -1, cause = -1 } = trace.steps[step] ?? {}
    const { component = '', host = '' } = trace.actors[type === 'rules' ? sender : actor] ?? {}
    return {
      ...activity,
      id: changes.length + i,
      kind: 'action',
      topic: type,
      atMs,
      decisionStep: step,
      component: type === 'signal' ? 'kubelet' : component,
      host,
      objectName: formatObjectKey(trace, key),
      sentence: label,
      ...(detail && { reason: detail }),
      // The other activities continue what a kubelet has begun.
      cause: (type === 'rules' || type === 'scheduling' ? findOrigin(trace, cause)?.id : undefined) ?? -1,
      isBackground: false,
    }
  })
  const probeSteps = new Set(activities.flatMap(({ topic, step }) => (topic === 'probe' ? step : [])))
  const others = changes.filter(({ topic, step }) => topic !== 'probe' || !probeSteps.has(step))
  const latestActions = new Map<string, string>()
  // A kubelet finds at each sync that a back-off goes on.
  const isNew = ({ kind, topic, key, label }: SequenceEvent): boolean => {
    const isRepeated = topic === 'back-off' && latestActions.get(key) === label
    if (kind === 'action' && topic !== 'cri') latestActions.set(key, label)
    return !isRepeated
  }
  // A signal precedes the exit that it causes in the same step.
  const rank = ({ topic }: SequenceEvent): number => (topic === 'signal' ? 0 : 1)
  return [...splitRequests(trace, others), ...activities]
    .sort((a, b) => a.step - b.step || rank(a) - rank(b))
    .filter(isNew)
}

const findVersion = (trace: ClusterTrace, { key, step, podUid }: SequenceEvent): string | undefined =>
  findPodVersion(trace, key, step, podUid)

/** Changes with the same signature may share a row. */
function getSignature(trace: ClusterTrace, change: SequenceEvent, lane: string): string {
  const { key, topic, label, isFailure = false } = change
  const resource = getResource(change)
  if (isIntervention(change)) return getPartitionKey(change.outage, change.atMs) ?? `${change.id}`
  if (change.callee !== undefined) return `${change.id}`
  if (change.readyCount !== undefined) return [lane, key, isFailure].join()
  const first = trace.objects.get(key)?.[0]
  const owner = first && parseRevision(first)?.metadata.ownerReferences?.[0]?.uid
  const family = resource === 'nodes' ? '' : (owner ?? key)
  return [lane, resource, family, findVersion(trace, change), topic, change.isBinding ? '' : label].join()
}

/** Groups changes into rows, keeping each change after its cause and after earlier changes of the same object. */
function groupChanges(trace: ClusterTrace, changes: readonly SequenceEvent[], getLane: LaneResolver): Group[] {
  const groups: Group[] = []
  const rowsBySignature = new Map<string, number>()
  const rowsByChange = new Map<number, number>()
  const rowsByObject = new Map<string, number>()
  for (const change of changes) {
    const signature = getSignature(trace, change, getLane(change))
    if (isIntervention(change) && !rowsBySignature.has(signature)) rowsBySignature.clear()
    const candidate = rowsBySignature.get(signature) ?? -1
    const group = groups[candidate]
    const earliestRow = Math.max(rowsByChange.get(change.cause) ?? 0, rowsByObject.get(change.key) ?? 0)
    const canJoin = candidate >= earliestRow && change.atMs - (group?.at(-1)?.atMs ?? -Infinity) <= MAX_GAP_MS
    if (canJoin) group?.push(change)
    else groups.push([change])
    const row = canJoin ? candidate : groups.length - 1
    rowsBySignature.set(signature, row)
    rowsByChange.set(change.id, row)
    rowsByObject.set(change.key, row)
  }
  return groups
}

/** Returns the longest start that the texts share and that ends in `separator`. */
function findCommonPrefix([first = '', ...others]: readonly string[], separator: string): string {
  const parts = first.split(separator).slice(0, -1)
  const prefixes = parts.map((_, i) => parts.slice(0, i + 1).join(separator) + separator)
  return prefixes.findLast((prefix) => others.every((text) => text.startsWith(prefix))) ?? ''
}

/** For example `Pod web-5d4f-x2v4q` or `Pod web-5d4f-* ×3 (template B)`. The pods of a row have one template. */
function formatObjectNames(trace: ClusterTrace, changes: readonly SequenceEvent[]): string {
  const suffix = formatVersionSuffix(changes[0] && findVersion(trace, changes[0]))
  const names = [...new Set(changes.map(({ objectName }) => objectName.replace(' default/', ' ')))]
  if (names.length === 1) return names.join() + suffix
  return `${findCommonPrefix(names, '-') || findCommonPrefix(names, ' ')}* ×${names.length}${suffix}`
}

/** Gives the count before the first write, wherever it turned, and after the last, as in `3 → 2 → 4 ready endpoints`. */
export function formatCounts(group: readonly Pick<Change, 'label' | 'readyCount'>[]): string {
  const earlier: string[] = []
  let direction = 0
  for (const { before, after, desired } of group.flatMap(({ readyCount }) => readyCount ?? [])) {
    if (before === after || Math.sign(after - before) === direction) continue
    direction = Math.sign(after - before)
    earlier.push(desired === undefined ? `${before}` : `${before}/${desired}`)
  }
  return [...earlier, group.at(-1)?.label].join(' → ')
}

/** For example `bind to node-1, node-2` for several objects, and `0/3 → 3/3 ready` for one. */
function formatLabels(group: Group): string {
  if (group[0].readyCount !== undefined) return formatCounts(group)
  const labels = [...new Set(group.map(({ label }) => label))]
  if (labels.length === 1) return labels.join()
  const prefix = findCommonPrefix(labels, ' ')
  const endings = labels.map((label) => label.slice(prefix.length)).sort()
  const more = endings.length > MAX_LISTED_LABELS ? ` and ${endings.length - MAX_LISTED_LABELS} more` : ''
  return prefix + endings.slice(0, MAX_LISTED_LABELS).join(', ') + more
}

/** Says when the last change of a row happened, if that is noticeably later than the time of the row. */
export function formatRowEnd(group: readonly Pick<Change, 'atMs'>[]): string | undefined {
  const startMs = group[0]?.atMs ?? 0
  const endMs = group.at(-1)?.atMs ?? 0
  return endMs - startMs < MIN_TIME_RANGE_MS ? undefined : `last at ${formatVirtualTime(endMs)}`
}

function markFailedCommand(row: SequenceMessage, error: string | undefined): SequenceMessage {
  if (row.kind !== 'command' || error === undefined) return row
  const details = error && { sublabel: truncateText(error, MAX_TEXT_WIDTH_PX) }
  return { ...row, ...details, label: formatFailedCommand(row.label), isFailure: true }
}

/** @param runtime The lane of the container runtime, if the row shows it. */
function getEnds(event: SequenceEvent, lane: string, runtime?: string): Pick<SequenceMessage, 'from' | 'to'> {
  if (runtime !== undefined) {
    if (event.topic === 'cri') return { from: lane, to: runtime }
    if (event.topic === 'pull') return { from: runtime, to: lane }
    if (event.topic === 'start') return { from: runtime, to: CONTAINER_LANE }
  }
  if (event.isSideEffect) return { from: API_SERVER, to: API_SERVER }
  if (event.topic === 'rejection') return { from: API_SERVER, to: lane }
  if (event.topic === 'overload') return { from: CONTAINER_LANE, to: CONTAINER_LANE }
  if (event.topic === 'exit') return { from: CONTAINER_LANE, to: lane }
  if (CONTAINER_TOPICS.has(event.topic)) return { from: lane, to: CONTAINER_LANE }
  return { from: lane, to: event.topic === 'request' || isApiRequest(event) ? API_SERVER : lane }
}

function toRow(trace: ClusterTrace, group: Group, lane: string, runtime?: string): SequenceMessage {
  const [first] = group
  const { step, atMs, kind, reason, outage } = first
  if (kind === 'command' || kind === 'fault') {
    const links = group.length > 1 && outage && { ...outage, hosts: outage.hosts.with(1, `${group.length} hosts`) }
    const label = truncateText(links ? formatOutage(links) : first.sentence, 1.5 * MAX_TEXT_WIDTH_PX)
    return { step, atMs, from: API_SERVER, to: API_SERVER, kind: isRecovery(first) ? 'recovery' : kind, label }
  }
  // A write has succeeded, even if it reports a problem. A back-off is a failure even after an exit code of 0.
  const isFailure = kind !== 'write' && (first.isFailure || first.topic === 'back-off')
  const sharesReason = group.every((change) => change.reason === reason)
  const details = [formatRowEnd(group), sharesReason && reason, ...new Set(group.map(({ detail }) => detail))]
    .filter(Boolean)
    .join('; ')
  const ends = getEnds(first, lane, runtime)
  // The runtime is drawn for only one pod, whose name would just widen the picture.
  const names = ends.from === runtime || ends.to === runtime ? '' : formatObjectNames(trace, group)
  const sublabel = [names, details].filter(Boolean).join(': ')
  return {
    step,
    atMs,
    ...ends,
    // A note can be wider than its lane, so it names its component.
    label: truncateText(`${ends.from === ends.to ? `${ends.from}: ` : ''}${formatLabels(group)}`, MAX_TEXT_WIDTH_PX),
    ...(sublabel && { sublabel: truncateText(sublabel, MAX_TEXT_WIDTH_PX) }),
    ...(first.isSideEffect && { onBehalfOf: lane }),
    ...(isFailure && { isFailure: true }),
  }
}

/** Returns the rows of a change with the parts that etcd and the container runtime have in it. */
function toDetailedRows(trace: ClusterTrace, group: Group, getLane: LaneResolver): SequenceMessage[] {
  const { step, atMs, host, revision, topic, isFailure } = group[0]
  // As with every other call, a successful response has no row.
  if (topic === 'pull' && !isFailure) return []
  const runtime = trace.actors.find((actor) => actor.host === host && isContainerRuntimeName(actor.component))
  const row = toRow(trace, group, getLane(group[0]), runtime && getLane(runtime))
  const member = trace.actors[trace.steps[revision?.cause ?? -1]?.actor ?? -1]
  if (member === undefined) return [row]
  return [row, { step, atMs, from: API_SERVER, to: getLane(member), label: revision?.json ? 'store' : 'delete' }]
}

/**
 * A watch event precedes a component's first reaction to a write that is among `changes`.
 *
 * @param detailed The changes that are drawn with etcd and the container runtime.
 */
export function listChangeRows(
  trace: ClusterTrace,
  changes: readonly SequenceEvent[],
  getLane: LaneResolver,
  detailed: ReadonlySet<SequenceEvent> = new Set(),
): SequenceMessage[] {
  const shown = changes.filter((change) => change.topic !== 'cri' || detailed.has(change))
  const groups = groupChanges(trace, shown, getLane)
  const groupsByChange = new Map(groups.flatMap((group) => group.map((change) => [change.id, group] as const)))
  const delivered = new Set<string>()
  const rows = groups.flatMap((group): SequenceMessage[] => {
    const { step, atMs, callee } = group[0]
    const lane = getLane(group[0])
    const ownRows: SequenceMessage[] = []
    if (detailed.has(group[0])) ownRows.push(...toDetailedRows(trace, group, getLane))
    else if (callee === undefined) ownRows.push(toRow(trace, group, lane))
    const write = findWriteBehindRow(trace, group[0])
    const watched = write && groupsByChange.get(write.id)
    const delivery = `${lane} ${watched?.[0]?.id}`
    if (watched === undefined || delivered.has(delivery)) return ownRows
    delivered.add(delivery)
    const sublabel = formatObjectNames(trace, watched)
    return [{ step, atMs, from: API_SERVER, to: lane, kind: 'watch', label: 'watch', sublabel }, ...ownRows]
  })
  const calls = changes.filter((change): change is Change => change.callee !== undefined)
  const { requests, responses } = listExternalCallRows(trace, calls)
  const failures = collectCommandFailures(trace)
  const marked = rows.map((row) => markFailedCommand(row, failures.get(row.step)))
  // Within a step, a controller receives a response or a watch event before it makes the next call.
  return [...responses, ...marked, ...requests].sort((a, b) => a.step - b.step)
}
