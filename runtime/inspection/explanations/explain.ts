/**
 * Answers why something happened to an object, or why it is not happening. For example, `cluster.why('pod/api')` may
 * give these lines, each with its time:
 *
 * ```text
 * Why was Pod default/api deleted?
 *   node-2 lost power
 *   node-lifecycle-controller set Node node-2 to Ready=Unknown: no heartbeat for 50s
 *   …
 *   the pod is still Terminating: the kubelet on node-2 cannot confirm that its containers have stopped
 * ```
 *
 * An explanation is made in two stages. The first produces a `Diagnosis`: the question, the changes to blame, and notes
 * about the present. Then `render` follows those changes back through their causes, and keeps the most important lines.
 */

import { formatSimulatedTime } from '#actor-model/options/duration'
import type { ApiObject, Node, Pod, Service } from '#protocol/objects'
import { describeFailedRemoval, describeScaleDown } from '#runtime/cluster-state/diagnosis/cluster-autoscaler'
import { describeUndeclaredPorts } from '#runtime/cluster-state/diagnosis/workloads'
import { getRole } from '#runtime/cluster-state/names/component-name'
import { askAboutPodStatus, describePodState } from '#runtime/cluster-state/queries/pod-state'
import { findOrigin, formatObjectKey, listChanges } from '../changes/changes.ts'
import type { Change, Explanation, ExplanationLine } from '../changes/types.ts'
import { findNamedActor, rejectMisspeltComponent } from '../trace/component-actor.ts'
import { resolveObjectKey } from '../trace/object-reference.ts'
import { parseRevision } from '../trace/objects.ts'
import { getStateLabel } from '../trace/state-names.ts'
import { type ClusterTrace, findAtStep, findLastAtMost } from '../trace/trace.ts'
import { diagnoseWithHistory } from './blockers.ts'
import { describeBlockedAutoscalers, describeSlowdown } from './capacity.ts'
import { diagnoseAutoscaledNode } from './cluster-autoscaler.ts'
import { findCauseBeforeDelay } from './delays.ts'
import { addEtcdCauses, blameEtcdAlarm, blameStaleCaches, findRestoredVersion } from './etcd.ts'
import { listFaultsAt } from './faults.ts'
import { listInputEdits, listPossibleCauses } from './inputs.ts'
import { findLastRestart, findUnnoticedPowerLoss, listOverloads } from './pods.ts'
import { findRejectedWrite } from './rejections.ts'
import { findFailedCall } from './request-causes.ts'
import { formatReason } from './settings.ts'
import { type Diagnosis, isWatchEvent, TraceSnapshot } from './trace-snapshot.ts'

const MAX_LINES = 12
const MAX_LINE_LENGTH = 400

/**
 * Explains the state of an object at a step: what keeps it from its goal or, if nothing does, how it got there.
 *
 * @param reference `deployment/web`, `shop/deployment/web`, an object key, a component or the address of an actor.
 * @param step Default: the last one.
 * @throws {UsageError} When the run has no such object; names the nearest one.
 */
export function explainObject(trace: ClusterTrace, reference: string, step = Infinity): Explanation {
  const snapshot = new TraceSnapshot(trace, step)
  const actor = findNamedActor(trace, reference, snapshot.step)
  if (actor >= 0) return render(snapshot, '', diagnoseActor(snapshot, actor))
  rejectMisspeltComponent(trace, reference)
  const key = resolveObjectKey(trace, reference)
  const object = snapshot.read(key)
  const diagnosis = (object && diagnosePresent(snapshot, object)) ?? diagnosePast(snapshot, key)
  return render(snapshot, key, addEtcdCauses(snapshot, key, addCapacityNotes(snapshot, object, diagnosis)))
}

/**
 * Explains one change by its causes.
 *
 * @param key The object whose name is shortened in the lines, for example to `the pod`.
 */
export function explainChange(trace: ClusterTrace, change: Change, key = change.key): Explanation {
  const snapshot = new TraceSnapshot(trace, change.step)
  // A removal only completes a deletion, which may have had quite another cause.
  const deletion = change.topic === 'removal' ? snapshot.findDeletion(change.key) : undefined
  return render(snapshot, key, { question: askAbout(change), changes: [deletion, change], notes: [] })
}

/** Explains what is wrong with the first of the objects that is gone or has a problem at the end of the trace. */
export function explainBlockers(trace: ClusterTrace, keys: readonly string[]): Explanation | undefined {
  const snapshot = new TraceSnapshot(trace, Infinity)
  for (const key of keys) {
    const object = snapshot.read(key)
    const diagnosis = object === undefined ? diagnosePast(snapshot, key) : diagnoseWithHistory(snapshot, object)
    if (diagnosis !== undefined && !diagnosis.isIntended)
      return render(snapshot, key, addEtcdCauses(snapshot, key, diagnosis))
  }
  return undefined
}

/** Like `explainBlockers`, but if all have recovered, explains the latest time that one of them lost readiness. */
export function explainProblem(trace: ClusterTrace, keys: readonly string[]): Explanation | undefined {
  const setback = listChanges(trace).findLast(
    ({ key, topic, isFailure }) => topic === 'readiness' && isFailure && keys.includes(key),
  )
  return explainBlockers(trace, keys) ?? (setback && explainChange(trace, setback))
}

/** Explains an alarm of etcd at the end of the trace, or else what a restore has done to one of the objects. */
export function explainEtcdProblem(trace: ClusterTrace, keys: readonly string[]): Explanation | undefined {
  const snapshot = new TraceSnapshot(trace, Infinity)
  const alarm = blameEtcdAlarm(snapshot)
  if (alarm !== undefined) return render(snapshot, '', { question: 'Why does the cluster refuse writes?', ...alarm })
  const affected = keys.find((key) => findRestoredVersion(snapshot, key) ?? blameStaleCaches(snapshot, [key]))
  return affected === undefined ? undefined : explainObject(trace, affected)
}

/**
 * Turns a diagnosis into an explanation: the chain of changes, oldest first, and then the notes about the present.
 *
 * @param key The object whose name is shortened in the lines, for example to `the pod`.
 */
export function render(snapshot: TraceSnapshot, key: string, diagnosis: Diagnosis): Explanation {
  const { question, changes, notes, isAboutPresent = false } = diagnosis
  const { trace, step } = snapshot
  const present = [...new Set(notes.filter((note) => note !== undefined))]
    // The first blocker is the symptom, and the last ones are its root.
    .filter((_, i, all) => i === 0 || i > all.length - MAX_LINES / 2)
    .map((text) => ({ atMs: trace.getTimeMs(step), step, text }))
  const links = listLinks(
    snapshot,
    changes.filter((change) => change !== undefined),
    isAboutPresent,
  )
  let limit = MAX_LINES - present.length
  if (diagnosis.followsRequest) {
    // One more line counts the omitted changes.
    const needed = links.filter(({ rank }) => rank >= USER_EDIT_RANK).length + 1
    limit = Math.max(limit, Math.min(needed, MAX_LINES))
  }
  const lines = [...toDraftLines(links, limit), ...present]
  const fit = ({ keptLength = 0, ...line }: DraftLine): ExplanationLine => ({
    ...line,
    text: abbreviate(trace, key, line.text, Math.max(MAX_LINE_LENGTH, keptLength + 1)),
  })
  return { question, lines: lines.map(fit), faults: listFaultsAt(trace, step) }
}

/**
 * Diagnoses what holds an object up now. For a node, it adds why the cluster autoscaler keeps or removes the node. That
 * is no problem of the node, so `explainBlockers`, which explains failures, leaves it out.
 */
function diagnosePresent(snapshot: TraceSnapshot, object: ApiObject): Diagnosis | undefined {
  const problem = diagnoseWithHistory(snapshot, object)
  if (!snapshot.getKey(object).startsWith('nodes/')) return problem
  if (problem === undefined) return diagnoseAutoscaledNode(snapshot, object as Node)
  const autoscaler = snapshot.readAutoscaler()
  const scaleDown = [describeFailedRemoval(autoscaler, object), describeScaleDown(autoscaler, object)]
  return { ...problem, notes: [...problem.notes, ...scaleDown] }
}

function addCapacityNotes(snapshot: TraceSnapshot, object: ApiObject | undefined, diagnosis: Diagnosis): Diagnosis {
  if (object === undefined) return diagnosis
  // An overload names its own bottleneck.
  const showsOverload = diagnosis.changes.some((change) => change?.topic === 'overload')
  const slowdown = showsOverload ? undefined : describeSlowdown(snapshot, object)
  return { ...diagnosis, notes: [...diagnosis.notes, slowdown, ...describeBlockedAutoscalers(snapshot, object)] }
}

/** Returns the question to which a change is the answer, such as `Why was Pod default/api deleted?`. */
function askAbout(change: Change): string {
  const { key, revision, topic, objectName, label, phase, condition, isFailure } = change
  if (change.cloudCall !== undefined) return `Why did ${change.component} ask the cloud to ${label}?`
  if (objectName === '') return `Why did this happen: ${label}?`
  if (topic === 'rejection') return `Why could ${change.component} not ${change.verb} ${objectName}?`
  // An action, such as a probe or a pull, changes no object.
  if (change.kind === 'action') return `Why did this happen to ${objectName}: ${label}?`
  if (topic === 'create') return `Why was ${objectName} created?`
  if (topic === 'delete' || topic === 'removal') return `Why was ${objectName} deleted?`
  if (isFinalPhase(phase)) {
    const pod = key.startsWith('pods/') && revision && (parseRevision(revision) as Pod | undefined)
    return pod
      ? askAboutPodStatus(objectName, describePodState(pod).label)
      : `Why is ${objectName} in the phase ${phase}?`
  }
  if (topic !== 'readiness') return `Why did ${objectName} change (${label})?`
  if (condition?.type === 'Ready') return isFailure ? `Why was ${objectName} not ready?` : `Why is ${objectName} ready?`
  const countsEndpoints = /^endpoints(lices\.|\/)|^services\//.test(key)
  if (countsEndpoints) return `Why does ${objectName} have ${label}?`
  return isFailure ? `Why did ${objectName} drop to ${label}?` : `Why is ${objectName} ${label}?`
}

/** Diagnoses an object that is gone, or that nothing holds up, by the latest change that matters. */
function diagnosePast(snapshot: TraceSnapshot, key: string): Diagnosis {
  const name = formatObjectKey(snapshot.trace, key)
  const object = snapshot.read(key)
  const overloads = object === undefined ? [] : listOverloads(snapshot, object)
  if (overloads.length > 0) return { question: `Why is ${name} slow?`, changes: overloads, notes: [] }
  const result = object === undefined ? snapshot.findEnd(key) : findResult(snapshot, key)
  // A quick restart, a rejected write and a node that has just been lost may leave the object's status as it was.
  const setbacks = object
    ? [
        findLastRestart(snapshot, object, result),
        findRejectedWrite(snapshot, key),
        findUnnoticedPowerLoss(snapshot, object),
      ]
    : []
  if (result !== undefined)
    return {
      question: askAbout({ ...result, objectName: name }),
      changes: [result, findLastEffect(snapshot, result), ...setbacks],
      notes: object && key.startsWith('services/') ? describeUndeclaredPorts(snapshot, object as Service) : [],
    }
  const note = describeRoutineHistory(snapshot, key)
  const changes = [...listLastPowerCut(snapshot, object), ...setbacks]
  return { question: `What happened to ${name}?`, changes, notes: [`${name} ${note}`] }
}

/** Lists the start and the end of a node's latest power cut, which may have been too short to change its Node. */
function listLastPowerCut({ changes }: TraceSnapshot, object: ApiObject | undefined): Change[] {
  if (object?.kind !== 'Node') return []
  const own = changes.filter(({ outage }) => outage?.kind === 'power' && outage.hosts[0] === object.metadata.name)
  return own.at(-1)?.outage?.isOver ? own.slice(-2) : []
}

/** Says what happened to an object that has no change worth explaining. Writes that are left out are still counted. */
function describeRoutineHistory({ trace, step }: TraceSnapshot, key: string): string {
  const revisions = (trace.objects.get(key) ?? []).filter((revision) => revision.step <= step)
  const last = revisions.at(-1)
  if (last === undefined) return 'does not exist yet'
  const time = formatSimulatedTime(trace.getTimeMs(last.step))
  if (last.json === undefined) return `was deleted at ${time}`
  if (last.step === 0) return 'existed when the run began, and has not changed since'
  const skipped = trace.listSkips().some((skip) => skip.step <= step)
    ? '; the simulator skips such updates while the cluster is idle'
    : ''
  return `has had only routine updates, such as heartbeats, the last at ${time}${skipped}`
}

/** Finds the last notable consequence of a creation or a spec change, so that the explanation shows its outcome. */
function findLastEffect(snapshot: TraceSnapshot, change: Change): Change | undefined {
  if (change.topic !== 'spec' && change.topic !== 'create') return undefined
  return snapshot
    .listEffects([change])
    .findLast((each) => !each.isBackground && !isWatchEvent(each) && isNotableChange(each, snapshot.changes))
}

/** Finds the latest change that matters. What happens to a Service shows in its EndpointSlices. */
function findResult(snapshot: TraceSnapshot, key: string): Change | undefined {
  const uid = key.startsWith('services/') ? snapshot.read(key)?.metadata.uid : undefined
  const endpoints = uid && snapshot.changes.findLast(({ ownerUid, topic }) => ownerUid === uid && topic === 'readiness')
  const hasReadiness = snapshot.findChange(key, ({ topic }) => topic === 'readiness') !== undefined
  const isOutcome = ({ kind, topic, phase }: Change): boolean => {
    const isMinorReport = hasReadiness && topic === 'status' && !isFinalPhase(phase)
    return kind === 'write' && topic !== 'metadata' && !isMinorReport
  }
  const own = snapshot.findChange(key, isOutcome) ?? snapshot.findChange(key)
  return endpoints && endpoints.id > (own?.id ?? -1) ? endpoints : own
}

const isFinalPhase = (phase: string | undefined): boolean => phase === 'Succeeded' || phase === 'Failed'

/** Returns the step at which an actor entered the state that its label names, or else its first step. */
export function findLastTransition(trace: ClusterTrace, actor: number, step = Infinity): number {
  const steps = trace.actors[actor]?.steps ?? []
  // Steps share their arrays of states, so an actor with thousands of steps has only a few to name.
  const labels = new Map<unknown, string>()
  const getLabel = (i: number): string => {
    const id = steps[i] ?? -1
    const states = trace.steps[id]?.states
    return labels.getOrInsertComputed(states, () => getStateLabel(trace, actor, id))
  }
  let index = Math.max(0, findLastAtMost(steps, step, Number))
  while (index > 0 && getLabel(index) === getLabel(index - 1)) index--
  return steps[index] ?? -1
}

function diagnoseActor(snapshot: TraceSnapshot, actor: number): Diagnosis {
  const { trace } = snapshot
  const { address = '', process = '', host, stoppedAt = Infinity } = trace.actors[actor] ?? {}
  const outages = [
    ...snapshot.findOutages([getRole(process)], host),
    ...snapshot.findControllerStops([getRole(address)], host),
  ]
  if (stoppedAt <= snapshot.step) {
    const changes = outages.length > 0 ? outages : [findOrigin(trace, stoppedAt)]
    return { question: `Why is ${address} not running?`, changes, notes: [`${address} has stopped`] }
  }
  if (findAtStep(trace.topologies, snapshot.step)?.pausedProcesses.includes(process))
    return { question: `Why is ${address} paused?`, changes: outages, notes: [] }
  const step = findLastTransition(trace, actor, snapshot.step)
  const { label } = trace.steps[step] ?? {}
  const state = getStateLabel(trace, actor, step)
  const changes = [...outages, findOrigin(trace, step)]
  return {
    question: `Why is ${address} in the state "${state}"?`,
    changes,
    notes: [`it has been in this state since ${formatSimulatedTime(trace.getTimeMs(step))} (${label})`],
  }
}

/** The ranks of a change, from the least to the most important. */
const HIDDEN_RANK = 0
const MINOR_RANK = 1
const ORDINARY_RANK = 2
const FAILURE_RANK = 3
const USER_EDIT_RANK = 4
const COMMAND_RANK = 5
const ESSENTIAL_RANK = 6

/** Ranks a change by importance. A long explanation drops the lowest ranks first, and never shows `HIDDEN_RANK`. */
function rankLink(change: Change, all: readonly Change[]): number {
  const { kind, topic, isFailure, isEviction, isUserEdit, component, cause } = change
  if (kind === 'command' || kind === 'fault' || topic === 'overload' || isEviction) return COMMAND_RANK
  // The autoscaler's calls are decisions. A call for one object, such as a Service or a disk, only carries one out.
  if (change.cloudCall !== undefined) return change.cloudCall.objectKey === undefined ? COMMAND_RANK : MINOR_RANK
  if (isUserEdit) return USER_EDIT_RANK
  const isFromUser = cause < 0 || all[cause]?.kind === 'command'
  if (topic === 'metadata' && isFromUser) return ORDINARY_RANK
  if (topic === 'status' || topic === 'metadata' || topic === 'routine') return isFailure ? ORDINARY_RANK : HIDDEN_RANK
  if (isFailure || (topic === 'kill' && change.reason !== undefined)) return FAILURE_RANK
  const repeatsCommand = ['kubectl', 'helm'].includes(component) && all[cause]?.kind === 'command'
  const isMinor = kind === 'action' || topic === 'removal' || repeatsCommand
  return isMinor ? MINOR_RANK : ORDINARY_RANK
}

/** Whether a change is more than a minor report or a small step of a node. */
export const isNotableChange = (change: Change, all: readonly Change[]): boolean => rankLink(change, all) > MINOR_RANK

const POSSIBLE_CAUSE = 'this changed data that the container can read, but may be unrelated'

/** A change in the chain of causes, which may become a line of the explanation. */
interface Link {
  readonly change: Change
  readonly reason: string | undefined
  readonly rank: number
  /** How often the same thing happened to a pod, or else along the chain. */
  readonly count: number
}

/** Lists the changes in `results` with all their causes, oldest first, and ranks them. */
function listLinks(snapshot: TraceSnapshot, results: readonly Change[], isAboutPresent: boolean): Link[] {
  const all = snapshot.changes
  const { chain, callReasons } = collectCauses(snapshot, results, isAboutPresent)
  const possible = collectPossibleCauses(snapshot, chain, results)
  const links = new Map<string, Link>()
  for (const change of [...chain, ...possible].sort((a, b) => a.id - b.id)) {
    if (possible.has(change)) {
      // This rank is below that of a command, so a possible cause never takes the line of a traced one.
      links.set(String(change.id), { change, reason: POSSIBLE_CAUSE, rank: USER_EDIT_RANK, count: 1 })
      continue
    }
    const isEssential = results.includes(change) || callReasons.has(change)
    const rank = isEssential ? ESSENTIAL_RANK : rankLink(change, all)
    // A loop, such as that of a crashing container, is shown by its last round.
    const id = change.kind === 'action' ? change.sentence : String(change.id)
    const earlier = links.get(id)
    links.delete(id)
    links.set(id, {
      change,
      reason: callReasons.get(change) ?? formatReason(snapshot, change, isAboutPresent),
      rank: Math.max(rank, earlier?.rank ?? HIDDEN_RANK),
      count: countPodActions(all, change) ?? (earlier?.count ?? 0) + 1,
    })
  }
  return [...links.values()].filter(({ rank }) => rank > HIDDEN_RANK)
}

/** Returns `results` with their causes, and for each change that a failed call explains, the reason of that call. */
function collectCauses(snapshot: TraceSnapshot, results: readonly Change[], isAboutPresent: boolean) {
  const all = snapshot.changes
  const chain = new Set(results)
  const callReasons = new Map<Change, string>()
  // The loop also visits the causes that it adds to the set.
  for (const change of chain) {
    const original = isAboutPresent ? findCauseBeforeDelay(snapshot, change) : undefined
    const call = findFailedCall(snapshot.trace, change)
    if (call !== undefined) callReasons.set(change, call.reason)
    const inputs = listInputEdits(snapshot, change)
    const causes = [
      all[change.cause],
      snapshot.findWaitingWrite(change),
      snapshot.findOutageStart(change),
      snapshot.findZoneOutage(change),
      change.isThrottled ? snapshot.findRateLimit(change.step) : undefined,
      ...(call?.causes ?? []),
    ]
    for (const cause of [...(original ? [original] : causes), ...inputs]) if (cause) chain.add(cause)
  }
  for (const change of chain) {
    const { kind, faultId } = change
    const fault = (kind === 'action' || kind === 'fault') && snapshot.findFault(faultId)
    // A fault is announced again for each new container, but an explanation shows when it started.
    if (fault && kind === 'fault' && fault !== change) chain.delete(change)
    if (fault) chain.add(fault)
  }
  return { chain, callReasons }
}

/** Returns the edits, or their commands, that may be to blame because a failing container can read the edited data. */
function collectPossibleCauses(
  snapshot: TraceSnapshot,
  chain: ReadonlySet<Change>,
  results: readonly Change[],
): Set<Change> {
  const edits = [...chain].flatMap((change) => listPossibleCauses(snapshot, change, results.includes(change)))
  const possible = new Set<Change>()
  for (const edit of edits.filter((each) => !chain.has(each))) {
    const cause = snapshot.changes[edit.cause]
    const hasOwnCommand = cause?.kind === 'command' && !chain.has(cause)
    if (hasOwnCommand) possible.add(cause)
    if (!hasOwnCommand || edit.isUserEdit) possible.add(edit)
  }
  return possible
}

/** Counts the rounds of a loop in a pod up to a change. A chain of causes may skip some of them. */
function countPodActions(all: readonly Change[], { id, podUid, topic, sentence, reason }: Change): number | undefined {
  if (podUid === undefined) return undefined
  const rounds = all.slice(0, id + 1).filter((each) => each.podUid === podUid && each.sentence === sentence)
  // Only the reason of a pull names its image.
  return rounds.filter((each) => topic !== 'pull' || each.reason === reason).length
}

/** How many links at the start of a chain are kept in preference to those in the middle. */
const OPENING_LINKS = 3

interface DraftLine extends ExplanationLine {
  /** The length of the start that names the fields of writes, and so may not be cut. */
  readonly keptLength?: number
}

/** Counts the omitted links, but still names the user's edits among them. */
function formatGap(omitted: readonly Link[]): string {
  const edits = omitted.flatMap(({ change: { sentence, isUserEdit }, reason }) => {
    if (reason === POSSIBLE_CAUSE) return `${sentence} (may be unrelated)`
    return isUserEdit ? sentence : []
  })
  return `… ${omitted.length} more changes${edits.length > 0 ? `, in which ${edits.join('; ')}` : ''}`
}

/** A change of a probe stands for as many attempts as its threshold requires. */
const formatRepeats = (topic: Link['change']['topic'], count: number): string =>
  topic === 'probe' ? `on ${count} separate occasions` : `${count} times`

/** Returns at most `limit` lines. Minor links are dropped silently, and one line counts any others that must go. */
function toDraftLines(links: readonly Link[], limit: number): DraftLine[] {
  const toLine = ({ change: { id, atMs, step, kind, topic, sentence }, reason, count }: Link): DraftLine => ({
    atMs,
    step,
    change: id,
    keptLength: kind === 'write' ? sentence.length : 0,
    text: `${sentence}${count > 1 ? ` (${formatRepeats(topic, count)})` : ''}${reason === undefined ? '' : `: ${reason}`}`,
  })
  const minor = links.filter(({ rank }) => rank === MINOR_RANK).slice(0, Math.max(0, links.length - limit))
  const major = links.filter((link) => !minor.includes(link))
  if (major.length <= limit) return major.map(toLine)
  // Up to `FAILURE_RANK`, only the position counts: the links after the opening go first, and the very first link last.
  const omitted = [...major.slice(OPENING_LINKS), ...major.slice(0, OPENING_LINKS).reverse()]
    .sort((a, b) => Math.max(a.rank, FAILURE_RANK) - Math.max(b.rank, FAILURE_RANK))
    .slice(0, major.length - limit + 1)
  const gap = major.filter((link) => omitted.includes(link))
  return major.flatMap((link) => {
    if (link === gap[0]) return { ...toLine(link), text: formatGap(gap), keptLength: Infinity }
    return omitted.includes(link) ? [] : toLine(link)
  })
}

/** Shortens the name of the object with this key, for example to `the pod`, and fits a message on one line. */
function abbreviate(trace: ClusterTrace, key: string, text: string, maxLength: number): string {
  const name = formatObjectKey(trace, key)
  const [kind = ''] = name.split(' ')
  const noun = `the ${kind === 'Pod' || kind === 'Node' ? kind.toLowerCase() : kind}`
  const replaceName = (match: string): string => (match === name ? noun : match)
  const line = text.replaceAll(/\s+/g, ' ').replaceAll(/\b[A-Z]\w* [a-z0-9][\w./*-]*/g, replaceName)
  return line.length > maxLength ? `${line.slice(0, maxLength - 1)}…` : line
}
