/**
 * Assembles the rows of the sequence diagram that shows the changes of a recorded run, such as API writes, commands and
 * faults. Start with `listChangeRows`: it lists the events (events.ts), chooses those to draw (selection.ts), merges
 * similar ones (groups.ts), and turns each group into a row (arrows.ts).
 */

import type { Node } from '#protocol/objects'
import { isReady } from '#runtime/cluster-state/queries/views'
import { listChanges } from '../../changes/changes.ts'
import { listNoteCaptions, listNotes } from '../../changes/notes.ts'
import { isInRange, matchesActor, type RunFilter } from '../../changes/run-filter.ts'
import { listRelatedRevisions, parseRevision } from '../../trace/objects.ts'
import type { ClusterTrace } from '../../trace/trace.ts'
import { addCommandFailure, getEnds, isAboutContainer, toRow } from './arrows.ts'
import { findStore, isCreationStep, isOnlyCreation, listWatchRows } from './creation.ts'
import { listSequenceEvents } from './events.ts'
import { listLeaseRows, listRaftRows } from './exchanges.ts'
import { listExternalCallRows } from './external-calls.ts'
import { getSignature, groupEvents, MAX_GAP_MS } from './groups.ts'
import { API_SERVER, CONTAINER_LANE, createLaneResolver, type LaneResolver, listReplicated } from './lanes.ts'
import { listMachineStateRows } from './machine-states.ts'
import { formatNames } from './names.ts'
import { countRetries } from './retries.ts'
import { selectEvents } from './selection.ts'
import { isIntervention } from './subjects.ts'
import { listNetworkRows } from './traffic.ts'
import type { Row, SequenceEvent } from './types.ts'

/** A node that became Ready just before the trace began loses its not-ready taints within the trace. */
function isNodeStartup({ component, key, cause, revision }: SequenceEvent): boolean {
  const isNodeUpdate = component === 'node-lifecycle-controller' && key.startsWith('nodes/')
  return isNodeUpdate && cause < 0 && revision !== undefined && isReady(parseRevision(revision) as Node | undefined)
}

/** A fault is announced again for each new container that it follows. Its first banner stands for these. */
function omitContinuedFaults(events: readonly SequenceEvent[]): SequenceEvent[] {
  const announced = new Set<number>()
  return events.filter(({ kind, faultId, isContinuation }) => {
    if (kind !== 'fault' || faultId === undefined) return true
    const isFirst = !announced.has(faultId)
    announced.add(faultId)
    return isFirst || !isContinuation
  })
}

/** Lists the events in the time range. With an object, these are its own, those of what it owns, and their causes. */
function listMatchingEvents(trace: ClusterTrace, key: string | undefined, filter: RunFilter): SequenceEvent[] {
  // Heartbeats, Events and commands that only read are in no sequence of changes.
  const events = listSequenceEvents(trace).filter(
    ({ isBackground, detail, purpose }) => (!isBackground || detail) && purpose !== 'read',
  )
  const inRange = events.filter(({ atMs }) => isInRange(atMs, filter))
  if (key === undefined) return omitContinuedFaults(inRange.filter((event) => !isNodeStartup(event)))
  const changes = listChanges(trace)
  const keys = new Set(listRelatedRevisions(trace, key).map((revision) => revision.key))
  const related = new Set(events.flatMap((event) => (keys.has(event.key) ? [event.id, event.cause] : [])))
  for (const id of related) related.add(changes[id]?.cause ?? -1)
  return omitContinuedFaults(inRange.filter(({ id }) => related.has(id)))
}

export function listFaultRows(trace: ClusterTrace, key: string | undefined, filter: RunFilter): Row[] {
  const getLane = createLaneResolver([])
  const faults = listMatchingEvents(trace, key, filter).filter(({ kind }) => kind === 'fault')
  return groupEvents(trace, faults, getLane).map((group) => toRow(trace, group, getLane))
}

function involvesActor(trace: ClusterTrace, event: SequenceEvent, actor: string, getLane: LaneResolver): boolean {
  if (actor === CONTAINER_LANE && isAboutContainer(event)) return true
  return Object.values(getEnds(trace, event, getLane)).some((lane) => matchesActor(lane, actor))
}

/** Lists the notes of a scenario, and where it spawns an actor or sends one an event. */
function listScenarioRows(trace: ClusterTrace, key: string | undefined): Row[] {
  const commands = trace.markers
    .filter(({ kind }) => kind === 'actor' && key === undefined)
    .map(({ step, text }) => ({ kind: 'command', step, atMs: trace.getTimeMs(step), label: text }) as const)
  return [...listNotes(trace), ...commands].map((row) => ({ ...row, from: API_SERVER, to: API_SERVER }))
}

/** Matches the changes that notes are about, and the like changes of other replicas. */
function createNoteMatcher(trace: ClusterTrace): (event: SequenceEvent) => boolean {
  const identify = (event: SequenceEvent): string => getSignature(trace, event, event.component)
  const noted = listNoteCaptions(trace).flatMap(({ change = -1 }) => listChanges(trace)[change] ?? [])
  const signatures = new Set(noted.map(identify))
  return (event) => signatures.size > 0 && signatures.has(identify(event))
}

/** A call such as `create pod sandbox` names its pods only if a simultaneous row would otherwise read the same. */
function namePodsOfTwins(calls: readonly Row[], row: Row): Row {
  const isTwin = (other: Row): boolean =>
    Math.abs(other.atMs - row.atMs) <= MAX_GAP_MS &&
    other.label === row.label &&
    other.sublabel === row.sublabel &&
    other.facts?.family !== row.facts?.family
  if (!calls.includes(row) || !calls.some(isTwin)) return row
  return { ...row, sublabel: `for ${formatNames(row.facts?.subjects ?? [])} ${row.sublabel}` }
}

/** A component has one lane, unless its replicas hold an election or `actors` names one of them. */
export function listChangeRows(
  trace: ClusterTrace,
  key: string | undefined,
  filter: RunFilter,
  firstStep: number,
): Row[] {
  const { actors = [] } = filter
  const isShown = ({ atMs, step }: Row) => step >= firstStep && isInRange(atMs, filter)
  // The renewals and reads that precede the takeover of a Lease are routine.
  const leaseRows = listLeaseRows(trace).filter(({ isFailure }) => isFailure || actors.length > 0)
  const elections = key === undefined ? [...listRaftRows(trace), ...leaseRows].filter(isShown) : []
  const getLane = createLaneResolver(listReplicated([...actors, ...elections.map(({ from }) => from)]))
  const events = countRetries(listMatchingEvents(trace, key, filter).filter(({ step }) => step >= firstStep))
  // A run that only creates objects gets the textbook diagram, which also shows etcd and the watch events.
  const isClassic = actors.length === 0 && isOnlyCreation(events)
  const isNoted = createNoteMatcher(trace)
  const isRequested = (event: SequenceEvent): boolean => {
    if (event.key === key || isNoted(event) || (isClassic && isCreationStep(event))) return true
    return actors.some((actor) => involvesActor(trace, event, actor, getLane))
  }
  const selected = selectEvents(trace, events, isRequested)
  const namesCloud = actors.some((actor) => matchesActor('cloud-api', actor))
  const calls = listExternalCallRows(trace, events, (call) => namesCloud || isRequested(call))
  const isToldByCall = ({ callee, isLostRequest, step }: SequenceEvent): boolean =>
    callee !== undefined || (isLostRequest === true && calls.failedSteps.has(step))
  const drawn = events.filter((event) => selected.has(event) && !isToldByCall(event))
  const groups = groupEvents(trace, drawn, getLane)
  const reactions = groups.filter(([first]) => !isIntervention(first))
  const rows = groups.map((group) => ({
    ...toRow(trace, group, getLane),
    ...(isClassic && findStore(trace, group[0], getLane)),
  }))
  const runtimeCalls = rows.filter((_, i) => groups[i]?.[0].topic === 'cri')
  // Within a step, a controller receives a response or a watch event before it makes the next call.
  return [
    ...listScenarioRows(trace, key).filter(isShown),
    ...calls.responses,
    ...(isClassic ? listWatchRows(trace, events, reactions, getLane) : []),
    ...listMachineStateRows(trace, drawn, getLane).filter(isShown),
    ...rows.flatMap((row) => addCommandFailure(trace, namePodsOfTwins(runtimeCalls, row))).filter(isShown),
    ...calls.requests,
    ...elections,
    ...(key === undefined ? listNetworkRows(trace, filter, firstStep) : []),
  ]
}
